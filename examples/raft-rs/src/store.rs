//! What a server keeps on its disk, and the storage that raft-rs reads it through.

use quorate::machine::log;
use raft::eraftpb::{ConfState, Entry, HardState, Snapshot};
use raft::{GetEntriesContext, RaftState, Result, Storage, StorageError};
use serde::Serialize;

/// What survives a crash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Disk {
    /// The current term.
    pub term: u64,
    /// The server that got the vote in this term, or 0.
    pub vote: u64,
    /// The commit index.
    pub commit: u64,
    /// The entries, from index 1 on.
    pub log: Vec<log::Entry>,
    /// The state machine.
    pub machine: StateMachine,
}

/// The application: it records the requests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct StateMachine {
    /// Index of the last entry that was applied.
    pub index: u64,
    /// The applied requests, in order.
    pub data: Vec<String>,
}

impl Disk {
    /// Replaces the term, the vote and the commit index.
    pub fn set_hard_state(&mut self, hard_state: &HardState) {
        (self.term, self.vote, self.commit) = (hard_state.term, hard_state.vote, hard_state.commit);
    }

    /// Replaces the log from the first of these entries on.
    pub fn append(&mut self, entries: &[Entry]) {
        if let Some(first) = entries.first() {
            assert!(first.index as usize <= self.log.len() + 1, "entry {} leaves a gap in the log", first.index);
            self.log.truncate(first.index as usize - 1);
            self.log.extend(entries.iter().map(pair).map(log::Entry::from));
        }
    }
}

/// Term and data of each entry.
pub fn pairs(entries: &[Entry]) -> Vec<(u64, String)> {
    entries.iter().map(pair).collect()
}

/// Term and data of an entry.
pub fn pair(entry: &Entry) -> (u64, String) {
    (entry.term, text(&entry.data))
}

/// The bytes of a request or of a read's context, which are text.
pub fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// The storage of a server. It never compacts its log.
pub struct Store {
    /// The servers are `1..=servers`.
    pub servers: u64,
    /// What the next save writes.
    pub disk: Disk,
}

impl Storage for Store {
    fn initial_state(&self) -> Result<RaftState> {
        let Disk { term, vote, commit, .. } = self.disk;
        let hard_state = HardState { term, vote, commit, ..HardState::default() };
        Ok(RaftState::new(hard_state, ConfState::from((1..=self.servers, []))))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> Result<Vec<Entry>> {
        let entry = |index: u64| {
            let log::Entry { term, data } = &self.disk.log[index as usize - 1];
            Entry { index, term: *term, data: data.clone().into(), ..Entry::default() }
        };
        let mut entries = (low..high).map(entry).collect();
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> Result<u64> {
        let Some(at) = index.checked_sub(1) else { return Ok(0) };
        self.disk.log.get(at as usize).map(|entry| entry.term).ok_or(StorageError::Unavailable.into())
    }

    fn first_index(&self) -> Result<u64> {
        Ok(1)
    }

    fn last_index(&self) -> Result<u64> {
        Ok(self.disk.log.len() as u64)
    }

    fn snapshot(&self, _: u64, _: u64) -> Result<Snapshot> {
        Err(StorageError::SnapshotTemporarilyUnavailable.into())
    }
}
