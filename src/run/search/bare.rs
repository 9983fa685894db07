//! What does a search show by itself, without any further one?
//!
//! Its outcome has verdicts and traces, and the caveats that limit its proofs: that a bound was reached, say, or that a
//! property had nothing to judge. It has no failures, because nothing is expected of it.

use quorate_core::settle::{Answer, Environments};
use quorate_core::system::caveats::{Caveat, Kind, Subject};

use super::build::{Built, build};
use super::explore::explore;
use super::repeat::{Asker, Attempted, repeated};
use super::replay::{ReplayedRun, replay};
use super::setup::Search;
use super::vacuity;
use crate::run::result::{CheckConclusion, CheckOutcome};

/// Builds, explores and replays. Returns the outcome, and the runs of its traces, indexed by property.
///
/// A property whose vacuity may be its claim counts as tested, unless `is_unbreakable` is true of its name.
///
/// # Errors
/// If the search ends without verdicts: it is rejected, or its model needs what the tool lacks.
pub(in crate::run) fn bare(
    search: &Search<'_>,
    is_unbreakable: &dyn Fn(&str) -> bool,
) -> Result<(CheckOutcome, Vec<ReplayedRun>), CheckConclusion> {
    repeated(search, Asker::Trial, &|search| take_steps(search, is_unbreakable)).1
}

fn take_steps(search: &Search<'_>, is_unbreakable: &dyn Fn(&str) -> bool) -> Attempted<Vec<ReplayedRun>> {
    let built = build(search)?;
    #[expect(clippy::disallowed_methods, reason = "it is a step of this search")]
    let answer = explore(search, &built)?;

    let (mut outcome, environments) = outcome_of(search, &built, answer, is_unbreakable);
    let runs = replay(search, built.system, &environments, &mut outcome)?;
    Ok((outcome, runs))
}

/// The outcome with only those caveats that limit its proofs, and take no further search.
fn outcome_of(
    search: &Search<'_>,
    built: &Built,
    answer: Answer,
    is_unbreakable: &dyn Fn(&str) -> bool,
) -> (CheckOutcome, Environments) {
    let Search { check, entry, .. } = *search;
    let system = &*built.system;
    let mut caveats = answer.caveats().to_vec();
    let (verdicts, environments) = answer.into_parts();

    let vacuous_in_proofs = take(&mut caveats, |caveat| matches!(caveat.subject, Subject::Vacuous { .. }));
    caveats.retain(|caveat| !matches!(caveat.subject, Subject::Oversight(_)) && caveat.kind != Kind::Suspicious);
    caveats.extend(vacuity::of_holding_properties(check, entry, system, &verdicts, &vacuous_in_proofs, is_unbreakable));
    caveats.extend(system.internals().confirmation.observation().map(Caveat::from));

    let mut outcome =
        CheckOutcome { caveats, ..CheckOutcome::new(system.properties().to_vec(), built.expected.clone(), verdicts) };
    if outcome.decisions.has_seen_all() && outcome.violated().next().is_none() {
        outcome.fingerprint = system.report_internals().survey.fingerprint();
    }
    add_unexplored_behaviour(search, &[], &mut outcome);
    (outcome, environments)
}

/// Removes the wanted caveats from a list, and returns them in their order.
pub(in crate::run) fn take(caveats: &mut Vec<Caveat>, is_wanted: impl Fn(&Caveat) -> bool) -> Vec<Caveat> {
    caveats.extract_if(.., |caveat| is_wanted(caveat)).collect()
}

/// Adds the behaviour that no search explores, each once: what the protocol declares, what its code has shown in the search,
/// and what a check of programs leaves out.
pub(in crate::run) fn add_unexplored_behaviour(search: &Search<'_>, of_search: &[Caveat], outcome: &mut CheckOutcome) {
    for behaviour in search.entry.not_explored() {
        outcome.add_unexplored(behaviour);
    }
    for caveat in of_search {
        outcome.add_unexplored(&caveat.text);
    }
    for behaviour in search.check.programs.iter().flat_map(|programs| programs.not_explored()) {
        outcome.add_unexplored(&behaviour);
    }
}
