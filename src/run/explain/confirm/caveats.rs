//! Which of the caveats that handlers have raised does a real run have?
//!
//! A handler *raises* a caveat when a search calls it, and a search also makes calls that no run makes. Suppose that a
//! handler raises "the lock is released twice" for a second `Release`. If a small search of the real system finds a run
//! with that step, the caveat is reported with the run. If that search ends without one, the caveat is dropped. If it hits
//! its limit, the caveat is reported as unconfirmed.

use std::collections::BTreeSet;

use quorate_core::cluster::Instance;
use quorate_core::engine::{Ending, Path, Verdict};
use quorate_core::memory;
use quorate_core::system::Explain;
use quorate_core::system::caveats::{Caveat, Certainty, Kind, Reach};
use quorate_core::trace::{Labels, step_lines};

use crate::run::result::CheckOutcome;
use crate::run::search::Search;
use crate::run::trial::{Purpose, RunLimits, Trial};
use crate::text::wrap::WIDTH;

/// Replaces the raised caveats of an outcome by those that a real run has, or may have. They come last, in sorted order.
pub(in crate::run) fn confirm_raised(outcome: &mut CheckOutcome, search: &Search<'_>) {
    let mut raised: BTreeSet<Caveat> = outcome.caveats.extract_if(.., |caveat| caveat.is_raised()).collect();
    // The answer has already sought the runs that only a further search has.
    raised.retain(|caveat| {
        outcome.caveats.iter().all(|listed| (listed.kind, &listed.text) != (caveat.kind, &caveat.text))
    });
    if raised.is_empty() || !has_verdict_about_all_runs(outcome) {
        return;
    }

    let confirmed = with_real_runs(Vec::from_iter(raised), search);
    add_declared(outcome, confirmed);
}

/// Adds the suspected mistakes in the steps of a counterexample, such as a `DELETE` whose key is `None`. The violation may
/// come from one of them, and not from the design.
pub(in crate::run) fn add_suspicions(outcome: &mut CheckOutcome, system: &dyn Explain, counterexample: &Path) {
    let Some(declarations) = system.report_internals().declarations else { return };

    for caveat in taken_as_certain(declarations.raised_in(&counterexample.states)) {
        if caveat.kind == Kind::Suspicious && outcome.caveats.iter().all(|listed| listed.text != caveat.text) {
            outcome.caveats.push(caveat);
        }
    }
}

/// Adds caveats that the model has declared. What it declares as not explored is a behaviour of the checked code.
pub(in crate::run) fn add_declared(outcome: &mut CheckOutcome, declared: Vec<Caveat>) {
    for caveat in declared {
        if caveat.kind == Kind::NotExplored {
            outcome.add_unexplored(&caveat.text);
        } else {
            outcome.caveats.push(caveat);
        }
    }
}

/// Whether some verdict claims something about all runs. A caveat can limit only such a verdict: a counterexample is real
/// whatever else the search has left out.
fn has_verdict_about_all_runs(outcome: &CheckOutcome) -> bool {
    (0..outcome.properties.len()).any(|ix| matches!(outcome.verdict(ix), Verdict::Holds | Verdict::Unreachable))
}

/// The `raised` caveats, without those that a search of real runs refutes. All stand if the model offers no such search.
fn with_real_runs(raised: Vec<Caveat>, search: &Search<'_>) -> Vec<Caveat> {
    let Search { check, entry, .. } = *search;
    // The system of the check may have reductions, and it has too many values to label them.
    let trial = Trial::new(Purpose::RaisedCaveat, check, entry, RunLimits::within(search)).unreduced();
    let Ok(system) = trial.system() else { return unconfirmed(raised) };
    let Some(declarations) = system.report_internals().declarations else { return taken_as_certain(raised) };

    let memory = memory::Meter::since(search.resident, check.limits.memory_bytes);
    let reaches = trial.run(|meter, limits| {
        declarations.reach(&raised, &[], &|state_count| {
            Some(state_count as u64) < limits.states && meter.allows_step(&*system) && !memory.is_exhausted()
        })
    });
    let Ok(reaches) = reaches else { return unconfirmed(raised) };

    let mut standing = Vec::new();
    for (caveat, reach) in raised.into_iter().zip(reaches) {
        let Some(mut caveat) = caveat.after_reach(&reach) else { continue };
        // A suspected mistake needs its run to be understood.
        if let (Kind::Suspicious, Reach::Run(states, steps)) = (caveat.kind, reach) {
            caveat.support.run = run_lines(&*system, &Path { states, steps, ending: Ending::Found }, &check.instance);
        }
        standing.push(caveat);
    }
    standing
}

fn unconfirmed(raised: Vec<Caveat>) -> Vec<Caveat> {
    raised.into_iter().filter_map(|caveat| caveat.after_reach(&Reach::Unknown)).collect()
}

fn taken_as_certain(raised: Vec<Caveat>) -> Vec<Caveat> {
    raised.into_iter().map(|caveat| caveat.with_certainty(Certainty::Certain)).collect()
}

/// The steps of a path as lines of text.
fn run_lines(system: &dyn Explain, path: &Path, instance: &Instance) -> Vec<String> {
    step_lines(&Labels::of_path(system, path, instance), WIDTH).lines().map(str::to_owned).collect()
}
