//! What does a report say about a run? Its *account* holds all of that as typed facts.
//!
//! The facts come from the searches, and from what the model [declares](crate::system::Declarations). Suppose that two
//! checks of one protocol hold, and reach the same bound. Each has the headline "1 property holds up to a bound, with 1
//! warning", and the run has one warning that names both. A format only renders these facts, so a new caveat or cause
//! appears in all formats at once.
//!
//! | file | contains |
//! |---|---|
//! | `run`, `whole` | a run that has ended; its account, and that of each check |
//! | `unstarted` | a run whose model does not load, or whose spec is wrong |
//! | `reasons`, `undecided` | why a check did not pass; its undecided properties, by reason |
//! | `next` | the command that repeats a check, or may decide it |
//! | `finding`, `cause` | a counterexample with its steps, its place and its values; its cause |
//! | `caveat`, `gather` | a caveat as reports show it; all caveats of a check |
//! | `shared`, `unreached` | the caveats of several checks, each once; one warning for the code of a file that never ran |
//! | `explorer` | what the explorer says about a search |
//! | `ruling`, `objections` | which caveats keep a check from passing, and its exit code and result line; when it gets them |
//! | `setting`, `headline` | the first and the last line about a check: its instance; its answer and colour |
//! | `phrases` | several names in one sentence |
//! | `headline/grounds` | the assumption that a pass rests on most, and what happens without it |
//! | `walks`, `growth` | the account of random walks; how far each property holds |
//! | `change`, `survey` | what has changed since a base, and why; what an edit does beside the checks |

mod cause;
mod caveat;
mod change;
#[cfg(feature = "explorer")]
mod explorer;
mod finding;
mod gather;
#[cfg(feature = "explorer")]
pub(crate) mod growth;
mod headline;
mod next;
mod objections;
mod phrases;
mod reasons;
mod ruling;
mod run;
mod setting;
mod shared;
mod survey;
mod undecided;
mod unreached;
mod unstarted;
mod walks;
mod whole;

pub(crate) use cause::{Cause, LateMessage, deviations, missed_messages};
pub(crate) use caveat::{ReportedCaveat, STALE_MESSAGES, SYMMETRY};
pub(crate) use change::{ChangeAccount, Topic, diff};
#[cfg(feature = "explorer")]
pub(crate) use explorer::SearchAccount;
pub(crate) use finding::{Finding, NOT_REPLAYED, explore_command, open_command};
pub(crate) use gather::caveats;
#[cfg(feature = "commands")]
pub(crate) use headline::{Grounds, Premise};
pub(crate) use headline::{Headline, Tone, with_warnings};
pub(crate) use next::{again_command, next_command};
pub(crate) use objections::{add_objections, objections, with_objections_so_far};
pub(crate) use reasons::{OUT_OF_TIME, UnsupportedRow, error_text, failing_traces, failure_text, trace_of};
pub(crate) use run::RunResult;
pub(crate) use setting::{setting, setting_of_instance};
pub(crate) use shared::Shared;
pub(crate) use survey::excuse_text;
pub(crate) use undecided::attempts::{advice_on_size, clear};
pub(crate) use undecided::{UndecidedGroup, undecided};
pub(crate) use unstarted::unstarted;
pub(crate) use walks::WalkAccount;
#[cfg(feature = "commands")]
pub(crate) use whole::is_repeated_by;
pub(crate) use whole::{Account, CheckAccount, Overall};
