//! Which states are new, if the system has numbered them?
//!
//! A design gives each state a number, which is its first word. So one bit for each number takes the place of the shards. If
//! two threads have a step to state 7, one of them sets that bit, and takes the state as fresh at once.

use std::sync::atomic::{AtomicU64, Ordering};

use quorate_system::store::Chunks;
use quorate_system::system::Word;

/// The visited set of such a system. All threads share it.
#[derive(Default)]
pub(super) struct VisitedNumbers {
    bits: Chunks<AtomicU64>,
}

impl VisitedNumbers {
    /// Returns whether the number is new.
    #[inline]
    pub(super) fn insert(&self, number: Word) -> bool {
        let bits = self.bits.cell((number / u64::BITS) as usize);
        let bit = 1 << (number % u64::BITS);

        // Most numbers are known, and reading alone lets the threads share the cache line.
        bits.load(Ordering::Relaxed) & bit == 0 && bits.fetch_or(bit, Ordering::Relaxed) & bit == 0
    }

    pub(super) fn bytes(&self) -> usize {
        self.bits.bytes()
    }
}
