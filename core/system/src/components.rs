//! Strongly connected components, after Tarjan (1972). The stacks are on the heap, since a state graph may be millions
//! of states deep.
//!
//! [`Tarjan`] searches any [`Digraph`], also one that is computed during the search. [`Components`] applies it to a graph
//! whose nodes are `0..n`.
//!
//! A node is *open* from its discovery until its component is complete. Its *place* is its index on the stack of open
//! nodes, and serves as Tarjan's discovery index.

use std::ops::ControlFlow;

/// What the search finds at a node.
pub enum Arrival<Visit> {
    /// The node was unknown, and is now open.
    New(Visit),
    /// The node is open at this place.
    Open(u32),
    /// The node's component is complete, or the node is outside the graph.
    Closed,
    /// The search must end.
    Stop,
}

/// A directed graph that records which of its nodes are open or closed.
pub trait Digraph {
    /// What the graph keeps for a node on the current path, such as its remaining edges.
    type Visit;

    /// Looks up the root, or the target of an edge of `parent`. A new node gets `place`.
    fn arrive(&mut self, node: u32, place: u32, parent: Option<&mut Self::Visit>) -> Arrival<Self::Visit>;

    /// The target of the next edge.
    fn next_target(&mut self, visit: &mut Self::Visit) -> Option<u32>;

    /// The search has followed all edges of `child`, and returns to `parent`.
    fn leave(&mut self, _child: &Self::Visit, _parent: &mut Self::Visit) {}

    /// Closes a component, after all others that it reaches. `first` is the visit of `members[0]`.
    fn close(&mut self, first: Self::Visit, members: &[u32]);
}

/// A node on the current path.
struct Frame<Visit> {
    visit: Visit,
    place: u32,
    /// The lowest place that it is known to reach.
    low: u32,
}

/// The stacks of the search, which keep their memory between roots.
pub struct Tarjan<Visit> {
    path: Vec<Frame<Visit>>,
    open: Vec<u32>,
}

impl<Visit> Default for Tarjan<Visit> {
    fn default() -> Self {
        Self { path: Vec::new(), open: Vec::new() }
    }
}

impl<Visit> Tarjan<Visit> {
    /// Closes every component that `root` reaches. If a node stops the search, the result has the open nodes. Each of
    /// them reaches that node.
    #[inline]
    pub fn search(&mut self, graph: &mut impl Digraph<Visit = Visit>, root: u32) -> ControlFlow<&[u32]> {
        let Self { path, open } = self;
        path.clear();
        open.clear();
        let mut next = Some(root);
        loop {
            if let Some(node) = next {
                let place = open.len() as u32;
                match graph.arrive(node, place, path.last_mut().map(|parent| &mut parent.visit)) {
                    Arrival::New(visit) => {
                        open.push(node);
                        path.push(Frame { visit, place, low: place });
                    }
                    Arrival::Open(place) => {
                        debug_assert_eq!(open[place as usize], node);
                        let parent = path.last_mut().expect("no node is open before the root");
                        parent.low = parent.low.min(place);
                    }
                    Arrival::Closed => {}
                    Arrival::Stop => return ControlFlow::Break(open),
                }
            } else if let Some(Frame { visit, place, low }) = path.pop() {
                if let Some(parent) = path.last_mut() {
                    parent.low = parent.low.min(low);
                    graph.leave(&visit, &mut parent.visit);
                }
                if low == place {
                    graph.close(visit, &open[place as usize..]);
                    open.truncate(place as usize);
                }
            }
            let Some(frame) = path.last_mut() else {
                debug_assert!(open.is_empty(), "the root closes the last component");
                return ControlFlow::Continue(());
            };
            next = graph.next_target(&mut frame.visit);
        }
    }
}

const NEW: u32 = u32::MAX - 1;
const CLOSED: u32 = u32::MAX;

/// Finds components in subgraphs of a graph with the nodes `0..n`. A search costs only as much as its subgraph.
#[derive(Clone, Debug)]
pub struct Components {
    /// By node: its place, [`NEW`] or [`CLOSED`]. Between searches all are closed.
    places: Vec<u32>,
}

