//! Runs a check by random walks.

use std::time::Instant;

use quorate_core::cluster::{BuildError, Entry, HANDLERS_BEHAVE, Instance};
use quorate_core::engine::Path;
use quorate_core::exit::Exit;
use quorate_core::simulate::tally::{self, Tally};
use quorate_core::simulate::{Hit, Progress, Quantity, Simulation, Stopped, WalkPlan, WalkSettings, WalkStrategy};
use quorate_core::sort::Arrange;
use quorate_core::system::caveats::{Caveat, Certainty, Kind, Subject};
use quorate_core::system::{Explain, Feature, Instantiated, PropertyCard, PropertySet, ShowsIn, StepKind, Vacuity};
use quorate_core::trace::{Bounds, Code, Trace, analysed_after_search, canonical, minimise};
use serde::{Deserialize, Serialize};

use crate::run::result::Unsupported;
use crate::spec::{CheckRequest, Expected, nearest};

/// The depth of PCT that finds most of the library's deviations: `docs/performance.md` has the figures.
pub(crate) const PCT_DEPTH: u32 = 5;

/// If the memory holds the tables of fewer walks, it is too small.
const RANGE_WALKS_MIN: u64 = 64;

pub(crate) const NOT_REPEATED: &str = "a walk cannot be repeated: the protocol has changed, or it is not deterministic";

/// How violations are reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportOptions {
    /// Whether paths are minimised first.
    pub minimise: bool,
    /// Whether every violation is reported, once for each canonical form. Otherwise it is the first of each property.
    pub all: bool,
}

/// A check and the result of its walks.
#[derive(Clone, Debug)]
pub struct WalkResult {
    /// The check.
    pub(crate) check: CheckRequest,
    /// The result, or why there is none.
    pub walked: Result<Walked, NotWalked>,
    /// The bounds of the model at which walks were cut, the runs that they lack, and what they have not tested.
    pub(crate) caveats: Vec<Caveat>,
}

/// Why the walks of a check have no result.
#[derive(Clone, Debug, thiserror::Error, Serialize, Deserialize)]
#[serde(untagged)]
pub enum NotWalked {
    /// The instance cannot be built, or a walk cannot be repeated.
    #[error("{0}")]
    Rejected(String),
    #[error("{0}")]
    Unsupported(Box<Unsupported>),
}

/// The result of the walks of a check. Lists are indexed by property.
#[derive(Clone, Debug)]
pub struct Walked {
    /// The properties, including those that every cluster has.
    pub properties: Vec<PropertyCard>,
    /// The expected verdicts.
    pub expected: Vec<Expected>,
    /// What the walks found.
    pub simulation: Simulation,
    /// The names of the estimated quantities.
    pub quantities: Vec<String>,
    /// The reported violations, by property, then by the walk that found it first.
    pub told: Vec<WalkFinding>,
}

/// A violation that a walk found.
#[derive(Clone, Debug)]
pub struct WalkFinding {
    /// The index of the property.
    pub property_ix: usize,
    /// The walk that found it first, from 0.
    pub walk: u64,
    /// How many of the kept violations have the same canonical form.
    pub times: u64,
    /// Steps of the walk up to the violation.
    pub walk_steps: usize,
    /// The counterexample.
    pub trace: Trace,
    /// The counterexample as a code for `quorate replay`.
    pub code: String,
}

/// Runs random walks on the instance of a check. `quantities` are the names of the quantities to estimate.
///
/// # Errors
/// If there is no quantity of that name; the message has the known names.
pub fn walk_check(
    check: CheckRequest,
    entry: &dyn Entry,
    settings: &WalkSettings,
    quantities: &[String],
    reporting: ReportOptions,
    progress: &dyn Progress,
) -> Result<WalkResult, String> {
    let system = match system_of_walks(&check, entry) {
        Ok(system) => system,
        Err(error) => return Ok(WalkResult::failed(check, NotWalked::Rejected(error.to_string()))),
    };
    let read = quantities.iter().map(|name| quantity(&*system, name)).collect::<Result<_, _>>()?;
    let settings = WalkSettings { quantities: read, ..settings.clone() };
    Ok(match take_walks(&check, entry, system, &settings, progress) {
        Ok((system, simulation)) => conclude_walks(check, entry, &*system, simulation, quantities, reporting),
        Err(sentence) => WalkResult::failed(check, NotWalked::Rejected(sentence)),
    })
}

