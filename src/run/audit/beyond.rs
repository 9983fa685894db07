//! Whether the properties of a check still hold just beyond its bounds.
//!
//! Each [neighbour](crate::run::neighbours) is searched up to a limit, and a larger one is then walked at random. A
//! violation is *documented* if the spec has a check without deviations that makes the same kind of change and expects it.

use serde::Serialize;

use super::probe::{Answer, Probe};
use crate::cluster::HANDLERS_BEHAVE;
use crate::engine::Verdict;
use crate::model::Reductions;
use crate::parallel;
use crate::project::ModelOptions;
use crate::run::neighbours::{self, Change};
use crate::spec::{CheckRequest, Expected};
use crate::system::StepKind;

/// The change as an option.
fn label(change: &Change) -> String {
    match change {
        Change::Parameter { parameter, to, .. } => format!("{}={to}", parameter.name),
        Change::Fault { fault, from, role: None } => format!("{}={}", fault.key, from.saturating_add(1)),
        Change::Fault { fault, from, role: Some(role) } => format!("{}={} of {role}", fault.key, from.max(&1)),
    }
}

/// Tries the neighbours of the `selected` checks. `spec` has all checks of the protocol.
pub(super) fn audit(probe: Probe<'_>, selected: &[&CheckRequest], spec: &[&CheckRequest], walks: u64) -> Beyond {
    let mut neighbours = Vec::new();
    let mut violated = Vec::new();
    let cards = probe.entry.properties();
    for check in selected {
        let mut properties = probe.claimed(check);
        properties.push(HANDLERS_BEHAVE.to_owned());
        let answers = probe.search(check, &properties).unwrap_or_default();
        for Answer { property, steps, .. } in answers.iter().filter(|answer| answer.verdict == Verdict::Violated) {
            let card = cards.iter().find(|card| card.name == *property);
            if card.map_or(!check.expects_violation(property), |card| check.expected(card) == Expected::Holds) {
                violated.push(Violated { check: check.name.clone(), property: property.clone(), steps: *steps });
            }
        }
        let unviolated = answers.into_iter().filter(|answer| answer.verdict != Verdict::Violated);
        let properties: Vec<String> = unviolated.map(|answer| answer.property).collect();
        let try_all = |all: &[neighbours::Neighbour], properties: &[String]| {
            parallel::map(all.iter(), |one| try_one(probe, check, one, properties, spec, walks))
        };
        let all = neighbours::neighbours(&check.instance, probe.entry);
        let mut with_crash = None;
        for (one, tried) in all.iter().zip(try_all(&all, &properties)) {
            let Some(tried) = tried else { continue };
            if let Change::Fault { fault, from: 0, .. } = one.change
                && fault.step == Some(StepKind::Crash)
            {
                // What a crash alone breaks says nothing about the faults of disks.
                let (_, surviving) = with_crash.get_or_insert_with(|| (fault, properties.clone()));
                surviving.retain(|name| tried.violations.iter().all(|found| found.property != *name));
            }
            neighbours.push(tried);
        }
        if let Some((crash, surviving)) = with_crash {
            let mut instance = check.instance.clone();
            crash.allow_once(&mut instance.environment);
            let mut of_disks = neighbours::neighbours(&instance, probe.entry);
            of_disks.retain(|one| matches!(one.change, Change::Fault { fault, .. } if fault.needs_crash()));
            neighbours.extend(try_all(&of_disks, &surviving).into_iter().flatten());
        }
    }
    Beyond { violated, neighbours }
}

/// `None` if the protocol refuses the instance.
fn try_one(
    probe: Probe<'_>,
    check: &CheckRequest,
    neighbours::Neighbour { change, instance, .. }: &neighbours::Neighbour,
    properties: &[String],
    spec: &[&CheckRequest],
    walks: u64,
) -> Option<Neighbour> {
    // A reduction may be invalid under another fault.
    let changed = CheckRequest { instance: instance.clone(), reductions: Reductions::NONE, ..check.clone() };
    let mut answers = probe.search(&changed, properties)?;
    let undecided = answers.iter().filter(|answer| matches!(answer.verdict, Verdict::Undecided(_)));
    let undecided: Vec<String> = undecided.map(|answer| answer.property.clone()).collect();
    // Without bounds, states grow with each step, and a few walks take gigabytes.
    if !undecided.is_empty() && !change.may_lift_a_bound() {
        answers.extend(probe.walk(&changed, &undecided, walks));
    }
    let violation = |Answer { property, steps, .. }: Answer| {
        let mut similar =
            spec.iter().filter(|other| other.instance.deviations.is_empty() && change.is_in(&other.instance));
        let documented_by = similar.find(|other| other.expects_violation(&property)).map(|other| other.name.clone());
        Violation { property, steps, documented_by }
    };
    Some(Neighbour {
        check: check.name.clone(),
        change: label(change),
        beyond_bounds: change.is_beyond_bounds(),
        complete: undecided.is_empty(),
        violations: answers.into_iter().filter(|answer| answer.verdict == Verdict::Violated).map(violation).collect(),
        command: ModelOptions::of(&changed, probe.entry).command(crate::program::target(probe.entry), &[]),
    })
}

/// What happens just beyond the bounds of some checks.
pub struct Beyond {
    pub(crate) violated: Vec<Violated>,
    pub(crate) neighbours: Vec<Neighbour>,
}

/// A property that a check violates within its bounds, although it should hold. The neighbours leave it out.
#[derive(Serialize)]
pub(crate) struct Violated {
    pub(crate) check: String,
    pub(crate) property: String,
    pub(crate) steps: u32,
}

/// A check with one other parameter or one more fault.
#[derive(Serialize)]
pub(crate) struct Neighbour {
    pub(crate) check: String,
    pub(crate) change: String,
    /// Whether it has a larger count or a new fault. Other changes may well break a correct design, and fail no audit.
    pub(crate) beyond_bounds: bool,
    /// Whether the search decided every property.
    pub(crate) complete: bool,
    pub(crate) violations: Vec<Violation>,
    /// The command that checks it.
    pub(crate) command: String,
}

/// A property that a neighbour violates.
#[derive(Serialize)]
pub(crate) struct Violation {
    pub(crate) property: String,
    pub(crate) steps: u32,
    /// A check that expects such a violation.
    pub(crate) documented_by: Option<String>,
}
