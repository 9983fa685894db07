//! The state that survives a crash.

use quorate::Rename;
use serde::Serialize;

use super::message::{Ballot, Votes};

/// The state that survives a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Stored {
    /// The state of a replica.
    Replica(Durable),
    /// The state of a client: the number of its open request.
    Client {
        /// The number.
        request: usize,
    },
}

/// The durable state of an acceptor.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Durable {
    /// The highest ballot that it promised or voted in, for all slots: it votes in none below.
    pub promised: Option<Ballot>,
    /// Its latest vote in each slot.
    pub votes: Votes,
}

impl Durable {
    /// Whether a Prepare for this ballot is obsolete: a higher ballot is promised, or this one already has a leader.
    pub(super) fn is_past(&self, ballot: Ballot) -> bool {
        Some(ballot) < self.promised || self.votes.values().any(|vote| vote.ballot == ballot)
    }
}
