//! What do the other searches decide, where the full search has not ended?
//!
//! `variants` begins with the full search, which has shortest runs and shows that a deviation never acts. But if a
//! client retries forever, that search has no end, and `check` still proves the protocol. So a run that is needed for
//! the result of a deviation is repeated with the searches of `check`.

use quorate_core::cluster::Entry;
use quorate_core::engine::{Method, Paths, StopWhen, Verdict};
use quorate_core::model::DeviationCard;
use quorate_core::system::PropertySet;

use super::tried::{Pair, TriedDeviation};
use crate::run::explain::repetition::warn_of_unused;
use crate::run::result::{CheckOutcome, CheckResult};
use crate::run::search::{RunOptions, Search};
use crate::run::trial::{Purpose, RunLimits, Trial};
use crate::spec::CheckRequest;

/// The further searches of one protocol.
pub(super) struct FurtherSearches<'a> {
    entry: &'a dyn Entry,
    run: RunLimits<'a>,
    /// Whether the user's limit on time replaces that on work.
    has_given_time: bool,
    /// Those without a deviation. Several deviations often have the same instance.
    plain: Vec<(CheckRequest, CheckResult)>,
}

impl<'a> FurtherSearches<'a> {
    pub(super) fn new(entry: &'a dyn Entry, run: RunLimits<'a>, has_given_time: bool) -> Self {
        Self { entry, run, has_given_time, plain: Vec::new() }
    }

    /// Replaces the runs of the full search that leave a deviation open. `checks` are theirs, with only the user's
    /// limits.
    pub(super) fn complete(&mut self, card: DeviationCard, checks: &[CheckRequest; 2], [plain, deviant]: &mut Pair) {
        let [plain_check, deviant_check] = checks;
        if deviant_check.needs_full_search() {
            return;
        }

        if plain.outcome().is_some_and(|first| undecided(first).next().is_some()) {
            keep_better(plain, self.without_deviation(plain_check));
        }

        // Many deviations make the states endless, so a caught one is not searched for the other properties.
        if (TriedDeviation { card, plain, deviant }).is_open()
            && let Some(first) = deviant.outcome()
            && undecided(first).any(|name| card.breaks.is_none_or(|broken| broken == name))
        {
            let further = self.with_deviation(card, deviant_check, first);
            keep_better(deviant, further);
        }
    }

    /// It stops at a violation of the property that the deviation names.
    fn with_deviation(&self, card: DeviationCard, check: &CheckRequest, first: &CheckOutcome) -> CheckResult {
        let cards = &first.properties;
        let named = PropertySet::of(cards.len(), |ix| card.breaks == Some(cards[ix].name.as_str()));
        let mut checked =
            self.search(check, if named.is_empty() { StopWhen::Never } else { StopWhen::AllFound(named) });

        // The counts of a reduction do not show whether the deviation has acted.
        let options = RunOptions { threads: self.run.threads, paths: Paths::None, stop_when: None, audit: false };
        let mut limited = check.clone();
        limited.limits.time = check.limits.time.into_iter().chain(self.run.time_left()).min();
        warn_of_unused(&Search::new(&limited, self.entry, options, self.run.progress), &mut checked);
        checked
    }

    fn without_deviation(&mut self, check: &CheckRequest) -> CheckResult {
        let is_same = |other: &CheckRequest| {
            (&other.instance, other.fairness, other.reductions, other.method, other.limits)
                == (&check.instance, check.fairness, check.reductions, check.method, check.limits)
        };
        if let Some((_, known)) = self.plain.iter().find(|(other, _)| is_same(other)) {
            return known.clone();
        }

        let checked = self.search(check, StopWhen::Never);
        self.plain.push((check.clone(), checked.clone()));
        checked
    }

    fn search(&self, check: &CheckRequest, stop_when: StopWhen) -> CheckResult {
        let method = check.method.unwrap_or(Method::Auto);
        let trial = Trial::new(Purpose::Variants, check, self.entry, self.run).by(method).stopping(stop_when);
        let trial = if self.has_given_time { trial.with_any_work() } else { trial };
        trial.decide_on_threads().checked
    }
}

/// The names of the properties without a verdict.
fn undecided(outcome: &CheckOutcome) -> impl Iterator<Item = &str> {
    let open = (0..outcome.properties.len()).filter(|ix| matches!(outcome.verdict(*ix), Verdict::Undecided(_)));
    open.map(|ix| outcome.properties[ix].name.as_str())
}

/// Takes the further result if it decides another property, or has hit a limit of the tool.
fn keep_better(first: &mut CheckResult, further: CheckResult) {
    let decides_more = first
        .outcome()
        .zip(further.outcome())
        .is_some_and(|(first, further)| undecided(first).any(|name| undecided(further).all(|other| other != name)));
    if decides_more || further.unsupported().is_some() {
        *first = further;
    }
}
