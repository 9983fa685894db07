//! What does a trial search, and how is it run?
//!
//! A trial takes the instance, the fairness and the reductions of a check. By default it is a full search for all
//! properties that records no paths. It ends with one of these calls:
//!
//! | call | returns |
//! |---|---|
//! | [`decide`](Trial::decide) | verdicts and traces |
//! | [`answer`](Trial::answer) | the settled answer with its system, which may replace those of a check |
//! | [`visit`](Trial::visit) | a system whose states were visited, for counts |
//! | [`walk`](Trial::walk) | what random walks have found |

#![expect(clippy::disallowed_methods, reason = "this file starts all further searches")]

use std::time::Duration;

use quorate_core::cluster::Entry;
use quorate_core::engine::{self, Limits, Method, Paths, Progress, SearchRun, Settings, StopWhen};
use quorate_core::model::Reductions;
use quorate_core::settle::Answer;
use quorate_core::simulate::{Simulation, WalkPlan, WalkSettings};
use quorate_core::system::Explain;

use super::budget::{BUILD_WORK, Purpose, Work, WorkPool};
use super::meter::{Meter, PARTING_TIME, RunLimits, WithinCodeWork, contained};
use super::result::{TrialResult, Unknown};
use crate::project::SelectedProperties;
use crate::run::result::{CheckConclusion, CheckResult};
use crate::run::search::{Built, Hardware, Metered, RunOptions, Search, Tuning, bare, build, explore};
use crate::spec::CheckRequest;

/// A search that the user has not asked for.
#[derive(Clone)]
#[must_use]
pub(crate) struct Trial<'a> {
    purpose: Purpose,
    /// Its limits are those of the trial.
    check: CheckRequest,
    /// The limits that the check came with.
    own_limits: Limits,
    entry: &'a dyn Entry,
    run: RunLimits<'a>,
    /// `None` for all.
    properties: Option<Vec<String>>,
    /// `None` for the search that the check itself would get.
    method: Option<Method>,
    tuning: Tuning,
    options: RunOptions,
    /// Whether it stops once each of its properties has a finding.
    is_until_found: bool,
    work: Work,
    pool: Option<&'a WorkPool>,
    hardware: Hardware<'a>,
}

impl<'a> Trial<'a> {
    /// A trial of the instance of a check. If the purpose limits the states, that replaces the check's limits on states
    /// and depth.
    pub(crate) fn new(purpose: Purpose, check: &CheckRequest, entry: &'a dyn Entry, run: RunLimits<'a>) -> Self {
        let budget = purpose.budget(entry);
        let own_limits = check.limits;

        let mut check = check.clone();
        check.limits.memory_bytes = own_limits.memory_bytes.or(run.memory_bytes);
        if budget.states.is_some() {
            check.limits.states = budget.states;
            check.limits.depth = None;
        }

        Self {
            purpose,
            check,
            own_limits,
            entry,
            run,
            properties: None,
            method: Some(Method::Full),
            tuning: Tuning::Usual,
            options: RunOptions { threads: 1, paths: Paths::None, stop_when: Some(StopWhen::Never), audit: false },
            is_until_found: false,
            work: budget.work,
            pool: None,
            hardware: Hardware::default(),
        }
    }

    /// Searches only for these properties.
    pub(in crate::run) fn about(self, properties: impl IntoIterator<Item = String>) -> Self {
        Self { properties: Some(properties.into_iter().collect()), ..self }
    }

    pub(in crate::run) fn by(self, method: Method) -> Self {
        Self { method: Some(method), ..self }
    }

    /// Searches as the check says: along its scenario or by its method, and until it has what it expects.
    pub(in crate::run) fn like_the_check(mut self) -> Self {
        self.options.stop_when = None;
        Self { method: None, ..self }
    }

    pub(in crate::run) fn tuned(self, tuning: Tuning) -> Self {
        Self { tuning, ..self }
    }

    /// Leaves out the reductions that the check asks for.
    pub(in crate::run) fn unreduced(mut self) -> Self {
        self.check.reductions = Reductions::NONE;
        self
    }

    pub(in crate::run) fn stopping(mut self, stop_when: StopWhen) -> Self {
        self.options.stop_when = Some(stop_when);
        self
    }

    /// Stops once each property that it is [about](Self::about) has a finding.
    pub(in crate::run) fn until_found(self) -> Self {
        Self { is_until_found: true, ..self }
    }

    pub(in crate::run) fn with_paths(mut self, paths: Paths) -> Self {
        self.options.paths = paths;
        self
    }

