//! Calls between the members, and the Python values that they carry.

use std::cmp::Ordering;
use std::fmt;

use serde::Serialize;

/// A Python object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Object {
    /// `None`.
    None,
    /// An `int`.
    Int(i8),
    /// A `str` of one letter.
    Str(char),
}

impl Object {
    /// `number > self`.
    pub(super) fn is_less_than_number(self, number: i8) -> Result<bool, Exception> {
        match self {
            Self::Int(own) => Ok(number.cmp(&own) == Ordering::Greater),
            Self::None | Self::Str(_) => Err(Exception::TypeError),
        }
    }
}

impl fmt::Display for Object {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::None => write!(f, "None"),
            Self::Int(number) => write!(f, "{number}"),
            Self::Str(letter) => write!(f, "'{letter}'"),
        }
    }
}

/// An exception, as Python raises it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Exception {
    /// `'>' not supported between instances of 'int' and` what it is compared with.
    TypeError,
    /// `'Acceptor' object has no attribute 'learn'`.
    AttributeError,
}

/// A method of the acceptor, with its arguments but `proposer_id`, which is the sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Method {
    /// `promise(proposer_id, propose_number, propose_value)`.
    Promise(i8, Object),
    /// `accept(proposer_id, accept_number, accept_value)`.
    Accept(i8, Object),
}
