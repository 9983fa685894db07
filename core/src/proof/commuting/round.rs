//! One search with the answers of the graphs so far.

use smallvec::SmallVec;

use super::choice::{Chooser, Reduced, Scope};
use super::conditions::{Conditions, Outcome};
use super::futures::Poll;
use super::graphs::{Step, StepId};
use super::guards::Guard;
use super::images::Images;
use super::network::{GLOBAL_WORDS, Label, Move, Network, Row, State};
use super::orbits::{Orbits, Renaming};
use super::stored::{EdgeIx, StateIx, Stored};
use crate::engine::StopReason;
use crate::system::{Handling, PropertySet, Word};

/// An edge has at most this many moves.
const MOVES_MAX: usize = 50;

/// What outlasts a round.
pub(super) struct Model<'a> {
    pub(super) network: Network<'a>,
    pub(super) conditions: Conditions<'a>,
    pub(super) images: Images,
}

/// The safety properties that are evaluated.
#[derive(Clone, Copy)]
pub(super) struct Open {
    pub(super) in_states: PropertySet,
    pub(super) in_steps: PropertySet,
}

/// A finding of a safety property.
pub(super) struct Unconfirmed {
    pub(super) properties: PropertySet,
    /// The edge in which it is found. `None` for the initial state.
    pub(super) edge: Option<EdgeIx>,
}

impl Model<'_> {
    /// Whether the budgets and the assumptions allow a move.
    #[inline]
    pub(super) fn allows(&mut self, state: &[Word], taken: &Move) -> bool {
        self.network.affords(state, taken) && !taken.step.is_some_and(|step| self.is_blocked(state, step))
    }

    #[inline]
    fn is_blocked(&mut self, state: &[Word], step: StepId) -> bool {
        let Step { to, facts, is_blockable: true, .. } = *self.network.graphs.step(step) else { return false };
        let mut scene = self.network.scene(state);
        let graphs = &mut self.network.graphs;
        let history = graphs.node_count();
        scene[graphs.slot(to).node] = to;
        scene[history] = facts.map_or(state[history], |facts| graphs.nodes().record(state[history], facts));
        self.conditions.is_assumed_away(graphs, &scene)
    }

    pub(super) fn evaluate(&mut self, property_ix: usize, state: &[Word]) -> Outcome {
        let scene = self.network.scene(state);
        self.conditions.evaluate(&mut self.network.graphs, property_ix, &scene)
    }

    pub(super) fn findings(&mut self, state: &[Word], open: PropertySet) -> PropertySet {
        let (scene, graphs) = (self.network.scene(state), &mut self.network.graphs);
        open.iter()
            .filter(|ix| self.conditions.evaluate(graphs, *ix, &scene).finds)
            .fold(PropertySet::EMPTY, PropertySet::with)
    }

    pub(super) fn step_findings(
        &mut self,
        [before, after]: [&[Word]; 2],
        taken: &Move,
        open: PropertySet,
    ) -> PropertySet {
        let Some(step) = taken.step.map(|step| self.network.graphs.step(step)) else { return PropertySet::EMPTY };
        let of_history = if step.facts.is_some() { self.conditions.of_history() } else { PropertySet::EMPTY };
        let open = open.intersection(step.changes.union(of_history));
        if open.is_empty() {
            return open;
        }
        let (scene, graphs) =
            ([before, after].map(|state| self.network.scene(state)).concat(), &mut self.network.graphs);
        open.iter()
            .filter(|ix| self.conditions.evaluate(graphs, *ix, &scene).finds)
            .fold(PropertySet::EMPTY, PropertySet::with)
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.network.bytes() + self.conditions.bytes() + self.images.bytes()
    }
}

pub(super) struct Round<'r, 'a> {
    pub(super) model: &'r mut Model<'a>,
    pub(super) stored: Stored,
    pub(super) orbits: Orbits,
    /// From the initial state to the stored one.
    pub(super) first_renaming: Renaming,
    chooser: Chooser,
    /// The states to expand, each with whether it may be reduced. Depth first, the search finds new steps early.
    ahead: Vec<(StateIx, bool)>,
    /// The revision of the graphs when the answers were last right.
    confirmed_revision: usize,
}

impl<'r, 'a> Round<'r, 'a> {
    /// A round with its initial state.
    pub(super) fn new(model: &'r mut Model<'a>, scope: Scope) -> Self {
        model.network.begin_round();
        let (mut orbits, confirmed_revision) = (Orbits::new(), model.network.graphs.revision());
        let (mut stored, mut initial) =
            (Stored::new(model.network.graphs.node_count() + GLOBAL_WORDS), model.network.initial());
        let first_renaming = orbits.represent(&mut model.network, &mut model.images, &mut initial);
        let ahead = vec![(stored.insert(&initial).0, true)];
        Self { model, stored, orbits, first_renaming, chooser: Chooser::new(scope), ahead, confirmed_revision }
    }

