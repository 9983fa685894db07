//! Which part of a model's value is at a place, and does it fit the JSON of a log?
//!
//! JSON has fewer types than a model, so the model's value decides how the JSON is read. `1` is a number beside a term,
//! and a name beside a node.
//!
//! | the model has | it fits | rule |
//! |---|---|---|
//! | `3` | `3`, `3.0`, `"3"` | loggers write numbers in all these ways |
//! | `Leader { term: 3 }` | `"Leader"` | a name says nothing about the data |
//! | `Leader { term: 3 }` | `{"term": 3}`, `{"Leader": {"term": 3}}` | each key of an object is a place |
//! | `[4, 5]` | `[4, 5]`, `{"len": 2}`, `{"last": 5}` | a list is complete and in order |
//! | the map `{1: 7}` | `{"1": 7}`, `[[1, 7]]` | a map is also a list of pairs |
//! | `None` | `null`, `"none"` | |
//!
//! The [`Extent`] says how much the JSON may leave out. Finding and matching are in one file, because each needs the
//! other: an object names places, and the key of a map is found by matching it.

use std::borrow::Cow;

use quorate_system::system::Value;
use serde_json::{Map as JsonObject, Value as Json};

use super::names::Names;
use super::parts::{fields, members, wrapped};
use super::path::{FieldPath, is_length, member_at};
use crate::logs::spelling::is_same;
use crate::logs::text::fields::DEPTH_MAX;
use crate::logs::text::parsed::{flag, whole};

/// How loggers write an absent value, besides `null` without quotes and `none`.
const ABSENT_SPELLINGS: [&str; 3] = ["null", "nil", ""];

/// How much of a value a description covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::logs) enum Extent {
    /// An object names some fields or entries. The names of variants may differ in case and separators.
    Part,
    /// An object names all entries of a map.
    Whole,
    /// An object names all entries of a map, and a list is in any order.
    Set,
}

/// Where a path leaves a value.
#[derive(Clone, Copy, Debug)]
pub(in crate::logs) struct MissingField<'a> {
    /// The last part that exists.
    pub(super) parent: &'a Value,
    /// The key that it lacks.
    pub(super) key: &'a str,
}

impl Names {
    /// The part of `value` at these keys. Only a length is owned, because the value does not contain it.
    ///
    /// # Errors
    /// If some key leads nowhere, or there are more keys than a log may have.
    pub(in crate::logs) fn find<'a>(
        &self,
        value: &'a Value,
        keys: &'a [String],
    ) -> Result<Cow<'a, Value>, MissingField<'a>> {
        let Some((key, rest)) = keys.split_first() else { return Ok(Cow::Borrowed(value)) };
        let missing = MissingField { parent: value, key };

        // The name of a variant can lead to the variant itself, so the depth of the value does not limit the recursion.
        if keys.len() > DEPTH_MAX {
            return Err(missing);
        }

        match value {
            Value::Seq(members) if is_length(keys) => Ok(Cow::Owned(Value::Int(members.len() as i128))),
            Value::Map(entries) if is_length(keys) => Ok(Cow::Owned(Value::Int(entries.len() as i128))),
            _ => self.find(self.part(value, key).ok_or(missing)?, rest),
        }
    }

    /// The part of `value` that one key names: an entry of a map, the data of a variant, a field, or a member.
    fn part<'a>(&self, value: &'a Value, key: &str) -> Option<&'a Value> {
        match value {
            Value::Map(entries) => {
                let matcher = Matcher::new(self, Extent::Part);
                let key = Json::from(key);
                entries.iter().find(|(name, _)| matcher.matches(name, &key)).map(|(_, part)| part)
            }
            // A variant with named fields has them itself, so `Leader.term` continues in the same value.
            Value::Variant { name, .. } if name == self.translated(key) => wrapped(value).or(Some(value)),
            _ => field(value, key).or_else(|| member_at(members(value)?, key)),
        }
    }
}

/// The field that `key` names. Case and separators matter only where they distinguish two fields.
fn field<'a>(value: &'a Value, key: &str) -> Option<&'a Value> {
    let fields = fields(value);
    let exact = fields.iter().find(|(name, _)| name == key);
    exact.or_else(|| fields.iter().find(|(name, _)| is_same(name, key))).map(|(_, part)| part)
}

/// Compares values with JSON of one extent.
#[derive(Clone, Copy)]
pub(super) struct Matcher<'a> {
    names: &'a Names,
    extent: Extent,
}

impl<'a> Matcher<'a> {
    pub(super) fn new(names: &'a Names, extent: Extent) -> Self {
        Self { names, extent }
    }

    /// Whether `value` has a part at `path`, and that part fits `expected`.
    pub(super) fn matches_at(self, value: &Value, path: &FieldPath, expected: &Json) -> bool {
        self.names.find(value, path.keys()).is_ok_and(|found| self.matches(&found, expected))
    }

