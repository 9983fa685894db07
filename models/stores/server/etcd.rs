//! An etcd cluster as its clients see it: keys with values and revisions, transactions, leases and watches.
//!
//! Source: etcd's API reference (KV, Watch, Lease). `quorate conform etcd` compares the model with the server.
//! Requests are linearizable, and acknowledged writes survive a restart, which gives each lease its whole time again.
//!
//! Not modelled: reads of an old revision, nested transactions, `LeaseTimeToLive`, and elections.
//! Revisions grow with each write, so a protocol that writes forever has infinitely many states.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use quorate::Id;
use quorate::model::Refusal;
use serde::Serialize;

use super::{Effects, Expiry, Session, Store, Word};
pub use crate::etcd::Lease;
use crate::plain::plain;

/// A key with its value.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub struct KeyValue {
    /// The key.
    pub key: Word,
    /// The value.
    pub value: Word,
    /// The revision that created the key.
    pub created: u32,
    /// The revision of the last put.
    pub modified: u32,
    /// The number of puts since it was created.
    pub version: u32,
    /// The lease that it is attached to.
    pub lease: Option<Lease>,
}

/// Some keys.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum Range {
    /// One key.
    Key(Word),
    /// The keys that begin with this.
    Prefix(Word),
}

impl Range {
    fn contains(&self, key: &Word) -> bool {
        match self {
            Self::Key(only) => key == only,
            Self::Prefix(prefix) => key.starts_with(prefix),
        }
    }
}

/// One operation of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum Operation {
    /// Reads keys, in their order.
    Get(Range),
    /// Gives a key a value, and attaches it to this lease or to none.
    Put(Word, Word, Option<Lease>),
    /// Deletes keys.
    Delete(Range),
}

/// What a condition compares with. For a missing key the numbers are 0, and each condition on its value is false.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum Target {
    /// [`KeyValue::value`].
    Value(Word),
    /// [`KeyValue::created`].
    Created(u32),
    /// [`KeyValue::modified`].
    Modified(u32),
    /// [`KeyValue::version`].
    Version(u32),
}

/// How a key must compare with a [`Target`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
pub enum Relation {
    /// `==`.
    Equal,
    /// `!=`.
    NotEqual,
    /// `<`.
    Less,
    /// `>`.
    Greater,
}

/// What a client sends.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
#[non_exhaustive]
pub enum Request {
    /// `Txn`: one list of operations or the other, in one step and one revision.
    Txn {
        /// The conditions, each on a key. All must hold.
        compare: Vec<(Word, Relation, Target)>,
        /// The operations if they do.
        success: Vec<Operation>,
        /// The operations otherwise.
        failure: Vec<Operation>,
    },
    /// `LeaseGrant`, with a time to live in milliseconds. Without one, only `Revoke` ends the lease.
    Grant(Option<u32>),
    /// `LeaseKeepAlive`.
    KeepAlive(Lease),
    /// `LeaseRevoke`.
    Revoke(Lease),
    /// `Watch`: the session gets each later change.
    Watch(Range),
    /// The existing keys as puts, and then each later change: a read, and a watch from the next revision.
    ListAndWatch(Range),
    /// `Watch` with `start_revision`: each change in this revision or a later one, where 0 stands for the next. The
    /// store must [keep its history](Etcd::with_history).
    WatchFrom(Range, u32),
}

impl From<Operation> for Request {
    fn from(operation: Operation) -> Self {
        Self::Txn { compare: Vec::new(), success: vec![operation], failure: Vec::new() }
    }
}

/// A reply, or an event of a watch.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
#[non_exhaustive]
pub enum Reply {
    /// A transaction was executed.
    Txn {
        /// The revision of the store after it.
        revision: u32,
        /// Whether its conditions held.
        succeeded: bool,
        /// For each operation, the keys that it has read, replaced or deleted.
        found: Vec<Vec<KeyValue>>,
    },
    /// The new lease. The cluster chooses it, so that asking again creates another.
    Granted(Lease),
    /// The lease was renewed or revoked, or the watch has begun.
    Done,
    /// The lease does not exist. The request has no effect.
    LeaseNotFound,
    /// A list of operations puts a key twice, or puts and deletes it. The request has no effect.
    DuplicateKey,
    /// An event: a key was put.
    Put(KeyValue),
    /// An event: a key was deleted in this revision.
    Deleted(Word, u32),
    /// A watch begins before this revision, which is the oldest that the server still has.
    Compacted(u32),
}

