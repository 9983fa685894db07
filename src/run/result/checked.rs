//! The result of a check.

use std::collections::BTreeSet;

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use quorate_core::engine::{Attempt, Decisions, Ended, Method, Statistics, StopReason, Verdict};
use quorate_core::exit::Exit;
use quorate_core::settle::Verdicts;
use quorate_core::system::caveats::{Caveat, Kind, Subject};
use quorate_core::system::{Breakdown, Census, Fairness, Lines, Observation, PropertyCard, StepKind};
use quorate_core::trace::Trace;

use super::failure::{Failure, failures_of};
use super::objection::Objection;
use super::remedy::{BoundEdit, Change, Remedy};
use super::replay_time::{ReplayTime, Replays};
use super::taken::TakenSteps;
use super::unsupported::Unsupported;
use crate::spec::{CheckRequest, Expected};

/// A search that is interrupted after fewer steps has only just begun.
const STALLED_STEPS: u64 = 10_000;

/// A check and its result.
#[derive(Clone, Debug)]
pub struct CheckResult {
    /// The check.
    pub(crate) check: CheckRequest,
    /// The result.
    pub(crate) conclusion: CheckConclusion,
}

/// The result of a check.
#[derive(Clone, Debug)]
pub(crate) enum CheckConclusion {
    /// Its search ended.
    Searched(Box<CheckOutcome>),
    /// Its instance cannot be built, or its search cannot be resumed. Contains the reason.
    Rejected(String),
    /// The model has hit a limit of the tool.
    Unsupported(Box<Unsupported>),
    /// The check ended with a panic outside of handlers and properties, whose panics are verdicts. Contains the message.
    Panicked(String),
    /// The run was interrupted before the check started.
    Skipped,
    /// The time limit of the whole run expired before the check started.
    OutOfTime,
}

impl CheckConclusion {
    /// The end of a check whose own code did not return.
    pub(crate) fn of_breakdown(breakdown: Breakdown) -> Self {
        match breakdown {
            Breakdown::Panic(message) => Self::Panicked(message),
            Breakdown::Refusal(refusal) => Self::Unsupported(Box::new(Unsupported { refusal, trace: None })),
        }
    }

    /// Why a check that has started has no verdicts: a keyword, and a sentence.
    pub(crate) fn error(&self) -> Option<(&'static str, String)> {
        match self {
            Self::Rejected(reason) => Some(("refused", reason.clone())),
            Self::Unsupported(unsupported) => Some(("cannot-be-checked", unsupported.to_string())),
            Self::Panicked(message) => Some(("refused", format!("the check ended with a panic: {message}"))),
            Self::Searched(_) | Self::Skipped | Self::OutOfTime => None,
        }
    }
}

/// A finished search and its evaluation. Lists are indexed by property.
#[derive(Clone, Debug)]
pub struct CheckOutcome {
    /// The properties, including the built-in ones.
    pub properties: Vec<PropertyCard>,
    /// The expected verdicts.
    pub(crate) expected: Vec<Expected>,
    /// The result of the search.
    pub decisions: Verdicts,
    /// The trace of each finding that [`RunOptions::paths`](crate::run::RunOptions::paths) selects.
    pub traces: Vec<Option<Trace>>,
    /// The differences from the expectations.
    pub failures: Vec<Failure>,
    /// The [fingerprint](crate::system::Survey::fingerprint) of the protocol's behaviour, if the search was
    /// complete and found no violation.
    pub(crate) fingerprint: Option<u64>,
    /// What the check has not tested, or has assumed.
    pub(crate) caveats: Vec<Caveat>,
    /// The values that the search has produced, if they were counted.
    pub(crate) census: Option<Census>,
    /// The settings that may decide what is undecided.
    pub(crate) remedies: Vec<Remedy>,
    /// The edit with which the check passes, if it fails only at a bound. It is added when the whole run has ended.
    pub(crate) bound_edit: Option<BoundEdit>,
    /// The model's own faults and bounds in words, if it has no use for those of the environment.
    pub(crate) setting: Option<String>,
    /// The steps of real runs, if faults are allowed and another search than the full one has proved something.
    pub(crate) sampled_steps: Option<TakenSteps>,
    /// The code that its parameters and deviations switch off, if another check of the run warns of that.
    pub(crate) switched_off: Vec<Lines>,
    /// About the work of its searches, in steps of the full search. It is 0 unless it ran here as a check.
    pub(crate) work: u64,
    /// The caveats that fail the check. The account adds them when the whole run has ended.
    pub(crate) objections: Vec<Objection>,
    /// Its copies share this.
    pub(in crate::run) replays: Arc<Mutex<Replays>>,
}

