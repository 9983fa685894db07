//! Finds a step of one system in another system of the same protocol, where it may have another index.

use super::{Action, StepKind};
use crate::system::{Explain, Successors, Word};

/// A step, with what distinguishes it from the others of its state.
///
/// The action is not enough. A torn save may look like a power failure, and a crash before a sync like one after it.
#[derive(Clone, Debug)]
pub(crate) struct PortableStep {
    action: Action,
    kind: StepKind,
    /// Its position among the steps of its state that have the same action and kind.
    rank: usize,
}

impl PortableStep {
    /// The step with this index out of `state`.
    pub(crate) fn of(system: &dyn Explain, state: &[Word], index: usize) -> Self {
        let mut successors = Successors::default();
        system.successors(state, &mut successors);
        let (action, kind) = (system.action(state, index), successors.kind(index));
        let rank = (0..index).filter(|ix| successors.kind(*ix) == kind && system.action(state, *ix) == action).count();
        Self { action, kind, rank }
    }

    pub(crate) fn action(&self) -> &Action {
        &self.action
    }

    /// Its index among the `successors` of `state`. If it is missing, the index of the first step with its action.
    pub(crate) fn index_in(&self, system: &dyn Explain, state: &[Word], successors: &Successors) -> Option<usize> {
        let has_action = |ix: &usize| system.action(state, *ix) == self.action;
        let of_kind = (0..successors.len()).filter(|ix| successors.kind(*ix) == self.kind);
        of_kind.filter(has_action).nth(self.rank).or_else(|| (0..successors.len()).find(has_action))
    }
}
