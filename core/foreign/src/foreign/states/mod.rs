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
//! Each thread looks its [`Candidates`] up without waiting for the others. It takes a lock only to number those that are
//! new. So the numbers depend on the threads, and nothing else may depend on the numbers.
//!
//! | file | contains |
//! |---|---|
//! | `candidates` | the stages that one thread is about to number |
//! | `index` | the numbers by hash |
//! | `records` | what stays of every state |
//! | `window` | the states in memory |
//! | `returns` | the thread that frees a state |
//! | `contended` | values that all threads write |
//! | `saved` | the states in a checkpoint |

mod candidates;
mod contended;
mod index;
mod records;
mod returns;
pub(super) mod saved;
#[cfg(test)]
mod tests;
mod window;

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::RwLock;
use quorate_system::refusal::Refusal;
use quorate_system::system::Word;
use smallvec::SmallVec;

pub(super) use self::candidates::{Candidates, Guess};
use self::contended::Contended;
use self::index::{Index, Tag};
use self::records::Records;
pub(super) use self::records::{INITIAL, Origin};
pub(super) use self::window::Keep;
use self::window::Window;
use super::fingerprint::Encoder;
use super::stage::Stage;

/// The cache grows unless there are at least this many lookups for each state that is rebuilt to be compared.
const LOOKUPS_PER_REBUILD: usize = 128;
/// It also grows once callers have had every state rebuilt so many times. A single pass over the states needs no cache.
const FREE_REBUILDS: usize = 2;
/// By so many states for each further one that is rebuilt.
const GROWTH_PER_REBUILD: usize = 2;
/// Fewer states are not worth a thread to free them.
const FREED_IN_BACKGROUND_MIN: usize = 1 << 14;

/// A stage that has just got its number.
pub(super) type NewStage = (Word, Arc<Stage>);

/// Identifies stages, and computes one again from its origin.
pub(super) trait Derivation: Send + Sync {
    /// The key of a stage. The `encoder` is only a buffer.
    fn key(&self, stage: &Stage, encoder: &mut Encoder) -> Key;

    /// The successor of `before`, or else the initial stage, that `fits`.
    ///
    /// That is usually the one of `step`. But a model may list its actions in the order of a hash set, which differs
    /// between equal states, so the others must be tried too.
    fn derive(&self, before: Option<&Arc<Stage>>, step: u32, fits: &dyn Fn(&Stage) -> bool) -> Option<Arc<Stage>>;
}

/// What the store knows a state by. Its record has the hash, and the index has the tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Key {
    pub(super) hash: u64,
    tag: Tag,
    /// Whether these are 96 bits of a fingerprint. If not, `==` must confirm a match.
    pub(super) is_fingerprint: bool,
}

impl Key {
    #[inline(always)]
    pub(super) fn of_fingerprint(fingerprint: u128) -> Self {
        Self { hash: fingerprint as u64, tag: Tag((fingerprint >> u64::BITS) as u32), is_fingerprint: true }
    }

    /// The key of a stage with this [hash](Stage::long_hash).
    #[inline(always)]
    pub(super) fn of_hash(hash: u64) -> Self {
        Self { hash, tag: Tag((hash ^ hash >> u32::BITS) as u32), is_fingerprint: false }
    }
}

/// The numbered states of a model. All threads share them.
pub(super) struct States {
    derivation: Arc<dyn Derivation>,
    /// The thread with the upgradable lock may add states.
    index: Contended<RwLock<Arc<Index>>>,
    records: Records,
    window: Window,
    lookup_count: Contended<AtomicUsize>,
    /// The states that were rebuilt for `==`, with their ancestors.
    compared_count: AtomicUsize,
    /// The same for those that were asked for by number.
    fetched_count: AtomicUsize,
    alike_count_max: AtomicUsize,
}

impl States {
    pub(super) fn new(derivation: Arc<dyn Derivation>) -> Self {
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

    /// For how long a new state stays, if so many others have its hash. It notes that count.
    #[inline]
    fn keep_among(&self, alike_count: usize, wanted: Keep) -> Keep {
        if alike_count == 0 {
            return wanted;
        }
        self.alike_count_max.fetch_max(alike_count + 1, Ordering::Relaxed);
        Keep::Always
    }

    /// Gives a stage the next number. The caller has the upgradable lock.
    #[inline]
    fn add(&self, index: &Index, key: Key, origin: Origin, stage: &Arc<Stage>, keep: Keep) -> Word {
        self.records.add(key.hash, origin, |number| {
            self.window.add(number, stage, keep);
            index.insert(key.tag, number);
        })
    }

    /// The number of a state, if that is `among` these. It counts the other such states with its hash.
    #[inline(always)]
    fn find(
        &self,
        index: &Index,
        key: Key,
        state: &Stage,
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
    fn confirm(&self, number: Word, state: &Stage) -> bool {
        self.window.with(number, |known| **known == *state) == Some(true) || self.confirm_slowly(number, state)
    }

    /// The same if that state is dropped, or differs.
    #[inline(never)]
    fn confirm_slowly(&self, number: Word, state: &Stage) -> bool {
        let budget = self.lookup_count.load(Ordering::Relaxed) / LOOKUPS_PER_REBUILD;
        let known = self.in_memory(number).unwrap_or_else(|| self.rebuild(number, &self.compared_count, budget));
        let is_equal = *known == *state;
        if !is_equal {
            self.window.add(number, &known, Keep::Always);
        }
        is_equal
    }

    /// Prepares the processor's cache for [getting](Self::get) these states.
    pub(super) fn prefetch_states(&self, numbers: &[Word]) {
        self.window.prefetch(numbers);
    }

    /// Appends each of these states, if it is in memory.
    pub(super) fn fetch(&self, numbers: &[Word], stages: &mut Vec<Option<Arc<Stage>>>) {
        self.window.fetch(numbers, stages);
    }

    /// Any state. It raises a [`Refusal`] if the state was dropped, and the model no longer gives it.
    #[inline]
    pub(super) fn get(&self, number: Word) -> Arc<Stage> {
        self.in_memory(number).unwrap_or_else(|| self.rebuild(number, &self.fetched_count, FREE_REBUILDS * self.len()))
    }

    #[inline]
    fn in_memory(&self, number: Word) -> Option<Arc<Stage>> {
        self.window.with(number, Arc::clone)
    }

    /// Computes a state from its nearest ancestor in memory. The cache grows if `count` then exceeds the `budget`.
    fn rebuild(&self, number: Word, count: &AtomicUsize, budget: usize) -> Arc<Stage> {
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
            before = Some(self.rebuild_from(before.as_ref(), at));
        }
        self.rebuild_from(before.as_ref(), number)
    }

    fn rebuild_from(&self, before: Option<&Arc<Stage>>, number: Word) -> Arc<Stage> {
        // No sibling has the same hash, or the state would have been kept.
        let fits = |state: &Stage| self.derivation.key(state, &mut Encoder::default()).hash == self.hash(number);
        let state = self.derivation.derive(before, self.origin(number).step, &fits);
        let state = state.unwrap_or_else(|| Refusal::of_two_results().raise());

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
    pub(super) fn free_in_background(&mut self) {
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
