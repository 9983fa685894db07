//! In which fields does a value of the model differ from a line?
//!
//! Suppose that a line expects `{"term": 2, "vote": null}` at `durable`, and the model has `{ term: 1, vote: None }` there.
//! Printing both objects would leave the comparison to the reader. So the report names the innermost field that differs:
//! `state.durable.term` is 2 in the log, and 1 in the model.

use quorate_system::nearest::nearest;
use quorate_system::system::Value;
use serde::Serialize;
use serde_json::Value as Json;

use super::matching::{Matcher, MissingField};
use super::names::Names;
use super::parts::fields;
use super::path::FieldPath;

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
    pub(in crate::logs) fn new(field: &str, log: &str, model: &str) -> Self {
        Self { field: field.to_owned(), log: log.to_owned(), model: model.to_owned() }
    }
}

/// Collects the differences of one value.
pub(super) struct Differences<'a> {
    /// The name of the value in a report, such as `state`. It may be empty.
    label: &'a str,
    value: &'a Value,
    names: &'a Names,
    found: Vec<Difference>,
}

impl<'a> Differences<'a> {
    pub(super) fn new(label: &'a str, value: &'a Value, names: &'a Names) -> Self {
        Self { label, value, names, found: Vec::new() }
    }

    /// Adds the innermost places from `path` on in which the value does not fit `expected`.
    pub(super) fn add_unmet(&mut self, matcher: Matcher<'_>, path: &FieldPath, expected: &Json) {
        if matcher.matches_at(self.value, path, expected) {
            return;
        }

        let count_before = self.found.len();
        if let Json::Object(parts) = expected
            && self.has_fields_at(path)
        {
            for (key, part) in parts {
                self.add_unmet(matcher, &path.join(key), part);
            }
        }

        // No field inside explains the mismatch, so this place is the innermost.
        if self.found.len() == count_before {
            self.found.push(self.difference_at(path, expected));
        }
    }

    /// The differences, in the order in which they were added.
    pub(super) fn into_vec(self) -> Vec<Difference> {
        self.found
    }

    /// Whether the value has a part with named fields at `path`. Any other part, such as a map, is shown as a whole.
    fn has_fields_at(&self, path: &FieldPath) -> bool {
        self.names.find(self.value, path.keys()).is_ok_and(|part| !fields(&part).is_empty())
    }

    /// What the log and the model have at `path`, in words.
    fn difference_at(&self, path: &FieldPath, expected: &Json) -> Difference {
        // The label and the path may each be empty.
        let field = format!("{}.{path}", self.label).trim_matches('.').to_owned();
        let model = match self.names.find(self.value, path.keys()) {
            Ok(part) => self.names.named(&part).to_string(),
            Err(missing) => describe(missing),
        };
        Difference { field, log: expected.to_string(), model }
    }
}

/// Says that the model lacks a field, and suggests one with a similar name.
fn describe(MissingField { parent, key }: MissingField<'_>) -> String {
    match nearest(key, fields(parent).iter().map(|(name, _)| name.as_str())) {
        Some(near) => format!("no field `{key}` (did you mean `{near}`?)"),
        None => format!("no field `{key}`"),
    }
}
