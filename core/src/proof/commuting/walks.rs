//! Random runs without reductions. They learn most of the graphs, and find most witnesses.

use super::network::Label;
use super::round::{Model, Open};
use crate::simulate::WalkRng;
use crate::system::PropertySet;

const STEPS_MAX: usize = 100;
/// A walk may take a fault at each step, or at one in up to 2 to the power of this.
const CALM_MAX: usize = 4;

/// Takes a walk up to its first findings. Returns them, and its moves.
pub(super) fn walk(model: &mut Model<'_>, number: u64, open: Open) -> (PropertySet, Vec<Label>) {
    let (mut rng, mut state, mut labels) = (WalkRng::of(0, number), model.network.initial(), Vec::new());
    let (calm, mut found) = (1 << rng.below(CALM_MAX + 1), model.findings(&state, open.in_states));
    while found.is_empty() && labels.len() < STEPS_MAX {
        let (network, may_fail) = (&mut model.network, rng.below(calm) == 0);
        let rows: Vec<_> = (0..network.graphs.node_count()).map(|node| network.row(&state, node)).collect();
        let moves = rows.iter().flat_map(|row| &row.moves).filter(|step| model.allows(&state, step));
        let (mut moves, faults): (Vec<_>, Vec<_>) = moves.partition(|step| !step.is_fault());
        if may_fail {
            moves.extend(faults);
        }
        if moves.is_empty() {
            break;
        }
        let taken = moves[rng.below(moves.len())];
        model.network.graphs.add_work(8);
        let next = model.network.apply(&state, taken);
        found = model.step_findings([&state, &next], taken, open.in_steps).union(model.findings(&next, open.in_states));
        labels.push(taken.label());
        state = next;
    }
    (found, labels)
}
