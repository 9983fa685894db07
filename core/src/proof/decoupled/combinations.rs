//! The real states in a decoupled state, as far as one property can tell them apart.
//!
//! A decoupled state has a set of local states for each client, and stands for every way to pick one from each set. Say
//! that three clients have 20 local states each, which makes 8,000 combinations. Mutual exclusion only reads whether a
//! client holds the lock. So each client has at most two *alternatives*, one local state that holds it and one that does
//! not, and the property is evaluated on the *product* of these: 8 combinations.
//!
//! A property of steps reads a client before and after a step, so an alternative is a [`LeafStep`]. For a property of
//! states it is a step that changes nothing.

use std::rc::Rc;

use super::space::LeafStep;
use crate::system::{Budgets, Centre};

/// What a property reads of one node, such as "holds the lock", as a number.
pub(super) type Reading = u32;
/// The readings before and after a step, and one step that has them.
pub(super) type Alternative = ([Reading; 2], LeafStep);

/// The alternatives of one leaf. Two have the same readings only if they need different faults.
#[derive(Clone)]
pub(super) struct Alternatives {
    /// Equal for lists with the same readings and costs, so that results can be cached.
    pub(super) number: u32,
    pub(super) items: Rc<[Alternative]>,
}

/// All combinations of one alternative for each leaf, in a state or a step.
pub(super) struct Product {
    /// Before and after the step.
    pub(super) centres: [Centre; 2],
    /// The faults that the alternatives of a combination may need together.
    pub(super) left: Budgets,
    /// By leaf.
    pub(super) leaves: Vec<Alternatives>,
}

impl Product {
    /// About how many combinations it has, including those with its leaves in another order. `is_exchanged(leaf)` says
    /// whether that leaf and the next are interchangeable.
    ///
    /// Two such leaves with 2 and 3 alternatives have 6 combinations in each of 2 orders. With equal lists there is one order.
    pub(super) fn combination_count(&self, mut is_exchanged: impl FnMut(usize) -> bool) -> f64 {
        let mut count = 1.0;
        let mut first = 0;
        for (leaf, alternatives) in self.leaves.iter().enumerate() {
            if leaf > 0 && !is_exchanged(leaf - 1) {
                first = leaf;
            }
            // These factors multiply to the number of distinct orders of the lists.
            let peers = &self.leaves[first..=leaf];
            let equal_count = peers.iter().filter(|it| it.number == alternatives.number).count();
            count *= (alternatives.items.len() * peers.len()) as f64 / equal_count as f64;
        }
        count
    }
}
