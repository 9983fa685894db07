//! Does an event commute with every sequence of other events that can come before it at its node?
//!
//! A *slot* is the state of a node without its inbox, and a *step* is the result of an event in a slot. The two orders
//! of two events form a *diamond*. It is *closed* if both have the same effect, and *open* otherwise. The order in
//! which the other event comes first is its *skipped side*.
//!
//! For example, a coordinator in the slot `{}` has `Vote(A)` in its inbox, and may still get `Vote(B)` and `Vote(C)`.
//! Before it takes `Vote(A)`, it can reach `{B}`, `{C}` and `{B, C}`. So the diamonds of `Vote(A)` with both other
//! votes must close in each of the four slots. Then `Vote(A)` can be moved to the front of any run, one diamond at a
//! time:
//!
//! ```text
//! Vote(C) Vote(B) Vote(A)   =   Vote(C) Vote(A) Vote(B)   =   Vote(A) Vote(C) Vote(B)
//!              by the diamond in {C}            by the diamond in {}
//! ```
//!
//! In each of those slots, the step of the event must also be a *key*: no property or assumption sees its position, and
//! it hides no finding. The caller supplies that test.
//!
//! The other events are a given set of messages, and all timers and options of the node. The caller rules out crashes.
//! Results are cached by that set: an event that commutes with a set commutes with each subset, and one that conflicts
//! with a set conflicts with each superset. A conflict is always a safe answer, so every limit here reports one. The
//! answer "commutes" can become wrong as the graphs grow, so it is [confirmed](Diamonds::confirm) before a round
//! counts.

use quorate_search::engine::StopReason;
use quorate_system::store::grown;
use quorate_system::system::Cause;
use rustc_hash::FxHashSet;
use smallvec::SmallVec;

use super::orders::{Diamond, compare_orders, may_unblock_choice};
use super::siblings::{Postponement, may_repeat_sibling};
use crate::proof::bits::Bits;
use crate::proof::commuting::graphs::{EventId, Graphs, Poll, SlotStep, StepId};
use crate::proof::commuting::guards::Guard;
use crate::proof::commuting::needs::PropertyNeeds;

/// The longest sequence of other events that is followed. Without a limit, a message that is appended to a list each
/// time it comes would lead to new slots forever.
const DEPTH_MAX: u32 = 20;
/// The most slots that one question visits.
const SLOTS_MAX: usize = 2_000;

/// Says whether a step is a key: it may come before steps of other nodes that it followed, and may be added to a run.
pub(super) type IsKey<'k, 'a> = &'k mut dyn FnMut(&mut Graphs<'a>, StepId) -> bool;

/// What is known about the diamonds that begin with one step.
#[derive(Default)]
struct Corner {
    /// The other events whose diamonds with the step are closed, or are in no run.
    closed: Bits,
    /// The skipped sides of those diamonds that some run may have.
    sides: Vec<SkippedSide>,
    /// Sets of messages with which the step commutes, in its own slot and in all that they lead to.
    commuting: SmallVec<Bits, 1>,
    /// Sets of messages with which the step counts as not commuting.
    conflicting: SmallVec<Bits, 1>,
}

impl Corner {
    /// Returns whether the step is known to commute with a superset of these messages.
    fn commutes_with(&self, messages: &Bits) -> bool {
        self.commuting.iter().any(|set| messages.is_subset(set))
    }

    /// Returns a subset of these messages with which the step is known to conflict.
    fn conflict_within(&self, messages: &Bits) -> Option<&Bits> {
        self.conflicting.iter().find(|set| set.is_subset(messages))
    }
}

/// The order of a closed diamond in which the other event comes first.
struct SkippedSide {
    other: EventId,
    /// The step of the other event, and then the step of the event that is moved.
    steps: [StepId; 2],
    /// Whether the graphs have learned both steps.
    is_learned: bool,
}

