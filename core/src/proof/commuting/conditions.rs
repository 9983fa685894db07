//! The results of properties, by what they read.

use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;
use smallvec::SmallVec;

use super::graphs::{Graphs, SlotId};
use crate::system::{PropertyKind, PropertySet, TransitionSystem, Word};

/// A slot for each node, then the history. For a step property, two of these in a row.
pub(super) type Scene = SmallVec<[u32; 16]>;

type Numbers = Box<[u32]>;

/// What a property says of a scene.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Outcome {
    /// For a liveness property: whether its goal is missing.
    pub(super) finds: bool,
    /// Whether the goal is missing, and the trigger holds.
    pub(super) asks: bool,
    pub(super) panics: bool,
}

pub(super) struct Conditions<'a> {
    system: &'a dyn TransitionSystem,
    /// A state of the system, for its budgets.
    start: Box<[Word]>,
    of_history: PropertySet,
    /// By the property and its readings: the result, and the first scene with these readings.
    results: IndexMap<Numbers, (Outcome, Numbers), FxBuildHasher>,
    key: Vec<u32>,
}

impl<'a> Conditions<'a> {
    pub(super) fn new(system: &'a dyn TransitionSystem, graphs: &Graphs<'_>) -> Self {
        let of_history = PropertySet::of(system.properties().len(), |ix| graphs.nodes().reads_history(ix));
        Self { system, start: graphs.nodes().start().0, of_history, results: IndexMap::default(), key: Vec::new() }
    }

    pub(super) fn kind(&self, property_ix: usize) -> PropertyKind {
        self.system.properties()[property_ix].kind
    }

    /// The properties that read the history.
    pub(super) fn of_history(&self) -> PropertySet {
        self.of_history
    }

    /// The last property is the built-in one, which is about failures and has no readings.
    pub(super) fn built_in(&self) -> usize {
        self.system.properties().len() - 1
    }

    pub(super) fn evaluate(&mut self, graphs: &mut Graphs<'_>, property_ix: usize, scene: &[u32]) -> Outcome {
        graphs.add_work(2);
        if property_ix == self.built_in() {
            return self.compute(graphs, property_ix, scene);
        }
        let node_count = graphs.node_count();
        self.key.clear();
        self.key.push(property_ix as u32);
        for state in scene.chunks(node_count + 1) {
            state[..node_count].iter().for_each(|slot| self.key.extend(graphs.slot(*slot).readings[property_ix]));
            self.key.extend(self.of_history.contains(property_ix).then_some(state[node_count]));
        }
        if let Some((outcome, _)) = self.results.get(&self.key[..]) {
            return *outcome;
        }
        graphs.add_work(graphs.nodes().call_work());
        let outcome = self.compute(graphs, property_ix, scene);
        self.results.insert(self.key[..].into(), (outcome, scene.into()));
        outcome
    }

    fn compute(&self, graphs: &Graphs<'_>, property_ix: usize, scene: &[u32]) -> Outcome {
        let (system, open, node_count) = (self.system, PropertySet::EMPTY.with(property_ix), graphs.node_count());
        let state_of = |scene: &[u32]| {
            let mut state = Scene::from_slice(&self.start);
            state.iter_mut().zip(&scene[..node_count]).for_each(|(word, slot)| *word = graphs.slot(*slot).word);
            state[node_count] = scene[node_count];
            state
        };
        let (first, second) = scene.split_at(node_count + 1);
        let state = state_of(first);
        if !second.is_empty() {
            return Outcome {
                finds: !system.step_findings(&state, &state_of(second), open).is_empty(),
                ..Outcome::default()
            };
        }
        let finds = !system.findings(&state, open).is_empty();
        let asks = match self.kind(property_ix) {
            PropertyKind::LeadsTo => finds && !system.asks(&state, open).is_empty(),
            PropertyKind::AlwaysPossible => finds && !system.is_exempt(&state, property_ix),
            _ => false,
        };
        Outcome { finds, asks, panics: system.panics(&state, property_ix) }
    }

    /// The number of results that were computed.
    pub(super) fn count(&self) -> usize {
        self.results.len()
    }

    /// The property, the scene and the outcome of a result.
    pub(super) fn result(&self, index: usize) -> (usize, Vec<SlotId>, Outcome) {
        let (key, (outcome, scene)) = self.results.get_index(index).expect("the index is below the count");
        (key[0] as usize, scene.to_vec(), *outcome)
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.results.len() * (96 + 12 * self.start.len())
    }
}
