//! The bounds of the model that real runs reach, and the goals that are open there.
//!
//! Suppose that a client retries every second, and that the model's time ends after ten. A run in which all ten tries
//! fail is cut there. It is no counterexample to "the client succeeds", because the eleventh try might. But the search
//! has not shown that either, so the property is undecided. Had every run succeeded before the bound, it would hold.
//!
//! An invariant has no goal to wait for. It holds up to the bound, and the report names that bound.

use std::collections::BTreeSet;

use super::assumptions::proved_without;
use super::inquiry::{Inquiry, bound};
use crate::cluster::actors_of;
use crate::system::{Caveat, CaveatKind, Explain, Reach};

/// After a proof by a reduction, the search for an open goal may still visit this many states.
const GOAL_STATES_MIN: u64 = 2_000_000;
/// The search for the runs that reach a bound ends at this many states.
const REACH_STATES_MAX: usize = 500_000;

pub(super) fn judge(inquiry: &mut Inquiry<'_>) {
    // A counterexample is real whatever else the search has left out.
    let holding = inquiry.cleared();
    if holding.is_empty() {
        return;
    }
    let bounds = reached_bounds(inquiry);
    if bounds.is_empty() {
        return;
    }
    let searcher = inquiry.searcher;
    let (environment, state_count) = &inquiry.widest;
    // A state is visited with and without a request that waits.
    let states_max = GOAL_STATES_MIN.max(2 * state_count) as usize;
    let unreduced = searcher.build(environment);
    let system = unreduced.as_deref().unwrap_or(inquiry.system);
    let mut undecided = holding.filter(|ix| searcher.is_cut(system, ix, states_max));

    if inquiry.system.shortcuts().has_stopped_time {
        // That cut comes only when no step is left. A step that could have waited may have reached the goal by then.
        undecided = undecided.union(holding.filter(|ix| system.properties()[ix].kind.assumes_fairness()));
        // An assumption has stopped time, so a proof without it needs no such run.
        let proved = proved_without(searcher, inquiry.decisions, undecided).unwrap_or_default().intersection(undecided);
        inquiry.settlement.lifted = inquiry.settlement.lifted.union(proved);
        undecided = undecided.without(proved);
    }
    bounds.into_iter().for_each(|bound| inquiry.cut(bound, undecided));
}

fn reached_bounds(inquiry: &Inquiry<'_>) -> Vec<Caveat> {
    let mut bounds = raised_in_runs(inquiry);
    bounds.extend(inquiry.system.shortcuts().stopped_time());
    // Any other cluster has assumptions, and it names its bounds.
    let has_boundary = inquiry.system.declarations().is_none() || actors_of(inquiry.system).is_some();
    let may_cut = has_boundary && !inquiry.searcher.question.accepts_boundary;
    if may_cut && inquiry.decisions.statistics().ruled_out.iter().any(|it| *it > 0) {
        bounds.push(bound("a step leaves the boundary of the model"));
    }
    bounds
}

/// The bounds that handlers have reached, without those that only an impossible call reaches.
fn raised_in_runs(inquiry: &Inquiry<'_>) -> Vec<Caveat> {
    let raised = inquiry.raised.iter().filter(|caveat| caveat.kind() == CaveatKind::BoundReached).cloned();
    let raised = Vec::from_iter(BTreeSet::from_iter(raised));
    let unreduced = (!raised.is_empty()).then(|| inquiry.searcher.build(&inquiry.widest.0)).flatten();
    let Some(declarations) = unreduced.as_deref().and_then(Explain::declarations) else { return raised };
    let reaches = declarations.reach(&raised, &inquiry.searcher.within(REACH_STATES_MAX));
    let confirm = |(bound, reach): (Caveat, Reach)| match reach {
        Reach::Run(..) => Some(bound),
        Reach::Unknown => Some(bound.unconfirmed()),
        Reach::Never => None,
    };
    raised.into_iter().zip(reaches).filter_map(confirm).collect()
}
