//! Verifies after a search that the declarations behind the reductions are true.
//!
//! They are checked on all values that occurred in the search, and that is all that their proofs by induction need. If
//! something is not true, the search decides nothing.

use quorate_system::system::Unsound;

use super::ShouldContinue;
use super::stale::not_stale;
use super::symmetry::not_symmetric;
use crate::cluster::judge::Judge;
use crate::cluster::nodes::{Logged, entries};

/// Returns `false` if `should_continue` cancelled the check.
///
/// # Errors
/// Describes a declaration that does not hold.
pub(crate) fn confirm_reductions(judge: &Judge, should_continue: ShouldContinue<'_>) -> Result<bool, Unsound> {
    let graphs = judge.graphs();
    let rules = judge.rules();
    if !rules.drops_stale() && rules.group().is_none() {
        return Ok(true);
    }
    let numbers = graphs.journal().numbers();
    let log: Vec<Logged<'_>> = entries(&numbers).collect();
    let wrong = rules.group().and_then(|group| not_symmetric(judge, group, &log, should_continue));
    let wrong = wrong
        .or_else(|| (rules.drops_stale() && should_continue()).then(|| not_stale(graphs, &log, should_continue))?);
    wrong.map_or_else(|| Ok(should_continue()), |report| Err(Unsound::Reduction { report }))
}
