//! Removes known states from the candidates for a level, by merging sorted blocks.
//!
//! This is delayed duplicate detection (Stern and Dill, "Using magnetic disk instead of main memory in the Murphi
//! verifier", 1998). The keys are cut into ranges whose candidates fit in memory. For each range, only the blocks that
//! may contain a candidate are read.

use std::sync::Arc;

use quorate_system::parallel;

use super::block::{Block, blocks};
use super::halt::Halt;
use super::key::{Key, for_limb_count, is_less, sort, unmarked};
use super::level::Level;

/// Candidates, which may repeat, and the levels that they are compared with.
pub(super) struct Sieve<'a> {
    pub(super) candidates: &'a [Block],
    pub(super) known: &'a [Arc<Level>],
    pub(super) limb_count: usize,
    /// The number of candidate blocks that begin in one range.
    pub(super) range_blocks: usize,
}

/// Receives the new states of one range.
type Sink<'a> = &'a mut dyn FnMut(Vec<Block>) -> Result<(), Halt>;

impl Sieve<'_> {
    /// Passes each new state to `sink` once, in ascending order.
    pub(super) fn run(&self, sink: Sink<'_>) -> Result<(), Halt> {
        let starts = for_limb_count!(self.limb_count, N => self.starts::<N>());
        let range_ixs: Vec<usize> = (0..starts.len() / self.limb_count).collect();
        let sift = |ix: &usize| for_limb_count!(self.limb_count, N => self.sift::<N>(starts.as_chunks().0, *ix));
        for together in range_ixs.chunks(parallel::thread_count()) {
            parallel::map(together.iter(), sift).into_iter().try_for_each(&mut *sink)?;
        }
        Ok(())
    }

    /// The first key of each range.
    fn starts<const N: usize>(&self) -> Vec<u64> {
        let mut firsts: Vec<Key<N>> = self.candidates.iter().map(|block| block.bounds()[0]).collect();
        sort(&mut firsts);
        let mut starts = Vec::new();
        firsts.iter().step_by(self.range_blocks).for_each(|first| starts.extend_from_slice(first));
        starts
    }

    /// The new states of one range.
    fn sift<const N: usize>(&self, starts: &[Key<N>], range_ix: usize) -> Vec<Block> {
        let mut keys = self.candidates_between(&starts[range_ix], starts.get(range_ix + 1));
        let (Some(&least), Some(&greatest)) = (keys.first(), keys.last()) else { return Vec::new() };
        let mut is_known = vec![false; keys.len()];
        let mut limbs = Vec::new();
        for block in self.known.iter().flat_map(|level| level.blocks()) {
            let [first, last] = block.bounds();
            if is_less(&last, &least) || is_less(&greatest, &first) {
                continue;
            }
            let from = count_below(&keys, &first);
            if !is_less(&last, &keys[from]) {
                block.read(N, &mut limbs);
                mark_common(&keys[from..], limbs.as_chunks().0, &mut is_known[from..]);
            }
        }
        let mut is_known = is_known.into_iter();
        keys.retain(|_| is_known.next() == Some(false));
        blocks(keys.as_flattened(), N)
    }

    /// The distinct candidates from `start` up to but not including `end`, ascending.
    fn candidates_between<const N: usize>(&self, start: &Key<N>, end: Option<&Key<N>>) -> Vec<Key<N>> {
        let mut keys = Vec::new();
        let mut limbs = Vec::new();
        for block in self.candidates {
            let [first, last] = block.bounds();
            if !is_less(&last, start) && end.is_none_or(|end| is_less(&first, end)) {
                block.read(N, &mut limbs);
                let all = limbs.as_chunks::<N>().0;
                keys.extend_from_slice(
                    &all[count_below(all, start)..end.map_or(all.len(), |end| count_below(all, end))],
                );
            }
        }
        sort(&mut keys);
        // Either mark will do: one invisible step to a state shows that no property finds something new there.
        keys.dedup_by_key(|key| unmarked(key));
        keys
    }
}

/// Sets `is_known` for the sorted `keys` that are among the sorted `known` ones.
fn mark_common<const N: usize>(keys: &[Key<N>], mut known: &[Key<N>], is_known: &mut [bool]) {
    let mut at = 0;
    while let Some(next) = known.first() {
        at += count_below(&keys[at..], next);
        let Some(key) = keys.get(at) else { return };
        is_known[at] |= !is_less(next, key);
        known = &known[1 + count_below(&known[1..], key)..];
    }
}

/// How many of the sorted keys are less than `bound`. The search gallops, because the answer is usually small.
#[inline]
fn count_below<const N: usize>(keys: &[Key<N>], bound: &Key<N>) -> usize {
    let mut from = 0;
    let mut step = 8;
    while keys.get(from + step).is_some_and(|key| is_less(key, bound)) {
        from += step;
        step *= 4;
    }
    from + keys[from..keys.len().min(from + step)].partition_point(|key| is_less(key, bound))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::super::block::sorted_blocks;
    use super::super::packing::{MARK, Packing};
    use super::*;

    fn runs() -> impl Strategy<Value = Vec<Vec<u64>>> {
        let key = (0_u64..400, any::<bool>()).prop_map(|(key, marked)| if marked { key | MARK } else { key });
        prop::collection::vec(prop::collection::vec(key, 0..60), 0..8)
    }

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn new_states_are_the_difference_of_sets(new in runs(), old in runs(), range_blocks in 1_usize..4) {
            let blocks = |runs: &[Vec<u64>]| runs.iter().flat_map(|run| sorted_blocks(&mut run.clone(), 1)).collect::<Vec<_>>();
            let set = |runs: &[Vec<u64>]| runs.concat().iter().map(|key| key & !MARK).collect::<BTreeSet<_>>();
            let known = [Level::new(&Arc::new(Packing::with_room_for(&[400], 0)), blocks(&old))];
            let mut found = Vec::new();
            let mut keys = Vec::new();
            let sieve = Sieve { candidates: &blocks(&new), known: &known, limb_count: 2, range_blocks };
            sieve.run(&mut |blocks| {
                for block in blocks {
                    block.read(1, &mut keys);
                    found.extend(keys.iter().map(|key| key & !MARK));
                }
                Ok(())
            }).unwrap();
            prop_assert_eq!(found, set(&new).difference(&set(&old)).copied().collect::<Vec<_>>());
        }
    }
}
