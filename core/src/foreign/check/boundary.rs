//! Whether the model's boundary has cut a run that matters to an `eventually`.

use rustc_hash::FxHashSet;

use super::space::Space;
use crate::system::{PropertySet, Successors};

/// Whether some run leaves the boundary before it reaches the goal. The search must be complete.
pub(super) fn is_left_before_goal(space: &dyn Space, property_ix: usize) -> bool {
    let mut open = space.initial();
    let mut seen: FxHashSet<_> = open.iter().cloned().collect();
    let mut successors = Successors::default();
    while let Some(state) = open.pop() {
        if space.findings(&state, PropertySet::EMPTY.with(property_ix)).is_empty() {
            continue;
        }
        successors.clear();
        space.successors(&state, &mut successors);
        if successors.all_ruled_out().is_some() {
            return true;
        }
        for successor in successors.iter() {
            let mut next = state.clone();
            successor.apply(&mut next);
            if seen.insert(next.clone()) {
                open.push(next);
            }
        }
    }
    false
}
