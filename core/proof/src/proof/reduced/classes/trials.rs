//! At which slots is a message tried, once trying each at every slot would take too many calls?
//!
//! A *slot* is a node's state without its inbox, and the *graph* of a node has an edge for each step that was taken. To
//! *try* a message at a slot is to compute its steps there, to see whether it can be merged with another or dropped.
//!
//! # Example
//!
//! A server in term 2 has ignored a vote of term 1. That vote is tried at all later slots, and is dropped if they
//! ignore it too. A vote of term 3 is not tried at the slots of term 1, because it has never arrived there.
//!
//! # Rules
//!
//! - A message that is not tried at a slot has a class of its own there, and so at all earlier slots. It is neither
//!   merged nor dropped. So any choice of trials is sound, and a poor one only costs states.
//! - A message is *effective* at a slot if it does more there than cause a step that only sends. It looks *stale* at a
//!   slot if it has arrived there, and so far is effective neither there nor at a later slot.
//! - Trials pay where they show that a message is stale. So it is tried at all slots after one where it looks stale,
//!   and wherever it has arrived.

use quorate_system::store::grown;
use quorate_system::system::Word;

use crate::proof::bits::Bits;
use crate::proof::reduced::tables::{MessageId, StepTables};

/// Sets of messages at one slot. A message is named by its column, which is its index among those to the node.
///
/// The sets only grow, so the classes of a fixed graph only merge.
#[derive(Clone, Default)]
struct SlotTrials {
    arrived: Bits,
    /// The arrived messages that are effective here.
    effective: Bits,
    /// The messages that are tried here.
    chosen: Bits,
}

/// The messages that are tried at each slot.
#[derive(Clone)]
pub(super) struct Trials {
    /// Indexed by node and slot.
    slots: Vec<Vec<SlotTrials>>,
}

impl Trials {
    pub(super) fn new(node_count: usize) -> Self {
        Self { slots: vec![Vec::new(); node_count] }
    }

    /// Notes that a message has arrived at a slot of its receiver. Also notes the images of that arrival, in which
    /// interchangeable nodes have changed places, because a search under symmetry has only one of them.
    pub(super) fn add_arrival(
        &mut self,
        tables: &mut StepTables<'_>,
        slot: Word,
        message_id: MessageId,
        is_effective: bool,
    ) {
        // The first arrival is not in the list, so a known one needs no allocation.
        let mut pending = Vec::new();
        let mut arrival = Some((slot, message_id));

        while let Some((slot, message_id)) = arrival {
            let address = tables.address(message_id);
            let node = address.receiver as usize;
            let known = grown(&mut self.slots[node], slot as usize, SlotTrials::default);
            let is_new =
                !known.arrived.contains(address.column) || is_effective && !known.effective.contains(address.column);

            if is_new {
                known.arrived.insert(address.column);
                if is_effective {
                    known.effective.insert(address.column);
                }
                for exchange in tables.images().exchanges() {
                    let (_, image_slot) = tables.images().slot(node, slot, exchange);
                    pending.push((image_slot, tables.image_of_message(message_id, exchange)));
                }
            }
            arrival = pending.pop();
        }
    }

    /// Chooses the trials in the graph of a node, and returns the slots that have new ones.
    ///
    /// An edge is `[from, to]`. Any order of the edges gives the same result, but it is fastest if later ones come
    /// first.
    pub(super) fn choose(&mut self, node: usize, slot_count: usize, edges: &[[usize; 2]]) -> Vec<usize> {
        let slots = &mut self.slots[node];
        slots.resize_with(slot_count, SlotTrials::default);

        // Indexed by slot: the messages that are effective there or later.
        let mut live: Vec<Bits> = slots.iter().map(|slot| slot.effective.clone()).collect();
        spread(&mut live, &edges.iter().map(|&[from, to]| [to, from]));

        // Indexed by slot: the messages that look stale there or earlier.
        let mut stale: Vec<Bits> = slots.iter().zip(&live).map(|(slot, live)| slot.arrived.without(live)).collect();
        spread(&mut stale, &edges.iter().rev().copied());

        let mut changed = Vec::new();
        for (slot_ix, (slot, mut wanted)) in slots.iter_mut().zip(stale).enumerate() {
            wanted.unite(&slot.arrived);
            if !wanted.is_subset(&slot.chosen) {
                slot.chosen.unite(&wanted);
                changed.push(slot_ix);
            }
        }
        changed
    }

    /// Returns whether the message of a column is tried at a slot. The node's trials must have been
    /// [chosen](Self::choose).
    pub(super) fn is_chosen(&self, node: usize, slot: usize, column: u32) -> bool {
        self.slots[node][slot].chosen.contains(column)
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.slots.iter().map(|slots| size_of_val(&slots[..])).sum()
    }
}

/// Adds each set to all sets that a path of edges leads to from it. An edge has two different indices into `sets`.
fn spread(sets: &mut [Bits], edges: &(impl Iterator<Item = [usize; 2]> + Clone)) {
    let mut has_changed = true;
    while has_changed {
        has_changed = false;
        for edge in edges.clone() {
            let [from, to] = sets.get_disjoint_mut(edge).expect("an edge is no loop");
            has_changed |= !from.is_subset(to);
            to.unite(from);
        }
    }
}
