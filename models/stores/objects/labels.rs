//! The words of an object store.

use std::fmt::{Debug, Display, Formatter, Result};

use super::{Answer, Ask, Bucket, Condition, Content, ETag, Fault, Reply, Request};
use crate::text::note;

impl<C: Debug> Display for ETag<C> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Digest(content) => write!(f, "the tag of {content:?}"),
            Self::Write(number) => write!(f, "tag {number}"),
        }
    }
}

impl<C: Debug> Display for Ask<C> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Get(key) => write!(f, "GET {key}"),
            Self::Head(key) => write!(f, "HEAD {key}"),
            Self::List(prefix) => write!(f, "LIST {prefix}*"),
            Self::Put { key, content, condition } => {
                write!(f, "PUT {key} = {content:?}")?;
                match condition {
                    Condition::Always => Ok(()),
                    Condition::IfNoneMatch => f.write_str(" if absent"),
                    Condition::IfMatch(tag) => write!(f, " if it has {tag}"),
                }
            }
            Self::Delete { key, if_match: None } => write!(f, "DELETE {key}"),
            Self::Delete { key, if_match: Some(tag) } => write!(f, "DELETE {key} if it has {tag}"),
        }
    }
}

impl<C: Debug> Display for Reply<C> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Object { content, .. } => write!(f, "200 {content:?}"),
            Self::Head(meta) => write!(f, "200 {}", meta.tag),
            Self::Listed(found) if found.is_empty() => f.write_str("200 no keys"),
            Self::Listed(found) => {
                write!(f, "200 {}", found.iter().map(|(key, _)| key.as_str()).collect::<Vec<_>>().join(", "))
            }
            Self::Stored(_) => f.write_str("200 stored"),
            Self::Keys(keys) => write!(f, "200 {}", keys.join(", ")),
            Self::Deleted => f.write_str("204 deleted"),
            Self::NotFound => f.write_str("404 not found"),
            Self::Conflict => f.write_str("409 conflict"),
            Self::PreconditionFailed => f.write_str("412 precondition failed"),
            Self::InternalError => f.write_str("500 internal error"),
        }
    }
}

impl<C: Debug> Display for Request<C> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        Display::fmt(&self.ask, f)
    }
}

impl<C: Debug> Display for Answer<C> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        Display::fmt(&self.reply, f)
    }
}

impl Display for Fault {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        f.write_str(match self {
            Self::Conflict => "fails with 409",
            Self::ErrorBefore => "fails with 500, without effect",
            Self::ErrorAfter => "takes effect, and fails with 500",
        })
    }
}

impl<C: Content> Bucket<C> {
    /// The objects that were written or deleted since `before`, as the note on a step.
    pub fn changes_since(&self, before: &Self) -> String {
        let deleted = before.under("").filter(|(key, _)| self.get(key).is_none());
        let written = self.under("").filter(|(key, content)| before.get(key) != Some(content));
        let deleted = deleted.map(|(key, _)| format!("deletes {key}"));
        note(deleted.chain(written.map(|(key, content)| format!("{key} is {content:?}"))))
    }
}
