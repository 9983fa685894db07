//! A cache of the transitions of visited states.
//!
//! Minimising a trace replays it thousands of times with small changes. Actions are interned, so that matching a step
//! only compares numbers. The cache also counts the work of those replays, so that a [budget](TransitionCache::allows)
//! ends them at the same point on every machine.

use std::mem::{Discriminant, discriminant};
use std::rc::Rc;

use hashbrown::HashMap;
use indexmap::IndexSet;
use quorate_search::engine::{Ending, Path};
use quorate_system::system::{
    Action, Explain, Payload, PropertySet, ShowsIn, StepKind, Successors, Value, Word, is_deadlock, is_wrong_start,
};
use rustc_hash::FxBuildHasher;

use crate::trace::Bounds;

/// The work of turning the action of a transition into plain data, in steps of the full search.
const ACTION_WORK: u64 = 16;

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
    /// The work so far, without that of the model's code.
    own_work: u64,
    /// The work of the model's code before the cache was made.
    earlier_code_work: u64,
}

impl<'a> TransitionCache<'a> {
    pub(in crate::trace) fn new(system: &'a dyn Explain, property_ix: usize) -> Self {
        Self {
            system,
            property_ix,
            actions: IndexSet::new(),
            transitions: HashMap::default(),
            shows: HashMap::default(),
            transition_count: 0,
            own_work: 0,
            earlier_code_work: code_work(system),
        }
    }

    /// The work since the cache was made, in steps of the full search. It includes the calls of the model's code.
    pub(in crate::trace) fn work(&self) -> u64 {
        self.own_work + code_work(self.system) - self.earlier_code_work
    }

    /// Counts work that the cache does not see.
    pub(in crate::trace) fn spend(&mut self, work: u64) {
        self.own_work += work;
    }

    /// Whether the [work](Self::work) is below `work_max`, and `bounds` allow more.
    pub(in crate::trace) fn allows(&self, work_max: u64, bounds: &Bounds<'_>) -> bool {
        self.work() < work_max && bounds.allow(self.system, self.bytes())
    }

    /// The successors of a state, with their kinds. They are not cached.
    pub(in crate::trace) fn successors(&mut self, state: &[Word]) -> Successors {
        let mut successors = Successors::default();
        self.system.successors(state, &mut successors);
        self.own_work += (1 + successors.len() as u64) * self.system.internals().work.step_work();
        successors
    }

    /// The transitions out of a state, in the order of the system.
    pub(in crate::trace) fn transitions(&mut self, state: &State) -> Rc<[Transition]> {
        self.own_work += 1;
        if let Some(transitions) = self.transitions.get(state) {
            return Rc::clone(transitions);
        }
        let successors = self.successors(state);
        let actions = self.system.actions(state, successors.len());
        debug_assert_eq!(actions.len(), successors.len());

        let mut counts: HashMap<(Action, bool), u32, FxBuildHasher> = HashMap::default();
        let transitions: Rc<[Transition]> =
            Rc::from_iter(successors.iter().zip(actions).enumerate().map(|(index, (successor, action))| {
                let step = (action, successors.kind(index) == StepKind::PowerFailure);
                let earlier = *counts.entry(step.clone()).and_modify(|count| *count += 1).or_default();
                (self.actions.insert_full((step.0, step.1, earlier)).0 as u32, successor.after(state))
            }));
        self.transition_count += transitions.len();
        self.own_work += transitions.len() as u64 * ACTION_WORK;
        self.transitions.insert(state.clone(), Rc::clone(&transitions));
        transitions
    }

    /// The index of the transition with this action. If there is none, `loosely` takes the least one that is
    /// [alike](are_alike).
    pub(in crate::trace) fn index_of(
        &mut self,
        transitions: &[Transition],
        number: u32,
        loosely: bool,
    ) -> Option<usize> {
        let exact = transitions.iter().position(|(action, _)| *action == number);
        if exact.is_some() || !loosely {
            return exact;
        }

        self.own_work += transitions.len() as u64;
        let wanted = shape(self.action(number));
        let action = |index: &usize| self.action(transitions[*index].0);
        (0..transitions.len()).filter(|index| shape(action(index)) == wanted).min_by_key(action)
    }

    /// The number of an action that is no power failure.
    pub(in crate::trace) fn number(&mut self, action: Action) -> u32 {
        self.actions.insert_full((action, false, 0)).0 as u32
    }

    /// A lower bound on the size of the cache, in bytes.
    fn bytes(&self) -> usize {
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

/// The work of a system's handlers and conditions so far, in steps of the full search.
pub(in crate::trace) fn code_work(system: &dyn Explain) -> u64 {
    system.internals().work.code_work() + system.internals().work.condition_work()
}

/// Whether two actions have the same kind, the same nodes, and the same name of their message, timer or option.
pub(in crate::trace) fn are_alike(one: &Action, other: &Action) -> bool {
    shape(one) == shape(other)
}

/// An action without its values.
fn shape(action: &Action) -> (StepKind, Vec<&str>, Option<ValueName<'_>>) {
    if let Action::CrashWithin { step, .. } = action {
        let (_, nodes, word) = shape(step);
        return (action.kind(), nodes, word);
    }
    let word = match action {
        Action::Deliver { message: value, .. }
        | Action::Drop { message: value, .. }
        | Action::Duplicate { message: value, .. }
        | Action::Timeout { timer: value, .. }
        | Action::Corrupt { arrives: value, .. }
        | Action::TearSave { storage: value, .. }
        | Action::Choose { choice: value, .. }
        | Action::FailSave { choice: value, .. } => Some(value),
        Action::Restart { .. }
        | Action::Resume { .. }
        | Action::Heal
        | Action::Tick
        | Action::Crash { .. }
        | Action::LoseSave { .. }
        | Action::LoseSaves { .. }
        | Action::CrashWithin { .. }
        | Action::Pause { .. }
        | Action::Partition { .. }
        | Action::Drift { .. } => None,
    };
    (action.kind(), action.nodes(), word.map(name))
}

type ValueName<'a> = (Discriminant<Value>, Option<(&'a str, Discriminant<Payload>)>);

/// What kind of value it is, and the name of a variant.
fn name(value: &Value) -> ValueName<'_> {
    let variant = match value {
        Value::Variant { name, payload } => Some((name.as_str(), discriminant(payload))),
        Value::Unit
        | Value::None
        | Value::Bool(_)
        | Value::Int(_)
        | Value::Text(_)
        | Value::Node(_)
        | Value::Name(_)
        | Value::Seq(_)
        | Value::Tuple(_)
        | Value::Map(_)
        | Value::Record { .. } => None,
    };
    (discriminant(value), variant)
}
