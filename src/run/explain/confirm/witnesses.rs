//! Is it an option of the check that rules a witness out?
//!
//! A *witness* is a `sometimes` property. If it is unreachable, the model may never get to its critical cases, so the
//! check fails. But suppose that "a second leader is elected" is unreachable with `-p terms=1`, and that a short search
//! reaches it without that option. Then the model is fine, and the user has chosen not to test the witness. The failure
//! becomes a note that it needs "a check without -p terms=1".

use quorate_core::cluster::Entry;
use quorate_core::engine::Method;
use quorate_core::system::caveats::{Caveat, Kind, Subject};

use crate::run::result::{CheckConclusion, CheckOutcome, CheckResult, Failure};
use crate::run::trial::{Finding, Purpose, RunLimits, Trial};
use crate::spec::Resolved;

/// Each of these searches tries all options before the next one begins.
const SEARCHES: [(Purpose, Method); 4] = [
    (Purpose::Witness, Method::Full),
    (Purpose::Witness, Method::Walks),
    (Purpose::DistantWitness, Method::Full),
    (Purpose::DistantWitness, Method::Walks),
];

/// The instance of a check without some of its options.
struct Relaxed {
    instance: Resolved,
    /// The options that it lacks, as on the command line.
    without: String,
}

/// Turns each missing witness that an option rules out from a failure into a note.
///
/// A spec says what it expects of a witness, and so does a user who has `named` it, so these are never excused. Nor is any
/// witness of a check whose assumptions rule out all steps: that check shows nothing.
pub(in crate::run) fn excuse_ruled_out(
    checked: &mut CheckResult,
    entry: &dyn Entry,
    named: &[String],
    run: RunLimits<'_>,
) {
    let CheckResult { check, conclusion: CheckConclusion::Searched(outcome) } = checked else { return };
    let is_in_spec = check.place.is_some();
    let is_idle =
        outcome.caveats.iter().any(|caveat| matches!(caveat.subject, Subject::AllSteps | Subject::AllDeliveries));
    if is_in_spec || is_idle {
        return;
    }

    let mut missing = missing_witnesses(outcome);
    missing.retain(|(_, name)| !named.contains(name));
    if missing.is_empty() || run.is_cut() {
        return;
    }
    let relaxed = relaxations(&check.instance, entry);

    for (purpose, method) in SEARCHES.into_iter().filter(|(purpose, _)| purpose.states(entry) > 0) {
        for Relaxed { instance, without } in &relaxed {
            if missing.is_empty() {
                return;
            }

            let trial = Trial::new(purpose, &check.with_instance(instance.clone()), entry, run).unreduced();
            let tried = trial.about(missing.iter().map(|(_, name)| name.clone())).by(method).until_found().decide();
            for (property_ix, property) in missing.extract_if(.., |(_, name)| tried.finding(name) == Finding::Found) {
                excuse(outcome, property_ix, property, without);
            }
        }
    }
}

/// The index and the name of each witness for whose absence the check fails.
fn missing_witnesses(outcome: &CheckOutcome) -> Vec<(usize, String)> {
    let cards = outcome.properties.iter().enumerate();
    let missing = cards.filter(|(ix, _)| outcome.failures.contains(&Failure::WitnessMissing { property_ix: *ix }));
    missing.map(|(ix, card)| (ix, card.name.clone())).collect()
}

/// Replaces the failure for a missing witness by the note that a check `without` some options tests it.
fn excuse(outcome: &mut CheckOutcome, property_ix: usize, property: String, without: &str) {
    outcome.failures.retain(|failure| *failure != Failure::WitnessMissing { property_ix });

    let options = format!("a check without {without}");
    let subject = Subject::Off { property, options, is_named: false, is_ruled_out: true };
    outcome.caveats.push(Caveat::about(Kind::NotTested, subject));
}

/// The `chosen` instance without each assumption, without each parameter, and last without all of them. So a witness is
/// blamed on a single option where that is enough.
fn relaxations(chosen: &Resolved, entry: &dyn Entry) -> Vec<Relaxed> {
    let mut all = Vec::new();

    for assumption in &chosen.environment.assume {
        let instance = chosen.edit_environment(entry, |it| it.assume.retain(|name| name != assumption));
        all.push(Relaxed { instance, without: format!("--assume {assumption}") });
    }

    for (name, value) in &chosen.params {
        let instance = chosen.edit(entry, |request| request.params.shift_remove(name));
        all.push(Relaxed { instance, without: format!("-p {name}={value}") });
    }

    if all.len() > 1 {
        let instance = chosen.edit(entry, |request| {
            request.assumptions = Some(Vec::new());
            request.params.clear();
        });
        let without = Vec::from_iter(all.iter().map(|relaxed| relaxed.without.as_str())).join(" ");
        all.push(Relaxed { instance, without });
    }
    all
}
