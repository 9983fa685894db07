//! The keys `deny` and `allow`.
//!
//! ```toml
//! deny  = ["not-tested", "bound-reached"]
//! allow = { never-ran = "the nightly checks reach the recovery" }   # in a profile, a list of names
//! ```

use super::named;
use super::reader::{Entry, Form, Node, Reader, Section};
use crate::caveats::{Levels, Selector};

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
    nodes.iter().filter_map(|node| reader.word(node, "warning", &Selector::all())).collect()
}

fn exception(reader: &mut Reader, entry: &Entry) -> Option<(Selector, String)> {
    let selectors = Selector::all();
    let known = || selectors.iter().map(|(name, _)| *name);
    let Some(name) = named(&entry.key, known()) else {
        reader.unknown(&entry.key_span, "warning", &entry.key, known());
        return None;
    };
    let reason = reader.text_of(&entry.node, "the reason as a string")?.trim();
    if reason.is_empty() {
        reader.wrong(&entry.node.span, "the reason is empty", "why the warning is acceptable here");
    }
    selectors.iter().find(|(other, _)| *other == name).map(|(_, selector)| (*selector, reason.to_owned()))
}
