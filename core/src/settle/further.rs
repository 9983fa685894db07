//! How is a model searched again, in an environment with other runs?
//!
//! Suppose that a check has 60 seconds, and its first search takes 20 with ticks of 2 seconds. A *further search* with
//! ticks of 1 second builds the same model in that environment, and runs a full search without reductions for at most
//! the other 40 seconds. If the question has a *start*, the steps with which all its runs begin, the further search
//! takes those steps first. It may also have a [`Quota`], which limits its size.

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::time::Instant;

use quorate_cluster::cluster::Instance;
use quorate_cluster::model::Environment;
use quorate_logs::logs::{Misfit, search_along};
use quorate_search::engine::{Decisions, Ended, Limits, Path, Phase, Progress, Settings, StopReason, decide};
use quorate_system::memory::{Meter, Resident};
use quorate_system::system::{Caveat, Explain, Successors, Withheld, is_cut_before_goal};
use quorate_system::traversal::{self, Order, Traversal};
use quorate_trace::trace::{Labels, step_lines};

use super::onward::Onward;
use super::question::Question;
use super::quota::{Quota, WithinQuota, limits_with};

/// The width of the lines of a run, in columns.
const RUN_WIDTH: usize = 100;
/// A traversal reports its work after so many new states.
const REPORTED_STATES: usize = 1 << 10;
/// A traversal asks what its system has noted after so many states.
const EXAMINED_STATES: usize = 1 << 6;
/// The work of one traversed state, in steps of the full search.
const TRAVERSED_STATE_WORK: u64 = 32;

/// A further search that has ended.
pub(super) struct Further {
    pub(super) environment: Environment,
    /// The model in `environment`. The paths in `decisions` belong to it, and begin in one of its initial states.
    pub(super) system: Arc<dyn Explain>,
    pub(super) decisions: Decisions,
}

impl Further {
    /// Whether the search has ended at its `quota`, and not at one of the `limits` that the user has set.
    pub(super) fn has_exceeded_quota(&self, limits: &Limits, quota: Quota) -> bool {
        match self.decisions.first().ended {
            // A further search has no depth limit but that of its quota.
            Ended::Cut(StopReason::Depth) => true,
            // This reason stands for three limits: the user's states, the quota's states, and the quota's work.
            Ended::Cut(StopReason::States) => {
                limits.states.is_none_or(|states| states > quota.states) || quota.is_code_work_spent(&*self.system)
            }
            _ => false,
        }
    }
}

/// Runs further searches from the start of a question, within what is left of its limits.
pub(super) struct Searcher<'a> {
    pub(super) question: &'a Question<'a>,
    progress: &'a dyn Progress,
    /// The time before the first search. The question's limit counts from here, for all searches together.
    started: Instant,
    /// The memory of the process before the first search.
    resident: Resident,
    /// For each further search that a verdict rests on: its environment, and the caveats that its handlers have raised.
    raised: RefCell<Vec<(Environment, Vec<Caveat>)>>,
    /// What the further searches have withheld.
    pub(super) withheld: Cell<Withheld>,
}

impl<'a> Searcher<'a> {
    /// Starts the clock of a question, so it must precede the first search.
    pub(super) fn new(question: &'a Question<'a>, progress: &'a dyn Progress) -> Self {
        Self {
            question,
            progress,
            started: Instant::now(),
            resident: Resident::now(),
            raised: RefCell::default(),
            withheld: Cell::default(),
        }
    }

    /// Keeps the caveats that the handlers have raised in a search that a verdict rests on.
    pub(super) fn keep_raised(&self, further: &Further) {
        let mut raised = further.system.report_internals().notes.omissions(further.decisions.has_seen_all());
        raised.retain(needs_run);
        if !raised.is_empty() {
            self.raised.borrow_mut().push((further.environment.clone(), raised));
        }
    }

    /// What [`keep_raised`](Self::keep_raised) has kept.
    pub(super) fn take_raised(&self) -> Vec<(Environment, Vec<Caveat>)> {
        self.raised.take()
    }

    /// The steps of a path of `system`, which is the model in `environment`, as lines of text.
    pub(super) fn run_lines(
        &self,
        system: &dyn Explain,
        path: &Path,
        environment: &Environment,
    ) -> Option<Vec<String>> {
        let instance = Instance { environment: environment.clone(), ..self.question.instance()?.clone() };
        Some(step_lines(&Labels::of_path(system, path, &instance), RUN_WIDTH).lines().map(str::to_owned).collect())
    }

    /// The environment of the question's system. A system that is no cluster gets the default, which is harmless
    /// because [`build`](Self::build) builds nothing for it.
    pub(super) fn environment(&self) -> Environment {
        self.question.system.instantiated().map(|cluster| cluster.environment().clone()).unwrap_or_default()
    }

    /// Builds the model in an environment, without reductions. Returns `None` if it is no cluster, or has no such
    /// instance.
    pub(super) fn build(&self, environment: &Environment) -> Option<Arc<dyn Explain>> {
        Some(self.question.system.instantiated()?.in_environment(environment)?.into())
    }

    /// Builds the model in an environment, and searches it. Returns `None` if the model has no such instance, or that
    /// instance lacks a step of the start.
    pub(super) fn search(
        &self,
        environment: Environment,
        settings: &Settings,
        quota: Option<Quota>,
    ) -> Option<Further> {
        let system = self.build(&environment)?;
        let settings = Settings { limits: limits_with(quota, settings.limits), ..settings.clone() };

        let mut decisions = self.search_in(&*system, &settings, quota)?;
        self.withheld.update(|earlier| earlier.union(system.internals().log.shortcuts().withheld));

        // The search along a scenario builds a system of its own.
        let system = decisions.first_mut().system.take().unwrap_or(system);
        Some(Further { environment, system, decisions })
    }

