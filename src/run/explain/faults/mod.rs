//! What does a user get who asks about a fault, if the runs of the check do not have it?
//!
//! | the property | the user gets | file |
//! |---|---|---|
//! | holds | a run in which the fault happens, and the protocol gets past it | `shown` |
//! | holds | the most similar check of the specs in which it is violated | `nearest` |
//! | holds if the fault ends, or spares a role | what happens without that | `lifted` |
//! | is violated without the fault | another check, whose violation needs it | `needed` |

#[cfg(feature = "commands")]
mod lifted;
mod nearest;
mod needed;
mod shown;

#[cfg(feature = "commands")]
pub(crate) use lifted::{Consequence, consequence};
pub(crate) use nearest::KnownFailure;
pub(crate) use needed::{FaultCheck, check_needing_fault};
pub(crate) use shown::{counterexample_with_fault, run_past_fault};
