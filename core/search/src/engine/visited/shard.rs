//! One shard of the visited set.
//!
//! The set is sharded by mixed key. In each round, a single thread inserts all keys of a shard. This needs no locks or
//! atomics, and the result does not depend on scheduling.

use super::cells::{Cells, LARGE, Probe, Put, Widths};
use crate::engine::key::{Key, padded, unmix};

/// Number of lookups whose cache misses overlap.
const BATCH: usize = 64;

/// One part of the set.
#[derive(Debug)]
#[repr(align(64))] // Threads do not share cache lines.
pub(super) struct Shard<const N: usize> {
    shard_ix: usize,
    cells: Cells<N>,
    widths: Widths<N>,
    /// The keys inserted since [`take_fresh`](Self::take_fresh), unmixed, with their marks.
    fresh: Vec<Key<N>>,
}

impl<const N: usize> Shard<N> {
    pub(super) fn new(shard_ix: usize, widths: Widths<N>) -> Self {
        Self { shard_ix, cells: Cells::EMPTY, widths, fresh: Vec::new() }
    }

    /// Inserts the new mixed keys and records them as fresh, with their marks.
    #[inline(never)]
    pub(super) fn absorb(&mut self, marked_keys: &[Key<N>]) {
        // A key that finds a full bucket waits for the next pass, in which that cache miss overlaps with others too.
        let mut waiting = [(&[0; N], Probe::default()); BATCH];
        let mut count = 0;
        let mut rest = marked_keys;
        let mut is_crowded = false;
        while count > 0 || !rest.is_empty() {
            let more = rest.split_off(..rest.len().min(BATCH - count)).expect("the range is within the slice");
            while std::mem::take(&mut is_crowded)
                || self.cells.used() + count + more.len() > self.cells.capacity() / 8 * 7
            {
                self.grow();
                waiting[..count].iter_mut().for_each(|(marked, probe)| *probe = self.cells.home(marked));
            }
            for (place, marked) in waiting[count..].iter_mut().zip(more) {
                *place = (marked, self.cells.home(marked));
            }
            let batch = &mut waiting[..count + more.len()];
            std::hint::black_box(batch.iter().fold(0, |touched, (_, probe)| touched ^ self.cells.touch(*probe)));
            count = 0;
            for ix in 0..batch.len() {
                let (marked, probe) = batch[ix];
                match self.cells.put(marked, probe) {
                    Put::Known => {}
                    Put::New => self.fresh.push(unmix(marked)),
                    Put::Full => {
                        let next = self.cells.next(probe);
                        is_crowded |= next.is_none();
                        batch[count] = (marked, next.unwrap_or(probe));
                        count += 1;
                    }
                }
            }
        }
    }

    /// Moves the keys inserted since the last call to `keys`.
    pub(super) fn take_fresh(&mut self, keys: &mut Vec<Key<N>>) {
        keys.append(&mut self.fresh);
    }

    /// How many keys were inserted since [`take_fresh`](Self::take_fresh).
    pub(super) fn fresh_count(&self) -> usize {
        self.fresh.len()
    }

    #[cold]
    fn grow(&mut self) {
        let capacity = self.cells.capacity();
        self.rebuild(if capacity < LARGE { capacity * 2 } else { capacity + capacity / 4 });
    }

    fn rebuild(&mut self, capacity: usize) {
        let keys = std::mem::replace(&mut self.cells, Cells::EMPTY).mixed_keys(self.shard_ix);
        self.cells = Cells::holding(&keys, capacity, &self.widths);
    }

    /// Whether [`widen`](Self::widen) takes no time.
    pub(super) fn has_room_for(&self, widths: &Widths<N>) -> bool {
        self.cells.has_room_for(widths)
    }

    /// Switches to another packing of the same family, with as many limbs.
    pub(super) fn widen(&mut self, widths: Widths<N>) {
        self.widths = widths;
        if !self.has_room_for(&widths) {
            self.rebuild(self.cells.capacity());
        }
    }

    /// The same keys for a packing of the same family, with more limbs.
    pub(super) fn widened<const M: usize>(self, widths: Widths<M>) -> Shard<M> {
        assert!(self.fresh.is_empty(), "fresh keys are taken before keys get more limbs");
        let limbs = self.cells.mixed_keys(self.shard_ix).into_flattened();
        Shard::holding(self.shard_ix, &limbs, N, self.cells.capacity(), widths)
    }

    /// Compiled for each width, and not for each pair of widths.
    #[inline(never)]
    fn holding(shard_ix: usize, limbs: &[u64], limbs_per_key: usize, capacity: usize, widths: Widths<N>) -> Self {
        let keys: Vec<Key<N>> = limbs.chunks_exact(limbs_per_key).map(padded).collect();
        Self { cells: Cells::holding(&keys, capacity, &widths), ..Self::new(shard_ix, widths) }
    }

