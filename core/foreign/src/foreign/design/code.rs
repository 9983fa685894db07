//! What is compiled for each model? Only the calls of its own code, which this module and [`actions`](super::actions) have.
//!
//! Everything else sees a model as [`Code`], and its states as [`State`]s. Any of these calls may panic.

use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use quorate_system::running::attempt;
use quorate_system::store::cast;
use stateright::Model;

use super::actions::{Actions, ModelActions};
use crate::foreign::fingerprint::{Encoder, Encoding};
use crate::foreign::stage::{Stage, State};

/// The models that can be a [`Design`](super::Design). Their states and actions are shown by their `Debug` texts.
pub trait DesignModel:
    Model<State: Clone + Debug + PartialEq + Hash + Send + Sync, Action: Debug> + Send + Sync + 'static
{
}

impl<M> DesignModel for M where
    M: Model<State: Clone + Debug + PartialEq + Hash + Send + Sync, Action: Debug> + Send + Sync + 'static
{
}

/// A model, with its type hidden.
pub(super) trait Code: Any + Send + Sync {
    fn init_states(&self) -> Vec<Arc<Stage>>;

    fn within_boundary(&self, state: &dyn State) -> bool;

    /// An empty list of actions.
    fn actions(&self) -> Box<dyn Actions<'_> + '_>;

    fn has_fingerprints(&self) -> bool;

    /// `None` if the model has no fingerprints. The `encoder` is only a buffer.
    fn fingerprint(&self, state: &dyn State, encoder: &mut Encoder) -> Option<u128>;

    /// Starts to bring the heap memory of these states into the processor's cache, if the model has fingerprints.
    fn prefetch(&self, stages: &[Option<Arc<Stage>>]);

    /// Whether a state owns heap memory.
    fn has_heap_states(&self) -> bool;
}

/// The [`Code`] of a model.
pub(super) struct ModelCode<M: Model> {
    pub(super) model: Arc<M>,
    pub(super) encoding: Option<Encoding<M::State>>,
}

impl<M: DesignModel> ModelCode<M> {
    /// The model of this code, which must have the type `M`.
    #[inline]
    pub(super) fn model_of(code: &dyn Code) -> &M {
        &cast::<Self>(code).model
    }
}

impl<M: DesignModel> Code for ModelCode<M> {
    fn init_states(&self) -> Vec<Arc<Stage>> {
        self.model.init_states().into_iter().map(Stage::at).collect()
    }

    fn within_boundary(&self, state: &dyn State) -> bool {
        self.model.within_boundary(cast(state))
    }

    fn actions(&self) -> Box<dyn Actions<'_> + '_> {
        Box::new(ModelActions::new(&*self.model, self.encoding))
    }

    fn has_fingerprints(&self) -> bool {
        self.encoding.is_some()
    }

    fn fingerprint(&self, state: &dyn State, encoder: &mut Encoder) -> Option<u128> {
        Some(encoder.fingerprint(cast(state), self.encoding?.encode))
    }

    fn prefetch(&self, stages: &[Option<Arc<Stage>>]) {
        if let Some(Encoding { prefetch, .. }) = self.encoding.filter(|_| self.has_heap_states()) {
            stages.iter().flatten().for_each(|stage| prefetch(cast(stage.state())));
        }
    }

    fn has_heap_states(&self) -> bool {
        std::mem::needs_drop::<M::State>()
    }
}

/// Whether no action changes a state. One that panics does.
pub(super) fn is_final(code: &dyn Code, state: &dyn State) -> bool {
    let has_no_step = || {
        let mut actions = code.actions();
        actions.list(state);
        while actions.peek().is_some() {
            if actions.take(state).is_some_and(|next| !next.state().equals(state)) {
                return false;
            }
        }
        true
    };
    attempt(has_no_step).unwrap_or(false)
}
