//! What has happened in one step, in names and values?
//!
//! A search knows a step only by its index among the successors of a state. An [`Action`] is that step as plain data,
//! which stays meaningful in another process. Trace files store it as JSON:
//!
//! ```text
//! { "kind": "deliver", "from": "client0", "to": "server0", "message": { "Put": 3 } }
//! ```
//!
//! The [`place`](Action::place) of this action is `server0`, and its [`nodes`](Action::nodes) are `client0` and
//! `server0`.
//!
//! An *interrupted* step is a [`CrashWithin`](Action::CrashWithin). It contains two other actions: the step that the
//! node began, and the crash that ended it.

use super::StepKind;
use crate::system::{Cut, InFlight, Value};

/// One step of a system, with its values. Nodes have their roster names.
///
/// In JSON it is an object tagged by `kind`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// `message` reaches `to`.
    Deliver {
        /// The sender.
        from: String,
        /// The receiver.
        to: String,
        /// The payload.
        message: Value,
    },
    /// The timer `timer` of `node` fires.
    Timeout {
        /// The timer's owner.
        node: String,
        /// The timer.
        timer: Value,
    },
    /// The choice that `node` had left open under `key` is made.
    Choose {
        /// The node that chooses.
        node: String,
        /// The name of the choice.
        key: String,
        /// The chosen option.
        choice: Value,
    },
    /// A save of `node` fails or ends in doubt, and the node stays up.
    FailSave {
        /// The node that saves.
        node: String,
        /// What the node's handler gets as the end of the save.
        choice: Value,
    },
    /// `node` starts again from its storage.
    Restart {
        /// The node that restarts.
        node: String,
    },
    /// `node` resumes after a pause.
    Resume {
        /// The node that resumes.
        node: String,
    },
    /// The partition heals.
    Heal,
    /// One tick passes for all nodes.
    Tick,
    /// `message` is lost on its way to `to`.
    Drop {
        /// The sender.
        from: String,
        /// The intended receiver.
        to: String,
        /// The payload.
        message: Value,
    },
    /// `message` reaches `to`, and a copy of it stays in flight.
    Duplicate {
        /// The sender.
        from: String,
        /// The receiver.
        to: String,
        /// The payload.
        message: Value,
    },
    /// `message` reaches `to` as `arrives`.
    Corrupt {
        /// The sender.
        from: String,
        /// The receiver.
        to: String,
        /// The payload that was sent.
        message: Value,
        /// The payload that the receiver gets.
        arrives: Value,
    },
    /// `node` loses its state, timers and choices, and keeps its storage.
    Crash {
        /// The node that crashes.
        node: String,
    },
    /// `node` crashes and loses its last save.
    LoseSave {
        /// The node that crashes.
        node: String,
    },
    /// `node` crashes and loses several of its latest saves.
    LoseSaves {
        /// The node that crashes.
        node: String,
        /// How many saves are lost: 2 or more.
        saves: u32,
    },
    /// `node` crashes before the end of a step.
    CrashWithin {
        /// The node that crashes.
        node: String,
        /// The step.
        step: Box<Action>,
        /// The value saved in this step before the crash, if any.
        saved: Option<Value>,
        /// The messages sent in this step before the crash.
        sent: Vec<InFlight>,
        /// The crash: it may lose or tear a save.
        crash: Box<Action>,
    },
    /// `node` crashes with its last save partly written, or loses unsynced writes in a power failure.
    TearSave {
        /// The node that crashes.
        node: String,
        /// The resulting storage.
        storage: Value,
    },
    /// `node` pauses: it takes no step until it resumes.
    Pause {
        /// The node that pauses.
        node: String,
    },
    /// The network splits into sides, or some of its links are cut.
    Partition {
        /// Where no message passes.
        cut: Cut,
    },
    /// The clock of `node` gains a tick, or will miss the next one.
    Drift {
        /// The clock's owner.
        node: String,
        /// 1 for a gain, -1 for a loss.
        ticks: i8,
    },
}

