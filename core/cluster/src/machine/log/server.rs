//! A replica as a machine, with timeouts and client requests.

use std::collections::BTreeSet;
use std::fmt;
use std::marker::PhantomData;

use serde::Serialize;
use stateright::actor::Id;

use super::status::requests_of;
use super::{Event, IoOf, Replica, Seen, Setup};
use crate::machine::Machine;
use crate::model::{Deviations, Gather};

/// A replica with a bounded number of elections and requests.
pub struct Server<R: Replica> {
    pub(super) servers: usize,
    pub(super) deviations: Deviations<R::Deviation>,
    /// A server stands for election only while its term is below this.
    pub(super) terms: u64,
    /// The number of requests to each leader.
    pub(super) requests: usize,
    pub(super) of: PhantomData<fn() -> R>,
}

impl<R: Replica> Clone for Server<R> {
    fn clone(&self) -> Self {
        Self { ..*self }
    }
}

impl<R: Replica> fmt::Debug for Server<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Server").field("deviations", &self.deviations).finish_non_exhaustive()
    }
}

/// A local event of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Timer {
    /// Its election timeout expires.
    Election,
    /// A client asks it to append an entry.
    Request,
}

crate::rename! { no ids in Timer }

impl<R: Replica> Machine for Server<R> {
    type Node = R;
    type Msg = R::Msg;
    type Timer = Timer;
    type Disk = R::Disk;
    type Seen = Seen<R::Rest>;

    fn boot(&self, me: Id, disk: Option<&R::Disk>, io: &mut IoOf<R>) -> R {
        R::boot(Setup { me, servers: self.servers, voters: self.servers, deviations: self.deviations }, disk, io)
    }

    fn receive(&self, node: &mut R, from: Id, message: &R::Msg, io: &mut IoOf<R>) {
        node.handle(Event::Message(from, message), io);
    }

    fn fire(&self, node: &mut R, timer: &Timer, io: &mut IoOf<R>) {
        match timer {
            Timer::Election => node.handle(Event::ElectionTimeout, io),
            Timer::Request => {
                let seen = node.see();
                node.handle(Event::Request(format!("{}.{}", seen.term, requests_of(seen.term, &seen.log) + 1)), io);
            }
        }
    }

    fn see(&self, node: &R) -> Seen<R::Rest> {
        node.see()
    }

    fn fingerprint(&self, node: &R) -> Option<String> {
        node.fingerprint()
    }

    fn timers(&self, seen: &Seen<R::Rest>) -> BTreeSet<Timer> {
        let election = (!seen.leads && seen.term < self.terms).then_some(Timer::Election);
        let request = (seen.leads && requests_of(seen.term, &seen.log) < self.requests).then_some(Timer::Request);
        election.into_iter().chain(request).gather()
    }
}
