//! What can happen next at one node, given its inbox?
//!
//! A *slot* is the state of a node without its inbox, and a *step* is what a handler does in a slot. A *move* adds the
//! part of the network: it is an event with a [`Handling`], which says whether the event is taken normally or by a
//! fault. The *row* of a node lists all its moves.
//!
//! For example, take a node with a running timer and the inbox `[a, a, b]`, on an unordered network that may lose and
//! duplicate messages. The node reacts to `a` and ignores `b`. Its row is:
//!
//! ```text
//! (a, Take)  (a, Duplicate)  (a, Drop)  (b, Take)  (b, Drop)  (timer, Take)
//! ```
//!
//! The second `a` adds nothing, because it would have the same moves as the first. A duplicate of `b` would change
//! nothing. A row does not know the budgets of losses and duplicates, nor the assumptions: each state checks those.

use std::cell::Cell;

use quorate_system::system::{Cause, Delivery, Handling, Word};
use smallvec::SmallVec;

use super::graphs::{EventId, Graphs, SlotId, StepId};
use super::words::Flight;
use crate::proof::bits::Bits;

/// Names a move independently of any state. A row has at most one move with each label.
pub(super) type Label = (EventId, Handling);

/// An event at a node, and how the network handles it.
pub(super) struct NodeMove {
    pub(super) event: EventId,
    pub(super) handling: Handling,
    /// What the node does. `None` if the message is lost.
    pub(super) step: Option<StepId>,
    /// The node's slot and inbox after the move, without what it sends to itself. Most moves are never taken, so this
    /// is `None` until the first time.
    pub(super) word_after: Cell<Option<Word>>,
}

impl NodeMove {
    fn new(event: EventId, handling: Handling, step: Option<StepId>) -> Self {
        Self { event, handling, step, word_after: Cell::new(None) }
    }

    pub(super) fn label(&self) -> Label {
        (self.event, self.handling)
    }

    /// Returns whether the move is a crash, a loss or a further copy of a message. Fairness never asks for those.
    pub(super) fn is_fault(&self) -> bool {
        self.handling != Handling::Take
    }
}

/// A list of moves that is being built.
type MoveList = SmallVec<NodeMove, 16>;

/// All moves of a node with one slot and one inbox.
pub(super) struct MoveRow {
    pub(super) slot: SlotId,
    /// Whether the node is a target of crashes, and the budget has one left.
    pub(super) may_crash: bool,
    /// The moves of messages, then the moves that need none. The moves of one event are neighbours, and the one that
    /// is no fault comes first among them.
    pub(super) moves: Box<[NodeMove]>,
    /// The messages in the inbox, as a set.
    pub(super) inbox: Bits,
}

impl MoveRow {
    /// Lists the moves of a node with a sorted inbox. The graphs learn the step of each, whether it is taken or not.
    pub(super) fn new(graphs: &mut Graphs<'_>, slot: SlotId, inbox: &[Flight], may_crash: bool) -> Self {
        let mut moves = MoveList::new();

        for (index, flight) in inbox.iter().enumerate() {
            let waits = inbox[..index].last().is_some_and(|ahead| waits_behind(graphs, flight, ahead));
            if !waits {
                add_message_moves(graphs, slot, *flight, &mut moves);
            }
        }

        for &event in &*graphs.own_events(slot) {
            let handling = match graphs.event(event).cause {
                Cause::Crash if !may_crash => continue,
                Cause::Crash => Handling::Crash,
                _ => Handling::Take,
            };
            moves.push(NodeMove::new(event, handling, graphs.enable(slot, event)));
        }

        let inbox = inbox.iter().map(|flight| flight.message).collect();
        Self { slot, may_crash, moves: moves.into_boxed_slice(), inbox }
    }
}

/// Returns whether a message has no moves while the one before it in the inbox is there.
///
/// An ordered network delivers only the oldest message of each sender. On the others, a second copy has the same moves
/// as the first. The inbox is sorted by sender or by message, so it is enough to compare neighbours.
fn waits_behind(graphs: &Graphs<'_>, flight: &Flight, ahead: &Flight) -> bool {
    match graphs.delivery() {
        Delivery::InOrder => graphs.event(ahead.message).sender == graphs.event(flight.message).sender,
        Delivery::Once | Delivery::Repeated => ahead.message == flight.message,
    }
}

/// Adds the moves of one message: its delivery, a further copy of it, and its loss.
fn add_message_moves(graphs: &mut Graphs<'_>, slot: SlotId, flight: Flight, moves: &mut MoveList) {
    let Flight { message, has_arrived } = flight;
    let node = graphs.slot(slot).node;

    // A node that is down has no step. Its messages wait, and can only be lost.
    let step = graphs.enable(slot, message);
    if step.is_some() && !has_arrived {
        moves.push(NodeMove::new(message, Handling::Take, step));
    }

    // A copy that the node ignores would leave the node and its inbox as they are.
    let has_effect = step.is_some_and(|step| !graphs.step(step).is_ignored());
    if has_effect && has_arrived {
        moves.push(NodeMove::new(message, Handling::Again, step));
    } else if has_effect && graphs.faults().duplicating[node] {
        moves.push(NodeMove::new(message, Handling::Duplicate, step));
    }

    if graphs.faults().lossy[node] {
        moves.push(NodeMove::new(message, Handling::Drop, None));
    }
}
