//! Under which names does the census list the fields of a value, and how large are they?

use std::collections::BTreeMap;

use quorate_system::system::Value;

use super::tally::{Tally, kind_of};
use crate::behaviour::Kind;
use crate::cluster::nodes::NodeGraphs;

/// The magnitude of each field of a value, under its name in the census.
pub(super) fn magnitudes(graphs: &NodeGraphs, node: usize, kind: Kind, number: u32) -> BTreeMap<String, u64> {
    let value = graphs.behaviour().value(kind, number);
    let mut tally = Tally::default();
    match kind {
        Kind::Message => tally.add(&graphs.behaviour().name_for_readers(node, &kind_of(&value)), &value, false),
        Kind::History => tally.add_fields("history", &value, false),
        Kind::Storage => tally.add_fields(&saved_name(role(graphs, node)), &for_readers(graphs, node, value), false),
        _ => tally.add_fields(role(graphs, node), &for_readers(graphs, node, value), false),
    }
    tally.magnitudes().map(|(name, magnitude)| (name.to_owned(), magnitude)).collect()
}

pub(super) fn saved_name(name: &str) -> String {
    format!("saved {name}")
}

pub(super) fn role(graphs: &NodeGraphs, node: usize) -> &'static str {
    graphs.behaviour().outline().members[node].role
}

/// A state in which each internal field has its name for readers, and counts as a whole.
pub(super) fn for_readers(graphs: &NodeGraphs, node: usize, mut state: Value) -> Value {
    if let (Some(declaring), Value::Record { fields, .. }) = (graphs.behaviour().declaring(), &mut state) {
        for (name, value) in fields {
            if let Some(shown) = declaring.name_for_readers(node, name) {
                shown.clone_into(name);
                *value = Value::Tuple(vec![std::mem::take(value)]);
            }
        }
    }
    state
}
