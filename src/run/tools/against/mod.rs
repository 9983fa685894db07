//! Compares the results of checks with those of an earlier version, the *base*, and explains what has changed.
//!
//! Checks whose results have changed because of the same lines are one [`Change`].
//!
//! | file | contains |
//! |---|---|
//! | `compare`, `followup` | the comparison of all checks; what reports get of it |
//! | `case`, `group` | the comparison of one check; the checks that share a cause |
//! | `survey` | searching the neighbours of a check for what an edit breaks |
//! | `regression` | whether a violation in a neighbour counts against the edit |
//! | `replay` | whether an undecided base has a new counterexample too |
//! | `known` | the instances that the original of a fork is known to fail |
//! | `lost` | the progress that only the original of a fork makes while a node stays down |
//! | `version`, `program` | running a check on a model of this process, or in another program |
//! | `messages`, `serve` | what the two programs exchange; this program as the base of another |
//! | `changed` | the verdicts and counts that differ |
//! | `walker` | single steps of a version |
//! | `divergence` | where the base leaves a new counterexample |
//! | `runs` | a shortest run that only one version allows |
//! | `locate` | the changed lines that account for a result |

mod case;
mod changed;
mod compare;
mod divergence;
mod error;
mod followup;
mod group;
mod known;
mod locate;
mod lost;
mod messages;
mod program;
mod regression;
mod replay;
mod runs;
#[cfg(feature = "commands")]
mod serve;
mod survey;
mod version;
mod walker;

pub(crate) use self::case::{Base, Shown};
pub(crate) use self::changed::{Changed, Flip};
pub(crate) use self::compare::compare;
pub(crate) use self::divergence::Divergence;
pub(crate) use self::followup::Followup;
pub(crate) use self::group::Change;
pub(crate) use self::known::{Gain, KnownFailure, KnownFailures};
pub(crate) use self::locate::{Edits, Place, Places, SourceLine};
pub(crate) use self::program::Program;
pub(crate) use self::regression::{Baseline, Excuse, Regression};
pub(crate) use self::runs::{Runs, Side};
#[cfg(feature = "commands")]
pub(crate) use self::serve::{refuse, serve};
pub(crate) use self::survey::{Loss, Survey, SurveyLimit, Uncounted};
pub(crate) use self::version::{Answer, Version};
