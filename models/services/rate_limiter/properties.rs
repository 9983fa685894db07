//! The properties: the number of requests admitted in a window, and liveness.

use quorate::model::{Node, Property};
use quorate::system::Evidence;

use super::{Member, RateLimiter, State, Store};

/// All properties.
pub(super) fn all() -> Vec<Property<RateLimiter>> {
    vec![
        Property::always("at-most-limit", "At most `limit` requests are admitted in any window")
            .by_nodes(passed, |it, passed| more_than(it.params.limit, it.params.window, passed)),
        Property::always("at-most-twice", "At most twice `limit` requests are admitted in any window")
            .by_nodes(passed, |it, passed| more_than(2 * it.params.limit, it.params.window, passed)),
        Property::always_possible("opens-again", "The limiter eventually has capacity again")
            .by_nodes(has_room, |_, room| {
                (!room.contains(&true)).then(|| Evidence::new("the limiter has no capacity"))
            }),
        Property::sometimes("full", "The limiter has no capacity").by_nodes(has_room, |_, room| {
            (!room.contains(&true)).then(|| Evidence::new("the limiter has no capacity"))
        }),
    ]
}

fn store<'a>(node: &Node<'a, Member>) -> Option<&'a Store> {
    if let State::Store(me) = node.state? { Some(me) } else { None }
}

/// The number of requests admitted in the window that ends now.
fn passed(_: &RateLimiter, node: &Node<'_, Member>) -> usize {
    store(node).map_or(0, |me| me.log.len())
}

fn more_than(limit: usize, window: usize, passed: &[usize]) -> Option<Evidence> {
    let passed: usize = passed.iter().sum();
    (passed > limit).then(|| Evidence::new(format!("{passed} requests are admitted within {window} ticks")))
}

fn has_room(it: &RateLimiter, node: &Node<'_, Member>) -> bool {
    store(node).is_some_and(|me| me.has_room(it))
}
