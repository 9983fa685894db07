//! A few entries of a memo that are stored with their first number.

use std::sync::atomic::{AtomicU32, Ordering};

use super::memo::PairMemo;

const VALUE_BITS: u32 = 22;
const VALUE_BOUND: u32 = 1 << VALUE_BITS;
const SECOND_BOUND: u32 = u32::MAX >> VALUE_BITS;

/// The earliest `N` entries of a [`PairMemo`] that have the same first number. Together they cost one cache miss.
///
/// A slot holds the second number plus 1 above the value, or 0.
#[derive(Debug)]
pub struct Slots<const N: usize>([AtomicU32; N]);

impl<const N: usize> Default for Slots<N> {
    fn default() -> Self {
        Self([const { AtomicU32::new(0) }; N])
    }
}

impl<const N: usize> Slots<N> {
    /// Like [`PairMemo::get_or_compute`]. `rest` takes the entries that do not fit.
    #[inline(always)]
    pub fn get_or_compute(&self, rest: &PairMemo, pair: (u32, u32), compute: impl FnOnce() -> u32) -> u32 {
        if pair.1 < SECOND_BOUND {
            // The slot with this tag becomes the least. A loop that stops there would mispredict its branch.
            let tag = (pair.1 + 1) << VALUE_BITS;
            let least = self.0.iter().fold(u32::MAX, |least, slot| least.min(slot.load(Ordering::Acquire) ^ tag));
            if least < VALUE_BOUND {
                return least;
            }
        }
        self.get_elsewhere(rest, pair, compute)
    }

    #[inline(never)]
    fn get_elsewhere(&self, rest: &PairMemo, (first, second): (u32, u32), compute: impl FnOnce() -> u32) -> u32 {
        if let Some(value) = rest.get(first, second) {
            return value;
        }
        let value = compute();
        match self.0.iter().find(|slot| slot.load(Ordering::Relaxed) == 0) {
            // This may overwrite another thread's entry, which is then computed again.
            Some(slot) if second < SECOND_BOUND && value < VALUE_BOUND => {
                slot.store((second + 1) << VALUE_BITS | value, Ordering::Release);
                value
            }
            Some(_) | None => rest.put(first, second, value),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_value_is_computed_once_whatever_its_size() {
        let seconds = [u32::MAX, SECOND_BOUND + 1, SECOND_BOUND, SECOND_BOUND - 1, 0, 1, 2, 3];
        for base in [0, VALUE_BOUND - 5, u32::MAX - 9] {
            let slots = Slots::<3>::default();
            let rest = PairMemo::default();
            for (value, second) in (base..).zip(seconds) {
                assert_eq!(slots.get_or_compute(&rest, (7, second), || value), value);
            }
            for (value, second) in (base..).zip(seconds) {
                assert_eq!(slots.get_or_compute(&rest, (7, second), || unreachable!()), value);
            }
        }
    }
}
