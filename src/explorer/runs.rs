//! Replaying a code, and forking a run.

use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use quorate_core::cluster::{Entry, Instance, find_entry};
use quorate_core::engine::{Ending, Path};
use quorate_core::memory::{Meter, Resident};
use quorate_core::model::Environment;
use quorate_core::renamed::upgrade_protocol_name;
use quorate_core::settle::Start;
use quorate_core::system::{Explain, FairnessOverride, PropertyKind, ShowsIn, Successors, Word};
use quorate_core::trace::{
    Astray, Bounds, Code, Labels, NO_RETURN_STATES_MAX, NoReturn, Trace, analysed_within, contrast_within,
    instance_of_code, retake, settled_under, start_difference, with_sequel,
};
use serde::Serialize;

use super::library::{IncidentCard, declared_environment};
use super::response::HttpError;
use crate::report::numbers::bytes;
use crate::report::viewer::{Explanation, RunView, Sources};

const RUNS_KEPT: usize = 64;
/// Systems are cached because they memoise their handlers.
const SYSTEMS_KEPT: usize = 6;
/// The longest run. Every property is evaluated after each step.
const STEPS_MAX: usize = 20_000;
/// The most initial states that the page offers.
const STARTS_MAX: usize = 20;
/// Showing a run holds all its states several times. With logs of etcd that took up to this multiple of their JSON text.
const BYTES_PER_JSON_BYTE: u64 = 24;

/// A run through a system.
pub(super) struct Run {
    pub(super) system: Arc<dyn Explain>,
    pub(super) instance: Instance,
    /// That of the check from which the user has come to this run.
    pub(super) fairness: FairnessOverride,
    /// The steps that are shown. After a trap they continue to a standstill.
    pub(super) path: Path,
    /// Those of its code and its trace.
    pub(super) traced: Path,
    /// The property that the code names; may be empty.
    pub(super) wanted: String,
    /// The index of the property that the run violates or witnesses.
    goal: Option<usize>,
    /// The first step of the code that is no longer possible.
    astray: Option<Astray>,
    /// Computed on first use.
    no_return: OnceLock<Option<NoReturn>>,
    labels: OnceLock<Labels>,
}

/// A run as the page receives it.
#[derive(Debug, Serialize)]
pub(super) struct RunReply<'c> {
    #[serde(flatten)]
    view: RunView,
    explanation: Explanation,
    sources: Sources,
    /// Those that have a check of this instance.
    incidents: Vec<IncidentCard<'c>>,
    /// The network and the time that the model declares. If an edit changes them, the page changes those of the run.
    declared: Option<Environment>,
    /// The levels of fairness that its check sets, as `--fairness` takes them.
    fairness: Vec<String>,
    /// The property that the code names; may be empty.
    wanted: String,
    astray: Option<ImpossibleStep>,
    /// The other states in which its model may start, or the first of them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    other_starts: Vec<OtherStart>,
}

#[derive(Debug, Serialize)]
struct OtherStart {
    /// The code of the run without steps.
    code: String,
    /// What differs from the start of the run that is shown.
    text: String,
}

#[derive(Debug, Serialize)]
struct ImpossibleStep {
    step: usize,
    words: String,
    possible: Vec<String>,
}

impl Run {
    pub(super) fn new(
        system: Arc<dyn Explain>,
        instance: Instance,
        fairness: FairnessOverride,
        path: Path,
        wanted: String,
    ) -> Self {
        let no_return = OnceLock::new();
        let labels = OnceLock::new();
        Self {
            path: with_sequel(&*system, &path),
            traced: path,
            system,
            instance,
            fairness,
            wanted,
            goal: None,
            astray: None,
            no_return,
            labels,
        }
    }

    pub(super) fn code(&self) -> String {
        self.code_under(self.fairness)
    }

    /// The code of the same steps in a check with another fairness.
    pub(super) fn code_under(&self, fairness: FairnessOverride) -> String {
        let property = self.goal.map_or(self.wanted.as_str(), |ix| &self.system.properties()[ix].name);
        Code::of(&*self.system, &self.traced, &self.instance, property).with_fairness(fairness).text()
    }

