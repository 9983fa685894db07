//! Did a property that holds have anything to judge? If not, it is *vacuous*.
//!
//! For example, "each request leads to a reply" holds if no client ever sends a request: its trigger has never found
//! anything. The condition of a liveness or deadlock property *finds* something where the goal is missing, or work
//! remains.
//!
//! A complete search does no work for this. Its tables have every reachable history and node state, with any number of
//! threads
//! and processes and after a checkpoint, and liveness conditions are evaluated in every state by this process. The
//! tables also have values that only steps which were ruled out lead to. These can hide a vacuity, and never cause one.
//!
//! An invariant over nodes is vacuous only if the whole model takes no step. What it reads of a node is often just
//! whether the node has gone wrong, which is constant because the invariant holds.

use quorate_system::system::{PropertyKind, StepKind, Successors, Vacuity, Word};

use super::Judge;
use super::activity::Activity;
use super::conditions::CachedCondition;
use crate::behaviour::{Reads, View};
use crate::cluster::nodes::NodeState;
use crate::model::Survey;

/// A condition about linearizability shows that within so many histories.
const EARLY_HISTORIES: usize = 1 << 12;

/// Why a property that holds after a complete search had nothing to judge. `None` unless that is certain.
/// `first_steps` computes the successors of the initial state.
pub(crate) fn vacuity(judge: &Judge, property_ix: usize, first_steps: &dyn Fn() -> Successors) -> Option<Vacuity> {
    let conditions = &judge.conditions;
    if !conditions.is_of_protocol(property_ix) || conditions.cards[property_ix].kind.is_witness() {
        return None;
    }

    of_kind(judge, property_ix).or_else(|| stands_still(judge, first_steps).then_some(Vacuity::Standstill))
}

/// The vacuity that only this kind of property can have.
fn of_kind(judge: &Judge, property_ix: usize) -> Option<Vacuity> {
    let conditions = &judge.conditions;
    let condition = &conditions.cached[property_ix];
    let start = &judge.words.initial();

    match conditions.cards[property_ix].kind {
        PropertyKind::Sometimes => None,
        _ if conditions.inapplicable.contains(property_ix) => Some(Vacuity::Inapplicable),
        PropertyKind::Always if condition.info.reads != Reads::History => None,
        PropertyKind::Always => missing_answers(judge, condition)
            .or_else(|| is_constant(judge, condition, start).then_some(Vacuity::HistoryUnchanged)),
        PropertyKind::AlwaysStep if has_unread_step(judge, &conditions.cards[property_ix].name) => None,
        PropertyKind::AlwaysStep => is_constant(judge, condition, start).then_some(Vacuity::NoStep),
        PropertyKind::NoDeadlock => (is_constant(judge, condition, start) && !judge.finds_in(start, property_ix))
            .then_some(Vacuity::NothingPending),

        // The goal holds nowhere, so the property can hold only because no fair run stays within the bounds.
        PropertyKind::Eventually | PropertyKind::EventuallyAlways if condition.has_always_found() => {
            Some(Vacuity::AllRunsCut)
        }
        PropertyKind::Eventually => (!judge.finds_in(start, property_ix)).then_some(Vacuity::GoalAtStart),
        // The states in which an ignored message is gone were not evaluated here.
        _ if judge.reads_world(property_ix) && !judge.rules().environment().consumes_no_ops() => None,
        PropertyKind::LeadsTo | PropertyKind::EventuallyAlways | PropertyKind::AlwaysPossible => {
            let trigger = conditions.triggers[property_ix].map(|ix| &conditions.cached[ix]);
            if condition.has_never_found() {
                return Some(Vacuity::NothingPending);
            }
            trigger.is_some_and(CachedCondition::has_never_found).then_some(Vacuity::NeverTriggered)
        }
    }
}

/// Whether the model takes no step, or only faults after which no node does anything new.
fn stands_still(judge: &Judge, first_steps: &dyn Fn() -> Successors) -> bool {
    let activity = Activity(judge.graphs());
    let nodes = || 0..judge.rules().node_count();

    // The tables come first, because computing a step may add to them.
    if !nodes().all(|node| activity.has_one_running_state(node)) || !has_constant_history(judge, &judge.words.initial())
    {
        return false;
    }

    // A node that restarts from a disk runs code that its first start has not run.
    let may_recover = nodes().any(|node| judge.rules().targets().crashing[node] && activity.has_saved(node));

    // A message with a least delay arrives only after some ticks.
    let start = judge.words.initial();
    let is_quiet = nodes().all(|node| judge.words.inbox(node, start[node]).is_empty());
    !may_recover && first_steps().kinds().all(|kind| kind.is_fault() || kind == StepKind::Tick && is_quiet)
}

/// Whether what a condition reads is certainly the same in all states as in `start`. It compares each history, or the
/// reading of each state of each node, that the tables have.
fn is_constant(judge: &Judge, condition: &CachedCondition, start: &[Word]) -> bool {
    match condition.info.reads {
        Reads::History => has_constant_history(judge, start),
        Reads::Nodes => judge
            .readings(condition, start)
            .into_iter()
            .enumerate()
            .all(|(node, first)| states(judge, node).all(|state| judge.reading(condition, node, state) == first)),
        Reads::NodesAndHistory | Reads::World => false,
    }
}

fn has_constant_history(judge: &Judge, start: &[Word]) -> bool {
    judge.graphs().histories().all(|history| history == judge.words.history_of(start))
}

/// Whether a node has changed whose every change tests this property.
fn has_unread_step(judge: &Judge, property: &str) -> bool {
    let graphs = judge.graphs();
    (0..judge.rules().node_count()).filter(|node| graphs.behaviour().is_tested_by(property, *node)).any(|node| {
        let mut values = states(judge, node).map(|state| graphs.state(node, state).life);
        values.next().is_some_and(|first| values.any(|value| value != first))
    })
}

/// The states of a node. Its table also has the state before it starts, which a run can have only after a crash.
fn states(judge: &Judge, node: usize) -> impl Iterator<Item = u32> {
    (0..judge.graphs().state_count(node) as u32).filter(move |state| {
        judge.rules().targets().crashing[node] || *judge.graphs().state(node, *state) != NodeState::down(None)
    })
}

/// Why a condition that looks for a linearization lacks answers to judge, if it does. It may skip some histories, such
/// as those without calls.
fn missing_answers(judge: &Judge, condition: &CachedCondition) -> Option<Vacuity> {
    let survey = |history_count: usize| {
        let histories = judge.graphs().histories().take(history_count);
        Survey::of(|| histories.for_each(|history| _ = judge.finds_in_view(condition.ix, View::History(history))))
    };

    // Most conditions never look for one, and evaluating them all again can take longer than the search.
    survey(EARLY_HISTORIES).has_answer?;
    let all = survey(usize::MAX);
    if all.has_answer == Some(false) {
        return Some(Vacuity::NoCallReturns);
    }
    all.never_returning().map(|operation| Vacuity::NeverReturns(operation.to_owned()))
}
