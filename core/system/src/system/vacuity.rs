//! Why did a property that holds have nothing to judge?
//!
//! "Every request leads to a reply" holds in an instance in which no client sends a request. Its trigger never holds, so
//! its vacuity is [`Vacuity::NeverTriggered`], and reports say that the property is not tested.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Why a property that holds had nothing to judge in a complete search, or in random walks.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Vacuity {
    /// The property reads the history, which is the same in all states.
    HistoryUnchanged,
    /// The property asks whether calls are linearizable, and no call returns.
    NoCallReturns,
    /// The property is about steps, and no step changes what it reads.
    NoStep,
    /// The property is about deadlocks or liveness, and its condition finds nothing missing in any state.
    NothingPending,
    /// The trigger of a `leads-to` property never holds while something is missing.
    NeverTriggered,
    /// The goal of an `eventually` property holds at the start.
    GoalAtStart,
    /// The protocol says that the property does not apply to the instance.
    Inapplicable,
    /// The goal of the property holds in no state: a bound or an assumption cuts every fair run.
    AllRunsCut,
    /// No random walk has come to a state in which the property can be evaluated.
    NeverEvaluated,
    /// The model takes no step, or only faults after which no node does anything new.
    Standstill,
    /// The property asks whether calls are linearizable, and no call of the operation with this name returns.
    NeverReturns(String),
}

impl fmt::Display for Vacuity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NeverReturns(operation) => return write!(f, "`{operation}` is invoked, and returns in no run"),
            Self::Standstill => "the model takes no step",
            Self::HistoryUnchanged => "the history never changes",
            Self::NoCallReturns => "no recorded call returns",
            Self::NoStep => "no step changes what it reads",
            Self::NothingPending => "nothing is ever pending",
            Self::NeverTriggered => "its trigger never holds while something is pending",
            Self::GoalAtStart => "its goal holds at the start",
            Self::AllRunsCut => "a bound or an assumption cuts every run before its goal",
            Self::NeverEvaluated => "no walk has evaluated it",
            Self::Inapplicable => "it does not apply with these parameters",
        })
    }
}
