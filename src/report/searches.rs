//! Which search decided a property, and how far each search has come.

use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::engine::{Ended, Method, SearchRun, Statistics, StopReason, Verdict};

use crate::report::numbers::{bytes, count, counted, elapsed};
use crate::run::CheckOutcome;
use crate::text::wrap::hanging;

/// What follows a verdict that the full search did not give, or a path that may not be a shortest one.
pub(super) fn origin(outcome: &CheckOutcome, property_ix: usize) -> &'static str {
    match (outcome.verdict(property_ix), outcome.decisions.deciding(property_ix).method) {
        (Verdict::Undecided(_), _) => "",
        (Verdict::Holds | Verdict::Unreachable, Method::Reduced) => ", by the reduced search",
        (Verdict::Holds | Verdict::Unreachable, Method::Commuting) => ", by the commuting search",
        (Verdict::Holds | Verdict::Unreachable, Method::Decoupled) => ", by the decoupled search",
        (Verdict::Holds | Verdict::Unreachable, Method::Resend) => ", by the resend search",
        (Verdict::Holds | Verdict::Unreachable, Method::Symmetric) => ", by the symmetric search",
        (Verdict::Holds | Verdict::Unreachable, _) => "",
        (_, Method::Reduced) => ", found by the reduced search; a shorter run may exist",
        (_, Method::Commuting) => ", found by the commuting search; a shorter run may exist",
        (_, Method::Decoupled) => ", found by the decoupled search; a shorter run may exist",
        (_, Method::Resend) => ", found by the resend search; a shorter run may exist",
        (_, Method::Symmetric) => ", found by the symmetric search; a shorter run may exist",
        (_, Method::Walks) => ", found by a walk; a shorter run may exist",
        (_, Method::Scenario) => ", found along the scenario; a shorter run may exist",
        _ => doubt_about_length(outcome, property_ix),
    }
}

/// What follows the length of a run that may not be a shortest one.
pub(super) fn doubt_about_length(outcome: &CheckOutcome, property_ix: usize) -> &'static str {
    let is_shortest = outcome.decisions.is_shortest(property_ix, outcome.properties[property_ix].kind);
    if is_shortest || outcome.decisions.first().unsound.is_some() { "" } else { "; a shorter run may exist" }
}

fn is_any_violated(outcome: &CheckOutcome) -> bool {
    (0..outcome.properties.len()).any(|ix| outcome.verdict(ix) == Verdict::Violated)
}

/// How the first search ended.
pub(super) fn extent(outcome: &CheckOutcome) -> String {
    let open = || (0..outcome.properties.len()).filter(|ix| matches!(outcome.verdict(*ix), Verdict::Undecided(_)));
    let is_further_search_cut = open().any(|ix| matches!(outcome.decisions.deciding(ix).ended, Ended::Cut(_)));
    match (outcome.decisions.first().ended, outcome.decisions.first().method) {
        (Ended::Complete, method) if method.is_reduction() => "the search is complete".to_owned(),
        (Ended::Cut(StopReason::Reduced), method) if method.is_reduction() => "the search gave up".to_owned(),
        (Ended::Complete | Ended::Stopped, _) if outcome.decisions.unaccepted().is_some() => {
            "the search without the declaration is incomplete".to_owned()
        }
        (Ended::Complete, _) if is_further_search_cut => "a further search was incomplete".to_owned(),
        (Ended::Complete, _) if outcome.has_reached_bound() => "every state up to the bound was seen".to_owned(),
        _ if outcome.decisions.has_proof_beyond_bound() => "the search is complete".to_owned(),
        (Ended::Complete, _) => "every reachable state was seen".to_owned(),
        (Ended::Stopped, _)
            if !is_any_violated(outcome) && open().any(|ix| outcome.decisions.cuts().leaves_open(ix)) =>
        {
            "stopped at a run that reaches a bound".to_owned()
        }
        (Ended::Stopped, _) if !is_any_violated(outcome) => "stopped when every property was decided".to_owned(),
        (Ended::Stopped, _) => StopReason::Stopped.to_string(),
        (Ended::Cut(StopReason::States), Method::Walks) => "the limit on steps was reached".to_owned(),
        (Ended::Cut(StopReason::States), Method::Scenario) => "a higher --max-states tries more runs".to_owned(),
        (Ended::Cut(StopReason::Reduced), Method::Scenario) => "every state along the scenario was seen".to_owned(),
        (Ended::Cut(cut), _) => cut.to_string(),
    }
}

