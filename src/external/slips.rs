//! Warnings about slips in a model that speaks the protocol itself. Each slip is valid, and can hide a violation.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeBounds;

use parking_lot::Mutex;
use quorate_core::dynamic::{Effect, Term};
use quorate_core::nearest::nearest;
use quorate_core::system::caveats::{Caveat, Kind};
use serde_json::Value as Json;

/// The keys of `model` whose absence changes verdicts.
const KEYS: &str =
    "assumptions buffered connections faults history marks network object pools properties timeouts timing";
/// Each mark, and the values that can have it.
const MARKS: [(&str, &str); 6] = [
    ("~action", TIMER),
    ("~excess", MESSAGE),
    ("~optional", TIMER),
    ("~owner", OPTION),
    ("~slot", MESSAGE),
    ("~urgent", OPTION),
];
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
    of_disks: BTreeMap<usize, Names>,
    /// Each mark that has had no effect somewhere, with the reason. `None` if it has had one.
    marks: BTreeMap<&'static str, Option<String>>,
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
    pub(super) fn review(&self, node: usize, state: &Term, effects: &mut Vec<Effect>) {
        let seen = &mut *self.seen.lock();
        seen.of_states.extend(names(state));
        for effect in &*effects {
            match effect {
                Effect::Save(disk) => seen.of_disks.entry(node).or_default().extend(names(disk)),
                Effect::Send(_, message) => self.note_marks(message, MESSAGE, seen),
                Effect::SetTimer(timer, _) => self.note_marks(timer, TIMER, seen),
                Effect::Choose(_, options) => options.iter().for_each(|it| self.note_marks(it, OPTION, seen)),
                Effect::Record(_) => seen.slips.extend(self.idle_effect("record", "history")),
                Effect::Invoke(_) => seen.slips.extend(self.idle_effect("invoke", "object")),
                _ => {}
            }
        }
        let is_bound = |it: &Effect| matches!(it, Effect::Caveat(it) if it.kind == Kind::BoundReached);
        if effects.contains(&Effect::Cut) && !effects.iter().any(is_bound) {
            effects.push(Effect::Caveat(Box::new(Caveat::raised(Kind::BoundReached, "a step has the effect `cut`"))));
        }
    }

    fn idle_effect(&self, effect: &str, key: &str) -> Option<String> {
        self.model.get(key).is_none().then(|| format!("`{effect}` has no effect, because `model` lacks `{key}`"))
    }

    /// A value may be passed on with its mark, so it is enough that the mark has an effect somewhere.
    fn note_marks(&self, value: &Term, kind: &str, seen: &mut Seen) {
        for (mark, owner) in MARKS {
            let has_mark = |record: &Term| !matches!(record[mark], Term::Null | Term::Bool(false));
            let parts = || value.fields().iter().map(|(_, part)| part);
            let reason = match parts().next().is_some_and(has_mark) {
                false if parts().chain([value]).any(has_mark) => Some("it is no field of a variant".to_owned()),
                false => continue,
                true if kind != owner => Some(format!("only {owner} can have it")),
                true if texts(&self.model["marks"]).any(|it| it == &mark[1..]) => None,
                true => Some(format!("`marks` lacks `{}`", &mark[1..])),
            };
            let known = seen.marks.entry(mark).or_insert_with(|| reason.clone());
            *known = reason.min(known.take());
        }
    }

    /// A field may appear late in a run, so only a complete search shows that one is misspelt.
    pub(super) fn warnings(&self, is_complete: bool) -> Vec<Caveat> {
        let model = &self.model;
        let seen = self.seen.lock();
        let mut found = seen.slips.clone();
        let idle = seen.marks.iter().filter_map(|(mark, reason)| Some((mark, reason.as_ref()?)));
        found.extend(idle.map(|(mark, reason)| format!("`{mark}` has no effect, because {reason}")));
        if is_complete {
            let mut nodes = 0..0;
            for role in items(&model["roles"]) {
                nodes = nodes.end..nodes.end + role["count"].as_u64().unwrap_or(1) as usize;
                let owner = format!("disk of {}", role["name"].as_str().unwrap_or_default());
                found.extend(absent_buffers(role, &seen.on_disks(nodes.clone()), &owner).filter(|_| !nodes.is_empty()));
            }
            found.extend(absent_buffers(model, &seen.on_disks(..), "disk"));
            for (name, condition) in conditions(model) {
                found.extend(seen.absent_reads(condition).into_iter().map(|slip| format!("{name} reads {slip}")));
            }
        }
        found.into_iter().map(|text| Caveat::new(Kind::Suspicious, text)).collect()
    }
}

impl Seen {
    fn on_disks(&self, nodes: impl RangeBounds<usize>) -> Names {
        self.of_disks.range(nodes).flat_map(|(_, names)| names).copied().collect()
    }

    fn absent_reads(&self, condition: &Json) -> Vec<String> {
        let fields = || texts(&condition["reads"]);
        let on_disks = self.on_disks(..);
        let known = &self.of_states | &on_disks;
        let mut slips: Vec<_> = fields().filter_map(|field| absent(field, &known, "node")).collect();
        if condition["reads_disk"] == true {
            // It may also read fields that are not durable.
            let unread = || on_disks.difference(&self.of_states).copied().filter(|it| fields().all(|read| read != *it));
            let respelt = fields().filter(|field| nearest(field, unread()).is_some());
            slips.extend(respelt.filter_map(|field| absent(field, &on_disks, "disk")));
            if slips.is_empty() && !fields().any(|field| on_disks.contains(field)) {
                slips.push("the disks, but no disk has had a field of its `reads`".to_owned());
            }
        }
        slips
    }
}

fn absent_buffers(declared: &Json, known: &Names, owner: &str) -> impl Iterator<Item = String> {
    texts(&declared["buffered"])
        .filter_map(|field| absent(field, known, owner))
        .map(|it| format!("`buffered` has {it}"))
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
