//! What steps do to [connections](crate::cluster#connections). They change the inboxes of both ends.
//!
//! A connection has no state of its own. A node learns that it has closed from a *notice*, which is a message from the
//! peer in its inbox. Suppose that a server answers a client and then crashes:
//!
//! | step | the client's inbox | the server's inbox |
//! |---|---|---|
//! | the server answers the first of two requests | answer | second request |
//! | it crashes, and restarts | answer, notice | |
//! | the client takes the answer, and sends on the closed connection | notice | |
//! | it takes the notice, and sends on a new connection | | third request |
//!
//! The notice can also overtake the messages before it. An answer is then lost. A request outlives its connection:
//!
//! | step | the server's inbox |
//! |---|---|
//! | the connection is reset while a write is in flight | *stranded* write, notice |
//! | the client sends a read on its next connection | stranded write, notice, read |
//! | either the stranded write arrives, and its answer is discarded | notice, read |
//! | or the notice overtakes it. It can now arrive after the read, or be lost | read, *late* write |
//!
//! A late write is no part of the server's state, so it costs the decoupled search no branch until it takes effect. A store
//! in another process knows its sessions, and says itself what a message becomes at each of those two changes.
//!
//! Such a protocol may also declare that one end *serves* the other. While the server is down, it *refuses* each request with
//! another notice.
//!
//! A `word` numbers a node's state and inbox. That of the stepping node is the one *before* its step, and `nodes` has
//! the words after it so far. A `place` is an index into an inbox, which has each sender's messages together and in
//! order.

use quorate_system::system::{StepKind, Word};

use super::moves::Move;
use super::repeats::remove_replaced;
use crate::behaviour::Kind;
use crate::cluster::nodes::NodeGraphs;
use crate::cluster::rules::{Flights, is_late, message_of};
use crate::cluster::words::{Words, after_swallowed_request};

/// The connections of a cluster. Its methods edit the words of all nodes, indexed by node.
pub(super) struct Connections<'a> {
    words: &'a Words,
    graphs: &'a NodeGraphs,
}

impl<'a> Connections<'a> {
    pub(super) fn of(words: &'a Words) -> Self {
        Self { words, graphs: words.graphs() }
    }

    /// Applies what a step of `node` takes and sends on its connections.
    ///
    /// A request to a server that is down has two fates, so it waits for the server while a notice waits for the client.
    /// Whichever comes first, the restart or the delivery of the notice, removes the other's part.
    pub(super) fn carry(&self, node: usize, word: Word, step: &Move<'_>, split: Word, nodes: &mut [Word]) {
        if let Some(place) = step.place() {
            self.take_notice(node, word, place, nodes);
        } else if step.kind == StepKind::Restart {
            self.withdraw_refusals(node, word, nodes);
        }

        for (peer, bundle) in step.sends().filter(|(peer, _)| self.graphs.channels().are_connected(node, *peer)) {
            let is_closed = self.is_closed(node, word, step, peer);
            self.send(node, peer, bundle, is_closed, nodes);
            if is_closed && self.words.rules().splits().separates(split, node, peer) {
                nodes[node] = after_swallowed_request(self.words, peer, node, nodes);
            }
        }
    }

    /// A server has restarted in time for the requests that wait for it, so their clients get no notice. Its crash has
    /// lost all earlier requests, so each of these was refused.
    fn withdraw_refusals(&self, server: usize, word: Word, nodes: &mut [Word]) {
        for (client, its_word) in nodes.iter_mut().enumerate() {
            if self.graphs.channels().serves(server, client) && self.has_messages_of(server, word, client) {
                *its_word = self.without_messages_of(client, *its_word, server);
            }
        }
    }

    /// Sends a bundle of messages on a connection. It is lost if that `is_closed`, and otherwise waits even for a peer
    /// that is down or cut off.
    fn send(&self, node: usize, peer: usize, bundle: u32, is_closed: bool, nodes: &mut [Word]) {
        // If earlier requests wait for the server, the notice is only their refusal, and this one shares their fate.
        let is_refused = self.graphs.channels().serves(peer, node) && self.words.state(peer, nodes[peer]).is_down();
        let is_carried = !is_closed || (is_refused && self.has_messages_of(peer, nodes[peer], node));

        // A repeated read replaces its earlier attempt even if it is lost itself.
        remove_replaced(self.words, node, peer, bundle, nodes);
        if is_carried {
            nodes[peer] = self.words.put(peer, nodes[peer], bundle);
        }
        if is_refused {
            nodes[node] = self.with_notice(node, nodes[node], peer);
        }
    }

