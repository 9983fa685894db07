//! A member as a machine, with a bounded number of each input.

use std::collections::BTreeSet;
use std::fmt;
use std::marker::PhantomData;

use serde::Serialize;
use stateright::actor::Id;

use super::super::status::requests_of;
use super::super::{Setup, Status};
use super::{Input, Member};
use crate::machine::{IoOf, Machine, Observe};
use crate::model::Deviations;

crate::params! {
    /// The size of the cluster and the bounds of a run. A restart renews the budgets of a server.
    #[non_exhaustive]
    pub struct Bounds {
        /// Servers.
        pub servers: usize = 3, in 1..=5;
        /// Servers that are no voters in the first configuration.
        pub spares: usize = 0, in 0..=4;
        /// A server stands for election only while its term is below this.
        pub terms: usize = 2, in 1..=20;
        /// Client requests to each leader.
        pub requests: usize = 1, in 0..=5;
        /// Heartbeat timeouts of each server, while it leads.
        pub heartbeats: usize = 0, in 0..=5;
        /// Reads from each server.
        pub reads: usize = 0, in 0..=5;
        /// Snapshots that each server takes.
        pub snapshots: usize = 0, in 0..=5;
        /// Membership changes that each server is asked for, while it leads.
        pub changes: usize = 0, in 0..=5;
        /// Events of the protocol's own, at each server.
        pub events: usize = 0, in 0..=5;
    }
}

/// Gives a [`Member`] its inputs.
pub struct Driver<M: Member> {
    pub(super) bounds: Bounds,
    pub(super) deviations: Deviations<M::Deviation>,
    pub(super) of: PhantomData<fn() -> M>,
}

impl<M: Member> Clone for Driver<M> {
    fn clone(&self) -> Self {
        Self { bounds: self.bounds.clone(), ..*self }
    }
}

impl<M: Member> fmt::Debug for Driver<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Driver").field("bounds", &self.bounds).field("deviations", &self.deviations).finish()
    }
}

/// The timer that starts a local [`Input`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[non_exhaustive]
pub enum Trigger<Event> {
    /// [`Input::ElectionTimeout`].
    Election,
    /// [`Input::Request`].
    Request,
    /// [`Input::Heartbeat`].
    Heartbeat,
    /// [`Input::Read`].
    Read(u64),
    /// [`Input::Snapshot`].
    Snapshot,
    /// [`Input::AddVoter`].
    AddVoter(Id),
    /// [`Input::RemoveVoter`].
    RemoveVoter(Id),
    /// [`Input::Event`].
    #[serde(untagged)]
    Event(Event),
}

/// What is left of the budgets of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Budgets {
    heartbeats: usize,
    /// The numbers of the reads, the next one last.
    pub(super) reads: Vec<u64>,
    snapshots: usize,
    changes: usize,
    events: usize,
}

/// The observation of a member.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct View<Rest, Event> {
    /// What the properties read of the node, from [`Member::status`].
    pub status: Status,
    /// Everything else that affects the node's behaviour, as [`Member::Rest`] observes it.
    pub rest: Rest,
    pub(super) left: Budgets,
    /// The events of its own that can happen.
    #[serde(skip)]
    events: Vec<Event>,
}

impl<M: Member> Machine for Driver<M> {
    type Node = (M, Budgets);
    type Msg = M::Msg;
    type Timer = Trigger<M::Event>;
    type Disk = M::Disk;
    type Seen = View<M::Rest, M::Event>;
    const IS_DUMPED: bool = M::Rest::IS_DUMP;

    fn boot(&self, me: Id, disk: Option<&M::Disk>, io: &mut IoOf<Self>) -> Self::Node {
        let Bounds { servers, spares, heartbeats, reads, snapshots, changes, events, .. } = self.bounds;
        // The digits of a read are its server, whether that has restarted, and its count. A late reply to a read from
        // before a crash then answers no new one.
        let base = 100 * usize::from(me) + 10 * usize::from(io.is_restart());
        let reads = (1..=reads).rev().map(|count| (base + count) as u64).collect();
        let setup = Setup { me, servers, voters: servers - spares, deviations: self.deviations };
        (M::boot(setup, disk, io), Budgets { heartbeats, reads, snapshots, changes, events })
    }

    fn receive(&self, (member, _): &mut Self::Node, from: Id, message: &M::Msg, io: &mut IoOf<Self>) {
        member.handle(Input::Message(from, message), io);
    }

    fn fire(&self, (member, left): &mut Self::Node, trigger: &Self::Timer, io: &mut IoOf<Self>) {
        let (input, budget) = match trigger {
            Trigger::Election => (Input::ElectionTimeout, None),
            Trigger::Request => {
                let Status { term, log, .. } = member.status();
                (Input::Request(format!("{term}.{}", requests_of(term, &log) + 1)), None)
            }
            Trigger::Heartbeat => (Input::Heartbeat, Some(&mut left.heartbeats)),
            Trigger::Read(read) => {
                left.reads.pop();
                (Input::Read(*read), None)
            }
            Trigger::Snapshot => (Input::Snapshot, Some(&mut left.snapshots)),
            Trigger::AddVoter(server) => (Input::AddVoter(*server), Some(&mut left.changes)),
            Trigger::RemoveVoter(server) => (Input::RemoveVoter(*server), Some(&mut left.changes)),
            Trigger::Event(event) => (Input::Event(event), Some(&mut left.events)),
        };
        if let Some(budget) = budget {
            *budget -= 1;
        }
        member.handle(input, io);
    }

    fn see(&self, (member, left): &Self::Node) -> Self::Seen {
        let mut events = if left.events > 0 { member.events() } else { Vec::new() };
        events.sort();
        View { status: member.status(), rest: M::Rest::observe(member, M::OMITTED), left: left.clone(), events }
    }

    fn timers(&self, View { status, left, events, .. }: &Self::Seen) -> BTreeSet<Self::Timer> {
        let Status { term, leads, ref log, committed, compacted, ref voters, .. } = *status;
        let mut timers: BTreeSet<_> = events.iter().cloned().map(Trigger::Event).collect();
        let mut set = |is_due: bool, trigger| timers.extend(is_due.then_some(trigger));
        set(!leads && term < self.bounds.terms as u64, Trigger::Election);
        set(leads && requests_of(term, log) < self.bounds.requests, Trigger::Request);
        set(leads && left.heartbeats > 0, Trigger::Heartbeat);
        set(committed > compacted && left.snapshots > 0, Trigger::Snapshot);
        for server in (0..self.bounds.servers).map(Id::from).filter(|_| leads && left.changes > 0) {
            set(!voters.contains(&server), Trigger::AddVoter(server));
            set(voters.contains(&server) && voters.len() > 1, Trigger::RemoveVoter(server));
        }
        timers.extend(left.reads.last().map(|read| Trigger::Read(*read)));
        timers
    }

    fn fingerprint(&self, (member, _): &Self::Node) -> Option<String> {
        member.fingerprint()
    }
}
