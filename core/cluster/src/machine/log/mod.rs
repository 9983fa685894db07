//! Checks replicated logs, such as implementations of Raft and Multi-Paxos.
//!
//! Implement [`Member`] for the node and its loop. [`LogCluster`] is then a protocol with parameters and properties.
//! [`Replica`] and [`ReplicatedLog`] have only elections and requests, and support symmetry. The [`laws`] also work
//! without either.
//!
//! | file | contains |
//! |---|---|
//! | `laws`, `status` | the properties of any replicated log, and what they read of a server |
//! | `past`, `reads` | the histories of leaders and committed entries, and of reads |
//! | `cluster` | members, their inputs, and their protocol |
//! | `protocol`, `server` | the same for replicas |

mod cluster;
pub mod laws;
mod past;
mod protocol;
mod reads;
mod server;
mod status;

use std::fmt;

use serde::Serialize;
use stateright::actor::Id;

pub use self::cluster::{Bounds, Driver, Feature, Input, LogCluster, Member, NoEvent, Record, Records, Trigger, View};
pub use self::past::{Fact, Past};
pub use self::protocol::{Params, ReplicatedLog};
pub use self::reads::{ReadFact, Reads};
pub use self::server::{Server, Timer};
pub use self::status::Status;
use super::Io;
use crate::model::{Datum, Deviation, Deviations, ProtocolInfo, Rename, Renaming, Symmetry};

/// The network and disk of a replica.
pub type IoOf<R> = Io<<R as Replica>::Msg, <R as Replica>::Disk>;

/// A function that declares which servers are interchangeable.
pub type DeclareSymmetry<R> = fn(&ReplicatedLog<R>) -> Symmetry<ReplicatedLog<R>>;

/// A node of a replicated log, with the loop that its user writes around it.
pub trait Replica: Sized + 'static {
    /// The name and description of the protocol.
    const CARD: ProtocolInfo;
    /// `Some(ReplicatedLog::all_servers)` if servers are interchangeable. It allows the reduction `symmetry`.
    const SYMMETRY: Option<DeclareSymmetry<Self>> = None;
    /// The mistakes that the loop can make; [`NoDeviation`](crate::model::NoDeviation) if there are none.
    type Deviation: Deviation;
    /// A message between nodes. [`Packet`](super::Packet) wraps messages that do not implement `Ord`.
    type Msg: Datum + Ord;
    /// What survives a crash.
    type Disk: Datum;
    /// The [part of the observation](Seen::rest) that is specific to the crate.
    type Rest: Datum;

    /// Starts a node, also after a crash: `disk` is what it saved last, if anything.
    fn boot(setup: Setup<Self::Deviation>, disk: Option<&Self::Disk>, io: &mut IoOf<Self>) -> Self;

    /// Handles an event.
    fn handle(&mut self, event: Event<&Self::Msg>, io: &mut IoOf<Self>);

    /// Observes the node.
    fn see(&self) -> Seen<Self::Rest>;

    /// The whole state of the node as text. Optional: see [`Machine::fingerprint`](super::Machine::fingerprint).
    fn fingerprint(&self) -> Option<String> {
        None
    }
}

/// The configuration of a node.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Setup<D: Deviation> {
    /// The node. Ids count from 0.
    pub me: Id,
    /// The number of servers.
    pub servers: usize,
    /// The number of voters in the first configuration. They have the lowest ids.
    pub voters: usize,
    /// The enabled mistakes.
    pub deviations: Deviations<D>,
}

/// An event that a node handles.
#[derive(Clone, Debug)]
pub enum Event<Msg> {
    /// A message arrives.
    Message(Id, Msg),
    /// The election timeout expires, and the node stands for election.
    ElectionTimeout,
    /// A client asks the leader to append this data, which has the form `TERM.NUMBER`.
    Request(String),
}

/// The observation of a node: everything that affects its behaviour.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Seen<Rest> {
    /// Its term or ballot. A term has at most one leader.
    pub term: u64,
    /// Whether it leads in this term.
    pub leads: bool,
    /// Its log, from the first entry on.
    pub log: Vec<Entry>,
    /// Number of entries that it knows to be committed.
    pub committed: usize,
    /// The requests that its state machine has applied, in order.
    pub applied: Vec<String>,
    /// Everything else, such as its vote and the progress of its followers.
    pub rest: Rest,
}

impl<Rest: Clone + Rename> Rename for Seen<Rest> {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        Self { rest: self.rest.rename(names), ..self.clone() }
    }
}

/// An entry of a log.
#[derive(Clone, Debug, Eq, PartialOrd, Ord, Hash, Serialize)]
#[expect(clippy::derived_hash_with_manual_eq, reason = "`eq` gives the same results as a derived one")]
pub struct Entry {
    /// The term in which a leader appended it.
    pub term: u64,
    /// The client's request; empty for a no-op, which the state machine does not apply.
    pub data: String,
}

/// Avoids `memcmp` for no-ops. An empty string points to unmapped memory, where the masked load of AVX-512 is very slow.
impl PartialEq for Entry {
    #[inline]
    fn eq(&self, Self { term, data }: &Self) -> bool {
        self.term == *term && if data.is_empty() { self.data.is_empty() } else { self.data == *data }
    }
}

impl From<(u64, String)> for Entry {
    fn from((term, data): (u64, String)) -> Self {
        Self { term, data }
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.data.as_str() {
            "" => write!(f, "an empty entry of term {}", self.term),
            data => write!(f, "{data:?} of term {}", self.term),
        }
    }
}
