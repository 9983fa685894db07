//! Accepts the locks and the checkpoints that version 0.4 wrote for a model in Python.
//!
//! Neither file names its version. So where one does not fit, it is tried with a former [`Edition`] of the library. A
//! model that has changed fits neither.

use super::build::build;
use super::context::Context;
use super::explore::explore;
use crate::engine::Paths;
use crate::model::Edition;
use crate::run::checked::CheckOutcome;
use crate::run::judge::{Failure, lockable_counts};
use crate::spec::{CheckRequest, Lock};

/// The same check in another edition, if its model has editions.
pub(super) fn in_edition(context: &Context<'_>, edition: Edition) -> Option<CheckRequest> {
    let instance = context.entry.in_edition(&context.check.instance, edition)?;
    Some(CheckRequest { instance, ..context.check.clone() })
}

/// Removes the failure of a lock that has the counts of version 0.4. The verdicts stay those of today's rules.
pub(super) fn accept_former_lock(context: &Context<'_>, outcome: &mut CheckOutcome) {
    // A check that fails anyway is not worth a second search.
    if let [Failure::CountMoved { locked, .. }] = outcome.failures[..]
        && former_counts(context, locked) == Some(locked)
    {
        outcome.failures.clear();
        let note = "the lock has the counts of quorate 0.4, which take a second search; run `check --update-lock`";
        context.progress.note(note.to_owned());
    }
}

fn former_counts(context: &Context<'_>, locked: Lock) -> Option<Lock> {
    let mut check = in_edition(context, Edition::FormerRules)?;
    // A search with more states cannot match, and may be far larger than today's.
    check.limits.states = Some(locked.states.saturating_add(1));
    let mut context = Context { check: &check, checkpoints: None, ..*context };
    context.options.paths = Paths::None;
    let built = build(&context).ok()?;
    lockable_counts(explore(&context, &built).ok()?.decided().decisions())
}
