//! One search with a fixed star, and the properties that show in a state or a step.

use super::combinations::Product;
use super::evaluator::{Evaluation, Evaluator};
use super::orbits::Orbits;
use super::replay::run_to;
use super::space::{LeafStep, Mover, Space, State};
use super::stored::{StateIx, Stored};
use super::tables::Stop;
use crate::system::{Budgets, Centre, Forgetting, PropertySet, ShowsIn};
use crate::trace::settled;

/// A round replays at most this many findings of one property.
pub(super) const REPLAYS_MAX: usize = 8;
/// Symmetry is verified after each of the first states, and then after so many.
const VERIFIED_STATES: usize = 64;

/// A combination with its evaluation, and the centre and the cost of the branch if it is a step.
pub(super) struct Unconfirmed {
    pub(super) leaf_steps: Vec<LeafStep>,
    pub(super) evaluation: Evaluation,
    pub(super) end: (Centre, Budgets),
}

pub(super) struct Round<'r, 'a> {
    pub(super) space: Space<'r, 'a>,
    pub(super) stored: Stored,
    pub(super) orbits: Orbits,
    /// By property.
    pub(super) evaluators: Vec<Evaluator>,
    /// The liveness properties whose trigger holds somewhere.
    pub(super) asked: PropertySet,
    /// Whether a tail exchanges leaves. Fairness is not followed through that.
    pub(super) has_exchanging_tail: bool,
    /// By property: how many of its findings were replayed.
    replay_counts: Vec<usize>,
}

impl<'r, 'a> Round<'r, 'a> {
    pub(super) fn new(mut space: Space<'r, 'a>, apart: &[[usize; 2]]) -> Result<Self, Stop> {
        let count = space.tables.system().properties().len();
        Ok(Self {
            stored: Stored::new(space.initial()?, &space.sets),
            orbits: Orbits::new(&mut space.tables, apart),
            evaluators: (0..count).map(Evaluator::new).collect(),
            asked: PropertySet::EMPTY,
            has_exchanging_tail: false,
            replay_counts: vec![0; count],
            space,
        })
    }

    /// The open properties with a finding that no real run has confirmed.
    pub(super) fn unconfirmed(&self) -> PropertySet {
        self.space.tables.open().filter(|ix| self.replay_counts[ix] > 0)
    }

    /// The properties that need a round which keeps all calls.
    pub(super) fn doubted(&mut self) -> PropertySet {
        match self.space.tables.star().forgetting() {
            Forgetting { has_changed: false, .. } => PropertySet::EMPTY,
            Forgetting { is_at_bound: true, .. } => self.space.tables.open(),
            Forgetting { is_at_bound: false, .. } => self.unconfirmed(),
        }
    }

    pub(super) fn count_replay(&mut self, property_ix: usize) {
        self.replay_counts[property_ix] += 1;
    }

    /// Expands every state, unless it first confirms the findings of all properties that an earlier round has `doubted`.
    pub(super) fn search(&mut self, doubted: PropertySet) -> Result<(), Stop> {
        while let Some(index) = self.stored.next(&mut self.space)? {
            let state = self.stored.state(index).clone();
            for mut successor in self.space.successors(&state)? {
                let exchanges = self.orbits.sort(&mut self.space, &mut successor.state);
                self.stored.add_edge(index, successor, exchanges, &self.space.sets);
            }
            let (distinct, edge_count) = (self.stored.expanded().len(), self.stored.edges(index).len());
            self.space.tables.count(distinct, edge_count, self.stored.queued_count());
            for property_ix in self.space.tables.open().iter() {
                self.judge(index, &state, property_ix)?;
            }
            let open = self.space.tables.open();
            if open.is_empty() {
                return Err(Stop::Done);
            }
            // A wrong exchange leads to states that no run reaches, and those may have no end.
            if distinct < VERIFIED_STATES || distinct.is_multiple_of(VERIFIED_STATES) {
                self.verify()?;
            }
            if !self.doubted().is_empty() || !doubted.is_empty() && doubted.intersection(open).is_empty() {
                return Err(Stop::Doubt(self.doubted()));
            }
        }
        Ok(())
    }

