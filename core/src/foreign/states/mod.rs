//! How do the states of a model get numbers, without all staying in memory?
//!
//! A state can take kilobytes, and a search rarely needs it again once it is expanded. So it is dropped then, and only its
//! hash and its *origin* stay. Suppose that state 7 came from state 3 by the second action, and that both were dropped:
//!
//! 1. A later step gives a state with the hash of state 7.
//! 2. If that hash is a [fingerprint](super::fingerprint), the new state is state 7.
//! 3. Otherwise state 3 is *rebuilt* from its own origin, and state 7 from state 3. Then `==` decides.
//!
//! So a hash from `Hash` never merges two states. Rebuilt states stay in a cache. That grows while rebuilding is a large
//! part of the work, and then expanded states stay in it too.
//!
//! Each thread collects some dozens of [`Candidates`], and looks them up without waiting for the others. It takes a lock only
//! to number those that are new. So the numbers depend on the threads, and nothing else may depend on the numbers.
//!
//! | file | contains |
//! |---|---|
//! | `index` | the numbers by hash |
//! | `records` | what stays of every state |
//! | `window` | the states in memory |
//! | `saved` | the states in a checkpoint |

mod index;
mod records;
pub(super) mod saved;
#[cfg(test)]
mod tests;
mod window;

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::{RwLock, RwLockUpgradableReadGuard};
use smallvec::SmallVec;

use self::index::Index;
use self::records::Records;
pub(super) use self::records::{INITIAL, Origin};
pub(super) use self::window::Keep;
use self::window::Window;
use super::fingerprint::Encoder;
use crate::refusal::Refusal;
use crate::store::long_hash_of;
use crate::system::Word;

/// The cache grows unless there are at least this many lookups for each state that is rebuilt to be compared.
const LOOKUPS_PER_REBUILD: usize = 16;
/// It also grows once callers have had every state rebuilt so many times. A single pass over the states needs no cache.
const FREE_REBUILDS: usize = 2;
/// By so many states for each further one that is rebuilt.
const GROWTH_PER_REBUILD: usize = 2;

/// Identifies states, and computes one again from its origin.
pub(super) trait Derivation {
    type State: Debug + PartialEq + Hash;

    /// The fingerprint of a state, if it has one.
    fn fingerprint(&self, state: &Self::State, encoder: &mut Encoder) -> Option<u128>;

    /// The successor of `before`, or else the initial state, that `fits`.
    ///
    /// That is usually the one of `step`. But a model may list its actions in the order of a hash set, which differs
    /// between equal states, so the others must be tried too.
    fn derive(
        &self,
        before: Option<&Self::State>,
        step: u32,
        fits: &dyn Fn(&Self::State) -> bool,
    ) -> Option<Self::State>;
}

/// What the store knows a state by. Its record has the hash, and the index has the tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Key {
    pub(super) hash: u64,
    tag: u32,
    /// Whether these are 96 bits of a fingerprint. If not, `==` must confirm a match.
    pub(super) is_fingerprint: bool,
}

struct Candidate<S> {
    /// `None` once it is known or stored.
    state: Option<S>,
    key: Key,
    origin: Origin,
    /// How many other states have its hash.
    alike_count: u32,
}

/// States that are [numbered](States::number) together. One thread uses it again and again.
///
/// All successors of a state must be among the same candidates, or else stay until they are expanded.
pub(super) struct Candidates<S> {
    waiting: Vec<Candidate<S>>,
    pub(super) encoder: Encoder,
    /// The numbers of the last candidates, in their order.
    pub(super) numbers: Vec<Word>,
    /// Those of them that were new.
    pub(super) new: Vec<(Word, Arc<S>)>,
}

impl<S> Default for Candidates<S> {
    fn default() -> Self {
        Self { waiting: Vec::new(), encoder: Encoder::default(), numbers: Vec::new(), new: Vec::new() }
    }
}

/// The numbered states of a model. All threads share them.
pub(super) struct States<D: Derivation> {
    pub(super) derivation: D,
    /// The thread with the upgradable lock may add states.
    index: RwLock<Index>,
    records: Records,
    window: Window<D::State>,
    lookup_count: AtomicUsize,
    /// The states that were rebuilt for `==`, with their ancestors.
    compared_count: AtomicUsize,
    /// The same for those that were asked for by number.
    fetched_count: AtomicUsize,
    alike_count_max: AtomicUsize,
}

