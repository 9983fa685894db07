//! One number for each distinct pair of numbers.

use std::sync::atomic::{AtomicU64, Ordering};

use super::chunks::Chunks;
use super::index::Index;
use super::intern::hash_of;
use super::table::Table;

/// An [`Interner`](super::Interner) for pairs, which takes less memory and time.
#[derive(Debug, Default)]
pub struct PairInterner {
    /// By number, [packed].
    pairs: Chunks<AtomicU64>,
    /// Indexed by first component: the second component and the number of the earliest such pair. This avoids hashing
    /// as long as first components are unique.
    firsts: Table<(u32, u32)>,
    /// The other pairs.
    index: Index,
}

/// A pair in a cell. First numbers are dense, so the result is not 0.
fn packed((first, second): (u32, u32)) -> u64 {
    !(u64::from(first) << u32::BITS | u64::from(second))
}

/// For a pair of small numbers, an even hash that no other pair has: multiplying by an odd number is a bijection.
fn unique_hash((first, second): (u32, u32)) -> Option<u32> {
    const SECOND_BITS: u32 = 18;
    let is_small = first >> (31 - SECOND_BITS) == 0 && second >> SECOND_BITS == 0;
    is_small.then(|| ((first << SECOND_BITS | second).wrapping_mul(0x4F1B_BCDD)) << 1)
}

impl PairInterner {
    /// The number of `pair`, a new one if it was not seen before. First numbers are dense.
    ///
    /// # Panics
    /// At 2^32 - 1 distinct pairs.
    pub fn intern(&self, pair: (u32, u32)) -> u32 {
        let put = |number: u32, pair| self.pairs.cell(number as usize).store(packed(pair), Ordering::Relaxed);
        let &(second, number) = self.firsts.get_or_set_once(pair.0 as usize, || {
            let number = self.index.next_number();
            put(number, pair);
            (pair.1, number)
        });
        if second == pair.1 {
            return number;
        }
        // Comparing the pair would be another cache miss.
        let unique = unique_hash(pair);
        let hash = unique.unwrap_or_else(|| hash_of(&pair) | 1);
        self.index.intern(hash, pair, |number, pair| unique.is_some() || self.get(number) == *pair, put).0
    }

    /// The pair with the given number.
    ///
    /// # Panics
    /// If this interner never gave out `number`.
    #[inline]
    pub fn get(&self, number: u32) -> (u32, u32) {
        let cell = self.pairs.get(number as usize).map_or(0, |cell| cell.load(Ordering::Relaxed));
        assert!(cell != 0, "numbers come from this interner");
        ((!cell >> u32::BITS) as u32, !cell as u32)
    }

    /// Number of distinct pairs.
    pub fn len(&self) -> usize {
        self.index.len()
    }

    /// Whether there is no pair yet.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Bytes of the table and its index.
    pub fn bytes(&self) -> usize {
        self.pairs.bytes() + self.firsts.bytes() + self.index.bytes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_pairs_have_equal_numbers_from_all_threads() {
        let interner = PairInterner::default();
        let pair = |n: u32| (n % 70, n % 11);
        let numbers: Vec<Vec<u32>> = std::thread::scope(|scope| {
            let workers: Vec<_> =
                (0..4).map(|_| scope.spawn(|| (0..5_000).map(|n| interner.intern(pair(n))).collect())).collect();
            workers.into_iter().map(|worker| worker.join().unwrap()).collect()
        });
        assert_eq!(interner.len(), 770);
        for column in numbers {
            (0..5_000).zip(column).for_each(|(n, number)| assert_eq!(interner.get(number), pair(n)));
        }
    }

    #[test]
    fn pairs_around_the_limits_of_unique_hashes_stay_distinct() {
        let near_powers = |bits: u32| (0..bits).flat_map(|bit| [(1 << bit) - 1, 1 << bit]);
        let interner = PairInterner::default();
        for pair in near_powers(16).flat_map(|first| near_powers(32).map(move |second| (first, second))) {
            assert_eq!(interner.get(interner.intern(pair)), pair);
        }
    }
}
