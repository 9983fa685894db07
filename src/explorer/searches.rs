//! Background searches, which the page starts, watches and stops. They run as `quorate check` runs them.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::library::default_instance;
use super::onward::{Future, Onward};
use super::response::HttpError;
use super::runs::Runs;
use crate::account::{Caveat, Tone, caveats, missed_witnesses, onward_caveats};
use crate::caveats::Kind;
use crate::cluster::{Entry, Instance};
use crate::engine::{Decisions, Ended, Limits, Path, Paths, Progress, Settings, Statistics, StopWhen, Verdict};
use crate::exit::Exit;
use crate::model::Reductions;
use crate::project::SelectedProperties;
use crate::run::{CheckConclusion, CheckOutcome, CheckResult, Job, Runner};
use crate::spec::{CheckRequest, Expected};
use crate::system::{Explain, FairnessOverride, PropertyCard, PropertySet};
use crate::trace::{Code, Trace};

const NOT_BEGUN: &str = "incomplete: stopped before it began";
const NEEDS_START: &str = "only a search from the start can decide it";
const RUNNING_MAX: usize = 2;
/// Searches whose results are kept.
const KEPT_MAX: usize = 32;
// The limits of one search, whatever the request says.
const STATES_MAX: u64 = 20_000_000;
const SECONDS_MAX: u64 = 3_600;
const MEMORY_BYTES_MAX: u64 = 2 << 30;

#[derive(Clone, Debug, Deserialize)]
pub(super) struct SearchRequest {
    /// The code of a run of the instance to search.
    pub(super) code: String,
    /// The index of a check of this instance, which gives fairness, reductions and expected violations.
    check: Option<usize>,
    /// Whether to stop at the first violation.
    #[serde(default)]
    first: bool,
    /// Whether to search for all properties, although the check expects some to be violated.
    #[serde(default)]
    every: bool,
    /// The step of the run after which the search begins.
    pub(super) from: Option<usize>,
    /// With `from` and `first`: the property whose violation ends the search. Without it, any does.
    until: Option<String>,
    states: Option<u64>,
    seconds: Option<u64>,
}

impl SearchRequest {
    /// The check to run. An index from an old address is ignored if it now belongs to another instance.
    pub(super) fn check(
        &self,
        entry: &dyn Entry,
        instance: &Instance,
        known: &[CheckRequest],
        memory_bytes: u64,
    ) -> CheckRequest {
        let known = self.check.and_then(|ix| known.get(ix)).filter(|check| check.instance == *instance);
        // What a protocol says about its defaults applies only to a check that is named after them.
        let is_default = default_instance(entry, Vec::new()).is_ok_and(|default| default == *instance);
        let name = if is_default { CheckRequest::UNNAMED } else { "as in the explorer" };
        CheckRequest {
            programs: known.and_then(|check| check.programs.clone()),
            limits: Limits {
                states: Some(self.states.unwrap_or(2_000_000).min(STATES_MAX)),
                depth: known.and_then(|check| check.limits.depth),
                time: Some(Duration::from_secs(self.seconds.unwrap_or(60).min(SECONDS_MAX))),
                memory_bytes: Some(MEMORY_BYTES_MAX.min(memory_bytes / RUNNING_MAX as u64)),
            },
            fairness: known.map_or_else(FairnessOverride::default, |check| check.fairness),
            reductions: known.map_or(Reductions::NONE, |check| check.reductions),
            undecided_allowed: true,
            levels: known.map(|check| check.levels.clone()).unwrap_or_default(),
            expect: known.map(|check| check.expect.clone()).unwrap_or_default(),
            ..CheckRequest::of_instance(name.to_owned(), instance.clone())
        }
    }
}

/// The progress or the result of a search.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Status {
    pub(super) done: bool,
    distinct: u64,
    generated: u64,
    queued: u64,
    depth: u32,
    elapsed_us: u64,
    /// Why it ended.
    ended: Option<String>,
    verdicts: Vec<PropertyResult>,
    caveats: Vec<Caveat>,
    /// The colour of what it has proved.
    tone: Tone,
}

#[derive(Clone, Debug, Serialize)]
struct PropertyResult {
    property: String,
    kind: &'static str,
    verdict: &'static str,
    /// The length of the counterexample or witness.
    steps: Option<u32>,
    /// The evidence, or why the property is undecided.
    words: String,
    /// The code of the counterexample or witness.
    code: Option<String>,
    /// Why a property that holds had nothing to judge.
    not_tested: Option<String>,
}

