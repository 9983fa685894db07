//! The numbered states of a finished search. Edges are recomputed on demand.
//!
//! Edges are cheap to compute and far outnumber the states, so they are not stored. States are numbered in discovery
//! order, so each level is contiguous.
//!
//! For example, levels of 1, 3 and 2 states have the numbers `0..1`, `1..4` and `4..6`. To find the edges of state 2,
//! the graph unpacks its *key* into words, asks the system for the successors, packs each into a key, and looks that up
//! in a hash table. A key is a fixed number of 64-bit *limbs*.
//!
//! Under symmetry the system is a *quotient*: the graph has one representative of each class of states, and a state
//! must be replaced by that before it is looked up.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use quorate_system::system::{Explain, Fairness, Obligations, StepKind, Successor, Successors, TimerFairness, Word};

use super::super::level::Level;
use super::super::packing::Packing;
use super::index::{StateIndex, hash};
use super::watch::Watch;
use crate::engine::StopReason;

/// The index of a state.
pub(super) type StateIx = u32;

/// Every reachable state of a system.
pub(in super::super) struct Graph<'a> {
    pub(super) system: &'a dyn Explain,
    /// The timers of `system`, so that no state needs a call of its accessor.
    pub(super) timers: &'a dyn TimerFairness,
    packing: Packing,
    word_count: usize,
    /// Limb after limb, state after state, level after level.
    keys: Vec<u64>,
    /// By distance from the start.
    pub(super) levels: Vec<Range<StateIx>>,
    index: StateIndex,
    /// The states before this one have all their successors in the graph.
    expanded: StateIx,
    has_starved_run: AtomicBool,
}

/// The number of a state that the graph lacks.
const NO_STATE: StateIx = StateIx::MAX;

/// Bytes for each state: its property marks, and whether it remains in the region.
const MARK_BYTES: usize = 2;

/// Buffers for computing edges.
#[derive(Debug, Default)]
pub(super) struct Scratch {
    pub(super) words: Vec<Word>,
    /// The words of a successor, under symmetry.
    after: Vec<Word>,
    pub(super) successors: Successors,
    /// By index of the successor: which state it is.
    pub(super) targets: Vec<StateIx>,
    pub(super) obligations: Obligations,
    /// The keys of the successors, one after the other, and the hash of each.
    keys: Vec<u64>,
    hashes: Vec<u64>,
}

impl<'a> Graph<'a> {
    /// An upper bound on the bytes needed to build and mark the graph, including `levels`. It is computed first, so
    /// that a graph that does not fit is never started.
    pub(in super::super) fn bytes_for(levels: &[Arc<Level>], packing: &Packing) -> usize {
        let state_count: usize = levels.iter().map(|level| level.state_count()).sum();
        let level_bytes: usize = levels.iter().map(|level| level.bytes()).sum();
        let largest_level_bytes = levels.iter().map(|level| level.bytes()).max().unwrap_or(0);
        let key_bytes = state_count * packing.limb_count * size_of::<u64>();

        // Levels become keys one by one, so only one of them exists in both forms at a time.
        let state_bytes = key_bytes.max(level_bytes) + largest_level_bytes;
        state_bytes + StateIndex::bytes_for(state_count) + state_count * MARK_BYTES
    }

