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
//! | `returns` | the thread that frees a state |
//! | `contended` | values that all threads write |
//! | `saved` | the states in a checkpoint |

mod contended;
mod index;
mod records;
mod returns;
pub(super) mod saved;
#[cfg(test)]
mod tests;
mod window;

use std::fmt::Debug;
use std::hash::Hash;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::{RwLock, RwLockUpgradableReadGuard};
use smallvec::SmallVec;

use self::contended::Contended;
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
const LOOKUPS_PER_REBUILD: usize = 128;
/// It also grows once callers have had every state rebuilt so many times. A single pass over the states needs no cache.
const FREE_REBUILDS: usize = 2;
/// By so many states for each further one that is rebuilt.
const GROWTH_PER_REBUILD: usize = 2;
/// So many states are encoded before the first of them is hashed. Reading bytes that were just written stalls the processor.
const ENCODED_TOGETHER: usize = 8;
/// Fewer states are not worth a thread to free them.
const FREED_IN_BACKGROUND_MIN: usize = 1 << 14;

/// Identifies states, and computes one again from its origin.
pub(super) trait Derivation {
    type State: Debug + PartialEq + Hash;

    /// Appends the encoding of a state, if it has a fingerprint. Returns where the encoding is.
    fn encode(&self, state: &Self::State, encoder: &mut Encoder) -> Option<Range<usize>>;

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

impl Key {
    /// The key of a state, whose encoding may be in the `encoder`.
    #[inline(always)]
    fn of(state: &impl Hash, encoding: Option<Range<usize>>, encoder: &Encoder) -> Self {
        if let Some(encoding) = encoding {
            let fingerprint = encoder.fingerprint_at(encoding);
            return Self { hash: fingerprint as u64, tag: (fingerprint >> u64::BITS) as u32, is_fingerprint: true };
        }
        let hash = long_hash_of(state);
        Self { hash, tag: (hash ^ hash >> u32::BITS) as u32, is_fingerprint: false }
    }
}

/// A candidate that the first lookup has not found.
struct Unknown<S> {
    candidate_ix: usize,
    state: Arc<S>,
    /// How many other states have its hash.
    alike_count: usize,
}

/// States that are [numbered](States::number) together. One thread uses it again and again.
///
/// All successors of a state must be among the same candidates, or else stay until they are expanded.
pub(super) struct Candidates<S> {
    /// These three are indexed by candidate.
    states: Vec<S>,
    origins: Vec<Origin>,
    keys: Vec<Key>,
    unknown: Vec<Unknown<S>>,
    /// The unknown ones that the second lookup has found.
    duplicates: Vec<Arc<S>>,
    pub(super) encoder: Encoder,
    /// The numbers of the last candidates, in their order.
    pub(super) numbers: Vec<Word>,
    /// Those of them that were new.
    pub(super) new: Vec<(Word, Arc<S>)>,
}

impl<S> Default for Candidates<S> {
    fn default() -> Self {
        Self {
            states: Vec::new(),
            origins: Vec::new(),
            keys: Vec::new(),
            unknown: Vec::new(),
            duplicates: Vec::new(),
            encoder: Encoder::default(),
            numbers: Vec::new(),
            new: Vec::new(),
        }
    }
}

impl<S> Candidates<S> {
    #[inline(always)]
    pub(super) fn push(&mut self, origin: Origin, state: S) {
        self.states.push(state);
        self.origins.push(origin);
    }
}

/// The numbered states of a model. All threads share them.
pub(super) struct States<D: Derivation> {
    pub(super) derivation: D,
    /// The thread with the upgradable lock may add states.
    index: Contended<RwLock<Index>>,
    records: Records,
    window: Window<D::State>,
    lookup_count: Contended<AtomicUsize>,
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
            index: Contended::default(),
            records: Records::default(),
            window: Window::default(),
            lookup_count: Contended::default(),
            compared_count: 0.into(),
            fetched_count: 0.into(),
            alike_count_max: 1.into(),
        }
    }

    #[inline]
    pub(super) fn key(&self, state: &D::State, encoder: &mut Encoder) -> Key {
        encoder.clear();
        Key::of(state, self.derivation.encode(state, encoder), encoder)
    }

    /// Replaces the keys of the candidates. Their buckets are on the way to the processor's cache afterwards.
    fn compute_keys(&self, index: &Index, Candidates { states, keys, encoder, .. }: &mut Candidates<D::State>) {
        keys.clear();
        let mut encodings = [const { None }; ENCODED_TOGETHER];
        for group in states.chunks(ENCODED_TOGETHER) {
            encoder.clear();
            for (state, encoding) in group.iter().zip(&mut encodings) {
                *encoding = self.derivation.encode(state, encoder);
            }
            for (state, encoding) in group.iter().zip(&encodings) {
                let key = Key::of(state, encoding.clone(), encoder);
                index.prefetch(key.tag);
                keys.push(key);
            }
        }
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
            candidates.push(Origin { from, step }, state);
        }
        self.number(&mut candidates, keep);
        candidates
    }

    /// Gives each candidate the next number, unless it has one.
    pub(super) fn number(&self, candidates: &mut Candidates<D::State>, keep: Keep) {
        let index = self.index.read();
        self.compute_keys(&index, candidates);
        let first_unseen = self.records.len() as Word;
        self.drop_known(&index, candidates, first_unseen);
        drop(index);

        candidates.new.clear();
        if !candidates.unknown.is_empty() {
            self.add_unknown(candidates, first_unseen, keep);
        }
        candidates.origins.clear();
    }

    /// Looks the candidates up among the states below `first_unseen`. One that is known gets its number, and the others move to
    /// the unknown ones.
    fn drop_known(&self, index: &Index, candidates: &mut Candidates<D::State>, first_unseen: Word) {
        let Candidates { states, keys, unknown, numbers, .. } = candidates;
        self.lookup_count.fetch_add(keys.len(), Ordering::Relaxed);

        numbers.clear();
        numbers.resize(keys.len(), INITIAL);
        for (candidate_ix, ((state, key), number)) in states.drain(..).zip(&*keys).zip(numbers).enumerate() {
            let mut alike_count = 0;
            match self.find(index, *key, &state, 0..first_unseen, &mut alike_count) {
                Some(known) => *number = known,
                None => unknown.push(Unknown { candidate_ix, state: Arc::new(state), alike_count }),
            }
        }
    }

    /// Numbers the candidates that a lookup has not found. They may equal each other, or a state from `first_unseen` on.
    ///
    /// Only one thread at a time can do this. So no state is allocated or dropped under the lock.
    fn add_unknown(&self, candidates: &mut Candidates<D::State>, first_unseen: Word, keep: Keep) {
        let Candidates { origins, keys, unknown, duplicates, numbers, new, .. } = candidates;
        let mut index = self.index.upgradable_read();
        let state_count_max = self.records.len() + unknown.len();
        if !index.has_room_for(state_count_max) {
            let grown = index.grown_for(state_count_max);
            index.with_upgraded(|index| *index = grown);
        }

        for Unknown { candidate_ix, state, mut alike_count } in unknown.drain(..) {
            let key = keys[candidate_ix];
            if let Some(known) = self.find(&index, key, &state, first_unseen..INITIAL, &mut alike_count) {
                numbers[candidate_ix] = known;
                duplicates.push(state);
            } else {
                let number = self.add(&index, key, origins[candidate_ix], &state, self.keep_among(alike_count, keep));
                numbers[candidate_ix] = number;
                new.push((number, state));
            }
        }
        drop(index);
        duplicates.clear();

        // Until now a sibling with the same hash could turn up, and then rebuilding could not tell the two apart.
        if keep == Keep::Cached {
            self.window.list_as_cached(new.iter().map(|(number, _)| *number));
        }
    }

    /// For how long a new state stays, if so many others have its hash. It notes that count.
    #[inline]
    fn keep_among(&self, alike_count: usize, wanted: Keep) -> Keep {
        if alike_count == 0 {
            return wanted;
        }
        self.alike_count_max.fetch_max(alike_count + 1, Ordering::Relaxed);
        Keep::Always
    }

    #[inline]
    fn add(
        &self,
        index: &RwLockUpgradableReadGuard<'_, Index>,
        key: Key,
        origin: Origin,
        state: &Arc<D::State>,
        keep: Keep,
    ) -> Word {
        self.records.add(key.hash, origin, |number| {
            self.window.add(number, state, keep);
            index.insert(key.tag, number);
        })
    }

    /// The number of a state, if that is `among` these. It counts the other such states with its hash.
    #[inline(always)]
    fn find(
        &self,
        index: &Index,
        key: Key,
        state: &D::State,
        among: Range<Word>,
        alike_count: &mut usize,
    ) -> Option<Word> {
        index.find(
            key.tag,
            #[inline(always)]
            |number| {
                let has_hash = among.contains(&number) && self.records.hash(number) == key.hash;
                let is_it = has_hash && (key.is_fingerprint || self.confirm(number, state));
                *alike_count += usize::from(has_hash && !is_it);
                is_it
            },
        )
    }

    /// Whether a state equals the one with this number, which has its hash. If not, that one stays in memory, because the
    /// hash does not identify it.
    #[inline]
    fn confirm(&self, number: Word, state: &D::State) -> bool {
        self.window.with(number, |known| **known == *state) == Some(true) || self.confirm_slowly(number, state)
    }

    /// The same if that state is dropped, or differs.
    #[inline(never)]
    fn confirm_slowly(&self, number: Word, state: &D::State) -> bool {
        let budget = self.lookup_count.load(Ordering::Relaxed) / LOOKUPS_PER_REBUILD;
        let known = self.in_memory(number).unwrap_or_else(|| self.rebuild(number, &self.compared_count, budget));
        let is_equal = *known == *state;
        if !is_equal {
            self.window.add(number, &known, Keep::Always);
        }
        is_equal
    }

    /// Prepares the processor's cache for looking these keys up.
    pub(super) fn prefetch_keys(&self, keys: &[Key]) {
        let index = self.index.read();
        keys.iter().for_each(|key| index.prefetch(key.tag));
    }

    /// Prepares the processor's cache for [getting](Self::get) these states.
    pub(super) fn prefetch_states(&self, numbers: &[Word]) {
        self.window.prefetch(numbers);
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
        let mut missing = SmallVec::<Word, 8>::new();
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

    /// Frees the states on another thread. That can take a tenth of the time of their search, and need not delay its result.
    pub(super) fn free_in_background(&mut self)
    where
        D::State: Send + Sync + 'static,
    {
        let window = std::mem::take(&mut self.window);
        if self.len() >= FREED_IN_BACKGROUND_MIN {
            // If no thread can be started, they are freed here.
            let _ = std::thread::Builder::new().spawn(move || drop(window));
        }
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
