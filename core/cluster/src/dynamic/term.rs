//! The values of a dynamic protocol, and their form in JSON.

use std::fmt;
use std::ops::Index;
use std::sync::Arc;

pub(crate) use quorate_system::store::static_name as name;
use serde::de::{self, Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use serde::ser::{Serialize, SerializeStruct, SerializeStructVariant, SerializeTuple, Serializer};
use stateright::actor::Id;

use super::error::JsonError;
use crate::model::{Rename, Renaming};

/// A state, a message, a timer or any other value of a dynamic protocol. Cloning is cheap.
///
/// Sets, maps and records are sorted and have no key twice, so that equal contents are equal terms. Build them with
/// [`set`](Self::set), [`map`](Self::map) and [`record`](Self::record).
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Term {
    /// `null`.
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A whole number.
    Int(i64),
    /// A string.
    Text(Arc<str>),
    /// A node by its number: `{"#node": 0}`. Symmetry renames it.
    Node(usize),
    /// An array.
    List(Arc<[Term]>),
    /// `{"#tuple": [..]}`.
    Tuple(Arc<[Term]>),
    /// `{"#set": [..]}`.
    #[non_exhaustive]
    Set {
        /// The items, ascending.
        items: Arc<[Term]>,
        /// Whether the tag is `#frozenset`, for languages with two types of set.
        is_frozen: bool,
    },
    /// `{"#map": [[key, value], ..]}`.
    #[non_exhaustive]
    Map {
        /// The entries, by ascending key.
        entries: Arc<[(Term, Term)]>,
    },
    /// Any other object. One with a single field that is a record and has a capital initial is shown as a variant:
    /// `Prepare { ballot: 1 }`.
    #[non_exhaustive]
    Record {
        /// The fields, by ascending name.
        fields: Arc<[(&'static str, Term)]>,
    },
}

/// The name of a field in JSON.
struct Key(&'static str);

impl<'de> Deserialize<'de> for Key {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_str(KeyVisitor)
    }
}

struct KeyVisitor;

impl Visitor<'_> for KeyVisitor {
    type Value = Key;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string")
    }

    /// Most objects are tags, which need no lock.
    fn visit_str<E>(self, text: &str) -> Result<Key, E> {
        Ok(Key(["#tuple", "#node", "#map", "#set"].into_iter().find(|tag| *tag == text).unwrap_or_else(|| name(text))))
    }
}

/// Sorts by key. Of equal keys the first stays.
fn by_key<K: Ord>(mut entries: Vec<(K, Term)>) -> Arc<[(K, Term)]> {
    entries.sort_by(|one, other| one.0.cmp(&other.0));
    entries.dedup_by(|one, other| one.0 == other.0);
    entries.into()
}

impl Term {
    /// The set of these items.
    pub fn set(items: Vec<Self>) -> Self {
        Self::any_set(items, false)
    }

    /// A set, or with `is_frozen` a frozen one.
    pub fn any_set(mut items: Vec<Self>, is_frozen: bool) -> Self {
        items.sort();
        items.dedup();
        Self::Set { items: items.into(), is_frozen }
    }

    /// The map of these keys and values.
    pub fn map(entries: Vec<(Self, Self)>) -> Self {
        Self::Map { entries: by_key(entries) }
    }

    /// The record of these fields.
    pub fn record(fields: impl IntoIterator<Item = (&'static str, Self)>) -> Self {
        Self::of_fields(fields.into_iter().collect())
    }

    fn of_fields(fields: Vec<(&'static str, Self)>) -> Self {
        Self::Record { fields: by_key(fields) }
    }

    /// The renamed term, which shares the parts that stay. `None` if all do.
    fn changed_by(&self, names: &Renaming<'_>) -> Option<Self> {
        let all = |items| changed(items, |item: &Self| item.changed_by(names));
        let entry = |(key, value): &(Self, Self)| match key.changed_by(names) {
            Some(key) => Some((key, value.rename(names))),
            None => value.changed_by(names).map(|value| (key.clone(), value)),
        };
        Some(match self {
            Self::Null | Self::Bool(_) | Self::Int(_) | Self::Text(_) => return None,
            Self::Node(node) => Self::Node(Some(names.id(Id::from(*node)).into()).filter(|image| image != node)?),
            Self::List(items) => Self::List(all(items)?.into()),
            Self::Tuple(items) => Self::Tuple(all(items)?.into()),
            Self::Set { items, is_frozen } => Self::any_set(all(items)?, *is_frozen),
            Self::Map { entries } => Self::map(changed(entries, entry)?),
            Self::Record { fields } => Self::Record {
                fields: changed(fields, |(name, value)| Some((*name, value.changed_by(names)?)))?.into(),
            },
        })
    }

    /// The fields of a record. Other terms have none.
    pub fn fields(&self) -> &[(&'static str, Self)] {
        if let Self::Record { fields } = self { fields } else { &[] }
    }

    /// A field of a record.
    pub fn get(&self, field: &str) -> Option<&Self> {
        self.fields().iter().find(|(name, _)| *name == field).map(|(_, value)| value)
    }

    /// Reads a term from JSON.
    ///
    /// # Errors
    /// If the text is not JSON, is nested more than 127 deep, or has a fraction, an unknown tag or a key twice.
    pub fn from_json(text: &str) -> Result<Self, JsonError> {
        serde_json::from_str(text).map_err(|error| JsonError::new(&error))
    }

    /// The JSON that [`from_json`](Self::from_json) reads, on one line.
    pub fn to_json(&self) -> String {
        serde_json::to_string(&Tagged(self)).expect("a term is plain data")
    }
}

impl From<&str> for Term {
    fn from(text: &str) -> Self {
        Self::Text(text.into())
    }
}

/// A field of a record, or `Null`.
impl Index<&str> for Term {
    type Output = Self;

    fn index(&self, field: &str) -> &Self {
        self.get(field).unwrap_or(&Self::Null)
    }
}

/// An item of a list or a tuple, or `Null`.
impl Index<usize> for Term {
    type Output = Self;

    fn index(&self, index: usize) -> &Self {
        match self {
            Self::List(items) | Self::Tuple(items) => items.get(index).unwrap_or(&Self::Null),
            _ => &Self::Null,
        }
    }
}

impl Rename for Term {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        self.changed_by(names).unwrap_or_else(|| self.clone())
    }
}

/// The items after a change of some. `None` if it changes none.
fn changed<T: Clone>(items: &[T], change: impl Fn(&T) -> Option<T>) -> Option<Vec<T>> {
    let (place, first) = items.iter().enumerate().find_map(|(place, item)| Some((place, change(item)?)))?;
    let later = items[place + 1..].iter().map(|item| change(item).unwrap_or_else(|| item.clone()));
    Some(items[..place].iter().cloned().chain([first]).chain(later).collect())
}

impl fmt::Debug for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_json())
    }
}

