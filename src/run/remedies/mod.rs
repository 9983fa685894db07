//! Which other setting may decide a check that is undecided?
//!
//! Say that copies of a message pile up. A duplicating network counts them once, so that is a candidate. But a model with
//! connections refuses that network, and so does a check with a budget of duplicates. No list of such rules is kept
//! here. Instead the changed check is written as a user would write it, parsed, built and run for a few states. Only
//! a setting that passes becomes a [`Remedy`].

mod choice;

use serde::{Deserialize, Serialize};

pub(crate) use self::choice::ADVISED_STATES;
pub(super) use self::choice::remedies;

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
