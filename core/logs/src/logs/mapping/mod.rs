//! The rules that translate a log into the model's terms.

pub(super) mod error;
mod sentence;
pub(super) mod translate;
mod usage;

use rustc_hash::FxHashMap;
use serde_json::Value as Json;

use self::sentence::Captures;
pub use self::sentence::Sentence;
use super::line::Event;
use super::pattern::FieldPath;
use super::text::parsed::Parsed;

/// How to read a log: where its lines have what, its names, and which events it always records.
///
/// `spec::read_mapping` reads one from TOML. The default is for logs in quorate's own format,
/// in which any step may be missing.
#[derive(Clone, Debug, Default)]
pub struct Mapping {
    /// From the log's names to the model's.
    pub names: FxHashMap<String, String>,
    /// Events that never happen without a line.
    pub complete: Vec<Event>,
    /// Messages and timers that are exempt from `complete`.
    pub unlogged: Vec<String>,
    /// The unit of numeric timestamps; seconds by default.
    pub time_unit_ns: Option<u32>,
    /// Whether an unknown node is the next one of the model that `names` does not mention.
    pub takes_new_nodes: bool,
    /// Without rules, lines are in quorate's own format.
    pub rules: Vec<Rule>,
}

impl Mapping {
    /// The mapping for logs in quorate's own format that have a line for every event.
    pub fn complete() -> Self {
        Self { complete: Event::SPECIFIC.iter().map(|(_, event)| *event).collect(), ..Self::default() }
    }
}

/// A key of a line in quorate's own format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Key {
    Node,
    Time,
    Event,
    From,
    To,
    Message,
    Timer,
    Choice,
    Fields,
    Before,
    State,
    Saved,
    Timers,
    Choices,
}

impl Key {
    pub const WORDS: [(&str, Self); 14] = [
        ("node", Self::Node),
        ("time", Self::Time),
        ("event", Self::Event),
        ("from", Self::From),
        ("to", Self::To),
        ("message", Self::Message),
        ("timer", Self::Timer),
        ("choice", Self::Choice),
        ("fields", Self::Fields),
        ("before", Self::Before),
        ("state", Self::State),
        ("saved", Self::Saved),
        ("timers", Self::Timers),
        ("choices", Self::Choices),
    ];
}

/// What to take from the lines that meet some conditions.
#[derive(Clone, Debug, Default)]
pub struct Rule {
    /// Where it begins in the mapping, from 1.
    pub line: usize,
    pub when: Vec<Condition>,
    /// Conditions on the previous line of the same node.
    pub previous: Vec<Condition>,
    pub skip: bool,
    /// Whether a log may lack its lines and fields without a warning.
    pub is_optional: bool,
    pub assignments: Vec<Assignment>,
}

impl Rule {
    pub(in crate::logs) fn capture_names(&self) -> impl Iterator<Item = &str> {
        self.when.iter().flat_map(|condition| &condition.sentences).flat_map(Sentence::names)
    }
}

/// A field of the line has one of these values.
#[derive(Clone, Debug)]
pub struct Condition {
    pub field: FieldPath,
    pub values: Vec<Json>,
    /// The values that are also patterns.
    pub sentences: Vec<Sentence>,
}

impl Condition {
    pub(in crate::logs) fn holds(&self, line: &Parsed<'_>) -> bool {
        self.accepts(self.field.find(line).as_deref())
    }

    pub(in crate::logs) fn accepts(&self, value: Option<&Parsed<'_>>) -> bool {
        value.is_some_and(|value| {
            self.values.iter().any(|other| value.resembles(other)) || self.captures(value).is_some()
        })
    }

    /// Those of the first pattern that matches. A text that equals its pattern is a template, and has none.
    pub(in crate::logs) fn captures<'t>(&self, value: &'t Parsed<'_>) -> Option<Captures<'_, 't>> {
        let text = value.as_str()?;
        self.sentences.iter().filter(|sentence| sentence.text() != text).find_map(|sentence| sentence.matches(text))
    }
}

/// Gives a value to a key, or to a place in it.
#[derive(Clone, Debug)]
pub struct Assignment {
    pub key: Key,
    pub path: FieldPath,
    pub value: Expression,
}

#[derive(Clone, Debug)]
pub enum Expression {
    Literal(Json),
    /// A capture of the rule, or a field of the line. If the line lacks it, the assignment has no effect.
    Field(FieldPath),
}

impl Expression {
    pub(in crate::logs) fn field(&self) -> Option<&FieldPath> {
        if let Self::Field(field) = self { Some(field) } else { None }
    }
}
