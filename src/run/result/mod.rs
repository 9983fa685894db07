//! What has a check found? These are the types that every higher layer fills in, and that reports read.
//!
//! | file | contains |
//! |---|---|
//! | `checked`, `unsupported` | the result of a check; a limit of the tool that it has hit |
//! | `failure` | the differences between its verdicts and its expectations |
//! | `rank` | which finding is the worst |
//! | `untested`, `taken` | the properties that it has not tested; the faults that have happened |
//! | `replay_time` | how long its reports may replay its runs |
//! | `remedy` | the settings that may decide it |
//! | `record`, `remote` | a result, and the engine's types, as data for another process |

mod checked;
mod failure;
mod objection;
mod rank;
pub(crate) mod record;
pub(crate) mod remedy;
pub(super) mod remote;
mod replay_time;
mod taken;
mod unsupported;
mod untested;

pub use self::checked::CheckResult;
pub(crate) use self::checked::{CheckConclusion, CheckOutcome, is_proved};
pub use self::failure::Failure;
pub(super) use self::failure::{another_shape, is_proof_despite_reductions};
pub(crate) use self::failure::{failures_of, lockable_counts};
pub(crate) use self::objection::{Ground, Objection};
pub(crate) use self::rank::{Rank, by_importance};
pub(crate) use self::replay_time::ReplayTime;
pub(super) use self::taken::TakenSteps;
pub(crate) use self::unsupported::Unsupported;
