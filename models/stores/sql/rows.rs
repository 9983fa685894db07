//! The versions of rows, and the statements that read, lock and write them.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::activity::Write;
use super::conflicts::Conflicts;
use super::order::Order;
use super::query::{Access, Functions, Verb, Waiting};
use super::session::Session;
use super::statement::{Error, Isolation, Reply};
use super::transaction::{Stop, Viewer, Xid};
use super::value::{Row, Value};
use crate::plain::plain;

/// By table and primary key: the versions that some snapshot may see, oldest first. Invariant: no list is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
pub(super) struct Tables(BTreeMap<(&'static str, Value), Vec<Version>>);

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
struct Version {
    row: Row,
    created: Xid,
    /// The transaction that has updated or deleted it.
    #[serde(skip_serializing_if = "Option::is_none")]
    ended: Option<Xid>,
    /// Whether it replaces the version before it. Otherwise it is a new row with the same key.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_update: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    locked_by: Option<Session>,
    /// The serializable transactions that have read it.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    readers: BTreeSet<Xid>,
}

impl Version {
    fn new(row: Row, created: Xid, is_update: bool) -> Self {
        Self { row, created, ended: None, is_update, locked_by: None, readers: BTreeSet::new() }
    }

    fn is_visible(&self, viewer: Viewer) -> bool {
        viewer.sees(self.created) && !self.ended.is_some_and(|ended| viewer.sees(ended))
    }

    fn is_held_by(&self, session: Session) -> bool {
        [self.locked_by, self.writer()].contains(&Some(session))
    }

    /// The open transaction that has created or ended it.
    fn writer(&self) -> Option<Session> {
        self.created.session().or(self.ended.and_then(Xid::session))
    }
}

/// The version of a row that a new transaction sees.
fn current(versions: &[Version]) -> Option<&Row> {
    let is_current = |version: &&Version| !version.created.is_open() && version.ended.is_none_or(Xid::is_open);
    versions.iter().find(is_current).map(|version| &version.row)
}

/// How far a statement has come.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
pub(super) struct Cursor {
    /// The row that it waits for.
    at: Option<Value>,
    found: Vec<Row>,
}

impl Tables {
    /// The primary keys that some transaction may see.
    #[cfg(feature = "python")]
    pub(super) fn keys(&self, table: &'static str) -> impl Iterator<Item = Value> {
        self.0.keys().filter(move |(other, _)| *other == table).map(|(_, key)| *key)
    }

    pub(super) fn put(&mut self, table: &'static str, row: Row) {
        self.0.insert((table, row.key()), vec![Version::new(row, Xid::ANCIENT, false)]);
    }

    /// The rows that a new transaction sees, with their tables.
    pub(super) fn committed(&self) -> impl Iterator<Item = (&'static str, &Row)> {
        self.0.iter().filter_map(|((table, _), versions)| Some((*table, current(versions)?)))
    }

    pub(super) fn committed_row(&self, table: &'static str, id: Value) -> Option<&Row> {
        current(self.0.get(&(table, id))?)
    }

    /// The rows that a session has locked or written.
    pub(super) fn locks_of(&self, session: Session) -> impl Iterator<Item = (&'static str, Value)> {
        let is_held = move |version: &Version| version.is_held_by(session);
        self.0.iter().filter(move |(_, versions)| versions.iter().any(is_held)).map(|(key, _)| *key)
    }

    /// What a commit of the session would change.
    pub(super) fn writes_of(&self, session: Session) -> impl Iterator<Item = Write> {
        let own = Xid::Open(session);
        self.0.iter().filter_map(move |(&(table, key), versions)| {
            let old = versions.iter().find(|version| version.created != own && version.ended == Some(own));
            let new = versions.iter().find(|version| version.created == own && version.ended.is_none());
            let is_changed = |column: &_| old.is_none_or(|old| old.row.columns().all(|other| other != *column));
            old.or(new).map(|_| (table, key, new.map(|new| new.row.columns().filter(is_changed).collect())))
        })
    }

    pub(super) fn has_writes_of(&self, session: Session) -> bool {
        self.0.values().flatten().any(|version| version.writer() == Some(session))
    }

    /// Takes the steps of a statement that come before its scan. It succeeds when only the scan remains.
    pub(super) fn lock_ahead(
        &mut self,
        viewer: Viewer,
        access: &Access,
        order: &mut Order,
        conflicts: &mut Conflicts,
        functions: &mut Functions<'_>,
    ) -> Result<(), Stop> {
        let mut scan = Scan { viewer, access, conflicts, functions };
        match order {
            Order::Any => {
                let rows = self.0.iter().filter(|((table, id), _)| *table == access.table && access.admits(*id));
                let unlocked = rows.filter(|(_, versions)| scan.needs_lock(versions));
                *order = Order::among(unlocked.map(|((_, id), _)| *id).collect());
            }
            Order::Row(id, others) => {
                self.0.get_mut(&(access.table, *id)).map_or(Ok(()), |versions| scan.lock(versions))?;
                *order = Order::before(std::mem::take(others));
            }
            Order::ById | Order::Paused(_) => {}
        }
        if order.is_paused() { Err(Stop::Pause) } else { Ok(()) }
    }

    /// Starts or continues the scan of a statement.
    pub(super) fn run(
        &mut self,
        viewer: Viewer,
        access: &Access,
        cursor: &mut Cursor,
        conflicts: &mut Conflicts,
        functions: &mut Functions<'_>,
    ) -> Result<Reply, Stop> {
        let mut scan = Scan { viewer, access, conflicts, functions };
        if let Some(id) = access.id.filter(|_| access.verb.is_insert()) {
            return scan.insert(self.0.entry((access.table, id)).or_default(), id);
        }
        if !scan.is_complete(cursor) && access.id.is_none_or(|id| access.admits(id)) {
            scan.conflicts.search(viewer, access.table);
        }
        // `NULL` is the least value.
        let from_first = self.0.range_mut((access.table, cursor.at.or(access.id).unwrap_or(Value::Null))..);
        let is_wanted = |(table, id): (&str, Value)| table == access.table && access.id.is_none_or(|only| only == id);
        for ((_, id), versions) in
            from_first.take_while(|(key, _)| is_wanted(**key)).filter(|(key, _)| access.admits(key.1))
        {
            let has_waited = cursor.at.replace(*id) == Some(*id);
            scan.visit(versions, cursor, has_waited)?;
        }
        let found = std::mem::take(&mut cursor.found);
        Ok(match access.verb {
            Verb::Select | Verb::SelectForUpdate(_) | Verb::UpdateReturning | Verb::DeleteReturning => {
                Reply::Rows(found)
            }
            _ => found.len().try_into().map_or(Reply::LargeCount(found.len() as u32), Reply::Count),
        })
    }

    /// Ends the transaction of a session. It gets this name, or is rolled back.
    pub(super) fn end(&mut self, session: Session, committed: Option<Xid>) {
        let name = |xid: Xid| if xid == Xid::Open(session) { committed } else { Some(xid) };
        self.retain(|version| {
            version.locked_by = version.locked_by.filter(|holder| *holder != session);
            version.ended = version.ended.and_then(name);
            version.readers = version.readers.iter().copied().filter_map(name).collect();
            name(version.created).map(|created| version.created = created).is_some()
        });
    }

    /// Removes the versions that no snapshot sees, and renames the transactions. Those without a name are ancient.
    pub(super) fn vacuum(&mut self, name: impl Fn(Xid) -> Option<Xid>) {
        self.retain(|version| {
            let is_dead = version.ended.is_some_and(|ended| name(ended).is_none());
            (version.created, version.ended) =
                (name(version.created).unwrap_or(Xid::ANCIENT), version.ended.and_then(&name));
            version.readers = version.readers.iter().copied().filter_map(&name).collect();
            !is_dead
        });
    }

    /// Removes the versions that one commit has both created and ended.
    #[cfg(feature = "python")]
    pub(super) fn remove_unseen(&mut self) {
        let mut is_same_row = true;
        self.retain(|version| {
            let is_seen = version.created.is_open() || version.ended != Some(version.created);
            version.is_update &= is_same_row;
            is_same_row = is_seen || version.is_update;
            is_seen
        });
    }

    fn retain(&mut self, mut keep: impl FnMut(&mut Version) -> bool) {
        self.0.retain(|_, versions| {
            versions.retain_mut(&mut keep);
            versions.first_mut().map(|first| first.is_update = false).is_some()
        });
    }
}

/// A statement at work.
struct Scan<'a, 'f> {
    viewer: Viewer,
    access: &'a Access,
    conflicts: &'a mut Conflicts,
    functions: &'a mut Functions<'f>,
}

impl Scan<'_, '_> {
    fn is_complete(&self, cursor: &Cursor) -> bool {
        self.access.limit.is_some_and(|limit| cursor.found.len() >= limit as usize)
    }

    /// Whether a row matches, and the transaction has not locked or written it yet.
    fn needs_lock(&mut self, versions: &[Version]) -> bool {
        versions.iter().find(|version| version.is_visible(self.viewer)).is_some_and(|version| {
            !version.is_held_by(self.viewer.session) && self.access.matches(&version.row, self.functions)
        })
    }

    fn lock(&self, versions: &mut [Version]) -> Result<(), Stop> {
        if let Some(visible) = versions.iter().position(|version| version.is_visible(self.viewer))
            && let Some(newest) = self.newest(versions, visible)?
        {
            versions[newest].locked_by = Some(self.viewer.session);
        }
        Ok(())
    }

    /// Handles the versions of one key. A transaction sees two of them if it has inserted a key whose row another one
    /// has deleted since its snapshot.
    fn visit(&mut self, versions: &mut Vec<Version>, cursor: &mut Cursor, has_waited: bool) -> Result<(), Stop> {
        let mut is_row_found = false;
        for index in 0..versions.len() {
            let version = &mut versions[index];
            is_row_found &= version.is_update;
            if is_row_found || self.is_complete(cursor) {
                continue;
            }
            is_row_found = version.is_visible(self.viewer);
            if !has_waited {
                self.conflicts.read(self.viewer, if is_row_found { version.ended } else { Some(version.created) })?;
            }
            if is_row_found && self.viewer.isolation == Isolation::Serializable {
                version.readers.insert(self.viewer.xid());
            }
            if is_row_found && self.access.matches(&version.row, self.functions) {
                cursor.found.extend(self.apply(versions, index)?);
            }
        }
        Ok(())
    }

    /// Applies the statement to a visible version that matches. Returns the row, unless it no longer counts.
    fn apply(&mut self, versions: &mut Vec<Version>, index: usize) -> Result<Option<Row>, Stop> {
        if self.access.verb == Verb::Select {
            return Ok(Some(versions[index].row.clone()));
        }
        let Some(index) = self.newest(versions, index)? else { return Ok(None) };
        let version = &mut versions[index];
        // The lock stays even if the newest version does not match.
        version.locked_by = Some(self.viewer.session);
        if !self.access.matches(&version.row, self.functions) {
            return Ok(None);
        }
        let row = self.access.changed(&version.row, self.functions);
        if !matches!(self.access.verb, Verb::SelectForUpdate(_)) {
            version.readers.remove(&self.viewer.xid());
            self.conflicts.write(self.viewer, version.readers.iter().copied())?;
            version.ended = Some(self.viewer.xid());
            if !self.access.verb.is_delete() {
                versions.push(Version::new(row.clone(), self.viewer.xid(), true));
            }
        }
        Ok(Some(row))
    }

    /// Follows committed updates to the version that can be locked. `None` if the row is deleted or skipped.
    fn newest(&self, versions: &[Version], mut index: usize) -> Result<Option<usize>, Stop> {
        while versions[index].ended.is_some_and(|ended| !ended.is_open()) {
            if self.viewer.isolation != Isolation::ReadCommitted {
                return Err(Error::SerializationFailure.into());
            }
            index += 1;
            if !versions.get(index).is_some_and(|next| next.is_update) {
                return Ok(None);
            }
        }
        match (versions[index].locked_by.filter(|holder| *holder != self.viewer.session), self.access.verb) {
            (None, _) => Ok(Some(index)),
            (Some(_), Verb::SelectForUpdate(Waiting::SkipLocked)) => Ok(None),
            (Some(_), Verb::SelectForUpdate(Waiting::NoWait)) => Err(Error::LockNotAvailable.into()),
            (Some(holder), _) => Err(Stop::Wait(holder)),
        }
    }

    /// The unique index sees all versions, whatever the snapshot.
    fn insert(&mut self, versions: &mut Vec<Version>, id: Value) -> Result<Reply, Stop> {
        let viewer = self.viewer;
        let yields = self.access.verb == Verb::InsertOrNothing;
        if !yields {
            self.conflicts.write(viewer, [])?;
        }
        if let Some(writer) = versions.iter().filter_map(Version::writer).find(|writer| *writer != viewer.session) {
            return Err(Stop::Wait(writer));
        }
        let existing = versions.last().filter(|version| version.ended.is_none());
        if let Some(existing) = existing.filter(|_| yields) {
            let is_known = viewer.isolation == Isolation::ReadCommitted || existing.is_visible(viewer);
            return if is_known { Ok(Reply::Count(0)) } else { Err(Error::SerializationFailure.into()) };
        }
        self.conflicts.write(viewer, self.conflicts.searchers(self.access.table))?;
        if existing.is_some() {
            let is_caught = self.access.verb == Verb::InsertInSavepoint;
            return if is_caught { Ok(Reply::Count(0)) } else { Err(Error::UniqueViolation.into()) };
        }
        versions.push(Version::new(self.access.changed(&Row::with_key(id), self.functions), viewer.xid(), false));
        Ok(Reply::Count(1))
    }
}

plain! {
    struct Tables { 0 }
    struct Version { row, created, ended, is_update, locked_by, readers }
    struct Cursor { at, found }
}
