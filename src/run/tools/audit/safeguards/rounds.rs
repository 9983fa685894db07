//! Which searches of an audit get the work?
//!
//! A variant without a guard often has infinitely many states, so no search may simply run to its end. Say that a model has
//! 10 variants and 2 settings, and that its baselines were cheap:
//!
//! | round | searches | allowance of each | result |
//! |---|---|---|---|
//! | 1 | all 10 variants, in both settings | half a unit of work | 7 are caught, 1 is searched completely, 2 run out of work |
//! | 2 | those 2, in both settings | 2 units | 1 is caught |
//! | 3 | the last one, in both settings | 8 units | its searches are complete |
//!
//! This is iterative deepening by work: a round repeats only the searches that could still show something new, with four
//! times the allowance. If work is short, a round has only one setting, because it is better to try each variant once than
//! some of them everywhere. An undecided baseline is searched again when a variant needs its verdict, or when the variants
//! are done. The rounds end when more work can show nothing more.

use super::result::{Setting, Variant, claimed_properties, shortest_violation};
use super::searches::{Attempt, is_caught};
use crate::run::trial::WORK_UNIT;

/// A search in the first round gets this, and a few times the work of a baseline.
const FIRST_ALLOWANCE: u64 = WORK_UNIT / 2;
/// Less than this shows nothing.
const ALLOWANCE_MIN: u64 = WORK_UNIT / 10;

/// The next searches, and the allowance of work for each.
pub(super) enum Round {
    /// The unchanged model in one setting.
    Baseline { setting_ix: usize, allowance: u64 },
    /// `due` is indexed by variant, and has the indices of the settings in which to search it.
    Variants { due: Vec<Vec<usize>>, allowance: u64 },
}

/// Chooses the rounds of one audit.
pub(super) struct Rounds {
    /// Indexed by setting: how many rounds of variants it has had.
    counts: Vec<u32>,
}

impl Rounds {
    pub(super) fn new(setting_count: usize) -> Self {
        Self { counts: vec![0; setting_count] }
    }

    /// Starts again with the first allowance in a setting, because its baseline has changed.
    pub(super) fn restart(&mut self, setting_ix: usize) {
        self.counts[setting_ix] = 0;
    }

    /// The next round, if the audit has `work_left`. `None` if no search could show more.
    pub(super) fn next(
        &mut self,
        settings: &[Setting],
        variants: &[(Variant, Vec<Attempt>)],
        work_left: u64,
    ) -> Option<Round> {
        blocking_baseline(settings, variants, work_left)
            .or_else(|| self.variant_round(settings, variants, work_left))
            .or_else(|| cheapest_baseline(settings, work_left))
    }

    /// The variants that need more work, in the settings that are next.
    fn variant_round(
        &mut self,
        settings: &[Setting],
        variants: &[(Variant, Vec<Attempt>)],
        work_left: u64,
    ) -> Option<Round> {
        let mut due = searches_to_repeat(settings, variants);
        let mut setting_ixs = self.next_settings(settings, &due);
        let round_count = self.counts[*setting_ixs.first()?];
        restrict(&mut due, &setting_ixs);

        let first = first_allowance(settings);
        let wanted = first.saturating_mul(4_u64.saturating_pow(round_count));
        if affordable_allowance(&due, work_left) < wanted {
            setting_ixs.truncate(1);
            restrict(&mut due, &setting_ixs);
        }

        // A repeated search gets enough to come further than before, even if the work then ends within the round.
        let least = if round_count == 0 { ALLOWANCE_MIN } else { first / 2 };
        let least = least.max(largest_earlier_allowance(variants, &due).saturating_mul(2));
        let allowance = wanted.min(affordable_allowance(&due, work_left)).max(least);

        for ix in setting_ixs {
            self.counts[ix] += 1;
        }
        Some(Round::Variants { due, allowance })
    }

    /// Of the settings in which a search is due, those with the least rank. They have all had the same number of rounds.
    fn next_settings(&self, settings: &[Setting], due: &[Vec<usize>]) -> Vec<usize> {
        let mut ixs = Vec::from_iter((0..settings.len()).filter(|ix| due.iter().any(|own| own.contains(ix))));
        let least = ixs.iter().map(|ix| self.rank(settings, *ix)).min();
        ixs.retain(|ix| Some(self.rank(settings, *ix)) == least);
        ixs
    }

