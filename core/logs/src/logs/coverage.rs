//! What a comparison covers, and what it leaves out.

use std::collections::{BTreeMap, BTreeSet};

use super::line::Line;
use super::mapping::Key;
use super::model::Model;
use super::vocabulary::{Paths, Vocabulary};

/// The parts of both sides that the lines of a comparison have mentioned.
pub(super) struct Coverage {
    /// Of the implementation and of the model.
    vocabularies: [Vocabulary; 2],
    /// The keys among `saved`, `timers` and `choices` that lines have.
    shared: Vec<&'static str>,
    /// Without messages. Each path begins with the key of its line.
    paths: Paths,
    /// By the name of the message.
    fields: BTreeMap<String, Paths>,
    skipped: BTreeSet<String>,
}

impl Coverage {
    pub(super) fn new(implementation: &Model, model: &Model) -> Self {
        let vocabularies = [implementation, model].map(Vocabulary::of);
        let [ours, theirs] = &vocabularies;
        let params = [implementation, model].map(|side| &side.instance.params);
        let is_same = implementation.instance.protocol == model.instance.protocol;
        // Bounds are enforced by not setting a timer, so a model with larger bounds has more timers.
        let has_same_bounds = match is_same {
            true => params[0] == params[1],
            false => params[0].iter().all(|(name, value)| params[1].get(name).is_none_or(|other| other == value)),
        };
        let has_same = |key| {
            let translated = ours.names(key).map(|name| model.names.translated(name));
            has_same_bounds && (is_same || translated.collect::<BTreeSet<_>>() == theirs.names(key).collect())
        };
        let keys = [
            ("saved", is_same || ours.saved == theirs.saved),
            ("timers", has_same("timer")),
            ("choices", has_same("choice")),
        ];
        // Rules select for themselves.
        let shared = keys.into_iter().filter(|(_, is_shared)| *is_shared || !model.mapping.rules.is_empty());
        let shared = shared.map(|(key, _)| key).collect();
        Self { vocabularies, shared, paths: Paths::new(), fields: BTreeMap::new(), skipped: BTreeSet::new() }
    }

    /// Whether lines have this key.
    pub(super) fn shares(&self, key: &str) -> bool {
        self.shared.contains(&key)
    }

    pub(super) fn record(&mut self, model: &Model, line: &Line) {
        let within = |key: &str, path: &[String]| [&[key.to_owned()], path].concat();
        self.paths.extend(line.state.paths().map(|path| within("state", path)));
        self.paths.extend(line.rest.paths().map(<[String]>::to_vec));
        if let Some(name) = line.input.name() {
            let paths = self.fields.entry(model.names.translated(name).to_owned()).or_default();
            paths.extend(line.input.field_paths().map(|path| within("fields", path)));
        }
    }

    pub(super) fn record_skipped(&mut self, event: &str) {
        self.skipped.insert(event.to_owned());
    }

    /// What may differ although the model follows every run.
    pub(super) fn omissions(&self, implementation: &Model, model: &Model) -> Vec<String> {
        let [ours, theirs] = &self.vocabularies;
        let sides = [implementation, model];
        let is_same = implementation.instance.protocol == model.instance.protocol;
        let mut omitted = Vec::new();
        // Without rules, a line has all that the implementation has.
        let is_direct = model.mapping.rules.is_empty();
        if !(is_direct && is_same) {
            let covered = if is_direct {
                ours.state.clone()
            } else {
                self.paths.iter().map(|path| precise(model, path)).collect()
            };
            omitted.extend(uncovered(&theirs.state, &covered, "state"));
            for ((key, name), paths) in theirs.inputs.iter().filter(|((key, _), _)| *key == "message") {
                let direct =
                    ours.inputs.iter().find(|((other, own), _)| other == key && model.names.translated(own) == name);
                match if is_direct { direct.map(|(_, paths)| paths) } else { self.fields.get(name) } {
                    Some(covered) => omitted.extend(uncovered(paths, covered, name)),
                    None => omitted.push(format!("the message {name}")),
                }
            }
        }
        let is_mentioned = |key: &str| self.paths.iter().any(|path| path[0] == key);
        if is_mentioned("saved") {
            omitted.extend(uncovered(&theirs.saved, &self.paths, "saved"));
        }
        let has = |key| self.vocabularies.iter().any(|side| side.names(key).next().is_some());
        let has_parts = |side: &Model| !side.cluster.behaviour().outline().storage_parts.is_empty();
        let environment = &implementation.instance.environment;
        let kinds = [
            ("saves", !is_mentioned("saved") && self.vocabularies.iter().any(|side| !side.saved.is_empty())),
            ("syncs", sides.into_iter().any(has_parts) && !environment.power_failures.total.allows_any()),
            ("timers", !is_mentioned("timers") && has("timer")),
            ("open choices", !is_mentioned("choices") && has("choice")),
            ("the times of steps", environment.timing().is_some()),
        ];
        omitted.extend(kinds.into_iter().filter(|(_, is_omitted)| *is_omitted).map(|(kind, _)| kind.to_owned()));
        omitted.extend(self.skipped.iter().map(|event| format!("skipped `{event}` lines")));
        omitted
    }
}

/// A constant in a rule, such as `role = "Leader"`, covers only a part of its field.
fn precise(model: &Model, path: &[String]) -> Vec<String> {
    let mut assignments = model.mapping.rules.iter().flat_map(|rule| &rule.assignments);
    let is_read =
        assignments.any(|one| one.key == Key::State && *one.path.keys() == path[1..] && one.value.field().is_some());
    path.iter().cloned().chain((!is_read).then(String::new)).collect()
}

/// The paths of `all` that `covered` lacks, with `label` in the place of their first key.
fn uncovered(all: &Paths, covered: &Paths, label: &str) -> Vec<String> {
    let omitted = all.iter().filter(|path| !covered.iter().any(|other| path.starts_with(other)));
    let describe = |path: &Vec<String>| {
        let name = [&[label.to_owned()], &path[1..]].concat().join(".");
        if covered.iter().any(|other| other.starts_with(path)) { format!("part of {name}") } else { name }
    };
    omitted.map(describe).collect()
}
