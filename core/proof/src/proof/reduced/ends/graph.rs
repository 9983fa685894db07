//! Which steps can one node take in any run, and which message causes each?
//!
//! The vertices of a node's *graph* are its *slots*, which are its states without an inbox. A round keeps one stand-in
//! for each *class* of messages that have the same effects from a slot on. The graph has an edge for every member of
//! the class, because a pair of nodes tracks the message that was actually sent.
//!
//! # Example
//!
//! An acceptor has promised ballot 2. Its inboxes in the round have `Prepare(1)` and `Prepare(3)`.
//!
//! ```text
//! message       class                        reception
//! Prepare(1)    with Prepare(2)              an edge that refuses
//! Prepare(2)    with Prepare(1)              the same edge
//! Prepare(3)    alone                        an edge to "promised 3"
//! Prepare(4)    alone                        absent: no run has sent it by then
//! Accept(1)     no effect here or later      dead
//! ```

use std::rc::Rc;

use quorate_system::store::{Numbered, grown};
use quorate_system::system::Word;

use super::context::{EndContext, Halt};
use super::reach::Reach;
use crate::proof::bits::Bits;
use crate::proof::reduced::guards::Guard;
use crate::proof::reduced::tables::{ListId, MessageId, StepId};

/// The index of a slot in the graph of its node. The node starts at 0.
pub(super) type SlotIx = u32;

/// A step from a slot.
#[derive(Clone, Copy)]
pub(super) struct GraphEdge {
    /// The message that the step delivers.
    pub(super) cause: Option<MessageId>,
    pub(super) step: StepId,
    pub(super) to: SlotIx,
}

/// What a graph knows of one slot. Messages are given by their columns, which count the messages to the node.
#[derive(Default)]
pub(super) struct Vertex {
    pub(super) edges: Vec<GraphEdge>,
    /// The messages that have no effect here or at any later slot.
    pub(super) dead: Bits,
    /// The messages that no run has sent when the node is here.
    pub(super) absent: Bits,
    /// The fewest crashes of the node on a path to the slot.
    pub(super) crashes_min: u32,
}

/// The graph of one node.
pub(super) struct NodeGraph {
    pub(super) node: usize,
    pub(super) slots: Numbered<Word>,
    /// Indexed like `slots`.
    pub(super) vertices: Vec<Vertex>,
}

/// The graphs of the nodes. Each is built when it is first needed.
pub(super) struct NodeGraphs<'r> {
    reach: &'r Reach,
    /// Indexed by node.
    graphs: Vec<Option<Rc<NodeGraph>>>,
}

impl<'r> NodeGraphs<'r> {
    pub(super) fn new(reach: &'r Reach) -> Self {
        Self { reach, graphs: Vec::new() }
    }

    pub(super) fn of(&mut self, cx: &mut EndContext<'_, '_>, node: usize) -> Result<Rc<NodeGraph>, Halt> {
        let graph = match grown(&mut self.graphs, node, || None) {
            Some(graph) => graph,
            unknown => unknown.insert(Rc::new(NodeGraph::new(cx, self.reach, node)?)),
        };
        Ok(Rc::clone(graph))
    }
}

impl NodeGraph {
    /// Builds the graph in layers: the slots without a crash, then those after one, and so on up to the budget.
    fn new(cx: &mut EndContext<'_, '_>, reach: &Reach, node: usize) -> Result<Self, Halt> {
        let (start, _) = cx.tables.system().start();
        let mut graph = Self { node, slots: Numbered::from_iter([start[node]]), vertices: Vec::new() };

        let mut crash_count = 0;
        while graph.vertices.len() < graph.slots.len() {
            let layer_start = graph.vertices.len();
            while let Some(&slot) = graph.slots.get_index(graph.vertices.len()) {
                let arrivals = reach.arrivals.get(node, slot).expect("a complete round has taken each step");
                graph.add_vertex(cx, slot, arrivals, crash_count)?;
            }

            if crash_count < cx.faults.crashes {
                for index in layer_start..graph.vertices.len() {
                    graph.add_crashes(cx, reach, index);
                }
            }
            crash_count += 1;
        }
        Ok(graph)
    }

    /// Adds the vertex of the next slot, with all its edges but crashes.
    fn add_vertex(
        &mut self,
        cx: &mut EndContext<'_, '_>,
        slot: Word,
        arrivals: &Bits,
        crashes_min: u32,
    ) -> Result<(), Halt> {
        let mut vertex = Vertex { crashes_min, ..Vertex::default() };
        let own_steps = cx.tables.list(self.node, slot, None);
        self.add_edges(cx, &mut vertex, None, own_steps);

        for sender in 0..cx.node_count() {
            self.add_deliveries(cx, &mut vertex, slot, sender, arrivals);
            cx.meter.spend(1 + cx.tables.channel(sender, self.node).len() / 4)?;
        }

        vertex.edges.shrink_to_fit();
        cx.meter.hold(size_of::<Vertex>() + size_of_val(&vertex.edges[..]));
        self.vertices.push(vertex);
        Ok(())
    }

    /// Adds what each message of one sender does at a slot.
    fn add_deliveries(
        &mut self,
        cx: &mut EndContext<'_, '_>,
        vertex: &mut Vertex,
        slot: Word,
        sender: usize,
        arrivals: &Bits,
    ) {
        let channel = cx.tables.channel(sender, self.node).to_vec();

        // Indexed by class: the steps of its messages, if one of them arrives here.
        let mut lists = vec![None; channel.len()];
        for &message_id in channel.iter().filter(|message_id| arrivals.contains(**message_id)) {
            if let Some(class) = cx.classes.inferred_class(cx.tables, slot, message_id) {
                lists[class].get_or_insert_with(|| cx.tables.list(self.node, slot, Some(message_id)));
            }
        }

        for message_id in channel {
            let column = cx.tables.address(message_id).column;
            let is_overlooked = cx.lacks(Guard::MergedArrivals) && !arrivals.contains(message_id);
            match cx.classes.inferred_class(cx.tables, slot, message_id).map(|class| lists[class]) {
                None => vertex.dead.insert(column),
                Some(Some(list)) if !is_overlooked => self.add_edges(cx, vertex, Some(message_id), list),
                Some(_) => vertex.absent.insert(column),
            }
        }
    }

    /// Adds an edge for each step of a list that is no crash.
    fn add_edges(&mut self, cx: &EndContext<'_, '_>, vertex: &mut Vertex, cause: Option<MessageId>, list: ListId) {
        for &step in cx.tables.steps_in(list).iter().filter(|step| !is_crash(cx, **step)) {
            let (to, _) = self.slots.insert_full(cx.tables.step(step).word);
            vertex.edges.push(GraphEdge { cause, step, to: to as SlotIx });
        }
    }

    /// Adds the crashes of the slot with this index.
    fn add_crashes(&mut self, cx: &mut EndContext<'_, '_>, reach: &Reach, index: usize) {
        let list = cx.tables.list(self.node, self.slots[index], None);
        for &step in cx.tables.steps_in(list).iter().filter(|step| is_crash(cx, **step)) {
            // The round lacks the slot after it if other nodes have always spent the budget by then.
            let after = cx.tables.step(step).word;
            if reach.arrivals.get(self.node, after).is_some() {
                let (to, _) = self.slots.insert_full(after);
                self.vertices[index].edges.push(GraphEdge { cause: None, step, to: to as SlotIx });
            }
        }
    }
}

/// Returns whether a step is a crash. No other fault of a node is in the scope of the analysis.
pub(super) fn is_crash(cx: &EndContext<'_, '_>, step: StepId) -> bool {
    cx.tables.step(step).is_fault
}
