//! Where is a run of a design? In a state of the model, after a step that has failed, or just outside the boundary.

use stateright::Model;

use crate::refusal::Breakdown;
use crate::running::attempt;
use crate::system::Evidence;

/// Where a run is.
#[derive(Clone, Debug, PartialEq, Hash)]
pub(super) enum Stage<S> {
    At(S),
    Failed(Box<Failure<S>>),
    /// A state outside the boundary, which is kept because it [shows a violation](super::properties::Safety). All its
    /// steps are cut.
    Outside(S),
}

/// A step that has not returned.
#[derive(Clone, Debug, PartialEq, Hash)]
pub(super) struct Failure<S> {
    before: S,
    /// The method of the model.
    pub(super) method: &'static str,
    pub(super) breakdown: Breakdown,
}

impl<S> Stage<S> {
    /// The state, which a failed step leaves as it was.
    pub(super) fn state(&self) -> &S {
        match self {
            Self::At(state) | Self::Outside(state) => state,
            Self::Failed(failure) => &failure.before,
        }
    }

    pub(super) fn is_outside(&self) -> bool {
        matches!(self, Self::Outside(_))
    }

    pub(super) fn failure(&self) -> Option<&Failure<S>> {
        if let Self::Failed(failure) = self { Some(failure) } else { None }
    }
}

impl<S: Clone> Stage<S> {
    #[cold]
    pub(super) fn failed(before: &S, method: &'static str, breakdown: Breakdown) -> Self {
        Self::Failed(Box::new(Failure { before: before.clone(), method, breakdown }))
    }
}

impl<S> Failure<S> {
    pub(super) fn evidence(&self) -> Evidence {
        Evidence::new(format!("`{}` {}", self.method, self.breakdown.predicate()))
    }
}

/// Whether no action changes a state. One that panics does.
pub(super) fn is_final<M: Model<State: PartialEq>>(model: &M, state: &M::State) -> bool {
    let has_no_step = || {
        let mut actions = Vec::new();
        model.actions(state, &mut actions);
        actions.into_iter().all(|action| model.next_state(state, action).is_none_or(|next| next == *state))
    };
    attempt(has_no_step).unwrap_or(false)
}
