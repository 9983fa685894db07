//! Computes the steps that a node can take from one word.

use std::borrow::Cow;

use smallvec::SmallVec;

use super::Steps;
use super::connections::Connections;
use super::moves::{Delivery, Moves, corruption};
use crate::behaviour::{Input, Kind, Mark};
use crate::cluster::nodes::{Effect, NodeEvent, Pace};
use crate::cluster::rules::{Within, message_of};
use crate::cluster::words::{InboxAfter, Row};
use crate::model::{InFlightAtCrash, NetworkKind};
use crate::system::{StepKind, Word};

/// An enabled step of a node, before its effect is computed.
#[derive(Clone, Copy, Debug)]
struct Plan {
    kind: StepKind,
    delivery: Delivery,
    /// The number of the event.
    number: u32,
    /// `None`: the node does not notice.
    event: Option<NodeEvent>,
    inbox: InboxAfter,
    /// The inbox and the kind of delivery if the event is a no-op. `None` if that is not a step.
    if_ignored: Option<(InboxAfter, Delivery)>,
    /// The step that it interrupts.
    within: Option<Within>,
}

impl Plan {
    /// A step even if the event is a no-op.
    fn new(kind: StepKind, number: u32, event: Option<NodeEvent>, inbox: InboxAfter) -> Self {
        let if_ignored = Some((inbox, Delivery::Plain));
        Self { kind, delivery: Delivery::Plain, number, event, inbox, if_ignored, within: None }
    }

    /// A step only if the event changes something.
    fn unless_ignored(self) -> Self {
        Self { if_ignored: None, ..self }
    }
}

type Plans = SmallVec<[Plan; 16]>;

impl Steps {
    /// The row of moves of `node` with this word, computed at the first call.
    #[inline]
    pub(crate) fn moves(&self, node: usize, word: Word) -> &Row {
        match self.words().cache(node).row(word) {
            Some(row) => row,
            None => self.remember_moves(node, word),
        }
    }

    #[cold]
    pub(super) fn remember_moves(&self, node: usize, word: Word) -> &Row {
        let mut moves = Moves::default();
        self.compute_moves(node, word, &mut moves);
        self.words().cache(node).set_row(word, moves.row())
    }

    /// Appends the moves of `node` with this word, without caching.
    #[inline(never)]
    pub(super) fn compute_moves(&self, node: usize, word: Word, moves: &mut Moves) {
        let mut plans = Plans::new();
        self.plan(node, word, &|_| true, &mut plans);
        self.carry_out(node, word, &plans, moves);
    }

    /// The moves of `node` that `wanted` selects, each with its event. Handlers run only for these. The row of an event
    /// that changes nothing is empty.
    pub(crate) fn selected_moves(
        &self,
        node: usize,
        word: Word,
        wanted: &dyn Fn(StepKind, Option<NodeEvent>) -> bool,
    ) -> Vec<(StepKind, Option<NodeEvent>, Moves)> {
        // Sorting a large inbox costs more than the rest of a step, so messages are selected first.
        let corrupts = self.rules().targets().corrupting[node];
        let arrives = |message| corrupts || wanted(StepKind::Deliver, Some(NodeEvent::Deliver(message)));
        let (mut plans, mut selected) = (Plans::new(), Vec::new());
        self.plan(node, word, &arrives, &mut plans);
        for plan in plans.iter().filter(|plan| wanted(plan.kind, plan.event)) {
            let mut moves = Moves::default();
            self.carry_out(node, word, &[*plan], &mut moves);
            selected.push((plan.kind, plan.event, moves));
        }
        selected
    }

