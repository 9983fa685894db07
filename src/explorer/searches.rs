//! Background searches, which the page starts, watches and stops. They run as `quorate check` runs them.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use quorate_core::auto;
use quorate_core::cluster::{Entry, Instance};
use quorate_core::engine::{
    Activity, Ended, Limits, Method, Paths, Progress, Settings, Statistics, StopReason, StopWhen, Verdict,
};
use quorate_core::model::Reductions;
use quorate_core::settle::{Start, Verdicts, answer};
use quorate_core::system::{FairnessOverride, PropertyCard, PropertySet};
use quorate_core::trace::Trace;
use serde::{Deserialize, Serialize};

use super::answers::{Answer, Asked};
use super::checks::OF_EXPLORER;
use super::library::default_instance;
use super::response::HttpError;
use super::runs::{Run, Runs};
use crate::account::growth::{GrowthAccount, standing};
use crate::account::{ReportedCaveat, SearchAccount};
use crate::caveats::Kind;
use crate::project::SelectedProperties;
use crate::run::growth::{Origin, STEPS_DEFAULT, grow_outward};
use crate::run::{
    CheckConclusion, CheckResult, Claims, Division, Job, RunLimits, Runner, WORK_DEFAULT, by_importance, judged_as,
    onward_result,
};
use crate::spec::{CheckRequest, Expected, Resolved};
use crate::text::numbers::counted;

const NOT_BEGUN: &str = "incomplete: stopped before it began";
const RUNNING_MAX: usize = 2;
/// Searches that were stopped need a moment to end. So many do not hold up a new one.
const ENDING_MAX: usize = 4;
/// Searches whose results are kept.
const KEPT_MAX: usize = 32;
const SECONDS_BY_DEFAULT: u64 = 300;
/// The longest search, whatever the request says.
const SECONDS_MAX: u64 = 3_600;

#[derive(Clone, Debug, Deserialize)]
pub(super) struct SearchRequest {
    /// The code of a run of the instance to search.
    pub(super) code: String,
    /// The index of a check of this instance, which gives reductions and expected violations.
    pub(super) check: Option<usize>,
    /// Whether `check` also counts if it has another instance, because the user has come from it to this one.
    #[serde(default)]
    pub(super) adapt: bool,
    /// Whether to stop at the first violation.
    #[serde(default)]
    first: bool,
    /// Whether to search for all properties, although the check expects some to be violated.
    #[serde(default)]
    every: bool,
    /// With `first`: the only property to decide, besides the witnesses.
    pub(super) about: Option<String>,
    /// The step of the run after which the search begins.
    pub(super) from: Option<usize>,
    /// With `from` and `first`: the property whose violation ends the search. Without it, any does.
    until: Option<String>,
    /// Whether to grow the instance, as `check --grow` does.
    #[serde(default)]
    pub(super) grow: bool,
    /// As `--max-states`, it leaves only the full search.
    states: Option<u64>,
    seconds: Option<u64>,
}

impl SearchRequest {
    /// Whether it looks for the run with which the page opens a check.
    fn opens(&self) -> bool {
        self.first && !self.every && self.from.is_none()
    }

    fn stop_when(&self, cards: &[PropertyCard]) -> StopWhen {
        match cards.iter().position(|card| Some(&card.name) == self.until.as_ref()) {
            _ if !self.first => StopWhen::Never,
            Some(ix) => StopWhen::AllFound(PropertySet::EMPTY.with(ix)),
            None => StopWhen::Violated,
        }
    }

