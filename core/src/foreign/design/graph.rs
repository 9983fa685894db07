//! How does a search expand the states of a plain model? The command line and `.quorate()` both do it here.
//!
//! The engine hands each thread a batch of up to 256 numbers. For some states at a time, the thread then
//!
//! 1. runs the model, and collects the successors,
//! 2. numbers them, and drops those that were known,
//! 3. evaluates the properties on the new ones, while they are still in the processor's cache,
//! 4. and drops the states that it has expanded.
//!
//! From then on, a finding or a path needs only numbers: the results of the properties and the [steps](StepLog) are kept.

use std::ops::{Deref, Range};
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};

use parking_lot::Mutex;

use super::declaration::DesignModel;
use super::machine::{Derived, Machine, Outcome};
use super::recent::RecentSuccessors;
use super::stage::Stage;
use super::step_log::StepLog;
use crate::foreign::states::{Candidates, INITIAL, Keep, Origin, States};
use crate::memory::guard::GrowthGuard;
use crate::store::{Chunks, Interner};
use crate::system::{BATCH_STATES, Batch, PropertySet, RecordedSteps, Word};
use crate::{cancel, parallel};

/// So many successors are numbered together. Their lookups overlap, and they all stay in the processor's cache.
pub(super) const CANDIDATES_MIN: usize = 32;
/// The limit on memory is polled after so many new states.
const STATES_PER_POLL: usize = 32;
/// The engine divides a level into thousands of states. A thread that gets none of them can take so many of a batch.
const SHARE_STATES: usize = 32;
/// While so many parents are expanded, as many of the next ones are on their way to the processor's cache.
const PREFETCHED_STATES: usize = 8;

/// A state that has just got its number.
pub(super) type NewStage<M> = (Word, Arc<Stage<<M as stateright::Model>::State>>);

/// The states of a model that are known so far, and what the search has learned about them.
pub(super) struct Graph<M: DesignModel> {
    states: States<Machine<M>>,
    /// By state: one more than the number of its findings in `finding_sets`, or 0 if they are not known.
    findings: Chunks<AtomicU16>,
    finding_sets: Interner<PropertySet>,
    pub(super) log: StepLog,
    /// So many candidates are enough to number them.
    candidates_min: usize,
    /// By thread. It is `None` while that thread uses it.
    workspaces: Chunks<Mutex<Option<Box<Workspace<M>>>>>,
}

impl<M: DesignModel> Deref for Graph<M> {
    type Target = States<Machine<M>>;

    fn deref(&self) -> &Self::Target {
        &self.states
    }
}

impl<M: DesignModel> Graph<M> {
    pub(super) fn new(machine: Machine<M>, candidates_min: usize) -> Self {
        let finding_sets = Interner::default();
        finding_sets.intern(PropertySet::EMPTY);
        Self {
            states: States::new(machine),
            findings: Chunks::default(),
            finding_sets,
            log: StepLog::default(),
            candidates_min,
            workspaces: Chunks::default(),
        }
    }

