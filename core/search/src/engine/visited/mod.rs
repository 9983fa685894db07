//! The visited set and the keys that wait for insertion, for any key width.

mod cells;
mod shard;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use quorate_system::memory::Meter;
use quorate_system::parallel;
use quorate_system::system::{TransitionSystem, Word};

use self::cells::widths;
use self::shard::Shard;
use super::block::{Block, sorted_blocks};
use super::deposit::Deposit;
use super::dictionary::Dictionary;
use super::expand::{Expander, Open, Tally};
use super::key::{Key, SHARD_COUNT, Share, for_limb_count, is_less, mix, padded, shard_of, sort};
use super::numbers::VisitedNumbers;
use super::outbox::Outbox;
use super::packing::{MARK, Packing};

/// Fewer keys are inserted and sorted on one thread.
const WORTH_SHARING: usize = 4_096;

/// Blocks to expand, shared by all threads.
pub(super) struct Work<'a> {
    pub(super) system: &'a dyn TransitionSystem,
    pub(super) open: Open,
    pub(super) dictionary: Option<&'a Dictionary>,
    pub(super) blocks: &'a [Block],
    /// The first unclaimed block.
    pub(super) next: AtomicUsize,
    /// Threads take no further block when the memory is exhausted.
    pub(super) memory: &'a Meter,
}

impl Work<'_> {
    /// One thread's part: calls `expand` with blocks while there are any.
    fn run(&self, expand: &mut dyn FnMut(&Block, &mut Expander<'_>)) -> Tally {
        let mut expander = Expander::new(self.system, self.open, self.dictionary);
        while let Some(block) = self.blocks.get(self.next.fetch_add(1, Ordering::Relaxed)) {
            expand(block, &mut expander);
            // Stop for a wider packing, because holding successors back is slow.
            let is_outgrown = self.dictionary.is_none() && !expander.tally.held.is_empty();
            if is_outgrown || self.memory.is_exhausted() {
                break;
            }
        }
        expander.tally
    }
}

/// The visited set, with the width of its keys hidden. Keys are posted first, and inserted later in bulk.
pub(super) trait Visited: Send + Sync {
    /// Expands blocks, and posts the successors that have keys.
    fn expand(&mut self, work: &Work<'_>) -> Vec<Tally>;

    /// Posts a state, with a mark.
    fn post(&mut self, state: &[Word]);

    /// Posts the states of a block that belong to a share.
    fn post_block(&mut self, block: &Block, share: Share);

    /// Takes the posted keys of a share, for [`import`](Self::import).
    fn export(&mut self, share: Share) -> Vec<u8>;

    /// Posts the keys that another set has exported. They may have fewer limbs.
    fn import(&mut self, exported: &[u8]);

    /// Inserts the posted keys of a share. The new ones become fresh.
    fn absorb(&mut self, share: Share);

    fn fresh_count(&self) -> usize;

    fn take_fresh(&mut self) -> Vec<Block>;

    /// Empties the shards, but keeps the posted keys. Fresh keys must have been taken.
    fn clear(&mut self);

    /// Switches to a packing of the same family. Returns a replacement set if it has more limbs.
    fn widen(&mut self, packing: &Arc<Packing>) -> Option<Box<dyn Visited>>;

    /// Bytes of the set.
    fn bytes(&self) -> usize;

    /// Bytes of the posted keys.
    fn round_bytes(&self) -> usize;
}

/// An empty set for the states of a system, as keys of that packing.
pub(super) fn visited(system: &dyn TransitionSystem, packing: &Arc<Packing>) -> Box<dyn Visited> {
    // Each step of such a system is a choice of a number, which alone identifies the next state. Each process would have
    // other numbers, so its search is never distributed.
    let numbers = system.internals().recorded.map(|_| VisitedNumbers::default());
    for_limb_count!(packing.limb_count, N => Box::new(Shards::<N>::of(empty_shards(packing), numbers, packing)))
}

#[inline(never)]
fn empty_shards<const N: usize>(packing: &Packing) -> Vec<Shard<N>> {
    let widths = widths(packing);
    (0..SHARD_COUNT).map(|shard_ix| Shard::new(shard_ix, widths)).collect()
}

struct Shards<const N: usize> {
    deposit: Deposit<N>,
    shards: Vec<Shard<N>>,
    /// By thread.
    outboxes: Vec<Outbox<N>>,
    /// If the system numbers its states. The shards then stay empty.
    numbers: Option<VisitedNumbers>,
}

impl<const N: usize> Shards<N> {
    #[inline(never)]
    fn of(shards: Vec<Shard<N>>, numbers: Option<VisitedNumbers>, packing: &Arc<Packing>) -> Self {
        let outboxes = (0..parallel::thread_count()).map(|_| Outbox::new(packing.word_count())).collect();
        Self { deposit: Deposit::new(packing), shards, outboxes, numbers }
    }

