//! What a model declares about the end of a run.

use quorate_search::endless::{blocked_at_end, breakdown};
use quorate_search::engine::Path;
use quorate_system::refusal::Breakdown;
use quorate_system::running::quietly;
use quorate_system::system::{
    Action, BlockedStep, Explain, Grounds, InFlight, PropertyKind, ShownTask, Successors, Word,
};
use quorate_system::traversal::{Order, Traversal};

use super::restarts::{RestartedTimer, restarted_timers};
use super::waits::{steps_among, steps_from, waits};
use crate::trace::analysis::sequel::Sequel;
use crate::trace::{Ending, Trace, Written};

/// A task that stays at its line in so many states after a deadlock is shown as waiting.
const IDLE_STATES_MAX: usize = 256;

/// It is true of every deadlock.
pub(super) const NOTHING_IS_FORCED: &str = "no step has to happen";

#[derive(Default)]
pub(super) struct End {
    /// The failure of the model's code in which the run ends.
    pub(super) breakdown: Option<Breakdown>,
    pub(super) has_failed_node: bool,
    /// In a deadlock: what can still happen, in words.
    pub(super) after_deadlock: Option<&'static str>,
    pub(super) grounds: Option<Grounds>,
    /// The tasks that wait at one line forever, each with its node.
    pub(super) waits: Vec<(String, ShownTask)>,
    /// The indices of the nodes of which the property says that they wait.
    pub(super) waiting: Vec<usize>,
    pub(super) blocked: Vec<BlockedStep>,
    /// Where a run stops: the steps that the model offers, and that no fairness requires.
    pub(super) optional: Vec<Action>,
    /// There: the actions that only a limit on their number prevents, each with its node.
    pub(super) used_up: Vec<(String, String)>,
    /// The messages that stay in flight forever, because their receivers ignore them.
    pub(super) ignored: Vec<InFlight>,
    pub(super) restarted: Vec<RestartedTimer>,
    pub(super) sequel: Option<Sequel>,
    /// The evidence at the standstill. Where a trap begins, it may name a node that still finishes.
    pub(super) evidence: Option<String>,
}

impl End {
    /// `path` is that of the trace in `system`.
    pub(super) fn of(trace: &Trace, system: &dyn Explain, path: &Path) -> Self {
        let last = path.steps.len();
        let has_failed_node = system.report_internals().failures.has_failed_node(&path.states[last]);
        let Some(property_ix) = system.properties().iter().position(|card| card.name == trace.property) else {
            return Self { has_failed_node, ..Self::default() };
        };
        let breakdown = quietly(|| breakdown(system, path, property_ix));
        let first = if let Some(Ending::Loop { from, .. }) = trace.ending { from.min(last) } else { last };
        let is_trap = trace.ending == Some(Ending::Trap);
        let sequel = (is_trap && breakdown.is_none()).then(|| Sequel::of(system, path)).flatten();
        let shown = sequel.as_ref().map_or(path, |sequel| &sequel.path);
        // The goal of `eventually-always` may hold in a part of the loop.
        let grounds = (if is_trap { shown.steps.len() } else { first }..shown.states.len()).find_map(|at| {
            let before = at.checked_sub(1).map(|before| &*shown.states[before]);
            system.report_internals().declarations?.grounds(before, &shown.states[at], property_ix)
        });
        let is_endless = trace.ending.is_some() || trace.kind == PropertyKind::NoDeadlock;
        let standstill = match &sequel {
            Some(sequel) => Some(&sequel.standstill[..]),
            // Where a trap begins, tasks may still move on.
            None => (is_endless && !is_trap && breakdown.is_none()).then(|| &path.states[first..]),
        };
        let waits = match standstill {
            // Idle steps may still move a task.
            Some(states) if trace.kind == PropertyKind::NoDeadlock => {
                let states = with_idle_steps(system, states);
                waits(system, &states, &steps_among(system, &states))
            }
            Some(states) if sequel.is_some() => waits(system, states, &steps_among(system, states)),
            Some(states) => waits(system, states, &steps_from(system, path, first)),
            None => Vec::new(),
        };
        let waiting = standstill.map(|states| waiting(system, states, property_ix)).unwrap_or_default();
        let ignored = standstill.map(|states| ignored(system, states)).unwrap_or_default();
        let relies_on_fairness = matches!(trace.ending, Some(Ending::Loop { .. } | Ending::Stop { .. }));
        let restarted = if relies_on_fairness { restarted_timers(system, path, first) } else { Vec::new() };
        let blocked = if is_endless && breakdown.is_none() { blocked_at_end(system, path) } else { Vec::new() };
        let stands_still = trace.kind == PropertyKind::NoDeadlock || matches!(trace.ending, Some(Ending::Stop { .. }));
        let optional =
            if stands_still && breakdown.is_none() { optional(system, &path.states[last]) } else { Vec::new() };
        let used_up = standstill.map(|states| used_up(system, &states[0])).unwrap_or_default();
        let evidence =
            sequel.as_ref().and_then(|it| Some(system.evidence(it.path.states.last()?, property_ix)?.sentence));
        let after_deadlock =
            (trace.kind == PropertyKind::NoDeadlock).then(|| after_deadlock(system, &path.states[last]));
        Self {
            breakdown,
            has_failed_node,
            after_deadlock,
            grounds,
            waits,
            waiting,
            blocked,
            optional,
            used_up,
            ignored,
            restarted,
            sequel,
            evidence,
        }
    }
}

