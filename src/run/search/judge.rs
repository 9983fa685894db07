//! Compares the verdicts and the traces with what the check expects.

use super::replay::ReplayedRun;
use crate::cluster::HANDLERS_BEHAVE;
use crate::exit::Exit;
use crate::run::checked::CheckOutcome;
use crate::run::judge::{Failure, another_shape, failures_of, is_proof_despite_reductions};
use crate::spec::{CheckRequest, Expected};
use crate::trace::breakdown;

pub(super) fn judge(
    check: &CheckRequest,
    outcome: &CheckOutcome,
    runs: &[ReplayedRun],
    audit_problems: &[String],
) -> Vec<Failure> {
    let CheckOutcome { properties, expected, decisions, traces, .. } = outcome;
    let mut failures = failures_of(properties, expected, check.lock, decisions);
    failures.retain(|failure| !is_proof_despite_reductions(check, failure));
    for (property_ix, trace) in traces.iter().enumerate() {
        let shape = check.shapes.get(&properties[property_ix].name);
        failures.extend(trace.iter().zip(shape).filter_map(|(trace, shape)| another_shape(property_ix, shape, trace)));
    }
    // A panic is never the violation that a check expects.
    for (property_ix, run) in runs.iter().enumerate() {
        let is_expected = matches!(expected[property_ix], Expected::Violated { .. });
        let path = run.path.as_ref().filter(|_| is_expected && properties[property_ix].name != HANDLERS_BEHAVE);
        if let Some(path) = path.filter(|path| breakdown(&*run.system, path, property_ix).is_some()) {
            failures.push(Failure::Violated { property_ix, steps: path.steps.len() as u32 });
        }
    }
    if let Some(refused) = &decisions.first().unsound {
        // Confirmed findings stand. The other failures are only consequences of this one.
        failures.retain(|failure| matches!(failure, Failure::Violated { .. } | Failure::WitnessReached { .. }));
        failures.push(Failure::Unsound { sentence: refused.clone() });
    }
    failures.extend(audit_problems.iter().map(|problem| Failure::Unsound { sentence: format!("audit: {problem}") }));
    if check.undecided_allowed {
        failures.retain(|failure| failure.exit() != Exit::Undecided);
    }
    failures
}
