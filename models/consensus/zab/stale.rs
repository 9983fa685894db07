//! Messages that will never change anything.

use quorate::model::Node;
use quorate::{Envelope, Id};

use super::{Body, Client, Learner, Link, Member, Msg, Params, Server, Standing, State, Status, Stored};

/// Whether a message can never change anything. The number of a server's attempts and a client's open request survive a
/// crash.
pub(super) fn is_stale(params: &Params, node: &Node<'_, Member>, Envelope { src, msg, .. }: &Envelope<Msg>) -> bool {
    let (me, durable) = match (node.state, node.storage) {
        (Some(State::Server(me)), _) => (Some(me), &me.durable),
        (None, Some(Stored::Server(durable))) => (None, durable),
        (Some(State::Client(Client { request: open })), _) | (None, Some(Stored::Client { request: open })) => {
            return matches!(msg, Msg::Reply { request, .. } if request < open);
        }
        (None, None) => return false,
    };
    let attempts = params.attempts_of(node.id);
    match msg {
        Msg::Packet { link, seq, body } => is_over(me, durable.attempt, *src, (*link, *seq), body),
        msg => is_past(me, durable.attempt >= attempts, params.may_be_elected(node.id), msg),
    }
}

/// Whether a server, which may be down, waits for a message from the leader that it has elected.
fn waits(me: Option<&Server>) -> bool {
    me.is_some_and(|me| matches!(me.role, Status::Looking) && me.election.is_some() && !me.looks_for())
}

/// Whether a packet was already handled, or belongs to a closed connection.
fn is_over(me: Option<&Server>, attempt: usize, src: Id, (link, seq): (Link, usize), body: &Body) -> bool {
    let own = if body.is_of_leader() { link.follower } else { link.leader };
    let is_over_in_attempt = match me.map(|me| &me.role) {
        Some(Status::Following { received, .. }) if body.is_of_leader() => seq < *received,
        Some(Status::Leading { learners, .. }) if !body.is_of_leader() => {
            let has_taken = |known: &Learner| (link.follower, seq) < (known.link.follower, known.received);
            learners.get(&src).is_some_and(has_taken)
        }
        Some(Status::Looking | Status::Following { .. } | Status::Leading { .. }) | None => !waits(me),
    };
    own < attempt || own == attempt && is_over_in_attempt
}

/// Whether a message is useless to a server that has no attempts left, or that can never lead. A server without a state
/// is down, and will restart as looking.
fn is_past(me: Option<&Server>, has_tried: bool, may_be_elected: bool, msg: &Msg) -> bool {
    let role = me.map_or(&Status::Looking, |me| &me.role);
    match msg {
        Msg::Request { reads: false, .. } => !matches!(role, Status::Leading { .. }) && (has_tried || !may_be_elected),
        Msg::Request { reads: true, .. } => has_tried && matches!(role, Status::Looking) && !waits(me),
        Msg::Lead { .. } => has_tried && !waits(me),
        Msg::Notification { standing, .. } => {
            let is_asked = *standing == Standing::Looking && me.is_some_and(|me| !me.looks_for());
            has_tried && !is_asked
        }
        Msg::Packet { .. } | Msg::Reply { .. } => true,
    }
}