    /// The code of a run that is derived from this one. It keeps the property and the fairness.
    pub(super) fn derived_code(&self, system: &dyn Explain, path: &Path, instance: &Instance) -> String {
        Code::of(system, path, instance, &self.wanted).with_fairness(self.fairness).text()
    }

    pub(super) fn view(&self, labels: &Labels) -> RunView {
        RunView::labelled(&*self.system, &self.path, &self.instance, self.code(), labels)
    }

    fn other_starts(&self) -> Vec<OtherStart> {
        let Some(own) = self.path.states.first() else { return Vec::new() };
        let describe = |state: Box<[Word]>| {
            let text = start_difference(&*self.system, &state, own)?;
            let path = Path { states: vec![state], steps: Vec::new(), ending: Ending::Found };
            Some(OtherStart { code: self.derived_code(&*self.system, &path, &self.instance), text })
        };
        self.system.initial().into_iter().filter(|state| state != own).filter_map(describe).take(STARTS_MAX).collect()
    }

    /// The state after `at` steps.
    pub(super) fn state(&self, at: usize) -> Result<&[Word], HttpError> {
        let state = self.path.states.get(at).map(AsRef::as_ref);
        state.ok_or_else(|| HttpError::bad(format!("the run has only {} steps", self.path.steps.len())))
    }

    /// Its first `at` steps.
    pub(super) fn start(&self, at: usize) -> Result<Start, HttpError> {
        self.state(at).map(|_| Start::of(&*self.system, &self.path, at))
    }

    /// Finds the goal: the property that the code names, or else any that the run violates.
    fn with_goal(mut self) -> Self {
        let cards = self.system.properties();
        let named = cards.iter().position(|card| card.name == self.wanted);
        let others = (0..cards.len()).filter(|ix| Some(*ix) != named && !cards[*ix].kind.is_witness());
        // Liveness is evaluated only if the run ends in a loop.
        let last = self.path.states.last();
        let comes_back = self.path.states.iter().filter(|state| Some(*state) == last).count() > 1;
        let cheap = |ix: &usize| match cards[*ix].kind {
            PropertyKind::AlwaysPossible => false,
            kind => kind.shows_in() != ShowsIn::Graph || comes_back,
        };
        let candidates: Vec<usize> = named.into_iter().chain(others.filter(cheap)).collect();
        let shown = candidates
            .into_iter()
            .find_map(|ix| Some((ix, settled_under(&*self.system, &self.path, ix, self.fairness)?)));
        self.goal = shown.as_ref().map(|(ix, _)| *ix);
        if let Some((_, path)) = shown {
            self.path = with_sequel(&*self.system, &path);
            self.traced = path;
        }
        self
    }
}

/// A cache of recent runs and systems.
pub(super) struct Runs<'c> {
    catalogue: &'c [&'c dyn Entry],
    /// The memory limit of the server.
    pub(super) memory_bytes: u64,
    runs: Mutex<Vec<(String, Arc<Run>)>>,
    systems: Mutex<Vec<(Instance, Arc<dyn Explain>)>>,
}

