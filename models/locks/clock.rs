//! Durations of the locks, whose parameters count ticks.

use std::ops::RangeInclusive;

/// Exactly `count` ticks, for `cx.set_timer_ms`. A tick of these models lasts one millisecond.
pub(super) fn ticks(count: usize) -> RangeInclusive<u64> {
    count as u64..=count as u64
}