/// The system that the walks of a check take. No other search follows them, so it withholds no step.
pub(crate) fn system_of_walks(check: &CheckRequest, entry: &dyn Entry) -> Result<Box<dyn Explain>, BuildError> {
    let first = entry.build(&check.instance)?;
    match first.instantiated().and_then(Instantiated::widest_environment) {
        Some(environment) => entry.build(&Instance { environment, ..check.instance.to_instance() }),
        None => Ok(first),
    }
}

/// The walks of a check. Those that estimate evaluate no liveness, because they must not end early.
pub(crate) fn walks_of<'a>(check: &CheckRequest, settings: &'a WalkSettings) -> WalkPlan<'a> {
    let judged = if settings.walk_on { PropertySet::EMPTY } else { PropertySet::ALL };
    WalkPlan::new(settings).within(check.limits).judging(judged, check.fairness)
}

/// Takes the walks of a check, and returns the system that their paths belong to.
///
/// Walks fill the tables of a system without end. If they depend on nothing but their numbers, they continue in a new
/// system whenever the tables are large, or reach half of the memory.
pub(crate) fn take_walks(
    check: &CheckRequest,
    entry: &dyn Entry,
    mut system: Box<dyn Explain>,
    settings: &WalkSettings,
    progress: &dyn Progress,
) -> Result<(Box<dyn Explain>, Simulation), String> {
    let is_divisible =
        settings.quantities.is_empty() && settings.strategy != WalkStrategy::Coverage && check.limits.states.is_none();
    let started = Instant::now();
    let mut left = settings.clone();
    let mut tallies = Vec::new();
    loop {
        let plan = walks_of(check, &left);
        let plan = if is_divisible { plan.until_half_of_memory() } else { plan };
        #[expect(clippy::disallowed_methods, reason = "these are the walks that the user has asked for")]
        let mut simulation = plan.take(&*system, progress);
        let continues = is_divisible && simulation.stopped == Stopped::Memory && simulation.walks >= RANGE_WALKS_MIN;
        if !continues && tallies.is_empty() {
            return Ok((system, simulation));
        } else if continues {
            simulation.stopped = Stopped::Count;
        }
        tallies.push(Tally::of(&simulation));
        system = system_of_walks(check, entry)?;
        if !continues {
            let all = tally::combine(&*system, walks_of(check, settings), &tallies).ok_or(NOT_REPEATED)?;
            return Ok((system, Simulation { elapsed_us: started.elapsed().as_micros() as u64, ..all }));
        }
        (left.first_walk, left.walks_max) = (left.first_walk + simulation.walks, left.walks_max - simulation.walks);
        left.time_max = settings.time_max.map(|time| time.saturating_sub(started.elapsed()));
    }
}

/// Turns the findings of walks through `system` into counterexamples.
pub(crate) fn conclude_walks(
    check: CheckRequest,
    entry: &dyn Entry,
    system: &dyn Explain,
    simulation: Simulation,
    quantities: &[String],
    reporting: ReportOptions,
) -> WalkResult {
    let properties = system.properties().to_vec();
    let mut caveats = if simulation.walks_cut > 0 { raised_bounds(system) } else { Vec::new() };
    let mut instance = check.instance.to_instance();
    if let Some(cluster) = system.instantiated() {
        instance.environment.clone_from(cluster.environment());
    }
    caveats.extend(missing_runs(system, &instance));
    let found = report_violations(system, &simulation, &instance, reporting);
    if let Some(sentence) = found
        .iter()
        .find_map(|(_, path)| system.internals().paths.confirm_path(&path.states, &path.steps).err())
        .map(|unsound| unsound.to_string())
    {
        return WalkResult::failed(check, NotWalked::Rejected(sentence));
    }
    let refused = |(found, path): &(WalkFinding, Path)| Unsupported::at_end(system, path, &instance, found.property_ix);
    if let Some(unsupported) = found.iter().find_map(refused) {
        return WalkResult::failed(check, NotWalked::Unsupported(Box::new(unsupported)));
    }
    let analysed_finding = |(found, path): (WalkFinding, Path)| {
        let trace = analysed_after_search(found.trace, system, &path, entry, NO_RETURN_STATES_MAX, &Bounds::NONE);
        WalkFinding { trace, ..found }
    };
    let off = properties_off(&check, entry, &properties, &simulation);
    let walked = Walked {
        expected: properties.iter().map(|property| expected_of_walks(&check, property, &off)).collect(),
        told: found.into_iter().map(analysed_finding).collect(),
        quantities: quantities.to_vec(),
        simulation,
        properties,
    };
    caveats.extend(untested(&check, &walked, off));
    WalkResult { check, walked: Ok(walked), caveats }
}

