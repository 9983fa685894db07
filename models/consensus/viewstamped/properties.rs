//! The properties of Viewstamped Replication, progress, and the witnesses.

use quorate::model::{Node, Property};
use quorate::system::Evidence;
use quorate::{Id, fields};

use super::ghost::{Began, Calls, Committed, Ghost};
use super::message::View;
use super::stored::Stored;
use super::{Client, Member, State, Viewstamped};
use crate::consensus::tally::{Operation, Tally};

/// All properties.
pub(super) fn all() -> Vec<Property<Viewstamped>> {
    vec![
        Property::always("agreement", "No two requests are committed under one op-number")
            .by_fields(fields!(Ghost { committed }, two_at_one_place)),
        Property::always("committed-kept", "A request committed in a view is in the initial log of every later view")
            .by_fields(fields!(Ghost { committed, began }, lost)),
        Property::always("executed-once", "No request is committed under two op-numbers")
            .by_fields(fields!(Ghost { committed }, executed_twice)),
        Property::always("view-monotone", "The view of a replica that is up never decreases")
            .by_fields(fields!(Ghost { fell }, view_fell)),
        Property::always("linearizable", "The results that clients see are linearizable")
            .by_fields(fields!(Ghost { calls }, not_linearizable)),
        Property::no_deadlock(
            "progress",
            "In a final state in which the primary and f other replicas are in the latest view, all requests are \
             answered",
        )
        .by_nodes(part, unanswered),
        Property::sometimes("committed", "A request is committed")
            .by_fields(fields!(Ghost { committed }, has_committed)),
        Property::sometimes("committed-later", "A request is first committed in a view that a view change began")
            .by_fields(fields!(Ghost { committed }, committed_later)),
        Property::sometimes(
            "kept",
            "A request that was not known to be committed survives a view change and is committed",
        )
        .by_fields(fields!(Ghost { committed, began }, kept)),
        Property::sometimes("dropped", "A view change removes a request from a log")
            .by_fields(fields!(Ghost { dropped }, has_dropped)),
        Property::sometimes("two-primaries", "Two replicas act as primaries at once, of different views")
            .by_nodes(leads, two_primaries),
        Property::sometimes("recovered", "A replica that crashed takes part again").by_nodes(has_recovered, recovered),
        Property::sometimes("transferred", "A replica completes a state transfer")
            .by_fields(fields!(Ghost { transferred }, has_transferred)),
        Property::sometimes("done", "All requests of all clients are answered").by_nodes(open_request, done),
    ]
}

fn two_at_one_place(_: &Viewstamped, committed: &Committed) -> Option<Evidence> {
    let mut pairs = committed.keys().zip(committed.keys().skip(1));
    let ((op, one), (_, other)) = pairs.find(|(one, other)| one.0 == other.0)?;
    Some(Evidence::new(format!("{one} and {other} are both committed under op-number {op}")))
}

fn lost(vr: &Viewstamped, committed: &Committed, began: &Began) -> Option<Evidence> {
    committed.iter().find_map(|((op, entry), committed_in)| {
        let later = began.iter().filter(|(view, _)| view > committed_in);
        let (view, _) = later.into_iter().find(|(_, log)| log.get(op - 1) != Some(entry))?;
        Some(Evidence::new(format!(
            "{entry} is committed under op-number {op} in view {committed_in}, and {:?} begins view {view} without it",
            Id::from(view % vr.params.replicas)
        )))
    })
}

fn executed_twice(_: &Viewstamped, committed: &Committed) -> Option<Evidence> {
    committed.keys().find_map(|(op, entry)| {
        let (again, _) = committed.keys().find(|(other, same)| same == entry && other > op)?;
        Some(Evidence::new(format!("{entry} is committed under op-number {op} and again under {again}")))
    })
}

fn view_fell(_: &Viewstamped, fell: &Option<(Id, View, View)>) -> Option<Evidence> {
    let (replica, from, to) = (*fell)?;
    Some(Evidence::new(format!("{replica:?} goes back from view {from} to view {to}")))
}

fn not_linearizable(_: &Viewstamped, calls: &Calls) -> Option<Evidence> {
    let holds = calls.is_linearizable(Tally::default());
    (!holds).then(|| Evidence::new(format!("these calls are not linearizable: {calls}")))
}

/// The part of a member's state that `progress` reads.
#[derive(Clone, PartialEq, Eq, Hash)]
enum Part {
    /// A replica that is up: its view, and whether it is normal in it.
    Replica(View, bool),
    /// A client that waits for the answer to this request.
    Waits(usize),
    None,
}

