//! What does a line require of a value, and how far is a value from that?
//!
//! The state `{"role": "Leader", "durable": {"term": 5}}` of a line becomes two requirements: `"Leader"` at `role`, and 5
//! at `durable.term`. A value matches if it meets both.
//!
//! A follower in term 2 meets neither. Its [`Distance`] is 3 in numbers, and one other field. A candidate in term 4 is
//! nearer, so the search for a run that explains the line prefers it.

use std::sync::Arc;

use quorate_system::system::Value;
use serde_json::Value as Json;

use super::difference::{Difference, Differences};
use super::matching::{Extent, Matcher};
use super::names::Names;
use super::path::FieldPath;
use crate::logs::spelling::is_same;
use crate::logs::text::fields::TooDeep;
use crate::logs::text::parsed::{Interner, Parsed, distinct, whole};

/// The most that one number adds to a distance. The numbers of a log can be far larger than a `u32`.
const NUMBER_DISTANCE_MAX: u128 = 1 << 20;
/// The limit of each sum in a distance. It leaves room for a search to add and to weight distances.
const DISTANCE_MAX: u32 = 1 << 24;

/// What one place in a value must contain.
#[derive(Clone, Debug)]
pub(in crate::logs) struct Requirement {
    pub(in crate::logs) path: FieldPath,
    /// Nearby lines share equal values.
    pub(in crate::logs) expected: Arc<Json>,
    pub(in crate::logs) extent: Extent,
}

impl Requirement {
    /// Whether `value` has the place, and fits there.
    pub(in crate::logs) fn is_met(&self, value: &Value, names: &Names) -> bool {
        self.matcher(names).matches_at(value, &self.path, &self.expected)
    }

    fn matcher<'a>(&self, names: &'a Names) -> Matcher<'a> {
        Matcher::new(names, self.extent)
    }

    /// The name of a variant, if that is all that this requires: a string for the whole value.
    fn name(&self) -> Option<&str> {
        self.expected.as_str().filter(|_| self.path.keys().is_empty())
    }

    /// Whether its place has these keys, which dots separate. Case and separators within a key do not matter.
    fn is_at(&self, keys: &str) -> bool {
        let mut own_keys = self.path.keys().iter();
        let has_each_key = keys.split('.').all(|key| own_keys.next().is_some_and(|own| is_same(own, key)));
        has_each_key && own_keys.next().is_none()
    }

    /// How far `value` is from meeting this requirement.
    fn distance(&self, value: &Value, names: &Names) -> Distance {
        let Ok(part) = names.find(value, self.path.keys()) else { return Distance { numbers: 0, others: 1 } };

        if let Value::Int(number) = *part
            && let Some(logged) = whole(&self.expected)
        {
            return Distance { numbers: number.abs_diff(logged).min(NUMBER_DISTANCE_MAX) as u32, others: 0 };
        }
        Distance { numbers: 0, others: u32::from(!self.matcher(names).matches(&part, &self.expected)) }
    }
}

/// How far a value is from matching a pattern. Both sums are 0 exactly if it matches.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::logs) struct Distance {
    /// The sum of the differences between the numbers of the value and those of the log.
    pub(in crate::logs) numbers: u32,
    /// How many other requirements are unmet.
    pub(in crate::logs) others: u32,
}

impl Distance {
    /// Adds two distances, up to the limit.
    fn plus(self, other: Self) -> Self {
        Self {
            numbers: (self.numbers + other.numbers).min(DISTANCE_MAX),
            others: (self.others + other.others).min(DISTANCE_MAX),
        }
    }
}

/// What some places in a value must contain. The empty pattern matches every value.
#[derive(Clone, Debug, Default)]
pub(in crate::logs) struct Pattern(Vec<Requirement>);

/// What a pattern requires.
impl Pattern {
    /// Requires `expected` at `path`.
    ///
    /// # Errors
    /// If an object nests its keys deeper than a log may.
    pub(in crate::logs) fn require(
        &mut self,
        path: &FieldPath,
        expected: &Parsed<'_>,
        extent: Extent,
        values: &mut Interner,
    ) -> Result<(), TooDeep> {
        match expected {
            // Lines repeat the members of objects far more often than whole objects, so each member is stored alone.
            // That would lose the size of a whole map, and that an empty object requires its place to exist.
            Parsed::Object(members) if !members.is_empty() && extent == Extent::Part => {
                for (key, member) in distinct(members) {
                    self.require(&path.join_within_limit(key)?, member, extent, values)?;
                }
            }
            _ => self.0.push(Requirement { path: path.clone(), expected: Arc::clone(values.intern(expected)), extent }),
        }
        Ok(())
    }

    /// The requirements, in the order in which they were added.
    pub(in crate::logs) fn requirements(&self) -> impl Iterator<Item = &Requirement> {
        self.0.iter()
    }

    pub(in crate::logs) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// What it requires at these keys, which dots separate.
    pub(in crate::logs) fn value_at(&self, keys: &str) -> Option<&Json> {
        self.0.iter().find(|requirement| requirement.is_at(keys)).map(|requirement| &*requirement.expected)
    }

    /// The name of the variant, if it requires one.
    pub(in crate::logs) fn name(&self) -> Option<&str> {
        self.0.iter().find_map(Requirement::name)
    }

    /// The places that it describes.
    pub(in crate::logs) fn paths(&self) -> impl Iterator<Item = &[String]> {
        self.0.iter().map(|requirement| requirement.path.keys())
    }

    /// The places that it describes, without the requirement that is only a [`name`](Self::name).
    pub(in crate::logs) fn field_paths(&self) -> impl Iterator<Item = &[String]> {
        self.0.iter().filter(|requirement| requirement.name().is_none()).map(|requirement| requirement.path.keys())
    }
}

/// How a value compares with a pattern.
impl Pattern {
    /// Whether `value` meets all requirements.
    pub(in crate::logs) fn matches(&self, value: &Value, names: &Names) -> bool {
        self.0.iter().all(|requirement| requirement.is_met(value, names))
    }

    /// How far `value` is from matching.
    pub(in crate::logs) fn distance(&self, value: &Value, names: &Names) -> Distance {
        self.0.iter().map(|requirement| requirement.distance(value, names)).fold(Distance::default(), Distance::plus)
    }

    /// The fields in which `value` does not meet the requirements. `label` names the value, and may be empty.
    pub(in crate::logs) fn differences(&self, label: &str, value: &Value, names: &Names) -> Vec<Difference> {
        let mut collected = Differences::new(label, value, names);
        for requirement in &self.0 {
            collected.add_unmet(requirement.matcher(names), &requirement.path, &requirement.expected);
        }

        let differences = collected.into_vec();
        debug_assert_eq!(differences.is_empty(), self.matches(value, names), "each mismatch has a difference");
        differences
    }
}

impl FromIterator<Requirement> for Pattern {
    fn from_iter<I: IntoIterator<Item = Requirement>>(requirements: I) -> Self {
        Self(requirements.into_iter().collect())
    }
}
