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
//!
//! | file | contains |
//! |---|---|
//! | `records` | what stays of every state |
//! | `window` | the states that wait to be expanded, or were expanded a short time ago |
//! | `cache` | the other states in memory |
//! | `saved` | the states in a checkpoint |

mod cache;
mod handle;
mod records;
pub(super) mod saved;
#[cfg(test)]
mod tests;
mod window;

use std::hash::Hash;
use std::sync::Arc;

use hashbrown::HashTable;
use parking_lot::{Mutex, MutexGuard};
use smallvec::SmallVec;

use self::cache::Cache;
pub(super) use self::handle::Handle;
use self::records::Records;
pub(super) use self::records::{INITIAL, Origin};
use self::window::Window;
use crate::refusal::Refusal;
use crate::store::long_hash_of;
use crate::system::Word;

/// Threads rarely need the same one of so many locks.
const SHARD_COUNT: usize = 64;
/// The shard of a state is in the bits of its hash from this one on.
const SHARD_SHIFT: u32 = 50;

/// For how long a new state stays in memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Keep {
    /// While the cache has room for it.
    Cached,
    /// Until it is [released](States::release).
    UntilExpanded,
    Always,
}

/// Computes a state again from its origin.
pub(super) trait Derivation {
    type State: PartialEq + Hash;

    /// Whether a state owns no heap memory, so that a copy is cheaper than a shared pointer.
    const IS_FLAT: bool;

    /// The successor of `before`, or else the initial state, whose hash `fits`.
    ///
    /// That is usually the one of `step`. But a model may list its actions in the order of a hash set, which differs
    /// between equal states, so the others must be tried too.
    fn derive(&self, before: Option<&Self::State>, step: u32, fits: &dyn Fn(u64) -> bool) -> Option<Self::State>;
}

/// A state in the index. With a part of its hash here, most lookups and the growth of the index read no record.
#[derive(Clone, Copy)]
struct Indexed {
    number: Word,
    short_hash: u32,
}

/// The states whose hashes have some bits in common.
struct Shard<S> {
    index: HashTable<Indexed>,
    cache: Cache<S>,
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
    /// The lock of a shard comes before those of the window.
    shards: Box<[Mutex<Shard<D::State>>]>,
    window: Window<D::State>,
}

