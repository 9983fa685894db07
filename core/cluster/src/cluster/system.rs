//! Which layer of a cluster answers each question of a search or a report?
//!
//! A state has one word for each node, which stands for the node's state and its inbox. Further words hold the history and
//! the environment. Suppose that a ping is in flight to node 1. `successors` asks `steps`, which lists its delivery.
//! `graphs` runs the handler, or has its result from an earlier call. `words` numbers the node's new state and inbox. The
//! search then calls `findings` with the new vector, and `judge` evaluates the properties in it.
//!
//! | layer | has |
//! |---|---|
//! | `rules` | the network, the faults and the reductions, and the layout of the vector |
//! | `graphs` | the states of each node alone, and the cached calls of the protocol's code |
//! | `words` | the meaning of each word |
//! | `judge` | the properties and assumptions |
//! | `steps` | the transitions of a whole state |
//!
//! A cluster merges states in three ways, and `confirm` tests each after the search. A quotient may also prune abandoned calls.
//!
//! - With symmetry, an *orbit* is the set of states that differ only in the names of interchangeable nodes. The search
//!   keeps one state of each.
//! - A message that the protocol declares *stale* is dropped.
//! - A *real node* runs production code, and is compared by an observation of it. *Twins* are real nodes with the same
//!   observation and different pasts. The search continues with one of them.

use quorate_system::running::{caught, quietly};
use quorate_system::system::{
    Action, Census, ClientHistory, Confirmation, Evidence, Explain, FairInstances, IdleSteps, Instantiated, Label,
    Linearization, Merging, ModelForm, ObservableCard, Observables, Observation, Oversight, PathConfirmation,
    PropertyCard, PropertyConditions, PropertySet, Pruned, Pruning, ReportInternals, ResourceUsage, RestoreError,
    SavedTables, SearchInternals, SecondSearch, Snapshot, StepCache, StepEvidence, StepFairness, StepLabels,
    Successors, Survey, TransitionSystem, Unsound, Urgency, Vacuity, Word,
};

use super::actors::declared_form;
use super::any::AnyCluster;
use super::census::{census, drop_bounded, oversights};
use super::checkpoint::{follows_rules_of, restore, save};
use super::explain::{action, action_of_step, snapshot};
use super::judge::vacuity;
use super::missed::Missed;
use super::nodes::Starts;
use super::pruning::Calls;
use super::rules::Merged;
use super::verify::{audit, confirm_reductions};
use super::withheld::widest_environment;
use crate::model::{Edition, Environment};

impl TransitionSystem for AnyCluster {
    fn word_count(&self) -> usize {
        self.steps.rules().layout().word_count()
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        vec![self.steps.words().initial()]
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        self.steps.successors(state, out);
    }

    fn properties(&self) -> &[PropertyCard] {
        self.steps.judge().conditions().cards()
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        self.steps.judge().findings(state, open)
    }

    fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet {
        self.steps.judge().step_findings(before, after, open)
    }

    fn internals(&self) -> SearchInternals<'_> {
        SearchInternals {
            conditions: self,
            idling: self,
            urgency: self,
            fairness: Some(self),
            labels: Some(self),
            merging: self,
            paths: self,
            tables: self,
            usage: self,
            work: self,
            batches: self,
            cache: self,
            timers: self,
            views: self,
            verifiers: self,
            confirmation: self,
            log: self,
            classes: None,
            expansion: None,
            recorded: None,
            repeats: Some(self.steps.graphs().repeats()),
        }
    }
}

impl PropertyConditions for AnyCluster {
    fn asks(&self, state: &[Word], open: PropertySet) -> PropertySet {
        self.steps.judge().asks(state, open)
    }

    fn is_exempt(&self, state: &[Word], property_ix: usize) -> bool {
        self.steps.judge().is_exempt(state, property_ix)
    }

    fn panics(&self, state: &[Word], property_ix: usize) -> bool {
        self.steps.judge().panic_of_property(state, property_ix).is_some()
    }