/// The states of a deadlock, and the nearest ones to which its idle steps lead.
fn with_idle_steps(system: &dyn Explain, deadlock: &[Box<[Word]>]) -> Vec<Box<[Word]>> {
    let mut states = Vec::new();
    let mut successors = Successors::default();
    _ = Traversal::new(deadlock.iter().cloned(), Order::BreadthFirst).search(
        |_| true,
        |state, graph| {
            states.push(state.clone());
            system.successors(state, &mut successors);
            for (index, step) in successors.ways_on().filter(|(_, step)| step.is_onward()) {
                graph.add(index, step.after(state));
            }
            (states.len() == IDLE_STATES_MAX).then_some(())
        },
    );
    states
}

fn optional(system: &dyn Explain, state: &[Word]) -> Vec<Action> {
    let mut successors = Successors::default();
    system.successors(state, &mut successors);
    let steps = successors.iter().enumerate().filter(|(_, step)| step.optional && !step.kind.is_fault());
    steps.map(|(index, _)| system.action(state, index).written()).collect()
}

fn used_up(system: &dyn Explain, state: &[Word]) -> Vec<(String, String)> {
    let mut all = Vec::new();
    for (ix, node) in system.snapshot(state).nodes.into_iter().enumerate() {
        let shown = system.report_internals().declarations.and_then(|it| it.node(state, ix)).unwrap_or_default();
        all.extend(shown.used_up.into_iter().map(|action| (node.name.clone(), action)));
    }
    all
}

fn after_deadlock(system: &dyn Explain, state: &[Word]) -> &'static str {
    let mut successors = Successors::default();
    system.successors(state, &mut successors);
    match successors.len() {
        0 => "no step is possible",
        count if (0..count).all(|ix| successors.kind(ix).is_fault()) => "only faults are possible",
        _ if successors.goes_on() => "no step makes progress",
        _ => NOTHING_IS_FORCED,
    }
}

/// The messages in flight that their receivers ignore in all of these states. A search takes no step for such a message,
/// but a reader must see that it arrives. During a partition or a pause it may not, so none is listed.
fn ignored(system: &dyn Explain, states: &[Box<[Word]>]) -> Vec<InFlight> {
    let Some(labeller) = system.report_internals().notes.labeller() else { return Vec::new() };
    let snapshot = system.snapshot(&states[0]);
    if !snapshot.cut.is_empty() || snapshot.nodes.iter().any(|node| node.paused) {
        return Vec::new();
    }

    let mut messages = snapshot.network;
    messages.retain(|one| {
        let InFlight { from, to, message } = one.clone();
        let delivery = Action::Deliver { from, to, message };
        states.iter().all(|state| labeller.is_ignored(&delivery, state))
    });
    messages.written()
}

/// The nodes that a property names as waiting in all of these states.
fn waiting(system: &dyn Explain, states: &[Box<[Word]>], property_ix: usize) -> Vec<usize> {
    let in_each =
        states.iter().map(|state| system.evidence(state, property_ix).map(|it| it.waiting).unwrap_or_default());
    in_each.reduce(|all, own| all.into_iter().filter(|node| own.contains(node)).collect()).unwrap_or_default()
}
