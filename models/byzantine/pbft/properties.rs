//! The properties of PBFT.

use std::collections::{BTreeMap, BTreeSet};

use quorate::Id;
use quorate::model::{Gather, Node, Property};
use quorate::system::{Evidence, FairClass, Fairness, Level};

use super::{Certificate, Member, Pbft, Replica, Request, Seq, State, View};

/// Messages of correct replicas arrive, and timers fire. Liars may stay silent.
const HONEST: Fairness = Fairness::all(Level::Weak).with(FairClass::Choices, Level::Nothing);

/// All properties except the witnesses.
pub(super) fn all() -> Vec<Property<Pbft>> {
    vec![
        Property::always("agreement", "No two requests are committed under one sequence number")
            .by_nodes(committed, two_committed),
        Property::always("prepared-unique", "No two requests are prepared under one sequence number in one view")
            .by_nodes(certificates, two_prepared),
        Property::always(
            "view-change-safe",
            "Every view begins with the requests that were committed in earlier views",
        )
        .by_nodes(|pbft, node| (committed(pbft, node), under_way(pbft, node)), lost),
        Property::always("same-order", "Correct replicas execute the same requests in the same order")
            .by_nodes(executed, another_order),
        Property::always("executed-once", "No request is executed twice").by_nodes(executed, executed_twice),
        Property::always("validity", "An executed request is that of a client, or the null request")
            .by_nodes(executed, forged),
        Property::always("answer-true", "A client accepts only an answer that a correct replica gives")
            .by_nodes(|pbft, node| (executed(pbft, node), accepted(pbft, node)), made_up),
        Property::always(
            "stable-backed",
            "At least f + 1 correct replicas have executed the requests in a stable checkpoint",
        )
        .by_nodes(|pbft, node| Some((executed(pbft, node)?, replica(node)?.stable)), not_backed),
        Property::always(
            "within-marks",
            "The requests and certificates that a replica keeps are between its water marks",
        )
        .by_nodes(Pbft::marks, beyond_marks),
        Property::eventually(
            "progress",
            "Eventually f + 1 correct replicas have executed a request under every sequence number",
        )
        .by_nodes(executed, unanswerable)
        .under(HONEST),
    ]
}

/// A reading of a correct replica; `None` for other nodes.
pub(super) type Reading<T> = Option<(Id, T)>;

/// The state of a correct replica; what is on its disk while it is down.
fn replica<'a>(node: &Node<'a, Member>) -> Option<&'a Replica> {
    node.state.map_or(node.storage, State::correct)
}

fn read<T>(node: &Node<'_, Member>, of: impl Fn(&Replica) -> T) -> Reading<T> {
    Some((node.id, of(replica(node)?)))
}

/// What a replica knows to be committed, and since which view.
pub(super) type Committed = BTreeMap<(Seq, Request), View>;

pub(super) fn committed(_: &Pbft, node: &Node<'_, Member>) -> Reading<Committed> {
    read(node, |me| me.committed.clone())
}

pub(super) fn certificates(_: &Pbft, node: &Node<'_, Member>) -> Reading<BTreeSet<Certificate>> {
    read(node, |me| me.certificates.clone())
}

pub(super) fn executed(_: &Pbft, node: &Node<'_, Member>) -> Reading<Vec<Request>> {
    read(node, |me| me.executed.clone())
}

/// A view in which a replica takes part: its number, the stable checkpoint, and what is accepted after it.
pub(super) type UnderWay = (View, Seq, BTreeMap<Seq, Request>);

pub(super) fn under_way(_: &Pbft, node: &Node<'_, Member>) -> Reading<UnderWay> {
    let of_slots = |me: &Replica| me.slots.iter().map(|(seq, slot)| (*seq, slot.request)).gather();
    let is_changing = replica(node)?.changing.is_some();
    read(node, |me| (me.view, me.stable, of_slots(me))).filter(|_| !is_changing)
}

/// The request of a client and the answer that it has accepted; `None` of replicas.
pub(super) fn accepted(pbft: &Pbft, node: &Node<'_, Member>) -> Reading<(Request, Option<usize>)> {
    let me = node.state?.client()?;
    let request = Request::OF_CLIENTS[usize::from(node.id) - pbft.params.replicas];
    Some((node.id, (request, me.accepted)))
}

fn two_committed(_: &Pbft, replicas: &[Reading<Committed>]) -> Option<Evidence> {
    let all = || replicas.iter().flatten().flat_map(|(id, committed)| committed.keys().map(move |key| (*id, *key)));
    all().find_map(|(one, (seq, request))| {
        let (other, (_, another)) = all().find(|(_, (same, another))| *same == seq && *another > request)?;
        Some(Evidence::new(format!("under {seq}, {request} is committed at {one:?}, and {another} at {other:?}")))
    })
}

fn two_prepared(_: &Pbft, replicas: &[Reading<BTreeSet<Certificate>>]) -> Option<Evidence> {
    let all = || replicas.iter().flatten().flat_map(|(id, certificates)| certificates.iter().map(move |it| (*id, it)));
    all().find_map(|(one, Certificate { seq, view, request })| {
        let is_rival = |it: &Certificate| it.seq == *seq && it.view == *view && it.request > *request;
        let (other, rival) = all().find(|(_, it)| is_rival(it))?;
        Some(Evidence::new(format!(
            "under {seq} in view {view}, {request} is prepared at {one:?}, and {} at {other:?}",
            rival.request
        )))
    })
}

