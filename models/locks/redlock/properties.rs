//! The properties and assumptions.

use quorate::Id;
use quorate::model::{Assumption, Condition, Node, Property};
use quorate::system::Evidence;

use super::ledger::held;
use super::{LOCK, Ledger, Member, Redlock, State};
use crate::locks::fencing::Grants;
use crate::locks::properties::{self, Granting, Lock, Stance};

impl Lock for Redlock {
    fn stance(state: &State) -> Option<Stance> {
        match state {
            State::Client(client) => Some(client.stance()),
            State::Master(_) | State::Resource(_) => None,
        }
    }
}

impl Granting for Redlock {
    fn grants(ledger: &Ledger) -> &Grants {
        &ledger.grants
    }
}

/// All properties.
pub(super) fn all() -> Vec<Property<Redlock>> {
    let mut properties = vec![
        properties::mutual_exclusion(),
        properties::no_late_write(),
        properties::no_stale_write(),
        keys_freed(),
        properties::no_waiter(),
        Property::sometimes("extended", "A client extends its lock").by_nodes(
            |_: &Redlock, node| matches!(node.state, Some(State::Client(client)) if client.has_extended()),
            |_, extended: &[bool]| {
                let ix = extended.iter().position(|extended| *extended)?;
                Some(Evidence::new(format!("{:?} has extended its lock", Id::from(ix))))
            },
        ),
        Property::sometimes("expiry", "A key expires")
            .by_history(|_, ledger: &Ledger| ledger.expired.then(|| Evidence::new("a key has expired"))),
    ];
    properties.extend(properties::witnesses());
    properties.push(split_vote());
    properties
}

/// No key of the lock remains forever.
fn keys_freed() -> Property<Redlock> {
    Property::always_possible("keys-freed", "Every key of the lock can still be removed").by_nodes(
        |_: &Redlock, node| matches!(node.state, Some(State::Master(store)) if store.entry(LOCK).is_some()),
        |_, held: &[bool]| {
            let ix = held.iter().position(|held| *held)?;
            Some(Evidence::new(format!("the key on {:?} stays", Id::from(ix))))
        },
    )
}

/// The owner of a server's key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Vote {
    /// This client owns the key.
    For(Id),
    /// The server has no key, or is down.
    Open,
    /// The node is not a server.
    None,
}

fn vote(it: &Redlock, node: &Node<'_, Member>) -> Vote {
    let masters = it.params.clients..it.params.clients + it.params.masters;
    if !masters.contains(&usize::from(node.id)) {
        return Vote::None;
    }
    node.state.and_then(held).map_or(Vote::Open, |grant| Vote::For(grant.client))
}

/// All servers have voted, and no client has the majority.
fn split_vote() -> Property<Redlock> {
    let about = "The key is set on every server, and no client has a majority";
    Property::sometimes("split-vote", about).by_nodes(vote, |it, votes: &[Vote]| {
        let of = |vote| votes.iter().filter(|other| **other == vote).count();
        let all = of(Vote::Open) == 0;
        let most = (0..it.params.clients).map(|ix| of(Vote::For(Id::from(ix)))).max()?;
        (all && most <= it.params.masters / 2).then(|| Evidence::new(format!("no client has more than {most} servers")))
    })
}

/// The timing assumptions.
pub(super) fn assumptions() -> Vec<Assumption<Redlock>> {
    let ledger = |of: fn(&Ledger) -> Option<Id>, sentence: &'static str| {
        Condition::by_history(move |_, ledger: &Ledger| {
            of(ledger).map(|client| Evidence::new(format!("{client:?} {sentence}")))
        })
    };
    vec![
        Assumption::new(
            "ttl-outlasts-owners",
            "A key expires only when its owner is not up, or neither asks for the lock nor has it",
            ledger(|ledger| ledger.outlasted, "asks for the lock or has it, and its key has expired"),
        ),
        Assumption::new(
            "delayed-restarts",
            "A server that has forgotten a key comes back only when the key's owner neither asks for the lock nor has it",
            ledger(|ledger| ledger.forgotten, "asks for the lock or has it, and a server has forgotten its key"),
        ),
    ]
}
