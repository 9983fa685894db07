//! The versions of rows, and the statements that read, lock and write them.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::activity::Write;
use super::conflicts::{Conflicts, Writes};
use super::order::{Order, Progress, SortKey};
use super::query::{Access, Evaluate, Verb, Waiting};
use super::rules::{Races, Rules};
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
    /// The rows of a table that some transaction may see.
    #[cfg(feature = "python")]
    pub(super) fn versions(&self, table: &str) -> impl Iterator<Item = &Row> {
        let of_table = self.0.iter().filter(move |((other, _), _)| *other == table);
        of_table.flat_map(|(_, versions)| versions).map(|version| &version.row)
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

    pub(super) fn is_held_by_other(&self, table: &'static str, id: Value, session: Session) -> bool {
        let holders = self.0.get(&(table, id)).into_iter().flatten().flat_map(|it| [it.locked_by, it.writer()]);
        holders.flatten().any(|holder| holder != session)
    }

    pub(super) fn writes(&self) -> Writes {
        let versions = self.0.iter().flat_map(|((table, _), versions)| versions.iter().map(move |it| (it, *table)));
        versions.flat_map(|(it, table)| it.ended.into_iter().chain([it.created]).map(move |xid| (xid, table))).collect()
    }

    /// Starts or continues a statement.
    pub(super) fn run(&mut self, mut scan: Scan<'_>, order: &mut Order, cursor: &mut Cursor) -> Result<Reply, Stop> {
        let access = scan.access;
        if let Some(id) = access.id.filter(|_| access.verb.is_insert()) {
            return scan.insert(self.0.entry((access.table, id)).or_default(), id);
        }
        if !scan.is_complete(cursor) && access.id.is_none_or(|id| access.admits(id)) {
            scan.conflicts.search(scan.viewer, access.table);
        }

        if let Order::Planned(keys) = order {
            *order = self.plan(&mut scan, keys, cursor)?;
        }
        let count = if let Order::RowByRow(progress) = order {
            self.take_row_by_row(&mut scan, progress, cursor)?;
            progress.written
        } else {
            self.scan_by_id(&mut scan, cursor)?;
            cursor.found.len() as u32
        };

        let found = std::mem::take(&mut cursor.found);
        if access.verb.returns_rows() {
            return Ok(Reply::Rows(found));
        }
        Ok(count.try_into().map_or(Reply::LargeCount(count), Reply::Count))
    }

    /// The versions of each key that a statement reads, from this key on.
    fn range(&mut self, access: &Access, from: Option<Value>) -> impl Iterator<Item = (Value, &mut Vec<Version>)> {
        // `NULL` is the least value.
        let from_first = self.0.range_mut((access.table, from.or(access.id).unwrap_or(Value::Null))..);
        let is_wanted = |(table, id): (&str, Value)| table == access.table && access.id.is_none_or(|only| only == id);
        let wanted = from_first.take_while(move |(key, _)| is_wanted(**key));
        wanted.map(|((_, id), versions)| (*id, versions)).filter(|(id, _)| access.admits(*id))
    }

    fn scan_by_id(&mut self, scan: &mut Scan<'_>, cursor: &mut Cursor) -> Result<(), Stop> {
        for (id, versions) in self.range(scan.access, cursor.at) {
            let has_waited = cursor.at.replace(id) == Some(id);
            scan.visit(versions, cursor, has_waited)?;
        }
        Ok(())
    }

    /// Finds the rows that the statement takes one by one. If there are any, it handles the other rows now.
    fn plan(&mut self, scan: &mut Scan<'_>, keys: &[SortKey], cursor: &mut Cursor) -> Result<Order, Stop> {
        let access = scan.access;
        let rows: Vec<&Row> =
            self.range(access, None).filter_map(|(_, versions)| scan.row_to_order(versions)).collect();

        // Other statements can come between the snapshot and the first lock.
        let pauses_first = scan.rules.races == Races::All && access.verb != Verb::Select;
        if rows.is_empty() || rows.len() == 1 && !pauses_first {
            return Ok(Order::ById);
        }

        // The first row that it gets ends such a statement, so it has few orders.
        let any_order_max = if access.limit == Some(1) { usize::MAX } else { scan.rules.any_order_max };
        let ordered: BTreeSet<Value> = rows.iter().map(|row| row.key()).collect();
        let mut progress = Progress::new(rows, keys, any_order_max);
        if !pauses_first {
            progress.begin_without_choice();
        }
        if access.verb == Verb::Select && !scan.rules.orders_selects || scan.rules.races == Races::None {
            progress.hurry();
        }

        for (_, versions) in self.range(access, None).filter(|(id, _)| !ordered.contains(id)) {
            scan.visit(versions, cursor, false)?;
        }
        Ok(Order::RowByRow(progress))
    }

    fn take_row_by_row(
        &mut self,
        scan: &mut Scan<'_>,
        progress: &mut Progress,
        cursor: &mut Cursor,
    ) -> Result<(), Stop> {
        loop {
            // The order of the rows that are written must not tell states apart.
            if !scan.access.verb.returns_rows() {
                progress.written += std::mem::take(&mut cursor.found).len() as u32;
            }
            if scan.is_complete(cursor) {
                return Ok(());
            }

            let Some(id) = progress.row()? else { return Ok(()) };
            let has_waited = cursor.at.replace(id) == Some(id);
            if let Some(versions) = self.0.get_mut(&(scan.access.table, id)) {
                scan.visit(versions, cursor, has_waited)?;
            }
            cursor.at = None;
            progress.end_row();
        }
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
pub(super) struct Scan<'a> {
    pub(super) viewer: Viewer,
    pub(super) access: &'a Access,
    pub(super) rules: Rules,
    pub(super) conflicts: &'a mut Conflicts,
    pub(super) functions: &'a mut Evaluate<'a>,
    /// See [`Pending::evaluated`](super::pending::Pending::evaluated).
    pub(super) evaluated: &'a mut Option<Row>,
}

impl Scan<'_> {
    fn is_complete(&self, cursor: &Cursor) -> bool {
        self.access.limit.is_some_and(|limit| cursor.found.len() >= limit as usize)
    }

    /// The row of a key, if it matches, and the statement returns it or needs its lock.
    fn row_to_order<'v>(&mut self, versions: &'v [Version]) -> Option<&'v Row> {
        let viewer = self.viewer;
        let mut visible = versions.iter().filter(|version| version.is_visible(viewer));
        let matching = visible.find(|version| self.access.matches(&version.row, self.functions))?;
        (self.access.verb.returns_rows() || !matching.is_held_by(viewer.session)).then_some(&matching.row)
    }

    /// Evaluates the new values before a wait, as the server does. Only functions can have other results later.
    fn evaluate_before_wait(&mut self, old: &Row) {
        if self.rules.races == Races::All && self.access.has_functions() && self.evaluated.is_none() {
            *self.evaluated = Some(self.access.changed(old, self.functions));
        }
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
            if is_row_found && (self.evaluated.is_some() || self.access.matches(&version.row, self.functions)) {
                cursor.found.extend(self.apply(versions, index)?);
            }
        }
        Ok(())
    }

    /// Applies the statement to a visible version that matches. Returns the row, unless it no longer counts.
    fn apply(&mut self, versions: &mut Vec<Version>, visible: usize) -> Result<Option<Row>, Stop> {
        if self.access.verb == Verb::Select {
            return Ok(Some(versions[visible].row.clone()));
        }
        let newest = self.newest(versions, visible);
        if let Err(Stop::Wait(_)) = newest {
            self.evaluate_before_wait(&versions[visible].row);
        }
        let newest = newest?;

        // The server evaluates a row again only if another transaction has committed a new version of it.
        let evaluated = self.evaluated.take().filter(|_| newest == Some(visible));
        let Some(index) = newest else { return Ok(None) };
        let version = &mut versions[index];
        // The lock stays even if the newest version does not match.
        version.locked_by = Some(self.viewer.session);
        if index != visible && !self.access.matches(&version.row, self.functions) {
            return Ok(None);
        }

        let row = evaluated.unwrap_or_else(|| self.access.changed(&version.row, self.functions));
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
            self.evaluate_before_wait(&Row::with_key(id));
            return Err(Stop::Wait(writer));
        }
        let evaluated = self.evaluated.take();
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
        let row = evaluated.unwrap_or_else(|| self.access.changed(&Row::with_key(id), self.functions));
        versions.push(Version::new(row, viewer.xid(), false));
        Ok(Reply::Count(1))
    }
}

plain! {
    struct Tables { 0 }
    struct Version { row, created, ended, is_update, locked_by, readers }
    struct Cursor { at, found }
}
