//! Which step of another system of the same protocol is this step?
//!
//! A path names each step by its index among the successors of a state. A system with other rules may have more or
//! fewer successors, so the index does not carry over. The [`Action`] does, but several steps of one state can have the
//! same action. A torn save may look like a power failure, and a crash before a sync like one after it.
//!
//! # Example
//!
//! | index | action | kind | rank |
//! |---|---|---|---|
//! | 0 | `tear-save server0: 2` | `TearSave` | 0 |
//! | 1 | `tear-save server0: 2` | `PowerFailure` | 0 |
//! | 2 | `tear-save server0: 2` | `PowerFailure` | 1 |
//!
//! Step 2 is "the second power failure with this action". If the other system has one more delivery before these three,
//! that is its step 3.

use quorate_system::system::{Action, Explain, StepKind, Successors, Word};

/// A step, with what distinguishes it from the others of its state.
#[derive(Clone, Debug)]
pub struct PortableStep {
    action: Action,
    kind: StepKind,
    /// The number of earlier steps of its state that have the same action and kind.
    rank: usize,
}

impl PortableStep {
    /// Describes the step with this index out of `state`.
    pub fn of(system: &dyn Explain, state: &[Word], index: usize) -> Self {
        let mut successors = Successors::default();
        system.successors(state, &mut successors);
        let actions = system.actions(state, index + 1);

        let mut step = Self { action: actions[index].clone(), kind: successors.kind(index), rank: 0 };
        step.rank = (0..index).filter(|earlier| step.looks_like(&actions, &successors, *earlier)).count();
        step
    }

    pub fn action(&self) -> &Action {
        &self.action
    }

    /// The index of this step among the `successors` of `state` in `system`.
    ///
    /// Successors are ordered by content, so steps that look alike have the same order in both systems. If none has
    /// this kind and rank, the result is the first step with this action. `None` if no step has the action.
    pub fn index_in(&self, system: &dyn Explain, state: &[Word], successors: &Successors) -> Option<usize> {
        let actions = system.actions(state, successors.len());
        let mut alike = (0..successors.len()).filter(|index| self.looks_like(&actions, successors, *index));
        alike.nth(self.rank).or_else(|| actions.iter().position(|action| *action == self.action))
    }

    /// Whether the successor `index` has this step's kind and action.
    fn looks_like(&self, actions: &[Action], successors: &Successors, index: usize) -> bool {
        successors.kind(index) == self.kind && actions[index] == self.action
    }
}
