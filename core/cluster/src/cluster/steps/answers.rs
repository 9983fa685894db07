//! Whether the answer can still come that a timer [waits for](crate::cluster#timeouts).
//!
//! No rule about one state decides that: the peer may ask a third node, or wait for a lock, while unrelated nodes run
//! forever. So this looks ahead. The result does not depend on the order of the steps, which keeps symmetry. It is also
//! the same whether or not ignored messages are consumed, so that a path of one mode is one of the other.
//!
//! Only *ordinary* steps count: deliveries, choices and timeouts that a run can rely on, and further copies of a
//! message. An *exchange* is the delivery of a message between the waiting node and one that it waits for. Suppose that
//! a client waits for a lock:
//!
//! | state | ordinary steps can | so the timeout is |
//! |---|---|---|
//! | the request is in flight | finish the exchange: reach a state in which none is possible | a fault, because those messages arrive first |
//! | the server has queued it, and the holder will release the lock | end the wait | a fault |
//! | the server has queued it, and the holder has crashed | do neither | free |
//!
//! A step that an assumption blocks does not count, so an assumption can free a timeout. Presuming an answer behind such
//! a step would discard runs wherever the assumption bounds an unrelated node. The search cannot follow it either,
//! because the states behind it may have no end.
//!
//! The first search of a check looks [near](LookAhead::Near), and at its limit presumes that the answer can come. It
//! records that [`Shortcut`], and a further search may then look at the [whole](LookAhead::Whole) graph ahead. With
//! [`LookAhead::Loops`], the timeout is also free on a fair loop on which the timer stays set.
//!
//! Most models have no such loop, and need no search for one. The [`Traffic`] of each waiting node shows that.

use std::collections::VecDeque;
use std::ops::ControlFlow::{self, Break, Continue};

use quorate_system::system::{StepKind, Successors, Word};
use rustc_hash::FxHashSet;
use smallvec::SmallVec;

use super::known_waits::LookAheadResult;
use super::moves::{Delivery, Move, read_moves};
use super::wait_outcomes::{Edge, State, Vertex};
use super::{Shortcut, Steps};
use crate::cluster::nodes::Pace;
use crate::cluster::rules::message_of;
use crate::model::LookAhead;

/// With more states ahead, the answer counts as possible.
const AHEAD_STATES_MAX: usize = 256;
/// The messages that the quick test follows.
const EXCHANGED_MAX: usize = 16;

/// What one state shows about the fair loops on which a timer stays set.
///
/// Take such a loop without a `Recurring` state. Its waiting node sends nothing, so no request of it arrives, and no
/// answer is sent. The node then takes no step at all, and its messages stay the same. So all states of the loop are
/// `Due`, which is unfair, or all are `Idle`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Traffic {
    /// A message to the node or a request of it is in flight, and stays enabled until it arrives.
    Due,
    /// None is in flight, so the answer depends on other nodes.
    Idle,
    /// The node can do more than take answers while the timer stays set, or fairness may neglect its messages.
    Recurring,
}

/// A timer of a node that waits for an answer. In its methods, `Break` means that the answer can come.
pub(super) struct Wait<'a> {
    steps: &'a Steps,
    node: usize,
    timer: u32,
    /// The result of the move that was [followed](Self::follow) last.
    out: Successors,
    /// The states that the search has found, if it has ended at its limit.
    ahead_count: usize,
}

impl<'a> Wait<'a> {
    pub(super) fn new(steps: &'a Steps, node: usize, timer: u32) -> Self {
        Self { steps, node, timer, out: Successors::default(), ahead_count: 0 }
    }