    /// The places of the notices that can overtake the messages before them. Those are then lost or late.
    pub(super) fn overtaking_notices(&self, node: usize, inbox: &[u32]) -> impl Iterator<Item = usize> {
        let peer_count = if self.words.rules().has_connections() { self.words.rules().node_count() } else { 0 };

        (0..peer_count).filter(move |peer| self.graphs.channels().is_overtaken(node, *peer)).filter_map(move |peer| {
            let notice = self.graphs.channels().notice(node, peer)?;
            let place = inbox.iter().position(|flight| message_of(*flight) == notice)?;

            // A notice with no message of its sender before it can be delivered anyway.
            let is_behind = self.graphs.sender(node, message_of(inbox[place.checked_sub(1)?])) == peer;
            (is_behind && self.words.rules().inbox().may_arrive(inbox[place])).then_some(place)
        })
    }

    /// If the message at `place` is a notice, applies what it does to other messages.
    fn take_notice(&self, node: usize, word: Word, place: usize, nodes: &mut [Word]) {
        let flight = self.words.inbox(node, word)[place];
        if !self.graphs.is_notice(node, message_of(flight)) {
            return;
        }

        let peer = self.sender(node, flight);
        self.overtake(node, word, place, nodes);

        // The notice of a server that is down refuses the requests that wait for it.
        if self.graphs.channels().serves(peer, node) && self.words.state(peer, nodes[peer]).is_down() {
            nodes[peer] = self.without_messages_of(peer, nodes[peer], node);
        }
    }

    /// Loses the answers before the notice at `place`, and makes the requests before it late ones.
    fn overtake(&self, node: usize, word: Word, place: usize, nodes: &mut [Word]) {
        let channels = self.graphs.channels();
        let peer = self.sender(node, self.words.inbox(node, word)[place]);

        // The step has removed the notice, which has moved none of the messages before it.
        let mut rest = Vec::new();
        let mut overtaken = Vec::new();
        for (at, &flight) in self.words.inbox(node, nodes[node]).iter().enumerate() {
            if at < place && self.sender(node, flight) == peer { &mut overtaken } else { &mut rest }.push(flight);
        }
        if overtaken.is_empty() {
            return;
        }

        let mut replaced = Vec::new();
        if channels.may_be_late(node, peer) {
            rest.extend(self.words.late_requests(node, word, &overtaken));
        } else if channels.stranded_max(node, peer) > 0 {
            replaced.extend(overtaken.iter().flat_map(|flight| self.graphs.corrupted(node, message_of(*flight))));
        }
        let rest = self.words.rules().inbox().in_order(rest, |message| self.graphs.channel(node, message));
        nodes[node] = self.with_messages(node, nodes[node], Flights::from(&rest[..]), replaced);
    }

    /// Whether the flight at `place` is a request whose connection has closed. It has left its sender, so no partition stops it.
    pub(super) fn has_outlived(&self, node: usize, inbox: &[u32], place: usize) -> bool {
        let peer = self.sender(node, inbox[place]);
        let is_notice = |flight: &u32| Some(message_of(*flight)) == self.graphs.channels().notice(node, peer);
        self.graphs.channels().may_be_late(node, peer)
            && (is_late(inbox[place]) || inbox[place..].iter().any(is_notice))
    }

    /// Whether what a step of `node` sends to `peer` is discarded: a notice from `peer` is on its way, or the step takes a late
    /// request of it.
    ///
    /// The step that takes the notice already sends on the next connection.
    fn is_closed(&self, node: usize, word: Word, step: &Move<'_>, peer: usize) -> bool {
        let notice = self.graphs.channels().notice(node, peer);
        self.words.inbox(node, word).iter().enumerate().any(|(place, flight)| match Some(place) == step.place() {
            true => is_late(*flight) && self.sender(node, *flight) == peer,
            false => Some(message_of(*flight)) == notice,
        })
    }

    /// The sender of an entry in the inbox of `node`.
    #[inline]
    fn sender(&self, node: usize, flight: u32) -> usize {
        self.graphs.sender(node, message_of(flight))
    }

    fn has_messages_of(&self, node: usize, word: Word, peer: usize) -> bool {
        self.words.inbox(node, word).iter().any(|flight| self.sender(node, *flight) == peer)
    }

    /// Whether the inbox has a message of `peer` other than its notice.
    fn has_request_of(&self, node: usize, word: Word, peer: usize) -> bool {
        let mut of_peer = self.words.inbox(node, word).iter().filter(|flight| self.sender(node, **flight) == peer);
        of_peer.any(|flight| !is_late(*flight) && !self.graphs.is_notice(node, message_of(*flight)))
    }

    /// Closes the connections that a step of `node` from this word breaks.
    pub(super) fn after_step(&self, node: usize, word: Word, step: &Move<'_>, nodes: &mut [Word]) {
        let channels = self.graphs.channels();
        if step.kind == StepKind::Drop {
            // A connection never loses a message silently. The number of a drop is the place of its message.
            let sender = self.graphs.sender(node, self.words.message_at(node, word, step.number as usize));
            if channels.are_connected(node, sender) {
                // The lost request may be stranded too, so it is taken from the word before the step.
                if channels.stranded_max(node, sender) > 0 || channels.may_be_late(node, sender) {
                    nodes[node] =
                        self.words.word(node, self.words.state_number(node, nodes[node]), self.inbox(node, word));
                }
                self.reset(node, sender, nodes);
            }
        } else if step.kind.is_crash() {
            // What the node has sent stays in flight, before the notice. What was on its way to the node is lost.
            for peer in (0..nodes.len()).filter(|peer| channels.are_connected(node, *peer)) {
                nodes[node] = self.without_messages_of(node, nodes[node], peer);
                if channels.stranded_max(peer, node) > 0 {
                    nodes[peer] = self.with_stranded_only(peer, nodes[peer], node);
                }
                nodes[peer] = self.with_notice(peer, nodes[peer], node);
            }
        }
    }

