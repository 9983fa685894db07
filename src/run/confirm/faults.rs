//! Which of the faults that a check allows do happen?
//!
//! A check with `--crashes 1` says nothing about crashes if no node of the model can crash. The full search counts its
//! steps by kind, so a complete one with no crash shows that. A reduction does not count them, and it also takes steps
//! that no run has. So after its proof, a fault counts only if the start of a full search has it. Otherwise the report
//! says that the fault was not seen to happen.

use serde::{Deserialize, Serialize};

use crate::cluster::Entry;
use crate::engine::{
    Decisions, Ended, Limits, Method, Paths, Progress, SearchRun, Settings, Statistics, StopWhen, Subtotals, visit,
};
use crate::model::{Clocks, Environment, FAULTS};
use crate::spec::CheckRequest;
use crate::system::{ActionKind, StepKind};

/// The size of the full search, if the check has had none. Most faults can happen within a few steps.
const STATES_MAX: u64 = 2_000;

/// The steps that a full search has taken.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct TakenSteps {
    /// The number of steps, indexed by [`ActionKind`].
    counts: [u64; ActionKind::ALL.len()],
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

    /// The steps of real runs, after a proof by a reduction: those of the check's unfinished full search, or else of a short
    /// new one. `None` if the check allows no fault, so that there is nothing to find out.
    pub(in crate::run) fn after_proof(
        check: &CheckRequest,
        entry: &dyn Entry,
        decisions: &Decisions,
        progress: &dyn Progress,
    ) -> Option<Self> {
        allowed_faults(&check.instance.environment).chain(allowed_subkinds(check)).next()?;

        if decisions.first().method == Method::Full {
            return Some(Self::of(decisions.first()));
        }

        let system = entry.build_for(&[], &check.instance, check.reductions).ok()?;
        let limits = Limits { states: Some(STATES_MAX), ..Limits::default() };
        let settings =
            Settings { threads: 1, limits, paths: Paths::None, stop_when: StopWhen::Never, ..Settings::default() };
        Some(Self::of(&visit(&*system, &settings, progress)))
    }

    /// Whether these are all steps of the instance, so that a missing fault never happens.
    pub(in crate::run) fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// The faults that are allowed, and are not among these steps.
    pub(in crate::run) fn missing_faults(&self, environment: &Environment) -> Vec<StepKind> {
        allowed_faults(environment).filter(|kind| self.counts[kind.action_kind() as usize] == 0).collect()
    }

    /// The further missing faults, whose steps share their kind of action with others. An early timeout is a timeout too.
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
    let options = check.instance.environment.fault_options();
    let has_timeouts = check.inherited.are_timeouts_chosen() && options.timeouts.total.allows_any();

    let power_failure = options.power_failures.total.allows_any().then_some(StepKind::PowerFailure);
    power_failure.into_iter().chain(has_timeouts.then_some(StepKind::EarlyTimeout))
}

/// The kinds of faulty step that an environment allows: each fault with a budget, and drift unless the clocks are perfect.
fn allowed_faults(environment: &Environment) -> impl Iterator<Item = StepKind> {
    let with_budget = FAULTS.into_iter().filter(|fault| fault.total(environment).allows_any());

    let clocks = environment.timing().map_or(Clocks::Perfect, |timing| timing.clocks);
    let drift = (clocks != Clocks::Perfect).then_some(StepKind::Drift);

    with_budget.filter_map(|fault| fault.step).chain(drift)
}
