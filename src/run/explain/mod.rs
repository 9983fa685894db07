//! What does a report say beyond the verdicts?
//!
//! Suppose that a walk finds two leaders after 26 steps, with a crash among them. The files here find a run of 8 steps, see
//! that it needs no crash, and name the step after which the violation is unavoidable. Each of their searches is a
//! [trial](super::trial), and none changes a verdict of the check.
//!
//! | file | question |
//! |---|---|
//! | `continuing` | What else is violated, just beyond the first violation? |
//! | `shortening`, `analysis` | Is there a shorter run, or one with fewer faults? Where does it go wrong? |
//! | `causes` | Has a violation other causes? |
//! | `faults` | What does a user get who asks about a fault, if the runs of the check do not have it? |
//! | `confirm` | Which caveats do real runs support? |
//! | `untested`, `repetition` | What has a check not tested? Is it the same without a deviation or an assumption? |
//! | `hints`, `restrictions` | What does the protocol say about a check? What limits it, before any search? |
//! | `census`, `multipliers`, `remedies` | Why is a check large, and which settings may help? |
//! | `editions` | Does a lock differ only because an earlier version wrote it? |

pub(super) mod analysis;
pub(crate) mod causes;
pub(super) mod census;
pub(super) mod confirm;
pub(super) mod continuing;
pub(super) mod editions;
#[cfg(feature = "explorer")]
pub(crate) mod faults;
pub(super) mod hints;
pub(super) mod multipliers;
pub(super) mod remedies;
pub(super) mod repetition;
pub(super) mod restrictions;
pub(super) mod shortening;
pub(super) mod untested;

pub(crate) use self::confirm::deviations::no_deviation_breaks;
#[cfg(feature = "commands")]
pub(crate) use self::hints::lifted_checks;
#[cfg(feature = "explorer")]
pub(crate) use self::hints::premises_about_faults;
pub(crate) use self::hints::{apply_hints, commands_for_untested, note_on_size, note_on_time};
pub(crate) use self::remedies::ADVISED_STATES;
pub(crate) use self::restrictions::restrictions_of;
pub(crate) use self::untested::name_revealing_instances;
