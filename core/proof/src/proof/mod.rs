//! The reductions: how can a property be proved on fewer states than the full search visits?
//!
//! Each [`Reduction`] has its own algorithm, and its module has the argument for it. All follow one rule: a reduction
//! may have more runs than the system, and must not have fewer. So a property without a *finding*, a counterexample or
//! a witness, has none in the system either, and is *cleared*. A finding counts only as a path of the real system.
//!
//! Take a check of a lock server with the properties `exclusion` and `progress`, and the decoupled search:
//!
//! 1. [`decidable`] confirms that the search supports each feature of the system, and returns both properties.
//! 2. The caller opens a [`Ledger`] with them, and runs [`Reduction::prove`] on it.
//! 3. The search reports its work through the ledger to a [`Supervisor`], which can pause it or end it.
//! 4. It replays a violation of `progress` on the real system, and the supervisor accepts that path.
//! 5. It ends without a finding of `exclusion`, so the [`Proof`] has that property as cleared.
//!
//! Had the path not replayed, the search would have given `progress` up, and left it to another search.

mod bits;
pub mod commuting;
pub mod decoupled;
mod delays;
mod ending;
mod ledger;
mod obstacle;
pub mod reduced;
mod reduction;
mod replay;
pub mod resend;
mod stalls;
mod symmetric;
mod vacuity;

use quorate_search::engine::Method;
pub use quorate_search::engine::Stage;

pub use self::ledger::{Ledger, Proof, Supervisor, WorkLimit};
pub use self::obstacle::Obstacle;
pub use self::reduction::{Reduction, ReductionCard, Start, decidable};

/// Every reduction. Its [card](ReductionCard) gives each its role in `auto`, and the order only breaks ties: where several decide
/// a property, the report names the first, and a long check of safety favours it too.
pub const REDUCTIONS: [&dyn Reduction; 5] =
    [&reduced::Reduced, &commuting::Commuting, &decoupled::Decoupled, &symmetric::Symmetric, &resend::Resend];

impl dyn Reduction {
    /// The reduction with this name. `None` for a search that is no reduction.
    pub fn named(method: Method) -> Option<&'static Self> {
        REDUCTIONS.into_iter().find(|reduction| reduction.card().method == method)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_reduction_is_the_cheapest_and_starts_at_once() {
        let cheapest = REDUCTIONS.iter().map(|reduction| reduction.card()).filter(|card| card.is_cheapest);
        assert_eq!(Vec::from_iter(cheapest.map(|card| card.start)), [Start::AtOnce]);
    }
}