    /// The check to run, with the settings of the `known` one that the request names.
    pub(super) fn check(
        &self,
        entry: &dyn Entry,
        run: &Run,
        known: Option<&CheckRequest>,
        memory_bytes: u64,
    ) -> CheckRequest {
        let instance = &run.instance;
        // What a protocol says about its defaults applies only to a check that is named after them.
        let is_default = default_instance(entry, Vec::new()).is_ok_and(|default| default == *instance);
        let name = if is_default { CheckRequest::UNNAMED } else { OF_EXPLORER };
        #[expect(clippy::disallowed_methods, reason = "the code of a run has a whole instance")]
        let instance = known.map_or_else(|| Resolved::recorded(instance.clone()), |check| check.instance.clone());

        // A search from the start is that of the spec, so that it has the spec's result. The page's own limit on states comes first.
        let of_spec = known.filter(|_| self.from.is_none() && !self.grow && self.states.is_none());
        let time = Duration::from_secs(self.seconds.unwrap_or(SECONDS_BY_DEFAULT).min(SECONDS_MAX));
        CheckRequest {
            programs: known.and_then(|check| check.programs.clone()),
            limits: Limits {
                states: self.states.or(known.and_then(|check| check.limits.states)),
                depth: known.and_then(|check| check.limits.depth).filter(|_| self.from.is_none()),
                time: Some(of_spec.and_then(|check| check.limits.time).map_or(time, |own| own.min(time))),
                memory_bytes: Some(memory_bytes),
            },
            fairness: known.map_or(run.fairness, |check| check.fairness),
            reductions: known.map_or(Reductions::NONE, |check| check.reductions),
            method: of_spec.and_then(|check| {
                let named = check.method.filter(|method| *method != Method::Auto);
                named.or(check.needs_full_search().then_some(Method::Full))
            }),
            lock: of_spec.and_then(|check| check.lock),
            undecided_allowed: true,
            levels: known.map(|check| check.levels.clone()).unwrap_or_default(),
            expect: known.map(|check| check.expect.clone()).unwrap_or_default(),
            skipped: known.map(|check| check.skipped.clone()).unwrap_or_default(),
            not_tested: known.map(|check| check.not_tested.clone()).unwrap_or_default(),
            ..CheckRequest::of_instance(name.to_owned(), instance)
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
    /// What a search other than the full one is doing.
    activity: Option<String>,
    /// The states of all its searches so far.
    states_in_all: u64,
    /// What it has proved so far, and what is open.
    standing: Option<String>,
    /// Why it ended.
    ended: Option<String>,
    verdicts: Vec<PropertyResult>,
    /// Why it has no verdicts.
    error: Option<String>,
    #[serde(flatten)]
    account: SearchAccount,
    #[serde(flatten)]
    answer: Answer,
    #[serde(skip_serializing_if = "Option::is_none")]
    growth: Option<GrowthAccount>,
    /// Whether a violation has ended it before every property was decided.
    #[serde(skip)]
    has_stopped_early: bool,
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

    fn finding_count(&self) -> usize {
        self.verdicts.iter().filter(|result| result.steps.is_some()).count()
    }

    fn failed(reason: &str) -> Self {
        Self { done: true, error: Some(reason.to_owned()), ..Self::default() }
    }

    fn finished(
        decisions: &Verdicts,
        cards: &[PropertyCard],
        verdicts: Vec<PropertyResult>,
        account: SearchAccount,
    ) -> Self {
        let all = || cards.iter().enumerate().map(|(ix, card)| decisions.verdict(ix, card.kind));
        let is_open = all().any(|verdict| matches!(verdict, Verdict::Undecided(_)));
        let ended = decisions.first().unsound.clone().unwrap_or_else(|| match decisions.first().ended {
            Ended::Stopped | Ended::Cut(_) if !is_open => "every property was decided".to_owned(),
            Ended::Complete if account.caveats.iter().any(|caveat| caveat.kind == Kind::BoundReached) => {
                "every state up to the bound was seen".to_owned()
            }
            _ if decisions.has_proof_beyond_bound() => "the search is complete".to_owned(),
            Ended::Complete => "every reachable state was seen".to_owned(),
            Ended::Stopped => "stopped at the first violation".to_owned(),
            Ended::Cut(reason) => format!("incomplete: {reason}"),
        });
        let has_stopped_early = all().any(|verdict| verdict == Verdict::Undecided(StopReason::Stopped));
        Self {
            done: true,
            ended: Some(ended),
            has_stopped_early,
            verdicts,
            account,
            ..Self::running(decisions.statistics(), 0)
        }
    }
}

fn result(
    runs: &Runs<'_>,
    verdicts: &Verdicts,
    ix: usize,
    card: &PropertyCard,
    trace: Option<&Trace>,
    fairness: FairnessOverride,
) -> PropertyResult {
    let verdict = verdicts.verdict(ix, card.kind);
    PropertyResult {
        property: card.name.clone(),
        kind: card.kind.word(),
        verdict: verdict.word(),
        steps: verdicts.findings()[ix].as_ref().map(|finding| finding.depth),
        words: match (trace, verdict) {
            (Some(trace), _) => trace.evidence.clone(),
            (None, _) if verdicts.cuts().leaves_open(ix) => verdicts.cuts().bounds().join("; "),
            (None, Verdict::Undecided(reason)) => reason.to_string(),
            (None, _) => card.about.clone(),
        },
        code: trace.and_then(|trace| runs.import(trace, fairness)),
        not_tested: None,
    }
}

/// What a search from a step of a run begins with.
pub(super) struct Onward {
    pub(super) start: Start,
    /// Those of the searches from the start.
    pub(super) warnings: Vec<ReportedCaveat>,
}

/// The searches, by number.
#[derive(Default)]
pub(super) struct Searches(Mutex<BTreeMap<usize, Arc<Search>>>);

impl Searches {
    /// The warnings that the searches from the start of an instance have had. That one has left a property undecided is none.
    pub(super) fn warnings_about(&self, instance: &Instance) -> Vec<ReportedCaveat> {
        let searches = self.0.lock();
        let own = searches.values().filter(|search| search.from_start_of.as_ref() == Some(instance));

        let mut warnings: Vec<ReportedCaveat> = Vec::new();
        for caveat in own.flat_map(|search| search.status().account.caveats) {
            let is_warning = !caveat.is_note() && !matches!(caveat.kind, Kind::UndecidedAllowed | Kind::Undecidable);
            if is_warning && warnings.iter().all(|earlier| earlier.sentence != caveat.sentence) {
                warnings.push(caveat);
            }
        }
        warnings
    }

    /// Registers a search, and returns it with its number.
    pub(super) fn add(&self, from_start_of: Option<Instance>) -> Result<(usize, Arc<Search>), HttpError> {
        let mut searches = self.0.lock();
        let running = Vec::from_iter(searches.values().filter(|search| !search.status().done));
        let wanted_count = running.iter().filter(|search| !search.stopped.load(Ordering::Relaxed)).count();
        if wanted_count >= RUNNING_MAX || running.len() >= RUNNING_MAX + ENDING_MAX {
            return Err(HttpError::new(429, format!("{RUNNING_MAX} searches are already running; stop one")));
        }
        let id = searches.last_key_value().map_or(1, |(last, _)| last + 1);
        searches.retain(|other, search| other + KEPT_MAX > id || !search.status().done);
        Ok((id, Arc::clone(searches.entry(id).or_insert(Arc::new(Search { from_start_of, ..Search::default() })))))
    }

    pub(super) fn get(&self, id: usize) -> Result<Arc<Search>, HttpError> {
        let searches = self.0.lock();
        searches.get(&id).cloned().ok_or_else(|| HttpError::not_found(format!("there is no search {id}")))
    }
}

#[derive(Default)]
pub(super) struct Search {
    /// Its instance, unless it begins at a step or grows.
    from_start_of: Option<Instance>,
    status: Mutex<Status>,
    claims: Mutex<Claims>,
    /// The states of each reduction, by its name.
    reduced_states: Mutex<BTreeMap<&'static str, u64>>,
    stopped: AtomicBool,
}

impl Search {
    pub(super) fn status(&self) -> Status {
        let status = self.status.lock().clone();
        let states_in_all = status.distinct + self.reduced_states.lock().values().sum::<u64>();
        Status { states_in_all, standing: self.claims.lock().sentence(usize::MAX).filter(|_| !status.done), ..status }
    }

    fn publish(&self, status: Status) {
        *self.status.lock() = status;
    }

    pub(super) fn stop(&self) {
        self.stopped.store(true, Ordering::Relaxed);
    }

    /// Runs the check: to its end, or to the `first` violation.
    pub(super) fn run(
        &self,
        asked: Asked<'_>,
        mut check: CheckRequest,
        request: &SearchRequest,
        stopping: &AtomicBool,
    ) {
        self.finish(|| {
            let opening =
                if request.opens() { opening_properties(asked.entry, &check, asked.about) } else { Vec::new() };
            let reported = reported_check(asked, &check, &opening);

            // The witnesses give the page a run to open, also if they were not asked for.
            let mut cards = check.properties(asked.entry);
            cards.retain(|card| reported.includes(&card.name) || card.kind.is_witness() && check.includes(&card.name));
            let entry = &SelectedProperties::new(asked.entry, cards.iter().map(|card| card.name.clone()).collect());

            // An unexpected violation would be analysed before the search returns. The page requests that later.
            let is_wanted =
                |card: &PropertyCard| card.kind.is_witness() && check.expected(card) == Expected::of_kind(card.kind);
            let others = Vec::from_iter(cards.iter().filter(|card| !is_wanted(card)).map(|card| card.name.clone()));
            check.expect_anything(others.into_iter());
            let continues = request.opens() && opening.is_empty();
            let status = |stop_when| {
                let runner =
                    Runner::default().like_check().paths(Paths::All).stop_when(stop_when).continuing(continues);
                let checked = runner.check_one(&Job::of(check.clone(), entry), &Reporter { search: self, stopping });
                self.status_of(asked, &checked, &reported, request)
            };
            if request.first {
                return status(request.stop_when(&cards));
            }
            // The page shows the first violation at once, because the other properties may take very long.
            let early = status(StopWhen::Violated);
            if !early.has_stopped_early {
                return early;
            }
            self.publish(Status { done: false, ended: None, ..early.clone() });
            let whole = status(StopWhen::Never);
            if whole.finding_count() < early.finding_count() { early } else { whole }
        });
    }

    /// The final status of a search, with the account that the `reported` check would have.
    fn status_of(
        &self,
        asked: Asked<'_>,
        checked: &CheckResult,
        reported: &CheckRequest,
        request: &SearchRequest,
    ) -> Status {
        let CheckConclusion::Searched(outcome) = &checked.conclusion else {
            return Status::failed(
                &checked.conclusion.error().map_or_else(|| NOT_BEGUN.to_owned(), |(_, reason)| reason),
            );
        };

        let order = by_importance(&checked.check, Some(asked.entry), &outcome.properties);
        let cards = order.into_iter().map(|ix| (ix, &outcome.properties[ix]));
        let shown = cards.filter(|(_, card)| request.from.is_none() || !card.kind.is_witness());
        let results = shown.map(|(ix, card)| PropertyResult {
            not_tested: checked.not_tested(ix),
            ..result(asked.runs, &outcome.decisions, ix, card, outcome.traces[ix].as_ref(), reported.fairness)
        });

        // The check may have started again with a shorter tick.
        let account = SearchAccount::of(
            &judged_as(checked, &reported.with_instance(checked.check.instance.clone())),
            asked.entry,
        );
        let answer = asked.answer(checked, &account.caveats, Runner::default().interrupted_by(&self.stopped));
        Status { answer, ..Status::finished(&outcome.decisions, &outcome.properties, results.collect(), account) }
    }

    /// Grows the instance of the check.
    pub(super) fn grow(&self, runs: &Runs<'_>, entry: &dyn Entry, check: &CheckRequest, stopping: &AtomicBool) {
        self.finish(|| {
            if check.programs.is_some() {
                return Status::failed("a check of programs has no larger instances");
            }
            let runner = Runner::default().total_time(check.limits.time);
            let run = RunLimits { progress: &Reporter { search: self, stopping }, ..runner.for_trials() };
            let growth = grow_outward(
                &Origin::of(check, entry),
                STEPS_DEFAULT,
                WORK_DEFAULT,
                run,
                Division::Whole,
                &mut |growth, candidate| {
                    self.status.lock().activity = Some(standing(growth, candidate, WORK_DEFAULT));
                },
            );
            if let Some(reason) = growth.obstacle(0) {
                return Status::failed(&reason);
            }

            let mut account = GrowthAccount::of(&growth);
            for instance in account.properties.iter_mut().flat_map(|property| &mut property.violated) {
                instance.code = instance.trace.take().and_then(|trace| runs.import(&trace, check.fairness));
            }
            Status {
                done: true,
                ended: Some(account.result.clone()),
                account: SearchAccount { caveats: account.caveats.clone(), ..SearchAccount::default() },
                growth: Some(account),
                ..Status::default()
            }
        });
    }

    /// Runs the check on the runs that begin with `start`.
    pub(super) fn run_onward(
        &self,
        runs: &Runs<'_>,
        entry: &dyn Entry,
        Onward { start, warnings }: Onward,
        check: &CheckRequest,
        request: &SearchRequest,
        stopping: &AtomicBool,
    ) {
        let search = || {
            let claims =
                check.properties(entry).into_iter().filter(|card| !card.kind.is_witness()).map(|card| card.name);
            let claims = claims.filter(|name| check.includes(name));
            let system = entry.build_for(&Vec::from_iter(claims), &check.instance, Reductions::NONE)?;
            let cards = system.properties();
            let CheckRequest { limits, fairness, .. } = *check;
            let stop_when = request.stop_when(cards);
            let settings = Settings { limits, stop_when, fairness, paths: Paths::Violations, ..Settings::default() };
            let method = if check.programs.is_some() { Method::Full } else { Method::Auto };
            let question = check
                .question(auto::Searches::new(entry, &check.instance).by(method), &*system, &settings)
                .after(&start);
            #[expect(clippy::disallowed_methods, reason = "this is the search that the user has asked for")]
            let answer = answer(&question, &Reporter { search: self, stopping }).map_err(|error| error.to_string())?;
            let of_answer = answer.caveats().to_vec();
            let (verdicts, environments) = answer.into_parts();

            let mut results = Vec::new();
            for (ix, card) in cards.iter().enumerate() {
                let searched = verdicts.deciding(ix).system.as_deref().unwrap_or(&*system);
                if let Some(refusal) = searched.report_internals().failures.refusal() {
                    return Err(refusal.to_string());
                }
                let environment = environments.environment_of(ix).unwrap_or(&check.instance.environment).clone();
                let instance = Instance { environment, ..check.instance.to_instance() };
                let path = verdicts.findings()[ix].as_ref().and_then(|finding| finding.path.as_ref());
                let trace = path.map(|path| Trace::of(searched, path, &instance, ix));
                results.push(result(runs, &verdicts, ix, card, trace.as_ref(), fairness));
            }

            let strict = CheckRequest { undecided_allowed: false, ..check.clone() };
            let checked = onward_result(&strict, entry, &*system, verdicts.clone(), &of_answer);
            for (ix, result) in results.iter_mut().enumerate() {
                result.not_tested = checked.not_tested(ix);
            }
            Ok(Status::finished(&verdicts, cards, results, SearchAccount::onward(&checked, entry, warnings)))
        };
        self.finish(|| search().unwrap_or_else(|reason: String| Status::failed(&reason)));
    }

    fn finish(&self, search: impl FnOnce() -> Status) {
        let status = catch_unwind(AssertUnwindSafe(search));
        self.publish(status.unwrap_or_else(|_| Status::failed("the protocol's code panicked")));
    }
}

/// The property that a search is `about`, or else those that `check` expects to be violated.
fn opening_properties(entry: &dyn Entry, check: &CheckRequest, about: Option<&str>) -> Vec<String> {
    let names = check.properties(entry).into_iter().map(|card| card.name);
    names.filter(|name| about.map_or_else(|| check.expects_violation(name), |about| name == about)).collect()
}

/// The check whose account the page shows: the one of the spec, or else the one of a command line. A spec that expects a
/// violation would call a mended model wrong, so it counts as a command line.
fn reported_check(asked: Asked<'_>, check: &CheckRequest, selected: &[String]) -> CheckRequest {
    let mut reported = CheckRequest { selected: selected.to_vec(), undecided_allowed: false, ..check.clone() };
    let expects_violation = check.expect.keys().any(|name| reported.includes(name) && check.expects_violation(name));

    if expects_violation || asked.known.is_none_or(|known| known.place.is_none()) {
        reported.expect.clear();
    }
    // With fewer properties a search may stop earlier, so its counts are others.
    reported.lock = reported.lock.filter(|_| selected.is_empty() && !expects_violation);

    match asked.known.filter(|known| known.programs.is_some() || !expects_violation && known.scenario.is_none()) {
        Some(CheckRequest { place: place @ Some(_), name, size, .. }) => {
            CheckRequest { place: place.clone(), name: name.clone(), size: *size, ..reported }
        }
        // A command line cannot skip a property, so it names the others.
        _ if selected.is_empty() && !check.skipped.is_empty() => {
            let names = check.properties(asked.entry).into_iter().map(|card| card.name);
            CheckRequest { selected: names.filter(|name| check.includes(name)).collect(), ..reported }
        }
        _ => reported,
    }
}

struct Reporter<'a> {
    search: &'a Search,
    stopping: &'a AtomicBool,
}

impl Progress for Reporter<'_> {
    fn tick(&self, statistics: &Statistics, queued: u64) {
        let mut status = self.search.status.lock();
        *status = Status { verdicts: std::mem::take(&mut status.verdicts), ..Status::running(statistics, queued) };
    }

    fn activity(&self, Activity { method, statistics, .. }: Activity) {
        self.search.reduced_states.lock().insert(method.word(), statistics.distinct);
        let mut status = self.search.status.lock();
        status.elapsed_us = statistics.elapsed_us;
        status.activity = Some(match method {
            Method::Walks => format!("random walks: {}", counted(statistics.generated, "step")),
            _ => format!("trying a proof: {}", counted(statistics.distinct, "state")),
        });
    }

    fn claims(&self, names: Vec<String>) {
        *self.search.claims.lock() = Claims::new(names);
        self.search.reduced_states.lock().clear();
    }

    fn proved(&self, names: &[String]) {
        self.search.claims.lock().prove(names);
    }

    fn interrupted(&self) -> bool {
        self.search.stopped.load(Ordering::Relaxed) || self.stopping.load(Ordering::Relaxed)
    }
}
