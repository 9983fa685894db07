//! The account of a run, and of each of its checks.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use super::caveat::Caveat;
use super::change::ChangeAccount;
use super::finding::Finding;
use super::headline::{Headline, Tone};
use super::reasons::{Reason, failing_traces, reasons, severity};
use super::run::RunResult;
use super::shared::{Shared, distinct, standing};
use crate::caveats::Level;
use crate::cluster::{Entry, find_entry};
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
    /// The distinct caveats of all checks, the most severe first.
    pub(crate) caveats: Vec<Shared<'a>>,
    /// The file of each protocol that is loaded from one.
    pub(crate) model_files: BTreeMap<&'a str, String>,
}

/// What is known about one check.
pub(crate) struct CheckAccount<'a> {
    pub(crate) result: &'a CheckResult,
    /// Why it did not pass.
    pub(crate) reasons: Vec<Reason>,
    /// Without those that other checks of the run refute.
    pub(crate) caveats: Vec<Caveat>,
    /// `None` without a search.
    pub(crate) headline: Option<Headline>,
    pub(crate) tone: Tone,
    /// Whether a change accounts for all its failures.
    pub(crate) is_explained: bool,
    index: usize,
    catalogue: &'a [&'a dyn Entry],
    /// Each costs a replay, which a summary does not need.
    findings: OnceCell<Vec<Finding<'a>>>,
}

pub(super) fn changes<'a>(run: &RunResult<'a>) -> Vec<ChangeAccount<'a>> {
    let changes = run.followup.changes().iter().map(|change| ChangeAccount::of(change, run));
    changes.chain(run.followup.surveys().iter().map(|survey| ChangeAccount::of_survey(survey, run))).collect()
}

fn count_warnings(levels: impl Iterator<Item = Level>) -> usize {
    levels.filter(|level| *level == Level::Warning).count()
}

impl<'a> Account<'a> {
    pub(crate) fn of(run: RunResult<'a>) -> Self {
        let standing = standing(run.checks);
        let caveats = distinct(run.checks, &standing);
        let changes = changes(&run);
        let check = |(index, (result, caveats)): (usize, (&'a CheckResult, Vec<Caveat>))| {
            let of_changes = changes.iter().filter(|change| change.check_ixs.contains(&index)).map(|it| it.level);
            let warning_count = count_warnings(caveats.iter().map(|caveat| caveat.level).chain(of_changes));
            CheckAccount {
                result,
                reasons: reasons(result),
                headline: Headline::of_search(result, &caveats, warning_count),
                tone: Tone::of(result.exit(), warning_count),
                caveats,
                is_explained: run.followup.explains(index),
                index,
                catalogue: run.catalogue,
                findings: OnceCell::new(),
            }
        };
        let checks = run.checks.iter().zip(standing).enumerate().map(check).collect();
        let protocols = run.checks.iter().map(|checked| checked.check.instance.protocol.as_str());
        let with_file = |protocol| Some((protocol, find_entry(run.catalogue, protocol)?.file()?.to_owned()));
        let model_files = protocols.filter_map(with_file).collect();
        Self { run, checks, changes, caveats, model_files }
    }

    /// The checks by severity. Each group keeps its order.
    pub(crate) fn failures_first(&self) -> Vec<&CheckAccount<'a>> {
        let mut sorted: Vec<_> = self.checks.iter().collect();
        sorted.arrange_by_key(|check| severity(check.result));
        sorted
    }

    /// The distinct warnings, with those about changes.
    pub(crate) fn warning_count(&self) -> usize {
        count_warnings(self.caveats.iter().map(|one| one.caveat.level).chain(self.changes.iter().map(|it| it.level)))
    }

    /// The distinct caveats without the details.
    pub(crate) fn notable(&self) -> Vec<&Shared<'a>> {
        self.caveats.iter().filter(|one| one.caveat.level > Level::Detail).collect()
    }

    /// The changes that show in a check.
    pub(crate) fn changes_of(&self, check: &CheckAccount<'_>) -> impl Iterator<Item = &ChangeAccount<'a>> {
        let index = check.index;
        self.changes.iter().filter(move |one| one.check_ixs.contains(&index))
    }
}

impl<'a> CheckAccount<'a> {
    /// Its caveats without the details.
    pub(crate) fn notable(&self) -> impl Iterator<Item = &Caveat> {
        self.caveats.iter().filter(|caveat| caveat.level > Level::Detail)
    }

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