/// The step of the moved event in a slot that other events lead to, before its diamonds are checked.
struct PendingCorner {
    step: StepId,
    /// The messages that were delivered on the path to the slot.
    path: Bits,
    /// The number of events on that path.
    depth: u32,
}

/// A step of the moved event whose diamonds are all closed.
struct ClosedCorner {
    step: StepId,
    /// The events with which it was compared.
    others: Bits,
    /// The messages that were delivered on the path to its slot.
    path: Bits,
}

/// Why the diamonds of a step were not all closed.
enum Unclosed {
    /// The diamond with this event is open.
    OpenWith(EventId),
    /// Speculation may make no more calls of the model.
    NoCredit,
}

/// The answers of one round about events that commute.
pub(super) struct Diamonds {
    needs: PropertyNeeds,
    /// Indexed by step. `None` until a question visits the step.
    corners: Vec<Option<Box<Corner>>>,
    /// The number of corners that are not `None`.
    corner_count: usize,
    /// The steps that conflict with the empty set of messages, and so with every set.
    hopeless: Bits,
    /// The answers on which the round depends: each step that was said to commute, with the messages.
    given: Vec<(StepId, Bits)>,
    /// Whether calls of the model are paid from the credit for speculation. A confirmation must not fail for lack of
    /// it.
    is_speculating: bool,
}

impl Diamonds {
    pub(super) fn new(needs: PropertyNeeds) -> Self {
        Self {
            needs,
            corners: Vec::new(),
            corner_count: 0,
            hopeless: Bits::default(),
            given: Vec::new(),
            is_speculating: true,
        }
    }

    /// Returns whether a step is known not to commute even if no other message arrives, as when it cancels a timer.
    #[inline]
    pub(super) fn is_hopeless(&self, step: StepId) -> bool {
        self.hopeless.contains(step)
    }

    /// Returns the corner of a step, which is empty the first time.
    #[inline]
    fn corner(&mut self, step: StepId) -> &mut Corner {
        let corner = grown(&mut self.corners, step as usize, || None);
        if corner.is_none() {
            self.corner_count += 1;
        }
        corner.get_or_insert_with(Box::default)
    }

    /// Records that a step does not commute if all these messages may arrive.
    fn add_conflict(&mut self, step: StepId, messages: Bits) {
        if messages.is_empty() {
            self.hopeless.insert(step);
        }
        self.corner(step).conflicting.push(messages);
    }

