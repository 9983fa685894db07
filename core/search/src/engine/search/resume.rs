//! Resumes a search from a checkpoint.
//!
//! Restoring the tables repeats the calls that the earlier search made. That does not show that the code is the same:
//! it may allow further steps in old states, or forbid some. So the levels of another build are *replayed*: the search
//! starts at the initial states, and each level must equal the saved one. Findings and counts of steps come from the
//! replay, so they are those of a new search.
//!
//! For example, a checkpoint has levels of 1, 50, 3,000 and 90,000 states. The build that wrote it replays the first
//! three, and *trusts* the fourth. Any other build replays all four.

use std::sync::Arc;

use quorate_system::system::{RestoreError, ShowsIn};

use super::super::checkpoint::Kernel;
use super::super::exploration::Ended;
use super::super::level::Level;
use super::{COMPACTED_STATES, Search};

/// The first levels, up to this many states, are replayed for the same build too. This takes milliseconds, and catches
/// most models that read their rules at run time.
const ALWAYS_REPLAYED_STATES: u64 = 1 << 12;
/// A resumed search with fewer states than this compacts its packing again.
const RECOMPACTED_STATES: u64 = 1 << 18;

impl Search<'_> {
    /// Brings a new search to the last level of a checkpoint. If it ends during the replay, `ended` says why.
    ///
    /// # Errors
    /// If the system reaches other states than the checkpoint has.
    pub(super) fn resume(&mut self, kernel: Kernel) -> Result<(), RestoreError> {
        let Kernel { open, found, statistics, subtotals, levels, packing, is_of_another_build } = kernel;
        if packing.word_count() != self.system.word_count() {
            return Err(RestoreError::OtherStates { depth: 0 });
        }

        self.space.levels = levels;
        self.space.packing = packing;

        // Levels are compared by their keys, which compacting changes. So it happens now or after the replay.
        self.is_compacted = statistics.distinct >= COMPACTED_STATES;
        if self.is_compacted && statistics.distinct < RECOMPACTED_STATES {
            self.space.compact();
        }
        self.space.drop_set();
        self.resumed_count = statistics.distinct;
        self.earlier_us = statistics.elapsed_us;

        let mut replayed = std::mem::take(&mut self.space.levels);
        let mut trusted = replayed.split_off(count_within(&replayed, ALWAYS_REPLAYED_STATES).max(1));
        if !trusted.is_empty()
            && let Some(cause) = self.cause_of_distrust(is_of_another_build)
        {
            replayed.append(&mut trusted);
            self.progress.note(format!("{cause}, so the saved levels are searched once more and compared"));
        }

        self.is_replaying = true;
        self.ended = self.replay(replayed)?;
        self.is_replaying = false;

        // The saved findings and counts cover the replayed levels too, and replace those of the replay. The visited set
        // lacks the trusted levels.
        if self.ended.is_none() && !trusted.is_empty() {
            self.space.levels.append(&mut trusted);
            self.open = open;
            self.found = found;
            self.needs_set = true;
            self.unsaved_counts = Some((statistics.clone(), subtotals));
            self.statistics = statistics;
            self.subtotals = subtotals;
            self.evaluate_again();
        }
        Ok(())
    }

    /// Why the saved levels may not be those that this search would compute.
    fn cause_of_distrust(&self, is_of_another_build: bool) -> Option<&'static str> {
        if is_of_another_build {
            return Some("another build wrote the checkpoint");
        }
        let is_exact = self.system.internals().tables.is_restored_exactly();
        (!is_exact).then_some("the model gives different states the same hash")
    }

    /// Computes the first levels, and compares them with the saved ones. Returns why the search ended, if it did.
    fn replay(&mut self, saved: Vec<Arc<Level>>) -> Result<Option<Ended>, RestoreError> {
        for (depth, level) in saved.into_iter().enumerate() {
            let ended = if depth == 0 {
                self.begin();
                None
            } else {
                self.advance()
            };

            // A limit or a finding may end the search before this level. But a search that is complete without it has
            // fewer states than the checkpoint.
            let lacks_level = self.space.levels.len() == depth;
            if lacks_level && matches!(ended, Some(Ended::Cut(_) | Ended::Stopped)) {
                return Ok(ended);
            }
            if lacks_level || !self.space.last_level_equals(&level) {
                return Err(RestoreError::OtherStates { depth });
            }
            if ended.is_some() {
                return Ok(ended);
            }
        }
        Ok(None)
    }

    /// Evaluates the properties of states on all levels, because a condition may read its bounds at run time.
    fn evaluate_again(&mut self) {
        for property_ix in
            self.that_show_in(ShowsIn::State).iter().filter(|ix| self.system.internals().merging.preserves(*ix))
        {
            self.found[property_ix] = None;
            self.open = self.open.with(property_ix);
        }
        (0..self.space.levels.len()).for_each(|depth| self.evaluate_states(depth, false));
    }
}

/// How many of the first levels have at most that many states together.
fn count_within(levels: &[Arc<Level>], state_count: u64) -> usize {
    let mut sum = 0;
    for (depth, level) in levels.iter().enumerate() {
        sum += level.state_count() as u64;
        if sum > state_count {
            return depth;
        }
    }
    levels.len()
}
