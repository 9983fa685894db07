//! Where messages are tried, once trying each at every slot would take too many calls.
//!
//! A message that is not tried at a slot has a class of its own there, and so at all earlier slots. It is neither merged
//! nor dropped. So any choice of trials is sound, and a poor one only costs states.
//!
//! Trials pay where they show that a message is stale. So a message is tried after the slots at which it has arrived,
//! and from which it has changed no later slot so far.
//!
//! For example, a server in term 2 has ignored a vote of term 1. That vote is tried at all later slots, and is dropped if
//! they ignore it too. A vote of term 3 is not tried at the slots of term 1, because it has never arrived there.

use super::tables::{MessageId, Tables};
use crate::proof::bits::Bits;
use crate::store::grown;
use crate::system::Word;

/// Sets of messages at one slot, by their columns. They only grow, so the classes of a fixed graph only merge.
#[derive(Clone, Default)]
struct Columns {
    arrived: Bits,
    /// Those that do more here than cause an answer.
    effective: Bits,
    chosen: Bits,
}

#[derive(Clone)]
pub(super) struct Trials {
    /// By node and slot.
    slots: Vec<Vec<Columns>>,
}

impl Trials {
    pub(super) fn new(node_count: usize) -> Self {
        Self { slots: vec![Vec::new(); node_count] }
    }

    /// Notes that a message has arrived at a slot, and its images at theirs.
    pub(super) fn add_arrival(
        &mut self,
        tables: &mut Tables<'_>,
        slot: Word,
        message_id: MessageId,
        is_effective: bool,
    ) {
        let mut ahead = Vec::new();
        let mut arrival = Some((slot, message_id));
        while let Some((slot, message_id)) = arrival {
            let address = tables.address(message_id);
            let node = address.receiver as usize;
            let Columns { arrived, effective, .. } = grown(&mut self.slots[node], slot as usize, Columns::default);
            if !arrived.contains(address.column) || is_effective && !effective.contains(address.column) {
                arrived.insert(address.column);
                effective.extend(is_effective.then_some(address.column));
                for exchange in tables.images().exchanges() {
                    let (_, image) = tables.images().slot(node, slot, exchange);
                    ahead.push((image, tables.image_of_message(message_id, exchange)));
                }
            }
            arrival = ahead.pop();
        }
    }

    /// Chooses the trials in a node's graph, whose later edges come first. Returns the slots that have new ones.
    pub(super) fn choose(&mut self, node: usize, slot_count: usize, edges: &[[usize; 2]]) -> Vec<usize> {
        let slots = &mut self.slots[node];
        slots.resize_with(slot_count, Columns::default);
        let mut live: Vec<Bits> = slots.iter().map(|slot| slot.effective.clone()).collect();
        spread(&mut live, &edges.iter().map(|&[from, to]| [to, from]));
        let mut stale: Vec<Bits> = slots.iter().zip(&live).map(|(slot, live)| slot.arrived.without(live)).collect();
        spread(&mut stale, &edges.iter().rev().copied());
        let mut changed = Vec::new();
        for (ix, (slot, mut chosen)) in slots.iter_mut().zip(stale).enumerate() {
            chosen.unite(&slot.arrived);
            if !chosen.is_subset(&slot.chosen) {
                slot.chosen.unite(&chosen);
                changed.push(ix);
            }
        }
        changed
    }

    pub(super) fn is_chosen(&self, node: usize, slot: usize, column: u32) -> bool {
        self.slots[node][slot].chosen.contains(column)
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.slots.iter().map(|slots| size_of_val(&slots[..])).sum()
    }
}

/// Adds each set to all that the edges lead to from it.
fn spread(sets: &mut [Bits], edges: &(impl Iterator<Item = [usize; 2]> + Clone)) {
    let mut has_changed = true;
    while std::mem::take(&mut has_changed) {
        for edge in edges.clone() {
            let [from, to] = sets.get_disjoint_mut(edge).expect("an edge is no loop");
            has_changed |= !from.is_subset(to);
            to.unite(from);
        }
    }
}
