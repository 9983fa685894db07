//! How do the states of a model get numbers, without all staying in memory?
//!
//! A state can take kilobytes, and a search rarely needs it again once it is expanded. So it is dropped then, and only its
//! hash and its *origin* stay. Suppose that state 7 came from state 3 by the second action, and that both were dropped:
//!
//! 1. A later step gives a state with the hash of state 7.
//! 2. State 3 is *rebuilt* from its own origin, and state 7 from state 3.
//! 3. `==` decides whether the new state is state 7. So a hash alone never merges two states.
//!
//! Rebuilt states stay in a cache, which grows while rebuilding is a large part of the work.

mod memory;
pub(super) mod saved;

use std::hash::Hash;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, AtomicUsize, Ordering};

use hashbrown::HashTable;
use parking_lot::Mutex;
use smallvec::SmallVec;

pub(super) use self::memory::Keep;
use self::memory::Memory;
use crate::store::{Pages, long_hash_of};
use crate::system::Word;

/// The predecessor that marks an initial state.
pub(super) const INITIAL: Word = Word::MAX;

/// Threads rarely need the same one of so many locks.
const SHARD_COUNT: usize = 64;
/// The shard of a state is in the bits of its hash from this one on. A hash table uses the highest and the lowest bits.
const SHARD_SHIFT: u32 = 50;

/// How a state was first computed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Origin {
    /// A state with a lower number, or [`INITIAL`].
    pub(super) from: Word,
    /// Which of its successors, or which initial state. Only the [`Derivation`] knows the meaning.
    pub(super) step: u32,
}

/// Computes a state again from its origin.
pub(super) trait Derivation {
    type State: PartialEq + Hash;

    /// The successor of `before`, or else the initial state, whose hash `fits`.
    ///
    /// That is usually the one of `step`. But a model may list its actions in the order of a hash set, which differs
    /// between equal states, so the others must be tried too.
    fn derive(&self, before: Option<&Self::State>, step: u32, fits: &dyn Fn(u64) -> bool) -> Option<Self::State>;
}

/// What stays of every state. It is written once, before any other thread can know the number.
#[derive(Default)]
struct Record {
    hash: AtomicU64,
    from: AtomicU32,
    step: AtomicU32,
}

/// The records, indexed by number.
#[derive(Default)]
struct Records {
    pages: Pages<Record>,
    count: AtomicU32,
}

impl Records {
    /// Returns the next number.
    fn add(&self, hash: u64, origin: Origin) -> Word {
        let number = self.count.fetch_add(1, Ordering::Relaxed);
        assert!(number < INITIAL, "fewer than 2^32 - 1 states");

        let record = self.pages.cell(number as usize);
        record.hash.store(hash, Ordering::Relaxed);
        record.from.store(origin.from, Ordering::Relaxed);
        record.step.store(origin.step, Ordering::Relaxed);
        number
    }

    #[inline]
    fn hash(&self, number: Word) -> u64 {
        self.pages.cell(number as usize).hash.load(Ordering::Relaxed)
    }

    #[inline]
    fn origin(&self, number: Word) -> Origin {
        let record = self.pages.cell(number as usize);
        Origin { from: record.from.load(Ordering::Relaxed), step: record.step.load(Ordering::Relaxed) }
    }
}

/// A state that has been [numbered](States::number_all) with its siblings.
#[derive(Clone, Copy, Debug)]
pub(super) struct Numbered {
    pub(super) number: Word,
    pub(super) hash: u64,
    pub(super) is_new: bool,
}

/// The numbered states of a model. All threads share them.
pub(super) struct States<D: Derivation> {
    pub(super) derivation: D,
    records: Records,
    /// The numbers by hash. The lock of a shard comes before those of the memory.
    shards: Box<[Mutex<HashTable<Word>>]>,
    memory: Memory<D::State>,
    lookup_count: AtomicUsize,
}

impl<D: Derivation> States<D> {
    /// No states yet. The cache has room for `cached_min` from the start.
    pub(super) fn new(derivation: D, cached_min: usize) -> Self {
        Self {
            derivation,
            records: Records::default(),
            shards: (0..SHARD_COUNT).map(|_| Mutex::default()).collect(),
            memory: Memory::new(cached_min),
            lookup_count: AtomicUsize::new(0),
        }
    }

