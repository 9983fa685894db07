//! Encoded messages.

use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use quorate_system::system::Value;
use serde::{Serialize, Serializer};

/// An encoded message, with a function that shows it.
///
/// Messages of real crates often implement neither `Eq` nor `Ord`. Their encoding does.
///
/// Symmetry does not rename nodes inside a packet. To use it, leave the sender and receiver out of the encoding.
#[derive(Clone)]
pub struct Packet {
    bytes: Arc<[u8]>,
    show: fn(&[u8]) -> Value,
}

impl Packet {
    /// Wraps an encoded message. `show` decodes it for traces, and should show different messages differently.
    pub fn new(bytes: impl Into<Arc<[u8]>>, show: fn(&[u8]) -> Value) -> Self {
        Self { bytes: bytes.into(), show }
    }

    /// The encoded message.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }
}

crate::rename! { no ids in Packet }

impl PartialEq for Packet {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

impl Eq for Packet {}

impl PartialOrd for Packet {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Packet {
    fn cmp(&self, other: &Self) -> Ordering {
        self.bytes.cmp(&other.bytes)
    }
}

impl Hash for Packet {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.bytes.hash(hasher);
    }
}

impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", (self.show)(&self.bytes))
    }
}

impl Serialize for Packet {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.show)(&self.bytes).serialize(serializer)
    }
}
