//! Which changes suit an undecided check, and does it accept them?

use super::{Change, Remedy};
use crate::auto::Searches;
use crate::cluster::Entry;
use crate::engine::{Attempt, Limits, Method, Paths, Settings, Silent, StopReason, Verdict, visit};
use crate::model::{Environment, InFlightAtCrash, NetworkKind, Time};
use crate::project::{ModelOptions, Workspace};
use crate::run::checked::CheckOutcome;
use crate::running::{attempt, quietly};
use crate::spec::CheckRequest;

/// With fewer states it is the limit that is small, and not the model that is large.
pub(crate) const ADVISED_STATES: u64 = 10_000;
/// A tick is multiplied by the first of these that the check accepts.
const TICK_FACTORS: [u8; 3] = [10, 5, 2];
/// The longest wait keeps this many ticks. With fewer, rounding would make the waits overlap.
const TICKS_MIN: u32 = 5;
/// Some models refuse a setting only when their code runs. A changed check is run for this many states.
const TRIAL_STATES: u64 = 100;

/// The remedies for a check with this outcome, at most one for each change.
pub(in crate::run) fn remedies(check: &CheckRequest, entry: &dyn Entry, outcome: &CheckOutcome) -> Vec<Remedy> {
    let lacks_verdict = (0..outcome.properties.len())
        .any(|ix| matches!(outcome.verdict(ix), Verdict::Undecided(reason) if reason != StopReason::Stopped));
    // Programs have no environment to change, and no setting lets a scenario prove anything.
    if !lacks_verdict || check.programs.is_some() || check.scenario.is_some() {
        return Vec::new();
    }

    let mut remedies: Vec<Remedy> = Vec::new();
    let candidates = candidates(&check.instance.environment, outcome);
    for (change, environment) in candidates.iter().cloned() {
        let mut changed = check.clone();
        changed.instance.environment = environment;

        if remedies.iter().all(|earlier| earlier.change != change)
            && let Ok(Some(setting)) = quietly(|| attempt(|| accepted_setting(&changed, entry, change)))
        {
            remedies.push(Remedy { change, setting });
        }
    }

    if remedies.iter().all(|remedy| remedy.change != Change::LongerTick)
        && let Some((_, coarser)) = candidates.iter().find(|(change, _)| *change == Change::LongerTick)
        && let Some(timing) = coarser.timing()
    {
        remedies.push(Remedy { change: Change::LongerTickInModel, setting: format!("{} ms", timing.tick_ms) });
    }
    remedies
}

/// The changes for which an outcome gives a reason, each with the new environment.
fn candidates(own: &Environment, outcome: &CheckOutcome) -> Vec<(Change, Environment)> {
    let census = outcome.census.as_ref().filter(|census| census.states >= ADVISED_STATES);
    let has_copies = census.and_then(|census| census.copies.as_ref()).is_some_and(|copies| copies.is_growing);
    let mut attempts = outcome.decisions.attempts().iter();
    let has_relaxed_run =
        attempts.any(|attempt| matches!(attempt, Attempt::Unconfirmed { search: Method::Reduced, .. }));

    let mut candidates = Vec::new();
    if own.network != NetworkKind::Duplicating && (has_copies || has_relaxed_run) {
        candidates.push((Change::DuplicatingNetwork, Environment { network: NetworkKind::Duplicating, ..own.clone() }));
    }
    if own.network == NetworkKind::Duplicating && own.timing().is_some() {
        candidates.push((Change::UnorderedNetwork, Environment { network: NetworkKind::Unordered, ..own.clone() }));
    }

    let Some(census) = census else { return candidates };
    if census.crashed_receiver.is_some() {
        let mut losing = own.clone();
        losing.crashes.in_flight = InFlightAtCrash::Lost;
        candidates.push((Change::LossAtCrash, losing));
    }
    for factor in TICK_FACTORS {
        let coarser = with_longer_tick(own, census.timer_ticks_max.unwrap_or(0), factor);
        candidates.extend(coarser.map(|coarser| (Change::LongerTick, coarser)));
    }
    candidates
}

/// The environment with a multiple of its tick, and its delays rounded outward. Returns `None` unless the longest timer or
/// the delay leaves room for that.
fn with_longer_tick(own: &Environment, timer_ticks: u32, factor: u8) -> Option<Environment> {
    let mut timing = own.timing()?.clone();
    let delay_ticks = timing.delay.at_most.unwrap_or(timing.delay.at_least);
    if timer_ticks.max(delay_ticks.into()) < TICKS_MIN * u32::from(factor) {
        return None;
    }

    timing.tick_ms = timing.tick_ms.checked_mul(factor.into())?;
    timing.delay.at_least /= factor;
    timing.delay.at_most = timing.delay.at_most.map(|ticks| ticks.div_ceil(factor));
    Some(Environment { time: Time::Timed(timing), ..own.clone() })
}

/// The setting that gives a `changed` check. Returns `None` if the parser, the model or the check's search refuses it.
fn accepted_setting(changed: &CheckRequest, entry: &dyn Entry, change: Change) -> Option<String> {
    let options = ModelOptions::of(changed, entry);
    options.check(Workspace::new(&[entry], "".as_ref()), entry.card().name).ok()?;

    let system = entry.build_reduced(&changed.instance, changed.reductions).ok()?;
    let searches = Searches::new(entry, &changed.instance).by(changed.method.unwrap_or_default());
    if searches.attempted(&*system).is_empty() {
        return None;
    }

    let limits = Limits { states: Some(TRIAL_STATES), depth: None, ..changed.limits };
    visit(&*system, &Settings { threads: 1, limits, paths: Paths::None, ..Settings::default() }, &Silent);
    if system.report_internals().failures.refusal().is_some() {
        return None;
    }

    let key = match change {
        Change::DuplicatingNetwork | Change::UnorderedNetwork => "network",
        Change::LossAtCrash => "faults.crashes",
        Change::LongerTick | Change::LongerTickInModel => "time",
    };
    options.setting(key, changed)
}
