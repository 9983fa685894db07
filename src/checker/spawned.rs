//! A running or finished check, behind stateright's trait.

use std::sync::{Arc, Once, OnceLock};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use quorate_core::engine::{StopReason, Verdict};
use quorate_core::foreign::{CheckFailure, CheckOptions, Checkable, Conclusion, ModelRun, Monitor, Route};
use stateright::report::{ReportData, ReportDiscovery, Reporter};
use stateright::{Checker, CheckerVisitor, Expectation, HasDiscoveries, Model, Path, Property};

use super::{messages, shown};

pub(super) type Visitor<M> = Box<dyn CheckerVisitor<M> + Send + Sync>;

type CheckEnd<S> = Result<Conclusion<S>, CheckFailure<S>>;

/// What the search shares with the caller.
struct Shared<M: Model> {
    route: Route<M>,
    monitor: Monitor,
    end: OnceLock<CheckEnd<M::State>>,
    /// For waits with a timeout, which a `OnceLock` lacks.
    is_done: Mutex<bool>,
    done: Condvar,
}

/// A check of a stateright model. Its methods are those of [`Checker`].
///
/// Discoveries and assertions wait for the end of the search. They panic, as `join` and `report` do, if the model has
/// panicked or cannot be checked. Dropping the checker ends the search.
///
/// The path to an example of `sometimes` is built when it is first read. After the search, that repeats the search up to
/// the last example. `join` and `assert_properties` read none.
///
/// Equal states, messages and histories of actors are stored once, so their `==` must read every field that matters.
/// A sample of them is also compared by `Debug`. If two differ, the search starts again without sharing them.
///
/// # Differences from stateright
///
/// A failed assertion names the one that applies.
///
/// | | stateright | quorate |
/// |---|---|---|
/// | states are the same if | their hashes are equal | they are also equal by `==` |
/// | a search that stops early | passes | fails, unless [that is allowed](super::QuorateBuilder::allow_incomplete) |
/// | states at `target_max_depth` | are counted | are also checked |
/// | `eventually` is violated by | the first path to a state without a successor | any [fair](super::QuorateBuilder::fairness) run that stops or loops |
/// | a run that leaves the boundary before its goal | violates `eventually` if it has no other step | makes the search incomplete |
/// | an unknown name in an assertion | has no discovery | is an error |
pub struct QuorateChecker<M: Model> {
    shared: Arc<Shared<M>>,
    properties: Vec<Property<M>>,
    thread: Option<JoinHandle<()>>,
    allows_incomplete: bool,
    warned: Once,
    /// Indexed by property: the runs of the examples that were first read after the search.
    witness_runs: OnceLock<Vec<Option<ModelRun<M::State>>>>,
}

/// The indices of the properties with this name. Only an `ActorModel` makes names unique.
#[track_caller]
pub(super) fn named<M: Model>(properties: &[Property<M>], name: &str) -> Vec<usize> {
    let names: Vec<_> = properties.iter().map(|property| property.name).collect();
    assert!(names.contains(&name), "{}", messages::unknown_property(name, &names));
    (0..names.len()).filter(|ix| names[*ix] == name).collect()
}

impl<M: Checkable> QuorateChecker<M> {
    #[track_caller]
    pub(super) fn spawn(
        route: Route<M>,
        options: CheckOptions,
        visitor: Option<Visitor<M>>,
        allows_incomplete: bool,
    ) -> Self {
        let properties = route.model().properties();
        if let HasDiscoveries::AllOf(names) | HasDiscoveries::AnyOf(names) = &options.finish_when {
            for name in names {
                named(&properties, name);
            }
        }
        let monitor = Monitor::new(options);
        let shared =
            Arc::new(Shared { route, monitor, end: OnceLock::new(), is_done: Mutex::new(false), done: Condvar::new() });
        let search = {
            let shared = Arc::clone(&shared);
            move || {
                let end = shared.end.get_or_init(|| shared.route.check(&shared.monitor, visitor.as_deref()));
                *shared.is_done.lock() = true;
                shared.done.notify_all();
                // A caller that has taken the handle learns of a failure from it.
                if end.is_err() {
                    std::panic::resume_unwind(Box::new("the check has failed"));
                }
            }
        };
        let thread =
            std::thread::Builder::new().name("quorate".to_owned()).spawn(search).expect("a thread can be started");
        Self {
            shared,
            properties,
            thread: Some(thread),
            allows_incomplete,
            warned: Once::new(),
            witness_runs: OnceLock::new(),
        }
    }

