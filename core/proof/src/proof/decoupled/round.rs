//! What does one round of the decoupled search do, and how does it find the violations of safety?
//!
//! A *round* is one search with a fixed division of the nodes into a *centre* (the servers) and *leaves* (the clients).
//! Each of its states has a set of *members* for each leaf, and stands for all *combinations* of one member of each
//! set. A *local* move changes only its own leaf, and stays within the state. Every other step belongs to a *branch*,
//! which is an edge of the graph. For a lock server that grants the lock twice, the round does this with one state:
//!
//! ```text
//! state      centre: taken by B     A: {granted, holding}     B: {granted, holding}
//! expand     store the successor of each branch, with its interchangeable leaves sorted
//! check      "at most one client holds the lock" fails for the combination (holding, holding)
//! confirm    a real run to that combination violates the property, so the ledger gets that run
//! ```
//!
//! A finding that no real run confirms leaves its property open, but [unconfirmed](StarRound::unconfirmed): this round
//! cannot prove it any more. Deadlocks and liveness need the whole graph, and are decided after the search.

use std::rc::Rc;

use quorate_search::endless::settled;
use quorate_search::engine::Path;
use quorate_system::system::{Budgets, Echo, Explain, PropertySet, ShowsIn};

use super::combinations::Product;
use super::evaluator::{Evaluation, PropertyEvaluator, WantedCombination};
use super::frontier::Frontier;
use super::orbits::StarOrbits;
use super::replay::{RunTarget, run_to};
use super::space::{Branch, Mover, StarSpace, StarState};
use super::stored::{EDGE_BYTES, StarStateIx, StoredGraph};
use super::tables::RoundStop;

/// A round replays at most this many findings of one property.
pub(super) const REPLAYS_MAX: usize = 8;
/// Symmetry is verified after each of the first so many states, and then once for so many.
const VERIFIED_STATES: usize = 64;

/// A combination with a wanted evaluation, which no real run has confirmed yet.
pub(super) struct CandidateFinding {
    pub(super) target: RunTarget,
    pub(super) evaluation: Evaluation,
}

/// Some of the steps of a state: the local moves of one leaf, or one branch.
struct StepProduct<'b> {
    /// The steps, as far as the property can tell them apart.
    product: Product,
    /// The faults that the centre spends.
    cost: Budgets,
    /// What the steps do to the messages of other leaves. The product leaves that out.
    echoes: &'b [(usize, Echo)],
}

/// One search of a star, with all that it has computed.
pub(super) struct StarRound<'r, 'a> {
    pub(super) space: StarSpace<'r, 'a>,
    pub(super) graph: StoredGraph,
    pub(super) orbits: StarOrbits,
    frontier: Frontier,
    /// How many states were expanded, with those that were covered later.
    expanded_count: usize,
    /// Indexed by property.
    pub(super) evaluators: Vec<PropertyEvaluator>,
    /// The liveness properties that demand their goal in some combination that lacks it. The others hold trivially.
    pub(super) asked: PropertySet,
    /// Indexed by property: how many of its findings the round has tried to replay.
    replay_counts: Vec<usize>,
}

impl<'r, 'a> StarRound<'r, 'a> {
    /// Begins a round with the initial state. It never exchanges the pairs of nodes that are kept `apart`.
    pub(super) fn new(mut space: StarSpace<'r, 'a>, apart: &[[usize; 2]], widens: bool) -> Result<Self, RoundStop> {
        let property_count = space.tables.system().properties().len();
        let initial = space.initial()?;
        let graph = StoredGraph::new(initial, &space.sets);
        let orbits = StarOrbits::new(&mut space.tables, apart);

        Ok(Self {
            space,
            graph,
            orbits,
            frontier: Frontier::new(widens),
            expanded_count: 0,
            evaluators: (0..property_count).map(PropertyEvaluator::new).collect(),
            asked: PropertySet::EMPTY,
            replay_counts: vec![0; property_count],
        })
    }

    /// The properties with a finding that no real run has confirmed. A confirmed finding closes its property, so these
    /// are the ones that are still open after a replay.
    pub(super) fn unconfirmed(&self) -> PropertySet {
        self.space.tables.open().filter(|property_ix| self.replay_counts[property_ix] > 0)
    }

    /// The open properties that need another round without pruning. That keeps every run, but can rename later calls. So
    /// it may be why a finding has not replayed.
    pub(super) fn doubted(&mut self) -> PropertySet {
        if self.space.tables.star().pruned().has_changed_runs() { self.unconfirmed() } else { PropertySet::EMPTY }
    }

    /// Verifies the symmetry of a complete round, and clears the open properties that are neither `undecided` nor in
    /// doubt.
    pub(super) fn clear_proved(&mut self, undecided: PropertySet) -> Result<(), RoundStop> {
        if self.space.tables.open().without(undecided).is_empty() {
            return Ok(());
        }
        self.space.tables.verify_symmetry()?;

        let unproved = undecided.union(self.unconfirmed());
        self.space.tables.clear(self.space.tables.open().without(unproved))
    }