fn lost(_: &Pbft, replicas: &[(Reading<Committed>, Reading<UnderWay>)]) -> Option<Evidence> {
    let committed = replicas.iter().filter_map(|(committed, _)| committed.as_ref());
    let mut committed = committed.flat_map(|(_, committed)| committed);
    committed.find_map(|((seq, request), view)| {
        let mut begun = replicas.iter().filter_map(|(_, under_way)| under_way.as_ref());
        let (id, (later, ..)) = begun
            .find(|(_, (later, stable, slots))| later > view && stable < seq && slots.get(seq) != Some(request))?;
        Some(Evidence::new(format!(
            "under {seq}, {request} is committed in view {view}, and {id:?} takes part in view {later} without it"
        )))
    })
}

fn another_order(_: &Pbft, replicas: &[Reading<Vec<Request>>]) -> Option<Evidence> {
    let mut all = replicas.iter().flatten();
    all.find_map(|(one, executed)| {
        let differs = |other: &Vec<Request>| executed.iter().zip(other).any(|(one, other)| one != other);
        let (other, _) = replicas.iter().flatten().find(|(_, other)| differs(other))?;
        Some(Evidence::new(format!("{one:?} and {other:?} have executed different requests at the same position")))
    })
}

fn executed_twice(_: &Pbft, replicas: &[Reading<Vec<Request>>]) -> Option<Evidence> {
    replicas.iter().flatten().find_map(|(id, executed)| {
        let is_again = |request: &Request| executed.iter().filter(|other| *other == request).count() > 1;
        let request = executed.iter().find(|request| **request != Request::Null && is_again(request))?;
        Some(Evidence::new(format!("{id:?} has executed {request} twice")))
    })
}

fn forged(_: &Pbft, replicas: &[Reading<Vec<Request>>]) -> Option<Evidence> {
    let (id, _) = replicas.iter().flatten().find(|(_, executed)| executed.contains(&Request::Forged))?;
    Some(Evidence::new(format!("{id:?} has executed a request that no client sent")))
}

/// What a node has executed, if it is a replica, and accepted, if it is a client.
type Answering = (Reading<Vec<Request>>, Reading<(Request, Option<usize>)>);

fn made_up(_: &Pbft, nodes: &[Answering]) -> Option<Evidence> {
    let mut clients = nodes.iter().filter_map(|(_, client)| client.as_ref());
    clients.find_map(|(client, (request, accepted))| {
        let place = (*accepted)?;
        let mut replicas = nodes.iter().filter_map(|(executed, _)| executed.as_ref());
        let is_true = replicas.any(|(_, executed)| executed.get(place - 1) == Some(request));
        let property = || Evidence::new(format!("{client:?} believes that {request} was executed as number {place}"));
        (!is_true).then(property)
    })
}

/// What a replica has executed, and how much of it is in its stable checkpoint.
type Checkpointed = Option<((Id, Vec<Request>), Seq)>;

fn not_backed(pbft: &Pbft, replicas: &[Checkpointed]) -> Option<Evidence> {
    replicas.iter().flatten().filter(|(_, stable)| *stable > 0).find_map(|((id, executed), stable)| {
        let others = replicas.iter().flatten().map(|((_, other), _)| other);
        let count = others.filter(|other| other.starts_with(&executed[..*stable])).count();
        let property =
            || Evidence::new(format!("checkpoint {stable} is stable at {id:?}, and {count} correct replicas have it"));
        (count <= pbft.params.tolerated).then(property)
    })
}

/// The low water mark of a replica, and the numbers of its pre-prepares and certificates.
type Marks = Option<(Id, Seq, BTreeSet<Seq>)>;

impl Pbft {
    fn marks(&self, node: &Node<'_, Member>) -> Marks {
        let me = replica(node)?;
        let numbers = me.slots.keys().copied().chain(me.certificates.iter().map(|certificate| certificate.seq));
        Some((node.id, me.stable, numbers.gather()))
    }
}

fn beyond_marks(pbft: &Pbft, replicas: &[Marks]) -> Option<Evidence> {
    replicas.iter().flatten().find_map(|(id, low, numbers)| {
        let high = low + pbft.params.window;
        let seq = numbers.iter().find(|seq| !(low + 1..=high).contains(*seq))?;
        Some(Evidence::new(format!("{id:?} keeps {seq}, and its water marks are {low} and {high}")))
    })
}

/// Section 4.5.2 promises answers, for which f + 1 correct replicas are needed; a replica that has given up a view too
/// early may be left behind, until there is another request.
fn unanswerable(pbft: &Pbft, replicas: &[Reading<Vec<Request>>]) -> Option<Evidence> {
    let are_done = replicas.iter().flatten().filter(|(_, executed)| executed.len() == pbft.params.numbers).count();
    let property = || Evidence::new(format!("only {are_done} correct replicas have executed all requests"));
    (are_done <= pbft.params.tolerated).then(property)
}

pub(super) fn not_executed(pbft: &Pbft, replicas: &[Reading<Vec<Request>>]) -> Option<Evidence> {
    let (id, executed) = replicas.iter().flatten().find(|(_, executed)| executed.len() < pbft.params.numbers)?;
    Some(Evidence::new(format!("{id:?} has executed {} of {}", executed.len(), pbft.params.numbers)))
}