    pub(super) fn route(&self) -> &Route<M> {
        &self.shared.route
    }

    /// Waits for the search.
    pub(super) fn end(&self) -> &CheckEnd<M::State> {
        self.shared.end.wait()
    }

    fn wait_at_most(&self, time: Duration) {
        let mut is_done = self.shared.is_done.lock();
        self.shared.done.wait_while_for(&mut is_done, |is_done| !*is_done, time);
    }

    #[track_caller]
    fn conclusion(&self) -> &Conclusion<M::State> {
        match self.end() {
            Ok(conclusion) => conclusion,
            Err(failure) => panic!("{}", shown::failure(self.route(), failure)),
        }
    }

    /// Waits for the search, and returns the counterexample or the example of a property.
    #[track_caller]
    pub(super) fn run(&self, ix: usize) -> Option<&ModelRun<M::State>> {
        let monitor = &self.shared.monitor;
        if self.properties[ix].expectation == Expectation::Sometimes {
            monitor.ask_for_witnesses();
        }

        let conclusion = self.conclusion();
        if !conclusion.unbuilt().contains(ix) {
            return conclusion.runs[ix].as_ref();
        }
        let runs = self.witness_runs.get_or_init(|| self.route().witness_runs(conclusion, monitor));
        Some(runs[ix].as_ref().expect("the model gives the same results as during the search"))
    }

    fn path(&self, run: &ModelRun<M::State>) -> Path<M::State, M::Action> {
        run.path(self.model()).expect("the model gives the same results as during the search")
    }

    /// Warns if the lack of a discovery proves less than it seems to.
    fn warn_about(&self, ix: usize) {
        let monitor = &self.shared.monitor;
        if let Some(caveat) = messages::caveat(self.conclusion(), ix, monitor) {
            self.warned.call_once(|| messages::warn(&caveat));
        }
    }

    #[track_caller]
    fn assert_no_run(&self, ix: usize) {
        let Property { name, expectation, .. } = &self.properties[ix];
        let Some(run) = self.run(ix) else { return };
        panic!(
            "Unexpected \"{name}\" {}\n\n{}\nLast state: {:?}\n{}",
            self.discovery_classification(name),
            shown::discovery(self.route(), run, ix),
            run.end(),
            messages::differences(self.route(), &self.shared.monitor, run, expectation),
        );
    }

    #[track_caller]
    fn assert_decided(&self, ix: usize) {
        let verdict = self.conclusion().verdicts[ix];
        if matches!(verdict, Verdict::Undecided(_)) && !self.allows_incomplete {
            panic!("{}\n{}", self.not_found(ix), messages::INCOMPLETE_REMEDY);
        }
        self.warn_about(ix);
    }

    /// Whether stateright accepts a path as a discovery.
    fn shows(&self, property: &Property<M>, path: Path<M::State, M::Action>) -> bool {
        let is_true = |state: &M::State| (property.condition)(self.model(), state);
        match property.expectation {
            Expectation::Always => !is_true(path.last_state()),
            Expectation::Sometimes => is_true(path.last_state()),
            Expectation::Eventually => {
                self.model().next_states(path.last_state()).is_empty() && !path.into_states().iter().any(is_true)
            }
        }
    }

    fn not_found(&self, ix: usize) -> String {
        messages::not_found(self.properties[ix].name, self.conclusion(), ix, &self.shared.monitor)
    }
}

impl<M: Model> Drop for QuorateChecker<M> {
    fn drop(&mut self) {
        // A caller that has taken the handle may still wait for it.
        if self.thread.is_some() {
            self.shared.monitor.cancel();
        }
    }
}

impl<M: Checkable> Checker<M> for QuorateChecker<M> {
    fn model(&self) -> &M {
        self.route().model()
    }

    fn state_count(&self) -> usize {
        self.shared.monitor.state_count()
    }

    fn unique_state_count(&self) -> usize {
        self.shared.monitor.unique_state_count()
    }

    fn max_depth(&self) -> usize {
        self.shared.monitor.max_depth()
    }