    /// Records an attempt to replay a finding. If the property stays open, it is [unconfirmed](Self::unconfirmed).
    pub(super) fn count_replay(&mut self, property_ix: usize) {
        self.replay_counts[property_ix] += 1;
    }

    /// Expands every state that no other one covers, and checks the open properties in it and in its steps.
    /// `doubted_before` has the properties for whose sake this round keeps abandoned calls, if it does.
    ///
    /// # Errors
    /// If a guess of the round is refuted, a limit is hit, or no property is open any more.
    pub(super) fn search(&mut self, doubted_before: PropertySet) -> Result<(), RoundStop> {
        while let Some(index) = self.frontier.next(&mut self.space, &mut self.orbits, &mut self.graph)? {
            let state = self.graph.state(index).clone();
            self.expand(index, &state)?;
            self.space.tables.verify_pruning()?;

            for property_ix in self.space.tables.open().iter() {
                self.check_property(index, &state, property_ix)?;
            }
            let open = self.space.tables.open();
            if open.is_empty() {
                return Err(RoundStop::Done);
            }

            // A wrong exchange leads to states that no run reaches, and those may have no end. So this cannot wait.
            if self.expanded_count < VERIFIED_STATES || self.expanded_count.is_multiple_of(VERIFIED_STATES) {
                self.space.tables.verify_symmetry()?;
            }

            // Keeping calls costs states. So a round that keeps them ends as soon as it has served its purpose.
            let doubted = self.doubted();
            let has_settled_doubts = !doubted_before.is_empty() && doubted_before.intersection(open).is_empty();
            if !doubted.is_empty() || has_settled_doubts {
                return Err(RoundStop::Doubt(doubted));
            }
        }

        Ok(())
    }

    /// Adds an edge for each successor of a state, to its image with sorted leaves.
    fn expand(&mut self, index: StarStateIx, state: &StarState) -> Result<(), RoundStop> {
        debug_assert!(self.graph.edges(index).is_empty(), "a state is expanded once");

        for mut successor in self.space.successors(state)? {
            let exchanges = self.orbits.sort(&mut self.space, &mut successor.state);
            let edge = self.graph.begin_edge(index, successor.branch, exchanges);
            self.frontier.add(edge, successor.state);
        }

        let edge_count = self.graph.edges(index).len();
        self.expanded_count += 1;
        self.space.tables.hold(edge_count * EDGE_BYTES);
        self.space.tables.count_expansion(self.expanded_count, edge_count, self.frontier.len());
        self.space.tables.count_represented(self.represented_by(state));
        Ok(())
    }

    /// Estimates the real states that a state stands for: its combinations in which at most one leaf spends faults, in
    /// each order of the interchangeable nodes. States overlap, so their sum is too large.
    fn represented_by(&self, state: &StarState) -> u64 {
        let mut without_faults = 1.0;
        let mut with_faults = 0.0;
        for &set in &state.sets {
            let members = self.space.sets.members(set);
            let free_count = members.iter().filter(|member| member.cost == Budgets::ZERO).count();

            with_faults = with_faults * free_count as f64 + without_faults * (members.len() - free_count) as f64;
            without_faults *= free_count as f64;
        }

        // Many orders give equal states, so an exchange counts only as a factor of two.
        let order_count = 2_u64.saturating_pow(self.orbits.exchanges().len() as u32);
        order_count.saturating_mul((without_faults + with_faults) as u64)
    }

    /// Looks for a finding of a property in an expanded state, and tries to confirm it.
    ///
    /// One state may have both a finding of a witness and a panic of it, which is a finding of the built-in property.
    /// So after a confirmed finding it looks again. After an unconfirmed one it would only find the same.
    fn check_property(&mut self, index: StarStateIx, state: &StarState, property_ix: usize) -> Result<(), RoundStop> {
        let shows_in = self.space.tables.system().properties()[property_ix].kind.shows_in();

        loop {
            let wanted = self.space.tables.open().filter(|ix| self.replay_counts[ix] < REPLAYS_MAX);
            if !wanted.contains(property_ix) {
                return Ok(());
            }
            let Some(candidate) = self.find_candidate(index, state, property_ix, wanted)? else { return Ok(()) };

            let shown = candidate.evaluation.shows.intersection(wanted);
            let run = run_to(&mut self.space, &self.graph, index, &candidate.target)?;
            for shown_ix in shown.iter() {
                self.count_replay(shown_ix);
                if let Some(run) = &run
                    && let Some(path) = confirmed(self.space.tables.system(), run, shown_ix, shows_in)
                {
                    self.space.tables.offer(shown_ix, path);
                }
            }

            let is_unconfirmed = !shown.intersection(self.space.tables.open()).is_empty();
            if is_unconfirmed {
                return Ok(());
            }
        }
    }

