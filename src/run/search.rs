//! Runs a check by a search.

use std::time::Instant;

use serde_json::{Value as Json, json};

use super::census::CensusOf;
use super::checked::{Checked, Conclusion, Outcome};
use super::judge::{Failure, another_shape, judge};
use super::warning::warnings_of;
use super::worker;
use crate::auto::{Searched, Searches};
use crate::cluster::{Entry, HANDLERS_BEHAVE, Instance, handlers_behave, original_name};
use crate::engine::{
    Checkpoints, Effort, Ended, Exploration, Finding, Link, Method, Path, Paths, Phase, Progress, Resources, Settings,
    Statistics, StopReason, StopWhen, Workers, explore_with,
};
use crate::exit::Exit;
use crate::memory::{Meter, Resident};
use crate::model::{Environment, NoOpDelivery};
use crate::spec::{Check, Expected};
use crate::system::{Evidence, Explain, Observation, PropertyCard, PropertyKind, PropertySet};
use crate::trace::{Bounds, NO_RETURN_STATES_MAX, Trace, analysed_within, in_whole, until_stuck};

/// Options for running a check. They do not affect verdicts or counts.
#[derive(Clone, Copy, Debug)]
pub struct RunOptions {
    /// Number of search threads.
    pub threads: usize,
    /// Which findings get a trace.
    pub paths: Paths,
    /// Overrides when the search may stop early.
    pub stop_when: Option<StopWhen>,
    /// Whether to audit the protocol's code after the search.
    pub audit: bool,
}

/// Runs a check of the protocol of `entry`, by the full search unless the check [names another](Check::method).
pub fn search(check: Check, entry: &dyn Entry, options: RunOptions, progress: &dyn Progress) -> Checked {
    search_with(check, entry, options, Policy::PLAIN, None, Hardware::default(), progress)
}

/// What checks may use besides the memory and the threads of this process.
#[derive(Clone, Copy, Default)]
pub(crate) struct Hardware<'a> {
    pub(crate) disk: Option<&'a std::path::Path>,
    /// Workers, which serve one check at a time.
    pub(crate) link: Option<&'a dyn Link>,
}

/// The options that [`RunOptions`] has no fields for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Policy {
    /// The search of a check that names none.
    pub(crate) method: Method,
    pub(crate) census: CensusOf,
}

impl Policy {
    pub(crate) const PLAIN: Self = Self { method: Method::Full, census: CensusOf::None };
}

