//! Tags and tagged values.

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
