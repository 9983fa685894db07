//! Which of the allowed faults happen, after a proof by another search than the full one.
//!
//! Such a search does not count its steps by kind, and it also takes steps that no run has. So a fault counts only if the
//! start of a full search has it.

use serde::{Deserialize, Serialize};

use crate::cluster::Entry;
use crate::engine::{Decisions, Ended, Limits, Method, Paths, Progress, SearchRun, Settings, StopWhen, visit};
use crate::model::{Clocks, Environment, FAULTS};
use crate::spec::CheckRequest;
use crate::system::{ActionKind, StepKind};

/// The size of the full search, if the check has had none. Most faults can happen within a few steps.
const STATES_MAX: u64 = 2_000;

/// The steps that a full search has taken.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct TakenSteps {
    /// By [`ActionKind`], in its order.
    counts: [u64; ActionKind::ALL.len()],
    /// Whether it has seen all states.
    is_complete: bool,
}

impl TakenSteps {
    /// The search must be a full one.
    pub(in crate::run) fn of(search: &SearchRun) -> Self {
        Self { counts: search.statistics.actions, is_complete: search.ended == Ended::Complete }
    }

    /// `None` if the check allows no fault.
    pub(in crate::run) fn after_proof(
        check: &CheckRequest,
        entry: &dyn Entry,
        decisions: &Decisions,
        progress: &dyn Progress,
    ) -> Option<Self> {
        allowed(&check.instance.environment).next()?;
        if decisions.first().method == Method::Full {
            return Some(Self::of(decisions.first()));
        }
        let system = entry.build_for(&[], &check.instance, check.reductions).ok()?;
        let limits = Limits { states: Some(STATES_MAX), ..Limits::default() };
        let settings =
            Settings { threads: 1, limits, paths: Paths::None, stop_when: StopWhen::Never, ..Settings::default() };
        Some(Self::of(&visit(&*system, &settings, progress)))
    }

    pub(in crate::run) fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// The faults that are allowed, and are not among these steps.
    pub(in crate::run) fn missing_faults(&self, environment: &Environment) -> Vec<StepKind> {
        allowed(environment).filter(|kind| self.counts[kind.action_kind() as usize] == 0).collect()
    }
}

fn allowed(environment: &Environment) -> impl Iterator<Item = StepKind> {
    let clocks = environment.timing().map_or(Clocks::Perfect, |timing| timing.clocks);
    let drift = (clocks != Clocks::Perfect).then_some(StepKind::Drift);
    FAULTS.into_iter().filter(|fault| fault.total(environment).allows_any()).filter_map(|fault| fault.step).chain(drift)
}