    /// Whether ordinary steps can end the wait, or can finish an exchange of messages between its nodes.
    /// `successors` are those of the state, and learn how many states are ahead.
    pub(super) fn can_be_answered(mut self, state: &[Word], successors: &mut Successors) -> bool {
        let mut key = SmallVec::<Word, 16>::from(state);
        key.extend([self.node as Word, self.timer]);
        if let Some(LookAheadResult { is_possible, ahead_count }) = self.steps.known_waits.get(&key) {
            successors.note_ahead(ahead_count as usize);
            return is_possible;
        }

        // The quick test shows only that an answer is possible, and not that no fair loop avoids it.
        let is_possible = match (self.steps.rules().look_ahead(), self.follow_exchange(state)) {
            (LookAhead::Near | LookAhead::Whole, Break(())) => true,
            (LookAhead::Near, Continue(is_exchanging)) => self.search(state, is_exchanging).is_break(),
            (LookAhead::Whole | LookAhead::Loops, _) => self.search_all(state),
        };

        let is_noted = self.steps.shortcuts.contains(Shortcut::LoopingWait);
        if !is_noted && self.steps.rules().look_ahead() != LookAhead::Loops && self.may_loop(state, !is_possible) {
            self.steps.shortcuts.add(Shortcut::LoopingWait);
        }

        successors.note_ahead(self.ahead_count);
        self.steps.known_waits.insert(&key, LookAheadResult { is_possible, ahead_count: self.ahead_count as u32 });
        is_possible
    }

    /// Whether a state is a sign of a fair loop on which the timer stays set, and somewhere needs the budget. Each such
    /// loop has a sign. `is_free` says whether the timer needs no budget in this state.
    pub(super) fn may_loop(&mut self, state: &[Word], is_free: bool) -> bool {
        match self.traffic(state) {
            Traffic::Due => false,
            Traffic::Idle => !is_free,
            Traffic::Recurring => true,
        }
    }

    fn traffic(&mut self, state: &[Word]) -> Traffic {
        let steps = self.steps;
        // On such a network a message can arrive again without being sent again.
        if steps.rules().inbox().keeps_delivered {
            return Traffic::Recurring;
        }

        let mut is_due = false;
        for step in read_moves(steps.moves(self.node, state[self.node])).filter(can_recur) {
            match self.follow(self.node, &step, state) {
                // An assumption can block a step in only some states of a loop.
                Continue(None) if steps.judge.conditions().assume_any() => return Traffic::Recurring,
                Continue(None) => continue,
                Continue(Some(_)) if !self.only_takes_answer(&step, state) => return Traffic::Recurring,
                Continue(Some(_)) | Break(()) => {}
            }
            is_due |= step.kind == StepKind::Deliver && self.out.goes_on();
        }

        for &peer in self.awaited(state) {
            for (place, &flight) in steps.words().inbox(peer, state[peer]).iter().enumerate() {
                if steps.graphs().sender(peer, message_of(flight)) != self.node {
                    continue;
                }
                if !self.must_arrive(peer, place, state) {
                    return Traffic::Recurring;
                }
                is_due = true;
            }
        }
        if is_due { Traffic::Due } else { Traffic::Idle }
    }

    /// Whether a step of the node takes the answer to a call, and sends nothing. A call has only one answer.
    fn only_takes_answer(&self, step: &Move<'_>, state: &[Word]) -> bool {
        let graphs = self.steps.graphs();
        let Some((calls, place)) = graphs.behaviour().tagged_calls().zip(step.place()) else { return false };
        let taken = graphs.message(self.node, self.steps.words().message_at(self.node, state[self.node], place));

        step.sends().next().is_none() && calls.call_of(taken.message).is_some_and(|call| call.is_answer)
    }

    /// Whether fairness demands the delivery of the message at a place in the inbox of `receiver`.
    fn must_arrive(&mut self, receiver: usize, place: usize, state: &[Word]) -> bool {
        let mut moves = read_moves(self.steps.moves(receiver, state[receiver]));
        let delivery = moves.find(|step| is_ordinary(step) && step.place() == Some(place));

        delivery.is_some_and(|step| self.follow(receiver, &step, state) != Continue(None) && self.out.goes_on())
    }

    /// Whether it finds ordinary steps that end the wait. Unlike the rule itself, it presumes nothing: the result is
    /// `false` at the limit, and at a step that is cut.
    pub(super) fn can_surely_end(mut self, state: &[Word]) -> bool {
        self.seek_end(state).is_break() && !self.out.escapes()
    }