    fn vacuity(&self, property_ix: usize) -> Option<Vacuity> {
        let first_steps = || {
            let mut successors = Successors::default();
            self.successors(&self.steps.words().initial(), &mut successors);
            successors
        };
        vacuity(self.steps.judge(), property_ix, &first_steps)
    }
}

impl IdleSteps for AnyCluster {
    fn is_idle(&self, before: &[Word], after: &[Word]) -> bool {
        self.steps.words().is_idle(before, after)
    }

    /// An idle step changes no node. `surely_changes` finds a step that is no fault and does change one.
    fn may_idle(&self, state: &[Word]) -> bool {
        !self.steps.surely_changes(state)
    }
}

impl Urgency for AnyCluster {
    fn can_stall(&self) -> bool {
        self.steps.rules().has_urgent_steps()
    }

    /// Tries a tick and discards its edits. The tick is refused exactly if something is overdue.
    fn is_urgent(&self, state: &[Word]) -> bool {
        self.steps.tick(state, |_, _| {}).is_none()
    }
}

impl StepFairness for AnyCluster {
    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        self.steps.fair_instances(state, out);
    }
}

impl StepLabels for AnyCluster {
    fn labelled(&self, state: &[Word], out: &mut Successors, labels: &mut Vec<Label>) {
        self.steps.labelled(state, out, labels);
    }
}

impl Merging for AnyCluster {
    fn is_quotient(&self) -> bool {
        self.steps.rules().group().is_some()
    }

    /// The orbits order the renamings of a state by hashes of their content. If those collide, the text of the snapshot
    /// decides, which does not depend on the numbers of words either.
    fn represent(&self, state: &mut [Word]) {
        if let Some(orbits) = self.steps.judge().orbits() {
            orbits.represent(state, &|image| format!("{:?}", snapshot(self.steps.words(), image)));
        }
    }

    fn preserves(&self, property_ix: usize) -> bool {
        self.steps.judge().preserves(property_ix)
    }

    /// Only a search that resumes an old checkpoint chooses by number, because the saved states were chosen so.
    fn represents_by_content(&self) -> bool {
        !self.steps.judge().orbits().is_some_and(|orbits| orbits.orders_by_number())
    }
}

