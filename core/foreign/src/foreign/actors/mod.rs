//! An unmodified `ActorModel`, with stateright's rules on numbers.
//!
//! A [cluster](quorate_cluster::cluster) has other rules: a crash erases a node's state, and a delivery that changes nothing is
//! found by `==`. Properties, counts and paths of existing tests depend on stateright's, so they are repeated here.
//!
//! | file | contains |
//! |---|---|
//! | `words` | the layout of a state, and the interface between the rules and the model's code |
//! | `rules`, `inboxes` | steps, their caches and the network. They are compiled once |
//! | `code`, `parts`, `values` | calls of handlers, and the values behind the numbers |
//! | `view` | an `ActorModelState` for properties |
//! | `presenter` | nodes and messages for reports |
//! | `erased` | what is left of all this in generic code |

mod code;
mod erased;
mod inboxes;
mod parts;
mod presenter;
mod rules;
mod values;
mod view;
mod words;

use std::sync::Arc;

use quorate_system::system::{Level, Word};
use stateright::actor::{ActorModel, ActorModelState, LossyNetwork};

use self::code::TypedCode;
pub(super) use self::erased::ErasedActors;
pub use self::parts::{SharedActor, SharedHistory};
pub(super) use self::presenter::{Actors, environment, in_flight, role_of};
use self::rules::Rules;
use super::check::{Monitor, Space, TypedSpace};

pub(super) struct ActorSpace<'a, A: SharedActor, C, H: SharedHistory> {
    code: Arc<TypedCode<'a, A, C, H>>,
    rules: Rules<'a>,
}

impl<'a, A: SharedActor, C: Sync, H: SharedHistory> ActorSpace<'a, A, C, H> {
    pub(super) fn new(model: &'a ActorModel<A, C, H>, monitor: &'a Monitor, fairness: Level) -> Self {
        let code = Arc::new(TypedCode::new(model, monitor));
        let is_lossy = model.lossy_network == LossyNetwork::Yes;
        Self { rules: Rules::new(code.clone(), monitor, fairness, is_lossy, model.max_crashes), code }
    }
}

impl<A: SharedActor, C: Sync, H: SharedHistory> TypedSpace<ActorModelState<A, H>> for ActorSpace<'_, A, C, H> {
    fn untyped(&self) -> &dyn Space {
        &self.rules
    }

    fn state(&self, words: &[Word]) -> ActorModelState<A, H> {
        self.code.with_state(words, Clone::clone)
    }
}
