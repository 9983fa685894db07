//! The properties: exclusion, fairness and renewal.

use quorate::Id;
use quorate::model::{Node, Property, PropertyBuilder};
use quorate::system::Evidence;

use super::{Client, FairLock, Member, Owner, Params, Phase, Server, State};

/// All properties.
pub(super) fn all() -> Vec<Property<FairLock>> {
    vec![
        Property::always("mutual-exclusion", "The holders are only readers, or at most `permits` writers").by_nodes(
            holder,
            |it, nodes| {
                let holders: Vec<Id> = nodes.iter().flatten().copied().collect();
                (!can_share(&it.params, &holders)).then(|| Evidence::new(format!("{holders:?} hold the lock at once")))
            },
        ),
        Property::always_step("in-order", "A client enters before earlier waiters only if there is room for them too")
            .by_nodes(server, overtaken),
        Property::always("keeps-place", "A sleeping waiter has a place in the queue")
            .by_nodes(|it, node| (sleeper(node), server(it, node)), dropped),
        by_client(
            Property::always("bounded-wait", "`try_lock` gives up within its waiting time"),
            |params, me| me.waited.is_some_and(|waited| waited > params.wait),
            "still waits after its waiting time",
        ),
        by_client(
            Property::always("holder-renews", "Every holder has a running watchdog"),
            |_, me| me.holds > 0 && !me.watchdog.renews(me.round),
            "holds the lock, and nothing renews it",
        ),
        Property::eventually_always("lockout-free", "Every waiting client gets the lock or gives up").by_nodes(
            |_, node| client(node).filter(|me| me.is_waiting()).map(|_| node.id),
            |_, waiting| {
                let first = waiting.iter().flatten().next()?;
                Some(
                    Evidence::new(format!("{first:?} waits for the lock"))
                        .with_waiting(waiting.iter().flatten().copied()),
                )
            },
        ),
        Property::eventually_always("no-orphan", "Every hold is released or expires").by_nodes(server, |_, nodes| {
            let owner = nodes.iter().flatten().next()?.holders().next()?;
            Some(Evidence::new(format!("the hold of {:?} stays on the server", owner.client)))
        }),
        by_client(
            Property::sometimes("handover", "A client gets the lock after waiting in the queue"),
            |_, me| me.subscribed && me.holds > 0,
            "has waited, and holds the lock",
        ),
        Property::sometimes("shared", "Several clients hold the lock").by_nodes(holder, |_, nodes| {
            let count = nodes.iter().flatten().count();
            (count > 1).then(|| Evidence::new(format!("{count} clients hold the lock")))
        }),
        by_client(Property::sometimes("reentered", "A holder locks again"), |_, me| me.holds > 1, "has several holds"),
        by_client(
            Property::sometimes("gave-up", "A client stops waiting"),
            |_, me| me.phase == Phase::Leaving,
            "leaves the queue",
        ),
    ]
}

/// A property whose evidence is the first client that passes `test`.
fn by_client(
    property: PropertyBuilder<FairLock>,
    test: fn(&Params, &Client) -> bool,
    text: &'static str,
) -> Property<FairLock> {
    property.by_nodes(
        move |it, node| client(node).filter(|me| test(&it.params, me)).map(|_| node.id),
        move |_, nodes| nodes.iter().flatten().next().map(|id| Evidence::new(format!("{id:?} {text}"))),
    )
}

fn client<'a>(node: &Node<'a, Member>) -> Option<&'a Client> {
    if let State::Client(me) = node.state? { Some(me) } else { None }
}

fn server(_: &FairLock, node: &Node<'_, Member>) -> Option<Server> {
    if let State::Server(me) = node.state? { Some(me.clone()) } else { None }
}

fn holder(_: &FairLock, node: &Node<'_, Member>) -> Option<Id> {
    (client(node)?.holds > 0).then_some(node.id)
}

fn sleeper(node: &Node<'_, Member>) -> Option<Owner> {
    client(node).filter(|me| me.phase == Phase::Sleeping).map(|me| Owner { client: node.id, round: me.round })
}

fn can_share(params: &Params, clients: &[Id]) -> bool {
    let readers = clients.iter().filter(|client| params.is_reader(**client)).count();
    readers == clients.len() || (readers == 0 && clients.len() <= params.permits)
}

fn overtaken(it: &FairLock, before: &[Option<Server>], after: &[Option<Server>]) -> Option<Evidence> {
    let before = before.iter().flatten().next()?;
    let after = after.iter().flatten().next()?;
    let new = after.holders().find(|owner| before.holders().all(|old| old != *owner))?;
    let ahead = before.ahead_of(new);
    let first = ahead.first()?.client;
    let all: Vec<Id> = after.holders().chain(ahead.iter().copied()).map(|owner| owner.client).collect();
    (!can_share(&it.params, &all)).then(|| Evidence::new(format!("{:?} overtakes {first:?}", new.client)))
}

fn dropped(_: &FairLock, nodes: &[(Option<Owner>, Option<Server>)]) -> Option<Evidence> {
    let server = nodes.iter().find_map(|(_, server)| server.as_ref())?;
    let sleeper = nodes.iter().filter_map(|(sleeper, _)| *sleeper).find(|owner| !server.queue.contains(owner))?;
    Some(Evidence::new(format!("{:?} sleeps, and has no place in the queue", sleeper.client)))
}
