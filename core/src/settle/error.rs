//! Why a question has no answer.

use quorate_logs::logs::{Misfit, ScenarioError};

use crate::auto::DecideError;

/// Why a check has no verdicts. A search that hits a limit is no error: its verdicts are unknown.
#[derive(Debug, thiserror::Error)]
pub enum AnswerError {
    /// The search does not apply, or a checkpoint or the disk cannot be used.
    #[error(transparent)]
    Search(#[from] DecideError),
    /// The steps to the start of the search are no run of the system.
    #[error("the protocol's code behaves differently in a second replay")]
    StartIsNoRun,
    #[error(transparent)]
    Scenario(#[from] ScenarioError),
    /// No run fits the scenario.
    #[error(transparent)]
    Misfit(#[from] Misfit),
    #[error(
        "two searches of the model give two results: its code depends on the order of a hash map or a hash set. Use \
         a `BTreeMap` or a `BTreeSet`"
    )]
    DependsOnHashOrder,
}