    /// Expands the next state, and adds what it finds to `candidates`. Returns `false` if no state is left.
    pub(super) fn expand(&mut self, open: Open, candidates: &mut Vec<Unconfirmed>) -> bool {
        if self.ahead.is_empty() && !self.model.network.graphs.lacks(Guard::Cycles) {
            self.model.network.graphs.add_work(self.stored.len() as u64 / 2);
            self.ahead.extend(self.stored.cycle_breakers().into_iter().map(|state| (state, false)));
        }
        let Some((number, may_reduce)) = self.ahead.pop() else { return false };
        let (state, Model { network, conditions, .. }) =
            (State::from_slice(self.stored.state(number)), &mut *self.model);
        let reduced = may_reduce.then(|| self.chooser.choose(network, conditions, &state)).flatten();
        let rows: SmallVec<[_; 16]> = (0..network.graphs.node_count()).map(|node| network.row(&state, node)).collect();
        self.stored.begin(number, reduced.is_some());
        let all = rows.iter().flat_map(|row| &row.moves).filter(|_| reduced.is_none());
        for first in reduced.iter().flat_map(|it| &it.row.moves[it.moves.clone()]).chain(all) {
            if self.model.allows(&state, first) && !self.only_repeats(first, &rows) {
                self.add_edge((number, &state), first, open, candidates);
            }
        }
        true
    }

    /// Whether a move is a further copy which only makes messages owed that are in flight.
    fn only_repeats(&self, taken: &Move, rows: &[std::rc::Rc<Row>]) -> bool {
        let graphs = &self.model.network.graphs;
        taken.handling == Handling::Again
            && taken.step.map(|step| graphs.step(step)).is_some_and(|step| {
                step.is_answer()
                    && step.sends.iter().all(|message| rows[graphs.event(*message).node].inbox.contains(*message))
            })
    }

    fn add_edge(
        &mut self,
        (from, state): (StateIx, &State),
        first: &Move,
        open: Open,
        candidates: &mut Vec<Unconfirmed>,
    ) {
        let mut next = self.model.network.apply(state, first);
        let mut properties = self.model.step_findings([state, &next], first, open.in_steps);
        let Model { network, conditions, images } = &mut *self.model;
        let mut labels = SmallVec::<[Label; 16]>::from_slice(&[first.label()]);
        // The states so far, one after the other. The edge ends where it would begin to repeat itself.
        let mut passed = SmallVec::<[Word; 128]>::new();
        while labels.len() < MOVES_MAX && !passed.chunks(next.len()).any(|earlier| earlier.iter().eq(&next)) {
            let Some(Reduced { row, moves, count: 1 }) = self.chooser.choose(network, conditions, &next) else { break };
            let key = &row.moves[moves].iter().find(|step| !step.is_fault()).expect("the moves have a key");
            passed.extend_from_slice(&next);
            labels.push(key.label());
            next = network.apply(&next, key);
        }
        let renaming = self.orbits.represent(network, images, &mut next);
        network.graphs.add_work(3);
        let (to, is_new) = self.stored.insert(&next);
        let edge = self.stored.add_edge([from, to], renaming, &labels);
        if is_new {
            self.ahead.push((to, true));
            properties = properties.union(self.model.findings(&next, open.in_states));
        }
        candidates.extend((!properties.is_empty()).then_some(Unconfirmed { properties, edge: Some(edge) }));
    }

    /// Whether the graphs have grown since the last [confirmation](Self::confirm) began.
    pub(super) fn has_news(&self) -> bool {
        let graphs = &self.model.network.graphs;
        graphs.revision() != self.confirmed_revision && !graphs.lacks(Guard::Confirmation)
    }

    /// Whether all answers so far are those of the graphs as they are now. This may compute and learn steps.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn confirm(&mut self, poll: Poll<'_>) -> Result<bool, StopReason> {
        let Model { network: Network { graphs, futures, .. }, conditions, .. } = &mut *self.model;
        self.confirmed_revision = graphs.revision();
        Ok(futures.confirm(graphs, poll)? && self.chooser.confirm(graphs, conditions, poll)?)
    }

    pub(super) fn queued_count(&self) -> usize {
        self.ahead.len()
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.model.bytes() + self.stored.bytes() + self.orbits.bytes() + self.chooser.bytes()
    }
}
