//! The result of a check, in the model's own states.

use std::fmt::Debug;
use std::hash::Hash;

use quorate_search::engine::{Ending, Path, Verdict};
use quorate_system::system::PropertySet;
use stateright::Model;

use super::space::TypedSpace;

/// A model that `spawn_bfs` and `assert_properties` of stateright accept.
pub trait Checkable:
    Model<State: Clone + Debug + Hash + PartialEq + Send + Sync, Action: Clone + Debug + PartialEq> + Send + Sync + 'static
{
}

impl<M> Checkable for M where
    M: Model<State: Clone + Debug + Hash + PartialEq + Send + Sync, Action: Clone + Debug + PartialEq>
        + Send
        + Sync
        + 'static
{
}

/// A run of a model. It holds no actions, because they need not be `Send`.
#[derive(Debug)]
pub struct ModelRun<S> {
    states: Vec<S>,
    /// For each step, the index of its action in [`Model::actions`].
    action_ixs: Vec<usize>,
    ending: Ending,
}

impl<S: Clone + PartialEq> ModelRun<S> {
    pub(super) fn of(space: &dyn TypedSpace<S>, path: &Path) -> Self {
        let steps = path.states.iter().zip(&path.steps);
        Self {
            states: path.states.iter().map(|words| space.state(words)).collect(),
            action_ixs: steps.map(|(words, index)| space.untyped().action_ixs(words, index + 1)[*index]).collect(),
            ending: path.ending,
        }
    }

    pub(super) fn at(start: S) -> Self {
        Self { states: vec![start], action_ixs: Vec::new(), ending: Ending::Found }
    }

    /// Adds the first wanted action, if it is a step within the boundary.
    pub(super) fn take<M: Model<State = S>>(&mut self, model: &M, is_wanted: impl Fn(&M::Action) -> bool) {
        let mut actions = Vec::new();
        model.actions(self.end(), &mut actions);
        let Some(ix) = actions.iter().position(is_wanted) else { return };
        let next = model.next_state(self.end(), actions.swap_remove(ix));
        if let Some(next) = next.filter(|next| next != self.end() && model.within_boundary(next)) {
            self.states.push(next);
            self.action_ixs.push(ix);
        }
    }

    /// Its initial state.
    pub fn start(&self) -> &S {
        &self.states[0]
    }

    /// Its last state.
    pub fn end(&self) -> &S {
        &self.states[self.step_count()]
    }

    /// Its length.
    pub fn step_count(&self) -> usize {
        self.action_ixs.len()
    }

    /// How it continues.
    pub fn ending(&self) -> Ending {
        self.ending
    }

    /// Its actions. `None` if the model does not repeat it.
    pub fn actions<M: Model<State = S, Action: Clone>>(&self, model: &M) -> Option<Vec<M::Action>> {
        let action = |(pair, action_ix): (&[S], &usize)| {
            let mut actions = Vec::new();
            model.actions(&pair[0], &mut actions);
            // The index is wrong if the order is that of a hash set, which differs between equal states.
            let mut candidates = actions.get(*action_ix).into_iter().chain(&actions);
            candidates.find(|action| model.next_state(&pair[0], (*action).clone()).as_ref() == Some(&pair[1])).cloned()
        };
        self.states.windows(2).zip(&self.action_ixs).map(action).collect()
    }

    /// The same run as stateright has it. `None` if the model does not repeat it.
    pub fn path<M>(&self, model: &M) -> Option<stateright::Path<S, M::Action>>
    where
        M: Model<State = S, Action: Clone + PartialEq>,
    {
        let path = stateright::Path::from_actions(&Unordered(model), self.start().clone(), &self.actions(model)?)?;
        (path.last_state() == self.end()).then_some(path)
    }
}

/// The same model. The default `next_steps` lists the actions twice, and pairs them wrongly if their order varies.
struct Unordered<'a, M>(&'a M);

impl<M: Model<Action: Clone>> Model for Unordered<'_, M> {
    type State = M::State;
    type Action = M::Action;

    fn init_states(&self) -> Vec<M::State> {
        self.0.init_states()
    }

    fn actions(&self, state: &M::State, actions: &mut Vec<M::Action>) {
        self.0.actions(state, actions);
    }

    fn next_state(&self, state: &M::State, action: M::Action) -> Option<M::State> {
        self.0.next_state(state, action)
    }

    fn next_steps(&self, state: &M::State) -> Vec<(M::Action, M::State)> {
        let mut actions = Vec::new();
        self.actions(state, &mut actions);
        actions.into_iter().filter_map(|action| Some((action.clone(), self.next_state(state, action)?))).collect()
    }
}

/// What a check has found.
#[derive(Debug)]
pub struct Conclusion<S> {
    /// Indexed by property.
    pub verdicts: Vec<Verdict>,
    /// Indexed by property: why a complete search has left it undecided.
    pub doubts: Vec<Option<Doubt>>,
    /// Indexed by property: its counterexample, or its example if that was built.
    pub runs: Vec<Option<ModelRun<S>>>,
}

impl<S> Conclusion<S> {
    /// Whether a property has a counterexample or an example.
    pub fn has_discovery(&self, property_ix: usize) -> bool {
        self.runs[property_ix].is_some() || self.verdicts[property_ix] == Verdict::Reachable
    }

    /// The properties with an example whose run was not built.
    pub fn unbuilt(&self) -> PropertySet {
        PropertySet::of(self.runs.len(), |ix| self.has_discovery(ix) && self.runs[ix].is_none())
    }
}

/// Why a property without a counterexample need not hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// The boundary cuts a run before its goal.
    Boundary,
    /// It needs a timer to fire, and the search cannot see whether that timer is set again forever.
    Renewals,
    /// Only a reduction has proved it, which rests on the declaration of what conditions read.
    DeclaredReads,
}

/// Why a check has no verdicts.
#[derive(Debug)]
pub enum CheckFailure<S> {
    /// The model has panicked with this message: in the last state of the run, or in a step out of it.
    Panic(String, Option<ModelRun<S>>),
    /// The model cannot be checked.
    Refusal(quorate_system::refusal::Refusal),
}
