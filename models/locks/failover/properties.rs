//! The properties and assumptions.

use quorate::Id;
use quorate::model::{Assumption, Condition, Node, Property, PropertyBuilder, Protocol};
use quorate::system::Evidence;

use super::{Ledger, Member, Phase, RedisFailover, SentinelState, State};
use crate::locks::answers::Answers;
use crate::locks::ownership::Grant;
use crate::locks::properties::{self, Lock, Stance};

/// The protocol, with or without the parameter `keys_end`.
pub(super) trait Failover: Lock + Protocol<Actor = Member> {
    fn cluster(&self) -> &RedisFailover;

    fn answers(history: &Self::History) -> Option<&Answers>;
}

impl Failover for RedisFailover {
    fn cluster(&self) -> &Self {
        self
    }

    fn answers(ledger: &Ledger) -> Option<&Answers> {
        ledger.answers.as_ref()
    }
}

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

fn by_readings<P: Failover>(property: PropertyBuilder<P>, found: fn(&[Reading]) -> Option<String>) -> Property<P> {
    property.by_nodes(|_, node| reading(node), move |_, readings: &[Reading]| found(readings).map(Evidence::new))
}

/// All properties.
pub(super) fn all<P: Failover>() -> Vec<Property<P>> {
    let mut properties = vec![
        properties::mutual_exclusion(),
        by_readings(
            Property::always("no-lost-lock", "The latest primary has the key of every client that holds the lock"),
            lost_lock,
        ),
        by_readings(Property::always("one-primary", "At most one server that is up is a primary"), two_primaries),
        no_lone_grant(),
        properties::linearizable(P::answers),
        properties::no_waiter(),
        Property::sometimes("promoted", "A replica takes over").by_nodes(
            |_, node| matches!(node.state, Some(State::Sentinel(SentinelState::Promoted(_)))),
            |_, promoted: &[bool]| promoted.contains(&true).then(|| Evidence::new("a replica takes over")),
        ),
    ];
    properties.extend(properties::witnesses());
    properties
}

/// What `min-replicas-to-write` promises.
fn no_lone_grant<P: Failover>() -> Property<P> {
    Property::always_step("no-lone-grant", "A primary that has not heard from enough replicas grants no lock").by_nodes(
        |protocol: &P, node| match node.state {
            Some(State::Server(server)) => (protocol.cluster().is_alone(node.id, server), reading(node)),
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
pub(super) fn only_the_dead_are_replaced<P: Failover>() -> Assumption<P> {
    let broken = Condition::by_nodes(
        |protocol: &P, node| match node.state {
            Some(State::Server(_)) => node.id == protocol.cluster().primary,
            Some(State::Sentinel(sentinel)) => *sentinel != SentinelState::Watching,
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
