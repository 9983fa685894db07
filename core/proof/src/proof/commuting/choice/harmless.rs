//! Can a step be added to a run without hiding a finding?
//!
//! A *finding* is a state that violates an invariant, or that a witness asks for, or in which the code of a property
//! panics. The search may take a step early, or add it to a run that never takes it. So the step must be *harmless*: if
//! a state is a finding before it, the state after it is one too, whatever the other nodes show.
//!
//! A *reading* is what one property reads of one node. For example, the invariant "at most one node holds the lock"
//! reads one Boolean of each of the nodes A and B:
//!
//! ```text
//! step of A    reading of B    before       after
//! acquire      no              fine         fine          harmless: no finding is lost
//!              yes             fine         violation
//! release      no              fine         fine
//!              yes             violation    fine          harmful: the violation would be missed
//! ```
//!
//! The test tries every combination of the readings that the other nodes have in the graphs. Each combination is a
//! *scene*: one sample *slot*, a state without its inbox, for each node. New readings can appear while the graphs grow,
//! so [`Harmless::confirm`] repeats the test before a round counts. It is always safe to call a step harmful.
//!
//! Many of these scenes are in no run, and a correct condition may never return there: for example, it follows parents
//! and meets a cycle. So the prover chooses the *speculated* properties, for which it takes that risk.

use indexmap::IndexMap;
use quorate_search::engine::StopReason;
use quorate_system::system::{PropertySet, ShowsIn};
use rustc_hash::FxBuildHasher;

use crate::proof::commuting::conditions::{Conditions, Scene};
use crate::proof::commuting::graphs::{Graphs, NodeReadings, Poll, SlotId, SlotStep, StepId};
use crate::proof::commuting::guards::Guard;

/// With more combinations of the other nodes' readings, a step counts as harmful.
const SCENES_MAX: usize = 5_000;

/// One slot for each distinct reading that one property has of one node.
type Samples = IndexMap<NodeReadings, SlotId, FxBuildHasher>;

/// A change of what one property reads of one node. The property cannot tell two steps with the same change apart.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct ReadingChange {
    property_ix: usize,
    node: usize,
    /// Before and after the step.
    readings: [NodeReadings; 2],
}

/// The result of the test for one change.
#[derive(Clone, Copy)]
struct TestedChange {
    /// A step that makes the change.
    step: StepId,
    /// The number of scenes in which the change was found harmless. `None` if it counts as harmful.
    harmless_scene_count: Option<usize>,
}

/// The tests of one round for harmless steps.
pub(super) struct Harmless {
    /// The properties whose findings in single states must be preserved.
    properties: PropertySet,
    /// The properties that may be evaluated in made-up scenes.
    speculated: PropertySet,
    /// Keyed by property and node.
    samples: IndexMap<(usize, usize), Samples, FxBuildHasher>,
    /// How many of the reached slots of the graphs have been considered for `samples`.
    sampled_count: usize,
    tested: IndexMap<ReadingChange, TestedChange, FxBuildHasher>,
}

impl Harmless {
    pub(super) fn new(properties: PropertySet, speculated: PropertySet) -> Self {
        Self { properties, speculated, samples: IndexMap::default(), sampled_count: 0, tested: IndexMap::default() }
    }

    /// Returns whether a step keeps every finding of the properties, whatever the other nodes show.
    ///
    /// Only the properties whose readings the step changes need a test. The others have the same result after it.
    pub(super) fn is_harmless(
        &mut self,
        graphs: &mut Graphs<'_>,
        conditions: &mut Conditions<'_>,
        step: StepId,
    ) -> bool {
        let changed = graphs.step(step).changes.intersection(self.properties);

        let may_test_all = changed.without(self.speculated).is_empty();
        if !may_test_all {
            return false;
        }

        // The graphs do not say which histories can occur, so no list of scenes would be complete.
        let reads_history = !changed.intersection(conditions.history_readers()).is_empty();
        if reads_history && !graphs.lacks(Guard::OtherHistories) {
            return false;
        }

        for property_ix in changed.iter() {
            if !self.is_harmless_for(graphs, conditions, step, property_ix) {
                return graphs.lacks(Guard::Harmless);
            }
        }
        true
    }

    /// Returns whether a step keeps every finding of one property. The result is recorded for its change of readings.
    ///
    /// If the test has too many scenes, or speculation has too little credit for it, the change counts as harmful for
    /// the rest of the round.
    fn is_harmless_for(
        &mut self,
        graphs: &mut Graphs<'_>,
        conditions: &mut Conditions<'_>,
        step: StepId,
        property_ix: usize,
    ) -> bool {
        let SlotStep { from, to, .. } = *graphs.step(step);
        let readings = [from, to].map(|slot| graphs.slot(slot).readings[property_ix]);
        let change = ReadingChange { property_ix, node: graphs.slot(from).node, readings };
        if let Some(tested) = self.tested.get(&change) {
            return tested.harmless_scene_count.is_some();
        }

        self.update_samples(graphs);
        let scene_count = self.scene_count(graphs, change);
        let calls_before = conditions.evaluation_count();
        let is_harmless = scene_count <= SCENES_MAX
            && graphs.credit.can_afford(scene_count)
            && self.keeps_findings(graphs, conditions, change, step);
        graphs.credit.pay(conditions.evaluation_count() - calls_before);

        self.tested.insert(change, TestedChange { step, harmless_scene_count: is_harmless.then_some(scene_count) });
        is_harmless
    }

