//! When does a whole search start again? [`repeated`] is the only function that does that, for checks and for trials.
//!
//! | [`Reason`] | the search has | it starts again with | and the result is |
//! |---|---|---|---|
//! | `CrowdedOut` | run out of memory, while its tables kept a reduction from it | the reductions first, once | the better one |
//! | `ShorterTick` | met a duration that its inferred tick does not divide | the tick that it needs, and checkpoints of their own | the later one |
//!
//! Each attempt gets only the time that the earlier ones have left. A trial is not repeated for memory, because its reductions
//! would then work on a second budget.
//!
//! Two other things search more, and repeat nothing here. Within one attempt, [`settle`](quorate_core::settle) searches the runs
//! that the rules have discarded. And the runner gives a check another *turn* if it has had only a part of the machine.

use std::time::Instant;

use quorate_core::engine::Checkpoints;

use super::crowding::is_crowded;
use super::setup::{Hardware, Search, Tuning};
use super::tick::with_needed_tick;
use crate::run::result::{CheckConclusion, CheckOutcome};
use crate::spec::CheckRequest;

/// The outcome of one attempt with whatever else the caller needs of it, or why it has no verdicts.
pub(in crate::run) type Attempted<T> = Result<(CheckOutcome, T), CheckConclusion>;

/// Who wants the search.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::run) enum Asker {
    User,
    Trial,
}

/// Why a search starts again.
enum Reason {
    CrowdedOut,
    /// It has the check with that tick, and its checkpoints.
    ShorterTick(Box<CheckRequest>, Option<Checkpoints>),
}

impl Reason {
    /// `None` if the attempt is final.
    fn after<T>(search: &Search<'_>, asker: Asker, attempted: &Attempted<T>) -> Option<Self> {
        match attempted {
            Ok((outcome, _)) => {
                let limit_bytes = search.check.limits.memory_bytes.unwrap_or(u64::MAX);
                (asker == Asker::User && is_crowded(outcome, limit_bytes)).then_some(Self::CrowdedOut)
            }
            Err(conclusion) => {
                let (finer, checkpoints) = with_needed_tick(search, conclusion)?;
                Some(Self::ShorterTick(Box::new(finer), checkpoints))
            }
        }
    }
}

/// Calls `attempt` until there is no reason to search again. Returns the result, and the check that it belongs to.
pub(in crate::run) fn repeated<T>(
    search: &Search<'_>,
    asker: Asker,
    attempt: &dyn Fn(&Search<'_>) -> Attempted<T>,
) -> (CheckRequest, Attempted<T>) {
    let mut attempted = attempt(search);

    if let Some(Reason::CrowdedOut) = Reason::after(search, asker, &attempted) {
        attempted = attempted.and_then(|first| with_reductions_first(search, first, attempt));
    }

    // Either attempt may need a shorter tick. It becomes shorter each time, so the recursion ends.
    if let Some(Reason::ShorterTick(finer, checkpoints)) = Reason::after(search, asker, &attempted) {
        let again = Search { check: &finer, checkpoints, started: Instant::now(), ..search.clone() };
        return repeated(&again, asker, attempt);
    }

    (search.check.clone(), attempted)
}

/// Makes a second attempt. Returns it if it decides all properties or has a violation, and else the `first`. Either has the time
/// of both.
fn with_reductions_first<T>(
    search: &Search<'_>,
    mut first: (CheckOutcome, T),
    attempt: &dyn Fn(&Search<'_>) -> Attempted<T>,
) -> Attempted<T> {
    let spent = search.started.elapsed();
    let started = Instant::now();
    let mut check = search.check.clone();
    check.limits.time = search.time_left();

    // Checkpoints, a disk and workers serve only the full search, which has had its turn.
    let again = Search {
        check: &check,
        tuning: Tuning::ReductionsFirst,
        checkpoints: None,
        hardware: Hardware::default(),
        started,
        ..search.clone()
    };
    let mut second = match attempt(&again) {
        // A signal between the attempts must not lose the first.
        Err(CheckConclusion::Skipped) => return Ok(first),
        second => second?,
    };

    first.0.decisions.add_time(started.elapsed());
    second.0.decisions.add_time(spent);

    let is_second_better = second.0.is_decided() || second.0.violated().next().is_some();
    Ok(if is_second_better { second } else { first })
}
