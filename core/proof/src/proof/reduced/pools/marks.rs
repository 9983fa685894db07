//! A set of numbers that takes no time to empty.
//!
//! Each number has the *generation* in which it was last inserted, and is a member if that is the current one. For
//! example, inserting 5 in generation 2 stores 2 at index 5. Emptying the set begins generation 3, in which 5 is new
//! again.

use quorate_system::store::grown;

/// The generation of a number that was never inserted.
const NEVER: u64 = u64::MAX;

#[derive(Default)]
pub(super) struct MarkSet {
    /// Indexed by number.
    generations: Vec<u64>,
    generation: u64,
}

impl MarkSet {
    pub(super) fn clear(&mut self) {
        self.generation += 1;
    }

    /// Inserts a number, and returns whether it is new.
    #[inline]
    pub(super) fn insert(&mut self, number: u32) -> bool {
        let last = std::mem::replace(grown(&mut self.generations, number as usize, || NEVER), self.generation);
        last != self.generation
    }
}