/// Like [`search`], with checkpoints, a disk and workers. The identity of the checkpoints is derived from the check.
pub(crate) fn search_with(
    mut check: Check,
    entry: &dyn Entry,
    options: RunOptions,
    policy: Policy,
    checkpoints: Option<Checkpoints>,
    hardware: Hardware<'_>,
    progress: &dyn Progress,
) -> Checked {
    if progress.interrupted() {
        return Checked { check, conclusion: Conclusion::Skipped };
    }
    let (started, resident) = (Instant::now(), Resident::now());
    let system = match entry.build_reduced(&check.instance, check.reductions) {
        Ok(system) => system,
        Err(sentence) => return Checked { check, conclusion: Conclusion::Refused(sentence) },
    };
    let has_equipment = checkpoints.is_some() || hardware.disk.is_some() || hardware.link.is_some() || options.audit;
    let method = match check.method().unwrap_or(policy.method) {
        Method::Auto if has_equipment || check.needs_full_search() => Method::Full,
        method @ (Method::Reduced | Method::Walks) if has_equipment => {
            let sentence = format!("the search `{}` cannot use checkpoints, a disk, workers or --audit", method.word());
            return Checked { check, conclusion: Conclusion::Refused(sentence) };
        }
        method => method,
    };
    let searches = Searches::new(entry, &check.instance).by(method).with(check.reductions);
    let (properties, decidable) = (system.properties().to_vec(), searches.decidable(&*system));
    let expected = |(property_ix, property): (usize, &PropertyCard)| match decidable.contains(property_ix) {
        true => check.expected(property),
        false => check.expected_of_unpreserved(property),
    };
    let expected: Vec<Expected> = properties.iter().enumerate().map(expected).collect();
    let settings = Settings {
        threads: options.threads,
        limits: check.limits,
        stop_when: options.stop_when.unwrap_or_else(|| Check::stop_when(&properties, &expected)),
        paths: options.paths,
        fairness: check.fairness,
        remember_all: options.audit,
    };
    let checkpoints =
        checkpoints.map(|checkpoints| Checkpoints { identity: identity(&check, entry, &properties), ..checkpoints });
    let building = started.elapsed();
    let job = worker::describe(&check, entry, &properties);
    let resources = Resources { disk: hardware.disk, workers: hardware.link.map(|link| Workers { link, job: &job }) };
    let searched = match method {
        Method::Full => {
            explore_with(&*system, &settings, progress, checkpoints.as_ref(), resources).map(Searched::from)
        }
        _ => searches.explore(&*system, &settings, progress),
    };
    let searched = match searched {
        Ok(searched) => searched,
        Err(sentence) => return Checked { check, conclusion: Conclusion::Refused(sentence) },
    };
    let searched_at = Instant::now();
    let warnings = warnings_of(&check, entry, &*system, &searched, progress);
    let mut exploration = searched.into_exploration();
    progress.phase(Phase::Explaining);
    check.set_warnings(&warnings);
    policy.census.add(&mut check, entry, &*system, &exploration, progress);
    let is_violated = |ix: usize| !properties[ix].kind.is_witness() && exploration.findings[ix].is_some();
    let is_clean = exploration.has_seen_all() && !(0..properties.len()).any(is_violated);
    let fingerprint = is_clean.then(|| system.fingerprint()).flatten();
    let properties = with_limits(properties, &entry.not_explored(), system.observation());
    let complaints = if options.audit { system.complaints() } else { Vec::new() };
    let complaints: Vec<String> = complaints.into_iter().map(|sentence| format!("audit: {sentence}")).collect();
    let found = exploration.findings.iter().map(|finding| finding.as_ref()?.path.clone());
    // Traces are reported for the unreduced system.
    let (whole, reduced) = match entry.build(&check.instance) {
        Ok(whole) if !check.reductions.is_none() => (whole, Some(system)),
        Ok(_) | Err(_) => (system, None),
    };
    let consuming = consuming(&check.instance);
    let system_for = |property_ix: usize| -> (&dyn Explain, &Instance) {
        match exploration.deciding(property_ix) {
            Some(second) if second.exploration.method() == Method::Full => (&*second.system, &consuming),
            Some(other) => (&*other.system, &check.instance),
            None => (&*whole, &check.instance),
        }
    };
    let path_of = |(property_ix, path): (usize, Option<Path>)| match &reduced {
        Some(reduced) if std::ptr::addr_eq(system_for(property_ix).0, &*whole) => {
            let path = in_whole(&**reduced, &path?, &*whole)?;
            let is_deadlock = properties[property_ix].kind == PropertyKind::NoDeadlock;
            Some(if is_deadlock { until_stuck(&*whole, path) } else { path })
        }
        Some(_) | None => path,
    };
    let paths: Vec<Option<Path>> = found.enumerate().map(path_of).collect();
    let trace_of = |(property_ix, path): (usize, &Option<Path>)| {
        let (system, instance) = system_for(property_ix);
        Some(Trace::of(system, path.as_ref()?, instance, property_ix))
    };
    let mut traces: Vec<Option<Trace>> = paths.iter().enumerate().map(trace_of).collect();
    let mut failures = judge(&properties, &expected, check.lock, &exploration);
    for (property_ix, trace) in traces.iter().enumerate() {
        let shape = check.shapes.get(&properties[property_ix].name);
        failures.extend(trace.iter().zip(shape).filter_map(|(trace, shape)| another_shape(property_ix, shape, trace)));
    }
    // A panic is never the violation that a check expects.
    for (property_ix, trace) in traces.iter().enumerate() {
        let panicked = trace.as_ref().filter(|trace| Evidence::is_of_panic(&trace.evidence));
        if let (Some(trace), Expected::Violated { .. }) = (panicked, expected[property_ix]) {
            failures.push(Failure::Violated { property_ix, steps: trace.steps.len() as u32 });
        }
    }
    // Analysing a violation needs more searches, so do it only for failures, and within the limits.
    let is_in_time = || check.limits.time.is_none_or(|time| started.elapsed() < time);
    let memory = Meter::since(resident, check.limits.memory_bytes);
    let should_continue = || is_in_time() && !memory.is_exhausted() && !progress.interrupted();
    let bounds = Bounds::new(&should_continue, check.limits.memory_bytes);
    let is_read = |property_ix: usize| {
        exploration.refused.is_none() && failures.iter().any(|failure| failure.property_ix() == Some(property_ix))
    };
    for (property_ix, (trace, path)) in traces.iter_mut().zip(&paths).enumerate() {
        if let (Some(path), true) = (path, is_read(property_ix)) {
            *trace = trace.take().map(|trace| {
                analysed_within(trace, system_for(property_ix).0, path, Some(entry), NO_RETURN_STATES_MAX, &bounds)
            });
        }
    }
    if let Some(refused) = &exploration.refused {
        // Confirmed findings stand. The other failures are only consequences of this one.
        failures.retain(|failure| matches!(failure, Failure::Violated { .. } | Failure::WitnessReached { .. }));
        failures.push(Failure::Unsound { sentence: refused.clone() });
    }
    failures.extend(complaints.into_iter().map(|sentence| Failure::Unsound { sentence }));
    if check.undecided_allowed {
        failures.retain(|failure| failure.exit() != Exit::Undecided);
    }
    for (finding, path) in exploration.findings.iter_mut().zip(&paths) {
        if let (Some(Finding { depth, path: Some(_) }), Some(path)) = (finding, path) {
            *depth = path.steps.len() as u32;
        }
    }
    exploration.statistics.elapsed_us += (building + searched_at.elapsed()).as_micros() as u64;
    let outcome = Outcome { properties, expected, exploration, traces, failures, fingerprint };
    Checked { check, conclusion: Conclusion::Searched(Box::new(outcome)) }
}

