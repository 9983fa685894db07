//! What is found out about the results of checks after their searches.

use super::compare::Comparison;
use super::group::Change;
use super::known::KnownFailures;
use super::survey::Survey;
use crate::run::explain::causes::Causes;

/// Checks are named by their index among the results of the run.
#[derive(Clone, Debug)]
pub(crate) struct Followup {
    pub(crate) comparison: Option<Comparison>,
    pub(crate) causes: Vec<Causes>,
}

impl Followup {
    pub(crate) const NONE: Self = Self { comparison: None, causes: Vec::new() };

    /// The changes against a base, if there is one.
    pub(crate) fn changes(&self) -> &[Change] {
        self.comparison.as_ref().map_or(&[], |comparison| &comparison.changes)
    }

    /// What was found beside the checks that have caught nothing.
    pub(crate) fn surveys(&self) -> &[Survey] {
        self.comparison.as_ref().map_or(&[], |comparison| &comparison.surveys)
    }

    /// What an edited fork does where its original is known to fail.
    pub(crate) fn known_failures(&self) -> Option<&KnownFailures> {
        self.comparison.as_ref()?.known_failures.as_ref()
    }

    /// Whether a change accounts for every failure of a check.
    pub(crate) fn explains(&self, check_ix: usize) -> bool {
        self.changes().iter().flat_map(|change| &change.checks).any(|it| it.check_ix == check_ix && it.is_explained)
    }
}