    /// Resets the connections of which a new partition cuts a direction.
    pub(super) fn after_split(&self, split: Word, nodes: &mut [Word]) {
        for &(one, other) in &self.graphs.behaviour().outline().connections {
            if !self.words.rules().splits().separates(split, one, other) {
                continue;
            }

            let directions = [(one, other), (other, one)];
            let requests = directions.map(|(to, from)| self.has_request_of(to, nodes[to], from).then_some((to, from)));
            self.reset(one, other, nodes);
            for (to, from) in requests.into_iter().flatten() {
                nodes[from] = after_swallowed_request(self.words, to, from, nodes);
            }
        }
    }

    /// Loses or strands what is in flight on a connection, and gives both ends a notice.
    fn reset(&self, one: usize, other: usize, nodes: &mut [Word]) {
        for (node, peer) in [(one, other), (other, one)] {
            nodes[node] = self.with_notice(node, self.with_stranded_only(node, nodes[node], peer), peer);
        }
    }

    /// The word of `node` in which only the stranded requests are left of the messages from `peer`.
    ///
    /// Beyond the most that may stay, one further message lets the server name that bound. It is what the notice becomes.
    fn with_stranded_only(&self, node: usize, word: Word, peer: usize) -> Word {
        if self.graphs.channels().may_be_late(node, peer) {
            return word;
        }

        let rest = self.without_messages_of(node, word, peer);
        let most = self.graphs.channels().stranded_max(node, peer);
        let Some(notice) = self.graphs.channels().notice(node, peer).filter(|_| most > 0) else { return rest };

        // What is before an earlier notice is stranded already.
        let mut messages = Vec::from_iter(self.words.inbox(node, word).iter().map(|flight| message_of(*flight)));
        messages.retain(|message| self.graphs.sender(node, *message) == peer);
        let mut connections = messages.rsplitn(2, |message| *message == notice);
        let present = connections.next().unwrap_or_default();
        let mut stranded = connections.next().unwrap_or_default().to_vec();
        stranded.extend(present.iter().flat_map(|message| self.graphs.corrupted(node, *message)));

        if stranded.len() > most {
            let beyond = self.graphs.corrupted(node, notice);
            stranded.retain(|message| !beyond.contains(message));

            // The numbers of messages depend on the order of their discovery, and a state must not.
            let value = |message: &u32| self.graphs.message(node, *message).message;
            stranded.sort_by(|one, other| self.graphs.behaviour().compare(Kind::Message, value(one), value(other)));
            stranded.truncate(most);
            stranded.extend(beyond);
        }
        self.with_messages(node, word, Flights::from(self.words.inbox(node, rest)), stranded)
    }

    /// The word with the state of `word`, and an inbox of `flights` to which `messages` were sent.
    fn with_messages(&self, node: usize, word: Word, mut flights: Flights, messages: Vec<u32>) -> Word {
        for message in messages {
            self.words.rules().inbox().add(&mut flights, message, |message| self.graphs.channel(node, message));
        }
        self.words.intern(node, self.words.state_number(node, word), flights[..].into())
    }

    fn inbox(&self, node: usize, word: Word) -> u32 {
        self.words.parts(node, word).1
    }

    fn without_messages_of(&self, node: usize, word: Word, peer: usize) -> Word {
        let rest = self.words.inbox(node, word).iter().copied().filter(|flight| self.sender(node, *flight) != peer);
        self.words.intern(node, self.words.state_number(node, word), rest.collect())
    }

    /// The word of `node` with a notice after the messages from `peer`, unless that is the last of them. A node that is
    /// down had no connection: it gets no notice, and none of the messages that waited for it.
    fn with_notice(&self, node: usize, word: Word, peer: usize) -> Word {
        let notice = self.graphs.channels().notice(node, peer).filter(|_| !self.words.state(node, word).is_down());
        let Some(notice) = notice else { return self.without_messages_of(node, word, peer) };

        // Two notices in a row are one, or repeated faults would fill the inbox without end.
        let mut flights = Flights::from(self.words.inbox(node, word));
        let last =
            flights.iter().rfind(|it| !is_late(**it) && self.sender(node, **it) == peer).map(|it| message_of(*it));
        if last != Some(notice) {
            self.words.rules().inbox().add(&mut flights, notice, |message| self.graphs.channel(node, message));
        }
        self.words.intern(node, self.words.state_number(node, word), flights[..].into())
    }
}
