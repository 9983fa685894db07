//! The combinations of a state or a step, as one property sees them.

use std::rc::Rc;

use super::space::Passage;
use crate::system::{Budgets, Centre};

/// The number of a reading.
pub(super) type Reading = u32;
/// A passage, with the readings before and after it.
pub(super) type Item = ([Reading; 2], Passage);

/// Passages of one leaf with distinct readings or costs.
#[derive(Clone)]
pub(super) struct Menu {
    /// Equal for menus with the same readings and costs.
    pub(super) number: u32,
    pub(super) items: Rc<[Item]>,
}

/// A state, or a step: the centre before and after it, the budgets for the leaves, and a menu for each leaf.
pub(super) struct Scene {
    pub(super) centres: [Centre; 2],
    pub(super) left: Budgets,
    pub(super) menus: Vec<Menu>,
}

impl Scene {
    /// About how many combinations it has, together with its images under some exchanges.
    pub(super) fn combination_count(&self, mut is_exchanged: impl FnMut(usize) -> bool) -> f64 {
        let mut count = 1.0;
        let mut first = 0;
        for (leaf, menu) in self.menus.iter().enumerate() {
            if leaf > 0 && !is_exchanged(leaf - 1) {
                first = leaf;
            }
            // These factors multiply to the number of distinct orders of the menus.
            let peers = &self.menus[first..=leaf];
            let equal_count = peers.iter().filter(|it| it.number == menu.number).count();
            count *= (menu.items.len() * peers.len()) as f64 / equal_count as f64;
        }
        count
    }
}
