//! How does a value of any Rust type become a [`Value`]?
//!
//! Through a serializer for serde's data model:
//!
//! | Rust | [`Value`] |
//! |---|---|
//! | `3_u8`, `Some(3)`, the newtype `Slot(3)` | `Int(3)` |
//! | `"a"`, `'a'` | `Text("a")` |
//! | `0.1` | `Text("0.1")`, because floats have no total order |
//! | `Id::from(1)` | `Node(1)` |
//! | `vec![1, 2]`, a set | `Seq([Int(1), Int(2)])` |
//! | `(1, 2)`, the array `[1, 2]` | `Tuple([Int(1), Int(2)])` |
//! | `Entry { term: 1 }` | `Record { name: "Entry", fields: [("term", Int(1))] }` |
//! | `Message::Put(3)` | `Variant { name: "Put", payload: Values([Int(3)]) }` |
//!
//! Serde's generic methods are compiled again for each type of each protocol. So they are as small as possible here,
//! and leave the work to functions that are not generic.

use serde::de::value::Error as SerializeError;
use serde::ser::{
    Error as _, Serialize, SerializeMap, SerializeSeq, SerializeStruct, SerializeStructVariant, SerializeTuple,
    SerializeTupleStruct, SerializeTupleVariant, Serializer,
};

use super::json::VALUE_TYPE;
use super::{Payload, Value};

/// The name under which stateright's `Id` serialises itself.
const NODE_TYPE: &str = "Id";

/// Why [`Value::try_of`] has no result: the value's own `Serialize` has failed.
#[derive(Clone, PartialEq, thiserror::Error)]
#[error(transparent)]
pub struct ValueError(SerializeError);

crate::public_error!(ValueError);

impl Value {
    /// The plain value of anything that serde can serialise.
    ///
    /// A newtype struct becomes its content, except that an `Id` holding an integer becomes a [`Node`](Self::Node). If
    /// serialisation fails (a variant with `#[serde(skip)]`), the result is the error text, so that one field cannot
    /// fail the report of a long run.
    #[inline]
    pub fn of<T: Serialize + ?Sized>(value: &T) -> Self {
        value_or_error(&value)
    }

    /// Like [`of`](Self::of), but returns the error. A value that is compared needs this: two different values would
    /// have the same error text.
    pub fn try_of<T: Serialize + ?Sized>(value: &T) -> Result<Self, ValueError> {
        value_of(&value).map_err(ValueError)
    }

    /// Adds a field to a record, or to a variant that carries fields or nothing. Any other value stays as it is.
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
}

/// Converts `value` to a plain value, or to the text of the error.
fn value_or_error(value: &dyn Erased) -> Value {
    value_of(value).unwrap_or_else(|error| Value::Text(format!("not serialisable: {error}")))
}

/// Converts `value` to a plain value. It fails if the value's own `Serialize` does.
fn value_of(value: &dyn Erased) -> Result<Value, SerializeError> {
    let mut plain = Value::Unit;
    value.write(&mut plain)?;
    Ok(plain)
}

/// The result of writing a value into its place.
type Done = Result<(), SerializeError>;

/// A value of any type. The serializer's generic methods only cast to it, so that their bodies are compiled once and
/// not for every type of every protocol.
trait Erased {
    /// Replaces `to` by the plain form of this value.
    fn write(&self, to: &mut Value) -> Done;
}

/// It is implemented for references, because only a sized type can be cast to `dyn Erased`.
impl<T: Serialize + ?Sized> Erased for &T {
    fn write(&self, to: &mut Value) -> Done {
        (**self).serialize(Plain(to))
    }
}

/// The serializer. It builds its value in place, so that the code derived for each type has nothing to move or drop.
struct Plain<'a>(&'a mut Value);

impl<'a> Plain<'a> {
    /// Writes a finished value. It is not inlined, so that the code which drops the old one exists once.
    #[inline(never)]
    fn set(self, value: Value) -> Done {
        *self.0 = value;
        Ok(())
    }

    #[inline(never)]
    fn set_integer(self, number: i128) -> Done {
        self.set(Value::Int(number))
    }

    fn set_text(self, text: impl Into<String>) -> Done {
        self.set(Value::Text(text.into()))
    }

