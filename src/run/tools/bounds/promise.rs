//! Does a check fail only because a variant has given up a promise of progress?
//!
//! In two-phase commit the others abort if a participant stays down. With a *last agent* they wait for it, by design. No
//! bound cures that, so the edit records it: `expect = { all-decide = "violated", "*" = "holds" }`.
//!
//! A variant that gets stuck without a crash too has an ordinary bug, and gets no such edit.

use quorate_core::engine::Verdict;
use quorate_core::model::Crashes;

use super::text::{CheckText, Edited};
use super::{Bounded, is_safety};
use crate::run::result::remedy::{BoundEdit, Loosening};
use crate::run::result::{CheckOutcome, Failure, failures_of};
use crate::run::trial::Finding;
use crate::spec::{CheckRequest, Expected};

impl Bounded<'_> {
    /// The edit that expects the violations of progress, if the check passes with it.
    pub(super) fn lost_promise(self, text: &CheckText<'_>) -> Option<BoundEdit> {
        let lacks_witness = self.outcome.failures.iter().any(|it| matches!(it, Failure::WitnessMissing { .. }));
        if !self.check.instance.environment.may_lose_nodes(1) || lacks_witness {
            return None;
        }

        let mut properties = violated_names(self.outcome, &self.outcome.failures);
        let mut assumption = None;
        while !properties.is_empty() {
            let loosening = Loosening::GiveUp { properties: properties.clone(), assumption: assumption.clone() };
            let instance = self.instance_with(&loosening)?;
            let Edited { lines, expect } = text.edited(&instance, &loosening, &self.required_witnesses())?;
            let changed = CheckRequest { expect, ..self.check.with_instance(instance) };

            let tried = self.trial(&changed).decide().checked;
            let outcome = tried.outcome()?;
            if outcome.violated().any(|ix| is_safety(&outcome.properties[ix])) {
                return None;
            }
            if self.passes(outcome) {
                let is_due = self.is_safe() && self.needs_crash(&properties);
                return is_due.then_some(BoundEdit { loosening, in_spec: Some(lines) });
            }

            // The check has stopped at its first violation. So a second one, or a bound, may show only now.
            let further =
                violated_names(outcome, &failures_of(&outcome.properties, &outcome.expected, None, &outcome.decisions));
            if !further.is_empty() {
                properties.extend(further);
            } else if assumption.is_none() && outcome.has_reached_bound() {
                assumption = Some(self.unmade_assumption()?);
            } else {
                break;
            }
        }
        None
    }

    /// The witnesses that the check expects, and either names or has reached.
    fn required_witnesses(self) -> Vec<String> {
        let Self { check, outcome, .. } = self;
        let required = outcome.properties.iter().enumerate().filter(|(ix, card)| {
            check.expected(card) == Expected::Reachable
                && (check.named_in_expect.contains(&card.name) || outcome.verdict(*ix) == Verdict::Reachable)
        });
        required.map(|(_, card)| card.name.clone()).collect()
    }

    /// Whether these properties are proved without crashes, where resends suffice.
    fn needs_crash(self, properties: &[String]) -> bool {
        let assumption = self.unmade_assumption();
        let instance = self.check.instance.edit_environment(self.entry, |environment| {
            environment.crashes = Crashes::default();
            environment.assume.extend(assumption);
        });
        let without_crashes = CheckRequest {
            fairness: self.check.fairness,
            ..CheckRequest::of_instance(self.check.name.clone(), instance)
        };

        let result = self.trial(&without_crashes).about(properties.to_vec()).decide();
        properties.iter().all(|name| result.finding(name) == Finding::Absent)
    }
}

/// The properties that are violated against the expectation.
fn violated_names(outcome: &CheckOutcome, failures: &[Failure]) -> Vec<String> {
    let violations = failures.iter().filter(|failure| matches!(failure, Failure::Violated { .. }));
    violations.filter_map(Failure::property_ix).map(|ix| outcome.properties[ix].name.clone()).collect()
}