impl Confirmation for AnyCluster {
    /// Compares the twins, and then verifies the declared symmetry and the stale messages.
    fn confirm(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> Result<bool, Unsound> {
        // Only a cluster with real nodes has an observation.
        if let Some(observation) = self.twins.compare_all(self.steps.graphs(), should_continue)? {
            self.observation.get_or_init(|| observation);

            // A cancelled comparison also ends without an error.
            if !should_continue() {
                return Ok(false);
            }
        }

        confirm_reductions(self.steps.judge(), should_continue)
    }

    fn confirm_so_far(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool {
        let graphs = self.steps.graphs();
        graphs.asymmetry().is_none() && self.twins.compare_new(graphs, should_continue).is_ok()
    }

    /// `confirm_path` runs a path on live nodes, so it does not rely on twins. It does rely on symmetry and stale messages.
    /// Without real nodes it replays nothing, and those two are all that `confirm` can have failed on.
    fn has_sound_paths(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool {
        self.steps.graphs().has_real_nodes() && confirm_reductions(self.steps.judge(), should_continue) == Ok(true)
    }

    fn observation(&self) -> Option<Observation> {
        self.steps.graphs().has_real_nodes().then(|| self.observation.get().copied().unwrap_or(Observation::Tested))
    }
}

impl PathConfirmation for AnyCluster {
    /// Runs the path on live nodes, since each of its steps may come from another twin.
    fn confirm_path(&self, states: &[Box<[Word]>], steps: &[usize]) -> Result<(), Unsound> {
        self.twins.confirm_path(&self.steps, states, steps)
    }
}

impl SavedTables for AnyCluster {
    fn save_tables(&self) -> Option<Vec<u32>> {
        // A checkpoint would lose the sign that the symmetry is wrong, and the resumed search could pass `confirm`.
        if self.steps.graphs().asymmetry().is_some() {
            return None;
        }

        Some(save(&self.steps))
    }

    fn restore_tables(&self, saved: &[u32]) -> Result<(), RestoreError> {
        restore(&self.steps, saved)
    }

    /// Returns `false` if Quorate has changed since the tables were saved, so that the search starts over. If the model has
    /// changed, it returns `true`: `restore_tables` then fails, and its error reports that.
    fn can_restore_tables(&self, saved: &[u32]) -> bool {
        if !follows_rules_of(self.steps.words(), saved) {
            return false;
        }
        if fits_edition(self, Edition::Current, saved) {
            return true;
        }

        // The tables of a model that has changed fit no edition.
        !Edition::OF_RELEASES.into_iter().any(|edition| fits_edition(self, edition, saved))
    }

    /// A cluster restores its tables exactly, or fails.
    fn is_restored_exactly(&self) -> bool {
        true
    }

    /// Sums three records: the entries of the journal that `confirm` reads, whether the symmetry was refuted, and the
    /// shortcuts that the rules have taken. Each only grows, so the sum changes whenever one of them does.
    fn learned(&self) -> u64 {
        let journal_entries = self.steps.graphs().journal().added();
        let has_asymmetry = self.steps.graphs().asymmetry().is_some();
        let shortcut_bits = self.steps.shortcuts().bits();

        journal_entries + u64::from(has_asymmetry) + u64::from(shortcut_bits)
    }
}

impl ResourceUsage for AnyCluster {
    fn table_bytes(&self) -> usize {
        self.steps.table_bytes()
    }

    fn calls(&self) -> u64 {
        self.steps.graphs().calls()
    }
}

impl StepCache for AnyCluster {
    fn end_level(&self, distinct: u64) {
        self.steps.words().update_caching(distinct);
        self.levels.add(self.steps.words(), distinct);
    }

    fn stop_growing(&self) {
        for node in 0..self.steps.rules().node_count() {
            self.steps.words().cache(node).set_full();
        }
    }
}

/// Whether the saved tables can be restored into `cluster` as it is in an *edition*: a version of the library that its model
/// is written with. `false` if the model has no editions.
///
/// A failed attempt leaves values behind in the tables, so each attempt builds a cluster of its own.
fn fits_edition(cluster: &AnyCluster, edition: Edition, saved: &[u32]) -> bool {
    let Some(fresh) = cluster.editions.as_ref().and_then(|build| build(edition)) else { return false };

    // Tables of another edition may name a step that this one lacks.
    matches!(quietly(|| caught(|| restore(&fresh.steps, saved))), Ok(Ok(())))
}

impl Explain for AnyCluster {
    /// `action` would compute the earlier steps again for each of them.
    fn actions(&self, state: &[Word], count: usize) -> Vec<Action> {
        self.steps.enabled_steps(state).take(count).map(|step| action_of_step(&self.steps, state, step)).collect()
    }

    fn action(&self, state: &[Word], index: usize) -> Action {
        action(&self.steps, state, index)
    }

    fn snapshot(&self, state: &[Word]) -> Snapshot {
        snapshot(self.steps.words(), state)
    }

    fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence> {
        let found = self.steps.judge().evidence(state, property)?;
        Some(found.with_names(|id| self.steps.graphs().name_of(id)))
    }

    /// A message that its receiver ignores stays in flight, which hides the runs in which it has arrived and is gone.
    /// `Missed` checks those runs. There is none if the cluster hides no such run.
    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        Some(Box::new(Missed::of(self)?))
    }

    fn report_internals(&self) -> ReportInternals<'_> {
        ReportInternals {
            steps: self,
            survey: self,
            history: self,
            measures: self,
            failures: self,
            notes: self,
            former: self,
            declarations: Some(&self.steps),
        }
    }

    fn instantiated(&self) -> Option<&dyn Instantiated> {
        Some(self)
    }
}

impl Instantiated for AnyCluster {
    fn environment(&self) -> &Environment {
        self.environment()
    }

    fn in_environment(&self, environment: &Environment) -> Option<Box<dyn Explain>> {
        Some(Box::new(self.in_environment(environment)?))
    }

