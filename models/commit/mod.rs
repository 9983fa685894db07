//! Atomic commitment: several participants carry out one transaction, all of them or none.
//!
//! | file | what |
//! |---|---|
//! | `decision` | votes, outcomes, multicasts |
//! | `ledger` | the observer's history |
//! | `properties` | the properties that they share |
//! | `quorum` | quorum-based commit |
//! | `two_phase` | two-phase commit |
//! | `three_phase` | three-phase commit |

pub mod decision;
pub mod ledger;
pub mod properties;
pub mod quorum;
pub mod three_phase;
pub mod two_phase;

pub use quorum::QuorumCommit;
pub use three_phase::ThreePhase;
pub use two_phase::TwoPhase;
