//! A cluster as searches see it.

use super::any::AnyCluster;
use super::census::{census, oversights};
use super::checkpoint::{follows_rules_of, restore, save};
use super::declarations::former_action;
use super::explain::{action, snapshot};
use super::judge::vacuity;
use super::missed::Missed;
use super::star::Star;
use super::steps::Shortcut;
use super::unlinked::Unlinked;
use super::verify::{Verifier, audit, confirm_reductions};
use crate::model::Edition;
use crate::refusal::{Breakdown, Refusal};
use crate::running::caught;
use crate::system::{
    Action, Batch, Census, ConditionVerifier, Declarations, Evidence, Explain, FairInstances, Feature, Label, Labeller,
    Linearization, NodeSystem, ObservableCard, Observation, Omissions, Oversight, Preserved, PropertyCard, PropertySet,
    SecondSearch, Shortcuts, Snapshot, StarSystem, Successors, SymmetryVerifier, TimerClaims, TransitionSystem,
    Vacuity, Word, forward,
};

/// Each timer that waits for an answer looks ahead, in every state.
const WAITING_STEP_WORK: u64 = 24;
/// The same for a step whose result is shown to the boundary of an `ActorModel`.
const STATERIGHT_STEP_WORK: u64 = 32;

impl TransitionSystem for AnyCluster {
    crate::compat::former_methods!(impl TransitionSystem);

    forward! { |cluster| cluster.steps;
        fn successors(&self, state: &[Word], out: &mut Successors);
        fn expand_batch(&self, batch: &mut Batch) -> bool;
        fn labelled(&self, state: &[Word], out: &mut Successors, labels: &mut Vec<Label>);
        fn fair_instances(&self, state: &[Word], out: &mut FairInstances);
        fn timer_claims(&self, state: &[Word]) -> TimerClaims;
        fn table_bytes(&self) -> usize;
    }
    forward! { |cluster| cluster.steps.judge();
        fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet;
        fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet;
        fn asks(&self, state: &[Word], open: PropertySet) -> PropertySet;
        fn is_exempt(&self, state: &[Word], property_ix: usize) -> bool;
        fn preserves(&self, property_ix: usize) -> bool;
    }
    forward! { |cluster| cluster.steps.words();
        fn is_idle(&self, before: &[Word], after: &[Word]) -> bool;
    }
    forward! { |cluster| cluster.steps.graphs();
        fn calls(&self) -> u64;
        fn hashed_calls(&self) -> Vec<(u64, u64)>;
    }

    fn word_count(&self) -> usize {
        self.steps.rules().layout().word_count()
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        vec![self.steps.words().initial()]
    }

    fn features(&self) -> Vec<Feature> {
        super::features::of(&self.steps)
    }