    pub(super) fn bytes(&self) -> usize {
        self.cells.bytes() + self.fresh.capacity() * size_of::<Key<N>>()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;
    use quorate_system::system::Word;

    use super::super::cells::widths;
    use super::*;
    use crate::engine::key::{mix, shard_of};
    use crate::engine::packing::{MARK, Packing};

    impl<const N: usize> Shard<N> {
        /// Whether a mixed key was new.
        fn insert(&mut self, mixed: &Key<N>) -> bool {
            self.absorb(&[*mixed]);
            self.fresh.pop().is_some()
        }

        /// The keys, not mixed.
        fn keys(&self) -> impl Iterator<Item = Key<N>> {
            self.cells.mixed_keys(self.shard_ix).into_iter().map(|mixed| unmix(&mixed))
        }
    }

    /// Packings whose words need the given bits, and keys of pseudo-random words in that many values.
    fn keys<const N: usize>(widths: &[u32], count: u32, distinct: u32) -> (Packing, Vec<Key<N>>) {
        let maxima: Vec<Word> = widths.iter().map(|width| (1_u64 << width) as Word).collect();
        let packing = Packing::with_room_for(&maxima, 0);
        let key = |n: u32| {
            let word = |ix: usize| {
                (n % distinct).wrapping_mul(0x9E37_79B1 ^ (ix as u32).wrapping_mul(0x85EB_CA6A)) % (maxima[ix] + 1)
            };
            let words: Vec<Word> = (0..maxima.len()).map(word).collect();
            let mut key = [0; N];
            assert!(packing.pack(&words, &mut key));
            mix(&key)
        };
        let keys = (0..count).map(key).collect();
        (packing, keys)
    }

    /// Takes the fresh keys.
    fn fresh_keys<const N: usize>(shard: &mut Shard<N>) -> BTreeSet<Vec<u64>> {
        let mut keys = Vec::new();
        shard.take_fresh(&mut keys);
        keys.into_iter().map(Vec::from).collect()
    }

    /// Compares the shards with a reference set.
    fn assert_behaves_as_set<const N: usize>(word_bits: &[u32], distinct: u32) {
        let (packing, keys) = keys::<N>(word_bits, distinct * 3, distinct);
        let mut shards: Vec<Shard<N>> = (0..64).map(|ix| Shard::new(ix, widths(&packing))).collect();
        let mut expected = BTreeSet::new();
        for key in &keys {
            shards[shard_of(key)].absorb(&[*key]);
            expected.insert(unmix(key).to_vec());
        }
        let held: BTreeSet<Vec<u64>> = shards.iter().flat_map(Shard::keys).map(|key| key.to_vec()).collect();
        assert_eq!(held, expected);
        assert_eq!(shards.iter().map(|shard| shard.cells.used()).sum::<usize>(), expected.len());
        let fresh: BTreeSet<Vec<u64>> = shards.iter_mut().flat_map(fresh_keys).collect();
        assert_eq!(fresh, expected);
        for (key, shard) in keys.iter().map(|key| (key, shard_of(key))) {
            shards[shard].absorb(&[*key]);
        }
        assert!(shards.iter().all(|shard| shard.fresh_count() == 0));
    }

    #[test]
    fn a_shard_is_a_set_whatever_the_width() {
        assert_behaves_as_set::<1>(&[9], 300);
        assert_behaves_as_set::<1>(&[14], 9_000);
        assert_behaves_as_set::<1>(&[14, 20], 60_000);
        assert_behaves_as_set::<1>(&[20, 20, 19], 60_000);
        assert_behaves_as_set::<2>(&[20, 20, 20, 20], 60_000);
        assert_behaves_as_set::<2>(&[25, 25, 25, 25, 21], 60_000);
        assert_behaves_as_set::<4>(&[20; 10], 30_000);
        assert_behaves_as_set::<8>(&[20; 20], 30_000);
    }

    /// The cells of a large shard start within bytes. Its keys then widen bit by bit, into a second limb.
    #[test]
    fn a_large_shard_is_a_set_while_its_keys_widen() {
        let mut shard = Shard::<2>::new(0, [40, 0]);
        let mut set = BTreeSet::new();
        let all_widths = (41..=63).map(|bits| [bits, 0]).chain((1..=64).step_by(3).map(|bits| [63, bits]));
        for widths in all_widths {
            shard.widen(widths);
            let key = |n: u64| {
                let limbs =
                    widths.map(|bits| n.wrapping_mul(0x9E37_79B9_7F4A_7C15).unbounded_shr(64 - u32::from(bits)));
                let [low, high] = mix(&limbs);
                // As if all were of this shard.
                [low & !(63 << 32), high]
            };
            let count = if set.is_empty() { LARGE as u64 } else { 1_000 };
            for key in (0..count).map(key) {
                assert_eq!(shard.insert(&key), set.insert(key));
            }
        }
        shard.absorb(&Vec::from_iter(set.iter().copied()));
        assert_eq!(shard.fresh_count(), 0);
        assert_eq!(BTreeSet::from_iter(shard.cells.mixed_keys(0)), set);
    }

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn a_shard_is_a_set_of_numbers(numbers in prop::collection::vec(0_u64..3_000, 0..4_000), spread in 0_u32..44) {
            let packing = Packing::with_room_for(&[1 << 28, 1 << 28], 0);
            let mut shard = Shard::<1>::new(0, widths(&packing));
            let mut set = BTreeSet::new();
            for number in numbers {
                // As if all were of this shard.
                let [mixed] = mix(&[number << spread]);
                let key = [mixed & !(63 << 32)];
                prop_assert_eq!(shard.insert(&key), set.insert(key));
            }
            let held: BTreeSet<Key<1>> = shard.cells.mixed_keys(shard.shard_ix).into_iter().collect();
            prop_assert_eq!(held, set);
        }
    }

