//! By which moves must a state be expanded? This file looks for a few moves of one node that stand for all.
//!
//! A *move* is an event at one node, taken normally or by a fault, and the *row* of a node lists its moves. Two kinds
//! of sets can stand for all moves of a state, because any run can be reordered so that it begins with one of them:
//!
//! - All moves of an *isolated* node. No other node can send it a message that adds a move before it moves itself.
//! - All moves of one *commuting* event. The event has the same effect before and after whatever else its node may do.
//!
//! Every step in the set must be *unseen*: no assumption and no watched property can tell when it happens. And one move
//! must be a *key*: it is no fault, so it stays enabled, and it is *harmless*, so it hides no finding if it is added to
//! a run that never takes it.
//!
//! For example, a coordinator has sent `Prepare` to A and B, and collects their votes in a set:
//!
//! ```text
//! in flight                      chosen                why
//! Prepare to A, Prepare to B     Prepare to A          A is isolated
//! Vote(A), Prepare to B          Prepare to B          the coordinator may still get Vote(B), but B is isolated
//! Vote(A), Vote(B)               Vote(A)               the isolated coordinator has 2 moves, and Vote(A) commutes
//! ```
//!
//! Any valid set is sound, and so is none. The rest is about speed: the smallest set wins, isolation is tried first
//! because it is cheaper, and a single move ends the search. All that depends only on one row is cached in its
//! [`Outlook`], for one round.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

mod diamonds;
mod harmless;
mod isolation;
mod orders;
mod siblings;

use std::ops::Range;
use std::rc::Rc;

use quorate_search::engine::StopReason;
use quorate_system::store::grown;
use quorate_system::system::{Delivery, Word};
use smallvec::SmallVec;

use self::diamonds::Diamonds;
use self::harmless::Harmless;
use self::isolation::{disturbing_threat, threats_from};
use super::conditions::Conditions;
use super::futures::SetId;
use super::graphs::{EventId, Graphs, Poll, StepId};
use super::guards::Guard;
use super::moves::{MoveRow, NodeMove};
use super::needs::PropertyNeeds;
use super::network::Network;
use crate::proof::bits::Bits;

/// Neighbouring moves of one node, which stand for all moves of a state. At least one is no fault.
pub(super) struct ChosenMoves {
    row: Rc<MoveRow>,
    /// The indices of the moves in the row.
    range: Range<usize>,
    /// How many of the moves the budgets of the state allow. It is at least 1.
    affordable_count: usize,
}

impl ChosenMoves {
    fn new(network: &Network<'_>, state: &[Word], row: Rc<MoveRow>, range: Range<usize>) -> Self {
        let moves = &row.moves[range.clone()];
        debug_assert!(moves.iter().any(|node_move| !node_move.is_fault()), "the moves have a key");

        Self { affordable_count: affordable_count(network, state, moves), row, range }
    }

    /// Returns the moves, including faults that the budgets do not allow.
    #[inline]
    pub(super) fn moves(&self) -> &[NodeMove] {
        &self.row.moves[self.range.clone()]
    }

    /// Returns whether the state has only one successor by these moves. No other choice can be better.
    #[inline]
    pub(super) fn is_single(&self) -> bool {
        self.affordable_count == 1
    }
}

/// All that the choice knows about one row, in whichever state it occurs.
struct Outlook {
    row: Rc<MoveRow>,
    /// All messages that the node may still send.
    sends: SetId,
    /// For each other node, the messages that this one may send to it while it stands still.
    threats: Bits,
    /// The result of [`Chooser::may_lead`]. `None` until it is needed.
    may_lead: Option<bool>,
    /// Some messages whose arrival would add a move. While one of them is a threat, the node is not isolated.
    disturbing: SmallVec<EventId, 4>,
    /// The row's range of [`Chooser::candidates`]. `None` until it is needed.
    candidates: Option<Range<usize>>,
}

/// An event of a row that may commute.
struct CommutingCandidate {
    event: EventId,
    step: StepId,
    /// The indices of the event's moves in the row.
    moves: Range<u32>,
    conflict: KnownConflict,
}

/// When a candidate is already known not to commute. This only saves asking again.
#[derive(Clone, Copy)]
enum KnownConflict {
    /// Nothing simple is known.
    Unknown,
    /// The row alone has the conflict, in its inbox or its timers and options.
    Always,
    /// The candidate conflicts while some node may still send this message.
    WhileSendable(EventId),
}

/// Chooses the moves for the states of one round.
pub(super) struct Chooser {
    needs: PropertyNeeds,
    harmless: Harmless,
    diamonds: Diamonds,
    /// Indexed by [row key](Network::row_key): the index of the row's outlook. `None` until a state has the row.
    outlook_ixs: Vec<Option<u32>>,
    outlooks: Vec<Outlook>,
    /// The candidates of all outlooks. Those of one outlook are neighbours.
    candidates: Vec<CommutingCandidate>,
}

