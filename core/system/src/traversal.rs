//! A small search of a graph, on one thread: it finds a node, and the path to it.
//!
//! The searches of a check keep no edges, and always start from the initial state. Questions about one run use this
//! one, for example whether a goal is still reachable from its last state. A limit is an answer of its own, so a caller
//! cannot mistake it for "there is none".

use std::collections::VecDeque;
use std::hash::Hash;

use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

/// Which open node is visited next.
#[derive(Clone, Copy, Debug)]
pub enum Order {
    /// The oldest, so that paths are shortest.
    BreadthFirst,
    /// The newest, which gets far from the start sooner.
    DepthFirst,
    /// The oldest until this many nodes are known, and then the newest.
    BreadthFirstUpTo(usize),
}

/// Why a search has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended<T> {
    /// A visit has returned this.
    Found(T),
    /// Every reachable node was visited.
    Exhausted,
    /// Nodes are left.
    Limit,
}

impl<T> Ended<T> {
    /// For callers that only use a finding.
    pub fn found(self) -> Option<T> {
        match self {
            Self::Found(found) => Some(found),
            Self::Exhausted | Self::Limit => None,
        }
    }
}

/// The nodes that a search knows, numbered in the order in which they were added.
pub struct Traversal<Node> {
    /// Each with the number of its parent, and that of the parent's edge.
    nodes: IndexMap<Node, Option<(u32, u32)>, FxBuildHasher>,
    open: VecDeque<usize>,
    /// The node that is being visited.
    current: usize,
    order: Order,
}

impl<Node: Clone + Eq + Hash> Traversal<Node> {
    /// A search that has visited nothing yet.
    pub fn new(starts: impl IntoIterator<Item = Node>, order: Order) -> Self {
        let nodes: IndexMap<_, _, _> = starts.into_iter().map(|start| (start, None)).collect();
        Self { open: (0..nodes.len()).collect(), nodes, current: 0, order }
    }

    /// Visits each node once, until a visit returns something. A visit [adds](Self::add) the successors of its node.
    /// Before each, `may_continue` gets the number of known nodes.
    pub fn search<T>(
        &mut self,
        mut may_continue: impl FnMut(usize) -> bool,
        mut visit: impl FnMut(&Node, &mut Self) -> Option<T>,
    ) -> Ended<T> {
        while let Some(next) = self.next_open() {
            if !may_continue(self.nodes.len()) {
                return Ended::Limit;
            }
            self.current = next;
            if let Some(found) = visit(&self.node(next).clone(), self) {
                return Ended::Found(found);
            }
        }
        Ended::Exhausted
    }

    fn next_open(&mut self) -> Option<usize> {
        match self.order {
            Order::BreadthFirst => self.open.pop_front(),
            Order::BreadthFirstUpTo(count) if self.nodes.len() < count => self.open.pop_front(),
            Order::BreadthFirstUpTo(_) | Order::DepthFirst => self.open.pop_back(),
        }
    }

    /// Follows an edge of the current node. Returns the number of the target, and whether it is new.
    pub fn add(&mut self, edge: usize, target: Node) -> (usize, bool) {
        let count = self.nodes.len();
        let entry = self.nodes.entry(target);
        let number = entry.index();
        entry.or_insert(Some((self.current as u32, edge as u32)));
        self.open.extend(count..self.nodes.len());
        (number, number == count)
    }

    /// The number of the node that is being visited.
    pub fn current(&self) -> usize {
        self.current
    }

    /// The node with this number.
    pub fn node(&self, number: usize) -> &Node {
        self.nodes.get_index(number).expect("numbers come from this search").0
    }

    /// The known nodes, by number.
    pub fn nodes(&self) -> impl ExactSizeIterator<Item = &Node> {
        self.nodes.keys()
    }

    /// The nodes from a start to the node `end`, and the edges between them.
    pub fn path_to(&self, end: usize) -> (Vec<Node>, Vec<usize>) {
        let mut nodes = vec![self.node(end).clone()];
        let mut edges = Vec::new();
        for (parent, edge) in std::iter::successors(self.nodes[end], |(parent, _)| self.nodes[*parent as usize]) {
            nodes.push(self.node(parent as usize).clone());
            edges.push(edge as usize);
        }
        nodes.reverse();
        edges.reverse();
        (nodes, edges)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// From 1, edge 0 doubles and edge 1 adds one, modulo 10.
    fn path_to(goal: u32, order: Order, nodes_max: usize) -> Ended<(Vec<u32>, Vec<usize>)> {
        Traversal::new([1], order).search(
            |count| count <= nodes_max,
            |node, graph| {
                graph.add(0, node * 2 % 10);
                graph.add(1, (node + 1) % 10);
                (*node == goal).then(|| graph.path_to(graph.current()))
            },
        )
    }

    #[test]
    fn only_breadth_first_finds_the_shortest_path() {
        assert_eq!(path_to(9, Order::BreadthFirst, 10), Ended::Found((vec![1, 2, 4, 8, 9], vec![0, 0, 0, 1])));
        for order in [Order::DepthFirst, Order::BreadthFirstUpTo(3)] {
            assert_eq!(path_to(9, order, 10).found().unwrap().0, [1, 2, 3, 6, 7, 8, 9]);
        }
    }

    #[test]
    fn a_limit_differs_from_a_complete_search() {
        assert_eq!(path_to(10, Order::BreadthFirst, 10), Ended::Exhausted);
        assert_eq!(path_to(10, Order::BreadthFirst, 9), Ended::Limit);
    }
}
