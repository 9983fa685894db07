//! Have the tasks of a deadlock come to their standstill?
//!
//! A client reads a key, and then waits forever for another. Only its task moves, so the initial state is a deadlock
//! already. But a run of no steps does not show where the client waits. So the search reports a later deadlock: one in
//! which no task moves any more, or to which the run can return. Each deadlock leads to such a state.

use quorate_system::system::{Explain, Feature, PropertySet, Successors, Word};
use quorate_system::traversal::{Ended, Order, Traversal};

/// A deadlock with more states after it is reported as it is. They may have no end.
const STATES_MAX: usize = 1 << 12;

/// Whether a search reports this deadlock, and not one that follows it. A timed search reports the first, because its
/// clocks may run for long.
pub fn is_standstill(system: &dyn Explain, deadlock: &[Word]) -> bool {
    let views = system.internals().views;
    let Some(nodes) = views.nodes() else { return true };
    let events = nodes.events(PropertySet::EMPTY);
    if !events.has_tasks() || views.features().contains(&Feature::Timed) {
        return true;
    }

    let mut has_moved = false;
    let mut successors = Successors::default();
    let ended = Traversal::new([Box::<[Word]>::from(deadlock)], Order::BreadthFirst).search(
        |count| count <= STATES_MAX,
        |state, graph| {
            has_moved |=
                (0..nodes.node_count()).any(|node| !events.stands_still_between(node, deadlock[node], state[node]));

            system.successors(state, &mut successors);
            for (index, step) in successors.ways_on().filter(|(_, step)| step.is_onward()) {
                let next = step.after(state);
                if *next == *deadlock {
                    return Some(());
                }
                graph.add(index, next);
            }
            None
        },
    );
    ended != Ended::Exhausted || !has_moved
}