impl Action {
    /// The kind of this action. An interrupted step has the kind of its crash.
    ///
    /// An action shows a power failure as a torn save, and an early timeout as any other. Only the system that has the
    /// step [distinguishes](crate::system::Successors::kind) them.
    pub fn kind(&self) -> StepKind {
        match self {
            Self::Deliver { .. } => StepKind::Deliver,
            Self::Timeout { .. } => StepKind::Timeout,
            Self::Choose { .. } => StepKind::Choose,
            Self::FailSave { .. } => StepKind::FailSave,
            Self::Restart { .. } => StepKind::Restart,
            Self::Resume { .. } => StepKind::Resume,
            Self::Heal => StepKind::Heal,
            Self::Tick => StepKind::Tick,
            Self::Drop { .. } => StepKind::Drop,
            Self::Duplicate { .. } => StepKind::Duplicate,
            Self::Corrupt { .. } => StepKind::Corrupt,
            Self::Crash { .. } => StepKind::Crash,
            Self::LoseSave { .. } | Self::LoseSaves { .. } => StepKind::LoseSave,
            Self::CrashWithin { crash, .. } => crash.kind(),
            Self::TearSave { .. } => StepKind::TearSave,
            Self::Pause { .. } => StepKind::Pause,
            Self::Partition { .. } => StepKind::Partition,
            Self::Drift { .. } => StepKind::Drift,
        }
    }

    /// The node at which the step happens; for a message, the receiver. `None` for a dropped message and for global
    /// actions.
    pub fn place(&self) -> Option<&str> {
        match self {
            Self::Deliver { to, .. } | Self::Duplicate { to, .. } | Self::Corrupt { to, .. } => Some(to),
            Self::Drop { .. } | Self::Partition { .. } | Self::Heal | Self::Tick => None,
            Self::Timeout { node, .. }
            | Self::Choose { node, .. }
            | Self::FailSave { node, .. }
            | Self::Restart { node }
            | Self::Resume { node }
            | Self::Crash { node }
            | Self::LoseSave { node }
            | Self::LoseSaves { node, .. }
            | Self::CrashWithin { node, .. }
            | Self::TearSave { node, .. }
            | Self::Pause { node }
            | Self::Drift { node, .. } => Some(node),
        }
    }

    /// The step's message, if any: sender, receiver and original payload. An interrupted step has the message that it
    /// began with.
    pub fn message(&self) -> Option<(&str, &str, &Value)> {
        match self {
            Self::Deliver { from, to, message }
            | Self::Drop { from, to, message }
            | Self::Duplicate { from, to, message }
            | Self::Corrupt { from, to, message, .. } => Some((from, to, message)),
            Self::CrashWithin { step, .. } => step.message(),
            _ => None,
        }
    }

    /// The message, timer or option that the step begins with, so that a report can put a label in its place. `None` if
    /// the step has none.
    pub fn value_mut(&mut self) -> Option<&mut Value> {
        match self {
            Self::Deliver { message, .. }
            | Self::Drop { message, .. }
            | Self::Duplicate { message, .. }
            | Self::Corrupt { message, .. } => Some(message),
            Self::Timeout { timer, .. } => Some(timer),
            Self::Choose { choice, .. } | Self::FailSave { choice, .. } => Some(choice),
            Self::CrashWithin { step, .. } => step.value_mut(),
            _ => None,
        }
    }

    /// Returns a copy in which a `Duplicate` is a `Deliver`, also within an interrupted step.
    ///
    /// The receiver handles both alike. So two steps with equal results here differ at most in whether a copy of the
    /// message stays in flight.
    pub fn first_arrival(&self) -> Self {
        match self.clone() {
            Self::Duplicate { from, to, message } => Self::Deliver { from, to, message },
            Self::CrashWithin { node, step, saved, sent, crash } => {
                Self::CrashWithin { node, step: Box::new(step.first_arrival()), saved, sent, crash }
            }
            other => other,
        }
    }

    /// Whether the step's message stays in flight. `keeps_delivered` is whether the network keeps a message after
    /// delivery, corrupted or not.
    pub fn leaves_in_flight(&self, keeps_delivered: bool) -> bool {
        if let Self::CrashWithin { step, .. } = self {
            return step.leaves_in_flight(keeps_delivered);
        }

        match self.kind() {
            StepKind::Duplicate => true,
            StepKind::Deliver | StepKind::Corrupt => keeps_delivered,
            _ => false,
        }
    }

    /// The nodes involved: the sender and receiver of a message, or the acting node. Empty for global actions.
    pub fn nodes(&self) -> Vec<&str> {
        match self.message() {
            Some((from, to, _)) => vec![from, to],
            None => Vec::from_iter(self.place()),
        }
    }
}
