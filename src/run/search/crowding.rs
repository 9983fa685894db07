//! Would a reduction have finished with the memory that the full search has kept?
//!
//! Suppose that a check has 1 GB. The full search runs out of memory, and frees its states for the reductions. But its
//! *tables* of interned values must stay for its findings, and they take 400 MB. A reduction that needs 800 MB then
//! runs out of memory too: it is *crowded out*. So the check starts again, and the reductions go first.

use std::time::Instant;

use quorate_core::engine::{Attempt, Method, StopReason};

use crate::run::result::{CheckConclusion, CheckOutcome};
use crate::run::search::{Hardware, Search, Tuning};

/// Smaller tables than this fraction of the memory crowd nothing out.
const TABLES_DIVISOR: u64 = 32;

/// Runs a check by `take_steps`, and once more with the reductions first if they were crowded out.
///
/// Returns the second outcome if it decides all properties or has a violation, and else the first. Either has the time
/// of both runs.
pub(super) fn with_room_for_reductions(
    search: &Search<'_>,
    take_steps: &dyn Fn(&Search<'_>) -> Result<CheckOutcome, CheckConclusion>,
) -> Result<CheckOutcome, CheckConclusion> {
    let mut first = take_steps(search)?;
    if !is_crowded(&first, search.check.limits.memory_bytes.unwrap_or(u64::MAX)) {
        return Ok(first);
    }

    let spent = search.started.elapsed();
    let started = Instant::now();
    let mut check = search.check.clone();
    check.limits.time = check.limits.time.map(|time| time.saturating_sub(spent));

    // Checkpoints, a disk and workers serve only the full search, which has had its turn.
    let mut second = take_steps(&Search {
        check: &check,
        tuning: Tuning::ReductionsFirst,
        checkpoints: None,
        hardware: Hardware::default(),
        started,
        ..search.clone()
    })?;

    first.decisions.add_time(started.elapsed());
    second.decisions.add_time(spent);

    let is_second_better = second.is_decided() || second.violated().next().is_some();
    Ok(if is_second_better { second } else { first })
}

/// Whether a second run may gain a verdict: a property is undecided for lack of memory, the tables of the first search
/// are large, and a reduction could use their room. A check with a violation has its answer already.
fn is_crowded(outcome: &CheckOutcome, limit_bytes: u64) -> bool {
    outcome.violated().next().is_none()
        && outcome.is_cut_by(StopReason::Memory)
        && outcome.decisions.first().effort.table_bytes > limit_bytes / TABLES_DIVISOR
        && could_use_more_memory(outcome.decisions.attempts())
}

/// Whether some search has run out of memory that takes all properties. Another one could not decide the check anyway.
fn could_use_more_memory(attempts: &[Attempt]) -> bool {
    attempts.iter().any(|attempt| match attempt {
        Attempt::Unfinished { search, lacks_memory: true, .. } => takes_all_properties(*search, attempts),
        _ => false,
    })
}

/// Whether none of the attempts says that properties are outside the scope of a search.
fn takes_all_properties(method: Method, attempts: &[Attempt]) -> bool {
    !attempts.iter().any(|attempt| matches!(attempt, Attempt::OutOfScope { search, .. } if *search == method))
}
