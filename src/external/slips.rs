//! Warnings about slips in a model that speaks the protocol itself. Each slip is valid, and can hide a violation.
//!
//! A field may appear late in a run, so a misspelt one is known only after the search.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use quorate_core::nearest::nearest;
use serde_json::Value as Json;

use crate::dynamic::{Effect, Term};
use crate::system::{Caveat, CaveatKind};

/// The keys of `model` whose absence changes verdicts.
const KEYS: [&str; 10] = [
    "assumptions",
    "buffered",
    "connections",
    "faults",
    "marks",
    "network",
    "pools",
    "properties",
    "timeouts",
    "timing",
];
const MARKS: [&str; 4] = ["excess", "optional", "owner", "urgent"];

type Names = BTreeSet<&'static str>;

pub(super) struct Slips {
    /// A valid description.
    model: Json,
    /// The [`KEYS`] that are beside it.
    misplaced: Names,
    seen: Mutex<Seen>,
}

/// The fields that the steps have had so far.
#[derive(Default)]
struct Seen {
    /// Those of states and of disks.
    of_nodes: Names,
    of_disks: Names,
    marks: Names,
}

impl Slips {
    /// `answer` is the rest of the answer to `describe`.
    pub(super) fn new(model: Json, answer: &Json) -> Self {
        let misplaced = KEYS.into_iter().filter(|key| answer.get(key).is_some() && model.get(key).is_none()).collect();
        Self { model, misplaced, seen: Mutex::default() }
    }

    /// Notes the result of a step. If it is cut and does not say why, it gets a caveat.
    pub(super) fn review(&self, state: &Term, effects: &mut Vec<Effect>) {
        let seen = &mut *self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        seen.of_nodes.extend(names(state));
        for effect in &*effects {
            match effect {
                Effect::Save(disk) => {
                    seen.of_nodes.extend(names(disk));
                    seen.of_disks.extend(names(disk));
                }
                Effect::Send(_, value) | Effect::SetTimer(value, _) => seen.marks.extend(marks(value)),
                Effect::Choose(_, options) => seen.marks.extend(options.iter().flat_map(marks)),
                _ => {}
            }
        }
        if effects.contains(&Effect::Cut) && !effects.iter().any(|effect| matches!(effect, Effect::Caveat(_))) {
            effects.push(Effect::Caveat(Caveat::new(CaveatKind::BoundReached, "a step has the effect `cut`")));
        }
    }

    pub(super) fn warnings(&self) -> Vec<Caveat> {
        let (model, seen) = (&self.model, self.seen.lock().unwrap_or_else(PoisonError::into_inner));
        let misplaced = self.misplaced.iter().map(|key| format!("`{key}` has no effect outside of `model`"));
        let mut found: BTreeSet<String> = misplaced.collect();
        let undeclared = seen.marks.iter().filter(|mark| !texts(&model["marks"]).any(|it| it == **mark));
        found.extend(undeclared.map(|mark| format!("`~{mark}` has no effect, because `marks` lacks `{mark}`")));
        for field in items(&model["roles"]).chain([model]).flat_map(|it| texts(&it["buffered"])) {
            found.extend(absent(field, &seen.of_disks, "disk").map(|field| format!("`buffered` has {field}")));
        }
        for condition in items(&model["properties"]).chain(items(&model["assumptions"])) {
            let name = condition["name"].as_str().unwrap_or_default();
            let slips = [condition, &condition["when"]].into_iter().flat_map(|it| seen.slips_of_reads(it));
            found.extend(slips.map(|slip| format!("{name} reads {slip}")));
        }
        found.into_iter().map(|text| Caveat::new(CaveatKind::Warning, text)).collect()
    }
}

impl Seen {
    fn slips_of_reads(&self, condition: &Json) -> Vec<String> {
        let fields = || texts(&condition["reads"]);
        let mut slips: Vec<_> = fields().filter_map(|field| absent(field, &self.of_nodes, "node")).collect();
        if condition["reads_disk"] == true && !fields().any(|field| self.of_disks.contains(field)) {
            slips.push("the disks, but no disk has had a field of its `reads`".to_owned());
        }
        let reads_other = ["linearizable", "reads_history", "reads_in_flight"].iter().any(|key| condition[key] == true);
        if condition.is_object() && condition["reads"].is_null() && !reads_other && condition["kind"] != "no-deadlock" {
            slips.push("nothing; list its fields in `reads`".to_owned());
        }
        slips
    }
}

fn absent(field: &str, known: &Names, owner: &str) -> Option<String> {
    (!known.contains(field)).then(|| {
        let hint = nearest(field, known.iter().copied()).map(|name| format!("; did you mean `{name}`?"));
        format!("the field `{field}`, which no {owner} has had{}", hint.unwrap_or_default())
    })
}

fn names(record: &Term) -> impl Iterator<Item = &'static str> {
    record.fields().iter().map(|(name, _)| *name)
}

fn marks(value: &Term) -> impl Iterator<Item = &'static str> {
    let hidden = value.fields().iter().flat_map(|(_, fields)| names(fields)).filter_map(|name| name.strip_prefix('~'));
    hidden.filter(|name| MARKS.contains(name))
}

fn items(list: &Json) -> impl Iterator<Item = &Json> {
    list.as_array().into_iter().flatten()
}

fn texts(list: &Json) -> impl Iterator<Item = &str> {
    items(list).filter_map(Json::as_str)
}
