//! The bounds of the model that real runs reach, and the goals that are open there.

use std::time::Instant;

use super::assumptions::proved_without;
use super::inquiry::{Inquiry, bound};
use crate::memory::Meter;
use crate::run::confirm::caveats::confirmed;
use crate::system::{CaveatKind, is_cut_before_goal};

/// After a proof by a reduction, the search for an open goal may still visit this many states.
const STATES_MIN: u64 = 2_000_000;
/// It looks at the time and the memory once in this many.
const POLLED_STATES: usize = 256;

pub(super) fn judge(inquiry: &mut Inquiry<'_>) {
    let context = inquiry.context;
    let cleared = inquiry.cleared();
    // A counterexample is real whatever else the search has left out.
    if cleared.is_empty() {
        return;
    }
    let memory = Meter::since(context.resident, context.check.limits.memory_bytes);
    let is_in_time = || context.deadline().is_none_or(|deadline| Instant::now() < deadline);
    let should_continue = || is_in_time() && !memory.is_exhausted() && !context.progress.interrupted();
    let (instance, state_count) = &inquiry.widest;

    let raised = inquiry.raised.iter().filter(|caveat| caveat.kind() == CaveatKind::BoundReached).cloned();
    let mut bounds = confirmed(raised.collect(), context.entry, instance, &should_continue);
    bounds.extend(inquiry.system.shortcuts().stopped_time());
    // Only a cluster has assumptions, and it names its bounds.
    if inquiry.system.declarations().is_none() && inquiry.decisions.statistics().ruled_out.iter().any(|it| *it > 0) {
        bounds.push(bound("a step leaves the boundary of the model"));
    }
    if bounds.is_empty() {
        return;
    }

    // A state is visited with and without a request that waits.
    let states_max = STATES_MIN.max(2 * state_count) as usize;
    let may_continue =
        |count: usize| count <= states_max && (!count.is_multiple_of(POLLED_STATES) || should_continue());
    let mut open = match context.entry.build(instance) {
        Ok(unreduced) => cleared.filter(|ix| is_cut_before_goal(&*unreduced, ix, &may_continue)),
        Err(_) => cleared,
    };
    if inquiry.system.shortcuts().has_stopped_time {
        // That cut comes only when no step is left. A step that could have waited may have reached the goal by then.
        open = open.union(cleared.filter(|ix| inquiry.system.properties()[ix].kind.assumes_fairness()));
        let proved = proved_without(context, inquiry.system, inquiry.decisions, &inquiry.settings, open);
        inquiry.lifted = inquiry.lifted.union(open.intersection(proved.unwrap_or_default()));
    }
    let open = open.without(inquiry.lifted);
    bounds.into_iter().for_each(|bound| inquiry.cut(bound, open));
}
