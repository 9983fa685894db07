//! Which of the real states in a decoupled state can one property tell apart?
//!
//! A decoupled state has a *centre* (the servers) and a set of local states for each *leaf* (a client). It stands for
//! every *combination* of one from each set. Say that three clients have 20 local states each, which makes 8,000
//! combinations. Mutual exclusion only reads whether a client holds the lock. So each client has at most two
//! *alternatives*, one local state that holds it and one that does not, and the property is evaluated on the *product*
//! of these: 8 combinations.
//!
//! A property of steps reads a client before and after a step, so an alternative has a [`LeafStep`]. For a property of
//! states it is a step that changes nothing.

use std::rc::Rc;

use quorate_system::system::{Budgets, Centre, Part};

use super::readings::StepReadings;
use super::space::LeafStep;

/// One step of a leaf, which stands for all its steps that have the same readings and cost at least as much.
#[derive(Clone, Copy)]
pub(super) struct Alternative {
    /// What the property reads of the leaf before and after the step.
    pub(super) readings: StepReadings,
    pub(super) leaf_step: LeafStep,
}

impl Alternative {
    /// The faults that the leaf needs to reach the step and to take it.
    pub(super) fn cost(&self) -> Budgets {
        self.leaf_step.after.cost
    }

    /// Whether the step changes what the property reads of the leaf.
    pub(super) fn changes_reading(&self) -> bool {
        self.readings[0] != self.readings[1]
    }

    /// The leaf with its messages, before and after the step.
    pub(super) fn parts(&self) -> [Part; 2] {
        [self.leaf_step.before.part, self.leaf_step.after.part]
    }
}

/// The alternatives of one leaf.
#[derive(Clone)]
pub(super) struct Alternatives {
    /// Equal for lists with the same readings and costs, so that results can be cached.
    pub(super) number: u32,
    /// Ascending by readings. Two have the same readings only if they need different kinds of faults.
    pub(super) items: Rc<[Alternative]>,
}

/// All combinations of one alternative for each leaf, in a state or a step.
pub(super) struct Product {
    /// The centres before and after the step. For a state, both are the same.
    pub(super) centres: [Centre; 2],
    /// The faults that the alternatives of a combination may need together.
    pub(super) left: Budgets,
    /// Indexed by leaf.
    pub(super) leaves: Vec<Alternatives>,
}

impl Product {
    /// Estimates the number of combinations, including those with interchangeable leaves in another order. It ignores
    /// the budgets. `is_exchanged(leaf)` says whether that leaf and the next are interchangeable.
    ///
    /// Two such leaves with 2 and 3 alternatives have 6 combinations in each of 2 orders, which makes 12. With equal
    /// lists there is only one order. The result only chooses between two ways to evaluate, and decides no verdict.
    pub(super) fn combination_count(&self, mut is_exchanged: impl FnMut(usize) -> bool) -> f64 {
        let mut count = 1.0;
        // The first leaf of the current group of interchangeable ones.
        let mut group_start = 0;

        for (leaf, alternatives) in self.leaves.iter().enumerate() {
            if leaf > 0 && !is_exchanged(leaf - 1) {
                group_start = leaf;
            }

            // Over a group of n lists, `peers.len() / equal_count` multiplies to n!, divided by k! for each k equal
            // lists. That is the number of their distinct orders.
            let peers = &self.leaves[group_start..=leaf];
            let equal_count = peers.iter().filter(|peer| peer.number == alternatives.number).count();
            count *= (alternatives.items.len() * peers.len()) as f64 / equal_count as f64;
        }

        count
    }
}
