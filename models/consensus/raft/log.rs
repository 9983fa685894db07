//! The log, and positions in it.

use std::fmt;

use quorate::{Id, Rename};
use serde::Serialize;

use super::config::Config;

/// The number of a term; the first election is for term 1.
pub type Term = usize;

/// An entry of the log. Its leader, term and index stand for its command. `log-matching` does not rely on that: it is
/// violated as soon as a leader can give a second request the same three.
///
/// Invariant: one index and one term mean one entry (Log Matching).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Entry {
    /// The term in which it was proposed.
    pub term: Term,
    /// The leader that proposed it.
    pub leader: Id,
    /// The new configuration, if the entry changes it.
    pub config: Option<Config>,
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the entry of {:?} in term {}", self.leader, self.term)?;
        self.config.map_or(Ok(()), |config| write!(f, " ({config})"))
    }
}

/// A position in a log. The order is "more up-to-date" of section 5.4.1: by term, then by index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Position {
    /// The term of the entry there; 0 before the first.
    pub term: Term,
    /// Its index; 0 before the first, which has 1.
    pub index: usize,
}

/// A log; its entries are indexed from 1.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Log(Vec<Entry>);

impl Log {
    /// A log with these entries.
    pub fn new(entries: impl IntoIterator<Item = Entry>) -> Self {
        Self(entries.into_iter().collect())
    }

    /// The index of its last entry; 0 if there is none.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether it has no entry.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The entry at `index`.
    pub fn get(&self, index: usize) -> Option<Entry> {
        self.0.get(index.checked_sub(1)?).copied()
    }

    /// The position at `index`, if the log is that long.
    pub fn at(&self, index: usize) -> Option<Position> {
        match index {
            0 => Some(Position { term: 0, index }),
            _ => self.get(index).map(|entry| Position { term: entry.term, index }),
        }
    }

    /// The position of its last entry.
    pub fn end(&self) -> Position {
        Position { term: self.0.last().map_or(0, |entry| entry.term), index: self.len() }
    }

    /// The log up to `index`.
    #[must_use]
    pub fn prefix(&self, index: usize) -> Self {
        Self::new(self.slice(1, index))
    }

    /// At most `count` entries from `index` on.
    pub fn slice(&self, index: usize, count: usize) -> Vec<Entry> {
        self.0.iter().skip(index - 1).take(count).copied().collect()
    }

    /// How many entries of clients are of `term`.
    pub fn requests_of(&self, term: Term) -> usize {
        self.0.iter().filter(|entry| entry.term == term && entry.config.is_none()).count()
    }

    /// How many entries of clients there are up to `index`.
    pub fn requests_up_to(&self, index: usize) -> usize {
        self.0.iter().take(index).filter(|entry| entry.config.is_none()).count()
    }

    /// How many changes of the configuration were begun in `term`.
    pub fn changes_of(&self, term: Term) -> usize {
        let of_term = self.0.iter().zip(1..).filter(|(entry, _)| entry.term == term && entry.config.is_some());
        let is_end = |index: usize| matches!(self.config(index - 1), Some((_, Config::Joint { .. })));
        of_term.filter(|(_, index)| !is_end(*index)).count()
    }

    /// The last configuration up to `index`, and its own index.
    pub fn config(&self, index: usize) -> Option<(usize, Config)> {
        (1..=index.min(self.len())).rev().find_map(|index| Some((index, self.get(index)?.config?)))
    }

    /// The last configuration, and its index.
    pub fn latest_config(&self) -> Option<(usize, Config)> {
        self.config(self.len())
    }

    /// The last position at which it may agree with a log that ends at `other`. Terms never decrease within a log, so
    /// entries of later terms cannot be in that log.
    pub fn possible_match(&self, other: Position) -> Position {
        let mut positions = (1..=other.index).rev().filter_map(|index| self.at(index));
        positions.find(|position| position.term <= other.term).unwrap_or(Position { term: 0, index: 0 })
    }

    /// The first index whose entry is of an earlier term than the one before.
    pub fn fall(&self) -> Option<usize> {
        (2..=self.len()).find(|index| self.0[index - 1].term < self.0[index - 2].term)
    }

    /// Whether it begins with all of `earlier`.
    pub fn extends(&self, earlier: &Self) -> bool {
        self.0.starts_with(&earlier.0)
    }

    /// The first index at which both logs have the same term although they differ up to there.
    pub fn mismatch(&self, other: &Self) -> Option<usize> {
        let same_term = |index: &usize| self.0[index - 1].term == other.0[index - 1].term;
        let differs = |index: &usize| self.0[..*index] != other.0[..*index];
        (1..=self.len().min(other.len())).filter(same_term).find(differs)
    }

    /// Adds an entry at the end.
    pub fn push(&mut self, entry: Entry) {
        self.0.push(entry);
    }

    /// Removes all entries after `index`.
    pub fn truncate(&mut self, index: usize) {
        self.0.truncate(index);
    }
}

/// As the end of a log.
impl std::fmt::Display for Position {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.index {
            0 => f.write_str("empty log"),
            index => write!(f, "log ends at {index} in term {}", self.term),
        }
    }
}
