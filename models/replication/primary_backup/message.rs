//! The messages and timers.

use std::collections::BTreeSet;

use serde::Serialize;

use super::{Request, Writes};

/// The position of a log: ordered by the epoch of its primary, then by length.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Position {
    /// The epoch of the primary that the log is from.
    pub epoch: usize,
    /// How many requests it has.
    pub length: usize,
}

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Msg {
    /// Client to servers: a request.
    Request {
        /// The number of the request.
        number: usize,
        /// Whether it only reads.
        reads: bool,
        /// The writes that the client has seen; none where it does not say.
        #[serde(skip_serializing_if = "BTreeSet::is_empty")]
        seen: BTreeSet<Request>,
    },
    /// To the client: the result.
    Reply {
        /// The number of the request.
        number: usize,
        /// The writes up to and including this request.
        answer: Writes,
    },
    /// Primary to backups: this is the log.
    Copy {
        /// The epoch of the primary.
        epoch: usize,
        /// The whole log.
        log: Vec<Request>,
    },
    /// Backup to primary: an acknowledgement.
    Have {
        /// The epoch of the primary.
        epoch: usize,
        /// The acknowledged length.
        length: usize,
    },
    /// Monitor to servers: a new epoch begins; report the position of the log.
    Inquire {
        /// The new epoch.
        epoch: usize,
    },
    /// To the monitor: the reply.
    Report {
        /// The new epoch.
        epoch: usize,
        /// The position of its log.
        position: Position,
    },
    /// Monitor to a server: it is the primary of this epoch.
    Promote {
        /// The epoch.
        epoch: usize,
    },
}

/// The timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Timer {
    /// At the monitor: the primary seems to be down.
    Suspect,
    /// At the primary: it has waited for a backup for long enough.
    FallBack,
    /// At a client or the monitor: no answer has arrived, and it sends the same again.
    Again,
}
