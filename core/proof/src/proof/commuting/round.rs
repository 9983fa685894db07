//! One pass of the search: which states does it reach, with the answers that the graphs of the nodes give so far?
//!
//! A *move* is an event at one node. For each state, the [`Chooser`] looks for a few moves that stand for all. A state
//! that is expanded by only those is *reduced*. One of the chosen moves is a *key*: it is no fault, no property or
//! assumption sees when it happens, and it hides no finding.
//!
//! For example, a node pings a server forever, and a third node has a timer that breaks an invariant:
//!
//! 1. In the initial state, the delivery of `Ping` stands for all moves. So does the delivery of `Pong` after it.
//! 2. So the round reaches only two states, one with `Ping` in flight and one with `Pong`. Both are reduced.
//! 3. No state is left to expand, and the timer was never tried. But the reduced states form a cycle, so one of
//!    them is expanded again, by all its moves. That finds the violation.
//!
//! So a round has finished only when each cycle has a fully expanded state. Otherwise it could put a step off forever.
//! A state in which a single move stands for all is mostly not stored: the edge that leads to it continues through it.
//!
//! The graphs grow during the round, and can make earlier answers wrong. So the caller must
//! [confirm](Round::confirm) a round before it concludes anything from the absence of a finding.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use std::rc::Rc;

use quorate_search::engine::StopReason;
use quorate_system::system::{Handling, PropertySet, Word};
use smallvec::SmallVec;

use super::choice::{Chooser, ChosenMoves};
use super::graphs::{Graphs, Poll};
use super::guards::Guard;
use super::knowledge::{Knowledge, SafetyProperties};
use super::moves::{Label, MoveRow, NodeMove};
use super::needs::PropertyNeeds;
use super::network::{GLOBAL_WORDS, Network, SearchState};
use super::orbits::{Orbits, RenamingId};
use super::stored::{EdgeIx, StateIx, StoredGraph};

/// An edge has at most this many moves.
const EDGE_MOVES_MAX: usize = 50;

/// The moves of one edge.
type EdgeLabels = SmallVec<Label, 16>;

/// A finding of safety properties in a round. It counts only after it was replayed in the real system.
pub(super) struct Sighting {
    pub(super) properties: PropertySet,
    /// The edge whose first move or whose target has the finding. `None` for the initial state.
    pub(super) edge: Option<EdgeIx>,
}

/// A stored state that waits for its expansion.
struct QueuedState {
    state_ix: StateIx,
    /// It is `false` for a state that is expanded again to break a cycle.
    may_reduce: bool,
}

/// One pass of the search, with its states.
pub(super) struct Round<'r, 'a> {
    pub(super) knowledge: &'r mut Knowledge<'a>,
    pub(super) stored: StoredGraph,
    pub(super) orbits: Orbits,
    /// Leads from the initial state of the system to the image of it that is stored.
    pub(super) initial_renaming: RenamingId,
    chooser: Chooser,
    /// A stack. Depth first, the search finds new steps early, so a round with wrong answers ends early.
    queued: Vec<QueuedState>,
    /// The revision of the graphs when the round or its last confirmation began.
    confirmed_revision: usize,
}

impl<'r, 'a> Round<'r, 'a> {
    /// Begins a round, which forgets the answers of the previous one. The initial state is stored and queued.
    pub(super) fn new(knowledge: &'r mut Knowledge<'a>, needs: PropertyNeeds) -> Self {
        let Knowledge { network, images, .. } = &mut *knowledge;
        network.begin_round();
        let confirmed_revision = network.graphs.revision();

        let mut orbits = Orbits::new();
        let mut initial = network.initial();
        let initial_renaming = orbits.represent(network, images, &mut initial);

        let mut stored = StoredGraph::new(network.graphs.node_count() + GLOBAL_WORDS);
        let (state_ix, _) = stored.insert(&initial);
        let queued = vec![QueuedState { state_ix, may_reduce: true }];

        Self { knowledge, stored, orbits, initial_renaming, chooser: Chooser::new(needs), queued, confirmed_revision }
    }