    /// Runs a full search of `system` in the time that is left. Of the `quota`, only the work counts here: its states
    /// and depth must be in `settings`. Returns `None` if the system lacks a step of the start, or no run of it
    /// fits the scenario.
    #[allow(clippy::disallowed_methods, reason = "these are the searches that settle")]
    pub(super) fn search_in(
        &self,
        system: &dyn Explain,
        settings: &Settings,
        quota: Option<Quota>,
    ) -> Option<Decisions> {
        let settings = self.in_time_left(settings);

        self.progress.phase(Phase::Search);
        // A search with a quota is meant to prove something, so it needs all runs. Any other must keep to the scenario.
        if let Some(scenario) = self.question.scenario.filter(|_| quota.is_none()) {
            let decisions = search_along(scenario, self.question.cluster_like(system), &settings, self.progress).ok();
            return decisions.filter(|decisions| Misfit::of(decisions).is_none());
        }

        let progress = WithinQuota { progress: self.progress, system, quota };
        let Some(start) = self.question.start else { return Some(decide(system, &settings, &progress)) };

        let onward = Onward::new(system, start)?;
        let mut decisions = decide(&onward, &settings, &progress);
        onward.prepend_start(&mut decisions);
        Some(decisions)
    }

    /// Repeats the question's search along its scenario in another environment. Returns `None` if the model has no such
    /// instance.
    #[allow(clippy::disallowed_methods, reason = "these are the searches that settle")]
    pub(super) fn search_along(&self, environment: Environment) -> Option<Further> {
        let settings = self.in_time_left(self.question.settings);
        self.progress.phase(Phase::Search);

        let cluster = self.question.cluster_like(&*self.build(&environment)?);
        let mut decisions = search_along(self.question.scenario?, cluster, &settings, self.progress).ok()?;
        let system = decisions.first_mut().system.take()?;
        Some(Further { environment, system, decisions })
    }

    /// The same settings, without the time that the searches of the question have taken.
    fn in_time_left(&self, settings: &Settings) -> Settings {
        let time = settings.limits.time.map(|time| time.saturating_sub(self.started.elapsed()));
        Settings { limits: Limits { time, ..settings.limits }, ..settings.clone() }
    }

    /// Returns the test whether a traversal may continue after so many states: it has at most `states_max`, the
    /// question has time and memory left, and the user has not interrupted it. The test reports the work.
    pub(super) fn within(&self, states_max: usize) -> impl Fn(usize) -> bool {
        let limits = self.question.settings.limits;
        let memory = Meter::since(self.resident, limits.memory_bytes);
        let reported_count = Cell::new(0);

        move |state_count| {
            let new_count = state_count.saturating_sub(reported_count.get());
            if new_count >= REPORTED_STATES {
                self.progress.worked(new_count as u64 * TRAVERSED_STATE_WORK);
                reported_count.set(state_count);
            }

            state_count <= states_max
                && limits.time.is_none_or(|time| self.started.elapsed() < time)
                && !memory.is_exhausted()
                && !self.progress.interrupted()
        }
    }

    /// Reports the work of a search that has no levels, in steps of the full search.
    pub(super) fn report_work(&self, work: u64) {
        self.progress.worked(work);
    }

    /// Visits the states of the question in `system`, until that has freed a timeout on a fair loop. Its look-ahead must
    /// be [`Loops`](quorate_cluster::model::LookAhead::Loops). If it lacks a step of the start, such a timeout is presumed, and the
    /// search for its runs says why it is impossible.
    pub(super) fn seek_starved_timer(&self, system: &dyn Explain, quota: Quota) -> traversal::Ended<()> {
        let onward = self.question.start.map(|start| Onward::new(system, start));
        let searched: &dyn Explain = match &onward {
            None => system,
            Some(Some(onward)) => onward,
            Some(None) => return traversal::Ended::Found(()),
        };

        let has_room = self.within(quota.states as usize);
        let mut successors = Successors::default();
        let ended = Traversal::new(searched.initial(), Order::BreadthFirst).search(has_room, |state, traversal| {
            searched.successors(state, &mut successors);
            for (index, step) in successors.iter().enumerate() {
                traversal.add(index, step.after(state));
            }

            let is_due = traversal.current().is_multiple_of(EXAMINED_STATES);
            let is_over = || system.internals().log.shortcuts().has_looping_wait || quota.is_code_work_spent(system);
            (is_due && is_over()).then_some(())
        });

        let shortcuts = system.internals().log.shortcuts();
        match ended {
            _ if shortcuts.has_looping_wait => traversal::Ended::Found(()),
            traversal::Ended::Exhausted if !shortcuts.has_presumed_answer => traversal::Ended::Exhausted,
            _ => traversal::Ended::Limit,
        }
    }

    /// Whether a bound of the model may cut a run of the question while that run waits for the goal of a property.
    ///
    /// In doubt the result is `true`, which can only leave the property undecided. That is so if the traversal of
    /// [`is_cut_before_goal`] ends at a limit, or `system` lacks a step of the start.
    pub(super) fn is_cut(&self, system: &dyn Explain, property_ix: usize, states_max: usize) -> bool {
        let Some(start) = self.question.start else {
            return is_cut_before_goal(system, property_ix, &self.within(states_max));
        };
        let Some(onward) = Onward::new(system, start) else { return true };

        is_cut_before_goal(&onward, property_ix, &self.within(states_max))
    }
}

/// Whether a caveat is raised, and is no bound.
pub(super) fn needs_run(caveat: &Caveat) -> bool {
    caveat.is_raised() && !caveat.is_raised_bound()
}
