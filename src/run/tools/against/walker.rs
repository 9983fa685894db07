//! Steps through one instance of a version, in this process or in another.

use indexmap::IndexSet;
use quorate_core::cluster::{Entry, Instance};
use quorate_core::engine::{Ending, Path};
use quorate_core::system::{Action, Explain, Snapshot, Successors, Word};
use quorate_core::trace::{Labels, Phrase, Step, Written, shown_snapshot, start_difference, steps};

use super::error::VersionError;
use crate::run::explain::causes::essence;
use crate::run::search::code_work;

/// States have numbers, and this is that of the initial one. A transition is a state and an index of its actions.
pub(super) const START: usize = 0;

/// The work of listing or taking one transition in this process. Most of it goes into writing the action.
const TRANSITION_WORK: u64 = 100;

/// An error says why the version does not answer.
pub(super) trait Walker {
    fn start(&self) -> &Snapshot;

    /// The enabled actions.
    fn actions(&mut self, state: usize) -> Result<Vec<Action>, VersionError>;

    /// The state that a transition leads to.
    fn take(&mut self, state: usize, index: usize) -> Result<usize, VersionError>;

    /// A transition with its effects.
    fn step(&mut self, state: usize, index: usize) -> Result<Step, VersionError>;

    /// In the version's words at a transition: the most important effect that only the second of two steps has.
    fn phrase(&mut self, state: usize, index: usize, effects: &[Step; 2]) -> Result<Option<Phrase>, VersionError>;

    /// Some actions in the version's words at a transition.
    fn texts(&mut self, state: usize, index: usize, actions: &[Action]) -> Result<Vec<String>, VersionError>;

    /// The work of all its answers so far, in steps of the full search.
    fn work(&self) -> u64;
}

/// The transitions out of these states whose action has the essence of `action`.
pub(super) fn matching(
    walker: &mut dyn Walker,
    states: &[usize],
    action: &Action,
) -> Result<Vec<(usize, usize)>, VersionError> {
    let wanted = essence(action, &[]);
    let mut found = Vec::new();
    for &state in states {
        let actions = walker.actions(state)?;
        found.extend((0..actions.len()).filter(|ix| essence(&actions[*ix], &[]) == wanted).map(|ix| (state, ix)));
    }
    Ok(found)
}

/// The states that these transitions lead to, ascending.
pub(super) fn targets(walker: &mut dyn Walker, transitions: &[(usize, usize)]) -> Result<Vec<usize>, VersionError> {
    let states = transitions.iter().map(|(state, index)| walker.take(*state, *index));
    Ok(states.collect::<Result<std::collections::BTreeSet<_>, _>>()?.into_iter().collect())
}

/// A system of this process.
pub(super) struct Local {
    system: Box<dyn Explain>,
    instance: Instance,
    start: Snapshot,
    states: IndexSet<Box<[Word]>>,
    /// Those of the state `expanded`.
    successors: Successors,
    expanded: Option<usize>,
    /// The transitions that it has listed or taken.
    transition_count: u64,
}

impl Local {
    pub(super) fn new(entry: &dyn Entry, instance: &Instance) -> Result<Self, VersionError> {
        let system = entry.build(instance)?;
        let mut all_initial = system.initial().into_iter();
        let initial = all_initial.next().ok_or(VersionError::NoInitialState)?;
        if all_initial.any(|other| start_difference(&*system, &initial, &other).is_some()) {
            return Err(VersionError::SeveralStarts);
        }

        let start = shown_snapshot(&*system, &initial).written();
        let instance = instance.clone();
        let states = IndexSet::from_iter([initial]);
        Ok(Self {
            system,
            instance,
            start,
            states,
            successors: Successors::default(),
            expanded: None,
            transition_count: 0,
        })
    }

    fn expand(&mut self, state: usize) {
        if self.expanded.replace(state) != Some(state) {
            self.system.successors(&self.states[state], &mut self.successors);
        }
    }

    fn path(&mut self, state: usize, index: usize) -> Result<Path, VersionError> {
        let states = [state, self.take(state, index)?].map(|state| self.states[state].clone());
        Ok(Path { states: states.into(), steps: vec![index], ending: Ending::Found })
    }

    fn labels(&mut self, state: usize, index: usize) -> Result<Labels, VersionError> {
        let path = self.path(state, index)?;
        Ok(Labels::of_path(&*self.system, &path, &self.instance))
    }
}

impl Walker for Local {
    fn start(&self) -> &Snapshot {
        &self.start
    }

    fn actions(&mut self, state: usize) -> Result<Vec<Action>, VersionError> {
        self.expand(state);
        self.transition_count += self.successors.len() as u64;
        if let Some(refusal) = self.system.report_internals().failures.refusal() {
            return Err(VersionError::Refused(refusal));
        }
        Ok(self.system.actions(&self.states[state], self.successors.len()).written())
    }

    fn take(&mut self, state: usize, index: usize) -> Result<usize, VersionError> {
        self.expand(state);
        self.transition_count += 1;
        let mut next = self.states[state].clone();
        self.successors.iter().nth(index).ok_or(VersionError::VanishedStep)?.apply(&mut next);
        Ok(self.states.insert_full(next).0)
    }

    fn step(&mut self, state: usize, index: usize) -> Result<Step, VersionError> {
        let path = self.path(state, index)?;
        let snapshots: Vec<Snapshot> = path.states.iter().map(|state| shown_snapshot(&*self.system, state)).collect();
        Ok(steps(&*self.system, &path, &snapshots, &self.instance).swap_remove(0))
    }

    fn phrase(
        &mut self,
        state: usize,
        index: usize,
        [here, there]: &[Step; 2],
    ) -> Result<Option<Phrase>, VersionError> {
        let [_, phrase] = self.labels(state, index)?.differing_phrases(here, there);
        Ok(phrase)
    }

    fn texts(&mut self, state: usize, index: usize, actions: &[Action]) -> Result<Vec<String>, VersionError> {
        let labels = self.labels(state, index)?;
        Ok(actions.iter().map(|action| labels.text(action)).collect())
    }

    fn work(&self) -> u64 {
        self.transition_count * TRANSITION_WORK + code_work(&*self.system)
    }
}
