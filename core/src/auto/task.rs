//! What do all searches of a check share, and how does the finding of one become a result?
//!
//! A *finding* is a counterexample or a witness. A [`Task`] has the limits of the check, and three kinds of system:
//!
//! | system | has | is for |
//! |---|---|---|
//! | the check's own | all properties, and the reductions of the check | the full search |
//! | a [subsystem](PropertySubsystem) | some properties, and no reductions | one reduction, or walks |
//! | the *unreduced* system | all properties, and no reductions | the paths that are reported |
//!
//! Take a check with the properties `[exclusion, progress, built-in]`. The built-in one is always last.
//!
//! 1. A reduction gets the [subsystem](Task::subsystem) `[progress, built-in]`, and finds a violation of its property 0.
//! 2. [`Task::confirm`] replays that path on the unreduced system, and records the new path for property 1.
//! 3. [`Task::result`] minimises the recorded path, and makes it the finding of `progress`.
//!
//! Only a replayed path is ever recorded. So a reduction with too many runs cannot report a run that does not exist.

use std::sync::{Arc, OnceLock};
use std::time::Instant;

use parking_lot::Mutex;
use quorate_cluster::cluster::{Entry, Instance, PassedOrbits};
use quorate_cluster::model::{Environment, NoOpDelivery, Reductions};
use quorate_proof::proof::{Obstacle, Proof, Reduction, decidable};
use quorate_search::engine::{
    Activity, Decisions, Ended, Finding, Method, Path, Phase, Progress, SearchRun, Settings, Statistics, StopReason,
    StopWhen,
};
use quorate_system::cancel;
use quorate_system::memory::Meter;
use quorate_system::system::caveats::Kind;
use quorate_system::system::{Explain, Feature, Instantiated, ModelForm, PropertyCard, PropertySet};
use quorate_trace::trace::{Bounds, MINIMISING_WORK, minimise_for};

use super::accepted::Accepted;
use super::coverage::Coverage;
use super::replay::{replay_declared, replay_unreduced};
use super::subsystem::PropertySubsystem;

/// The work of shortening a witness, in steps of the full search. A check may have many, and a reader needs few.
const WITNESS_WORK: u64 = MINIMISING_WORK / 8;

/// The protocol and the instance that a check is about.
#[derive(Clone, Copy)]
pub(super) struct CheckedModel<'a> {
    pub(super) entry: &'a dyn Entry,
    pub(super) instance: &'a Instance,
    /// Whether the result needs a [fingerprint](Coverage::fingerprint).
    pub(super) is_compared: bool,
    /// Whether each run of the instance is a run of the check's own system.
    pub(super) has_all_runs: bool,
    pub(super) accepted: Accepted,
    /// The properties that are probably violated.
    pub(super) suspected: PropertySet,
}

/// One check, as all of its searches see it. Sets of properties have the indices of the check, unless stated otherwise.
pub(super) struct Task<'a> {
    model: CheckedModel<'a>,
    /// The check's own system.
    system: &'a dyn Explain,
    settings: &'a Settings,
    progress: &'a dyn Progress,
    started: Instant,
    memory: Meter,
    /// The unreduced system of the check's instance. It is built on first use.
    unreduced: OnceLock<Arc<dyn Explain>>,
    /// The check's instance, except that an ignored message is consumed. Some reductions need that.
    consuming_instance: Instance,
    /// The unreduced system of `consuming_instance`. It is built on first use.
    consuming_unreduced: OnceLock<Arc<dyn Explain>>,
    /// The system about which the reductions are asked. It holds `None` if the check's own system has no nodes for them.
    reducible: OnceLock<Option<Box<dyn Explain>>>,
    /// The coverage of the proofs that have become verdicts.
    coverage: Mutex<Coverage>,
}

/// The findings that [`Task::confirm`] has accepted: the index of a property in the check, and a path of the unreduced
/// system.
#[derive(Clone, Default)]
pub(super) struct ConfirmedPaths(Vec<(usize, Path)>);

impl ConfirmedPaths {
    /// The properties that have a path.
    pub(super) fn properties(&self) -> PropertySet {
        self.0.iter().fold(PropertySet::EMPTY, |all, (ix, _)| all.with(*ix))
    }
}

