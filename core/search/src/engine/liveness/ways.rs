//! Lexicographically smallest shortest paths.
//!
//! State numbers depend on thread scheduling, so no choice may depend on them. Breadth-first layers are deterministic,
//! and so is a path through them that always takes the smallest action.
//!
//! For example, `S` has the steps `a` to `X`, `b` to `Y` and `c` to `Z`, and only `Y` and `Z` have a step to the goal
//! `G`. The layers are `{S}`, `{X, Y, Z}` and `{G}`. A backward pass leaves `{S}`, `{Y, Z}` and `{G}`, so the forward
//! pass cannot get stuck. It takes `b`.

use std::hash::Hash;

use hashbrown::HashSet;
use quorate_system::sort::Arrange;
use quorate_system::system::least_by_action;
use rustc_hash::FxBuildHasher;

use super::graph::{Graph, Scratch, StateIx};

/// Nodes that are expanded between two checks of the limits.
const NODES_PER_CHECK: usize = 1 << 12;

pub(super) type Nodes<N> = HashSet<N, FxBuildHasher>;

/// A graph whose nodes are states, possibly with information about the path so far.
pub(super) trait Walk {
    type Node: Copy + Eq + Hash + Ord;

    /// The state of a node.
    fn state(&self, node: Self::Node) -> StateIx;

    /// Puts the edges of a node into `edges`, which is empty: the index of the step, and the node that it leads to.
    fn edges(&self, node: Self::Node, scratch: &mut Scratch, edges: &mut Vec<(usize, Self::Node)>);
}

/// A path: nodes, one more than steps, and the index of each step.
#[derive(Clone, Debug)]
pub(super) struct Way<N> {
    pub(super) nodes: Vec<N>,
    pub(super) steps: Vec<usize>,
}

/// Nodes by their distance from some starts, found layer by layer.
pub(super) struct Layers<'w, W: Walk> {
    walk: &'w W,
    /// In the caller's order, which breaks ties between them.
    starts: Vec<W::Node>,
    layers: Vec<Vec<W::Node>>,
    /// The nodes of all layers. Each is only in the first layer that reaches it.
    seen: Nodes<W::Node>,
    scratch: Scratch,
}

impl<'w, W: Walk> Layers<'w, W> {
    pub(super) fn new(walk: &'w W, starts: Vec<W::Node>) -> Self {
        let mut first = starts.clone();
        first.arrange();
        first.dedup();
        Self { walk, starts, seen: first.iter().copied().collect(), layers: vec![first], scratch: Scratch::default() }
    }

    /// The nodes of the last layer.
    pub(super) fn last(&self) -> &[W::Node] {
        self.layers.last().expect("there is a first layer")
    }

    /// Steps from the starts to the last layer.
    pub(super) fn depth(&self) -> usize {
        self.layers.len() - 1
    }

    /// Forgets the layers beyond this distance. Their nodes stay seen, so the search must not advance afterwards.
    pub(super) fn go_back_to(&mut self, depth: usize) {
        self.layers.truncate(depth + 1);
    }

    /// How many nodes were found.
    pub(super) fn node_count(&self) -> usize {
        self.seen.len()
    }

    /// Computes the next layer. Returns `false` if it is empty.
    pub(super) fn advance(&mut self) -> bool {
        let Ok(has_nodes) = self.advance_within(|| Ok::<(), !>(()));
        has_nodes
    }

    /// Computes the next layer, and returns whether it has a node. If `check_limits` fails in between, the layers so
    /// far stay valid, but cannot advance again.
    pub(super) fn advance_within<E>(&mut self, check_limits: impl Fn() -> Result<(), E>) -> Result<bool, E> {
        let mut next = Vec::new();
        let mut edges = Vec::new();
        for (at, node) in self.layers.last().expect("there is a first layer").iter().enumerate() {
            if at.is_multiple_of(NODES_PER_CHECK) {
                check_limits()?;
            }
            edges.clear();
            self.walk.edges(*node, &mut self.scratch, &mut edges);
            for &(_, to) in &edges {
                if self.seen.insert(to) {
                    next.push(to);
                }
            }
        }

        let found = !next.is_empty();
        self.layers.push(next);
        Ok(found)
    }

    /// By distance from the starts: the nodes on a shortest path to one of `goals`, which are in the last layer.
    pub(super) fn leading_to(&mut self, goals: &[W::Node]) -> Vec<Nodes<W::Node>> {
        let mut edges = Vec::new();
        let mut ahead: Vec<Nodes<W::Node>> = vec![goals.iter().copied().collect()];

        // A shortest path has one node in each layer, so only the edges into the next layer matter.
        for layer in self.layers.iter().rev().skip(1) {
            let next = ahead.last().expect("the goals are there");
            let mut leading = Nodes::default();
            for node in layer {
                edges.clear();
                self.walk.edges(*node, &mut self.scratch, &mut edges);
                if edges.iter().any(|(_, to)| next.contains(to)) {
                    leading.insert(*node);
                }
            }
            ahead.push(leading);
        }

        ahead.reverse();
        ahead
    }

    /// The smallest shortest path from a start to one of `goals`, which are in the last layer.
    pub(super) fn least_way(&mut self, graph: &Graph<'_>, goals: &[W::Node]) -> Way<W::Node> {
        let ahead = self.leading_to(goals);
        let mut edges = Vec::new();
        let start = self.starts.iter().find(|start| ahead[0].contains(*start));
        let mut way = Way { nodes: vec![*start.expect("a way begins at a start")], steps: Vec::new() };

        for next in &ahead[1..] {
            let here = *way.nodes.last().expect("there is a start");
            edges.clear();
            self.walk.edges(here, &mut self.scratch, &mut edges);

            let words = graph.words(self.walk.state(here));
            let onward = edges.iter().copied().filter(|(_, to)| next.contains(to)).collect();
            // If one step leads to two nodes of the same state, either will do. Take the smaller.
            let least = least_by_action(graph.system, &words, onward);
            let (index, to) = least.expect("every node on a way has a step onto it");
            way.nodes.push(to);
            way.steps.push(index);
        }
        way
    }
}
