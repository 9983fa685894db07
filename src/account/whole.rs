//! What does a report say about a whole run, and in which order?
//!
//! A spec has the checks `small` and `large` of one protocol, and both violate `agreement`: `small` in 6 steps, and
//! `large` in 9. The shorter run has the lower [`Rank`], so `small` comes first and shows its run. The violation in
//! `large` is *repeated*: a report names it, and need not show a second run.
//!
//! With `--against`, a run also has *changes*: results that differ from those of a base version of the model. A change
//! shows its own run, so a check whose failures it *explains* needs none either.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use quorate_core::cluster::{Entry, HANDLERS_BEHAVE, find_entry};
use quorate_core::exit::Exit;
use quorate_core::sort::Arrange;
use quorate_core::trace::Trace;

use super::caveat::ReportedCaveat;
use super::change::ChangeAccount;
use super::finding::Finding;
use super::headline::{Headline, Tone};
use super::reasons::{Reason, failing_traces, reasons, severity};
use super::run::RunResult;
use super::shared::{Shared, distinct, standing};
use crate::caveats::{Kind, Level};
use crate::program::CodeOrigin;
use crate::run::{CheckResult, Failure, Rank};

/// The input of all report formats.
pub(crate) struct Account<'a> {
    pub(crate) run: RunResult<'a>,
    /// The account of each check, in the order of the run.
    pub(crate) checks: Vec<CheckAccount<'a>>,
    /// The changes against a base, the worst first.
    pub(crate) changes: Vec<ChangeAccount<'a>>,
    /// The distinct caveats of all checks, the most severe first.
    pub(crate) caveats: Vec<Shared<'a>>,
    /// The file of each protocol that is loaded from one.
    pub(crate) model_files: BTreeMap<&'a str, String>,
    /// Where the code of each protocol comes from.
    pub(crate) origins: BTreeMap<&'a str, CodeOrigin>,
}

/// How a command has ended. Its checks may have run in several programs, which have an [`Account`] each.
#[derive(Clone, Copy)]
pub(crate) struct Overall<'a> {
    /// The command line that was run.
    pub(crate) command: &'a str,
    pub(crate) exit: Exit,
    pub(crate) elapsed_us: u64,
    pub(crate) warning_count: usize,
}

impl Overall<'_> {
    pub(crate) fn tone(self) -> Tone {
        Tone::of(self.exit, self.warning_count)
    }
}

/// What is known about one check.
pub(crate) struct CheckAccount<'a> {
    pub(crate) result: &'a CheckResult,
    /// Why the check did not pass. Empty if it passed.
    pub(crate) reasons: Vec<Reason>,
    /// The caveats of the check that no other check of the run refutes.
    pub(crate) caveats: Vec<ReportedCaveat>,
    /// `None` without a search.
    pub(crate) headline: Option<Headline>,
    pub(crate) tone: Tone,
    /// Whether a change accounts for all failures of the check.
    pub(crate) is_explained: bool,
    /// The violated properties for which a change or a worse check has a run.
    repeated: Vec<&'a str>,
    /// The place of the check among those of equal severity. The lowest comes first.
    rank: Rank,
    /// The position of the check in the run.
    index: usize,
    catalogue: &'a [&'a dyn Entry],
    /// Computed on first use: each finding costs a replay, which a summary does not need.
    findings: OnceCell<Vec<Finding<'a>>>,
}

/// The changes of a run against its base, and what its edits do beside the checks. The worst come first.
pub(super) fn changes<'a>(run: &RunResult<'a>) -> Vec<ChangeAccount<'a>> {
    let changes = run.followup.changes().iter().map(|change| ChangeAccount::of(change, run));
    let surveys = run.followup.surveys().iter().map(|survey| ChangeAccount::of_survey(survey, run));
    let known = run.followup.known_failures().map(|known| ChangeAccount::of_known_failures(known, run));
    let mut all: Vec<_> = changes.chain(surveys).chain(known).collect();
    all.arrange_by_key(|change| change.rank);
    all
}

/// Whether a check fails only because of `missed`: an edit breaks a *neighbour*, a similar instance that the spec
/// lacks. The change about that neighbour says all there is to say.
fn has_only_missed(checked: &CheckResult) -> bool {
    checked.exit_of_verdicts() == Exit::Expected && matches!(checked.objections(), [only] if only.kind == Kind::Missed)
}

