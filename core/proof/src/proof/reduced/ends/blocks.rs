//! Which slots of a node may its partner treat as one?
//!
//! A *block* is a set of slots with the same *face*, which is all that a pair reads of a slot. It has the edges of all
//! its slots. A run may enter a block by one slot and leave it by another, so blocks only add runs, and any division
//! is sound.
//!
//! # Example
//!
//! A leader has a slot for each set of its four followers that have acknowledged. One follower sees two blocks of
//! eight slots: with its own acknowledgement, and without. The steps for the other three stay within a block, and
//! vanish.
//!
//! At first each face is one block. If that proves too little, blocks are split by what their slots can do next.

use quorate_system::store::{Numbered, grown};

use super::context::{EndContext, Halt};
use super::graph::SlotIx;
use super::sent::SideEdge;
use super::side::{Face, Side};
use crate::proof::bits::Bits;

/// The index of a block. A node starts in block 0.
pub(super) type BlockIx = u32;

/// Indexed by block: its distinct edges, which lead to blocks.
pub(super) type BlockEdges = Vec<Vec<SideEdge>>;

/// The side of a node, divided into blocks.
pub(super) struct Blocks {
    pub(super) side: Side,
    /// Indexed by slot.
    block_of: Vec<BlockIx>,
    /// Indexed by block: its slots.
    members: Vec<Vec<SlotIx>>,
}

impl Blocks {
    /// Makes one block of each face.
    pub(super) fn new(side: Side) -> Self {
        Self { block_of: side.face_of.clone(), members: members_of(&side.face_of), side }
    }

    pub(super) fn block_of(&self, slot: SlotIx) -> BlockIx {
        self.block_of[slot as usize]
    }

    /// Returns the faces, indexed by block.
    pub(super) fn faces(&self) -> Vec<&Face> {
        self.members.iter().map(|slots| &self.side.faces[self.side.face_of[slots[0] as usize] as usize]).collect()
    }

    /// Returns the places of what the node may have sent on the way to a block, with at most so many crashes.
    pub(super) fn sent(&self, block: BlockIx, crash_count: u32) -> Bits {
        let mut sent = Bits::default();
        for &slot in &self.members[block as usize] {
            sent.unite(self.side.sent.at(slot, crash_count));
        }
        sent
    }

    /// Returns an edge from a slot as an edge between blocks. `None` if it is *inner*: it stays in its block, and the
    /// partner does not notice it.
    #[inline]
    fn between_blocks(&self, from: SlotIx, edge: &SideEdge) -> Option<SideEdge> {
        let to = self.block_of(edge.to);
        let is_inner = edge.is_unnoticed() && to == self.block_of(from);
        (!is_inner).then_some(SideEdge { to, outside_cause: None, ..*edge })
    }

    /// Returns the edges of the blocks on all paths from the start.
    pub(super) fn all_edges(&self, cx: &mut EndContext<'_, '_>) -> Result<BlockEdges, Halt> {
        self.edges_from_start(cx, |_| true)
    }

    /// Returns the edges on the paths from the start to one block, if other nodes than the partner send only the
    /// `outside` messages.
    pub(super) fn edges_towards(
        &self,
        cx: &mut EndContext<'_, '_>,
        goal: BlockIx,
        outside: &Bits,
    ) -> Result<BlockEdges, Halt> {
        let mut reaches_goal = vec![false; self.block_of.len()];
        let mut pending = self.members[goal as usize].clone();
        while let Some(slot) = pending.pop() {
            if !std::mem::replace(&mut reaches_goal[slot as usize], true) {
                pending.extend(&self.side.predecessors[slot as usize]);
                cx.meter.spend(1)?;
            }
        }

        self.edges_from_start(cx, |edge| {
            reaches_goal[edge.to as usize] && edge.outside_cause.is_none_or(|message_id| outside.contains(message_id))
        })
    }

    /// Follows the possible edges from the first slot, and returns them as edges between blocks.
    fn edges_from_start(
        &self,
        cx: &mut EndContext<'_, '_>,
        is_possible: impl Fn(&SideEdge) -> bool,
    ) -> Result<BlockEdges, Halt> {
        let mut distinct = Numbered::default();
        let mut is_seen = vec![false; self.block_of.len()];
        is_seen[0] = true;

        let mut pending: Vec<SlotIx> = vec![0];
        while let Some(from) = pending.pop() {
            let edges = &self.side.edges[from as usize];
            for edge in edges.iter().filter(|edge| is_possible(edge)) {
                if !std::mem::replace(&mut is_seen[edge.to as usize], true) {
                    pending.push(edge.to);
                }
                if let Some(edge) = self.between_blocks(from, edge) {
                    distinct.insert((self.block_of(from), edge));
                }
            }
            cx.meter.spend(1 + edges.len() / 4)?;
        }

        let mut blocks = vec![Vec::new(); self.members.len()];
        for (from, edge) in distinct {
            blocks[from as usize].push(edge);
        }
        Ok(blocks)
    }

    /// Separates the slots of a block that differ in their *exits*: the edges between blocks that they can take after
    /// any inner ones. Returns whether a block was split.
    pub(super) fn split(&mut self, cx: &mut EndContext<'_, '_>) -> Result<bool, Halt> {
        let mut exits = self.direct_exits(cx)?;

        // Most edges lead to a higher index, so the passes go downwards.
        let mut has_changed = true;
        while std::mem::take(&mut has_changed) {
            for (from, edges) in self.side.edges.iter().enumerate().rev() {
                for inner in edges.iter().filter(|edge| self.between_blocks(from as SlotIx, edge).is_none()) {
                    if !exits[inner.to as usize].is_subset(&exits[from]) {
                        let later = exits[inner.to as usize].clone();
                        exits[from].unite(&later);
                        has_changed = true;
                    }
                }
                cx.meter.spend(1 + edges.len() / 4)?;
            }
        }

        let mut blocks = Numbered::default();
        for (block, exits) in self.block_of.iter_mut().zip(exits) {
            *block = blocks.insert_full((*block, exits)).0 as BlockIx;
        }
        let has_split = blocks.len() > self.members.len();
        self.members = members_of(&self.block_of);
        Ok(has_split)
    }

    /// Returns the edges between blocks that each slot has itself, by numbers that count the edges of its block.
    fn direct_exits(&self, cx: &mut EndContext<'_, '_>) -> Result<Vec<Bits>, Halt> {
        let mut numbers = vec![Numbered::default(); self.members.len()];
        let mut exits = Vec::with_capacity(self.block_of.len());

        for (from, edges) in (0..).zip(&self.side.edges) {
            let mut own = Bits::default();
            for exit in edges.iter().filter_map(|edge| self.between_blocks(from, edge)) {
                own.insert(numbers[self.block_of(from) as usize].insert_full(exit).0 as u32);
            }
            exits.push(own);
            cx.meter.spend(1 + edges.len() / 2)?;
        }
        Ok(exits)
    }
}

/// Returns the slots of each block, given the block of each slot.
fn members_of(block_of: &[BlockIx]) -> Vec<Vec<SlotIx>> {
    let mut members = Vec::new();
    for (slot, block) in (0..).zip(block_of) {
        grown(&mut members, *block as usize, Vec::new).push(slot);
    }
    members
}
