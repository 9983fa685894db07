//! Warnings about slips in a model that speaks the protocol itself. Each slip is valid, and can hide a violation.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use quorate_core::nearest::nearest;
use serde_json::Value as Json;

use crate::dynamic::{Effect, Term};
use crate::system::{Caveat, CaveatKind};

/// The keys of `model` whose absence changes verdicts.
const KEYS: &str =
    "assumptions buffered connections faults history marks network object pools properties timeouts timing";
/// Each mark, and the values that can have it.
const MARKS: [(&str, &str); 4] = [("~excess", MESSAGE), ("~optional", TIMER), ("~owner", OPTION), ("~urgent", OPTION)];
const MESSAGE: &str = "a message";
const OPTION: &str = "an option";
const TIMER: &str = "a timer";

type Names = BTreeSet<&'static str>;

pub(super) struct Slips {
    /// A valid description.
    model: Json,
    seen: Mutex<Seen>,
}

/// What the answers have had so far.
#[derive(Default)]
struct Seen {
    of_states: Names,
    of_disks: Names,
    slips: BTreeSet<String>,
}

impl Slips {
    /// `answer` is the rest of the answer to `describe`.
    pub(super) fn new(model: Json, answer: &Json) -> Self {
        let misplaced = KEYS.split(' ').filter(|key| answer.get(key).is_some() && model.get(key).is_none());
        let misplaced = misplaced.map(|key| format!("`{key}` has no effect outside of `model`"));
        let blind = conditions(&model).filter(|(_, condition)| reads_nothing(condition));
        let blind = blind.map(|(name, _)| format!("{name} reads nothing; list its fields in `reads`"));
        let seen = Seen { slips: misplaced.chain(blind).collect(), ..Seen::default() };
        Self { model, seen: seen.into() }
    }

    /// Notes the result of a step. If it is cut and does not say why, it gets a caveat.
    pub(super) fn review(&self, state: &Term, effects: &mut Vec<Effect>) {
        let seen = &mut *self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        seen.of_states.extend(names(state));
        for effect in &*effects {
            match effect {
                Effect::Save(disk) => seen.of_disks.extend(names(disk)),
                Effect::Send(_, message) => seen.slips.extend(self.idle_marks(message, MESSAGE)),
                Effect::SetTimer(timer, _) => seen.slips.extend(self.idle_marks(timer, TIMER)),
                Effect::Choose(_, options) => {
                    seen.slips.extend(options.iter().flat_map(|it| self.idle_marks(it, OPTION)))
                }
                Effect::Record(_) => seen.slips.extend(self.idle_effect("record", "history")),
                Effect::Invoke(_) => seen.slips.extend(self.idle_effect("invoke", "object")),
                _ => {}
            }
        }
        if effects.contains(&Effect::Cut) && !effects.iter().any(|effect| matches!(effect, Effect::Caveat(_))) {
            effects.push(Effect::Caveat(Caveat::new(CaveatKind::BoundReached, "a step has the effect `cut`")));
        }
    }

    fn idle_effect(&self, effect: &str, key: &str) -> Option<String> {
        self.model.get(key).is_none().then(|| format!("`{effect}` has no effect, because `model` lacks `{key}`"))
    }

    fn idle_marks(&self, value: &Term, kind: &str) -> impl Iterator<Item = String> {
        MARKS.into_iter().filter_map(move |(mark, owner)| {
            let reason = match value.fields().iter().any(|(_, fields)| fields.get(mark).is_some()) {
                false => value.get(mark).map(|_| "it is no field of a variant".to_owned())?,
                true if kind != owner => format!("only {owner} can have it"),
                true if texts(&self.model["marks"]).any(|it| it == &mark[1..]) => return None,
                true => format!("`marks` lacks `{}`", &mark[1..]),
            };
            Some(format!("`{mark}` has no effect, because {reason}"))
        })
    }

    /// A field may appear late in a run, so only a complete search shows that one is misspelt.
    pub(super) fn warnings(&self, is_complete: bool) -> Vec<Caveat> {
        let (model, seen) = (&self.model, self.seen.lock().unwrap_or_else(PoisonError::into_inner));
        let mut found = seen.slips.clone();
        if is_complete {
            for field in items(&model["roles"]).chain([model]).flat_map(|it| texts(&it["buffered"])) {
                found.extend(absent(field, &seen.of_disks, "disk").map(|field| format!("`buffered` has {field}")));
            }
            for (name, condition) in conditions(model) {
                found.extend(seen.absent_reads(condition).into_iter().map(|slip| format!("{name} reads {slip}")));
            }
        }
        found.into_iter().map(|text| Caveat::new(CaveatKind::Warning, text)).collect()
    }
}

impl Seen {
    fn absent_reads(&self, condition: &Json) -> Vec<String> {
        let (fields, known) = (|| texts(&condition["reads"]), &self.of_states | &self.of_disks);
        let mut slips: Vec<_> = fields().filter_map(|field| absent(field, &known, "node")).collect();
        if condition["reads_disk"] == true {
            // It may also read fields that are not durable.
            let unread =
                || self.of_disks.difference(&self.of_states).copied().filter(|it| fields().all(|read| read != *it));
            let respelt = fields().filter(|field| nearest(field, unread()).is_some());
            slips.extend(respelt.filter_map(|field| absent(field, &self.of_disks, "disk")));
            if slips.is_empty() && !fields().any(|field| self.of_disks.contains(field)) {
                slips.push("the disks, but no disk has had a field of its `reads`".to_owned());
            }
        }
        slips
    }
}

/// The properties, their triggers and the assumptions, with their names.
fn conditions(model: &Json) -> impl Iterator<Item = (&str, &Json)> {
    let named = items(&model["properties"]).chain(items(&model["assumptions"]));
    let all = named.flat_map(|it| [it, &it["when"]].map(|part| (it["name"].as_str().unwrap_or_default(), part)));
    all.filter(|(_, condition)| condition.is_object())
}

fn reads_nothing(condition: &Json) -> bool {
    let reads_other = ["linearizable", "reads_history", "reads_in_flight"].iter().any(|key| condition[key] == true);
    condition["reads"].is_null() && !reads_other && condition["kind"] != "no-deadlock"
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

fn items(list: &Json) -> impl Iterator<Item = &Json> {
    list.as_array().into_iter().flatten()
}

fn texts(list: &Json) -> impl Iterator<Item = &str> {
    items(list).filter_map(Json::as_str)
}