/// Whether the run `shown` says all that `other` would: it violates the same property, and needs no further deviation.
fn stands_for(shown: &Trace, other: &Trace) -> bool {
    shown.property == other.property
        && shown.instance.protocol == other.instance.protocol
        && shown.instance.deviations.iter().all(|name| other.instance.deviations.contains(name))
}

/// Whether the run `shown` makes `other` a repetition. Handlers can fail in many ways, so two such failures are only the
/// same if their evidence is.
pub(crate) fn is_repeated_by(shown: &Trace, other: &Trace) -> bool {
    stands_for(shown, other) && (other.property != HANDLERS_BEHAVE || shown.evidence == other.evidence)
}

/// The file of each protocol of a run that is loaded from one, by the name of the protocol.
fn model_files<'a>(run: &RunResult<'a>) -> BTreeMap<&'a str, String> {
    let mut files = BTreeMap::new();
    for checked in run.checks {
        let protocol = checked.check.instance.protocol.as_str();
        if let Some(file) = find_entry(run.catalogue, protocol).and_then(crate::program::model_file) {
            files.insert(protocol, file.to_owned());
        }
    }
    files
}

fn origins<'a>(run: &RunResult<'a>) -> BTreeMap<&'a str, CodeOrigin> {
    let protocols = run.checks.iter().map(|checked| checked.check.instance.protocol.as_str());
    protocols.filter_map(|name| Some((name, crate::program::origin(find_entry(run.catalogue, name)?)?))).collect()
}

fn count_warnings(levels: impl Iterator<Item = Level>) -> usize {
    levels.filter(|level| *level == Level::Warning).count()
}

impl<'a> Account<'a> {
    /// Builds the account of a run. Findings are replayed only when a format asks for them.
    pub(crate) fn of(run: RunResult<'a>) -> Self {
        let standing = standing(run.checks);
        let caveats = distinct(run.checks, &standing);
        let changes = changes(&run);

        let mut checks = Vec::new();
        for (index, own_caveats) in standing.into_iter().enumerate() {
            checks.push(CheckAccount::of(&run, index, own_caveats, &changes));
        }

        let mut account =
            Self { run, checks, changes, caveats, model_files: model_files(&run), origins: origins(&run) };
        account.mark_repetitions();
        account
    }

    /// Marks each failing violation for which a change or an earlier check has a run. The checks are taken in the order of
    /// a report, so the worst one keeps its run.
    fn mark_repetitions(&mut self) {
        let of_changes = self.changes.iter().filter_map(|change| change.finding.as_ref());
        let mut shown = Vec::from_iter(of_changes.map(|finding| finding.trace));
        let order = Vec::from_iter(self.failures_first().iter().map(|check| check.index));

        for ix in order {
            let CheckAccount { result, is_explained, .. } = self.checks[ix];
            // An explained check shows no run of its own, and each check of programs runs other code.
            if is_explained || result.check.programs.is_some() {
                continue;
            }

            for trace in result.traces().filter(|trace| Rank::of(result, trace).fails()) {
                if shown.iter().any(|earlier| is_repeated_by(earlier, trace)) {
                    self.checks[ix].repeated.push(&trace.property);
                } else {
                    shown.push(trace);
                }
            }
        }
    }

    /// The changes that come before the failed checks in a report, and those that come after them. A change comes before
    /// if it is at least as bad as every check that has something of its own to show.
    pub(crate) fn changes_around_failures(&self) -> (&[ChangeAccount<'a>], &[ChangeAccount<'a>]) {
        let with_news = self.checks.iter().filter(|check| !check.is_explained && !check.repeats());
        let worst = with_news.map(|check| check.rank).min().unwrap_or(Rank::LAST);

        // The changes are sorted by rank.
        self.changes.split_at(self.changes.partition_point(|change| change.rank <= worst))
    }

