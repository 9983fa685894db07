//! Is there a simpler run than the one that a search has found?
//!
//! Minimising a run only removes its steps. Suppose that a walk finds two leaders in term 5, and that 26 of its steps are
//! needed for that. The same bug may take 8 steps in term 1, and the full search was at depth 7 when the walk ended the
//! check. So the full search runs again for that property, if a small amount of work takes it further than it has been.
//!
//! Other finite runs stay as they are. If a reduction has found the violation, or the check has continued after it, the
//! full search has had its share. Searching again would mostly double the time of the check, for the same run.
//!
//! A run may also have faults that the violation does not need. If `agreement` fails without the crash too, that run is
//! shown, even if it has 11 steps instead of 9.
//!
//! Only unexpected violations get a simpler run, because a check may also expect the shape of its shortest one.

use quorate_core::cluster::Entry;
use quorate_core::engine::{Method, Paths, Statistics, StopReason, StopWhen};
use quorate_core::system::{PropertySet, ShowsIn};
use quorate_core::trace::{Bounds, breakdown, without_needless_faults};

use crate::run::result::{CheckConclusion, CheckOutcome, by_importance};
use crate::run::search::{ReplayedRun, Search, step_work};
use crate::run::trial::{Purpose, RunLimits, Trial, TrialResult, supervised};
use crate::spec::{CheckRequest, Expected};

/// The search for a shorter run gets this many times the states of the check's full search. A few more levels are all that it can add.
const STATES_FACTOR: u64 = 3;
/// It gets at least so many states.
const STATES_MIN: u64 = 300_000;

/// Replaces the runs and the traces of the unexpected violations of a check by simpler ones, where there are any.
pub(in crate::run) fn simplify(search: &Search<'_>, outcome: &mut CheckOutcome, runs: &mut [ReplayedRun]) {
    if unexpected(outcome).is_empty() {
        return;
    }

    let limits = RunLimits::within(search);
    let found = runs.to_vec();
    shorten(search, outcome, runs);
    remove_needless_faults(search.check, search.entry, limits, outcome, runs);
    record_changed(search.check, limits, outcome, runs, found);
}

/// Removes the needless faults from the counterexamples of a trial that a report will show.
pub(in crate::run) fn simplify_findings(tried: &mut TrialResult, entry: &dyn Entry, run: RunLimits<'_>) {
    let TrialResult { checked, runs, work, .. } = tried;
    if let CheckConclusion::Searched(outcome) = &mut checked.conclusion
        && !unexpected(outcome).is_empty()
    {
        let found = runs.clone();
        *work += remove_needless_faults(&checked.check, entry, run, outcome, runs);
        record_changed(&checked.check, run, outcome, runs, found);
    }
}

/// Makes a new trace of each run that differs from the one that was `found`. A run whose trace exceeds the limits is undone.
fn record_changed(
    check: &CheckRequest,
    limits: RunLimits<'_>,
    outcome: &mut CheckOutcome,
    runs: &mut [ReplayedRun],
    found: Vec<ReplayedRun>,
) {
    for (property_ix, (run, found)) in runs.iter_mut().zip(found).enumerate() {
        if run.is_same_as(&found) {
            continue;
        }

        match run.trace(check, property_ix, &|| limits.is_cut()) {
            Ok(trace) => outcome.traces[property_ix] = trace,
            Err(_) => *run = found,
        }
    }
}

/// The violated properties that the check does not expect to be violated.
pub(in crate::run) fn unexpected(outcome: &CheckOutcome) -> PropertySet {
    let all = outcome.violated().filter(|ix| !matches!(outcome.expected[*ix], Expected::Violated { .. }));
    all.fold(PropertySet::EMPTY, PropertySet::with)
}

