//! Ballots, slots, commands, and the messages.

use std::collections::BTreeMap;
use std::fmt;

use quorate::{Id, Rename};
use serde::Serialize;

/// A ballot number: ordered by round, then by the replica that owns it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Ballot {
    /// The round, from 1.
    pub round: usize,
    /// The owner of the ballot.
    pub leader: Id,
}

impl Ballot {
    /// The lowest ballot of `leader` above the one that it has promised.
    pub(super) fn next(leader: Id, promised: Option<Self>) -> Self {
        let least = Self { round: promised.map_or(1, |promised| promised.round), leader };
        if Some(least) > promised { least } else { Self { round: least.round + 1, ..least } }
    }
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ballot {} of {:?}", self.round, self.leader)
    }
}

/// A position in the log, from 1. Each is one instance of consensus.
pub type Slot = usize;

/// The content of a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Command {
    /// Fills a hole in the log.
    NoOp,
    /// A request of a client.
    Request(Request),
}

/// A request of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Request {
    /// The client that sent it.
    pub client: Id,
    /// Its number among the requests of that client, from 1.
    pub number: usize,
    /// Whether it only reads.
    pub reads: bool,
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoOp => f.write_str("a no-op"),
            Self::Request(Request { client, number, .. }) => write!(f, "request {number} of {client:?}"),
        }
    }
}

/// A vote in one slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Vote {
    /// The ballot of the vote.
    pub ballot: Ballot,
    /// The accepted value.
    pub command: Command,
}

impl Vote {
    /// An empty record, misread as a vote.
    pub(super) fn blank() -> Self {
        let nobody = Id::from(0);
        let request = Request { client: nobody, number: 0, reads: false };
        Self { ballot: Ballot { round: 0, leader: nobody }, command: Command::Request(request) }
    }
}

/// The latest vote in each slot.
pub type Votes = BTreeMap<Slot, Vote>;

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Msg {
    /// Client to replicas: a request.
    Request {
        /// The number of the request.
        number: usize,
        /// Whether it only reads.
        reads: bool,
    },
    /// To the client: the result.
    Reply {
        /// The number of the request.
        number: usize,
        /// The number of writes executed up to and including this request.
        answer: usize,
    },
    /// Phase 1a, for all slots at once.
    Prepare(Ballot),
    /// Phase 1b.
    Promise {
        /// The promised ballot.
        ballot: Ballot,
        /// The sender's votes.
        votes: Votes,
    },
    /// Phase 2a: vote for this in this slot.
    Accept(Slot, Vote),
    /// Phase 2b, to the leader: the sender has voted.
    Accepted(Slot, Ballot),
    /// Leader to all: all slots up to this one are chosen, with the commands proposed in this ballot.
    Commit(Slot, Ballot),
}

/// The timers. Each may fire at any moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Timer {
    /// A replica suspects that there is no leader.
    Lead,
    /// A reply is overdue: resend.
    Resend,
}
