//! What may a node have sent to its partner by the time that it is in a slot?
//!
//! That is the union over all paths to the slot. It is kept for each number of crashes, because a node that has
//! forgotten something looks like one that never did it:
//!
//! ```text
//! idle --sends Request--> asking --crash--> down --restart--> idle
//!
//! idle, without a crash     has sent nothing
//! idle, with one            may have sent Request
//! ```
//!
//! A message is given by its *place*, which counts the messages of the node to its partner.

use quorate_system::store::Numbered;

use super::context::{EndContext, Halt};
use super::graph::SlotIx;
use crate::proof::bits::Bits;
use crate::proof::reduced::tables::MessageId;

/// The number of a list of messages that one step sends to the partner.
pub(super) type OutputId = u32;

/// The empty list.
pub(super) const NO_OUTPUT: OutputId = 0;

/// The lists of places that the steps of a node send. A list has a place once for each copy.
pub(super) struct Outputs(Numbered<Box<[u32]>>);

impl Outputs {
    pub(super) fn new() -> Self {
        Self(Numbered::from_iter([Box::default()]))
    }

    pub(super) fn intern(&mut self, places: &[u32]) -> OutputId {
        self.0.get_index_of(places).unwrap_or_else(|| self.0.insert_full(places.into()).0) as OutputId
    }

    pub(super) fn places(&self, output: OutputId) -> impl Iterator<Item = u32> {
        self.0[output as usize].iter().copied()
    }
}

/// A step of a node, as its partner sees it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct SideEdge {
    /// The place of the partner's message that the step delivers.
    pub(super) input: Option<u32>,
    /// The message that the step delivers, if another node than the partner has sent it.
    pub(super) outside_cause: Option<MessageId>,
    pub(super) is_crash: bool,
    pub(super) output: OutputId,
    /// The index of the next slot, or in a graph of blocks that of the next block.
    pub(super) to: u32,
}

impl SideEdge {
    /// Returns whether the step changes nothing in its pair, apart from the slot of its node.
    pub(super) fn is_unnoticed(&self) -> bool {
        self.input.is_none() && !self.is_crash && self.output == NO_OUTPUT
    }
}

/// Indexed by slot or by block: the places that may have been sent on a path there. `None` if there is no path.
pub(super) type SentLayer = Vec<Option<Bits>>;

/// Adds to the target of an edge what was sent `before` it, and what the edge sends. Returns whether that is news.
#[inline]
pub(super) fn carry_along(layer: &mut SentLayer, before: &Bits, edge: &SideEdge, outputs: &Outputs) -> bool {
    let target = &mut layer[edge.to as usize];
    let is_known = target
        .as_ref()
        .is_some_and(|known| before.is_subset(known) && outputs.places(edge.output).all(|place| known.contains(place)));

    if !is_known {
        let known = target.get_or_insert_default();
        known.unite(before);
        known.extend(outputs.places(edge.output));
    }
    !is_known
}

/// What a node may have sent, for each slot and each number of its crashes.
#[derive(Default)]
pub(super) struct SentSets {
    /// Indexed by the most crashes on the path. The last layer also stands for all higher numbers.
    layers: Vec<SentLayer>,
    nothing: Bits,
}

impl SentSets {
    /// `edges` is indexed by slot, and the node starts in slot 0 by sending `first_output`.
    pub(super) fn new(
        cx: &mut EndContext<'_, '_>,
        edges: &[Box<[SideEdge]>],
        outputs: &Outputs,
        first_output: OutputId,
    ) -> Result<Self, Halt> {
        let mut sets = Self::default();
        let mut layer = vec![None; edges.len()];
        layer[0] = Some(outputs.places(first_output).collect());

        for _ in 0..=cx.faults.crashes {
            spread_without_crashes(cx, &mut layer, edges, outputs)?;
            cx.meter.hold(size_of_val(&layer[..]));

            let next = after_one_more_crash(&layer, edges, outputs);
            let is_last = next == layer;
            sets.layers.push(std::mem::replace(&mut layer, next));
            if is_last {
                break;
            }
        }
        Ok(sets)
    }

    /// Returns what the node may have sent on the way to a slot, with at most so many crashes.
    pub(super) fn at(&self, slot: SlotIx, crash_count: u32) -> &Bits {
        let layer = &self.layers[(crash_count as usize).min(self.layers.len() - 1)];
        layer[slot as usize].as_ref().unwrap_or(&self.nothing)
    }
}

/// Carries the sets along all edges but crashes, until none grows.
fn spread_without_crashes(
    cx: &mut EndContext<'_, '_>,
    layer: &mut SentLayer,
    edges: &[Box<[SideEdge]>],
    outputs: &Outputs,
) -> Result<(), Halt> {
    let mut has_grown: Vec<bool> = layer.iter().map(Option::is_some).collect();

    // Most edges lead to a higher index, so a few passes in that order are enough.
    while has_grown.contains(&true) {
        for from in 0..edges.len() {
            if !std::mem::take(&mut has_grown[from]) {
                continue;
            }
            let before = layer[from].clone().expect("the slot has a set");
            for edge in edges[from].iter().filter(|edge| !edge.is_crash) {
                has_grown[edge.to as usize] |= carry_along(layer, &before, edge, outputs);
            }
            cx.meter.spend(1 + edges[from].len() / 4)?;
        }
    }
    Ok(())
}

/// Returns a copy of a layer in which the sets were also carried along each crash, once.
fn after_one_more_crash(layer: &SentLayer, edges: &[Box<[SideEdge]>], outputs: &Outputs) -> SentLayer {
    let mut next = layer.clone();
    for (before, edges) in layer.iter().zip(edges) {
        let Some(before) = before else { continue };
        for edge in edges.iter().filter(|edge| edge.is_crash) {
            carry_along(&mut next, before, edge, outputs);
        }
    }
    next
}
