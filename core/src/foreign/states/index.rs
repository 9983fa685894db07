//! Which states have a certain hash? All threads read this table without a lock, while one of them adds to it.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::system::Word;

const SLOTS_MIN: usize = 64;
/// Linear probing becomes slow in a fuller table.
const LOAD_PERCENT_MAX: usize = 70;
const EMPTY: u64 = 0;

/// An open hash table. A slot has 32 bits of a state's hash, its *tag*, and below them its number plus one.
///
/// The tag alone decides the place of a slot. So growing reads nothing else, and writes the slots nearly in order.
pub(super) struct Index {
    slots: Box<[AtomicU64]>,
}

impl Default for Index {
    fn default() -> Self {
        Self::with_slots(SLOTS_MIN)
    }
}

impl Index {
    fn with_slots(count: usize) -> Self {
        Self { slots: std::iter::repeat_with(AtomicU64::default).take(count).collect() }
    }

    /// The first place that a tag may have.
    #[inline]
    fn home(&self, tag: u32) -> usize {
        ((u128::from(tag) * self.slots.len() as u128) >> u32::BITS) as usize
    }

    #[inline]
    fn after(&self, place: usize) -> usize {
        if place + 1 == self.slots.len() { 0 } else { place + 1 }
    }

    /// Brings the slots of these tags into the processor's cache. No load waits for another, so their misses overlap.
    #[inline]
    pub(super) fn prefetch(&self, tags: impl Iterator<Item = u32>) {
        let slots = tags.map(|tag| self.slots[self.home(tag)].load(Ordering::Relaxed));
        std::hint::black_box(slots.fold(0, |all, slot| all | slot));
    }

    /// The first state with this tag for which `is_it` is true.
    #[inline(always)]
    pub(super) fn find(&self, tag: u32, mut is_it: impl FnMut(Word) -> bool) -> Option<Word> {
        let mut place = self.home(tag);
        loop {
            let slot = self.slots[place].load(Ordering::Acquire);
            if slot == EMPTY {
                return None;
            }
            if tag_of(slot) == tag && is_it(slot as Word - 1) {
                return Some(slot as Word - 1);
            }
            place = self.after(place);
        }
    }

    /// Adds a state, for which the table has room. No other thread may do so at the same time.
    #[inline]
    pub(super) fn insert(&self, tag: u32, number: Word) {
        self.put(u64::from(tag) << u32::BITS | u64::from(number + 1));
    }

    #[inline]
    fn put(&self, slot: u64) {
        let mut place = self.home(tag_of(slot));
        while self.slots[place].load(Ordering::Relaxed) != EMPTY {
            place = self.after(place);
        }
        self.slots[place].store(slot, Ordering::Release);
    }

    #[inline]
    pub(super) fn has_room_for(&self, state_count: usize) -> bool {
        state_count * 100 <= self.slots.len() * LOAD_PERCENT_MAX
    }

    /// A copy with room for half as many states again.
    pub(super) fn grown_for(&self, state_count: usize) -> Self {
        let grown = Self::with_slots(state_count * 150 / LOAD_PERCENT_MAX);
        let slots = self.slots.iter().map(|slot| slot.load(Ordering::Relaxed));
        slots.filter(|slot| *slot != EMPTY).for_each(|slot| grown.put(slot));
        grown
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(&*self.slots)
    }
}

#[inline]
fn tag_of(slot: u64) -> u32 {
    (slot >> u32::BITS) as u32
}
