//! What the client library does for ZooKeeper, whose sessions outlive connections.
//!
//! The library reconnects by itself, and begins a new session after one has expired or was closed. A handler gets these
//! events on connection 0:
//!
//! | event | meaning |
//! |---|---|
//! | `Err(Failure::Lost)` | the connection is lost, and with it all watches. If calls are open, they get this instead |
//! | `Ok(Reply::Resumed)` | the library has connected again, and still has its session |
//! | `Ok(Reply::Expired)` | the session has ended. Further calls belong to a new one |
//! | `Ok(Reply::Watched(..))` | a watch has fired |
//!
//! A server lists children in any order. So the library holds such an answer, and all that follows it, until a choice has
//! put the names in one order.

use quorate::Id;

use super::client::{Delivery, Turn};
use super::sessions::{Session, State};
use super::wire::{Call, Command, Content, Effect, Failure, Own, Reply};
use crate::actor::Opens;
use crate::server::Note;
use crate::server::zookeeper::{self, Event, Request};

/// The line of the library's own requests.
const OWN_LINE: u8 = u8::MAX;
/// The most children of which every order is explored.
const ORDERED_CHILDREN_MAX: usize = 5;
const ORDER_KEY: &str = "children";

impl Delivery {
    /// Whether it is no result of a call.
    pub(super) fn is_event(&self) -> bool {
        use zookeeper::Reply::{Expired, Resumed, Watched};
        matches!(self.result, Ok(Reply::ZooKeeper(Expired | Resumed | Watched(..))))
    }
}

fn children(content: &mut Content) -> Option<&mut Vec<String>> {
    match content {
        Content::Answer { reply: Some(Reply::ZooKeeper(zookeeper::Reply::Children(names, _))), .. } => Some(names),
        _ => None,
    }
}

/// Each order of these names.
fn orders(names: &[String]) -> Vec<Vec<String>> {
    let Some((first, rest)) = names.split_first() else { return vec![Vec::new()] };
    let with_first = |order: Vec<String>| {
        (0..=order.len()).map(move |place| [&order[..place], std::slice::from_ref(first), &order[place..]].concat())
    };
    orders(rest).into_iter().flat_map(with_first).collect()
}

impl Turn<'_> {
    /// The command with the number of its session, if it is for ZooKeeper. `None` if it must wait for that session.
    pub(super) fn in_session(&mut self, store: Id, command: Command) -> Option<Command> {
        let Command::ZooKeeper(_, request) = command else { return Some(command) };
        let ensembles = &mut self.library.ensembles;
        if !ensembles.sessions.contains_key(&store) {
            let state = if ensembles.has_restarted { State::Opening } else { State::Connected };
            ensembles.sessions.insert(store, Session { number: 0, state });
            if state == State::Opening {
                self.send_own(store, Command::Forget);
            }
        }

        let session = self.library.ensembles.sessions.get_mut(&store).filter(|it| it.state != State::Opening)?;
        let number = session.number;
        session.number = number.wrapping_add((request == Request::Close).into());
        Some(Command::ZooKeeper(number, request))
    }

    pub(super) fn receive_from_ensemble(&mut self, store: Id, mut content: Content) {
        // The notice could as well have overtaken what is held.
        if content == Content::Closed && !self.library.ensembles.held.is_empty() {
            self.library.ensembles.held.retain(|(other, _)| *other != store);
            self.handle_event(store, Event::Closed, false);
            self.effects.push(Effect::Choose(ORDER_KEY.to_owned(), Vec::new()));
            return self.release_held();
        }
        if !self.library.ensembles.held.is_empty() {
            return self.library.ensembles.held.push_back((store, content));
        }

        let is_awaited = matches!(content, Content::Answer { line, .. } if self.is_awaited(store, line));
        match children(&mut content).filter(|names| is_awaited && names.len() > 1) {
            Some(names) if names.len() <= ORDERED_CHILDREN_MAX => {
                let mut options = Vec::from_iter(orders(names).into_iter().map(Own::Order));
                options.sort();
                self.effects.push(Effect::Choose(ORDER_KEY.to_owned(), options));
                return self.library.ensembles.held.push_back((store, content));
            }
            Some(_) => {
                self.links.report(self.link(store), &Note::FixedOrder("other orders of more than five children"));
            }
            None => {}
        }
        self.handle_message(store, content);
    }

    /// Handles the held answer with its children in this order.
    pub(super) fn order_children(&mut self, order: Vec<String>) {
        let Some((store, mut content)) = self.library.ensembles.held.pop_front() else { return };
        if let Some(names) = children(&mut content) {
            *names = order;
        }
        self.handle_message(store, content);
        self.release_held();
    }

    fn release_held(&mut self) {
        for (store, content) in std::mem::take(&mut self.library.ensembles.held) {
            self.receive_from_ensemble(store, content);
        }
    }

    fn handle_message(&mut self, store: Id, content: Content) {
        let Some(session) = self.library.ensembles.sessions.get_mut(&store) else { return };
        match content {
            Content::Closed => self.handle_event(store, Event::Closed, false),
            Content::Event(None, event) => self.handle_event(store, event, true),
            Content::Event(Some(id), event) => {
                if session.state != State::Opening && id.number() == Some(session.number.into()) {
                    self.handle_event(store, event, true);
                }
            }
            Content::Answer { line: OWN_LINE, .. } if session.state == State::Opening => {
                session.state = State::Connected;
                self.numbers(store).into_iter().for_each(|number| self.continue_line(store, number));
            }
            Content::Answer { line: OWN_LINE, .. } => {}
            _ => self.receive_on_line(store, content),
        }
    }

    /// `are_answered` says whether the answers to the open calls are still to come.
    fn handle_event(&mut self, store: Id, event: Event, are_answered: bool) {
        let Some(&Session { number, state }) = self.library.ensembles.sessions.get(&store) else { return };
        let reply = |reply| Some(Ok(Reply::ZooKeeper(reply)));

        let (next, result) = match (event, state) {
            (Event::Reachable, State::Opening) => return self.send_own(store, Command::Forget),
            (Event::Reachable, _) => return self.send_own(store, Command::Resume(number)),
            (_, State::Opening) | (Event::Resumed, State::Connected) => return,
            (Event::Closed, _) => {
                let has_failed = if are_answered { self.fail_calls(store) } else { self.lose_connections(store) };
                let is_news = state == State::Connected && !has_failed;
                (Session { number, state: State::Suspended }, is_news.then_some(Err(Failure::Lost)))
            }
            (Event::Resumed, _) => {
                self.links.report(
                    self.link(store),
                    &Note::NotExplored("a client that restores its watches when it reconnects"),
                );
                (Session { number, state: State::Connected }, reply(zookeeper::Reply::Resumed))
            }
            (Event::Expired | Event::Rejected, _) => {
                (Session { number: number.wrapping_add(1), state: State::Connected }, reply(zookeeper::Reply::Expired))
            }
            (Event::Watched(path, change), _) => {
                (Session { number, state }, reply(zookeeper::Reply::Watched(path, change)))
            }
        };
        self.library.ensembles.sessions.insert(store, next);
        self.deliveries.extend(result.map(|result| Delivery { store, connection: 0, result }));
    }

    fn send_own(&mut self, store: Id, command: Command) {
        let call = Call { command: Some(command), session: None, opens: Opens::IfNeeded };
        self.effects.push(Effect::Send(store, Content::Call(OWN_LINE, call)));
    }
}
