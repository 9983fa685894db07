//! Where should the search for a real finding look first?
//!
//! Say that a graph has a loop in which a coordinator waits forever for the third acknowledgement, 14 steps from the
//! start. A full search of that depth has millions of states. But the shortest path to the loop has at most 15 tuples
//! of node states. Those, and the tuples of the loop, are a *corridor*. A search that stays in it only has to find out
//! when each message is sent, delivered or lost. If the path is no real run, it finds nothing.

use std::cmp::Reverse;

use quorate_system::system::{EventSystem, PropertyKind, PropertySet, Word};
use quorate_system::traversal::{Order, Traversal};
use rustc_hash::FxHashSet;

use super::graph::{Graph, VertexIx};
use super::tables::Tables;

/// A corridor has about so many vertices after a loop.
const SEQUEL_VERTICES: usize = 32;

/// Tuples of node states that may lead to findings.
#[derive(Default)]
pub(super) struct Corridor {
    tuples: FxHashSet<Vec<Word>>,
    /// The properties of those findings.
    pub(super) properties: PropertySet,
}

impl Corridor {
    /// Adds a shortest path to the first vertex that has a finding of a property, if the graph has one.
    pub(super) fn add_finding(&mut self, tables: &Tables<'_, '_>, graph: &Graph, property_ix: usize) {
        let mut vertices = 0..graph.vertex_count() as VertexIx;
        if let Some(end) = vertices.find(|vertex| tables.facts(graph.bare(*vertex)).found.contains(property_ix)) {
            self.add(tables, graph, property_ix, &[end]);
        }
    }

    /// Adds the earliest of the violating `parts` that have the most budget left, and what follows it without a fault.
    ///
    /// After a loss, a vertex may not know which message is gone. Its loop then lacks deliveries that a real run has.
    pub(super) fn add_loop(
        &mut self,
        tables: &Tables<'_, '_>,
        graph: &Graph,
        property_ix: usize,
        parts: &[Vec<VertexIx>],
    ) {
        // The budgets follow the nodes and the history.
        let first_budget = node_count(tables) + 1;
        let likeliest = parts.iter().min_by_key(|part| {
            let budgets = &tables.state(graph.bare(part[0]))[first_budget..];
            (Reverse(budgets.iter().copied().map(u64::from).sum::<u64>()), part[0])
        });
        let Some(part) = likeliest else { return };

        let mut sequel = Traversal::<VertexIx>::new(part.iter().copied(), Order::BreadthFirst);
        let _ = sequel.search(
            |count| count <= part.len() + SEQUEL_VERTICES,
            |vertex, sequel| {
                for (place, edge) in graph.edges(*vertex).iter().enumerate() {
                    if !tables.label(edge.label).kind.is_fault() {
                        sequel.add(place, edge.to);
                    }
                }
                None::<()>
            },
        );

        let ends: Vec<VertexIx> = sequel.nodes().copied().collect();
        self.add(tables, graph, property_ix, &ends);
    }

    /// Adds the vertices in which a finding of a property may end, and a shortest path to the first of them.
    fn add(&mut self, tables: &Tables<'_, '_>, graph: &Graph, property_ix: usize, ends: &[VertexIx]) {
        let avoids_goal = tables.system.properties()[property_ix].kind == PropertyKind::Eventually;
        let mut traversal = Traversal::<VertexIx>::new([0], Order::BreadthFirst);
        let ended = traversal.search(
            |_| true,
            |vertex, traversal| {
                if !avoids_goal || tables.facts(graph.bare(*vertex)).missed.contains(property_ix) {
                    for (place, edge) in graph.edges(*vertex).iter().enumerate() {
                        traversal.add(place, edge.to);
                    }
                }
                (*vertex == ends[0]).then_some(traversal.current())
            },
        );
        let Some(end) = ended.found() else { return };

        let node_count = node_count(tables);
        let (path, _) = traversal.path_to(end);
        for &vertex in path.iter().chain(ends) {
            self.tuples.insert(tables.state(graph.bare(vertex))[..node_count].to_vec());
        }
        self.properties = self.properties.with(property_ix);
    }

    /// Whether the nodes of a real state are in the corridor.
    pub(super) fn contains(&self, nodes: &dyn EventSystem, state: &[Word]) -> bool {
        let tuple: Vec<Word> = (0..nodes.node_count()).map(|node| nodes.without_messages(node, state[node])).collect();
        self.tuples.contains(&tuple)
    }
}

fn node_count(tables: &Tables<'_, '_>) -> usize {
    tables.system.internals().views.nodes().expect("the search applies").node_count()
}
