//! A line of JSON that borrows its text.
//!
//! `serde_json::Value` allocates and hashes every key. For a log, that takes longer than the search.

use std::borrow::Cow;
use std::fmt;
use std::hash::BuildHasher;
use std::sync::Arc;

use hashbrown::HashTable;
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;
use serde::de::{Deserialize, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_json::{Number, Value as Json};

/// Enough for most objects in logs, so that their vectors do not grow.
const USUAL_MEMBERS: usize = 12;

/// Nearby lines have the same values, distant ones do not.
const INTERNED_MAX: usize = 1 << 12;

/// A JSON value.
#[derive(Clone, Debug, Hash)]
pub(in crate::logs) enum Parsed<'t> {
    Null,
    Bool(bool),
    Number(Number),
    String(Cow<'t, str>),
    Array(Vec<Parsed<'t>>),
    /// In the order of the text. If a key occurs twice, the last one counts.
    Object(Vec<(Cow<'t, str>, Parsed<'t>)>),
}

impl<'t> Parsed<'t> {
    pub(in crate::logs) fn of(json: &'t Json) -> Self {
        match json {
            Json::Null => Self::Null,
            Json::Bool(flag) => Self::Bool(*flag),
            Json::Number(number) => Self::Number(number.clone()),
            Json::String(text) => Self::String(text.into()),
            Json::Array(items) => Self::Array(items.iter().map(Self::of).collect()),
            Json::Object(members) => {
                Self::Object(members.iter().map(|(key, one)| (key.into(), Self::of(one))).collect())
            }
        }
    }

    pub(in crate::logs) fn to_json(&self) -> Json {
        match self {
            Self::Null => Json::Null,
            Self::Bool(flag) => Json::Bool(*flag),
            Self::Number(number) => Json::Number(number.clone()),
            Self::String(text) => Json::from(&**text),
            Self::Array(items) => items.iter().map(Self::to_json).collect(),
            Self::Object(members) => members.iter().map(|(key, member)| (&**key, member.to_json())).collect(),
        }
    }

    pub(in crate::logs) fn as_str(&self) -> Option<&str> {
        if let Self::String(text) = self { Some(text) } else { None }
    }

    /// Like [`equals`](Self::equals), but `1`, `1.0` and `"1"` are the same, and so are `true` and `"true"`.
    pub(in crate::logs) fn resembles(&self, json: &Json) -> bool {
        match (self, json) {
            (Self::String(text), Json::Bool(_)) => flag(text) == json.as_bool(),
            (Self::String(_), Json::Number(_)) | (Self::Number(_), Json::Number(_) | Json::String(_)) => {
                self.equals(json) || whole(json).is_some_and(|number| whole(&self.to_json()) == Some(number))
            }
            _ => self.equals(json),
        }
    }

    pub(in crate::logs) fn equals(&self, json: &Json) -> bool {
        match (self, json) {
            (Self::Null, Json::Null) => true,
            (Self::Bool(one), Json::Bool(other)) => one == other,
            (Self::Number(one), Json::Number(other)) => one == other,
            (Self::String(one), Json::String(other)) => one == other,
            (Self::Array(items), Json::Array(others)) => {
                items.len() == others.len() && items.iter().zip(others).all(|(one, other)| one.equals(other))
            }
            (Self::Object(_), Json::Object(_)) => self.to_json() == *json,
            _ => false,
        }
    }
}

/// A whole number, which loggers also write as `1.0` or `"1"`.
pub(in crate::logs) fn whole(json: &Json) -> Option<i128> {
    /// Larger floats stand for several numbers.
    const EXACT_MAX: f64 = (1_u64 << 53) as f64;
    match json {
        Json::Number(number) => {
            let float = || number.as_f64().filter(|float| float.fract() == 0.0 && float.abs() < EXACT_MAX);
            number.as_i128().or_else(|| Some(float()? as i128))
        }
        Json::String(text) => {
            let (digits, fraction) = text.split_once('.').unwrap_or((text, ""));
            digits.parse().ok().filter(|_| fraction.bytes().all(|digit| digit == b'0'))
        }
        _ => None,
    }
}

pub(in crate::logs) fn flag(text: &str) -> Option<bool> {
    [true, false].into_iter().find(|flag| text.eq_ignore_ascii_case(if *flag { "true" } else { "false" }))
}

/// The members of an object, each key once.
pub(in crate::logs) fn distinct<'m, 't>(
    members: &'m [(Cow<'t, str>, Parsed<'t>)],
) -> IndexMap<&'m str, &'m Parsed<'t>, FxBuildHasher> {
    members.iter().map(|(key, member)| (&**key, member)).collect()
}

/// Stores each value once: the lines of a log repeat a few names, terms and configurations.
#[derive(Default)]
pub(in crate::logs) struct Interner(HashTable<(u64, Arc<Json>)>);

impl Interner {
    pub(in crate::logs) fn intern(&mut self, value: &Parsed<'_>) -> &Arc<Json> {
        if self.0.len() >= INTERNED_MAX {
            self.0.clear();
        }
        let hash = FxBuildHasher.hash_one(value);
        let entry = self.0.entry(hash, |(_, json)| value.equals(json), |(hash, _)| *hash);
        &entry.or_insert_with(|| (hash, Arc::new(value.to_json()))).into_mut().1
    }
}

impl<'t> Deserialize<'t> for Parsed<'t> {
    fn deserialize<D: Deserializer<'t>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ParsedVisitor)
    }
}

