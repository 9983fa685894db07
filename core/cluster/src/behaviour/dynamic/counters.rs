//! Reads the counters that a role declares.

use crate::dynamic::Term;

/// The largest number at the end of `path`. Each name is a field or a key, at any depth below the one before.
pub(super) fn largest(term: &Term, path: &[String]) -> Option<i64> {
    let below = |name: &str| match path {
        [first, rest @ ..] if first == name => rest,
        _ => path,
    };
    match term {
        Term::Int(number) => path.is_empty().then_some(*number),
        Term::Null | Term::Bool(_) | Term::Text(_) | Term::Node(_) => None,
        Term::List(items) | Term::Tuple(items) | Term::Set { items, .. } => {
            items.iter().filter_map(|item| largest(item, path)).max()
        }
        Term::Map { entries } => {
            let rest = |key: &Term| if let Term::Text(name) = key { below(name) } else { path };
            entries.iter().filter_map(|(key, value)| largest(value, rest(key))).max()
        }
        Term::Record { fields } => fields.iter().filter_map(|(name, value)| largest(value, below(name))).max(),
    }
}