    #[track_caller]
    #[allow(clippy::disallowed_types, reason = "the trait returns it")]
    fn discoveries(&self) -> std::collections::HashMap<&'static str, Path<M::State, M::Action>> {
        self.shared.monitor.ask_for_witnesses();
        let Conclusion { verdicts, runs, .. } = self.conclusion();
        // After `finish_when`, the caller expects to get only some.
        let is_expected = |ix: &usize| verdicts[*ix] == Verdict::Undecided(StopReason::Stopped);
        (0..runs.len()).filter(|ix| !is_expected(ix)).for_each(|ix| self.warn_about(ix));
        let named = self.properties.iter().enumerate();
        named.filter_map(|(ix, property)| Some((property.name, self.path(self.run(ix)?)))).collect()
    }

    #[track_caller]
    fn discovery(&self, name: &'static str) -> Option<Path<M::State, M::Action>> {
        let runs = &self.conclusion().runs;
        let named = (0..runs.len()).filter(|ix| self.properties[*ix].name == name);
        named.inspect(|ix| self.warn_about(*ix)).find_map(|ix| Some(self.path(self.run(ix)?)))
    }

    fn handles(&mut self) -> Vec<JoinHandle<()>> {
        self.thread.take().into_iter().collect()
    }

    fn is_done(&self) -> bool {
        self.shared.end.get().is_some()
    }

    #[track_caller]
    fn join(mut self) -> Self {
        self.conclusion();
        drop(self.thread.take().map(JoinHandle::join));
        self
    }

    #[track_caller]
    fn join_and_report<R: Reporter<M>>(self, reporter: &mut R) -> Self {
        self.report(reporter)
    }

    // The default would report "done" after a panic, and sleep past the end of the search.
    #[track_caller]
    fn report<R: Reporter<M>>(self, reporter: &mut R) -> Self {
        self.shared.monitor.ask_for_witnesses();
        let started = Instant::now();
        let data = |done| ReportData {
            total_states: self.state_count(),
            unique_states: self.unique_state_count(),
            max_depth: self.max_depth(),
            duration: started.elapsed(),
            done,
        };
        while !self.is_done() {
            reporter.report_checking(data(false));
            self.wait_at_most(reporter.delay());
        }
        let classified =
            |(name, path)| (name, ReportDiscovery { path, classification: self.discovery_classification(name) });
        let discoveries = self.discoveries().into_iter().map(classified).collect();
        reporter.report_checking(data(true));
        reporter.report_discoveries(self.model(), discoveries);
        self.join()
    }

    #[track_caller]
    fn assert_properties(&self) {
        let runs = &self.conclusion().runs;
        let is_example = |ix: usize| self.properties[ix].expectation == Expectation::Sometimes;
        // A violation comes first: it may be why the search has stopped.
        for ix in (0..runs.len()).filter(|ix| !is_example(*ix)) {
            self.assert_no_run(ix);
        }
        for ix in (0..runs.len()).filter(|ix| !self.conclusion().has_discovery(*ix)) {
            assert!(!is_example(ix), "{}", self.not_found(ix));
            self.assert_decided(ix);
        }
    }

    #[track_caller]
    fn assert_any_discovery(&self, name: &'static str) -> Path<M::State, M::Action> {
        let ixs = named(&self.properties, name);
        for ix in &ixs {
            if let Some(run) = self.run(*ix) {
                return self.path(run);
            }
        }
        panic!("{}", self.not_found(ixs[0]))
    }

    // The default rejects every loop, even the one that was found.
    #[track_caller]
    fn assert_discovery(&self, name: &'static str, actions: Vec<M::Action>) {
        let found = self.assert_any_discovery(name).into_actions();
        let model = self.model();
        let mut paths = model.init_states().into_iter().filter_map(|start| Path::from_actions(model, start, &actions));
        assert!(
            found == actions || paths.any(|path| self.shows(&model.property(name), path)),
            "Invalid discovery for \"{name}\", but a valid one was found. found={found:?}"
        );
    }

    #[track_caller]
    fn assert_no_discovery(&self, name: &'static str) {
        for ix in named(&self.properties, name) {
            self.assert_no_run(ix);
            self.assert_decided(ix);
        }
    }
}