#[derive(serde::Deserialize)]
#[serde(transparent)]
struct Key<'t>(#[serde(borrow)] Cow<'t, str>);

struct ParsedVisitor;

impl<'t> Visitor<'t> for ParsedVisitor {
    type Value = Parsed<'t>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E: Error>(self) -> Result<Self::Value, E> {
        Ok(Parsed::Null)
    }

    fn visit_bool<E: Error>(self, flag: bool) -> Result<Self::Value, E> {
        Ok(Parsed::Bool(flag))
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Self::Value, E> {
        Ok(Parsed::Number(number.into()))
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Self::Value, E> {
        Ok(Parsed::Number(number.into()))
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<Self::Value, E> {
        Ok(Number::from_f64(number).map_or(Parsed::Null, Parsed::Number))
    }

    fn visit_borrowed_str<E: Error>(self, text: &'t str) -> Result<Self::Value, E> {
        Ok(Parsed::String(Cow::Borrowed(text)))
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Self::Value, E> {
        Ok(Parsed::String(Cow::Owned(text.to_owned())))
    }

    fn visit_seq<A: SeqAccess<'t>>(self, mut seq: A) -> Result<Self::Value, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = seq.next_element()? {
            items.push(item);
        }
        Ok(Parsed::Array(items))
    }

    fn visit_map<A: MapAccess<'t>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut members = Vec::with_capacity(USUAL_MEMBERS);
        while let Some(Key(key)) = map.next_key()? {
            members.push((key, map.next_value()?));
        }
        Ok(Parsed::Object(members))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use quorate_test_support::damage::config;

    use super::*;

    /// Texts with escapes, repeated keys, and some invalid numbers.
    fn texts() -> impl Strategy<Value = String> {
        let string = r#""(a|b|é|\\n|\\u0061){0,2}""#;
        prop_oneof![r"null|true|false|-?[0-9]{1,21}(\.5)?", string].prop_recursive(3, 12, 3, move |inner| {
            let list = |item| prop::collection::vec::<BoxedStrategy<String>>(item, 0..4);
            let member = (string, inner.clone()).prop_map(|(key, value)| format!("{key}:{value}")).boxed();
            prop_oneof![
                list(inner).prop_map(|items| format!("[{}]", items.join(","))),
                list(member).prop_map(|members| format!("{{{}}}", members.join(","))),
            ]
        })
    }

    proptest! {
        #![proptest_config(config())]

        #[test]
        fn values_are_those_of_serde_json(texts in prop::collection::vec(texts(), 4)) {
            let mut interner = Interner::default();
            for text in &texts {
                let parsed = serde_json::from_str::<Parsed<'_>>(text).ok();
                let json = serde_json::from_str::<Json>(text).ok();
                prop_assert_eq!(parsed.as_ref().map(|parsed| Json::clone(interner.intern(parsed))), json.clone());
                for other in texts.iter().filter_map(|text| serde_json::from_str::<Json>(text).ok()) {
                    let is_equal = parsed.as_ref().is_some_and(|parsed| parsed.equals(&other));
                    prop_assert_eq!(is_equal, json == Some(other));
                }
            }
        }
    }
}
