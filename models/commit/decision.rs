//! Types that all commit protocols share: votes, outcomes and multicast modes.

use quorate::{Rename, choice_param};
use serde::Serialize;

/// How a transaction ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Outcome {
    /// All its effects persist.
    Commit,
    /// It leaves no effect.
    Abort,
}

/// A participant's answer to the question whether it can commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Vote {
    /// It promises to carry out either outcome.
    Yes,
    /// It has aborted.
    No,
}

choice_param! {
    /// How a message to all participants is sent.
    pub enum Multicast {
        /// One send a step, in any order: the sender may crash between two sends.
        OneByOne = "one-by-one",
        /// All sends in one step.
        AtOnce = "at-once",
    }
}