/// A caveat for each property that the protocol's hints call off, unless a walk has violated or reached it.
///
/// As in a search, a witness of a spec is never off: the spec says whether it is reachable.
fn properties_off(
    check: &CheckRequest,
    entry: &dyn Entry,
    properties: &[PropertyCard],
    simulation: &Simulation,
) -> Vec<Caveat> {
    let hints = entry.internals().advice.hints(&check.instance);
    let mut caveats = Vec::new();
    for (card, hit_count) in properties.iter().zip(&simulation.met) {
        let is_left_to_spec = card.kind.is_witness() && check.place.is_some();
        if let Some(options) = hints.options_for(&card.name).filter(|_| *hit_count == 0 && !is_left_to_spec) {
            let subject = Subject::Off {
                property: card.name.clone(),
                options: options.to_owned(),
                is_named: check.selected.contains(&card.name),
                is_ruled_out: false,
            };
            caveats.push(Caveat::about(Kind::NotTested, subject));
        }
    }
    caveats
}

/// The caveats about what the walks have not tested, with the reasons that `not_tested` of the spec gives. These are the
/// properties that are `off`, and those that no walk has evaluated, if they are selected or are all that the check has.
fn untested(check: &CheckRequest, walked: &Walked, off: Vec<Caveat>) -> Vec<Caveat> {
    let mut caveats = off;

    // Walks for estimates are not meant to test anything.
    if walked.quantities.is_empty() && walked.told.is_empty() && walked.simulation.walks > 0 {
        caveats.extend(unevaluated(check, walked, &caveats));

        let is_named = !check.selected.is_empty() || !check.named_in_expect.is_empty();
        if !is_named && walked.properties.iter().all(|card| card.name == HANDLERS_BEHAVE) {
            caveats.push(Caveat::about(Kind::NoProperty, Subject::Check));
        }
    }

    for caveat in &mut caveats {
        caveat.excuse = caveat.subject.property().and_then(|name| check.not_tested.get(name)).cloned();
    }
    caveats
}

/// A caveat for each property that should hold and that no walk has evaluated. Empty if the user has selected none, and
/// the walks have evaluated another one.
fn unevaluated(check: &CheckRequest, walked: &Walked, off: &[Caveat]) -> Vec<Caveat> {
    let mut caveats = Vec::new();
    let mut has_evaluated_any = false;
    for (ix, card) in walked.properties.iter().enumerate() {
        let is_off = off.iter().any(|caveat| caveat.subject.property() == Some(&card.name));
        if is_off || card.kind.is_witness() || card.name == HANDLERS_BEHAVE {
            continue;
        }

        let has_step = walked.simulation.steps > 0;
        if has_step && walked.simulation.evaluated[ix] > 0 {
            has_evaluated_any = true;
        } else if walked.expected[ix] == Expected::Holds {
            let reason = if has_step { Vacuity::NeverEvaluated } else { Vacuity::Standstill };
            let subject = Subject::Vacuous { property: card.name.clone(), reason };
            caveats.push(Caveat::about(Kind::NotTested, subject));
        }
    }

    if has_evaluated_any && check.selected.is_empty() { Vec::new() } else { caveats }
}

/// What the walks must find of a property. A witness that is `off` may be missing, unless the user has selected it.
fn expected_of_walks(check: &CheckRequest, card: &PropertyCard, off: &[Caveat]) -> Expected {
    let is_excused = off.iter().any(|caveat| caveat.is_expected() && caveat.subject.property() == Some(&card.name));
    if is_excused && card.kind.is_witness() { Expected::Anything } else { check.expected(card) }
}

