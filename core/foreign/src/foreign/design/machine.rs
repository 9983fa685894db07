//! What does the model's own code make of a state?
//!
//! That code may panic. If `next_state` does so for the action `Withdraw`, that action leads to a *failed* stage. The stage
//! has no further steps, and violates the built-in property. So a panic gets a shortest run like any other violation.

use std::sync::Arc;

use quorate_system::memory::guard::GrowthGuard;
use quorate_system::refusal::Breakdown;
use quorate_system::running::{Handler, Running, attempt, enter};
use quorate_system::store::long_hash_from;
use quorate_system::system::{Level, Word};
use rustc_hash::FxHasher;

use super::actions::{ACTIONS_PER_POLL, Action, Actions, Pause, USUAL_ACTIONS};
use super::code::Code;
use super::declaration::{DeclaredFairness, Representative};
use super::derived::Derived;
use super::properties::Safety;
use crate::foreign::fingerprint::Encoder;
use crate::foreign::stage::{Exception, Failure, Stage, State};
use crate::foreign::states::{Candidates, Derivation, Key};

/// The result of an enabled action.
pub(super) struct Outcome<T> {
    pub(super) action_ix: u32,
    /// What the caller has noted of the action, which `next_state` consumes.
    pub(super) about: T,
    /// `None` if it leaves the boundary, and violates nothing there.
    pub(super) next: Option<Arc<Stage>>,
}

/// Whether an action that leaves the state as it is has an outcome.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Unchanged {
    /// The caller looks each result up, and need not pay for a comparison before that.
    Kept,
    Dropped,
}

/// The code of a design, without its properties.
pub(super) struct Machine {
    pub(super) code: Box<dyn Code>,
    /// The different initial stages, in an order that is the same in every process. Those within the boundary come first.
    pub(super) initial: Vec<Arc<Stage>>,
    pub(super) has_start_outside_boundary: bool,
    safety: Safety,
    representative: Option<Representative>,
    pub(super) fairness: DeclaredFairness,
    /// The [key](quorate_system::running::key) of the protocol's name.
    key: u16,
}

impl Machine {
    /// # Panics
    /// If the model's code does so for the initial states.
    pub(super) fn new(
        code: Box<dyn Code>,
        safety: Safety,
        representative: Option<Representative>,
        fairness: DeclaredFairness,
        key: u16,
    ) -> Self {
        let mut stages = code.init_states();
        stages.sort_by_cached_key(|stage| hash_of_state(stage.state()));
        stages.dedup();

        let (mut initial, outside): (Vec<_>, Vec<_>) =
            stages.into_iter().partition(|stage| code.within_boundary(stage.state()));
        let has_start_outside_boundary = !outside.is_empty();
        initial.extend(outside.iter().filter_map(|stage| safety.outside(&*code, None, stage.state())));
        Self { code, initial, has_start_outside_boundary, safety, representative, fairness, key }
    }

    /// The code of a model that declares nothing else. The initial stages are in the model's own order.
    pub(super) fn as_in_stateright(code: Box<dyn Code>) -> Self {
        Self {
            initial: code.init_states().into_iter().filter(|stage| code.within_boundary(stage.state())).collect(),
            code,
            has_start_outside_boundary: false,
            safety: Safety::of(&[]),
            representative: None,
            fairness: DeclaredFairness::OfEachAction(Level::Progress),
            key: 0,
        }
    }

    /// Notes that this thread runs the model's code, so that a call which never returns can be reported.
    pub(super) fn enter(&self, handler: Handler) -> Running {
        enter(self.key, 0, handler).announced(handler, || None)
    }

    /// The outcomes of the actions that change the state, in the model's order.
    pub(super) fn outcomes<T>(&self, stage: &Stage, note: impl Fn(Option<&dyn Action>) -> T) -> Vec<Outcome<T>> {
        let mut outcomes = Vec::with_capacity(USUAL_ACTIONS);
        self.for_each_outcome(stage, Unchanged::Dropped, note, |outcome| outcomes.push(outcome));
        outcomes
    }