impl Chooser {
    pub(super) fn new(needs: PropertyNeeds) -> Self {
        Self {
            needs,
            harmless: Harmless::new(needs.in_states, needs.speculated),
            diamonds: Diamonds::new(needs),
            outlook_ixs: Vec::new(),
            outlooks: Vec::new(),
            candidates: Vec::new(),
        }
    }

    /// Returns the fewest moves that stand for all moves of a state. `None` if the state must be fully expanded.
    pub(super) fn choose(
        &mut self,
        network: &mut Network<'_>,
        conditions: &mut Conditions<'_>,
        state: &[Word],
    ) -> Option<ChosenMoves> {
        let node_count = network.graphs.node_count();
        network.graphs.add_work(node_count as u64);

        let mut outlook_ixs = SmallVec::<usize, 16>::new();
        for node in 0..node_count {
            let cached = self.outlook_ixs.get(network.row_key(state, node)).copied().flatten();
            let outlook_ix = cached.unwrap_or_else(|| self.add_outlook(network, state, node));
            outlook_ixs.push(outlook_ix as usize);
        }

        let isolated = self.best_isolated_node(network, conditions, state, &outlook_ixs);
        if isolated.as_ref().is_some_and(ChosenMoves::is_single) {
            return isolated;
        }
        self.best_commuting_event(network, conditions, state, &outlook_ixs, isolated)
    }

    /// Returns the moves of the isolated node that has the fewest, among those whose moves may stand for all.
    /// `outlook_ixs` is indexed by node.
    #[inline]
    fn best_isolated_node(
        &mut self,
        network: &mut Network<'_>,
        conditions: &mut Conditions<'_>,
        state: &[Word],
        outlook_ixs: &[usize],
    ) -> Option<ChosenMoves> {
        let mut threats = Bits::default();
        for &outlook_ix in outlook_ixs {
            threats.unite(&self.outlooks[outlook_ix].threats);
        }

        let mut best = None;
        for (node, &outlook_ix) in outlook_ixs.iter().enumerate() {
            // Cached reasons against the node come first, because they cost nothing.
            let Outlook { row, may_lead, disturbing, .. } = &self.outlooks[outlook_ix];
            if *may_lead == Some(false) || disturbing.iter().any(|message| threats.contains(*message)) {
                continue;
            }

            let row = Rc::clone(row);
            let range = moves_of_isolated_node(&network.graphs, &row);
            if !is_fewer(network, state, &row, &range, best.as_ref()) {
                continue;
            }

            if let Some(message) = disturbing_threat(network, node, &row, &threats) {
                self.outlooks[outlook_ix].disturbing.push(message);
                continue;
            }

            if self.may_lead(&mut network.graphs, conditions, outlook_ix)
                && leaves_state(network, state, &row.moves[range.clone()])
            {
                let chosen = ChosenMoves::new(network, state, row, range);
                if chosen.is_single() {
                    return Some(chosen);
                }
                best = Some(chosen);
            }
        }
        best
    }

    /// Returns the moves of the commuting event that has the fewest, if they are fewer than `best`. Otherwise it
    /// returns `best`. `outlook_ixs` is indexed by node.
    #[inline]
    fn best_commuting_event(
        &mut self,
        network: &mut Network<'_>,
        conditions: &mut Conditions<'_>,
        state: &[Word],
        outlook_ixs: &[usize],
        mut best: Option<ChosenMoves>,
    ) -> Option<ChosenMoves> {
        // The node of the event keeps moving here, so all that any node may send counts, and not only the threats.
        let mut sendable = Bits::default();
        for &outlook_ix in outlook_ixs {
            sendable.unite(network.futures.set(self.outlooks[outlook_ix].sends));
        }

        for &outlook_ix in outlook_ixs {
            let cached = self.outlooks[outlook_ix].candidates.clone();
            let candidate_ixs = cached.unwrap_or_else(|| self.add_candidates(&network.graphs, outlook_ix));

            for candidate_ix in candidate_ixs {
                let candidate = &self.candidates[candidate_ix];
                match candidate.conflict {
                    KnownConflict::Always => continue,
                    KnownConflict::WhileSendable(message) if sendable.contains(message) => continue,
                    KnownConflict::WhileSendable(_) | KnownConflict::Unknown => {}
                }

                let range = candidate.moves.start as usize..candidate.moves.end as usize;
                let row = Rc::clone(&self.outlooks[outlook_ix].row);
                if is_fewer(network, state, &row, &range, best.as_ref())
                    && self.commutes(&mut network.graphs, conditions, &row, candidate_ix, &sendable)
                    && leaves_state(network, state, &row.moves[range.clone()])
                {
                    let chosen = ChosenMoves::new(network, state, row, range);
                    if chosen.is_single() {
                        return Some(chosen);
                    }
                    best = Some(chosen);
                }
            }
        }
        best
    }

