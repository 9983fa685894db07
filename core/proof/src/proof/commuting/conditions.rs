//! What does a property or an assumption say about a state? Each distinct case calls the model once.
//!
//! A *slot* is the state of a node without its inbox. A *scene* is all that a condition can see of a state: a slot for
//! each node, and the history. A *reading* is a number for what one condition reads of one slot, or of the history.
//! Scenes with equal readings have equal results, so results are cached by readings.
//!
//! For example, the invariant "at most one node holds the lock" reads one Boolean of each node:
//!
//! ```text
//! scene               readings       result
//! [holding, idle]     (yes, no)      no finding, by a call
//! [holding, waiting]  (yes, no)      no finding, from the cache
//! [holding, holding]  (yes, yes)     a finding, by a call
//! ```
//!
//! A *finding* is a violation of an invariant, or a state that a witness asks for. Every state in which a condition is
//! called also goes to the verifier of symmetry, which later checks that exchanging two nodes keeps the result.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use quorate_system::system::{ConditionVerifier, PropertyKind, PropertySet, TransitionSystem, Word, built_in_ix};
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::graphs::Graphs;
use super::guards::Guard;

/// A slot for each node, then the history. A step property gets two of these in a row: before and after the step.
pub(super) type Scene = SmallVec<u32, 16>;

/// What a property says about a scene.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Evaluation {
    /// For a safety property: whether the scene is a finding. For any other: whether its goal is missing there.
    pub(super) finds: bool,
    /// Whether the goal is missing, and the property demands it from this scene on. Only `leads-to`, by its trigger,
    /// and `always-possible` set this.
    pub(super) asks: bool,
    /// Whether the code of the property panics in the scene.
    pub(super) panics: bool,
}

/// Evaluates properties and assumptions on scenes, and caches the results.
pub(super) struct Conditions<'a> {
    system: &'a dyn TransitionSystem,
    /// The initial state of the real system. It supplies the budgets, which a scene lacks.
    start: Box<[Word]>,
    /// The properties that read the history.
    history_readers: PropertySet,
    /// Whether an assumption reads the history.
    assumes_of_history: bool,
    /// Keyed by the index of a property, followed by all its readings of the scene.
    evaluations: FxHashMap<Box<[u32]>, Evaluation>,
    /// Keyed by the readings of the assumptions: whether one of them is broken.
    broken: FxHashMap<Box<[u32]>, bool>,
    /// It has a state for each cached result. `None` if no nodes can be exchanged.
    verifier: Option<Box<dyn ConditionVerifier + 'a>>,
    /// The key of the current look-up. It is kept, so that a look-up does not allocate.
    key: Vec<u32>,
}

impl<'a> Conditions<'a> {
    pub(super) fn new(system: &'a dyn TransitionSystem, graphs: &Graphs<'_>) -> Self {
        let nodes = graphs.nodes();
        let history_readers = PropertySet::of(system.properties().len(), |ix| nodes.reads_history(ix));

        Self {
            system,
            start: nodes.start().0,
            history_readers,
            assumes_of_history: nodes.assumes_of_history(),
            evaluations: FxHashMap::default(),
            broken: FxHashMap::default(),
            verifier: system.internals().verifiers.condition_verifier().filter(|_| !nodes.exchanges().is_empty()),
            key: Vec::new(),
        }
    }

    pub(super) fn kind(&self, property_ix: usize) -> PropertyKind {
        self.system.properties()[property_ix].kind
    }

    /// Returns the properties that read the history.
    pub(super) fn history_readers(&self) -> PropertySet {
        self.history_readers
    }

    /// Returns the index of the built-in property, which is about failures of the model's code. It is the last one.
    fn built_in_ix(&self) -> usize {
        built_in_ix(self.system.properties())
    }

    /// Returns what a property says about a scene, from the cache if a scene with the same readings was evaluated.
    pub(super) fn evaluate(&mut self, graphs: &mut Graphs<'_>, property_ix: usize, scene: &[u32]) -> Evaluation {
        graphs.add_work(2);
        // The built-in property has no readings, so nothing could tell its scenes apart in the cache.
        if property_ix == self.built_in_ix() {
            return self.call_property(graphs, property_ix, scene);
        }

        self.set_property_key(graphs, property_ix, scene);
        if let Some(evaluation) = self.evaluations.get(&self.key[..]) {
            return *evaluation;
        }

        graphs.add_work(graphs.nodes().call_work());
        let evaluation = self.call_property(graphs, property_ix, scene);
        self.evaluations.insert(self.key[..].into(), evaluation);
        evaluation
    }

    /// Returns the properties, among the given ones, for which a scene is a finding.
    pub(super) fn findings(&mut self, graphs: &mut Graphs<'_>, properties: PropertySet, scene: &[u32]) -> PropertySet {
        let mut found = PropertySet::EMPTY;
        for property_ix in properties.iter() {
            if self.evaluate(graphs, property_ix, scene).finds {
                found = found.with(property_ix);
            }
        }
        found
    }

