//! How long may a report replay a run?
//!
//! A report replays each run to get its labels and its code, and again to test its faults. With large states or many
//! steps, that takes longer than the search. Say that a check has `--max-time 60s`, and has taken 40 s. Each replay then
//! gets the other 20 s. If the check has used all its time, or a signal has come, a replay gets [`OVERTIME`].

use std::time::{Duration, Instant};

use quorate_core::cancel;

/// Ordinary runs replay in much less, also if an interpreter must start first.
const OVERTIME: Duration = Duration::from_secs(3);

/// Runs a replay. `time_left` is what its check has left of a limit on time. `None` if the replay was cut.
pub(crate) fn in_time<T>(time_left: Option<Duration>, replay: impl FnOnce() -> T) -> Option<T> {
    let deadline = cancel::deadline(Instant::now(), time_left.map(|left| left.max(OVERTIME)));
    cancel::with_grace(OVERTIME, deadline, replay).ok()
}
