//! What is the least that two nodes can owe each other at each position?
//!
//! A *position* has a block of slots and a number of crashes for each *side* of a pair. A *debt* is a message between
//! the two that must still arrive, unless it was lost. A node that sends to itself is also a pair, with one side.
//!
//! # Example
//!
//! A sends `Prepare` and then `Commit`. B ignores `Commit` until it has prepared.
//!
//! ```text
//! A sends Prepare      {Prepare}               A sends Prepare      {Prepare}
//! B prepares           {}                      A sends Commit       {Prepare}      Commit may arrive now, and be gone
//! A sends Commit       {Commit}                B prepares           {}
//! ```
//!
//! Both paths reach the same position, and only the lesser set `{}` is kept. So B may wait there forever.
//!
//! # Rules
//!
//! The search follows each real run, and owes at most what that run has in flight or has lost:
//!
//! 1. A send adds a debt. Equal messages add up to a few, and on a duplicating network they are one.
//! 2. A delivery removes one. A debt is also released wherever its receiver would ignore the message.
//! 3. Whatever a side may have sent can be delivered without a debt. That covers duplicates, and released messages.
//! 4. So a state with fewer debts can follow one with more, and only the least sets are kept.
//! 5. A retransmitted message is a debt of its own kind. No delivery removes it, and it ends when its sender stops.
//! 6. No step loses a message. The debt stays, and [`losses`](super::losses) counts it at the end.

use indexmap::IndexMap;
use quorate_system::store::grown;
use quorate_system::system::Delivery;
use rustc_hash::FxBuildHasher;
use smallvec::SmallVec;

use super::blocks::{BlockEdges, BlockIx, Blocks};
use super::context::{EndContext, Halt};
use super::sent::{OutputId, SentLayer, SideEdge, carry_along};
use super::side::{Face, Fate};
use crate::proof::bits::Bits;
use crate::proof::reduced::guards::Guard;

/// Further copies of a message add no debt. Owing less is sound, and keeps the search finite.
const COPIES_MAX: usize = 3;

/// Where one side of a pair is.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Spot {
    pub(super) block: BlockIx,
    pub(super) crash_count: u32,
}

/// Indexed by side. The default is the start. In a pair with one side, the second spot keeps its default.
pub(super) type Position = [Spot; 2];

/// A message within a pair.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Debt {
    /// The index of the message among those from its sender to its receiver.
    pub(super) place: u32,
    /// The side that receives it.
    pub(super) receiver: u8,
    pub(super) is_retransmission: bool,
}

/// Ascending, with a debt for each copy.
pub(super) type Debts = SmallVec<Debt, 6>;

/// Maps each position that a pair reaches to its least sets of debts. None of them includes another.
pub(super) type LeastDebts = IndexMap<Position, Vec<Debts>, FxBuildHasher>;

/// The sides of a pair, with quick access to the faces of their blocks.
pub(super) struct PairView<'p> {
    pub(super) sides: &'p [Blocks],
    /// Indexed by side and block.
    faces: Vec<Vec<&'p Face>>,
}

impl<'p> PairView<'p> {
    pub(super) fn new(sides: &'p [Blocks]) -> Self {
        Self { sides, faces: sides.iter().map(Blocks::faces).collect() }
    }

    /// Returns the side with which this one exchanges messages.
    fn partner(&self, side: usize) -> usize {
        self.sides.len() - 1 - side
    }

    pub(super) fn face(&self, at: &Position, side: usize) -> &'p Face {
        self.faces[side][at[side].block as usize]
    }

    /// Returns what the receiver of a message does with it at a position.
    pub(super) fn fate(&self, at: &Position, debt: Debt) -> Fate {
        self.face(at, debt.receiver.into()).fates[debt.place as usize]
    }

    /// Returns the debt for one copy of a message from the side `sender`.
    pub(super) fn debt(&self, sender: usize, place: u32) -> Debt {
        Debt { place, receiver: self.partner(sender) as u8, is_retransmission: false }
    }

    /// Returns the debts for the messages that a side sends in one step.
    pub(super) fn debts(&self, sender: usize, output: OutputId) -> impl Iterator<Item = Debt> {
        self.sides[sender].side.outputs.places(output).map(move |place| self.debt(sender, place))
    }

    fn is_retransmitted(&self, at: &Position, debt: Debt) -> bool {
        self.face(at, self.partner(debt.receiver.into())).retransmitted.contains(debt.place)
    }
}

