//! Names the steps that assumptions block, for a run that is stuck.

use quorate_system::system::{BlockedStep, Successors, Value, Word};
use quorate_system::traversal::{Order, Traversal};

use super::explain::{action_of_step, label_of_step};
use super::steps::{Step, Steps, read_moves};

/// A trap can be large, and the nearest blocked steps explain it best.
const STATES_MAX: usize = 10_000;

/// The steps other than faults that assumptions block, in the first of `states` that has any. With `looks_ahead`, the
/// states that follow them count too.
pub(super) fn blocked(steps: &Steps, states: &[Box<[Word]>], looks_ahead: bool) -> Vec<BlockedStep> {
    if !steps.judge().conditions().assume_any() {
        return Vec::new();
    }
    let mut successors = Successors::default();
    let mut visits = 0..STATES_MAX;
    let ended = Traversal::new(states.iter().cloned(), Order::BreadthFirst).search(
        |_| visits.next().is_some(),
        |state, graph| {
            let found = blocked_in(steps, state);
            if !found.is_empty() {
                return Some(found);
            }
            steps.successors(state, &mut successors);
            for (index, step) in successors.ways_on().filter(|_| looks_ahead) {
                graph.add(index, step.after(state));
            }
            None
        },
    );
    ended.found().unwrap_or_default()
}

fn blocked_in(steps: &Steps, state: &[Word]) -> Vec<BlockedStep> {
    let of_node = |node| read_moves(steps.moves(node, state[node])).map(move |step| Step::OfNode(node, step));
    let all = (0..steps.rules().node_count()).flat_map(of_node).chain(steps.global_steps(state).map(Step::Global));
    all.filter_map(|step| if_blocked(steps, state, step)).collect()
}

/// Describes a step that is no fault, if only an assumption disables it.
fn if_blocked(steps: &Steps, state: &[Word], step: Step<'_>) -> Option<BlockedStep> {
    let mut ignoring = Successors::ignoring_assumptions();
    apply(steps, step, state, &mut ignoring);
    let mut next = state.to_vec();
    ignoring.ways_on().next()?.1.apply(&mut next);

    // The assumption about resends is the only one that disables a step without being a claim about the next state.
    let assumption = steps.judge().broken_assumption(&next).or_else(|| {
        let is_enabled = apply(steps, step, state, &mut Successors::default());
        steps.graphs().behaviour().outline().retry_bound.filter(|_| !is_enabled)
    })?;

    let mut action = action_of_step(steps, state, step);
    if let Some((value, label)) = action.value_mut().zip(label_of_step(steps, state, step)) {
        *value = Value::Name(label);
    }
    Some(BlockedStep { step: action.to_string(), assumption })
}

/// Adds the successor of a step to `out`. Returns whether there is one.
fn apply(steps: &Steps, step: Step<'_>, state: &[Word], out: &mut Successors) -> bool {
    match step {
        Step::OfNode(node, step) => steps.apply(node, &step, state, out),
        Step::Global(step) => steps.apply_global(step, state, out),
    }
}
