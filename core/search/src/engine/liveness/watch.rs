//! The limits on time and memory, after the last level of a search.
//!
//! They are those of the whole search. If that has taken 50 of its 60 seconds, liveness checking gets the other 10.

use std::time::Instant;

use quorate_system::memory::Meter;
use quorate_system::system::Explain;

use crate::engine::exploration::{Limits, Statistics, StopReason};
use crate::engine::progress::{Frontier, Progress};

/// Enforces the limits of the search during liveness checking.
pub(in super::super) struct Watch<'a> {
    pub(in super::super) progress: &'a dyn Progress,
    pub(in super::super) statistics: &'a Statistics,
    pub(in super::super) limits: Limits,
    pub(in super::super) memory: &'a Meter,
    pub(in super::super) started: Instant,
    /// Bytes already in use, including the graph.
    pub(in super::super) bytes: u64,
}

impl Watch<'_> {
    /// Checks that `bytes` more fit within the memory limit.
    pub(in super::super) fn room_for(&self, bytes: usize) -> Result<(), StopReason> {
        let fits = self.limits.memory_bytes.is_none_or(|limit| self.bytes + bytes as u64 <= limit);
        // About half of them are allocated by now.
        if fits && self.memory.has_room_for(bytes / 2) { Ok(()) } else { Err(StopReason::Memory) }
    }

    /// Reports the work of analysing one property, which computes the steps of all states again.
    pub(super) fn report_pass(&self, system: &dyn Explain, state_count: u64) {
        let steps_per_state = self.statistics.generated.div_ceil(self.statistics.distinct.max(1));
        self.progress.worked(state_count * steps_per_state * system.internals().work.step_work());
    }

    /// Reports that a pass over the graph has examined so many states. Each pass counts from 0.
    pub(super) fn report_examined(&self, state_count: usize) {
        self.progress.frontier(Frontier {
            expanded: state_count as u64,
            memory_bytes: self.bytes,
            ..Frontier::default()
        });
    }

    /// Reports progress, and checks all limits.
    pub(in super::super) fn check(&self) -> Result<(), StopReason> {
        self.progress.tick(self.statistics, 0);
        self.check_time()?;

        if self.memory.is_exhausted() { Err(StopReason::Memory) } else { Ok(()) }
    }

    /// Checks for an interruption and the limit on time. Any thread may call this.
    pub(in super::super) fn check_time(&self) -> Result<(), StopReason> {
        if self.progress.interrupted() {
            Err(StopReason::Interrupted)
        } else if self.limits.time.is_some_and(|limit| self.started.elapsed() > limit) {
            Err(StopReason::Time)
        } else {
            Ok(())
        }
    }
}
