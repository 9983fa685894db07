//! Serializable snapshot isolation.
//!
//! A transaction *precedes* a concurrent one if it has read data without that one's write. Every anomaly has three
//! transactions in such a row, of which the last commits first. The middle one is the *pivot*, and one of them must fail.
//!
//! A read covers its rows here. The server's covers the whole table after a sequential scan, which is the plan for any small
//! table. [`Conflicts::may_fail`] applies the same rule to tables.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{Hash, Hasher};

use serde::Serialize;

use super::statement::Error;
use super::transaction::{Viewer, Xid};
use crate::plain::{hash_unless_default, plain};

/// Each transaction that some snapshot does not see, with a table that it has written.
pub(super) type Writes = BTreeSet<(Xid, &'static str)>;

/// The serializable transactions that are open, or concurrent with an open one. Other levels take no part.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
pub(super) struct Conflicts(BTreeMap<Xid, Tracked>);

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, quorate::Rename)]
struct Tracked {
    snapshot: u32,
    /// The tables that it has searched.
    searched: BTreeSet<&'static str>,
    precedes: BTreeSet<Xid>,
    has_written: bool,
    /// It has committed, with a write, after a transaction that it precedes.
    is_pivot: bool,
    /// Another transaction has decided that this one fails.
    is_doomed: bool,
    /// It is a pivot if its reads cover whole tables.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    may_be_pivot: bool,
}

impl Hash for Tracked {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.snapshot, &self.searched, &self.precedes, self.has_written, self.is_pivot, self.is_doomed).hash(state);
        hash_unless_default(&self.may_be_pivot, state);
    }
}

impl Conflicts {
    pub(super) fn begin(&mut self, viewer: Viewer) {
        self.0.entry(viewer.xid()).or_insert_with(|| Tracked { snapshot: viewer.snapshot, ..Tracked::default() });
    }

    pub(super) fn tracks(&self, xid: Xid) -> bool {
        self.0.contains_key(&xid)
    }

    pub(super) fn is_doomed(&self, xid: Xid) -> bool {
        self.0.get(&xid).is_some_and(|tracked| tracked.is_doomed)
    }

    pub(super) fn search(&mut self, viewer: Viewer, table: &'static str) {
        self.change(viewer.xid(), |tracked| _ = tracked.searched.insert(table));
    }

    pub(super) fn searchers(&self, table: &str) -> Vec<Xid> {
        self.0.iter().filter(|(_, tracked)| tracked.searched.contains(table)).map(|(xid, _)| *xid).collect()
    }

    /// The viewer reads a version that `writer` has created or ended.
    pub(super) fn read(&mut self, viewer: Viewer, writer: Option<Xid>) -> Result<(), Error> {
        self.check(viewer.xid())?;
        writer.filter(|writer| !viewer.sees(*writer)).map_or(Ok(()), |writer| self.add(viewer, viewer.xid(), writer))
    }

    /// The viewer writes what these transactions have read.
    pub(super) fn write(&mut self, viewer: Viewer, readers: impl IntoIterator<Item = Xid>) -> Result<(), Error> {
        self.check(viewer.xid())?;
        self.change(viewer.xid(), |tracked| tracked.has_written = true);
        let mut concurrent = readers.into_iter().filter(|reader| !viewer.sees(*reader));
        concurrent.try_for_each(|reader| self.add(viewer, reader, viewer.xid()))
    }

    /// Prepares a commit. It dooms each open pivot that precedes this transaction.
    pub(super) fn commit(&mut self, xid: Xid) -> Result<(), Error> {
        self.check(xid)?;
        let is_alive = |conflicts: &Self, other: Xid| other.is_open() && !conflicts.is_doomed(other);
        for pivot in self.preceding(xid) {
            if is_alive(self, pivot) && self.preceding(pivot).into_iter().any(|first| is_alive(self, first)) {
                self.change(pivot, |tracked| tracked.is_doomed = true);
            }
        }
        self.change(xid, |tracked| {
            tracked.is_pivot = tracked.has_written && tracked.precedes.iter().any(|last| !last.is_open());
        });
        Ok(())
    }

