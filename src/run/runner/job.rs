//! A check of a run, with what it needs to start.

use quorate_core::cluster::Entry;
use quorate_core::engine::{Checkpoints, Limits};

#[cfg(feature = "commands")]
use super::history::History;
use super::history::LastResult;
use crate::project::CheckPlan;
use crate::spec::CheckRequest;

/// A check and its protocol.
pub struct Job<'c> {
    pub(in crate::run) check: CheckRequest,
    pub(crate) entry: &'c dyn Entry,
    pub(in crate::run) checkpoints: Option<Checkpoints>,
    /// The properties that were selected by name.
    pub(super) named: &'c [String],
    pub(super) last: LastResult,
}

impl<'c> Job<'c> {
    /// A check of the protocol of `entry`.
    pub fn of(check: CheckRequest, entry: &'c dyn Entry) -> Self {
        Self { check, entry, checkpoints: None, named: &[], last: LastResult::default() }
    }

    /// A job for each check of a plan.
    pub fn of_plan(plan: &'c CheckPlan<'_>) -> Vec<Self> {
        plan.checks.iter().map(|check| Self::in_plan(plan, check.clone())).collect()
    }

    /// A check of one of the plan's protocols, with the properties that it selects.
    pub(crate) fn in_plan(plan: &'c CheckPlan<'_>, check: CheckRequest) -> Self {
        let named = plan.named_properties(&check);
        let entry = plan.entry(&check);
        Self { named, ..Self::of(check, entry) }
    }

    /// Writes or resumes checkpoints. Their identity is derived from the check.
    #[must_use]
    pub fn checkpoints(self, checkpoints: Checkpoints) -> Self {
        Self { checkpoints: Some(checkpoints), ..self }
    }

    /// Takes the last result of its check, which decides how early it starts.
    #[cfg(feature = "commands")]
    pub(crate) fn recall(&mut self, history: &History) {
        self.last = history.last(&self.check).unwrap_or_default();
    }

    /// The same job with other limits. If it is repeated, it resumes the checkpoint of its last turn.
    pub(super) fn for_turn(&self, limits: Limits, is_repeated: bool) -> Self {
        let mut checkpoints = self.checkpoints.clone();
        if let Some(own) = checkpoints.as_mut().filter(|it| is_repeated && Checkpoints::is_kept(&it.folder)) {
            own.resume = Some(own.folder.clone());
        }
        Self { check: CheckRequest { limits, ..self.check.clone() }, checkpoints, ..*self }
    }

    pub(super) fn node_name(&self, node: usize) -> String {
        let mut first = 0;
        for (role, count) in self.entry.shape(&self.check.instance).map(|(_, roles)| roles).unwrap_or_default() {
            if node < first + count {
                return if count == 1 { role.to_owned() } else { format!("{role}{}", node - first) };
            }
            first += count;
        }
        format!("node {node}")
    }
}