    /// Lists the steps that the node may take. `arrives` selects the messages that may be delivered.
    fn plan(&self, node: usize, word: Word, arrives: &dyn Fn(u32) -> bool, plans: &mut Plans) {
        let (graphs, rules) = (self.graphs(), self.rules());
        let state = self.words().state(node, word);
        if state.is_going() {
            self.deliveries(node, word, arrives, plans);
            for (timer, set) in graphs.lists().timers(state).iter().enumerate() {
                if set.span.may_fire() {
                    let is_ordinary = graphs.lists().awaited(set).is_empty();
                    let kind = if is_ordinary { StepKind::Timeout } else { StepKind::EarlyTimeout };
                    let is_optional = graphs.behaviour().has_mark(Input::Timer(set.timer), Mark::Optional);
                    let delivery = if is_optional { Delivery::Voluntary } else { Delivery::Plain };
                    let event = Some(NodeEvent::Timeout(timer as u32));
                    plans.push(Plan { delivery, ..Plan::new(kind, timer as u32, event, InboxAfter::Same) });
                }
            }
            for option in 0..graphs.lists().option_count(state) {
                if let Some(kind) = graphs.kind_of_option(node, state, option) {
                    self.own_step(kind, option, NodeEvent::Choose(option), plans);
                }
            }
        }
        if state.is_down() && rules.environment().crashes.restart {
            self.own_step(StepKind::Restart, 0, NodeEvent::Restart, plans);
        }
        if state.is_up() && !state.is_going() && rules.environment().pauses.resume {
            self.own_step(StepKind::Resume, 0, NodeEvent::Resume, plans);
        }
        if rules.targets().lossy[node] {
            let inbox = self.words().inbox(node, word);
            let heads = rules.inbox().heads(inbox, |message| graphs.channel(node, message));
            let heads = heads.filter(|place| !graphs.is_notice(node, message_of(inbox[*place])));
            // No budget covers the loss of any number of messages.
            let is_unlimited = rules.environment().loss.total.bound().is_none();
            let heads = heads.filter(|place| is_unlimited || !graphs.is_excess(node, message_of(inbox[*place])));
            let loss = |place: usize| Plan::new(StepKind::Drop, place as u32, None, InboxAfter::Without(place));
            for place in self.in_order(node, inbox, heads.collect()) {
                plans.push(loss(place));
            }
        }
        if state.is_up() && rules.targets().crashing[node] {
            for crash in graphs.crashes(node, state) {
                self.own_step(crash.kind, crash.number, crash.event(), plans);
            }
        }
        if state.is_going() && rules.targets().pausing[node] && !self.words().must_catch_up(node, word) {
            self.own_step(StepKind::Pause, 0, NodeEvent::Pause, plans);
        }
        if rules.may_interrupt(node) {
            self.interruptions_of(node, word, plans);
        }
    }

    /// The crashes within these steps.
    fn interruptions_of(&self, node: usize, word: Word, plans: &mut Plans) {
        let graphs = self.graphs();
        let (state, begun) = (self.words().state_number(node, word), plans.clone());
        let loses_messages = self.rules().environment().crashes.in_flight == InFlightAtCrash::Lost;
        for plan in begun {
            let Some(event) = plan.event.filter(|event| event.runs_handler()) else { continue };
            let crashes = graphs.crashes_within(node, state, event);
            for (place, crash) in (0..).zip(crashes) {
                let is_again = plan.delivery == Delivery::Again;
                let within = Within { kind: plan.kind, is_again, number: plan.number, place: Some(place) };
                let event = graphs.crash_at(node, event, place);
                let inbox = if loses_messages { InboxAfter::Empty } else { plan.inbox };
                plans.push(Plan { within: Some(within), ..Plan::new(crash.kind, crash.number, Some(event), inbox) });
            }
            if !loses_messages && self.consumes(node, word, &plan) && graphs.is_interruptible(node, state, event) {
                let within = Within { kind: plan.kind, is_again: false, number: plan.number, place: None };
                for crash in graphs.crashes(node, self.words().state(node, word)) {
                    let crash = Plan::new(crash.kind, crash.number, Some(crash.event()), plan.inbox);
                    plans.push(Plan { within: Some(within), ..crash });
                }
            }
        }
    }

    /// Whether a step uses up a message, even if the handler has no effect.
    fn consumes(&self, node: usize, word: Word, plan: &Plan) -> bool {
        let (InboxAfter::Without(place) | InboxAfter::Arrived(place)) = plan.inbox else { return false };
        let flight = self.words().inbox(node, word)[place];
        !self.rules().inbox().has_arrived(flight) && self.graphs().is_consumed(node, message_of(flight))
    }

