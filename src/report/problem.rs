//! What every format says about a check that did not pass.

use super::cause::Cause;
use crate::cluster::Entry;
use crate::exit::Exit;
use crate::program;
use crate::sort::Arrange;
use crate::spec::{Checked, Conclusion, Failure, Outcome};
use crate::trace::{Code, Labels, Trace};

pub(super) const OUT_OF_TIME: &str = "the time limit of the whole run was reached";

/// One reason why a check did not pass.
pub(super) struct Reason {
    /// Its kind, for machines.
    pub(super) word: &'static str,
    pub(super) text: String,
}

/// The checks by severity: failed, undecided, interrupted, passed. Each group keeps its order.
pub(super) fn failures_first(checks: &[Checked]) -> Vec<&Checked> {
    let mut sorted: Vec<&Checked> = checks.iter().collect();
    sorted.arrange_by_key(|checked| match checked.exit() {
        Exit::Differs | Exit::Usage | Exit::NothingSelected | Exit::Internal => 0,
        Exit::Undecided => 1,
        Exit::Interrupted => 2,
        Exit::Expected => 3,
    });
    sorted
}

/// The reasons why a check did not pass, wrong verdicts first.
pub(super) fn reasons(checked: &Checked) -> Vec<Reason> {
    let only = |word, text: &str| vec![Reason { word, text: text.to_owned() }];
    let outcome = match &checked.conclusion {
        Conclusion::Refused(message) => return only("refused", message),
        Conclusion::Skipped => return only("not-run", "the run was interrupted"),
        Conclusion::OutOfTime => return only("out-of-time", OUT_OF_TIME),
        Conclusion::Searched(outcome) => outcome,
    };
    let reason = |failure: &Failure| {
        let name = failure.property_ix().map(|ix| format!("{}: ", outcome.properties[ix].name)).unwrap_or_default();
        Reason { word: failure.word(), text: format!("{name}{failure}") }
    };
    let (wrong, others): (Vec<_>, Vec<_>) = outcome.failures.iter().partition(|one| one.exit() == Exit::Differs);
    wrong.into_iter().chain(others).map(reason).collect()
}

/// The traces that show why a check failed, each once.
pub(crate) fn failing_traces(checked: &Checked) -> Vec<&Trace> {
    let Some(outcome) = checked.outcome() else { return Vec::new() };
    let shown: Vec<&Trace> = outcome.failures.iter().filter_map(|failure| trace_of(outcome, failure)).collect();
    checked.traces().filter(|trace| shown.iter().any(|other| other.property == trace.property)).collect()
}

/// The trace that shows a failure.
pub(super) fn trace_of<'a>(outcome: &'a Outcome, failure: &Failure) -> Option<&'a Trace> {
    let property_ix = match failure {
        Failure::Violated { property_ix, .. }
        | Failure::TooLong { property_ix, .. }
        | Failure::AnotherShape { property_ix, .. }
        | Failure::WitnessReached { property_ix, .. }
        | Failure::Decided { property_ix, .. } => *property_ix,
        Failure::AnotherViolated { others, .. } => {
            outcome.properties.iter().position(|card| others.first() == Some(&card.name))?
        }
        Failure::ViolationNotFound { .. }
        | Failure::WitnessMissing { .. }
        | Failure::Undecided { .. }
        | Failure::CountMoved { .. }
        | Failure::NoReturn { .. }
        | Failure::NeverActed { .. }
        | Failure::Unsound { .. } => return None,
    };
    outcome.traces[property_ix].as_ref()
}

/// The command that opens a trace; `None` if its protocol is not in the catalogue.
pub(super) fn open_command(trace: &Trace, catalogue: &[&dyn Entry]) -> Option<String> {
    let load = program::load_option(catalogue, &trace.instance.protocol);
    Code::of_trace(trace, catalogue).ok().map(|code| format!("{} explore {code}{load}", program::name()))
}

/// The evidence of a trace, its cause, and the command that opens it: a line each.
pub(super) fn explanation(trace: &Trace, labels: &Labels, catalogue: &[&dyn Entry]) -> Vec<String> {
    let cause = Cause::of(trace, labels, catalogue).map(|cause| format!("Cause: {}", cause.sentence));
    let open = open_command(trace, catalogue).map(|command| format!("Open: {command}"));
    [Some(trace.evidence.clone()), cause, open].into_iter().flatten().collect()
}
