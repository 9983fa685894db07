//! Turns successors into keys, which wait by shard until they are inserted.

use super::deposit::Deposit;
use super::expand::{Expander, State};
use super::key::{Key, SHARD_COUNT, mix, shard_of, unmarked, xor};
use super::level::Chunk;
use super::packing::{MARK, Unpacker};
use crate::system::Word;

/// States that are translated together, so that their cache misses overlap.
const BATCH: usize = 64;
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
    /// The keys of the current chunk's successors.
    successors: Vec<Key<N>>,
    /// For each `n`, the bits that the first `n` edits of the current state flip.
    flips: Vec<Key<N>>,
}

impl<const N: usize> Outbox<N> {
    #[inline(never)]
    pub(super) fn new() -> Self {
        let keys = [const { Vec::new() }; SHARD_COUNT];
        Self { keys, recent: Vec::new(), successors: Vec::new(), flips: Vec::new() }
    }

    /// Posts the successors of all states of a chunk.
    pub(super) fn expand(&mut self, chunk: Chunk<'_>, deposit: &Deposit<N>, expander: &mut Expander<'_>) {
        let (mut keys, mut unpacker) = (Vec::new(), Unpacker::new(chunk.packing));
        chunk.block.read(N, &mut keys);
        let (keys, dictionary) = (keys.as_chunks::<N>().0, expander.dictionary);
        let mut expand = |key, state: State<'_>| {
            expander.expand_noting(state);
            self.make_keys(&unmarked(key), state, deposit, expander);
        };
        if let Some(dictionary) = dictionary {
            let (mut shared, mut translated) = (Vec::new(), Vec::new());
            for batch in keys.chunks(BATCH) {
                shared.clear();
                batch.iter().for_each(|key| shared.extend_from_slice(unpacker.words(key)));
                let (local, word_count) = (dictionary.localise(&shared, &mut translated), shared.len() / batch.len());
                for (ix, key) in batch.iter().enumerate() {
                    let words = ix * word_count..(ix + 1) * word_count;
                    expand(key, State { shared: &shared[words.clone()], local: &local[words] });
                }
            }
        } else {
            for key in keys {
                let words = unpacker.words(key);
                expand(key, State { shared: words, local: words });
            }
        }
        self.drop_recent();
        for key in self.successors.drain(..) {
            let mixed = mix(&key);
            self.keys[shard_of(&mixed)].push(mixed);
        }
    }

    /// Computes the keys of the successors that `expander` has.
    #[inline(never)]
    fn make_keys(&mut self, key: &Key<N>, state: State<'_>, deposit: &Deposit<N>, expander: &mut Expander<'_>) {
        let (successors, dictionary) = (&expander.successors, expander.dictionary);
        let edits = successors.edits();
        if self.flips.len() <= edits.len() {
            self.flips.resize(edits.len() + 1, [0; N]);
        }
        let all_fit = match dictionary {
            None => sum_flips(edits, state.shared, deposit, &mut self.flips[1..], |_, word| word.into()),
            Some(dictionary) => {
                sum_flips(edits, state.shared, deposit, &mut self.flips[1..], |at, word| dictionary.shared(at, word))
            }
        };
        let (flips, mut before) = (&self.flips[..], *key);
        self.successors.extend(successors.ends().map(move |(end, visible)| {
            let mut next = xor(std::mem::replace(&mut before, xor(*key, &flips[end])), &flips[end]);
            next[0] |= if visible { MARK } else { 0 };
            next
        }));
        if !all_fit {
            self.hold_misfits(state, deposit, expander);
        }
    }

    /// Takes back the keys of the current state's successors in which a word has no room.
    #[cold]
    fn hold_misfits(&mut self, state: State<'_>, deposit: &Deposit<N>, expander: &mut Expander<'_>) {
        let (dictionary, first) = (expander.dictionary, self.successors.len() - expander.successors.len());
        let fits = |&(position, word): &(u32, Word)| {
            let word = dictionary.map_or(word.into(), |dictionary| dictionary.shared(position as usize, word));
            deposit.key(position as usize, word).1
        };
        let (mut start, mut kept) = (0, first);
        for ix in 0..expander.successors.len() {
            let end = expander.successors.end(ix);
            if expander.successors.edits()[start..end].iter().all(fits) {
                self.successors[kept] = self.successors[first + ix];
                kept += 1;
            } else {
                expander.hold(state, start..end);
            }
            start = end;
        }
        self.successors.truncate(kept);
    }

    /// Removes the successors that were posted lately.
    #[inline(never)]
    fn drop_recent(&mut self) {
        let cell_count = (self.successors.len() * 2).next_power_of_two().min(RECENT_BYTES / size_of::<Key<N>>());
        if self.recent.len() < cell_count {
            // No unmarked key equals this one.
            self.recent = vec![[MARK; N]; cell_count];
        }
        let (keys, recent, mut kept) = (&mut self.successors[..], &mut self.recent[..], 0);
        for ix in 0..keys.len() {
            let key = unmarked(&keys[ix]);
            let hash = key.iter().fold(0_u64, |hash, limb| (hash ^ limb).wrapping_mul(0x9E37_79B9_7F4A_7C15));
            let cell = &mut recent[(((hash >> 32) * recent.len() as u64) >> 32) as usize];
            keys[kept] = keys[ix];
            kept += usize::from(std::mem::replace(cell, key) != key);
        }
        self.successors.truncate(kept);
    }

    pub(super) fn post(&mut self, mixed: Key<N>) {
        self.keys[shard_of(&mixed)].push(mixed);
    }

    pub(super) fn bytes(&self) -> usize {
        let lists = self.keys.iter().chain([&self.recent, &self.successors]);
        lists.map(Vec::capacity).sum::<usize>() * size_of::<Key<N>>()
    }
}

/// Writes for each edit the bits that it and all earlier ones flip in the key. Returns whether all words fit.
///
/// This is one loop over the edits of all successors. A loop for each would end in a mispredicted branch.
#[inline(always)]
fn sum_flips<const N: usize>(
    edits: &[(u32, Word)],
    state: &[Word],
    deposit: &Deposit<N>,
    flips: &mut [Key<N>],
    translate: impl Fn(usize, Word) -> u64,
) -> bool {
    let (mut sum, mut all_fit) = ([0; N], true);
    for (flip, &(position, word)) in flips.iter_mut().zip(edits) {
        let position = position as usize;
        let (bits, fits) = deposit.key(position, translate(position, word) ^ u64::from(state[position]));
        (sum, all_fit) = (xor(sum, &bits), all_fit & fits);
        *flip = sum;
    }
    all_fit
}
