//! Requests, replies and events.

use std::fmt::{self, Display, Formatter};

use serde::Serialize;

use crate::plain::plain;
use crate::server::events::Change;
use crate::server::{Session, Word};
use crate::text::joined;

/// What a client sends. The text is a path. A read with `true` sets a watch, and a write with a version needs it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
#[non_exhaustive]
pub enum Request {
    /// `create`, with the data.
    Create(String, Word, CreateMode),
    /// `delete`.
    Delete(String, Option<u32>),
    /// `setData`.
    Set(String, Word, Option<u32>),
    /// `exists`. It also watches a missing node.
    Exists(String, bool),
    /// `getData`.
    Get(String, bool),
    /// `getChildren`.
    Children(String, bool),
    /// Only resumes the session, as every request does.
    Ping,
    /// Ends the session.
    Close,
    /// Lets the server of the client apply all writes, so that later reads see them.
    Sync,
}

impl Request {
    pub(super) fn path(&self) -> Option<&str> {
        match self {
            Self::Create(path, ..) | Self::Delete(path, _) | Self::Set(path, ..) => Some(path),
            Self::Exists(path, _) | Self::Get(path, _) | Self::Children(path, _) => Some(path),
            Self::Ping | Self::Close | Self::Sync => None,
        }
    }
}

/// The kind of a new node. The default is a persistent one with exactly the given name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
pub struct CreateMode {
    pub(super) is_ephemeral: bool,
    pub(super) is_sequential: bool,
}

impl CreateMode {
    /// Sets whether the node ends with its session.
    #[must_use]
    pub fn ephemeral(self, is_ephemeral: bool) -> Self {
        Self { is_ephemeral, ..self }
    }

    /// Sets whether ten digits follow the name: how many children its parent has had.
    #[must_use]
    pub fn sequential(self, is_sequential: bool) -> Self {
        Self { is_sequential, ..self }
    }
}

/// The metadata of a node. Only the transactions that create or set a node are numbered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub struct Stat {
    /// The transaction that created it.
    pub czxid: u32,
    /// The transaction that last wrote its data.
    pub mzxid: u32,
    /// How often it was set.
    pub version: u32,
    /// How often a child was created or deleted.
    pub cversion: u32,
    /// Its session, if it is ephemeral.
    pub owner: Option<Session>,
    /// The number of its children.
    pub child_count: u32,
}

/// Why a request has no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum Error {
    /// The node is missing, or the parent of a new one.
    NoNode,
    /// The node has another version.
    BadVersion,
    /// The parent is ephemeral.
    NoChildrenForEphemerals,
    /// The node exists already.
    NodeExists,
    /// The node has children.
    NotEmpty,
    /// The session has ended.
    SessionExpired,
}

/// A reply or an event.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
#[non_exhaustive]
pub enum Reply {
    /// The path of the new node.
    Created(String, Stat),
    /// The reply to `Set` and `Exists`.
    Stat(Stat),
    /// The reply to `Get`.
    Data(Word, Stat),
    /// The names of the children. ZooKeeper promises no order; these descend, to expose a client that does not sort.
    Children(Vec<String>, Stat),
    /// The reply to `Delete`, `Ping` and `Close`.
    Done,
    /// The request has failed.
    Error(Error),
    /// An event: a watch has fired, and is gone. It comes before the reply to the write.
    Watched(String, Change),
    /// An event: the session has expired.
    Expired,
    /// An event of a [ready-made role](crate::role): the client has connected again, and still has its session.
    Resumed,
}

plain! {
    enum Request {
        Create(path, data, mode), Delete(path, version), Set(path, data, version), Exists(path, watch), Get(path, watch),
        Children(path, watch), Ping, Close, Sync
    }
    struct CreateMode { is_ephemeral, is_sequential }
    struct Stat { czxid, mzxid, version, cversion, owner, child_count }
}

impl Display for Request {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let word = |is_given: bool, word| if is_given { word } else { "" };
        let watched = |watch: &bool| word(*watch, " with a watch");
        let guard = |version: &Option<u32>| version.map(|version| format!(" if version {version}")).unwrap_or_default();
        match self {
            Self::Create(path, _, mode) => {
                write!(
                    f,
                    "create {path}{}{}",
                    word(mode.is_sequential, " sequential"),
                    word(mode.is_ephemeral, " ephemeral")
                )
            }
            Self::Delete(path, version) => write!(f, "delete {path}{}", guard(version)),
            Self::Set(path, data, version) => write!(f, "setData {path} {data}{}", guard(version)),
            Self::Exists(path, watch) => write!(f, "exists {path}{}", watched(watch)),
            Self::Get(path, watch) => write!(f, "getData {path}{}", watched(watch)),
            Self::Children(path, watch) => write!(f, "getChildren {path}{}", watched(watch)),
            Self::Ping => f.write_str("resume the session"),
            Self::Sync => f.write_str("sync"),
            Self::Close => f.write_str("close the session"),
        }
    }
}

impl Display for Reply {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Created(path, _) => write!(f, "created {path}"),
            Self::Stat(stat) => write!(f, "version {}", stat.version),
            Self::Data(data, stat) => write!(f, "data {data}, version {}", stat.version),
            Self::Children(names, _) => write!(f, "children [{}]", joined(names, ", ")),
            Self::Done => f.write_str("ok"),
            Self::Error(error) => write!(f, "{error:?}"),
            Self::Watched(path, change) => write!(f, "watch event for {path}: {change:?}"),
            Self::Resumed => f.write_str("session resumed"),
            Self::Expired => f.write_str("the session has expired"),
        }
    }
}
