//! The history of leaders and committed entries, and the properties that read it.
//!
//! Leader completeness compares terms, not the order of events: an old leader can still commit entries after a new one
//! is elected, and followers learn of commits late. If a server in term `t` knows that an entry is committed, it was
//! committed in `t` or earlier. Every leader of a later term must then have the entry when it is elected.

use std::collections::BTreeMap;

use quorate_system::system::Evidence;
use serde::Serialize;
use stateright::actor::Id;

use super::Entry;
use crate::model::{History, HistoryRule};

/// All leaders and committed entries so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Past {
    /// By term and leader: the log with which its term began.
    leaders: BTreeMap<(u64, Id), Vec<Entry>>,
    /// By index: what is committed there, with the earliest term in which a server knew it.
    committed: BTreeMap<usize, BTreeMap<Entry, Option<u64>>>,
}

/// An event that the history records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Fact {
    /// A server becomes the leader of a term.
    Leads {
        /// The term.
        term: u64,
        /// The server.
        leader: Id,
        /// Its log.
        log: Vec<Entry>,
    },
    /// A server learned that an entry is committed.
    Committed {
        /// The index of the entry, from 0.
        index: usize,
        /// The entry.
        entry: Entry,
        /// The term of the server; `None` after a restart, because a faulty server may have forgotten its term.
        term: Option<u64>,
    },
}

/// The names of the two fields of a [`Past`]. They are no identifiers, so no field of a history around it has them.
pub(super) const LEADERS: &str = "Past::leaders";
pub(super) const COMMITTED: &str = "Past::committed";

impl History for Past {
    type Fact = Fact;

    const RULES: &'static [HistoryRule<Self>] = &[
        HistoryRule { writes: &[LEADERS], reads: &[], matches: Fact::is_leads, apply: Self::record_leader },
        HistoryRule { writes: &[COMMITTED], reads: &[], matches: Fact::is_committed, apply: Self::record_commit },
    ];
    const CAN_PANIC: bool = false;

    #[inline] // Only the programs that check real nodes compile these maps.
    fn record(&mut self, fact: &Fact) {
        self.record_leader(fact);
        self.record_commit(fact);
    }
}

impl Fact {
    #[inline]
    pub(super) fn is_leads(&self) -> bool {
        matches!(self, Self::Leads { .. })
    }

    #[inline]
    pub(super) fn is_committed(&self) -> bool {
        matches!(self, Self::Committed { .. })
    }
}

impl Past {
    #[inline]
    pub(super) fn record_leader(&mut self, fact: &Fact) {
        if let Fact::Leads { term, leader, log } = fact {
            self.leaders.entry((*term, *leader)).or_insert_with(|| log.clone());
        }
    }

    #[inline]
    pub(super) fn record_commit(&mut self, fact: &Fact) {
        if let Fact::Committed { index, entry, term } = fact {
            let first = self.committed.entry(*index).or_default().entry(entry.clone()).or_insert(*term);
            *first = first.iter().chain(term).min().copied();
        }
    }

    /// Two leaders in one term.
    pub(super) fn two_leaders(&self) -> Option<Evidence> {
        let leaders = || self.leaders.keys();
        let ((term, one), (_, other)) = leaders().zip(leaders().skip(1)).find(|(one, other)| one.0 == other.0)?;
        Some(Evidence::new(format!("{one:?} and {other:?} both lead in term {term}")))
    }

    /// Two entries committed at one index.
    pub(super) fn two_entries(&self) -> Option<Evidence> {
        let (index, entries) = self.committed.iter().find(|(_, entries)| entries.len() > 1)?;
        let entries: Vec<String> = entries.keys().map(ToString::to_string).collect();
        Some(Evidence::new(format!("{} are committed at index {}", entries.join(" and "), index + 1)))
    }

    /// A leader without an entry that was committed in an earlier term.
    pub(super) fn incomplete_leader(&self) -> Option<Evidence> {
        self.leaders.iter().find_map(|((term, leader), log)| {
            let committed = self.committed.iter().flat_map(|(index, entries)| entries.iter().map(move |e| (*index, e)));
            let mut earlier = committed.filter_map(|(index, (entry, known_in))| {
                Some((index, entry, known_in.filter(|known_in| known_in < term)?))
            });
            let (index, entry, known_in) = earlier.find(|(index, entry, _)| log.get(*index) != Some(*entry))?;
            let index = index + 1;
            Some(Evidence::new(format!(
                "{leader:?} leads in term {term} without {entry} at index {index}, committed in term {known_in}"
            )))
        })
    }

    /// A committed request of a client.
    pub(super) fn committed(&self) -> Option<Evidence> {
        let mut entries = self.committed.values().flat_map(BTreeMap::keys);
        entries.find(|entry| !entry.data.is_empty()).map(|entry| Evidence::new(format!("{entry} is committed")))
    }

    /// Leaders in two terms.
    pub(super) fn next_leader(&self) -> Option<Evidence> {
        let (first, _) = self.leaders.keys().next()?;
        let (last, _) = self.leaders.keys().next_back()?;
        (first != last).then(|| Evidence::new(format!("terms {first} and {last} have leaders")))
    }
}

crate::rename! {
    struct Past { leaders, committed }
    enum Fact { Leads { term, leader, log }, Committed { index, entry, term } }
    no ids in Entry
}
