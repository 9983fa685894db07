//! Which caveats of a check are real, and where do its counterexamples go wrong?
//!
//! Suppose that `agreement` fails by a run of 12 steps, that `validity` holds, and that a handler has *raised* the
//! caveat "the lock is released twice" during the search.
//!
//! One further search looks for a real run with that caveat. Another analyses the 12 steps, for example to find the
//! step after which the violation is unavoidable.
//!
//! These searches get what is left of the check's limits, and change no verdict. At a limit, a caveat is reported as
//! unconfirmed, and a trace without its analysis.

use quorate_core::engine::Verdict;
use quorate_core::memory;
use quorate_core::system::Caveat;
use quorate_core::trace::{Bounds, NO_RETURN_STATES_MAX, analysed_after_search};

use super::confirm::caveats::{add_declared, add_suspicions, confirm_raised};
use crate::run::result::{CheckOutcome, Failure, by_importance};
use crate::run::search::{ReplayedRun, Search};
use crate::run::trial::{Purpose, RunLimits, supervised};

/// Completes an outcome that has its traces and failures. `runs` is indexed by property, and `declared` are the caveats
/// of the model as a whole. At most `analysed_max` failures are analysed, because each analysis is a search.
pub(in crate::run) fn analyse(
    search: &Search<'_>,
    outcome: &mut CheckOutcome,
    runs: &[ReplayedRun],
    declared: Vec<Caveat>,
    analysed_max: usize,
) {
    assert_eq!(runs.len(), outcome.properties.len());

    confirm_raised(outcome, search);
    for (property_ix, run) in runs.iter().enumerate() {
        if let Some(path) = &run.path
            && outcome.verdict(property_ix) == Verdict::Violated
        {
            add_suspicions(outcome, &*run.system, path);
        }
    }
    add_declared(outcome, declared);

    // An analysis makes claims about further runs, which a system that was found unsound cannot support.
    if outcome.decisions.first().unsound.is_none() {
        for property_ix in failures_by_importance(search, outcome, runs).into_iter().take(analysed_max) {
            analyse_failure(search, outcome, property_ix, &runs[property_ix]);
        }
    }

    // A check expects the depths of its search, but reports give the lengths of the runs that they show.
    for (property_ix, run) in runs.iter().enumerate() {
        if let Some(path) = &run.path {
            outcome.decisions.set_length(property_ix, path.steps.len());
        }
    }
    for failure in &mut outcome.failures {
        if let Failure::Violated { property_ix, steps } | Failure::WitnessReached { property_ix, steps } = failure
            && let Some(path) = &runs[*property_ix].path
        {
            *steps = path.steps.len() as u32;
        }
    }
}

/// Replaces the trace of a failed property by an analysed one. It stays as it is if the run is cut during the analysis.
fn analyse_failure(search: &Search<'_>, outcome: &mut CheckOutcome, property_ix: usize, run: &ReplayedRun) {
    let Some(path) = &run.path else { return };
    let Some(trace) = &mut outcome.traces[property_ix] else { return };
    let memory_bytes = search.check.limits.memory_bytes;
    let memory = memory::Meter::since(search.resident, memory_bytes);

    let analysed = supervised(Purpose::Analysis, search.entry, RunLimits::within(search), |meter| {
        let may_continue = || meter.allows(0) && !memory.is_exhausted();
        let bounds = Bounds::new(&may_continue, memory_bytes);
        analysed_after_search(trace.clone(), &*run.system, path, search.entry, NO_RETURN_STATES_MAX, &bounds)
    });
    if let Ok(analysed) = analysed {
        *trace = analysed;
    }
}

/// The properties that fail the check and have a path, the most important first.
fn failures_by_importance(search: &Search<'_>, outcome: &CheckOutcome, runs: &[ReplayedRun]) -> Vec<usize> {
    let mut failed = by_importance(search.check, Some(search.entry), &outcome.properties);
    failed.retain(|ix| runs[*ix].path.is_some());
    failed.retain(|ix| outcome.failures.iter().any(|failure| failure.property_ix() == Some(*ix)));
    failed
}
