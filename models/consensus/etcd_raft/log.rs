//! The log.

use quorate::Id;
use serde::Serialize;

/// A change of membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Change {
    /// The server becomes a voter.
    Add(Id),
    /// The server is no longer a voter.
    Remove(Id),
}

/// An entry. Its index and term identify it, so the data of clients is left out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Entry {
    /// The term in which a leader appended it.
    pub term: usize,
    /// The change of membership, if it is one.
    pub change: Option<Change>,
}

/// A log, indexed from 1. Its size does not grow with the entries of clients, so long runs stay cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Log {
    len: usize,
    /// The index of the first entry of each term, and the term.
    terms: Vec<(usize, usize)>,
    /// The changes of membership, with their indices.
    changes: Vec<(usize, Change)>,
}

impl Log {
    pub(super) fn last_index(&self) -> usize {
        self.len
    }

    /// The term and the index of the last entry.
    pub(super) fn last(&self) -> (usize, usize) {
        (self.term(self.len), self.len)
    }

    /// The term of an entry; 0 if there is none.
    pub(super) fn term(&self, index: usize) -> usize {
        self.terms.iter().rfind(|(first, _)| (*first..=self.len).contains(&index)).map_or(0, |(_, term)| *term)
    }

    pub(super) fn entries_after(&self, index: usize) -> Vec<Entry> {
        let change = |index| self.changes.iter().find(|(at, _)| *at == index).map(|(_, change)| *change);
        (index + 1..=self.len).map(|index| Entry { term: self.term(index), change: change(index) }).collect()
    }

    pub(super) fn changes_after(&self, index: usize) -> &[(usize, Change)] {
        &self.changes[self.changes.partition_point(|(at, _)| *at <= index)..]
    }

    /// The last index up to `index` whose term is at most `term`. After it, the log cannot match one that has `term`
    /// at `index`.
    pub(super) fn last_possible_match(&self, index: usize, term: usize) -> usize {
        let later = self.terms.iter().find(|(_, other)| *other > term);
        index.min(later.map_or(self.len, |(first, _)| first - 1))
    }

    pub(super) fn push(&mut self, entry: Entry) {
        if self.term(self.len) != entry.term {
            self.terms.push((self.len + 1, entry.term));
        }
        self.len += 1;
        self.changes.extend(entry.change.map(|change| (self.len, change)));
    }

    /// Writes entries after `index`. An entry that conflicts with one of them is removed, with all that follow it.
    pub(super) fn merge(&mut self, index: usize, entries: &[Entry]) {
        for (index, entry) in (index + 1..).zip(entries) {
            if self.term(index) != entry.term {
                self.len = index - 1;
                self.terms.retain(|(first, _)| *first < index);
                self.changes.retain(|(at, _)| *at < index);
                self.push(*entry);
            }
        }
    }
}
