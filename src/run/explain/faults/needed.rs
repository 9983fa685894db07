//! Which check needs the fault that a user has allowed, if the user's counterexample does not?
//!
//! `check redlock --crashes 1` finds two holders without any crash: a key expires. The user wanted to know what a crash
//! does. A check of the spec assumes that keys last, allows a crash, and expects two holders too. A search proves that it
//! has only one without the crash, so the report names that check.
//!
//! If no spec has such a check, another property of the user's own instance may need the fault.

use quorate_core::cluster::Entry;
use quorate_core::engine::{Limits, Paths, StopWhen, Verdict};
use quorate_core::model::{FAULTS, Fault};
use quorate_core::sort::Arrange;
use quorate_core::trace::Trace;

use crate::program;
use crate::project::ModelOptions;
use crate::run::result::{CheckResult, by_importance};
use crate::run::trial::{Finding, Purpose, RunLimits, Trial, WorkPool};
use crate::spec::{CheckRequest, Size};

/// How many checks of specs are tried.
const CANDIDATES_MAX: usize = 4;

/// A check that violates a property, which holds without its faults.
pub(crate) struct FaultCheck {
    pub(crate) check: CheckRequest,
    pub(crate) property: String,
}

impl FaultCheck {
    /// What the check shows, to stand before its command.
    pub(crate) fn sentence(&self) -> String {
        let nouns = Vec::from_iter(allowed_faults(&self.check).map(|fault| fault.nouns[0]));
        format!("this check needs a {} to violate {}", nouns.join(" or a "), self.property)
    }

    pub(crate) fn command(&self, entry: &dyn Entry) -> String {
        ModelOptions::of(&self.check, entry).command(program::target(entry), std::slice::from_ref(&self.property))
    }
}

/// A check whose violation needs a fault that `checked` allows. `None` if the main counterexample of `checked` has such a
/// fault, or no check is found. `known` reads the checks of the specs.
pub(crate) fn check_needing_fault(
    checked: &CheckResult,
    entry: &dyn Entry,
    known: &dyn Fn() -> Vec<CheckRequest>,
    run: RunLimits<'_>,
) -> Option<FaultCheck> {
    let own = &checked.check;
    let trace = main_counterexample(checked, entry)?;
    let has_fault = trace.steps.iter().any(|step| step.action.kind().is_fault());
    if has_fault || allowed_faults(own).next().is_none() || own.programs.is_some() || own.scenario.is_some() {
        return None;
    }

    let mut candidates = known();
    candidates.retain(|check| {
        check.scenario.is_none() && is_about_same_faults(check, own) && !expected_violations(check).is_empty()
    });
    candidates.arrange_by_key(|check| (!answers_question(check), !check.expects_violation(&trace.property)));

    let probe = Probe { entry, run, pool: WorkPool::of(Purpose::NeededFault, entry), limits: own.limits };
    let of_spec = candidates.into_iter().take(CANDIDATES_MAX).find_map(|check| {
        let property = probe.holding_without_faults(&check, expected_violations(&check)).into_iter().next()?;
        Some(FaultCheck { check, property })
    });
    of_spec.or_else(|| probe.other_property(own, &trace.property))
}

/// The counterexample with which a report leads. `None` if that is a failure of the model's code.
fn main_counterexample<'r>(checked: &'r CheckResult, entry: &dyn Entry) -> Option<&'r Trace> {
    if checked.verdict_of(quorate_core::cluster::HANDLERS_BEHAVE) == Some(Verdict::Violated) {
        return None;
    }
    let outcome = checked.outcome()?;
    let order = by_importance(&checked.check, Some(entry), &outcome.properties);
    outcome.traces[order.into_iter().find(|ix| outcome.verdict(*ix) == Verdict::Violated)?].as_ref()
}

/// The faults with a budget that show as a step of their own.
fn allowed_faults(check: &CheckRequest) -> impl Iterator<Item = Fault> {
    FAULTS.into_iter().filter(|fault| fault.step.is_some() && fault.total(&check.instance.environment).allows_any())
}

/// Whether a check is a quick one of the same variant as `own`, with some of its faults and no others.
fn is_about_same_faults(check: &CheckRequest, own: &CheckRequest) -> bool {
    check.size == Size::Small
        && check.instance.protocol == own.instance.protocol
        && check.instance.deviations == own.instance.deviations
        && allowed_faults(check).next().is_some()
        && allowed_faults(check).all(|fault| fault.total(&own.instance.environment).allows_any())
}

fn expected_violations(check: &CheckRequest) -> Vec<String> {
    check.expect.keys().filter(|name| check.expects_violation(name)).cloned().collect()
}

fn answers_question(check: &CheckRequest) -> bool {
    program::topic(&check.instance.protocol)
        .is_some_and(|topic| topic.questions.iter().any(|it| it.check == check.name))
}

/// Runs the small searches.
struct Probe<'a> {
    entry: &'a dyn Entry,
    run: RunLimits<'a>,
    pool: WorkPool,
    /// Those of the user's check. They apply too.
    limits: Limits,
}

impl Probe<'_> {
    /// The check itself, with another property than the one that is `violated` without faults.
    fn other_property(&self, check: &CheckRequest, violated: &str) -> Option<FaultCheck> {
        let claims =
            self.entry.properties().into_iter().filter(|card| !card.kind.is_witness() && card.name != violated);
        let holding = self.holding_without_faults(check, claims.map(|card| card.name).collect());
        let property = self.with_finding(check.clone(), holding, &Finding::Found).into_iter().next()?;
        Some(FaultCheck { check: check.clone(), property })
    }

    fn holding_without_faults(&self, check: &CheckRequest, properties: Vec<String>) -> Vec<String> {
        let faultless = check.instance.edit(self.entry, |request| {
            for fault in allowed_faults(check) {
                request.budgets.set(fault, 0);
            }
        });
        self.with_finding(check.with_instance(faultless), properties, &Finding::Absent)
    }

    /// Those of the properties that get the `wanted` finding in a check. One violation is enough.
    fn with_finding(&self, mut check: CheckRequest, mut properties: Vec<String>, wanted: &Finding) -> Vec<String> {
        if properties.is_empty() {
            return properties;
        }
        check.limits = self.limits;

        let stop_when = if *wanted == Finding::Found { StopWhen::Violated } else { StopWhen::Never };
        let trial = Trial::new(Purpose::NeededFault, &check, self.entry, self.run).about(properties.iter().cloned());
        let trial = trial.within_limits_of_check().paid_from(&self.pool);
        let tried = trial.stopping(stop_when).with_paths(Paths::Violations).decide();

        properties.retain(|name| tried.finding(name) == *wanted);
        properties
    }
}
