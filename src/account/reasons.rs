//! Why did a check not pass? Every format gives the same reasons, in the same words.
//!
//! A check without verdicts has one reason, such as "the run was interrupted". Any other has a reason for each *failure*,
//! a result that differs from what the check expects or is undecided, and for each *objection*, a caveat that is an
//! error. With `--deny unused-fault`, a check in which no node can crash has the reason:
//!
//! ```text
//! unused-fault is denied: allowed, but never happened: crash
//! ```

use quorate_core::engine::Verdict;
use quorate_core::exit::Exit;
use quorate_core::sort::Arrange;
use quorate_core::trace::Trace;
use serde::Serialize;

use super::undecided::attempts::clear;
use super::undecided::{UndecidedGroup, undecided};
use crate::run::{CheckConclusion, CheckOutcome, CheckResult, Failure, Rank, Unsupported};
use crate::text::visible::visible;

/// The reason of a check for which the run had no time left.
pub(crate) const OUT_OF_TIME: &str = "the time limit of the whole run was reached";

/// One reason why a check did not pass.
pub(crate) struct Reason {
    /// The kind of the reason, for machines.
    pub(crate) word: &'static str,
    pub(crate) text: String,
}

/// A limit of the tool, in JSON.
#[derive(Serialize)]
pub(crate) struct UnsupportedRow<'a> {
    reason: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    line: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    trace: Option<&'a Trace>,
}

impl<'a> UnsupportedRow<'a> {
    pub(crate) fn of(Unsupported { refusal, trace }: &'a Unsupported) -> Self {
        let (file, line) = refusal.place().unzip();
        Self { reason: refusal.reason(), file, line, trace: trace.as_ref() }
    }
}

/// The key that sorts checks for a report: 0 for a failed one, then undecided, interrupted, and 3 for one that passed.
pub(super) fn severity(checked: &CheckResult) -> u8 {
    match checked.exit() {
        Exit::Differs | Exit::Usage | Exit::NothingSelected | Exit::Internal => 0,
        Exit::Undecided => 1,
        Exit::Interrupted => 2,
        Exit::Expected => 3,
    }
}

/// The reasons why a check did not pass: wrong verdicts first, then other failures, then objections. Empty if it passed.
pub(crate) fn reasons(checked: &CheckResult) -> Vec<Reason> {
    if let Some((word, text)) = checked.conclusion.error() {
        return vec![Reason { word, text }];
    }

    match &checked.conclusion {
        CheckConclusion::Searched(outcome) => reasons_of_search(checked, outcome),
        CheckConclusion::OutOfTime => vec![Reason { word: "out-of-time", text: OUT_OF_TIME.to_owned() }],
        _ => vec![Reason { word: "not-run", text: "the run was interrupted".to_owned() }],
    }
}

/// The [`reasons`] of a check that has verdicts. Wrong verdicts lead, because other failures often follow from them.
fn reasons_of_search(checked: &CheckResult, outcome: &CheckOutcome) -> Vec<Reason> {
    let (wrong, others): (Vec<_>, Vec<_>) =
        outcome.failures.iter().partition(|failure| failure.exit() == Exit::Differs);

    let mut reasons = Vec::new();
    let mut undecided_ixs = Vec::new();
    for failure in wrong.into_iter().chain(others) {
        match *failure {
            Failure::Undecided { property_ix, .. } if matches!(outcome.verdict(property_ix), Verdict::Undecided(_)) => {
                undecided_ixs.push(property_ix);
            }
            _ => reasons.push(Reason { word: failure.word(), text: failure_text(checked, outcome, failure) }),
        }
    }
    for group in UndecidedGroup::all(outcome, &undecided_ixs) {
        let remedy = group.remedy().map(|remedy| format!("; {remedy}")).unwrap_or_default();
        let text = format!("{}: undecided: {}{remedy}", group.names().join(", "), group.sentence());
        reasons.push(Reason { word: "undecided", text });
    }
    for objection in &outcome.objections {
        let word = objection.kind.name();
        let ground = if objection.is_denied() { "is denied" } else { "is not allowed" };
        reasons.push(Reason { word, text: format!("{word} {ground}: {}", objection.sentence) });
    }
    reasons
}

/// A failure in words, after the name of its property if it has one.
pub(crate) fn failure_text(checked: &CheckResult, outcome: &CheckOutcome, failure: &Failure) -> String {
    let text = unnamed_failure_text(checked, outcome, failure);
    match failure.property_ix() {
        Some(ix) => format!("{}: {text}", outcome.properties[ix].name),
        None => text,
    }
}

/// A failure in words. If a bound or the instance keeps its property from a verdict, the text says so, because a longer
/// search would not help. For another undecided property, it adds how deep the search was complete.
fn unnamed_failure_text(checked: &CheckResult, outcome: &CheckOutcome, failure: &Failure) -> String {
    match failure {
        Failure::Undecided { property_ix, cut }
            if outcome.decisions.cuts().leaves_open(*property_ix) || outcome.decisions.unaccepted().is_some() =>
        {
            format!("undecided: {}", undecided(outcome, *cut))
        }
        Failure::Undecided { property_ix, .. } => match checked.not_tested(*property_ix) {
            Some(reason) => format!("not tested: {reason}"),
            None => format!("{failure}{}", clear(outcome, *property_ix)),
        },
        Failure::WitnessMissing { property_ix } => match checked.options_for(*property_ix) {
            Some(options) => format!("not tested: it needs {options}"),
            None => failure.to_string(),
        },
        _ => failure.to_string(),
    }
}

/// Why a check has no verdicts, for a terminal. A refusal quotes the model's code, so its control characters are made
/// visible.
pub(crate) fn error_text(checked: &CheckResult) -> String {
    let sentence = checked.conclusion.error().map(|(_, sentence)| sentence).unwrap_or_default();
    if checked.unsupported().is_some() { visible(&sentence).into_owned() } else { sentence }
}

/// The traces that show why a check failed, each once, the worst first.
pub(crate) fn failing_traces(checked: &CheckResult) -> Vec<&Trace> {
    let Some(outcome) = checked.outcome() else { return checked.traces().collect() };

    // Several failures may have the same trace, so the traces are taken from the check, and not from its failures.
    let of_failures = Vec::from_iter(outcome.failures.iter().filter_map(|failure| trace_of(outcome, failure)));
    let failing = checked.traces().filter(|trace| of_failures.iter().any(|other| other.property == trace.property));

    let mut traces = Vec::from_iter(failing);
    traces.arrange_by_key(|trace| Rank::of(checked, trace));
    traces
}

/// The trace that shows a failure. `None` for a failure that no single run shows, such as a missing witness.
pub(crate) fn trace_of<'a>(outcome: &'a CheckOutcome, failure: &Failure) -> Option<&'a Trace> {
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
        | Failure::Unsound { .. } => return None,
    };
    outcome.traces[property_ix].as_ref()
}