    fn widened_to<const M: usize>(&mut self, packing: &Arc<Packing>) -> Box<dyn Visited> {
        // A constant condition keeps the impossible combinations from being compiled.
        if const { M <= N } {
            unreachable!("keys only grow");
        }
        // One by one, so that the set is never in memory twice.
        let shards = self.shards.drain(..).map(|shard| shard.widened(widths(packing))).collect();
        let mut wider = Shards::<M>::of(shards, self.numbers.take(), packing);
        wider.import(&self.export(Share::ALL));
        Box::new(wider)
    }
}

impl<const N: usize> Visited for Shards<N> {
    fn expand(&mut self, work: &Work<'_>) -> Vec<Tally> {
        let outboxes = self.outboxes.iter_mut().take(work.blocks.len());
        parallel::map(outboxes, |outbox| {
            work.run(&mut |block, expander| outbox.expand(block, &self.deposit, self.numbers.as_ref(), expander))
        })
    }

    fn post(&mut self, state: &[Word]) {
        let mut key = padded(&[MARK]);
        assert!(self.deposit.packing.pack(state, &mut key), "the packing was widened for this state");
        match &self.numbers {
            Some(numbers) => self.outboxes[0].fresh.extend(numbers.insert(state[0]).then_some(key)),
            None => self.outboxes[0].post(mix(&key)),
        }
    }

    fn post_block(&mut self, block: &Block, share: Share) {
        let mut limbs = Vec::new();
        let shards = share.shards();
        block.read(N, &mut limbs);
        if let Some(numbers) = &self.numbers {
            return self.outboxes[0].insert_numbered(limbs.as_chunks::<N>().0, &self.deposit.packing, numbers);
        }

        for mixed in limbs.as_chunks::<N>().0.iter().map(mix) {
            if shards.contains(&shard_of(&mixed)) {
                self.outboxes[0].post(mixed);
            }
        }
    }

    #[inline(never)]
    fn export(&mut self, share: Share) -> Vec<u8> {
        let mut limbs = vec![(N as u64).to_le_bytes()];
        for keys in self.outboxes.iter_mut().flat_map(|outbox| &mut outbox.keys[share.shards()]) {
            limbs.extend(keys.as_flattened().iter().map(|limb| limb.to_le_bytes()));
            keys.clear();
        }
        limbs.into_flattened()
    }

    #[inline(never)]
    fn import(&mut self, exported: &[u8]) {
        let (limb_count, limbs) = exported.as_chunks::<8>().0.split_first().expect("the limb count comes first");
        for limbs in limbs.chunks_exact(u64::from_le_bytes(*limb_count) as usize) {
            let mixed: Key<N> = std::array::from_fn(|ix| limbs.get(ix).map_or(0, |limb| u64::from_le_bytes(*limb)));
            self.outboxes[0].post(mixed);
        }
    }

    fn absorb(&mut self, share: Share) {
        let Self { shards, outboxes, .. } = self;
        let count: usize = outboxes.iter().flat_map(|outbox| &outbox.keys).map(Vec::len).sum();
        let absorb = |(shard_ix, shard): (usize, &mut Shard<N>)| {
            let posted = outboxes.iter().map(|outbox| &outbox.keys[shard_ix]);
            posted.filter(|keys| !keys.is_empty()).for_each(|keys| shard.absorb(keys));
        };
        let owned = share.shards().zip(&mut shards[share.shards()]);
        if count >= WORTH_SHARING {
            parallel::for_each(owned, absorb);
        } else {
            owned.for_each(absorb);
        }
        outboxes.iter_mut().flat_map(|outbox| &mut outbox.keys[share.shards()]).for_each(Vec::clear);
    }