    /// Writes a value that has no members yet. Serde adds them through the result.
    fn begin(self, empty: Value) -> Result<Compound<'a>, SerializeError> {
        *self.0 = empty;
        Ok(Compound(self.0))
    }

    /// Writes the content of a newtype struct, without its name. Two names have a meaning: that of a node's id, and
    /// that of a [`Value`] inside another value.
    fn newtype_struct(self, name: &str, content: &dyn Erased) -> Done {
        content.write(self.0)?;

        if name == VALUE_TYPE {
            // A `Value` serialises itself as JSON, which has just become maps and texts. Reading it as JSON restores
            // its variants and records.
            *self.0 = with_nodes(Value::from_json(&self.0.to_json()));
        } else if name == NODE_TYPE
            && let Value::Int(number) = *self.0
            && let Ok(node_ix) = usize::try_from(number)
        {
            *self.0 = Value::Node(node_ix);
        }
        Ok(())
    }

    /// Writes a variant that carries one value.
    fn newtype_variant(self, name: &'static str, content: &dyn Erased) -> Done {
        self.serialize_tuple_struct(name, 1)?.push(content)
    }
}

/// Restores the nodes of a value that has passed through JSON, which writes a node as the text `Id(1)`.
fn with_nodes(value: Value) -> Value {
    if let Some(map) = as_map_of_nodes(&value) {
        return map;
    }

    match value {
        Value::Text(text) => parse_node(&text).unwrap_or(Value::Text(text)),
        other => other.map_members(&with_nodes),
    }
}

/// The map that `value` was before it passed through JSON, if its keys were nodes.
///
/// JSON writes such a map as an object, which is read back as a record, or as a variant if it has one entry. So the
/// result is `None` unless `value` is an object in JSON, has a key, and each key is the text of a node.
fn as_map_of_nodes(value: &Value) -> Option<Value> {
    let json = value.to_json();
    let object = json.as_object().filter(|object| !object.is_empty())?;

    let mut entries = Vec::new();
    for (key, member) in object {
        entries.push((parse_node(key)?, with_nodes(Value::from_json(member))));
    }
    Some(Value::Map(entries))
}

/// The node that a text such as `Id(1)` stands for. `None` for any other text.
fn parse_node(text: &str) -> Option<Value> {
    let digits = text.strip_circumfix("Id(", ')')?;
    digits.parse().ok().map(Value::Node)
}

/// Implements serde's methods for the integer types that fit into an `i128`.
macro_rules! integers {
    ($($method:ident: $type:ty),*) => {
        $(fn $method(self, number: $type) -> Done {
            self.set_integer(number.into())
        })*
    };
}

impl<'a> Serializer for Plain<'a> {
    type Ok = ();
    type Error = SerializeError;
    type SerializeSeq = Compound<'a>;
    type SerializeTuple = Compound<'a>;
    type SerializeTupleStruct = Compound<'a>;
    type SerializeTupleVariant = Compound<'a>;
    type SerializeMap = Compound<'a>;
    type SerializeStruct = Compound<'a>;
    type SerializeStructVariant = Compound<'a>;

    fn serialize_bool(self, flag: bool) -> Done {
        self.set(Value::Bool(flag))
    }

    integers! { serialize_i8: i8, serialize_i16: i16, serialize_i32: i32, serialize_i64: i64, serialize_i128: i128 }
    integers! { serialize_u8: u8, serialize_u16: u16, serialize_u32: u32, serialize_u64: u64 }

    /// A number above `i128::MAX` becomes text.
    fn serialize_u128(self, number: u128) -> Done {
        self.set(i128::try_from(number).map_or_else(|_| Value::Text(number.to_string()), Value::Int))
    }

    /// `Debug` is the shortest form that reads back as the same number, with an exponent where it is long.
    fn serialize_f32(self, number: f32) -> Done {
        self.set_text(format!("{number:?}"))
    }

    fn serialize_f64(self, number: f64) -> Done {
        self.set_text(format!("{number:?}"))
    }

    fn serialize_char(self, character: char) -> Done {
        self.set_text(character)
    }

    fn serialize_str(self, string: &str) -> Done {
        self.set_text(string)
    }

    fn serialize_bytes(self, bytes: &[u8]) -> Done {
        self.set(Value::Seq(bytes.iter().map(|byte| Value::Int((*byte).into())).collect()))
    }