    /// Whether the system keeps all calls of handlers.
    pub(in crate::run) fn remembering_calls(mut self, remembers: bool) -> Self {
        self.options.audit = remembers;
        self
    }

    /// Lets it use the disk and the workers of a check that is as large.
    pub(in crate::run) fn on(self, hardware: Hardware<'a>) -> Self {
        Self { hardware, ..self }
    }

    /// Sets a limit on states that follows from the check or from the user's options.
    pub(crate) fn states_max(mut self, states: Option<u64>) -> Self {
        self.check.limits.states = states;
        self
    }

    /// Sets a limit on depth that follows from the check.
    pub(in crate::run) fn depth_max(mut self, depth: Option<u32>) -> Self {
        self.check.limits.depth = depth;
        self
    }

    /// Keeps to the check's limits on states and depth too.
    pub(in crate::run) fn within_limits_of_check(mut self) -> Self {
        let limits = &mut self.check.limits;
        limits.states = limits.states.into_iter().chain(self.own_limits.states).min();
        limits.depth = limits.depth.into_iter().chain(self.own_limits.depth).min();
        self
    }

    /// Adds the states and the work in the model's code that it needs to get as far as an earlier search.
    pub(in crate::run) fn beyond(mut self, states: u64, code_work: u64) -> Self {
        self.check.limits.states = self.check.limits.states.map(|own| own + states);
        if let Work::InCode(own) = &mut self.work {
            *own += code_work;
        }
        self
    }

    /// Gives it this part of the work that its caller divides.
    pub(in crate::run) fn with_work(self, work: u64) -> Self {
        Self { work: Work::InAll(work), ..self }
    }

    /// Removes the limit on work, because a limit of the user's takes its place.
    pub(crate) fn with_any_work(self) -> Self {
        Self { work: Work::AsNeeded, ..self }
    }

    /// Takes its work from a pool, and ends when that is empty.
    pub(in crate::run) fn paid_from(self, pool: &'a WorkPool) -> Self {
        Self { pool: Some(pool), ..self }
    }

    /// Decides its properties. A finding survives a signal, so only the searches themselves are cancelled.
    pub(crate) fn decide(&self) -> TrialResult {
        self.decide_with_untested(&|_| false)
    }

    /// Like [`decide`](Self::decide), and names all the properties that a check would call not tested. A vacuity that may be
    /// the claim of its property counts only if `is_unbreakable` is true of that property, which takes further searches.
    pub(crate) fn decide_with_untested(&self, is_unbreakable: &dyn Fn(&str) -> bool) -> TrialResult {
        let meter = self.meter();
        let ended = self.with_search(&meter, |search| bare(search, is_unbreakable)).and_then(|ended| ended);

        let (conclusion, runs) = match ended {
            Ok((outcome, runs)) => (CheckConclusion::Searched(Box::new(outcome)), runs),
            Err(conclusion) => (conclusion, Vec::new()),
        };
        let checked = CheckResult { check: self.check.clone(), conclusion };
        TrialResult { checked, runs, work: self.pay(&meter), lacks_work: meter.is_spent() }
    }

    /// Like [`decide`](Self::decide), and with the same result, but on all threads of the run where that is safe.
    ///
    /// Threads repeat some work, so their count varies a little. They get half of the allowance, and if that is enough, the
    /// whole would have been enough for one thread. Otherwise one thread decides.
    pub(in crate::run) fn decide_on_threads(&self) -> TrialResult {
        if let Work::InAll(work) = self.work
            && self.run.threads > 1
        {
            let mut on_threads = self.clone().with_work(work / 2);
            on_threads.options.threads = self.run.threads;

            let result = on_threads.decide();
            if !result.lacks_work {
                return result;
            }
        }
        self.decide()
    }

    /// Searches a new system, and returns it with its answer. Nothing is replayed.
    pub(in crate::run) fn answer(&self) -> Result<(Built, Answer), Unknown> {
        let meter = self.meter();
        let work_max = if let Work::InCode(work) = self.work { work } else { u64::MAX };

        let ended = self.with_search(&meter, |search| {
            let built = build(search)?;
            let progress = &WithinCodeWork { meter: &meter, system: &*built.system, work_max };
            let answer = explore(&Search { progress, ..search.clone() }, &built)?;
            Ok((built, answer))
        });
        self.pay(&meter);
        Ok(ended.and_then(|ended| ended)?)
    }

    /// Visits the states of a new system, breadth first. That gives counts and calls, and no verdict.
    pub(in crate::run) fn visit(&self) -> Result<(Box<dyn Explain>, SearchRun), Unknown> {
        let system = self.system()?;
        let visited = self.visit_in(&*system)?;
        Ok((system, visited))
    }