    /// Finishes the exchange, and then visits the nearest states, until a step breaks.
    fn seek_end(&mut self, state: &[Word]) -> ControlFlow<()> {
        let mut start = State::from(state);
        for _ in 0..EXCHANGED_MAX {
            let Some(next) = self.exchange(&start)? else { break };
            start = next;
        }

        let mut seen = FxHashSet::from_iter([self.key(&start)]);
        let mut open = VecDeque::from([start]);
        while let Some(here) = open.pop_front().filter(|_| seen.len() <= AHEAD_STATES_MAX) {
            for node in 0..self.steps.rules().node_count() {
                for step in read_moves(self.steps.moves(node, here[node])) {
                    let next = self.take(node, &step, &here)?;
                    open.extend(next.filter(|next| seen.insert(self.key(next))));
                }
            }
        }
        Continue(())
    }

    /// The quick test for the usual case: a request or its answer is in flight. It delivers only such messages, and
    /// breaks if that ends the wait or finishes the exchange. Otherwise it continues with whether an exchange is
    /// possible in `state`.
    fn follow_exchange(&mut self, state: &[Word]) -> ControlFlow<(), bool> {
        let Some(mut here) = self.exchange(state)? else { return Continue(false) };
        for _ in 0..EXCHANGED_MAX {
            let Some(next) = self.exchange(&here)? else { return Break(()) };
            here = next;
        }
        Continue(true)
    }

    /// Visits the states that ordinary steps reach, up to the limit. It continues only if it has seen them all, and
    /// none ends the wait or finishes an exchange that `state` has begun.
    fn search(&mut self, state: &[Word], is_exchanging: bool) -> ControlFlow<()> {
        let mut seen = FxHashSet::from_iter([self.key(state)]);
        let mut open = vec![State::from(state)];
        while let Some(here) = open.pop() {
            if seen.len() > AHEAD_STATES_MAX {
                self.steps.shortcuts.add(Shortcut::PresumedAnswer);
                self.ahead_count = seen.len();
                return Break(());
            }
            if is_exchanging && self.exchange(&here)?.is_none() {
                return Break(());
            }

            for node in 0..self.steps.rules().node_count() {
                for step in read_moves(self.steps.moves(node, here[node])) {
                    if let Some(next) = self.take(node, &step, &here)?
                        && seen.insert(self.key(&next))
                    {
                        open.push(next);
                    }
                }
            }
        }
        Continue(())
    }

    /// Whether the answer can come, given all states ahead. If even these are too many, it is presumed to.
    fn search_all(&mut self, state: &[Word]) -> bool {
        let steps = self.steps;
        let Some(outcome) = steps.wait_outcomes.of((self.node, self.timer), state, |here| self.vertex(here)) else {
            steps.shortcuts.add(Shortcut::PresumedAnswer);
            return true;
        };

        // Reaching a state without an exchange counts only if one is under way here.
        let is_possible = outcome.can_end || (outcome.can_settle && self.exchange(state) != Continue(None));
        if is_possible && outcome.is_starved && steps.rules().look_ahead() == LookAhead::Loops {
            steps.shortcuts.add(Shortcut::LoopingWait);
            return false;
        }
        is_possible
    }

    /// One state of the graph ahead: its steps that leave the timer set, and what fairness demands there. An *instance*
    /// is the message, timer or choice of a step.
    fn vertex(&mut self, state: &[Word]) -> Vertex<State> {
        let steps = self.steps;
        let mut vertex = Vertex::default();
        vertex.outcome.can_settle = self.exchange(state) == Continue(None);

        for node in 0..steps.rules().node_count() {
            for (step, own) in steps.moves_with_instances(node, state[node]) {
                if !can_recur(&step) {
                    continue;
                }

                let is_ordinary = is_ordinary(&step);
                match self.follow(node, &step, state) {
                    Continue(None) => continue,
                    Break(()) => vertex.outcome.can_end |= is_ordinary,
                    Continue(Some(to)) => {
                        // A timer that is set again starts over, which is fair to it too.
                        let renewed = steps.renewed_by(node, &step, state[node]);
                        let taken = renewed.map(|timer| steps.timer_instance(node, timer)).chain([own]);
                        vertex.edges.push(Edge { to, is_ordinary, taken: taken.collect() });
                    }
                }

                // A loop must not neglect this step, even if it ends the wait or is cut.
                if self.out.goes_on() {
                    vertex.enabled.push(own);
                }
            }
        }
        vertex
    }

