//! Views, the log, and the messages.

use std::fmt;

use quorate::{Id, Rename};
use serde::Serialize;

/// The number of a view; the first is 0.
pub type View = usize;

/// A request in the log. Its operation is not modelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Entry {
    /// The client that sent it.
    pub client: Id,
    /// Its number among the requests of that client, from 1.
    pub request: usize,
    /// Whether it only reads.
    pub reads: bool,
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "request {} of {:?}", self.request, self.client)
    }
}

/// The requests in the order of their op-numbers, from 1.
pub type Log = Vec<Entry>;

/// The log and the commit-number of a replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Record {
    /// The log; its length is the op-number.
    pub log: Log,
    /// The commit-number: up to which op-number requests are known to be committed.
    pub commit: usize,
}

/// The state that a replica contributes to a view change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Vote {
    /// The latest view in which its status was normal.
    pub last_normal: View,
    /// The sender's state.
    pub record: Record,
}

/// An answer to a replica that recovers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Response {
    /// The sender's view.
    pub view: View,
    /// The sender's state, if it is the primary of that view.
    pub record: Option<Record>,
}

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Msg {
    /// Client to replicas: a request.
    Request {
        /// The number of the request.
        request: usize,
        /// Whether it only reads.
        reads: bool,
    },
    /// To the client: the result.
    Reply {
        /// The number of the request.
        request: usize,
        /// The number of writes executed up to and including this request.
        answer: usize,
    },
    /// Primary to backups: append this (section 4.1).
    Prepare {
        /// The primary's view.
        view: View,
        /// The op-number of the request.
        op: usize,
        /// The request.
        entry: Entry,
        /// The primary's commit-number.
        commit: usize,
    },
    /// To the primary: the sender has all requests up to this one.
    PrepareOk {
        /// The backup's view.
        view: View,
        /// The op-number.
        op: usize,
    },
    /// Primary to backups: the commit-number.
    Commit {
        /// The primary's view.
        view: View,
        /// Its commit-number.
        commit: usize,
    },
    /// To all: start a change to this view (section 4.2).
    StartViewChange {
        /// The new view.
        view: View,
    },
    /// To the primary of the new view: the sender's state.
    DoViewChange {
        /// The new view.
        view: View,
        /// The sender's state.
        vote: Vote,
    },
    /// The new primary to all: the view has begun.
    StartView {
        /// The new view.
        view: View,
        /// The log that it begins with.
        record: Record,
    },
    /// To all: the sender has lost its state (section 4.3).
    Recovery {
        /// A number that the sender has never used before.
        nonce: usize,
    },
    /// To a recovering replica.
    RecoveryResponse {
        /// The nonce of the Recovery message.
        nonce: usize,
        /// The answer.
        response: Response,
    },
    /// To a replica that is ahead: requests the log after this op-number (section 5.2).
    GetState {
        /// The view whose log is asked for.
        view: View,
        /// The op-number up to which the sender has it.
        op: usize,
    },
    /// To a replica that is behind: the missing entries.
    NewState {
        /// The view.
        view: View,
        /// The op-number after which the entries come.
        after: usize,
        /// The rest of the log.
        entries: Log,
        /// The sender's commit-number.
        commit: usize,
    },
}

/// The timers. Each may fire at any moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Timer {
    /// A replica suspects the primary.
    ViewChange,
    /// A client's request has timed out.
    Resend,
}
