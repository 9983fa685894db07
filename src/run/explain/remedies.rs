//! Which other setting may decide a check that is undecided?
//!
//! Say that copies of a message pile up. A duplicating network counts them once, so that is a candidate. But a model with
//! connections refuses that network, and so does a check with a budget of duplicates. No list of such rules is kept
//! here. Instead the changed check is written as a user would write it, parsed, built and run for a few states. Only
//! a setting that passes becomes a [`Remedy`].
//!
//! A report lists a setting under "may help" only if a short search with it has also decided the check.

use quorate_core::auto::Searches;
use quorate_core::cluster::Entry;
use quorate_core::engine::{Attempt, Method, StopReason, Verdict};
use quorate_core::model::{Environment, InFlightAtCrash, NetworkKind, Time};
use quorate_core::system::Census;

use crate::project::{ModelOptions, Workspace};
use crate::run::result::CheckOutcome;
use crate::run::result::remedy::{Change, Remedy};
use crate::run::trial::{Purpose, RunLimits, Trial, supervised};
use crate::spec::CheckRequest;

/// With fewer states it is the limit that is small, and not the model that is large.
pub(crate) const ADVISED_STATES: u64 = 10_000;
/// A tick is multiplied by the first of these that the check accepts.
const TICK_FACTORS: [u8; 3] = [10, 5, 2];
/// The longest wait keeps this many ticks. With fewer, rounding would make the waits overlap.
const TICKS_MIN: u32 = 5;

/// The remedies for a check with this outcome, at most one for each change.
pub(in crate::run) fn remedies(
    check: &CheckRequest,
    entry: &dyn Entry,
    outcome: &CheckOutcome,
    run: RunLimits<'_>,
) -> Vec<Remedy> {
    let is_open = |ix: &usize| matches!(outcome.verdict(*ix), Verdict::Undecided(it) if it != StopReason::Stopped);
    let open = (0..outcome.properties.len()).filter(is_open);
    let open = Vec::from_iter(open.map(|ix| outcome.properties[ix].name.as_str()));
    // Programs have no environment to change, and no setting lets a scenario prove anything.
    if open.is_empty() || check.programs.is_some() || check.scenario.is_some() {
        return Vec::new();
    }

    let mut remedies: Vec<Remedy> = Vec::new();
    for (change, environment) in candidates(&check.instance.environment, outcome) {
        if remedies.iter().any(|earlier| earlier.change == change) {
            continue;
        }

        let changed =
            check.with_instance(check.instance.edit_environment(entry, |own| apply(change, &environment, own)));
        if let Some(setting) = accepted_setting(&changed, entry, change, run) {
            let has_helped = is_advice_on_size(change, outcome) && decides(&changed, entry, &open, run);
            remedies.push(Remedy { change, setting, has_helped });
        }
    }
    remedies
}

/// Whether a report would list a change under "may help". The others are named in notes, for reasons of their own.
fn is_advice_on_size(change: Change, outcome: &CheckOutcome) -> bool {
    // A pile for a node that is down has its own remedy, which adds fewer runs than the others.
    let has_backlog = large_census(outcome).is_some_and(|census| census.crashed_receiver.is_some());

    match change {
        Change::LossAtCrash => true,
        Change::DuplicatingNetwork => !has_backlog && has_growing_copies(outcome),
        Change::LongerTick => !has_backlog,
        Change::UnorderedNetwork => false,
    }
}

/// Whether a short search of a `changed` check, within the limits of that check, decides each `open` property. A
/// violation does not count, because the change may have added its run.
fn decides(changed: &CheckRequest, entry: &dyn Entry, open: &[&str], run: RunLimits<'_>) -> bool {
    let result = Trial::new(Purpose::TriedRemedy, changed, entry, run).like_the_check().decide();

    open.iter().all(|name| {
        matches!(result.checked.verdict_of(name), Some(Verdict::Holds | Verdict::Reachable | Verdict::Unreachable))
    })
}

/// The census, if the check was large enough for advice.
fn large_census(outcome: &CheckOutcome) -> Option<&Census> {
    outcome.census.as_ref().filter(|census| census.states >= ADVISED_STATES)
}

fn has_growing_copies(outcome: &CheckOutcome) -> bool {
    large_census(outcome).and_then(|census| census.copies.as_ref()).is_some_and(|copies| copies.is_growing)
}

/// Makes a change in an environment, by taking that one setting from a `candidate`.
fn apply(change: Change, candidate: &Environment, own: &mut Environment) {
    match change {
        Change::DuplicatingNetwork | Change::UnorderedNetwork => own.network = candidate.network,
        Change::LossAtCrash => own.crashes.in_flight = candidate.crashes.in_flight,
        Change::LongerTick => own.time = candidate.time.clone(),
    }
}

/// The changes for which an outcome gives a reason, each with the new environment.
fn candidates(own: &Environment, outcome: &CheckOutcome) -> Vec<(Change, Environment)> {
    let mut attempts = outcome.decisions.attempts().iter();
    let has_relaxed_run =
        attempts.any(|attempt| matches!(attempt, Attempt::Unconfirmed { search: Method::Reduced, .. }));

    let mut candidates = Vec::new();
    if own.network != NetworkKind::Duplicating && (has_growing_copies(outcome) || has_relaxed_run) {
        candidates.push((Change::DuplicatingNetwork, Environment { network: NetworkKind::Duplicating, ..own.clone() }));
    }
    if own.network == NetworkKind::Duplicating && own.timing().is_some() {
        candidates.push((Change::UnorderedNetwork, Environment { network: NetworkKind::Unordered, ..own.clone() }));
    }

    let Some(census) = large_census(outcome) else { return candidates };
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
fn accepted_setting(changed: &CheckRequest, entry: &dyn Entry, change: Change, run: RunLimits<'_>) -> Option<String> {
    let options = ModelOptions::of(changed, entry);
    let parse = || options.check(Workspace::new(&[entry], "".as_ref()), entry.card().name).ok();
    supervised(Purpose::Remedy, entry, run, |_| parse()).ok()??;

    let trial = Trial::new(Purpose::Remedy, changed, entry, run);
    let system = trial.system().ok()?;
    let searches = Searches::new(entry, &changed.instance).by(changed.method.unwrap_or_default());
    if trial.run(|_, _| searches.attempted(&*system)).ok()?.is_empty() {
        return None;
    }

    trial.visit_in(&*system).ok()?;
    if system.report_internals().failures.refusal().is_some() {
        return None;
    }

    let key = match change {
        Change::DuplicatingNetwork | Change::UnorderedNetwork => "network",
        Change::LossAtCrash => "faults.crashes",
        Change::LongerTick => "time",
    };
    options.setting(key, changed)
}
