//! Which line of a scenario does no run match?

use quorate_search::engine::{Attempt, Decisions, Ended, StopReason};
use thiserror::Error;

/// The first line that a search has not matched, although it has seen all runs of its system. The scenario is rejected
/// only if the runs that this system discards do not match it either.
#[derive(Debug, Error)]
#[error("{place}: no run fits the scenario up to this line; {hint}")]
pub struct Misfit {
    place: String,
    hint: String,
}

impl Misfit {
    /// That of a search along a scenario. `None` if a run fits, or the search has ended at a limit.
    pub fn of(decisions: &Decisions) -> Option<Self> {
        let has_seen_all = decisions.first().ended == Ended::Cut(StopReason::Reduced);

        decisions.attempts().iter().find_map(|attempt| match attempt {
            Attempt::Unmatched { place, hint } if has_seen_all => {
                Some(Self { place: place.clone(), hint: hint.clone() })
            }
            _ => None,
        })
    }

    /// The report of a line that other `runs` may match.
    pub fn in_doubt(self, runs: &str) -> Attempt {
        Attempt::Unmatched { place: self.place, hint: format!("{}; it may need {runs}", self.hint) }
    }
}
