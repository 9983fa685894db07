//! How do the explorer's searches get the result that a report would have?
//!
//! The page shows a violation at once, and has it analysed later. So it searches with a check that accepts every verdict, and
//! the result is then [judged](judged_as) as that of the user's check. A search from a step of a run is no check at all, and
//! gets its [result](onward_result) from its answer.

use quorate_core::cluster::Entry;
use quorate_core::settle::Verdicts;
use quorate_core::system::Explain;
use quorate_core::system::caveats::{Caveat, Kind, Subject};

use crate::run::explain::hints::{apply_hints, name_premises_of_progress};
use crate::run::result::{CheckConclusion, CheckOutcome, CheckResult, Failure, failures_of};
use crate::run::search::vacuity::of_holding_properties;
use crate::spec::{CheckRequest, Expected};

/// The same verdicts as the result of `check`, which has the same instance.
pub(crate) fn judged_as(checked: &CheckResult, check: &CheckRequest) -> CheckResult {
    let mut judged = CheckResult { check: check.clone(), conclusion: checked.conclusion.clone() };
    let CheckConclusion::Searched(outcome) = &mut judged.conclusion else { return judged };

    let is_off = |ix: usize| check.place.is_none() && checked.options_for(ix).is_some();
    for (ix, card) in outcome.properties.iter().enumerate() {
        let is_unasked =
            card.kind.is_witness() && (!check.includes(&card.name) || check.selected.is_empty() && is_off(ix));
        outcome.expected[ix] = if is_unasked { Expected::Anything } else { check.expected(card) };
    }

    outcome.failures.retain(|failure| matches!(failure, Failure::Unsound { .. } | Failure::NoReturn { .. }));
    outcome.failures.extend(failures_of(&outcome.properties, &outcome.expected, check.lock, &outcome.decisions));
    judged
}

/// The result of a search of `system` from a step of a run. Its answer has these `verdicts`, and the caveats `of_answer`.
///
/// It has no caveat such as "line 12 never ran", because that line may run before the step.
pub(crate) fn onward_result(
    check: &CheckRequest,
    entry: &dyn Entry,
    system: &dyn Explain,
    verdicts: Verdicts,
    of_answer: &[Caveat],
) -> CheckResult {
    let cards = system.properties();
    let mut outcome = CheckOutcome::new(cards.to_vec(), vec![Expected::Holds; cards.len()], verdicts);
    outcome.failures = failures_of(cards, &outcome.expected, None, &outcome.decisions);

    // Even a finished search has not taken every step of the system.
    let internals = system.report_internals();
    let omissions = internals.notes.omissions(false).into_iter();
    let declared = internals.declarations.map(|declarations| declarations.caveats(false)).unwrap_or_default();

    let mut caveats = of_holding_properties(check, entry, system, &outcome.decisions, of_answer, &|_| false);
    caveats.extend(of_answer.iter().filter(|caveat| limits_verdicts(caveat)).cloned());
    caveats.extend(omissions.filter(|caveat| caveat.kind == Kind::Code || caveat.subject == Subject::Behaviour));
    caveats.extend(declared);
    caveats.extend(system.internals().confirmation.observation().map(Caveat::from));
    outcome.caveats = caveats;

    let mut checked = CheckResult::searched(check.clone(), outcome);
    apply_hints(&mut checked, entry, &[]);
    name_premises_of_progress(&mut checked, entry);
    checked
}

/// Whether a caveat of an answer says what its verdicts rest on, such as a reached bound or a declaration that is only
/// tested. One that says how far a search has covered the model's code does not.
fn limits_verdicts(caveat: &Caveat) -> bool {
    matches!(caveat.subject, Subject::Check | Subject::DefaultBound | Subject::Behaviour)
        || caveat.kind == Kind::CutRuns
}
