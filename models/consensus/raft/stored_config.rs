//! A configuration that is kept apart from the log.
//!
//! The latest configuration in the log applies (thesis, 4.1). Implementations keep a copy instead of searching the log.
//! The copy must follow every change of the log: an append, a truncation, a snapshot and a restart.

use super::config::Config;
use super::state::{Durable, Server};
use super::{Cx, Deviation, Raft};

impl Server {
    /// After an append: a configuration with a greater index replaces the copy.
    pub(super) fn adopt_later_config(&mut self, cx: &Cx) {
        if cx.params.stored_config {
            self.config = later(self.config, self.durable.log.latest_config());
        }
    }

    /// After entries were removed: the configuration of the remaining log applies, even if its index is smaller.
    pub(super) fn reload_config(&mut self, cx: &Cx) {
        if cx.params.stored_config {
            self.config = self.durable.log.latest_config();
        }
    }

    /// Saves a configuration once it is committed and in the log on disk.
    pub(super) fn store_committed_config(&mut self, cx: &Cx) {
        if cx.params.stored_config {
            let committed = self.durable.log.config(self.commit.min(self.written(cx)));
            self.durable.config = later(self.durable.config, committed);
        }
    }
}

/// The configuration with the greater index, or `known` if the indices are equal.
fn later(known: Option<(usize, Config)>, found: Option<(usize, Config)>) -> Option<(usize, Config)> {
    if found.map(|(index, _)| index) > known.map(|(index, _)| index) { found } else { known }
}

impl Raft {
    /// The copy after a restart: the saved configuration, unless the log after the snapshot has a later one.
    pub(super) fn recovered_config(&self, durable: &Durable) -> Option<(usize, Config)> {
        if !self.params.stored_config || self.has(Deviation::RestartWithOldConfig) {
            return durable.config;
        }
        later(durable.config, durable.log.latest_config().filter(|(index, _)| *index > durable.snapshot))
    }
}