/// Searches a pair along these edges, which are indexed by side. Each side crashes at most `crashes_max` times.
pub(super) fn least_debts(
    cx: &mut EndContext<'_, '_>,
    pair: &PairView<'_>,
    edges: &[BlockEdges],
    crashes_max: [u32; 2],
) -> Result<LeastDebts, Halt> {
    let merges_copies = cx.events.delivery() == Delivery::Repeated && !cx.lacks(Guard::MergedCopies);
    let mut search = DebtSearch {
        pair,
        sent: sent_along(cx, pair, edges)?,
        crashes_max,
        copies_max: if merges_copies { 1 } else { COPIES_MAX },
        least: LeastDebts::default(),
        queues: Vec::new(),
    };

    let start = Position::default();
    let mut debts = Debts::new();
    for (side, blocks) in pair.sides.iter().enumerate() {
        search.send(&start, &mut debts, side, blocks.side.first_output);
    }
    search.reach(cx, start, debts)?;

    while let Some((at, debts)) = search.pop() {
        for (side, edges) in edges.iter().enumerate() {
            for edge in &edges[at[side].block as usize] {
                search.take(cx, &at, &debts, side, edge)?;
            }
        }
    }
    Ok(search.least)
}

/// The search of one pair.
struct DebtSearch<'s, 'p> {
    pair: &'s PairView<'p>,
    /// Indexed by side: what it may have sent at each block.
    sent: Vec<SentLayer>,
    crashes_max: [u32; 2],
    copies_max: usize,
    least: LeastDebts,
    /// Indexed by the number of debts. With the fewest first, most states are replaced before they are expanded.
    queues: Vec<Vec<(Position, Debts)>>,
}

impl DebtSearch<'_, '_> {
    /// Returns the next state that no lesser one has replaced.
    fn pop(&mut self) -> Option<(Position, Debts)> {
        loop {
            let (at, debts) = self.queues.iter_mut().find_map(Vec::pop)?;
            if self.least[&at].contains(&debts) {
                return Some((at, debts));
            }
        }
    }

    /// Lets a side take an edge, if that is possible and can lead to something new.
    #[inline]
    fn take(
        &mut self,
        cx: &mut EndContext<'_, '_>,
        at: &Position,
        debts: &Debts,
        side: usize,
        edge: &SideEdge,
    ) -> Result<(), Halt> {
        let sender = self.pair.partner(side);
        let paid_ix = edge.input.and_then(|place| debts.iter().position(|debt| *debt == self.pair.debt(sender, place)));
        let lacks_message = paid_ix.is_none()
            && edge.input.is_some_and(|place| !self.may_have_sent(at, sender, place) || cx.lacks(Guard::FurtherCopies));
        if lacks_message || edge.is_crash && !self.may_crash(cx, at, side) {
            return Ok(());
        }

        let mut next = *at;
        next[side] = Spot { block: edge.to, crash_count: at[side].crash_count + u32::from(edge.is_crash) };
        let only_adds_debts = next == *at && paid_ix.is_none();
        if only_adds_debts {
            return Ok(());
        }

        let mut debts = debts.clone();
        if let Some(paid_ix) = paid_ix {
            debts.remove(paid_ix);
        }
        self.send(&next, &mut debts, side, edge.output);
        self.reach(cx, next, debts)
    }

    /// Both sets have all that a real run has sent: one follows from all paths between slots, and one from the paths of
    /// this search between blocks.
    fn may_have_sent(&self, at: &Position, side: usize, place: u32) -> bool {
        self.pair.face(at, side).sent.contains(place)
            && self.sent[side][at[side].block as usize].as_ref().is_some_and(|sent| sent.contains(place))
    }