    /// The same states with the steps of another system that has them.
    pub(in super::super) fn with_system<'b>(self, system: &'b dyn Explain) -> Graph<'b> {
        let Self { system: _, timers: _, packing, word_count, keys, levels, index, expanded, has_starved_run } = self;
        let timers = system.internals().timers;
        Graph { system, timers, packing, word_count, keys, levels, index, expanded, has_starved_run }
    }

    /// The graph of an unfinished search. Any step out of its last level may lead anywhere, so each of its violations
    /// is one of the whole graph.
    pub(in super::super) fn with_open_end(self) -> Self {
        Self { expanded: self.levels.last().map_or(0, |level| level.start), ..self }
    }

    /// Notes a run that misses a goal, and is unfair only to a deadline that the spent budget forbids.
    pub(super) fn note_starved_run(&self) {
        self.has_starved_run.store(true, Ordering::Relaxed);
    }

    /// Whether a starved run was [noted](Self::note_starved_run) since the last call.
    pub(in super::super) fn take_starved_run(&self) -> bool {
        self.has_starved_run.swap(false, Ordering::Relaxed)
    }

    /// The steps of a state. At an open end there are none, and a step of each kind counts as leaving the graph. So
    /// such a state is no trap, and a run may stop there only if it may stop anywhere.
    fn successors(&self, state: StateIx, words: &[Word], out: &mut Successors) {
        if state < self.expanded {
            return self.system.successors(words, out);
        }
        out.clear();
        StepKind::BASIC.into_iter().for_each(|kind| out.rule_out(kind));
    }

    /// The graph of all states in `levels`, for which `packing` has room; each level is freed as soon as it is copied.
    ///
    /// # Errors
    /// If the time is over, or there are too many states to number.
    pub(in super::super) fn new(
        system: &'a dyn Explain,
        levels: Vec<Arc<Level>>,
        packing: &Packing,
        watch: &Watch<'_>,
    ) -> Result<Self, StopReason> {
        let state_count: usize = levels.iter().map(|level| level.state_count()).sum();
        let index = StateIndex::new(state_count).ok_or(StopReason::Memory)?;

        let mut graph = Self {
            system,
            timers: system.internals().timers,
            packing: packing.compacted(),
            word_count: system.word_count(),
            keys: Vec::with_capacity(state_count * packing.limb_count),
            levels: Vec::with_capacity(levels.len()),
            index,
            expanded: StateIx::MAX,
            has_starved_run: AtomicBool::new(false),
        };

        for level in levels {
            let start = graph.state_count();
            for chunk in level.chunks() {
                watch.check_time()?;
                let first = graph.state_count();
                let mut hashes = Vec::new();
                chunk.for_each(false, &mut |words| hashes.push(graph.push(words)));
                graph.index.extend(first, &hashes);
            }
            graph.levels.push(start..graph.state_count());
        }
        Ok(graph)
    }

    /// Gives a new state the next number, which is the position of its key. Returns the hash of that.
    fn push(&mut self, words: &[Word]) -> u64 {
        let start = self.keys.len();
        self.keys.resize(start + self.packing.limb_count, 0);
        let fits = self.packing.pack(words, &mut self.keys[start..]);
        debug_assert!(fits, "the packing has room for every state of the search");

        hash(&self.keys[start..])
    }

    /// The state with this key, and this hash of it.
    #[inline]
    fn find(&self, key: &[u64], hash: u64) -> StateIx {
        self.index.find(hash, |state| self.has_key(state, key)).unwrap_or(NO_STATE)
    }

    /// Compares limb by limb, because keys are too short for a call of `memcmp`.
    #[inline]
    fn has_key(&self, state: StateIx, key: &[u64]) -> bool {
        self.key(state).iter().zip(key).all(|(one, other)| one == other)
    }

    fn key(&self, state: StateIx) -> &[u64] {
        let width = self.packing.limb_count;
        &self.keys[state as usize * width..][..width]
    }

    pub(super) fn state_count(&self) -> StateIx {
        (self.keys.len() / self.packing.limb_count) as StateIx
    }

    /// The words of a state.
    pub(super) fn words(&self, state: StateIx) -> Box<[Word]> {
        let mut words = vec![0; self.word_count].into_boxed_slice();
        self.packing.unpack(self.key(state), &mut words);
        words
    }

    /// The states in which the system may start, in its order.
    pub(super) fn initial(&self) -> Vec<StateIx> {
        self.system.initial().into_iter().map(|mut words| self.number_of(&mut words)).collect()
    }

    /// The number of a state of the graph. `words` become those of its representative.
    fn number_of(&self, words: &mut [Word]) -> StateIx {
        self.system.internals().merging.represent(words);
        let mut key = vec![0; self.packing.limb_count];
        self.packing.pack(words, &mut key);
        self.find(&key, hash(&key))
    }

    /// Puts the words of a state into `scratch`.
    pub(super) fn load(&self, state: StateIx, scratch: &mut Scratch) {
        scratch.words.resize(self.word_count, 0);
        self.packing.unpack(self.key(state), &mut scratch.words);
    }

    /// Puts the words, the successors and their numbers into `scratch`.
    pub(super) fn expand(&self, state: StateIx, scratch: &mut Scratch) {
        self.load(state, scratch);
        let Scratch { words, after, successors, targets, keys, hashes, .. } = scratch;
        self.successors(state, words, successors);

        targets.clear();
        keys.clear();
        hashes.clear();
        let is_quotient = self.system.internals().merging.is_quotient();
        for successor in successors.iter() {
            let start = keys.len();
            self.push_key((state, words), successor, is_quotient.then_some(&mut *after), keys);
            hashes.push(hash(&keys[start..]));
        }

        self.index.prefetch(hashes);
        for (key, hash) in keys.chunks_exact(self.packing.limb_count).zip(hashes.iter()) {
            targets.push(self.find(key, *hash));
        }
        debug_assert!(!targets.contains(&NO_STATE), "every successor of a finished exploration was found");
    }

    /// Whether a [way on](Successors::ways_on), a step that a run can count on, leads from a state to one that
    /// `is_goal`. It looks up no step after the first such one. Puts the words and all successors into `scratch`.
    pub(super) fn has_step_to(&self, state: StateIx, scratch: &mut Scratch, is_goal: impl Fn(StateIx) -> bool) -> bool {
        self.load(state, scratch);
        let Scratch { words, after, successors, keys, .. } = scratch;
        self.successors(state, words, successors);

        successors.ways_on().any(|(_, successor)| {
            keys.clear();
            self.push_key(
                (state, words),
                successor,
                self.system.internals().merging.is_quotient().then_some(&mut *after),
                keys,
            );
            is_goal(self.find(keys, hash(keys)))
        })
    }

    /// Appends the key of a successor. Under symmetry, `after` is a buffer for its words.
    #[inline]
    fn push_key(
        &self,
        (state, words): (StateIx, &[Word]),
        successor: Successor<'_>,
        after: Option<&mut Vec<Word>>,
        keys: &mut Vec<u64>,
    ) {
        let start = keys.len();
        if let Some(after) = after {
            // The representative can differ in any word, so it is packed whole.
            words.clone_into(after);
            successor.apply(after);
            self.system.internals().merging.represent(after);
            keys.resize(start + self.packing.limb_count, 0);
            self.packing.pack(after, &mut keys[start..]);
        } else {
            // A step edits few words, and each at most once, so the state's own key is patched.
            keys.extend_from_slice(self.key(state));
            for &(position, word) in successor.edits {
                self.packing.replace(&mut keys[start..], position as usize, words[position as usize], word);
            }
        }
    }

    /// Puts the words, the successors and the obligations of a state into `scratch`.
    pub(super) fn load_obligations(&self, state: StateIx, fairness: Fairness, scratch: &mut Scratch) {
        self.load(state, scratch);
        self.successors(state, &scratch.words, &mut scratch.successors);
        scratch.obligations.load(self.system, self.timers, &scratch.words, &scratch.successors, fairness);
    }

    /// Puts the words, the successors, their numbers and the obligations of a state into `scratch`.
    pub(super) fn expand_under(&self, state: StateIx, fairness: Fairness, scratch: &mut Scratch) {
        self.expand(state, scratch);
        scratch.obligations.load(self.system, self.timers, &scratch.words, &scratch.successors, fairness);
    }
}
