//! Partial descriptions of values: a line of a log mentions some fields, and the others may be anything.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use rustc_hash::FxHashMap;
use serde::Serialize;
use serde_json::Value as Json;

use super::spelling::is_same;
use super::text::fields::{DEPTH_MAX, too_deep};
use super::text::parsed::{Interner, Parsed, distinct, flag, whole};
use crate::nearest::nearest;
use crate::system::{Payload, Value};

/// A place in a value, such as `log.last.term`. Lists have positions from 0, `len` and `last`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[doc(hidden)]
pub struct FieldPath(Arc<[String]>);

impl FieldPath {
    /// Appends keys, which dots separate.
    pub fn join(&self, keys: &str) -> Self {
        Self(self.0.iter().cloned().chain(keys.split('.').map(str::to_owned)).collect())
    }

    pub fn join_within_limit(&self, keys: &str) -> Result<Self, String> {
        let depth = self.0.len() + keys.split('.').take(DEPTH_MAX + 1).count();
        if depth > DEPTH_MAX { Err(too_deep()) } else { Ok(self.join(keys)) }
    }

    pub fn parse(keys: &str) -> Self {
        Self::default().join(keys)
    }

    /// The same place inside the field `key`.
    pub(super) fn within(&self, key: &str) -> Self {
        Self(std::iter::once(key.to_owned()).chain(self.0.iter().cloned()).collect())
    }

    pub(super) fn keys(&self) -> &[String] {
        &self.0
    }

    /// The other places of a line that differ from this one in one key. `is_similar` gets this key and the line's.
    pub(super) fn variations(&self, json: &Parsed<'_>, is_similar: &dyn Fn(&str, &str) -> bool) -> Vec<Self> {
        let mut found = Vec::new();
        for (depth, key) in self.0.iter().enumerate() {
            let parent = find(json, &self.0[..depth]);
            let Some(Parsed::Object(members)) = parent.as_deref() else { continue };
            for (name, _) in members {
                // A flat key has several keys of the path.
                let other =
                    name.split('.').enumerate().find(|(ix, part)| self.0.get(depth + ix).is_none_or(|key| key != part));
                let Some((ix, other)) =
                    other.filter(|(ix, other)| is_similar(self.0.get(depth + ix).unwrap_or(key), other))
                else {
                    continue;
                };
                let mut keys = self.0.to_vec();
                keys.iter_mut().skip(depth + ix).take(1).for_each(|key| other.clone_into(key));
                found.extend(find(json, &keys).is_some().then(|| Self(keys.into())));
            }
        }
        found
    }

    /// The value at this place in a line of a log.
    pub(super) fn find<'j, 't>(&self, json: &'j Parsed<'t>) -> Option<Cow<'j, Parsed<'t>>> {
        find(json, &self.0)
    }
}

fn find<'j, 't>(json: &'j Parsed<'t>, keys: &[String]) -> Option<Cow<'j, Parsed<'t>>> {
    let Some((key, rest)) = keys.split_first() else { return Some(Cow::Borrowed(json)) };
    match json {
        Parsed::Object(members) => match members.iter().rfind(|(name, _)| name == key) {
            Some((_, member)) => find(member, rest),
            // Some loggers write flat keys with dots.
            None => {
                let is_flat = |name: &str| name.as_bytes().get(key.len()) == Some(&b'.') && name.split('.').eq(keys);
                members.iter().rfind(|(name, _)| is_flat(name)).map(|(_, member)| Cow::Borrowed(member))
            }
        },
        Parsed::Array(items) if key == "len" && rest.is_empty() => Some(Cow::Owned(Parsed::Number(items.len().into()))),
        Parsed::Array(items) => find(member(items, key)?, rest),
        _ => None,
    }
}

fn member<'m, T>(members: &'m [T], key: &str) -> Option<&'m T> {
    if key == "last" { members.last() } else { members.get(key.parse::<usize>().ok()?) }
}

impl fmt::Display for FieldPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.join("."))
    }
}

/// A field in which the log and the model differ.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Difference {
    /// The field, such as `state.term`.
    pub field: String,
    /// What the log says.
    pub log: String,
    /// What the model has.
    pub model: String,
}

impl Difference {
    pub(super) fn new(field: &str, log: &str, model: &str) -> Self {
        Self { field: field.to_owned(), log: log.to_owned(), model: model.to_owned() }
    }
}

