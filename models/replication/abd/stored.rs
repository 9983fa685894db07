//! The durable state, and the state of a client, nearly all of which is durable.

use std::collections::BTreeSet;

use quorate::{Id, Rename};
use serde::Serialize;

use super::{Client, Tagged};

/// The state that survives a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
#[serde(untagged)]
pub enum Stored {
    /// The state of a server: its value.
    Server(Tagged),
    /// The state of a client: its operation, and the phase in which that is.
    Client(Client),
}

/// The phase of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Phase {
    /// It has not begun.
    Idle,
    /// Phase 1: it asks for the highest tag.
    Querying {
        /// The servers that have answered.
        heard: BTreeSet<Id>,
        /// The value with the highest tag among the answers.
        highest: Tagged,
    },
    /// Phase 2: it stores a value at a majority.
    Storing {
        /// The servers that have stored it.
        heard: BTreeSet<Id>,
        /// The value.
        tagged: Tagged,
    },
    /// All operations are finished.
    Done,
}

impl Client {
    /// What the client saves when a phase begins: the phase without the answers.
    pub(super) fn saved(&self) -> Self {
        let phase = match &self.phase {
            Phase::Querying { .. } => Phase::querying(),
            Phase::Storing { tagged, .. } => Phase::storing(*tagged),
            phase @ (Phase::Idle | Phase::Done) => phase.clone(),
        };
        Self { phase, ..*self }
    }
}

impl Phase {
    pub(super) fn querying() -> Self {
        Self::Querying { heard: BTreeSet::new(), highest: Tagged::default() }
    }

    pub(super) fn storing(tagged: Tagged) -> Self {
        Self::Storing { heard: BTreeSet::new(), tagged }
    }
}
