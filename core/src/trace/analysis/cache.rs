//! A cache of the transitions of visited states.
//!
//! Minimising a trace replays it thousands of times with small changes. Actions are interned, so that matching a step
//! only compares numbers.

use std::rc::Rc;

use hashbrown::HashMap;
use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;

use crate::cluster::AnyCluster;
use crate::engine::{Ending, Path};
use crate::system::{Action, Explain, PropertySet, ShowsIn, StepKind, Successors, Word, is_deadlock, is_wrong_start};

pub(in crate::trace) type State = Box<[Word]>;

/// A transition: the number of its action, and its target state.
pub(in crate::trace) type Transition = (u32, State);

/// Caches the transitions of each visited state, and whether one property has a finding there.
pub(in crate::trace) struct TransitionCache<'a> {
    pub(in crate::trace) system: &'a dyn Explain,
    property_ix: usize,
    /// Each with whether it is a power failure, which may have the same action as a torn save, and with the number of
    /// equal ones before it in its state. Two messages may differ only in a field that actions do not show.
    actions: IndexSet<(Action, bool, u32)>,
    transitions: HashMap<State, Rc<[Transition]>, FxBuildHasher>,
    shows: HashMap<State, bool, FxBuildHasher>,
    /// Number of cached transitions.
    transition_count: usize,
}

impl<'a> TransitionCache<'a> {
    pub(in crate::trace) fn new(system: &'a dyn Explain, property_ix: usize) -> Self {
        let transitions = HashMap::default();
        let shows = HashMap::default();
        Self { system, property_ix, actions: IndexSet::new(), transitions, shows, transition_count: 0 }
    }

    /// The transitions out of a state, in the order of the system.
    pub(in crate::trace) fn transitions(&mut self, state: &State) -> Rc<[Transition]> {
        if let Some(transitions) = self.transitions.get(state) {
            return Rc::clone(transitions);
        }
        let mut successors = Successors::default();
        self.system.successors(state, &mut successors);
        let actions = match AnyCluster::of(self.system) {
            Some(cluster) => cluster.actions(state),
            None => (0..successors.len()).map(|index| self.system.action(state, index)).collect(),
        };
        debug_assert_eq!(actions.len(), successors.len());

        let mut counts: HashMap<(Action, bool), u32, FxBuildHasher> = HashMap::default();
        let transitions: Rc<[Transition]> =
            Rc::from_iter(successors.iter().zip(actions).enumerate().map(|(index, (successor, action))| {
                let step = (action, successors.kind(index) == StepKind::PowerFailure);
                let earlier = *counts.entry(step.clone()).and_modify(|count| *count += 1).or_default();
                (self.actions.insert_full((step.0, step.1, earlier)).0 as u32, successor.after(state))
            }));
        self.transition_count += transitions.len();
        self.transitions.insert(state.clone(), Rc::clone(&transitions));
        transitions
    }

    /// How many transitions it has computed.
    pub(in crate::trace) fn transition_count(&self) -> usize {
        self.transition_count
    }

    /// A lower bound on the size of the cache, in bytes.
    pub(in crate::trace) fn bytes(&self) -> usize {
        let state = size_of::<State>() + 16 + self.system.word_count() * size_of::<Word>();
        (self.transition_count + self.transitions.len() + self.shows.len()) * state
    }

    pub(in crate::trace) fn action(&self, number: u32) -> &Action {
        &self.actions.get_index(number as usize).expect("numbers come from this cache").0
    }

    /// Whether the property has a finding in `state`.
    pub(in crate::trace) fn shows(&mut self, state: &State) -> bool {
        if let Some(shows) = self.shows.get(state) {
            return *shows;
        }
        let shows = shows(self.system, state, self.property_ix);
        self.shows.insert(state.clone(), shows);
        shows
    }

    /// Whether the property has a finding in the step from `before` to `after`, or in `after`.
    pub(in crate::trace) fn shows_after(&mut self, before: &State, after: &State) -> bool {
        self.shows(after) || shows_in_step(self.system, before, after, self.property_ix)
    }

    /// The numbers of the actions along a path.
    pub(in crate::trace) fn numbers(&mut self, path: &Path) -> Vec<u32> {
        path.states.iter().zip(&path.steps).map(|(state, index)| self.transitions(state)[*index].0).collect()
    }

    /// The path that takes exactly these actions from `start`, if they can be taken.
    pub(in crate::trace) fn path(&mut self, start: &State, schedule: &[u32]) -> Option<Path> {
        let mut path = Path { states: vec![start.clone()], steps: Vec::new(), ending: Ending::Found };
        for number in schedule {
            let here = path.states.last().expect("there is a start").clone();
            let transitions = self.transitions(&here);
            let index = transitions.iter().position(|(action, _)| action == number)?;
            path.states.push(transitions[index].1.clone());
            path.steps.push(index);
        }
        Some(path)
    }
}

/// Whether the finding depends only on the last state, so that any path to it will do.
pub(in crate::trace) fn shows_in_a_state(system: &dyn Explain, path: &Path, property_ix: usize) -> bool {
    let where_it_shows = system.properties()[property_ix].kind.shows_in();
    path.ending == Ending::Found && matches!(where_it_shows, ShowsIn::State | ShowsIn::Deadlock)
}

/// Whether the finding depends only on the last state or step, so that earlier steps can be removed.
pub(in crate::trace) fn shows_at_the_end(system: &dyn Explain, path: &Path, property_ix: usize) -> bool {
    path.ending == Ending::Found && system.properties()[property_ix].kind.shows_in() != ShowsIn::Graph
}

/// Whether a step property has a finding in this step.
pub(in crate::trace) fn shows_in_step(system: &dyn Explain, before: &State, after: &State, property_ix: usize) -> bool {
    system.properties()[property_ix].kind.shows_in() == ShowsIn::Step
        && !system.step_findings(before, after, PropertySet::EMPTY.with(property_ix)).is_empty()
}

/// Whether a property has a finding in `state`. A step property can have one at the start, and liveness has none.
pub(in crate::trace) fn shows(system: &dyn Explain, state: &State, property_ix: usize) -> bool {
    let finds = || !system.findings(state, PropertySet::EMPTY.with(property_ix)).is_empty();
    match system.properties()[property_ix].kind.shows_in() {
        ShowsIn::State => finds(),
        ShowsIn::Deadlock => finds() && is_deadlock(system, state, property_ix),
        ShowsIn::Step => is_wrong_start(system, state, property_ix),
        ShowsIn::Graph => false,
    }
}

/// Whether only faults are enabled.
pub(in crate::trace) fn is_at_rest(system: &dyn Explain, state: &State) -> bool {
    let mut successors = Successors::default();
    system.successors(state, &mut successors);
    !successors.goes_on()
}