/// The fields that traces show. One whose name begins with `~` is bookkeeping of a library, such as suspended tasks.
fn shown<'a>(fields: &'a [(&'static str, Term)]) -> Vec<&'a (&'static str, Term)> {
    fields.iter().filter(|(name, _)| !name.starts_with('~')).collect()
}

/// The form of a Rust value with the same contents, for traces. [`Term::to_json`] keeps the tags and all fields.
impl Serialize for Term {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Null => to.serialize_none(),
            Self::Bool(flag) => to.serialize_bool(*flag),
            Self::Int(number) => to.serialize_i64(*number),
            Self::Text(text) => to.serialize_str(text),
            Self::Node(node) => Id::from(*node).serialize(to),
            Self::List(items) | Self::Set { items, .. } => to.collect_seq(items.iter()),
            Self::Map { entries } => to.collect_map(entries.iter().map(|(key, value)| (key, value))),
            Self::Tuple(items) => {
                let mut tuple = to.serialize_tuple(items.len())?;
                items.iter().try_for_each(|item| tuple.serialize_element(item))?;
                tuple.end()
            }
            Self::Record { fields } => match &**fields {
                [(tag, Self::Record { fields })] if tag.starts_with(char::is_uppercase) => {
                    let fields = shown(fields);
                    if fields.is_empty() {
                        return to.serialize_unit_variant("", 0, tag);
                    }
                    let mut variant = to.serialize_struct_variant("", 0, tag, fields.len())?;
                    fields.iter().try_for_each(|(field, value)| variant.serialize_field(field, value))?;
                    variant.end()
                }
                fields => {
                    let fields = shown(fields);
                    let mut record = to.serialize_struct("", fields.len())?;
                    fields.iter().try_for_each(|(field, value)| record.serialize_field(field, value))?;
                    record.end()
                }
            },
        }
    }
}

/// A term with its tags.
struct Tagged<'a>(&'a Term);

impl Serialize for Tagged<'_> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Term::Null | Term::Bool(_) | Term::Int(_) | Term::Text(_) => self.0.serialize(to),
            Term::Node(node) => to.collect_map([("#node", node)]),
            Term::List(items) => to.collect_seq(items.iter().map(Tagged)),
            Term::Tuple(items) => to.collect_map([("#tuple", Tagged(&Term::List(items.clone())))]),
            Term::Set { items, is_frozen } => {
                to.collect_map([(if *is_frozen { "#frozenset" } else { "#set" }, Tagged(&Term::List(items.clone())))])
            }
            Term::Map { entries } => {
                let pairs: Vec<_> = entries.iter().map(|(key, value)| [Tagged(key), Tagged(value)]).collect();
                to.collect_map([("#map", pairs)])
            }
            Term::Record { fields } => to.collect_map(fields.iter().map(|(field, value)| (field, Tagged(value)))),
        }
    }
}

/// Reads the form of [`Term::to_json`].
impl<'de> Deserialize<'de> for Term {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_any(TermVisitor)
    }
}

struct TermVisitor;

