//! Divides the time among the searches of all variants.
//!
//! A variant without a guard often has infinitely many states. So the searches run in rounds, each with more time than
//! the last, and a round repeats only those that could still show something new. If time is short, a round has one
//! setting: it is better to try each variant once than some of them everywhere.

use std::time::Duration;

use super::result::{Setting, Variant, breaking, claimed};
use super::trial::Trial;
use crate::parallel;

/// A search in the first round gets this, and a few times what the model itself took.
const FIRST_SLICE: Duration = Duration::from_millis(500);
/// Less than this shows nothing.
const SLICE_MIN: Duration = Duration::from_millis(100);

pub(super) struct Rounds<'a> {
    settings: &'a [Setting],
    first_slice: Duration,
    /// By setting: how many rounds it has had, or `None` if another would have no more time than the last.
    counts: Vec<Option<u32>>,
}

impl<'a> Rounds<'a> {
    pub(super) fn new(settings: &'a [Setting]) -> Self {
        let decided = settings.iter().filter(|setting| setting.plain.is_decided());
        let slowest = decided.map(|setting| setting.plain.decisions.statistics().elapsed_us).max().unwrap_or(0);
        Self {
            settings,
            first_slice: FIRST_SLICE + 3 * Duration::from_micros(slowest),
            counts: vec![Some(0); settings.len()],
        }
    }

    /// For each variant the indices of the settings to search, and the time for each search.
    pub(super) fn next(
        &mut self,
        variants: &[(Variant, Vec<Trial>)],
        left: Duration,
    ) -> Option<(Vec<Vec<usize>>, Duration)> {
        let is_unbroken = |name: &String| variants.iter().all(|(_, trials)| breaking(trials, name).is_none());
        let unbroken: Vec<String> =
            claimed(&self.settings[0].plain).map(|(_, name)| name).filter(is_unbroken).collect();
        let matters = |trials: &[Trial], ix: usize| {
            let is_caught = trials.iter().any(|trial| !trial.catches.is_empty());
            trials[ix].lacks_time && (!is_caught || trials[ix].open.iter().any(|property| unbroken.contains(property)))
        };
        let due = |settings: &[usize], slice: Duration| -> Vec<Vec<usize>> {
            let of = |trials: &[Trial]| {
                settings.iter().copied().filter(|ix| matters(trials, *ix) && trials[*ix].time < slice).collect()
            };
            variants.iter().map(|(_, trials)| of(trials)).collect()
        };
        // Starting a variant and reading its counterexamples take time too.
        let fair = |due: &[Vec<usize>]| {
            share(left / 2, due.iter().map(Vec::len).sum(), due.iter().filter(|due| !due.is_empty()).count())
        };
        loop {
            // A setting that is too large for the model itself waits for the others.
            let turn = |ix: usize| {
                Some((self.counts[ix]? + u32::from(!self.settings[ix].plain.is_decided()), self.counts[ix]?))
            };
            let first = (0..self.settings.len()).filter_map(turn).min()?;
            let mut settings: Vec<usize> = (0..self.settings.len()).filter(|ix| turn(*ix) == Some(first)).collect();
            let wanted = self.first_slice.saturating_mul(4_u32.saturating_pow(first.1));
            if fair(&due(&settings, wanted)) < wanted {
                settings.truncate(1);
            }
            let slice = wanted.min(fair(&due(&settings, wanted)).max(SLICE_MIN));
            let due = due(&settings, slice);
            for ix in settings {
                self.counts[ix] = due.iter().any(|due| due.contains(&ix)).then_some(first.1 + 1);
            }
            if due.iter().any(|due| !due.is_empty()) {
                return Some((due, slice));
            }
        }
    }
}

/// The time for each of `count` searches, of which `parallel_max` can run side by side.
pub(super) fn share(time: Duration, count: usize, parallel_max: usize) -> Duration {
    time / count.max(1) as u32 * parallel::thread_count().min(parallel_max) as u32
}
