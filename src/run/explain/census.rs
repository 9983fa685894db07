//! Why is a check large, and what may its model have overlooked?
//!
//! A *census* counts the values that a search has produced: 40,000 states of the server, say, because its field `log` has
//! 9,000 values and is still growing. The full search has them in its tables. After any other search, or one on workers, a
//! small full search provides them.

use quorate_core::engine::{Decisions, Ended, Method, StopReason};
use quorate_core::system::{Caveat, Census, Explain};

use crate::run::result::CheckOutcome;
use crate::run::search::Search;
use crate::run::trial::{Purpose, RunLimits, Trial};
use crate::spec::CheckRequest;

/// The notes on oversights, after a search of `system`.
pub(in crate::run) fn oversights(check: &CheckRequest, system: &dyn Explain, found: &Decisions) -> Vec<Caveat> {
    // A deviation may well leave a message without effect.
    let oversights =
        system.report_internals().survey.oversights(found.has_seen_all() && check.instance.deviations.is_empty());
    oversights.into_iter().map(Caveat::from).collect()
}

/// Whether a report says why a check was large. A spec that accepts an undecided check knows that already.
pub(in crate::run) fn needs_census(check: &CheckRequest, outcome: &CheckOutcome) -> bool {
    outcome.has_stalled() && !(check.undecided_allowed && check.place.is_some())
}

/// The census after a search of `system`. `None` if the model has none.
pub(in crate::run) fn census(search: &Search<'_>, system: &dyn Explain, found: &Decisions) -> Option<Census> {
    let distinct = found.statistics().distinct;
    let mut census = match system.report_internals().survey.census(found.has_seen_all().then_some(distinct)) {
        Some(census) => census,
        None => of_small_search(search, found)?,
    };

    // A step of programs may start processes.
    if !census.growing.is_empty() && search.check.programs.is_none() {
        drop_bounded_fields(search, &mut census);
    }
    Some(census)
}

/// Takes a census in a small full search of its own, after a check has `found` its results in another way.
fn of_small_search(search: &Search<'_>, found: &Decisions) -> Option<Census> {
    let run = RunLimits::within(search);
    let must_end =
        run.is_cut() || matches!(found.first().ended, Ended::Cut(StopReason::Time | StopReason::Interrupted));
    let purpose = if must_end { Purpose::BriefCensus } else { Purpose::Census };

    // It would only repeat the check's own search, which has no census.
    if found.first().method == Method::Full && found.statistics().distinct <= purpose.states(search.entry) {
        return None;
    }

    let (system, visited) = Trial::new(purpose, search.check, search.entry, run).visit().ok()?;
    system.report_internals().survey.census((visited.ended == Ended::Complete).then_some(visited.statistics.distinct))
}

/// Keeps only those growing fields that random walks can raise further. The walks need a new system, whose numbers do not
/// depend on threads.
fn drop_bounded_fields(search: &Search<'_>, census: &mut Census) {
    let trial = Trial::new(Purpose::GrowingFields, search.check, search.entry, RunLimits::within(search));
    let trial = trial.about([]).unreduced();
    let Ok(system) = trial.system() else { return };

    let _ =
        trial.run(|meter, _| system.report_internals().survey.drop_bounded(census, &|| meter.allows_step(&*system)));
}
