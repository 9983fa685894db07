//! Turns successors into keys, which wait by shard until they are inserted.

use quorate_system::system::{BATCH_STATES, Batch};

use super::block::Block;
use super::deposit::Deposit;
use super::expand::Expander;
use super::key::{Key, SHARD_COUNT, mix, shard_of, unmarked};
use super::numbers::VisitedNumbers;
use super::packing::{MARK, Packing};

/// The maximum size of the filter of recent keys. It should fit in the CPU's second-level cache.
const RECENT_BYTES: usize = 1 << 17;

/// The keys that one thread has produced.
#[derive(Debug)]
#[repr(align(128))] // Threads do not share cache lines.
pub(super) struct Outbox<const N: usize> {
    /// By shard: mixed keys with their marks.
    pub(super) keys: [Vec<Key<N>>; SHARD_COUNT],
    /// A direct-mapped cache of keys that were posted. Neighbouring states have many successors in common.
    recent: Vec<Key<N>>,
    /// With [`VisitedNumbers`]: the keys that are new, and never wait for a shard. They are not mixed.
    pub(super) fresh: Vec<Key<N>>,
    batch: Batch,
    /// The limbs of the current block's keys.
    states: Vec<u64>,
    /// By step of the batch.
    successors: Vec<Key<N>>,
}

impl<const N: usize> Outbox<N> {
    #[inline(never)]
    pub(super) fn new(word_count: usize) -> Self {
        let keys = [const { Vec::new() }; SHARD_COUNT];
        let batch = Batch::new(word_count);
        Self { keys, recent: Vec::new(), fresh: Vec::new(), batch, states: Vec::new(), successors: Vec::new() }
    }

    /// Posts the successors of all states of a block. With `numbers`, it inserts them at once.
    pub(super) fn expand(
        &mut self,
        block: &Block,
        deposit: &Deposit<N>,
        numbers: Option<&VisitedNumbers>,
        expander: &mut Expander<'_>,
    ) {
        let mut limbs = std::mem::take(&mut self.states);
        let packing = &deposit.packing;
        block.read(N, &mut limbs);
        for states in limbs.as_chunks::<N>().0.chunks(BATCH_STATES) {
            self.batch.state_count = states.len();
            packing.unpack_all(states.as_flattened(), &mut self.batch.words);
            expander.expand_batch(&mut self.batch);
            if let Some(numbers) = numbers {
                // A number without room is held, and inserted when it is posted.
                let largest = packing.largest(0);
                self.batch.retain_choices(|number| number > largest || numbers.insert(number));
            }

            if !self.make_keys(states, deposit) {
                expander.hold_misfits(&mut self.batch, packing);
                self.make_keys(states, deposit);
            }

            if numbers.is_some() {
                // A step that is held has lost its edit.
                self.fresh.extend(self.batch.edits[0].iter().map(|edit| self.successors[edit.step_ix as usize]));
            } else {
                self.post_successors();
            }
        }
        self.states = limbs;
    }

    /// Inserts numbered states, which have these keys.
    pub(super) fn insert_numbered(&mut self, keys: &[Key<N>], packing: &Packing, numbers: &VisitedNumbers) {
        for keys in keys.chunks(BATCH_STATES) {
            packing.unpack_all(keys.as_flattened(), &mut self.batch.words);
            let new = keys.iter().zip(&self.batch.words[0]).filter(|(_, number)| numbers.insert(**number));
            self.fresh.extend(new.map(|(key, _)| *key));
        }
    }

    /// Computes the keys of the batch's successors. Returns whether all words have room.
    #[inline(never)]
    fn make_keys(&mut self, states: &[Key<N>], deposit: &Deposit<N>) -> bool {
        self.successors.clear();
        self.successors.extend(self.batch.steps.iter().map(|step| {
            let mut key = unmarked(&states[usize::from(step.state_ix)]);
            key[0] |= if step.visible { MARK } else { 0 };
            key
        }));
        let mut columns = self.batch.edits.iter().enumerate();
        columns.all(|(position, edits)| deposit.apply(position, edits, &mut self.successors))
    }

    /// Posts the successors, except those that were posted lately.
    #[inline(never)]
    fn post_successors(&mut self) {
        let cell_count = (self.keys[0].capacity() * SHARD_COUNT + self.successors.len()).next_power_of_two();
        let cell_count = cell_count.min(RECENT_BYTES / size_of::<Key<N>>());
        if self.recent.len() < cell_count {
            // No unmarked key equals this one.
            self.recent = vec![[MARK; N]; cell_count];
        }
        let keys = &mut self.successors[..];
        let recent = &mut self.recent[..];
        let mut kept = 0;
        let last_cell = recent.len().checked_sub(1).expect("the filter has cells");
        for ix in 0..keys.len() {
            let key = unmarked(&keys[ix]);
            let hash = key.iter().fold(0_u64, |hash, limb| (hash ^ limb).wrapping_mul(0x9E37_79B9_7F4A_7C15));
            let cell = &mut recent[(hash >> 48) as usize & last_cell];
            keys[kept] = keys[ix];
            kept += usize::from(std::mem::replace(cell, key) != key);
        }
        for mixed in keys[..kept].iter().map(mix) {
            self.keys[shard_of(&mixed)].push(mixed);
        }
    }

    pub(super) fn post(&mut self, mixed: Key<N>) {
        self.keys[shard_of(&mixed)].push(mixed);
    }

    pub(super) fn bytes(&self) -> usize {
        let lists = self.keys.iter().chain([&self.recent, &self.successors, &self.fresh]);
        let key_bytes = lists.map(Vec::capacity).sum::<usize>() * size_of::<Key<N>>();
        key_bytes + self.batch.bytes()
    }
}
