//! Runs and judges checks. The command line, [`assert_spec!`](crate::assert_spec) and the explorer all use this module.
//!
//! A `Job` is a check with its protocol. A `Runner` takes a list of jobs, and returns a `CheckResult` for each.
//!
//! The folders are layers. Each uses only those above it in this table.
//!
//! | folder | contains |
//! |---|---|
//! | `result` | the result of a check, its failures and their order |
//! | `search` | one bare search: it builds a system, explores it, and replays the findings |
//! | `trial` | the one way to a search that the user has not asked for, with its budget |
//! | `explain` | what a report says beyond the verdicts: shorter runs, causes, caveats and advice |
//! | `growth` | how far properties hold beyond an instance |
//! | `check` | the steps of one check |
//! | `runner` | many checks at once: their turns, their progress, and shares of them |
//! | `tools` | comparing with a base, auditing a spec, and trying each deviation |

mod check;
mod explain;
pub(crate) mod growth;
mod result;
mod runner;
mod search;
mod tools;
mod trial;

pub(crate) use check::Check;
#[cfg(feature = "explorer")]
pub(crate) use check::page::{judged_as, onward_result};
#[cfg(feature = "explorer")]
pub(crate) use explain::faults;
#[cfg(feature = "commands")]
pub(crate) use explain::lifted_checks;
#[cfg(feature = "explorer")]
pub(crate) use explain::premises_about_faults;
pub(crate) use explain::{
    ADVISED_STATES, apply_hints, causes, commands_for_untested, name_revealing_instances, no_deviation_breaks,
    note_on_size, note_on_time, restrictions_of,
};
pub(crate) use result::record::Record;
pub(crate) use result::{
    CheckConclusion, CheckOutcome, Ground, Objection, Rank, ReplayTime, Unsupported, by_importance, is_proved, remedy,
};
pub use result::{CheckResult, Failure};
#[cfg(feature = "commands")]
pub(crate) use runner::History;
pub(crate) use runner::{Board, Claims, EventListener, Hurry, Live, RunEvent, checkpoints, locks, share};
pub use runner::{Job, Runner};
pub use search::RunOptions;
pub(crate) use search::walks::{NotWalked, PCT_DEPTH, WalkResult, Walked, system_of_walks, take_walks};
pub use search::walks::{ReportOptions, WalkFinding, walk_check};
#[cfg(feature = "cli")]
pub(crate) use search::worker;
pub(crate) use search::{Hardware, Search};
pub(crate) use tools::against::Followup;
#[cfg(feature = "commands")]
pub(crate) use tools::bounds::add_bound_edits;
pub(crate) use tools::{against, audit, source, variants};
pub(crate) use trial::{
    CodeOf, Division, InstanceCode, Key, Ledger, Purpose, RunLimits, Trial, WORK_DEFAULT, WORK_UNIT, digest_of,
    load_key,
};