impl Status {
    fn running(statistics: &Statistics, queued: u64) -> Self {
        let Statistics { distinct, generated, depth, elapsed_us, .. } = *statistics;
        Self { distinct, generated, queued, depth, elapsed_us, ..Self::default() }
    }

    fn failed(reason: &str) -> Self {
        Self { done: true, ended: Some(reason.to_owned()), ..Self::default() }
    }

    fn finished(decisions: &Decisions, verdicts: Vec<PropertyResult>, caveats: Vec<Caveat>) -> Self {
        let ended = decisions.first().unsound.clone().unwrap_or_else(|| match decisions.first().ended {
            Ended::Complete if !decisions.has_seen_all() => "the reduced search is complete".to_owned(),
            Ended::Complete if caveats.iter().any(|caveat| caveat.kind == Kind::BoundReached) => {
                "every state up to the bound was seen".to_owned()
            }
            Ended::Complete => "every reachable state was seen".to_owned(),
            Ended::Stopped => "stopped at the first violation".to_owned(),
            Ended::Cut(reason) => format!("incomplete: {reason}"),
        });
        let tone = Tone::of(Exit::Expected, caveats.iter().filter(|caveat| !caveat.is_note()).count());
        Self { done: true, ended: Some(ended), verdicts, caveats, tone, ..Self::running(decisions.statistics(), 0) }
    }
}

fn result(runs: &Runs<'_>, checked: &CheckResult, outcome: &CheckOutcome, ix: usize) -> PropertyResult {
    let (card, verdict, trace) = (&outcome.properties[ix], outcome.verdict(ix), outcome.traces[ix].as_ref());
    PropertyResult {
        property: card.name.clone(),
        kind: card.kind.word(),
        verdict: verdict.word(),
        steps: outcome.steps(ix),
        words: match (trace, verdict) {
            (Some(trace), _) => trace.evidence.clone(),
            (None, Verdict::Undecided(reason)) => reason.to_string(),
            (None, _) => card.about.clone(),
        },
        code: trace.and_then(|trace| runs.import(trace)),
        not_tested: checked.not_tested(ix),
    }
}

/// The result of a search that began after a step.
fn onward_result(system: &dyn Explain, instance: &Instance, ix: usize, future: Future) -> PropertyResult {
    let card = &system.properties()[ix];
    let result = |verdict, words| PropertyResult {
        property: card.name.clone(),
        kind: card.kind.word(),
        verdict,
        steps: None,
        words,
        code: None,
        not_tested: None,
    };
    match future {
        Future::Found(path) => PropertyResult {
            steps: Some(path.steps.len() as u32),
            code: Some(Code::of(system, &path, instance, &card.name).text()),
            ..result(Verdict::Violated.word(), Trace::of(system, &path, instance, ix).evidence)
        },
        Future::Other(verdict @ Verdict::Undecided(reason)) => result(verdict.word(), reason.to_string()),
        Future::Other(verdict) => result(verdict.word(), card.about.clone()),
        Future::NeedsStart => result("undecided", NEEDS_START.to_owned()),
    }
}

/// The searches, by number.
#[derive(Default)]
pub(super) struct Searches(Mutex<BTreeMap<usize, Arc<Search>>>);

impl Searches {
    /// Registers a search, and returns it with its number.
    pub(super) fn add(&self) -> Result<(usize, Arc<Search>), HttpError> {
        let mut searches = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if searches.values().filter(|search| !search.status().done).count() >= RUNNING_MAX {
            return Err(HttpError::new(429, format!("{RUNNING_MAX} searches are already running; stop one")));
        }
        let id = searches.last_key_value().map_or(1, |(last, _)| last + 1);
        searches.retain(|other, search| other + KEPT_MAX > id || !search.status().done);
        Ok((id, Arc::clone(searches.entry(id).or_default())))
    }

    pub(super) fn get(&self, id: usize) -> Result<Arc<Search>, HttpError> {
        let searches = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        searches.get(&id).cloned().ok_or_else(|| HttpError::not_found(format!("there is no search {id}")))
    }
}

#[derive(Default)]
pub(super) struct Search {
    status: Mutex<Status>,
    stopped: AtomicBool,
}

