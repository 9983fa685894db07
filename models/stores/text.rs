//! What the labels of all stores share. Each store has its own in its module `labels`.
//!
//! Ids are written with `{:?}`, and reports put the names of the nodes in their place.

use std::collections::BTreeMap;
use std::fmt::Display;

pub(crate) fn joined(parts: impl IntoIterator<Item: Display>, separator: &str) -> String {
    parts.into_iter().map(|part| part.to_string()).collect::<Vec<_>>().join(separator)
}

/// Several changes as one note; empty if there are none.
pub(crate) fn note(changes: impl Iterator<Item = String>) -> String {
    joined(changes, "; ")
}

/// A value of a model in Python.
#[cfg(feature = "python")]
pub(crate) fn shown(term: &quorate::dynamic::Term) -> String {
    use quorate::dynamic::Term;
    let all = |items: &[Term]| items.iter().map(shown).collect::<Vec<_>>().join(", ");
    match term {
        Term::Null => "None".to_owned(),
        Term::Bool(flag) => if *flag { "True" } else { "False" }.to_owned(),
        Term::Text(text) => format!("'{}'", text.escape_debug()),
        Term::Node(node) => format!("{:?}", quorate::Id::from(*node)),
        Term::List(items) => format!("[{}]", all(items)),
        Term::Tuple(items) => format!("({})", all(items)),
        Term::Set { items, .. } => format!("{{{}}}", all(items)),
        Term::Map { entries, .. } => {
            let entries = entries.iter().map(|(key, value)| format!("{}: {}", shown(key), shown(value)));
            format!("{{{}}}", entries.collect::<Vec<_>>().join(", "))
        }
        // An instance of a class is a record with one field, which has the name of the class.
        Term::Record { fields, .. } if fields.len() == 1 => match fields[0].1.fields() {
            [] | [("~bytes", _)] => fields[0].0.to_owned(),
            [("node", node), ("number", number), ("restarts", restarts)] if fields[0].0 == "UniqueToken" => {
                let life = if *restarts == Term::Int(0) { String::new() } else { shown(restarts) + "." };
                format!("{}#{life}{}", shown(node), shown(number))
            }
            inner => {
                let inner = inner.iter().map(|(name, value)| format!("{name}={}", shown(value)));
                format!("{}({})", fields[0].0, inner.collect::<Vec<_>>().join(", "))
            }
        },
        other => other.to_json(),
    }
}

/// The keys that were deleted, added or changed, as one note.
pub(crate) fn changes<K: Display + Ord, V>(
    before: &BTreeMap<K, V>,
    after: &BTreeMap<K, V>,
    text: impl Fn(&V) -> String,
) -> String {
    let deleted = before.iter().filter(|(key, _)| !after.contains_key(key));
    let written = after.iter().filter_map(|(key, value)| match (before.get(key).map(&text), text(value)) {
        (None, new) => Some(format!("{key} = {new}")),
        (Some(old), new) => (old != new).then(|| format!("{key} {old} -> {new}")),
    });
    note(deleted.map(|(key, value)| format!("deletes {key} = {}", text(value))).chain(written))
}