    /// Gives the outcome of each action to `take`.
    ///
    /// If `actions` itself panics, or the stage is outside the boundary, there is one outcome, for which `note` gets no
    /// action.
    pub(super) fn for_each_outcome<T>(
        &self,
        stage: &Stage,
        unchanged: Unchanged,
        note: impl Fn(Option<&dyn Action>) -> T,
        mut take: impl FnMut(Outcome<T>),
    ) {
        let state = match stage.exception() {
            None => stage.state(),
            Some(Exception::Failed(_)) => return,
            Some(Exception::Outside) => return take(Outcome { action_ix: 0, about: note(None), next: None }),
        };

        let running = self.enter(Handler::Action);
        let mut actions = match self.actions(state) {
            Ok(actions) => actions,
            Err(breakdown) => {
                let next = Some(Stage::failed(state, "actions", breakdown));
                return take(Outcome { action_ix: 0, about: note(None), next });
            }
        };

        let mut guard = GrowthGuard::default();
        for action_ix in 0.. {
            let Some(action) = actions.peek() else { break };
            if action_ix % ACTIONS_PER_POLL == ACTIONS_PER_POLL - 1 {
                poll_limits(&running, &mut guard);
            }

            let about = note(Some(action));
            if let Some(next) = self.after(state, &mut *actions, unchanged) {
                take(Outcome { action_ix, about, next });
            }
        }
    }

    /// Makes the successors of the stage with the number `from` candidates, if they are within the boundary. Returns the
    /// other outcomes. `actions` has the successors that still wait.
    pub(super) fn offer_successors<'a>(
        &self,
        stage: &Stage,
        from: Word,
        actions: &mut dyn Actions<'a>,
        candidates: &mut Candidates<'a>,
    ) -> Vec<Outcome<()>> {
        if stage.exception().is_some() {
            return self.outcomes(stage, |_| ());
        }

        let state = stage.state();
        let running = self.enter(Handler::Action);
        if let Err(breakdown) = attempt(|| actions.list(state)) {
            return vec![Outcome { action_ix: 0, about: (), next: Some(Stage::failed(state, "actions", breakdown)) }];
        }

        let mut others = Vec::new();
        let mut guard = GrowthGuard::default();
        loop {
            let next = match attempt(|| actions.offer(state, from, candidates)) {
                Ok(Pause::Done) => return others,
                Ok(Pause::Poll) => {
                    poll_limits(&running, &mut guard);
                    continue;
                }
                Ok(Pause::Outside(next)) => self.safety.outside(&*self.code, Some(state), next.state()),
                // A panic of `Hash` or `==` is no step.
                Err(breakdown) => match actions.failed_method() {
                    Some(method) => Some(Stage::failed(state, method, breakdown)),
                    None => breakdown.raise(),
                },
            };

            // `offer` has returned before it could ask for a poll. A stage that is kept here also takes memory.
            let taken_count = actions.taken_count();
            if next.is_some() || taken_count.is_multiple_of(ACTIONS_PER_POLL) {
                poll_limits(&running, &mut guard);
            }
            others.push(Outcome { action_ix: taken_count - 1, about: (), next });
        }
    }

    pub(super) fn actions(&self, state: &dyn State) -> Result<Box<dyn Actions<'_> + '_>, Breakdown> {
        let mut actions = self.code.actions();
        attempt(|| actions.list(state))?;
        Ok(actions)
    }

    /// Takes the next action. Returns its [next stage](Outcome::next), or `None` if it has no outcome.
    pub(super) fn after(
        &self,
        state: &dyn State,
        actions: &mut dyn Actions<'_>,
        unchanged: Unchanged,
    ) -> Option<Option<Arc<Stage>>> {
        let mut method = "next_state";
        let step = || {
            let next = actions.take(state)?;
            if unchanged == Unchanged::Dropped && self.is_same(state, next.state()) {
                return None;
            }

            method = "within_boundary";
            if self.code.within_boundary(next.state()) {
                return Some(Some(next));
            }
            Some(self.safety.outside(&*self.code, Some(state), next.state()))
        };
        attempt(step).unwrap_or_else(|breakdown| Some(Some(Stage::failed(state, method, breakdown))))
    }

    /// Whether two states get one number. A fingerprint also has the fields that a handwritten `==` ignores.
    fn is_same(&self, one: &dyn State, other: &dyn State) -> bool {
        let fingerprint = |state| self.code.fingerprint(state, &mut Encoder::default());
        one.equals(other) && fingerprint(one) == fingerprint(other)
    }

    /// Whether the model accepts a state, without panicking.
    pub(super) fn is_within_boundary(&self, state: &dyn State) -> bool {
        attempt(|| self.code.within_boundary(state)).unwrap_or(false)
    }

    /// The representative of a stage, by the declared symmetry.
    ///
    /// That of a failed stage has no message, because a message may name a member.
    pub(super) fn representative(&self, stage: &Arc<Stage>) -> Result<Arc<Stage>, Breakdown> {
        let Some(representative) = &self.representative else { return Ok(Arc::clone(stage)) };
        let ordinary = attempt(|| representative(&*self.code, stage.state()))?;

        Ok(match stage.exception() {
            None => ordinary,
            Some(Exception::Outside) => ordinary.state().to_stage(Some(Exception::Outside)),
            Some(Exception::Failed(Failure { method, .. })) => {
                Stage::failed(ordinary.state(), method, Breakdown::Panic(String::new()))
            }
        })
    }

    /// The stage after the action with this index, without computing the others.
    fn nth_after(&self, stage: &Stage, action_ix: u32) -> Option<Arc<Stage>> {
        let mut actions = self.actions(stage.state()).ok()?;
        actions.skip(action_ix as usize);
        self.after(stage.state(), &mut *actions, Unchanged::Dropped)?
    }

    /// What `then` makes of a successor, if that `fits`. The action with this index is tried first.
    fn fitting_successor(
        &self,
        before: &Stage,
        action_ix: u32,
        then: impl Fn(Arc<Stage>) -> Arc<Stage>,
        fits: &dyn Fn(&Stage) -> bool,
    ) -> Option<Arc<Stage>> {
        let fitting = |next: Option<Arc<Stage>>| next.map(&then).filter(|stage| fits(stage));
        let in_any_order = || self.outcomes(before, |_| ()).into_iter().find_map(|outcome| fitting(outcome.next));
        fitting(self.nth_after(before, action_ix)).or_else(in_any_order)
    }
}

