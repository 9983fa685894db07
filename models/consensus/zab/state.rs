//! The parts of the state of a server.

use std::collections::BTreeMap;

use quorate::{Id, Rename};
use serde::Serialize;

use super::Server;
use super::message::{Epoch, History, Link, Standing, Vote};

/// The role of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Status {
    /// It looks for a leader.
    Looking,
    /// It is connected to a leader.
    Following {
        /// The leader that it follows.
        leader: Id,
        /// The connection.
        link: Link,
        /// The phase.
        phase: Phase,
        /// How many packets it has sent.
        sent: usize,
        /// How many packets it has received.
        received: usize,
    },
    /// It is the leader or a prospective leader.
    Leading {
        /// The phase.
        phase: Phase,
        /// The epoch that it has chosen.
        epoch: Option<Epoch>,
        /// The servers that are connected to it.
        learners: BTreeMap<Id, Learner>,
        /// With `parallel_write`, how many transactions of its history are on its disk. Otherwise absent in JSON.
        #[serde(skip_serializing_if = "Option::is_none")]
        written: Option<usize>,
    },
}

/// A phase of the protocol; phase 0, the election, is that of a server that is looking.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Phase {
    /// Phase 1.
    Discovery,
    /// Phase 2.
    Synchronization,
    /// Phase 3.
    Broadcast,
}

/// A follower, as its leader sees it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Learner {
    /// The connection.
    pub link: Link,
    /// How many packets were sent to it.
    pub sent: usize,
    /// How many packets were received from it.
    pub received: usize,
    /// Its progress.
    pub progress: Progress,
}

/// The progress of a follower.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Progress {
    /// CEPOCH has arrived, with this epoch.
    Connected(Epoch),
    /// NEWEPOCH is sent.
    Asked,
    /// ACK-E has arrived.
    Accepted {
        /// Whether it counts.
        counts: bool,
        /// The epoch of the history.
        current: Epoch,
        /// The history.
        history: History,
    },
    /// NEWLEADER is sent.
    Syncing,
    /// ACK-LD has arrived, and it has the history up to this place.
    Synced(usize),
}

/// A server's state in the election. A crash loses all of it, including the clock.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Election {
    /// The logical clock: the number of the round.
    pub round: usize,
    /// Its vote: for one whose history is not behind its own.
    pub vote: Vote,
    /// The latest vote in this round that came from each other server.
    pub received: BTreeMap<Id, Vote>,
    /// The votes of servers that no longer look, with their standing and their rounds.
    pub settled: BTreeMap<Id, (Standing, usize, Vote)>,
    /// The elected leader, once the server has found it.
    pub elected: Option<Id>,
}

impl Server {
    /// The epoch in which it leads, once a quorum has accepted the epoch and the server has sent its history.
    pub fn leads(&self) -> Option<Epoch> {
        match self.role {
            Status::Leading { phase: Phase::Synchronization | Phase::Broadcast, epoch, .. } => epoch,
            Status::Leading { phase: Phase::Discovery, .. } | Status::Looking | Status::Following { .. } => None,
        }
    }

    /// Whether it takes part in the fast election: it looks for a leader, and has not found one yet.
    pub fn looks_for(&self) -> bool {
        let is_open = self.election.as_ref().is_some_and(|election| election.elected.is_none());
        matches!(self.role, Status::Looking) && is_open
    }

    /// Its phase, if it is not looking.
    pub fn phase(&self) -> Option<Phase> {
        match self.role {
            Status::Looking => None,
            Status::Following { phase, .. } | Status::Leading { phase, .. } => Some(phase),
        }
    }

    /// Whether it leads and takes requests.
    pub fn is_primary(&self) -> bool {
        matches!(self.role, Status::Leading { phase: Phase::Broadcast, .. })
    }
}
