//! Repeats a check whose reductions have lacked the memory that the full search held.
//!
//! The full search frees its states for them, but its interned values must stay for its findings. So if those are many,
//! the check starts again, and the reductions go first.

use super::context::{Context, Hardware, Policy};
use crate::engine::{Attempt, Method, StopReason, Verdict};
use crate::run::checked::{CheckConclusion, CheckOutcome};

/// Smaller tables than this fraction of the memory crowd nothing out.
const TABLES_DIVISOR: u64 = 32;

/// The outcome of `check`, which may run twice.
pub(super) fn with_room_for_reductions(
    context: &Context<'_>,
    check: fn(&Context<'_>) -> Result<CheckOutcome, CheckConclusion>,
) -> Result<CheckOutcome, CheckConclusion> {
    let mut first = check(context)?;
    if !is_crowded(&first, context.check.limits.memory_bytes.unwrap_or(u64::MAX)) {
        return Ok(first);
    }
    let spent = context.started.elapsed();
    let started = std::time::Instant::now();
    let mut request = context.check.clone();
    request.limits.time = request.limits.time.map(|time| time.saturating_sub(spent));
    let policy = Policy { reduces_first: true, ..context.policy };
    let mut second = check(&Context {
        check: &request,
        policy,
        checkpoints: None,
        hardware: Hardware::default(),
        started,
        ..*context
    })?;
    first.decisions.add_time(started.elapsed());
    second.decisions.add_time(spent);
    Ok(if second.is_decided() || second.violated().next().is_some() { second } else { first })
}

fn is_crowded(outcome: &CheckOutcome, limit_bytes: u64) -> bool {
    let attempts = outcome.decisions.attempts();
    let takes_all = |method: Method| {
        !attempts.iter().any(|it| matches!(it, Attempt::OutOfScope { search, .. } if *search == method))
    };
    outcome.violated().next().is_none()
        && (0..outcome.properties.len()).any(|ix| outcome.verdict(ix) == Verdict::Undecided(StopReason::Memory))
        && outcome.decisions.first().effort.table_bytes > limit_bytes / TABLES_DIVISOR
        && attempts
            .iter()
            .any(|it| matches!(it, Attempt::Unfinished { search, lacks_memory: true, .. } if takes_all(*search)))
}