/// Whether some property holds and none is violated. Only then does it matter what a search has not tested.
pub(crate) fn is_proved(cards: &[PropertyCard], decisions: &Decisions) -> bool {
    let verdicts = Vec::from_iter(cards.iter().enumerate().map(|(ix, card)| decisions.verdict(ix, card.kind)));
    verdicts.contains(&Verdict::Holds) && !verdicts.contains(&Verdict::Violated)
}

impl CheckResult {
    /// The result of a check whose search has ended.
    pub(in crate::run) fn searched(check: CheckRequest, outcome: CheckOutcome) -> Self {
        Self { check, conclusion: CheckConclusion::Searched(Box::new(outcome)) }
    }

    /// The outcome, if the search ran.
    pub fn outcome(&self) -> Option<&CheckOutcome> {
        match &self.conclusion {
            CheckConclusion::Searched(outcome) => Some(outcome),
            _ => None,
        }
    }

    /// The time in which reports may replay its runs.
    pub(crate) fn replay_time(&self) -> ReplayTime<'_> {
        let outcome = self.outcome();
        let used = Duration::from_micros(outcome.map_or(0, |outcome| outcome.decisions.statistics().elapsed_us));
        ReplayTime {
            left: self.check.limits.time.map(|limit| limit.saturating_sub(used)),
            replays: outcome.map(|outcome| &*outcome.replays),
        }
    }

    /// The verdict of the property with this name, if the check has searched for it.
    pub(crate) fn verdict_of(&self, property: &str) -> Option<Verdict> {
        let outcome = self.outcome()?;
        Some(outcome.verdict(outcome.properties.iter().position(|card| card.name == property)?))
    }

    /// The recorded traces.
    pub fn traces(&self) -> impl Iterator<Item = &Trace> {
        let found = self.outcome().into_iter().flat_map(|outcome| outcome.traces.iter().flatten());
        found.chain(self.unsupported().and_then(|unsupported| unsupported.trace.as_ref()))
    }

    /// The limit of the tool that the model has hit, if it has.
    pub(crate) fn unsupported(&self) -> Option<&Unsupported> {
        if let CheckConclusion::Unsupported(unsupported) = &self.conclusion { Some(unsupported) } else { None }
    }

    /// What the check has not tested, or has assumed.
    pub(crate) fn caveats(&self) -> &[Caveat] {
        self.outcome().map_or(&[], |outcome| &outcome.caveats)
    }

    /// The values that its search has produced, if they were counted.
    pub(crate) fn census(&self) -> Option<&Census> {
        self.outcome()?.census.as_ref()
    }

    pub(crate) fn objections(&self) -> &[Objection] {
        self.outcome().map_or(&[], |outcome| &outcome.objections)
    }

    /// Whether the check has a caveat that the user denies.
    pub(crate) fn is_denied(&self) -> bool {
        self.objections().iter().any(Objection::is_denied)
    }

    /// The exit code for this check.
    pub fn exit(&self) -> Exit {
        Objection::exit_with(self.exit_of_verdicts(), self.objections())
    }

    /// The exit code without its objections. An ad hoc check has no required witnesses, so a missing one only makes it
    /// undecided.
    pub(crate) fn exit_of_verdicts(&self) -> Exit {
        let ad_hoc = self.check.place.is_none();
        match &self.conclusion {
            CheckConclusion::Panicked(_) => Exit::Internal,
            CheckConclusion::Rejected(_) | CheckConclusion::Unsupported(_) => Exit::Usage,
            CheckConclusion::Skipped => Exit::Interrupted,
            CheckConclusion::OutOfTime => Exit::Undecided,
            CheckConclusion::Searched(outcome) => outcome.failures.iter().fold(Exit::Expected, |exit, failure| {
                let missing = matches!(failure, Failure::WitnessMissing { .. });
                exit.and(if ad_hoc && missing { Exit::Undecided } else { failure.exit() })
            }),
        }
    }

    /// The fairness assumed for a property, if its verdict depends on fairness.
    pub(crate) fn fairness(&self, property_ix: usize) -> Option<Fairness> {
        let card = &self.outcome()?.properties[property_ix];
        card.kind.assumes_fairness().then(|| self.check.fairness.over(card.fairness))
    }

    /// The basic kinds of the [unused steps](Self::unused_steps).
    pub(crate) fn unused_faults(&self) -> Vec<StepKind> {
        let kinds: BTreeSet<StepKind> = self.unused_steps().into_iter().map(StepKind::basic).collect();
        kinds.into_iter().collect()
    }

    /// The faults that the check allows but that never occurred in a complete search. The verdicts do not cover them.
    pub(crate) fn unused_steps(&self) -> Vec<StepKind> {
        let taken = self.outcome().and_then(CheckOutcome::taken_steps).filter(TakenSteps::is_complete);
        taken.map(|taken| taken.missing_faults(&self.check.instance.environment)).unwrap_or_default()
    }

    /// Like the [unused steps](Self::unused_steps), for the faults that share their basic kind with other steps.
    pub(crate) fn unused_subkinds(&self) -> Vec<StepKind> {
        let taken = self.outcome().and_then(CheckOutcome::taken_steps).filter(TakenSteps::is_complete);
        taken.map(|taken| taken.missing_subkinds(&self.check)).unwrap_or_default()
    }

    /// The faults that the check allows, and of which its proof does not show whether they occur.
    pub(crate) fn unseen_steps(&self) -> Vec<StepKind> {
        let taken = self.outcome().and_then(CheckOutcome::taken_steps).filter(|taken| !taken.is_complete());
        let Some(taken) = taken else { return Vec::new() };
        [taken.missing_faults(&self.check.instance.environment), taken.missing_subkinds(&self.check)].concat()
    }

    /// Whether these lines are known not to have run in this check.
    pub(crate) fn has_skipped(&self, lines: &Lines) -> bool {
        let switched_off = self.outcome().into_iter().flat_map(|outcome| &outcome.switched_off);
        let unreached = self.caveats().iter().filter_map(|caveat| caveat.subject.unreached_lines());
        unreached.chain(switched_off).any(|skipped| skipped.contains(lines))
    }
}