/// How much of a value a description covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Extent {
    /// An object names some fields or entries.
    Part,
    /// An object names all entries of a map.
    Whole,
    /// An object names all entries of a map, and a list is in any order.
    Set,
}

#[derive(Clone, Debug)]
pub(super) struct Requirement {
    pub(super) path: FieldPath,
    pub(super) expected: Arc<Json>,
    pub(super) extent: Extent,
}

/// What some places in a value must contain.
#[derive(Clone, Debug, Default)]
pub(super) struct Pattern(Vec<Requirement>);

impl Pattern {
    /// Requires `expected` at `path`.
    pub(super) fn require(
        &mut self,
        path: &FieldPath,
        expected: &Parsed<'_>,
        extent: Extent,
        values: &mut Interner,
    ) -> Result<(), String> {
        match expected {
            // Lines repeat the members of objects far more often than whole objects.
            Parsed::Object(members) if !members.is_empty() && extent == Extent::Part => {
                for (key, member) in distinct(members) {
                    self.require(&path.join_within_limit(key)?, member, extent, values)?;
                }
            }
            _ => self.0.push(Requirement { path: path.clone(), expected: Arc::clone(values.intern(expected)), extent }),
        }
        Ok(())
    }

    pub(super) fn requirements(&self) -> impl Iterator<Item = &Requirement> {
        self.0.iter()
    }

    /// What it requires at these keys, which dots separate.
    pub(super) fn value_at(&self, keys: &str) -> Option<&Json> {
        let is_there = |one: &&Requirement| {
            let mut own = one.path.0.iter();
            keys.split('.').all(|key| own.next().is_some_and(|own| is_same(own, key))) && own.next().is_none()
        };
        self.0.iter().find(is_there).map(|one| &*one.expected)
    }

    /// How far `value` is from matching: the sum of the differences of numbers, and how many other fields differ.
    pub(super) fn distance(&self, value: &Value, names: &Names) -> [u32; 2] {
        const DIFFERENCE_MAX: u128 = 1 << 20;
        let mut distance = [0_u32; 2];
        for Requirement { path, expected, extent } in &self.0 {
            let (kind, more) = match (names.find(value, &path.0).as_deref(), whole(expected)) {
                (Ok(Value::Int(number)), Some(logged)) => (0, number.abs_diff(logged).min(DIFFERENCE_MAX) as u32),
                (Ok(found), _) => (1, u32::from(!names.matches(found, expected, *extent))),
                (Err(_), _) => (1, 1),
            };
            distance[kind] = (distance[kind] + more).min(1 << 24);
        }
        distance
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The places that it describes.
    pub(super) fn paths(&self) -> impl Iterator<Item = &[String]> {
        self.0.iter().map(|one| one.path.keys())
    }

    /// The places that it describes, without the requirement that is only a [`name`](Self::name).
    pub(super) fn field_paths(&self) -> impl Iterator<Item = &[String]> {
        self.0.iter().filter(|one| one.name().is_none()).map(|one| one.path.keys())
    }

    /// The name of the variant, if it requires one.
    pub(super) fn name(&self) -> Option<&str> {
        self.0.iter().find_map(Requirement::name)
    }

    pub(super) fn matches(&self, value: &Value, names: &Names) -> bool {
        self.0.iter().all(|one| one.is_met(value, names))
    }

    /// The requirements that `value` does not meet. `label` names the value, and may be empty.
    pub(super) fn differences(&self, label: &str, value: &Value, names: &Names) -> Vec<Difference> {
        let unmet = self.0.iter().flat_map(|one| names.unmet(value, &one.path, &one.expected, one.extent));
        let difference = |(path, expected): (FieldPath, &Json)| Difference {
            field: format!("{label}.{path}").trim_matches('.').to_owned(),
            log: expected.to_string(),
            model: match names.find(value, &path.0) {
                Ok(found) => names.named(&found).to_string(),
                Err((parent, key)) => match nearest(key, fields(parent).iter().map(|(name, _)| name.as_str())) {
                    Some(near) => format!("no field `{key}` (did you mean `{near}`?)"),
                    None => format!("no field `{key}`"),
                },
            },
        };
        unmet.map(difference).collect()
    }
}

impl FromIterator<Requirement> for Pattern {
    fn from_iter<I: IntoIterator<Item = Requirement>>(requirements: I) -> Self {
        Self(requirements.into_iter().collect())
    }
}

impl Requirement {
    pub(super) fn is_met(&self, value: &Value, names: &Names) -> bool {
        names.matches_at(value, &self.path, &self.expected, self.extent)
    }

