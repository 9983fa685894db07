//! When do the two ends of a [session](crate::cluster#sessions) learn of a partition?
//!
//! Across a partition, the notice of a closed connection usually has no deadline. The pings of a session give it one. Take
//! a session of 9 s, and a partition at the time 0:
//!
//! | time | the client gets its notice at 1 s | the client gets it as late as it can |
//! |--:|---|---|
//! | 0 s | the server starts a timer of 6 to 9 s | the same |
//! | 6 s | the session may end | the notice is overdue |
//! | 9 s | the session must end | the session may end, and must |
//!
//! That is so for an idle client. If it sends a request at 2 s, its notice is not overdue before 8 s, and the session may
//! still end at 6 s. A client that keeps sending need not notice anything until the partition heals.
//!
//! A client that is paused notices nothing, and its session ends all the same.

use quorate_system::system::Word;

use super::Words;
use crate::cluster::nodes::{NodeEvent, NodeState};
use crate::cluster::rules::{Flights, InboxRules, WHOLE, message_of};

/// The word of `server` from which the next tick of its clock starts. `None` if a notice must arrive before that tick.
pub(crate) fn with_sessions_in_time(words: &Words, server: usize, state: &[Word]) -> Option<Word> {
    let rules = words.rules();
    let mut word = state[server];
    if !rules.has_connections() || rules.layout().split_of(state) == WHOLE {
        return Some(word);
    }

    for client in 0..rules.node_count() {
        if must_start_timer(words, server, client, state) {
            return None;
        }
        if waiting_notice(words, client, server, state).is_some() {
            word = with_lead_kept(words, server, word, client)?;
        }
    }
    Some(word)
}

/// Whether only the lead limits the notice from `server` to `client`. That is so even if the partition cuts only the other
/// direction, because a server that gets no ping sends no answer.
pub(crate) fn is_silent_session(words: &Words, server: usize, client: usize, state: &[Word]) -> bool {
    let split = words.rules().layout().split_of(state);

    words.rules().splits().separates(split, server, client)
        && ticks_to_notice(words, words.state(server, state[server]), client).is_some()
        && waiting_notice(words, client, server, state).is_some()
}

/// The word of `client` after a partition has swallowed its request to `server`. If the two have a session, the notice of
/// the client waits for its patience. `nodes` has the words of all nodes.
pub(crate) fn after_swallowed_request(words: &Words, server: usize, client: usize, nodes: &[Word]) -> Word {
    let word = nodes[client];
    if !words.rules().environment().bounds_delays() {
        return word;
    }
    let Some(patience_ticks) = patience(words, server, nodes[server], client) else { return word };

    let notice = words.graphs().channels().notice(client, server);
    let mut flights = Flights::from(words.inbox(client, word));
    for flight in flights.iter_mut().filter(|flight| Some(message_of(**flight)) == notice) {
        *flight = InboxRules::postponed(*flight, patience_ticks);
    }
    words.intern(client, words.state_number(client, word), flights[..].into())
}

/// The patience of `client`. `None` if it has no session at the server with this word.
///
/// Only the timer of a session says that there is one. If the server has yet to take its notice, that sets the timer.
fn patience(words: &Words, server: usize, word: Word, client: usize) -> Option<u32> {
    let graphs = words.graphs();
    if !words.state(server, word).is_up() {
        return None;
    }

    let mut state = words.state_number(server, word);
    if let Some(notice) = next_notice(words, server, word, client) {
        state = graphs.effect(server, state, NodeEvent::Deliver(notice)).state;
    }
    graphs.lists().timers(graphs.state(server, state)).iter().filter_map(|set| set.patience_of(client)).max()
}

/// Whether a notice waits that starts the timer of a session. A real server counts from the start of the silence.
fn must_start_timer(words: &Words, server: usize, client: usize, state: &[Word]) -> bool {
    let Some(notice) = waiting_notice(words, server, client, state) else { return false };

    let graphs = words.graphs();
    let after = graphs.effect(server, words.state_number(server, state[server]), NodeEvent::Deliver(notice)).state;
    ticks_to_notice(words, graphs.state(server, after), client).is_some()
}

/// The word of `server` if `client` notices nothing for one more tick. `None` if it is too late for that.
fn with_lead_kept(words: &Words, server: usize, word: Word, client: usize) -> Option<Word> {
    match ticks_to_notice(words, words.state(server, word), client) {
        None => Some(word),
        Some(0) => None,
        Some(_) => {
            let (state, inbox) = words.parts(server, word);
            let later = words.graphs().effect(server, state, NodeEvent::Unanswered(client as u32)).state;
            Some(words.word(server, later, inbox))
        }
    }
}

/// Within how many ticks `client` must notice the silence. `None` if the server has no timer for a session of it.
///
/// A client that has restarted may have several sessions. Its present one is the last to end.
fn ticks_to_notice(words: &Words, server: &NodeState, client: usize) -> Option<u32> {
    let timers = words.graphs().lists().timers(server).iter();
    timers.filter_map(|set| Some(set.span.latest?.saturating_sub(set.lead_of(client)?))).max()
}

/// The notice from `peer` to `node`, if it would be overdue without a partition.
fn waiting_notice(words: &Words, node: usize, peer: usize, state: &[Word]) -> Option<u32> {
    next_notice(words, node, state[node], peer).filter(|_| words.overdue(node, state[node]).senders.contains(&peer))
}

/// The notice from `peer`, if it is the first message of that node in the inbox behind a word.
fn next_notice(words: &Words, node: usize, word: Word, peer: usize) -> Option<u32> {
    let notice = words.graphs().channels().notice(node, peer)?;
    let mut messages = words.inbox(node, word).iter().map(|flight| message_of(*flight));

    messages.find(|message| words.graphs().sender(node, *message) == peer).filter(|first| *first == notice)
}
