//! The properties of progress, linearizability and the witnesses.

use quorate::Id;
use quorate::model::{Node, Property, World};
use quorate::system::Evidence;

use super::ledger::Ledger;
use super::observer::held;
use super::{ClientState, Member, Outcome, Phase, RedisLock, Stance, State};
use crate::locks::properties::{deadlock_free, linearizable, lockout_free};

/// The properties that follow the invariants of the declaration.
pub(super) fn further() -> Vec<Property<RedisLock>> {
    let mut properties = vec![
        Property::no_deadlock("no-orphan", "When no step is left, the key is gone").by_world(orphan),
        no_waiter(),
        lockout_free(asks),
        deadlock_free(asks, believes),
        linearizable(|ledger: &Ledger| ledger.answers.as_ref()),
    ];
    properties.extend(witnesses());
    properties
}

fn orphan(protocol: &RedisLock, world: &World<'_, RedisLock>) -> Option<Evidence> {
    let stays = !world.history.untimely && world.node(protocol.store).state.is_some_and(held);
    stays.then(|| {
        Evidence::new(match world.history.key.owner {
            Some(owner) => format!("the key that {owner:?} set stays"),
            None => "the key stays".to_owned(),
        })
    })
}

/// Whether a node is a client that waits to have the lock.
fn asks(node: &Node<'_, Member>) -> bool {
    let asking = |client: &ClientState| matches!(client.phase, Phase::Acquiring | Phase::Sleeping | Phase::Arming);
    matches!(node.state, Some(State::Client(client)) if asking(client))
}

/// Whether a node is a client that believes that it has the lock.
fn believes(node: &Node<'_, Member>) -> bool {
    matches!(node.state, Some(State::Client(client)) if client.stance() == Some(Stance::Believes))
}

/// No client waits for a reply forever.
///
/// This is evaluated in every state, because with unbounded retries no state is final. It does not depend on the timing
/// assumption, since no reply waits for an expiry.
fn no_waiter() -> Property<RedisLock> {
    Property::always_possible("no-waiter", "Every client that waits for a reply can still stop waiting").by_nodes(
        |_, node| matches!(node.state, Some(State::Client(client)) if client.waits()),
        |_, waiting: &[bool]| {
            let ix = waiting.iter().position(|waits| *waits)?;
            Some(Evidence::new(format!("{:?} waits for a reply", Id::from(ix))))
        },
    )
}

/// The clients that are up; none after an untimely expiry.
fn clients<'a>(world: &'a World<'a, RedisLock>) -> impl Iterator<Item = (Id, &'a ClientState)> + 'a {
    let judged = !world.history.untimely;
    world.nodes.iter().filter(move |_| judged).filter_map(|node| match node.state {
        Some(State::Client(client)) => Some((node.id, client)),
        Some(State::Store(_) | State::Resource(_)) | None => None,
    })
}

/// With unbounded rounds no client is ever done, so a release counts from the moment at which it is sent.
fn handover(lock: &RedisLock, world: &World<'_, RedisLock>) -> Option<Evidence> {
    let released = if lock.params.rounds == 0 { Phase::Releasing } else { Phase::Done };
    let at = |phase| clients(world).find(move |(_, client)| client.phase == phase);
    let ((before, _), (after, _)) = (at(released)?, at(Phase::Holding)?);
    Some(Evidence::new(format!("{after:?} has the lock after {before:?}")))
}

fn witnesses() -> Vec<Property<RedisLock>> {
    let witness = |name, about, found: fn(&World<'_, RedisLock>) -> Option<String>| {
        Property::sometimes(name, about).by_world(move |_: &RedisLock, world| found(world).map(Evidence::new))
    };
    vec![
        witness("contention", "A client finds the lock taken", |world| {
            let taken = |client: &ClientState| matches!(client.phase, Phase::Sleeping | Phase::GaveUp);
            let (client, _) = clients(world).find(|(_, client)| taken(client))?;
            Some(format!("{client:?} found the lock taken"))
        }),
        Property::sometimes("handover", "A client has the lock after another released it").by_world(handover),
        witness("all-done", "Every client has released the lock in its last round", |world| {
            let done = clients(world).filter(|(_, client)| client.phase == Phase::Done).count();
            (done + 2 == world.nodes.len()).then(|| "all are done".to_owned())
        }),
        witness("expiry", "A key expires", |world| world.history.expired.then(|| "a key has expired".to_owned())),
        witness("stale-write-refused", "The resource refuses a write of a client that has lost the lock", |world| {
            let (client, _) = clients(world).find(|(_, client)| client.outcome == Some(Outcome::Refused))?;
            Some(format!("the write of {client:?} was refused"))
        }),
    ]
}
