//! The properties: what a client may conclude from an answer, and how often a request takes effect.

use std::collections::{BTreeMap, BTreeSet};

use quorate::Id;
use quorate::model::{Assumption, Condition, Node, Property, World};
use quorate::system::Evidence;

use super::{ClientRequest, Member, Msg, State, Stored};

/// The requests of each client that took effect, in order.
type Effects = BTreeMap<Id, Vec<usize>>;

/// All properties.
pub(super) fn all() -> Vec<Property<ClientRequest>> {
    vec![
        Property::always("at-most-once", "No request takes effect twice").by_nodes(effects, twice),
        Property::always("in-order", "No request takes effect after a later one of the same client")
            .by_nodes(effects, out_of_order),
        Property::always("answer-means-effect", "A request that is answered has taken effect")
            .by_nodes(|it: &ClientRequest, node| (open(it, node), effects(it, node)), without_effect),
        Property::eventually_always("answered", "Every request is answered").by_nodes(unanswered, |_, open| {
            let client = open.iter().position(|open| *open)?;
            Some(Evidence::new(format!("a request of {:?} is not answered", Id::from(client))))
        }),
        Property::sometimes("sent-again", "A request is sent more than once").by_nodes(
            |_, node: &Node<'_, Member>| matches!(node.state, Some(State::Client(me)) if me.sent > 1),
            |_, again| {
                let client = again.iter().position(|again| *again)?;
                Some(Evidence::new(format!("{:?} has sent its request again", Id::from(client))))
            },
        ),
        Property::sometimes("done", "All requests are answered").by_nodes(unanswered, |_, open| {
            (!open.contains(&true)).then(|| Evidence::new("all requests are answered"))
        }),
    ]
}

/// All assumptions.
pub(super) fn assumptions() -> Vec<Assumption<ClientRequest>> {
    vec![Assumption::new(
        "one-try-at-a-time",
        "No two copies of a request are in progress at once: a retry or a duplicate follows a loss or a reply",
        Condition::by_world(overlapping_tries),
    )]
}

/// Until the server replies, each copy of a request has one message in flight.
fn overlapping_tries(_: &ClientRequest, world: &World<'_, ClientRequest>) -> Option<Evidence> {
    let mut requests = world.in_flight.iter().filter_map(|envelope| match envelope.msg {
        Msg::Request(id) => Some((envelope.src, id.number)),
        Msg::Execute { client, id } => Some((client, id.number)),
        Msg::Write { client, number, .. } | Msg::Executed { client, number } => Some((client, number)),
        Msg::Reply { .. } => None,
    });
    let mut seen = BTreeSet::new();
    let (client, number) = requests.find(|request| !seen.insert(*request))?;
    Some(Evidence::new(format!("request {number} of {client:?} is in progress twice")))
}

/// What is in the database, also while it is down.
fn effects(_: &ClientRequest, node: &Node<'_, Member>) -> Effects {
    match (node.state, node.storage) {
        (Some(State::Database(me)), _) | (None, Some(Stored::Database(me))) => me.effects.clone(),
        _ => Effects::new(),
    }
}

fn of_database(effects: &[Effects]) -> impl Iterator<Item = (Id, &[usize])> {
    effects.iter().flatten().map(|(client, effects)| (*client, effects.as_slice()))
}

fn twice(_: &ClientRequest, effects: &[Effects]) -> Option<Evidence> {
    of_database(effects).find_map(|(client, effects)| {
        let (_, number) = effects.iter().enumerate().find(|(ix, number)| effects[..*ix].contains(number))?;
        Some(Evidence::new(format!("request {number} of {client:?} has taken effect twice")))
    })
}

fn out_of_order(_: &ClientRequest, effects: &[Effects]) -> Option<Evidence> {
    of_database(effects).find_map(|(client, effects)| {
        let pair = effects.windows(2).find(|pair| pair[0] > pair[1])?;
        Some(Evidence::new(format!("request {} of {client:?} takes effect after request {}", pair[1], pair[0])))
    })
}

/// The number of the open request of a client, also while it is down.
fn open(_: &ClientRequest, node: &Node<'_, Member>) -> Option<usize> {
    match node.storage? {
        Stored::Client(number) => Some(*number),
        Stored::Database(_) => None,
    }
}

fn without_effect(_: &ClientRequest, nodes: &[(Option<usize>, Effects)]) -> Option<Evidence> {
    let has_effect = |client: Id, number: usize| {
        nodes.iter().any(|(_, effects)| effects.get(&client).is_some_and(|effects| effects.contains(&number)))
    };
    let clients = (0..).map(Id::from).zip(nodes).filter_map(|(id, (open, _))| Some((id, (*open)?)));
    let mut answered = clients.flat_map(|(id, open)| (1..open).map(move |number| (id, number)));
    let (client, number) = answered.find(|(client, number)| !has_effect(*client, *number))?;
    Some(Evidence::new(format!("request {number} of {client:?} is answered, and has not taken effect")))
}

fn unanswered(it: &ClientRequest, node: &Node<'_, Member>) -> bool {
    open(it, node).is_some_and(|number| number <= it.params.requests)
}
