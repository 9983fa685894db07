//! Whether the properties of a check still hold just beyond its bounds.
//!
//! The check is [grown](crate::run::growth) by one step, with a limit on states. A larger neighbour is then walked at random.
//! A violation is *documented* if the spec has a check without deviations that makes the same kind of change and expects it.
//! For a crash or a fault of a disk, that check must let the same role crash.

use indexmap::IndexMap;
use serde::Serialize;

use super::probe::{Answer, Probe};
use crate::cluster::HANDLERS_BEHAVE;
use crate::engine::{Limits, Verdict};
use crate::model::{Budget, FAULTS, Reductions};
use crate::parallel;
use crate::project::ModelOptions;
use crate::run::growth::neighbours::{Change, can_crash, share_a_crashing_role};
use crate::run::growth::{Candidate, Growth, Guide, Origin, Split, Start, Step, grow};
use crate::run::result::CheckConclusion;
use crate::run::trial::RunLimits;
use crate::spec::{CheckRequest, Expected};
use crate::system::StepKind;

/// The change as an option.
fn label(change: &Change) -> String {
    match change {
        Change::Parameter { parameter, to, .. } => format!("{}={to}", parameter.name),
        Change::Fault { fault, from, role: None } => format!("{}={}", fault.key, from.saturating_add(1)),
        Change::Fault { fault, from, role: Some(role) } => format!("{}={} of {role}", fault.key, from.max(&1)),
        Change::AnyCrash(_) | Change::Network(_) => change.axis().to_owned(),
    }
}

/// Tries the neighbours of the `selected` checks. `spec` has all checks of the protocol.
pub(super) fn audit(probe: Probe<'_>, selected: &[&CheckRequest], spec: &[&CheckRequest], walks: u64) -> Beyond {
    let mut beyond = Beyond { violated: Vec::new(), neighbours: Vec::new() };
    for check in selected {
        let properties = unviolated(probe, check, &mut beyond.violated);
        let growth = grown(probe, check, &properties, Change::is_narrow);
        let tried = neighbours(probe, &growth, spec, walks);
        let of_disks = with_faults_of_disks(probe, check, &tried, spec, walks);
        beyond.neighbours.extend(tried.into_iter().chain(of_disks));
    }
    beyond
}

/// The neighbours with a first crash and a fault of the disk. `tried` has those with the crash alone.
///
/// What a crash alone breaks says nothing about disks. So a property gets the crashes of only those roles that it survives.
fn with_faults_of_disks(
    probe: Probe<'_>,
    check: &CheckRequest,
    tried: &[Neighbour],
    spec: &[&CheckRequest],
    walks: u64,
) -> Vec<Neighbour> {
    let crashes = Vec::from_iter(tried.iter().filter_map(|it| Some((it.first_crash?, it))));

    let mut by_crashes: IndexMap<Vec<FirstCrash>, Vec<String>> = IndexMap::new();
    for property in crashes.first().into_iter().flat_map(|(_, neighbour)| &neighbour.properties) {
        let survived = crashes.iter().filter(|(_, it)| it.violations.iter().all(|found| found.property != *property));
        for group in documented_alike(survived.map(|(crash, _)| *crash), property, spec) {
            by_crashes.entry(group).or_default().push(property.clone());
        }
    }

    let mut all = Vec::new();
    for (group, properties) in by_crashes {
        let roles = Vec::from_iter(group.iter().filter_map(|crash| crash.role));
        let crashing = with_crash_of(probe, check, &roles);

        for mut neighbour in neighbours(probe, &grown(probe, &crashing, &properties, Change::is_of_disk), spec, walks) {
            if group.len() < crashes.len() {
                neighbour.change = format!("{} of {}", neighbour.change, roles.join(" or "));
            }
            all.push(neighbour);
        }
    }
    all
}

/// Groups the crashes whose faults of disks are documented by the same checks.
///
/// A search shows one violation of a property. If the spec documents the cache's disk and not the store's, the two need a
/// search each, or the cache's violation would hide the store's.
fn documented_alike(
    crashes: impl Iterator<Item = FirstCrash>,
    property: &str,
    spec: &[&CheckRequest],
) -> Vec<Vec<FirstCrash>> {
    let of_disks = Vec::from_iter(expecting(spec, property).filter(|check| has_fault_of_disk(check)));

    let mut groups: IndexMap<Vec<bool>, Vec<FirstCrash>> = IndexMap::new();
    for crash in crashes {
        let allowed_by =
            of_disks.iter().map(|it| crash.role.is_none_or(|role| can_crash(&it.instance.environment, role)));
        groups.entry(allowed_by.collect()).or_default().push(crash);
    }
    groups.into_values().collect()
}

fn has_fault_of_disk(check: &CheckRequest) -> bool {
    FAULTS.into_iter().any(|fault| fault.needs_crash() && fault.total(&check.instance.environment).allows_any())
}

/// The checks without deviations that expect a violation of the property.
fn expecting<'a>(spec: &[&'a CheckRequest], property: &str) -> impl Iterator<Item = &'a CheckRequest> {
    spec.iter().copied().filter(move |check| check.instance.deviations.is_empty() && check.expects_violation(property))
}

/// Whether a check of the spec makes the change that has led to `neighbour`.
fn makes_same_change(check: &CheckRequest, change: &Change, neighbour: &CheckRequest) -> bool {
    change.is_in(&check.instance)
        && (!change.is_of_disk() || share_a_crashing_role(&neighbour.instance.environment, &check.instance.environment))
}

