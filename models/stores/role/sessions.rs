//! What the client library in a node knows of its sessions with ZooKeeper.

use std::collections::{BTreeMap, VecDeque};

use quorate::Id;

use super::wire::Content;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(super) struct Ensembles {
    /// Whether the node has restarted, so that a server may still have its earlier sessions.
    pub(super) has_restarted: bool,
    /// For each ensemble that the node has called.
    pub(super) sessions: BTreeMap<Id, Session>,
    /// The messages that are not handled yet. The first one lists children.
    pub(super) held: VecDeque<(Id, Content)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(super) struct Session {
    pub(super) number: u8,
    pub(super) state: State,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(super) enum State {
    /// Calls wait until the server knows that the node has restarted.
    Opening,
    Connected,
    Suspended,
}