impl CheckOutcome {
    /// The bare verdicts, without traces, failures or caveats.
    pub(in crate::run) fn new(properties: Vec<PropertyCard>, expected: Vec<Expected>, decisions: Verdicts) -> Self {
        Self {
            traces: vec![None; properties.len()],
            properties,
            expected,
            decisions,
            failures: Vec::new(),
            fingerprint: None,
            caveats: Vec::new(),
            census: None,
            remedies: Vec::new(),
            bound_edit: None,
            setting: None,
            sampled_steps: None,
            switched_off: Vec::new(),
            work: 0,
            objections: Vec::new(),
            replays: Arc::default(),
        }
    }

    /// The outcome of a search that has decided nothing: each property is undecided for the reason `cut`, and is judged so.
    pub(in crate::run) fn unfinished(
        check: &CheckRequest,
        properties: Vec<PropertyCard>,
        statistics: Statistics,
        cut: StopReason,
    ) -> Self {
        let expected: Vec<Expected> = properties.iter().map(|property| check.expected(property)).collect();
        let decisions = Verdicts::undecided(properties.len(), statistics, cut);
        let failures = failures_of(&properties, &expected, None, &decisions);
        Self { failures, ..Self::new(properties, expected, decisions) }
    }

    /// Whether a limit on states, depth, time or memory has ended the search, or a signal a large one.
    pub(crate) fn has_stalled(&self) -> bool {
        use StopReason::{Depth, Interrupted, Memory, States, Time};

        match self.decisions.first().ended {
            // It is not meant to see all states.
            _ if self.decisions.first().method == Method::Scenario => false,
            Ended::Cut(Interrupted) => self.decisions.statistics().generated >= STALLED_STEPS,
            ended => matches!(ended, Ended::Cut(States | Depth | Time | Memory)),
        }
    }

    /// Whether this limit has left some property undecided.
    pub(crate) fn is_cut_by(&self, limit: StopReason) -> bool {
        (0..self.properties.len()).any(|ix| self.verdict(ix) == Verdict::Undecided(limit))
    }

    /// Adds a behaviour that no search explores, unless it is listed already.
    pub(in crate::run) fn add_unexplored(&mut self, behaviour: &str) {
        if self.not_explored().all(|listed| listed != behaviour) {
            self.caveats.push(Caveat::unexplored(behaviour));
        }
    }

