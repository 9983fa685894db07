//! Which properties share a round, and which round comes first?
//!
//! A *round* is one search for some of the properties. It records the facts that they read in its history, and *sees*
//! the steps of a node that change what they read. Each such fact and step multiplies its states. So properties that
//! see the same form a *group*, and the groups that see least come first.
//!
//! # Example
//!
//! ```text
//! property             reads facts    sees steps
//! one_leader           none           elections
//! leader_has_votes     none           elections
//! commits_are_final    commits        none
//! ```
//!
//! The first two are one group. It comes first, because it needs no history.
//!
//! Groups only affect the cost. A round sees all that its properties read, however they were grouped.

use quorate_system::system::{PropertySet, Word};

use super::classes::MessageClasses;
use super::tables::StepTables;

/// Properties that see the same of what is known so far.
pub(super) struct PropertyGroup {
    pub(super) properties: PropertySet,
    /// Whether the properties read each of the known facts, and then whether they see each edge of the nodes' graphs.
    sees: Vec<bool>,
}

impl PropertyGroup {
    /// Returns whether this group sees all that the other one does. Its round is then likely to be larger. Both must
    /// come from one call of [`group_properties`].
    pub(super) fn includes(&self, other: &Self) -> bool {
        self.sees.iter().zip(&other.sees).all(|(own, others)| own >= others)
    }
}

/// Divides properties into groups, and returns the cheapest group first.
pub(super) fn group_properties(
    tables: &mut StepTables<'_>,
    classes: &MessageClasses,
    properties: PropertySet,
) -> Vec<PropertyGroup> {
    let nodes = tables.system();
    let facts = tables.offered_facts();
    let edges = representative_edges(tables, classes);

    let mut groups: Vec<PropertyGroup> = Vec::new();
    for property_ix in properties.iter() {
        let property = PropertySet::EMPTY.with(property_ix);
        let of_facts = facts.iter().map(|facts| nodes.facts_for(property, *facts).is_some());
        let watchers = tables.watchers(property);
        let of_edges = edges.iter().map(|(node, slots)| nodes.is_seen_by(watchers, *node, *slots));
        let sees: Vec<bool> = of_facts.chain(of_edges).collect();

        match groups.iter_mut().find(|group| group.sees == sees) {
            Some(group) => group.properties = group.properties.union(property),
            None => groups.push(PropertyGroup { properties: property, sees }),
        }
    }

    // Facts cost more than steps, because a history keeps them.
    groups.sort_by_cached_key(|group| (seen_count(&group.sees[..facts.len()]), seen_count(&group.sees)));
    groups
}

/// Returns the edges that leave the first slot of an orbit, each as its node and the node's states before and after it.
/// The other edges are images of these, in which interchangeable nodes have changed places.
fn representative_edges(tables: &mut StepTables<'_>, classes: &MessageClasses) -> Vec<(usize, [Word; 2])> {
    let mut edges = Vec::new();
    for (node, [from, to]) in classes.edges() {
        if tables.images().orbit(node, from)[0] == (node, from) {
            edges.push((node, [from, to]));
        }
    }
    edges
}

fn seen_count(sees: &[bool]) -> usize {
    sees.iter().filter(|is_seen| **is_seen).count()
}
