//! Members of a replicated log: their inputs, and what they add to the check.

mod driver;
mod protocol;

use serde::Serialize;
use stateright::actor::Id;

pub use self::driver::{Bounds, Driver, Trigger, View};
pub use self::protocol::{LogCluster, Record, Records};
use super::{Setup, Status};
use crate::machine::{Io, Observe};
use crate::model::{Datum, Deviation, Property, ProtocolInfo};

/// A node of a replicated log, with the loop that its user writes around it.
pub trait Member: Sized + 'static {
    /// The name and description of the protocol.
    const CARD: ProtocolInfo;
    /// What it handles besides messages, elections and requests. A check that asks for anything else is refused.
    const FEATURES: &'static [Feature] = &[];
    /// The fields that a [dump](crate::machine::Dump) of the node omits, such as `metrics`.
    const OMITTED: &'static [&'static str] = &[];
    /// The mistakes that the loop can make; [`NoDeviation`](crate::model::NoDeviation) if there are none.
    type Deviation: Deviation;
    /// A message between nodes. [`Wrapped`](crate::machine::Wrapped) takes any that has `Debug` or `Serialize`.
    type Msg: Datum + Ord;
    /// What survives a crash.
    type Disk: Datum;
    /// Local events of your own; [`NoEvent`] if there are none.
    type Event: Datum + Ord;
    /// Everything besides the status that affects the node's behaviour. [`Dump`](crate::machine::Dump) is all that its
    /// `Debug` shows.
    type Rest: Observe<Self>;

    /// Starts a node, also after a crash: `disk` is what it saved last, if anything.
    fn boot(setup: Setup<Self::Deviation>, disk: Option<&Self::Disk>, io: &mut Io<Self::Msg, Self::Disk>) -> Self;

    /// Handles an input.
    fn handle(&mut self, input: Input<'_, Self::Msg, Self::Event>, io: &mut Io<Self::Msg, Self::Disk>);

    /// What the properties read.
    fn status(&self) -> Status;

    /// The events of your own that can happen now. The parameter `events` bounds how many do.
    fn events(&self) -> Vec<Self::Event> {
        Vec::new()
    }

    /// Properties of your own. The state of a node dereferences to its [`View`].
    fn properties() -> Vec<Property<LogCluster<Self>>> {
        Vec::new()
    }

    /// The whole state of the node as text. Optional: see [`Machine::fingerprint`](crate::machine::Machine::fingerprint).
    fn fingerprint(&self) -> Option<String> {
        None
    }
}

/// A kind of input that a member may handle. Each has a [parameter](Bounds) of the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Feature {
    /// [`Input::Heartbeat`].
    Heartbeats,
    /// [`Input::Read`].
    Reads,
    /// [`Input::Snapshot`].
    Snapshots,
    /// [`Input::AddVoter`] and [`Input::RemoveVoter`], and a first configuration of [some servers](Setup::voters).
    Changes,
}

/// Something that a member handles.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Input<'a, Msg, Event> {
    /// A message arrives.
    Message(Id, &'a Msg),
    /// The election timeout of a server that does not lead expires. The server may be no voter.
    ElectionTimeout,
    /// A client asks the leader to append this data, which has the form `TERM.NUMBER`.
    Request(String),
    /// The heartbeat timeout of the leader expires.
    Heartbeat,
    /// A client asks any server for a linearizable read, with a number that no other server gets. The server may drop
    /// it. Report its answer in [`Status::answers`].
    Read(u64),
    /// Any server takes a snapshot of its committed entries. Report it in [`Status::compacted`].
    Snapshot,
    /// An operator asks the leader to add a server that is not among its [`Status::voters`]. The leader may refuse.
    AddVoter(Id),
    /// An operator asks the leader to remove one of its voters, which may be itself but is not the last.
    RemoveVoter(Id),
    /// One of the member's own [events](Member::events).
    Event(&'a Event),
}

/// For members without events of their own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum NoEvent {}
