//! Messages, timers and the durable state.

use quorate::Id;
use serde::Serialize;

/// The commands that a role can issue.
pub(super) type Commands = quorate::model::Commands<Msg, Timer, (), Stored>;

/// The lease record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Record {
    /// The holder; `None` if the lease is free.
    pub holder: Option<Id>,
    /// The holder's lease duration in ticks.
    pub duration: u8,
    /// The number of writes so far (`resourceVersion`).
    pub version: usize,
}

/// A candidate's connection. It carries one request at a time, and a timeout or a crash closes it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Connection {
    /// How often the candidate has restarted.
    pub restarts: usize,
    /// How many requests have timed out since then.
    pub timeouts: usize,
}

/// A request to the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Request {
    /// Reads the record.
    Get,
    /// Replaces the record if it still has the given version.
    Update(Record),
}

/// A reply of the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Reply {
    /// The current record.
    Found(Record),
    /// The written record, with its new version.
    Updated(Record),
    /// The record has another version.
    Conflict,
}

/// A message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Msg {
    /// To the store.
    Request(Connection, Request),
    /// To a candidate.
    Reply(Connection, Reply),
}

/// The timers of a candidate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Timer {
    /// The next attempt is due.
    Retry,
    /// A request times out.
    NoReply,
    /// The record has been unchanged for a whole lease.
    LeaseExpires,
    /// The leader has not renewed in time.
    Deadline,
}

/// The state that survives a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Stored {
    /// How often a candidate has restarted. It keeps the model's connection ids unique.
    Restarts(usize),
    /// The store's record.
    Record(Record),
}

impl std::fmt::Display for Record {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.holder {
            Some(holder) => write!(f, "holder {holder:?}, version {}", self.version),
            None => write!(f, "no holder, version {}", self.version),
        }
    }
}
