//! What the laws of a replicated log read of a server.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use stateright::actor::Id;

use super::Entry;

/// What the [laws](super::laws) read of a server, and what decides which inputs it can get.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub struct Status {
    /// Its term or ballot. A term has at most one leader.
    pub term: u64,
    /// Whether it leads in this term.
    pub leads: bool,
    /// Its log from the first entry on. That includes the entries of its snapshot, so let snapshots contain them.
    pub log: Vec<Entry>,
    /// The number of entries that it knows to be committed.
    pub committed: usize,
    /// The requests that its state machine has applied, in order.
    pub applied: Vec<String>,
    /// The number of entries in its snapshot.
    #[serde(skip_serializing_if = "is_zero")]
    pub compacted: usize,
    /// The voters of its latest configuration. Only membership changes need them.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub voters: BTreeSet<Id>,
    /// By read: the number of applied requests that its answer shows.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub answers: BTreeMap<u64, usize>,
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}

impl Status {
    /// A server without a snapshot, a configuration or answers to reads.
    pub fn new(term: u64, leads: bool, log: Vec<Entry>, committed: usize, applied: Vec<String>) -> Self {
        Self { term, leads, log, committed, applied, compacted: 0, voters: BTreeSet::new(), answers: BTreeMap::new() }
    }

    /// Sets [`compacted`](Self::compacted).
    #[must_use]
    pub fn with_compacted(self, compacted: usize) -> Self {
        Self { compacted, ..self }
    }

    /// Sets [`voters`](Self::voters).
    #[must_use]
    pub fn with_voters(self, voters: impl IntoIterator<Item = Id>) -> Self {
        Self { voters: voters.into_iter().collect(), ..self }
    }

    /// Sets [`answers`](Self::answers).
    #[must_use]
    pub fn with_answers(self, answers: impl IntoIterator<Item = (u64, usize)>) -> Self {
        Self { answers: answers.into_iter().collect(), ..self }
    }

    /// The committed entries that are in the log.
    pub(super) fn committed_entries(&self) -> &[Entry] {
        self.log.get(..self.committed).unwrap_or(&self.log)
    }
}

/// The number of requests in a log that are from this term.
pub(super) fn requests_of(term: u64, log: &[Entry]) -> usize {
    log.iter().filter(|entry| entry.term == term && !entry.data.is_empty()).count()
}
