//! Runs a check by a search.

use std::time::Instant;

use indexmap::IndexSet;
use serde_json::{Value as Json, json};

use super::census::CensusOf;
use super::checked::{CheckConclusion, CheckOutcome, CheckResult};
use super::confirm::caveats::confirmed;
use super::confirm::faults::TakenSteps;
use super::interrupt::Until;
use super::judge::{Failure, another_shape, failures_of, is_proof_despite_reductions};
use super::unsupported::Unsupported;
use super::warning::{Warning, cut_runs, is_proved, warnings_of};
use super::worker;
use crate::auto::{Decided, Searches};
use crate::cancel;
use crate::cluster::{Entry, HANDLERS_BEHAVE, Instance, handlers_behave, original_name};
use crate::engine::{
    Checkpoints, Decisions, Ended, Finding, Link, Method, Path, Paths, Phase, Progress, Resources, SearchRun, Settings,
    Statistics, StopReason, StopWhen, Verdict, Workers, decide_with,
};
use crate::exit::Exit;
use crate::memory::{Meter, Resident};
use crate::model::{Environment, NoOpDelivery};
use crate::running::attempt;
use crate::spec::{CheckRequest, Expected};
use crate::system::{CaveatKind, Explain, Omissions, PropertyCard, PropertyKind, PropertySet};
use crate::trace::{Bounds, NO_RETURN_STATES_MAX, Trace, analysed_within, breakdown, in_whole, until_stuck};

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

/// What checks may use besides the memory and the threads of this process.
#[derive(Clone, Copy, Default)]
pub(crate) struct Hardware<'a> {
    pub(crate) disk: Option<&'a std::path::Path>,
    /// Workers, which serve one check at a time.
    pub(crate) link: Option<&'a dyn Link>,
}

/// The defaults of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Policy {
    /// The search of a check that names none.
    pub(crate) method: Method,
    pub(crate) census: CensusOf,
}

impl Policy {
    pub(crate) const PLAIN: Self = Self { method: Method::Full, census: CensusOf::None };
}