/// The state of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
pub struct Etcd {
    pub(crate) keys: BTreeMap<Word, KeyValue>,
    /// The revision of the last transaction that wrote.
    pub(crate) revision: u32,
    /// Each with its time to live in milliseconds. Invariant: each key's lease is among them.
    pub(crate) leases: BTreeMap<Lease, Option<u32>>,
    /// How many leases each client was granted.
    pub(crate) granted: BTreeMap<Id, u8>,
    pub(crate) watches: BTreeSet<(Session, Range)>,
    /// The watches that begin with a future revision, each with that revision.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) future_watches: BTreeSet<(Session, Range, u32)>,
    /// All changes, oldest first, if they are kept.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) history: Option<Vec<Change>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, quorate::Rename)]
pub(crate) struct Change {
    key: Word,
    revision: u32,
    /// `None` for a deletion.
    new: Option<KeyValue>,
}

impl Change {
    fn event(&self) -> Reply {
        self.new.clone().map_or_else(|| Reply::Deleted(self.key.clone(), self.revision), Reply::Put)
    }
}

impl Default for Etcd {
    fn default() -> Self {
        Self {
            keys: BTreeMap::new(),
            revision: 1,
            leases: BTreeMap::new(),
            granted: BTreeMap::new(),
            watches: BTreeSet::new(),
            future_watches: BTreeSet::new(),
            history: None,
        }
    }
}

plain! {
    struct Lease { client, number }
    struct KeyValue { key, value, created, modified, version, lease }
    struct Change { key, revision, new }
    enum Range { Key(key), Prefix(prefix) }
    enum Operation { Get(range), Put(key, value, lease), Delete(range) }
    enum Target { Value(value), Created(revision), Modified(revision), Version(count) }
    enum Relation { Equal, NotEqual, Less, Greater }
}

impl Etcd {
    /// An empty store that keeps all changes, for [`Request::WatchFrom`]. It has more states: two orders of the same
    /// writes never lead to the same one.
    pub fn with_history() -> Self {
        Self { history: Some(Vec::new()), ..Self::default() }
    }

    /// The key, if it exists.
    pub fn get(&self, key: impl Into<Word>) -> Option<&KeyValue> {
        self.keys.get(&key.into())
    }

    /// The keys in a range, in their order.
    pub fn range(&self, range: &Range) -> impl Iterator<Item = &KeyValue> {
        self.keys.values().filter(|found| range.contains(&found.key))
    }

    fn holds(&self, (key, relation, target): &(Word, Relation, Target)) -> bool {
        let found = self.keys.get(key);
        let order = match (target, found) {
            (Target::Value(_), None) => return false,
            (Target::Value(value), Some(found)) => found.value.cmp(value),
            (Target::Created(revision), _) => found.map_or(0, |found| found.created).cmp(revision),
            (Target::Modified(revision), _) => found.map_or(0, |found| found.modified).cmp(revision),
            (Target::Version(count), _) => found.map_or(0, |found| found.version).cmp(count),
        };
        match relation {
            Relation::Equal => order == Ordering::Equal,
            Relation::NotEqual => order != Ordering::Equal,
            Relation::Less => order == Ordering::Less,
            Relation::Greater => order == Ordering::Greater,
        }
    }

    /// Executes operations in one revision. Returns what each has found.
    fn transact(&mut self, operations: &[Operation], effects: &mut Effects<Reply>) -> Vec<Vec<KeyValue>> {
        let modified = self.revision + 1;
        let mut found = Vec::new();
        for operation in operations {
            found.push(match operation {
                Operation::Get(range) => self.range(range).cloned().collect(),
                Operation::Put(key, value, lease) => {
                    let (created, version) = self.keys.get(key).map_or((modified, 0), |old| (old.created, old.version));
                    let key = key.clone();
                    let value = value.clone();
                    let version = version + 1;
                    let new = KeyValue { key, value, created, modified, version, lease: *lease };
                    self.write(Change { key: new.key.clone(), revision: modified, new: Some(new.clone()) }, effects);
                    Vec::from_iter(self.keys.insert(new.key.clone(), new))
                }
                Operation::Delete(range) => {
                    let deleted: Vec<KeyValue> = self.range(range).cloned().collect();
                    for KeyValue { key, .. } in &deleted {
                        self.keys.remove(key);
                        self.write(Change { key: key.clone(), revision: modified, new: None }, effects);
                    }
                    deleted
                }
            });
        }
        found
    }

    fn write(&mut self, change: Change, effects: &mut Effects<Reply>) {
        self.revision = change.revision;
        let begun = self.future_watches.iter().filter(|(.., first)| *first <= change.revision);
        self.watches.extend(begun.map(|(session, range, _)| (*session, range.clone())));
        self.future_watches.retain(|(.., first)| *first > change.revision);
        let watchers = self.watches.iter().filter(|(_, range)| range.contains(&change.key));
        effects.replies.extend(watchers.map(|(session, _)| (*session, change.event())));
        if let Some(history) = &mut self.history {
            history.push(change);
        }
    }

    fn watch_from(&mut self, session: Session, range: &Range, first: u32, effects: &mut Effects<Reply>) -> Reply {
        let Some(history) = &self.history else {
            Refusal::new("a watch from a revision needs the history; begin with `Etcd::with_history()`").raise()
        };
        let missed = history.iter().filter(|change| change.revision >= first && range.contains(&change.key));
        effects.replies.extend(missed.map(|change| (session, change.event())));
        if first > self.revision + 1 {
            self.future_watches.insert((session, range.clone(), first));
        } else {
            self.watches.insert((session, range.clone()));
        }
        Reply::Done
    }

