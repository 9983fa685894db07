//! Does the real system have the run that a reduction has found?
//!
//! A reduction may have more runs than the system, so its *finding*, a counterexample or a witness, can be false. It
//! therefore builds the run again in a [`Replay`], which takes only steps that the real system offers. Say that it
//! expects two clients to hold a lock after three steps:
//!
//! ```text
//! take(0), take(2), take(1)    the states s0, s1, s2, s3; `None` if a state has no step with that index
//! until_finding(exclusion)     s0, s1, s2 if both hold the lock in s2 already; `None` if they never do
//! ```
//!
//! The real system also evaluates the property, so the result does not depend on the reduction being right.

use quorate_search::engine::{Ending, Path};
use quorate_system::system::{Budgets, PropertySet, StepKind, Successors, TransitionSystem, Word};

/// At most so many pruned messages arrive between two states of a reduction.
const PRUNED_ARRIVALS_MAX: usize = 64;

/// A path from the initial state. It grows only by steps of the system, so it is always a real run.
pub(super) struct Replay<'s> {
    system: &'s dyn TransitionSystem,
    /// Invariant: it has one more state than steps.
    path: Path,
    /// A buffer for [`take`](Self::take).
    successors: Successors,
}

impl<'s> Replay<'s> {
    /// The run without a step. Its states are real ones, even if the system prunes those of a search.
    ///
    /// # Panics
    /// Unless the system has exactly one initial state.
    pub(super) fn new(system: &'s dyn TransitionSystem) -> Self {
        let states = system.initial();
        assert_eq!(states.len(), 1, "a cluster has one initial state");

        let path = Path { states, steps: Vec::new(), ending: Ending::Found };
        Self { system, path, successors: Successors::unpruned() }
    }

    /// The last state of the run.
    pub(super) fn state(&self) -> &[Word] {
        &self.path.states[self.step_count()]
    }

    pub(super) fn step_count(&self) -> usize {
        self.path.steps.len()
    }

    /// Takes the step to the successor with this index. Returns `None`, and leaves the run as it is, if the last state
    /// has no such successor.
    pub(super) fn take(&mut self, index: usize) -> Option<()> {
        let mut next = Box::<[Word]>::from(self.state());
        self.system.successors(&next, &mut self.successors);
        self.successors.iter().nth(index)?.apply(&mut next);

        self.path.states.push(next);
        self.path.steps.push(index);
        debug_assert_eq!(self.path.states.len(), self.path.steps.len() + 1);

        Some(())
    }

    /// Takes steps until the last state looks like `target` to a reduction. Returns whether it does.
    ///
    /// `view` gives a state as the reduction has it, and the budgets that are left. The step to the target should not cost
    /// more than `cost`, since later steps may need the rest.
    pub(super) fn advance_to<V: PartialEq>(
        &mut self,
        target: &V,
        cost: Budgets,
        view: &mut impl FnMut(&[Word]) -> (V, Budgets),
    ) -> bool {
        for _ in 0..=PRUNED_ARRIVALS_MAX {
            if view(self.state()).0 == *target {
                return true;
            }
            if self.step_towards(target, cost, view).and_then(|index| self.take(index)).is_none() {
                return false;
            }
        }
        false
    }

    /// The index of a step to the target. If there is none, it is the delivery of a message that the reduction has pruned.
    /// That may hold up a tick, or keep a tag in use.
    fn step_towards<V: PartialEq>(
        &mut self,
        target: &V,
        cost: Budgets,
        view: &mut impl FnMut(&[Word]) -> (V, Budgets),
    ) -> Option<usize> {
        let here = &self.path.states[self.path.steps.len()];
        let (seen, left) = view(here);
        self.system.successors(here, &mut self.successors);

        let mut fitting = Vec::new();
        let mut pruned_arrival = None;
        for (index, successor) in self.successors.iter().enumerate() {
            let (next_seen, next_left) = view(&successor.after(here));
            if next_seen == *target {
                let costs_more = !cost.affords(left.beyond(next_left));
                fitting.push((costs_more, index));
            } else if successor.kind == StepKind::Deliver && next_seen == seen {
                pruned_arrival.get_or_insert(index);
            }
        }

        fitting.into_iter().min().map(|(_, index)| index).or(pruned_arrival)
    }

    /// The whole run. The caller must check that it shows a finding.
    pub(super) fn into_path(self) -> Path {
        self.path
    }

    /// Whether a safety property has a finding in the state after so many steps, or in the step to it.
    pub(super) fn has_finding(&self, step_count: usize, property_ix: usize) -> bool {
        let open = PropertySet::EMPTY.with(property_ix);
        let state = &self.path.states[step_count];

        if let Some(before) = self.path.states[..step_count].last()
            && !self.system.step_findings(before, state, open).is_empty()
        {
            return true;
        }

        !self.system.findings(state, open).is_empty()
    }

    /// Returns the run up to the first finding of a safety property, or `None` if the run has no such finding.
    pub(super) fn until_finding(self, property_ix: usize) -> Option<Path> {
        let step_count = (0..=self.step_count()).find(|count| self.has_finding(*count, property_ix))?;

        Some(self.truncated(step_count))
    }

    /// Returns the run up to the first state in which the code of a property panics, or `None` if it never does.
    pub(super) fn until_panic(self, property_ix: usize) -> Option<Path> {
        let step_count =
            self.path.states.iter().position(|state| self.system.internals().conditions.panics(state, property_ix))?;

        Some(self.truncated(step_count))
    }

    /// The beginning of the run, with so many steps. Each beginning of a real run is a real run.
    fn truncated(mut self, step_count: usize) -> Path {
        debug_assert!(step_count <= self.step_count());
        self.path.states.truncate(step_count + 1);
        self.path.steps.truncate(step_count);

        self.path
    }
}
