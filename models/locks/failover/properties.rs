//! The properties and assumptions.

use quorate::Id;
use quorate::model::{Assumption, Condition, Node, Property, PropertyBuilder, World};
use quorate::system::Evidence;

use super::{Ledger, Member, Phase, RedisFailover, Sentinel, State};
use crate::locks::ownership::Grant;
use crate::locks::properties::{self, Lock, Stance};

impl Lock for RedisFailover {
    fn stance(state: &State) -> Option<Stance> {
        match state {
            State::Client(client) => Some(client.stance()),
            State::Server(_) | State::Sentinel(_) => None,
        }
    }
}

/// The part of a node that the properties read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Reading {
    /// A client that believes that it holds this grant.
    Holds(Grant),
    /// A server that acts as a primary, with the owner of its key.
    Serves(Option<Grant>),
    /// Neither.
    Nothing,
}

fn reading(node: &Node<'_, Member>) -> Reading {
    match node.state {
        Some(State::Client(client)) if client.phase == Phase::Holding => {
            Reading::Holds(Grant { client: node.id, round: client.round })
        }
        Some(State::Server(server)) if server.serves => Reading::Serves(server.owner()),
        Some(State::Client(_) | State::Server(_) | State::Sentinel(_)) | None => Reading::Nothing,
    }
}

fn by_readings(
    property: PropertyBuilder<RedisFailover>,
    found: fn(&[Reading]) -> Option<String>,
) -> Property<RedisFailover> {
    property.by_nodes(|_, node| reading(node), move |_, readings: &[Reading]| found(readings).map(Evidence::new))
}

/// All properties.
pub(super) fn all() -> Vec<Property<RedisFailover>> {
    let mut properties = vec![
        properties::mutual_exclusion(),
        by_readings(
            Property::always("no-lost-lock", "The latest primary has the key of every client that holds the lock"),
            lost_lock,
        ),
        by_readings(Property::always("one-primary", "At most one server that is up is a primary"), two_primaries),
        no_lone_grant(),
        properties::linearizable(|ledger: &Ledger| ledger.answers.as_ref()),
        properties::no_waiter(),
        Property::sometimes("promoted", "A replica takes over").by_nodes(
            |_, node| matches!(node.state, Some(State::Sentinel(Sentinel::Promoted(_)))),
            |_, promoted: &[bool]| promoted.contains(&true).then(|| Evidence::new("a replica takes over")),
        ),
    ];
    properties.extend(properties::witnesses());
    properties
}

/// What `min-replicas-to-write` promises.
fn no_lone_grant() -> Property<RedisFailover> {
    Property::always_step("no-lone-grant", "A primary that has not heard from enough replicas grants no lock").by_nodes(
        |protocol: &RedisFailover, node| match node.state {
            Some(State::Server(server)) => (protocol.is_alone(node.id, server), reading(node)),
            Some(State::Client(_) | State::Sentinel(_)) | None => (false, Reading::Nothing),
        },
        |_, before: &[(bool, Reading)], after: &[(bool, Reading)]| {
            let granted = before.iter().zip(after).find_map(|((is_alone, was), (_, is))| match (was, is) {
                (Reading::Serves(before), Reading::Serves(Some(grant))) if *is_alone && *before != Some(*grant) => {
                    Some(*grant)
                }
                _ => None,
            })?;
            Some(Evidence::new(format!("a primary that hears from too few replicas gives the lock to {granted:?}")))
        },
    )
}

/// Servers take over in the order of their ids here: the latest primary that is up is the last.
fn lost_lock(readings: &[Reading]) -> Option<String> {
    let latest = readings.iter().rev().find_map(|reading| match reading {
        Reading::Serves(key) => Some(*key),
        Reading::Holds(_) | Reading::Nothing => None,
    })?;
    readings.iter().find_map(|reading| match reading {
        Reading::Holds(grant) if latest != Some(*grant) => Some(format!("the primary has lost the lock of {grant:?}")),
        Reading::Holds(_) | Reading::Serves(_) | Reading::Nothing => None,
    })
}

fn two_primaries(readings: &[Reading]) -> Option<String> {
    let serving = |(_, reading): &(usize, &Reading)| matches!(reading, Reading::Serves(_));
    let mut primaries = readings.iter().enumerate().filter(serving).map(|(ix, _)| Id::from(ix));
    let one = primaries.next()?;
    let other = primaries.next()?;
    Some(format!("{one:?} and {other:?} are both primaries"))
}

/// No false suspicion.
pub(super) fn only_the_dead_are_replaced() -> Assumption<RedisFailover> {
    let broken = Condition::by_nodes(
        |protocol: &RedisFailover, node| match node.state {
            Some(State::Server(_)) => node.id == protocol.primary,
            Some(State::Sentinel(sentinel)) => *sentinel != Sentinel::Watching,
            Some(State::Client(_)) | None => false,
        },
        |_, readings: &[bool]| {
            let both = readings.iter().filter(|reading| **reading).count() > 1;
            both.then(|| Evidence::new("the primary is suspected, and is up"))
        },
    );
    let about = "The sentinel suspects the primary only when it is down";
    Assumption::new("only-the-dead-are-replaced", about, broken)
}

/// The time to live outlasts whatever the owner does with the lock.
pub(super) fn ttl_outlasts_owners() -> Assumption<RedisFailover> {
    let about = "A key expires only when its owner is not up, or neither asks for the lock nor has it";
    Assumption::new("ttl-outlasts-owners", about, Condition::by_world(outlasted))
}

fn outlasted(_: &RedisFailover, world: &World<'_, RedisFailover>) -> Option<Evidence> {
    let relies = |grant: &&Grant| match world.node(grant.client).state {
        Some(State::Client(client)) => {
            client.round == grant.round && matches!(client.phase, Phase::Asking | Phase::Confirming | Phase::Holding)
        }
        Some(State::Server(_) | State::Sentinel(_)) | None => false,
    };
    let client = world.history.expired.iter().find(relies)?.client;
    Some(Evidence::new(format!("{client:?} asks for the lock or has it, and its key has expired")))
}