    #[inline]
    pub(super) fn graphs(&self) -> &Graphs<'a> {
        &self.knowledge.network.graphs
    }

    /// Counts work, in steps of the full search.
    #[inline]
    pub(super) fn add_work(&mut self, work: u64) {
        self.knowledge.network.graphs.add_work(work);
    }

    /// Expands the next state, and adds the findings of these properties to `sightings`. Returns `false` if the round
    /// has finished: every state is expanded, and each cycle has a fully expanded one.
    pub(super) fn expand_next(&mut self, properties: SafetyProperties, sightings: &mut Vec<Sighting>) -> bool {
        if self.queued.is_empty() && !self.graphs().lacks(Guard::Cycles) {
            self.queue_cycle_breakers();
        }
        let Some(QueuedState { state_ix, may_reduce }) = self.queued.pop() else { return false };

        let state = SearchState::from(self.stored.state(state_ix));
        let Knowledge { network, conditions, .. } = &mut *self.knowledge;
        let chosen = if may_reduce { self.chooser.choose(network, conditions, &state) } else { None };

        let mut rows = SmallVec::<Rc<MoveRow>, 16>::new();
        for node in 0..network.graphs.node_count() {
            rows.push(network.row(&state, node));
        }

        // Exactly one of the two sources has moves.
        let chosen_moves = chosen.iter().flat_map(ChosenMoves::moves);
        let expanded_rows = if chosen.is_some() { &[] } else { &rows[..] };
        self.stored.begin_expansion(state_ix, chosen.is_some());
        for first in chosen_moves.chain(expanded_rows.iter().flat_map(|row| &row.moves)) {
            if self.knowledge.allows(&state, first) && !only_repeats(self.graphs(), first, &rows) {
                self.add_edge(state_ix, &state, first, properties, sightings);
            }
        }
        true
    }

    /// Queues one state of each cycle of reduced states for a full expansion.
    ///
    /// Those expansions can find new states with new cycles. So this is repeated until it queues nothing.
    fn queue_cycle_breakers(&mut self) {
        self.add_work(self.stored.state_count() as u64 / 2);
        for state_ix in self.stored.cycle_breakers() {
            self.queued.push(QueuedState { state_ix, may_reduce: false });
        }
    }

    /// Adds the edge that begins with the move `first`, queues its target if that is new, and records its findings.
    ///
    /// Only the first move and the target are evaluated. The later moves are keys: no step property sees them, and a
    /// finding in a state between them is still one in the target.
    fn add_edge(
        &mut self,
        from: StateIx,
        state: &[Word],
        first: &NodeMove,
        properties: SafetyProperties,
        sightings: &mut Vec<Sighting>,
    ) {
        let mut next = self.knowledge.network.apply(state, first);
        let mut found = self.knowledge.step_findings([state, &next], first, properties.in_steps);

        let mut labels = EdgeLabels::from(&[first.label()]);
        self.follow_single_moves(&mut next, &mut labels);

        let Knowledge { network, images, .. } = &mut *self.knowledge;
        let renaming = self.orbits.represent(network, images, &mut next);
        self.add_work(3);
        let (to, is_new) = self.stored.insert(&next);
        let edge = self.stored.add_edge([from, to], renaming, &labels);

        if is_new {
            self.queued.push(QueuedState { state_ix: to, may_reduce: true });
            found = found.union(self.knowledge.state_findings(&next, properties.in_states));
        }
        if !found.is_empty() {
            sightings.push(Sighting { properties: found, edge: Some(edge) });
        }
    }

    /// Advances `state` for as long as a single move stands for all, and appends those moves to `labels`.
    ///
    /// Such a state has one successor, so storing it would only cost memory. Its move is a key, which no assumption
    /// blocks. The edge ends at [`EDGE_MOVES_MAX`] or where a state repeats, so each cycle has a stored state.
    #[inline]
    fn follow_single_moves(&mut self, state: &mut SearchState, labels: &mut EdgeLabels) {
        let Knowledge { network, conditions, .. } = &mut *self.knowledge;
        // The states that the edge has left behind, one after the other.
        let mut passed = SmallVec::<Word, 128>::new();

        while labels.len() < EDGE_MOVES_MAX && !passed.chunks(state.len()).any(|earlier| earlier.iter().eq(&*state)) {
            let chosen = match self.chooser.choose(network, conditions, state) {
                Some(chosen) if chosen.is_single() => chosen,
                Some(_) | None => break,
            };
            let key = chosen.moves().iter().find(|node_move| !node_move.is_fault()).expect("the moves have a key");

            passed.extend(&*state);
            labels.push(key.label());
            *state = network.apply(state, key);
        }
    }

    /// Returns whether the graphs have changed since the round or its last [confirmation](Self::confirm) began.
    pub(super) fn needs_confirmation(&self) -> bool {
        self.graphs().revision() != self.confirmed_revision && !self.graphs().lacks(Guard::Confirmation)
    }

    /// Returns whether all answers that the round has used are also those of the graphs as they are now.
    ///
    /// This may itself learn steps. So the caller repeats it while the round
    /// [needs confirmation](Self::needs_confirmation).
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn confirm(&mut self, poll: Poll<'_>) -> Result<bool, StopReason> {
        let Knowledge { network: Network { graphs, futures, .. }, conditions, .. } = &mut *self.knowledge;
        self.confirmed_revision = graphs.revision();

        Ok(futures.confirm(graphs, poll)? && self.chooser.confirm(graphs, conditions, poll)?)
    }

    /// Returns the number of states that wait for their expansion.
    pub(super) fn queued_count(&self) -> usize {
        self.queued.len()
    }

    /// Estimates the bytes in use, including all that outlasts the round.
    pub(super) fn bytes(&self) -> usize {
        self.knowledge.bytes() + self.stored.bytes() + self.orbits.bytes() + self.chooser.bytes()
    }
}

/// Returns whether a move delivers a message again, and only sends messages that are already in flight. `rows` is
/// indexed by node, and has the inboxes.
///
/// This happens on a duplicating network, where such a move can only turn messages that have arrived into owed ones.
/// That allows no new step, and fairness would demand more. So the state before the move has all its runs.
#[inline]
fn only_repeats(graphs: &Graphs<'_>, node_move: &NodeMove, rows: &[Rc<MoveRow>]) -> bool {
    let NodeMove { handling: Handling::Again, step: Some(step), .. } = *node_move else { return false };

    let step = graphs.step(step);
    step.only_sends() && step.sends.iter().all(|message| rows[graphs.event(*message).node].inbox.contains(*message))
}
