//! The properties of Zab: `agreement`, which is the paper's agreement and total order in one; those of primary order
//! (section 3: local primary order, global primary order, primary integrity); those of the fast election, progress, and
//! the witnesses.

use quorate::model::{Assumption, Condition, Node, Property, World};
use quorate::system::Evidence;
use quorate::{Id, fields};

use super::ghost::{Broadcast, Calls, Delivered, Elected, Ghost, Led, Votes};
use super::message::{Epoch, Link, Msg, Txn, Zxid};
use super::state::{Phase, Progress, Status};
use super::stored::Stored;
use super::{Client, Member, State, Zab};
use crate::consensus::tally::Tally;

/// All properties.
pub(super) fn all() -> Vec<Property<Zab>> {
    vec![
        Property::always("leadership", "No epoch has two leaders").by_fields(fields!(Ghost { led }, two_leaders)),
        Property::always("agreement", "No two transactions are delivered at the same position")
            .by_fields(fields!(Ghost { delivered }, two_at_one_place)),
        Property::always(
            "delivered-kept",
            "Every later epoch begins with a history that contains what was delivered before",
        )
        .by_fields(fields!(Ghost { led, delivered }, lost)),
        Property::always(
            "local-primary-order",
            "A server delivers the transactions of one primary in the order of their broadcast",
        )
        .by_nodes(out_of_local_order, the_first),
        Property::always("global-primary-order", "A server delivers no transaction of an earlier primary after one of a later primary")
            .by_nodes(out_of_global_order, the_first),
        Property::always(
            "primary-integrity",
            "Before it broadcasts, a primary has delivered all transactions of earlier epochs that any server ever delivers",
        )
        .by_fields(fields!(Ghost { delivered, broadcast }, broadcast_too_early)),
        Property::always("epoch-monotone", "The last epoch that a server has accepted never decreases")
            .by_fields(fields!(Ghost { fell }, epoch_fell)),
        Property::always(
            "linearizable",
            "The results that clients see are linearizable",
        )
        .by_fields(fields!(Ghost { calls }, not_linearizable)),
        Property::always("votes-not-behind", "A server that is electing never votes for one whose history is behind its own")
            .by_nodes(votes_behind, the_first),
        Property::always("elected-in-a-round", "An elected leader has the votes of a quorum in one round")
            .by_fields(fields!(Ghost { votes, elected }, elected_by_few)),
        Property::always("joins-who-leads", "A server joins only a leader that was elected in that round")
            .by_fields(fields!(Ghost { astray }, joined_astray)),
        Property::no_deadlock(
            "progress",
            "In a final state with a primary that is connected to a quorum, all requests are answered",
        )
        .by_nodes(part, unanswered),
        Property::sometimes("delivered", "A transaction is delivered")
            .by_fields(fields!(Ghost { delivered }, has_delivered)),
        Property::sometimes("next-epoch-delivers", "Transactions of two epochs are delivered")
            .by_fields(fields!(Ghost { delivered }, of_two_epochs)),
        Property::sometimes("kept", "A transaction is first delivered in an epoch later than its own")
            .by_fields(fields!(Ghost { delivered }, kept)),
        Property::sometimes("dropped", "A server removes a transaction from its history")
            .by_fields(fields!(Ghost { dropped }, has_dropped)),
        Property::sometimes("elected", "A server is elected by votes")
            .by_fields(fields!(Ghost { elected }, has_elected)),
        Property::sometimes("joined", "A server joins a leader that others follow already")
            .by_fields(fields!(Ghost { joined }, has_joined)),
        Property::sometimes("two-primaries", "Two servers act as primaries at once, of different epochs")
            .by_nodes(primary, two_primaries),
        Property::sometimes("all-follow", "All other servers are synchronised with a primary")
            .by_nodes(followed, all_follow),
        Property::sometimes("done", "All requests of all clients are answered").by_nodes(open_request, done),
    ]
}

fn two_leaders(_: &Zab, led: &Led) -> Option<Evidence> {
    let mut pairs = led.iter().zip(led.iter().skip(1));
    let ((epoch, one, _), (_, other, _)) = pairs.find(|(one, other)| one.0 == other.0 && one.1 != other.1)?;
    Some(Evidence::new(format!("{one:?} and {other:?} both lead in epoch {epoch}")))
}

