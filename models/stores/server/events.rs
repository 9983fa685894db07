//! The messages of ZooKeeper that answer no request.

use serde::Serialize;

/// What has happened to a watched node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum Change {
    /// It was created.
    Created,
    /// It was deleted.
    Deleted,
    /// It was set.
    Data,
    /// A child was created or deleted.
    Children,
}

/// What an ensemble sends besides its replies.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(crate) enum Event {
    Watched(String, Change),
    Expired,
    /// A request names a session that has expired.
    Rejected,
    /// The server closes the connection. The answers that follow are lost.
    Closed,
    /// The client can connect again.
    Reachable,
    Resumed,
}
