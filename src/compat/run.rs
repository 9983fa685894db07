//! Released items of [`run`](crate::run).

use super::check::Check;
use super::project::Selected;
use super::results::{Checked, Simulated, released};
use crate::cluster::Entry;
use crate::engine::{Exploration, Progress, Statistics, StopReason};
use crate::run::{
    Board, Failure, Job, ReportOptions, RunEvent, RunOptions, Runner, Search, abandoned, failures_of, lockable_counts,
    restrictions_of, walk_check,
};
use crate::simulate::{self, Settings};
use crate::spec::{Expected, Lock};
use crate::system::PropertyCard;

/// What a [`Runner`] reports while it runs.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub enum Update<'a> {
    /// Time has passed.
    Tick,
    /// A remark for the user.
    Note(&'a str),
    /// A check has ended. Checks are reported in the order of the jobs.
    Finished(&'a Checked),
    /// All checks have ended, some of them in a handler that does not return. The run cannot return either, so the
    /// listener must end the process. Only the command line abandons checks.
    Abandoned(&'a [Checked]),
}

/// Receives the updates of a run, on the thread that started it.
pub type Listener<'l> = &'l mut dyn FnMut(Update<'_>, &Board<'_>);

/// Passes an event on to a released listener.
pub(super) fn forward(listen: Listener<'_>, event: RunEvent<'_>, board: &Board<'_>) {
    match event {
        RunEvent::Tick => listen(Update::Tick, board),
        RunEvent::Note(note) => listen(Update::Note(note), board),
        RunEvent::Violated(_) | RunEvent::Ended(_) => {}
        RunEvent::Finished(result) => listen(Update::Finished(&result.clone().into()), board),
        RunEvent::Abandoned(results) => listen(Update::Abandoned(&released(results.to_vec())), board),
    }
}

impl Runner<'_> {
    /// Runs checks as `quorate check` does: by their profile, with the search `auto`, and with warnings about what they do not test.
    pub fn of(selected: &Selected<'_>) -> Self {
        Self::for_profile(&selected.profile, selected.model.as_ref(), selected.plan.are_properties_named())
    }

    /// Runs one check on this thread, which only `progress` can interrupt. A panic fails only this check.
    pub fn run_one(self, job: &Job<'_>, progress: &dyn Progress) -> Checked {
        self.check_one(job, progress).into()
    }

    /// Runs the checks, and returns their results in order.
    pub fn run(self, jobs: &[Job<'_>], listen: Listener<'_>) -> Vec<Checked> {
        let _ceiling = self.ceiling(jobs);
        released(self.check_all(jobs, &mut |event, board| forward(listen, event, board)))
    }
}

impl<'c> Job<'c> {
    /// A check of the protocol of `entry`.
    #[allow(clippy::needless_pass_by_value, reason = "it is released")]
    pub fn new(check: Check, entry: &'c dyn Entry) -> Self {
        Self::of((&check).into(), entry)
    }

    /// A job for each selected check.
    pub fn all(selected: &'c Selected<'_>) -> Vec<Self> {
        selected.checks.iter().map(|check| Self::in_plan(&selected.plan, check.into())).collect()
    }
}

/// Runs a check of the protocol of `entry`, by the full search unless the check [names another](Check::method).
#[allow(clippy::needless_pass_by_value, reason = "it is released")]
pub fn search(check: Check, entry: &dyn Entry, options: RunOptions, progress: &dyn Progress) -> Checked {
    crate::run::Check::plain(Search::new(&(&check).into(), entry, options, progress)).run().into()
}

/// The result of an abandoned search: its statistics so far and, if known, why it did not finish.
#[allow(clippy::needless_pass_by_value, reason = "it is released")]
pub fn left_behind(
    check: Check,
    entry: &dyn Entry,
    statistics: Statistics,
    cut: StopReason,
    sentence: Option<String>,
) -> Checked {
    abandoned((&check).into(), entry, statistics, cut, sentence).into()
}

/// Compares a finished search with what was expected. Empty if all is as expected.
///
/// `expect` and `properties` are indexed by property.
pub fn judge(
    properties: &[PropertyCard],
    expect: &[Expected],
    lock: Option<Lock>,
    exploration: &Exploration,
) -> Vec<Failure> {
    failures_of(properties, expect, lock, &exploration.into())
}

/// The counts of a search, if they are reproducible: it completed, stopped early at the end of a level, or reached its
/// depth limit. Other limits stop it in the middle of a level.
pub fn counts(exploration: &Exploration) -> Option<Lock> {
    lockable_counts(&exploration.into())
}

/// Describes what limits the verdicts of a check, one sentence each.
///
/// Only states near the start are sampled, so timers and saves that first occur later are missed.
pub fn restrictions(check: &Check, entry: &dyn Entry) -> Vec<String> {
    restrictions_of(&check.into(), entry)
}

/// Runs random walks on the instance of a check. `quantities` are the names of the quantities to estimate.
///
/// # Errors
/// If there is no quantity of that name; the message has the known names.
#[allow(clippy::needless_pass_by_value, reason = "it is released")]
pub fn run_walks(
    check: Check,
    entry: &dyn Entry,
    settings: &Settings,
    quantities: &[String],
    reporting: ReportOptions,
    progress: &dyn simulate::Progress,
) -> Result<Simulated, String> {
    Ok(walk_check((&check).into(), entry, &settings.into(), quantities, reporting, progress)?.into())
}
