//! The keys `deny` and `allow`.
//!
//! ```toml
//! deny  = ["not-tested", "bound-reached"]
//! allow = { never-ran = "the nightly checks reach the recovery" }   # in a profile, a list of names
//! ```

use super::named;
use super::reader::{Entry, Form, Node, Reader, Section};
use crate::caveats::{Levels, Selector};
use crate::stored::former_selector;

pub(super) fn of_profile(reader: &mut Reader, section: &Section<'_>) -> Levels {
    Levels::new(&names(reader, section.get("deny")), &names(reader, section.get("allow")))
}

/// Those of a whole spec, or of one check.
pub(super) fn of_spec(reader: &mut Reader, section: &Section<'_>) -> Levels {
    let levels = Levels::new(&names(reader, section.get("deny")), &[]);
    let Some(allowed) = section.get("allow") else { return levels };
    let Form::Section(entries) = &allowed.form else {
        reader.wrong(&allowed.span, "a spec allows a warning only with a reason", "`allow = { NAME = \"REASON\" }`");
        return levels;
    };
    levels.except(entries.iter().filter_map(|entry| exception(reader, entry)).collect())
}

fn names(reader: &mut Reader, node: Option<&Node>) -> Vec<Selector> {
    let nodes = node.map(Node::one_or_more).unwrap_or_default();
    nodes.iter().filter_map(|node| name(reader, node)).collect()
}

fn name(reader: &mut Reader, node: &Node) -> Option<Selector> {
    let former = if let Form::Text(word) = &node.form { former_selector(word) } else { None };
    former.or_else(|| reader.word(node, "warning", &Selector::all()))
}

fn exception(reader: &mut Reader, entry: &Entry) -> Option<(Selector, String)> {
    let selectors = Selector::all();
    let known = || selectors.iter().map(|(name, _)| *name);
    let name = named(&entry.key, known());
    let current = selectors.iter().find(|(other, _)| Some(*other) == name).map(|(_, selector)| *selector);
    let Some(selector) = current.or_else(|| former_selector(&entry.key)) else {
        reader.unknown(&entry.key_span, "warning", &entry.key, known());
        return None;
    };
    let reason = reader.text_of(&entry.node, "the reason as a string")?.trim();
    if reason.is_empty() {
        reader.wrong(&entry.node.span, "the reason is empty", "why the warning is acceptable here");
    }
    Some((selector, reason.to_owned()))
}
