//! What makes a model large, and what may its author have overlooked?
//!
//! These types only carry the answers from a system to the reports. No verdict depends on the counts.
//!
//! # Example
//!
//! A search of a protocol without a bound on its terms ends at a limit, and has seen the terms 0 to 8. The [`Census`]
//! has this among its `fields`, and also lists the field as `growing`:
//!
//! ```text
//! Variety { name: "server.term", values: 9, is_growing: true, largest: Some(8) }
//! ```
//!
//! If a complete search finds that `Nack` is sent and no delivery of it changes anything, the system reports an
//! [`Oversight`]: "the message `Nack` is sent, and never had an effect".
//!
//! A *level* is the set of states at one distance from the start. A *fact* is what a handler records in the history.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The values that a search has produced. Each list begins with the largest counts, and is short.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Census {
    /// The number of states that the counts cover. They are those of the first levels of the search.
    pub states: u64,
    /// The states of one node of each role, and the histories.
    pub roles: Vec<Variety>,
    /// The fields of those states and histories, as `role.field`.
    pub fields: Vec<Variety>,
    /// The kinds of message.
    pub messages: Vec<Variety>,
    /// The fields and kinds of message that got new values in the last quarter of the levels, and that the search or
    /// walks make larger many times. Numbers come first.
    pub growing: Vec<Variety>,
    /// The names of those that the search itself has made larger in many levels.
    #[serde(skip)]
    pub rising: Vec<String>,
    /// The counters that grew in the last quarter of the levels, and that no field shows: the calls of
    /// `unique_token()`, or a variable of a task.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub counters: Vec<Variety>,
    /// The message with the most copies in flight at once, if there were several. `values` is their number.
    pub copies: Option<Variety>,
    /// By kind of message: the pairs of a node state and a message that leave the node as it is and send nothing, and are
    /// steps only because they record a fact.
    pub only_facts: Vec<Variety>,
    /// By kind of message: the pairs of a node state and a message that are steps only because they save.
    pub only_saves: Vec<Variety>,
    /// The properties that read so much of a state that the reductions can skip little.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub whole_readers: Vec<WholeReader>,
    /// The role for whose nodes ever more messages wait while they are down, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub crashed_receiver: Option<String>,
    /// The ticks of the longest timer, if any has a duration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timer_ticks_max: Option<u32>,
}

/// A property that leaves the reductions little to skip.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WholeReader {
    /// The name of the property.
    pub property: String,
    /// The role whose nodes it reads in full. `None` if it reads the whole state, with the messages in flight.
    pub role: Option<String>,
}

/// The number of distinct values of something.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Variety {
    /// What is counted.
    pub name: String,
    /// The count.
    pub values: u64,
    /// Whether the count grew in the last quarter of the levels. Never after a complete search.
    pub is_growing: bool,
    /// The largest value, if all are numbers.
    pub largest: Option<i64>,
}

/// Something that is allowed, and usually a mistake in the model.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Oversight {
    /// A message goes to an id that no node has.
    UnknownReceiver {
        /// The role of the sender.
        role: String,
        /// The kind of message.
        message: String,
        /// The id.
        id: usize,
    },
    /// Messages of a kind are sent, and no delivery changes anything.
    IgnoredMessage {
        /// The kind.
        message: String,
    },
    /// Timers of a kind are set, and none fires with an effect.
    IdleTimer {
        /// The kind.
        timer: String,
    },
    /// No step has reached some lines of a model.
    NeverRan(Lines),
    /// A timer has a duration, and the search is untimed.
    IgnoredDuration { role: String, timer: String, min_ms: u64, max_ms: u64 },
    /// A client of the sequential object has returned without an open call. Only stored shares have this note.
    StrayReturn { role: String },
    /// No node of a role ever gets a message or does anything.
    IdleRole { role: String },
}

/// Consecutive lines of a source file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Lines {
    /// The path from the folder of the model.
    pub file: String,
    /// The first line, from 1.
    pub line: u32,
    /// The last line, which is included. It equals `line` for a single line.
    pub last_line: u32,
    /// The start of their source text.
    pub text: String,
    /// The key of the fault that the lines probably handle.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fault: Option<String>,
}

impl Lines {
    /// The line numbers as reports show them: `7` for one line, and `7-9` for several.
    pub fn span(&self) -> String {
        let Self { line, last_line, .. } = self;
        if last_line > line { format!("{line}-{last_line}") } else { line.to_string() }
    }

    /// Whether `other` is in the same file, and each of its lines is among these.
    pub fn contains(&self, other: &Self) -> bool {
        self.file == other.file && self.line <= other.line && other.last_line <= self.last_line
    }
}

/// One sentence for the author of the model, without a full stop.
impl fmt::Display for Oversight {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UnknownReceiver { role, message, id } => {
                write!(f, "{role} sends `{message}` to the id {id}, which no node has: the message is discarded")
            }
            Self::IgnoredMessage { message } => write!(f, "the message `{message}` is sent, and never had an effect"),
            Self::IdleTimer { timer } => write!(f, "the timer `{timer}` is set, and never fired with an effect"),
            Self::NeverRan(lines) => write!(f, "{}:{} never ran: `{}`", lines.file, lines.span(), lines.text),
            Self::IgnoredDuration { role, timer, min_ms, max_ms } => {
                let duration = if min_ms < max_ms { format!("{min_ms} to {max_ms}") } else { max_ms.to_string() };
                write!(f, "the check is untimed, and ignores the {duration} ms of `{timer}` in {role}; see --timing")
            }
            Self::IdleRole { role } => {
                write!(f, "the role `{role}` never acts: it gets no message, and starts nothing")
            }
            Self::StrayReturn { role } => {
                write!(f, "{role} returns an answer while it has no open call: that answer is not checked")
            }
        }
    }
}