fn two_at_one_place(_: &Zab, delivered: &Delivered) -> Option<Evidence> {
    let mut pairs = delivered.keys().zip(delivered.keys().skip(1));
    let ((place, one), (_, other)) = pairs.find(|(one, other)| one.0 == other.0)?;
    Some(Evidence::new(format!("{one} and {other} are both delivered at position {place}")))
}

fn lost(_: &Zab, led: &Led, delivered: &Delivered) -> Option<Evidence> {
    delivered.iter().find_map(|((place, txn), delivered_in)| {
        let later = led.iter().filter(|(epoch, ..)| epoch > delivered_in);
        let (epoch, leader, _) = later.into_iter().find(|(.., history)| history.get(place - 1) != Some(txn))?;
        Some(Evidence::new(format!(
            "{txn} is delivered at position {place} in epoch {delivered_in}, and {leader:?} begins epoch {epoch} \
             without it"
        )))
    })
}

/// A primary counts what it broadcasts in its epoch, so that the order of the counters is that of the broadcasts.
fn out_of_local_order(_: &Zab, node: &Node<'_, Member>) -> Option<Evidence> {
    let delivered = delivered_by(node)?;
    delivered.iter().enumerate().find_map(|(ix, txn)| {
        let Zxid { epoch, counter } = txn.zxid;
        let has = |earlier: &usize| delivered[..ix].iter().any(|txn| txn.zxid == Zxid { epoch, counter: *earlier });
        let missing = (1..counter).find(|earlier| !has(earlier))?;
        Some(Evidence::new(format!("{:?} delivers {txn}, and not {epoch}.{missing} before it", node.id)))
    })
}

fn out_of_global_order(_: &Zab, node: &Node<'_, Member>) -> Option<Evidence> {
    let delivered = delivered_by(node)?;
    let mut pairs = delivered.iter().zip(delivered.iter().skip(1));
    let (one, other) = pairs.find(|(one, other)| one.zxid.epoch > other.zxid.epoch)?;
    Some(Evidence::new(format!("{:?} delivers {one} and then {other}, of an earlier primary", node.id)))
}

/// The transactions that a server has delivered, according to its current history. With a deviation, a later leader may
/// have replaced them, but then `agreement` or `delivered-kept` fails first.
fn delivered_by<'a>(node: &Node<'a, Member>) -> Option<&'a [Txn]> {
    let me = node.state?.server()?;
    me.durable.history.get(..me.delivered)
}

/// The first finding among the nodes.
fn the_first(_: &Zab, found: &[Option<Evidence>]) -> Option<Evidence> {
    found.iter().flatten().next().cloned()
}

fn votes_behind(_: &Zab, node: &Node<'_, Member>) -> Option<Evidence> {
    let me = node.state?.server().filter(|me| me.looks_for())?;
    let vote = me.election.as_ref()?.vote;
    let is_behind = (vote.epoch, vote.zxid) < (me.durable.current, me.durable.last_zxid());
    is_behind.then(|| Evidence::new(format!("{:?} votes for {:?}, which is behind it", node.id, vote.leader)))
}

/// A vote counts even if it was later changed or lost in a crash, because the fast election also counts late votes.
fn elected_by_few(zab: &Zab, votes: &Votes, elected: &Elected) -> Option<Evidence> {
    elected.iter().find_map(|(round, leader)| {
        let voters: Vec<Id> =
            votes.iter().filter(|(its, _, of)| (its, of) == (round, leader)).map(|(_, voter, _)| *voter).collect();
        (voters.len() <= zab.params.servers / 2).then(|| {
            Evidence::new(format!("{leader:?} is elected in round {round}, in which only {voters:?} voted for it"))
        })
    })
}

/// Covers only a server that joins on the word of servers that no longer look: one that votes with a quorum may well
/// finish its election before its leader does.
fn joined_astray(_: &Zab, astray: &Option<(usize, Id, Id)>) -> Option<Evidence> {
    let (round, server, leader) = (*astray)?;
    Some(Evidence::new(format!("{server:?} joins {leader:?}, which has not been elected in round {round}")))
}

