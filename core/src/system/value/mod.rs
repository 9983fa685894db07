//! Plain values: what messages, states, timers and histories look like without their Rust types.
//!
//! [`Value::of`] converts anything serialisable into a [`Value`]. [`Display`](std::fmt::Display) formats it for people,
//! and serde writes it as JSON.
//!
//! | file | contains |
//! |---|---|
//! | `serializer` | from serde's data model to a value |
//! | `display` | human-readable formatting |
//! | `difference` | a structural diff |
//! | `json` | conversion to and from JSON |

mod difference;
mod display;
mod json;
mod serializer;
#[doc(hidden)]
pub mod words;

pub(crate) use difference::{Difference, Segment, difference};
pub(crate) use display::CALL_TAG;
pub(crate) use json::present;
use serde::Serialize;

/// An untyped tree of names, numbers and strings.
///
/// Equality is structural. The order is total but arbitrary, and exists for sorting and for map keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Value {
    /// `()`.
    #[default]
    Unit,
    /// An absent optional value. `Some(x)` is represented as `x`.
    None,
    /// True or false.
    Bool(bool),
    /// An integer of any width.
    Int(i128),
    /// A string, a character, or the shortest representation of a float.
    Text(String),
    /// A node by its index in the roster: stateright's [`Id`](crate::Id).
    Node(usize),
    /// A node by its name in the roster.
    Name(String),
    /// A list, a set, bytes: members in order.
    Seq(Vec<Value>),
    /// A tuple or an array of fixed length: members by position.
    Tuple(Vec<Value>),
    /// Key-value pairs in serialisation order. Any value can be a key.
    Map(Vec<(Value, Value)>),
    /// A struct with named fields.
    Record {
        /// The name of its type; empty where it was read from JSON.
        name: String,
        /// Its fields in the order of the type.
        fields: Vec<(String, Value)>,
    },
    /// An enum variant, a tuple struct or a unit struct.
    Variant {
        /// The name of the variant or struct.
        name: String,
        /// What it carries.
        payload: Payload,
    },
}

/// What a variant of an enum carries.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Payload {
    /// No data.
    Empty,
    /// One or more values by position.
    Values(Vec<Value>),
    /// Values by name.
    Fields(Vec<(String, Value)>),
}

impl Value {
    /// A variant that carries nothing. [`with`](Self::with) adds fields.
    pub fn variant(name: impl Into<String>) -> Self {
        Self::Variant { name: name.into(), payload: Payload::Empty }
    }

    /// Adds a field to a variant or a record. Any other value stays as it is.
    #[must_use]
    pub fn with<T: Serialize + ?Sized>(mut self, field: &str, value: &T) -> Self {
        if let Self::Variant { payload: payload @ Payload::Empty, .. } = &mut self {
            *payload = Payload::Fields(Vec::new());
        }
        if let Self::Record { fields, .. } | Self::Variant { payload: Payload::Fields(fields), .. } = &mut self {
            fields.push((field.to_owned(), Self::of(value)));
        }
        self
    }

    /// Like [`with`](Self::with), but omits a default value (0, false, absent or empty) to keep the output short.
    #[must_use]
    pub fn with_some<T: Default + PartialEq + Serialize>(self, field: &str, value: &T) -> Self {
        if *value == T::default() { self } else { self.with(field, value) }
    }

    /// The plain value of anything that serde can serialise.
    ///
    /// A newtype struct becomes its content, except that an `Id` holding an integer becomes a [`Node`](Self::Node). If
    /// serialisation fails (a variant with `#[serde(skip)]`), the result is the error text, so that one field cannot
    /// fail the report of a long run.
    #[inline]
    pub fn of<T: Serialize + ?Sized>(value: &T) -> Self {
        serializer::value_or_error(&value)
    }

    /// Like [`of`](Self::of), for a value that is compared and not only shown.
    pub(crate) fn try_of<T: Serialize + ?Sized>(value: &T) -> Result<Self, String> {
        serializer::value_of(&value).map_err(|error| error.to_string())
    }

    /// Whether it is a scalar, without nested values.
    pub fn is_simple(&self) -> bool {
        match self {
            Self::Unit | Self::None | Self::Bool(_) | Self::Int(_) | Self::Text(_) | Self::Node(_) | Self::Name(_) => {
                true
            }
            Self::Variant { payload, .. } => *payload == Payload::Empty,
            Self::Seq(_) | Self::Tuple(_) | Self::Map(_) | Self::Record { .. } => false,
        }
    }

    /// Replaces each node index with its `name`, if it has one.
    #[must_use]
    pub fn with_names(self, name: &dyn Fn(usize) -> Option<String>) -> Self {
        match self {
            Self::Node(ix) => name(ix).map_or(Self::Node(ix), Self::Name),
            other => other.map_members(&|member| member.with_names(name)),
        }
    }

    /// Replaces each value that this one contains directly, including the keys of a map.
    pub(crate) fn map_members(self, map: &dyn Fn(Self) -> Self) -> Self {
        let all = |values: Vec<Self>| values.into_iter().map(map).collect();
        let named = |fields: Vec<(String, Self)>| fields.into_iter().map(|(name, value)| (name, map(value))).collect();
        match self {
            Self::Seq(members) => Self::Seq(all(members)),
            Self::Tuple(members) => Self::Tuple(all(members)),
            Self::Map(pairs) => Self::Map(pairs.into_iter().map(|(key, value)| (map(key), map(value))).collect()),
            Self::Record { name, fields } => Self::Record { name, fields: named(fields) },
            Self::Variant { name, payload } => {
                let payload = match payload {
                    Payload::Empty => Payload::Empty,
                    Payload::Values(values) => Payload::Values(all(values)),
                    Payload::Fields(fields) => Payload::Fields(named(fields)),
                };
                Self::Variant { name, payload }
            }
            Self::Unit | Self::None | Self::Bool(_) | Self::Int(_) | Self::Text(_) | Self::Node(_) | Self::Name(_) => {
                self
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::Id;

    #[derive(Serialize)]
    enum Message {
        Vote { from: Id, grants: BTreeMap<Id, Vec<Id>> },
        Forward(Id, Option<Id>),
        Ping,
    }

    #[derive(Serialize)]
    struct Leader {
        is: Id,
    }

    fn named<T: Serialize>(value: &T) -> String {
        let name = |ix| (ix < 3).then(|| format!("n{ix}"));
        Value::of(value).with_names(&name).to_string()
    }

    #[test]
    fn a_value_that_is_part_of_another_keeps_its_shape() {
        let vote = Value::variant("Vote").with("term", &4).with("log", &["a", "b"][..]).with_some("commit", &0);
        assert_eq!(vote.to_string(), "Vote { term: 4, log: [a, b] }");
        assert_eq!(Value::of(&(vote, Value::variant("Ping"))).to_string(), "(Vote { term: 4, log: [a, b] }, Ping)");
    }

    #[test]
    fn nested_nodes_get_their_names() {
        let grants = BTreeMap::from([(Id::from(1), vec![Id::from(2), Id::from(9)])]);
        assert_eq!(named(&Message::Vote { from: Id::from(0), grants }), "Vote { from: n0, grants: {n1: [n2, Id(9)]} }");
        assert_eq!(named(&Message::Forward(Id::from(2), Some(Id::from(0)))), "Forward(n2, n0)");
        assert_eq!(named(&Message::Ping), "Ping");
        assert_eq!(named(&Leader { is: Id::from(1) }), "Leader { is: n1 }");
        assert_eq!(named(&((), None::<Id>, "Id(1)", 1_u8, true)), "((), none, \"Id(1)\", 1, true)");
    }
}