impl<'c> Runs<'c> {
    pub(super) fn new(catalogue: &'c [&'c dyn Entry], memory_bytes: u64) -> Self {
        Self { catalogue, memory_bytes, runs: Mutex::default(), systems: Mutex::default() }
    }

    pub(super) fn entry(&self, protocol: &str) -> Result<&'c dyn Entry, HttpError> {
        let entry = find_entry(self.catalogue, protocol);
        entry.ok_or_else(|| HttpError::not_found(format!("this program has no protocol `{protocol}`")))
    }

    pub(super) fn view<'i>(&self, run: &Run, incidents: Vec<IncidentCard<'i>>) -> RunReply<'i> {
        let trace = self.trace(run);
        let view = trace.iter().fold(run.view(self.labels(run)), RunView::shown);
        let entry = self.entry(&run.instance.protocol).ok();
        let explanation = Explanation::of(&view, &*run.system, trace.as_ref(), self.labels(run), entry);
        let sources = Sources::of(&*run.system, &run.path, &run.instance);
        let declared = entry.and_then(|entry| declared_environment(entry, &run.instance).ok());
        let astray = run.astray.as_ref().map(|astray| ImpossibleStep {
            step: astray.step,
            words: format!("The protocol has changed: step {} of this run is no longer possible", astray.step),
            possible: astray.enabled.iter().map(|action| self.labels(run).text(action)).collect(),
        });
        RunReply {
            view,
            explanation,
            sources,
            incidents,
            declared,
            fairness: run
                .fairness
                .levels()
                .map(|(class, level)| format!("{}={}", class.word(), level.word()))
                .collect(),
            wanted: run.wanted.clone(),
            astray,
            other_starts: run.other_starts(),
        }
    }

    pub(super) fn labels<'r>(&self, run: &'r Run) -> &'r Labels {
        let of_path = || Labels::of_path(&*run.system, &run.path, &run.instance);
        let of_trace = |trace| Labels::of(&trace, self.catalogue);
        run.labels.get_or_init(|| self.trace(run).map_or_else(of_path, of_trace))
    }

    /// The trace of a counterexample or witness, compared with the correct protocol.
    fn trace(&self, run: &Run) -> Option<Trace> {
        let mut trace = Trace::of(&*run.system, &run.traced, &run.instance, run.goal?);
        if !run.instance.deviations.is_empty() {
            let correct = self.system(&Instance { deviations: Vec::new(), ..run.instance.clone() });
            trace.contrast = correct.ok().and_then(|correct| contrast_within(&*correct, &trace, &Bounds::NONE));
        }
        Some(trace)
    }

    /// The trace with the step that makes its violation unavoidable. This takes a search.
    pub(super) fn analysed(&self, run: &Run) -> Option<Trace> {
        let trace = self.trace(run)?;
        let entry = self.entry(&run.instance.protocol).ok();
        let search = || {
            let meter = Meter::since(Resident::now(), Some(self.memory_bytes));
            let has_memory = || !meter.is_exhausted();
            let bounds = Bounds::new(&has_memory, Some(self.memory_bytes));
            analysed_within(trace.clone(), &*run.system, &run.traced, entry, NO_RETURN_STATES_MAX, &bounds).no_return
        };
        Some(Trace { no_return: *run.no_return.get_or_init(search), ..trace })
    }

    /// Caches the run of a trace, and returns its code. `fairness` is that of its check.
    pub(super) fn import(&self, trace: &Trace, fairness: FairnessOverride) -> Option<String> {
        let system = self.system(&trace.instance).ok()?;
        let goal = system.properties().iter().position(|card| card.name == trace.property);
        let path = retake(&*system, trace, goal?).1?;
        let run = Run { goal, ..Run::new(system, trace.instance.clone(), fairness, path, trace.property.clone()) };
        let code = run.code();
        self.keep(&code, run);
        Some(code)
    }

    /// The system of an instance.
    pub(super) fn system(&self, instance: &Instance) -> Result<Arc<dyn Explain>, HttpError> {
        let mut kept = self.systems.lock();
        if let Some(at) = kept.iter().position(|(other, _)| other == instance) {
            let found = kept.remove(at);
            let system = Arc::clone(&found.1);
            kept.push(found);
            return Ok(system);
        }
        let entry = self.entry(&instance.protocol)?;
        let system: Arc<dyn Explain> = Arc::from(entry.build(instance).map_err(HttpError::bad)?);
        if kept.len() >= SYSTEMS_KEPT {
            kept.remove(0);
        }
        kept.push((instance.clone(), Arc::clone(&system)));
        Ok(system)
    }

    /// A run in a system of its own. A search would fill the tables of the cached one, and labels take longer for each
    /// value in them.
    pub(super) fn in_new_system(&self, run: &Run) -> Result<(Box<dyn Explain>, Path), HttpError> {
        let system = self.entry(&run.instance.protocol)?.build(&run.instance).map_err(HttpError::bad)?;
        let (path, _) = Code::of(&*run.system, &run.path, &run.instance, "").follow_far(&*system);
        if path.steps.len() < run.path.steps.len() {
            return Err(HttpError::new(500, "the protocol's code behaves differently in a second replay"));
        }
        Ok((system, path))
    }

    /// Replays a code, up to its first impossible step.
    pub(super) fn open(&self, text: &str) -> Result<Arc<Run>, HttpError> {
        if let Some(run) = self.kept(text) {
            return Ok(run);
        }
        let mut code = Code::parse(text).map_err(|error| HttpError::bad(error.to_string()))?;
        if code.step_count() > STEPS_MAX {
            return Err(HttpError::bad(format!("the run has more than {STEPS_MAX} steps")));
        }
        upgrade_protocol_name(self.catalogue, &mut code.instance);
        code.instance = instance_of_code(&code, self.entry(&code.instance.protocol)?);
        let system = self.system(&code.instance)?;
        let meter = Meter::since(Resident::now(), Some(self.memory_bytes));
        let (path, astray) = code.follow_while(&*system, &|| !meter.is_exhausted());
        if astray.is_none() && path.steps.len() < code.step_count() {
            // The tables of the system hold the memory.
            self.systems.lock().clear();
            let step = path.steps.len() + 1;
            let limit = bytes(self.memory_bytes);
            return Err(HttpError::new(
                507,
                format!("step {step} of this run needs more than {limit}; raise --memory"),
            ));
        }
        if path.states.is_empty() {
            return Err(HttpError::bad("the system has no initial state"));
        }
        let needed = bytes_to_show(&*system, &path);
        if needed > self.memory_bytes {
            let needed = bytes(needed);
            let left = bytes(self.memory_bytes);
            let message =
                format!("showing this run takes about {needed} of memory, and {left} are allowed; raise --memory");
            return Err(HttpError::new(507, message));
        }
        let run = Run { astray, ..Run::new(system, code.instance, code.fairness, path, code.property) };
        Ok(self.keep(text, run.with_goal()))
    }

    /// The run that has the first `at` steps of another, and then the step with this index.
    pub(super) fn fork(&self, run: &Run, at: usize, index: usize) -> Result<Arc<Run>, HttpError> {
        let here = run.state(at)?;
        if at >= STEPS_MAX {
            return Err(HttpError::bad(format!("a run has at most {STEPS_MAX} steps")));
        }
        let mut successors = Successors::default();
        run.system.successors(here, &mut successors);
        let gone = || HttpError::bad(format!("there is no step {index} here; there are {}", successors.len()));
        let successor = successors.iter().nth(index).ok_or_else(gone)?;
        let mut next = run.path.states[at].clone();
        successor.apply(&mut next);
        let mut path = run.path.clone();
        path.states.truncate(at + 1);
        path.steps.truncate(at);
        path.states.push(next);
        path.steps.push(index);
        path.ending = Ending::Found;
        let run =
            Run::new(Arc::clone(&run.system), run.instance.clone(), run.fairness, path, run.wanted.clone()).with_goal();
        let code = run.code();
        Ok(self.keep(&code, run))
    }

    fn keep(&self, code: &str, run: Run) -> Arc<Run> {
        let run = Arc::new(run);
        let mut kept = self.runs.lock();
        kept.retain(|(other, _)| other != code);
        if kept.len() >= RUNS_KEPT {
            kept.remove(0);
        }
        kept.push((code.to_owned(), Arc::clone(&run)));
        run
    }

    fn kept(&self, code: &str) -> Option<Arc<Run>> {
        let kept = self.runs.lock();
        kept.iter().find(|(other, _)| other == code).map(|(_, run)| Arc::clone(run))
    }
}

/// Estimates the memory for showing a run, from some of its states.
fn bytes_to_show(system: &dyn Explain, path: &Path) -> u64 {
    let json_bytes = |state: &[Word]| serde_json::to_vec(&system.snapshot(state)).map_or(0, |json| json.len());
    let stretches = path.states.chunks(path.states.len().div_ceil(16));
    BYTES_PER_JSON_BYTE
        * stretches.map(|states| states.len() * json_bytes(&states[states.len() / 2])).sum::<usize>() as u64
}
