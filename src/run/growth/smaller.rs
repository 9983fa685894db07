//! Where does a growth start again, if its origin is too large?
//!
//! Say that five servers with a crash are undecided, and that the default is three. The growth starts again with three
//! servers, and takes only the steps that lead towards the given instance. If a property holds nowhere on that way, it starts
//! once more with the fewest servers that the protocol accepts.
//!
//! Those choices depend on the proofs, the work and the time so far. Those differ between a merge and its shares, so a merge
//! does not choose: it starts wherever a share has started.

use indexmap::IndexMap;
use quorate_core::cluster::{Entry, HANDLERS_BEHAVE};
use quorate_core::model::{Domain, FAULTS, ParamValue};
use serde::{Deserialize, Serialize};

use super::candidate::Candidate;
use super::configuration::Configuration;
use super::extent::is_tested;
use super::neighbours::{Change, value};
use super::origin::{Origin, Start};
use super::probe::ask_model;
use super::scheduler::{Growth, Guide, Step};
use super::workers::grow;
use crate::run::trial::{Key, RunLimits, digest_of, load_work};
use crate::spec::{CheckRequest, Resolved};

/// The fewest nodes of a role between which something can go wrong.
const PEERS_MIN: usize = 2;

/// Receives the candidate that is being searched.
pub(super) type Observer<'o> = &'o mut dyn FnMut(&Growth<'_>, &Candidate);

/// How a smaller instance is made from the given one.
#[derive(Clone, Copy)]
pub(super) struct Shrinking {
    floor: Floor,
    keeps_faults: bool,
}

/// How far a count is lowered.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Floor {
    Default,
    /// To its least value above 0, which often means "without bound".
    Least,
}

/// The starts for a reader who wants to know where a property begins to fail.
pub(super) const WITHOUT_FAULTS: [Shrinking; 2] =
    [Shrinking { floor: Floor::Default, keeps_faults: false }, Shrinking { floor: Floor::Least, keeps_faults: false }];

/// The starts for a reader who has asked about these faults. They are the [same problem](is_same_problem) in a smaller size.
pub(super) const WITH_FAULTS: [Shrinking; 2] =
    [Shrinking { floor: Floor::Default, keeps_faults: true }, Shrinking { floor: Floor::Least, keeps_faults: true }];

/// A smaller instance from which a share has started, in its ledger.
#[derive(Serialize, Deserialize)]
struct KeptStart {
    /// Its place among the starts.
    position: usize,
    /// Those of its request.
    params: IndexMap<String, ParamValue>,
    properties: Vec<String>,
}

/// Grows those properties of `target` that hold nowhere yet, from smaller instances up to it.
pub(super) fn grow_up_to<'a>(
    growth: &mut Growth<'a>,
    target: &Origin<'a>,
    starts: &[Shrinking],
    work: u64,
    run: RunLimits<'_>,
    observer: Observer<'_>,
) {
    let Origin { check, entry, .. } = target;
    let mut guide = UpTo { target: Configuration::of(&check.instance, &entry.parameters()), observer };
    if growth.division.merged_count().is_some() {
        for origin in origins_of_shares(growth, target, starts, run) {
            growth.add(origin, &guide);
            grow(growth, work, run, &mut guide);
        }
        return;
    }

    let work_max = growth.work.saturating_add(work);
    let mut tried = vec![check.instance.clone()];

    for (position, shrinking) in starts.iter().enumerate() {
        let properties = unproved(growth, target, shrinking.keeps_faults);
        if properties.is_empty() || properties == [HANDLERS_BEHAVE] && target.properties.len() > 1 || run.is_cut() {
            return;
        }

        let instance = shrunk(growth, target, *shrinking, work_max, run);
        if tried.contains(&instance) {
            continue;
        }
        tried.push(instance.clone());
        if growth.division.is_share() {
            let start = KeptStart { position, params: instance.request(*entry).params, properties: properties.clone() };
            growth.division.keep(&Key::Smaller(&digest_of(check)), || start);
        }

        // A start with faults may be too large again, so it leaves a part of the work for the others.
        let left = work_max.saturating_sub(growth.work);
        let own_work = if shrinking.keeps_faults { left / 4 * 3 } else { left };
        growth.add(smaller_origin(target, &instance, properties), &guide);
        grow(growth, own_work, run, &mut guide);
    }
}

fn smaller_origin<'a>(target: &Origin<'a>, instance: &Resolved, properties: Vec<String>) -> Origin<'a> {
    let check = CheckRequest { method: target.check.method, ..target.check_of(instance) };
    Origin { check, entry: target.entry, properties, start: Start::Search }
}

