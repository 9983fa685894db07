//! The protocol of a replicated log: parameters, members and properties.

use std::fmt;
use std::marker::PhantomData;

use super::laws::{self, Logs};
use super::{Fact, Past, Replica, Server, Status};
use crate::machine::{Observed, RealNode};
use crate::model::{
    Deviations, Facts, NetworkKind, Property, Protocol, ProtocolInfo, Reductions, Rename, Roster, Step, Symmetry,
};

crate::params! {
    /// The size of the cluster and the bounds of a run.
    pub struct Params {
        /// Servers.
        pub servers: usize = 3, in 1..=5;
        /// A server stands for election only while its term is below this.
        pub terms: usize = 2, in 1..=20;
        /// Client requests to each leader.
        pub requests: usize = 1, in 0..=5;
    }
}

/// A cluster of replicas, with the properties of a replicated log.
pub struct ReplicatedLog<R: Replica> {
    params: Params,
    deviations: Deviations<R::Deviation>,
    of: PhantomData<fn() -> R>,
}

impl<R: Replica> fmt::Debug for ReplicatedLog<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ReplicatedLog").field("params", &self.params).field("deviations", &self.deviations).finish()
    }
}

impl<R: Replica<Msg: Rename, Disk: Rename, Rest: Rename>> ReplicatedLog<R> {
    /// Declares all servers interchangeable: see [`Replica::SYMMETRY`].
    pub fn all_servers(&self) -> Symmetry<Self> {
        Symmetry::of_roles(&self.roster(), &["server"])
    }
}

impl<R: Replica> Protocol for ReplicatedLog<R> {
    const CARD: ProtocolInfo = R::CARD;
    const REDUCTIONS: Reductions = Reductions { symmetry: R::SYMMETRY.is_some(), ..Reductions::NONE };
    type Params = Params;
    type Deviation = R::Deviation;
    type Actor = RealNode<Server<R>>;
    type History = Past;

    fn new(params: Params, deviations: Deviations<R::Deviation>) -> Result<Self, String> {
        Ok(Self { params, deviations, of: PhantomData })
    }

    fn roster(&self) -> Roster<Self::Actor> {
        let Params { servers, terms, requests } = self.params;
        let server = Server { servers, deviations: self.deviations, terms: terms as u64, requests, of: PhantomData };
        Roster::new().role("server", vec![RealNode(server); servers])
    }

    /// Replicas usually communicate over TCP.
    fn network(&self) -> NetworkKind {
        NetworkKind::Fifo
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        R::SYMMETRY.map(|declare| declare(self))
    }

    fn history(&self) -> Past {
        Past::default()
    }

    fn observe(&self, step: &Step<'_, Self::Actor>, facts: &mut Facts<Fact>) {
        facts.extend(laws::facts::<Self>(step));
    }

    fn properties() -> Vec<Property<Self>> {
        laws::properties()
    }
}

impl<R: Replica> Logs for ReplicatedLog<R> {
    fn status(seen: &Observed<Server<R>>) -> Status {
        Status::new(seen.term, seen.leads, seen.log.clone(), seen.committed, seen.applied.clone())
    }
}