impl Components {
    pub fn new(node_count: usize) -> Self {
        Self { places: vec![CLOSED; node_count] }
    }

    /// The wanted components of the subgraph of `nodes`. Each comes after those that it reaches.
    pub fn among<Targets: Iterator<Item = u32>>(
        &mut self,
        nodes: &[u32],
        targets: impl Fn(u32) -> Targets,
        is_wanted: impl Fn(&[u32]) -> bool,
    ) -> Vec<Vec<u32>> {
        nodes.iter().for_each(|node| self.places[*node as usize] = NEW);
        let mut graph = Subgraph { places: &mut self.places, targets, is_wanted, found: Vec::new() };
        let mut tarjan = Tarjan::default();
        for root in nodes {
            let flow = tarjan.search(&mut graph, *root);
            debug_assert!(flow.is_continue());
        }
        graph.found
    }
}

struct Subgraph<'p, TargetsOf, IsWanted> {
    places: &'p mut [u32],
    targets: TargetsOf,
    is_wanted: IsWanted,
    found: Vec<Vec<u32>>,
}

impl<Targets, TargetsOf, IsWanted> Digraph for Subgraph<'_, TargetsOf, IsWanted>
where
    Targets: Iterator<Item = u32>,
    TargetsOf: Fn(u32) -> Targets,
    IsWanted: Fn(&[u32]) -> bool,
{
    type Visit = Targets;

    fn arrive(&mut self, node: u32, place: u32, _: Option<&mut Targets>) -> Arrival<Targets> {
        match self.places[node as usize] {
            NEW => {
                self.places[node as usize] = place;
                Arrival::New((self.targets)(node))
            }
            CLOSED => Arrival::Closed,
            place => Arrival::Open(place),
        }
    }

    fn next_target(&mut self, targets: &mut Targets) -> Option<u32> {
        targets.next()
    }

    fn close(&mut self, _: Targets, members: &[u32]) {
        members.iter().for_each(|member| self.places[*member as usize] = CLOSED);
        if (self.is_wanted)(members) {
            self.found.push(members.to_vec());
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rand_chacha::ChaCha8Rng;
    use rand_chacha::rand_core::{Rng, SeedableRng};

    use super::*;

    fn reachable(edges: &[Vec<u32>], inside: &[u32], from: u32) -> BTreeSet<u32> {
        let mut reached = BTreeSet::new();
        let mut ahead = vec![from];
        while let Some(node) = ahead.pop() {
            if inside.contains(&node) && reached.insert(node) {
                ahead.extend(&edges[node as usize]);
            }
        }
        reached
    }

    #[test]
    fn nodes_share_a_component_if_they_reach_each_other() {
        let mut random = ChaCha8Rng::seed_from_u64(1);
        let mut below = |limit: u32| random.next_u32() % limit;
        let mut components = Components::new(9);
        for _ in 0..300 {
            let edges: Vec<Vec<u32>> = (0..9).map(|_| (0..below(4)).map(|_| below(9)).collect()).collect();
            let inside: Vec<u32> = (0..9).filter(|_| below(5) > 0).collect();
            let found = components.among(&inside, |node| edges[node as usize].iter().copied(), |_| true);
            assert_eq!(found.concat().len(), inside.len());
            for (index, members) in found.iter().enumerate() {
                let mut reached = reachable(&edges, &inside, members[0]);
                assert!(found[index + 1..].iter().flatten().all(|later| !reached.contains(later)), "{edges:?}");
                reached.retain(|node| reachable(&edges, &inside, *node).contains(&members[0]));
                assert_eq!(reached, members.iter().copied().collect(), "{edges:?} among {inside:?}");
            }
        }
    }

    #[test]
    fn a_ring_of_a_million_nodes_is_one_component() {
        let nodes: Vec<u32> = (0..1_000_000).collect();
        let next = |node| std::iter::once((node + 1) % 1_000_000);
        let mut components = Components::new(nodes.len());
        assert!(components.among(&nodes, next, |_| true) == [&nodes[..]]);
        assert!(components.among(&nodes[1..], next, |members| members.len() > 1).is_empty());
    }
}