    fn name(&self) -> Option<&str> {
        self.expected.as_str().filter(|_| self.path.0.is_empty())
    }
}

/// The named fields of a struct or variant. A variant around one value has the fields of that value.
pub(super) fn fields(value: &Value) -> &[(String, Value)] {
    match value {
        Value::Record { fields, .. } | Value::Variant { payload: Payload::Fields(fields), .. } => fields,
        _ => wrapped(value).map_or(&[], fields),
    }
}

fn wrapped(value: &Value) -> Option<&Value> {
    match value {
        Value::Variant { payload: Payload::Values(values), .. } if values.len() == 1 => values.first(),
        _ => None,
    }
}

fn members(value: &Value) -> Option<&[Value]> {
    match value {
        Value::Seq(members) | Value::Tuple(members) | Value::Variant { payload: Payload::Values(members), .. } => {
            Some(members)
        }
        _ => None,
    }
}

/// The name of a message or a timer.
pub(super) fn name_of(value: &Value) -> Option<&str> {
    match value {
        Value::Variant { name, .. } | Value::Record { name, .. } | Value::Text(name) => Some(name),
        _ => None,
    }
}

/// How the log and the model name nodes and variants.
#[derive(Clone, Debug)]
pub(super) struct Names {
    /// The model's names, indexed by node.
    pub(super) nodes: Vec<String>,
    /// The parameters that add nodes.
    pub(super) sizes: Vec<&'static str>,
    /// From the log's names to the model's.
    pub(super) translations: FxHashMap<String, String>,
}

impl Names {
    /// The node that the log calls `name`.
    pub(super) fn node(&self, name: &Json) -> Option<usize> {
        let name = self.translate(name)?;
        let position = |is_it: fn(&str, &str) -> bool| self.nodes.iter().position(|node| is_it(node, &name));
        position(str::eq).or_else(|| position(str::eq_ignore_ascii_case))
    }

    /// The value with names in the place of ids.
    pub(super) fn named(&self, value: &Value) -> Value {
        value.clone().with_names(&|node| self.nodes.get(node).cloned())
    }

    /// The model's name for a name in the log.
    pub(super) fn translated<'a>(&'a self, name: &'a str) -> &'a str {
        self.translations.get(name).map_or(name, String::as_str)
    }

    /// A name or a number in the model's spelling.
    pub(super) fn text(&self, json: &Json) -> Option<String> {
        whole(json).map(|number| number.to_string()).or_else(|| self.translate(json).map(Cow::into_owned))
    }

    fn translate<'a>(&'a self, name: &'a Json) -> Option<Cow<'a, str>> {
        let name = match name {
            Json::String(text) => Cow::Borrowed(text.as_str()),
            Json::Number(number) => {
                Cow::Owned(whole(name).map_or_else(|| number.to_string(), |whole| whole.to_string()))
            }
            _ => return None,
        };
        Some(self.translations.get(&*name).map_or(name, |translated| Cow::Borrowed(translated)))
    }

