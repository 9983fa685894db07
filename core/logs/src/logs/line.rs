//! What one line of a log says.

use quorate_system::system::StepKind;

use super::pattern::Pattern;

/// What happened to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    Receive,
    /// Part of the node's latest step.
    Send,
    Timeout,
    Choose,
    Crash,
    Restart,
    /// Any step of the node.
    Step,
    /// No step: the line only reports the node's state.
    State,
    /// `Receive` or `Send`.
    Message,
}

impl Event {
    pub const WORDS: [(&str, Self); 9] = [
        ("receive", Self::Receive),
        ("send", Self::Send),
        ("timeout", Self::Timeout),
        ("choose", Self::Choose),
        ("crash", Self::Crash),
        ("restart", Self::Restart),
        ("step", Self::Step),
        ("state", Self::State),
        ("message", Self::Message),
    ];

    /// The events for which a log can be complete.
    pub const SPECIFIC: &[(&str, Self)] = Self::WORDS.split_at(Self::Step as usize).0;

    pub(super) fn word(self) -> &'static str {
        Self::WORDS[self as usize].0
    }

    /// How a node sees a step; `None` if it does not notice it.
    pub(super) fn of(kind: StepKind) -> Option<Self> {
        match kind {
            StepKind::Deliver | StepKind::Duplicate | StepKind::Corrupt => Some(Self::Receive),
            StepKind::Timeout | StepKind::EarlyTimeout => Some(Self::Timeout),
            StepKind::Choose | StepKind::FailSave => Some(Self::Choose),
            StepKind::Crash | StepKind::LoseSave | StepKind::TearSave | StepKind::PowerFailure => Some(Self::Crash),
            StepKind::Restart => Some(Self::Restart),
            StepKind::Drop
            | StepKind::Pause
            | StepKind::Resume
            | StepKind::Partition
            | StepKind::Heal
            | StepKind::Tick
            | StepKind::Drift => None,
        }
    }

    /// Whether a line with this event may stand for the specific event `other`.
    pub(super) fn covers(self, other: Self) -> bool {
        match self {
            Self::Step => other != Self::Send,
            Self::Message => matches!(other, Self::Receive | Self::Send),
            _ => self == other,
        }
    }
}

/// A line in the model's terms. What it does not mention may be anything.
#[derive(Clone, Debug)]
pub(super) struct Line {
    /// The number of its record.
    pub(super) number: usize,
    pub(super) time_ns: Option<i128>,
    pub(super) node: Option<usize>,
    pub(super) event: Event,
    pub(super) from: Option<usize>,
    pub(super) to: Option<usize>,
    /// The message, timer or choice.
    pub(super) input: Pattern,
    /// The node's state before the step.
    pub(super) before: Pattern,
    /// The node's state after the step.
    pub(super) state: Pattern,
    /// What else the node has after the step: `saved`, `timers` and `choices`.
    pub(super) rest: Pattern,
}