/// Each smaller origin of any share, with the properties of all shares that have it.
fn origins_of_shares<'a>(
    growth: &Growth<'a>,
    target: &Origin<'a>,
    starts: &[Shrinking],
    run: RunLimits<'_>,
) -> Vec<Origin<'a>> {
    let given = &target.check.instance;
    let mut kept: Vec<KeptStart> = growth.division.kept(&Key::Smaller(&digest_of(&target.check)));
    kept.sort_by_key(|start| start.position);

    let mut origins: Vec<Origin<'a>> = Vec::new();
    for KeptStart { position, params, properties } in kept {
        let mut request = given.request(target.entry);
        request.params = params;
        let Some((shrinking, described)) = starts.get(position).zip(ask_model(target, &request, run).ok()) else {
            continue;
        };
        let small = Resolved::by_answer(&given.protocol, request, &described);
        let small = if shrinking.keeps_faults { small } else { without_faults(&small, target) };

        let origin = smaller_origin(target, &small, properties);
        match origins.iter_mut().find(|other| other.check.instance == origin.check.instance) {
            Some(same) => same.properties = union_in_order(&target.properties, &same.properties, &origin.properties),
            None => origins.push(origin),
        }
    }
    origins
}

/// The names that are in `one` or in `other`, in the order of `all`.
fn union_in_order(all: &[String], one: &[String], other: &[String]) -> Vec<String> {
    all.iter().filter(|name| one.contains(name) || other.contains(name)).cloned().collect()
}

/// The properties of `target` that hold in no candidate. With `must_be_tested`, a vacuous proof does not count.
fn unproved(growth: &Growth<'_>, target: &Origin<'_>, must_be_tested: bool) -> Vec<String> {
    let mut properties = target.properties.clone();
    properties.retain(|name| {
        !growth.candidates.iter().any(|it| if must_be_tested { is_tested(growth, it, name) } else { it.holds(name) })
    });
    properties
}

/// The instance of `target` with each count at its floor, if the protocol accepts that. Asking the protocol is work of the
/// growth, and ends at `work_max`.
fn shrunk(
    growth: &mut Growth<'_>,
    target: &Origin<'_>,
    shrinking: Shrinking,
    work_max: u64,
    run: RunLimits<'_>,
) -> Resolved {
    let entry = target.entry;
    let mut small = target.check.instance.clone();

    // One count may have to be lowered before another can, so each is tried twice.
    let parameters = entry.parameters();
    for parameter in parameters.iter().chain(&parameters) {
        let Domain::Count { default, bounds } = &parameter.domain else { continue };
        let floor = if shrinking.floor == Floor::Default { *default } else { *bounds.start() };
        let highest = floor.max(if shrinking.keeps_faults { PEERS_MIN } else { 1 });

        for count in (floor.max(1)..=highest).map(ParamValue::Count) {
            if count >= value(&small, parameter) || growth.work >= work_max {
                break;
            }

            let mut request = small.request(entry);
            request.params.insert(parameter.name.to_owned(), count);
            growth.work += load_work(entry);
            let Ok(described) = ask_model(target, &request, run) else { continue };

            let smaller = Resolved::by_answer(&small.protocol, request, &described);
            if smaller.refusal().is_none() && (!shrinking.keeps_faults || is_same_problem(&smaller, &small, entry)) {
                small = smaller;
            }
        }
    }

    if shrinking.keeps_faults { small } else { without_faults(&small, target) }
}

/// Whether a lower count has only taken nodes or rounds away. A role keeps two nodes that can race. In timed mode, a count
/// that removes no node may be a duration, and a shorter lease is another design.
fn is_same_problem(smaller: &Resolved, given: &Resolved, entry: &dyn Entry) -> bool {
    let (Ok(fewer), Ok(all)) = (smaller.defaults(entry), given.defaults(entry)) else { return false };
    if fewer.roles == all.roles {
        return given.environment.timing().is_none();
    }

    let size = |role: &str| fewer.roles.iter().find(|(name, _)| *name == role).map_or(0, |(_, size)| *size);
    all.roles.iter().all(|(role, had)| size(role) >= (*had).min(PEERS_MIN))
}

/// The instance without the faults that have a bound. An unlimited budget has no counter, and so is often the cheaper one.
fn without_faults(instance: &Resolved, target: &Origin<'_>) -> Resolved {
    instance.edit(target.entry, |request| {
        for fault in FAULTS.into_iter().filter(|fault| fault.total(&instance.environment).bound() > Some(0)) {
            request.budgets.set(fault, 0);
        }
    })
}

/// Takes the steps that lead towards a larger instance, and stops before it.
struct UpTo<'o> {
    target: Configuration,
    observer: Observer<'o>,
}

impl Guide for UpTo<'_> {
    fn distance(&self, step: &Step<'_>) -> Option<i32> {
        let is_larger = step.change.is_growth() || matches!(step.change, Change::Fault { .. });
        (is_larger && *step.to != self.target && self.target.is_at_least(step.to)).then(|| step.change.distance())
    }

    fn waiting(&mut self, growth: &Growth<'_>, candidate: &Candidate) {
        (self.observer)(growth, candidate);
    }
}