    /// The part of `value` at these keys, or else the last part that exists and the key that it lacks.
    pub(super) fn find<'a>(
        &self,
        value: &'a Value,
        keys: &'a [String],
    ) -> Result<Cow<'a, Value>, (&'a Value, &'a str)> {
        let Some((key, rest)) = keys.split_first() else { return Ok(Cow::Borrowed(value)) };
        if keys.len() > DEPTH_MAX {
            return Err((value, key));
        }
        let is_length = key == "len" && rest.is_empty();
        let part = match value {
            Value::Seq(members) if is_length => return Ok(Cow::Owned(Value::Int(members.len() as i128))),
            Value::Map(entries) if is_length => return Ok(Cow::Owned(Value::Int(entries.len() as i128))),
            Value::Map(entries) => {
                let key = Json::from(key.as_str());
                entries.iter().find(|(name, _)| self.matches(name, &key, Extent::Part)).map(|(_, part)| part)
            }
            Value::Variant { name, .. } if name == self.translated(key) => wrapped(value).or(Some(value)),
            _ => {
                let named = |is_it: fn(&str, &str) -> bool| fields(value).iter().find(|(name, _)| is_it(name, key));
                let field = named(str::eq).or_else(|| named(is_same));
                field.map(|(_, part)| part).or_else(|| member(members(value)?, key))
            }
        };
        self.find(part.ok_or((value, key.as_str()))?, rest)
    }

    /// The innermost places of a requirement that `value` does not meet.
    fn unmet<'j>(
        &self,
        value: &Value,
        path: &FieldPath,
        expected: &'j Json,
        extent: Extent,
    ) -> Vec<(FieldPath, &'j Json)> {
        if self.matches_at(value, path, expected, extent) {
            return Vec::new();
        }
        let has_fields = self.find(value, &path.0).is_ok_and(|found| !fields(&found).is_empty());
        let parts = expected.as_object().filter(|_| has_fields).into_iter().flatten();
        let inner: Vec<_> = parts.flat_map(|(key, part)| self.unmet(value, &path.join(key), part, extent)).collect();
        if inner.is_empty() { vec![(path.clone(), expected)] } else { inner }
    }

    fn matches_at(&self, value: &Value, path: &FieldPath, expected: &Json, extent: Extent) -> bool {
        self.find(value, &path.0).is_ok_and(|found| self.matches(&found, expected, extent))
    }

    /// The model's value decides how the log's is read: `1` is a number beside a number, and a name beside a node.
    fn matches(&self, value: &Value, expected: &Json, extent: Extent) -> bool {
        let is_called = |name: &str| self.translate(expected).is_some_and(|translated| translated == name);
        // The lines of a comparison come from a program, and need no tolerance.
        let is_like = |name: &str| match extent {
            Extent::Part => self.translate(expected).is_some_and(|translated| is_same(&translated, name)),
            Extent::Whole | Extent::Set => is_called(name),
        };
        match (value, expected) {
            (Value::Seq(members), Json::Array(parts)) if extent == Extent::Set => {
                let matches = |one, part| self.matches(one, part, Extent::Whole);
                members.iter().all(|one| parts.iter().any(|part| matches(one, part)))
                    && parts.iter().all(|part| members.iter().any(|one| matches(one, part)))
            }
            (Value::Map(entries), Json::Object(parts)) if extent != Extent::Part => {
                let has = |(key, part): (&String, &Json)| {
                    let key = Json::from(key.as_str());
                    entries
                        .iter()
                        .any(|(name, one)| self.matches(name, &key, extent) && self.matches(one, part, extent))
                };
                entries.len() == parts.len() && parts.iter().all(has)
            }
            (_, Json::Object(parts)) => {
                let path = |key| FieldPath::default().join_within_limit(key);
                parts.iter().all(|(key, part)| path(key).is_ok_and(|path| self.matches_at(value, &path, part, extent)))
            }
            (Value::Map(entries), Json::Array(_)) => {
                let pairs = entries.iter().map(|(key, part)| Value::Tuple(vec![key.clone(), part.clone()]));
                self.matches(&Value::Seq(pairs.collect()), expected, extent)
            }
            (_, Json::Array(parts)) => members(value).is_some_and(|members| {
                members.len() == parts.len()
                    && members.iter().zip(parts).all(|(one, part)| self.matches(one, part, extent))
            }),
            (Value::Unit | Value::None, _) => {
                expected.is_null()
                    || is_like("none")
                    || extent == Extent::Part && ["null", "nil", ""].into_iter().any(is_like)
            }
            (Value::Bool(value), _) => expected.as_bool().or_else(|| flag(expected.as_str()?)) == Some(*value),
            (Value::Int(number), _) => whole(expected) == Some(*number),
            (Value::Node(node), _) => match self.nodes.get(*node) {
                Some(_) => self.node(expected) == Some(*node),
                None => is_called(&value.to_string()),
            },
            (Value::Text(text) | Value::Name(text), _) => expected == text || is_called(text),
            (Value::Variant { name, .. } | Value::Record { name, .. }, _) => is_like(name),
            (Value::Seq(_) | Value::Tuple(_) | Value::Map(_), _) => false,
        }
    }
}
