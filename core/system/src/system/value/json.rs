//! How is a [`Value`] stored in a trace or a report?
//!
//! As JSON that is close to what serde writes for the Rust value, with names instead of ids:
//!
//! | value | JSON | read back as |
//! |---|---|---|
//! | `Vote { term: 4 }`, a variant | `{"Vote": {"term": 4}}` | the same variant |
//! | `Entry { term: 4 }`, a struct | `{"term": 4}` | a record without a name |
//! | `(1, server0)` | `[1, "server0"]` | a list of a number and a text |
//! | `{1: true}`, a map | `[[1, true]]` | a list of lists |
//!
//! Reading loses types, but writing the result gives the same JSON again. So compare a stored value with a computed one
//! as JSON, and not as values.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value as Json};

use super::{Payload, Value};

/// The name under which a [`Value`] serialises itself. JSON ignores it; a value that becomes part of another is
/// recognised by it.
pub(super) const VALUE_TYPE: &str = "quorate::Value";

impl Value {
    /// The value as JSON.
    ///
    /// A variant is externally tagged: `"Ping"`, `{"Put": 3}`, `{"Move": [1, 2]}`, `{"Vote": {"term": 4}}`. So is a
    /// tuple struct. A record is an object of its fields; a map is an object too if its keys are strings, else a list
    /// of `[key, value]`. `()` and `none` are `null`. A number that fits neither `i64` nor `u64` is a string.
    pub fn to_json(&self) -> Json {
        match self {
            Self::Unit | Self::None => Json::Null,
            Self::Bool(flag) => Json::Bool(*flag),
            Self::Int(number) => integer(*number),
            Self::Text(text) | Self::Name(text) => Json::String(text.clone()),
            Self::Node(_) => Json::String(self.to_string()),
            Self::Seq(members) | Self::Tuple(members) => array(members),
            Self::Map(entries) => map_as_object(entries).unwrap_or_else(|| map_as_pairs(entries)),
            Self::Record { fields, .. } => object(fields),
            Self::Variant { name, payload } => match payload {
                Payload::Empty => Json::String(name.clone()),
                Payload::Values(values) => match values.as_slice() {
                    [value] => tagged(name, value.to_json()),
                    values => tagged(name, array(values)),
                },
                Payload::Fields(fields) => tagged(name, object(fields)),
            },
        }
    }

    /// Converts JSON to a value. The output of [`to_json`](Self::to_json) round-trips to the same JSON, but type
    /// information is lost: a name becomes text, a tuple a list, `()` becomes `none`, a record loses its name, a map
    /// with string keys becomes a record, and a variant that holds a list becomes one with several values.
    ///
    /// An object with one member whose name starts with a capital letter is read as a variant.
    pub fn from_json(json: &Json) -> Self {
        match json {
            Json::Null => Self::None,
            Json::Bool(flag) => Self::Bool(*flag),
            Json::Number(number) => match number.as_i128() {
                Some(number) => Self::Int(number),
                None => Self::Text(number.to_string()),
            },
            Json::String(text) => Self::Text(text.clone()),
            Json::Array(members) => Self::Seq(members.iter().map(Self::from_json).collect()),
            Json::Object(members) => match members.iter().next() {
                Some((name, payload)) if members.len() == 1 && name.starts_with(char::is_uppercase) => {
                    Self::Variant { name: name.clone(), payload: Payload::from_json(payload) }
                }
                _ => Self::Record { name: String::new(), fields: read_fields(members) },
            },
        }
    }
}

impl Payload {
    /// Reads what a variant carries. A list of fewer than two members is one value, because [`Value::to_json`] writes a
    /// single value without a list: `{"Put": [3]}` must be `Put([3])` to give the same JSON again.
    fn from_json(json: &Json) -> Self {
        match json {
            Json::Object(members) => Self::Fields(read_fields(members)),
            Json::Array(values) if values.len() > 1 => Self::Values(values.iter().map(Value::from_json).collect()),
            value => Self::Values(vec![Value::from_json(value)]),
        }
    }
}

/// Uses [`Value::to_json`].
impl Serialize for Value {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_newtype_struct(VALUE_TYPE, &self.to_json())
    }
}

/// Uses [`Value::from_json`], which loses type information.
impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Json::deserialize(deserializer).map(|json| Self::from_json(&json))
    }
}

/// Deserialises an optional field for which `null` is a value and only absence means `None`.
pub fn present<'de, T: Deserialize<'de>, D: Deserializer<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}

/// The members of a JSON object as fields, in their order.
fn read_fields(members: &Map<String, Json>) -> Vec<(String, Value)> {
    members.iter().map(|(name, value)| (name.clone(), Value::from_json(value))).collect()
}

/// A JSON number if the integer fits into 64 bits, which is all that `serde_json` holds. Otherwise its digits as a
/// string.
fn integer(number: i128) -> Json {
    if let Ok(number) = i64::try_from(number) {
        Json::from(number)
    } else if let Ok(number) = u64::try_from(number) {
        Json::from(number)
    } else {
        Json::String(number.to_string())
    }
}

