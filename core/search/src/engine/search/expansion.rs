//! Which new states follow from a level?
//!
//! A level is a list of blocks of states, and is expanded in *rounds*. With 100 blocks and two threads, the first round
//! takes up to 64 blocks, and the second the rest. The limits are checked after each round.
//!
//! In a round, the threads first turn states into the keys of their successors. Then each shard of the visited set
//! inserts its keys. The second phase alone decides what is new, so the counts do not depend on the number of threads.
//!
//! The expansion also finds the *stuck* states, which have no step but faults and violate a deadlock property, and the
//! *stepped* ones, which have a step that violates a step property.
//!
//! The level at the limit on depth is the *last*. It is expanded too, but its successors are not kept. If none is new,
//! the search is complete in spite of the limit.

use std::sync::Arc;

use quorate_system::system::{ShowsIn, StepKind};

use super::super::block::{self, Block};
use super::super::expand::{Open, Tally};
use super::super::exploration::{Statistics, StopReason};
use super::super::halt::Halt;
use super::super::progress::Frontier;
use super::Search;

/// Blocks for each thread in a round: enough to amortise a pass over each shard's memory.
const ROUND_BLOCKS: usize = 32;

impl Search<'_> {
    /// Computes the next level. At the depth limit it only finds out whether there is one. An unfinished level is not
    /// counted, because where it stops depends on the number of threads.
    pub(super) fn expand(&mut self, depth: usize) -> Result<Vec<Block>, Halt> {
        let Statistics { generated, actions, ruled_out, .. } = self.statistics;
        let subtotals = self.subtotals;

        let outcome = self.in_time(|search| search.expand_rounds(depth)).unwrap_or_else(|reason| Err(reason.into()));
        if outcome.is_err() {
            self.subtotals = subtotals;
            self.statistics = Statistics { generated, actions, ruled_out, ..std::mem::take(&mut self.statistics) };
        }
        outcome
    }

    /// Expands the level at `depth`, and returns the new states. Its findings are recorded only when all rounds are
    /// done, so that they do not depend on where a limit falls.
    fn expand_rounds(&mut self, depth: usize) -> Result<Vec<Block>, Halt> {
        // Levels that are replayed from a checkpoint were within the limits of the search that wrote it.
        let is_last = !self.is_replaying && self.settings.limits.depth.is_some_and(|limit| depth as u32 >= limit);
        let level = Arc::clone(&self.space.levels[depth]);
        let open = self.open_by_kind();

        // One new state shows that the limit cuts the search. Only deadlocks need the rest of the last level.
        let only_probes = is_last && open.deadlocks.is_empty();

        let mut left = level.blocks();
        let mut all = Tally::default();
        loop {
            let (tally, has_more) = self.round(&mut left, if only_probes { 1 } else { ROUND_BLOCKS }, open)?;
            self.count(&tally);
            all.add(tally);

            if only_probes && self.space.next_count() > 0 {
                return Err(StopReason::Depth.into());
            }
            self.check_limits(all.counts.states, is_last)?;
            self.poll_turn()?;
            if !has_more {
                break;
            }
        }

        let mut next = self.space.take_next()?;
        if let Some(leader) = &mut self.leader {
            leader.gather(&self.space, &mut next)?;
        }

        // The searches beside this one may have ended the check before this level, which then does not count.
        self.await_turn()?;
        if !is_last {
            self.check_states(block::state_count(&next) as u64)?;
        }

        self.record_findings(depth, all.stuck);
        // A step beyond the depth limit is no finding, even if it leads to a known state. Nor does its property hold.
        if is_last && !(next.is_empty() && all.stepped.is_empty()) {
            return Err(StopReason::Depth.into());
        }
        self.record_findings(depth, all.stepped);
        Ok(next)
    }

    /// Expands up to `block_count` blocks of `left` for each thread, and inserts their successors. Also returns whether
    /// the level has more. The leader of several processes divides the level itself.
    fn round(&mut self, left: &mut &[Block], block_count: usize, open: Open) -> Result<(Tally, bool), Halt> {
        if let Some(leader) = &mut self.leader {
            return leader.round(&mut self.space, open);
        }

        // A successor is held back if one of its words is too large for a key. Posting it widens the keys.
        let mut tally = self.space.expand(left, block_count, open, None);
        self.space.post(&std::mem::take(&mut tally.held));
        self.space.absorb()?;
        Ok((tally, !left.is_empty()))
    }

    /// Adds the steps of a round to the statistics.
    fn count(&mut self, Tally { counts, .. }: &Tally) {
        self.statistics.generated += counts.steps.iter().sum::<u64>();
        for (kind, count) in StepKind::ALL.into_iter().zip(counts.steps) {
            self.statistics.actions[kind.basic_ix()] += count;
            self.subtotals.add(kind, count);
        }
        self.statistics.ruled_out.iter_mut().zip(counts.ruled_out).for_each(|(sum, count)| *sum += count);
    }

    /// The properties that the expansion evaluates.
    fn open_by_kind(&self) -> Open {
        let deadlocks = self.open.intersection(self.that_show_in(ShowsIn::Deadlock));
        let steps = self.open.intersection(self.that_show_in(ShowsIn::Step));
        Open { all: self.open, deadlocks, steps }
    }

    /// Reports progress and checks the limits between two rounds, after `expanded` states of the level.
    fn check_limits(&mut self, expanded: u64, is_last: bool) -> Result<(), StopReason> {
        let effort = self.space.effort();
        self.effort.raise(&effort);

        let next = self.space.next_count();
        let disk_bytes = self.space.disk_bytes();
        let mut frontier = Frontier { expanded, next, memory_bytes: effort.bytes(), disk_bytes };
        if let Some(leader) = &self.leader {
            frontier.add(leader.of_workers);
        }

        // The successors of the last level are discarded, so they count against no limit on states.
        if is_last {
            frontier.next = 0;
        }

        self.statistics.peak_bytes = self.statistics.peak_bytes.max(frontier.memory_bytes);
        self.statistics.elapsed_us = self.elapsed_us();
        self.save_checkpoint_if_due();

        // The states that wait are the rest of this level, and the next level so far.
        let width = self.statistics.widths.last().copied().unwrap_or_default();
        self.progress.frontier(frontier);
        self.progress.tick(&self.statistics, width - expanded + frontier.next);

        if self.progress.interrupted() {
            return Err(StopReason::Interrupted);
        }
        if let Some(reason) = self.progress.reached_limit() {
            return Err(reason);
        }
        self.check_states(frontier.next)?;
        self.check_memory(effort.bytes())?;
        let is_late = self.settings.limits.time.is_some_and(|limit| self.started.elapsed() > limit);
        if is_late { Err(StopReason::Time) } else { Ok(()) }
    }

    /// Fails if `next` further states exceed the limit on states.
    fn check_states(&self, next: u64) -> Result<(), StopReason> {
        let is_over = self.settings.limits.states.is_some_and(|limit| self.statistics.distinct + next > limit);
        if is_over && !self.is_replaying { Err(StopReason::States) } else { Ok(()) }
    }
}
