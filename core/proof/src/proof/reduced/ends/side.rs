//! What does one node of a pair show to its partner?
//!
//! A *side* is the graph of a node, reduced to the messages from and to one partner. A message is given by its *place*,
//! which counts the messages of its sender to its receiver. The *face* of a slot is all that the pair reads of it,
//! beside its edges.
//!
//! # Example
//!
//! A leader collects `Ack` from A and B. Its side towards A is:
//!
//! ```text
//! slot        edges                                       fate of A's Ack
//! has none    takes Ack -> has A;  free -> has B          changes
//! has B       takes Ack -> done                           changes
//! has A       free -> done                                dead
//! done                                                    dead
//! ```
//!
//! The steps that take B's `Ack` are free, because this pair knows nothing of B. So the four slots have two faces.

use std::rc::Rc;

use quorate_system::store::Numbered;
use quorate_system::system::{NodeLife, Receipt};
use smallvec::SmallVec;

use super::context::{EndContext, Halt};
use super::graph::{GraphEdge, NodeGraph, SlotIx, is_crash};
use super::quiet::QuietSlots;
use super::retransmission::Retransmissions;
use super::sent::{NO_OUTPUT, OutputId, Outputs, SentSets, SideEdge};
use crate::proof::bits::Bits;
use crate::proof::reduced::guards::Guard;
use crate::proof::reduced::tables::MessageId;

/// What becomes of a message from the partner at a slot.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Fate {
    /// No run has sent it by then.
    Absent,
    /// It has no effect here.
    Ignored,
    /// It has no effect here or later.
    Dead,
    /// It cannot arrive, because the node is down.
    Waits,
    /// It leaves the node's state as it is, and the node quiet. The node sends this to the partner.
    Answered(OutputId),
    /// It has an effect, and the node cannot stay as it is.
    Changes,
}

/// All that a pair reads of a slot, beside its edges. The sets have the places of messages to the partner.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct Face {
    /// Whether the node can stay as it is, as long as no message arrives.
    pub(super) is_quiet: bool,
    /// Indexed by the place of a message from the partner.
    pub(super) fates: Box<[Fate]>,
    /// What the node may have sent on the way here.
    pub(super) sent: Bits,
    /// What its timers and choices send while it is quiet.
    pub(super) repeated: Bits,
    /// What it declares to retransmit, if it has sent it.
    pub(super) retransmitted: Bits,
}

/// A node, as one partner sees it.
pub(super) struct Side {
    pub(super) graph: Rc<NodeGraph>,
    pub(super) partner: usize,
    pub(super) outputs: Outputs,
    /// What the node sends at its start.
    pub(super) first_output: OutputId,
    /// Indexed by slot. A free step that stays in its slot is left out.
    pub(super) edges: Vec<Box<[SideEdge]>>,
    /// Indexed by slot: the slots with an edge to it.
    pub(super) predecessors: Vec<Vec<SlotIx>>,
    pub(super) sent: SentSets,
    pub(super) faces: Numbered<Face>,
    /// Indexed by slot: an index of `faces`.
    pub(super) face_of: Vec<u32>,
}

impl Side {
    pub(super) fn new(
        cx: &mut EndContext<'_, '_>,
        graph: Rc<NodeGraph>,
        partner: usize,
        quiet: &mut QuietSlots,
        retransmissions: &mut Retransmissions,
    ) -> Result<Self, Halt> {
        let slot_count = graph.slots.len();
        let mut side = Self {
            graph,
            partner,
            outputs: Outputs::new(),
            first_output: NO_OUTPUT,
            edges: Vec::new(),
            predecessors: vec![Vec::new(); slot_count],
            sent: SentSets::default(),
            faces: Numbered::default(),
            face_of: Vec::new(),
        };

        let (_, mut first_sends) = cx.tables.system().start();
        first_sends.retain(|receipt| cx.events.sender(*receipt) == side.node());
        side.first_output = side.output(cx, &first_sends);

        for index in 0..slot_count {
            side.add_edges(cx, index as SlotIx)?;
        }
        side.sent = SentSets::new(cx, &side.edges, &side.outputs, side.first_output)?;

        for index in 0..slot_count {
            let face = side.face(cx, index, quiet, retransmissions)?;
            side.face_of.push(side.faces.insert_full(face).0 as u32);
        }
        Ok(side)
    }