    /// Whether an open transaction fails if all reads cover whole tables: it is a pivot, or precedes one that has committed.
    ///
    /// Either needs the commit of a concurrent transaction, so retries cannot keep each other from committing.
    pub(super) fn may_fail(&self, xid: Xid, writes: &Writes) -> bool {
        let Some(own) = self.0.get(&xid) else { return false };
        let mut concurrent = self.0.keys().filter(|other| **other > Xid::Committed(own.snapshot));
        let is_preceded = concurrent.any(|first| self.may_precede(*first, xid, writes));
        self.committed_after(xid, writes).any(|last| is_preceded || last.may_be_pivot)
    }

    /// Prepares a commit for [`Self::may_fail`], which may be asked when the earlier commits are forgotten.
    pub(super) fn note_possible_pivot(&mut self, xid: Xid, writes: &Writes) {
        let precedes_commit = self.committed_after(xid, writes).next().is_some();
        self.change(xid, |tracked| tracked.may_be_pivot = tracked.has_written && precedes_commit);
    }

    /// The committed transactions that this one may precede.
    fn committed_after(&self, xid: Xid, writes: &Writes) -> impl Iterator<Item = &Tracked> {
        let later = self.0.iter().filter(move |(other, _)| !other.is_open() && self.may_precede(xid, **other, writes));
        later.map(|(_, tracked)| tracked)
    }

    /// Whether `reader` has searched a table without the write of `writer` to it.
    fn may_precede(&self, reader: Xid, writer: Xid, writes: &Writes) -> bool {
        self.0.get(&reader).is_some_and(|tracked| {
            let is_unseen = writer != reader && writer > Xid::Committed(tracked.snapshot);
            is_unseen && tracked.searched.iter().any(|table| writes.contains(&(writer, table)))
        })
    }

    /// Renames the transactions, and forgets those without a new name. Snapshots move back by `passed` commits.
    pub(super) fn rename(&mut self, passed: u32, name: impl Fn(Xid) -> Option<Xid>) {
        for (xid, mut tracked) in std::mem::take(&mut self.0) {
            let Some(xid) = name(xid) else { continue };
            let precedes = tracked.precedes.into_iter().filter_map(&name);
            tracked.precedes = precedes.filter(|other| xid.is_open() || other.is_open()).collect();
            tracked.snapshot = tracked.snapshot.saturating_sub(passed);
            self.0.insert(xid, tracked);
        }
    }

    /// Records that `reader` precedes `writer`. The viewer is one of them.
    fn add(&mut self, viewer: Viewer, reader: Xid, writer: Xid) -> Result<(), Error> {
        let (Some(of_reader), Some(of_writer)) = (self.0.get(&reader), self.0.get(&writer)) else { return Ok(()) };
        if of_reader.is_doomed || of_writer.is_doomed || of_reader.precedes.contains(&writer) {
            return Ok(());
        }
        let writer_is_pivot = of_writer.is_pivot || of_writer.precedes.iter().any(|last| self.is_cycle(reader, *last));
        let reader_is_pivot = self.preceding(reader).into_iter().any(|first| self.is_cycle(first, writer));
        if writer_is_pivot || reader_is_pivot {
            if writer == viewer.xid() || !writer.is_open() {
                return Err(Error::SerializationFailure);
            }
            self.change(writer, |tracked| tracked.is_doomed = true);
        }
        self.change(reader, |tracked| _ = tracked.precedes.insert(writer));
        Ok(())
    }

    /// Whether the ends of a row of three may close a cycle. One that has only read must have seen the last one's commit.
    fn is_cycle(&self, first: Xid, last: Xid) -> bool {
        let Some(tracked) = self.0.get(&first).filter(|tracked| !tracked.is_doomed) else { return false };
        let end = if first.is_open() || tracked.has_written { first } else { Xid::Committed(tracked.snapshot) };
        !last.is_open() && last <= end
    }

    fn preceding(&self, xid: Xid) -> Vec<Xid> {
        self.0.iter().filter(|(_, tracked)| tracked.precedes.contains(&xid)).map(|(other, _)| *other).collect()
    }

    fn check(&self, xid: Xid) -> Result<(), Error> {
        if self.is_doomed(xid) { Err(Error::SerializationFailure) } else { Ok(()) }
    }

    fn change(&mut self, xid: Xid, change: impl FnOnce(&mut Tracked)) {
        if let Some(tracked) = self.0.get_mut(&xid) {
            change(tracked);
        }
    }
}

plain! {
    struct Conflicts { 0 }
    struct Tracked { snapshot, searched, precedes, has_written, is_pivot, is_doomed; may_be_pivot }
}
