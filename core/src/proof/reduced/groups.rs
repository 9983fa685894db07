//! Groups of properties that share a round.
//!
//! Each fact that a round records and each change of a node that it sees multiplies its states. So properties that see
//! the same steps form a group, and the groups that see least come first. This only affects the cost: a round sees all
//! that its properties read, however they were grouped.

use super::classes::Classes;
use super::tables::Tables;
use crate::system::PropertySet;

pub(super) struct Group {
    pub(super) properties: PropertySet,
    /// Whether they see each of the known facts, and then each edge of the graphs.
    sees: Vec<bool>,
}

impl Group {
    /// Whether it sees all that the other does. Its round is then likely to be larger.
    pub(super) fn includes(&self, other: &Self) -> bool {
        self.sees.iter().zip(&other.sees).all(|(own, others)| own >= others)
    }
}

/// The groups of these properties, the cheapest first.
pub(super) fn groups(tables: &mut Tables<'_>, classes: &Classes, properties: PropertySet) -> Vec<Group> {
    let nodes = tables.system();
    let facts = tables.taken_facts();
    let is_first = |(node, [from, _]): &(usize, [_; 2])| tables.images().orbit(*node, *from)[0] == (*node, *from);
    let edges: Vec<_> = classes.edges().filter(is_first).collect();
    let mut groups: Vec<Group> = Vec::new();
    for property_ix in properties.iter() {
        let reader = PropertySet::EMPTY.with(property_ix);
        let of_facts = facts.iter().map(|facts| nodes.facts_for(reader, *facts).is_some());
        let of_edges = edges.iter().map(|(node, slots)| nodes.is_seen_by(reader, *node, *slots));
        let sees: Vec<bool> = of_facts.chain(of_edges).collect();
        match groups.iter_mut().find(|group| group.sees == sees) {
            Some(group) => group.properties = group.properties.union(reader),
            None => groups.push(Group { properties: reader, sees }),
        }
    }
    // Facts cost more than readings, because a history keeps them.
    let count = |sees: &[bool]| sees.iter().filter(|sees| **sees).count();
    groups.sort_by_cached_key(|group| (count(&group.sees[..facts.len()]), count(&group.sees)));
    groups
}
