//! Fails the checks that have a denied caveat. Every format then reports them as it does other failures.

use super::caveat::{Caveat, caveats};
use super::run::RunResult;
use super::shared::{is_refutable, standing};
use super::whole::changes;
use crate::caveats::Level;
use crate::run::{CheckConclusion, CheckResult, Denial};

/// For each check of a run, the denied caveats and changes. A share leaves those that another share may refute to the
/// merged report.
pub(crate) fn denials(run: &RunResult<'_>, is_share: bool) -> Vec<Vec<Denial>> {
    if run.checks.iter().all(|checked| checked.check.levels.is_empty()) {
        return Vec::new();
    }
    let mut all: Vec<_> = standing(run.checks).into_iter().map(|caveats| denied(caveats, !is_share)).collect();
    for change in changes(run).into_iter().filter(|change| change.level == Level::Error) {
        all[change.check_ixs[0]].extend(change.kind.map(|kind| Denial { kind, sentence: change.title }));
    }
    all
}

/// Adds the [`denials`] to their checks.
pub(crate) fn deny(checks: &mut [CheckResult], denials: Vec<Vec<Denial>>) {
    for (checked, denials) in checks.iter_mut().zip(denials) {
        if let CheckConclusion::Searched(outcome) = &mut checked.conclusion {
            outcome.denials = denials;
        }
    }
}

/// A check that has just ended, with the denials that no later check can refute.
pub(crate) fn denied_so_far(checked: &CheckResult) -> CheckResult {
    let mut copy = checked.clone();
    deny(std::slice::from_mut(&mut copy), vec![denied(caveats(checked), false)]);
    copy
}

fn denied(caveats: Vec<Caveat>, has_all_checks: bool) -> Vec<Denial> {
    let is_denied = |caveat: &Caveat| caveat.level == Level::Error && (has_all_checks || !is_refutable(caveat.kind));
    caveats.into_iter().filter(is_denied).map(|it| Denial { kind: it.kind, sentence: it.sentence }).collect()
}
