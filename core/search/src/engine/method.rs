//! The kinds of search.

use serde::{Deserialize, Serialize};

/// A kind of search. `Searches` runs them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Method {
    /// The full search, and in a large model the others beside it.
    #[default]
    Auto,
    /// Every reachable state, breadth first.
    Full,
    /// Only the states with the most messages, on a network that keeps them all. It decides safety properties, and
    /// may prove the others.
    Reduced,
    /// Random walks. They find violations, and prove nothing.
    Walks,
    /// One order of the steps that commute, without dead messages. It also decides deadlocks and weakly fair liveness.
    Commuting,
    /// For clients around servers: a set of states for each client. It also decides deadlocks and weakly fair liveness.
    Decoupled,
    /// For timers that resend without a bound: the copies of a message are not counted.
    Resend,
    /// The full search, with one state for all that differ only in the names of nodes. It decides what needs no fairness.
    Symmetric,
    /// The runs that fit the scenario of a check. It finds violations, and proves nothing. Only a scenario selects it.
    Scenario,
}

impl Method {
    /// Every method that a check can name, with its keyword.
    pub const KEYWORDS: &[(&str, Self)] = &[
        ("auto", Self::Auto),
        ("full", Self::Full),
        ("reduced", Self::Reduced),
        ("walks", Self::Walks),
        ("commuting", Self::Commuting),
        ("decoupled", Self::Decoupled),
        ("resend", Self::Resend),
        ("symmetric", Self::Symmetric),
    ];

    /// Whether it is one of the searches that prove properties on fewer states than the full one.
    pub const fn is_reduction(self) -> bool {
        matches!(self, Self::Reduced | Self::Commuting | Self::Decoupled | Self::Resend | Self::Symmetric)
    }

    /// The keyword used in specs and reports.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Scenario => "scenario",
            _ => Self::KEYWORDS[self as usize].0,
        }
    }
}
