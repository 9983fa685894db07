//! What does the model's own code make of a state?
//!
//! That code may panic. If `next_state` does so for the action `Withdraw`, that action leads to a *failed* stage. The stage
//! has no further steps, and violates the built-in property. So a panic gets a shortest run like any other violation.

use stateright::Model;

use super::declaration::{DeclaredFairness, DesignModel, Representative};
use super::properties::Safety;
use super::stage::Stage;
use crate::foreign::states::Derivation;
use crate::refusal::Breakdown;
use crate::running::{Handler, Running, attempt, enter};
use crate::store::long_hash_of;

/// How a stage was computed from another one. It is the step of an [origin](crate::foreign::states::Origin).
#[derive(Clone, Copy, Debug)]
pub(super) enum Derived {
    /// By the action with this index. Without another stage, it is the initial state with this index.
    Step(u32),
    RepresentativeOfStep(u32),
    Representative,
}

impl Derived {
    /// The variant is in the lowest two bits. Checkpoints have these numbers.
    pub(super) fn encode(self) -> u32 {
        match self {
            Self::Step(ix) => ix << 2,
            Self::RepresentativeOfStep(ix) => ix << 2 | 1,
            Self::Representative => 2,
        }
    }

    fn decode(step: u32) -> Self {
        match step & 3 {
            0 => Self::Step(step >> 2),
            1 => Self::RepresentativeOfStep(step >> 2),
            _ => Self::Representative,
        }
    }
}

/// The result of an enabled action.
pub(super) struct Outcome<S, T> {
    pub(super) action_ix: u32,
    /// What the caller has noted of the action, which `next_state` consumes.
    pub(super) about: T,
    /// `None` if it leaves the boundary, and violates nothing there.
    pub(super) next: Option<Stage<S>>,
}

/// The code of a design, without its properties.
pub(super) struct Machine<M: Model> {
    pub(super) model: M,
    /// The different initial stages, in an order that is the same in every process. Those within the boundary come first.
    pub(super) initial: Vec<Stage<M::State>>,
    pub(super) has_start_outside_boundary: bool,
    safety: Safety<M>,
    representative: Option<Representative<M>>,
    pub(super) fairness: DeclaredFairness<M>,
    /// The [key](crate::running::key) of the protocol's name.
    key: u16,
}

impl<M: DesignModel> Machine<M> {
    /// # Panics
    /// If the model's code does so for the initial states.
    pub(super) fn new(
        model: M,
        safety: Safety<M>,
        representative: Option<Representative<M>>,
        fairness: DeclaredFairness<M>,
        key: u16,
    ) -> Self {
        let mut states = model.init_states();
        states.sort_by_cached_key(long_hash_of);
        states.dedup();

        let (inside, outside): (Vec<_>, Vec<_>) = states.into_iter().partition(|state| model.within_boundary(state));
        let has_start_outside_boundary = !outside.is_empty();
        let violating = outside.into_iter().filter(|state| safety.is_violated(&model, None, state));
        let initial = inside.into_iter().map(Stage::At).chain(violating.map(Stage::Outside)).collect();
        Self { model, initial, has_start_outside_boundary, safety, representative, fairness, key }
    }

    /// Notes that this thread runs the model's code, so that a call which never returns can be reported.
    pub(super) fn enter(&self, handler: Handler) -> Running {
        enter(self.key, 0, handler).announced(handler, || None)
    }

    /// The outcomes of the actions that change the state, in the model's order.
    pub(super) fn outcomes<T>(
        &self,
        stage: &Stage<M::State>,
        note: impl Fn(Option<&M::Action>) -> T,
    ) -> Vec<Outcome<M::State, T>> {
        let mut outcomes = Vec::new();
        self.for_each_outcome(stage, note, |outcome| outcomes.push(outcome));
        outcomes
    }

