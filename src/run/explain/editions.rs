//! Does a lock differ only because an earlier version wrote it?
//!
//! A *lock* records the counts of a check, so that a change of the model shows. Suppose that a lock of a model in
//! Python has 1,200 states, and today's search has 1,100. The lock does not name its version, so the model is searched
//! again with each former [`Edition`] of the library. If the edition of 0.5 gives exactly the locked counts, the
//! library has changed, and the check passes with a note. If no edition does, the model has changed, and the failure
//! stays.

use quorate_core::model::Edition;

use crate::run::result::{CheckOutcome, Failure, lockable_counts};
use crate::run::search::Search;
use crate::run::trial::{Purpose, RunLimits, Trial};
use crate::spec::{Lock, Resolved};

/// Each earlier version with the edition that reproduces its counts, latest first.
const VERSIONS: [(&str, Edition); 6] = [
    ("0.10", Edition::FormerStores),
    ("0.9", Edition::FormerOrders),
    ("0.7", Edition::FormerSessions),
    ("0.6", Edition::FormerDeadlines),
    ("0.5", Edition::FormerCalls),
    ("0.4", Edition::FormerRules),
];

/// Removes the failure of a lock that has the counts of an earlier version. The verdicts stay those of today's rules.
pub(in crate::run) fn accept_former_lock(search: &Search<'_>, outcome: &mut CheckOutcome) {
    // A check that fails anyway is not worth a second search.
    let [Failure::CountMoved { locked, .. }] = outcome.failures[..] else { return };
    let Some(version) = version_with_counts(search, locked) else { return };

    outcome.failures.clear();
    let remedy = "run `check --update-lock`";
    let note = format!("the lock has the counts of quorate {version}, which take a second search; {remedy}");
    search.progress.note(note);
}

/// The latest earlier version in which the check has the `locked` counts. Each version that is tried takes a search.
fn version_with_counts(search: &Search<'_>, locked: Lock) -> Option<&'static str> {
    for (version, edition) in VERSIONS {
        if former_counts(search, edition, locked) == Some(locked) {
            return Some(version);
        }
    }
    None
}

/// Searches the check in a former edition, and returns its counts. Returns `None` if the model has no such edition, or
/// the search ends where its counts are not reproducible.
fn former_counts(search: &Search<'_>, edition: Edition, locked: Lock) -> Option<Lock> {
    let Search { check, entry, options, .. } = *search;
    #[expect(clippy::disallowed_methods, reason = "no request can name an edition, and only the counts are used")]
    let former = Resolved::recorded(entry.internals().editions.in_edition(&check.instance, edition)?);

    // A search with more states cannot match, and may be far larger than today's.
    let trial = Trial::new(Purpose::FormerCounts, &check.with_instance(former), entry, RunLimits::within(search));
    let trial = trial.like_the_check().states_max(Some(locked.states.saturating_add(1))).on(search.hardware);
    let trial = options.stop_when.into_iter().fold(trial, Trial::stopping);

    let (_, answer) = trial.answer().ok()?;
    lockable_counts(answer.decided().decisions())
}