    /// Asks the graphs what a node may still send, caches that as the outlook of its row, and returns the index.
    fn add_outlook(&mut self, network: &mut Network<'_>, state: &[Word], node: usize) -> u32 {
        let key = network.row_key(state, node);
        let outlook_ix = u32::try_from(self.outlooks.len()).expect("fewer than 2^32 rows");

        let row = network.row(state, node);
        let sends = network.futures.sends(&mut network.graphs, row.slot, row.may_crash);
        let threats = threats_from(network, node, &row, sends);

        // A row with nothing but faults has no key.
        let may_lead = row.moves.iter().all(NodeMove::is_fault).then_some(false);
        self.outlooks.push(Outlook { row, sends, threats, may_lead, disturbing: SmallVec::new(), candidates: None });
        *grown(&mut self.outlook_ixs, key, || None) = Some(outlook_ix);
        outlook_ix
    }

    /// Returns whether the moves of a row may stand for all moves wherever its node is isolated, and caches that.
    ///
    /// Each step must be unseen, because any of them may be moved to the front of a run. Only one must be harmless and
    /// no fault, because a run without any of them gets only that key added.
    fn may_lead(&mut self, graphs: &mut Graphs<'_>, conditions: &mut Conditions<'_>, outlook_ix: usize) -> bool {
        let outlook = &mut self.outlooks[outlook_ix];
        if let Some(may_lead) = outlook.may_lead {
            return may_lead;
        }

        let moves = &outlook.row.moves;
        let mut steps = moves.iter().filter_map(|node_move| node_move.step);
        let are_all_unseen = steps.all(|step| self.needs.is_unseen(graphs, step));
        let may_lead = are_all_unseen && has_harmless_key(&mut self.harmless, graphs, conditions, moves);

        outlook.may_lead = Some(may_lead);
        may_lead
    }

    /// Lists the events of a row that may commute, caches them in its outlook, and returns their indices.
    ///
    /// A node that may crash has none: a crash before an event differs from one after it. Otherwise each event with a
    /// move that is no fault is a candidate, unless its step is seen or is known never to commute.
    fn add_candidates(&mut self, graphs: &Graphs<'_>, outlook_ix: usize) -> Range<usize> {
        let row = &self.outlooks[outlook_ix].row;
        let start = self.candidates.len();

        if graphs.is_up(row.slot) && (!row.may_crash || graphs.lacks(Guard::Crashes)) {
            for (first, node_move) in row.moves.iter().enumerate() {
                let NodeMove { event, step: Some(step), .. } = *node_move else { continue };
                if node_move.is_fault() || self.diamonds.is_hopeless(step) || !self.needs.is_unseen(graphs, step) {
                    continue;
                }

                // The duplicate and the loss of a message follow its delivery in the row.
                let end = first + row.moves[first..].iter().take_while(|other| other.event == event).count();
                let moves = first as u32..end as u32;
                self.candidates.push(CommutingCandidate { event, step, moves, conflict: KnownConflict::Unknown });
            }
        }

        let candidate_ixs = start..self.candidates.len();
        self.outlooks[outlook_ix].candidates = Some(candidate_ixs.clone());
        candidate_ixs
    }

    /// Returns whether a candidate commutes with all that can come before it at its node. `sendable` has all messages
    /// that any node may still send. If the answer is no for a simple reason, the candidate remembers it.
    fn commutes(
        &mut self,
        graphs: &mut Graphs<'_>,
        conditions: &mut Conditions<'_>,
        row: &MoveRow,
        candidate_ix: usize,
        sendable: &Bits,
    ) -> bool {
        let CommutingCandidate { event, step, .. } = self.candidates[candidate_ix];
        graphs.add_work(1);

        // A duplicating network merges the copies of a message. A delivery and then a further send leave the message
        // owed, and the opposite order does not.
        let may_be_resent = graphs.delivery() == Delivery::Repeated && sendable.contains(event);
        if may_be_resent && !graphs.lacks(Guard::Resends) {
            return false;
        }

        let messages = overtaking_messages(graphs, row, event, sendable);
        let Self { needs, harmless, diamonds, .. } = self;
        let result = diamonds.commutes(
            graphs,
            &mut |graphs, step| is_key(*needs, harmless, graphs, conditions, step),
            step,
            &messages,
        );
        let Err(reason) = result else { return true };

        // The inbox is the same in every state with this row. So the conflict depends only on the other messages.
        let unsent = reason.without(&row.inbox);
        let mut unsent = unsent.iter();
        match (unsent.next(), unsent.next()) {
            (None, _) => self.candidates[candidate_ix].conflict = KnownConflict::Always,
            (Some(message), None) => self.candidates[candidate_ix].conflict = KnownConflict::WhileSendable(message),
            (Some(_), Some(_)) => {}
        }
        false
    }

