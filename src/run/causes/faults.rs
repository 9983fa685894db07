//! Other causes for a liveness property: the check runs again without a kind of fault that a counterexample has.
//!
//! Leaving out any other step would make runs fair that are not.

use std::collections::VecDeque;
use std::time::Instant;

use super::signature::{Novelty, Signature};
use super::sought::Sought;
use crate::engine::{Limits, Method, Paths, Verdict};
use crate::model::{Budget, FAULTS};
use crate::project::SelectedProperties;
use crate::run::board::Job;
use crate::spec::{CheckRequest, Expected};
use crate::system::StepKind;
use crate::trace::{Labels, Trace};

/// Adds to `others`, and returns `false` if a limit has ended the search.
pub(super) fn search(sought: Sought<'_>, others: &mut Vec<(Trace, Vec<Novelty>)>) -> bool {
    let Sought { job, first, limits, runner, .. } = sought;
    let started = Instant::now();
    let entry = SelectedProperties::new(job.entry, vec![first.property.clone()]);
    let mut check = CheckRequest { method: job.check.method.or(Some(Method::Full)), ..job.check.clone() };
    check.loosen();
    check.expect = [(first.property.clone(), Expected::Anything)].into();
    let mut known = Vec::new();
    let mut tried = Vec::new();
    let mut is_complete = true;
    let Ok(system) = job.entry.build(&first.instance) else { return false };
    let mut open = VecDeque::from([(check.instance.environment.clone(), first.clone())]);
    while let Some((environment, trace)) = open.pop_front() {
        let labels = Labels::of(&trace, &[job.entry]);
        let signature = Signature::of_trace(&*system, &trace, &labels);
        let kinds: Vec<StepKind> =
            trace.steps.iter().enumerate().map(|(ix, step)| labels.kind(ix, &step.action)).collect();
        if let Some(novelties) = signature.novelties(&known).filter(|_| !labels.has_failed_node()) {
            others.extend((!known.is_empty()).then_some((trace, novelties)));
            known.push(signature);
        }
        if others.len() >= sought.count {
            return true;
        }
        for fault in FAULTS.iter().filter(|fault| fault.step.is_some_and(|kind| kinds.contains(&kind))) {
            check.instance.environment.clone_from(&environment);
            fault.set_total(&mut check.instance.environment, Budget::AtMost(0));
            if tried.contains(&check.instance.environment) {
                continue;
            }
            tried.push(check.instance.environment.clone());
            check.limits = Limits { time: limits.time.map(|time| time.saturating_sub(started.elapsed())), ..limits };
            let checked =
                runner.paths(Paths::Violations).check_one(&Job::of(check.clone(), &entry), &runner.interrupt());
            let verdict = checked.outcome().and_then(|outcome| {
                Some(outcome.verdict(outcome.properties.iter().position(|card| card.name == first.property)?))
            });
            is_complete &= matches!(verdict, Some(Verdict::Holds | Verdict::Violated));
            let found = checked.outcome().and(checked.traces().find(|trace| trace.property == first.property));
            open.extend(found.map(|trace| (check.instance.environment.clone(), trace.clone())));
        }
    }
    is_complete
}
