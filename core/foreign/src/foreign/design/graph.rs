//! How does a search expand the states of a plain model? The command line and `.quorate()` both do it here.
//!
//! The engine hands each thread a batch of up to 256 numbers. For some states at a time, the thread then
//!
//! 1. runs the model, and [drops the successors](super::actions) that are known,
//! 2. numbers the others,
//! 3. evaluates the properties on the new ones, while they are still in the processor's cache,
//! 4. and drops the states that it has expanded.
//!
//! From then on, a finding or a path needs only numbers: the results of the properties and the [steps](StepLog) are kept.

use std::ops::{Deref, Range};
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};

use parking_lot::Mutex;
use quorate_system::cancel;
use quorate_system::memory::guard::GrowthGuard;
use quorate_system::parallel;
use quorate_system::store::{Chunks, Interner};
use quorate_system::system::{BATCH_STATES, Batch, PropertySet, RecordedSteps, Word};

use super::actions::Actions;
use super::derived::Derived;
use super::machine::{Machine, Outcome};
use super::recent::RecentSuccessors;
use super::step_log::StepLog;
use crate::foreign::fingerprint::Encoder;
use crate::foreign::stage::Stage;
use crate::foreign::states::{Candidates, Derivation, INITIAL, Keep, Key, NewStage, Origin, States};

/// So many successors are numbered together, with one lock.
pub(super) const CANDIDATES_MIN: usize = 32;
/// The same for states with heap memory. The allocator can then reuse the memory of their parents sooner.
pub(super) const HEAP_CANDIDATES_MIN: usize = 12;
/// The same with several threads. They pass the lock less often, and fewer lines of the cache have numbers of two threads.
const SHARED_CANDIDATES_MIN: usize = 96;
/// The limits on time and memory are polled after so many candidates.
const CANDIDATES_PER_POLL: usize = 32;
/// The engine divides a level into thousands of states. A thread that gets none of them can take at least so many of a batch.
const SHARE_STATES_MIN: usize = 32;
/// While so many parents are expanded, as many of the next ones are on their way to the processor's cache.
const FETCHED_STATES: usize = 8;

/// The states of a model that are known so far, and what the search has learned about them.
pub(super) struct Graph {
    pub(super) machine: Arc<Machine>,
    states: States,
    /// By state: one more than the number of its findings in `finding_sets`, or 0 if they are not known.
    findings: Chunks<AtomicU16>,
    finding_sets: Interner<PropertySet>,
    pub(super) log: StepLog,
    /// With one thread, so many candidates are enough to number them.
    candidates_min: usize,
    /// By thread. It is `None` while that thread uses it.
    workspaces: Chunks<Mutex<Option<Box<Workspace>>>>,
}

impl Deref for Graph {
    type Target = States;

    fn deref(&self) -> &Self::Target {
        &self.states
    }
}

impl Graph {
    pub(super) fn new(machine: Machine, candidates_min: usize) -> Self {
        let finding_sets = Interner::default();
        finding_sets.intern(PropertySet::EMPTY);
        let machine = Arc::new(machine);
        Self {
            states: States::new(machine.clone()),
            machine,
            findings: Chunks::default(),
            finding_sets,
            log: StepLog::default(),
            candidates_min,
            workspaces: Chunks::default(),
        }
    }

    /// The numbers of the initial states.
    pub(super) fn initial(&self) -> Vec<Word> {
        let stages = (0..).zip(&self.machine.initial);
        let stages = stages.map(|(ix, stage)| (Derived::Step(ix).encode(), Arc::clone(stage)));
        self.number_all(INITIAL, stages.collect(), Keep::Always).numbers
    }

    /// Keeps the properties that find something in a state. A model with very many different results evaluates some again.
    #[inline]
    pub(super) fn keep_findings(&self, number: Word, findings: PropertySet) {
        let set_ix = if findings.is_empty() { 0 } else { self.finding_sets.intern(findings) };
        self.findings.cell(number as usize).store(u16::try_from(set_ix + 1).unwrap_or(0), Ordering::Release);
    }

    #[inline]
    pub(super) fn kept_findings(&self, number: Word) -> Option<PropertySet> {
        match self.findings.get(number as usize)?.load(Ordering::Acquire).checked_sub(1)? {
            0 => Some(PropertySet::EMPTY),
            set_ix => Some(*self.finding_sets.get(set_ix.into())),
        }
    }