// The check and its limits.
impl<'a> Task<'a> {
    /// Starts the clock and the meter of a check.
    pub(super) fn new(
        model: CheckedModel<'a>,
        system: &'a dyn Explain,
        settings: &'a Settings,
        progress: &'a dyn Progress,
    ) -> Self {
        let environment = Environment { no_op: NoOpDelivery::Consume, ..model.instance.environment.clone() };
        Self {
            model,
            system,
            settings,
            progress,
            started: Instant::now(),
            memory: Meter::start(settings.limits.memory_bytes),
            unreduced: OnceLock::new(),
            consuming_instance: Instance { environment, ..model.instance.clone() },
            consuming_unreduced: OnceLock::new(),
            reducible: OnceLock::new(),
            coverage: Mutex::default(),
        }
    }

    pub(super) fn system(&self) -> &'a dyn Explain {
        self.system
    }

    pub(super) fn settings(&self) -> &'a Settings {
        self.settings
    }

    pub(super) fn progress(&self) -> &'a dyn Progress {
        self.progress
    }

    pub(super) fn accepts_named_facts(&self) -> bool {
        self.model.accepted.has(Kind::NamedFacts)
    }

    /// The properties that are probably violated, if the check can use a finding of them.
    pub(super) fn suspected(&self) -> PropertySet {
        self.model.suspected.filter(|_| self.takes_findings())
    }

    pub(super) fn memory(&self) -> &Meter {
        &self.memory
    }

    pub(super) fn properties(&self) -> &'a [PropertyCard] {
        self.system.properties()
    }

    pub(super) fn all_properties(&self) -> PropertySet {
        PropertySet::of(self.properties().len(), |_| true)
    }

    pub(super) fn names(&self, properties: PropertySet) -> Vec<String> {
        properties.iter().map(|ix| self.properties()[ix].name.clone()).collect()
    }

    /// Reports the progress of a search, with the time since the check began.
    pub(super) fn show_activity(&self, mut activity: Activity) {
        activity.statistics.elapsed_us = self.elapsed_us();
        self.progress.activity(activity);
    }

    /// Reports that a search has proved some properties.
    pub(super) fn show_proved(&self, properties: PropertySet) {
        self.progress.proved(&self.names(properties));
    }

    /// Whether the settings let the check stop once the `found` properties have findings.
    pub(super) fn has_found_enough(&self, found: PropertySet) -> bool {
        match self.settings.stop_when {
            StopWhen::Never => false,
            StopWhen::Violated => found.iter().any(|ix| !self.properties()[ix].kind.is_witness()),
            StopWhen::AllFound(wanted) => wanted.without(found).is_empty(),
        }
    }

    /// Returns an error if a signal has interrupted the check, or its time is over.
    pub(super) fn check_time(&self) -> Result<(), StopReason> {
        if self.progress.interrupted() {
            return Err(StopReason::Interrupted);
        }
        if self.settings.limits.time.is_some_and(|limit| self.started.elapsed() > limit) {
            return Err(StopReason::Time);
        }
        Ok(())
    }

    /// Whether the check has both time and memory left.
    pub(super) fn has_time_and_memory(&self) -> bool {
        self.check_time().is_ok() && self.memory.has_room_for(0)
    }

    /// Runs `work`, unless the limit on time or a signal cancels it between two calls of the model.
    pub(super) fn in_time<T>(&self, work: impl FnOnce() -> T) -> Result<T, StopReason> {
        let deadline = cancel::deadline(self.started, self.settings.limits.time);
        Ok(cancel::within(deadline, work)?)
    }

    fn elapsed_us(&self) -> u64 {
        self.started.elapsed().as_micros() as u64
    }
}

