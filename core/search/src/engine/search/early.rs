//! Do the states of an unfinished search already have a deadlock, or a fair run that misses a goal?
//!
//! Suppose that two nodes can defer to each other forever after 6 steps, and that the whole graph has 60 levels. A
//! *look* at the first 12 levels finds that loop, and the search can stop.
//!
//! A look assumes that a step out of its last level may lead anywhere. So each violation that it finds is one of the
//! whole graph. It proves nothing, so leaving one out, or giving up on it, is always safe.

use quorate_system::system::{PropertySet, ShowsIn};

use super::super::exploration::StopReason;
use super::super::liveness;
use super::super::progress::Phase;
use super::idle_limit::IdleLimit;
use super::looks::Looks;
use super::{OVERTIME, Search};

/// After the limit on time, the last looks may take this fraction of it, up to [`OVERTIME`].
const OVERTIME_DIVISOR: u32 = 4;

impl Search<'_> {
    /// Looks among the states so far, if that is due.
    pub(super) fn look_if_due(&mut self) -> Result<(), StopReason> {
        if self.found_enough() || !self.looks.as_mut().is_some_and(|looks| looks.is_due(&self.statistics.widths)) {
            return Ok(());
        }

        let looked = self.in_time(|search| search.look(search.space.levels.len(), search.unfound()))?;
        self.progress.phase(self.expanding_phase());
        match looked {
            // The graph does not fit, but the search itself still may.
            Err(StopReason::Memory) => Ok(()),
            other => other,
        }
    }

    /// Looks among the states of a search that a limit has ended. It takes growing parts, because the whole may not
    /// fit into the memory or the time that is left.
    pub(super) fn look_at_limit(&mut self, reason: StopReason) {
        let open = self.unfound();
        if reason == StopReason::Interrupted || open.is_empty() {
            return;
        }
        self.time_limit = self.time_limit.map(|limit| limit + OVERTIME.min(limit / OVERTIME_DIVISOR));

        let mut looks = Looks::of_first_search();
        let widths = self.statistics.widths.clone();
        for level_count in 1..=widths.len() {
            let is_due = looks.is_due(&widths[..level_count]) || level_count == widths.len();
            let open = open.intersection(self.unfound());

            // A larger part would reach the same limit.
            if is_due && self.in_time(|search| search.look(level_count, open)) != Ok(Ok(())) {
                return;
            }
        }
    }

    /// The deadlock and liveness properties that have no finding here, and that no other search has proved.
    fn unfound(&self) -> PropertySet {
        let deadlocks = self.that_show_in(ShowsIn::Deadlock).filter(|ix| self.system.internals().merging.preserves(ix));
        deadlocks.union(self.liveness_properties()).intersection(self.without_finding()).without(self.elsewhere.cleared)
    }

    /// Looks for violations of the properties in `open` among the first levels. It records them only at its end, when
    /// they are known to count.
    fn look(&mut self, level_count: usize, open: PropertySet) -> Result<(), StopReason> {
        // A first search confirms its symmetry only at its end, and under a wrong one the graph has no meaning.
        if open.is_empty() || (self.system.internals().merging.is_quotient() && self.is_first) {
            return Ok(());
        }

        let mut early = self.early.clone();
        let live = open.intersection(self.liveness_properties());
        self.progress.phase(if live.is_empty() { Phase::Deadlocks } else { Phase::Liveness });
        let levels = self.space.levels[..level_count].to_vec();
        self.decide_deadlocks(&levels, None, IdleLimit::Shrinking, open.without(live), &mut early)?;

        if !live.is_empty() {
            let (graph, bytes) = self.build_graph(levels)?;
            let graph = graph.with_open_end();
            let watch = self.watch(bytes);
            for property_ix in live.iter() {
                let found = liveness::decide(&graph, property_ix, self.fairness(property_ix), &watch)?;
                early[property_ix] = found.map(|found| self.as_reported(found));
            }

            // A run on which time stands still is no counterexample. The complete search reports that.
            if early != self.early && liveness::standstill(&graph, &watch)?.is_some() {
                return Ok(());
            }
        }

        self.early = early;
        Ok(())
    }
}
