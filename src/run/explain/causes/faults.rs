//! Other causes for a liveness property: the check runs again without a kind of fault that a counterexample has.
//!
//! Leaving out any other step would make runs fair that are not.

use std::collections::VecDeque;

use quorate_core::engine::{Method, Paths};
use quorate_core::model::FAULTS;
use quorate_core::system::StepKind;
use quorate_core::trace::{Labels, Trace};

use super::signature::{Novelty, Signature};
use super::sought::Sought;
use crate::run::explain::shortening::simplify_findings;
use crate::run::trial::Finding;
use crate::spec::{Expected, Resolved};

/// Adds to `others`, and returns `false` if a limit has ended the search.
pub(super) fn search(sought: Sought<'_>, others: &mut Vec<(Trace, Vec<Novelty>)>) -> bool {
    let Sought { check, entry, first, .. } = sought;
    let Ok(system) = entry.build(&first.instance) else { return false };

    let mut known = Vec::new();
    let mut tried: Vec<Resolved> = Vec::new();
    let mut is_complete = true;
    let mut open = VecDeque::from([(check.instance.clone(), first.clone())]);

    while let Some((instance, trace)) = open.pop_front() {
        let labels = Labels::of(&trace, &[entry]);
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

        for fault in FAULTS.into_iter().filter(|fault| fault.step.is_some_and(|kind| kinds.contains(&kind))) {
            let without = instance.edit(entry, |request| request.budgets.set(fault, 0));
            if tried.contains(&without) {
                continue;
            }
            tried.push(without.clone());

            let (finding, found) = counterexample_in(&without, sought);
            is_complete &= !matches!(finding, Finding::Unknown(_));
            open.extend(found.map(|trace| (without, trace)));
        }
    }
    is_complete
}

/// Searches another instance for the property.
fn counterexample_in(instance: &Resolved, sought: Sought<'_>) -> (Finding, Option<Trace>) {
    let property = &sought.first.property;
    let mut check = sought.check.with_instance(instance.clone());
    check.expect = [(property.clone(), Expected::Anything)].into();

    let method = check.method.filter(|method| *method != Method::Auto).unwrap_or(Method::Full);
    let mut tried = sought.trial(&check).by(method).with_paths(Paths::Violations).decide();
    simplify_findings(&mut tried, sought.entry, sought.run);

    let found = tried.checked.outcome().and(tried.checked.traces().find(|trace| trace.property == *property));
    (tried.finding(property), found.cloned())
}
