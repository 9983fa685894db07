//! The states of one shard that are in memory outside the window: rebuilt ones, those of walks, and pinned ones.

use rustc_hash::FxHashMap;

use super::handle::Handle;
use crate::system::Word;

/// The cache grows unless there are at least this many lookups for each rebuilt state.
const LOOKUPS_PER_REBUILD: usize = 4;

struct Slot<S> {
    number: Word,
    /// Whether it was read since the hand last passed it.
    is_used: bool,
    state: Handle<S>,
}

/// Replaces the states that were not used for the longest time, as far as one bit for each can show that.
pub(super) struct Cache<S> {
    slots: Vec<Slot<S>>,
    slot_count_max: usize,
    /// The slot that was replaced last.
    hand: usize,
    /// By number: the index of its slot.
    places: FxHashMap<Word, u32>,
    /// By number: the states that are never dropped.
    pinned: FxHashMap<Word, Handle<S>>,
    lookup_count: usize,
    rebuilt_count: usize,
}

impl<S> Cache<S> {
    pub(super) fn new(slot_count_min: usize) -> Self {
        Self {
            slots: Vec::new(),
            slot_count_max: slot_count_min,
            hand: 0,
            places: FxHashMap::default(),
            pinned: FxHashMap::default(),
            lookup_count: 0,
            rebuilt_count: 0,
        }
    }

    #[inline]
    pub(super) fn count_lookup(&mut self) {
        self.lookup_count += 1;
    }

    #[inline]
    pub(super) fn get(&mut self, number: Word) -> Option<&Handle<S>> {
        let Some(place) = self.places.get(&number) else { return self.pinned.get(&number) };
        let slot = &mut self.slots[*place as usize];
        slot.is_used = true;
        Some(&slot.state)
    }

    /// Keeps a state forever.
    pub(super) fn pin(&mut self, number: Word, state: Handle<S>) {
        self.pinned.insert(number, state);
    }

    /// Adds a state that was dropped. The cache grows if that is frequent, compared with all lookups so far.
    pub(super) fn add_rebuilt(&mut self, number: Word, state: Handle<S>) {
        self.rebuilt_count += 1;
        if self.rebuilt_count * LOOKUPS_PER_REBUILD > self.lookup_count {
            self.slot_count_max += 1;
        }
        self.add(number, state);
    }

    /// Adds a state. If the cache is full, it drops another one.
    pub(super) fn add(&mut self, number: Word, state: Handle<S>) {
        // Two threads may have rebuilt the same state.
        if self.slot_count_max == 0 || self.places.contains_key(&number) {
            return;
        }

        let slot = Slot { number, is_used: false, state };
        if self.slots.len() < self.slot_count_max {
            self.places.insert(number, self.slots.len() as u32);
            self.slots.push(slot);
            return;
        }

        self.move_hand_to_unused();
        let old = std::mem::replace(&mut self.slots[self.hand], slot);
        self.places.remove(&old.number);
        self.places.insert(number, self.hand as u32);
    }

    fn move_hand_to_unused(&mut self) {
        loop {
            self.hand = (self.hand + 1) % self.slots.len();
            if !std::mem::take(&mut self.slots[self.hand].is_used) {
                return;
            }
        }
    }

    /// Its size in bytes, without the heap memory that states own.
    pub(super) fn bytes(&self) -> usize {
        let pinned_bytes = self.pinned.capacity() * size_of::<(Word, Handle<S>)>();
        size_of_val(&*self.slots) + self.places.capacity() * size_of::<(Word, u32)>() + pinned_bytes
    }
}