    fn serialize_none(self) -> Done {
        self.set(Value::None)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Done {
        value.serialize(self)
    }

    fn serialize_unit(self) -> Done {
        self.set(Value::Unit)
    }

    fn serialize_unit_struct(self, name: &'static str) -> Done {
        self.set(Value::variant(name))
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, variant: &'static str) -> Done {
        self.serialize_unit_struct(variant)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, name: &'static str, value: &T) -> Done {
        self.newtype_struct(name, &value)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> Done {
        self.newtype_variant(variant, &value)
    }

    fn serialize_seq(self, count: Option<usize>) -> Result<Compound<'a>, SerializeError> {
        self.begin(Value::Seq(Vec::with_capacity(count.unwrap_or(0))))
    }

    fn serialize_tuple(self, _: usize) -> Result<Compound<'a>, SerializeError> {
        self.begin(Value::Tuple(Vec::new()))
    }

    fn serialize_tuple_struct(self, name: &'static str, count: usize) -> Result<Compound<'a>, SerializeError> {
        self.begin(Value::Variant { name: name.to_owned(), payload: Payload::Values(Vec::with_capacity(count)) })
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        count: usize,
    ) -> Result<Compound<'a>, SerializeError> {
        self.serialize_tuple_struct(variant, count)
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Compound<'a>, SerializeError> {
        self.begin(Value::Map(Vec::new()))
    }

    fn serialize_struct(self, name: &'static str, count: usize) -> Result<Compound<'a>, SerializeError> {
        self.begin(Value::Record { name: name.to_owned(), fields: Vec::with_capacity(count) })
    }

    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        count: usize,
    ) -> Result<Compound<'a>, SerializeError> {
        self.begin(Value::Variant { name: variant.to_owned(), payload: Payload::Fields(Vec::with_capacity(count)) })
    }
}

/// A value that is still getting its members. [`Plain::begin`] has given it the shape that matches serde's trait, so
/// each method here meets only the shapes that it expects.
struct Compound<'a>(&'a mut Value);

impl Compound<'_> {
    /// Adds a member by position, or a key to a map. The key has the value `()` until [`set_last`](Self::set_last).
    fn push(&mut self, value: &dyn Erased) -> Done {
        match self.0 {
            Value::Seq(items) | Value::Tuple(items) | Value::Variant { payload: Payload::Values(items), .. } => {
                items.push(value_of(value)?);
            }
            Value::Map(entries) => entries.push((value_of(value)?, Value::Unit)),
            _ => unreachable!("serde gives a struct only fields"),
        }
        Ok(())
    }

    /// Sets the value of a map's last key.
    fn set_last(&mut self, value: &dyn Erased) -> Done {
        let Value::Map(entries) = self.0 else { unreachable!("only a map has keys") };
        let last = entries.last_mut().ok_or_else(|| SerializeError::custom("a map's value came before its key"))?;
        value.write(&mut last.1)
    }

    /// Adds a named field to a record or a variant.
    fn push_field(&mut self, name: &str, value: &dyn Erased) -> Done {
        let (Value::Record { fields, .. } | Value::Variant { payload: Payload::Fields(fields), .. }) = self.0 else {
            unreachable!("only a struct has fields")
        };
        fields.push((name.to_owned(), value_of(value)?));
        Ok(())
    }
}

/// Implements one of serde's traits for compound values: each method passes its arguments to one of [`Compound`].
macro_rules! compound {
    ($trait:ident: $($method:ident($($name:ident)?) => $add:ident),*) => {
        impl $trait for Compound<'_> {
            type Ok = ();
            type Error = SerializeError;

            $(fn $method<T: Serialize + ?Sized>(&mut self, $($name: &'static str,)? value: &T) -> Done {
                self.$add($($name,)? &value)
            })*

            fn end(self) -> Done {
                Ok(())
            }
        }
    };
}