    /// Adds the steps of a batch. `expand` gets the indices of some of its states, and returns what else it has learned.
    pub(super) fn expand_batch<T: Send>(
        &self,
        batch: &mut Batch,
        expand: impl Fn(Range<usize>, &mut Expansion<'_>) -> T + Sync,
    ) -> Vec<T> {
        let parents = &batch.words[0][..batch.state_count];
        let share_states = parents.len().div_ceil(parallel::thread_count()).max(SHARE_STATES_MIN);
        let shares = parallel::map((0..parents.len()).step_by(share_states), |start| {
            let slot = self.workspaces.cell(parallel::thread_ix());
            let mut workspace = slot.lock().take().unwrap_or_default();

            let mut expansion = Expansion::new(self, parents, &mut workspace);
            let result = expand(start..parents.len().min(start + share_states), &mut expansion);
            let (steps, cut_count) = expansion.end();
            *slot.lock() = Some(workspace);

            self.log.add(steps.iter().map(|&(state_ix, to)| [parents[usize::from(state_ix)], to]));
            (result, steps, cut_count)
        });

        let mut results = Vec::new();
        for (result, steps, cut_count) in shares {
            batch.add_choices(&steps, cut_count);
            results.push(result);
        }
        results
    }

    /// See [`States::free_in_background`].
    pub(super) fn free_in_background(&mut self) {
        self.states.free_in_background();
    }

    pub(super) fn table_bytes(&self) -> usize {
        self.states.bytes() + self.findings.bytes() + self.log.bytes()
    }
}

impl RecordedSteps for Graph {
    fn distances(&self, targets: &[Box<[Word]>]) -> Option<Vec<u32>> {
        self.log.distances(targets.iter().map(|target| target[0]), self.len())
    }
}

/// What a thread keeps from one batch to the next.
#[derive(Default)]
struct Workspace {
    encoder: Encoder,
    recent: RecentSuccessors,
    limits: Limits,
}

/// Polls the limits for one thread.
#[derive(Default)]
struct Limits {
    guard: GrowthGuard,
    /// After so many more candidates it polls again.
    candidates_left: usize,
}

impl Limits {
    /// Counts candidates, and cancels the work if it is time to poll and a limit is reached.
    #[inline]
    fn count(&mut self, candidate_count: usize) {
        self.candidates_left = self.candidates_left.saturating_sub(candidate_count);
        if self.candidates_left == 0 {
            self.poll();
        }
    }

    fn poll(&mut self) {
        cancel::point();
        self.guard.poll();
        self.candidates_left = if self.guard.has_seen_excess() { 0 } else { CANDIDATES_PER_POLL };
    }
}

/// The work of one thread on some states of a batch.
pub(super) struct Expansion<'a> {
    graph: &'a Graph,
    /// The numbers of the states of the batch.
    pub(super) parents: &'a [Word],
    actions: Box<dyn Actions<'a> + 'a>,
    pub(super) candidates: Candidates<'a>,
    /// So many of them are enough to number them.
    candidates_min: usize,
    encoder: &'a mut Encoder,
    pub(super) recent: &'a mut RecentSuccessors,
    limits: &'a mut Limits,
    /// How many of the candidates `limits` has counted.
    counted_count: usize,
    /// The next parents in reverse order, each if it is in memory.
    fetched: Vec<Option<Arc<Stage>>>,
    /// The parents whose successors are all among the candidates.
    expanded: Vec<Word>,
    /// The index of a parent, and the number of its successor.
    steps: Vec<(u8, Word)>,
    /// By candidate, including those that wait in `actions`: the index of its parent.
    sources: Vec<u8>,
    cut_count: u64,
    /// By parent: whether it has a step that changes the state, even one that is cut.
    has_step: [bool; BATCH_STATES],
}

impl<'a> Expansion<'a> {
    fn new(graph: &'a Graph, parents: &'a [Word], workspace: &'a mut Workspace) -> Self {
        Self {
            graph,
            parents,
            actions: graph.machine.code.actions(),
            candidates: Candidates::new(graph),
            candidates_min: if parallel::thread_count() > 1 { SHARED_CANDIDATES_MIN } else { graph.candidates_min },
            encoder: &mut workspace.encoder,
            recent: &mut workspace.recent,
            limits: &mut workspace.limits,
            counted_count: 0,
            fetched: Vec::with_capacity(FETCHED_STATES),
            expanded: Vec::with_capacity(CANDIDATES_MIN),
            steps: Vec::with_capacity(4 * parents.len()),
            sources: Vec::with_capacity(2 * CANDIDATES_MIN),
            cut_count: 0,
            has_step: [false; BATCH_STATES],
        }
    }

    /// Drops the states that the workspace still has. Returns the steps, and how many others were cut.
    fn end(self) -> (Vec<(u8, Word)>, u64) {
        debug_assert!(self.sources.is_empty(), "the last candidates are numbered");
        self.recent.drop_states();
        (self.steps, self.cut_count)
    }