    /// Numbers all successors of a state, or all initial states, in their order. Each comes with the step of its origin.
    pub(super) fn number_all(
        &self,
        from: Word,
        siblings: Vec<(u32, D::State)>,
        keep: Keep,
    ) -> SmallVec<[Numbered; 16]> {
        let hashes: SmallVec<[u64; 16]> = siblings.iter().map(|(_, state)| long_hash_of(state)).collect();
        let ambiguous = ambiguous_hashes(&hashes, |one, other| siblings[one].1 == siblings[other].1);

        self.lookup_count.fetch_add(hashes.len(), Ordering::Relaxed);
        let mut numbered = SmallVec::with_capacity(hashes.len());
        for ((step, state), hash) in siblings.into_iter().zip(hashes) {
            // Rebuilding could confuse it with a sibling.
            let keep = if ambiguous.binary_search(&hash).is_ok() { Keep::Always } else { keep };
            numbered.push(self.number(state, hash, Origin { from, step }, keep));
        }
        numbered
    }

    /// Gives a state the next number, unless it has one.
    #[inline]
    fn number(&self, state: D::State, hash: u64, origin: Origin, keep: Keep) -> Numbered {
        loop {
            let mut shard = self.shard(hash).lock();
            let mut dropped = None;
            for &number in shard.iter_hash(spread(hash)).filter(|number| self.records.hash(**number) == hash) {
                match self.memory.with(number, |known| **known == state) {
                    Some(true) => return Numbered { number, hash, is_new: false },
                    Some(false) => {}
                    None => dropped = Some(number),
                }
            }

            let Some(dropped) = dropped else {
                let number = self.records.add(hash, origin);
                self.memory.hold(number, Arc::new(state), keep);
                shard.insert_unique(spread(hash), number, |other| spread(self.records.hash(*other)));
                return Numbered { number, hash, is_new: true };
            };

            // Rebuilding runs the model, which takes too long for a lock.
            drop(shard);
            let rebuilt = self.get(dropped);
            if *rebuilt == state {
                return Numbered { number: dropped, hash, is_new: false };
            }

            // Two states have one hash. The next lookup must not find the old one dropped again.
            self.memory.hold(dropped, rebuilt, Keep::Always);
        }
    }

    /// Any state.
    ///
    /// # Panics
    /// If it was dropped, and the model no longer gives it.
    pub(super) fn get(&self, number: Word) -> Arc<D::State> {
        // A loop, because a chain of origins can have millions of states.
        let mut missing = SmallVec::<[Word; 8]>::new();
        let mut at = number;
        let mut state = None;
        while at != INITIAL {
            state = self.memory.with(at, Arc::clone);
            if state.is_some() {
                break;
            }
            missing.push(at);
            at = self.records.origin(at).from;
        }

        while let Some(at) = missing.pop() {
            state = Some(self.rebuild(at, state.as_deref()));
        }
        state.expect("numbers come from this table")
    }

    fn rebuild(&self, number: Word, before: Option<&D::State>) -> Arc<D::State> {
        // No sibling has the same hash, or the state would have been kept.
        let hash = self.records.hash(number);
        let state = self.derivation.derive(before, self.records.origin(number).step, &|other| other == hash);
        let state = Arc::new(state.expect("the model must give the same successors for the same state each time"));

        self.memory.hold_rebuilt(number, Arc::clone(&state), self.lookup_count.load(Ordering::Relaxed));
        state
    }

    /// Drops a state, if it is kept until it is expanded.
    pub(super) fn release(&self, number: Word) {
        self.memory.release(number);
    }

    /// Like [`release`](Self::release), for a state that is needed once more.
    pub(super) fn release_to_cache(&self, number: Word) {
        self.memory.release_to_cache(number);
    }

    fn shard(&self, hash: u64) -> &Mutex<HashTable<Word>> {
        &self.shards[(hash >> SHARD_SHIFT) as usize % SHARD_COUNT]
    }

    /// How many states have a number.
    pub(super) fn len(&self) -> usize {
        self.records.count.load(Ordering::Relaxed) as usize
    }

    /// The size of the tables in bytes, without the heap memory that states own.
    pub(super) fn bytes(&self) -> usize {
        let index_bytes: usize = self.shards.iter().map(|shard| shard.lock().allocation_size()).sum();
        self.records.pages.bytes() + index_bytes + self.memory.bytes()
    }
}

/// A hash with good bits at both ends, as a table needs.
#[inline]
fn spread(hash: u64) -> u64 {
    hash ^ hash >> u32::BITS
}

/// The hashes that several different states have, ascending. `are_equal` compares two states by their indices.
fn ambiguous_hashes(hashes: &[u64], are_equal: impl Fn(usize, usize) -> bool) -> Vec<u64> {
    let mut sorted: SmallVec<[(u64, usize); 16]> = hashes.iter().copied().zip(0..).collect();
    sorted.sort_unstable();

    let collisions = sorted.windows(2).filter(|pair| pair[0].0 == pair[1].0 && !are_equal(pair[0].1, pair[1].1));
    collisions.map(|pair| pair[0].0).collect()
}