    fn nodes(&self) -> Option<Box<dyn NodeSystem + '_>> {
        Some(Box::new(Unlinked::new(&self.steps)))
    }

    fn condition_verifier(&self) -> Option<Box<dyn ConditionVerifier + '_>> {
        Some(Box::new(super::judge::ConditionImages::new(self.steps.judge())))
    }

    fn star(&self, hubs: &[usize]) -> Option<Box<dyn StarSystem + '_>> {
        Some(Box::new(Star::new(&self.steps, hubs)?))
    }

    fn symmetry_verifier(&self, preserved: Preserved) -> Option<Box<dyn SymmetryVerifier + '_>> {
        Some(Box::new(Verifier::new(self.steps.words(), preserved).sharing(self.passed_orbits.get().map(|it| &**it))))
    }

    fn properties(&self) -> &[PropertyCard] {
        self.steps.judge().conditions().cards()
    }

    fn panics(&self, state: &[Word], property_ix: usize) -> bool {
        self.steps.judge().panic_of_property(state, property_ix).is_some()
    }

    fn may_idle(&self, state: &[Word]) -> bool {
        !self.steps.surely_changes(state)
    }

    fn can_stall(&self) -> bool {
        self.steps.rules().has_urgent_steps()
    }

    fn is_urgent(&self, state: &[Word]) -> bool {
        self.steps.tick(state, |_, _| {}).is_none()
    }

    fn is_quotient(&self) -> bool {
        self.steps.rules().group().is_some()
    }

    fn represent(&self, state: &mut [Word]) {
        if let Some(orbits) = self.steps.judge().orbits() {
            orbits.represent(state, &|image| format!("{:?}", snapshot(self.steps.words(), image)));
        }
    }

    fn end_level(&self, distinct: u64) {
        self.steps.words().update_caching(distinct);
        self.levels.add(self.steps.words(), distinct);
    }

    fn step_work(&self) -> u64 {
        if self.behaviour().outline().has_stateright_conditions {
            return STATERIGHT_STEP_WORK;
        }
        if self.steps.rules().has_timeouts() { WAITING_STEP_WORK } else { 1 }
    }

    fn code_work(&self) -> u64 {
        // Otherwise the threads decide which member of an orbit is expanded.
        if self.represents_by_content() { self.steps.graphs().code_work() } else { 0 }
    }

    fn condition_work(&self) -> u64 {
        self.steps.judge().condition_work()
    }

    fn confirm(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> Result<bool, String> {
        let observation =
            self.twins.compare_all(self.steps.graphs(), should_continue)?.map(|it| self.observation.get_or_init(|| it));
        Ok((observation.is_none() || should_continue()) && confirm_reductions(self.steps.judge(), should_continue)?)
    }

    fn confirm_so_far(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool {
        self.twins.compare_new(self.steps.graphs(), should_continue).is_ok()
    }

    fn confirm_path(&self, states: &[Box<[Word]>], steps: &[usize]) -> Result<(), String> {
        self.twins.confirm_path(&self.steps, states, steps)
    }

    fn has_sound_paths(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool {
        self.steps.graphs().has_real_nodes() && confirm_reductions(self.steps.judge(), should_continue) == Ok(true)
    }

    fn observation(&self) -> Option<Observation> {
        self.steps.graphs().has_real_nodes().then(|| self.observation.get().copied().unwrap_or(Observation::Tested))
    }

    fn learned(&self) -> u64 {
        self.steps.graphs().journal().added()
            + u64::from(self.steps.graphs().asymmetry().is_some())
            + u64::from(self.steps.shortcuts().bits())
    }

    fn represents_by_content(&self) -> bool {
        !self.steps.judge().orbits().is_some_and(|orbits| orbits.orders_by_number())
    }

    fn shortcuts(&self) -> Shortcuts {
        let outline = self.steps.graphs().behaviour().outline();
        Shortcuts {
            has_presumed_answer: self.steps.shortcuts().contains(Shortcut::PresumedAnswer),
            has_stopped_time: self.steps.shortcuts().contains(Shortcut::StoppedTime),
            finer_ticks_ms: outline.finer_ticks_ms.clone(),
            plain_assumptions: outline.plain_assumptions(),
            retry_bound: outline.retry_bound,
        }
    }

    fn fingerprint(&self) -> Option<u64> {
        Some(self.steps.graphs().sum_of_values())
    }

    fn vacuity(&self, property_ix: usize) -> Option<Vacuity> {
        vacuity(self.steps.judge(), property_ix)
    }

    fn census(&self, complete: Option<u64>) -> Option<Census> {
        census(self.steps.words(), &self.levels, complete)
    }

    fn oversights(&self, is_complete: bool) -> Vec<Oversight> {
        oversights(self.steps.words(), &self.levels, is_complete)
    }

    fn unused(&self) -> Vec<Oversight> {
        self.steps.graphs().behaviour().unused(self.steps.rules().environment().timing().is_some())
    }

    fn audit(&self) -> Vec<String> {
        audit(self.steps.graphs())
    }

    fn save_tables(&self) -> Option<Vec<u32>> {
        // A checkpoint would lose the recorded asymmetry.
        self.steps.graphs().asymmetry().is_none().then(|| save(&self.steps))
    }

    fn restore_tables(&self, saved: &[u32]) -> Result<(), String> {
        restore(&self.steps, saved)
    }

    fn can_restore_tables(&self, saved: &[u32]) -> bool {
        // A failed attempt leaves values behind, so each one gets a cluster of its own.
        let fits = |edition| {
            let cluster = self.editions.as_ref().and_then(|build| build(edition));
            cluster.is_some_and(|cluster| matches!(caught(|| restore(&cluster.steps, saved)), Ok(Ok(()))))
        };
        // The tables of a model that has changed fit no edition, and restoring them reports that.
        follows_rules_of(self.steps.words(), saved)
            && (fits(Edition::Current) || !Edition::OF_RELEASES.into_iter().any(fits))
    }
}

impl Explain for AnyCluster {
    crate::compat::former_methods!(impl Explain);

    fn action(&self, state: &[Word], index: usize) -> Action {
        action(&self.steps, state, index)
    }

    fn former_action(&self, state: &[Word], index: usize) -> Option<Action> {
        former_action(&self.steps, state, index)
    }

    fn with_former_names(&self) -> Vec<Box<dyn Explain>> {
        let formers = Edition::OF_RELEASES.into_iter().filter_map(|edition| self.editions.as_ref()?(edition));
        formers.map(|former| Box::new(former) as Box<dyn Explain>).collect()
    }

    fn cluster(&self) -> Option<&dyn std::any::Any> {
        Some(self)
    }

    fn snapshot(&self, state: &[Word]) -> Snapshot {
        snapshot(self.steps.words(), state)
    }

    fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence> {
        Some(self.steps.judge().evidence(state, property)?.with_names(|id| self.steps.graphs().name_of(id)))
    }

    fn step_evidence(&self, before: &[Word], after: &[Word], property: usize) -> Option<Evidence> {
        let found = self.steps.judge().evidence_of_step(before, after, property)?;
        Some(found.with_names(|id| self.steps.graphs().name_of(id)))
    }

    fn breakdown(&self, before: Option<&[Word]>, state: &[Word], property: usize) -> Option<Breakdown> {
        self.steps.judge().breakdown(before, state, property)
    }

    fn has_failed_node(&self, state: &[Word]) -> bool {
        (0..self.steps.rules().node_count()).any(|node| self.steps.words().state(node, state[node]).has_failed())
    }

    fn refusal(&self) -> Option<Refusal> {
        self.steps.graphs().refusal()
    }

    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        Some(Box::new(Missed::of(self)?))
    }

    fn omissions(&self, is_complete: bool) -> Omissions {
        let mut omissions = self.steps.graphs().behaviour().omissions(is_complete);
        let environment = self.steps.rules().environment();
        let may_reset = environment.partitions.total.allows_any() || environment.loss.total.allows_any();
        if self.steps.rules().has_connections() && may_reset {
            omissions.not_explored.push("a request that arrives late, after its connection has closed".to_owned());
        }
        omissions
    }

    fn linearization(&self, state: &[Word]) -> Option<Linearization> {
        self.steps.graphs().behaviour().linearization(self.steps.words().history_of(state))
    }

    fn declarations(&self) -> Option<&dyn Declarations> {
        Some(&self.steps)
    }

    fn labeller(&self) -> Option<Box<dyn Labeller + '_>> {
        let view_of = |state: &[Word], node: usize| {
            let node = self.steps.words().state(node, state[node]);
            (!node.has_failed()).then(|| node.view())
        };
        Some(self.steps.graphs().behaviour().labeller(Box::new(view_of)))
    }

    fn observables(&self) -> &[ObservableCard] {
        &self.measures.cards
    }

    fn measured(&self, state: &[Word], index: usize, observable: usize) -> f64 {
        self.measures.of_step(&self.steps, state, index, observable)
    }

    fn measured_at_end(&self, state: &[Word], observable: usize) -> f64 {
        self.steps.graphs().behaviour().measure_end(observable, &self.steps.words().world(state))
    }
}
