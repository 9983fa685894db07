//! The released results of checks and walks.
//!
//! Warnings and the census are [tags of the check](super::check). What is not explored, and what is known about the
//! observation of real nodes, are clauses in the claim of `handlers-behave`. A panic is a refusal with a prefix.

use super::check::{CENSUS, Check, WARNING};
use super::warning::Warning;
use crate::cluster::HANDLERS_BEHAVE;
use crate::engine::{Exploration, Verdict};
use crate::exit::Exit;
use crate::run::{CheckConclusion, CheckOutcome, CheckResult, Failure, NotWalked, WalkResult, Walked};
use crate::spec::Expected;
use crate::system::{ActionKind, Census, Fairness, Observation, PropertyCard};
use crate::trace::Trace;

/// Starts the reason of a check that has panicked.
pub(super) const PANIC: &str = "the check ended with a panic: ";
const NOT_EXPLORED: &str = "not explored: ";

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
    /// Its instance cannot be built, its search cannot be resumed, its model [cannot be checked](crate::model::Refusal),
    /// or it [has panicked](Self::is_panic). Contains the reason.
    Refused(String),
    /// The run was interrupted before the check started.
    Skipped,
    /// The time limit of the whole run expired before the check started.
    OutOfTime,
}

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
    /// The trace of each finding that [`RunOptions::paths`](crate::run::RunOptions::paths) selects.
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
        CheckResult::from(self).exit()
    }

    /// The fairness assumed for a property, if its verdict depends on fairness.
    pub fn fairness(&self, property_ix: usize) -> Option<Fairness> {
        CheckResult::from(self).fairness(property_ix)
    }

    /// The faults that the check allows but that never occurred in a complete search. The verdicts do not cover them.
    pub fn unused_faults(&self) -> Vec<ActionKind> {
        CheckResult::from(self).unused_faults()
    }

    /// What the check has not tested. [`search`](crate::run::search) finds the properties that had nothing to judge.
    /// [`Runner::of`](crate::run::Runner::of) also finds unused deviations and assumptions.
    pub fn warnings(&self) -> Vec<Warning> {
        self.check.decoded(WARNING)
    }

    /// Why a property that holds is not tested, if it is not.
    pub fn not_tested(&self, property_ix: usize) -> Option<String> {
        CheckResult::from(self).not_tested(property_ix)
    }

    /// The values that its search has produced. [`Runner::of`](crate::run::Runner::of) counts them if a limit is reached.
    pub fn census(&self) -> Option<Census> {
        self.check.decoded(CENSUS).pop()
    }
}

impl Outcome {
    /// Whether the protocol behaved identically in two complete searches without violations. If so, a deviation enabled
    /// in only one of them never acted.
    pub fn is_same_run(&self, other: &Self) -> bool {
        CheckOutcome::from(self).is_same_run(&other.into())
    }

    /// The behaviour that the protocol [does not explore](crate::model::Protocol::not_explored).
    pub fn not_explored(&self) -> Vec<&str> {
        self.claim().map(|claim| clauses(claim).1).unwrap_or_default()
    }

    /// If the protocol has real nodes: what is known about their observation.
    pub fn observation(&self) -> Option<Observation> {
        clauses(self.claim()?).2
    }

    /// The verdict of a property.
    pub fn verdict(&self, property_ix: usize) -> Verdict {
        self.exploration.verdict(property_ix, self.properties[property_ix].kind)
    }

    /// Length of the shortest path to the property's finding.
    pub fn steps(&self, property_ix: usize) -> Option<u32> {
        self.exploration.findings[property_ix].as_ref().map(|finding| finding.depth)
    }

    fn claim(&self) -> Option<&str> {
        self.properties.iter().find(|card| card.name == HANDLERS_BEHAVE).map(|card| card.about.as_str())
    }
}

/// The claim of `handlers-behave` alone, what is not explored, and the observation.
pub(super) fn clauses(claim: &str) -> (&str, Vec<&str>, Option<Observation>) {
    let observation = Observation::ALL.iter().copied().find(|observation| claim.ends_with(observation.clause()));
    let not_explored = claim.split("; ").filter_map(|clause| clause.strip_prefix(NOT_EXPLORED)).collect();
    (claim.split("; ").next().unwrap_or_default(), not_explored, observation)
}

