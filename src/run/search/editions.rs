//! Does a lock differ only because an earlier version wrote it?
//!
//! A *lock* records the counts of a check, so that a change of the model shows. Suppose that a lock of a model in
//! Python has 1,200 states, and today's search has 1,100. The lock does not name its version, so the model is searched
//! again with each former [`Edition`] of the library. If the edition of 0.5 gives exactly the locked counts, the
//! library has changed, and the check passes with a note. If no edition does, the model has changed, and the failure
//! stays.

use super::build::build;
use super::context::Context;
use super::explore::explore;
use crate::engine::Paths;
use crate::model::Edition;
use crate::run::checked::CheckOutcome;
use crate::run::judge::{Failure, lockable_counts};
use crate::spec::{CheckRequest, Lock};

/// Each earlier version with the edition that reproduces its counts, latest first.
const VERSIONS: [(&str, Edition); 4] = [
    ("0.7", Edition::FormerSessions),
    ("0.6", Edition::FormerDeadlines),
    ("0.5", Edition::FormerCalls),
    ("0.4", Edition::FormerRules),
];

/// Removes the failure of a lock that has the counts of an earlier version. The verdicts stay those of today's rules.
pub(super) fn accept_former_lock(context: &Context<'_>, outcome: &mut CheckOutcome) {
    // A check that fails anyway is not worth a second search.
    let [Failure::CountMoved { locked, .. }] = outcome.failures[..] else { return };
    let Some(version) = version_with_counts(context, locked) else { return };

    outcome.failures.clear();
    let remedy = "run `check --update-lock`";
    let note = format!("the lock has the counts of quorate {version}, which take a second search; {remedy}");
    context.progress.note(note);
}

/// The latest earlier version in which the check has the `locked` counts. Each version that is tried takes a search.
fn version_with_counts(context: &Context<'_>, locked: Lock) -> Option<&'static str> {
    for (version, edition) in VERSIONS {
        if former_counts(context, edition, locked) == Some(locked) {
            return Some(version);
        }
    }
    None
}

/// Searches the check in a former edition, and returns its counts. Returns `None` if the model has no such edition, or
/// the search ends where its counts are not reproducible.
fn former_counts(context: &Context<'_>, edition: Edition, locked: Lock) -> Option<Lock> {
    let instance = context.entry.internals().editions.in_edition(&context.check.instance, edition)?;
    let mut check = CheckRequest { instance, ..context.check.clone() };
    // A search with more states cannot match, and may be far larger than today's.
    check.limits.states = Some(locked.states.saturating_add(1));

    // The checkpoints belong to today's instance, and counts need no paths.
    let mut context = Context { check: &check, checkpoints: None, ..*context };
    context.options.paths = Paths::None;

    let built = build(&context).ok()?;
    let answer = explore(&context, &built).ok()?;
    lockable_counts(answer.decided().decisions())
}