impl Search {
    pub(super) fn status(&self) -> Status {
        self.status.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn publish(&self, status: Status) {
        *self.status.lock().unwrap_or_else(PoisonError::into_inner) = status;
    }

    pub(super) fn stop(&self) {
        self.stopped.store(true, Ordering::Relaxed);
    }

    /// Runs the check: to its end, or to the `first` violation.
    pub(super) fn run(
        &self,
        runs: &Runs<'_>,
        entry: &dyn Entry,
        mut check: CheckRequest,
        request: &SearchRequest,
        stopping: &AtomicBool,
    ) {
        let first = request.first;
        self.finish(|| {
            let selected = expected_violations(entry, &check).filter(|_| first && !request.every);
            let entry = selected.as_ref().map_or(entry, |selected| selected as &dyn Entry);
            // An unexpected violation would be analysed before the search returns. The page requests that later.
            let is_wanted =
                |card: &PropertyCard| card.kind.is_witness() && check.expected(card) == Expected::of_kind(card.kind);
            let others = entry.properties().into_iter().filter(|card| !is_wanted(card));
            check.expect = others.map(|card| (card.name, Expected::Anything)).collect();
            let runner =
                Runner::default().paths(Paths::All).stop_when(if first { StopWhen::Violated } else { StopWhen::Never });
            let mut checked =
                runner.falsifying().check_one(&Job::of(check, entry), &Reporter { search: self, stopping });
            checked.apply_hints(entry, &[]);
            match &checked.conclusion {
                CheckConclusion::Searched(outcome) => {
                    let verdicts = (0..outcome.properties.len()).map(|ix| result(runs, &checked, outcome, ix));
                    let caveats = missed_witnesses(outcome).chain(caveats(&checked)).collect();
                    Status::finished(&outcome.decisions, verdicts.collect(), caveats)
                }
                other => Status::failed(&other.error().map_or_else(|| NOT_BEGUN.to_owned(), |(_, reason)| reason)),
            }
        });
    }

    /// Searches the states that can follow the path `before`, within the limits of `check`.
    pub(super) fn run_onward(
        &self,
        system: &dyn Explain,
        before: &Path,
        check: &CheckRequest,
        request: &SearchRequest,
        stopping: &AtomicBool,
    ) {
        let cards = system.properties();
        let stop_when = match cards.iter().position(|card| Some(&card.name) == request.until.as_ref()) {
            _ if !request.first => StopWhen::Never,
            Some(ix) => StopWhen::AllFound(PropertySet::EMPTY.with(ix)),
            None => StopWhen::Violated,
        };
        let limits = Limits { depth: None, ..check.limits };
        let settings = Settings { limits, stop_when, paths: Paths::Violations, ..Settings::default() };
        self.finish(|| {
            let onward = Onward::new(system, before);
            let decisions = onward.search(&settings, &Reporter { search: self, stopping });
            if let Some(refusal) = system.refusal() {
                return Status::failed(&refusal.to_string());
            }
            let claims = (0..cards.len()).filter(|ix| !cards[*ix].kind.is_witness());
            let verdicts = claims.map(|ix| onward_result(system, &check.instance, ix, onward.future(&decisions, ix)));
            Status::finished(&decisions, verdicts.collect(), onward_caveats(system, check))
        });
    }

    fn finish(&self, search: impl FnOnce() -> Status) {
        let status = catch_unwind(AssertUnwindSafe(search));
        self.publish(status.unwrap_or_else(|_| Status::failed("the protocol's code panicked")));
    }
}

/// The protocol with only its witnesses and the properties that `check` expects to be violated, if there are any.
fn expected_violations<'e>(entry: &'e dyn Entry, check: &CheckRequest) -> Option<SelectedProperties<'e>> {
    let is_expected = |card: &PropertyCard| matches!(check.expected(card), Expected::Violated { .. });
    let cards = entry.properties();
    let names = cards.iter().filter(|card| is_expected(card) || card.kind.is_witness()).map(|card| card.name.clone());
    cards.iter().any(is_expected).then(|| SelectedProperties::new(entry, names.collect()))
}

struct Reporter<'a> {
    search: &'a Search,
    stopping: &'a AtomicBool,
}

impl Progress for Reporter<'_> {
    fn tick(&self, statistics: &Statistics, queued: u64) {
        self.search.publish(Status::running(statistics, queued));
    }

    fn interrupted(&self) -> bool {
        self.search.stopped.load(Ordering::Relaxed) || self.stopping.load(Ordering::Relaxed)
    }
}