    fn fresh_count(&self) -> usize {
        let numbered: usize = self.outboxes.iter().map(|outbox| outbox.fresh.len()).sum();
        self.shards.iter().map(Shard::fresh_count).sum::<usize>() + numbered
    }

    fn take_fresh(&mut self) -> Vec<Block> {
        if self.numbers.is_some() {
            let lists = self.outboxes.iter_mut().map(|outbox| std::mem::take(&mut outbox.fresh));
            return blocks_by_thread(lists.collect());
        }

        let mut keys = Vec::with_capacity(self.fresh_count());
        self.shards.iter_mut().for_each(|shard| shard.take_fresh(&mut keys));
        let part_count = (keys.len() / WORTH_SHARING).clamp(1, self.outboxes.len());
        sort_parts(split_by_size(&mut keys, part_count), N)
    }

    fn clear(&mut self) {
        self.shards = empty_shards(&self.deposit.packing);
    }

    fn widen(&mut self, packing: &Arc<Packing>) -> Option<Box<dyn Visited>> {
        if packing.limb_count != N {
            return Some(for_limb_count!(packing.limb_count, M => self.widened_to::<M>(packing)));
        }
        let widths = widths(packing);
        if self.shards.iter().all(|shard| shard.has_room_for(&widths)) {
            self.shards.iter_mut().for_each(|shard| shard.widen(widths));
        } else {
            parallel::for_each(self.shards.iter_mut(), |shard| shard.widen(widths));
        }
        self.deposit.widen(packing);
        None
    }

    fn bytes(&self) -> usize {
        self.shards.iter().map(Shard::bytes).sum::<usize>() + self.numbers.as_ref().map_or(0, VisitedNumbers::bytes)
    }

    fn round_bytes(&self) -> usize {
        self.outboxes.iter().map(Outbox::bytes).sum()
    }
}

/// Cuts the numbered states that each thread has found into blocks of their own, and lets the threads' blocks take turns.
///
/// Threads draw numbers alternately. So sorting all of them together would shuffle the neighbours of a level, whose
/// successors could then no longer be found in the processor's cache.
fn blocks_by_thread<const N: usize>(mut lists: Vec<Vec<Key<N>>>) -> Vec<Block> {
    // A small level is not worth more blocks, or another thread.
    if lists.iter().map(Vec::len).sum::<usize>() < WORTH_SHARING {
        return sorted_blocks(lists.concat().as_flattened_mut(), N);
    }

    let runs = parallel::map(lists.iter_mut(), |keys| sorted_blocks(keys.as_flattened_mut(), N));
    let mut blocks = Vec::from_iter(runs.into_iter().flat_map(|run| run.into_iter().enumerate()));
    blocks.sort_by_key(|(position_in_run, _)| *position_in_run);
    blocks.into_iter().map(|(_, block)| block).collect()
}

/// Rearranges keys into about equal parts, each with smaller keys than the next, so that threads can sort them.
fn split_by_size<const N: usize>(keys: &mut [Key<N>], part_count: usize) -> Vec<&mut [u64]> {
    if part_count == 1 || keys.len() < WORTH_SHARING {
        return vec![keys.as_flattened_mut()];
    }
    let mut sample: Vec<Key<N>> = keys.iter().step_by(keys.len() / 256).copied().collect();
    sort(&mut sample);
    let low_count = part_count / 2;
    let pivot = sample[sample.len() * low_count / part_count];
    let mut below = 0;
    for ix in 0..keys.len() {
        let is_below = is_less(&keys[ix], &pivot);
        keys.swap(below, ix);
        below += usize::from(is_below);
    }
    let (low, high) = keys.split_at_mut(below);
    let mut parts = split_by_size(low, low_count);
    parts.extend(split_by_size(high, part_count - low_count));
    parts
}

fn sort_parts(parts: Vec<&mut [u64]>, limb_count: usize) -> Vec<Block> {
    parallel::map(parts.into_iter(), |keys| sorted_blocks(keys, limb_count)).into_iter().flatten().collect()
}