    /// The numbers of the initial states.
    pub(super) fn initial(&self) -> Vec<Word> {
        let stages = (0..).zip(&self.derivation.initial);
        let stages = stages.map(|(ix, stage)| (Derived::Step(ix).encode(), stage.clone()));
        self.number_all(INITIAL, stages, Keep::Always).numbers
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
        expand: impl Fn(Range<usize>, &mut Expansion<'_, M>) -> T + Sync,
    ) -> Vec<T> {
        let parents = &batch.words[0][..batch.state_count];
        let share_states = if parallel::thread_count() == 1 { parents.len().max(1) } else { SHARE_STATES };
        let shares = parallel::map((0..parents.len()).step_by(share_states), |start| {
            let slot = self.workspaces.cell(parallel::thread_ix());
            let mut workspace = slot.lock().take().unwrap_or_else(Workspace::new);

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

impl<M: DesignModel> RecordedSteps for Graph<M> {
    fn distances(&self, targets: &[Box<[Word]>]) -> Option<Vec<u32>> {
        self.log.distances(targets.iter().map(|target| target[0]), self.len())
    }
}

/// What a thread keeps from one batch to the next.
struct Workspace<M: DesignModel> {
    candidates: Candidates<Stage<M::State>>,
    recent: RecentSuccessors<Stage<M::State>>,
    growth: Growth,
}

impl<M: DesignModel> Workspace<M> {
    fn new() -> Box<Self> {
        let growth = Growth::default();
        Box::new(Self { candidates: Candidates::default(), recent: RecentSuccessors::default(), growth })
    }
}

/// Watches the memory that the new states of one thread take.
#[derive(Default)]
struct Growth {
    guard: GrowthGuard,
    unpolled_count: usize,
}

impl Growth {
    #[inline]
    fn add(&mut self, state_count: usize) {
        self.unpolled_count += state_count;
        if self.unpolled_count >= STATES_PER_POLL {
            self.unpolled_count = 0;
            self.guard.poll();
        }
    }
}

/// The work of one thread on some states of a batch.
pub(super) struct Expansion<'a, M: DesignModel> {
    graph: &'a Graph<M>,
    /// The numbers of the states of the batch.
    pub(super) parents: &'a [Word],
    pub(super) candidates: &'a mut Candidates<Stage<M::State>>,
    pub(super) recent: &'a mut RecentSuccessors<Stage<M::State>>,
    growth: &'a mut Growth,
    /// The parents whose successors are all among the candidates.
    expanded: Vec<Word>,
    /// The index of a parent, and the number of its successor.
    steps: Vec<(u8, Word)>,
    /// By candidate: the index of its parent.
    sources: Vec<u8>,
    cut_count: u64,
    /// By parent: whether it has a step that changes the state, even one that is cut.
    has_step: [bool; BATCH_STATES],
}

impl<'a, M: DesignModel> Expansion<'a, M> {
    fn new(graph: &'a Graph<M>, parents: &'a [Word], workspace: &'a mut Workspace<M>) -> Self {
        Self {
            graph,
            parents,
            candidates: &mut workspace.candidates,
            recent: &mut workspace.recent,
            growth: &mut workspace.growth,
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
        self.candidates.new.clear();
        self.recent.drop_states();
        (self.steps, self.cut_count)
    }

    /// The stage of a parent. Parents should be asked for in their order.
    #[inline]
    pub(super) fn parent(&self, state_ix: usize) -> Arc<Stage<M::State>> {
        // They have waited for a whole level, so none is in the processor's cache.
        if state_ix.is_multiple_of(PREFETCHED_STATES) {
            let later = self.parents.get(state_ix + PREFETCHED_STATES..).unwrap_or_default();
            self.graph.prefetch_states(&later[..later.len().min(PREFETCHED_STATES)]);
        }
        self.graph.get(self.parents[state_ix])
    }

    /// Takes an outcome of a parent. One that changes nothing is recognised by its number, and is no step.
    #[inline(always)]
    pub(super) fn offer<T>(&mut self, state_ix: usize, outcome: Outcome<M::State, T>) {
        let Some(next) = outcome.next else { return self.cut(state_ix) };
        let origin = Origin { from: self.parents[state_ix], step: Derived::Step(outcome.action_ix).encode() };
        self.candidates.push(origin, next);
        self.sources.push(state_ix as u8);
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
        self.expanded.push(self.parents[state_ix]);
        self.sources.len().max(self.expanded.len()) >= self.graph.candidates_min
    }

    /// Numbers the candidates, and drops their parents.
    pub(super) fn number(&mut self) {
        cancel::point();
        self.number_candidates();
        for (&state_ix, &to) in self.sources.iter().zip(&self.candidates.numbers) {
            if to != self.parents[usize::from(state_ix)] {
                self.steps.push((state_ix, to));
                self.has_step[usize::from(state_ix)] = true;
            }
        }
        self.sources.clear();

        self.graph.release(&self.expanded);
        self.expanded.clear();
    }

    /// Numbers the candidates, without adding any step.
    #[inline]
    pub(super) fn number_candidates(&mut self) {
        self.graph.number(self.candidates, Keep::UntilExpanded);
        if Machine::<M>::MAY_HAVE_LARGE_STATES {
            self.growth.add(self.candidates.new.len());
        }
    }
}
