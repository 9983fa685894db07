//! What can happen in one step, as plain data.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::cut::Cut;
use super::encoding::FAILED_SAVE_KEY;
use crate::system::{InFlight, Value};

/// The kinds of action, in the order in which reports list them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum ActionKind {
    /// A message reaches its receiver.
    Deliver,
    /// A timer fires.
    Timeout,
    /// An actor's open choice is made.
    Choose,
    /// A node restarts from its storage.
    Restart,
    /// A paused node resumes.
    Resume,
    /// A network partition heals.
    Heal,
    /// Time passes.
    Tick,
    /// A message is lost.
    Drop,
    /// A message reaches its receiver and stays in flight.
    Duplicate,
    /// A message reaches its receiver with another payload.
    Corrupt,
    /// A node loses everything except its storage.
    Crash,
    /// A node crashes and loses its last save, or a save fails without a crash.
    LoseSave,
    /// A node crashes with its last save partly written, or loses unsynced writes in a power failure.
    TearSave,
    /// A node pauses.
    Pause,
    /// The network splits.
    Partition,
    /// A node's clock gains or loses a tick.
    Drift,
}

impl ActionKind {
    /// Every kind, in order.
    pub const ALL: [Self; 16] = [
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

    /// Whether the environment injects this action, as opposed to a normal step of the protocol.
    ///
    /// Faults are optional, so a state in which only faults are enabled counts as terminal.
    pub const fn is_fault(self) -> bool {
        use ActionKind::*;
        !matches!(self, Deliver | Timeout | Choose | Restart | Resume | Heal | Tick)
    }

    /// The keyword used in reports and traces.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Deliver => "deliver",
            Self::Timeout => "timeout",
            Self::Choose => "choose",
            Self::Restart => "restart",
            Self::Resume => "resume",
            Self::Heal => "heal",
            Self::Tick => "tick",
            Self::Drop => "drop",
            Self::Duplicate => "duplicate",
            Self::Corrupt => "corrupt",
            Self::Crash => "crash",
            Self::LoseSave => "lose-save",
            Self::TearSave => "tear-save",
            Self::Pause => "pause",
            Self::Partition => "partition",
            Self::Drift => "drift",
        }
    }
}

