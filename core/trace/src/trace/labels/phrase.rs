//! An effect in words, in parts that a report can quote.

use std::fmt;

use serde::{Deserialize, Serialize};

/// What a node does: `sends`, `Vote`, ` to server1`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Phrase {
    /// One or a few words.
    pub verb: String,
    /// The model's own names and values.
    pub object: String,
    /// Empty, or it starts with a space.
    pub tail: String,
}

impl Phrase {
    pub(super) fn new(verb: &str, object: impl Into<String>, tail: &str) -> Self {
        Self { verb: verb.to_owned(), object: object.into(), tail: tail.to_owned() }
    }

    /// Both in a row.
    pub(super) fn and(self, next: Self) -> Self {
        Self { verb: self.verb, object: format!("{}{}; {} {}", self.object, self.tail, next.verb, next.object), ..next }
    }
}

impl fmt::Display for Phrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}{}", self.verb, self.object, self.tail)
    }
}
