//! The result of a check.

use std::collections::BTreeSet;

use super::judge::Failure;
use crate::cluster::HANDLERS_BEHAVE;
use crate::engine::{Exploration, Verdict};
use crate::exit::Exit;
use crate::model::{Clocks, FAULTS};
use crate::spec::{Check, Expected};
use crate::system::{ActionKind, Fairness, Observation, PropertyCard};
use crate::trace::Trace;

/// A check and its result.
#[derive(Clone, Debug)]
pub struct Checked {
    /// The check.
    pub check: Check,
    /// The result.
    pub conclusion: Conclusion,
}

/// The result of a check.
#[derive(Clone, Debug)]
pub enum Conclusion {
    /// Its search ended.
    Searched(Box<Outcome>),
    /// Its instance cannot be built, its search cannot be resumed, or it [has panicked](Self::is_panic). Contains the
    /// reason.
    Refused(String),
    /// The run was interrupted before the check started.
    Skipped,
    /// The time limit of the whole run expired before the check started.
    OutOfTime,
}

/// Starts the reason of a check that has panicked.
const PANIC: &str = "the check ended with a panic: ";

impl Conclusion {
    /// The result of a check that ended with a panic, which has this message.
    pub fn of_panic(message: &str) -> Self {
        Self::Refused(format!("{PANIC}{message}"))
    }

    /// Whether the check ended with a panic outside of handlers and properties, whose panics are verdicts.
    pub fn is_panic(&self) -> bool {
        matches!(self, Self::Refused(reason) if reason.starts_with(PANIC))
    }
}

/// A finished search and its evaluation. Lists are indexed by property.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// The properties, including the built-in ones.
    pub properties: Vec<PropertyCard>,
    /// The expected verdicts.
    pub expected: Vec<Expected>,
    /// The result of the search.
    pub exploration: Exploration,
    /// The trace of each finding that [`RunOptions::paths`](super::RunOptions::paths) selects.
    pub traces: Vec<Option<Trace>>,
    /// The differences from the expectations.
    pub failures: Vec<Failure>,
    /// The [fingerprint](crate::system::TransitionSystem::fingerprint) of the protocol's behaviour, if the search was
    /// complete and found no violation.
    pub fingerprint: Option<u64>,
}

impl Checked {
    /// The outcome, if the search ran.
    pub fn outcome(&self) -> Option<&Outcome> {
        match &self.conclusion {
            Conclusion::Searched(outcome) => Some(outcome),
            Conclusion::Refused(_) | Conclusion::Skipped | Conclusion::OutOfTime => None,
        }
    }

    /// The recorded traces.
    pub fn traces(&self) -> impl Iterator<Item = &Trace> {
        self.outcome().into_iter().flat_map(|outcome| outcome.traces.iter().flatten())
    }

    /// The exit code for this check. An ad hoc check has no required witnesses, so a missing one only makes it
    /// undecided.
    pub fn exit(&self) -> Exit {
        let ad_hoc = self.check.place.is_none();
        match &self.conclusion {
            Conclusion::Refused(_) if self.conclusion.is_panic() => Exit::Internal,
            Conclusion::Refused(_) => Exit::Usage,
            Conclusion::Skipped => Exit::Interrupted,
            Conclusion::OutOfTime => Exit::Undecided,
            Conclusion::Searched(outcome) => outcome.failures.iter().fold(Exit::Expected, |exit, failure| {
                let missing = matches!(failure, Failure::WitnessMissing { .. });
                exit.and(if ad_hoc && missing { Exit::Undecided } else { failure.exit() })
            }),
        }
    }

    /// The fairness assumed for a property, if its verdict depends on fairness.
    pub fn fairness(&self, property_ix: usize) -> Option<Fairness> {
        let card = &self.outcome()?.properties[property_ix];
        card.kind.assumes_fairness().then(|| self.check.fairness.over(card.fairness))
    }

    /// The faults that the check allows but that never occurred in a complete search. The verdicts do not cover them.
    pub fn unused_faults(&self) -> Vec<ActionKind> {
        let environment = &self.check.instance.environment;
        let Some(outcome) = self.outcome().filter(|outcome| outcome.exploration.has_seen_all()) else {
            return Vec::new();
        };
        let happened = |kind: ActionKind| outcome.exploration.statistics.actions[kind as usize] > 0;
        let clocks = environment.timing().map_or(Clocks::Perfect, |timing| timing.clocks);
        let allowed =
            FAULTS.iter().filter(|fault| fault.total(environment).allows_any()).filter_map(|fault| fault.action);
        let allowed: BTreeSet<ActionKind> =
            allowed.chain((clocks != Clocks::Perfect).then_some(ActionKind::Drift)).collect();
        allowed.into_iter().filter(|kind| !happened(*kind)).collect()
    }
}

impl Outcome {
    /// Whether the protocol behaved identically in two complete searches without violations. If so, a deviation enabled
    /// in only one of them never acted.
    pub fn is_same_run(&self, other: &Self) -> bool {
        let counts = |outcome: &Self| {
            let statistics = &outcome.exploration.statistics;
            (statistics.widths.clone(), statistics.actions, statistics.ruled_out)
        };
        self.fingerprint.is_some() && self.fingerprint == other.fingerprint && counts(self) == counts(other)
    }

    /// What precedes each phrase of [`not_explored`](Self::not_explored) in reports.
    pub(crate) const NOT_EXPLORED: &str = "not explored: ";

    /// The behaviour that the protocol [does not explore](crate::model::Protocol::not_explored).
    pub fn not_explored(&self) -> Vec<&str> {
        let cards = self.properties.iter().filter(|card| card.name == HANDLERS_BEHAVE);
        let clauses = cards.flat_map(|card| card.about.split("; "));
        clauses.filter_map(|clause| clause.strip_prefix(Self::NOT_EXPLORED)).collect()
    }

    /// If the protocol has real nodes: what is known about their observation.
    pub fn observation(&self) -> Option<Observation> {
        let card = self.properties.iter().find(|card| card.name == HANDLERS_BEHAVE)?;
        Observation::ALL.iter().copied().find(|observation| card.about.ends_with(observation.clause()))
    }

    /// The verdict of a property.
    pub fn verdict(&self, property_ix: usize) -> Verdict {
        self.exploration.verdict(property_ix, self.properties[property_ix].kind)
    }

    /// Length of the shortest path to the property's finding.
    pub fn steps(&self, property_ix: usize) -> Option<u32> {
        self.exploration.findings[property_ix].as_ref().map(|finding| finding.depth)
    }
}