/// The runs that `check` recovers in further searches, and that no walk takes.
fn missing_runs(system: &dyn Explain, instance: &Instance) -> impl Iterator<Item = Caveat> {
    let shortcuts = system.internals().log.shortcuts();
    let is_fair = system.properties().iter().any(|card| card.kind.assumes_fairness());
    let has_budget = system.internals().views.features().contains(&Feature::AwaitedTimeouts)
        && instance.environment.timeouts.total.bound().is_some();
    let environment = &instance.environment;
    let has_few_resends = shortcuts.retry_bound.is_some_and(|name| environment.assume.iter().all(|it| it != name))
        && environment.can_lose_messages();
    let has_subjects = system.instantiated().is_some_and(|it| it.subject_counts().iter().any(|count| *count > 1));
    let has_other_starts = system.instantiated().is_some_and(|it| it.interrupted_start_count() != Some(0));
    let runs = [
        (has_subjects, "a property with `each` for other nodes than the first"),
        (has_other_starts, "crashes before a save or a fact within the first start of a node"),
        (!shortcuts.seeing_ignored.is_empty(), "states in which an ignored message is gone"),
        (!shortcuts.finer_ticks_ms.is_empty(), "times between two ticks"),
        (shortcuts.has_presumed_answer || is_fair && has_budget, "some timeouts whose answer never comes"),
        (is_fair && has_few_resends, "whether a stuck run only lacks another resend"),
    ];
    let missing = runs.into_iter().filter(|(is_missing, _)| *is_missing);
    missing.map(|(_, runs)| Caveat::new(Kind::NotExplored, format!("{runs}, which `check` covers")))
}

fn raised_bounds(system: &dyn Explain) -> Vec<Caveat> {
    let raised = system.report_internals().notes.omissions(false).into_iter().filter(Caveat::is_raised_bound);
    // Walks call handlers only in real runs.
    let reached = raised.map(|bound| bound.with_certainty(Certainty::Certain));
    reached.chain(system.internals().log.shortcuts().stopped_time()).collect()
}

/// The quantity of this name: `steps`, a kind of action, an observable or a property.
fn quantity(system: &dyn Explain, name: &str) -> Result<Quantity, String> {
    let kinds = StepKind::BASIC;
    let kind = kinds.into_iter().find(|kind| kind.word() == name);
    let observable = system.report_internals().measures.observables().iter().position(|card| card.name == name);
    let property = system.properties().iter().position(|card| card.name == name);
    match (name, observable, property, kind) {
        ("steps", ..) => Ok(Quantity::Steps),
        (_, Some(observable_ix), ..) => Ok(Quantity::Observable(observable_ix)),
        (_, _, Some(property_ix), _) => Ok(Quantity::Property(property_ix)),
        (_, _, _, Some(kind)) => Ok(Quantity::Actions(kind)),
        _ => {
            let observables = system.report_internals().measures.observables().iter().map(|card| card.name.as_str());
            let properties = system.properties().iter().map(|card| card.name.as_str());
            let names: Vec<&str> =
                observables.chain(properties).chain(kinds.map(StepKind::word)).chain(["steps"]).collect();
            let near = nearest(name, names.iter().copied());
            let hint = near
                .map_or_else(|| format!("; known: {}", names.join(", ")), |near| format!("; did you mean `{near}`?"));
            Err(format!("unknown quantity `{name}`{hint}"))
        }
    }
}

/// State limit of the search for a point of no return. It is low because walks are used on systems too large to search.
const NO_RETURN_STATES_MAX: usize = 20_000;

