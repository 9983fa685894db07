//! Epochs, transactions, connections, and the messages.

use std::fmt;

use quorate::{Id, Rename};
use serde::Serialize;

/// The number of an epoch; the first is 1.
pub type Epoch = usize;

/// The number of a transaction: ordered by epoch, then by counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Zxid {
    /// The epoch of the primary that broadcast it.
    pub epoch: Epoch,
    /// Its number among those of that primary, from 1.
    pub counter: usize,
}

/// A transaction. Its content is not modelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Txn {
    /// Its number.
    pub zxid: Zxid,
    /// The client that requested it.
    pub client: Id,
    /// Its number among the requests of that client, from 1.
    pub request: usize,
}

impl fmt::Display for Txn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Zxid { epoch, counter } = self.zxid;
        write!(f, "transaction {epoch}.{counter} (request {} of {:?})", self.request, self.client)
    }
}

/// Transactions in the order in which they were accepted; places are counted from 1.
pub type History = Vec<Txn>;

/// One connection between a leader and a follower. A connection that breaks is never restored: its packets are lost,
/// and the next connection has other numbers. Two servers may lead each other in turn under the same numbers. The kind
/// of a packet, from leader or from follower, distinguishes those connections.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Link {
    /// The attempt of the leader.
    pub leader: usize,
    /// The attempt of the follower.
    pub follower: usize,
}

/// A vote of the fast election. The order says which is better: the later epoch, then the later transaction, then, to
/// break ties, the greater id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Vote {
    /// The current epoch of the candidate.
    pub epoch: Epoch,
    /// Its last transaction.
    pub zxid: Option<Zxid>,
    /// The candidate.
    pub leader: Id,
}

/// The role that a server reports with its vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Standing {
    /// It looks for a leader.
    Looking,
    /// It follows a leader.
    Following,
    /// It leads.
    Leading,
}

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Msg {
    /// Client to servers: a request.
    Request {
        /// The number of the request.
        request: usize,
        /// Whether it only reads.
        reads: bool,
    },
    /// To the client: the position of the write, or, for a read, the number of delivered transactions.
    Reply {
        /// The number of the request.
        request: usize,
        /// The answer.
        place: usize,
    },
    /// Prospective leader to all: an invitation to connect. With the oracle it stands for an election that names the
    /// sender.
    Lead {
        /// The attempt of the sender.
        attempt: usize,
    },
    /// To all servers: the sender's vote.
    Notification {
        /// The sender's role.
        standing: Standing,
        /// The round of the sender, its logical clock.
        round: usize,
        /// Its vote in that round.
        vote: Vote,
    },
    /// On a connection, in either direction.
    Packet {
        /// The connection.
        link: Link,
        /// How many packets the sender sent on it before.
        seq: usize,
        /// The payload.
        body: Body,
    },
}

/// The payload of a packet, with the paper's names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Body {
    /// CEPOCH, follower to leader: the last epoch that it accepted (f.p).
    CEpoch(Epoch),
    /// NEWEPOCH, leader to follower: accept this one.
    NewEpoch(Epoch),
    /// ACK-E, follower to leader.
    AckEpoch {
        /// Whether the sender accepts the epoch for the first time. It may have accepted it from another leader.
        counts: bool,
        /// The sender's current epoch (f.a).
        current: Epoch,
        /// The history.
        history: History,
    },
    /// NEWLEADER, leader to follower: the epoch begins with this history.
    NewLeader {
        /// The epoch.
        epoch: Epoch,
        /// The history.
        history: History,
    },
    /// ACK-LD, follower to leader: it has the history, of this length.
    AckLeader(usize),
    /// COMMIT-LD, leader to follower: deliver this many transactions.
    CommitLeader(usize),
    /// PROPOSE, leader to follower.
    Propose(Txn),
    /// ACK, follower to leader: it has all transactions up to this position.
    Ack(usize),
    /// COMMIT, leader to follower: deliver all up to this position.
    Commit(usize),
}

/// The timers. Each may fire at any moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Timer {
    /// The oracle names it.
    Lead,
    /// A quorum agrees with its vote, and the wait for a better vote has expired.
    Elect,
    /// Its connection breaks or cannot be established, or a leader suspects that it has lost its quorum.
    Leave,
    /// The disk of a primary has written all of its history.
    Write,
    /// A client's request has timed out.
    Resend,
}

impl Body {
    /// Whether the leader of a connection sends this.
    pub fn is_of_leader(&self) -> bool {
        match self {
            Self::NewEpoch(_) | Self::NewLeader { .. } | Self::CommitLeader(_) | Self::Propose(_) | Self::Commit(_) => {
                true
            }
            Self::CEpoch(_) | Self::AckEpoch { .. } | Self::AckLeader(_) | Self::Ack(_) => false,
        }
    }
}