    /// The deliveries to `node`: as sent, those that leave the message in flight, those with another payload.
    fn deliveries(&self, node: usize, word: Word, arrives: &dyn Fn(u32) -> bool, plans: &mut Plans) {
        let (graphs, rules) = (self.graphs(), self.rules());
        let inbox = self.words().inbox(node, word);
        let duplicating = match rules.inbox().kind {
            NetworkKind::Unordered | NetworkKind::Fifo => rules.targets().duplicating[node],
            // If a delivery removes the message, duplication needs its own step.
            NetworkKind::Duplicating => !rules.environment().keeps_delivered(),
        };
        let deliverable = rules.inbox().deliverable(inbox, |message| graphs.channel(node, message));
        let connections = Connections::of(self.words());
        let deliverable = deliverable.chain(connections.overtaking_notices(node, inbox));
        let arriving = deliverable.filter(|place| arrives(message_of(inbox[*place])));
        for place in self.in_order(node, inbox, arriving.collect()) {
            let message = message_of(inbox[place]);
            let (event, number) = (Some(NodeEvent::Deliver(message)), place as u32);
            let taken = self.after_delivery(node, message, place);
            let is_on_connection = graphs.is_on_connection(node, message);
            if rules.inbox().has_arrived(inbox[place]) {
                let again = Plan::new(StepKind::Duplicate, number, event, InboxAfter::Same).unless_ignored();
                plans.push(Plan { delivery: Delivery::Again, ..again });
            } else {
                // A message that blocks other messages or the clock needs an ordinary step.
                let holds_up =
                    is_on_connection || rules.inbox().kind == NetworkKind::Fifo || rules.environment().bounds_delays();
                let delivery = if holds_up { Delivery::Plain } else { Delivery::Ignored };
                let if_ignored = graphs.is_consumed(node, message).then_some((taken, delivery));
                plans.push(Plan { if_ignored, ..Plan::new(StepKind::Deliver, number, event, taken) });
            }
            if is_on_connection {
                continue;
            }
            if duplicating {
                plans.push(Plan::new(StepKind::Duplicate, number, event, InboxAfter::Same).unless_ignored());
            }
            if rules.targets().corrupting[node] {
                for (payload, &message) in graphs.corrupted(node, message).iter().enumerate() {
                    let (number, event) = (corruption(place, payload), Some(NodeEvent::Deliver(message)));
                    plans.push(Plan::new(StepKind::Corrupt, number, event, taken));
                }
            }
        }
    }

    /// The inbox after the message at `place` was delivered and changed something.
    fn after_delivery(&self, node: usize, message: u32, place: usize) -> InboxAfter {
        if !self.rules().inbox().keeps_delivered {
            InboxAfter::Without(place)
        } else if self.graphs().is_consumed(node, message) {
            InboxAfter::Arrived(place)
        } else {
            InboxAfter::Same
        }
    }

    /// Sorts inbox indices by message content, because message numbers depend on discovery order.
    fn in_order(&self, node: usize, inbox: &[u32], mut places: SmallVec<[usize; 16]>) -> SmallVec<[usize; 16]> {
        let message = |place: &usize| self.graphs().message(node, message_of(inbox[*place])).message;
        places.sort_by(|one, other| self.graphs().behaviour().compare(Kind::Message, message(one), message(other)));
        places
    }

    /// A step that takes no message.
    fn own_step(&self, kind: StepKind, number: u32, event: NodeEvent, plans: &mut Plans) {
        let lost = kind.is_crash() && self.rules().environment().crashes.in_flight == InFlightAtCrash::Lost;
        let inbox = match event {
            _ if lost => InboxAfter::Empty,
            // The node was not listening, so the delays start now.
            NodeEvent::Restart if self.rules().environment().bounds_delays() => InboxAfter::Delayed,
            _ => InboxAfter::Same,
        };
        plans.push(Plan::new(kind, number, Some(event), inbox));
    }

    /// Appends the moves for these plans, except those that change nothing.
    fn carry_out(&self, node: usize, before: Word, plans: &[Plan], moves: &mut Moves) {
        let (state, inbox) = self.words().parts(node, before);
        for plan in plans {
            let of_event = |event| self.graphs().effect(node, state, event);
            let effect = plan.event.map_or(Cow::Owned(Effect::only_state(state)), of_event);
            let changes = effect.changes(state);
            let Some((after, delivery)) = (if changes { Some((plan.inbox, plan.delivery)) } else { plan.if_ignored })
            else {
                continue;
            };
            let word = self.words().word(node, effect.state, self.words().inbox_after(node, inbox, after));
            // A crash during a restart may leave the node unchanged, but still uses the budget.
            if word != before || changes || plan.within.is_some() {
                let visible = self.judge.sees_difference(node, state, effect.state);
                let is_cut = self.graphs().state(node, effect.state).pace == Pace::Cut;
                moves.push(
                    (plan.kind, delivery, plan.number),
                    [visible, is_cut],
                    word,
                    effect.facts,
                    plan.within,
                    &effect.sends,
                );
            }
        }
    }
}
