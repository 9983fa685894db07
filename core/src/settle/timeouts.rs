//! Has the budget of timeouts kept a timer from firing that would fire in any real system?
//!
//! A timer that waits for an answer fires for *free* if that answer cannot come. Otherwise it fires early, which is a
//! fault and needs budget. Suppose that the budget is 0, and that a client calls a server which never replies. The
//! timeout is free, and the client's fallback must be searched. The quick rule of the first search can miss that in two
//! ways:
//!
//! - It looks only 256 states ahead. If the server has more states than that, the rule *presumes an answer*. A further
//!   search then looks at all states ahead.
//! - The answer stays possible, but other nodes can put it off forever: a client spins on a lock that another keeps
//!   taking. The timer is then *starved*, and a further search also frees the timers on such loops. That concerns all
//!   properties, since an invariant may fail after the timeout.
//!
//! A search only says whether a timer may be starved. Mostly none is, so a plain traversal looks for one first.
//!
//! A proved property that is still in doubt after these searches becomes undecided.

use quorate_cluster::model::{Environment, LookAhead};
use quorate_search::engine::{Decisions, Method, StopReason, Verdict};
use quorate_system::components::Components;
use quorate_system::system::{Explain, Feature, PropertyKind, PropertySet, Successors};
use quorate_system::traversal::{Ended, Order, Traversal};

use super::further::Further;
use super::inquiry::{Inquiry, bound};
use super::quota::Quota;

const FAR: &str = "too many states follow a call to tell whether its answer can come (`--timeouts unlimited`)";
const STARVED: &str = "a deadline must fire, and the budget of timeouts is spent (`--timeouts unlimited`)";

/// Decides the properties again that a presumed answer or a starved timer puts in doubt, with more free timeouts.
pub(super) fn free(inquiry: &mut Inquiry<'_>) {
    let mut starved = with_starved_run(inquiry.decisions);
    let mut suspected = inquiry.proved().filter(|ix| may_starve(inquiry.decisions, ix));

    if inquiry.decisions.searches().iter().any(|search| search.has_presumed_answer) {
        let doubted = resting_on_presumed_answers(inquiry);
        if let Some(further) = decide_again(inquiry, LookAhead::Whole, doubted, None) {
            starved = starved.union(with_starved_run(&further.decisions));
            suspected = suspected.union(doubted.filter(|ix| may_starve(&further.decisions, ix)));
        }
    }

    free_on_loops(inquiry, starved.intersection(inquiry.proved()), suspected.intersection(inquiry.proved()));
}

/// Whether the search that decides a property may lack a timeout on a loop. A second search has only some of the states
/// of the first one.
fn may_starve(decisions: &Decisions, property_ix: usize) -> bool {
    let search = decisions.deciding(property_ix);
    search.may_starve || (search.method == Method::Full && decisions.first().may_starve)
}

/// Decides properties again with timers that also fire on loops. The `starved` ones have a run that misses its goal on
/// such a loop. For the `suspected` ones it is not yet known whether there is a loop.
fn free_on_loops(inquiry: &mut Inquiry<'_>, starved: PropertySet, suspected: PropertySet) {
    let quota = Quota::after(inquiry.system, inquiry.decisions.statistics());
    if starved.is_empty() && !suspected.is_empty() {
        if has_only_finite_runs(inquiry, quota) {
            return;
        }

        let system = inquiry.searcher.build(&with_every_free_timeout(inquiry.system, inquiry.searcher.environment()));
        match system.map_or(Ended::Limit, |system| inquiry.searcher.seek_starved_timer(&*system, quota)) {
            Ended::Found(()) => {}
            Ended::Exhausted => return,
            Ended::Limit => return inquiry.cut(bound(FAR), suspected),
        }
    }

    let doubted = starved.union(suspected);
    if let Some(further) = decide_again(inquiry, LookAhead::Loops, doubted, Some(quota)) {
        cut_starved_runs(inquiry, &further, doubted);
    }
}

