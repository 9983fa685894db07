//! Ballots, values and votes.

use std::fmt;

use quorate::Rename;
use quorate::system::words::is_for_display;
use serde::ser::SerializeStruct;
use serde::{Deserialize, Serialize, Serializer};
use stateright::actor::Id;

/// The number of a proposal: ordered by round, then by the proposer that owns it.
///
/// Invariant: no two proposers have the same ballot (section 2.2: "different proposals have different numbers").
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Rename)]
pub struct Ballot {
    /// The proposer's attempt, from 1.
    pub round: usize,
    /// The owner of the ballot.
    pub proposer: Id,
}

impl Ballot {
    /// The round and the proposer, as in `2.1`.
    pub(super) fn number(self) -> String {
        format!("{}.{}", self.round, usize::from(self.proposer))
    }
}

/// The explorer spells a ballot in a state as the steps do. Trace files have its fields.
impl Serialize for Ballot {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        if is_for_display() {
            return to.serialize_str(&self.number());
        }

        let mut fields = to.serialize_struct("Ballot", 2)?;
        fields.serialize_field("round", &self.round)?;
        fields.serialize_field("proposer", &self.proposer)?;
        fields.end()
    }
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ballot {}", self.number())
    }
}

/// A proposed value: a letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Rename)]
pub struct Value(pub char);

impl Value {
    /// The value that `proposer` introduces.
    pub fn of(proposer: Id) -> Self {
        Self(('A'..='Z').nth(usize::from(proposer)).expect("there are fewer proposers than letters"))
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// An acceptor's vote: the proposal that it accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Rename)]
pub struct Vote {
    /// The ballot of the vote.
    pub ballot: Ballot,
    /// The accepted value.
    pub value: Value,
}

impl Vote {
    /// An empty record, misread as a vote: below every ballot, and for a value that was never proposed.
    pub fn blank() -> Self {
        Self { ballot: Ballot { round: 0, proposer: Id::from(0) }, value: Value('-') }
    }
}
