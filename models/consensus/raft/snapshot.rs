//! Compacting the log (section 7; thesis, 5.1): a snapshot of the state machine replaces a prefix.
//!
//! The state machine is the list of committed entries, so a snapshot is a prefix of the log. The model keeps the whole
//! log and marks the prefix. Rules read only what a real snapshot has: its last position and its configuration.

use super::log::{Log, Term};
use super::message::Msg;
use super::state::Server;
use super::{Cx, Deviation};

impl Server {
    /// The index up to which the server may discard its log: only committed entries go into a snapshot.
    fn compactable(&self, cx: &Cx) -> usize {
        match cx.has(Deviation::SnapshotUncommitted) {
            false => self.commit,
            true => self.durable.log.len(),
        }
    }

    /// Whether there is something to discard. Each server decides for itself.
    pub(super) fn may_compact(&self, cx: &Cx) -> bool {
        cx.params.compaction && self.compactable(cx) > self.durable.snapshot
    }

    /// The server takes a snapshot, and discards what is in it.
    pub(super) fn compact(&mut self, cx: &Cx) {
        self.durable.snapshot = self.compactable(cx);
    }

    /// What the leader sends to a follower that needs entries which it has discarded.
    pub(super) fn snapshot(&self) -> Msg {
        Msg::InstallSnapshot { term: self.durable.term, snapshot: self.durable.log.prefix(self.durable.snapshot) }
    }

    /// Figure 13, "receiver implementation"; returns the answer. A snapshot is one message: 2 to 4 are about chunks.
    pub(super) fn handle_snapshot(&mut self, term: Term, snapshot: &Log, cx: &Cx) -> Msg {
        if term < self.durable.term {
            return Msg::NotAppended { term: self.durable.term, hint: None };
        }
        let last = snapshot.end();
        // Rule 6: if the log or its snapshot has the last entry, the entries after it stay.
        let has_it = last.index <= self.durable.snapshot || self.durable.log.at(last.index) == Some(last);
        if has_it && !cx.has(Deviation::InstallDiscards) {
            self.durable.snapshot = self.durable.snapshot.max(last.index);
            self.commit = self.commit.max(last.index);
        } else {
            self.restore(snapshot, cx);
        }
        Msg::Appended { term: self.durable.term, matched: last.index }
    }

    /// Rules 7 and 8: the snapshot replaces the whole log.
    fn restore(&mut self, snapshot: &Log, cx: &Cx) {
        let mut log = snapshot.clone();
        if cx.has(Deviation::InstallKeepsConflict) {
            let suffix = self.durable.log.slice(log.len() + 1, usize::MAX);
            suffix.into_iter().for_each(|entry| log.push(entry));
        }
        (self.durable.snapshot, self.commit) = (snapshot.len(), snapshot.len());
        self.durable.log = log;
        match cx.has(Deviation::ConfigSurvivesSnapshot) {
            false => self.reload_config(cx),
            true => self.adopt_later_config(cx),
        }
    }
}
