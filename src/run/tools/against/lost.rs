//! Does a variant stop making progress where its original goes on without a node?
//!
//! In two-phase commit the others abort if a participant dies. In the variant with a *last agent*, one participant decides,
//! so all wait for it. The neighbours of a check do not show that, because their crashed nodes restart. So a fork is also
//! searched with a node of each role that stays down. A *loss* is a property about progress that only the base has there.
//!
//! A variant may pay that price on purpose, so a loss fails no check.

use quorate_core::cluster::Entry;
use quorate_core::engine::{Method, Paths, Verdict};
use quorate_core::model::Budget;
use quorate_core::system::ShowsIn;

use super::case::guarded;
use super::survey::{Loss, Surveyor};
use super::version::{Answer, Answers, Question};
use crate::program;
use crate::project::{ModelOptions, find};
use crate::run::result::CheckResult;
use crate::run::trial::{Purpose, Trial, WorkPool};
use crate::spec::CheckRequest;

/// The losses in the instance of the first of these checks that has no fault, and proves progress. `None` outside a fork.
pub(super) fn losses(surveyor: Surveyor<'_>, check_ixs: &[usize]) -> Option<Vec<Loss>> {
    let Surveyor { results, workspace, limit, runner, .. } = surveyor;
    find::original_spec(workspace).filter(|_| !limit.is_zero() && !runner.division().is_share())?;

    let mut candidates = check_ixs.iter().map(|ix| (*ix, proved_progress(&results[*ix])));
    let (check_ix, properties) = candidates.find(|(_, properties)| !properties.is_empty())?;
    let own = &surveyor.jobs[check_ix].check;
    let entry = workspace.entry(&own.instance.protocol)?;
    let (_, roles) = entry.shape(&own.instance).ok()?;

    let pool = WorkPool::of(Purpose::Losses, entry);
    let mut losses = Vec::new();
    for (role, _) in roles.iter().filter(|(_, count)| *count > 0) {
        let check = CheckRequest { selected: properties.clone(), ..with_node_down(own, role, entry) };
        let trial = Trial::new(Purpose::Losses, &check, entry, runner.for_trials()).about(properties.clone());
        let work = Purpose::Losses.work(entry) / roles.len() as u64;
        let checked = trial.by(Method::Auto).with_work(work).paid_from(&pool).decide().checked;

        let lost = only_in_base(surveyor, check_ix, &checked, entry).unwrap_or_default();
        if !lost.is_empty() {
            let command = ModelOptions::of(&check, entry).command(program::target(entry), &lost);
            losses.push(Loss { role: (*role).to_owned(), properties: lost, command });
        }
    }
    Some(losses)
}

/// The properties about progress that hold in a check. Empty if it has a fault or a deviation.
fn proved_progress(checked: &CheckResult) -> Vec<String> {
    let instance = &checked.check.instance;
    let is_plain =
        instance.deviations.is_empty() && instance.environment.has_nodes() && !instance.environment.has_faults();
    let Some(outcome) = checked.outcome().filter(|_| is_plain) else { return Vec::new() };

    let proved = outcome.properties.iter().enumerate().filter(|(ix, card)| {
        matches!(card.kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph) && outcome.verdict(*ix) == Verdict::Holds
    });
    proved.map(|(_, card)| card.name.clone()).collect()
}

fn with_node_down(check: &CheckRequest, role: &str, entry: &dyn Entry) -> CheckRequest {
    let instance = check.instance.edit_environment(entry, |environment| {
        environment.crashes.total = Budget::AtMost(1);
        environment.crashes.of_roles = vec![role.to_owned()];
        environment.crashes.restart = false;
    });
    CheckRequest { fairness: check.fairness, ..CheckRequest::of_instance(check.name.clone(), instance) }
}

/// The properties that a trial has found violated, and that the base proves in the same instance.
fn only_in_base(
    surveyor: Surveyor<'_>,
    check_ix: usize,
    checked: &CheckResult,
    entry: &dyn Entry,
) -> Option<Vec<String>> {
    let outcome = checked.outcome()?;
    let mut violated = Vec::from_iter(outcome.violated().map(|ix| outcome.properties[ix].name.clone()));
    violated.retain(|name| checked.check.selected.contains(name));

    let base = surveyor.base(check_ix)?;
    let runner = surveyor.runner;
    let new = &Answers::of(&checked.check, outcome);

    // One at a time, because the base stops at the first that it violates too.
    violated.retain(|name| {
        let check = &CheckRequest { selected: vec![name.clone()], ..checked.check.clone() };
        let work = Purpose::Losses.work(entry);
        let question = Question { check, entry, new, traces: &[], runner, work, pool: None, paths: Paths::None };
        guarded(entry, runner, || base.version.answers(question))
            .is_ok_and(|old| old.verdict(name) == Some(Answer::Holds))
    });
    Some(violated)
}
