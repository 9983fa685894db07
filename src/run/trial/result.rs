//! What has a trial found?

use std::fmt;

use quorate_core::engine::{StopReason, Verdict};
use quorate_core::system::Breakdown;

use crate::run::result::{CheckConclusion, CheckResult};
use crate::run::search::ReplayedRun;

/// Whether a property has a counterexample or a witness.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Finding {
    Found,
    /// A search has proved that it has none.
    Absent,
    Unknown(Unknown),
}

/// Why a trial has no answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Unknown {
    /// It has spent its work.
    Work,
    /// It has reached another limit, or was interrupted.
    Limit(StopReason),
    /// The model has no such instance or property, or the search does not apply to it.
    Rejected(String),
    /// The model's code has failed, or needs what the tool lacks.
    Breakdown(Breakdown),
}

impl fmt::Display for Unknown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Work => f.write_str("the limit on work was reached"),
            Self::Limit(reason) => reason.fmt(f),
            Self::Rejected(reason) => f.write_str(reason),
            Self::Breakdown(breakdown) => breakdown.fmt(f),
        }
    }
}

impl From<CheckConclusion> for Unknown {
    fn from(conclusion: CheckConclusion) -> Self {
        match conclusion {
            CheckConclusion::Rejected(reason) => Self::Rejected(reason),
            CheckConclusion::Unsupported(unsupported) => Self::Breakdown(Breakdown::Refusal(unsupported.refusal)),
            CheckConclusion::Panicked(message) => Self::Breakdown(Breakdown::Panic(message)),
            CheckConclusion::Skipped => Self::Limit(StopReason::Interrupted),
            CheckConclusion::OutOfTime => Self::Limit(StopReason::Time),
            CheckConclusion::Searched(_) => Self::Rejected("it has no such property".to_owned()),
        }
    }
}

impl From<Unknown> for CheckConclusion {
    fn from(unknown: Unknown) -> Self {
        match unknown {
            Unknown::Limit(StopReason::Time) => Self::OutOfTime,
            Unknown::Work | Unknown::Limit(_) => Self::Skipped,
            Unknown::Rejected(reason) => Self::Rejected(reason),
            Unknown::Breakdown(breakdown) => Self::of_breakdown(breakdown),
        }
    }
}

/// The result of [`Trial::decide`](super::Trial::decide).
pub(crate) struct TrialResult {
    /// The verdicts and traces. It has no failures, because nothing is expected of a trial.
    pub(crate) checked: CheckResult,
    /// The runs of the traces, indexed by property. Empty without verdicts.
    pub(in crate::run) runs: Vec<ReplayedRun>,
    /// In steps of the full search.
    pub(in crate::run) work: u64,
    /// Whether it has used up its allowance.
    pub(in crate::run) lacks_work: bool,
}

impl TrialResult {
    /// What is known of the property with this name.
    pub(in crate::run) fn finding(&self, property: &str) -> Finding {
        match self.checked.verdict_of(property) {
            Some(Verdict::Violated | Verdict::Reachable) => Finding::Found,
            Some(Verdict::Holds | Verdict::Unreachable) => Finding::Absent,
            Some(Verdict::Undecided(StopReason::Interrupted)) if self.lacks_work => Finding::Unknown(Unknown::Work),
            Some(Verdict::Undecided(reason)) => Finding::Unknown(Unknown::Limit(reason)),
            None => Finding::Unknown(self.checked.conclusion.clone().into()),
        }
    }
}