impl<D: Derivation> States<D> {
    pub(super) fn new(derivation: D) -> Self {
        Self {
            derivation,
            index: RwLock::default(),
            records: Records::default(),
            window: Window::default(),
            lookup_count: 0.into(),
            compared_count: 0.into(),
            fetched_count: 0.into(),
            alike_count_max: 1.into(),
        }
    }

    #[inline]
    pub(super) fn key(&self, state: &D::State, encoder: &mut Encoder) -> Key {
        if let Some(fingerprint) = self.derivation.fingerprint(state, encoder) {
            return Key { hash: fingerprint as u64, tag: (fingerprint >> u64::BITS) as u32, is_fingerprint: true };
        }
        let hash = long_hash_of(state);
        Key { hash, tag: (hash ^ hash >> u32::BITS) as u32, is_fingerprint: false }
    }

    /// Adds a state to the candidates.
    #[inline(always)]
    pub(super) fn offer(&self, candidates: &mut Candidates<D::State>, origin: Origin, state: D::State) {
        let key = self.key(&state, &mut candidates.encoder);
        candidates.waiting.push(Candidate { state: Some(state), key, origin, alike_count: 0 });
    }

    /// Numbers all successors of a state, or all initial states, in their order. Each comes with the step of its origin.
    pub(super) fn number_all(
        &self,
        from: Word,
        siblings: impl IntoIterator<Item = (u32, D::State)>,
        keep: Keep,
    ) -> Candidates<D::State> {
        let mut candidates = Candidates::default();
        for (step, state) in siblings {
            self.offer(&mut candidates, Origin { from, step }, state);
        }
        self.number(&mut candidates, keep);
        candidates
    }

    /// Gives each candidate the next number, unless it has one.
    pub(super) fn number(&self, candidates: &mut Candidates<D::State>, keep: Keep) {
        let Candidates { waiting, numbers, new, .. } = candidates;
        numbers.clear();
        new.clear();
        self.lookup_count.fetch_add(waiting.len(), Ordering::Relaxed);

        let first_unseen = self.records.len() as Word;
        let mut unknown_count = 0;
        let index = self.index.read();
        index.prefetch(waiting.iter().map(|candidate| candidate.key.tag));
        for candidate in waiting.iter_mut() {
            let known = self.find(&index, candidate, 0);
            numbers.push(known.unwrap_or(INITIAL));
            match known {
                Some(_) => candidate.state = None,
                None => unknown_count += 1,
            }
        }
        drop(index);

        if unknown_count > 0 {
            self.add_unknown(candidates, unknown_count, first_unseen, keep);
        }
        candidates.waiting.clear();
    }

    /// Numbers the candidates that a lookup has not found. They may equal each other, or a state from `first_unseen` on.
    fn add_unknown(&self, candidates: &mut Candidates<D::State>, count: usize, first_unseen: Word, keep: Keep) {
        let mut index = self.index.upgradable_read();
        let state_count_max = self.records.len() + count;
        if !index.has_room_for(state_count_max) {
            let grown = index.grown_for(state_count_max);
            index.with_upgraded(|index| *index = grown);
        }

        for (candidate, number) in candidates.waiting.iter_mut().zip(&mut candidates.numbers) {
            if let Some(known) = self.find(&index, candidate, first_unseen) {
                *number = known;
            } else if let Some(state) = candidate.state.take() {
                let state = Arc::new(state);
                *number = self.add(&index, candidate, &state, keep);
                candidates.new.push((*number, state));
            }
        }
        drop(index);

        // Until now a sibling with the same hash could turn up, and then rebuilding could not tell the two apart.
        if keep == Keep::Cached {
            self.window.list_as_cached(candidates.new.iter().map(|(number, _)| *number));
        }
    }

    #[inline]
    fn add(
        &self,
        index: &RwLockUpgradableReadGuard<'_, Index>,
        &Candidate { key, origin, alike_count, .. }: &Candidate<D::State>,
        state: &Arc<D::State>,
        keep: Keep,
    ) -> Word {
        if alike_count > 0 {
            self.alike_count_max.fetch_max(alike_count as usize + 1, Ordering::Relaxed);
        }
        self.records.add(key.hash, origin, |number| {
            self.window.add(number, state, if alike_count > 0 { Keep::Always } else { keep });
            index.insert(key.tag, number);
        })
    }

