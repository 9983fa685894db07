//! The events of a node, encoded as numbers.
//!
//! A *code* has a tag for the kind of event in its four highest bits, and the event's own number below. So `Timeout(2)`
//! is `1 << 28 | 2`. Codes are the keys of caches, and checkpoints store them, so a tag never changes. No tag is 15,
//! which leaves `u32::MAX` free to mean "none".

use quorate_system::running::Handler;
use quorate_system::system::StepKind;

use crate::cluster::rules::{Cost, Passing};

/// An event at one node. A message is identified by its number among those ever sent to the node. A timer or option is
/// identified by its index in the node state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum NodeEvent {
    Start,
    Crash,
    /// A crash that loses the last save and this many before it.
    LoseSave(u32),
    /// A torn save or a power failure, by its index among the [damages](super::NodeGraphs::damages) of the node.
    Damage(u32),
    Restart,
    Pause,
    Resume,
    Tick(Passing),
    Deliver(u32),
    Timeout(u32),
    Choose(u32),
    /// A crash within a step, by number among those of the node.
    Interrupted(u32),
    /// The answer of this node may never come, so the timers that wait for it become ordinary ones. Those that end
    /// its sessions leave it the time to notice.
    Unanswered(u32),
}

const TAG_SHIFT: u32 = 28;

impl NodeEvent {
    /// The event as one number, below 2^32 - 1.
    ///
    /// # Panics
    /// If a node has 2^28 or more distinct messages.
    pub(crate) fn code(self) -> u32 {
        let (tag, number) = match self {
            Self::Deliver(message) => (0, message),
            Self::Timeout(timer) => (1, timer),
            Self::Choose(option) => (2, option),
            Self::Start => (3, 0),
            Self::Crash => (4, 0),
            Self::Restart => (5, 0),
            Self::LoseSave(earlier) => (6, earlier),
            Self::Damage(rest) => (7, rest),
            Self::Pause => (8, 0),
            Self::Resume => (9, 0),
            Self::Tick(passing) => (10, passing.code()),
            Self::Interrupted(number) => (11, number),
            Self::Unanswered(peer) => (12, peer),
        };
        assert!(number < 1 << TAG_SHIFT, "fewer than 2^28 distinct messages to one node");
        tag << TAG_SHIFT | number
    }

    /// Whether a handler of the protocol runs for it.
    pub(crate) fn runs_handler(self) -> bool {
        self.handler() != Handler::Other
    }

    /// The handler that is called for it. A crash within a step has none of its own.
    pub(super) fn handler(self) -> Handler {
        use NodeEvent::*;
        match self {
            Start | Restart => Handler::OnStart,
            Deliver(_) => Handler::OnMsg,
            Timeout(_) => Handler::OnTimeout,
            Choose(_) => Handler::OnRandom,
            Crash | LoseSave(_) | Damage(_) | Pause | Resume | Tick(_) | Interrupted(_) | Unanswered(_) => {
                Handler::Other
            }
        }
    }

    /// The event with that code. `None` for a tag or a tick that no event has, as in a damaged checkpoint.
    pub(crate) fn from_code(code: u32) -> Option<Self> {
        let number = code & ((1 << TAG_SHIFT) - 1);
        Some(match code >> TAG_SHIFT {
            0 => Self::Deliver(number),
            1 => Self::Timeout(number),
            2 => Self::Choose(number),
            3 => Self::Start,
            4 => Self::Crash,
            5 => Self::Restart,
            6 => Self::LoseSave(number),
            7 => Self::Damage(number),
            8 => Self::Pause,
            9 => Self::Resume,
            10 => Self::Tick(Passing::from_code(number)?),
            11 => Self::Interrupted(number),
            12 => Self::Unanswered(number),
            _ => return None,
        })
    }
}

/// A crash of a node: the kind and the number of its step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Crash {
    pub(crate) kind: StepKind,
    pub(crate) number: u32,
}

impl Crash {
    pub(crate) fn event(self) -> NodeEvent {
        match self.kind {
            StepKind::LoseSave => NodeEvent::LoseSave(self.number),
            StepKind::TearSave | StepKind::PowerFailure => NodeEvent::Damage(self.number),
            _ => NodeEvent::Crash,
        }
    }
}

/// A crash within the first start of a node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CrashedStart {
    pub(crate) node: usize,
    /// Its place among the crashes within that start.
    pub(super) place: u32,
    pub(super) crash: Crash,
}

impl CrashedStart {
    pub(crate) fn cost(self) -> Cost<'static> {
        Cost { kind: self.crash.kind, number: self.crash.number, within: None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_event_has_its_own_code() {
        let events = [
            NodeEvent::Start,
            NodeEvent::Crash,
            NodeEvent::LoseSave(0),
            NodeEvent::LoseSave(1),
            NodeEvent::Interrupted(7),
            NodeEvent::Damage(7),
            NodeEvent::Unanswered(7),
            NodeEvent::Restart,
            NodeEvent::Pause,
            NodeEvent::Resume,
            NodeEvent::Tick(Passing::World),
            NodeEvent::Tick(Passing::Both),
            NodeEvent::Deliver(7),
            NodeEvent::Timeout(7),
            NodeEvent::Choose(7),
        ];
        assert!(events.iter().all(|event| NodeEvent::from_code(event.code()) == Some(*event)));
        assert_eq!(NodeEvent::from_code(u32::MAX), None);
    }
}
