//! The state that survives a crash.

use quorate::Rename;
use serde::Serialize;

use super::message::{Epoch, History, Zxid};

/// The state that survives a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Stored {
    /// The state of a server.
    Server(Durable),
    /// The state of a client: the number of its open request.
    Client {
        /// The number.
        request: usize,
    },
}

/// The durable state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Durable {
    /// How often it has begun to lead or to follow. ZooKeeper has no such number: TCP distinguishes its connections.
    pub attempt: usize,
    /// The last epoch that it accepted from a prospective leader (f.p).
    ///
    /// Invariant: it never decreases, and is at least `current`.
    pub accepted: Epoch,
    /// The epoch whose history it has (f.a).
    pub current: Epoch,
    /// The transactions that it has accepted.
    pub history: History,
}

impl Durable {
    /// The zxid of its last transaction, if it has one.
    pub fn last_zxid(&self) -> Option<Zxid> {
        self.history.last().map(|txn| txn.zxid)
    }
}