    /// Like [`visit`](Self::visit), in a system of its instance that is to remember the steps.
    pub(in crate::run) fn visit_in(&self, system: &dyn Explain) -> Result<SearchRun, Unknown> {
        let meter = self.meter();
        let settings = Settings {
            threads: self.options().threads,
            limits: self.limits(&meter),
            paths: Paths::None,
            stop_when: StopWhen::Never,
            remember_all: self.options.audit,
            ..Settings::default()
        };

        let visited = meter.cancellable(|| engine::visit(system, &settings, &Metered::new(&meter, system)));
        self.pay(&meter);
        visited
    }

    /// Takes random walks through a system of its instance. Their number and their length are its budget.
    pub(in crate::run) fn walk(&self, system: &dyn Explain, settings: &WalkSettings) -> Result<Simulation, Unknown> {
        let meter = self.meter();
        let limits = Limits { states: None, depth: None, ..self.limits(&meter) };
        contained(|| WalkPlan::new(settings).within(limits).take(system, &meter))
    }

    /// Builds a new system of its instance, with its properties.
    pub(in crate::run) fn system(&self) -> Result<Box<dyn Explain>, Unknown> {
        let CheckRequest { instance, reductions, .. } = &self.check;
        if let Some(reason) = instance.refusal() {
            return Err(Unknown::Rejected(reason.to_owned()));
        }

        let built = self.meter().cancellable(|| match &self.properties {
            Some(properties) => self.entry.build_for(properties, instance, *reductions),
            None => self.entry.build_reduced(instance, *reductions),
        });
        built?.map_err(|error| Unknown::Rejected(error.to_string()))
    }

    /// Runs a search of its own kind, which asks the meter before each step, and keeps to the limits.
    pub(in crate::run) fn run<T>(&self, search: impl FnOnce(&Meter<'_>, Limits) -> T) -> Result<T, Unknown> {
        let meter = self.meter();
        let ended = meter.cancellable(|| search(&meter, self.limits(&meter)));
        self.pay(&meter);
        ended
    }

    /// Passes its search to `take_steps`, unless the run has ended.
    fn with_search<T>(
        &self,
        meter: &Meter<'_>,
        take_steps: impl FnOnce(&Search<'_>) -> T,
    ) -> Result<T, CheckConclusion> {
        if let Some(reason) = meter.cut() {
            return Err(Unknown::Limit(reason).into());
        }

        let mut check = CheckRequest { limits: self.limits(meter), ..self.check.clone() };
        if self.method.is_some() {
            check.scenario = None;
        }
        let selected = self.properties.clone().map(|names| SelectedProperties::new(self.entry, names));
        let entry = selected.as_ref().map_or(self.entry, |selected| selected as &dyn Entry);

        let search = Search {
            // Programs have only the full search, with a reduction of their own.
            chosen_method: self.method.map(|method| if check.programs.is_some() { Method::Full } else { method }),
            tuning: self.tuning,
            sought: self.properties.as_deref().filter(|_| self.is_until_found).unwrap_or_default(),
            hardware: self.hardware,
            ..Search::new(&check, entry, self.options(), meter as &dyn Progress)
        };
        Ok(contained(|| take_steps(&search))?)
    }

    fn meter(&self) -> Meter<'a> {
        let own = if let Work::InAll(work) = self.work { work } else { u64::MAX };
        Meter::new(self.purpose, own.min(self.pool.map_or(u64::MAX, WorkPool::left)), self.run)
    }

    /// Returns the work that it has done, and takes that from its pool.
    fn pay(&self, meter: &Meter<'_>) -> u64 {
        let work = meter.work() + BUILD_WORK;
        if let Some(pool) = self.pool {
            pool.spend(work);
        }
        work
    }

    fn limits(&self, meter: &Meter<'_>) -> Limits {
        let time_min = if self.purpose.is_parting_advice() { PARTING_TIME } else { Duration::ZERO };
        let own_time = self.check.limits.time.map(|time| time.max(time_min));
        Limits { time: own_time.into_iter().chain(meter.time_left()).min(), ..self.check.limits }
    }

    fn options(&self) -> RunOptions {
        let is_metered = matches!(self.work, Work::InAll(_)) || self.pool.is_some();
        let threads = if is_metered { self.options.threads } else { self.run.threads };
        RunOptions { threads, ..self.options }.within_memory(self.check.limits.memory_bytes)
    }
}