fn part(vr: &Viewstamped, node: &Node<'_, Member>) -> Part {
    if let Some((_, request)) = open_request(vr, node).filter(|(_, request)| *request > 0) {
        return Part::Waits(request);
    }
    let me = node.state.and_then(State::replica);
    me.map_or(Part::None, |me| Part::Replica(me.view, me.is_normal()))
}

fn unanswered(vr: &Viewstamped, parts: &[Part]) -> Option<Evidence> {
    let latest = parts.iter().filter_map(|part| match part {
        Part::Replica(view, _) => Some(*view),
        Part::Waits(_) | Part::None => None,
    });
    let latest = latest.max()?;
    let takes_part = |ix: &usize| parts[*ix] == Part::Replica(latest, true);
    let taking_part: Vec<Id> = (0..parts.len()).filter(takes_part).map(Id::from).collect();
    if taking_part.len() <= vr.params.replicas / 2 || !takes_part(&(latest % vr.params.replicas)) {
        return None;
    }
    let open = |(ix, part): (usize, &Part)| match part {
        Part::Waits(request) => Some((Id::from(ix), *request)),
        Part::Replica(..) | Part::None => None,
    };
    let (client, request) = parts.iter().enumerate().find_map(open)?;
    Some(Evidence::new(format!(
        "request {request} of {client:?} is never answered, although {taking_part:?} take part in view {latest}"
    )))
}

fn has_committed(_: &Viewstamped, committed: &Committed) -> Option<Evidence> {
    let ((op, entry), view) = committed.first_key_value()?;
    Some(Evidence::new(format!("{entry} is committed under op-number {op} in view {view}")))
}

fn committed_later(_: &Viewstamped, committed: &Committed) -> Option<Evidence> {
    let ((op, entry), view) = committed.iter().find(|(_, view)| **view > 0)?;
    Some(Evidence::new(format!("{entry} is committed under op-number {op} in view {view}")))
}

fn kept(_: &Viewstamped, committed: &Committed, began: &Began) -> Option<Evidence> {
    committed.iter().find_map(|((op, entry), view)| {
        let survives = began.iter().any(|(its, log)| its == view && log.get(op - 1) == Some(entry));
        survives.then(|| Evidence::new(format!("view {view} begins with {entry}, and it is committed there")))
    })
}

fn has_dropped(_: &Viewstamped, dropped: &bool) -> Option<Evidence> {
    dropped.then(|| Evidence::new("a replica has removed a request from its log"))
}

fn has_transferred(_: &Viewstamped, transferred: &bool) -> Option<Evidence> {
    transferred.then(|| Evidence::new("a replica has completed a state transfer"))
}

fn leads(vr: &Viewstamped, node: &Node<'_, Member>) -> Option<(View, Id)> {
    let me = node.state?.replica()?;
    (me.is_normal() && usize::from(node.id) == me.view % vr.params.replicas).then_some((me.view, node.id))
}

fn two_primaries(_: &Viewstamped, primaries: &[Option<(View, Id)>]) -> Option<Evidence> {
    let mut primaries = primaries.iter().flatten();
    let (view, one) = primaries.next()?;
    let (later, other) = primaries.next()?;
    Some(Evidence::new(format!("{one:?} is the primary of view {view}, and {other:?} of view {later}")))
}

fn has_recovered(_: &Viewstamped, node: &Node<'_, Member>) -> Option<Id> {
    let me = node.state?.replica()?;
    (me.incarnation > 0 && me.is_normal()).then_some(node.id)
}

fn recovered(_: &Viewstamped, replicas: &[Option<Id>]) -> Option<Evidence> {
    let replica = replicas.iter().flatten().next()?;
    Some(Evidence::new(format!("{replica:?} has recovered")))
}

/// The open request of a client, also of one that is down; 0 when all are answered. `None` for a replica.
fn open_request(vr: &Viewstamped, node: &Node<'_, Member>) -> Option<(Id, usize)> {
    let request = match (node.state, node.storage) {
        (Some(State::Client(Client { request })), _) | (None, Some(Stored::Client { request })) => *request,
        _ => return None,
    };
    Some((node.id, if request > vr.params.requests(vr.operation(node.id) == Operation::Read) { 0 } else { request }))
}

fn done(_: &Viewstamped, requests: &[Option<(Id, usize)>]) -> Option<Evidence> {
    let is_done = requests.iter().flatten().all(|(_, request)| *request == 0);
    is_done.then(|| Evidence::new("all requests are answered"))
}
