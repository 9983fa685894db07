//! Whether the properties of a check still hold just beyond its bounds.
//!
//! A neighbour of a check has one numeric parameter raised by one or two, or allows one more kind of fault once. Each
//! neighbour is searched up to a limit, and then walked at random. A violation is *documented* if the spec has a check
//! without deviations that makes the same kind of change and expects it.

use serde::Serialize;

use super::probe::{Answer, Probe};
use crate::cluster::{HANDLERS_BEHAVE, Instance};
use crate::engine::Verdict;
use crate::model::{FAULTS, Fault, ParamValue, Parameter, Reductions};
use crate::parallel;
use crate::project::ModelOptions;
use crate::spec::{CheckRequest, Expected, FAULT_KEYS};

/// How a neighbour differs from its check.
enum Change {
    Raise { parameter: Parameter, from: usize, to: usize },
    Allow(Fault),
}

impl Change {
    fn all(probe: Probe<'_>, instance: &Instance) -> Vec<Self> {
        let mut changes = Vec::new();
        for parameter in probe.entry.parameters() {
            let Some(from) = count(instance, &parameter) else { continue };
            changes.extend([1, 2].map(|by| Self::Raise { parameter: parameter.clone(), from, to: from + by }));
        }
        changes.extend(
            FAULT_KEYS.iter().filter_map(|key| FAULTS.into_iter().find(|fault| fault.key == *key)).map(Self::Allow),
        );
        changes.retain(|change| !change.is_in(instance));
        changes
    }

    fn apply(&self, instance: &mut Instance) {
        match self {
            Self::Raise { parameter, to, .. } => {
                instance.params.insert(parameter.name.to_owned(), ParamValue::Count(*to));
            }
            Self::Allow(fault) => fault.allow_once(&mut instance.environment),
        }
    }

    fn needs_crash(&self) -> bool {
        matches!(self, Self::Allow(fault) if fault.needs_crash())
    }

    /// Whether `instance` raises the same parameter, or allows the same fault.
    fn is_in(&self, instance: &Instance) -> bool {
        match self {
            Self::Raise { parameter, from, .. } => count(instance, parameter) > Some(*from),
            Self::Allow(fault) => fault.total(&instance.environment).allows_any(),
        }
    }

    fn label(&self) -> String {
        match self {
            Self::Raise { parameter, to, .. } => format!("{}={to}", parameter.name),
            Self::Allow(fault) => format!("{}=1", fault.key),
        }
    }
}

fn count(instance: &Instance, parameter: &Parameter) -> Option<usize> {
    match instance.params.get(parameter.name).cloned().unwrap_or_else(|| parameter.domain.default_value()) {
        ParamValue::Count(count) => Some(count),
        ParamValue::Flag(_) | ParamValue::Choice(_) => None,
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
        let mut properties: Vec<String> = unviolated.map(|answer| answer.property).collect();
        let (of_disks, others): (Vec<_>, Vec<_>) =
            Change::all(probe, &check.instance).into_iter().partition(Change::needs_crash);
        for changes in [others, of_disks] {
            let tried = parallel::map(changes.iter(), |change| try_one(probe, check, change, &properties, spec, walks));
            for (change, neighbour) in changes.iter().zip(tried) {
                // What a crash alone breaks says nothing about the faults of disks.
                if let (Change::Allow(Fault { key: "crashes", .. }), Some(neighbour)) = (change, &neighbour) {
                    properties.retain(|name| neighbour.violations.iter().all(|found| found.property != *name));
                }
                neighbours.extend(neighbour);
            }
        }
    }
    Beyond { violated, neighbours }
}

/// `None` if the protocol refuses the instance.
fn try_one(
    probe: Probe<'_>,
    check: &CheckRequest,
    change: &Change,
    properties: &[String],
    spec: &[&CheckRequest],
    walks: u64,
) -> Option<Neighbour> {
    // A reduction may be invalid under another fault.
    let mut changed = CheckRequest { reductions: Reductions::NONE, ..check.clone() };
    change.apply(&mut changed.instance);
    let mut answers = probe.search(&changed, properties)?;
    let undecided = answers.iter().filter(|answer| matches!(answer.verdict, Verdict::Undecided(_)));
    let undecided: Vec<String> = undecided.map(|answer| answer.property.clone()).collect();
    if !undecided.is_empty() {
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
        change: change.label(),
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

/// A check with one larger parameter or one more fault.
#[derive(Serialize)]
pub(crate) struct Neighbour {
    pub(crate) check: String,
    pub(crate) change: String,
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
