//! The durable state.

use std::collections::BTreeSet;

use serde::Serialize;

use super::Answer;

/// What a member has on disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Saved {
    /// The log of the orchestrator: its last record.
    Orchestrator(Phase),
    /// The database of a service.
    Service(Service),
}

/// The logged progress of a saga.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Phase {
    /// The step with this number has begun, and all before it are done.
    Forward(usize),
    /// These steps are still to be compensated. Never empty.
    Backward(BTreeSet<usize>),
    /// All steps are done, permanently.
    Done,
    /// All that was done has been compensated.
    Compensated,
}

/// A service's state: all of it is in its database.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Service {
    /// Whether the step succeeded, once it was tried. For example, a hotel may have no rooms left.
    pub able: Option<bool>,
    /// Its last reply, by which it detects duplicates.
    pub answered: Option<Answer>,
    /// How often the step has taken effect.
    pub done: u8,
    /// How often its compensation has.
    pub undone: u8,
    /// Whether readers need not wait for the saga any more.
    pub released: bool,
}

impl Service {
    /// Whether the step has an effect that was not compensated.
    pub fn is_in_effect(&self) -> bool {
        self.done > self.undone
    }
}
