//! Compares each check with its base, and groups the checks by the lines that have changed them.

use std::collections::BTreeMap;
use std::time::Duration;

use indexmap::IndexMap;

use super::case::{Base, Case, EXPLAINING_TIME, Shown, Subject, guarded, timer};
use super::changed::Changed;
use super::locate::{Basis, Place};
use super::runs::Runs;
use super::survey::{Survey, Surveyor};
use crate::exit::Exit;
use crate::project::Workspace;
use crate::run::board::Job;
use crate::run::checked::CheckResult;
use crate::run::runner::Runner;

/// The result of comparing all checks.
#[derive(Clone, Debug)]
pub(crate) struct Comparison {
    /// As the user named it.
    pub(crate) base: String,
    /// Those with an unexpected violation come first.
    pub(crate) changes: Vec<Change>,
    /// The checks with the same result.
    pub(crate) same: Vec<usize>,
    /// The checks that were not compared, each with the reason.
    pub(crate) skipped: Vec<(usize, String)>,
    /// One for each edited source whose checks have caught nothing.
    pub(crate) surveys: Vec<Survey>,
}

/// What some changed lines do.
#[derive(Clone, Debug)]
pub(crate) struct Change {
    /// At least one. The first shows the change best.
    pub(crate) checks: Vec<Changed>,
    pub(crate) place: Option<Place>,
    pub(crate) shown: Shown,
}

/// `results` are those of `jobs`. `bases` has, by protocol, its base or the reason why it has none.
pub(crate) fn compare(
    name: &str,
    bases: &BTreeMap<String, Result<Base, String>>,
    jobs: &[Job<'_>],
    results: &[CheckResult],
    runner: Runner<'_>,
    workspace: Workspace<'_>,
    neighbour_time: Duration,
) -> Comparison {
    let (changes, same, skipped, surveys) = Default::default();
    let mut comparison = Comparison { base: name.to_owned(), changes, same, skipped, surveys };
    let mut cases: Vec<Case<'_>> = Vec::new();
    for (ix, (job, checked)) in jobs.iter().zip(results).enumerate() {
        let compared = match (&bases[&job.check.instance.protocol], checked.outcome()) {
            _ if runner.interrupt().is_set() => Err("the run was interrupted".to_owned()),
            _ if !timer(runner, Duration::MAX)() => Err("the time limit of the whole run was reached".to_owned()),
            (Err(reason), _) => Err(reason.clone()),
            (_, None) => Err("the new version has no verdicts".to_owned()),
            (Ok(base), Some(outcome)) => guarded(|| Subject { ix, job, checked, outcome, base, runner }.case(&cases)),
        };
        match compared {
            Ok(Some(case)) => cases.push(case),
            Ok(None) => comparison.same.push(ix),
            Err(reason) => comparison.skipped.push((ix, reason)),
        }
    }
    cases.sort_by_key(|case| case.rank);
    let mut groups: Vec<Vec<Case<'_>>> = Vec::new();
    for case in cases {
        let key = |it: &Case<'_>| (it.job.check.instance.protocol.clone(), it.place.clone().map(|place| place.hunk));
        // A guess does not say that the check has another cause.
        let is_open =
            case.violation.is_none() && case.place.as_ref().is_some_and(|it| matches!(it.basis, Basis::Guess(_)));
        let belongs = |first: &Case<'_>| key(first) == key(&case) || is_open && key(first).0 == key(&case).0;
        match groups.iter_mut().find(|group| belongs(&group[0])) {
            Some(group) => group.push(case),
            None => groups.push(vec![case]),
        }
    }
    comparison.changes = groups.into_iter().map(|group| change(group, runner)).collect();
    let edits = comparison.uncaught_edits(bases, jobs, results);
    let time = neighbour_time / edits.len().max(1) as u32;
    let surveyor = Surveyor { bases, jobs, results, runner, workspace, time };
    let edits = edits.into_iter().take_while(|_| !runner.interrupt().is_set());
    comparison.surveys = edits.map(|(check_ixs, is_noticed)| surveyor.survey(check_ixs, is_noticed)).collect();
    comparison
}

impl Comparison {
    /// For each edited source that has made no check fail by a verdict: its compared checks, and whether one has changed.
    fn uncaught_edits(
        &self,
        bases: &BTreeMap<String, Result<Base, String>>,
        jobs: &[Job<'_>],
        results: &[CheckResult],
    ) -> Vec<(Vec<usize>, bool)> {
        // The protocols that are compiled into this program have one source.
        let mut sources: IndexMap<Option<&str>, Vec<usize>> = IndexMap::new();
        jobs.iter().enumerate().for_each(|(ix, job)| sources.entry(job.entry.file()).or_default().push(ix));
        let changed = |ix: usize| self.changes.iter().flat_map(|it| &it.checks).find(|it| it.check_ix == ix);
        let is_compared = |ix: &usize| self.same.contains(ix) || changed(*ix).is_some();
        let has_caught = |ix: &usize| {
            let may_have_flipped = changed(*ix).map_or(!is_compared(ix), |it| !it.flips.is_empty());
            may_have_flipped && results[*ix].exit() == Exit::Differs
        };
        let is_edited =
            |ix: &usize| bases[&jobs[*ix].check.instance.protocol].as_ref().is_ok_and(|it| it.edits.exist());
        let uncaught = sources.into_values().filter(|check_ixs| !check_ixs.iter().any(has_caught));
        let edit = |mut check_ixs: Vec<usize>| {
            check_ixs.retain(is_compared);
            let is_noticed = check_ixs.iter().any(|ix| changed(*ix).is_some());
            (is_noticed || check_ixs.iter().any(is_edited)).then_some((check_ixs, is_noticed))
        };
        uncaught.filter_map(edit).collect()
    }
}

fn change(mut group: Vec<Case<'_>>, runner: Runner<'_>) -> Change {
    let shown = group[0].violation.take().unwrap_or_else(|| {
        let (mut all, goes_on) = (Runs::Same, timer(runner, EXPLAINING_TIME));
        let mut shortest: Option<(usize, usize)> = None;
        for (ix, case) in group.iter().enumerate() {
            // A check with many states leaves time for the others.
            let has_time = timer(runner, EXPLAINING_TIME / 2);
            let length_max = shortest.map_or(usize::MAX, |(length, _)| length - 1);
            let found = guarded(|| case.runs(runner, length_max, &|| has_time() && goes_on()));
            all = match (all, found.unwrap_or_else(Runs::Unknown)) {
                (_, Runs::Only(side, run)) => {
                    shortest = Some((run.len(), ix));
                    Runs::Only(side, run)
                }
                (Runs::SameUpTo(one), Runs::SameUpTo(other)) => Runs::SameUpTo(one.min(other)),
                (Runs::Same, other) | (Runs::SameUpTo(_), other @ Runs::Unknown(_)) => other,
                (known, _) => known,
            };
        }
        group[..=shortest.map_or(0, |(_, ix)| ix)].rotate_right(1);
        Shown::Runs(all)
    });
    let place = group[0].place.take();
    Change { checks: group.into_iter().map(|case| case.changed).collect(), place, shown }
}