    /// Returns whether all steps that were said to commute or to be harmless still are, with the graphs as they are
    /// now.
    ///
    /// The diamonds come first, because their confirmation can ask whether further steps are harmless.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn confirm(
        &mut self,
        graphs: &mut Graphs<'_>,
        conditions: &mut Conditions<'_>,
        poll: Poll<'_>,
    ) -> Result<bool, StopReason> {
        let Self { needs, harmless, diamonds, .. } = self;

        let still_commute =
            diamonds.confirm(graphs, &mut |graphs, step| is_key(*needs, harmless, graphs, conditions, step), poll)?;
        Ok(still_commute && harmless.confirm(graphs, conditions, poll)?)
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        let outlooks = size_of_val(&self.outlook_ixs[..]) + size_of_val(&self.outlooks[..]);
        outlooks + size_of_val(&self.candidates[..]) + self.diamonds.bytes()
    }
}

/// Returns whether a step may be moved ahead of other nodes' steps, and may be added to a run: it is unseen and
/// harmless.
fn is_key(
    needs: PropertyNeeds,
    harmless: &mut Harmless,
    graphs: &mut Graphs<'_>,
    conditions: &mut Conditions<'_>,
    step: StepId,
) -> bool {
    needs.is_unseen(graphs, step) && harmless.is_harmless(graphs, conditions, step)
}

/// Returns whether one of the moves is no fault, and has a harmless step.
fn has_harmless_key(
    harmless: &mut Harmless,
    graphs: &mut Graphs<'_>,
    conditions: &mut Conditions<'_>,
    moves: &[NodeMove],
) -> bool {
    for node_move in moves.iter().filter(|node_move| !node_move.is_fault()) {
        if let Some(step) = node_move.step
            && harmless.is_harmless(graphs, conditions, step)
        {
            return true;
        }
    }
    false
}

/// Returns the indices of the moves that stand for an isolated node.
///
/// A node that is up needs all its moves. One that is down needs only its restart, which is the last move: the others
/// are losses of its messages, and those can happen just as well after the restart.
#[inline]
fn moves_of_isolated_node(graphs: &Graphs<'_>, row: &MoveRow) -> Range<usize> {
    let first = if graphs.is_up(row.slot) { 0 } else { row.moves.len().saturating_sub(1) };
    first..row.moves.len()
}

/// Returns the messages that the node of an event may take before that event: those in its inbox, and those that may
/// still be sent to it.
///
/// The event itself is not among them. On an ordered network, no other message of the same sender is either.
#[inline]
fn overtaking_messages(graphs: &Graphs<'_>, row: &MoveRow, event: EventId, sendable: &Bits) -> Bits {
    let mut messages = sendable.intersection(graphs.messages_to(graphs.event(event).node));
    messages.unite(&row.inbox);

    match graphs.event(event).sender {
        Some(sender) if graphs.delivery() == Delivery::InOrder => messages.without(graphs.messages_from(sender)),
        Some(_) | None => {
            messages.remove(event);
            messages
        }
    }
}

/// Returns how many of the moves the budgets of a state allow.
#[inline]
fn affordable_count(network: &Network<'_>, state: &[Word], moves: &[NodeMove]) -> usize {
    moves.iter().filter(|node_move| network.affords(state, node_move)).count()
}

/// Returns whether a range of a row has fewer affordable moves than the best choice so far, or there is none yet.
#[inline]
fn is_fewer(
    network: &Network<'_>,
    state: &[Word],
    row: &MoveRow,
    range: &Range<usize>,
    best: Option<&ChosenMoves>,
) -> bool {
    best.is_none_or(|best| affordable_count(network, state, &row.moves[range.clone()]) < best.affordable_count)
}

/// Returns whether one of the moves that are no faults leads to another state.
///
/// A timer that only repeats what is already in flight leads back to the same state. Choosing it would be sound, but
/// the state would be on a cycle and need a full expansion, although other moves might have stood for all.
fn leaves_state(network: &mut Network<'_>, state: &[Word], moves: &[NodeMove]) -> bool {
    for node_move in moves.iter().filter(|node_move| !node_move.is_fault()) {
        if !may_loop(&network.graphs, node_move) || network.apply(state, node_move)[..] != *state {
            return true;
        }
    }
    false
}

/// Returns whether a move uses up no message and leaves its slot as it is. Only such a move is tested for a loop.
#[inline]
fn may_loop(graphs: &Graphs<'_>, node_move: &NodeMove) -> bool {
    !graphs.is_message(node_move.event) && node_move.step.is_some_and(|step| graphs.step(step).only_sends())
}
