//! Which of the faults that a check allows do happen?
//!
//! A check with `--crashes 1` says nothing about crashes if no node of the model can crash. The full search counts its
//! steps by kind, so a complete one with no crash shows that. An incomplete one shows only which faults were seen.

use quorate_core::engine::{Ended, SearchRun, Statistics, Subtotals};
use quorate_core::model::{Clocks, Environment, FAULTS};
use quorate_core::system::StepKind;
use serde::{Deserialize, Serialize};

use crate::spec::CheckRequest;

/// The steps that a full search has taken.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct TakenSteps {
    /// The number of steps, indexed like [`StepKind::BASIC`].
    counts: [u64; StepKind::BASIC.len()],
    /// `None` in the shares of releases that did not store them.
    #[serde(default)]
    subtotals: Option<Subtotals>,
    /// Whether the search has seen all states.
    is_complete: bool,
}

impl TakenSteps {
    /// The steps of a search, which must be a full one. No other counts them by kind.
    pub(in crate::run) fn of(search: &SearchRun) -> Self {
        Self {
            counts: search.statistics.actions,
            subtotals: Some(search.subtotals),
            is_complete: search.ended == Ended::Complete,
        }
    }

    /// The steps of a search that could not run.
    pub(in crate::run) fn none_seen() -> Self {
        Self { counts: [0; StepKind::BASIC.len()], subtotals: Some(Subtotals::default()), is_complete: false }
    }

    /// Whether a check allows any fault. If not, there is nothing to find out about its steps.
    pub(in crate::run) fn are_of_interest(check: &CheckRequest) -> bool {
        allowed_faults(&check.instance.environment).chain(allowed_subkinds(check)).next().is_some()
    }

    /// Whether these are all steps of the instance, so that a missing fault never happens.
    pub(in crate::run) fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// The faults that are allowed, and are not among these steps.
    pub(in crate::run) fn missing_faults(&self, environment: &Environment) -> Vec<StepKind> {
        allowed_faults(environment).filter(|kind| self.counts[kind.basic_ix()] == 0).collect()
    }

    /// The further missing faults, whose steps share their basic kind with others. An early timeout is a timeout too.
    pub(in crate::run) fn missing_subkinds(&self, check: &CheckRequest) -> Vec<StepKind> {
        let Some(subtotals) = self.subtotals else { return Vec::new() };
        let counts = subtotals.by_kind(&Statistics { actions: self.counts, ..Statistics::default() });

        let environment = &check.instance.environment;
        let listed = self.missing_faults(environment);
        let allowed = allowed_faults(environment).chain(allowed_subkinds(check));
        allowed.filter(|kind| counts.contains(&(*kind, 0)) && !listed.contains(kind)).collect()
    }
}

/// Power failures and early timeouts, if a check asks for them. Most models allow an early timeout by default, whether or
/// not they have a timer, so that one does not count.
fn allowed_subkinds(check: &CheckRequest) -> impl Iterator<Item = StepKind> {
    let Environment { timeouts, power_failures, .. } = &check.instance.environment;
    let has_timeouts = check.inherited.are_timeouts_chosen() && timeouts.total.allows_any();

    let power_failure = power_failures.total.allows_any().then_some(StepKind::PowerFailure);
    power_failure.into_iter().chain(has_timeouts.then_some(StepKind::EarlyTimeout))
}

/// The kinds of faulty step that an environment allows: each fault with a budget, and drift unless the clocks are perfect.
fn allowed_faults(environment: &Environment) -> impl Iterator<Item = StepKind> {
    let with_budget = FAULTS.into_iter().filter(|fault| fault.total(environment).allows_any());

    let clocks = environment.timing().map_or(Clocks::Perfect, |timing| timing.clocks);
    let drift = (clocks != Clocks::Perfect).then_some(StepKind::Drift);

    with_budget.filter_map(|fault| fault.step).chain(drift)
}
