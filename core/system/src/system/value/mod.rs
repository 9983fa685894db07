//! What do messages, states, timers and histories look like without their Rust types?
//!
//! Reports must show and compare the values of any protocol. So [`Value::of`] converts anything serialisable into one
//! untyped tree. For example, the message `Message::Vote { from: Id::from(1), term: 4 }` has these forms:
//!
//! ```text
//! Value::of     Variant { name: "Vote", payload: Fields([("from", Node(1)), ("term", Int(4))]) }
//! with_names    the same, with Name("server1") in the place of Node(1)
//! Display       Vote { from: server1, term: 4 }
//! to_json       { "Vote": { "from": "server1", "term": 4 } }
//! ```
//!
//! The names come from the *roster*, the list of a cluster's nodes.
//!
//! | file | contains |
//! |---|---|
//! | `serializer` | from serde's data model to a value |
//! | `display` | human-readable formatting |
//! | `difference` | a structural diff |
//! | `json` | conversion to and from JSON |
//! | `words` | labels and notes from library types inside a value |

mod difference;
mod display;
mod json;
mod serializer;
pub mod words;

pub use difference::{Difference, Segment, difference};
pub use display::CALL_TAG;
pub use json::present;
pub use serializer::ValueError;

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
    /// A node by its index in the roster: stateright's [`Id`](stateright::actor::Id).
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

    /// Whether the value is a scalar, without nested values. A variant that carries nothing is one.
    pub fn is_simple(&self) -> bool {
        match self {
            Self::Unit | Self::None | Self::Bool(_) | Self::Int(_) | Self::Text(_) | Self::Node(_) | Self::Name(_) => {
                true
            }
            Self::Variant { payload, .. } => *payload == Payload::Empty,
            Self::Seq(_) | Self::Tuple(_) | Self::Map(_) | Self::Record { .. } => false,
        }
    }

    /// An estimate of its memory.
    pub fn bytes(&self) -> usize {
        let of_parts = match self {
            Self::Unit | Self::None | Self::Bool(_) | Self::Int(_) | Self::Node(_) => 0,
            Self::Variant { name: text, payload: Payload::Empty } | Self::Text(text) | Self::Name(text) => text.len(),
            Self::Seq(items) | Self::Tuple(items) | Self::Variant { payload: Payload::Values(items), .. } => {
                items.iter().map(Self::bytes).sum()
            }
            Self::Map(entries) => entries.iter().map(|(key, value)| key.bytes() + value.bytes()).sum(),
            Self::Record { fields, .. } | Self::Variant { payload: Payload::Fields(fields), .. } => {
                fields.iter().map(|(name, value)| size_of::<String>() + name.len() + value.bytes()).sum()
            }
        };
        size_of::<Self>() + of_parts
    }

    /// Replaces each node index, at any depth, with its `name`. An index without a name stays.
    #[must_use]
    pub fn with_names(self, name: &dyn Fn(usize) -> Option<String>) -> Self {
        match self {
            Self::Node(ix) => name(ix).map_or(Self::Node(ix), Self::Name),
            other => other.map_members(&|member| member.with_names(name)),
        }
    }

    /// Applies `map` to each *member*: each value that this one contains directly, including the keys of a map. The
    /// shape and the names stay, and a scalar is returned as it is. A caller reaches all depths by recursing in `map`.
    pub fn map_members(self, map: &dyn Fn(Self) -> Self) -> Self {
        match self {
            Self::Seq(members) => Self::Seq(map_values(members, map)),
            Self::Tuple(members) => Self::Tuple(map_values(members, map)),
            Self::Map(pairs) => Self::Map(pairs.into_iter().map(|(key, value)| (map(key), map(value))).collect()),
            Self::Record { name, fields } => Self::Record { name, fields: map_fields(fields, map) },
            Self::Variant { name, payload } => {
                let payload = match payload {
                    Payload::Empty => Payload::Empty,
                    Payload::Values(values) => Payload::Values(map_values(values, map)),
                    Payload::Fields(fields) => Payload::Fields(map_fields(fields, map)),
                };
                Self::Variant { name, payload }
            }
            Self::Unit | Self::None | Self::Bool(_) | Self::Int(_) | Self::Text(_) | Self::Node(_) | Self::Name(_) => {
                self
            }
        }
    }
}

fn map_values(values: Vec<Value>, map: &dyn Fn(Value) -> Value) -> Vec<Value> {
    values.into_iter().map(map).collect()
}

fn map_fields(fields: Vec<(String, Value)>, map: &dyn Fn(Value) -> Value) -> Vec<(String, Value)> {
    fields.into_iter().map(|(name, value)| (name, map(value))).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Serialize;
    use stateright::actor::Id;

    use super::*;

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
