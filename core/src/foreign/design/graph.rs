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

use super::declaration::DesignModel;
use super::machine::{Derived, Machine, Outcome};
use super::stage::Stage;
use super::step_log::StepLog;
use crate::foreign::states::{Candidates, INITIAL, Keep, Origin, States};
use crate::store::{Interner, Pages};
use crate::system::{Batch, PropertySet, RecordedSteps, Word};
use crate::{cancel, parallel};

/// So many successors are numbered together. Their lookups overlap, and they all stay in the processor's cache.
const CANDIDATES_MIN: usize = 32;
/// The engine divides a level into thousands of states. A thread that gets none of them can take so many of a batch.
const SHARE_STATES: usize = 32;

/// A state that has just got its number.
pub(super) type NewStage<M> = (Word, Arc<Stage<<M as stateright::Model>::State>>);

/// The states of a model that are known so far, and what the search has learned about them.
pub(super) struct Graph<M: DesignModel> {
    states: States<Machine<M>>,
    /// By state: one more than the number of its findings in `finding_sets`, or 0 if they are not known.
    findings: Pages<AtomicU16>,
    finding_sets: Interner<PropertySet>,
    pub(super) log: StepLog,
}

impl<M: DesignModel> Deref for Graph<M> {
    type Target = States<Machine<M>>;

    fn deref(&self) -> &Self::Target {
        &self.states
    }
}

impl<M: DesignModel> Graph<M> {
    pub(super) fn new(machine: Machine<M>) -> Self {
        let finding_sets = Interner::default();
        finding_sets.intern(PropertySet::EMPTY);
        Self { states: States::new(machine), findings: Pages::default(), finding_sets, log: StepLog::default() }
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
            let mut expansion = Expansion::new(self, parents);
            let result = expand(start..parents.len().min(start + share_states), &mut expansion);
            debug_assert!(expansion.sources.is_empty(), "the last candidates are numbered");

            let steps = expansion.steps.iter().map(|&(state_ix, to)| [parents[usize::from(state_ix)], to]);
            self.log.add(&Vec::from_iter(steps));
            (result, expansion.steps, expansion.cut_count)
        });

        let mut results = Vec::new();
        for (result, steps, cut_count) in shares {
            batch.add_choices(&steps, cut_count);
            results.push(result);
        }
        results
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

/// The work of one thread on some states of a batch.
pub(super) struct Expansion<'a, M: DesignModel> {
    graph: &'a Graph<M>,
    /// The numbers of the states of the batch.
    pub(super) parents: &'a [Word],
    pub(super) candidates: Candidates<Stage<M::State>>,
    /// By candidate: the index of its parent.
    sources: Vec<u8>,
    /// The parents whose successors are all among the candidates.
    expanded: Vec<Word>,
    /// The index of a parent, and the number of its successor.
    steps: Vec<(u8, Word)>,
    cut_count: u64,
    /// By parent: whether it has a step that changes the state, even one that is cut.
    has_step: Vec<bool>,
}

impl<'a, M: DesignModel> Expansion<'a, M> {
    fn new(graph: &'a Graph<M>, parents: &'a [Word]) -> Self {
        Self {
            graph,
            parents,
            candidates: Candidates::default(),
            sources: Vec::new(),
            expanded: Vec::new(),
            steps: Vec::new(),
            cut_count: 0,
            has_step: vec![false; parents.len()],
        }
    }

    /// Takes an outcome of a parent. One that changes nothing is recognised by its number, and is no step.
    #[inline(always)]
    pub(super) fn offer<T>(&mut self, state_ix: usize, outcome: Outcome<M::State, T>) {
        let Some(next) = outcome.next else { return self.cut(state_ix) };
        let origin = Origin { from: self.parents[state_ix], step: Derived::Step(outcome.action_ix).encode() };
        self.graph.offer(&mut self.candidates, origin, next);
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

        // An unmodified model often runs with glibc, which is slow if many states are allocated before one is freed.
        let is_unmodified_on_heap = std::mem::needs_drop::<M::State>() && self.graph.derivation.fingerprint.is_none();
        is_unmodified_on_heap || self.sources.len().max(self.expanded.len()) >= CANDIDATES_MIN
    }

    /// Numbers the candidates, and drops their parents.
    pub(super) fn number(&mut self) {
        cancel::point();
        self.graph.number(&mut self.candidates, Keep::UntilExpanded);
        for candidate_ix in 0..self.sources.len() {
            let state_ix = usize::from(self.sources[candidate_ix]);
            let to = self.candidates.numbers[candidate_ix];
            if to != self.parents[state_ix] {
                self.add_step(state_ix, to);
            }
        }
        self.sources.clear();

        self.graph.release(&self.expanded);
        self.expanded.clear();
    }
}
