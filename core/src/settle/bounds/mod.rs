//! Which bounds of the model do real runs reach, and which properties does that leave undecided?
//!
//! Suppose that a client retries every second, and that the model's time ends after ten. A run in which all ten tries
//! fail is cut there. It is no counterexample to "the client succeeds", because the eleventh try might. But the search
//! has not shown that either, so the property is undecided. Had every run succeeded before the bound, it would hold.
//!
//! An invariant has no goal to wait for. It holds up to the bound, and the report names that bound. That needs
//! the user's consent, so a *default* bound, which quorate has chosen, is raised. If runs still reach it, invariants are
//! undecided too.
//!
//! A handler *raises* a bound when a search calls it. A property is *proved* if it holds or is unreachable so far.

mod late;
mod unbounded;

use std::collections::BTreeSet;

use quorate_system::system::caveats::{Caveat, Certainty};
use quorate_system::system::{ModelForm, PropertyKind, PropertySet};

use super::assumptions::proved_without_assumptions;
use super::inquiry::{Inquiry, bound};

/// After a proof by a reduction, the search for an open goal may still visit this many states.
const GOAL_STATES_MIN: u64 = 2_000_000;
/// The search for the runs that reach a bound ends at this many states.
const REACH_STATES_MAX: usize = 500_000;

/// Records each bound that a run reaches. It leaves the proved properties undecided whose goal is open at a bound, or
/// that rest on a default bound.
pub(super) fn judge(inquiry: &mut Inquiry<'_>) {
    // A counterexample is real whatever else the search has left out.
    let proved = inquiry.proved();
    if proved.is_empty() {
        return;
    }

    let mut bounds = reached_bounds(inquiry);
    if bounds.is_empty() {
        return;
    }

    let mut proved = proved.without(unbounded::prove(inquiry, proved));
    if bounds.iter().any(Caveat::is_default_bound) && !inquiry.searcher.question.accepts_cuts {
        late::raise(inquiry, proved);
        proved = proved.intersection(inquiry.proved());
        bounds = if proved.is_empty() { Vec::new() } else { reached_bounds(inquiry) };
    }
    if proved.is_empty() || bounds.is_empty() {
        return;
    }

    let mut undecided = cut_before_goal(inquiry, proved);
    if inquiry.system.internals().log.shortcuts().has_stopped_time {
        undecided = with_stopped_time(inquiry, proved, undecided);
    }
    if bounds.iter().any(Caveat::is_default_bound) {
        // Only a goal that each run reaches before the bound is safe from what follows.
        let cards = inquiry.system.properties();
        let all = proved.union(inquiry.proved_without_assumptions);
        let reached = all.filter(|ix| cards[ix].kind == PropertyKind::Eventually).without(undecided);
        inquiry.decisions.cuts_mut().exempt(reached);
        undecided = all.without(reached);
    }

    for bound in bounds {
        inquiry.cut(bound, undecided);
    }
}

/// Returns the `properties` for which a run may reach a bound while it still waits for their goal. It looks in the
/// searched environment with the most runs, and without reductions, because these may skip that run.
fn cut_before_goal(inquiry: &Inquiry<'_>, properties: PropertySet) -> PropertySet {
    // A state is visited with and without a request that waits.
    let states_max = GOAL_STATES_MIN.max(2 * inquiry.searched_state_count) as usize;
    let unreduced = inquiry.searcher.build(&inquiry.searched_environment);
    let system = unreduced.as_deref().unwrap_or(inquiry.system);

    properties.filter(|ix| inquiry.searcher.is_cut(system, ix, states_max))
}

/// Returns the undecided properties, given that an assumption has forbidden the next tick of the clock. It records
/// those that it proves without the assumptions.
///
/// Such a run is cut only when no other step is left. By then a step that could have waited may have reached the goal,
/// so all fair liveness is in doubt. A proof without the assumption needs no such run, and removes the doubt.
fn with_stopped_time(inquiry: &mut Inquiry<'_>, proved: PropertySet, undecided: PropertySet) -> PropertySet {
    let fair_liveness = proved.filter(|ix| inquiry.system.properties()[ix].kind.assumes_fairness());
    let doubted = undecided.union(fair_liveness);

    let proved_again = proved_without_assumptions(inquiry.searcher, inquiry.decisions, doubted).unwrap_or_default();
    let cleared = proved_again.intersection(doubted);
    inquiry.proved_without_assumptions = inquiry.proved_without_assumptions.union(cleared);

    doubted.without(cleared)
}

/// The bounds of the handlers, of the clock and of the system itself that a run has reached.
fn reached_bounds(inquiry: &Inquiry<'_>) -> Vec<Caveat> {
    let mut bounds = bounds_of_handlers(inquiry);
    bounds.extend(inquiry.system.internals().log.shortcuts().stopped_time());
    if is_cut_by_boundary(inquiry) {
        bounds.push(bound("a step leaves the boundary of the model"));
    }
    bounds
}

/// Whether the search has ruled out a step because it leaves the *boundary*, the states to which a model restricts
/// itself. That is no cut if the question takes the boundary to define the runs.
fn is_cut_by_boundary(inquiry: &Inquiry<'_>) -> bool {
    // Only a cluster has declarations. Unless it wraps plain actors, it rules steps out by assumptions and named
    // bounds.
    let has_actors = inquiry
        .system
        .instantiated()
        .is_some_and(|it| matches!(it.form(), ModelForm::Actors | ModelForm::DeclaredActors));
    let has_boundary = inquiry.system.report_internals().declarations.is_none() || has_actors;
    let may_cut = has_boundary && !inquiry.searcher.question.accepts_boundary;

    may_cut && inquiry.decisions.statistics().ruled_out.iter().any(|count| *count > 0)
}

/// The bounds that handlers have raised, sorted and each once, without those that no real run reaches.
///
/// A search also calls handlers in states that no run has, so each bound is sought in a real run. One that can be
/// neither confirmed nor refuted counts. All count if the system offers no such search.
fn bounds_of_handlers(inquiry: &Inquiry<'_>) -> Vec<Caveat> {
    let raised = Vec::from_iter(BTreeSet::from_iter(inquiry.raised_bounds.iter().cloned()));
    if raised.is_empty() {
        return raised;
    }

    let unreduced = inquiry.searcher.build(&inquiry.searched_environment);
    let Some(declarations) = unreduced.as_deref().and_then(|system| system.report_internals().declarations) else {
        return raised.into_iter().map(|bound| bound.with_certainty(Certainty::Certain)).collect();
    };

    let reaches = declarations.reach(&raised, &[], &inquiry.searcher.within(REACH_STATES_MAX));
    raised.into_iter().zip(reaches).filter_map(|(bound, reach)| bound.after_reach(&reach)).collect()
}
