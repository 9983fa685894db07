//! One search of a model, or of a variant of it, in one setting.

use std::cmp::Reverse;
use std::time::{Duration, Instant};

use serde::Serialize;

use crate::cluster::{Entry, HANDLERS_BEHAVE};
use crate::engine::{Ended, Limits, Method, Paths, StopReason, StopWhen, Verdict};
use crate::run::board::Job;
use crate::run::breakage::Breakage;
use crate::run::checked::{CheckConclusion, CheckOutcome, CheckResult};
use crate::run::runner::Runner;
use crate::spec::CheckRequest;
use crate::trace::Labels;

const FEW_STATES: u64 = 2_000;
/// The limit of each search, unless the user gives one on states or on time. Beyond it the commuting search is tried.
pub(crate) const STATES_DEFAULT: u64 = 300_000;

/// Searches the model as it is: in full, and if that does not end, with the commuting search. Also returns whether more
/// time could decide more.
pub(super) fn search_model(
    check: &CheckRequest,
    entry: &dyn Entry,
    time: Duration,
    runner: Runner<'_>,
) -> (CheckResult, bool) {
    let started = Instant::now();
    let left = || time.saturating_sub(started.elapsed());
    let is_late = |checked: &CheckResult| checked.outcome().is_some_and(lacks_time);
    if check.method.is_some_and(|it| it != Method::Auto) {
        let checked = search(check, entry, time, StopWhen::Never, runner);
        let is_late = is_late(&checked);
        return (checked, is_late);
    }
    let by_method = |method, states, time| {
        let check = CheckRequest { method: Some(method), limits: Limits { states, ..check.limits }, ..check.clone() };
        by(&check, entry, time, StopWhen::Never, runner)
    };
    let mut full = by_method(Method::Full, check.limits.states.or(Some(STATES_DEFAULT)), time / 3);
    if full.outcome().is_none_or(CheckOutcome::is_decided) {
        return (full, false);
    }
    let commuting = by_method(Method::Commuting, check.limits.states, left() * 5 / 6);
    if commuting.outcome().is_some_and(CheckOutcome::is_decided) {
        return (commuting, false);
    }
    if is_late(&full) || check.limits.states.is_none() {
        let longer = by_method(Method::Full, check.limits.states, left());
        let states = |checked: &CheckResult| checked.outcome().map(|it| it.decisions.statistics().distinct);
        if states(&longer) < states(&full) {
            return (full, true);
        }
        full = longer;
    }
    let is_late = full.outcome().is_some_and(|it| !it.is_decided()) && (is_late(&full) || is_late(&commuting));
    (full, is_late)
}

fn lacks_time(outcome: &CheckOutcome) -> bool {
    (0..outcome.properties.len()).any(|ix| outcome.verdict(ix) == Verdict::Undecided(StopReason::Time))
}

/// Searches by the method of the check, or in full if that does not apply to a variant.
pub(super) fn search(
    check: &CheckRequest,
    entry: &dyn Entry,
    time: Duration,
    stop_when: StopWhen,
    runner: Runner<'_>,
) -> CheckResult {
    let in_full = |limits, time, stop_when| {
        by(&CheckRequest { method: Some(Method::Full), limits, ..check.clone() }, entry, time, stop_when, runner)
    };
    if check.method == Some(Method::Commuting) {
        // Many variants stop early, and that search learns the whole graph of each node first.
        let states = Some(check.limits.states.map_or(FEW_STATES, |states| states.min(FEW_STATES)));
        let small = in_full(Limits { states, ..check.limits }, time / 4, StopWhen::Never);
        if small.outcome().is_some_and(CheckOutcome::is_decided) {
            return small;
        }
    }
    let checked = by(check, entry, time, stop_when, runner);
    match (&checked.conclusion, check.method) {
        (CheckConclusion::Rejected(_), Some(Method::Commuting | Method::Reduced)) => {
            in_full(check.limits, time, stop_when)
        }
        _ => checked,
    }
}

/// Searches for all properties of a check, whatever it expects.
fn by(check: &CheckRequest, entry: &dyn Entry, time: Duration, stop_when: StopWhen, runner: Runner<'_>) -> CheckResult {
    let mut check = CheckRequest { method: check.method.or(Some(Method::Full)), ..check.clone() };
    let names = entry.properties().into_iter().map(|card| card.name).chain([HANDLERS_BEHAVE.to_owned()]);
    check.expect_anything(names);
    check.limits.time = Some(time);
    runner.paths(Paths::Violations).stop_when(stop_when).check_one(&Job::of(check, entry), &runner.interrupt())
}