/// The result of an abandoned search: its statistics so far and, if known, why it did not finish.
pub fn left_behind(
    check: Check,
    entry: &dyn Entry,
    statistics: Statistics,
    cut: StopReason,
    sentence: Option<String>,
) -> Checked {
    let properties = entry.properties().into_iter().chain([handlers_behave()]).collect();
    let mut outcome = unfinished(&check, properties, statistics, cut);
    outcome.failures.splice(..0, sentence.map(|sentence| Failure::NoReturn { cut, sentence }));
    Checked { check, conclusion: Conclusion::Searched(Box::new(outcome)) }
}

/// The outcome of a search that has decided nothing.
pub(super) fn unfinished(
    check: &Check,
    properties: Vec<PropertyCard>,
    statistics: Statistics,
    cut: StopReason,
) -> Outcome {
    let expected: Vec<Expected> = properties.iter().map(|property| check.expected(property)).collect();
    let exploration = Exploration {
        ended: Ended::Cut(cut),
        findings: vec![None; properties.len()],
        graph_cut: None,
        future: None,
        unpreserved: PropertySet::EMPTY,
        refused: None,
        statistics,
        effort: Effort::default(),
    };
    let (failures, traces) = (judge(&properties, &expected, None, &exploration), vec![None; properties.len()]);
    Outcome { properties, expected, exploration, traces, failures, fingerprint: None }
}

/// The same instance with ignored messages consumed. Deadlock and liveness traces use it.
fn consuming(instance: &Instance) -> Instance {
    let environment = Environment { no_op: NoOpDelivery::Consume, ..instance.environment.clone() };
    Instance { environment, ..instance.clone() }
}

/// Adds what is not explored, and what is known about the observation of real nodes, to the claim of `handlers-behave`.
/// [`Outcome`] cannot get fields for them: [`Outcome::not_explored`] and [`Outcome::observation`] read them from there.
fn with_limits(
    mut properties: Vec<PropertyCard>,
    not_explored: &[&str],
    observation: Option<Observation>,
) -> Vec<PropertyCard> {
    if let Some(card) = properties.iter_mut().find(|card| card.name == HANDLERS_BEHAVE) {
        let omitted =
            not_explored.iter().map(|phrase| format!("{}{}", Outcome::NOT_EXPLORED, phrase.replace(';', ",")));
        for clause in omitted.chain(observation.map(|observation| observation.clause().to_owned())) {
            card.about = format!("{}; {clause}", card.about);
        }
    }
    properties
}

/// The settings that must match for a checkpoint to be resumed.
fn identity(check: &Check, entry: &dyn Entry, properties: &[PropertyCard]) -> Json {
    let properties: Vec<String> = properties.iter().map(|card| format!("{} ({:?})", card.name, card.kind)).collect();
    let mut identity = json!({ "instance": check.instance, "properties": properties });
    identity["instance"]["protocol"] = original_name(entry).into();
    if let Some(revision) = entry.revision(&check.instance) {
        identity["revision"] = revision.into();
    }
    if !check.reductions.is_none() {
        identity["reductions"] = check.reductions.words().into();
    }
    identity
}
