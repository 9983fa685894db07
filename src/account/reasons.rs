//! What every format says about a check that did not pass.

use serde::Serialize;

use crate::engine::{Method, StopReason};
use crate::exit::Exit;
use crate::run::{CheckConclusion, CheckOutcome, CheckResult, Denial, Failure, Rank, Unsupported};
use crate::sort::Arrange;
use crate::text::visible::visible;
use crate::trace::Trace;

pub(crate) const OUT_OF_TIME: &str = "the time limit of the whole run was reached";

/// One reason why a check did not pass.
pub(crate) struct Reason {
    /// Its kind, for machines.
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

/// Failed, undecided, interrupted, passed.
pub(super) fn severity(checked: &CheckResult) -> u8 {
    match checked.exit() {
        Exit::Differs | Exit::Usage | Exit::NothingSelected | Exit::Internal => 0,
        Exit::Undecided => 1,
        Exit::Interrupted => 2,
        Exit::Expected => 3,
    }
}

/// The reasons why a check did not pass, wrong verdicts first.
pub(crate) fn reasons(checked: &CheckResult) -> Vec<Reason> {
    let only = |word, text: &str| vec![Reason { word, text: text.to_owned() }];
    let outcome = match (&checked.conclusion, checked.conclusion.error()) {
        (_, Some((word, sentence))) => return only(word, &sentence),
        (CheckConclusion::Searched(outcome), _) => outcome,
        (CheckConclusion::OutOfTime, _) => return only("out-of-time", OUT_OF_TIME),
        _ => return only("not-run", "the run was interrupted"),
    };
    let reason = |failure: &Failure| Reason { word: failure.word(), text: failure_text(checked, outcome, failure) };
    let (wrong, others): (Vec<_>, Vec<_>) = outcome.failures.iter().partition(|one| one.exit() == Exit::Differs);
    let denied = outcome.denials.iter().map(|Denial { kind, sentence }| Reason {
        word: kind.name(),
        text: format!("{} is denied: {sentence}", kind.name()),
    });
    wrong.into_iter().chain(others).map(reason).chain(denied).collect()
}

/// A failure, after the name of its property. One that comes from a property which is not tested says why that is.
pub(crate) fn failure_text(checked: &CheckResult, outcome: &CheckOutcome, failure: &Failure) -> String {
    let name = failure.property_ix().map(|ix| format!("{}: ", outcome.properties[ix].name)).unwrap_or_default();
    if let Failure::Undecided { property_ix, cut } = failure
        && outcome.decisions.cuts().leaves_open(*property_ix)
    {
        return format!("{name}undecided: {}", undecided(outcome, *cut));
    }
    let untested = match failure {
        Failure::Undecided { property_ix, .. } => checked.not_tested(*property_ix),
        Failure::WitnessMissing { property_ix } => checked.options_for(*property_ix).map(|it| format!("it needs {it}")),
        _ => None,
    };
    let known = match failure {
        Failure::Undecided { property_ix, .. } => super::clear(outcome, *property_ix),
        _ => String::new(),
    };
    untested.map_or_else(|| format!("{name}{failure}{known}"), |reason| format!("{name}not tested: {reason}"))
}

/// Why a property is undecided.
pub(crate) fn undecided(outcome: &CheckOutcome, reason: StopReason) -> String {
    match (reason, outcome.decisions.first().method) {
        (StopReason::Reduced, method @ (Method::Reduced | Method::Commuting | Method::Decoupled)) => {
            format!("the {} search cannot decide it", method.word())
        }
        (StopReason::States | StopReason::Time, Method::Walks) => {
            "no walk found anything, which proves nothing".to_owned()
        }
        (StopReason::Refused, _)
            if (0..outcome.properties.len()).any(|ix| outcome.decisions.cuts().leaves_open(ix)) =>
        {
            "a bound cuts runs that could decide it".to_owned()
        }
        _ => reason.to_string(),
    }
}

/// Why a check has no verdicts, for a terminal. A refusal quotes the model's code.
pub(crate) fn error_text(checked: &CheckResult) -> String {
    let sentence = checked.conclusion.error().map(|(_, sentence)| sentence).unwrap_or_default();
    if checked.unsupported().is_some() { visible(&sentence).into_owned() } else { sentence }
}

/// The traces that show why a check failed, each once, the worst first.
pub(crate) fn failing_traces(checked: &CheckResult) -> Vec<&Trace> {
    let Some(outcome) = checked.outcome() else { return checked.traces().collect() };
    let shown: Vec<&Trace> = outcome.failures.iter().filter_map(|failure| trace_of(outcome, failure)).collect();
    let is_shown = |trace: &&Trace| shown.iter().any(|other| other.property == trace.property);
    let mut traces: Vec<&Trace> = checked.traces().filter(is_shown).collect();
    traces.arrange_by_key(|trace| Rank::of(checked, trace));
    traces
}

/// The trace that shows a failure.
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
        | Failure::NeverActed { .. }
        | Failure::Unsound { .. } => return None,
    };
    outcome.traces[property_ix].as_ref()
}