impl<'de> Visitor<'de> for TermVisitor {
    type Value = Term;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("null, a boolean, a whole number of 64 bits, a string, an array or an object")
    }

    fn visit_unit<E>(self) -> Result<Term, E> {
        Ok(Term::Null)
    }

    fn visit_bool<E>(self, flag: bool) -> Result<Term, E> {
        Ok(Term::Bool(flag))
    }

    fn visit_i64<E>(self, number: i64) -> Result<Term, E> {
        Ok(Term::Int(number))
    }

    fn visit_u64<E: de::Error>(self, number: u64) -> Result<Term, E> {
        number.try_into().map(Term::Int).map_err(|_| E::invalid_value(de::Unexpected::Unsigned(number), &self))
    }

    fn visit_str<E>(self, text: &str) -> Result<Term, E> {
        Ok(text.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut from: A) -> Result<Term, A::Error> {
        std::iter::from_fn(|| from.next_element().transpose()).collect::<Result<_, _>>().map(Term::List)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut from: A) -> Result<Term, A::Error> {
        let mut fields = Vec::new();
        while let Some(Key(name)) = from.next_key()? {
            fields.push((name, from.next_value()?));
        }
        untagged(fields).map_err(de::Error::custom)
    }
}

fn untagged(fields: Vec<(&'static str, Term)>) -> Result<Term, String> {
    let pair = |entry: &Term| match entry {
        Term::List(pair) if pair.len() == 2 => Ok((pair[0].clone(), pair[1].clone())),
        _ => Err("an entry of `#map` must be `[key, value]`"),
    };
    let (count, term) = match &fields[..] {
        [("#node", Term::Int(node @ 0..=0xffff))] => return Ok(Term::Node(*node as usize)),
        [("#tuple", Term::List(items))] => return Ok(Term::Tuple(items.clone())),
        [(tag @ ("#set" | "#frozenset"), Term::List(items))] => {
            return Ok(Term::any_set(items.to_vec(), *tag != "#set"));
        }
        [("#map", Term::List(all))] => (all.len(), Term::map(all.iter().map(pair).collect::<Result<_, _>>()?)),
        _ => match fields.iter().find(|(field, _)| field.starts_with('#')) {
            Some((tag, _)) => return Err(format!("the tag {tag:?} is unknown, not alone, or has the wrong value")),
            None => (fields.len(), Term::of_fields(fields)),
        },
    };
    let kept = if let Term::Map { entries } = &term { entries.len() } else { term.fields().len() };
    if kept == count { Ok(term) } else { Err("a key occurs twice".to_owned()) }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn terms() -> impl Strategy<Value = Term> {
        let leaf = prop_oneof![
            Just(Term::Null),
            any::<bool>().prop_map(Term::Bool),
            any::<i64>().prop_map(Term::Int),
            (0..4_usize).prop_map(Term::Node),
            any::<[char; 2]>().prop_map(|text| Term::from(&*String::from_iter(text))),
        ];
        leaf.prop_recursive(4, 32, 4, |inner| {
            let items = || prop::collection::vec(inner.clone(), 0..4);
            prop_oneof![
                items().prop_map(|items| Term::List(items.into())),
                items().prop_map(|items| Term::Tuple(items.into())),
                (items(), any::<bool>()).prop_map(|(items, is_frozen)| Term::any_set(items, is_frozen)),
                (items(), items()).prop_map(|(keys, values)| Term::map(keys.into_iter().zip(values).collect())),
                items().prop_map(|values| Term::record(["Vote", "b", "a"].into_iter().zip(values))),
            ]
        })
    }

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn json_round_trips(term in terms()) {
            prop_assert_eq!(Term::from_json(&term.to_json()), Ok(term));
        }

        #[test]
        fn damaged_json_is_an_error_or_a_term(term in terms(), at: prop::sample::Index, byte in 32..127_u8) {
            let mut bytes = term.to_json().into_bytes();
            *at.get_mut(&mut bytes) = byte;
            if let Ok(read) = Term::from_json(&String::from_utf8_lossy(&bytes)) {
                prop_assert_eq!(Term::from_json(&read.to_json()), Ok(read));
            }
        }

        #[test]
        fn an_exchange_of_nodes_undoes_itself(term in terms()) {
            let names = Renaming::new(&[2, 1, 0]);
            prop_assert_eq!(term.rename(&names).rename(&names), term);
        }
    }

    #[test]
    fn the_order_of_sets_maps_and_fields_has_no_effect() {
        let one = Term::from_json(r##"{"a": {"#set": [2, 1, 2]}, "b": {"#map": [[1, 0], [0, 1]]}}"##);
        assert_eq!(one, Term::from_json(r##"{"b": {"#map": [[0, 1], [1, 0]]}, "a": {"#set": [1, 2]}}"##));
        assert!(one.is_ok());
    }

    #[test]
    fn what_would_lose_information_is_refused() {
        let twice = [r##"{"#map": [[1, 2], [1, 3]]}"##, r#"{"a": 1, "a": 2}"#];
        for text in twice.into_iter().chain(["0.5", "9223372036854775808", r##"{"#node": 1, "a": 2}"##]) {
            assert!(Term::from_json(text).is_err(), "{text}");
        }
    }
}
