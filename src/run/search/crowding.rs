//! Would a reduction have finished with the memory that the full search has kept?
//!
//! Suppose that a check has 1 GB. The full search runs out of memory, and frees its states for the reductions. But its
//! *tables* of interned values must stay for its findings, and they take 400 MB. A reduction that needs 800 MB then
//! runs out of memory too: it is *crowded out*. So the check starts again, and the reductions go first.

use quorate_core::engine::{Attempt, Method, StopReason};

use crate::run::result::CheckOutcome;

/// Smaller tables than this fraction of the memory crowd nothing out.
const TABLES_DIVISOR: u64 = 32;

/// Whether a second run may gain a verdict: a property is undecided for lack of memory, the tables of the first search
/// are large, and a reduction could use their room. A check with a violation has its answer already.
pub(super) fn is_crowded(outcome: &CheckOutcome, limit_bytes: u64) -> bool {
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
