//! Does a check pass? It does if its verdicts and traces are what it expects, and each difference is a [`Failure`].
//!
//! Suppose that a check of a flawed protocol expects a violation of `agreement`. If two nodes decide differently, it
//! passes. It fails if the property holds, if the trace lacks the *shape* that the check describes, or if the
//! "violation" is only a panic in the property's code.

use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::exit::Exit;
use quorate_core::trace::breakdown;

use crate::run::result::{CheckOutcome, Failure, another_shape, failures_of, is_proof_despite_reductions};
use crate::run::search::ReplayedRun;
use crate::spec::{CheckRequest, Expected};

/// Returns the failures of a check, in the order of its report. `runs` is indexed by property.
pub(super) fn judge(
    check: &CheckRequest,
    outcome: &CheckOutcome,
    runs: &[ReplayedRun],
    audit_problems: &[String],
) -> Vec<Failure> {
    let CheckOutcome { properties, expected, decisions, .. } = outcome;
    assert_eq!(runs.len(), properties.len());

    let mut failures = failures_of(properties, expected, check.lock, decisions);
    // A proof where the check expects none, because of its reductions, is more than it has asked for.
    failures.retain(|failure| !is_proof_despite_reductions(check, failure));
    failures.extend(wrong_shapes(check, outcome));
    failures.extend(breakdowns_in_place_of_violations(outcome, runs));

    if let Some(reason) = &decisions.first().unsound {
        // Confirmed findings stand. The other failures are only consequences of this one.
        failures.retain(|failure| matches!(failure, Failure::Violated { .. } | Failure::WitnessReached { .. }));
        failures.push(Failure::Unsound { sentence: reason.clone() });
    }
    failures.extend(audit_problems.iter().map(|problem| Failure::Unsound { sentence: format!("audit: {problem}") }));

    if check.undecided_allowed {
        failures.retain(|failure| failure.exit() != Exit::Undecided);
    }

    // A scenario always leaves properties undecided, so its check must accept that. But without a run it has tested nothing.
    if failures.is_empty() && outcome.has_unmatched_line() {
        failures = failures_of(properties, &vec![Expected::Holds; properties.len()], None, decisions);
    }
    failures
}

/// A failure for each trace that lacks the shape which the check describes for its property.
fn wrong_shapes(check: &CheckRequest, outcome: &CheckOutcome) -> Vec<Failure> {
    let mut failures = Vec::new();
    for (property_ix, trace) in outcome.traces.iter().enumerate() {
        let Some(trace) = trace else { continue };
        let Some(shape) = check.shapes.get(&outcome.properties[property_ix].name) else { continue };

        failures.extend(another_shape(property_ix, shape, trace));
    }
    failures
}

/// A failure for each expected violation whose run only shows that the model's code fails, as by a panic. The verdict
/// matches, but the expected bug was not found. The exception is `HANDLERS_BEHAVE`, the property about such failures.
fn breakdowns_in_place_of_violations(outcome: &CheckOutcome, runs: &[ReplayedRun]) -> Vec<Failure> {
    let mut failures = Vec::new();
    for (property_ix, run) in runs.iter().enumerate() {
        let Some(path) = &run.path else { continue };
        let is_expected = matches!(outcome.expected[property_ix], Expected::Violated { .. });

        if is_expected
            && outcome.properties[property_ix].name != HANDLERS_BEHAVE
            && breakdown(&*run.system, path, property_ix).is_some()
        {
            failures.push(Failure::Violated { property_ix, steps: path.steps.len() as u32 });
        }
    }
    failures
}
