//! A run of the real system, which a reduction builds step by step to confirm a finding.

use crate::engine::{Ending, Path};
use crate::system::{PropertySet, Successors, TransitionSystem, Word};

/// A path from the initial state. It grows only by steps of the system, so it is always a real run.
pub(super) struct Replay<'s> {
    system: &'s dyn TransitionSystem,
    path: Path,
    successors: Successors,
}

impl<'s> Replay<'s> {
    pub(super) fn new(system: &'s dyn TransitionSystem) -> Self {
        let states = system.initial();
        assert_eq!(states.len(), 1, "a cluster has one initial state");
        let path = Path { states, steps: Vec::new(), ending: Ending::Found };
        Self { system, path, successors: Successors::default() }
    }

    /// The last state.
    pub(super) fn state(&self) -> &[Word] {
        &self.path.states[self.step_count()]
    }

    pub(super) fn step_count(&self) -> usize {
        self.path.steps.len()
    }

    /// Takes the successor with this index, if the last state has it.
    pub(super) fn take(&mut self, index: usize) -> Option<()> {
        let mut next = Box::<[Word]>::from(self.state());
        self.system.successors(&next, &mut self.successors);
        self.successors.iter().nth(index)?.apply(&mut next);
        self.path.states.push(next);
        self.path.steps.push(index);
        Some(())
    }

    pub(super) fn into_path(self) -> Path {
        self.path
    }

    /// Whether a safety property has a finding in the state after so many steps, or in the step to it.
    pub(super) fn has_finding(&self, step_count: usize, property_ix: usize) -> bool {
        let open = PropertySet::EMPTY.with(property_ix);
        let state = &self.path.states[step_count];
        let before = self.path.states[..step_count].last();
        before.is_some_and(|before| !self.system.step_findings(before, state, open).is_empty())
            || !self.system.findings(state, open).is_empty()
    }

    /// The run up to the first finding of a safety property, if it has one.
    pub(super) fn until_finding(self, property_ix: usize) -> Option<Path> {
        let step_count = (0..=self.step_count()).find(|count| self.has_finding(*count, property_ix))?;
        Some(self.truncated(step_count))
    }

    /// The run up to the first state in which the code of a property panics, if it has one.
    pub(super) fn until_panic(self, property_ix: usize) -> Option<Path> {
        let step_count = self.path.states.iter().position(|state| self.system.panics(state, property_ix))?;
        Some(self.truncated(step_count))
    }

    fn truncated(mut self, step_count: usize) -> Path {
        self.path.states.truncate(step_count + 1);
        self.path.steps.truncate(step_count);
        self.path
    }
}
