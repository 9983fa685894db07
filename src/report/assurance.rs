//! The assumptions and limits behind the verdicts of a search.

use quorate_core::engine::{Ended, Method, StopReason, Verdict};
use quorate_core::model::Reductions;
use quorate_core::system::{Observation, StepKind};
use quorate_core::trace;
use serde::Serialize;

use crate::account::{STALE_MESSAGES, SYMMETRY};
use crate::run::{CheckOutcome, CheckResult};

/// The record of one check.
#[derive(Serialize)]
pub(super) struct Assurance<'a> {
    /// How states are compared.
    states: &'static str,
    /// What is known about the observation of real nodes, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    observation: Option<Observation>,
    /// The behaviour of the checked code that no search explores.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    not_explored: Vec<&'a str>,
    /// The probability that two different states were treated as one.
    collision_probability: f64,
    /// The model of time, in words.
    time: String,
    /// The states of the second search, in which ignored messages are gone, if deadlocks and liveness needed one.
    #[serde(skip_serializing_if = "Option::is_none")]
    future_states: Option<u64>,
    /// The reductions in use.
    reductions: Vec<&'static str>,
    /// The assumptions of the check.
    assumptions: Vec<String>,
    /// The bound that cut the search.
    #[serde(skip_serializing_if = "Option::is_none")]
    cut_by: Option<&'static str>,
    /// The kinds of step that were never taken.
    never_taken: Vec<&'static str>,
    /// The faults that were allowed and never happened.
    unused_faults: Vec<&'static str>,
    /// The `sometimes` properties that were not reached.
    witnesses_not_reached: Vec<&'a str>,
}

/// Describes the reductions in use.
fn reductions(checked: &CheckResult) -> Vec<&'static str> {
    let Reductions { symmetry, stale_messages } = checked.check.reductions;
    let waits = !checked.check.instance.environment.consumes_no_ops() && checked.check.scenario.is_none();
    let reductions = [(waits, "no-op deliveries are skipped"), (symmetry, SYMMETRY), (stale_messages, STALE_MESSAGES)];
    reductions.into_iter().filter(|(in_force, _)| *in_force).map(|(_, words)| words).collect()
}

impl<'a> Assurance<'a> {
    pub(super) fn of(checked: &'a CheckResult, outcome: &'a CheckOutcome) -> Self {
        let environment = &checked.check.instance.environment;
        let decisions = &outcome.decisions;
        let second = decisions.second();
        // Only the full search counts steps by kind.
        let kinds = StepKind::BASIC.into_iter().zip(decisions.statistics().actions);
        let kinds = kinds.filter(|_| decisions.first().method == Method::Full);
        let witnesses = outcome.properties.iter().enumerate().filter(|(_, card)| card.kind.is_witness());
        Self {
            states: if outcome.observation().is_some() { "observed" } else { "exact" },
            observation: outcome.observation(),
            not_explored: outcome.not_explored().collect(),
            collision_probability: 0.0,
            time: trace::time(environment),
            future_states: second.map(|second| second.statistics.distinct),
            reductions: reductions(checked),
            assumptions: environment.reported_assumptions(),
            cut_by: match decisions.first().ended {
                Ended::Complete => None,
                Ended::Stopped => Some(StopReason::Stopped.word()),
                Ended::Cut(cut) => Some(cut.word()),
            },
            never_taken: kinds.filter(|(_, taken)| *taken == 0).map(|(kind, _)| kind.word()).collect(),
            unused_faults: checked.unused_faults().into_iter().map(StepKind::word).collect(),
            witnesses_not_reached: witnesses
                .filter(|(ix, _)| outcome.verdict(*ix) != Verdict::Reachable)
                .map(|(_, card)| card.name.as_str())
                .collect(),
        }
    }
}
