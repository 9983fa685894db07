//! How long may the reports of a check replay its runs?
//!
//! Each format replays a run to get its labels and its code, and again to test its faults. With large states or many
//! steps, that takes longer than the search. Say that a check has `--max-time 60s`, and has taken 40 s. Its replays then
//! share the other 20 s. After those, or after a signal, each gets [`OVERTIME`]. Once a replay is cut, no other starts.

use std::time::{Duration, Instant};

use parking_lot::Mutex;
use quorate_core::cancel;

/// Ordinary runs replay in much less, also if an interpreter must start first.
const OVERTIME: Duration = Duration::from_secs(3);

/// What the replays of one check have used so far.
#[derive(Debug, Default)]
pub(crate) struct Replays {
    spent: Duration,
    is_cut: bool,
}

/// The time for the replays of a check. The default is for a run that no search has left.
#[derive(Clone, Copy, Default)]
pub(crate) struct ReplayTime<'a> {
    /// What the check itself has left of a limit on time.
    pub(super) left: Option<Duration>,
    pub(super) replays: Option<&'a Mutex<Replays>>,
}

impl ReplayTime<'_> {
    /// Replays a run. `None` if that was cut. Without a search it is never cut, because only its replay tells a refusal
    /// from a violation.
    pub(crate) fn replay<T>(self, replay: impl FnOnce() -> T) -> Option<T> {
        let Some(replays) = self.replays else { return Some(replay()) };

        let result = self.attempt(replay);
        replays.lock().is_cut |= result.is_none();
        result
    }

    /// Does further work on a run, such as a test of its faults. `None` if that was cut, which stops no later replay.
    pub(crate) fn attempt<T>(self, work: impl FnOnce() -> T) -> Option<T> {
        let of_no_search = Mutex::default();
        let replays = self.replays.unwrap_or(&of_no_search);
        let Replays { spent, is_cut } = *replays.lock();
        if is_cut {
            return None;
        }

        let started = Instant::now();
        let allowed = self.left.map(|left| left.saturating_sub(spent).max(OVERTIME));
        let result = cancel::with_grace(OVERTIME, cancel::deadline(started, allowed), work);
        replays.lock().spent += started.elapsed();
        result.ok()
    }
}