/// Whether the first search has seen all states, and they have no cycle. That is much cheaper to find out than which
/// timers are starved. A network that keeps delivered messages can starve a timer without a cycle: a further copy could
/// end the wait, and never has to arrive.
fn has_only_finite_runs(inquiry: &Inquiry<'_>, quota: Quota) -> bool {
    let Inquiry { searcher, system, .. } = *inquiry;
    let is_whole = inquiry.decisions.has_seen_all() && !inquiry.decisions.first().has_presumed_answer;
    if !is_whole || searcher.question.start.is_some() || searcher.environment().keeps_delivered() {
        return false;
    }

    // Indexed by state, because the traversal visits the states in the order of their numbers.
    let mut targets: Vec<Vec<u32>> = Vec::new();
    let mut successors = Successors::default();
    let has_room = searcher.within(quota.states as usize);
    let ended = Traversal::new(system.initial(), Order::BreadthFirst).search(has_room, |state, traversal| {
        system.successors(state, &mut successors);
        let steps = successors.iter().enumerate();
        targets.push(steps.map(|(index, step)| traversal.add(index, step.after(state)).0 as u32).collect());
        None::<()>
    });

    let all = Vec::from_iter(0..targets.len() as u32);
    let targets_of = |state: u32| targets[state as usize].iter().copied();
    let is_cycle = |component: &[u32]| component.len() > 1 || targets_of(component[0]).any(|to| to == component[0]);
    ended == Ended::Exhausted && Components::new(all.len()).among(&all, targets_of, is_cycle).is_empty()
}

/// Leaves the `doubted` properties undecided that have a starved run although the `further` search frees the timers on
/// loops. Such a run needs endless faults, or has less than weak fairness.
pub(super) fn cut_starved_runs(inquiry: &mut Inquiry<'_>, further: &Further, doubted: PropertySet) {
    let open = with_starved_run(&further.decisions).intersection(doubted).intersection(inquiry.proved());
    if !open.is_empty() {
        inquiry.cut(bound(STARVED), open);
    }
}

/// An environment of `system` in which one search has all free timeouts.
pub(super) fn with_every_free_timeout(system: &dyn Explain, mut environment: Environment) -> Environment {
    if system.internals().views.features().contains(&Feature::AwaitedTimeouts) {
        environment.interpretation.look_ahead = LookAhead::Loops;
    }
    environment
}

/// The properties whose verdicts a further free timeout can change.
///
/// The timeout adds runs, so it can refute a proof. It can also be the way out of a deadlock or a trap, and so refute
/// such a violation. The properties that the search has left open when it stopped there then need a verdict too.
fn resting_on_presumed_answers(inquiry: &Inquiry<'_>) -> PropertySet {
    // The decoupled search frees a timeout whenever it is in doubt, so its proofs have those runs already.
    let proved = inquiry.proved().filter(|ix| inquiry.decisions.deciding(ix).method != Method::Decoupled);

    let cards = inquiry.system.properties();
    let violated = inquiry.with_verdict(|verdict| verdict == Verdict::Violated);
    let stuck = violated.filter(|ix| matches!(cards[ix].kind, PropertyKind::NoDeadlock | PropertyKind::AlwaysPossible));
    if stuck.is_empty() {
        return proved;
    }

    let left_open = inquiry.with_verdict(|verdict| verdict == Verdict::Undecided(StopReason::Stopped));
    proved.union(stuck).union(left_open)
}

/// Searches with another rule for free timeouts, and takes the verdicts of the `doubted` properties from there. If that
/// search is impossible, exceeds its `quota` or presumes an answer too, their proofs do not count and they become
/// undecided.
fn decide_again(
    inquiry: &mut Inquiry<'_>,
    look_ahead: LookAhead,
    doubted: PropertySet,
    quota: Option<Quota>,
) -> Option<Further> {
    if doubted.is_empty() {
        return None;
    }

    let mut environment = inquiry.searcher.environment();
    environment.interpretation.look_ahead = look_ahead;
    let further = inquiry.search(environment, doubted, quota);

    let limits = inquiry.searcher.question.settings.limits;
    let is_too_large = further.as_ref().zip(quota).is_some_and(|(it, quota)| it.has_exceeded_quota(&limits, quota));
    if let Some(further) = &further {
        inquiry.adopt(further, if is_too_large { PropertySet::EMPTY } else { doubted });
    }

    let open = doubted.intersection(inquiry.proved());
    let is_unsure = is_too_large || further.as_ref().is_none_or(|it| it.decisions.first().has_presumed_answer);
    if is_unsure && !open.is_empty() {
        inquiry.cut(bound(FAR), open);
    }
    further
}

/// The properties for which one of the searches has found a starved run.
fn with_starved_run(decisions: &Decisions) -> PropertySet {
    decisions.searches().iter().fold(PropertySet::EMPTY, |all, search| all.union(search.starved))
}
