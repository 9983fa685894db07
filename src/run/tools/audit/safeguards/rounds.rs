//! Divides the work among the searches of the model and of all variants.
//!
//! A variant without a guard often has infinitely many states. So the searches run in rounds, each with more work than
//! the last, and a round repeats only those that could still show something new. If work is short, the first round has
//! one setting: it is better to try each variant once than some of them everywhere. A later round gives each search
//! enough to end, even if only some of them get their turn. The rounds end when more work can show nothing more.

use super::result::{Setting, Variant, breaking, claimed};
use super::searches::{Tried, is_caught};
use crate::run::trial::WORK_UNIT;

/// A search in the first round gets this, and a few times what the model itself took.
const FIRST_SLICE: u64 = WORK_UNIT / 2;
/// Less than this shows nothing.
const SLICE_MIN: u64 = WORK_UNIT / 10;

/// The next searches, and the work for each.
pub(super) enum Round {
    /// The model as it is, in the setting with this index.
    Model(usize, u64),
    /// For each variant the indices of the settings.
    Variants(Vec<Vec<usize>>, u64),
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
        variants: &[(Variant, Vec<Tried>)],
        left: u64,
    ) -> Option<Round> {
        let unfinished = || (0..settings.len()).filter(|ix| settings[*ix].lacks_work);
        // A violation of a variant counts only once the model itself is known to have none.
        let is_awaited =
            |ix: &usize| variants.iter().any(|(_, trials)| !is_caught(trials) && !trials[*ix].doubtful.is_empty());
        let longer = |ix: usize| 2 * settings[ix].work.max(SLICE_MIN);
        let awaited = unfinished().filter(is_awaited).find(|ix| longer(*ix) <= left / 3);
        if let Some(ix) = awaited {
            return Some(Round::Model(ix, longer(ix)));
        }
        self.of_variants(settings, variants, left).or_else(|| {
            let ix = unfinished().min_by_key(|ix| settings[*ix].work)?;
            Some(Round::Model(ix, longer(ix).max(left / unfinished().count() as u64)))
        })
    }

    fn of_variants(&mut self, settings: &[Setting], variants: &[(Variant, Vec<Tried>)], left: u64) -> Option<Round> {
        let is_unbroken = |name: &String| variants.iter().all(|(_, trials)| breaking(trials, name).is_none());
        let unbroken: Vec<String> = claimed(&settings[0].plain).map(|(_, name)| name).filter(is_unbroken).collect();
        let matters = |trials: &[Tried], ix: usize| {
            trials[ix].lacks_work && (!is_caught(trials) || trials[ix].open.iter().any(|it| unbroken.contains(it)))
        };
        let due = |ixs: &[usize]| -> Vec<Vec<usize>> {
            let of = |trials: &[Tried]| ixs.iter().copied().filter(|ix| matters(trials, *ix)).collect();
            variants.iter().map(|(_, trials)| of(trials)).collect()
        };
        // Loading a variant is work too.
        let fair = |due: &[Vec<usize>]| left / 2 / due.iter().map(Vec::len).sum::<usize>().max(1) as u64;
        // A setting that is too large for the model itself waits for the others.
        let turn = |ix: &usize| (self.counts[*ix] + u32::from(!settings[*ix].plain.is_decided()), self.counts[*ix]);
        let open = || (0..settings.len()).filter(|ix| variants.iter().any(|(_, trials)| matters(trials, *ix)));
        let first @ (_, count) = open().map(|ix| turn(&ix)).min()?;
        let mut ixs: Vec<usize> = open().filter(|ix| turn(ix) == first).collect();

        let decided = settings.iter().filter(|setting| setting.plain.is_decided());
        let first_slice = FIRST_SLICE + 3 * decided.map(|setting| setting.spent).max().unwrap_or_default();
        let wanted = first_slice.saturating_mul(4_u64.saturating_pow(count));
        if fair(&due(&ixs)) < wanted {
            ixs.truncate(1);
        }
        let due = due(&ixs);
        let earlier = variants.iter().zip(&due).flat_map(|((_, trials), due)| due.iter().map(|ix| trials[*ix].work));
        let least = if count == 0 { SLICE_MIN } else { first_slice / 2 };
        let slice = wanted.min(fair(&due)).max(least).max(earlier.max().unwrap_or_default().saturating_mul(2));
        for ix in ixs {
            self.counts[ix] += 1;
        }
        Some(Round::Variants(due, slice))
    }
}