    /// Sets `key` to all that the result of a property depends on: its index, and its readings of the scene.
    #[inline]
    fn set_property_key(&mut self, graphs: &Graphs<'_>, property_ix: usize, scene: &[u32]) {
        let node_count = graphs.node_count();
        self.key.clear();
        self.key.push(property_ix as u32);

        // A step property has two chunks, and any other has one.
        for chunk in scene.chunks(node_count + 1) {
            for slot in &chunk[..node_count] {
                self.key.extend(graphs.slot(*slot).readings[property_ix]);
            }
            if self.history_readers.contains(property_ix) {
                self.key.extend(graphs.nodes().history_readings(property_ix, chunk[node_count]));
            }
        }
    }

    /// Returns whether a scene breaks an assumption. No run enters such a scene.
    ///
    /// The cache is keyed by what the assumptions read of each node, and by the whole history if they read that.
    pub(super) fn is_assumed_away(&mut self, graphs: &mut Graphs<'_>, scene: &[u32]) -> bool {
        let node_count = graphs.node_count();
        graphs.add_work(3);

        self.key.clear();
        self.key.extend(scene[..node_count].iter().map(|slot| graphs.slot(*slot).assumed));
        if self.assumes_of_history {
            self.key.push(scene[node_count]);
        }
        if let Some(is_broken) = self.broken.get(&self.key[..]) {
            return *is_broken;
        }

        graphs.add_work(graphs.nodes().call_work());
        let state = self.real_state(graphs, scene);
        if let Some(verifier) = self.verifier()
            && !graphs.lacks(Guard::SymmetricAssumptions)
        {
            verifier.add_assumed(&state);
        }

        let is_broken = graphs.nodes().is_assumed_away(&state);
        self.broken.insert(self.key[..].into(), is_broken);
        is_broken
    }

    /// Returns a state of the real system with the slots and the history of a scene.
    ///
    /// It has empty inboxes and the initial budgets. That changes no result, because the search accepts only conditions
    /// that read nothing but nodes and the history.
    fn real_state(&self, graphs: &Graphs<'_>, scene: &[u32]) -> SmallVec<Word, 16> {
        let node_count = graphs.node_count();
        let mut state = SmallVec::<Word, 16>::from(&*self.start);

        for (word, slot) in state.iter_mut().zip(&scene[..node_count]) {
            *word = graphs.slot(*slot).word;
        }
        state[node_count] = scene[node_count];
        state
    }

    /// Calls the code of a property on a scene, without the cache.
    fn call_property(&mut self, graphs: &Graphs<'_>, property_ix: usize, scene: &[u32]) -> Evaluation {
        let (first_scene, second_scene) = scene.split_at(graphs.node_count() + 1);
        let state = self.real_state(graphs, first_scene);
        if second_scene.is_empty() {
            return self.call_on_state(property_ix, &state);
        }

        let after = self.real_state(graphs, second_scene);
        self.call_on_step(property_ix, &state, &after)
    }

    /// Calls a property on a state of the real system, and hands that state to the verifier of symmetry.
    fn call_on_state(&mut self, property_ix: usize, state: &[Word]) -> Evaluation {
        let property = PropertySet::EMPTY.with(property_ix);
        if let Some(verifier) = self.verifier() {
            verifier.add(property, state);
        }

        let finds = !self.system.findings(state, property).is_empty();
        let asks = match self.kind(property_ix) {
            PropertyKind::LeadsTo => finds && !self.system.internals().conditions.asks(state, property).is_empty(),
            PropertyKind::AlwaysPossible => finds && !self.system.internals().conditions.is_exempt(state, property_ix),
            _ => false,
        };
        Evaluation { finds, asks, panics: self.system.internals().conditions.panics(state, property_ix) }
    }

    /// Calls a step property on two states of the real system, and hands that step to the verifier of symmetry.
    fn call_on_step(&mut self, property_ix: usize, before: &[Word], after: &[Word]) -> Evaluation {
        let property = PropertySet::EMPTY.with(property_ix);
        if let Some(verifier) = self.verifier() {
            verifier.add_step(property, before, after);
        }

        let finds = !self.system.step_findings(before, after, property).is_empty();
        Evaluation { finds, ..Evaluation::default() }
    }

    /// Returns the number of cached results of properties. Each has cost one call of the model.
    pub(super) fn evaluation_count(&self) -> usize {
        self.evaluations.len()
    }

    /// Returns the verifier that has all states in which a condition was called. `None` if no nodes can be exchanged.
    pub(super) fn verifier(&mut self) -> Option<&mut (dyn ConditionVerifier + 'a)> {
        self.verifier.as_deref_mut()
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        let caches = (self.evaluations.len() + self.broken.len()) * (48 + 8 * self.start.len());
        caches + self.verifier.as_ref().map_or(0, |verifier| verifier.bytes())
    }
}
