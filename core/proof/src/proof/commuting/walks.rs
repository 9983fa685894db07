//! What does one random run, without any reduction, find?
//!
//! Walks come before the rounds. Each step that a walk sees enabled becomes known to the graphs of the nodes, so the
//! first round already gets mostly right answers. Walks also find most witnesses. No proof depends on them.
//!
//! A *move* is an event at one node, and a *fault* is a crash, a loss or a further copy of a message. For example, a
//! walk draws the fault period 4. In one of four states, on average, it then chooses among all allowed moves. In the
//! others it chooses among those that are no faults. If all walks could always take faults, they would spend their
//! budgets early, and would rarely learn what a late fault does.

use quorate_search::simulate::WalkRng;
use quorate_system::system::PropertySet;

use super::knowledge::{Knowledge, SafetyProperties};
use super::moves::{Label, NodeMove};

/// The most moves of one walk.
const MOVES_MAX: usize = 100;
/// The fault period of a walk is a power of two, with an exponent from 0 up to this.
const FAULT_PERIOD_EXPONENT_MAX: usize = 4;

/// A random run from the initial state.
pub(super) struct RandomWalk {
    pub(super) labels: Vec<Label>,
    /// The properties with a finding in the last move or the last state. No earlier one has any.
    pub(super) found: PropertySet,
}

/// Takes the walk with this number, which is also its seed.
///
/// It ends at the first finding of the `properties`, after [`MOVES_MAX`] moves, or when it has no move to choose from.
pub(super) fn walk(knowledge: &mut Knowledge<'_>, number: u64, properties: SafetyProperties) -> RandomWalk {
    let mut rng = WalkRng::of(0, number);
    let fault_period = 1 << rng.below(FAULT_PERIOD_EXPONENT_MAX + 1);

    let mut state = knowledge.network.initial();
    let mut labels = Vec::new();
    let mut found = knowledge.state_findings(&state, properties.in_states);

    while found.is_empty() && labels.len() < MOVES_MAX {
        let may_take_fault = rng.below(fault_period) == 0;

        let node_count = knowledge.network.graphs.node_count();
        let mut rows = Vec::with_capacity(node_count);
        for node in 0..node_count {
            rows.push(knowledge.network.row(&state, node));
        }

        let mut moves: Vec<&NodeMove> = Vec::new();
        let mut faults = Vec::new();
        for node_move in rows.iter().flat_map(|row| &row.moves) {
            if knowledge.allows(&state, node_move) {
                let list = if node_move.is_fault() { &mut faults } else { &mut moves };
                list.push(node_move);
            }
        }
        if may_take_fault {
            moves.extend(faults);
        }
        if moves.is_empty() {
            break;
        }

        let taken = moves[rng.below(moves.len())];
        knowledge.network.graphs.add_work(8);
        let next = knowledge.network.apply(&state, taken);

        let in_step = knowledge.step_findings([&state, &next], taken, properties.in_steps);
        found = in_step.union(knowledge.state_findings(&next, properties.in_states));
        labels.push(taken.label());
        state = next;
    }
    RandomWalk { labels, found }
}