/// The check with one crash of one of these roles, or of any node if there are none.
fn with_crash_of(probe: Probe<'_>, check: &CheckRequest, roles: &[&str]) -> CheckRequest {
    let defaults = check.instance.defaults(probe.entry);
    let are_all = defaults.is_ok_and(|it| it.roles.iter().all(|(role, count)| *count == 0 || roles.contains(role)));

    check.with_instance(check.instance.edit_environment(probe.entry, |environment| {
        environment.crashes.total = Budget::AtMost(1);
        environment.crashes.of_roles =
            if are_all { Vec::new() } else { roles.iter().map(|&it| it.to_owned()).collect() };
    }))
}

/// The properties that a check does not violate itself. Its unexpected violations are added to `violated`.
fn unviolated(probe: Probe<'_>, check: &CheckRequest, violated: &mut Vec<Violated>) -> Vec<String> {
    let cards = probe.entry.properties();
    let mut properties = probe.claimed(check);
    properties.push(HANDLERS_BEHAVE.to_owned());
    let answers = probe.search(check, &properties).unwrap_or_default();

    for Answer { property, steps, .. } in answers.iter().filter(|answer| answer.verdict == Verdict::Violated) {
        let card = cards.iter().find(|card| card.name == *property);
        if card.map_or(!check.expects_violation(property), |card| check.expected(card) == Expected::Holds) {
            violated.push(Violated { check: check.name.clone(), property: property.clone(), steps: *steps });
        }
    }
    answers.into_iter().filter(|answer| answer.verdict != Verdict::Violated).map(|answer| answer.property).collect()
}

/// Takes one step, if it is wanted.
struct OneStep(fn(&Change) -> bool);

impl Guide for OneStep {
    fn distance(&self, step: &Step<'_>) -> Option<i32> {
        (step.earlier.is_empty() && self.0(step.change)).then_some(0)
    }
}

fn grown<'a>(
    probe: Probe<'a>,
    check: &CheckRequest,
    properties: &[String],
    is_wanted: fn(&Change) -> bool,
) -> Growth<'a> {
    let limits = Limits { states: Some(probe.max_states), time: probe.time.or(check.limits.time), ..check.limits };
    let check = CheckRequest { limits, method: None, reductions: Reductions::NONE, ..check.clone() };

    let mut growth = Growth::divided(probe.division, Split::Steps);
    let mut guide = OneStep(is_wanted);
    growth.add(Origin { check, entry: probe.entry, properties: properties.to_vec(), start: Start::Skip }, &guide);
    grow(&mut growth, u64::MAX, RunLimits { threads: parallel::thread_count(), ..probe.run }, &mut guide);

    for candidate in &growth.candidates {
        if let Some(CheckConclusion::Unsupported(unsupported)) = &candidate.record.obstacle {
            probe.refusal.get_or_init(|| unsupported.refusal.clone());
        }
    }
    growth
}

fn neighbours(probe: Probe<'_>, growth: &Growth<'_>, spec: &[&CheckRequest], walks: u64) -> Vec<Neighbour> {
    let mut instances = growth.by_instance();
    instances.retain(|candidates| !candidates[0].changes.is_empty());
    let all = parallel::map(instances.iter(), |candidates| neighbour(probe, growth, candidates, spec, walks));
    all.into_iter().flatten().collect()
}

/// The result of one instance, from its `candidates` and from walks for what they have left open. `None` if the run has
/// ended before its model was asked.
fn neighbour(
    probe: Probe<'_>,
    growth: &Growth<'_>,
    candidates: &[&Candidate],
    spec: &[&CheckRequest],
    walks: u64,
) -> Option<Neighbour> {
    let origin = &growth.origins[0];
    let change = &candidates[0].changes[0];
    let check = origin.check_of(candidates[0].instance.as_ref()?);

    let traces = origin.properties.iter().filter_map(|name| candidates.iter().find_map(|it| growth.trace(it, name)));
    let mut found = Vec::from_iter(traces.map(|trace| (trace.property.clone(), trace.steps.len() as u32)));
    let undecided = Vec::from_iter(candidates.iter().flat_map(|candidate| candidate.open()));
    // Without bounds, states grow with each step, and a few walks take gigabytes.
    if !undecided.is_empty() && !change.may_lift_a_bound() {
        found.extend(probe.walk(&check, &undecided, walks));
    }

    let mut violations = Vec::new();
    for (property, steps) in found {
        let similar = expecting(spec, &property).find(|other| makes_same_change(other, change, &check));
        let documented_by = similar.map(|other| other.name.clone());
        violations.push(Violation { property, steps, documented_by });
    }

    Some(Neighbour {
        check: check.name.clone(),
        change: label(change),
        beyond_bounds: change.is_beyond_bounds(),
        first_crash: FirstCrash::of(change),
        properties: origin.properties.clone(),
        complete: undecided.is_empty(),
        violations,
        command: ModelOptions::of(&check, probe.entry).command(crate::program::target(probe.entry), &[]),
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
    #[serde(skip)]
    first_crash: Option<FirstCrash>,
    /// The properties for which it was searched.
    properties: Vec<String>,
    /// Whether the search decided all of them.
    pub(crate) complete: bool,
    pub(crate) violations: Vec<Violation>,
    /// The command that checks it.
    pub(crate) command: String,
}

/// The step from a check without crashes to one with a crash.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct FirstCrash {
    /// `None` if the protocol has only one role.
    role: Option<&'static str>,
}

impl FirstCrash {
    fn of(change: &Change) -> Option<Self> {
        match *change {
            Change::Fault { fault, from: 0, role } if fault.step == Some(StepKind::Crash) => Some(Self { role }),
            _ => None,
        }
    }
}

/// A property that a neighbour violates.
#[derive(Serialize)]
pub(crate) struct Violation {
    pub(crate) property: String,
    pub(crate) steps: u32,
    /// A check that expects such a violation.
    pub(crate) documented_by: Option<String>,
}
