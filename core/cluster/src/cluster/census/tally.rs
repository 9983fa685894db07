//! Distinct values by name.

use std::collections::BTreeMap;
use std::hash::BuildHasher;

use quorate_system::system::{Payload, Value, Variety};
use rustc_hash::{FxBuildHasher, FxHashMap};

/// Deeper fields count as part of the one that contains them.
const DEPTH_MAX: usize = 3;
/// The longest text that names a kind of message.
const KIND_CHARS_MAX: usize = 40;

/// The kind of a message or a timer: its variant or its type.
pub(super) fn kind_of(value: &Value) -> String {
    match value {
        Value::Variant { name, .. } | Value::Record { name, .. } if !name.is_empty() => name.clone(),
        Value::Text(text) => text.chars().take(KIND_CHARS_MAX).collect(),
        Value::Unit => "()".to_owned(),
        Value::Int(_) => "a number".to_owned(),
        _ => "a value".to_owned(),
    }
}

/// A measure that has a bound exactly if the number of values has one: numbers, lengths and nesting all add to it.
pub fn magnitude(value: &Value) -> u64 {
    let of_parts = |parts: &mut dyn Iterator<Item = &Value>| {
        let (count, largest) = parts.fold((0, 0), |(count, largest), part| (count + 1, magnitude(part).max(largest)));
        largest.saturating_add(count)
    };
    match value {
        Value::Int(number) => number.unsigned_abs().try_into().unwrap_or(u64::MAX),
        Value::Text(text) => text.len() as u64,
        Value::Seq(parts) | Value::Tuple(parts) | Value::Variant { payload: Payload::Values(parts), .. } => {
            of_parts(&mut parts.iter())
        }
        Value::Map(entries) => of_parts(&mut entries.iter().flat_map(|(key, value)| [key, value])),
        Value::Record { fields, .. } | Value::Variant { payload: Payload::Fields(fields), .. } => {
            of_parts(&mut fields.iter().map(|(_, field)| field))
        }
        _ => 0,
    }
}

/// The values of one name.
#[derive(Default)]
struct Values {
    /// By hash: whether it appeared only in the last levels. A collision changes a count, and no verdict.
    is_late: FxHashMap<u64, bool>,
    largest: Option<i128>,
    has_other: bool,
    /// The largest [`magnitude`].
    magnitude: u64,
}

#[derive(Default)]
pub struct Tally(BTreeMap<String, Values>);

impl Tally {
    pub fn add(&mut self, name: &str, value: &Value, is_late: bool) {
        if !self.0.contains_key(name) {
            self.0.insert(name.to_owned(), Values::default());
        }
        let Some(values) = self.0.get_mut(name) else { return };
        *values.is_late.entry(FxBuildHasher.hash_one(value)).or_insert(is_late) &= is_late;
        values.magnitude = values.magnitude.max(magnitude(value));
        match value {
            Value::Int(number) => values.largest = values.largest.max(Some(*number)),
            Value::None => {}
            _ => values.has_other = true,
        }
    }

    /// Adds each field of a state. The variant that only says the role is left out.
    pub(super) fn add_fields(&mut self, name: &str, state: &Value, is_late: bool) {
        self.add_within(name, state, 0, is_late);
    }

    fn add_within(&mut self, path: &str, value: &Value, depth: usize, is_late: bool) {
        match value {
            Value::Record { fields, .. } | Value::Variant { payload: Payload::Fields(fields), .. }
                if depth < DEPTH_MAX =>
            {
                fields
                    .iter()
                    .for_each(|(name, field)| self.add_within(&format!("{path}.{name}"), field, depth + 1, is_late));
            }
            Value::Variant { payload: Payload::Values(values), .. } if depth == 0 && values.len() == 1 => {
                self.add_within(path, &values[0], depth, is_late);
            }
            _ => self.add(path, value, is_late),
        }
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// The largest [`magnitude`] of each name.
    pub fn magnitudes(&self) -> impl Iterator<Item = (&str, u64)> {
        self.0.iter().map(|(name, values)| (name.as_str(), values.magnitude))
    }

    pub fn into_varieties(self) -> impl Iterator<Item = Variety> {
        self.0.into_iter().map(|(name, values)| Variety {
            name,
            values: values.is_late.len() as u64,
            is_growing: values.is_late.values().any(|is_late| *is_late),
            largest: values.largest.filter(|_| !values.has_other).and_then(|largest| largest.try_into().ok()),
        })
    }
}
