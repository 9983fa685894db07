//! The words of etcd.

use std::fmt::{Display, Formatter, Result};

use super::{Answer, Ask, Compare, Key, Keys, Lease, LeaseOver, Operation, Range, Reply, Request};
use crate::text::note;

impl Display for Lease {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self.number {
            0 | 1 => write!(f, "{:?}", self.client),
            number => write!(f, "{:?}-{number}", self.client),
        }
    }
}

impl Display for Key {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Plain(name) => f.write_str(name),
            Self::Prefixed(lease) => write!(f, "lock/{lease}"),
        }
    }
}

impl Display for Operation {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Put { key, .. } => write!(f, "put {key}"),
            Self::Delete(key) => write!(f, "delete {key}"),
            Self::Get(Range::Key(key)) => write!(f, "get {key}"),
            Self::Get(Range::First) => f.write_str("get the oldest key"),
            Self::Get(Range::LastBefore(revision)) => write!(f, "get the last key before revision {revision}"),
        }
    }
}

/// A transaction is named after its first operation.
impl Display for Request {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let lease = self.call.lease;
        match &self.ask {
            Ask::Grant => f.write_str("grant a lease"),
            Ask::KeepAlive => write!(f, "keep lease {lease} alive"),
            Ask::Revoke => write!(f, "revoke lease {lease}"),
            Ask::Watch { key, from: None } => write!(f, "watch {key}"),
            Ask::Watch { key, from: Some(from) } => write!(f, "watch {key} from revision {from}"),
            Ask::Txn { compare, success, .. } => match (success.first(), compare) {
                (None, _) => f.write_str("empty transaction"),
                (Some(Operation::Put { key, .. }), Some(Compare { key: absent, created: 0 })) if key == absent => {
                    write!(f, "create {key}")
                }
                (Some(operation), Some(Compare { created, .. })) => {
                    write!(f, "{operation} if lock revision is {created}")
                }
                (Some(operation), None) => operation.fmt(f),
            },
        }
    }
}

impl Display for Answer {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match &self.reply {
            Reply::Granted(lease) => write!(f, "lease {lease} granted"),
            Reply::Lease if self.keep_alive => f.write_str("lease renewed"),
            Reply::Lease => f.write_str("lease revoked"),
            Reply::LeaseNotFound => f.write_str("lease not found"),
            Reply::Deleted => f.write_str("the watched key was deleted"),
            Reply::Txn { revision, succeeded, found } => {
                f.write_str(if *succeeded { "ok" } else { "compare failed" })?;
                match found.first() {
                    None => write!(f, " at revision {revision}"),
                    Some(None) => f.write_str(", found no key"),
                    Some(Some((key, entry))) => write!(f, ", found {key} of revision {}", entry.created),
                }
            }
        }
    }
}

impl Display for LeaseOver {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "lease {} expires", self.0)
    }
}

impl Keys {
    /// The keys that were created, written or deleted since `before`, as the note on a step.
    pub fn changes_since(&self, before: &Self) -> String {
        let deleted = before.entries.iter().filter(|(key, _)| !self.entries.contains_key(key));
        let deleted = deleted.map(|(key, entry)| format!("deletes {key} of revision {}", entry.created));
        let written = self.entries.iter().filter_map(|(key, entry)| match before.entries.get(key) {
            None => Some(format!("created at revision {}", entry.created)),
            Some(old) => (old != entry).then(|| format!("{key} gets version {}", entry.version)),
        });
        note(deleted.chain(written))
    }
}