    fn keep_alive(&self, lease: Lease, effects: &mut Effects<Reply>) -> Reply {
        let Some(ttl) = self.leases.get(&lease) else { return Reply::LeaseNotFound };
        if let Some(ms) = ttl {
            effects.set_timer(Expiry::Lease(lease), (*ms).into());
        }
        Reply::Done
    }

    fn revoke(&mut self, lease: Lease, effects: &mut Effects<Reply>) -> Reply {
        if self.leases.remove(&lease).is_none() {
            return Reply::LeaseNotFound;
        }
        effects.cancel_timer(Expiry::Lease(lease));
        let attached = self.keys.values().filter(|found| found.lease == Some(lease));
        let deletes: Vec<_> = attached.map(|found| Operation::Delete(Range::Key(found.key.clone()))).collect();
        self.transact(&deletes, effects);
        Reply::Done
    }
}

fn has_duplicate_key(operations: &[Operation]) -> bool {
    let writes = |key: &Word, operation: &Operation| match operation {
        Operation::Get(_) => false,
        Operation::Put(other, ..) => other == key,
        Operation::Delete(range) => range.contains(key),
    };
    let is_shared = |key| operations.iter().filter(|other| writes(key, other)).count() > 1;
    operations.iter().any(|operation| matches!(operation, Operation::Put(key, ..) if is_shared(key)))
}

impl Store for Etcd {
    type Request = Request;
    type Reply = Reply;

    fn serve(&mut self, session: Session, request: &Request) -> Effects<Reply> {
        let mut effects = Effects::default();
        let reply = match request {
            Request::Txn { success, failure, .. } if has_duplicate_key(success) || has_duplicate_key(failure) => {
                Reply::DuplicateKey
            }
            Request::Txn { compare, success, failure } => {
                let succeeded = compare.iter().all(|condition| self.holds(condition));
                let operations = if succeeded { success } else { failure };
                let is_gone = |lease| !self.leases.contains_key(lease);
                if operations.iter().any(|it| matches!(it, Operation::Put(_, _, Some(lease)) if is_gone(lease))) {
                    Reply::LeaseNotFound
                } else {
                    let found = self.transact(operations, &mut effects);
                    Reply::Txn { revision: self.revision, succeeded, found }
                }
            }
            Request::Grant(ttl) => {
                if ttl.is_some() {
                    crate::kindness::PUNCTUAL_LEASES.note();
                }
                let count = self.granted.entry(session.client()).or_default();
                let too_many = || Refusal::new("a client asks for more than 255 leases; bound its rounds").raise();
                *count = count.checked_add(1).unwrap_or_else(too_many);
                let lease = Lease { client: session.client(), number: *count };
                self.leases.insert(lease, *ttl);
                self.keep_alive(lease, &mut effects);
                Reply::Granted(lease)
            }
            Request::KeepAlive(lease) => self.keep_alive(*lease, &mut effects),
            Request::Revoke(lease) => self.revoke(*lease, &mut effects),
            Request::WatchFrom(range, first @ 1..) => self.watch_from(session, range, *first, &mut effects),
            Request::Watch(range) | Request::WatchFrom(range, 0) | Request::ListAndWatch(range) => {
                self.watches.insert((session, range.clone()));
                let existing = self.range(range).filter(|_| matches!(request, Request::ListAndWatch(_)));
                effects.replies.extend(existing.map(|found| (session, Reply::Put(found.clone()))));
                Reply::Done
            }
        };
        effects.replies.insert(0, (session, reply));
        effects
    }

    /// The leases of the client live on.
    fn disconnect(&mut self, session: Session) -> Effects<Reply> {
        self.watches.retain(|(other, _)| *other != session);
        self.future_watches.retain(|(other, ..)| *other != session);
        Effects::default()
    }

    fn expire(&mut self, expiry: &Expiry) -> Effects<Reply> {
        let mut effects = Effects::default();
        if let Expiry::Lease(lease) = expiry {
            self.revoke(*lease, &mut effects);
        }
        effects
    }

    fn restart(&mut self) -> Effects<Reply> {
        let mut effects = Effects::default();
        self.watches.clear();
        self.future_watches.clear();
        self.leases.keys().for_each(|lease| _ = self.keep_alive(*lease, &mut effects));
        effects
    }

    fn has_session(&self, session: Session) -> bool {
        self.watches.iter().any(|(other, _)| *other == session)
            || self.future_watches.iter().any(|(other, ..)| *other == session)
    }

    fn changes_since(&self, before: &Self) -> String {
        crate::text::changes(&before.keys, &self.keys, |found| format!("{} (revision {})", found.value, found.modified))
    }
}