    /// Evaluates a property in a state or in its steps, until a combination has a finding of a `wanted` property.
    ///
    /// A liveness property has such a finding only if it panics. So all its combinations are evaluated here, and this
    /// also records whether one of them [asks](Self::asked) for the goal.
    fn find_candidate(
        &mut self,
        index: StarStateIx,
        state: &StarState,
        property_ix: usize,
        wanted: PropertySet,
    ) -> Result<Option<CandidateFinding>, RoundStop> {
        let mut is_asked = false;
        let mut visit = |evaluation: Evaluation| {
            is_asked |= evaluation.is_waiting();
            !evaluation.shows.intersection(wanted).is_empty()
        };

        let candidate = match self.space.tables.system().properties()[property_ix].kind.shows_in() {
            ShowsIn::State | ShowsIn::Graph => self.find_in_state(state, property_ix, &mut visit)?,
            ShowsIn::Step => self.find_in_steps(index, property_ix, &mut visit)?,
            ShowsIn::Deadlock => None,
        };

        if is_asked {
            self.asked = self.asked.with(property_ix);
        }
        Ok(candidate)
    }

    /// Returns the first combination of a state in which a property has a wanted evaluation.
    pub(super) fn find_in_state(
        &mut self,
        state: &StarState,
        property_ix: usize,
        is_wanted: &mut dyn FnMut(Evaluation) -> bool,
    ) -> Result<Option<CandidateFinding>, RoundStop> {
        let evaluator = &mut self.evaluators[property_ix];
        let product = evaluator.product(&mut self.space, state)?;
        let found = evaluator.find(&mut self.space.tables, &product, is_wanted)?;

        let Some(WantedCombination { leaf_steps, evaluation }) = found else { return Ok(None) };
        let target = RunTarget { leaf_steps, centre: state.centre, cost: Budgets::ZERO };
        Ok(Some(CandidateFinding { target, evaluation }))
    }

    /// Returns the first step out of a combination of an expanded state in which a property has a wanted evaluation.
    /// Each real step is a local move of one leaf or belongs to a branch, so it looks at those.
    pub(super) fn find_in_steps(
        &mut self,
        index: StarStateIx,
        property_ix: usize,
        is_wanted: &mut dyn FnMut(Evaluation) -> bool,
    ) -> Result<Option<CandidateFinding>, RoundStop> {
        let Self { space, graph, evaluators, .. } = self;
        let state = graph.state(index);
        let evaluator = &mut evaluators[property_ix];

        let staying = evaluator.product(space, state)?;
        let mut steps = Vec::new();
        for leaf in 0..state.sets.len() {
            let mut leaves = staying.leaves.clone();
            leaves[leaf] = evaluator.local_alternatives(space, state, leaf)?;
            steps.push(StepProduct { product: Product { leaves, ..staying }, cost: Budgets::ZERO, echoes: &[] });
        }
        for edge in graph.edges(index) {
            steps.push(steps_of_branch(space, evaluator, state, &staying, &edge.branch)?);
        }

        for StepProduct { product, cost, echoes } in steps {
            let found = evaluator.find(&mut space.tables, &product, is_wanted)?;
            let Some(WantedCombination { mut leaf_steps, evaluation }) = found else { continue };

            // The property does not see the echoes, but the real run has them.
            for &(leaf, echo) in echoes {
                leaf_steps[leaf].after.part = space.tables.echoed(echo, leaf_steps[leaf].before.part);
            }

            let target = RunTarget { leaf_steps, centre: product.centres[1], cost };
            return Ok(Some(CandidateFinding { target, evaluation }));
        }

        Ok(None)
    }
}

/// The steps of one branch of a state, as a property sees them. `staying` is the product of the state itself.
///
/// Only a leaf's own step and a tick change what a property reads of it. So all other leaves keep the alternatives that
/// they have in the state, even if the branch sends them a message.
fn steps_of_branch<'b>(
    space: &mut StarSpace<'_, '_>,
    evaluator: &mut PropertyEvaluator,
    state: &StarState,
    staying: &Product,
    branch: &'b Rc<Branch>,
) -> Result<StepProduct<'b>, RoundStop> {
    let mut leaves = staying.leaves.clone();
    for (leaf, alternatives) in leaves.iter_mut().enumerate() {
        if branch.mover == Mover::Leaf(leaf) || branch.mover == Mover::Time {
            *alternatives = evaluator.branch_alternatives(space, state, branch, leaf)?;
        }
    }

    let cost = branch.cost();
    let product = Product { centres: [state.centre, branch.centre], left: state.left.beyond(cost), leaves };
    Ok(StepProduct { product, cost, echoes: &branch.echoes })
}

/// Returns a real run with its ending, if it is a finding of the property. `shows_in` is that of the property whose
/// evaluation has led to the run.
fn confirmed(system: &dyn Explain, run: &Path, property_ix: usize, shows_in: ShowsIn) -> Option<Path> {
    match shows_in {
        // A goal that panics is violated where it does. The run may end in an image where it does not.
        ShowsIn::Graph => system.internals().conditions.panics(run.states.last()?, property_ix).then(|| run.clone()),
        ShowsIn::State | ShowsIn::Step | ShowsIn::Deadlock => settled(system, run, property_ix),
    }
}