    #[test]
    fn keys_stay_when_their_packing_is_widened() {
        let (packing, keys) = keys::<1>(&[20, 20, 18], 20_000, 20_000);
        let mut shard = Shard::<1>::new(0, widths(&packing));
        let keys: Vec<Key<1>> = keys.into_iter().filter(|key| shard_of(key) == 0).collect();
        shard.absorb(&keys);
        fresh_keys(&mut shard);
        let wider = packing.widened(&[1 << 24, 1 << 24, 1 << 24]);
        let mut wide = shard.widened::<2>(widths(&wider));
        assert!(keys.iter().all(|key| !wide.insert(&[key[0], 0])));
        assert!(keys.iter().all(|key| wide.insert(&[key[0], 1])));
    }

    #[test]
    fn a_mark_is_kept_with_the_fresh_key_and_is_no_part_of_it() {
        let packing = Packing::with_room_for(&[7], 0);
        let mut shard = Shard::<1>::new(0, widths(&packing));
        shard.absorb(&[5, 5 | MARK, 6 | MARK, 6].map(|key| mix(&[key])));
        assert_eq!(fresh_keys(&mut shard), BTreeSet::from([vec![5], vec![6 | MARK]]));
    }

    /// Keys with nearby places crowd into a few homes, in any insertion order. The shard grows, even within a batch,
    /// until each has found a bucket. Keys that differ only in the second limb always share a home.
    #[test]
    fn crowded_keys_stay_distinct() {
        let packing = Packing::with_room_for(&[Word::MAX >> 1; 3], 0);
        for (count, step) in [(100, 1), (127, 50), (300, 1), (300, 299), (300, 77)] {
            let key = |n: u64| [(n / 2) << 16 | (n / 2 % 3) << 40, n % 2];
            let keys: Vec<Key<2>> = (0..count).map(|n| key(n * step % count)).collect();
            let mut shard = Shard::<2>::new(0, widths(&packing));
            shard.absorb(&keys);
            assert_eq!((shard.cells.used() as u64, shard.fresh_count() as u64), (count, count));
            let expected: BTreeSet<Vec<u64>> = keys.iter().map(|key| unmix(key).to_vec()).collect();
            assert_eq!(fresh_keys(&mut shard), expected);
            shard.absorb(&keys);
            assert_eq!((shard.cells.used() as u64, shard.fresh_count()), (count, 0));
            assert_eq!(shard.keys().map(|key| key.to_vec()).collect::<BTreeSet<_>>(), expected);
        }
    }

    mod nightly {
        use super::*;

        /// Measures large shards, as in any search that fills memory. With so few keys, that means using only eight.
        #[test]
        #[ignore = "long"]
        fn cells_are_as_small_as_can_be() {
            let (packing, keys) = keys::<1>(&[20, 20, 19], 1 << 21, 1 << 21);
            let mut shards: Vec<Shard<1>> = (0..8).map(|ix| Shard::new(ix, widths(&packing))).collect();
            for key in &keys {
                shards[shard_of(key) % 8].insert(key);
            }
            let bytes: usize = shards.iter().map(Shard::bytes).sum();
            let count: usize = shards.iter().map(|shard| shard.cells.used()).sum();
            assert!(bytes < count * 9, "{bytes} bytes for {count} keys of 62 bits");
        }
    }
}