    /// The checks by severity, and then by the [`Rank`] of their violations. Equal ones keep their order.
    pub(crate) fn failures_first(&self) -> Vec<&CheckAccount<'a>> {
        let mut sorted: Vec<_> = self.checks.iter().collect();
        sorted.arrange_by_key(|check| (severity(check.result), check.rank));
        sorted
    }

    /// The number of distinct warnings of the run, including those about changes.
    pub(crate) fn warning_count(&self) -> usize {
        let of_caveats = self.caveats.iter().map(|shared| shared.caveat.level);
        let of_changes = self.changes.iter().map(|change| change.level);
        count_warnings(of_caveats.chain(of_changes))
    }

    /// A copy of [`origins`](Self::origins), in their order.
    pub(crate) fn owned_origins(&self) -> Vec<(String, CodeOrigin)> {
        self.origins.iter().map(|(protocol, origin)| ((*protocol).to_owned(), origin.clone())).collect()
    }

    /// The end of a command that has only this run.
    pub(crate) fn overall(&self) -> Overall<'a> {
        let RunResult { command, exit, elapsed_us, .. } = self.run;
        Overall { command, exit, elapsed_us, warning_count: self.warning_count() }
    }

    /// The distinct caveats without the details.
    pub(crate) fn notable(&self) -> Vec<&Shared<'a>> {
        self.caveats.iter().filter(|shared| shared.caveat.level > Level::Detail).collect()
    }

    /// The changes that show in a check.
    pub(crate) fn changes_of(&self, check: &CheckAccount<'_>) -> impl Iterator<Item = &ChangeAccount<'a>> {
        let index = check.index;
        self.changes.iter().filter(move |change| change.check_ixs.contains(&index))
    }
}

impl<'a> CheckAccount<'a> {
    /// The account of the check at `index`, from its standing `caveats` and all `changes` of the run. No violation is marked
    /// as repeated yet, because that depends on the ranks of all checks.
    fn of(run: &RunResult<'a>, index: usize, caveats: Vec<ReportedCaveat>, changes: &[ChangeAccount<'a>]) -> Self {
        let result = &run.checks[index];
        let entry = find_entry(run.catalogue, &result.check.instance.protocol);

        let of_changes = changes.iter().filter(|change| change.check_ixs.contains(&index)).map(|change| change.level);
        let warning_count = count_warnings(caveats.iter().map(|caveat| caveat.level).chain(of_changes));

        // A change that is an error fails the first of its checks, so it also ranks that one.
        let denied = changes.iter().filter(|change| change.check_ixs[0] == index && change.level == Level::Error);
        let rank = denied.map(|change| change.rank).fold(Rank::of_check(result), Rank::min);

        Self {
            result,
            reasons: reasons(result),
            headline: Headline::of_search(result, entry, &caveats, warning_count),
            tone: Tone::of(result.exit(), warning_count),
            caveats,
            is_explained: run.followup.explains(index) || has_only_missed(result),
            repeated: Vec::new(),
            rank,
            index,
            catalogue: run.catalogue,
            findings: OnceCell::new(),
        }
    }

    /// The caveats of the check without the details.
    pub(crate) fn notable(&self) -> impl Iterator<Item = &ReportedCaveat> {
        self.caveats.iter().filter(|caveat| caveat.is_notable())
    }

    /// The runs that show why the check failed, the worst first.
    pub(crate) fn findings(&self) -> &[Finding<'a>] {
        self.findings.get_or_init(|| {
            let traces = failing_traces(self.result);
            traces.into_iter().map(|trace| Finding::within(trace, self.catalogue, self.result.replay_time())).collect()
        })
    }

    /// Whether a change or a worse check has a run for this violation.
    pub(crate) fn is_repeated(&self, trace: &Trace) -> bool {
        self.repeated.contains(&trace.property.as_str())
    }

    /// The findings of the check that a report has not shown before.
    pub(crate) fn new_findings(&self) -> impl Iterator<Item = &Finding<'a>> {
        self.findings().iter().filter(|finding| !self.is_repeated(finding.trace))
    }

    /// Whether the check fails only by violations that a report has shown before, and by their consequences: a search that
    /// stops at a violation leaves other properties undecided, and has another count of states.
    pub(crate) fn repeats(&self) -> bool {
        let Some(outcome) = self.result.outcome() else { return false };
        if self.repeated.is_empty() {
            return false;
        }

        outcome.failures.iter().all(|failure| match failure {
            Failure::Violated { property_ix, .. } => {
                self.repeated.contains(&outcome.properties[*property_ix].name.as_str())
            }
            other => matches!(other, Failure::Undecided { .. } | Failure::CountMoved { .. }),
        })
    }

    /// The finding that has this trace. A check has at most one trace for each property, so the name identifies it.
    pub(crate) fn finding(&self, trace: &Trace) -> Option<&Finding<'a>> {
        self.findings().iter().find(|finding| finding.trace.property == trace.property)
    }
}