fn array(values: &[Value]) -> Json {
    Json::Array(values.iter().map(Value::to_json).collect())
}

fn object(fields: &[(String, Value)]) -> Json {
    Json::Object(fields.iter().map(|(name, value)| (name.clone(), value.to_json())).collect())
}

/// A variant that carries something: `{name: payload}`.
fn tagged(name: &str, payload: Json) -> Json {
    Json::Object(Map::from_iter([(name.to_owned(), payload)]))
}

/// A map as a JSON object. `None` if that would lose something: a key is no string, or two keys are the same string.
fn map_as_object(entries: &[(Value, Value)]) -> Option<Json> {
    let mut object = Map::new();
    for (key, value) in entries {
        let replaced = object.insert(object_key(key)?, value.to_json());
        if replaced.is_some() {
            return None;
        }
    }
    Some(Json::Object(object))
}

/// The string that `key` is in JSON, if any. A very large integer does not count, so that a map with integer keys has
/// the same form whatever their size.
fn object_key(key: &Value) -> Option<String> {
    match key.to_json() {
        Json::String(text) if !matches!(key, Value::Int(_)) => Some(text),
        _ => None,
    }
}

/// A map as a list of `[key, value]`, which can hold any keys.
fn map_as_pairs(entries: &[(Value, Value)]) -> Json {
    Json::Array(entries.iter().map(|(key, value)| Json::Array(vec![key.to_json(), value.to_json()])).collect())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Serialize;
    use serde_json::json;
    use stateright::actor::Id;

    use super::*;

    #[derive(Serialize)]
    enum Message {
        Ping,
        Put(u8),
        Pair((u8, u8)),
        Move(u8, u8),
        Vote { term: u8 },
    }

    #[test]
    fn json_is_what_serde_json_would_write() {
        #[derive(Serialize)]
        struct State {
            votes: BTreeMap<String, u8>,
            leader: Option<u8>,
            log: Vec<Message>,
        }
        let log =
            vec![Message::Ping, Message::Put(1), Message::Pair((1, 2)), Message::Move(1, 2), Message::Vote { term: 3 }];
        let state = State { votes: BTreeMap::from([("a".to_owned(), 1)]), leader: None, log };
        assert_eq!(Value::of(&state).to_json(), serde_json::to_value(&state).unwrap());
    }

    #[test]
    fn nodes_become_strings() {
        let value = Value::of(&(Id::from(0), Id::from(7)));
        let named = value.with_names(&|ix| (ix == 0).then(|| "leader".to_owned()));
        assert_eq!(named.to_json(), json!(["leader", "Id(7)"]));
    }

    #[test]
    fn a_map_whose_keys_are_not_distinct_words_is_a_list_of_pairs() {
        assert_eq!(Value::of(&BTreeMap::from([(1, true)])).to_json(), json!([[1, true]]));
        assert_eq!(Value::of(&BTreeMap::from([((1, 2), ())])).to_json(), json!([[[1, 2], null]]));
        assert_eq!(Value::of(&BTreeMap::from([(u128::MAX >> 1, 1)])).to_json(), json!([[i128::MAX.to_string(), 1]]));
        let twice = [Value::Text("a".to_owned()), Value::Name("a".to_owned())];
        let twice = Value::Map(twice.into_iter().map(|key| (key, Value::Unit)).collect());
        assert_eq!(twice.to_json(), json!([["a", null], ["a", null]]));
    }

    #[test]
    fn json_round_trips() {
        for json in [
            json!(null),
            json!([true, -1, u64::MAX, "none", []]),
            json!("Ping"),
            json!({ "Put": 3 }),
            json!({ "Put": [] }),
            json!({ "Put": [3] }),
            json!({ "Put": [3, { "round": 1 }] }),
            json!({ "Vote": {} }),
            json!({ "Vote": { "term": 4, "for": null } }),
            json!({ "term": 4 }),
            json!({ "A": 1, "B": 2 }),
            json!({}),
        ] {
            assert_eq!(Value::from_json(&json).to_json(), json);
        }
    }

    #[test]
    fn parsed_json_is_displayed_readably() {
        let read = |json: Json| Value::from_json(&json).to_string();
        assert_eq!(read(json!({ "Vote": { "term": 4, "for": null } })), "Vote { term: 4, for: none }");
        assert_eq!(read(json!({ "Put": [3, "a b"] })), "Put(3, \"a b\")");
        assert_eq!(read(json!({ "round": 1, "by whom": ["n0"] })), "{round: 1, \"by whom\": [n0]}");
        assert_eq!(read(json!([{}, 1.5])), "[{}, 1.5]");
    }

    #[test]
    fn a_number_beyond_64_bits_is_a_text() {
        assert_eq!(Value::Int(u64::MAX.into()).to_json(), json!(u64::MAX));
        assert_eq!(Value::Int(i64::MIN.into()).to_json(), json!(i64::MIN));
        assert_eq!(Value::Int(i128::from(u64::MAX) + 1).to_json(), json!("18446744073709551616"));
    }
}
