//! One search of a model, or of a variant of it, in one setting.
//!
//! Say that `exclusion` holds in the baseline, and that `all-finish` is undecided there. A search of a variant finds both
//! violated. Its [`Attempt`] has `exclusion` as a [`Catch`]. `all-finish` is only *doubtful*, because the unchanged model may
//! violate it too.

use std::cmp::Reverse;

use quorate_core::cluster::{Entry, HANDLERS_BEHAVE};
use quorate_core::engine::{Ended, Method, Paths, StopWhen, Verdict};
use quorate_core::trace::Labels;
use serde::{Deserialize, Serialize};

use crate::run::result::{CheckConclusion, CheckOutcome};
use crate::run::tools::breakage::Breakage;
use crate::run::trial::{Purpose, RunLimits, Trial, TrialResult, WorkPool};
use crate::spec::CheckRequest;

const FEW_STATES: u64 = 2_000;
/// The limit of each search, unless the user gives one on states or on time. Beyond it the commuting search is tried.
pub(crate) const STATES_DEFAULT: u64 = 300_000;

/// Searches a model or one of its variants, and counts the work.
#[derive(Clone, Copy)]
pub(super) struct Searcher<'a> {
    pub(super) entry: &'a dyn Entry,
    pub(super) run: RunLimits<'a>,
    /// The work of the whole audit. Searches run side by side, so none takes its allowance from it.
    pub(super) pool: &'a WorkPool,
}

impl Searcher<'_> {
    /// Searches the model as it is: in full, and if that does not end, with the commuting search. The result has the work of
    /// all these searches, and lacks work if more could decide more.
    pub(super) fn model(self, check: &CheckRequest, work: u64) -> TrialResult {
        if check.method.is_some_and(|it| it != Method::Auto) {
            return self.variant(check, work, StopWhen::Never);
        }

        let states = check.limits.states;
        let full = self.by(check, Method::Full, states.or(Some(STATES_DEFAULT)), work / 3, StopWhen::Never);
        if full.checked.outcome().is_none_or(CheckOutcome::is_decided) {
            return TrialResult { lacks_work: false, ..full };
        }

        let commuting =
            self.by(check, Method::Commuting, states, work.saturating_sub(full.work) / 6 * 5, StopWhen::Never);
        let mut spent = full.work + commuting.work;
        if is_decided(&commuting) {
            return TrialResult { work: spent, lacks_work: false, ..commuting };
        }

        let mut best = full;
        if best.lacks_work || states.is_none() {
            let longer = self.by(check, Method::Full, states, work.saturating_sub(spent), StopWhen::Never);
            spent += longer.work;
            if state_count(&longer) < state_count(&best) {
                return TrialResult { work: spent, lacks_work: true, ..best };
            }
            best = longer;
        }

        let lacks_work = !is_decided(&best) && (best.lacks_work || commuting.lacks_work);
        TrialResult { work: spent, lacks_work, ..best }
    }

    /// Searches by the method of the check, or in full if that does not apply to a variant.
    pub(super) fn variant(self, check: &CheckRequest, work: u64, stop_when: StopWhen) -> TrialResult {
        let method = check.method.unwrap_or(Method::Full);
        let states = check.limits.states;

        if method == Method::Commuting {
            // Many variants stop early, and that search learns the whole graph of each node first.
            let few = states.map_or(FEW_STATES, |states| states.min(FEW_STATES));
            let small = self.by(check, Method::Full, Some(few), work / 4, StopWhen::Never);
            if is_decided(&small) {
                return small;
            }
        }

        let tried = self.by(check, method, states, work, stop_when);
        match (&tried.checked.conclusion, method) {
            (CheckConclusion::Rejected(_), Method::Commuting | Method::Reduced) => {
                self.by(check, Method::Full, states, work, stop_when)
            }
            _ => tried,
        }
    }

    /// Searches for all properties of a check, whatever it expects.
    fn by(self, check: &CheckRequest, method: Method, states: Option<u64>, work: u64, stop: StopWhen) -> TrialResult {
        let mut check = CheckRequest { method: Some(method), ..check.clone() };
        let names = check.properties(self.entry).into_iter().map(|card| card.name).chain([HANDLERS_BEHAVE.to_owned()]);
        check.expect_anything(names);
        // The time of a spec is meant for one check, and the audit has a limit of its own.
        check.limits.time = None;

        let trial = Trial::new(Purpose::Safeguards, &check, self.entry, self.run).like_the_check().states_max(states);
        let tried = trial.with_work(work).stopping(stop).with_paths(Paths::Violations).decide();
        self.pool.spend(tried.work);
        tried
    }
}

fn is_decided(tried: &TrialResult) -> bool {
    tried.checked.outcome().is_some_and(CheckOutcome::is_decided)
}

fn state_count(tried: &TrialResult) -> Option<u64> {
    tried.checked.outcome().map(|outcome| outcome.decisions.statistics().distinct)
}