    /// Settings take turns by their number of rounds. One that is too large for its own baseline waits one round longer.
    fn rank(&self, settings: &[Setting], ix: usize) -> (u32, u32) {
        let count = self.counts[ix];
        (count + u32::from(!settings[ix].baseline.is_decided()), count)
    }
}

/// A longer search of a baseline that a variant waits for, if that takes at most a third of the work.
///
/// A violation in a variant counts only once the unchanged model is known not to have it.
fn blocking_baseline(settings: &[Setting], variants: &[(Variant, Vec<Attempt>)], work_left: u64) -> Option<Round> {
    let (setting_ix, setting) = unfinished_baselines(settings)
        .find(|(ix, setting)| has_doubtful_variant(variants, *ix) && doubled_allowance(setting) <= work_left / 3)?;
    Some(Round::Baseline { setting_ix, allowance: doubled_allowance(setting) })
}

/// A longer search of the unfinished baseline that has had the least work. It gets an equal part of all that is left.
fn cheapest_baseline(settings: &[Setting], work_left: u64) -> Option<Round> {
    let (setting_ix, setting) = unfinished_baselines(settings).min_by_key(|(_, setting)| setting.work)?;
    let equal_part = work_left / unfinished_baselines(settings).count() as u64;
    Some(Round::Baseline { setting_ix, allowance: doubled_allowance(setting).max(equal_part) })
}

/// The settings whose baseline more work could decide, with their indices.
fn unfinished_baselines(settings: &[Setting]) -> impl Iterator<Item = (usize, &Setting)> {
    settings.iter().enumerate().filter(|(_, setting)| setting.lacks_work)
}

/// Twice the last allowance of a baseline.
fn doubled_allowance(setting: &Setting) -> u64 {
    2 * setting.work.max(ALLOWANCE_MIN)
}

/// Whether a variant that nothing has caught violates a property that is undecided in the baseline of a setting.
fn has_doubtful_variant(variants: &[(Variant, Vec<Attempt>)], setting_ix: usize) -> bool {
    variants.iter().any(|(_, attempts)| !is_caught(attempts) && !attempts[setting_ix].doubtful.is_empty())
}

/// For each variant, the indices of the settings in which more work could show something new.
fn searches_to_repeat(settings: &[Setting], variants: &[(Variant, Vec<Attempt>)]) -> Vec<Vec<usize>> {
    let mut unbroken = Vec::from_iter(claimed_properties(&settings[0].baseline).map(|(_, name)| name));
    unbroken.retain(|name| variants.iter().all(|(_, attempts)| shortest_violation(attempts, name).is_none()));

    variants.iter().map(|(_, attempts)| settings_to_repeat(attempts, &unbroken)).collect()
}

/// The settings in which one variant has run out of work. Once it is caught, only those count in which it might still
/// violate one of the `unbroken` properties, which no variant has violated so far.
fn settings_to_repeat(attempts: &[Attempt], unbroken: &[String]) -> Vec<usize> {
    let mut ixs = Vec::from_iter((0..attempts.len()).filter(|ix| attempts[*ix].lacks_work));
    if is_caught(attempts) {
        ixs.retain(|ix| attempts[*ix].open.iter().any(|name| unbroken.contains(name)));
    }
    ixs
}

/// Keeps only the searches in these settings.
fn restrict(due: &mut [Vec<usize>], setting_ixs: &[usize]) {
    for own in due {
        own.retain(|ix| setting_ixs.contains(ix));
    }
}

/// The allowance in the first round. A variant may have more states than the most expensive baseline that is decided.
fn first_allowance(settings: &[Setting]) -> u64 {
    let decided = settings.iter().filter(|setting| setting.baseline.is_decided());
    FIRST_ALLOWANCE + 3 * decided.map(|setting| setting.spent).max().unwrap_or_default()
}

/// An equal part of half the work for each due search. The other half is a reserve, since loading a variant is work too.
fn affordable_allowance(due: &[Vec<usize>], work_left: u64) -> u64 {
    let search_count = due.iter().map(Vec::len).sum::<usize>();
    work_left / 2 / search_count.max(1) as u64
}

/// The largest allowance that one of the due searches has had before.
fn largest_earlier_allowance(variants: &[(Variant, Vec<Attempt>)], due: &[Vec<usize>]) -> u64 {
    let earlier = variants.iter().zip(due).flat_map(|((_, attempts), ixs)| ixs.iter().map(|ix| attempts[*ix].work));
    earlier.max().unwrap_or_default()
}