    fn may_crash(&self, cx: &EndContext<'_, '_>, at: &Position, side: usize) -> bool {
        at[side].crash_count < self.crashes_max[side]
            && at[0].crash_count + at[1].crash_count < cx.faults.crashes
            && !cx.lacks(Guard::PairCrashes)
    }

    /// Adds the debts for what a side has sent in its step to this position.
    fn send(&self, at: &Position, debts: &mut Debts, side: usize, output: OutputId) {
        for debt in self.pair.debts(side, output) {
            add_copy(debts, debt, self.copies_max);
            if self.pair.is_retransmitted(at, debt) {
                add_copy(debts, Debt { is_retransmission: true, ..debt }, 1);
            }
        }
    }

    /// Releases what may be gone at a position, and queues the state unless a lesser one is known.
    fn reach(&mut self, cx: &mut EndContext<'_, '_>, at: Position, mut debts: Debts) -> Result<(), Halt> {
        // The round shows that no run gets here after sending that message.
        if debts.iter().any(|debt| self.pair.fate(&at, *debt) == Fate::Absent) {
            return cx.meter.spend(1);
        }
        debts.retain(|debt| self.is_still_owed(cx, &at, *debt));

        let known = self.least.entry(at).or_default();
        if !known.iter().any(|lesser| includes(&debts, lesser)) {
            known.retain(|greater| !includes(greater, &debts));
            known.push(debts.clone());
            grown(&mut self.queues, debts.len(), Vec::new).push((at, debts));
        }
        cx.meter.spend(3 + known.len() / 4)
    }

    fn is_still_owed(&self, cx: &EndContext<'_, '_>, at: &Position, debt: Debt) -> bool {
        match self.pair.fate(at, debt) {
            Fate::Dead => false,
            _ if debt.is_retransmission => self.pair.is_retransmitted(at, debt) || cx.lacks(Guard::EndedRetransmission),
            Fate::Ignored => cx.lacks(Guard::IgnoredArrivals),
            Fate::Absent | Fate::Waits | Fate::Answered(_) | Fate::Changes => true,
        }
    }
}

/// Inserts a debt in its order, unless there are `copies_max` of it already.
fn add_copy(debts: &mut Debts, debt: Debt, copies_max: usize) {
    let first = debts.partition_point(|other| *other < debt);
    if debts.get(first + copies_max - 1) != Some(&debt) {
        debts.insert(first, debt);
    }
}

/// Returns whether `large` has each debt of `small`, at least as often. Both are ascending.
fn includes(large: &[Debt], small: &[Debt]) -> bool {
    let mut rest_of_large = large.iter();
    small.len() <= large.len() && small.iter().all(|debt| rest_of_large.any(|other| other == debt))
}

/// Returns for each side what it may have sent at each block, if both take only these edges. An edge that delivers a
/// message counts once the partner may have sent that anywhere.
fn sent_along(cx: &mut EndContext<'_, '_>, pair: &PairView<'_>, edges: &[BlockEdges]) -> Result<Vec<SentLayer>, Halt> {
    let mut anywhere: Vec<Bits> = Vec::new();
    let mut layers: Vec<SentLayer> = Vec::new();
    for (Blocks { side, .. }, edges) in pair.sides.iter().zip(edges) {
        let first: Bits = side.outputs.places(side.first_output).collect();
        let mut layer = vec![None; edges.len()];
        layer[0] = Some(first.clone());
        layers.push(layer);
        anywhere.push(first);
    }

    let mut has_changed = true;
    while std::mem::take(&mut has_changed) {
        for (side, layer) in layers.iter_mut().enumerate() {
            let outputs = &pair.sides[side].side.outputs;
            for (block, edges) in edges[side].iter().enumerate() {
                let Some(before) = layer[block].clone() else { continue };
                for edge in edges {
                    let is_possible = edge.input.is_none_or(|place| anywhere[pair.partner(side)].contains(place));
                    if is_possible && carry_along(layer, &before, edge, outputs) {
                        anywhere[side].extend(outputs.places(edge.output));
                        has_changed = true;
                    }
                }
                cx.meter.spend(1 + edges.len() / 4)?;
            }
        }
    }
    Ok(layers)
}
