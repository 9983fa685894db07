//! The library's SQL database, etcd and queue as services.
//!
//! Set `type Service = Served<Database>`, and call it with an [`Ask`]. The reply is `None` if the session is closed.
//! The types of requests and replies are those of the crate `quorate-stores`, which is [`models`] here.

use std::collections::BTreeSet;
use std::fmt::Display;

use quorate::model::Datum;
pub use quorate_stores as models;
use quorate_stores::server::etcd::{Etcd, Range};
use quorate_stores::server::queue::Queue;
use quorate_stores::server::{Calls, Effects, Expiry, Session, Store};
use quorate_stores::sql::Database;
use serde::{Serialize, Serializer};

use crate::message::Caller;
use crate::service::Service;

/// A store that can be [`Served`].
pub trait Servable: Store<Request: Datum + Ord, Reply: Datum + Ord> + Datum + Default {
    /// Its role in reports.
    const ROLE: &'static str;

    /// See [`Service::has_same_contents`].
    fn has_same_contents(&self, other: &Self) -> bool {
        self == other
    }
}

impl Servable for Database {
    const ROLE: &'static str = "database";

    fn has_same_contents(&self, other: &Self) -> bool {
        self.durable() == other.durable()
    }
}

impl Servable for Etcd {
    const ROLE: &'static str = "etcd";

    fn has_same_contents(&self, other: &Self) -> bool {
        let all = Range::Prefix("".into());
        self.range(&all).eq(other.range(&all))
    }
}

impl Servable for Queue {
    const ROLE: &'static str = "queue";

    fn has_same_contents(&self, other: &Self) -> bool {
        self.messages().eq(other.messages())
    }
}

/// A call to a store. A node numbers its sessions as it likes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[non_exhaustive]
pub enum Ask<R> {
    /// A request on a session of its own.
    Once(R),
    /// A request on this session, such as a statement of a transaction, or a watch.
    On(u8, R),
    /// Waits for the next event of this session.
    Next(u8),
    /// Closes this session. The store rolls back its transaction, and ends its watches.
    Close(u8),
}

/// A store with the calls that wait for it. Leases and visibility timeouts may expire at any moment.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Served<T: Servable> {
    store: T,
    /// A session is named by the epoch of its node, and by its number.
    calls: Calls<T::Reply, (u16, u8), Caller>,
    timers: BTreeSet<Expiry>,
    /// Empty between steps.
    renewed: BTreeSet<String>,
    /// Replies that an expiry has caused.
    due: Vec<(Caller, Option<T::Reply>)>,
}

impl<T: Servable> Default for Served<T> {
    fn default() -> Self {
        T::default().into()
    }
}

/// For an initial state.
impl<T: Servable> From<T> for Served<T> {
    fn from(store: T) -> Self {
        Self { store, calls: Calls::default(), timers: BTreeSet::new(), renewed: BTreeSet::new(), due: Vec::new() }
    }
}

impl<T: Servable> Served<T> {
    /// The store, for properties.
    pub fn store(&self) -> &T {
        &self.store
    }

    fn apply(&mut self, effects: Effects<T::Reply>) {
        for (timer, time) in effects.timers {
            self.renewed.extend(self.timers.remove(&timer).then(|| name(&timer)));
            self.timers.extend(time.map(|_| timer));
        }
        let answered = self.calls.settle(effects.replies, |session| self.store.has_session(session));
        self.due.extend(answered.into_iter().map(|(caller, reply)| (caller, Some(reply))));
    }

    fn close(&mut self, session: Session) {
        self.due.extend(self.calls.close(session).into_iter().map(|caller| (caller, None)));
        let effects = self.store.disconnect(session);
        self.apply(effects);
    }
}

impl<T: Servable> Service for Served<T> {
    const ROLE: Option<&'static str> = Some(T::ROLE);
    type Request = Ask<T::Request>;
    type Reply = Option<T::Reply>;

    fn handle(&mut self, caller: Caller, ask: &Self::Request) -> Vec<(Caller, Self::Reply)> {
        let client = caller.node;
        let epoch = caller.tag.epoch;
        let dead = self.calls.of(client).filter(|(_, name)| name.is_some_and(|(earlier, _)| *earlier < epoch));
        dead.map(|(session, _)| session).collect::<Vec<_>>().into_iter().for_each(|session| self.close(session));
        let (number, request) = match ask {
            Ask::Once(request) => (None, Some(request)),
            Ask::On(number, request) => (Some(*number), Some(request)),
            Ask::Next(number) | Ask::Close(number) => (Some(*number), None),
        };
        let name = number.map(|number| (epoch, number));
        let open = name.and_then(|name| self.calls.find(client, &name));
        if request.is_some() || open.is_some() && matches!(ask, Ask::Next(_)) {
            let session = self.calls.open(client, name).unwrap_or_else(|refusal| refusal.raise());
            self.calls.wait(session, caller);
            let effects = request.map(|request| self.store.serve(session, request)).unwrap_or_default();
            self.apply(effects);
        } else {
            open.into_iter().for_each(|session| self.close(session));
            self.due.push((caller, None));
        }
        self.take_replies()
    }

    fn not_explored(ask: &Self::Request) -> Vec<&'static str> {
        match ask {
            Ask::On(..) => vec!["a session that ends before its node closes it, or calls again after a restart"],
            _ => Vec::new(),
        }
    }

    fn expiring(&self) -> BTreeSet<String> {
        self.timers.iter().map(name).collect()
    }

    fn take_renewed(&mut self) -> BTreeSet<String> {
        std::mem::take(&mut self.renewed)
    }

    fn expire(&mut self, wanted: &str) {
        let Some(timer) = self.timers.iter().find(|timer| name(timer) == wanted).cloned() else { return };
        self.timers.remove(&timer);
        let effects = self.store.expire(&timer);
        self.apply(effects);
    }

    fn take_replies(&mut self) -> Vec<(Caller, Self::Reply)> {
        std::mem::take(&mut self.due)
    }

    fn has_same_contents(&self, other: &Self) -> bool {
        self.store.has_same_contents(&other.store)
    }

    fn request_label(ask: &Self::Request) -> String {
        match ask {
            Ask::Once(request) | Ask::On(0, request) => request.to_string(),
            Ask::On(number, request) => format!("session {number}: {request}"),
            Ask::Next(_) => "next event".to_owned(),
            Ask::Close(number) => format!("close session {number}"),
        }
    }

    fn reply_label(reply: &Self::Reply) -> String {
        reply.as_ref().map_or(&"closed" as &dyn Display, |reply| reply).to_string()
    }
}

/// Reports add the word "expires".
fn name(timer: &Expiry) -> String {
    match timer {
        Expiry::Lease(lease) => format!("lease {lease}"),
        Expiry::Visibility(number) => format!("the visibility of message {number}"),
        other => format!("{other:?}"),
    }
}

impl<T: Servable> Serialize for Served<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.store.serialize(serializer)
    }
}