compound! { SerializeSeq: serialize_element() => push }
compound! { SerializeTuple: serialize_element() => push }
compound! { SerializeTupleStruct: serialize_field() => push }
compound! { SerializeTupleVariant: serialize_field() => push }
compound! { SerializeMap: serialize_key() => push, serialize_value() => set_last }
compound! { SerializeStruct: serialize_field(name) => push_field }
compound! { SerializeStructVariant: serialize_field(name) => push_field }

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use serde::Serialize;
    use stateright::actor::Id;

    use super::*;

    fn tuple(values: impl IntoIterator<Item = i128>) -> Value {
        Value::Tuple(values.into_iter().map(Value::Int).collect())
    }

    fn variant(name: &str, payload: Payload) -> Value {
        Value::Variant { name: name.to_owned(), payload }
    }

    #[test]
    fn numbers_of_every_width_are_whole() {
        let least = (i8::MIN, i16::MIN, i32::MIN, i64::MIN, i128::MIN);
        let greatest = (u8::MAX, u16::MAX, u32::MAX, u64::MAX, i128::MAX);
        assert_eq!(Value::of(&least), tuple([-0x80, -0x8000, -0x8000_0000, i64::MIN.into(), i128::MIN]));
        assert_eq!(Value::of(&greatest), tuple([0xff, 0xffff, 0xffff_ffff, u64::MAX.into(), i128::MAX]));
        assert_eq!(Value::of(&u128::MAX), Value::Text("340282366920938463463374607431768211455".to_owned()));
    }

    #[test]
    fn strings_chars_and_floats_become_text() {
        for (value, expected) in [
            (Value::of("a word"), "a word"),
            (Value::of(&'x'), "x"),
            (Value::of(&0.1_f32), "0.1"),
            (Value::of(&1.0_f64), "1.0"),
            (Value::of(&1e300_f64), "1e300"),
            (Value::of(&f64::NAN), "NaN"),
        ] {
            assert_eq!(value, Value::Text(expected.to_owned()));
        }
    }

    #[test]
    fn an_option_is_its_content() {
        assert_eq!(Value::of(&Some(3_u8)), Value::Int(3));
        assert_eq!(Value::of(&None::<u8>), Value::None);
        assert_eq!(Value::of(&()), Value::Unit);
        assert_eq!(Value::of(&true), Value::Bool(true));
    }

    #[test]
    fn lists_sets_and_bytes_are_sequences_and_tuples_are_not() {
        let expected = Value::Seq(vec![Value::Int(1), Value::Int(2)]);
        assert_eq!(Value::of(&vec![1_u8, 2]), expected);
        assert_eq!(Value::of(&BTreeSet::from([2_u8, 1])), expected);
        assert_eq!(Value::of(&(1_u8, 2_u64)), tuple([1, 2]));
        assert_eq!(Value::of(&[1_u8, 2]), tuple([1, 2]));
        let mut bytes = Value::Unit;
        Plain(&mut bytes).serialize_bytes(&[1, 2]).unwrap();
        assert_eq!(bytes, expected);
    }

    #[test]
    fn maps_may_have_any_keys() {
        let by_pair = BTreeMap::from([((Id::from(1), 2_u8), "x")]);
        let key = Value::Tuple(vec![Value::Node(1), Value::Int(2)]);
        assert_eq!(Value::of(&by_pair), Value::Map(vec![(key, Value::Text("x".to_owned()))]));
    }

    #[test]
    fn structs_keep_their_names_except_newtypes() {
        #[derive(Serialize)]
        struct Mark;
        #[derive(Serialize)]
        struct Slot(u8);
        #[derive(Serialize)]
        struct Ballot(u8, Id);
        #[derive(Serialize)]
        struct Entry {
            slot: Slot,
            ballot: Ballot,
        }
        let ballot = variant("Ballot", Payload::Values(vec![Value::Int(2), Value::Node(0)]));
        assert_eq!(Value::of(&Mark), variant("Mark", Payload::Empty));
        assert_eq!(
            Value::of(&Entry { slot: Slot(7), ballot: Ballot(2, Id::from(0)) }),
            Value::Record {
                name: "Entry".to_owned(),
                fields: vec![("slot".to_owned(), Value::Int(7)), ("ballot".to_owned(), ballot)],
            }
        );
    }

    #[test]
    fn only_a_whole_number_called_id_is_a_node() {
        #[derive(Serialize)]
        #[serde(rename = "Id")]
        struct Other(&'static str);
        assert_eq!(Value::of(&Id::from(5)), Value::Node(5));
        assert_eq!(Value::of(&Other("x")), Value::Text("x".to_owned()));
    }

    #[test]
    fn serialisation_error_becomes_text() {
        #[derive(Serialize)]
        enum Shy {
            #[serde(skip)]
            Hidden,
        }
        let Value::Text(text) = Value::of(&Shy::Hidden) else { panic!("a refusal is a text") };
        assert!(text.starts_with("not serialisable: ") && text.contains("Hidden"), "{text}");
    }
}
