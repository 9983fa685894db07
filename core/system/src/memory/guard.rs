//! How does the limit on memory hold within one batch of a search?
//!
//! A search reads its [`Meter`](super::Meter) after thousands of states. But one state of a design may have 10,000
//! successors of 100 kB each. So the loops that keep such states also poll a guard, which cancels their work.

use std::time::Instant;

use super::processes::{lacks_addresses, own_bytes};
use super::{Ceiling, SAMPLE_INTERVAL, lifetime_of_sample};
use crate::cancel;

/// Work may grow by so much in a process that is already too large. So a search that has filled the memory can still
/// explain its findings.
const EXCESS_BYTES_MAX: u64 = 8 << 20;

/// Watches one loop.
#[derive(Default)]
pub struct GrowthGuard {
    /// When the next sample is taken.
    due: Option<Instant>,
    /// The size of the process at the first of the latest samples that were all too large.
    first_excess_bytes: Option<u64>,
}

impl GrowthGuard {
    /// Whether the last sample was too large. The loop should then poll as often as it can.
    #[inline]
    pub fn has_seen_excess(&self) -> bool {
        self.first_excess_bytes.is_some()
    }

    /// Cancels the work if the process keeps growing beyond the [`Ceiling`]. Most calls only read the clock.
    pub fn poll(&mut self) {
        let now = Instant::now();
        if now < *self.due.get_or_insert(now + 2 * SAMPLE_INTERVAL) {
            return;
        }

        let size_max = Ceiling::total_bytes().map(|_| Ceiling::bounds().with_reserve_bytes);
        let size = size_max.and_then(|_| own_bytes());
        let spare_bytes = size_max.unwrap_or(u128::MAX).saturating_sub(size.unwrap_or(0).into());
        self.due = Some(now + 2 * lifetime_of_sample(spare_bytes));

        let Some(size) = size.filter(|_| spare_bytes == 0 || lacks_addresses()) else {
            self.first_excess_bytes = None;
            return;
        };
        if size > *self.first_excess_bytes.get_or_insert(size) + EXCESS_BYTES_MAX {
            super::note_shortage();
            cancel::for_lack_of_memory();
        }
    }
}
