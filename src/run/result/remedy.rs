//! The settings that may decide a check that is undecided.

use serde::{Deserialize, Serialize};

/// A setting that the check accepts, and that may help it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Remedy {
    pub(crate) change: Change,
    /// As the user would write it: `--network duplicating`, or in a spec `network = "duplicating"`.
    pub(crate) setting: String,
}

/// What a remedy changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Change {
    DuplicatingNetwork,
    UnorderedNetwork,
    /// A crash loses the messages to its node.
    LossAtCrash,
    LongerTick,
    /// No option can change the tick, but the model can. The setting is a duration.
    LongerTickInModel,
}
