//! What a check knowingly does not test, and why.
//!
//! ```toml
//! [[not_tested]]                       # for each check of the file that meets the conditions
//! property = "linearizable"
//! where    = "params.answers == false"
//! reason   = "replies are recorded only with `answers`"
//!
//! [[check]]
//! name       = "no outage"
//! not_tested = { recovers = "the breaker never opens" }   # a property, or a deviation or assumption of the check
//! ```

use std::cell::Cell;
use std::ops::Range;

use indexmap::IndexMap;
use quorate_core::cluster::{Entry, HANDLERS_BEHAVE, Instance, accepted_names};

use super::names::Names;
use super::reader::{Node, Reader};
use super::{named, sweep};

const RULE_KEYS: &[&str] = &["property", "where", "reason"];

/// A `[[not_tested]]` table.
pub(super) struct Rule<'n> {
    property: &'n str,
    property_span: Range<usize>,
    conditions: &'n [Node],
    reason: &'n str,
    /// Whether the protocol of some check has the property.
    is_known: Cell<bool>,
    covers_any: Cell<bool>,
}

pub(super) fn rules<'n>(reader: &mut Reader, node: Option<&'n Node>) -> Vec<Rule<'n>> {
    let nodes = node.map(|node| reader.list(node)).unwrap_or_default();
    let rule = |node: &'n Node| {
        let section = reader.section(node, RULE_KEYS)?;
        let property = section.required(reader, "property", "this table");
        let reason = section.required(reader, "reason", "this table").and_then(|node| reason(reader, node));
        Some(Rule {
            property: reader.text(property?)?,
            property_span: property?.span.clone(),
            conditions: section.get("where").map(Node::one_or_more).unwrap_or_default(),
            reason: reason?,
            is_known: Cell::new(false),
            covers_any: Cell::new(false),
        })
    };
    nodes.iter().filter_map(rule).collect()
}

/// The reasons of the check at `node`, by name: those of the rules that it meets, and its own.
pub(super) fn read(
    reader: &mut Reader,
    node: &Node,
    rules: &[Rule<'_>],
    (names, catalogue): (&Names<'_>, &[&dyn Entry]),
    instance: &Instance,
) -> IndexMap<String, String> {
    let mut reasons = IndexMap::new();
    for rule in rules {
        let Some(property) = named(rule.property, claims(names)) else { continue };
        rule.is_known.set(true);
        if sweep::meets(reader, node, names, &accepted_names(catalogue), rule.conditions) {
            rule.covers_any.set(true);
            reasons.insert(property.to_owned(), rule.reason.to_owned());
        }
    }
    let Some(own) = node.entry("not_tested").and_then(|node| reader.open_section(node)) else { return reasons };
    let assumptions = &instance.environment.assume;
    let known = || claims(names).chain(instance.deviations.iter().chain(assumptions).map(String::as_str));
    for entry in own.entries {
        match (named(&entry.key, known()), reason(reader, &entry.node)) {
            (Some(name), Some(reason)) => drop(reasons.insert(name.to_owned(), reason.to_owned())),
            (Some(_), None) => {}
            (None, _) => reader.unknown(&entry.key_span, "property, deviation or assumption", &entry.key, known()),
        }
    }
    reasons
}

/// Reports the rules that apply to no check. `protocols` are those of the spec.
pub(super) fn reject_unused(reader: &mut Reader, rules: &[Rule<'_>], protocols: &[Names<'_>]) {
    for rule in rules.iter().filter(|rule| !rule.covers_any.get() && !protocols.is_empty()) {
        if rule.is_known.get() {
            reader.wrong(&rule.property_span, "no check meets the conditions of this table", "remove it");
        } else {
            reader.unknown(&rule.property_span, "property", rule.property, protocols.iter().flat_map(claims));
        }
    }
}

/// The properties that can hold without being tested.
fn claims<'a>(names: &'a Names<'_>) -> impl Iterator<Item = &'a str> + Clone {
    let cards = names.properties.iter().filter(|card| !card.kind.is_witness() && card.name != HANDLERS_BEHAVE);
    cards.map(|card| card.name.as_str())
}

fn reason<'n>(reader: &mut Reader, node: &'n Node) -> Option<&'n str> {
    let reason = reader.text(node)?.trim();
    if reason.is_empty() {
        reader.wrong(&node.span, "the reason is empty", "why the check does not test it");
    }
    Some(reason).filter(|reason| !reason.is_empty())
}
