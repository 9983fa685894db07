//! Tags, and the messages.

use quorate::{Id, Rename};
use serde::Serialize;

use crate::replication::register::Value;

/// The place of a write in the order of all writes: by count, then by writer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Tag {
    /// One more than the highest count that the writer knew; 0 before the first write.
    pub count: usize,
    /// The writer; `None` before the first write.
    pub writer: Option<Id>,
}

/// A value with the tag of its write.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Tagged {
    /// The tag.
    pub tag: Tag,
    /// The value.
    pub value: Value,
}

/// A message. Its number says to which operation of the client it belongs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Msg {
    /// To the servers: report your value.
    Query {
        /// The number of the operation.
        number: usize,
    },
    /// To the client: the value of this server.
    Report {
        /// The number of the operation.
        number: usize,
        /// The value with its tag.
        has: Tagged,
    },
    /// To the servers: store this value.
    Store {
        /// The number of the operation.
        number: usize,
        /// The value with its tag.
        tagged: Tagged,
    },
    /// To the client: the server has this value, or a newer one.
    Stored {
        /// The number of the operation.
        number: usize,
    },
}

/// A client begins its next operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Invoke;