/// A property whose verdict a variant changes for the worse.
#[derive(Clone, Debug, Serialize)]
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

/// What a search of a variant has shown, compared with the model as it is.
#[derive(Clone, Debug, Default)]
pub(super) struct Trial {
    pub(super) catches: Vec<Catch>,
    /// Violations of properties that are undecided in the model itself.
    pub(super) doubtful: Vec<Catch>,
    /// The properties that might catch it in a larger search.
    pub(super) open: Vec<String>,
    /// Why it cannot be checked.
    pub(super) error: Option<String>,
    /// The time that it was given.
    pub(super) time: Duration,
    /// Whether more time could show more.
    pub(super) lacks_time: bool,
    /// Whether it has the steps of the model.
    pub(super) is_same: bool,
}

/// `trials` are those of one variant.
pub(super) fn is_caught(trials: &[Trial]) -> bool {
    trials.iter().any(|trial| !trial.catches.is_empty())
}

/// Whether a property may catch a variant, because it is not known to fail in the model itself.
fn can_catch(plain: &CheckOutcome, property_ix: usize) -> bool {
    !matches!(plain.verdict(property_ix), Verdict::Violated | Verdict::Unreachable)
}

impl Trial {
    /// A trial that has not run.
    pub(super) fn pending(plain: &CheckOutcome) -> Self {
        let open =
            (0..plain.properties.len()).filter(|ix| can_catch(plain, *ix)).map(|ix| plain.properties[ix].name.clone());
        Self { open: open.collect(), lacks_time: true, ..Self::default() }
    }

    /// Whether it shows at least as much as another trial of the same variant.
    pub(super) fn covers(&self, other: &Self) -> bool {
        let shown = |trial: &Self| (trial.catches.len(), trial.doubtful.len(), Reverse(trial.open.len()));
        shown(self) >= shown(other)
    }

    pub(super) fn failed(plain: &CheckOutcome, error: String) -> Self {
        Self { error: Some(error), lacks_time: false, ..Self::pending(plain) }
    }

    pub(super) fn of(plain: &CheckOutcome, checked: &CheckResult, entry: &dyn Entry) -> Self {
        let outcome = match (checked.outcome(), checked.conclusion.error()) {
            (Some(outcome), _) if outcome.properties.len() == plain.properties.len() => outcome,
            (Some(_), _) => return Self::failed(plain, "it has other properties".to_owned()),
            (None, Some((_, sentence))) => return Self::failed(plain, sentence),
            (None, None) => return Self::pending(plain),
        };
        if let Some(sentence) = &outcome.decisions.first().unsound {
            return Self::failed(plain, sentence.clone());
        }
        // A search that has stopped at a violation can show more if it continues.
        let lacks_time = matches!(outcome.decisions.first().ended, Ended::Cut(StopReason::Time) | Ended::Stopped);
        let mut trial = Self { is_same: plain.is_same_run(outcome), ..Self::default() };
        let is_violated = |ix: usize| outcome.verdict(ix) == Verdict::Violated;
        let fails = outcome.properties.iter().position(|card| card.name == HANDLERS_BEHAVE).is_some_and(is_violated);
        for (ix, card) in outcome.properties.iter().enumerate() {
            let labels = outcome.traces[ix].as_ref().map(|trace| Labels::of(trace, &[entry]));
            let is_error = labels.as_ref().is_some_and(|labels| labels.breakdown().is_some());
            // A node whose handler has failed does nothing more.
            let is_consequence = fails && card.name != HANDLERS_BEHAVE && labels.is_none_or(|it| it.has_failed_node());
            let property = card.name.clone();
            let check = checked.check.name.clone();
            let catch = Catch { property, check, steps: outcome.steps(ix), is_error, clear_steps: None };
            match Breakage::of(plain, outcome, ix) {
                Breakage::Broken { clear_steps } if !is_consequence => {
                    trial.catches.push(Catch { clear_steps, ..catch });
                }
                Breakage::Doubtful if !is_consequence => {
                    trial.open.push(card.name.clone());
                    trial.doubtful.push(catch);
                }
                Breakage::Open(cut) if can_catch(plain, ix) => {
                    trial.lacks_time |= lacks_time || cut == StopReason::Time;
                    trial.open.push(card.name.clone());
                }
                _ => {}
            }
        }
        trial
    }
}
