//! The settings that may decide a check that is undecided.

use serde::{Deserialize, Serialize};

/// A setting that the check accepts, and that may help it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Remedy {
    pub(crate) change: Change,
    /// As the user would write it: `--network duplicating`, or in a spec `network = "duplicating"`.
    pub(crate) setting: String,
    /// Whether a short search with it has decided all that the check has left undecided, and has found no violation.
    #[serde(default)]
    pub(crate) has_helped: bool,
}

/// What a remedy changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Change {
    DuplicatingNetwork,
    UnorderedNetwork,
    /// A crash loses the messages to its node.
    LossAtCrash,
    /// Shares of version 0.8 have the alias, for advice that was not tried.
    #[serde(alias = "LongerTickInModel")]
    LongerTick,
}