    /// The number of a candidate that still has its state, if that number is at least `first`.
    #[inline(always)]
    fn find(&self, index: &Index, candidate: &mut Candidate<D::State>, first: Word) -> Option<Word> {
        let Candidate { state: Some(state), key, alike_count, .. } = candidate else { return None };
        index.find(key.tag, |number| {
            let has_hash = number >= first && self.records.hash(number) == key.hash;
            let is_it = has_hash && (key.is_fingerprint || self.confirm(number, state));
            *alike_count += u32::from(has_hash && !is_it);
            is_it
        })
    }

    /// Whether a state equals the one with this number, which has its hash. If not, that one stays in memory, because the
    /// hash does not identify it.
    fn confirm(&self, number: Word, state: &D::State) -> bool {
        if self.window.with(number, |known| **known == *state) == Some(true) {
            return true;
        }

        let budget = self.lookup_count.load(Ordering::Relaxed) / LOOKUPS_PER_REBUILD;
        let known = self.in_memory(number).unwrap_or_else(|| self.rebuild(number, &self.compared_count, budget));
        let is_equal = *known == *state;
        if !is_equal {
            self.window.add(number, &known, Keep::Always);
        }
        is_equal
    }

    /// The number of a state, if that shows without rebuilding any.
    pub(super) fn known(&self, key: Key, state: &D::State) -> Option<Word> {
        let is_equal = |number| self.window.with(number, |known| **known == *state) == Some(true);
        let is_it = |number| self.records.hash(number) == key.hash && (key.is_fingerprint || is_equal(number));
        self.index.read().find(key.tag, is_it)
    }

    /// Any state. It raises a [`Refusal`] if the state was dropped, and the model no longer gives it.
    #[inline]
    pub(super) fn get(&self, number: Word) -> Arc<D::State> {
        self.in_memory(number).unwrap_or_else(|| self.rebuild(number, &self.fetched_count, FREE_REBUILDS * self.len()))
    }

    #[inline]
    fn in_memory(&self, number: Word) -> Option<Arc<D::State>> {
        self.window.with(number, Arc::clone)
    }

    /// Computes a state from its nearest ancestor in memory. The cache grows if `count` then exceeds the `budget`.
    fn rebuild(&self, number: Word, count: &AtomicUsize, budget: usize) -> Arc<D::State> {
        // A loop, because a chain of origins can have millions of states.
        let mut missing = SmallVec::<[Word; 8]>::new();
        let mut at = self.origin(number).from;
        let mut before = None;
        while at != INITIAL {
            before = self.in_memory(at);
            if before.is_some() {
                break;
            }
            missing.push(at);
            at = self.origin(at).from;
        }

        let rebuilt_count = missing.len() + 1;
        if count.fetch_add(rebuilt_count, Ordering::Relaxed) > budget {
            self.window.grow_cache(GROWTH_PER_REBUILD * rebuilt_count);
        }

        while let Some(at) = missing.pop() {
            before = Some(self.rebuild_from(before.as_deref(), at));
        }
        self.rebuild_from(before.as_deref(), number)
    }

    fn rebuild_from(&self, before: Option<&D::State>, number: Word) -> Arc<D::State> {
        // No sibling has the same hash, or the state would have been kept.
        let fits = |state: &D::State| self.key(state, &mut Encoder::default()).hash == self.hash(number);
        let state = self.derivation.derive(before, self.origin(number).step, &fits);
        let state = Arc::new(state.unwrap_or_else(|| Refusal::of_two_results().raise()));

        self.window.add(number, &state, Keep::Cached);
        self.window.list_as_cached([number].into_iter());
        state
    }

    /// Drops states, if they are kept until they are expanded.
    pub(super) fn release(&self, numbers: &[Word]) {
        self.window.release(numbers);
    }

    /// Like [`release`](Self::release), but the states stay for a while.
    pub(super) fn release_soon(&self, numbers: &[Word]) {
        self.window.release_soon(numbers);
    }

    /// Unlike a number, it is the same with any threads.
    pub(super) fn hash(&self, number: Word) -> u64 {
        self.records.hash(number)
    }

    pub(super) fn origin(&self, number: Word) -> Origin {
        self.records.origin(number)
    }

    /// The most unequal states that have one hash.
    pub(super) fn alike_count_max(&self) -> usize {
        self.alike_count_max.load(Ordering::Relaxed)
    }

    /// How many states have a number.
    pub(super) fn len(&self) -> usize {
        self.records.len()
    }

    /// The size of the tables in bytes, without the states.
    pub(super) fn bytes(&self) -> usize {
        self.index.read().bytes() + self.records.bytes() + self.window.bytes()
    }
}