    /// The stage of a parent. Each must be asked for once, in their order.
    #[inline]
    pub(super) fn parent(&mut self, state_ix: usize) -> Arc<Stage> {
        if self.fetched.is_empty() {
            self.fetch_parents(state_ix);
        }
        self.fetched.pop().flatten().unwrap_or_else(|| self.graph.get(self.parents[state_ix]))
    }

    /// Fetches the next parents. They have waited for a whole level, so none is in the processor's cache. The misses of
    /// several overlap.
    fn fetch_parents(&mut self, first_ix: usize) {
        let mut groups = self.parents[first_ix..].chunks(FETCHED_STATES);
        self.graph.fetch(groups.next().unwrap_or_default(), &mut self.fetched);
        self.graph.prefetch_states(groups.next().unwrap_or_default());
        self.graph.machine.code.prefetch(&self.fetched);
        self.fetched.reverse();
    }

    /// Makes the successors of a parent candidates, if they are within the boundary. Returns its other outcomes.
    ///
    /// A successor that equals its parent is recognised by its number, and is no step.
    pub(super) fn offer_successors(&mut self, state_ix: usize, stage: &Stage) -> Vec<Outcome<()>> {
        let from = self.parents[state_ix];
        let others = self.graph.machine.offer_successors(stage, from, &mut *self.actions, &mut self.candidates);
        self.sources.resize(self.candidates.numbers.len() + self.actions.waiting_count(), state_ix as u8);
        others
    }

    /// Takes any outcome of a parent. Returns the index of its candidate, unless it is cut.
    pub(super) fn offer<T>(&mut self, state_ix: usize, outcome: Outcome<T>) -> Option<usize> {
        let Some(next) = outcome.next else {
            self.cut(state_ix);
            return None;
        };

        self.actions.flush(&mut self.candidates);
        let origin = Origin { from: self.parents[state_ix], step: Derived::Step(outcome.action_ix).encode() };
        let key = self.key(&next);
        self.candidates.push(origin, key, next);
        self.sources.push(state_ix as u8);
        Some(self.sources.len() - 1)
    }

    pub(super) fn key(&mut self, stage: &Stage) -> Key {
        self.graph.machine.key(stage, self.encoder)
    }

    /// Adds a step that leaves the boundary.
    pub(super) fn cut(&mut self, state_ix: usize) {
        self.cut_count += 1;
        self.has_step[state_ix] = true;
    }

    /// Adds a step to a state that has its number.
    #[inline]
    pub(super) fn add_step(&mut self, state_ix: usize, to: Word) {
        self.steps.push((state_ix as u8, to));
        self.has_step[state_ix] = true;
    }

    pub(super) fn has_step(&self, state_ix: usize) -> bool {
        self.has_step[state_ix]
    }

    /// Notes that a parent has no further outcomes. Returns whether it is time to [number](Self::number) the candidates.
    #[inline]
    pub(super) fn finish(&mut self, state_ix: usize) -> bool {
        // A parent without successors takes time too.
        self.limits.count((self.sources.len() - self.counted_count).max(1));
        self.counted_count = self.sources.len();

        self.expanded.push(self.parents[state_ix]);
        self.sources.len().max(self.expanded.len()) >= self.candidates_min
    }

    /// Numbers the candidates, shows them to `look`, and drops their parents.
    pub(super) fn number(&mut self, look: impl FnOnce(&Candidates<'_>)) {
        self.actions.flush(&mut self.candidates);
        self.candidates.number(Keep::UntilExpanded);
        for (&state_ix, &to) in self.sources.iter().zip(&self.candidates.numbers) {
            if to != self.parents[usize::from(state_ix)] {
                self.steps.push((state_ix, to));
                self.has_step[usize::from(state_ix)] = true;
            }
        }
        self.sources.clear();
        self.counted_count = 0;

        self.graph.release(&self.expanded);
        self.expanded.clear();
        look(&self.candidates);
        self.candidates.clear();
    }

    /// Numbers a single stage, and shows it to `look` if it is new. There must be no candidates. It adds no step.
    pub(super) fn number_alone(&mut self, origin: Origin, stage: Arc<Stage>, look: impl FnOnce(&[NewStage])) -> Word {
        debug_assert!(self.sources.is_empty(), "there are no candidates");
        let key = self.key(&stage);
        self.candidates.push(origin, key, stage);
        self.candidates.number(Keep::UntilExpanded);
        self.limits.count(1);

        let number = self.candidates.numbers[0];
        if !self.candidates.new.is_empty() {
            look(&self.candidates.new);
        }
        self.candidates.clear();
        number
    }
}
