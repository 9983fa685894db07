//! The canonical order of concurrent steps, so that equal bugs look equal.
//!
//! Two steps are independent if different nodes take them and neither depends on the other through messages, even
//! transitively (Mazurkiewicz 1977). Orders that only swap independent steps are equivalent. The canonical one is the
//! lexicographically smallest by [`Action`]: the lexicographic normal form (Anisimov, Knuth 1979).
//!
//! Independent steps can still interact through the observer's history or a budget. So the new order is replayed, and
//! kept only if it gives the same finding. The first fallback keeps steps that change the history in order. The second
//! keeps the original order.
//!
//! A trace from the breadth-first search is already canonical: it is the smallest of the shortest paths.

use std::collections::BTreeSet;

use quorate_cluster::cluster::Instance;
use quorate_cluster::model::{Breadth, InFlightAtCrash, NetworkKind};
use quorate_search::engine::Path;
use quorate_system::system::{Action, Explain, StepKind};
use rustc_hash::FxHashMap;

use super::cache::{State, TransitionCache, shows, shows_at_the_end, shows_in_step};
use crate::trace::causes::causes;
use crate::trace::{Part, Trace};

/// Reorders the steps canonically. Liveness counterexamples, including lassos, are returned unchanged.
///
/// # Panics
/// If `path` is not a path of `system`, or the property finds nothing at its end.
pub fn canonical(system: &dyn Explain, path: &Path, instance: &Instance, property_ix: usize) -> Path {
    if !shows_at_the_end(system, path, property_ix) {
        return path.clone();
    }
    let trace = Trace::of(system, path, instance, property_ix);
    let mut cache = TransitionCache::new(system, property_ix);
    let schedule = cache.numbers(path);
    let actions: Vec<Action> = schedule.iter().map(|number| cache.action(*number).clone()).collect();
    for history_in_order in [false, true] {
        let order = least_order(&actions, &dependences(&trace, history_in_order));
        let reordered: Vec<u32> = order.iter().map(|ix| schedule[*ix]).collect();
        let found = cache.path(&path.states[0], &reordered);
        if let Some(found) = found.filter(|found| ends_there_first(system, found, property_ix)) {
            return found;
        }
    }
    path.clone()
}

/// Whether the property finds something in the last state and in none before.
fn ends_there_first(system: &dyn Explain, path: &Path, property_ix: usize) -> bool {
    let in_state = path.states.iter().position(|state| shows(system, state, property_ix));
    let shows_step = |pair: &[State]| shows_in_step(system, &pair[0], &pair[1], property_ix);
    let in_step = path.states.windows(2).position(shows_step).map(|step| step + 1);
    in_state.into_iter().chain(in_step).min() == Some(path.states.len() - 1)
}

/// Steps that keep their order among themselves.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Chain<'a> {
    Node(&'a str),
    /// The limit on simultaneous crashes orders all crashes and restarts.
    Crashes,
    History,
}

/// For each step, earlier ones that must stay before it. Those that follow by transitivity may be left out.
fn dependences(trace: &Trace, history_in_order: bool) -> Vec<Vec<usize>> {
    let environment = &trace.instance.environment;
    let is_fifo = environment.network == NetworkKind::Fifo;
    let loses_at_crash =
        environment.crashes.in_flight == InFlightAtCrash::Lost || environment.interpretation.breadth == Breadth::All;

    let mut before = causes(trace);
    let mut ends: FxHashMap<Chain<'_>, usize> = FxHashMap::default();
    let mut last_barrier = None;
    for (ix, (step, depends_on)) in trace.steps.iter().zip(&mut before).enumerate() {
        // Global actions affect every delivery, and so does a crash that drops messages. No step moves past them.
        let is_crash = is_crash_or_restart(&step.action);
        depends_on.extend(last_barrier);
        if is_global(&step.action) || is_crash && loses_at_crash {
            depends_on.extend(last_barrier.map_or(0, |last| last + 1)..ix);
            last_barrier = Some(ix);
        }

        let is_recorded = history_in_order && step.changes.iter().any(|change| change.part == Part::History);
        let chains = [
            place(&step.action, is_fifo).map(Chain::Node),
            is_crash.then_some(Chain::Crashes),
            is_recorded.then_some(Chain::History),
        ];
        for chain in chains.into_iter().flatten() {
            depends_on.extend(ends.insert(chain, ix));
        }
    }
    before
}

/// The node at which a step happens. A drop has none, except on a FIFO network, where it unblocks later messages.
fn place(action: &Action, is_fifo: bool) -> Option<&str> {
    let stood_before_others = is_fifo && action.kind() == StepKind::Drop;
    action.place().or_else(|| action.message().filter(|_| stood_before_others).map(|(_, to, _)| to))
}

fn is_crash_or_restart(action: &Action) -> bool {
    match action {
        Action::Crash { .. }
        | Action::LoseSave { .. }
        | Action::LoseSaves { .. }
        | Action::TearSave { .. }
        | Action::CrashWithin { .. }
        | Action::Restart { .. } => true,
        Action::Deliver { .. }
        | Action::Drop { .. }
        | Action::Duplicate { .. }
        | Action::Corrupt { .. }
        | Action::Timeout { .. }
        | Action::Choose { .. }
        | Action::FailSave { .. }
        | Action::Pause { .. }
        | Action::Resume { .. }
        | Action::Partition { .. }
        | Action::Heal
        | Action::Tick
        | Action::Drift { .. } => false,
    }
}

/// Whether the action affects all nodes.
fn is_global(action: &Action) -> bool {
    matches!(action, Action::Partition { .. } | Action::Heal | Action::Tick)
}

/// The step indices in the lexicographically smallest order that respects the dependencies.
fn least_order(actions: &[Action], before: &[Vec<usize>]) -> Vec<usize> {
    let mut waiting_counts = Vec::from_iter(before.iter().map(Vec::len));
    let mut after = vec![Vec::new(); actions.len()];
    for (later, earlier) in before.iter().enumerate() {
        earlier.iter().for_each(|earlier| after[*earlier].push(later));
    }

    let first = (0..actions.len()).filter(|ix| waiting_counts[*ix] == 0);
    let mut ready = BTreeSet::from_iter(first.map(|ix| (&actions[ix], ix)));
    let mut order = Vec::with_capacity(actions.len());
    while let Some((_, least)) = ready.pop_first() {
        order.push(least);
        for &later in &after[least] {
            waiting_counts[later] -= 1;
            if waiting_counts[later] == 0 {
                ready.insert((&actions[later], later));
            }
        }
    }
    order
}