    /// Whether `value` fits `expected`.
    pub(super) fn matches(self, value: &Value, expected: &Json) -> bool {
        match (value, expected) {
            (Value::Map(entries), Json::Object(parts)) if self.extent != Extent::Part => {
                self.matches_all_entries(entries, parts)
            }
            (_, Json::Object(parts)) => self.matches_places(value, parts),

            (Value::Seq(members), Json::Array(parts)) if self.extent == Extent::Set => {
                self.matches_in_any_order(members, parts)
            }
            (Value::Map(entries), Json::Array(_)) => self.matches(&as_pairs(entries), expected),
            (_, Json::Array(parts)) => members(value).is_some_and(|members| self.matches_in_order(members, parts)),

            _ => self.matches_scalar(value, expected),
        }
    }

    /// Whether a map and an object have equally many entries, and each of the object fits one of the map.
    fn matches_all_entries(self, entries: &[(Value, Value)], parts: &JsonObject<String, Json>) -> bool {
        entries.len() == parts.len() && parts.iter().all(|(key, part)| self.has_entry(entries, key, part))
    }

    /// Whether some entry of a map fits both `key` and `expected`.
    fn has_entry(self, entries: &[(Value, Value)], key: &str, expected: &Json) -> bool {
        let key = Json::from(key);
        entries.iter().any(|(name, value)| self.matches(name, &key) && self.matches(value, expected))
    }

    /// Whether `value` fits at each place that an object names. A key may have dots, and one with too many fits nothing.
    fn matches_places(self, value: &Value, parts: &JsonObject<String, Json>) -> bool {
        parts.iter().all(|(keys, part)| {
            FieldPath::default().join_within_limit(keys).is_ok_and(|path| self.matches_at(value, &path, part))
        })
    }

    /// Whether two lists are equal as sets: each member fits some part, and each part is fitted by some member.
    fn matches_in_any_order(self, members: &[Value], parts: &[Json]) -> bool {
        // A list inside a member keeps its order.
        let inner = Self { extent: Extent::Whole, ..self };

        members.iter().all(|member| parts.iter().any(|part| inner.matches(member, part)))
            && parts.iter().all(|part| members.iter().any(|member| inner.matches(member, part)))
    }

    /// Whether two lists are equally long, and fit at each position.
    fn matches_in_order(self, members: &[Value], parts: &[Json]) -> bool {
        members.len() == parts.len() && members.iter().zip(parts).all(|(member, part)| self.matches(member, part))
    }

    /// Whether `value` fits a string, a number, a Boolean or `null`.
    fn matches_scalar(self, value: &Value, expected: &Json) -> bool {
        debug_assert!(!expected.is_object() && !expected.is_array(), "objects and lists have rules of their own");

        match value {
            Value::Unit | Value::None => self.means_absent(expected),
            Value::Bool(value) => expected.as_bool().or_else(|| flag(expected.as_str()?)) == Some(*value),
            Value::Int(number) => whole(expected) == Some(*number),
            Value::Node(node) if *node < self.names.nodes.len() => self.names.node(expected) == Some(*node),
            // An id beyond the cluster has no name, so the log must spell it as a trace does.
            Value::Node(_) => self.is_exact_name(expected, &value.to_string()),
            // A text is data, so it also fits without its translation.
            Value::Text(text) | Value::Name(text) => expected == text || self.is_exact_name(expected, text),
            Value::Variant { name, .. } | Value::Record { name, .. } => self.is_name(expected, name),
            Value::Seq(_) | Value::Tuple(_) | Value::Map(_) => false,
        }
    }

    /// Whether `expected` stands for an absent value.
    fn means_absent(self, expected: &Json) -> bool {
        expected.is_null()
            || self.is_name(expected, "none")
            || self.is_tolerant() && ABSENT_SPELLINGS.into_iter().any(|name| self.is_name(expected, name))
    }

    /// Whether `expected` translates to `name`, in any spelling that the extent allows.
    fn is_name(self, expected: &Json, name: &str) -> bool {
        if self.is_tolerant() {
            self.names.translate(expected).is_some_and(|translated| is_same(&translated, name))
        } else {
            self.is_exact_name(expected, name)
        }
    }

    /// Whether `expected` translates to `name`, letter for letter.
    fn is_exact_name(self, expected: &Json, name: &str) -> bool {
        self.names.translate(expected).is_some_and(|translated| translated == name)
    }

    /// Whether a name may have another spelling than the model's. Whole values, such as the lines of a comparison, come
    /// from a program, and need no tolerance.
    fn is_tolerant(self) -> bool {
        self.extent == Extent::Part
    }
}

/// A map as the list of its pairs of key and value.
fn as_pairs(entries: &[(Value, Value)]) -> Value {
    Value::Seq(entries.iter().map(|(key, part)| Value::Tuple(vec![key.clone(), part.clone()])).collect())
}
