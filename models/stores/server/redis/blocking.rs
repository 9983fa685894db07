//! `BLPOP`, `BRPOP` and `BLMOVE`, and the clients that wait in them.
//!
//! Source: the page of `BLPOP` on redis.io. Clients are served after a whole command, transaction or script: the keys in
//! the order in which they got an item, and for each key the client that has waited longest.

use std::collections::VecDeque;

use super::executed::{Executed, Problem};
use super::keys::{Data, Keys};
use super::wire::Reply;
use crate::plain::plain;
use crate::server::{Expiry, Word};

/// A blocking command.
#[derive(Clone, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(super) struct Pop {
    /// The command that does the same without waiting.
    name: Word,
    keys: Vec<Word>,
    /// For `LMOVE`: the other list, and the two ends.
    destination: Vec<Word>,
}

impl Pop {
    /// The pop and its timeout in milliseconds, which is 0 for none. `None` for any other command.
    pub(super) fn parse(command: &[Word]) -> Option<Executed<(Self, u64)>> {
        let [name, arguments @ .., timeout] = command else { return None };
        let (name, (keys, destination)) = match (name.upper().as_str(), arguments.len()) {
            ("BLPOP", count @ 1..) => ("LPOP", arguments.split_at(count)),
            ("BRPOP", count @ 1..) => ("RPOP", arguments.split_at(count)),
            ("BLMOVE", 4) => ("LMOVE", arguments.split_at(1)),
            _ => return None,
        };
        let pop = Self { name: name.into(), keys: keys.to_vec(), destination: destination.to_vec() };
        Some(match timeout.text().and_then(|text| text.parse::<f64>().ok()) {
            Some(0.0) => Ok((pop, 0)),
            Some(seconds @ 0.0..1e9) => Ok((pop, ((seconds * 1e3).round() as u64).max(1))),
            _ => Err(Problem::Error("ERR timeout is not a float or out of range".to_owned())),
        })
    }

    /// Takes an item of the first list that has one, or replies nil.
    pub(super) fn attempt(&self, keys: &mut Keys) -> Executed {
        let mut replies = self.keys.iter().map(|key| self.take(key, keys));
        replies.find(|reply| !matches!(reply, Ok(Reply::Nil))).unwrap_or(Ok(Reply::Nil))
    }

    fn take(&self, key: &Word, keys: &mut Keys) -> Executed {
        let item = keys.execute(&[&[self.name.clone(), key.clone()], &self.destination[..]].concat())?;
        let names_key = self.destination.is_empty() && item != Reply::Nil;
        Ok(if names_key { Reply::Array(vec![Reply::Text(key.clone()), item]) } else { item })
    }
}

/// A client that waits.
#[derive(Clone, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(super) struct Waiter<S> {
    pub(super) session: S,
    pub(super) pop: Pop,
    pub(super) timer: Option<Expiry>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Blocked<S> {
    /// Oldest first.
    waiters: Vec<Waiter<S>>,
    /// The lists that some of them wait for, in the order of their creation. Invariant: empty between two steps.
    ready: VecDeque<Word>,
}

plain! {
    struct Pop { name, keys, destination }
    struct Waiter<crate::server::Session> { session, pop, timer }
    struct Blocked<crate::server::Session> { waiters, ready }
}

impl<S> Default for Blocked<S> {
    fn default() -> Self {
        Self { waiters: Vec::new(), ready: VecDeque::new() }
    }
}

fn is_list(key: &Word, keys: &Keys) -> bool {
    matches!(keys.data.get(key), Some(Data::List(_)))
}

impl<S: PartialEq> Blocked<S> {
    pub(super) fn add(&mut self, waiter: Waiter<S>) {
        self.waiters.push(waiter);
    }

    pub(super) fn contains(&self, session: &S) -> bool {
        self.waiters.iter().any(|waiter| waiter.session == *session)
    }

    pub(super) fn remove(&mut self, session: &S) -> Option<Waiter<S>> {
        self.waiters.extract_if(.., |waiter| waiter.session == *session).next()
    }

    #[cfg(feature = "python")]
    pub(super) fn keys(&self) -> impl Iterator<Item = &Word> {
        self.waiters.iter().flat_map(|waiter| &waiter.pop.keys)
    }

    /// Notes the list that a command has created, if a client waits for it.
    pub(super) fn note_ready(&mut self, keys: &Keys) {
        for key in self.waiters.iter().flat_map(|waiter| &waiter.pop.keys) {
            if is_list(key, keys) && !self.ready.contains(key) {
                self.ready.push_back(key.clone());
            }
        }
    }

    /// Serves the next client whose list has an item.
    pub(super) fn serve_next(&mut self, keys: &mut Keys) -> Option<(Waiter<S>, Executed)> {
        loop {
            let key = self.ready.front()?;
            let is_served = |waiter: &mut Waiter<S>| is_list(key, keys) && waiter.pop.keys.contains(key);
            let Some(waiter) = self.waiters.extract_if(.., is_served).next() else {
                self.ready.pop_front();
                continue;
            };
            let reply = waiter.pop.take(key, keys);
            // `BLMOVE` may have filled the list of another client.
            self.note_ready(keys);
            return Some((waiter, reply));
        }
    }
}
