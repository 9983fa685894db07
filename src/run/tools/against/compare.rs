//! Compares each check with its base, and searches beside the checks that have found no bug.

use std::collections::BTreeMap;

use indexmap::IndexMap;
use quorate_core::sort::Arrange;

use super::case::{Base, Case, Compared, Subject, guarded};
use super::group::{Change, grouped};
use super::known::{KnownFailures, known_failures};
use super::lost::losses;
use super::survey::{Survey, SurveyLimit, Surveyor};
use crate::project::{Workspace, find};
use crate::run::result::{CheckResult, Rank};
use crate::run::runner::{Job, Runner};

/// The result of comparing all checks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Comparison {
    /// As the user named it.
    pub(crate) base: String,
    /// The worst comes first.
    pub(crate) changes: Vec<Change>,
    /// The checks with the same result.
    pub(crate) same: Vec<usize>,
    /// Those of them whose counts were not compared, because a search has no exact ones.
    without_counts: Vec<usize>,
    /// The checks that were not compared, each with the reason.
    pub(crate) skipped: Vec<(usize, String)>,
    /// Those of them that only the new version can run.
    only_in_new: Vec<usize>,
    /// One for each edited source whose checks have found no new bug.
    pub(crate) surveys: Vec<Survey>,
    /// What an edited fork does where its original is known to fail.
    pub(crate) known_failures: Option<KnownFailures>,
}

/// `results` are those of `jobs`. `bases` has, by protocol, its base or the reason why it has none.
pub(crate) fn compare(
    name: &str,
    bases: &BTreeMap<String, Result<Base, String>>,
    jobs: &[Job<'_>],
    results: &[CheckResult],
    runner: Runner<'_>,
    workspace: Workspace<'_>,
    limit: SurveyLimit,
) -> Comparison {
    let mut comparison = Comparison { base: name.to_owned(), ..Comparison::default() };
    let mut cases: Vec<Case<'_>> = Vec::new();
    for (ix, (job, checked)) in jobs.iter().zip(results).enumerate() {
        let compared = match (&bases[&job.check.instance.protocol], checked.outcome()) {
            _ if runner.interrupt().is_set() => Err("the run was interrupted".to_owned()),
            _ if runner.for_trials().is_cut() => Err("the time limit of the whole run was reached".to_owned()),
            (Err(reason), _) => Err(reason.clone()),
            (_, None) => Err("the new version has no verdicts".to_owned()),
            (Ok(base), Some(outcome)) => {
                let entry = workspace.entry(&job.check.instance.protocol).unwrap_or(job.entry);
                let subject = Subject { ix, check: &job.check, entry, checked, outcome, base, runner };
                guarded(entry, runner, || subject.compare()).map_err(|error| error.to_string())
            }
        };
        match compared {
            Ok(Compared::Changed(case)) => cases.push(*case),
            Ok(Compared::Same { has_counts }) => {
                comparison.same.push(ix);
                comparison.without_counts.extend((!has_counts).then_some(ix));
            }
            Ok(Compared::OnlyInNew(reason)) => {
                comparison.skipped.push((ix, format!("the base cannot run it: {reason}")));
                comparison.only_in_new.push(ix);
            }
            Err(reason) => comparison.skipped.push((ix, reason)),
        }
    }

    cases.arrange_by_key(Case::order);
    let uncompared = comparison.skipped.iter().map(|(ix, _)| (*ix, Rank::of_check(&results[*ix])));
    let ranks = cases.iter().map(|case| (case.subject.ix, case.rank())).chain(uncompared);
    let with_bug: Vec<usize> = ranks.filter(|(_, rank)| rank.is_bug()).map(|(ix, _)| ix).collect();
    comparison.changes = grouped(cases);

    let edits = comparison.uncaught_edits(bases, jobs, &with_bug);
    let edit_count = edits.len() as u32;
    // The command line may have selected only some checks of the project, or may name a spec outside of it.
    let mut declared = find::checks(workspace).unwrap_or_default();
    declared.extend(jobs.iter().map(|job| job.check.clone()).filter(|check| check.place.is_some()));
    let limit = limit.in_division(runner.division());
    let surveyor = Surveyor { bases, jobs, results, declared: &declared, runner, workspace, limit };
    let edits = edits.into_iter().take_while(|_| !runner.interrupt().is_set());
    for (check_ixs, is_noticed) in edits {
        let has_counts = check_ixs.iter().all(|ix| !comparison.without_counts.contains(ix));
        let survey = surveyor.survey(check_ixs, is_noticed, limit.part(edit_count, runner.for_trials()));
        let losses = losses(surveyor, &survey.check_ixs).unwrap_or_default();
        comparison.surveys.push(Survey { has_counts, losses, ..survey });
    }
    comparison.known_failures = known_failures(surveyor);
    comparison
}

impl Comparison {
    /// For each edited source that has no check `with_bug`: its compared checks, and whether a check notices the edit.
    fn uncaught_edits(
        &self,
        bases: &BTreeMap<String, Result<Base, String>>,
        jobs: &[Job<'_>],
        with_bug: &[usize],
    ) -> Vec<(Vec<usize>, bool)> {
        // The protocols that are compiled into this program have one source.
        let mut sources: IndexMap<Option<&str>, Vec<usize>> = IndexMap::new();
        jobs.iter().enumerate().for_each(|(ix, job)| sources.entry(job.entry.file()).or_default().push(ix));
        let changed = |ix: usize| self.changes.iter().flat_map(|it| &it.checks).find(|it| it.check_ix == ix);
        let is_compared = |ix: &usize| self.same.contains(ix) || changed(*ix).is_some();
        let is_edited =
            |ix: &usize| bases[&jobs[*ix].check.instance.protocol].as_ref().is_ok_and(|it| it.edits.exist());
        let uncaught = sources.into_values().filter(|check_ixs| !check_ixs.iter().any(|ix| with_bug.contains(ix)));
        let edit = |mut check_ixs: Vec<usize>| {
            let is_noticed = check_ixs.iter().any(|ix| changed(*ix).is_some() || self.only_in_new.contains(ix));
            check_ixs.retain(is_compared);
            let is_surveyed = !check_ixs.is_empty() && (is_noticed || check_ixs.iter().any(is_edited));
            is_surveyed.then_some((check_ixs, is_noticed))
        };
        uncaught.filter_map(edit).collect()
    }
}
