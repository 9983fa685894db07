//! Requests to an object store, and its replies.

use serde::Serialize;

use super::content::ETag;

/// The condition of a put.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum Condition<C> {
    /// None: the last write wins.
    Always,
    /// `If-None-Match: *`: the key does not exist.
    IfNoneMatch,
    /// `If-Match`: the object has this tag.
    IfMatch(ETag<C>),
}

/// The body of a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum Ask<C> {
    /// `GetObject` of a key.
    Get(String),
    /// `HeadObject` of a key.
    Head(String),
    /// `ListObjectsV2` of the keys that begin with this text.
    List(String),
    /// `PutObject`.
    Put {
        /// The key.
        key: String,
        /// The whole new content.
        content: C,
        /// The condition.
        condition: Condition<C>,
    },
    /// `DeleteObject`.
    Delete {
        /// The key.
        key: String,
        /// The tag that the object must have, if any.
        if_match: Option<ETag<C>>,
    },
}

impl<C> Ask<C> {
    /// A put.
    pub fn put(key: impl Into<String>, content: C, condition: Condition<C>) -> Self {
        Self::Put { key: key.into(), content, condition }
    }

    /// A delete without a condition.
    pub fn delete(key: impl Into<String>) -> Self {
        Self::Delete { key: key.into(), if_match: None }
    }

    /// Whether it is a write with a condition.
    pub fn is_conditional(&self) -> bool {
        match self {
            Self::Put { condition, .. } => !matches!(condition, Condition::Always),
            Self::Delete { if_match, .. } => if_match.is_some(),
            Self::Get(_) | Self::Head(_) | Self::List(_) => false,
        }
    }
}

/// What `HEAD` and lists report about an object.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub struct Meta<C> {
    /// Its entity tag.
    pub tag: ETag<C>,
    /// Its length in bytes.
    pub size: u64,
}

/// The body of a reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum Reply<C> {
    /// 200 for a get.
    Object {
        /// The content.
        content: C,
        /// Its entity tag.
        tag: ETag<C>,
    },
    /// 200 for a head.
    Head(Meta<C>),
    /// 200 for a list: the keys, in order.
    Listed(Vec<(String, Meta<C>)>),
    /// 200 for a put, with the new tag.
    Stored(ETag<C>),
    /// 204 for a delete.
    Deleted,
    /// 200: the keys of a list that may have several pages. Some of their objects may be gone.
    Keys(Vec<String>),
    /// 404: the key does not exist.
    NotFound,
    /// 409: the conditional write overlapped another request, and had no effect.
    Conflict,
    /// 412: the condition is false.
    PreconditionFailed,
    /// 500: the outcome is unknown.
    InternalError,
}

/// A request to the store.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
#[non_exhaustive]
pub struct Request<C> {
    /// The id by which the client matches the reply, as an HTTP connection does. The store does not read it.
    pub call: u8,
    /// The body.
    pub ask: Ask<C>,
}

impl<C> Request<C> {
    /// A request with this id.
    pub fn new(call: u8, ask: Ask<C>) -> Self {
        Self { call, ask }
    }

    /// A reply to this request.
    pub fn answer(&self, reply: Reply<C>) -> Answer<C> {
        Answer { call: self.call, reply }
    }
}

/// A reply to a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
#[non_exhaustive]
pub struct Answer<C> {
    /// The id of the request.
    pub call: u8,
    /// The body.
    pub reply: Reply<C>,
}
