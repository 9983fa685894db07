//! A cache of states by number, with second-chance replacement.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::system::Word;

/// A smaller cache replaces nothing.
const SLOTS_MIN: usize = 1 << 10;
const ABSENT: u32 = u32::MAX;

struct Slot<S> {
    number: Word,
    /// Whether it was read since the hand last passed it.
    is_used: AtomicBool,
    state: S,
}

pub(super) struct Cache<S> {
    /// By number: the index of its slot, or [`ABSENT`].
    places: Vec<u32>,
    slots: Vec<Slot<S>>,
    /// The slot that was replaced last.
    hand: usize,
}

impl<S> Default for Cache<S> {
    fn default() -> Self {
        Self { places: Vec::new(), slots: Vec::new(), hand: 0 }
    }
}

impl<S> Cache<S> {
    pub(super) fn get(&self, number: Word) -> Option<&S> {
        let slot = self.slots.get(*self.places.get(number as usize)? as usize)?;
        slot.is_used.store(true, Ordering::Relaxed);
        Some(&slot.state)
    }

    /// Adds a state that it lacks. Unless it `grows`, it drops another one.
    pub(super) fn put(&mut self, number: Word, state: S, grows: bool) {
        debug_assert!(self.get(number).is_none(), "a state has one slot");
        self.places.resize(self.places.len().max(number as usize + 1), ABSENT);
        let slot = Slot { number, is_used: AtomicBool::new(false), state };
        if grows || self.slots.len() < SLOTS_MIN {
            self.places[number as usize] = self.slots.len() as u32;
            return self.slots.push(slot);
        }
        loop {
            self.hand = (self.hand + 1) % self.slots.len();
            if !std::mem::take(self.slots[self.hand].is_used.get_mut()) {
                break;
            }
        }
        let old = std::mem::replace(&mut self.slots[self.hand], slot);
        self.places[old.number as usize] = ABSENT;
        self.places[number as usize] = self.hand as u32;
    }
}