impl From<&Outcome> for CheckOutcome {
    fn from(outcome: &Outcome) -> Self {
        let mut properties = outcome.properties.clone();
        for card in properties.iter_mut().filter(|card| card.name == HANDLERS_BEHAVE) {
            card.about = clauses(&card.about).0.to_owned();
        }
        Self {
            properties,
            expected: outcome.expected.clone(),
            #[expect(
                clippy::disallowed_methods,
                reason = "every released function that returns an exploration settles it"
            )]
            decisions: crate::settle::Verdicts::restored((&outcome.exploration).into()),
            traces: outcome.traces.clone(),
            failures: outcome.failures.clone(),
            fingerprint: outcome.fingerprint,
            caveats: CheckOutcome::joined_caveats(Vec::new(), outcome.not_explored(), outcome.observation()),
            census: None,
            setting: None,
            sampled_steps: None,
            switched_off: Vec::new(),
            remedies: Vec::new(),
            bound_edit: None,
            work: 0,
            denials: Vec::new(),
        }
    }
}

impl From<CheckOutcome> for Outcome {
    fn from(outcome: CheckOutcome) -> Self {
        let omitted = outcome.not_explored().map(|phrase| format!("{NOT_EXPLORED}{}", phrase.replace(';', ",")));
        let observation = outcome.observation().map(|observation| observation.clause().to_owned());
        let clauses = Vec::from_iter(omitted.chain(observation));

        let CheckOutcome { mut properties, expected, decisions, traces, failures, fingerprint, .. } = outcome;
        if let Some(card) = properties.iter_mut().find(|card| card.name == HANDLERS_BEHAVE) {
            for clause in clauses {
                card.about = format!("{}; {clause}", card.about);
            }
        }
        Self { properties, expected, exploration: (&*decisions).into(), traces, failures, fingerprint }
    }
}

impl From<&Checked> for CheckResult {
    fn from(checked: &Checked) -> Self {
        let conclusion = match &checked.conclusion {
            Conclusion::Searched(outcome) => {
                let warnings = checked.check.decoded(WARNING);
                let caveats = CheckOutcome::joined_caveats(warnings, outcome.not_explored(), outcome.observation());
                let census = checked.census();
                CheckConclusion::Searched(Box::new(CheckOutcome { caveats, census, ..(&**outcome).into() }))
            }
            Conclusion::Refused(reason) => match reason.strip_prefix(PANIC) {
                Some(message) => CheckConclusion::Panicked(message.to_owned()),
                None => CheckConclusion::Rejected(reason.clone()),
            },
            Conclusion::Skipped => CheckConclusion::Skipped,
            Conclusion::OutOfTime => CheckConclusion::OutOfTime,
        };
        Self { check: (&checked.check).into(), conclusion }
    }
}

impl From<CheckResult> for Checked {
    fn from(CheckResult { check, conclusion }: CheckResult) -> Self {
        let mut check = Check::from(check);
        let conclusion = match conclusion {
            CheckConclusion::Searched(outcome) => {
                outcome.warnings().for_each(|warning| check.encode(WARNING, warning));
                outcome.census.iter().for_each(|census| check.encode(CENSUS, census));
                Conclusion::Searched(Box::new((*outcome).into()))
            }
            CheckConclusion::Rejected(reason) => Conclusion::Refused(reason),
            CheckConclusion::Unsupported(unsupported) => Conclusion::Refused(unsupported.to_string()),
            CheckConclusion::Panicked(message) => Conclusion::of_panic(&message),
            CheckConclusion::Skipped => Conclusion::Skipped,
            CheckConclusion::OutOfTime => Conclusion::OutOfTime,
        };
        Self { check, conclusion }
    }
}

pub(super) fn results(checks: &[Checked]) -> Vec<CheckResult> {
    checks.iter().map(CheckResult::from).collect()
}

pub(super) fn released(results: impl IntoIterator<Item = CheckResult>) -> Vec<Checked> {
    results.into_iter().map(Checked::from).collect()
}

/// A check and the result of its walks.
#[derive(Clone, Debug)]
pub struct Simulated {
    /// The check.
    pub check: Check,
    /// The result, or the reason why the instance cannot be built.
    pub walked: Result<Walked, String>,
}

impl Simulated {
    /// The exit code for this check. Walks cannot prove absence: an expected finding that no walk hit is undecided, and
    /// an expected absence passes.
    ///
    /// Reaching a state or memory limit makes the run undecided, as in a search, because fewer walks ran than
    /// requested. A time limit is the usual way to size a simulation, so it counts only if no walk ran.
    pub fn exit(&self) -> Exit {
        WalkResult::from(self).exit()
    }
}

impl From<&Simulated> for WalkResult {
    fn from(simulated: &Simulated) -> Self {
        Self {
            check: (&simulated.check).into(),
            walked: simulated.walked.clone().map_err(NotWalked::Rejected),
            caveats: Vec::new(),
        }
    }
}

impl From<WalkResult> for Simulated {
    fn from(WalkResult { check, walked, .. }: WalkResult) -> Self {
        Self { check: check.into(), walked: walked.map_err(|reason| reason.to_string()) }
    }
}