    pub(super) fn node(&self) -> usize {
        self.graph.node
    }

    /// Returns the number of the list of those messages that go to the partner.
    fn output(&mut self, cx: &EndContext<'_, '_>, sends: &[Receipt]) -> OutputId {
        let to_partner = sends.iter().filter(|(receiver, _)| *receiver as usize == self.partner);
        let places: SmallVec<u32, 4> = to_partner.map(|it| cx.tables.address(cx.message_id(*it)).place).collect();
        self.outputs.intern(&places)
    }

    /// Returns the place of the message that causes a step, if the partner has sent it.
    fn input(&self, cx: &EndContext<'_, '_>, cause: Option<MessageId>) -> Option<u32> {
        let address = cx.tables.address(cause?);
        (address.sender as usize == self.partner).then_some(address.place)
    }

    /// Adds the edges of the next slot.
    fn add_edges(&mut self, cx: &mut EndContext<'_, '_>, from: SlotIx) -> Result<(), Halt> {
        let graph = Rc::clone(&self.graph);
        let graph_edges = &graph.vertices[from as usize].edges;

        let mut edges = Vec::new();
        for &GraphEdge { cause, step, to } in graph_edges {
            let input = self.input(cx, cause);
            let output = self.output(cx, &cx.tables.step(step).sends);
            let outside_cause = cause.filter(|_| input.is_none());
            let edge = SideEdge { input, outside_cause, is_crash: is_crash(cx, step), output, to };
            if to != from || !edge.is_unnoticed() {
                edges.push(edge);
            }
            if to != from && self.predecessors[to as usize].last() != Some(&from) {
                self.predecessors[to as usize].push(from);
            }
        }

        cx.meter.hold(64 + size_of_val(&edges[..]));
        self.edges.push(edges.into());
        cx.meter.spend(2 + graph_edges.len() / 2)
    }

    fn face(
        &self,
        cx: &mut EndContext<'_, '_>,
        index: usize,
        quiet: &mut QuietSlots,
        retransmissions: &mut Retransmissions,
    ) -> Result<Face, Halt> {
        let slot = self.graph.slots[index];
        let repeated = quiet.repeated(cx, self.node(), slot)?;
        let is_quiet = repeated.is_some();
        let addresses = repeated.unwrap_or_default().iter().map(|message_id| cx.tables.address(*message_id));
        let repeated = addresses.filter(|it| it.receiver as usize == self.partner).map(|it| it.place).collect();

        let sent = self.sent.at(index as SlotIx, cx.faults.crashes).clone();
        let retransmitted = retransmissions.among(cx, [self.node(), self.partner], slot, &sent);

        let mut fates = self.fates_without_effect(cx, index);
        for edge in &self.edges[index] {
            let Some(place) = edge.input else { continue };
            let after = self.graph.slots[edge.to as usize];
            let is_idle = is_quiet && cx.events.stands_still_between(self.node(), slot, after);
            let stays_quiet = is_idle && quiet.is_quiet(cx, self.node(), after)? && !cx.lacks(Guard::IdleDeliveries);
            fates[place as usize] = if stays_quiet { Fate::Answered(edge.output) } else { Fate::Changes };
        }

        cx.meter.spend(8 + fates.len() / 2)?;
        Ok(Face { is_quiet, fates, sent, repeated, retransmitted })
    }

    /// Returns the fate that each message from the partner has at a slot, unless it causes a step there.
    fn fates_without_effect(&self, cx: &EndContext<'_, '_>, index: usize) -> Box<[Fate]> {
        let vertex = &self.graph.vertices[index];
        let is_up = cx.events.life(self.node(), self.graph.slots[index]) == NodeLife::Up;

        let channel = cx.tables.channel(self.partner, self.node()).iter();
        channel
            .map(|message_id| match cx.tables.address(*message_id).column {
                column if vertex.dead.contains(column) => Fate::Dead,
                column if vertex.absent.contains(column) => Fate::Absent,
                _ if is_up => Fate::Ignored,
                _ => Fate::Waits,
            })
            .collect()
    }
}