    fn judge(&mut self, index: StateIx, state: &State, property_ix: usize) -> Result<(), Stop> {
        let shows_in = self.space.tables.system().properties()[property_ix].kind.shows_in();
        // One state may have a finding of a witness, and a panic of it.
        loop {
            let wanted = self.space.tables.open().filter(|ix| self.replay_counts[ix] < REPLAYS_MAX);
            let mut is_asked = false;
            let mut is_wanted = |evaluation: Evaluation| {
                is_asked |= evaluation.asks && evaluation.misses;
                !evaluation.shows.intersection(wanted).is_empty()
            };
            let candidate = match shows_in {
                _ if !wanted.contains(property_ix) => None,
                ShowsIn::State | ShowsIn::Graph => self.find_in_state(state, property_ix, &mut is_wanted)?,
                ShowsIn::Step => self.find_in_steps(index, property_ix, &mut is_wanted)?,
                ShowsIn::Deadlock => None,
            };
            self.asked = if is_asked { self.asked.with(property_ix) } else { self.asked };
            let Some(Unconfirmed { leaf_steps, evaluation, end }) = candidate else { return Ok(()) };
            let (system, path) =
                (self.space.tables.system(), run_to(&mut self.space, &self.stored, index, &leaf_steps, end)?);
            let shown = evaluation.shows.intersection(wanted);
            for ix in shown.iter() {
                self.count_replay(ix);
                let path = path.clone().and_then(|path| match shows_in {
                    // A goal that panics is violated where it does. The run may end in an image where it does not.
                    ShowsIn::Graph => system.panics(path.states.last()?, ix).then_some(path),
                    ShowsIn::State | ShowsIn::Step | ShowsIn::Deadlock => settled(system, &path, ix),
                });
                path.into_iter().for_each(|path| self.space.tables.offer(ix, path));
            }
            if !shown.intersection(self.space.tables.open()).is_empty() {
                return Ok(());
            }
        }
    }

    /// Compares all that the round has used with its images.
    pub(super) fn verify(&mut self) -> Result<(), Stop> {
        self.space.tables.verify()
    }

    pub(super) fn find_in_state(
        &mut self,
        state: &State,
        property_ix: usize,
        is_wanted: &mut dyn FnMut(Evaluation) -> bool,
    ) -> Result<Option<Unconfirmed>, Stop> {
        let evaluator = &mut self.evaluators[property_ix];
        let product = evaluator.product(&mut self.space, state)?;
        let found = evaluator.find(&mut self.space.tables, &product, is_wanted)?;
        Ok(found.map(|(leaf_steps, evaluation)| Unconfirmed {
            leaf_steps,
            evaluation,
            end: (state.centre, Budgets::ZERO),
        }))
    }

    /// Looks at the local moves and the branches of a state that has its edges.
    pub(super) fn find_in_steps(
        &mut self,
        index: StateIx,
        property_ix: usize,
        is_wanted: &mut dyn FnMut(Evaluation) -> bool,
    ) -> Result<Option<Unconfirmed>, Stop> {
        let Self { space, stored, evaluators, .. } = self;
        let (state, evaluator) = (stored.state(index), &mut evaluators[property_ix]);
        let still = evaluator.product(space, state)?;
        let mut products = Vec::new();
        for (leaf, set) in state.sets.iter().enumerate() {
            let mut leaves = still.leaves.clone();
            leaves[leaf] = evaluator.local_alternatives(space, state.centre, *set)?;
            products.push((Product { leaves, ..still }, Budgets::ZERO, &[][..]));
        }
        for edge in stored.edges(index) {
            let (branch, mut leaves) = (&edge.branch, still.leaves.clone());
            // Only a leaf's own step and a tick change what a property reads of it.
            for leaf in (0..leaves.len()).filter(|leaf| [Mover::Leaf(*leaf), Mover::Time].contains(&branch.mover)) {
                leaves[leaf] = evaluator.branch_alternatives(space, state.centre, branch, leaf, state.sets[leaf])?;
            }
            let left = state.left.beyond(branch.cost());
            products.push((
                Product { centres: [state.centre, branch.centre], left, leaves },
                branch.cost(),
                &branch.echoes,
            ));
        }
        for (product, cost, echoes) in products {
            if let Some((mut leaf_steps, evaluation)) = evaluator.find(&mut space.tables, &product, is_wanted)? {
                for &(leaf, echo) in echoes {
                    leaf_steps[leaf].after.part = space.tables.echoed(echo, leaf_steps[leaf].before.part);
                }
                return Ok(Some(Unconfirmed { leaf_steps, evaluation, end: (product.centres[1], cost) }));
            }
        }
        Ok(None)
    }
}