    /// The state after the first message between the node and those that it waits for, in either direction, if one can
    /// arrive. It breaks if that ends the wait.
    fn exchange(&mut self, state: &[Word]) -> ControlFlow<(), Option<State>> {
        let awaited = self.awaited(state);
        for &node in [self.node].iter().chain(awaited) {
            for step in read_moves(self.steps.moves(node, state[node])) {
                let Some(place) = step.place() else { continue };
                let sender = self.steps.graphs().sender(node, self.steps.words().message_at(node, state[node], place));
                let is_between = if node == self.node { awaited.contains(&sender) } else { sender == self.node };
                if is_between && let Some(next) = self.take(node, &step, state)? {
                    return Continue(Some(next));
                }
            }
        }
        Continue(None)
    }

    /// The state after a move, if that is an ordinary step.
    fn take(&mut self, node: usize, step: &Move<'_>, state: &[Word]) -> ControlFlow<(), Option<State>> {
        if is_ordinary(step) { self.follow(node, step, state) } else { Continue(None) }
    }

    /// The state after any move. `None` if the move is disabled, or changes nothing that matters here. It breaks if the
    /// move ends the wait, or may.
    fn follow(&mut self, node: usize, step: &Move<'_>, state: &[Word]) -> ControlFlow<(), Option<State>> {
        self.out.clear();
        if !self.steps.apply(node, step, state, &mut self.out) {
            // Anything may follow a step that is cut.
            return if self.out.escapes() { Break(()) } else { Continue(None) };
        }

        let mut next = State::from(state);
        self.out.iter().for_each(|successor| successor.apply(&mut next));
        if !self.steps.judge.conditions().assume_any() {
            // Only an assumption lets the history decide a step, and not every search records one.
            let history = self.steps.layout().history();
            next[history] = state[history];
        }
        if self.key(&next) == self.key(state) {
            return Continue(None);
        }

        // Only the node's own step ends the wait: it cancels the timer, makes it an ordinary one, or sets it again.
        let ends_wait = node == self.node
            && (self.awaited(&next).is_empty()
                || self.steps.renewed_by(node, step, state[node]).any(|timer| timer == self.timer));
        if ends_wait { Break(()) } else { Continue(Some(next)) }
    }

    /// The nodes that the timer waits for. None once the wait has ended.
    fn awaited(&self, state: &[Word]) -> &'a [usize] {
        let lists = self.steps.graphs().lists();
        let timers = lists.timers(self.steps.words().state(self.node, state[self.node]));
        timers.iter().find(|set| set.timer == self.timer).map_or(&[], |set| lists.awaited(set))
    }

    /// A state without the marks of which messages have arrived. A network that keeps delivered messages has those only
    /// if ignored ones are consumed, and both modes must count the same states.
    ///
    /// It also lacks the messages to an inert node, which stands for another client in the decoupled search. On such a
    /// network the real client may have them already, so sending one must not count as a change.
    fn key(&self, state: &[Word]) -> State {
        if !self.steps.rules().inbox().keeps_delivered {
            return State::from(state);
        }

        // Each inbox follows its length, so different states cannot give the same list.
        let (nodes, rest) = state.split_at(self.steps.rules().node_count());
        let mut key = State::from(rest);
        for (node, &word) in nodes.iter().enumerate() {
            let is_inert = self.steps.words().state(node, word).pace == Pace::Cut;
            let inbox: &[_] = if is_inert { &[] } else { self.steps.words().inbox(node, word) };
            key.extend([self.steps.words().state_number(node, word), inbox.len() as u32]);
            key.extend(inbox.iter().map(|flight| message_of(*flight)));
        }
        key
    }
}

/// Whether a move can be part of a loop. A timer that never has to fire can, although no answer may depend on it.
pub(super) fn can_recur(step: &Move<'_>) -> bool {
    is_ordinary(step) || (step.delivery == Delivery::Voluntary && step.kind == StepKind::Timeout)
}

/// Whether an answer may depend on a move. A further copy counts, because without marks of arrival it is a plain
/// delivery.
fn is_ordinary(step: &Move<'_>) -> bool {
    match step.delivery {
        Delivery::Plain => matches!(step.kind, StepKind::Deliver | StepKind::Timeout | StepKind::Choose),
        Delivery::Again => true,
        Delivery::Ignored | Delivery::Voluntary | Delivery::Unheard | Delivery::Unsent => false,
    }
}