/// The reported violations, each with its path.
fn report_violations(
    system: &dyn Explain,
    simulation: &Simulation,
    instance: &Instance,
    reporting: ReportOptions,
) -> Vec<(WalkFinding, Path)> {
    let is_violation = |property_ix: usize| !system.properties()[property_ix].kind.is_witness();
    let mut reported: Vec<(WalkFinding, Path)> = Vec::new();
    for hit in simulation.meetings.iter().filter(|hit| is_violation(hit.property_ix)) {
        let is_first = reported.iter().all(|(other, _)| other.property_ix != hit.property_ix);
        if !is_first && !reporting.all {
            continue;
        }
        let one = report_violation(system, hit, instance, reporting.minimise);
        let same = |(other, _): &&mut (WalkFinding, Path)| {
            let actions = |reported: &WalkFinding| {
                reported.trace.steps.iter().map(|step| step.action.clone()).collect::<Vec<_>>()
            };
            other.property_ix == one.0.property_ix && actions(other) == actions(&one.0)
        };
        match reported.iter_mut().find(same) {
            Some((other, _)) => other.times += 1,
            None => reported.push(one),
        }
    }
    reported.arrange_by_key(|(reported, _)| (reported.property_ix, reported.walk));
    reported
}

fn report_violation(system: &dyn Explain, hit: &Hit, instance: &Instance, small: bool) -> (WalkFinding, Path) {
    let Hit { property_ix, walk, ref path } = *hit;
    let shown = if small {
        minimise(system, path, instance, property_ix)
    } else {
        canonical(system, path, instance, property_ix)
    };
    let name = &system.properties()[property_ix].name;
    let reported = WalkFinding {
        property_ix,
        walk,
        times: 1,
        walk_steps: path.steps.len(),
        code: Code::of(system, &shown, instance, name).text(),
        trace: Trace::of(system, &shown, instance, property_ix),
    };
    (reported, shown)
}

impl WalkResult {
    pub(in crate::run) fn failed(check: CheckRequest, reason: NotWalked) -> Self {
        Self { check, walked: Err(reason), caveats: Vec::new() }
    }

    /// The exit code without objections. Walks cannot prove absence: an expected finding that no walk hit is undecided, and
    /// an expected absence passes.
    ///
    /// Reaching a state or memory limit makes the run undecided, as in a search, because fewer walks ran than
    /// requested. A time limit is the usual way to size a simulation, so it counts only if no walk ran.
    pub(crate) fn exit(&self) -> Exit {
        match self.walked.as_ref().map(Walked::exit) {
            Err(_) => Exit::Usage,
            Ok(Exit::Undecided) if self.check.undecided_allowed => Exit::Expected,
            Ok(exit) => exit,
        }
    }
}

impl Walked {
    fn exit(&self) -> Exit {
        let start = match self.simulation.stopped {
            Stopped::Interrupted => Exit::Interrupted,
            Stopped::States | Stopped::Memory => Exit::Undecided,
            Stopped::Time if self.simulation.walks == 0 => Exit::Undecided,
            Stopped::Time | Stopped::Count | Stopped::Violation | Stopped::Precision => Exit::Expected,
        };
        (0..self.properties.len()).fold(start, |exit, ix| exit.and(self.exit_of(ix)))
    }

    /// The exit code for one property.
    pub fn exit_of(&self, property_ix: usize) -> Exit {
        let met = self.simulation.met[property_ix] > 0;
        // A run that stops at a violation may not have reached its witnesses yet.
        let stopped = self.simulation.stopped == Stopped::Violation;
        let is_witness = self.properties[property_ix].kind.is_witness();
        match (self.expected[property_ix], met) {
            (Expected::Anything, _) | (Expected::Undecided, false) => Exit::Expected,
            (Expected::Violated { .. } | Expected::Reachable, true) => Exit::Expected,
            (Expected::Violated { .. }, false) => Exit::Undecided,
            (Expected::Reachable, false) if stopped => Exit::Expected,
            (Expected::Reachable, false) => Exit::Undecided,
            (Expected::Holds | Expected::NotSeen | Expected::Unreachable, false) => Exit::Expected,
            (Expected::NotSeen, true) if is_witness => Exit::Expected,
            (Expected::Holds | Expected::NotSeen | Expected::Unreachable | Expected::Undecided, true) => Exit::Differs,
        }
    }

    /// Whether walks can evaluate a property. For one about infinite runs, some walk must have come to rest or repeated
    /// a state.
    pub fn is_asked(&self, property_ix: usize) -> bool {
        self.properties[property_ix].kind.shows_in() != ShowsIn::Graph || self.simulation.evaluated[property_ix] > 0
    }
}