fn has_elected(_: &Zab, elected: &Elected) -> Option<Evidence> {
    let (round, leader) = elected.first()?;
    Some(Evidence::new(format!("{leader:?} is elected in round {round}")))
}

fn has_joined(_: &Zab, joined: &bool) -> Option<Evidence> {
    joined.then(|| Evidence::new("a server joins a leader that others follow"))
}

fn broadcast_too_early(_: &Zab, delivered: &Delivered, broadcast: &Broadcast) -> Option<Evidence> {
    broadcast.iter().find_map(|(epoch, had)| {
        let earlier = |txn: &super::Txn| txn.zxid.epoch < *epoch;
        let (_, txn) = delivered.keys().find(|(_, txn)| earlier(txn) && !had.contains(txn))?;
        Some(Evidence::new(format!(
            "{txn} is delivered, but the primary of epoch {epoch} had not delivered it when it broadcast"
        )))
    })
}

fn epoch_fell(_: &Zab, fell: &Option<(Id, Epoch, Epoch)>) -> Option<Evidence> {
    let (server, from, to) = (*fell)?;
    Some(Evidence::new(format!("{server:?} has accepted epoch {from} and goes back to {to}")))
}

fn not_linearizable(_: &Zab, calls: &Calls) -> Option<Evidence> {
    let holds = calls.is_linearizable(Tally::default());
    (!holds).then(|| Evidence::new(format!("these calls are not linearizable: {calls}")))
}

/// The part of a member's state that `progress` reads.
#[derive(Clone, PartialEq, Eq, Hash)]
enum Part {
    /// It leads, and has these connections.
    Primary(Vec<(Id, Link)>),
    /// It follows a leader, on this connection.
    Follower(Id, Link),
    /// A client that waits for the reply to this request.
    Waits(usize),
    None,
}

fn part(zab: &Zab, node: &Node<'_, Member>) -> Part {
    if let Some((_, request)) = open_request(zab, node).filter(|(_, request)| *request > 0) {
        return Part::Waits(request);
    }
    match node.state.and_then(State::server).map(|me| &me.role) {
        Some(Status::Leading { phase: Phase::Broadcast, learners, .. }) => {
            Part::Primary(learners.iter().map(|(follower, learner)| (*follower, learner.link)).collect())
        }
        Some(Status::Following { phase: Phase::Broadcast, leader, link, .. }) => Part::Follower(*leader, *link),
        Some(Status::Looking | Status::Leading { .. } | Status::Following { .. }) | None => Part::None,
    }
}

/// A follower counts towards the primary's quorum if both ends have the connection and have received all its packets.
fn unanswered(zab: &Zab, parts: &[Part]) -> Option<Evidence> {
    let is_led = |leader: usize, (follower, link): &(Id, Link)| {
        parts[usize::from(*follower)] == Part::Follower(Id::from(leader), *link)
    };
    let has_quorum = |leader: usize| match &parts[leader] {
        Part::Primary(learners) => learners.iter().filter(|of| is_led(leader, of)).count() >= zab.params.servers / 2,
        Part::Follower(..) | Part::Waits(_) | Part::None => false,
    };
    let primary = Id::from((0..parts.len()).find(|leader| has_quorum(*leader))?);
    let open = |(ix, part): (usize, &Part)| match part {
        Part::Waits(request) => Some((Id::from(ix), *request)),
        Part::Primary(_) | Part::Follower(..) | Part::None => None,
    };
    let (client, request) = parts.iter().enumerate().find_map(open)?;
    let sentence = format!("request {request} of {client:?} is never answered, although {primary:?} has a quorum");
    Some(Evidence::new(sentence).with_waiting([client]))
}

/// A connection that loses a packet breaks, and ZooKeeper then connects again without limit.
pub(super) fn enough_resends() -> Assumption<Zab> {
    let meaning = "A connection between servers that have spent their `attempts` loses no packet";
    Assumption::new("enough-resends", meaning, Condition::by_world(last_connection_stalls))
}