impl<D: Derivation<State: Clone>> States<D> {
    /// No states yet. The cache has room for `cached_min` from the start.
    pub(super) fn new(derivation: D, cached_min: usize) -> Self {
        let shard =
            |_| Mutex::new(Shard { index: HashTable::new(), cache: Cache::new(cached_min.div_ceil(SHARD_COUNT)) });
        Self {
            derivation,
            records: Records::default(),
            shards: (0..SHARD_COUNT).map(shard).collect(),
            window: Window::default(),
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
        let short_hash = (hash ^ hash >> u32::BITS) as u32;
        loop {
            let mut shard = self.shard(hash);
            let Shard { index, cache } = &mut *shard;
            cache.count_lookup();

            let mut dropped = None;
            for &Indexed { number, .. } in index.iter_hash(spread(short_hash)).filter(|it| it.short_hash == short_hash)
            {
                let is_it = |known: &Handle<D::State>| **known == state;
                match self.window.with(number, is_it).or_else(|| cache.get(number).map(is_it)) {
                    Some(true) => return Numbered { number, hash, is_new: false },
                    None if self.records.hash(number) == hash => dropped = Some(number),
                    Some(false) | None => {}
                }
            }

            let Some(dropped) = dropped else {
                let number = self.records.add(hash, origin);
                match keep {
                    Keep::Cached => cache.add(number, Self::handle(state)),
                    Keep::UntilExpanded => self.window.add(number, Self::handle(state)),
                    Keep::Always => cache.pin(number, Self::handle(state)),
                }
                index.insert_unique(spread(short_hash), Indexed { number, short_hash }, |it| spread(it.short_hash));
                return Numbered { number, hash, is_new: true };
            };

            // Rebuilding runs the model, which takes too long for a lock.
            drop(shard);
            let rebuilt = self.rebuild(dropped);
            if *rebuilt == state {
                return Numbered { number: dropped, hash, is_new: false };
            }

            // Two states have one hash. The next lookup must not find the old one dropped again.
            self.shard(hash).cache.pin(dropped, rebuilt);
        }
    }

    #[inline]
    fn handle(state: D::State) -> Handle<D::State> {
        if D::IS_FLAT { Handle::Flat(state) } else { Handle::Shared(Arc::new(state)) }
    }

    /// Any state. It raises a [`Refusal`] if the state was dropped, and the model no longer gives it.
    #[inline]
    pub(super) fn get(&self, number: Word) -> Handle<D::State> {
        self.in_memory(number).unwrap_or_else(|| self.rebuild(number))
    }

    #[inline]
    fn in_memory(&self, number: Word) -> Option<Handle<D::State>> {
        let cached = || self.shard(self.records.hash(number)).cache.get(number).cloned();
        self.window.with(number, Handle::clone).or_else(cached)
    }

    /// Computes a state from its nearest ancestor in memory.
    fn rebuild(&self, number: Word) -> Handle<D::State> {
        // A loop, because a chain of origins can have millions of states.
        let mut missing = SmallVec::<[Word; 8]>::new();
        let mut at = self.records.origin(number).from;
        let mut before = None;
        while at != INITIAL {
            before = self.in_memory(at);
            if before.is_some() {
                break;
            }
            missing.push(at);
            at = self.records.origin(at).from;
        }

        while let Some(at) = missing.pop() {
            before = Some(self.rebuild_from(before.as_deref(), at));
        }
        self.rebuild_from(before.as_deref(), number)
    }

    fn rebuild_from(&self, before: Option<&D::State>, number: Word) -> Handle<D::State> {
        // No sibling has the same hash, or the state would have been kept.
        let hash = self.records.hash(number);
        let state = self.derivation.derive(before, self.records.origin(number).step, &|other| other == hash);
        let state = Self::handle(state.unwrap_or_else(|| Refusal::of_two_results().raise()));

        self.shard(hash).cache.add_rebuilt(number, state.clone());
        state
    }

    /// Drops a state, if it is kept until it is expanded.
    pub(super) fn release(&self, number: Word) {
        self.window.remove(number);
    }

    /// Like [`release`](Self::release), but the state stays for a while, since other steps are likely to lead to it.
    pub(super) fn release_soon(&self, number: Word) {
        self.window.mark_expanded(number);
    }

    #[inline]
    fn shard(&self, hash: u64) -> MutexGuard<'_, Shard<D::State>> {
        self.shards[(hash >> SHARD_SHIFT) as usize % SHARD_COUNT].lock()
    }

    /// How many states have a number.
    pub(super) fn len(&self) -> usize {
        self.records.len()
    }

    /// The size of the tables in bytes, without the heap memory that states own.
    pub(super) fn bytes(&self) -> usize {
        let shards = self.shards.iter().map(Mutex::lock);
        let shard_bytes: usize = shards.map(|shard| shard.index.allocation_size() + shard.cache.bytes()).sum();
        self.records.bytes() + self.window.bytes() + shard_bytes
    }
}

/// A hash with good bits at both ends, as a table needs.
#[inline]
fn spread(short_hash: u32) -> u64 {
    u64::from(short_hash) << u32::BITS | u64::from(short_hash)
}

/// The hashes that several different states have, ascending. `are_equal` compares two states by their indices.
fn ambiguous_hashes(hashes: &[u64], are_equal: impl Fn(usize, usize) -> bool) -> Vec<u64> {
    let mut sorted: SmallVec<[(u64, usize); 16]> = hashes.iter().copied().zip(0..).collect();
    sorted.sort_unstable();

    let collisions = sorted.windows(2).filter(|pair| pair[0].0 == pair[1].0 && !are_equal(pair[0].1, pair[1].1));
    collisions.map(|pair| pair[0].0).collect()
}