/// Replaces the runs of unexpected violations by shorter ones, if the full search finds them soon.
fn shorten(search: &Search<'_>, outcome: &CheckOutcome, runs: &mut [ReplayedRun]) {
    // The full search has seen every run up to its depth, so one more step cannot be improved.
    let steps_min = outcome.decisions.statistics().depth + 1;
    let wanted = unexpected(outcome).filter(|ix| may_be_long(outcome, ix) && runs[ix].step_count() > steps_min);
    let Some(shortest) = shortest_runs(search, outcome, runs, wanted) else { return };

    for property_ix in wanted.iter() {
        let run = &shortest[property_ix];
        let is_violation = run.path.as_ref().is_some_and(|path| breakdown(&*run.system, path, property_ix).is_none());
        if is_violation && run.step_count() < runs[property_ix].step_count() {
            runs[property_ix] = run.clone();
        }
    }
}

/// Whether a walk has ended the check with a violation, before the full search could find it.
fn may_be_long(outcome: &CheckOutcome, property_ix: usize) -> bool {
    outcome.decisions.first().method == Method::Full
        && outcome.decisions.shared_work() > 0
        && outcome.decisions.deciding(property_ix).method == Method::Walks
        && (outcome.is_cut_by(StopReason::Stopped) || is_lasso(outcome, property_ix))
}

/// Whether the counterexample of a property ends in a loop, which no limit on depth lets a search find.
fn is_lasso(outcome: &CheckOutcome, property_ix: usize) -> bool {
    outcome.properties[property_ix].kind.shows_in() == ShowsIn::Graph
}

/// Searches the unreduced system for the `wanted` properties, until it has the most important one. Returns a run for each
/// property of the check, or `None` if the trial could not get further than the check's own full search.
fn shortest_runs(
    search: &Search<'_>,
    outcome: &CheckOutcome,
    runs: &[ReplayedRun],
    wanted: PropertySet,
) -> Option<Vec<ReplayedRun>> {
    let Search { check, entry, .. } = *search;
    let main_ix = by_importance(check, Some(entry), &outcome.properties).into_iter().find(|ix| wanted.contains(*ix))?;

    let Statistics { generated, distinct, .. } = *outcome.decisions.statistics();
    if generated * step_work(&*runs[main_ix].system) >= Purpose::Shortening.work(entry) {
        return None;
    }

    let longest = wanted.iter().map(|ix| runs[ix].step_count()).max()?;
    let steps_max = wanted.iter().all(|ix| !is_lasso(outcome, ix)).then_some(longest - 1);

    // The other half of the time is for explaining the violation.
    let trial = Trial::new(Purpose::Shortening, check, entry, RunLimits::within(search).with_half_of_time());
    let trial = trial
        .unreduced()
        .states_max(Some(STATES_MIN.max(distinct * STATES_FACTOR)))
        .depth_max(steps_max)
        .with_paths(Paths::Violations);
    let found = trial.stopping(StopWhen::AllFound(PropertySet::EMPTY.with(main_ix))).decide().runs;
    (found.len() == runs.len()).then_some(found)
}

/// Replaces the path of each unexpected violation by one with fewer faults, where there is one, and notes if it is longer.
/// Returns its work.
fn remove_needless_faults(
    check: &CheckRequest,
    entry: &dyn Entry,
    limits: RunLimits<'_>,
    outcome: &mut CheckOutcome,
    runs: &mut [ReplayedRun],
) -> u64 {
    let mut work = 0;
    // The search along a scenario has removed the faults that it can. Without the others, the run would not fit.
    for property_ix in unexpected(outcome).iter().filter(|_| check.scenario.is_none()) {
        let run = &mut runs[property_ix];
        let Some(path) = &run.path else { continue };

        let simpler = supervised(Purpose::Analysis, entry, limits, |meter| {
            let system = &*run.system;
            let may_continue = || meter.allows_step(system);
            let bounds = Bounds::new(&may_continue, check.limits.memory_bytes);
            let is_fault = |step: &_| entry.internals().advice.is_fault(step);
            (without_needless_faults(system, path, property_ix, &is_fault, &bounds), meter.work())
        });
        let Ok((simpler, spent)) = simpler else { continue };
        work += spent;
        let Some(simpler) = simpler else { continue };

        if path.steps.len() < simpler.steps.len() {
            outcome.decisions.note_lengthened(property_ix);
        }
        run.path = Some(simpler);
    }
    work
}