fn last_connection_stalls(zab: &Zab, world: &World<'_, Zab>) -> Option<Evidence> {
    let last_role = |id: Id| {
        let server = world.nodes[usize::from(id)].state?.server()?;
        (server.durable.attempt >= zab.params.attempts_of(id)).then_some(&server.role)
    };
    zab.server.iter().copied().find_map(|follower| {
        let Status::Following { leader, link, sent, received, .. } = last_role(follower)? else { return None };
        // Two servers with one attempt each never connect again.
        if zab.params.attempts_of(follower).max(zab.params.attempts_of(*leader)) == 1 {
            return None;
        }
        let Status::Leading { learners, .. } = last_role(*leader)? else { return None };
        let learner = learners.get(&follower).filter(|learner| learner.link == *link)?;
        let is_lost = |src: Id, dst: Id, number: usize| {
            let mut packets = world.in_flight.iter().filter(|it| it.src == src && it.dst == dst);
            !packets.any(|it| matches!(it.msg, Msg::Packet { link: of, seq, .. } if of == *link && seq == number))
        };
        let stalls = (*received..learner.sent).any(|number| is_lost(*leader, follower, number))
            || (learner.received..*sent).any(|number| is_lost(follower, *leader, number));
        stalls.then(|| Evidence::new(format!("{follower:?} would have to connect once more")))
    })
}

fn has_delivered(_: &Zab, delivered: &Delivered) -> Option<Evidence> {
    let ((place, txn), epoch) = delivered.first_key_value()?;
    Some(Evidence::new(format!("{txn} is delivered at position {place} in epoch {epoch}")))
}

fn of_two_epochs(_: &Zab, delivered: &Delivered) -> Option<Evidence> {
    let epochs = || delivered.keys().map(|(_, txn)| txn.zxid.epoch);
    let first = epochs().min()?;
    let last = epochs().max()?;
    (first < last).then(|| Evidence::new(format!("transactions of epochs {first} and {last} are delivered")))
}

fn kept(_: &Zab, delivered: &Delivered) -> Option<Evidence> {
    let ((_, txn), epoch) = delivered.iter().find(|((_, txn), epoch)| txn.zxid.epoch < **epoch)?;
    Some(Evidence::new(format!("{txn} is first delivered in epoch {epoch}")))
}

fn has_dropped(_: &Zab, dropped: &bool) -> Option<Evidence> {
    dropped.then(|| Evidence::new("a server has removed a transaction from its history"))
}

fn primary(_: &Zab, node: &Node<'_, Member>) -> Option<(Epoch, Id)> {
    let me = node.state?.server().filter(|me| me.is_primary())?;
    Some((me.leads()?, node.id))
}

fn two_primaries(_: &Zab, primaries: &[Option<(Epoch, Id)>]) -> Option<Evidence> {
    let mut primaries = primaries.iter().flatten();
    let (epoch, one) = primaries.next()?;
    let (other_epoch, other) = primaries.find(|(other, _)| other != epoch)?;
    Some(Evidence::new(format!("{one:?} is primary of epoch {epoch}, and {other:?} of epoch {other_epoch}")))
}

fn followed(zab: &Zab, node: &Node<'_, Member>) -> Option<Id> {
    let Status::Leading { learners, .. } = &node.state?.server()?.role else { return None };
    let synced = learners.values().filter(|learner| matches!(learner.progress, Progress::Synced(_))).count();
    (synced + 1 == zab.params.servers).then_some(node.id)
}

fn all_follow(_: &Zab, leaders: &[Option<Id>]) -> Option<Evidence> {
    let leader = leaders.iter().flatten().next()?;
    Some(Evidence::new(format!("all other servers have the history of {leader:?}")))
}

/// The open request of a client, also of one that is down; 0 when all are answered. `None` for a server.
fn open_request(zab: &Zab, node: &Node<'_, Member>) -> Option<(Id, usize)> {
    let request = match (node.state, node.storage) {
        (Some(State::Client(Client { request })), _) | (None, Some(Stored::Client { request })) => *request,
        _ => return None,
    };
    Some((node.id, if request > zab.params.operations { 0 } else { request }))
}

fn done(_: &Zab, requests: &[Option<(Id, usize)>]) -> Option<Evidence> {
    let is_done = requests.iter().flatten().all(|(_, request)| *request == 0);
    is_done.then(|| Evidence::new("all requests are answered"))
}
