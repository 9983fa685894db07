//! Computes a dropped state of a model again. The step of an origin is the index of an action, or of an initial state.

use std::hash::Hash;

use stateright::Model;

use crate::foreign::states::Derivation;
use crate::store::long_hash_of;

pub(super) struct ByActions<M> {
    pub(super) model: M,
}

impl<M: Model> ByActions<M> {
    pub(super) fn actions(&self, state: &M::State) -> Vec<M::Action> {
        let mut actions = Vec::with_capacity(16);
        self.model.actions(state, &mut actions);
        actions
    }

    /// The state after the action with this index, or the initial state with this index.
    fn nth_after(&self, before: Option<&M::State>, ix: u32) -> Option<M::State> {
        match before {
            Some(before) => self.model.next_state(before, self.actions(before).into_iter().nth(ix as usize)?),
            None => self.model.init_states().into_iter().nth(ix as usize),
        }
    }
}

impl<M: Model<State: PartialEq + Hash>> Derivation for ByActions<M> {
    type State = M::State;

    const IS_FLAT: bool = !std::mem::needs_drop::<M::State>();

    fn derive(&self, before: Option<&M::State>, ix: u32, fits: &dyn Fn(u64) -> bool) -> Option<M::State> {
        let is_it = |state: &M::State| self.model.within_boundary(state) && fits(long_hash_of(state));
        let in_any_order = || match before {
            Some(before) => self.model.next_states(before).into_iter().find(is_it),
            None => self.model.init_states().into_iter().find(is_it),
        };
        self.nth_after(before, ix).filter(is_it).or_else(in_any_order)
    }
}
