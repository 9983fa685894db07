//! What has a protocol noticed about its own code?
//!
//! The results become notes and warnings. For example, a protocol that tracks which of its handlers have run returns the
//! others from `unused`. A protocol that tracks nothing keeps the defaults, which report nothing.

use quorate_system::system::{Caveat, Oversight};

use crate::model::Matters;

/// Likely mistakes in a protocol, and the parts of it that the steps so far have not covered.
pub trait Diagnostics {
    /// Known places in the code that may break its symmetry, each as a phrase.
    fn asymmetries(&self) -> &[String] {
        &[]
    }

    /// What the steps so far have left out of the protocol's code. `is_complete` is whether they are all its steps.
    fn omissions(&self, _is_complete: bool) -> Vec<Caveat> {
        Vec::new()
    }

    /// Whether a step so far could have noticed a race that a store has only after the [first](crate::model::Breadth) search.
    fn withholds_races(&self) -> bool {
        false
    }

    /// What the steps so far have left out of the stores that the protocol serves itself.
    fn kindnesses(&self) -> Vec<(Matters, Caveat)> {
        Vec::new()
    }

    /// The code that the steps so far have not reached, and the durations that an untimed search ignores.
    fn unused(&self, _is_timed: bool) -> Vec<Oversight> {
        Vec::new()
    }
}