    /// Checks that the event of a step commutes with each sequence of these messages, timers and options.
    ///
    /// # Errors
    /// A subset of the messages that is the reason for a conflict. For the rest of the round, the step commutes with no
    /// set that has all of them.
    pub(super) fn commutes<'a>(
        &mut self,
        graphs: &mut Graphs<'a>,
        is_key: IsKey<'_, 'a>,
        step: StepId,
        messages: &Bits,
    ) -> Result<(), Bits> {
        let corner = self.corner(step);
        if let Some(reason) = corner.conflict_within(messages) {
            return Err(reason.clone());
        }
        // An earlier question has covered this one, and `given` has that question.
        if corner.commutes_with(messages) {
            return Ok(());
        }

        if let Err(reason) = self.prove_commuting(graphs, is_key, step, messages) {
            self.add_conflict(step, reason.clone());
            return Err(reason);
        }
        self.given.push((step, messages.clone()));
        Ok(())
    }

    /// Returns whether each step that was said to commute still does, with the graphs as they are now.
    ///
    /// The questions go to an empty cache, because a diamond that was in no run may be in one by now.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn confirm<'a>(
        &self,
        graphs: &mut Graphs<'a>,
        is_key: IsKey<'_, 'a>,
        poll: Poll<'_>,
    ) -> Result<bool, StopReason> {
        let mut fresh = Self { is_speculating: false, ..Self::new(self.needs) };

        for (step, messages) in &self.given {
            if fresh.commutes(graphs, is_key, *step, messages).is_err() {
                return Ok(false);
            }
            poll(graphs)?;
        }
        Ok(true)
    }

    /// Checks that the event of `root` has only closed diamonds, and is a key, in each slot that other events lead to.
    /// Under fairness, no fair run may avoid it either. On success it records that for all those slots.
    ///
    /// # Errors
    /// A subset of the messages that is enough for a conflict.
    fn prove_commuting<'a>(
        &mut self,
        graphs: &mut Graphs<'a>,
        is_key: IsKey<'_, 'a>,
        root: StepId,
        messages: &Bits,
    ) -> Result<(), Bits> {
        let closed = self.close_reachable_corners(graphs, root, messages)?;
        if self.needs.has_fairness && self.is_avoidable(graphs, root, &closed) && !graphs.lacks(Guard::AvoidedOptions) {
            return Err(messages.clone());
        }

        // This test may evaluate properties in many made-up states, so it waits until all diamonds have closed.
        for corner in &closed {
            if !is_key(graphs, corner.step) {
                return Err(corner.path.clone());
            }
        }

        for corner in &closed {
            self.record_commuting(graphs, corner, messages);
        }
        Ok(())
    }

    /// Returns whether the event of `root` is an option that a fair run can avoid, by staying among the `closed`
    /// corners.
    ///
    /// They leave out the corners of earlier questions. Those lead only to each other, and have passed this test.
    fn is_avoidable(&mut self, graphs: &Graphs<'_>, root: StepId, closed: &[ClosedCorner]) -> bool {
        let event = graphs.step(root).event;
        if graphs.is_message(event) {
            return false;
        }

        let mut postponements = Vec::new();
        for ClosedCorner { step, others, .. } in closed {
            for &SkippedSide { other, steps: [_, next_step], .. } in &self.corner(*step).sides {
                if others.contains(other) {
                    let is_sibling = graphs.event(other).instance == graphs.event(event).instance;
                    postponements.push(Postponement { from: *step, to: next_step, is_sibling });
                }
            }
        }
        may_repeat_sibling(&postponements)
    }

    /// Closes the diamonds of `root`, and follows each skipped side to the step of the same event in the next slot,
    /// depth first. Returns the steps that it has closed. It leaves out those that an earlier question has covered.
    ///
    /// # Errors
    /// A subset of the messages that is enough for a conflict: those that lead to the slot, and those that conflict
    /// there.
    fn close_reachable_corners(
        &mut self,
        graphs: &mut Graphs<'_>,
        root: StepId,
        messages: &Bits,
    ) -> Result<Vec<ClosedCorner>, Bits> {
        let mut seen = FxHashSet::from_iter([root]);
        let mut pending = vec![PendingCorner { step: root, path: Bits::default(), depth: 0 }];
        let mut closed = Vec::new();

        while let Some(PendingCorner { step, mut path, depth }) = pending.pop() {
            graphs.add_work(10);

            let corner = self.corner(step);
            if corner.commutes_with(messages) {
                continue;
            }
            if let Some(reason) = corner.conflict_within(messages) {
                path.unite(reason);
                return Err(path);
            }

            // A step after which the node has failed disables all its other events.
            if depth > DEPTH_MAX || !graphs.is_up(graphs.step(step).to) || may_unblock_choice(graphs, step) {
                return Err(path);
            }
            if seen.len() > SLOTS_MAX {
                return Err(messages.clone());
            }

            let others = rivals(graphs, step, messages);
            match self.close_corner(graphs, step, &others) {
                Ok(()) => {}
                Err(Unclosed::NoCredit) => return Err(messages.clone()),
                Err(Unclosed::OpenWith(other)) => {
                    // The intersection removes a timer or an option.
                    path.insert(other);
                    return Err(path.intersection(messages));
                }
            }

            // The corner may also have sides from earlier questions with other messages.
            for &SkippedSide { other, steps: [_, next_step], .. } in &self.corner(step).sides {
                if others.contains(other) && seen.insert(next_step) {
                    let mut next_path = path.clone();
                    if messages.contains(other) {
                        next_path.insert(other);
                    }
                    pending.push(PendingCorner { step: next_step, path: next_path, depth: depth + 1 });
                }
            }
            closed.push(ClosedCorner { step, others, path });
        }
        Ok(closed)
    }

    /// Closes the diamonds of one step with each of the `others`, unless that was done before.
    ///
    /// # Errors
    /// At the first diamond that is open, which is recorded as a conflict, or if the credit is used up.
    fn close_corner(&mut self, graphs: &mut Graphs<'_>, step: StepId, others: &Bits) -> Result<(), Unclosed> {
        let unclosed = others.without(&self.corner(step).closed);
        let slot = graphs.step(step).from;

        // Events with known steps come first. They need few calls, and usually have the open diamond if there is one.
        let known: Bits = unclosed.iter().filter(|other| graphs.is_known(slot, *other)).collect();
        let unknown = unclosed.without(&known);

        for other in known.iter().chain(unknown.iter()) {
            match self.compare_on_credit(graphs, step, other)? {
                Diamond::Open => {
                    let mut reason = Bits::default();
                    if graphs.is_message(other) {
                        reason.insert(other);
                    }
                    self.add_conflict(step, reason);
                    return Err(Unclosed::OpenWith(other));
                }
                Diamond::Absent => {}
                Diamond::Closed { skipped } => {
                    self.corner(step).sides.push(SkippedSide { other, steps: skipped, is_learned: false });
                }
            }
            self.corner(step).closed.insert(other);
        }
        Ok(())
    }

    /// Compares the two orders of a step and another event. While speculating, it pays for each step that this
    /// computes.
    ///
    /// # Errors
    /// If it is speculating, and the credit is used up.
    #[inline]
    fn compare_on_credit(&self, graphs: &mut Graphs<'_>, step: StepId, other: EventId) -> Result<Diamond, Unclosed> {
        if self.is_speculating && !graphs.credit.can_afford(1) {
            return Err(Unclosed::NoCredit);
        }
        graphs.add_work(5);

        let steps_before = graphs.step_count();
        let diamond = compare_orders(graphs, self.needs.goals, step, other);
        if self.is_speculating {
            let call_count = graphs.step_count() - steps_before;
            graphs.credit.pay(call_count);
        }
        Ok(diamond)
    }

    /// Records that the step of a closed corner commutes with these messages, and makes its skipped sides known.
    ///
    /// The search will not take those sides, but real runs do. The graphs must have them, because answers about what a
    /// node can still send or become are meant for all real runs.
    fn record_commuting(&mut self, graphs: &mut Graphs<'_>, closed: &ClosedCorner, messages: &Bits) {
        let corner = self.corner(closed.step);
        corner.commuting.retain(|set| !set.is_subset(messages));
        corner.commuting.push(messages.clone());

        if graphs.lacks(Guard::LearnedSides) {
            return;
        }
        for side in &mut corner.sides {
            if !side.is_learned && closed.others.contains(side.other) {
                side.is_learned = true;
                for step in side.steps {
                    graphs.learn(step);
                }
            }
        }
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.corners.len() * 8 + self.corner_count * 400 + self.given.len() * 64
    }
}

/// Returns the events that can come instead of a step in its slot: the messages, and the other timers and options.
///
/// The crash is left out, because only a node that cannot crash is asked about.
fn rivals(graphs: &mut Graphs<'_>, step: StepId, messages: &Bits) -> Bits {
    let SlotStep { from, event, .. } = *graphs.step(step);

    let mut rivals = messages.clone();
    for &own in &*graphs.own_events(from) {
        if own != event && graphs.event(own).cause != Cause::Crash {
            rivals.insert(own);
        }
    }
    rivals
}
