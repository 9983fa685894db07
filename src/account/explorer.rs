//! Which caveats does only the explorer show?
//!
//! A user steps to the state after a crash, and asks whether a property can still fail from there. That *onward* search
//! has a bound that it reaches, as any check does. But it has no caveat "line 12 never ran", because the line may run on a
//! path that does not begin with these steps.

use std::collections::BTreeSet;

use quorate_core::system::Explain;
use quorate_core::system::caveats::{Caveat, Kind, Subject};

use super::caveat::ReportedCaveat;
use super::gather::{NotableSetting, notable_settings};
use super::ruling::Claims;
use crate::run::{CheckOutcome, Failure};
use crate::spec::CheckRequest;

/// The witnesses that a check has missed, as warnings. Reports list them as failures, which the explorer does not have.
pub(crate) fn missed_witnesses(outcome: &CheckOutcome) -> impl Iterator<Item = ReportedCaveat> {
    outcome.failures.iter().filter_map(|failure| {
        let Failure::WitnessMissing { property_ix } = failure else { return None };
        let name = &outcome.properties[*property_ix].name;
        let sentence = format!("{name} is unreachable: other properties may hold vacuously");
        Some(ReportedCaveat::new(Kind::WitnessMissing, sentence))
    })
}

/// The caveats of an onward search of `system`, whose answer has the caveats `of_answer`: first what its verdicts rest
/// on, then the settings and the notes about the code, and last the behaviour that no search explores.
pub(crate) fn onward_caveats(
    system: &dyn Explain,
    check: &CheckRequest,
    of_answer: Vec<Caveat>,
    is_proved: bool,
) -> Vec<ReportedCaveat> {
    // Even a finished onward search has not taken every step of the system.
    let omissions = system.report_internals().notes.omissions(false);
    let declared = system.report_internals().declarations.map(|declarations| declarations.caveats(false));
    let selected = select_onward(of_answer, &omissions, declared.unwrap_or_default(), notable_settings(check));
    let observation = system.internals().confirmation.observation().map(Caveat::from);

    let claims = Claims::of_proofs(check, is_proved);
    selected.into_iter().chain(observation.as_ref().map(ReportedCaveat::of)).map(|it| claims.weigh(it)).collect()
}

/// Selects and orders the [`onward_caveats`] from their sources: the answer, the `omissions` that the system has recorded,
/// what the model has `declared`, and the `settings` of the check.
fn select_onward(
    of_answer: Vec<Caveat>,
    omissions: &[Caveat],
    declared: Vec<Caveat>,
    settings: Vec<NotableSetting>,
) -> Vec<ReportedCaveat> {
    let behaviours =
        BTreeSet::from_iter(of_answer.iter().chain(omissions).filter(|it| it.subject == Subject::Behaviour).cloned());
    let mut warnings = BTreeSet::from_iter(of_answer.into_iter().filter(limits_verdicts));
    warnings.extend(declared);
    let mut reported = Vec::from_iter(warnings.iter().map(ReportedCaveat::of_warning));

    for setting in settings {
        reported.push(ReportedCaveat::new(Kind::Setting, setting.sentence));
    }
    reported.extend(omissions.iter().filter(|caveat| caveat.kind == Kind::Code).map(ReportedCaveat::of));
    reported.extend(behaviours.iter().map(ReportedCaveat::of));
    reported
}

/// Whether a caveat of an answer says what its verdicts rest on, such as a reached bound or a declaration that is only
/// tested. One that says how far a search has covered the model's code does not. The answer has confirmed the raised
/// caveats that its runs have. Notes about the code are taken from the system instead.
fn limits_verdicts(caveat: &Caveat) -> bool {
    let is_about_verdicts =
        matches!(caveat.subject, Subject::Check | Subject::DefaultBound) || caveat.kind == Kind::CutRuns;
    is_about_verdicts && !caveat.is_raised() && caveat.kind != Kind::Code
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_onward_proof_says_what_it_rests_on() {
        let stuck_run = Subject::StuckRun { assumptions: vec!["calm".to_owned()], properties: vec!["ends".to_owned()] };
        let of_answer = vec![
            Caveat::about(Kind::CutRuns, stuck_run),
            Caveat::about(Kind::NamedFacts, Subject::Check),
            Caveat::new(Kind::DeclaredReads, "conditions read only the history"),
            Caveat::about(Kind::NotTested, Subject::AllDeliveries),
        ];

        let reported = select_onward(of_answer, &[], Vec::new(), Vec::new());

        let kinds = BTreeSet::from_iter(reported.iter().map(|caveat| caveat.kind.name()));
        assert_eq!(kinds, BTreeSet::from(["assumes", "declared-reads", "named-facts"]));
        let only_tested = BTreeSet::from_iter(reported.iter().filter_map(|caveat| caveat.only_tested));
        assert_eq!(only_tested, BTreeSet::from(["`reads_fact`", "the declaration of what conditions read"]));
        assert!(reported.iter().all(ReportedCaveat::is_note));
    }

    #[test]
    fn a_note_about_the_code_keeps_its_kind_and_is_shown_once() {
        let notes = [Caveat::new(Kind::Code, "the reductions need `reads_actors`")];

        let reported = select_onward(notes.to_vec(), &notes, Vec::new(), Vec::new());

        let shown = Vec::from_iter(reported.iter().map(|caveat| (caveat.kind.name(), caveat.sentence.as_str())));
        assert_eq!(shown, [("assumes", "the reductions need `reads_actors`")]);
    }
}