    /// Returns whether each change that was called harmless still is, with the readings that the graphs have now.
    ///
    /// Samples are only ever added. So a change with the same number of scenes has the same scenes, and needs no test.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn confirm(
        &mut self,
        graphs: &mut Graphs<'_>,
        conditions: &mut Conditions<'_>,
        poll: Poll<'_>,
    ) -> Result<bool, StopReason> {
        for index in 0..self.tested.len() {
            let (&change, &tested) = self.tested.get_index(index).expect("the index is below the length");
            self.update_samples(graphs);
            let scene_count = self.scene_count(graphs, change);

            let has_new_scenes = tested.harmless_scene_count.is_some_and(|count| count != scene_count);
            if has_new_scenes {
                if scene_count > SCENES_MAX || !self.keeps_findings(graphs, conditions, change, tested.step) {
                    return Ok(false);
                }
                self.tested[index].harmless_scene_count = Some(scene_count);
            }
            poll(graphs)?;
        }
        Ok(true)
    }

    /// Adds a sample for each new reading among the slots that were reached since the last call.
    fn update_samples(&mut self, graphs: &Graphs<'_>) {
        for &slot_id in &graphs.reached()[self.sampled_count..] {
            let slot = graphs.slot(slot_id);
            for property_ix in self.properties.iter() {
                let samples = self.samples.entry((property_ix, slot.node)).or_default();
                samples.entry(slot.readings[property_ix]).or_insert(slot_id);
            }
        }
        self.sampled_count = graphs.reached().len();
    }

    /// Returns the number of combinations of the other nodes' readings, or `usize::MAX` if that overflows.
    ///
    /// Every node has a sample, because its initial slot is reached.
    fn scene_count(&self, graphs: &Graphs<'_>, change: ReadingChange) -> usize {
        debug_assert_eq!(self.sampled_count, graphs.reached().len(), "the samples are up to date");

        let other_nodes = (0..graphs.node_count()).filter(|node| *node != change.node);
        other_nodes.map(|node| self.samples[&(change.property_ix, node)].len()).fold(1, usize::saturating_mul)
    }

    /// Returns whether a step keeps the findings of a property in each combination of the other nodes' samples.
    fn keeps_findings(
        &self,
        graphs: &mut Graphs<'_>,
        conditions: &mut Conditions<'_>,
        change: ReadingChange,
        step: StepId,
    ) -> bool {
        let ReadingChange { property_ix, node, .. } = change;
        let node_count = graphs.node_count();
        let samples: Vec<&Samples> = (0..node_count).map(|node| &self.samples[&(property_ix, node)]).collect();

        // The last entry of the scene stays the initial history. The property does not read it, so any will do.
        let initial_history = graphs.nodes().start().0[node_count];
        let mut scene = Scene::from_elem(initial_history, node_count + 1);
        // That the goal of a liveness property is missing in one state is no finding.
        let is_safety = conditions.kind(property_ix).shows_in() == ShowsIn::State;

        for scene_number in 0..self.scene_count(graphs, change) {
            // The number has one digit for each other node, whose base is the number of that node's samples.
            let mut digits = scene_number;
            for other in (0..node_count).filter(|other| *other != node) {
                scene[other] = samples[other][digits % samples[other].len()];
                digits /= samples[other].len();
            }

            if !keeps_finding_in(graphs, conditions, change, step, is_safety, &mut scene) {
                return false;
            }
        }
        true
    }
}

/// Returns whether a step keeps the finding and the panic, if any, that a property has before it. The other nodes are
/// as in `scene`. The entry of the step's own node is overwritten.
///
/// Only a safety property has findings in single states. A panic counts for every kind: the panic of a witness is a
/// finding of the built-in property.
#[inline]
fn keeps_finding_in(
    graphs: &mut Graphs<'_>,
    conditions: &mut Conditions<'_>,
    change: ReadingChange,
    step: StepId,
    is_safety: bool,
    scene: &mut [u32],
) -> bool {
    let ReadingChange { property_ix, node, .. } = change;
    let SlotStep { from, to, .. } = *graphs.step(step);

    scene[node] = from;
    let before = conditions.evaluate(graphs, property_ix, scene);
    let had_finding = is_safety && before.finds;
    if !had_finding && !before.panics {
        return true;
    }

    scene[node] = to;
    let after = conditions.evaluate(graphs, property_ix, scene);
    (after.finds || !had_finding) && (after.panics || !before.panics)
}
