//! Why a property that holds had nothing to judge.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Why a property that holds had nothing to judge in a complete search.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Vacuity {
    /// It reads the history, which is the same in all states.
    HistoryUnchanged,
    /// It asks whether calls are linearizable, and no call returns.
    NoCallReturns,
    /// It is about steps, and no step changes what it reads.
    NoStep,
    /// It is about deadlocks or liveness, and its condition finds nothing missing in any state.
    NothingPending,
    /// It is a `leads-to` property whose trigger never holds while something is missing.
    NeverTriggered,
    /// It is an `eventually` property whose goal holds at the start.
    GoalAtStart,
    /// The protocol says that it does not [apply](crate::model::Protocol::applies) to the instance.
    Inapplicable,
    /// Its goal holds in no state: a bound or an assumption cuts every fair run.
    AllRunsCut,
}

impl fmt::Display for Vacuity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::HistoryUnchanged => "the history never changes",
            Self::NoCallReturns => "no recorded call returns",
            Self::NoStep => "no step changes what it reads",
            Self::NothingPending => "nothing is ever pending",
            Self::NeverTriggered => "its trigger never holds while something is pending",
            Self::GoalAtStart => "its goal holds at the start",
            Self::AllRunsCut => "a bound or an assumption cuts every run before its goal",
            Self::Inapplicable => "it does not apply with these parameters",
        })
    }
}
