//! Checks and their results as data for another process.
//!
//! A record has everything that reports read, so a merged report is written by the same code as any other.

use std::sync::Arc;

use indexmap::IndexMap;
use quorate_core::cluster::{Entry, Instance};
use quorate_core::engine::{
    Attempt, Cuts, Decisions, Ended, Finding, Limits, Method, SearchRun, Statistics, StopReason, Subtotals,
};
use quorate_core::logs::Scenario;
use quorate_core::model::{NoOpDelivery, Reductions};
use quorate_core::system::{
    Caveat, Census, Fairness, FairnessOverride, Observation, PropertyCard, PropertyKind, PropertySet,
};
use quorate_core::trace::{Trace, analysed, instance_of_trace, retake};
use serde::{Deserialize, Serialize};

use super::checked::{CheckConclusion, CheckOutcome, CheckResult};
use super::failure::Failure;
use super::remedy::Remedy;
use super::remote::StopReasonDef;
use super::taken::TakenSteps;
use super::unsupported::Unsupported;
use crate::caveats::Levels;
use crate::spec::{Cell, CheckRequest, Expected, GivenOptions, Inherited, Lock, Programs, Resolved, Size};

/// A check, for `#[serde(with)]`.
#[derive(Serialize, Deserialize)]
#[serde(remote = "CheckRequest")]
pub(crate) struct CheckDef {
    name: String,
    place: Option<(String, usize)>,
    cell: Option<Cell>,
    size: Size,
    tags: Vec<String>,
    aliases: Vec<String>,
    method: Option<Method>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    scenario: Option<Scenario>,
    /// What its verdicts rest on is in the outcome.
    #[serde(skip)]
    programs: Option<Box<Programs>>,
    instance: Resolved,
    limits: Limits,
    /// A record has the resulting fairness of each property instead.
    #[serde(skip)]
    fairness: FairnessOverride,
    reductions: Reductions,
    undecided_allowed: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    skipped: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    selected: Vec<String>,
    /// Its warnings are in the outcome.
    #[serde(skip)]
    has_borrowed_instance: bool,
    expect: IndexMap<String, Expected>,
    shapes: IndexMap<String, Vec<String>>,
    #[serde(default, skip_serializing_if = "IndexMap::is_empty")]
    not_tested: IndexMap<String, String>,
    #[serde(default, skip_serializing_if = "Levels::is_empty")]
    levels: Levels,
    #[serde(default)]
    given: GivenOptions,
    /// Its warnings are in the outcome.
    #[serde(skip)]
    named_in_expect: Vec<String>,
    #[serde(default, skip_serializing_if = "Inherited::is_nothing")]
    inherited: Inherited,
    lock: Option<Lock>,
    source: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Ended")]
enum EndedDef {
    Complete,
    Stopped,
    Cut(#[serde(with = "StopReasonDef")] StopReason),
}

#[derive(Serialize, Deserialize)]
struct Cut(#[serde(with = "StopReasonDef")] StopReason);

/// A [`CheckResult`].
#[derive(Serialize, Deserialize)]
pub(crate) struct Record {
    #[serde(with = "CheckDef")]
    pub(crate) check: CheckRequest,
    conclusion: ConclusionRecord,
}

#[derive(Serialize, Deserialize)]
enum ConclusionRecord {
    Searched(Box<OutcomeRecord>),
    Rejected(String),
    Unsupported(Box<Unsupported>),
    Panicked(String),
    Skipped,
    OutOfTime,
}

#[derive(Serialize, Deserialize)]
struct OutcomeRecord {
    properties: Vec<PropertyRecord>,
    searches: Vec<SearchRecord>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    attempts: Vec<Attempt>,
    #[serde(default, skip_serializing_if = "Cuts::is_empty")]
    cuts: Cuts,
    failures: Vec<Failure>,
    warnings: Vec<Caveat>,
    census: Option<Census>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    remedies: Vec<Remedy>,
    not_explored: Vec<String>,
    observation: Option<Observation>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    setting: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    sampled_steps: Option<TakenSteps>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    fingerprint: Option<u64>,
}

#[derive(Serialize, Deserialize)]
struct PropertyRecord {
    name: String,
    kind: PropertyKind,
    about: String,
    fairness: Fairness,
    expected: Expected,
    /// The depth of its finding.
    depth: Option<u32>,
    trace: Option<Trace>,
}

/// A [`SearchRun`] without its system, whose states mean nothing in another process.
#[derive(Serialize, Deserialize)]
struct SearchRecord {
    method: Method,
    #[serde(with = "EndedDef")]
    ended: Ended,
    answers: PropertySet,
    graph_cut: Option<Cut>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    proved_before_cut: Option<PropertySet>,
    unsound: Option<String>,
    statistics: Statistics,
    #[serde(default, skip_serializing_if = "Subtotals::is_empty")]
    subtotals: Subtotals,
}

impl Record {
    pub(crate) fn of(CheckResult { check, conclusion }: &CheckResult) -> Self {
        let conclusion = match conclusion {
            CheckConclusion::Searched(outcome) => {
                ConclusionRecord::Searched(Box::new(OutcomeRecord::of(check, outcome)))
            }
            CheckConclusion::Rejected(reason) => ConclusionRecord::Rejected(reason.clone()),
            CheckConclusion::Unsupported(unsupported) => ConclusionRecord::Unsupported(unsupported.clone()),
            CheckConclusion::Panicked(message) => ConclusionRecord::Panicked(message.clone()),
            CheckConclusion::Skipped => ConclusionRecord::Skipped,
            CheckConclusion::OutOfTime => ConclusionRecord::OutOfTime,
        };
        Self { check: check.clone(), conclusion }
    }

    /// # Errors
    /// If `entry` cannot build the instance.
    pub(crate) fn restore(self, entry: &dyn Entry) -> Result<CheckResult, String> {
        let conclusion = match self.conclusion {
            ConclusionRecord::Searched(outcome) => {
                CheckConclusion::Searched(Box::new(outcome.restore(entry, &self.check.instance)?))
            }
            ConclusionRecord::Rejected(reason) => CheckConclusion::Rejected(reason),
            ConclusionRecord::Unsupported(mut unsupported) => {
                unsupported.trace = unsupported.trace.map(|trace| replayed(&trace, entry).unwrap_or(trace));
                CheckConclusion::Unsupported(unsupported)
            }
            ConclusionRecord::Panicked(message) => CheckConclusion::Panicked(message),
            ConclusionRecord::Skipped => CheckConclusion::Skipped,
            ConclusionRecord::OutOfTime => CheckConclusion::OutOfTime,
        };
        Ok(CheckResult { check: self.check, conclusion })
    }

    /// Like [`restore`](Self::restore), where the check itself is at hand. A record lacks the request of its instance, which
    /// further searches must edit.
    pub(crate) fn restore_as(self, check: &CheckRequest, entry: &dyn Entry) -> Result<CheckResult, String> {
        let tick_ms = self.check.instance.environment.timing().map(|timing| timing.tick_ms);
        let with_tick = tick_ms.and_then(|tick_ms| check.instance.with_needed_tick(tick_ms));
        let own = CheckRequest {
            instance: with_tick.unwrap_or_else(|| check.instance.clone()),
            method: self.check.method,
            limits: self.check.limits,
            ..check.clone()
        };
        Self { check: own, ..self }.restore(entry)
    }
}

impl OutcomeRecord {
    fn of(check: &CheckRequest, outcome: &CheckOutcome) -> Self {
        let property = |(ix, card): (usize, &PropertyCard)| PropertyRecord {
            name: card.name.clone(),
            kind: card.kind,
            about: card.about.clone(),
            fairness: check.fairness.over(card.fairness),
            expected: outcome.expected[ix],
            depth: outcome.steps(ix),
            trace: outcome.traces[ix].clone(),
        };
        Self {
            properties: outcome.properties.iter().enumerate().map(property).collect(),
            searches: outcome.decisions.searches().iter().map(SearchRecord::of).collect(),
            cuts: outcome.decisions.cuts().clone(),
            attempts: outcome.decisions.attempts().to_vec(),
            failures: outcome.failures.clone(),
            warnings: outcome.warnings().cloned().collect(),
            census: outcome.census.clone(),
            remedies: outcome.remedies.clone(),
            not_explored: outcome.not_explored().map(str::to_owned).collect(),
            observation: outcome.observation(),
            setting: outcome.setting.clone(),
            sampled_steps: outcome.sampled_steps.clone(),
            fingerprint: outcome.fingerprint,
        }
    }

    fn restore(self, entry: &dyn Entry, instance: &Instance) -> Result<CheckOutcome, String> {
        let Self {
            properties: records,
            searches,
            attempts,
            cuts,
            failures,
            warnings,
            census,
            remedies,
            not_explored,
            observation,
            setting,
            sampled_steps,
            fingerprint,
        } = self;
        let mut properties = Vec::new();
        let mut expected = Vec::new();
        let mut findings = Vec::new();
        let mut traces = Vec::new();
        for one in records {
            properties.push(PropertyCard { name: one.name, kind: one.kind, about: one.about, fairness: one.fairness });
            expected.push(one.expected);
            findings.push(one.depth.map(|depth| Finding { depth, path: None }));
            traces.push(one.trace.map(|trace| replayed(&trace, entry).unwrap_or(trace)));
        }
        let mut searches =
            searches.into_iter().enumerate().map(|(ix, search)| search.restore(ix == 0, entry, instance));
        let mut decisions = Decisions::new(searches.next().ok_or("the share has a check without a search")??, findings);
        *decisions.cuts_mut() = cuts;
        decisions.add_attempts(attempts);
        for search in searches {
            decisions.add(search?);
        }
        #[expect(clippy::disallowed_methods, reason = "the runner of the share has settled them")]
        let decisions = quorate_core::settle::Verdicts::restored(decisions);
        Ok(CheckOutcome {
            properties,
            expected,
            decisions,
            traces,
            failures,
            fingerprint,
            caveats: CheckOutcome::joined_caveats(warnings, not_explored, observation),
            census,
            bound_edit: None,
            remedies,
            setting,
            sampled_steps,
            switched_off: Vec::new(),
            work: 0,
            objections: Vec::new(),
            replays: std::sync::Arc::default(),
        })
    }
}

/// JSON loses the names of types, and replaying a trace restores them.
fn replayed(trace: &Trace, entry: &dyn Entry) -> Option<Trace> {
    let trace = &Trace { instance: instance_of_trace(trace, entry), ..trace.clone() };
    let system = entry.build(&trace.instance).ok()?;
    let property_ix = system.properties().iter().position(|card| card.name == trace.property)?;
    let path = retake(&*system, trace, property_ix).1?;
    let mut replayed = Trace::of(&*system, &path, &trace.instance, property_ix);
    if trace.contrast.is_some() {
        replayed = analysed(replayed, &*system, &path, Some(entry), 0);
    }
    Some(Trace { no_return: trace.no_return, ..replayed })
}

impl SearchRecord {
    fn of(search: &SearchRun) -> Self {
        let SearchRun { method, ended, answers, graph_cut, unsound, statistics, subtotals, .. } = search.clone();
        let proved_before_cut = Some(search.proved_before_cut).filter(|proved| !proved.is_empty());
        Self {
            method,
            ended,
            answers,
            graph_cut: graph_cut.map(Cut),
            proved_before_cut,
            unsound,
            statistics,
            subtotals,
        }
    }

    fn restore(self, is_first: bool, entry: &dyn Entry, instance: &Instance) -> Result<SearchRun, String> {
        let mut instance = instance.clone();
        if matches!(
            self.method,
            Method::Full | Method::Commuting | Method::Decoupled | Method::Resend | Method::Scenario
        ) {
            instance.environment.no_op = NoOpDelivery::Consume;
        }
        let system = (!is_first || self.method != Method::Full).then(|| entry.build(&instance)).transpose()?;
        Ok(SearchRun {
            subtotals: self.subtotals,
            graph_cut: self.graph_cut.map(|Cut(reason)| reason),
            proved_before_cut: self.proved_before_cut.unwrap_or_default(),
            unsound: self.unsound,
            system: system.map(Arc::from),
            ..SearchRun::new(self.method, self.ended, self.answers, self.statistics)
        })
    }
}