    fn quotient(&self, pairs: &[[usize; 2]], pruning: Option<&Pruning>) -> Option<Box<dyn Explain>> {
        // Each cluster of an `ActorModel` derives a renaming of its own.
        if pairs.is_empty() && pruning.is_none() || self.actors().is_some() {
            return None;
        }

        let chains = pairs.chunk_by(|one, next| one[1] == next[0]);
        let groups = chains.map(|chain| [chain[0][0]].into_iter().chain(chain.iter().map(|pair| pair[1])).collect());
        let groups = (!pairs.is_empty()).then(|| groups.collect());
        let merged = Merged { groups, drops_stale: false, pruning: pruning.cloned() };
        Some(Box::new(self.variant(self.environment(), merged, None).ok()?))
    }

    fn can_prune(&self) -> bool {
        let reads_network = (0..self.properties().len()).any(|property_ix| self.steps.judge().reads_world(property_ix));
        Calls::of(self.steps.graphs()).is_some() && !reads_network
    }

    fn pruned(&self, state: &[Word]) -> Box<[Word]> {
        let mut pruned = Box::<[Word]>::from(state);
        if let Some(pruner) = self.steps.pruner() {
            pruner.prune_state(self.steps.words(), &mut pruned);
        }
        pruned
    }

    fn pruning_outcome(&self) -> Pruned {
        self.steps.pruner().map(|pruner| pruner.outcome(self.steps.words())).unwrap_or_default()
    }

    fn with_former_names(&self) -> Vec<Box<dyn Explain>> {
        let editions = Edition::OF_RELEASES.into_iter().filter_map(|edition| self.editions.as_ref()?(edition));
        editions.map(|cluster| Box::new(cluster) as _).collect()
    }

    fn declared_form(&self) -> Option<Box<dyn Explain>> {
        Some(Box::new(declared_form(self)?))
    }

    fn form(&self) -> ModelForm {
        match self.actors() {
            Some(actors) if actors.is_declared() => ModelForm::DeclaredActors,
            Some(_) => ModelForm::Actors,
            None if self.behaviour().is_dynamic() => ModelForm::Dynamic,
            None => ModelForm::Compiled,
        }
    }

    fn wrongly_declared(&self, proved: PropertySet) -> PropertySet {
        let declared = self.actors().filter(|actors| actors.is_declared());
        declared.map(|actors| actors.unproved(proved)).unwrap_or_default()
    }

    fn subject_counts(&self) -> &[usize] {
        &self.behaviour().outline().subject_counts
    }

    fn interrupted_start_count(&self) -> Option<u32> {
        Starts(self.steps.graphs()).crash_sets().map(|all| all.len() as u32 - 1)
    }

    fn widest_environment(&self) -> Option<Environment> {
        widest_environment(&self.steps)
    }

    fn lacks_resend_at_start(&self) -> bool {
        self.steps.judge().lacks_resend(&self.steps.words().initial())
    }
}

impl Survey for AnyCluster {
    fn fingerprint(&self) -> Option<u64> {
        Some(self.steps.graphs().sum_of_values())
    }

    fn census(&self, complete: Option<u64>) -> Option<Census> {
        census(self.steps.words(), &self.levels, complete)
    }

    fn drop_bounded(&self, census: &mut Census, has_time: &dyn Fn() -> bool) {
        quietly(|| drop_bounded(self, self.steps.words(), census, has_time));
    }

    fn oversights(&self, is_complete: bool) -> Vec<Oversight> {
        oversights(self.steps.words(), &self.levels, is_complete)
    }

    fn audit(&self) -> Vec<String> {
        audit(self.steps.graphs())
    }
}

impl StepEvidence for AnyCluster {
    fn step_evidence(&self, before: &[Word], after: &[Word], property: usize) -> Option<Evidence> {
        let found = self.steps.judge().evidence_of_step(before, after, property)?;
        Some(found.with_names(|id| self.steps.graphs().name_of(id)))
    }
}

impl ClientHistory for AnyCluster {
    fn linearization(&self, state: &[Word]) -> Option<Linearization> {
        self.steps.graphs().behaviour().linearization(self.steps.words().history_of(state))
    }
}

impl Observables for AnyCluster {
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
