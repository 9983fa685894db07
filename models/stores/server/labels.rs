//! The words of the servers with any keys and values.

use std::fmt::{Display, Formatter, Result};

use super::etcd::{self, KeyValue, Operation, Range, Relation, Target};
use super::redis::{self, Data};
use super::{Expiry, queue};
use crate::text::joined;

impl Display for Expiry {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Key(key) => write!(f, "{key} expires"),
            Self::Lease(lease) => write!(f, "lease {lease} expires"),
            Self::Visibility(number) => write!(f, "message {number} is visible again"),
            Self::Misses => f.write_str("short polls find their messages from now on"),
            Self::Copy(number) => write!(f, "the last copy of message {number} is due"),
            Self::Notice(key) => write!(f, "finds that {key} has expired"),
            Self::Timeout(session) => write!(f, "the timeout of {:?} has passed", session.client()),
            Self::Pop(session) => write!(f, "the blocking pop of {:?} times out", session.client()),
            Self::Session(session) => write!(f, "the session of {:?} expires", session.client()),
        }
    }
}

impl Display for Data {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Text(text) => text.fmt(f),
            Self::Hash(all) => write!(f, "{{{}}}", joined(all.iter().map(|(key, it)| format!("{key}: {it}")), ", ")),
            Self::List(items) => write!(f, "[{}]", joined(items, ", ")),
            Self::Set(members) => write!(f, "{{{}}}", joined(members, ", ")),
            Self::Sorted(scores) => {
                let members = redis::in_order(scores, false).into_iter().map(|(score, it)| format!("{it}: {score}"));
                write!(f, "[{}]", joined(members, ", "))
            }
        }
    }
}

impl Display for redis::Request {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Command(words) => f.write_str(&joined(words, " ")),
            Self::Transaction(all) => {
                write!(f, "MULTI {}EXEC", joined(all.iter().map(|it| joined(it, " ") + "; "), ""))
            }
        }
    }
}

impl Display for redis::Reply {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Nil => f.write_str("nil"),
            Self::Status(text) | Self::Error(text) => f.write_str(text),
            Self::Number(number) => number.fmt(f),
            Self::Text(text) => match text.bytes() {
                Some(bytes) => write!(f, "\"{}\"", bytes.escape_ascii()),
                None => text.fmt(f),
            },
            Self::Array(items) => write!(f, "[{}]", joined(items, ", ")),
        }
    }
}

impl Display for KeyValue {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{} = {} (revision {})", self.key, self.value, self.modified)
    }
}

impl Display for Range {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Key(key) => key.fmt(f),
            Self::Prefix(prefix) => write!(f, "{prefix}*"),
        }
    }
}

impl Display for Operation {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Get(range) => write!(f, "get {range}"),
            Self::Put(key, value, None) => write!(f, "put {key} {value}"),
            Self::Put(key, value, Some(lease)) => write!(f, "put {key} {value} with lease {lease}"),
            Self::Delete(range) => write!(f, "delete {range}"),
        }
    }
}

impl Display for etcd::Request {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Txn { compare, success, failure } => {
                f.write_str(&if success.is_empty() { "nothing".to_owned() } else { joined(success, ", ") })?;
                for (ix, (key, relation, target)) in compare.iter().enumerate() {
                    let relation = match relation {
                        Relation::Equal => "=",
                        Relation::NotEqual => "!=",
                        Relation::Less => "<",
                        Relation::Greater => ">",
                    };
                    f.write_str(if ix == 0 { " if " } else { " and " })?;
                    match target {
                        Target::Value(value) => write!(f, "value({key}) {relation} {value}"),
                        Target::Created(revision) => write!(f, "created({key}) {relation} {revision}"),
                        Target::Modified(revision) => write!(f, "modified({key}) {relation} {revision}"),
                        Target::Version(count) => write!(f, "version({key}) {relation} {count}"),
                    }?;
                }
                if failure.is_empty() { Ok(()) } else { write!(f, ", else {}", joined(failure, ", ")) }
            }
            Self::Grant(_) => f.write_str("grant a lease"),
            Self::KeepAlive(lease) => write!(f, "keep lease {lease} alive"),
            Self::Revoke(lease) => write!(f, "revoke lease {lease}"),
            Self::Watch(range) => write!(f, "watch {range}"),
            Self::WatchFrom(range, revision) => write!(f, "watch {range} from revision {revision}"),
            Self::ListAndWatch(range) => write!(f, "list and watch {range}"),
        }
    }
}

impl Display for etcd::Reply {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Compacted(revision) => write!(f, "compacted up to revision {revision}"),
            Self::Txn { revision, succeeded, found } => {
                write!(f, "{} at revision {revision}", if *succeeded { "ok" } else { "compare failed" })?;
                found.iter().flatten().try_for_each(|found| write!(f, ", found {found}"))
            }
            Self::Granted(lease) => write!(f, "lease {lease} granted"),
            Self::Done => f.write_str("ok"),
            Self::LeaseNotFound => f.write_str("lease not found"),
            Self::DuplicateKey => f.write_str("duplicate key in a transaction"),
            Self::Put(found) => write!(f, "event: {found}"),
            Self::Deleted(key, revision) => write!(f, "event: {key} deleted (revision {revision})"),
        }
    }
}

impl Display for queue::Request {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Put(body) => write!(f, "put {body}"),
            Self::Receive(_) => f.write_str("receive"),
            Self::TryReceive(_) => f.write_str("receive without waiting"),
            Self::Ack(number) => write!(f, "ack message {number}"),
            Self::Extend(number, 0) => write!(f, "release message {number}"),
            Self::Extend(number, _) => write!(f, "extend message {number}"),
        }
    }
}

impl Display for queue::Reply {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Queued(number) => write!(f, "queued as message {number}"),
            Self::Message(number, body) => write!(f, "message {number}: {body}"),
            Self::Empty => f.write_str("no message"),
            Self::Done(true) => f.write_str("ok"),
            Self::Done(false) => f.write_str("no such message"),
        }
    }
}
