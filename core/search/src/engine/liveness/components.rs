//! The edges of a region, and the parts into which the search for fair components divides it.
//!
//! For example, the edges 0 → 1, 0 → 2 and 2 → 0 are `targets = [1, 2, 0]` with `ends = [2, 2, 3]`. All three nodes
//! begin in [`FIRST_PART`]. The component of 0 and 2 is then cut out as a part of its own, so one comparison shows
//! whether an edge stays inside it.

use quorate_system::cancel;
use quorate_system::components::Components;

/// A graph of nodes `0..`, its edges in one list.
#[derive(Clone, Debug, Default)]
pub(super) struct Edges {
    /// Where the edges of each node end; they start where those of the node before end.
    pub(super) ends: Vec<usize>,
    pub(super) targets: Vec<u32>,
}

impl Edges {
    /// The targets of a node. Each pass over the edges comes here, so a limit can cancel it.
    pub(super) fn of(&self, node: u32) -> &[u32] {
        cancel::point_at(node as usize);

        let start = if node == 0 { 0 } else { self.ends[node as usize - 1] };
        &self.targets[start..self.ends[node as usize]]
    }
}

/// Assigns each node to a subgraph still to be searched. Finished nodes have none.
#[derive(Clone, Debug)]
pub(super) struct Parts {
    of_node: Vec<u32>,
    next: u32,
    components: Components,
}

/// Marks a finished node.
const NO_PART: u32 = 0;
/// The part in which all nodes begin.
pub(super) const FIRST_PART: u32 = 1;

impl Parts {
    /// All nodes in [`FIRST_PART`].
    pub(super) fn new(node_count: usize) -> Self {
        Self { of_node: vec![FIRST_PART; node_count], next: FIRST_PART + 1, components: Components::new(node_count) }
    }

    /// The part of a node.
    pub(super) fn of(&self, node: u32) -> u32 {
        self.of_node[node as usize]
    }

    /// Puts some nodes into a part of their own, and returns its number.
    pub(super) fn cut_out(&mut self, nodes: &[u32]) -> u32 {
        let part = self.next;
        self.next += 1;
        nodes.iter().for_each(|node| self.of_node[*node as usize] = part);
        part
    }

    /// Marks nodes as finished.
    pub(super) fn dismiss(&mut self, nodes: &[u32]) {
        nodes.iter().for_each(|node| self.of_node[*node as usize] = NO_PART);
    }

    /// The components of more than one node within a part. `nodes` are those of the part, all of them.
    ///
    /// A single node has no loop, because a step that changes nothing is no edge.
    pub(super) fn components(&mut self, edges: &Edges, part: u32, nodes: &[u32]) -> Vec<Vec<u32>> {
        debug_assert!(nodes.iter().all(|node| self.of(*node) == part));
        self.components.among(nodes, |node| edges.of(node).iter().copied(), |members| members.len() > 1)
    }
}