/// Runs a check of the protocol of `entry`. The identity of the checkpoints is derived from the check.
pub(crate) fn search_with(
    check: CheckRequest,
    entry: &dyn Entry,
    options: RunOptions,
    policy: Policy,
    checkpoints: Option<Checkpoints>,
    hardware: Hardware<'_>,
    progress: &dyn Progress,
) -> CheckResult {
    if progress.interrupted() {
        return CheckResult { check, conclusion: CheckConclusion::Skipped };
    }
    if let Some(option) =
        check.programs.as_ref().and_then(|_| impossible_for_programs(&check, options, checkpoints.is_some(), hardware))
    {
        let sentence = format!("a check of programs cannot use {option}: its states are in one process and its server");
        return CheckResult { check, conclusion: CheckConclusion::Rejected(sentence) };
    }
    let (started, resident) = (Instant::now(), Resident::now());
    let system = match entry.build_reduced(&check.instance, check.reductions) {
        Ok(system) => system,
        Err(sentence) => return CheckResult { check, conclusion: CheckConclusion::Rejected(sentence) },
    };
    let has_equipment = checkpoints.is_some() || hardware.disk.is_some() || hardware.link.is_some() || options.audit;
    let method = match check.method.unwrap_or(policy.method) {
        Method::Auto if has_equipment || check.needs_full_search() => Method::Full,
        method @ (Method::Reduced | Method::Commuting | Method::Decoupled | Method::Walks) if has_equipment => {
            let sentence =
                format!("the search `{}` cannot use checkpoints, a disk, workers or --rerun-handlers", method.word());
            return CheckResult { check, conclusion: CheckConclusion::Rejected(sentence) };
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
        stop_when: options.stop_when.unwrap_or_else(|| match check.programs {
            // Each further state may start processes, also after a refusal.
            Some(_) => StopWhen::Violated,
            None => CheckRequest::stop_when(&properties, &expected),
        }),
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
        Method::Full => decide_with(&*system, &settings, progress, checkpoints.as_ref(), resources).map(Decided::from),
        _ => searches.decide(&*system, &settings, progress),
    };
    let searched = match searched {
        Ok(searched) => searched,
        Err(sentence) => return CheckResult { check, conclusion: CheckConclusion::Rejected(sentence) },
    };
    let searched_at = Instant::now();
    let progress_in_time = Until::new(progress, cancel::deadline(started, check.limits.time));
    let mut warnings = warnings_of(&check, entry, &*system, &searched, &progress_in_time);
    let Omissions { mut not_explored, notes, mut raised, cutting } = searched.omissions(&*system);
    warnings.extend(cut_runs(&cutting, &properties, searched.decisions()));
    let mut decisions = searched.into_decisions();
    let needs_sample = is_proved(&properties, &decisions) && !decisions.has_seen_all();
    let sampled_steps =
        needs_sample.then(|| TakenSteps::after_proof(&check, entry, &decisions, &progress_in_time)).flatten();
    progress.phase(Phase::Explaining);
    warnings.extend(policy.census.notes(&check, &*system, &decisions));
    let census = policy.census.take(&check, entry, &*system, &decisions, progress);
    let is_violated = |ix: usize| !properties[ix].kind.is_witness() && decisions.findings()[ix].is_some();
    let is_clean = decisions.has_seen_all() && !(0..properties.len()).any(is_violated);
    let fingerprint = is_clean.then(|| system.fingerprint()).flatten();
    not_explored.extend(check.programs.iter().flat_map(|programs| programs.not_explored()));
    not_explored.splice(..0, entry.not_explored().into_iter().map(str::to_owned));
    if !(0..properties.len()).any(is_violated) {
        warnings.extend(notes.into_iter().map(|sentence| Warning::OfCode { sentence }));
    }
    let is_complete = decisions.has_seen_all() || needs_sample;
    let declared = system.declarations().map(|declarations| attempt(|| declarations.caveats(is_complete)));
    let (observation, refusal) = (system.observation(), system.refusal());
    let problems = if options.audit { system.audit() } else { Vec::new() };
    let found = decisions.findings().iter().map(|finding| finding.as_ref()?.path.clone());
    // Traces are reported for the unreduced system.
    let (whole, reduced) = match entry.build(&check.instance) {
        Ok(whole) if !check.reductions.is_none() => (whole, Some(system)),
        Ok(_) | Err(_) => (system, None),
    };
    let consuming = consuming(&check.instance);
    let setting = whole.declarations().and_then(crate::system::Declarations::setting);
    let system_for = |property_ix: usize| -> (&dyn Explain, &Instance) {
        let search = decisions.deciding(property_ix);
        match &search.system {
            Some(second) if matches!(search.method, Method::Full | Method::Commuting | Method::Decoupled) => {
                (&**second, &consuming)
            }
            Some(other) => (&**other, &check.instance),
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
    let violations = || (0..properties.len()).filter(|ix| is_violated(*ix));
    let refused = violations().filter_map(|ix| match (system_for(ix), &paths[ix]) {
        ((system, instance), Some(path)) => Unsupported::at_end(system, path, instance, ix),
        // Without a path, any refusal may be the finding.
        ((system, _), None) => {
            Some(Unsupported { refusal: refusal.clone().or_else(|| system.refusal())?, trace: None })
        }
    });
    if let Some(first) = refused.min_by_key(|one| one.trace.as_ref().map_or(usize::MAX, |trace| trace.steps.len())) {
        return CheckResult { check, conclusion: CheckConclusion::Unsupported(Box::new(first)) };
    }
    let declared = match declared.transpose() {
        Ok(declared) => declared.unwrap_or_default(),
        Err(breakdown) => return CheckResult { check, conclusion: CheckConclusion::of_breakdown(breakdown) },
    };
    let trace_of = |(property_ix, path): (usize, &Option<Path>)| {
        let (system, instance) = system_for(property_ix);
        Some(Trace::of(system, path.as_ref()?, instance, property_ix))
    };
    let mut traces: Vec<Option<Trace>> = paths.iter().enumerate().map(trace_of).collect();
    let mut failures = failures_of(&properties, &expected, check.lock, &decisions);
    failures.retain(|failure| !is_proof_despite_reductions(&check, failure));
    for (property_ix, trace) in traces.iter().enumerate() {
        let shape = check.shapes.get(&properties[property_ix].name);
        failures.extend(trace.iter().zip(shape).filter_map(|(trace, shape)| another_shape(property_ix, shape, trace)));
    }
    // A panic is never the violation that a check expects.
    for (property_ix, path) in paths.iter().enumerate() {
        let is_expected = matches!(expected[property_ix], Expected::Violated { .. });
        let path = path.as_ref().filter(|_| is_expected && properties[property_ix].name != HANDLERS_BEHAVE);
        if let Some(path) = path.filter(|path| breakdown(system_for(property_ix).0, path, property_ix).is_some()) {
            failures.push(Failure::Violated { property_ix, steps: path.steps.len() as u32 });
        }
    }
    // Analysing a violation needs more searches, so do it only for failures, and within the limits.
    let is_in_time = || check.limits.time.is_none_or(|time| started.elapsed() < time);
    let memory = Meter::since(resident, check.limits.memory_bytes);
    let should_continue = || is_in_time() && !memory.is_exhausted() && !progress.interrupted();
    let bounds = Bounds::new(&should_continue, check.limits.memory_bytes);
    // A counterexample is real whatever else the search has left out.
    let rests_on_all_runs =
        |ix: usize| matches!(decisions.verdict(ix, properties[ix].kind), Verdict::Holds | Verdict::Unreachable);
    if !(0..properties.len()).any(rests_on_all_runs) {
        raised.clear();
    }
    for caveat in confirmed(raised, entry, &check.instance, &should_continue).into_iter().chain(declared) {
        match caveat.kind() {
            CaveatKind::NotExplored => not_explored.push(caveat.text().to_owned()),
            _ => warnings.push(Warning::Declared(caveat)),
        }
    }
    let not_explored = Vec::from_iter(IndexSet::<String>::from_iter(not_explored));
    let is_read = |property_ix: usize| {
        decisions.first().unsound.is_none() && failures.iter().any(|failure| failure.property_ix() == Some(property_ix))
    };
    for (property_ix, (trace, path)) in traces.iter_mut().zip(&paths).enumerate() {
        if let (Some(path), true) = (path, is_read(property_ix)) {
            *trace = trace.take().map(|trace| {
                let system = system_for(property_ix).0;
                let analyse =
                    || analysed_within(trace.clone(), system, path, Some(entry), NO_RETURN_STATES_MAX, &bounds);
                cancel::within(cancel::deadline(started, check.limits.time), analyse).unwrap_or(trace)
            });
        }
    }
    if let Some(refused) = &decisions.first().unsound {
        // Confirmed findings stand. The other failures are only consequences of this one.
        failures.retain(|failure| matches!(failure, Failure::Violated { .. } | Failure::WitnessReached { .. }));
        failures.push(Failure::Unsound { sentence: refused.clone() });
    }
    failures.extend(problems.iter().map(|problem| Failure::Unsound { sentence: format!("audit: {problem}") }));
    if check.undecided_allowed {
        failures.retain(|failure| failure.exit() != Exit::Undecided);
    }
    for (finding, path) in decisions.findings_mut().iter_mut().zip(&paths) {
        if let (Some(Finding { depth, path: Some(_) }), Some(path)) = (finding, path) {
            *depth = path.steps.len() as u32;
        }
    }
    decisions.first_mut().statistics.elapsed_us += (building + searched_at.elapsed()).as_micros() as u64;
    let outcome = CheckOutcome {
        properties,
        expected,
        decisions,
        traces,
        failures,
        fingerprint,
        warnings,
        census,
        not_explored,
        observation,
        setting,
        sampled_steps,
        switched_off: Vec::new(),
    };
    CheckResult { check, conclusion: CheckConclusion::Searched(Box::new(outcome)) }
}

/// The option that a check of programs has and cannot use.
fn impossible_for_programs(
    check: &CheckRequest,
    options: RunOptions,
    has_checkpoints: bool,
    hardware: Hardware<'_>,
) -> Option<&'static str> {
    let used = [
        (hardware.link.is_some(), "workers"),
        (has_checkpoints, "checkpoints"),
        (options.audit, "--rerun-handlers"),
        (!matches!(check.method, None | Some(Method::Auto | Method::Full)), "another search than `full`"),
    ];
    used.into_iter().find_map(|(is_used, option)| is_used.then_some(option))
}

/// The result of an abandoned search: its statistics so far and, if known, why it did not finish.
pub(crate) fn abandoned(
    check: CheckRequest,
    entry: &dyn Entry,
    statistics: Statistics,
    cut: StopReason,
    sentence: Option<String>,
) -> CheckResult {
    let properties = entry.properties().into_iter().chain([handlers_behave()]).collect();
    let mut outcome = unfinished(&check, properties, statistics, cut);
    outcome.failures.splice(..0, sentence.map(|sentence| Failure::NoReturn { cut, sentence }));
    CheckResult { check, conclusion: CheckConclusion::Searched(Box::new(outcome)) }
}

/// The outcome of a search that has decided nothing.
pub(super) fn unfinished(
    check: &CheckRequest,
    properties: Vec<PropertyCard>,
    statistics: Statistics,
    cut: StopReason,
) -> CheckOutcome {
    let expected: Vec<Expected> = properties.iter().map(|property| check.expected(property)).collect();
    let search = SearchRun::new(Method::Full, Ended::Cut(cut), PropertySet::ALL, statistics);
    let decisions = Decisions::new(search, vec![None; properties.len()]);
    let (failures, traces) = (failures_of(&properties, &expected, None, &decisions), vec![None; properties.len()]);
    let (fingerprint, warnings, census, not_explored, observation) = Default::default();
    CheckOutcome {
        properties,
        expected,
        decisions,
        traces,
        failures,
        fingerprint,
        warnings,
        census,
        not_explored,
        observation,
        setting: None,
        sampled_steps: None,
        switched_off: Vec::new(),
    }
}

/// The same instance with ignored messages consumed. Deadlock and liveness traces use it.
fn consuming(instance: &Instance) -> Instance {
    let environment = Environment { no_op: NoOpDelivery::Consume, ..instance.environment.clone() };
    Instance { environment, ..instance.clone() }
}

/// The settings that must match for a checkpoint to be resumed.
fn identity(check: &CheckRequest, entry: &dyn Entry, properties: &[PropertyCard]) -> Json {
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
