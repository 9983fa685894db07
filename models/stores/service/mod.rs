//! Each store as it is deployed: with its options, its timers, and the steps that it takes by itself.
//!
//! A [`Store`] only executes requests. For example, [`server::etcd::Etcd`](crate::server::etcd::Etcd) sets a timer for each
//! lease. Its *service* knows that a real server grants at least 2 s, and revokes a lease up to 0.5 s late. The
//! [actor](crate::actor) adds sessions and lost connections to any service. Roles in Rust and nodes in Python both run that actor.
//!
//! A service has three kinds of *steps*:
//!
//! | kind | example | is taken |
//! |---|---|---|
//! | choice | the victim of a deadlock | in the end, and before time passes |
//! | timed step | the commit of a single write | in the end, or within its time |
//! | detour | a duplicate of a message | at any moment, or never |

pub(crate) mod bucket;
pub(crate) mod clients;
pub(crate) mod etcd;
mod followers;
pub(crate) mod queue;
pub(crate) mod redis;
pub(crate) mod sql;
pub(crate) mod zookeeper;

use std::fmt::Display;

use quorate::Id;
use quorate::model::Ids;

use crate::server::{Effects, Expiry, Session, Store};

/// What a store knows of its check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Setting {
    /// The nodes that are no stores.
    pub(crate) clients: Ids,
    pub(crate) is_timed: bool,
    /// In timed mode, the longest time that a message takes. `None` if that has no bound.
    pub(crate) delay_ms: Option<u32>,
    /// Whether the store can crash.
    pub(crate) may_crash: bool,
    pub(crate) pauses: Pauses,
    /// How many requests, and the sessions of how many connections, one client can leave behind.
    pub(crate) late: u8,
    /// Whether the store has the races that multiply its states. A check adds them once a request could have
    /// [noticed](crate::server::Note::WithholdsRaces) one.
    pub(crate) has_all_races: bool,
}

/// The pauses of a check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Pauses {
    pub(crate) count: u8,
    /// The nodes that can be paused.
    pub(crate) nodes: Ids,
    /// `None` if a pause may last for any time.
    pub(crate) longest_ms: Option<u32>,
}

/// What becomes of a request whose connection closes while it is in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// Nothing could notice its arrival.
    Lost,
    /// It may arrive at any later time, also after requests of the next connection.
    Late,
    /// The same for a request of a session, which the store must keep together with that session.
    Kept,
    /// It may still arrive, but only before the next connection.
    Last,
}

/// When a store writes its contents to its disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Saving {
    /// Before it replies.
    AtOnce,
    /// In a later step.
    Later,
    Never,
}

/// A store with the rules of its deployment.
#[allow(unused_variables, reason = "the defaults ignore their arguments")]
pub(crate) trait Service: Store {
    /// Something that the server does by itself.
    type Step: Clone + Ord + Display;

    fn setting(&self) -> &Setting;

    /// Whether a request has no effect, and is answered at once.
    fn is_read(&self, request: &Self::Request) -> bool;

    /// The fate of a request that is no read, or that belongs to a session.
    fn fate(&self, request: &Self::Request, has_session: bool) -> Fate {
        if has_session { Fate::Kept } else { Fate::Late }
    }

    /// Whether the sessions of a lost connection may stay open while the server serves the client's next one.
    fn may_linger(&self) -> bool {
        true
    }

    /// Whether other sessions can notice that the server has not yet closed this one, as they do if it holds a lock.
    fn lingers(&self, session: Session) -> bool {
        false
    }

    /// Whether they can notice that this request of a lost session still arrives.
    fn matters_late(&self, session: Session, request: &Self::Request) -> bool {
        true
    }

    /// Whether the waiting request of a session has no effect, so that only its caller can notice it.
    fn only_reads(&self, session: Session) -> bool {
        false
    }

    /// Each session that waits for a lock, with its holder, in the order of their arrival.
    fn waits(&self) -> Vec<(Session, Session)> {
        Vec::new()
    }

    /// Handles the loss of a connection, after its sessions were closed.
    fn lose(&mut self, client: Id) -> Effects<Self::Reply> {
        Effects::default()
    }

    /// Follows [`Store::restart`] after a crash, and not at the first start.
    fn recover(&mut self) -> Effects<Self::Reply> {
        Effects::default()
    }

    fn saving(&self) -> Saving {
        Saving::AtOnce
    }

    /// The client whose [session](quorate::short::Context::set_session_timer) this timer ends.
    fn client_of_session_timer(&self, expiry: &Expiry) -> Option<Id> {
        None
    }

    /// The options of each open choice. The oldest must come first: then fairness serves each in the end.
    fn choices(&self) -> Vec<Vec<Self::Step>> {
        Vec::new()
    }

    /// Each timed step with its longest time in milliseconds. With 0 it may come at any moment.
    fn timed_steps(&self) -> Vec<(Self::Step, u32)> {
        Vec::new()
    }

    fn detours(&self) -> Vec<Self::Step> {
        Vec::new()
    }

    /// Takes a step of any kind. `None` if it is not possible now.
    fn take(&mut self, step: &Self::Step) -> Option<Effects<Self::Reply>>;
}
