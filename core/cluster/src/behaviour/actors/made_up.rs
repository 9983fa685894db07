//! Random states, made of the values that a search has seen.
//!
//! Real states are a weak test of what an invariant reads: it is true in nearly all of them, whatever is hidden from it.

use quorate_system::rng::WalkRng;

use super::values::Items;
use crate::behaviour::{Kind, NodeView, Pending, WorldView};

/// Each value is in so many states, if their number stays within the bounds.
const STATES_PER_VALUE: usize = 4;
const STATES_MIN: usize = 2_000;
const STATES_MAX: usize = 200_000;
/// A state has at most 2 to the power of this many messages.
const MESSAGES_LOG_MAX: usize = 7;

/// Every actor must have a state.
pub(super) fn worlds(items: &Items) -> impl Iterator<Item = WorldView> {
    let actor_count = items.model.members.len();
    let [states, storages, timers, options] = [Kind::State, Kind::Storage, Kind::Timer, Kind::Options].map(|kind| {
        let mut by_actor = vec![Vec::new(); actor_count];
        items.numbers(kind).for_each(|number| by_actor[items.get(kind, number).owner[0]].push(number));
        by_actor
    });
    let messages = Vec::from_iter(items.numbers(Kind::Message));
    let histories = Vec::from_iter(items.numbers(Kind::History));
    let state_count = items.data.count(Kind::State);
    let count = (STATES_PER_VALUE * state_count.max(messages.len())).clamp(STATES_MIN, STATES_MAX);
    let mut rng = WalkRng::of(0, 0);
    (0..if state_count == 0 { 0 } else { count }).map(move |round| {
        // With many random parts an invariant is often false for another reason, so some states have few.
        let sparseness = 1 << rng.below(4);
        let message_count = 1 << rng.below(MESSAGES_LOG_MAX + 1);
        let mut draw = |all: &[u32]| (!all.is_empty() && rng.below(sparseness) == 0).then(|| all[rng.below(all.len())]);
        let mut world = WorldView::of_nodes(Vec::new(), draw(&histories).unwrap_or_default());
        let due = (round % state_count) as u32;
        for node in 0..actor_count {
            let is_due = items.get(Kind::State, due).owner[0] == node;
            let state = if is_due { Some(due) } else { draw(&states[node]).or(states[node].first().copied()) };
            let is_crashed = draw(&[0, 1]) == Some(1);
            world.nodes.push(NodeView {
                state: state.filter(|_| !is_crashed),
                storage: draw(&storages[node]),
                before_crash: state.filter(|_| is_crashed),
            });
            for _ in 0..timers[node].len().min(STATES_PER_VALUE) {
                world.pending.extend(draw(&timers[node]).map(|timer| Pending::Timer { node, timer }));
            }
            world.pending.extend(draw(&options[node]).map(|options| Pending::Choice { node, key: 0, options }));
        }
        world.in_flight.extend(round.checked_rem(messages.len()).map(|due| messages[due]));
        world.in_flight.extend((1..message_count).filter_map(|_| draw(&messages)));
        world
    })
}
