//! How does quorate search what the user has not asked for? Every such search is a [`Trial`].
//!
//! Suppose that a witness is unreachable with `-p terms=1`, and that a report wants to know whether that option is to blame:
//!
//! ```text
//! let relaxed = check.instance.edit(entry, |request| request.params.shift_remove("terms"));
//! let trial = Trial::new(Purpose::Witness, &check.with_instance(relaxed), entry, run);
//! let finding = trial.about([witness]).until_found().decide().finding(witness);
//! ```
//!
//! The finding is *found*, *absent*, or *unknown* with a reason. The trial takes care of everything else:
//!
//! - Its [`Purpose`] has its budget, in states and in work. No budget is a time, so a trial gives the same result on every
//!   machine. The clock ends it only if the user has set a time.
//! - A signal ends it.
//! - If the model's code panics, the result is unknown. So a further search never costs a check its verdicts.
//!
//! Clippy forbids the other ways to start a search.
//!
//! | file | contains |
//! |---|---|
//! | `budget` | the table of budgets, and work that several trials share |
//! | `division` | which searches a share does, and how the merge gets their results |
//! | `meter` | counting work, and ending a search |
//! | `request` | what a trial searches, and the ways to run it |
//! | `result` | what it has found |

mod budget;
mod division;
mod meter;
mod request;
mod result;

pub(crate) use self::budget::{Purpose, WORK_DEFAULT, WORK_UNIT};
pub(super) use self::budget::{WorkPool, load_work};
pub(super) use self::division::divide;
pub(crate) use self::division::{CodeOf, Division, InstanceCode, Key, Ledger, LedgerEntries, digest_of, load_key};
pub(crate) use self::meter::RunLimits;
pub(super) use self::meter::{Meter, supervised};
pub(crate) use self::request::Trial;
pub(super) use self::result::{Finding, TrialResult, Unknown};