// The systems of the searches.
impl Task<'_> {
    /// A system with the check's properties, in the form that the reductions see: the declared one, if it has one.
    ///
    /// It shares no tables of nodes with the check's own system. To say whether it applies, a reduction may add made-up
    /// states to them, and a checkpoint can restore only states that a handler has produced.
    pub(super) fn reducible(&self) -> &dyn Explain {
        let separate = self.reducible.get_or_init(|| {
            let has_nodes = !self.system.internals().views.features().contains(&Feature::NoActors);
            let declared = self.system.instantiated().and_then(Instantiated::declared_form);
            declared.or_else(|| has_nodes.then(|| self.build_whole(self.model.instance)))
        });
        separate.as_deref().unwrap_or(self.system)
    }

    /// The properties that a reduction can decide in this check, or why it does not apply.
    pub(super) fn decidable(&self, reduction: &dyn Reduction) -> Result<PropertySet, Obstacle> {
        Ok(decidable(reduction, self.reducible(), self.settings.fairness)?.intersection(self.settings.wanted))
    }

    /// Builds a new system with these properties for a search. A reduction gets the declared form, if there is one.
    pub(super) fn subsystem(&self, properties: PropertySet, method: Method) -> PropertySubsystem {
        let mut system = self.build_for(properties, self.instance_for(method));

        if <dyn Reduction>::named(method).is_some()
            && let Some(declared) = system.instantiated().and_then(Instantiated::declared_form)
        {
            system = declared;
        }
        PropertySubsystem::new(system, method, self.properties())
    }

    /// A new record of verified symmetry, if the reductions can share one.
    pub(super) fn new_passed_orbits(&self) -> Option<Arc<PassedOrbits>> {
        self.model.entry.build_cluster(Some(&[]), self.model.instance).ok()?.new_passed_orbits()
    }

    /// Like [`subsystem`](Self::subsystem), for a reduction whose verifiers use and extend that record.
    pub(super) fn subsystem_sharing(
        &self,
        properties: PropertySet,
        method: Method,
        orbits: &Arc<PassedOrbits>,
    ) -> PropertySubsystem {
        let cluster = self.model.entry.build_cluster(Some(&self.names(properties)), self.instance_for(method));
        let cluster = cluster.expect("the record is from a cluster of this instance");
        cluster.share_orbits(orbits);
        PropertySubsystem::new(Box::new(cluster), method, self.properties())
    }

    /// The instance that a search explores.
    fn instance_for(&self, method: Method) -> &Instance {
        if consumes_no_ops(method) { &self.consuming_instance } else { self.model.instance }
    }

    /// The unreduced system of the instance that a search explores. Its properties have the indices of the check.
    fn unreduced(&self, method: Method) -> &Arc<dyn Explain> {
        let cell = if consumes_no_ops(method) { &self.consuming_unreduced } else { &self.unreduced };

        cell.get_or_init(|| self.build_whole(self.instance_for(method)).into())
    }

    /// Builds a system of `instance` with the properties of the check, and without reductions.
    fn build_whole(&self, instance: &Instance) -> Box<dyn Explain> {
        let whole = self.model.entry.build(instance).expect("the instance was built before");
        if whole.properties() == self.properties() { whole } else { self.build_for(self.all_properties(), instance) }
    }

    /// Builds a system of `instance` with these properties and without reductions.
    fn build_for(&self, properties: PropertySet, instance: &Instance) -> Box<dyn Explain> {
        let names = self.names(properties);
        self.model.entry.build_for(&names, instance, Reductions::NONE).expect("the instance was built before")
    }
}

/// Whether a search needs a system in which a message is gone once its receiver has ignored it.
fn consumes_no_ops(method: Method) -> bool {
    <dyn Reduction>::named(method).is_some_and(|reduction| reduction.card().consumes_no_ops)
}

