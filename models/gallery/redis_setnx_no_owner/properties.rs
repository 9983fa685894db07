//! The properties, with the evidence that they report.

use quorate::Id;
use quorate::model::{Assumption, Condition, Node, Property, World};
use quorate::system::Evidence;

use super::{Ledger, Member, Msg, Phase, RedisSetnxNoOwner, State, held};
use crate::locks::exclusion::mutual_exclusion;
use crate::locks::ownership::WrongDelete;
use crate::locks::properties::{deadlock_free, lockout_free};

/// All properties: safety, liveness and witnesses.
pub(super) fn all() -> Vec<Property<RedisSetnxNoOwner>> {
    [safety(), progress(), witnesses()].into_iter().flatten().collect()
}

/// The phase of a node, if it is a client that is up.
fn phase(node: &Node<'_, Member>) -> Option<Phase> {
    match node.state {
        Some(State::Client(client)) => Some(client.phase),
        Some(State::Store(_)) | None => None,
    }
}

/// The clients in a phase that `fits`.
fn clients(phases: &[Option<Phase>], fits: impl Fn(Phase) -> bool) -> Vec<Id> {
    let fitting = |phase: &Option<Phase>| phase.is_some_and(&fits);
    phases.iter().enumerate().filter(|(_, phase)| fitting(phase)).map(|(ix, _)| Id::from(ix)).collect()
}

/// A library that resends never waits forever, but the model's client does after its last resend.
pub(super) fn enough_resends() -> Assumption<RedisSetnxNoOwner> {
    let broken = Condition::by_world(|protocol: &RedisSetnxNoOwner, world: &World<'_, RedisSetnxNoOwner>| {
        let is_stranded = |node: &&Node<'_, Member>| {
            let Some(State::Client(client)) = node.state else { return false };
            let call = client.call(&protocol.params);
            client.resends_left == 0
                && matches!(client.phase, Phase::Acquiring | Phase::Releasing)
                && !world.in_flight.iter().any(|it| match it.msg {
                    Msg::Request(request) => it.src == node.id && request.call == call,
                    Msg::Answer(answer) => it.dst == node.id && answer.call == call,
                })
        };
        let stranded = world.nodes.iter().find(is_stranded).filter(|_| protocol.params.resends > 0)?;
        Some(Evidence::new(format!("{:?} would have to send its command once more", stranded.id)))
    });
    Assumption::new(
        "enough-resends",
        "A client that has spent its `resends` loses no message that it waits for",
        broken,
    )
}

fn safety() -> Vec<Property<RedisSetnxNoOwner>> {
    vec![
        mutual_exclusion(|node| phase(node) == Some(Phase::Critical)),
        Property::always("no-wrong-delete", "A delete removes only a key that the deleter had set").by_history(
            |_, ledger: &Ledger| {
                ledger.wrong_delete.map(|WrongDelete { by, of }| {
                    Evidence::new(format!("the `DEL` of {by:?} removed the lock of {of:?}"))
                })
            },
        ),
        Property::always("no-raise", "The lock's code raises no exception").by_nodes(
            |_, node| phase(node),
            |_, phases: &[Option<Phase>]| {
                let raised = clients(phases, |phase| phase == Phase::Raised);
                raised
                    .first()
                    .map(|client| Evidence::new(format!("{client:?} raised NameError: `time` is not defined")))
            },
        ),
    ]
}

fn progress() -> Vec<Property<RedisSetnxNoOwner>> {
    vec![
        Property::no_deadlock("no-orphan", "In a final state, the key does not exist").by_world(
            |protocol: &RedisSetnxNoOwner, world: &World<'_, RedisSetnxNoOwner>| {
                world.node(protocol.store).state.is_some_and(held).then(|| {
                    Evidence::new(match world.history.key.owner {
                        Some(owner) => format!("the key that {owner:?} set stays"),
                        None => "the key stays".to_owned(),
                    })
                })
            },
        ),
        Property::always_possible("no-waiter", "No client waits for a reply forever").by_nodes(
            |_, node| phase(node),
            |_, phases: &[Option<Phase>]| {
                let waiting = clients(phases, |phase| matches!(phase, Phase::Acquiring | Phase::Releasing));
                waiting
                    .first()
                    .map(|client| Evidence::new(format!("{client:?} waits for a reply")).with_waiting([*client]))
            },
        ),
        lockout_free(asks),
        deadlock_free(asks, |node| phase(node) == Some(Phase::Critical)),
    ]
}

/// Whether a node is a client that waits for the lock.
fn asks(node: &Node<'_, Member>) -> bool {
    matches!(phase(node), Some(Phase::Acquiring | Phase::Sleeping))
}

/// With unbounded rounds no client is ever done, so a release counts from the moment at which it is sent.
fn handover(lock: &RedisSetnxNoOwner, phases: &[Option<Phase>]) -> Option<Evidence> {
    let released = if lock.params.rounds == 0 { Phase::Releasing } else { Phase::Done };
    let at = |wanted| clients(phases, |phase| phase == wanted).first().copied();
    let before = at(released)?;
    let after = at(Phase::Critical)?;
    Some(Evidence::new(format!("{after:?} has the lock after {before:?}")))
}

fn witnesses() -> Vec<Property<RedisSetnxNoOwner>> {
    let witness = |name, about, found: fn(&[Option<Phase>]) -> Option<String>| {
        Property::sometimes(name, about)
            .by_nodes(|_, node| phase(node), move |_, phases: &[Option<Phase>]| found(phases).map(Evidence::new))
    };
    vec![
        witness("contention", "A client finds the lock taken and sleeps", |phases| {
            clients(phases, |phase| phase == Phase::Sleeping).first().map(|client| format!("{client:?} sleeps"))
        }),
        Property::sometimes("handover", "A client has the lock after another released it")
            .by_nodes(|_, node| phase(node), handover),
        witness("all-done", "Every client has released the lock in its last round", |phases| {
            let clients: Vec<Phase> = phases.iter().flatten().copied().collect();
            let all = clients.len() + 1 == phases.len() && clients.iter().all(|phase| *phase == Phase::Done);
            all.then(|| "all are done".to_owned())
        }),
    ]
}
