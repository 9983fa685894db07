//! When does a check get [partial results](crate::run::growth::partial)?
//!
//! Once a check has done some work, a thread beside it searches smaller instances for the properties that are still open.
//! The progress line shows the first result. What the report gets depends on how the check ends:
//!
//! | the check ends | the report has |
//! |---|---|
//! | with all verdicts | nothing |
//! | at a signal, or at the user's time | what is known by then of the properties that stayed open |
//! | at another limit | the whole result for those properties, so it is the same on every machine |
//!
//! An undecided check also gets a note on what [multiplies](note_on_multipliers) its states. No progress line shows that, so
//! it is measured when the check has ended. Only a limit on time or a signal leaves no room for that. So a check with such a
//! limit, and any very long one, measures it beforehand.

use std::sync::atomic::{AtomicBool, Ordering};

use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::engine::{Progress, Statistics, StopReason, Verdict};
use quorate_core::system::caveats::{Caveat, Kind};

use super::board::Watcher;
use super::job::Job;
use crate::run::explain::multipliers::note_on_multipliers;
use crate::run::growth::partial::PartialResults;
use crate::run::result::{CheckConclusion, CheckOutcome, CheckResult};
use crate::run::trial::{RunLimits, WORK_UNIT};
use crate::spec::{CheckRequest, Size};

/// After this much work a check is long.
const LONG_WORK: u64 = 16 * WORK_UNIT;
/// After this much work a check is likely to be interrupted.
const VERY_LONG_WORK: u64 = 4 * LONG_WORK;
/// With less memory, the smaller instances could cost a check its verdict.
const MEMORY_BYTES_MIN: u64 = 256 << 20;

/// Runs `check`, which reports to `watcher`. If it grows long and ends at a limit, it gets the partial results as notes.
pub(super) fn with_partial_results(
    job: &Job<'_>,
    watcher: &Watcher<'_>,
    run: RunLimits<'_>,
    check: impl FnOnce() -> CheckResult,
) -> CheckResult {
    if !may_be_too_large(&job.check) {
        return check();
    }
    let alarm = watcher.alarm_after(LONG_WORK);
    let unwanted = Unwanted { watcher, is_set: AtomicBool::new(false) };
    let run = RunLimits { threads: 1, memory_bytes: None, progress: &unwanted, ..run };
    // A limit on the time of the check is one on its partial results too.
    let run = job.check.limits.time.map_or(run, |time| run.for_at_most(time));
    let alarm_for_multipliers = watcher.alarm_after(if run.deadline.is_some() { LONG_WORK } else { VERY_LONG_WORK });
    let early_claims = &parking_lot::Mutex::new(None);

    std::thread::scope(|scope| {
        // It has a thread of its own, so that it takes no time from the limit of the check.
        let beside = scope.spawn(move || {
            alarm.recv().ok()?;
            let open = early_claims.lock().insert(watcher.open_claims()).clone();
            let results = PartialResults::of(&job.check, job.entry, &open, run);
            watcher.show_partial(results.sentences(&open).into_iter().next());

            let is_due = alarm_for_multipliers.recv().is_ok();
            Some((open, results, is_due.then(|| note_on_multipliers(&job.check, job.entry, run)).flatten()))
        });

        let mut checked = check();
        watcher.cancel_alarms();
        let open = checked.outcome().map(open_at_limit).unwrap_or_default();

        // The check may have proved more since the thread has started, which then spends its work on the wrong properties.
        let is_outdated = early_claims.lock().as_ref().is_some_and(|early| *early != open);
        unwanted.is_set.store(open.is_empty() || is_outdated, Ordering::Relaxed);
        let Ok(Some((early, mut results, mut multipliers))) = beside.join() else { return checked };

        unwanted.is_set.store(false, Ordering::Relaxed);
        if early != open && !open.is_empty() && !run.is_cut() {
            results = PartialResults::of(&job.check, job.entry, &open, run);
        }
        if multipliers.is_none() && !open.is_empty() && !run.is_cut() {
            multipliers = note_on_multipliers(&job.check, job.entry, run);
        }
        if let CheckConclusion::Searched(outcome) = &mut checked.conclusion {
            outcome.caveats.extend(multipliers.filter(|_| !open.is_empty()));
            outcome.caveats.extend(results.sentences(&open).into_iter().map(|it| Caveat::new(Kind::Partial, it)));
        }
        checked
    })
}

/// A check with a lock has ended before, and one of a larger size is meant to be long. Programs and scenarios have no
/// smaller instances.
fn may_be_too_large(check: &CheckRequest) -> bool {
    let has_room = check.limits.memory_bytes.is_none_or(|bytes| bytes >= MEMORY_BYTES_MIN);
    has_room
        && check.lock.is_none()
        && check.size == Size::Small
        && check.programs.is_none()
        && check.scenario.is_none()
}

/// The protocol's own properties that a limit has left undecided, without witnesses.
fn open_at_limit(outcome: &CheckOutcome) -> Vec<String> {
    let mut names = Vec::new();
    for (ix, card) in outcome.properties.iter().enumerate() {
        let is_open = matches!(outcome.verdict(ix), Verdict::Undecided(reason) if reason != StopReason::Stopped);
        if is_open && !card.kind.is_witness() && card.name != HANDLERS_BEHAVE {
            names.push(card.name.clone());
        }
    }
    names
}

/// Interrupts the smaller instances when the run is interrupted, or their results are no longer wanted.
struct Unwanted<'a> {
    watcher: &'a Watcher<'a>,
    is_set: AtomicBool,
}

impl Progress for Unwanted<'_> {
    fn tick(&self, _: &Statistics, _: u64) {}

    fn interrupted(&self) -> bool {
        self.is_set.load(Ordering::Relaxed) || self.watcher.interrupted()
    }
}
