//! How does a search use a system that merges states?
//!
//! With two interchangeable nodes, the states `[4, 7]` and `[7, 4]` behave alike. The search keeps only their
//! [representative](Merging::represent). The model may be wrong about its symmetry, so the search
//! [confirms](Confirmation::confirm) it before any verdict.

use super::error::Unsound;
use crate::system::{Observation, Word};

/// Merges states that behave alike, such as those that differ only in the names of nodes.
pub trait Merging: Sync {
    /// Whether each state stands for a class of equivalent states, such as those that differ only in the names of nodes.
    fn is_quotient(&self) -> bool;

    /// Replaces `state` with the representative of its equivalence class. Equivalent states have the same transitions
    /// up to renaming. [`successors`](crate::system::TransitionSystem::successors) does not apply this mapping.
    fn represent(&self, state: &mut [Word]);

    /// Whether this system's reductions preserve the verdict of a property.
    fn preserves(&self, property_ix: usize) -> bool;

    /// Whether [`represent`](Self::represent) chooses by content, so that all processes choose alike. A choice by
    /// the numbers of words would differ between them.
    fn represents_by_content(&self) -> bool;
}

/// Verifies that merging states was sound.
pub trait Confirmation: Sync {
    /// Verifies after a search that the reductions were sound. Returns `false` if `should_continue` cancelled the
    /// check. Once `should_continue` returns `false`, it must keep doing so.
    ///
    /// # Errors
    /// If a reduction was unsound. The search result is then invalid.
    fn confirm(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> Result<bool, Unsound>;

    /// Verifies what it can between two levels of a search. If it returns `false`, `confirm` will fail.
    fn confirm_so_far(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool;

    /// After `confirm` has failed or was cancelled: whether the paths that
    /// [`confirm_path`](PathConfirmation::confirm_path) accepts are runs of the model nevertheless.
    fn has_sound_paths(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool;

    /// If states are compared by an observation and not as a whole: what [`confirm`](Self::confirm) has shown about it.
    fn observation(&self) -> Option<Observation>;
}

/// Verifies a single path.
pub trait PathConfirmation: Sync {
    /// Replays a path without merging any states, before it is reported. `states` is one longer than `steps`.
    ///
    /// # Errors
    /// If a step behaves differently. The search result is then invalid.
    fn confirm_path(&self, states: &[Box<[Word]>], steps: &[usize]) -> Result<(), Unsound>;
}