/// A property whose verdict a variant changes for the worse.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Catch {
    pub(crate) property: String,
    /// The name of the setting.
    pub(crate) check: String,
    /// The length of the counterexample. `None` for a `sometimes` property that is no longer reached.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) steps: Option<u32>,
    /// Whether the code of a handler or of the property fails.
    #[serde(rename = "error")]
    pub(crate) is_error: bool,
    /// If the model itself is undecided: the number of steps within which it has no violation. It is at least `steps`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) clear_steps: Option<u32>,
}

/// What a search of a variant has shown, compared with the baseline. The names of its fields are keys in the ledgers of
/// shares.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Attempt {
    pub(super) catches: Vec<Catch>,
    /// Violations of properties that are undecided in the model itself.
    pub(super) doubtful: Vec<Catch>,
    /// The properties that might catch it in a larger search.
    pub(super) open: Vec<String>,
    /// Why it cannot be checked.
    pub(super) error: Option<String>,
    /// The work that it was given.
    pub(super) work: u64,
    /// Whether more work could show more.
    pub(super) lacks_work: bool,
    /// Whether it has the steps of the model.
    pub(super) is_same: bool,
}

/// `attempts` are those of one variant.
pub(super) fn is_caught(attempts: &[Attempt]) -> bool {
    attempts.iter().any(|attempt| !attempt.catches.is_empty())
}

/// Whether a property may catch a variant, because it is not known to fail in the model itself.
fn can_catch(baseline: &CheckOutcome, property_ix: usize) -> bool {
    !matches!(baseline.verdict(property_ix), Verdict::Violated | Verdict::Unreachable)
}

/// Whether the built-in property is violated.
fn has_failed_handler(outcome: &CheckOutcome) -> bool {
    let property_ix = outcome.properties.iter().position(|card| card.name == HANDLERS_BEHAVE);
    property_ix.is_some_and(|ix| outcome.verdict(ix) == Verdict::Violated)
}

impl Attempt {
    /// An attempt that has not run.
    pub(super) fn pending(baseline: &CheckOutcome) -> Self {
        let open = (0..baseline.properties.len())
            .filter(|ix| can_catch(baseline, *ix))
            .map(|ix| baseline.properties[ix].name.clone());
        Self { open: open.collect(), lacks_work: true, ..Self::default() }
    }

    /// Whether it shows at least as much as another attempt of the same variant.
    pub(super) fn covers(&self, other: &Self) -> bool {
        self.progress() >= other.progress()
    }

    /// Orders attempts by how much they show: more catches first, then more doubtful violations, then fewer open properties.
    fn progress(&self) -> (usize, usize, Reverse<usize>) {
        (self.catches.len(), self.doubtful.len(), Reverse(self.open.len()))
    }

    pub(super) fn failed(baseline: &CheckOutcome, error: String) -> Self {
        Self { error: Some(error), lacks_work: false, ..Self::pending(baseline) }
    }

    /// Compares the search of a variant with the baseline.
    pub(super) fn of(baseline: &CheckOutcome, tried: &TrialResult, entry: &dyn Entry) -> Self {
        let checked = &tried.checked;
        let outcome = match (checked.outcome(), checked.conclusion.error()) {
            (Some(outcome), _) if outcome.properties.len() == baseline.properties.len() => outcome,
            (Some(_), _) => return Self::failed(baseline, "it has other properties".to_owned()),
            (None, Some((_, sentence))) => return Self::failed(baseline, sentence),
            (None, None) => return Self::pending(baseline),
        };
        if let Some(sentence) = &outcome.decisions.first().unsound {
            return Self::failed(baseline, sentence.clone());
        }

        // A search that has stopped at a violation can show more if it continues.
        let lacks_work = tried.lacks_work || outcome.decisions.first().ended == Ended::Stopped;
        let mut attempt = Self { is_same: baseline.is_same_run(outcome), ..Self::default() };
        let fails = has_failed_handler(outcome);

        for (ix, card) in outcome.properties.iter().enumerate() {
            let labels = outcome.traces[ix].as_ref().map(|trace| Labels::of(trace, &[entry]));
            let is_error = labels.as_ref().is_some_and(|labels| labels.breakdown().is_some());
            // A node whose handler has failed does nothing more.
            let is_consequence = fails && card.name != HANDLERS_BEHAVE && labels.is_none_or(|it| it.has_failed_node());

            let property = card.name.clone();
            let check = checked.check.name.clone();
            let catch = Catch { property, check, steps: outcome.steps(ix), is_error, clear_steps: None };
            match Breakage::of(baseline, outcome, ix) {
                Breakage::Broken { clear_steps } if !is_consequence => {
                    attempt.catches.push(Catch { clear_steps, ..catch });
                }
                Breakage::Doubtful if !is_consequence => {
                    attempt.open.push(card.name.clone());
                    attempt.doubtful.push(catch);
                }
                Breakage::Open(_) if can_catch(baseline, ix) => {
                    attempt.lacks_work |= lacks_work;
                    attempt.open.push(card.name.clone());
                }
                _ => {}
            }
        }
        attempt
    }
}
