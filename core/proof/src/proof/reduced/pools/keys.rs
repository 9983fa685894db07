//! Which slots may share a pool?
//!
//! A *slot* is a node's state without its inbox, and a *pool* is a set of slots with one key. The *key* of a slot is
//! the first slot of its node that has the same storage, and of which the round's conditions read the same.
//!
//! # Example
//!
//! A property reads whether a server leads. The slots come up in this order:
//!
//! ```text
//! slot   saved      in memory                 key
//! 3      nothing    follower                  3
//! 4      term 1     candidate with 1 vote     4
//! 5      term 1     candidate with 2 votes    4
//! 6      term 1     leader                    6
//! ```
//!
//! Conditions are evaluated on the keys, so soundness needs the equal readings. The storage is only a guess at what a
//! node must not forget. A node that has saved nothing relies on its memory, so each such slot is its own key.

use quorate_system::store::grown;
use quorate_system::system::{NodeSystem, PropertySet, Word};
use rustc_hash::FxHashMap;

/// The keys of the slots in one round.
pub(super) struct PoolKeys<'a> {
    system: &'a dyn NodeSystem,
    /// The properties whose readings separate keys. The readings of the assumptions always do.
    readers: PropertySet,
    /// Indexed by node and slot: its key, once that was needed.
    of_slots: Vec<Vec<Option<Word>>>,
    /// Maps a node and a storage to the keys that have this storage, oldest first.
    of_storages: FxHashMap<(usize, u32), Vec<Word>>,
    /// The slots that have a key, each with its node, oldest first.
    keyed_slots: Vec<(usize, Word)>,
}

impl<'a> PoolKeys<'a> {
    pub(super) fn new(system: &'a dyn NodeSystem, readers: PropertySet) -> Self {
        let of_slots = vec![Vec::new(); system.node_count()];
        Self { system, readers, of_slots, of_storages: FxHashMap::default(), keyed_slots: Vec::new() }
    }

    /// Returns the key of a slot. It is chosen at the first call, and never changes.
    pub(super) fn of(&mut self, node: usize, slot: Word) -> Word {
        if let Some(key) = *grown(&mut self.of_slots[node], slot as usize, || None) {
            return key;
        }

        let key = self.choose_key(node, slot);
        self.of_slots[node][slot as usize] = Some(key);
        self.keyed_slots.push((node, slot));
        key
    }

    /// Returns the oldest key with the storage and the readings of a new slot. If there is none, the slot becomes a
    /// key.
    fn choose_key(&mut self, node: usize, slot: Word) -> Word {
        let Some(storage) = self.system.storage(node, slot) else { return slot };
        let keys = self.of_storages.entry((node, storage)).or_default();

        for &key in &*keys {
            // The failure of a node is seen only in the step to it, so both directions are checked.
            let is_told_apart = self.system.is_seen_by(self.readers, node, [key, slot])
                || self.system.is_seen_by(self.readers, node, [slot, key]);
            if !is_told_apart {
                return key;
            }
        }
        keys.push(slot);
        slot
    }

    /// Returns the node and the slot that got their key at this index, or `None` if fewer slots have one.
    pub(super) fn nth_slot(&self, index: usize) -> Option<(usize, Word)> {
        self.keyed_slots.get(index).copied()
    }
}
