//! When does each check of a run get its [objections](super::ruling)? Every format then reports them as it does other
//! failures.
//!
//! With `--deny warnings`, a check that has the caveat `not-tested` gets its objection as soon as it ends. One with
//! `never-ran` gets it only when all checks have ended, because another check may still run those lines. Such a kind is
//! *refutable*. A *share*, the part of a run that one machine takes, leaves refutable kinds to the merged report.

use super::caveat::ReportedCaveat;
use super::gather::caveats;
use super::ruling;
use super::run::RunResult;
use super::shared::{is_refutable, standing};
use super::whole::changes;
use crate::caveats::Level;
use crate::run::{CheckConclusion, CheckResult, Ground, Objection};

/// The objections of a run, indexed by check. They come from its caveats, and from its changes against a base.
pub(crate) fn objections(run: &RunResult<'_>, is_share: bool) -> Vec<Vec<Objection>> {
    let has_all_checks = !is_share;
    let mut by_check = Vec::from_iter(standing(run.checks).iter().map(|own| of_caveats(own, has_all_checks)));

    // A change against a base may concern several checks. It fails the first.
    for change in changes(run) {
        if let (Level::Error, Some(kind)) = (change.level, change.kind) {
            let check_ix = change.check_ixs[0];
            let is_denied = run.checks[check_ix].check.levels.of(kind) == Level::Error;
            let ground = if is_denied { Ground::Denied } else { Ground::Unaccepted };
            by_check[check_ix].push(Objection { kind, sentence: change.title, ground });
        }
    }
    by_check
}

/// Adds the [`objections`] to their checks.
pub(crate) fn add_objections(checks: &mut [CheckResult], objections: Vec<Vec<Objection>>) {
    for (checked, objections) in checks.iter_mut().zip(objections) {
        if let CheckConclusion::Searched(outcome) = &mut checked.conclusion {
            outcome.objections = objections;
        }
    }
}

/// A copy of a check that has just ended, with the objections that no later check can refute.
pub(crate) fn with_objections_so_far(checked: &CheckResult) -> CheckResult {
    let has_all_checks = false;
    let objections = of_caveats(&caveats(checked), has_all_checks);

    let mut copy = checked.clone();
    add_objections(std::slice::from_mut(&mut copy), vec![objections]);
    copy
}

/// The objections that fail a check. While checks are missing, a refutable caveat may still go, so it is none yet.
fn of_caveats(caveats: &[ReportedCaveat], has_all_checks: bool) -> Vec<Objection> {
    let failing = caveats.iter().filter(|caveat| caveat.level == Level::Error);
    ruling::objections(failing.filter(|caveat| has_all_checks || !is_refutable(caveat.kind)))
}
