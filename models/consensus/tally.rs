//! What clients see of a replicated log: a list to which they append and whose length they read.

use std::fmt;

use quorate::Rename;
use quorate::model::Sequential;
use serde::Serialize;

/// An operation of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Operation {
    /// Appends an element and returns its position, from 1.
    Append,
    /// Returns the number of elements.
    Read,
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Append => "append",
            Self::Read => "read",
        })
    }
}

/// The sequential specification of the list. Each append has a different result, so a lost or repeated one is visible.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Tally(usize);

impl Sequential for Tally {
    type Operation = Operation;
    type Answer = usize;

    fn apply(&mut self, operation: &Operation) -> usize {
        match operation {
            Operation::Append => self.0 += 1,
            Operation::Read => {}
        }
        self.0
    }
}
