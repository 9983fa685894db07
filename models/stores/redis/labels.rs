//! The words of Redis.

use std::fmt::{Display, Formatter, Result};

use super::{Answer, Command, Expire, RedisStore, Reply, Request, Script, Value};
use crate::text::note;

impl Display for Value {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Number(number) => number.fmt(f),
            Self::Token { client, round: 0 | 1 } => write!(f, "{client:?}"),
            Self::Token { client, round } => write!(f, "{client:?}-{round}"),
        }
    }
}

impl Display for Request {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        self.command.fmt(f)
    }
}

impl Display for Command {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match *self {
            Command::SetNx { key, .. } => write!(f, "SETNX {key}"),
            Command::SetNxPx { key, .. } => write!(f, "SET {key} NX PX"),
            Command::Set { key, value } => write!(f, "SET {key} {value}"),
            Command::Get { key } => write!(f, "GET {key}"),
            Command::Del { key } => write!(f, "DEL {key}"),
            Command::Incr { key } => write!(f, "INCR {key}"),
            Command::PExpire { key } => write!(f, "PEXPIRE {key}"),
            Command::Watch { key } => write!(f, "WATCH {key}"),
            Command::Unwatch => f.write_str("UNWATCH"),
            Command::Exec { key, value } => write!(f, "MULTI, SET {key} {value}, EXEC"),
            Command::ExecPartly { key, value } => write!(f, "MULTI, SET {key} {value}, an error, EXEC"),
            Command::ExecDel { key } => write!(f, "MULTI, DEL {key}, EXEC"),
            Command::Eval(Script::CompareAndDelete { key, value }) => write!(f, "DEL {key} if it is {value}"),
            Command::Eval(Script::CompareAndExpire { key, value }) => write!(f, "PEXPIRE {key} if it is {value}"),
            Command::Eval(Script::CompareAndSet { key, old, new }) => write!(f, "SET {key} {new} if it is {old}"),
            Command::Eval(Script::ExpireOrSet { key, .. }) => write!(f, "PEXPIRE {key}, or SET it NX"),
            Command::Eval(Script::LockFenced { key, expires, fence, .. }) => {
                write!(f, "SET {key} NX{}", if expires { " PX" } else { "" })?;
                fence.map_or(Ok(()), |fence| write!(f, ", INCR {fence}"))
            }
        }
    }
}

impl Display for Answer {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        self.reply.fmt(f)
    }
}

impl Display for Reply {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match *self {
            Reply::Ok => f.write_str("OK"),
            Reply::Nil => f.write_str("(nil)"),
            Reply::Number(number) => write!(f, "(integer) {number}"),
            Reply::Value(value) => write!(f, "\"{value}\""),
            Reply::PartlyFailed => f.write_str("OK, and an error"),
            Reply::NoReplicas => f.write_str("NOREPLICAS"),
        }
    }
}

impl Display for Expire {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{} expires", self.0)
    }
}

impl RedisStore {
    /// The keys that were set or deleted since `before`, as the note on a step.
    pub fn changes_since(&self, before: &Self) -> String {
        let deleted = before.entries.iter().filter(|(key, _)| self.entry(key).is_none());
        let deleted = deleted.map(|(key, entry)| format!("deletes {key} = {}", entry.value));
        let set = self.entries.iter().filter_map(|(key, entry)| match before.entry(key) {
            None => Some(format!("{key} = {}", entry.value)),
            Some(old) if old.value != entry.value => Some(format!("{key} {} -> {}", old.value, entry.value)),
            Some(old) => (entry.expires && !old.expires).then(|| format!("{key} = {} will expire", entry.value)),
        });
        note(deleted.chain(set))
    }
}
