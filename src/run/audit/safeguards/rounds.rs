//! Divides the time among the searches of the model and of all variants.
//!
//! A variant without a guard often has infinitely many states. So the searches run in rounds, each with more time than
//! the last, and a round repeats only those that could still show something new. If time is short, the first round has
//! one setting: it is better to try each variant once than some of them everywhere. A later round gives each search
//! enough time to end, even if only some of them get their turn. The rounds end when more time can show nothing more.

use std::time::Duration;

use super::result::{Setting, Variant, breaking, claimed};
use super::trial::{Trial, is_caught};
use crate::parallel;

/// A search in the first round gets this, and a few times what the model itself took.
const FIRST_SLICE: Duration = Duration::from_millis(500);
/// Less than this shows nothing.
const SLICE_MIN: Duration = Duration::from_millis(100);

/// The next searches, and the time for each.
pub(super) enum Round {
    /// The model as it is, in the setting with this index.
    Model(usize, Duration),
    /// For each variant the indices of the settings.
    Variants(Vec<Vec<usize>>, Duration),
}

pub(super) struct Rounds {
    /// By setting: how many rounds it has had.
    counts: Vec<u32>,
}

impl Rounds {
    pub(super) fn new(setting_count: usize) -> Self {
        Self { counts: vec![0; setting_count] }
    }

    /// The trials of a setting begin again.
    pub(super) fn restart(&mut self, ix: usize) {
        self.counts[ix] = 0;
    }

    pub(super) fn next(
        &mut self,
        settings: &[Setting],
        variants: &[(Variant, Vec<Trial>)],
        left: Duration,
    ) -> Option<Round> {
        let unfinished = || (0..settings.len()).filter(|ix| settings[*ix].lacks_time);
        // A violation of a variant counts only once the model itself is known to have none.
        let is_awaited =
            |ix: &usize| variants.iter().any(|(_, trials)| !is_caught(trials) && !trials[*ix].doubtful.is_empty());
        let longer = |ix: usize| 2 * settings[ix].time.max(SLICE_MIN);
        let awaited = unfinished().filter(is_awaited).find(|ix| longer(*ix) <= left / 3);
        if let Some(ix) = awaited {
            return Some(Round::Model(ix, longer(ix)));
        }
        self.of_variants(settings, variants, left).or_else(|| {
            let ix = unfinished().min_by_key(|ix| settings[*ix].time)?;
            Some(Round::Model(ix, longer(ix).max(left / unfinished().count() as u32)))
        })
    }

    fn of_variants(
        &mut self,
        settings: &[Setting],
        variants: &[(Variant, Vec<Trial>)],
        left: Duration,
    ) -> Option<Round> {
        let is_unbroken = |name: &String| variants.iter().all(|(_, trials)| breaking(trials, name).is_none());
        let unbroken: Vec<String> = claimed(&settings[0].plain).map(|(_, name)| name).filter(is_unbroken).collect();
        let matters = |trials: &[Trial], ix: usize| {
            trials[ix].lacks_time && (!is_caught(trials) || trials[ix].open.iter().any(|it| unbroken.contains(it)))
        };
        let due = |ixs: &[usize]| -> Vec<Vec<usize>> {
            let of = |trials: &[Trial]| ixs.iter().copied().filter(|ix| matters(trials, *ix)).collect();
            variants.iter().map(|(_, trials)| of(trials)).collect()
        };
        // Starting a variant and reading its counterexamples take time too.
        let fair = |due: &[Vec<usize>]| {
            share(left / 2, due.iter().map(Vec::len).sum(), due.iter().filter(|due| !due.is_empty()).count())
        };
        // A setting that is too large for the model itself waits for the others.
        let turn = |ix: &usize| (self.counts[*ix] + u32::from(!settings[*ix].plain.is_decided()), self.counts[*ix]);
        let open = || (0..settings.len()).filter(|ix| variants.iter().any(|(_, trials)| matters(trials, *ix)));
        let first @ (_, count) = open().map(|ix| turn(&ix)).min()?;
        let mut ixs: Vec<usize> = open().filter(|ix| turn(ix) == first).collect();

        let decided = settings.iter().filter(|setting| setting.plain.is_decided());
        let first_slice = FIRST_SLICE + 3 * decided.map(|setting| setting.spent).max().unwrap_or_default();
        let wanted = first_slice.saturating_mul(4_u32.saturating_pow(count));
        if fair(&due(&ixs)) < wanted {
            ixs.truncate(1);
        }
        let due = due(&ixs);
        let earlier = variants.iter().zip(&due).flat_map(|((_, trials), due)| due.iter().map(|ix| trials[*ix].time));
        let least = if count == 0 { SLICE_MIN } else { first_slice / 2 };
        let slice = wanted.min(fair(&due)).max(least).max(earlier.max().unwrap_or_default().saturating_mul(2));
        for ix in ixs {
            self.counts[ix] += 1;
        }
        Some(Round::Variants(due, slice))
    }
}

/// The time for each of `count` searches, of which `parallel_max` can run side by side.
pub(super) fn share(time: Duration, count: usize, parallel_max: usize) -> Duration {
    time / count.max(1) as u32 * parallel::thread_count().min(parallel_max) as u32
}
