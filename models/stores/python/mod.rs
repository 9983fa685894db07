//! The stores for models in Python.
//!
//! There a store is an ordinary node, so crashes, timers, symmetry and a user's own methods need nothing special. Its
//! state is two terms: `stored`, which survives a crash and which properties read, and `live`. The node passes both to
//! [`answer`] with each command, and gets the new ones back. A program enables this with
//! [`register_stores`](quorate::external::register_stores).
//!
//! | `action` | other fields | does |
//! |---|---|---|
//! | `call` | `client`, `session`, `opens`, `caller`, `command` | executes a command; without one, reads the next event |
//! | `close` | `client`, `session` | closes that session, or without one all sessions of the client |
//! | `expire` | `timer` | handles a timer |
//! | `restart` | | sets the timers again |
//! | `label` | `command` or `timer` | returns its `label` |
//!
//! The answer has `stored`, `live`, `replies`, `timers` and `changes`, or else a `refusal`. A statement of SQL may have
//! functions of rows. Then the answer may be what it `needs`, and the node asks again with one more of its `results`.

mod hosted;
mod others;
mod redis;
mod sql;

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use quorate::Id;
use quorate::dynamic::Term;
use quorate::model::Refusal;

use self::hosted::{Hosted, Outcome, or_default};
use crate::objects::Bucket;
use crate::plain::{Plain, tuple};
use crate::server::etcd::Etcd;
use crate::server::queue::Queue;
use crate::server::redis::Redis;
use crate::server::{Calls, Effects, Expiry, Session, Word};

/// Answers a request of the module `quorate.stores`.
pub fn answer(request: &Term) -> Term {
    let answer = catch_unwind(AssertUnwindSafe(|| match &*String::read(&request["store"])? {
        "redis" => act::<Redis>(request),
        "sql" => act::<sql::Sql>(request),
        "etcd" => act::<Etcd>(request),
        "queue" => act::<Queue>(request),
        "bucket" => act::<Bucket<Word>>(request),
        _ => None,
    }));
    let refusal = match answer {
        Ok(Some(answer)) => return answer,
        Ok(None) => "an argument of the command has a wrong type, or is out of range; see docs/stores.md".to_owned(),
        Err(payload) => payload.downcast::<Refusal>().unwrap_or_else(|other| resume_unwind(other)).reason().to_owned(),
    };
    Term::record([("refusal", refusal.term())])
}

fn encoded(outcome: Outcome) -> Term {
    match outcome {
        Ok(value) => tuple([Term::Null, value]),
        Err((name, message)) => tuple([name.into(), message.term()]),
    }
}

fn act<T: Hosted>(request: &Term) -> Option<Term> {
    let action = String::read(&request["action"])?;
    if action == "label" {
        let timer = Expiry::read(&request["timer"]).map(|timer| timer.to_string());
        let label = timer.or_else(|| Some(T::request(&request["command"])?.to_string()))?;
        return Some(Term::record([("label", label.term())]));
    }
    let before = T::load(&request["stored"], &request["live"][0], request)?;
    let mut host =
        Host { store: before.clone(), calls: or_default(&request["live"][1])?, replies: vec![], timers: vec![] };
    let effects = match action.as_str() {
        "call" => host.call(Id::read(&request["client"])?, request)?,
        "close" => host.close(Id::read(&request["client"])?, Option::read(&request["session"])?.as_ref()),
        "expire" => host.store.expire(&Expiry::read(&request["timer"])?),
        "restart" => host.store.restart(),
        _ => return None,
    };
    host.apply(effects);
    if let Some(needs) = host.store.needs() {
        return Some(Term::record([("needs", needs)]));
    }
    let (stored, live) = host.store.save();
    Some(Term::record([
        ("stored", stored),
        ("live", tuple([live, host.calls.term()])),
        ("replies", Term::List(host.replies.into())),
        ("timers", Term::List(host.timers.into())),
        ("changes", host.store.changes_since(&before).term()),
    ]))
}

/// A store during one action.
struct Host<T> {
    store: T,
    calls: Calls<Term, Term, Term>,
    /// Each is a caller and its outcome.
    replies: Vec<Term>,
    /// Each is a timer, and the bounds of its time unless it is cancelled.
    timers: Vec<Term>,
}

impl<T: Hosted> Host<T> {
    /// `opens` says what the command does with its session: `never` needs an open one, `once` a new one, `again`
    /// replaces an open one, and `null` takes either.
    fn call(&mut self, client: Id, request: &Term) -> Option<Effects<T::Reply>> {
        let (name, caller) = (Option::<Term>::read(&request["session"])?, request["caller"].clone());
        let open = name.as_ref().and_then(|name| self.calls.find(client, name));
        match (Option::<String>::read(&request["opens"])?.as_deref(), open) {
            (Some("never"), None) => {
                self.fail(caller);
                return Some(Effects::default());
            }
            (Some("once"), Some(_)) => {
                Refusal::new("a task begins a transaction inside another; pass the outer one, or spawn a task").raise()
            }
            (Some("again"), Some(_)) => {
                let effects = self.close(client, name.as_ref());
                self.apply(effects);
            }
            _ => {}
        }
        let session = self.calls.open(client, name).unwrap_or_else(|refusal| refusal.raise());
        self.calls.wait(session, caller);
        Some(match &request["command"] {
            Term::Null => Effects::default(),
            command => self.store.serve(session, &T::request(command)?),
        })
    }

    /// The calls of a client that has lost all its connections get no answer: it has died, or knows already.
    fn close(&mut self, client: Id, name: Option<&Term>) -> Effects<T::Reply> {
        let sessions = self.calls.of(client).filter(|(_, other)| name.is_none() || name == *other);
        let mut all = Effects::default();
        for session in sessions.map(|(session, _)| session).collect::<Vec<Session>>() {
            self.calls.close(session).into_iter().filter(|_| name.is_some()).for_each(|caller| self.fail(caller));
            let effects = self.store.disconnect(session);
            all.replies.extend(effects.replies);
            all.timers.extend(effects.timers);
        }
        all
    }

    fn fail(&mut self, caller: Term) {
        let closed = encoded(Err(("ConnectionError", "the session is closed".to_owned())));
        self.replies.push(Term::List([caller, closed].into()));
    }

    fn apply(&mut self, effects: Effects<T::Reply>) {
        let replies = effects.replies.into_iter().map(|(session, reply)| (session, encoded(T::outcome(reply))));
        let answered = self.calls.settle(replies.collect(), |session| self.store.has_session(session));
        self.replies.extend(answered.into_iter().map(|(caller, outcome)| Term::List([caller, outcome].into())));
        let ms = |ms: u64| Term::Int(ms.try_into().unwrap_or(i64::MAX));
        for (timer, time) in effects.timers {
            let bounds = time.into_iter().flat_map(|time| [ms(*time.start()), ms(*time.end())]);
            self.timers.push(Term::List(std::iter::once(timer.term()).chain(bounds).collect()));
        }
    }
}