    /// Gives each of the [outcomes](Self::outcomes) to `take`.
    ///
    /// If `actions` itself panics, or the stage is outside the boundary, there is one outcome, for which `note` gets no
    /// action.
    #[inline]
    pub(super) fn for_each_outcome<T>(
        &self,
        stage: &Stage<M::State>,
        note: impl Fn(Option<&M::Action>) -> T,
        mut take: impl FnMut(Outcome<M::State, T>),
    ) {
        let state = match stage {
            Stage::At(state) => state,
            Stage::Failed(_) => return,
            Stage::Outside(_) => return take(Outcome { action_ix: 0, about: note(None), next: None }),
        };
        let _running = self.enter(Handler::Action);

        let actions = match self.actions(state) {
            Ok(actions) => actions,
            Err(breakdown) => {
                let next = Some(Stage::failed(state, "actions", breakdown));
                return take(Outcome { action_ix: 0, about: note(None), next });
            }
        };

        for (action_ix, action) in (0..).zip(actions) {
            let about = note(Some(&action));
            if let Some(next) = self.after(state, action) {
                take(Outcome { action_ix, about, next });
            }
        }
    }

    pub(super) fn actions(&self, state: &M::State) -> Result<Vec<M::Action>, Breakdown> {
        let mut actions = Vec::with_capacity(16);
        attempt(|| self.model.actions(state, &mut actions))?;
        Ok(actions)
    }

    /// The [next stage](Outcome::next) after an action, or `None` if the action is not enabled or changes nothing.
    #[inline]
    pub(super) fn after(&self, state: &M::State, action: M::Action) -> Option<Option<Stage<M::State>>> {
        let mut method = "next_state";
        let result = attempt(|| {
            let next = self.model.next_state(state, action).filter(|next| next != state)?;
            method = "within_boundary";
            if self.model.within_boundary(&next) {
                return Some(Some(Stage::At(next)));
            }
            Some(self.safety.is_violated(&self.model, Some(state), &next).then_some(Stage::Outside(next)))
        });
        result.unwrap_or_else(|breakdown| Some(Some(Stage::failed(state, method, breakdown))))
    }

    /// Whether the model accepts a state, without panicking.
    pub(super) fn is_within_boundary(&self, state: &M::State) -> bool {
        attempt(|| self.model.within_boundary(state)).unwrap_or(false)
    }

    /// The representative of a stage, by the declared symmetry.
    ///
    /// That of a failed stage has no message, because a message may name a member.
    pub(super) fn representative(&self, stage: &Stage<M::State>) -> Result<Stage<M::State>, Breakdown> {
        let Some(representative) = &self.representative else { return Ok(stage.clone()) };
        let state = attempt(|| representative(&self.model, stage.state()))?;

        Ok(match stage {
            Stage::At(_) => Stage::At(state),
            Stage::Outside(_) => Stage::Outside(state),
            Stage::Failed(failure) => Stage::failed(&state, failure.method, Breakdown::Panic(String::new())),
        })
    }

    /// The stage after the action with this index, without computing the others.
    fn nth_after(&self, stage: &Stage<M::State>, action_ix: u32) -> Option<Stage<M::State>> {
        let state = stage.state();
        let action = self.actions(state).ok()?.into_iter().nth(action_ix as usize)?;
        self.after(state, action)?
    }

    /// What `then` makes of a successor, if that has the right hash. The action with this index is tried first.
    fn fitting_successor(
        &self,
        before: &Stage<M::State>,
        action_ix: u32,
        then: impl Fn(Stage<M::State>) -> Option<Stage<M::State>>,
        fits: impl Fn(&Stage<M::State>) -> bool,
    ) -> Option<Stage<M::State>> {
        let in_any_order = || self.outcomes(before, |_| ()).into_iter().filter_map(|it| then(it.next?)).find(&fits);
        self.nth_after(before, action_ix).and_then(&then).filter(&fits).or_else(in_any_order)
    }
}

impl<M: DesignModel> Derivation for Machine<M> {
    type State = Stage<M::State>;

    /// A failed stage owns heap memory, but those are rare.
    const IS_FLAT: bool = !std::mem::needs_drop::<M::State>();

    fn derive(&self, before: Option<&Self::State>, step: u32, fits: &dyn Fn(u64) -> bool) -> Option<Self::State> {
        let fits = |stage: &Self::State| fits(long_hash_of(stage));
        let Some(before) = before else {
            let Derived::Step(ix) = Derived::decode(step) else { return None };
            return self.initial.get(ix as usize).cloned().filter(fits);
        };

        let represented = |stage: Self::State| Some(self.representative(&stage).unwrap_or(stage));
        match Derived::decode(step) {
            Derived::Step(ix) => self.fitting_successor(before, ix, Some, fits),
            Derived::RepresentativeOfStep(ix) => self.fitting_successor(before, ix, represented, fits),
            Derived::Representative => self.representative(before).ok().filter(fits),
        }
    }
}
