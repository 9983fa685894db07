//! The keys `properties` and `skip_properties`.
//!
//! ```toml
//! skip_properties = ["safe-at"]             # for each check of the file
//!
//! [[check]]
//! name       = "five acceptors"
//! properties = ["agreement", "sometimes"]   # names, and kinds of property
//! ```
//!
//! A property that a check names in `properties` or in `expect` is never skipped.

use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::system::{PropertyCard, PropertyKind};

use super::named;
use super::names::Names;
use super::reader::{Form, Node, Reader, Section};

/// The properties that a check has by name in `properties`.
pub(super) fn listed(check: &Section<'_>, names: &Names<'_>) -> Vec<String> {
    words(check.get("properties")).filter_map(|word| named(word, declared(names))).map(str::to_owned).collect()
}

/// The properties that a check leaves out. `of_spec` is the `skip_properties` of its file.
pub(super) fn skipped(
    reader: &mut Reader,
    check: &Section<'_>,
    of_spec: Option<&Node>,
    names: &Names<'_>,
    kept: &[String],
) -> Vec<String> {
    let only = check.get("properties");
    let own = check.get("skip_properties");
    only.into_iter().chain(own).for_each(|node| reject_unknown(reader, node, std::slice::from_ref(names)));
    let has = |list: Option<&Node>, card: &PropertyCard| {
        words(list).any(|word| match named(word, declared(names)) {
            Some(name) => name == card.name,
            None => named(word, [card.kind.word()]).is_some(),
        })
    };
    let is_skipped = |card: &&PropertyCard| {
        !kept.contains(&card.name) && (only.is_some() && !has(only, card) || has(own, card) || has(of_spec, card))
    };
    let cards = || names.properties.iter().filter(|card| card.name != HANDLERS_BEHAVE);
    if let Some(node) = only.or(own).or(of_spec)
        && kept.is_empty()
        && cards().all(|card| is_skipped(&card))
        && words(only).all(|word| named(word, PropertyKind::ALL.map(PropertyKind::word)).is_some())
    {
        reader.wrong(&node.span, "this leaves no property to check", "`quorate show PROTOCOL` lists the properties");
    }
    cards().filter(is_skipped).map(|card| card.name.clone()).collect()
}

/// Reports the words of a list that are neither a kind nor a property of one of the `protocols`.
pub(super) fn reject_unknown(reader: &mut Reader, list: &Node, protocols: &[Names<'_>]) {
    let cards = protocols
        .iter()
        .flat_map(|names| names.properties.iter().filter(|it| declared(names).any(|name| name == it.name)));
    let mut known = Vec::from_iter(cards.map(|card| (card.name.as_str(), card.about.as_str())));
    known.extend(PropertyKind::ALL.map(|kind| (kind.word(), "All properties of this kind")));
    for node in list.one_or_more() {
        if let Some(word) = reader.text(node).filter(|word| named(word, known.iter().map(|(name, _)| *name)).is_none())
        {
            reader.unknown_among(&node.span, "property", word, &known);
        }
    }
}

fn declared<'n>(names: &'n Names<'_>) -> impl Iterator<Item = &'n str> + Clone {
    names.properties.iter().map(|card| card.name.as_str())
}

fn words(list: Option<&Node>) -> impl Iterator<Item = &str> {
    let nodes = list.map(Node::one_or_more).unwrap_or_default();
    nodes.iter().filter_map(|node| if let Form::Text(word) = &node.form { Some(word.as_str()) } else { None })
}
