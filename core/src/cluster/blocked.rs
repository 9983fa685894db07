//! Names the steps that assumptions block, for a run that is stuck.

use indexmap::IndexSet;

use super::explain::{action_of_step, label_of_step};
use super::steps::{Step, Steps, read_moves};
use crate::system::{BlockedStep, Successors, Value, Word};

/// A trap can be large, and the nearest blocked steps explain it best.
const STATES_MAX: usize = 10_000;

/// See [`Declarations::blocked`](crate::system::Declarations::blocked).
pub(super) fn blocked(steps: &Steps, states: &[Box<[Word]>], looks_ahead: bool) -> Vec<BlockedStep> {
    if !steps.judge().conditions().assume_any() {
        return Vec::new();
    }
    let mut ahead: IndexSet<Box<[Word]>> = states.iter().cloned().collect();
    let mut successors = Successors::default();
    for at in 0..STATES_MAX {
        let Some(state) = ahead.get_index(at).cloned() else { break };
        let found = blocked_in(steps, &state);
        if !found.is_empty() {
            return found;
        }
        steps.successors(&state, &mut successors);
        for (_, successor) in successors.ways_on().filter(|_| looks_ahead) {
            let mut next = state.clone();
            successor.apply(&mut next);
            ahead.insert(next);
        }
    }
    Vec::new()
}

fn blocked_in(steps: &Steps, state: &[Word]) -> Vec<BlockedStep> {
    let of_node = |node| read_moves(steps.moves(node, state[node])).map(move |step| Step::OfNode(node, step));
    let all = (0..steps.rules().node_count()).flat_map(of_node).chain(steps.global_steps(state).map(Step::Global));
    let describe = |step: Step<'_>| {
        let mut out = Successors::ignoring_assumptions();
        match step {
            Step::OfNode(node, step) => steps.apply(node, &step, state, &mut out),
            Step::Global(step) => steps.apply_global(step, state, &mut out),
        };
        let mut next = state.to_vec();
        out.ways_on().next()?.1.apply(&mut next);
        let assumption = steps.judge().broken_assumption(&next)?;
        let mut action = action_of_step(steps, state, step);
        if let Some((value, label)) = action.value_mut().zip(label_of_step(steps, state, step)) {
            *value = Value::Name(label);
        }
        Some(BlockedStep { step: action.to_string(), assumption })
    };
    all.filter_map(describe).collect()
}