/// The model is not to blame for the memory of the successors that are kept.
fn poll_limits(running: &Running, guard: &mut GrowthGuard) {
    running.renew();
    guard.poll();
}

fn hash_of_state(state: &dyn State) -> u64 {
    let mut hasher = FxHasher::default();
    state.hash_into(&mut hasher);
    long_hash_from(&hasher)
}

impl Derivation for Machine {
    /// Exceptions are rare, and are compared with `==`.
    fn key(&self, stage: &Stage, encoder: &mut Encoder) -> Key {
        let fingerprint = stage.exception().is_none().then(|| self.code.fingerprint(stage.state(), encoder));
        fingerprint.flatten().map_or_else(|| Key::of_hash(stage.long_hash()), Key::of_fingerprint)
    }

    fn derive(&self, before: Option<&Arc<Stage>>, step: u32, fits: &dyn Fn(&Stage) -> bool) -> Option<Arc<Stage>> {
        let Some(before) = before else {
            let Derived::Step(ix) = Derived::decode(step) else { return None };
            return self.initial.get(ix as usize).into_iter().chain(&self.initial).find(|stage| fits(stage)).cloned();
        };

        let represented = |stage: Arc<Stage>| self.representative(&stage).unwrap_or(stage);
        match Derived::decode(step) {
            Derived::Step(ix) => self.fitting_successor(before, ix, |stage| stage, fits),
            Derived::RepresentativeOfStep(ix) => self.fitting_successor(before, ix, represented, fits),
            Derived::Representative => self.representative(before).ok().filter(|stage| fits(stage)),
        }
    }
}
