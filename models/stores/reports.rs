//! Gives reports the words of the stores, in protocols that have no labels.
//!
//! These types derive `Serialize` with `remote = "Self"`, which defines the function but not the trait.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt::{self, Debug, Formatter};

use quorate::__private::stores::{Changes, serialize_store, serialize_text};
use quorate::system::Value;
use quorate::system::words::is_for_display;
use serde::ser::SerializeMap;
use serde::{Serialize, Serializer};

use crate::objects::{Answer, Ask, Bucket, Condition, Content, ETag, Meta, Reply, Request};
use crate::server::zookeeper::ZooKeeper;
use crate::server::{self, Store};
use crate::{etcd, redis, sql, text, zookeeper};

macro_rules! texts {
    ($($type:ty),*) => {$(
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                serialize_text(to, &|| self.to_string(), |to| Self::serialize(self, to))
            }
        }
    )*};
}

texts!(sql::Statement, sql::Reply, server::Expiry, server::Step, server::redis::Request, server::redis::Reply);
texts!(server::etcd::Request, server::etcd::Reply, server::queue::Request, server::queue::Reply);
texts!(server::zookeeper::Request, server::zookeeper::Reply);
texts!(redis::Command, redis::Reply, redis::Request, redis::Answer, redis::Expire);
texts!(etcd::Request, etcd::Answer, etcd::LeaseOver);

impl<D: Serialize> Serialize for zookeeper::Request<D> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        serialize_text(to, &|| self.to_string(), |to| Self::serialize(self, to))
    }
}

impl<D: Serialize> Serialize for zookeeper::FromEnsemble<D> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        serialize_text(to, &|| self.to_string(), |to| Self::serialize(self, to))
    }
}

/// A state, and the method that describes its changes.
pub(crate) struct Snapshot<T>(pub(crate) T, pub(crate) fn(&T, &T) -> String);

impl<T: 'static> Changes for Snapshot<T> {
    fn since(&self, before: &dyn Any) -> String {
        before.downcast_ref::<Self>().map(|before| self.1(&self.0, &before.0)).unwrap_or_default()
    }
}

macro_rules! stores {
    ($($type:ty),*) => {$(
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                let copy = || Box::new(Snapshot(self.clone(), Self::changes_since)) as _;
                serialize_store(to, &copy, |to| Self::serialize(self, to))
            }
        }
    )*};
}

stores!(server::etcd::Etcd, server::queue::Queue, redis::RedisStore, etcd::Keys);

impl Changes for ZooKeeper {
    fn since(&self, before: &dyn Any) -> String {
        before.downcast_ref().map(|before| self.changes_since(before)).unwrap_or_default()
    }

    fn has_only_default_session(&self, client: usize) -> bool {
        let default = server::Session::from(quorate::Id::from(client));
        self.sessions.keys().filter(|session| session.client() == default.client()).eq([&default])
    }
}

impl Serialize for ZooKeeper {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        serialize_store(to, &|| Box::new(self.clone()), |to| Self::serialize(self, to))
    }
}

impl Serialize for sql::Database {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let copy = || Box::new(Snapshot(self.clone(), Self::changes_since)) as _;
        serialize_store(to, &copy, |to| if is_for_display() { rows(self, to) } else { Self::serialize(self, to) })
    }
}

#[derive(Serialize)]
struct ShownSession<Lock, Write> {
    status: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    locks: Vec<Lock>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    uncommitted: Vec<Write>,
    #[serde(skip_serializing_if = "Option::is_none")]
    waits_for: Option<quorate::Id>,
}

/// A database in the explorer: its committed rows, its advisory locks, and its open transactions.
pub(crate) fn rows<S: Serializer>(database: &sql::Database, to: S) -> Result<S::Ok, S::Error> {
    let mut map = to.serialize_map(None)?;
    for (table, row) in database.committed() {
        map.serialize_entry(&(table, row.key()), &row.columns().collect::<BTreeMap<_, _>>())?;
    }
    for (key, session) in database.holders() {
        map.serialize_entry(&("advisory_lock", key), &session.client())?;
    }
    for activity in database.activity() {
        let name = match activity.session.number() {
            0 => "session".to_owned(),
            number => format!("session_{number}"),
        };
        let shown = ShownSession {
            status: activity.status,
            locks: activity.locks,
            uncommitted: activity.writes,
            waits_for: activity.blocker.map(sql::Session::client),
        };
        map.serialize_entry(&(name, activity.session.client()), &shown)?;
    }
    map.end()
}

/// Traces show the keys.
impl<C> Serialize for server::redis::Redis<C> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let changes = |after: &_, before: &_| text::changes(before, after, ToString::to_string);
        serialize_store(to, &|| Box::new(Snapshot(self.keys.data.clone(), changes)), |to| self.keys.data.serialize(to))
    }
}

/// The content of an object, which is only known to be plain data.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
struct Shown(String);

impl Content for Shown {}

impl Debug for Shown {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

fn shown(content: &impl Serialize) -> Shown {
    Shown(Value::of(content).to_string())
}

fn tag<C: Serialize>(tag: &ETag<C>) -> ETag<Shown> {
    match tag {
        ETag::Digest(content) => ETag::Digest(shown(content)),
        ETag::Write(number) => ETag::Write(*number),
    }
}

impl<C: Serialize> Serialize for Request<C> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let copy = || match &self.ask {
            Ask::Get(key) => Ask::Get(key.clone()),
            Ask::Head(key) => Ask::Head(key.clone()),
            Ask::List(prefix) => Ask::List(prefix.clone()),
            Ask::Delete { key, if_match } => Ask::Delete { key: key.clone(), if_match: if_match.as_ref().map(tag) },
            Ask::Put { key, content, condition } => {
                let condition = match condition {
                    Condition::Always => Condition::Always,
                    Condition::IfNoneMatch => Condition::IfNoneMatch,
                    Condition::IfMatch(old) => Condition::IfMatch(tag(old)),
                };
                Ask::put(key, shown(content), condition)
            }
        };
        serialize_text(to, &|| copy().to_string(), |to| Self::serialize(self, to))
    }
}

impl<C: Serialize> Serialize for Answer<C> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let meta = |meta: &Meta<C>| Meta { tag: tag(&meta.tag), size: meta.size };
        let copy = || match &self.reply {
            Reply::Object { content, tag: its } => Reply::Object { content: shown(content), tag: tag(its) },
            Reply::Head(found) => Reply::Head(meta(found)),
            Reply::Listed(all) => Reply::Listed(all.iter().map(|(key, found)| (key.clone(), meta(found))).collect()),
            Reply::Stored(new) => Reply::Stored(tag(new)),
            Reply::Keys(keys) => Reply::Keys(keys.clone()),
            Reply::Deleted => Reply::Deleted,
            Reply::NotFound => Reply::NotFound,
            Reply::Conflict => Reply::Conflict,
            Reply::PreconditionFailed => Reply::PreconditionFailed,
            Reply::InternalError => Reply::InternalError,
        };
        serialize_text(to, &|| copy().to_string(), |to| Self::serialize(self, to))
    }
}

impl<C: Serialize> Serialize for Bucket<C> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let copy = || self.contents().fold(Bucket::default(), |copy, (key, content)| copy.with(key, shown(content)));
        serialize_store(to, &|| Box::new(Snapshot(copy(), Bucket::changes_since)), |to| Self::serialize(self, to))
    }
}
