//! The account of a run, and of each of its checks.

use std::cell::OnceCell;

use super::caveat::{Caveat, caveats};
use super::change::{ChangeAccount, Level};
use super::finding::Finding;
use super::reasons::{Reason, failing_traces, reasons, severity};
use super::run::RunResult;
use super::shared::{Shared, shared};
use crate::cluster::Entry;
use crate::run::CheckResult;
use crate::sort::Arrange;
use crate::trace::Trace;

/// The input of all report formats.
pub(crate) struct Account<'a> {
    pub(crate) run: RunResult<'a>,
    /// In the order of the run.
    pub(crate) checks: Vec<CheckAccount<'a>>,
    /// Against a base.
    pub(crate) changes: Vec<ChangeAccount<'a>>,
    /// The distinct caveats that no spec states itself, warnings first.
    pub(crate) caveats: Vec<Shared<'a>>,
}

/// What is known about one check.
pub(crate) struct CheckAccount<'a> {
    pub(crate) result: &'a CheckResult,
    /// Why it did not pass.
    pub(crate) reasons: Vec<Reason>,
    /// Without those that other checks of the run refute.
    pub(crate) caveats: Vec<Caveat>,
    /// Whether a change accounts for all its failures.
    pub(crate) is_explained: bool,
    index: usize,
    catalogue: &'a [&'a dyn Entry],
    /// Each costs a replay, which a summary does not need.
    findings: OnceCell<Vec<Finding<'a>>>,
}

impl<'a> Account<'a> {
    pub(crate) fn of(run: RunResult<'a>) -> Self {
        let mut shared = shared(run.checks);
        let check = |(index, result): (usize, &'a CheckResult)| {
            let stands = |caveat: &Caveat| shared.iter().any(|one| one.is(caveat, &result.check));
            CheckAccount {
                result,
                reasons: reasons(result),
                caveats: caveats(result).into_iter().filter(stands).collect(),
                is_explained: run.followup.explains(index),
                index,
                catalogue: run.catalogue,
                findings: OnceCell::new(),
            }
        };
        let checks = run.checks.iter().enumerate().map(check).collect();
        let changes = run.followup.changes().iter().map(|change| ChangeAccount::of(change, &run));
        let surveys = run.followup.surveys().iter().map(|survey| ChangeAccount::of_survey(survey, &run));
        let changes = changes.chain(surveys).collect();
        shared.retain(|one| !one.caveat.is_known);
        Self { run, checks, changes, caveats: shared }
    }

    /// The checks by severity. Each group keeps its order.
    pub(crate) fn failures_first(&self) -> Vec<&CheckAccount<'a>> {
        let mut sorted: Vec<_> = self.checks.iter().collect();
        sorted.arrange_by_key(|check| severity(check.result));
        sorted
    }

    /// How many changes against the base are warnings.
    pub(crate) fn warned_change_count(&self) -> usize {
        self.changes.iter().filter(|change| change.level == Level::Warning).count()
    }

    /// The changes that show in a check.
    pub(crate) fn changes_of(&self, check: &CheckAccount<'_>) -> impl Iterator<Item = &ChangeAccount<'a>> {
        let index = check.index;
        self.changes.iter().filter(move |one| one.check_ixs.contains(&index))
    }
}

impl<'a> CheckAccount<'a> {
    /// The runs that show why it failed.
    pub(crate) fn findings(&self) -> &[Finding<'a>] {
        let finding = |trace| Finding::of(trace, self.catalogue);
        self.findings.get_or_init(|| failing_traces(self.result).into_iter().map(finding).collect())
    }

    /// The one of these that has this trace.
    pub(crate) fn finding(&self, trace: &Trace) -> Option<&Finding<'a>> {
        self.findings().iter().find(|finding| finding.trace.property == trace.property)
    }
}
