//! Names in a line that the model does not have.
//!
//! The types of a protocol are unknown here. A name counts as unknown if no value that the search and some random walks
//! have computed has it.

use std::collections::BTreeSet;

use quorate_cluster::behaviour::Kind;
use quorate_system::nearest::nearest;
use quorate_system::system::Value;

use super::line::Line;
use super::model::Model;
use super::pattern::{Pattern, Requirement, fields, name_of};
use super::spelling::{is_near, is_same, is_slip};
use super::vocabulary::Vocabulary;

/// The most values of one kind that are inspected.
const VALUES_MAX: usize = 3_000;

#[derive(Clone, Debug)]
pub(super) struct Misspelling {
    pub(super) problem: String,
    /// Whether it cannot be a rare name that a longer search would find.
    pub(super) is_certain: bool,
}

impl Misspelling {
    /// The first unknown name in the line, or among the `unlogged` names of the mapping.
    pub(super) fn of(model: &Model, line: &Line) -> Option<Self> {
        let vocabulary = Vocabulary::of(model);
        let states = values(model, Kind::State);
        let options = values(model, Kind::Options)
            .into_iter()
            .flat_map(|list| if let Value::Seq(all) = list { all } else { Vec::new() });
        let mut inputs: Vec<Value> =
            [Kind::Message, Kind::Timer].into_iter().flat_map(|kind| values(model, kind)).chain(options).collect();
        let names: BTreeSet<String> = inputs.iter().filter_map(name_of).map(str::to_owned).collect();
        let named = line.input.name().map(|name| model.names.translated(name));
        let unknown_input = |name: &str| Self::of_name("message, timer or choice", name, &names);
        let unknown =
            named.into_iter().chain(model.mapping.unlogged.iter().map(String::as_str)).find_map(unknown_input);
        inputs.retain(|input| named.is_none_or(|name| name_of(input).is_some_and(|other| is_same(name, other))));
        let wrap = |saved| Value::Record { name: String::new(), fields: vec![("saved".to_owned(), saved)] };
        let saves: Vec<Value> = values(model, Kind::Storage).into_iter().map(wrap).collect();
        let checker = Checker { model, vocabulary: &vocabulary };
        let saved = line.rest.requirements().filter(|one| one.path.keys()[0] == "saved");
        unknown
            .or_else(|| checker.pattern("fields.", &line.input, &inputs))
            .or_else(|| checker.pattern("before.", &line.before, &states))
            .or_else(|| checker.pattern("state.", &line.state, &states))
            .or_else(|| saved.into_iter().find_map(|one| checker.requirement("", one, &saves)))
    }

    fn of_name(noun: &str, name: &str, known: &BTreeSet<String>) -> Option<Self> {
        if known.iter().any(|other| is_same(name, other)) {
            return None;
        }
        let near = known
            .iter()
            .find(|other| is_slip(name, other))
            .or_else(|| known.iter().find(|other| is_near(name, other)))?;
        let problem = format!("unknown {noun} `{name}` (did you mean `{near}`?); known: {}", listed(known));
        Some(Self { problem, is_certain: is_slip(name, near) })
    }
}

struct Checker<'a> {
    model: &'a Model,
    vocabulary: &'a Vocabulary,
}

impl Checker<'_> {
    fn pattern(&self, label: &str, pattern: &Pattern, values: &[Value]) -> Option<Misspelling> {
        pattern.requirements().find_map(|one| self.requirement(label, one, values))
    }

    fn requirement(&self, label: &str, requirement: &Requirement, values: &[Value]) -> Option<Misspelling> {
        let names = &self.model.names;
        let keys = requirement.path.keys();
        // The keys up to `depth` lead somewhere.
        let parts =
            |depth| values.iter().filter_map(|value| names.find(value, &keys[..depth]).ok()).collect::<Vec<_>>();
        let (depth, parts) =
            (0..=keys.len()).rev().map(|depth| (depth, parts(depth))).find(|(_, parts)| !parts.is_empty())?;
        let mut known: BTreeSet<String> = BTreeSet::new();
        for part in &parts {
            match &**part {
                Value::Variant { name, .. } => known.extend([name.clone()]),
                Value::Node(_) => known.extend(names.nodes.iter().cloned()),
                _ => {}
            }
        }
        let Some(key) = keys.get(depth) else {
            let name = names.translated(requirement.expected.as_str()?);
            return Misspelling::of_name(&format!("{label}{}", requirement.path), name, &known);
        };
        let is_record = parts.iter().any(|part| matches!(**part, Value::Record { .. }));
        let is_list = parts.iter().any(|part| matches!(**part, Value::Seq(_)));
        if parts.iter().any(|part| matches!(**part, Value::Map(_)))
            || is_list && (key == "last" || key.parse::<usize>().is_ok())
        {
            return None;
        }
        known.extend(parts.iter().flat_map(|part| fields(part)).map(|(name, _)| name.clone()));
        known.extend(["len", "last"].iter().filter(|_| is_list).map(|key| (*key).to_owned()));
        let mut leaves = self.vocabulary.state.iter().filter(|_| ["state.", "before."].contains(&label));
        let elsewhere = leaves.find(|path| path[1..].iter().any(|other| is_same(other, key)));
        let elsewhere = elsewhere
            .map(|path| path[1..].split_inclusive(|other| is_same(other, key)).next().unwrap_or_default().join("."));
        let sibling = nearest(key, known.iter().map(String::as_str));
        let is_certain = sibling.is_some_and(|near| is_slip(key, near)) || is_record && elsewhere.is_some();
        let near = elsewhere.or(sibling.map(str::to_owned));
        // A variant that was never reached may have the field.
        (is_record || is_list || near.is_some()).then(|| {
            let path = keys[..=depth].join(".");
            let near = near.map(|near| format!(" (did you mean `{near}`?)"));
            let problem =
                format!("unknown field `{label}{path}`{}; known: {}", near.unwrap_or_default(), listed(&known));
            Misspelling { problem, is_certain }
        })
    }
}

/// Values of a kind that were computed, evenly spread.
fn values(model: &Model, kind: Kind) -> Vec<Value> {
    let behaviour = model.cluster.behaviour();
    let count = behaviour.data().count(kind);
    (0..count).step_by(count.div_ceil(VALUES_MAX).max(1)).map(|number| behaviour.value(kind, number as u32)).collect()
}

fn listed(names: &BTreeSet<String>) -> String {
    names.iter().map(String::as_str).collect::<Vec<_>>().join(", ")
}