// Findings, proofs and results.
impl Task<'_> {
    /// Whether the findings of reductions and walks can count. They search all runs of the instance. If the check has
    /// only some of these runs, their path may be outside it.
    pub(super) fn takes_findings(&self) -> bool {
        self.model.has_all_runs
    }

    /// Decides whether a finding in a subsystem is real, and if so adds its replayed path to `confirmed`. `own_ix` is the
    /// property's index in the subsystem.
    pub(super) fn confirm(
        &self,
        subsystem: &PropertySubsystem,
        own_ix: usize,
        path: &Path,
        confirmed: &mut ConfirmedPaths,
    ) -> bool {
        let property_ix = subsystem.index_in_check(own_ix);
        let Some(real_path) = self.real_path(subsystem, property_ix, path) else { return false };

        let card = &self.properties()[property_ix];
        if !card.kind.is_witness() {
            self.progress.found_violation(&card.name);
        }
        confirmed.0.push((property_ix, real_path));
        true
    }

    /// Replays a subsystem's path to a finding on the unreduced system, and returns the new path.
    ///
    /// Returns `None` if a step is not enabled there, if the check [takes no findings](Self::takes_findings), or if what
    /// the subsystem has assumed is wrong on this path:
    /// - The declared form of an `ActorModel` has other conditions, so the real ones must have the finding too.
    /// - Any other subsystem has the real conditions, but may merge the states of nodes. So the path must also be a run
    ///   when no states are merged.
    fn real_path(&self, subsystem: &PropertySubsystem, property_ix: usize, path: &Path) -> Option<Path> {
        let is_declared = subsystem.system().instantiated().is_some_and(|it| it.form() == ModelForm::DeclaredActors);
        let unreduced = &**self.unreduced(subsystem.method());

        if is_declared {
            let replayed = replay_declared(subsystem.system(), path, unreduced, property_ix)?;
            return self.takes_findings().then_some(replayed);
        }

        let replayed = replay_unreduced(subsystem.system(), path, unreduced)?;

        // The result is not needed: the built-in property sees the panic of a witness only after it was evaluated.
        let witnesses = self.all_properties().filter(|ix| self.properties()[ix].kind.is_witness());
        unreduced.findings(&replayed.states[replayed.steps.len()], witnesses);

        let is_real = self.takes_findings()
            && unreduced.internals().paths.confirm_path(&replayed.states, &replayed.steps).is_ok();
        is_real.then_some(replayed)
    }

    /// The coverage of a proof of the `cleared` properties, which have the indices of the `searched` system.
    pub(super) fn coverage_of(&self, searched: &dyn Explain, cleared: PropertySet, proof: &Proof) -> Coverage {
        let in_check = |own: PropertySet| {
            let names = own.intersection(cleared).iter().map(|ix| &searched.properties()[ix].name).collect::<Vec<_>>();
            self.all_properties().filter(|ix| names.contains(&&self.properties()[ix].name))
        };
        let withheld = searched.internals().log.shortcuts().withheld.map(in_check);

        Coverage { withheld, ..Coverage::of_proof(searched, cleared, proof, self.model.is_compared) }
    }

    /// Adds the coverage of a search whose proofs of the `cleared` properties are the verdicts of the check. A caveat
    /// belongs to the search that has the verdict, so a search without one adds nothing.
    pub(super) fn note_coverage(&self, mut coverage: Coverage, cleared: PropertySet) {
        if !cleared.is_empty() {
            coverage.restrict_to(&self.names(cleared));
            self.coverage.lock().add(coverage);
        }
    }

    /// Whether the user has accepted each tested declaration that proofs with this coverage rest on.
    pub(super) fn accepts(&self, coverage: &Coverage) -> bool {
        self.model.accepted.missing_for(coverage.caveats.as_deref().unwrap_or_default()).is_empty()
    }

    pub(super) fn into_coverage(self) -> Coverage {
        self.coverage.into_inner()
    }

    /// The result of a search that is responsible for the `decided` properties, with its findings minimised.
    pub(super) fn result(
        &self,
        method: Method,
        ended: Ended,
        statistics: Statistics,
        decided: PropertySet,
        confirmed: &ConfirmedPaths,
    ) -> Decisions {
        self.progress.phase(Phase::Explaining);
        let unreduced = self.unreduced(method);

        let mut findings = vec![None; self.properties().len()];
        for (ix, path) in confirmed.0.iter().filter(|(ix, _)| decided.contains(*ix)) {
            let path = self.minimised(method, *ix, path).unwrap_or_else(|| path.clone());
            let depth = path.steps.len() as u32;
            let is_path_wanted = self.settings.paths.include(self.properties()[*ix].kind);
            findings[*ix] = Some(Finding { depth, path: is_path_wanted.then_some(path) });
        }

        let statistics = Statistics { elapsed_us: self.elapsed_us(), ..statistics };
        let search = SearchRun::new(method, ended, decided, statistics);
        Decisions::new(SearchRun { system: Some(Arc::clone(unreduced)), ..search }, findings)
    }

    /// Shortens a confirmed path with a limited amount of work. Returns `None` if a limit cancels that, or if the new
    /// path is no run when no states are merged. The original path is then still valid.
    fn minimised(&self, method: Method, property_ix: usize, path: &Path) -> Option<Path> {
        let unreduced = &**self.unreduced(method);
        let is_witness = self.properties()[property_ix].kind.is_witness();
        let work_max = if is_witness { WITNESS_WORK } else { MINIMISING_WORK };
        let should_continue = || self.has_time_and_memory();
        let bounds = Bounds::new(&should_continue, self.settings.limits.memory_bytes);

        let instance = self.instance_for(method);
        let minimised = self.in_time(|| minimise_for(unreduced, path, instance, property_ix, &bounds, work_max));
        let (short, work) = minimised.ok()?;
        self.progress.worked(work);

        let is_real = unreduced.internals().paths.confirm_path(&short.states, &short.steps).is_ok();
        is_real.then_some(short)
    }
}
