//! The state that survives a crash.

use quorate::Rename;
use serde::{Deserialize, Serialize};

use super::message::{Ballot, Msg, Retry, Vote};

/// The commands that a role can issue.
pub type Commands = quorate::model::Commands<Msg, Retry, (), Stored>;

/// The state that survives a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Rename)]
pub enum Stored {
    /// The state of a proposer.
    Proposer {
        /// The highest round that it has used.
        round: usize,
    },
    /// The whole state of an acceptor.
    Acceptor(AcceptorState),
}

/// An acceptor's state, all of which must survive a crash (section 2.5).
///
/// Invariant: it never voted in a ballot above `promised`, and `promised` never decreases.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Rename)]
pub struct AcceptorState {
    /// The highest ballot that it promised or voted in: it votes in none below.
    pub promised: Option<Ballot>,
    /// Its latest vote.
    pub vote: Option<Vote>,
}