/// The counts of the first search, and how it ended.
pub(super) fn numbers(outcome: &CheckOutcome, width: usize) -> String {
    let first = outcome.decisions.first();
    let Statistics { distinct, generated, depth, peak_bytes, elapsed_us, .. } = &first.statistics;
    let ended = extent(outcome);
    let counts = counts(first).unwrap_or_else(|| {
        format!("{}, {} generated, depth {depth}", counted(*distinct, "distinct state"), count(*generated))
    });
    let figures = format!("{counts}, {}, {};", elapsed(*elapsed_us), bytes(*peak_bytes));
    // The place of the break must not depend on what was measured.
    if format!("  {counts}, 0.00 s, 00.0 MiB; {ended}").len() <= width {
        return hanging(width, 2, &format!("{figures} {ended}"));
    }
    // Scripts look for the words of the ending, so they stay together.
    hanging(width, 2, &figures) + &hanging(width, 6, &ended)
}

/// The [`numbers`] of a check in one line, without those that only help to size a search. `None` if a property is undecided,
/// or the first search is not the full one.
pub(super) fn brief_numbers(outcome: &CheckOutcome, width: usize) -> Option<String> {
    let first = outcome.decisions.first();
    let states = match outcome.states_of_proofs() {
        Some(count) => format!("{} in the proof", counted(count, "state")),
        None => counted(first.statistics.distinct, "distinct state"),
    };
    let ended = extent(outcome);

    let fits = format!("  {states}, 00.00 s; {ended}").len() <= width;
    (fits && outcome.is_decided() && counts(first).is_none())
        .then(|| format!("  {states}, {}; {ended}\n", elapsed(first.statistics.elapsed_us)))
}

/// A paragraph for each further search that has decided something.
pub(super) fn other_searches(outcome: &CheckOutcome, width: usize) -> String {
    let others = outcome.decisions.searches().iter().filter(|it| it.method != outcome.decisions.first().method);
    let lines = others.filter_map(|it| Some(format!("{}; decided {}", counts(it)?, decided_by(outcome, it.method))));
    lines.map(|line| hanging(width, 2, &line)).collect()
}

/// How many of the model's own properties a search has decided, or else the name of the built-in one.
fn decided_by(outcome: &CheckOutcome, method: Method) -> String {
    let decided = (0..outcome.properties.len()).filter(|ix| {
        outcome.decisions.deciding(*ix).method == method && !matches!(outcome.verdict(*ix), Verdict::Undecided(_))
    });
    match decided.clone().filter(|ix| outcome.properties[*ix].name != HANDLERS_BEHAVE).count() {
        0 if decided.count() > 0 => HANDLERS_BEHAVE.to_owned(),
        count => format!("{count} of the properties"),
    }
}

/// The counts of a search that is not the full one.
fn counts(search: &SearchRun) -> Option<String> {
    let Statistics { distinct, generated, .. } = search.statistics;
    match search.method {
        Method::Reduced => {
            Some(format!("reduced search: {}, {} generated", counted(distinct, "maximal state"), count(generated)))
        }
        method @ (Method::Commuting | Method::Decoupled | Method::Resend | Method::Symmetric | Method::Scenario) => {
            Some(format!("{} search: {}, {}", method.word(), counted(distinct, "state"), counted(generated, "step")))
        }
        Method::Walks => Some(format!("walks: {}", counted(generated, "step"))),
        _ => None,
    }
}
