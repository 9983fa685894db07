//! Strings that have the name of a node, as the text of a unique token does.
//!
//! In a state, `"/<client0#1>-"` is `{"Text": {"parts": ["/<", {"#node": 0}, "#1>-"]}}`, so that symmetry can rename the
//! node. A store needs a string, to find the parent of a path or the keys under a prefix. So a request gets
//! `"/<Id(0)#1>-"`, and its answer gets the parts back. Reports put the name of the node in the place of `Id(0)`.

use quorate::Id;
use quorate::dynamic::Term;

use crate::plain::items;

const TAG: &str = "Text";
const PARTS: &str = "parts";
/// The fields of an answer that are only for reports.
const PROSE: [&str; 4] = ["caveats", "changes", "label", "refusal"];

/// The request with strings in the place of such parts. `None` if it has none.
pub(super) fn joined(request: &Term) -> Option<Term> {
    has_parts(request).then(|| rewritten(request, &join))
}

/// Reverses [`joined`] in an answer.
pub(super) fn split(answer: &Term) -> Term {
    let fields = answer.fields().iter();
    Term::record(fields.map(|(name, it)| (*name, if PROSE.contains(name) { it.clone() } else { rewritten(it, &cut) })))
}

fn parts(term: &Term) -> Option<&[Term]> {
    items(term.get(TAG)?.get(PARTS)?)
}

fn has_parts(term: &Term) -> bool {
    match term {
        Term::Map { entries, .. } => entries.iter().any(|(key, value)| has_parts(key) || has_parts(value)),
        Term::Record { fields, .. } => parts(term).is_some() || fields.iter().any(|(_, value)| has_parts(value)),
        _ => items(term).is_some_and(|items| items.iter().any(has_parts)),
    }
}

fn join(term: &Term) -> Option<Term> {
    let pieces = parts(term)?.iter().map(|part| match part {
        Term::Text(text) => Some(text.to_string()),
        Term::Node(node) => Some(format!("{:?}", Id::from(*node))),
        _ => None,
    });
    Some(pieces.collect::<Option<String>>()?.as_str().into())
}

/// The parts of a string. `None` for any other term, and for a string without the name of a node.
pub(super) fn cut(term: &Term) -> Option<Term> {
    let Term::Text(text) = term else { return None };
    let mut parts = Vec::new();
    let mut rest: &str = text;
    while let Some((before, node, after)) = first_node(rest) {
        parts.extend([before.into(), Term::Node(node)]);
        rest = after;
    }
    if parts.is_empty() {
        return None;
    }

    parts.push(rest.into());
    Some(Term::record([(TAG, Term::record([(PARTS, Term::List(parts.into()))]))]))
}

/// The text before the first `Id(N)` that a `#` follows, that number, and the text after it.
fn first_node(text: &str) -> Option<(&str, usize, &str)> {
    text.match_indices("Id(").find_map(|(start, opening)| {
        let (number, after) = text[start + opening.len()..].split_once(')')?;
        Some((&text[..start], number.parse().ok().filter(|_| after.starts_with('#'))?, after))
    })
}

/// Replaces each part of a term for which `replace` has a result.
fn rewritten(term: &Term, replace: &dyn Fn(&Term) -> Option<Term>) -> Term {
    let inner = |term: &Term| rewritten(term, replace);
    replace(term).unwrap_or_else(|| match term {
        Term::List(items) => Term::List(items.iter().map(inner).collect()),
        Term::Tuple(items) => Term::Tuple(items.iter().map(inner).collect()),
        Term::Set { items, is_frozen, .. } => Term::any_set(items.iter().map(inner).collect(), *is_frozen),
        Term::Map { entries, .. } => Term::map(entries.iter().map(|(key, value)| (inner(key), inner(value))).collect()),
        Term::Record { fields, .. } => Term::record(fields.iter().map(|(name, value)| (*name, inner(value)))),
        _ => term.clone(),
    })
}