/// One step of a system, with its values. Nodes have their roster names.
///
/// In JSON it is an object tagged by `kind`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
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
        /// The value saved in this step before the crash, if any. Omitted from JSON if `None`.
        #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "crate::system::present")]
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
    /// The network splits: nothing passes from one side to another.
    Partition {
        /// The nodes of each side. For a one-way or partial partition, `[sender, "->", receiver]` for each
        /// direction that is cut.
        sides: Vec<Vec<String>>,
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
    crate::compat::former_action_items!();

    /// The action of a save that fails or ends in doubt.
    #[doc(hidden)]
    pub fn failed_save(node: String, choice: Value) -> Self {
        Self::Choose { node, key: FAILED_SAVE_KEY.to_owned(), choice }
    }

    /// Which kind of action this is.
    pub fn kind(&self) -> ActionKind {
        match self {
            Self::Deliver { .. } => ActionKind::Deliver,
            Self::Timeout { .. } => ActionKind::Timeout,
            Self::Choose { key, .. } if key == FAILED_SAVE_KEY => ActionKind::LoseSave,
            Self::Choose { .. } => ActionKind::Choose,
            Self::Restart { .. } => ActionKind::Restart,
            Self::Resume { .. } => ActionKind::Resume,
            Self::Heal => ActionKind::Heal,
            Self::Tick => ActionKind::Tick,
            Self::Drop { .. } => ActionKind::Drop,
            Self::Duplicate { .. } => ActionKind::Duplicate,
            Self::Corrupt { .. } => ActionKind::Corrupt,
            Self::Crash { .. } => ActionKind::Crash,
            Self::LoseSave { .. } | Self::LoseSaves { .. } => ActionKind::LoseSave,
            Self::CrashWithin { crash, .. } => crash.kind(),
            Self::TearSave { .. } => ActionKind::TearSave,
            Self::Pause { .. } => ActionKind::Pause,
            Self::Partition { .. } => ActionKind::Partition,
            Self::Drift { .. } => ActionKind::Drift,
        }
    }

    /// The action's text without its kind: `proposer0 -> acceptor1: Prepare { ballot: 1.0 }`. Empty for a tick or a
    /// heal.
    pub fn subject(&self) -> String {
        self.subject_with(Value::to_string)
    }

    /// The text with all parts of its values. Trace codes hash it, so it must not change.
    pub(crate) fn exact_text(&self) -> String {
        self.text_with(|value| format!("{value:#}"))
    }

    fn text_with(&self, show: fn(&Value) -> String) -> String {
        match self.subject_with(show) {
            subject if subject.is_empty() => self.kind().word().to_owned(),
            subject => format!("{} {subject}", self.kind().word()),
        }
    }

    fn subject_with(&self, show: fn(&Value) -> String) -> String {
        match self {
            Self::Deliver { from, to, message }
            | Self::Drop { from, to, message }
            | Self::Duplicate { from, to, message } => format!("{from} -> {to}: {}", show(message)),
            Self::Corrupt { from, to, message, arrives } => {
                format!("{from} -> {to}: {} as {}", show(message), show(arrives))
            }
            Self::Timeout { node, timer } => format!("{node}: {timer}"),
            // The label of a choice replaces its key too.
            Self::Choose { node, key, choice } if key.is_empty() => format!("{node}: {}", show(choice)),
            Self::Choose { node, key, choice } => format!("{node}: {key} = {}", show(choice)),
            Self::TearSave { node, storage } => format!("{node}: {storage}"),
            Self::LoseSaves { node, saves } => format!("{node}: {saves} saves"),
            Self::CrashWithin { node, step, .. } => {
                format!("{node} during {} {}", step.text_with(show), self.progress_with(show))
            }
            Self::Drift { node, ticks } => format!("{node}: {ticks:+}"),
            Self::Partition { sides } => Cut::of(sides).to_string(),
            Self::Restart { node }
            | Self::Resume { node }
            | Self::Crash { node }
            | Self::LoseSave { node }
            | Self::Pause { node } => node.clone(),
            Self::Heal | Self::Tick => String::new(),
        }
    }

    /// The progress of an interrupted step, in parentheses: `(saved 2; sent Ack to client0)`. Empty for other steps.
    #[doc(hidden)]
    pub fn progress(&self) -> String {
        self.progress_with(Value::to_string)
    }

    fn progress_with(&self, show: fn(&Value) -> String) -> String {
        let Self::CrashWithin { saved, sent, crash, .. } = self else { return String::new() };
        let saved = saved.iter().map(|saved| format!("saved {saved}"));
        let sent = sent.iter().map(|InFlight { to, message, .. }| format!("sent {} to {to}", show(message)));
        let lost = match &**crash {
            Self::LoseSave { .. } => Some("the last save is lost".to_owned()),
            Self::LoseSaves { saves, .. } => Some(format!("the last {saves} saves are lost")),
            Self::TearSave { storage, .. } => Some(format!("the storage is left as {storage}")),
            _ => None,
        };
        format!("({})", saved.chain(sent).chain(lost).collect::<Vec<_>>().join("; "))
    }

    /// The node at which the step happens; for a message, the receiver. `None` for a dropped message and for global
    /// actions.
    pub fn place(&self) -> Option<&str> {
        match self {
            Self::Deliver { to, .. } | Self::Duplicate { to, .. } | Self::Corrupt { to, .. } => Some(to),
            Self::Drop { .. } | Self::Partition { .. } | Self::Heal | Self::Tick => None,
            Self::Timeout { node, .. }
            | Self::Choose { node, .. }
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

    /// The step's message, if any: sender, receiver and original payload.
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

    /// Its message, timer or option.
    pub(crate) fn value_mut(&mut self) -> Option<&mut Value> {
        match self {
            Self::Deliver { message, .. }
            | Self::Drop { message, .. }
            | Self::Duplicate { message, .. }
            | Self::Corrupt { message, .. } => Some(message),
            Self::Timeout { timer, .. } => Some(timer),
            Self::Choose { choice, .. } => Some(choice),
            Self::CrashWithin { step, .. } => step.value_mut(),
            _ => None,
        }
    }

    /// The same action, with a duplicate as a first delivery.
    pub(crate) fn first_arrival(&self) -> Self {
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
            ActionKind::Duplicate => true,
            ActionKind::Deliver | ActionKind::Corrupt => keeps_delivered,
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

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text_with(Value::to_string))
    }
}
