//! How does an [`Action`] read in one line?
//!
//! The text is the keyword of its basic kind, and then its *subject*: the nodes and values.
//!
//! ```text
//! deliver client0 -> server0: Put(3)
//! timeout client0: Retry
//! tick
//! crash server0 during deliver client0 -> server0: Put(3) (saved 3; sent Ack to client0)
//! ```
//!
//! The last one is an *interrupted* step, and the parentheses have its *progress*: what the node did before it crashed.
//!
//! Trace codes contain hashes of [`Action::exact_text`]. So a change to any of these texts invalidates stored codes.

use std::fmt;

use super::action::Action;
use super::stored::FAILED_SAVE_KEY;
use crate::system::{InFlight, Value};

/// Formats a message or an option. Timers and storage always have their usual form.
type ShowValue = fn(&Value) -> String;

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text_with(Value::to_string))
    }
}

impl Action {
    /// The action's text without its kind: `proposer0 -> acceptor1: Prepare { ballot: 1.0 }`. Empty for a tick or a
    /// heal.
    pub fn subject(&self) -> String {
        self.subject_with(Value::to_string)
    }

    /// The progress of an interrupted step, in parentheses: `(saved 2; sent Ack to client0)`. Empty for other steps.
    pub fn progress(&self) -> String {
        self.progress_with(Value::to_string)
    }

    /// The action's text, with the field that names the call of a request or an answer. The usual text hides that
    /// field, so two steps of one state can read alike in it. Trace codes hash this text, so it must not change.
    pub fn exact_text(&self) -> String {
        self.text_with(|value| format!("{value:#}"))
    }

    /// The keyword of the action's basic kind, and its subject if it has one.
    fn text_with(&self, show: ShowValue) -> String {
        let keyword = self.kind().basic().word();
        let subject = self.subject_with(show);
        if subject.is_empty() { keyword.to_owned() } else { format!("{keyword} {subject}") }
    }

    /// The nodes and values of the action.
    fn subject_with(&self, show: ShowValue) -> String {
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
            Self::FailSave { node, choice } => format!("{node}: {FAILED_SAVE_KEY} = {}", show(choice)),
            Self::TearSave { node, storage } => format!("{node}: {storage}"),
            Self::LoseSaves { node, saves } => format!("{node}: {saves} saves"),
            Self::CrashWithin { node, step, .. } => {
                format!("{node} during {} {}", step.text_with(show), self.progress_with(show))
            }
            Self::Drift { node, ticks } => format!("{node}: {ticks:+}"),
            Self::Partition { cut } => cut.to_string(),
            Self::Restart { node }
            | Self::Resume { node }
            | Self::Crash { node }
            | Self::LoseSave { node }
            | Self::Pause { node } => node.clone(),
            Self::Heal | Self::Tick => String::new(),
        }
    }

    /// What an interrupted step has saved, what it has sent, and what its crash does to the storage, in that order.
    fn progress_with(&self, show: ShowValue) -> String {
        let Self::CrashWithin { saved, sent, crash, .. } = self else { return String::new() };

        let mut phrases = Vec::new();
        if let Some(saved) = saved {
            phrases.push(format!("saved {saved}"));
        }
        for InFlight { to, message, .. } in sent {
            phrases.push(format!("sent {} to {to}", show(message)));
        }
        phrases.extend(storage_damage(crash));

        format!("({})", phrases.join("; "))
    }
}

/// What a crash does to its node's storage, as a phrase. `None` for a plain crash, which keeps the storage.
fn storage_damage(crash: &Action) -> Option<String> {
    match crash {
        Action::LoseSave { .. } => Some("the last save is lost".to_owned()),
        Action::LoseSaves { saves, .. } => Some(format!("the last {saves} saves are lost")),
        Action::TearSave { storage, .. } => Some(format!("the storage is left as {storage}")),
        _ => None,
    }
}
