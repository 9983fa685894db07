//! Which slots may share a pool.

use rustc_hash::FxHashMap;

use crate::store::grown;
use crate::system::{NodeSystem, PropertySet, Word};

/// The *key* of a slot is the first slot of its node with the same storage and the same readings.
///
/// Soundness needs only the readings. The storage is a guess at what a node must not forget. A node that has saved
/// nothing relies on its memory, so each of its slots is a key.
pub(super) struct Keys<'a> {
    system: &'a dyn NodeSystem,
    readers: PropertySet,
    /// By node and slot.
    of_slots: Vec<Vec<Option<Word>>>,
    /// By node and storage.
    of_storages: FxHashMap<(usize, u32), Vec<Word>>,
    /// The slots that have a key, each with its node.
    slots: Vec<(usize, Word)>,
}

impl<'a> Keys<'a> {
    /// The readings are those of the assumptions and of the `readers`.
    pub(super) fn new(system: &'a dyn NodeSystem, readers: PropertySet) -> Self {
        let of_slots = vec![Vec::new(); system.node_count()];
        Self { system, readers, of_slots, of_storages: FxHashMap::default(), slots: Vec::new() }
    }

    pub(super) fn of(&mut self, node: usize, slot: Word) -> Word {
        *grown(&mut self.of_slots[node], slot as usize, || None).get_or_insert_with(|| {
            self.slots.push((node, slot));
            let Some(storage) = self.system.storage(node, slot) else { return slot };
            let keys = self.of_storages.entry((node, storage)).or_default();
            // A failure is seen only in the step to it.
            let is_seen = |slots| self.system.is_seen_by(self.readers, node, slots);
            let known = keys.iter().copied().find(|key| !is_seen([*key, slot]) && !is_seen([slot, *key]));
            keys.extend(known.is_none().then_some(slot));
            known.unwrap_or(slot)
        })
    }

    /// The node and the slot that got a key at this index.
    pub(super) fn nth_slot(&self, index: usize) -> Option<(usize, Word)> {
        self.slots.get(index).copied()
    }
}