    /// The caveats that JSON and shares list as `warnings`: all but those of [`not_explored`](Self::not_explored) and
    /// [`observation`](Self::observation), which have members of their own there.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = &Caveat> {
        self.caveats.iter().filter(|caveat| !matches!(caveat.subject, Subject::Behaviour | Subject::Observation(_)))
    }

    /// The behaviour of the checked code that [no search explores](crate::model::Protocol::not_explored), as phrases.
    pub(crate) fn not_explored(&self) -> impl Iterator<Item = &str> {
        self.caveats.iter().filter(|caveat| caveat.subject == Subject::Behaviour).map(|caveat| caveat.text.as_str())
    }

    /// If the protocol has real nodes: what is known about their observation.
    pub(crate) fn observation(&self) -> Option<Observation> {
        self.caveats.iter().find_map(|caveat| match caveat.subject {
            Subject::Observation(observation) => Some(observation),
            _ => None,
        })
    }

    /// The caveats of a stored outcome, from the three members in which it has them.
    pub(crate) fn joined_caveats(
        mut warnings: Vec<Caveat>,
        not_explored: impl IntoIterator<Item = impl Into<String>>,
        observation: Option<Observation>,
    ) -> Vec<Caveat> {
        warnings.extend(observation.map(Caveat::from));
        warnings.extend(not_explored.into_iter().map(Caveat::unexplored));
        warnings
    }

    /// The properties that have a counterexample.
    pub(crate) fn violated(&self) -> impl Iterator<Item = usize> {
        let findings = self.decisions.findings();
        (0..self.properties.len()).filter(|ix| !self.properties[*ix].kind.is_witness() && findings[*ix].is_some())
    }

    fn taken_steps(&self) -> Option<TakenSteps> {
        if self.decisions.has_seen_all() {
            Some(TakenSteps::of(self.decisions.first()))
        } else {
            self.sampled_steps.clone()
        }
    }

    /// Whether the protocol behaved identically in two complete searches without violations. If so, a deviation enabled
    /// in only one of them never acted.
    pub(crate) fn is_same_run(&self, other: &Self) -> bool {
        let counts = |outcome: &Self| {
            let statistics = outcome.decisions.statistics();
            (statistics.widths.clone(), statistics.actions, statistics.ruled_out)
        };
        self.fingerprint.is_some() && self.fingerprint == other.fingerprint && counts(self) == counts(other)
    }

    /// The verdict of a property.
    pub fn verdict(&self, property_ix: usize) -> Verdict {
        self.decisions.verdict(property_ix, self.properties[property_ix].kind)
    }

    /// Whether a bound of the model has cut some runs.
    pub(crate) fn has_reached_bound(&self) -> bool {
        !self.decisions.cuts().is_empty() || self.caveats.iter().any(|caveat| caveat.kind == Kind::BoundReached)
    }

    /// Whether a property without a finding is proved only up to a bound.
    pub(crate) fn is_bounded(&self, property_ix: usize) -> bool {
        self.has_reached_bound() && !self.decisions.cuts().is_exempt(property_ix)
    }

    /// The setting that makes this change, if that may help and the check accepts it.
    pub(crate) fn remedy(&self, change: Change) -> Option<&str> {
        self.remedies.iter().find(|remedy| remedy.change == change).map(|remedy| remedy.setting.as_str())
    }

    /// The same setting, if a short search with it has decided the check.
    pub(crate) fn tried_remedy(&self, change: Change) -> Option<&str> {
        let tried = self.remedies.iter().find(|remedy| remedy.change == change && remedy.has_helped);
        tried.map(|remedy| remedy.setting.as_str())
    }

    /// Whether the check has a scenario, and has found no run that fits it.
    pub(crate) fn has_unmatched_line(&self) -> bool {
        self.decisions.attempts().iter().any(|attempt| matches!(attempt, Attempt::Unmatched { .. }))
    }

    /// Whether every property has a verdict.
    pub(crate) fn is_decided(&self) -> bool {
        (0..self.properties.len()).all(|ix| !matches!(self.verdict(ix), Verdict::Undecided(_)))
    }

    /// The states of the reductions, if these have stopped the full search by deciding all that it had left.
    pub(crate) fn states_of_proofs(&self) -> Option<u64> {
        let reductions = self.decisions.searches().iter().filter(|search| search.method.is_reduction());
        let count: u64 = reductions.map(|search| search.statistics.distinct).sum();
        let is_proved = self.decisions.is_overtaken() && self.is_decided() && self.violated().next().is_none();
        (is_proved && count > 0).then_some(count)
    }

    /// The one number of states that a short report gives.
    pub(crate) fn state_count(&self) -> u64 {
        self.states_of_proofs().unwrap_or(self.decisions.statistics().distinct)
    }

    /// Length of the shortest path to the property's finding.
    pub fn steps(&self, property_ix: usize) -> Option<u32> {
        self.decisions.findings()[property_ix].as_ref().map(|finding| finding.depth)
    }
}
