//! Which kinds of step are there?
//!
//! For example, a message that reaches its receiver is a [`Deliver`](StepKind::Deliver), and one that is lost is a
//! [`Drop`](StepKind::Drop). Only the second is a *fault*: the environment injects it, and it never has to happen.
//! Recovery from a fault, such as a restart, is no fault, so fairness can require it.
//!
//! Fairness, the weights of walks, stored statistics and the keywords of traces group the kinds into 16 *basic* ones.
//! Three kinds are not basic:
//!
//! | step | kind | basic kind |
//! |---|---|---|
//! | a save returns an error | `FailSave` | `LoseSave` |
//! | a crash loses writes that are not synced | `PowerFailure` | `TearSave` |
//! | a timer fires although its answer can still come | `EarlyTimeout` | `Timeout` |

use serde::Serialize;

/// The kind of a step.
///
/// The kinds of a node's steps come first, so that a cluster can store such a kind in four bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum StepKind {
    /// A message reaches its receiver.
    Deliver,
    /// A timer fires.
    Timeout,
    /// An open choice is made.
    Choose,
    /// A node restarts from its storage.
    Restart,
    /// A paused node resumes.
    Resume,
    /// A message is lost.
    Drop,
    /// A message reaches its receiver and stays in flight.
    Duplicate,
    /// A message reaches its receiver with another payload.
    Corrupt,
    /// A node loses everything except its storage.
    Crash,
    /// A node crashes, and loses one or more of its last saves.
    LoseSave,
    /// A node crashes with its last save partly written.
    TearSave,
    /// A node pauses.
    Pause,
    /// A save fails or ends in doubt, and its node stays up.
    FailSave,
    /// A node crashes, and loses writes that are not synced.
    PowerFailure,
    /// A timer fires although the answer that it waits for can still come.
    EarlyTimeout,
    /// The network splits.
    Partition,
    /// A partition heals.
    Heal,
    /// Time passes.
    Tick,
    /// A node's clock gains or loses a tick.
    Drift,
}

impl StepKind {
    /// The number of kinds.
    pub const COUNT: usize = 19;

    /// Every kind, in order: `kind as usize` is its index here.
    pub const ALL: [Self; Self::COUNT] = [
        Self::Deliver,
        Self::Timeout,
        Self::Choose,
        Self::Restart,
        Self::Resume,
        Self::Drop,
        Self::Duplicate,
        Self::Corrupt,
        Self::Crash,
        Self::LoseSave,
        Self::TearSave,
        Self::Pause,
        Self::FailSave,
        Self::PowerFailure,
        Self::EarlyTimeout,
        Self::Partition,
        Self::Heal,
        Self::Tick,
        Self::Drift,
    ];

    /// The basic kinds, in the order in which reports list them and files store their counts.
    pub const BASIC: [Self; 16] = [
        Self::Deliver,
        Self::Timeout,
        Self::Choose,
        Self::Restart,
        Self::Resume,
        Self::Heal,
        Self::Tick,
        Self::Drop,
        Self::Duplicate,
        Self::Corrupt,
        Self::Crash,
        Self::LoseSave,
        Self::TearSave,
        Self::Pause,
        Self::Partition,
        Self::Drift,
    ];

    /// Whether the environment injects the step, so that it never has to happen. An early timeout is a fault here,
    /// although its basic kind is not.
    pub const fn is_fault(self) -> bool {
        use StepKind::*;
        !matches!(self, Deliver | Timeout | Choose | Restart | Resume | Heal | Tick)
    }

    /// Whether the node that takes the step is down afterwards. A failed save leaves it up.
    pub const fn is_crash(self) -> bool {
        matches!(self, Self::Crash | Self::LoseSave | Self::TearSave | Self::PowerFailure)
    }

    /// The keyword used in reports and traces.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Deliver => "deliver",
            Self::Timeout => "timeout",
            Self::Choose => "choose",
            Self::Restart => "restart",
            Self::Resume => "resume",
            Self::Drop => "drop",
            Self::Duplicate => "duplicate",
            Self::Corrupt => "corrupt",
            Self::Crash => "crash",
            Self::LoseSave => "lose-save",
            Self::TearSave => "tear-save",
            Self::Pause => "pause",
            Self::FailSave => "fail-save",
            Self::PowerFailure => "power-failure",
            Self::EarlyTimeout => "early-timeout",
            Self::Partition => "partition",
            Self::Heal => "heal",
            Self::Tick => "tick",
            Self::Drift => "drift",
        }
    }

    /// The [basic](Self::BASIC) kind that includes this one.
    #[inline]
    pub const fn basic(self) -> Self {
        match self {
            Self::FailSave => Self::LoseSave,
            Self::PowerFailure => Self::TearSave,
            Self::EarlyTimeout => Self::Timeout,
            basic => basic,
        }
    }

    /// The index of its basic kind in [`BASIC`](Self::BASIC).
    #[inline]
    pub const fn basic_ix(self) -> usize {
        match self {
            Self::Deliver => 0,
            Self::Timeout | Self::EarlyTimeout => 1,
            Self::Choose => 2,
            Self::Restart => 3,
            Self::Resume => 4,
            Self::Heal => 5,
            Self::Tick => 6,
            Self::Drop => 7,
            Self::Duplicate => 8,
            Self::Corrupt => 9,
            Self::Crash => 10,
            Self::LoseSave | Self::FailSave => 11,
            Self::TearSave | Self::PowerFailure => 12,
            Self::Pause => 13,
            Self::Partition => 14,
            Self::Drift => 15,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kinds_are_listed_by_their_indices() {
        for (ix, kind) in StepKind::ALL.into_iter().enumerate() {
            assert_eq!(kind as usize, ix);
            assert_eq!(StepKind::BASIC[kind.basic_ix()], kind.basic());
        }
        assert!(StepKind::BASIC.into_iter().enumerate().all(|(ix, kind)| kind.basic_ix() == ix));
    }
}
