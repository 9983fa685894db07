//! Whether a step keeps every finding of the invariants and witnesses, and every panic of a goal, whatever the other
//! nodes show.
//!
//! This calls conditions on combinations of nodes that no run has, where a correct one may never return: it follows
//! parents, and meets a cycle. So the [prover](super::prover) chooses the properties for which it takes that risk.

use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

use super::conditions::{Conditions, Scene};
use super::futures::Poll;
use super::graphs::{Graphs, SlotId, Step, StepId};
use super::guards::Guard;
use crate::engine::StopReason;
use crate::system::{PropertySet, ShowsIn};

/// With more combinations of the other nodes' readings, a step counts as harmful.
const SCENES_MAX: usize = 5_000;

type Readings = [u32; 2];

/// A change of what one property reads of one node.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Change {
    property_ix: usize,
    node: usize,
    /// Before and after: what its condition and its trigger read.
    readings: [Readings; 2],
}

pub(super) struct Harmless {
    /// The properties that the full search evaluates in every state.
    properties: PropertySet,
    /// A step that changes the readings of any other counts as harmful.
    speculated: PropertySet,
    /// By property and node: a slot for each reading.
    samples: IndexMap<(usize, usize), IndexMap<Readings, SlotId, FxBuildHasher>, FxBuildHasher>,
    /// How many of the reached slots are in the samples.
    sampled_count: usize,
    /// For each change: a step that makes it, and if it is harmless, the number of scenes that were compared.
    changes: IndexMap<Change, (StepId, Option<usize>), FxBuildHasher>,
}

impl Harmless {
    pub(super) fn new(properties: PropertySet, speculated: PropertySet) -> Self {
        Self { properties, speculated, samples: IndexMap::default(), sampled_count: 0, changes: IndexMap::default() }
    }

    pub(super) fn is_harmless(
        &mut self,
        graphs: &mut Graphs<'_>,
        conditions: &mut Conditions<'_>,
        step: StepId,
    ) -> bool {
        let Step { from, to, changes, .. } = *graphs.step(step);
        let changed = changes.intersection(self.properties);
        if !changed.without(self.speculated).is_empty() {
            return false;
        }
        // The graphs do not say which histories can occur.
        if !changed.intersection(conditions.of_history()).is_empty() && !graphs.lacks(Guard::OtherHistories) {
            return false;
        }
        let is_harmless = |property_ix: usize| {
            let readings = [from, to].map(|slot| graphs.slot(slot).readings[property_ix]);
            let change = Change { property_ix, node: graphs.slot(from).node, readings };
            if let Some((_, compared)) = self.changes.get(&change) {
                return compared.is_some();
            }
            let (count, result_count) = (self.scene_count(graphs, change), conditions.count());
            let is_harmless =
                count <= SCENES_MAX && graphs.can_afford(count) && self.keeps(graphs, conditions, change, step);
            graphs.pay(conditions.count() - result_count);
            self.changes.insert(change, (step, is_harmless.then_some(count)));
            is_harmless
        };
        changed.iter().all(is_harmless) || graphs.lacks(Guard::Harmless)
    }

    /// Whether each harmless step still is, with the readings that the graphs have now.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn confirm(
        &mut self,
        graphs: &mut Graphs<'_>,
        conditions: &mut Conditions<'_>,
        poll: Poll<'_>,
    ) -> Result<bool, StopReason> {
        for index in 0..self.changes.len() {
            let (&change, &(step, compared)) = self.changes.get_index(index).expect("the index is below the length");
            let count = self.scene_count(graphs, change);
            if compared.is_some_and(|compared| compared != count) {
                if count > SCENES_MAX || !self.keeps(graphs, conditions, change, step) {
                    return Ok(false);
                }
                self.changes[index].1 = Some(count);
            }
            poll(graphs)?;
        }
        Ok(true)
    }

    /// The number of combinations of the other nodes' readings.
    fn scene_count(&mut self, graphs: &Graphs<'_>, change: Change) -> usize {
        for &number in &graphs.reached()[self.sampled_count..] {
            let slot = graphs.slot(number);
            for ix in self.properties.iter() {
                self.samples.entry((ix, slot.node)).or_default().entry(slot.readings[ix]).or_insert(number);
            }
        }
        self.sampled_count = graphs.reached().len();
        let others = (0..graphs.node_count()).filter(|node| *node != change.node);
        others.fold(1, |count: usize, node| count.saturating_mul(self.samples[&(change.property_ix, node)].len()))
    }

    /// Whether a finding before the step is one after it too. A witness that panics is a finding of the built-in property.
    fn keeps(
        &mut self,
        graphs: &mut Graphs<'_>,
        conditions: &mut Conditions<'_>,
        change: Change,
        step: StepId,
    ) -> bool {
        let (Step { from, to, .. }, Change { property_ix, node, .. }) = (graphs.step(step), change);
        let (from, to, count) = (*from, *to, self.scene_count(graphs, change));
        let samples: Vec<_> = (0..graphs.node_count()).map(|node| &self.samples[&(property_ix, node)]).collect();
        // The property does not read the history, so the first one will do.
        let mut scene = Scene::from_elem(graphs.nodes().start().0[samples.len()], samples.len() + 1);
        // That a goal is missing in one state is no finding.
        let is_safety = conditions.kind(property_ix).shows_in() == ShowsIn::State;
        (0..count).all(|mut number| {
            for (other, samples) in samples.iter().enumerate().filter(|(other, _)| *other != node) {
                scene[other] = samples[number % samples.len()];
                number /= samples.len();
            }
            scene[node] = from;
            let before = conditions.evaluate(graphs, property_ix, &scene);
            scene[node] = to;
            let had_finding = is_safety && before.finds;
            !had_finding && !before.panics || {
                let after = conditions.evaluate(graphs, property_ix, &scene);
                after.finds >= had_finding && after.panics >= before.panics
            }
        })
    }
}
