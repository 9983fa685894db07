//! How is a set of messages kept for each slot, and carried over to the slot's images?
//!
//! A *slot* is a node's state without its inbox. An *exchange* swaps two nodes, and the *image* of a value is what that
//! makes of it. Say that the slot "server 0 has voted for 1" has the set `{Append from 1}`. After closing under the
//! exchange of the servers 1 and 2, the slot "server 0 has voted for 2" has at least `{Append from 2}`.
//!
//! Many slots have equal sets. So sets are numbered, and each union and each image is computed once.

use quorate_system::store::{Numbered, grown};
use quorate_system::system::Word;
use rustc_hash::FxHashMap;

use super::context::{Halt, WorkMeter};
use crate::proof::bits::Bits;
use crate::proof::reduced::images::Exchange;
use crate::proof::reduced::tables::StepTables;

/// The number of a distinct set of messages.
type SetId = u32;

/// A set of messages, by their numbers, for some slots of each node.
#[derive(Default)]
pub(super) struct SlotMessages {
    sets: Numbered<Bits>,
    /// Indexed by node and slot.
    of_slots: Vec<Vec<Option<SetId>>>,
    unions: FxHashMap<[SetId; 2], SetId>,
    images: FxHashMap<(SetId, Exchange), SetId>,
}

impl SlotMessages {
    /// Adds messages to the set of each of these slots.
    pub(super) fn add(&mut self, node: usize, slots: &[Word], messages: Bits) {
        let set = self.sets.insert_full(messages).0 as SetId;
        for &slot in slots {
            self.add_set(node, slot, set);
        }
    }

    /// Returns the set of a slot, or `None` if the slot was never added.
    pub(super) fn get(&self, node: usize, slot: Word) -> Option<&Bits> {
        let set = (*self.of_slots.get(node)?.get(slot as usize)?)?;
        Some(&self.sets[set as usize])
    }

    /// Returns each node and slot that has a set, with that set.
    pub(super) fn iter(&self) -> impl Iterator<Item = (usize, Word, &Bits)> {
        self.of_slots.iter().enumerate().flat_map(move |(node, sets)| {
            (0..).zip(sets).filter_map(move |(slot, set)| Some((node, slot, &self.sets[(*set)? as usize])))
        })
    }

    /// Adds the images of all slots and their messages, under each sequence of these exchanges.
    pub(super) fn close_under(
        &mut self,
        exchanges: &[Exchange],
        tables: &mut StepTables<'_>,
        meter: &mut WorkMeter<'_>,
    ) -> Result<(), Halt> {
        let mut pending: Vec<_> = self.iter().map(|(node, slot, _)| (node, slot)).collect();

        while let Some((node, slot)) = pending.pop() {
            let set = self.of_slots[node][slot as usize].expect("the slot was added");
            for &exchange in exchanges {
                let (image_node, image_slot) = tables.images().slot(node, slot, exchange);
                let image = self.image(tables, set, exchange);
                if self.add_set(image_node, image_slot, image) {
                    pending.push((image_node, image_slot));
                }
            }
            meter.spend(exchanges.len())?;
        }

        meter.hold(self.sets.len() * 2 * size_of::<Bits>());
        Ok(())
    }

    /// Unites the set of a slot with another one. Returns whether the slot is new, or its set has grown.
    fn add_set(&mut self, node: usize, slot: Word, added: SetId) -> bool {
        let before = *grown(grown(&mut self.of_slots, node, Vec::new), slot as usize, || None);
        let after = match before {
            Some(known) if known != added => self.union(known, added),
            Some(_) | None => added,
        };

        self.of_slots[node][slot as usize] = Some(after);
        before != Some(after)
    }

    fn union(&mut self, one: SetId, other: SetId) -> SetId {
        *self.unions.entry([one, other]).or_insert_with(|| {
            let mut union = self.sets[one as usize].clone();
            union.unite(&self.sets[other as usize]);
            self.sets.insert_full(union).0 as SetId
        })
    }

    fn image(&mut self, tables: &StepTables<'_>, set: SetId, exchange: Exchange) -> SetId {
        *self.images.entry((set, exchange)).or_insert_with(|| {
            let messages = self.sets[set as usize].iter();
            let image = messages.map(|message_id| tables.image_of_message(message_id, exchange)).collect();
            self.sets.insert_full(image).0 as SetId
        })
    }
}
