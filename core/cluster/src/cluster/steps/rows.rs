//! Which moves does a node have with one *word*: one state and one inbox?
//!
//! Their list is the word's *row*. It is computed in two phases. The first lists a [`Plan`] for each event that can
//! happen. The second runs the handlers, and keeps what changes something. Take a server that may lose messages, with a
//! request and an old reply in its inbox:
//!
//! | plan | the handler | move |
//! |---|---|---|
//! | deliver the request | answers | a new word, and a send |
//! | deliver the old reply | ignores it | none: it stays in flight, unless such messages are *consumed* |
//! | drop the request; drop the reply | does not run | a word without that message, for each |
//!
//! A row is shared by all states with this word. So budgets, partitions and assumptions play no part here: they are
//! tested when a move is applied.
//!
//! Paths are stored as indices of successors, so the order of a row depends only on content. A `place` is an index into
//! the inbox. A node is *going* if it is up and not paused.

use std::borrow::Cow;

use quorate_system::system::{StepKind, Word};
use smallvec::SmallVec;

use super::Steps;
use super::connections::Connections;
use super::free_losses::free_loss;
use super::moves::{Delivery, Moves, corruption};
use crate::behaviour::{Input, Kind, Mark};
use crate::cluster::nodes::{Effect, NodeEvent, NodeState, Pace};
use crate::cluster::rules::{Within, is_late, message_of};
use crate::cluster::words::{InboxAfter, Row};
use crate::model::{InFlightAtCrash, NetworkKind};

/// An enabled step of a node, before its effect is computed.
#[derive(Clone, Copy, Debug)]
struct Plan {
    kind: StepKind,
    delivery: Delivery,
    /// The number of the event.
    number: u32,
    /// `None`: the node does not notice.
    event: Option<NodeEvent>,
    /// What happens to the inbox if the event changes something.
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

type Plans = SmallVec<Plan, 16>;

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
        // Sorting a large inbox costs more than the rest of a step, so messages are selected first. With corruption,
        // any of them may arrive as a wanted one.
        let corrupts = self.rules().targets().corrupting[node];
        let mut plans = Plans::new();
        self.plan(
            node,
            word,
            &|message| corrupts || wanted(StepKind::Deliver, Some(NodeEvent::Deliver(message))),
            &mut plans,
        );

        let mut selected = Vec::new();
        for plan in plans.iter().filter(|plan| wanted(plan.kind, plan.event)) {
            let mut moves = Moves::default();
            self.carry_out(node, word, &[*plan], &mut moves);
            selected.push((plan.kind, plan.event, moves));
        }
        selected
    }

    /// Lists the steps that the node may take. `arrives` selects the messages that may be delivered.
    fn plan(&self, node: usize, word: Word, arrives: &dyn Fn(u32) -> bool, plans: &mut Plans) {
        let graphs = self.graphs();
        let rules = self.rules();
        let state = self.words().state(node, word);

        if state.is_going() {
            self.deliveries(node, word, arrives, plans);
            self.timeouts(state, plans);
            for option in 0..graphs.lists().option_count(state) {
                // An option that fails a save is a fault, and has no kind where that is not allowed.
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

        // A message can be lost whatever its receiver does, and a paused node can crash.
        if rules.has_all_steps() {
            self.free_drops(node, word, plans);
        }
        if rules.targets().lossy[node] {
            self.drops(node, word, plans);
        }
        if state.is_up() && rules.targets().crashing[node] {
            for crash in graphs.crashes(node, state) {
                self.own_step(crash.kind, crash.number, crash.event(), plans);
            }
        }

        // A node that has just resumed first handles what is overdue, or two pauses would be one longer pause.
        if state.is_going() && rules.targets().pausing[node] && !self.words().must_catch_up(node, word) {
            self.own_step(StepKind::Pause, 0, NodeEvent::Pause, plans);
        }

        if rules.may_interrupt(node) {
            self.interruptions_of(node, word, plans);
        }
    }

    /// The timers that may fire. One that waits for an answer is listed as early, because only the whole state shows
    /// whether it is.
    #[inline]
    fn timeouts(&self, state: &NodeState, plans: &mut Plans) {
        let graphs = self.graphs();
        for (number, set) in (0..).zip(graphs.lists().timers(state)).filter(|(_, set)| set.span.may_fire()) {
            let is_ordinary = graphs.lists().awaited(set).is_empty();
            let kind = if is_ordinary { StepKind::Timeout } else { StepKind::EarlyTimeout };
            let is_optional = graphs.behaviour().has_mark(Input::Timer(set.timer), Mark::Optional);
            let delivery = if is_optional { Delivery::Voluntary } else { Delivery::Plain };
            plans
                .push(Plan { delivery, ..Plan::new(kind, number, Some(NodeEvent::Timeout(number)), InboxAfter::Same) });
        }
    }

    /// The losses of messages to `node` that need no budget.
    fn free_drops(&self, node: usize, word: Word, plans: &mut Plans) {
        let inbox = self.words().inbox(node, word);
        let heads: SmallVec<usize, 16> =
            self.rules().inbox().heads(inbox, |message| self.graphs().channel(node, message)).collect();
        let loss_at = |place: usize| free_loss(self, node, word, place, heads.contains(&place));

        for place in self.in_order(node, inbox, (0..inbox.len()).filter(|place| loss_at(*place).is_some()).collect()) {
            let drop = Plan::new(StepKind::Drop, place as u32, None, InboxAfter::Without(place));
            plans.extend(loss_at(place).map(|delivery| Plan { if_ignored: Some((drop.inbox, delivery)), ..drop }));
        }
    }

    /// The losses of messages to `node`. Only the heads of the inbox can be lost: one of equal messages, and the first
    /// of a channel.
    #[inline]
    fn drops(&self, node: usize, word: Word, plans: &mut Plans) {
        let graphs = self.graphs();
        let inbox = self.words().inbox(node, word);
        let heads = self.rules().inbox().heads(inbox, |message| graphs.channel(node, message));

        // The notice of a closed connection is never lost. An excess message stands for any number of messages, whose
        // loss no bounded budget covers.
        let is_unlimited = self.rules().environment().loss.total.bound().is_none();
        let losable = heads.filter(|place| {
            let message = message_of(inbox[*place]);
            let is_after_closing =
                is_late(inbox[*place]) || graphs.is_notice(node, message) || graphs.is_stranded(node, message);
            let is_free =
                self.rules().has_all_steps() && free_loss(self, node, word, *place, true) == Some(Delivery::Unheard);
            !is_after_closing && !is_free && (is_unlimited || !graphs.is_excess(node, message))
        });

        for place in self.in_order(node, inbox, losable.collect()) {
            plans.push(Plan::new(StepKind::Drop, place as u32, None, InboxAfter::Without(place)));
        }
    }

    /// Adds the crashes within each planned step that runs a handler. Each remembers the step that it interrupts, whose
    /// budget and partition apply to it too.
    fn interruptions_of(&self, node: usize, word: Word, plans: &mut Plans) {
        let graphs = self.graphs();
        let state = self.words().state_number(node, word);
        let begun = plans.clone();
        let loses_messages = self.rules().environment().crashes.in_flight == InFlightAtCrash::Lost;

        for plan in begun {
            let Some(event) = plan.event.filter(|event| event.runs_handler()) else { continue };

            // A crash after some of the handler's saves and sends. Here a place is the index of such a crash.
            let crashes = graphs.crashes_within(node, state, event);
            for (place, crash) in (0..).zip(crashes) {
                let is_again = plan.delivery == Delivery::Again;
                let within = Within { kind: plan.kind, is_again, number: plan.number, place: Some(place) };
                let event = graphs.crash_at(node, event, place);
                let inbox = if loses_messages { InboxAfter::Empty } else { plan.inbox };
                plans.push(Plan { within: Some(within), ..Plan::new(crash.kind, crash.number, Some(event), inbox) });
            }

            // A crash before the first effect. It differs from an ordinary crash only in that the message is gone, so
            // it is needed only where that shows.
            let needs_step = !loses_messages && self.consumes(node, word, &plan);
            if needs_step && graphs.is_interruptible(node, state, event) {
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
        let graphs = self.graphs();
        let rules = self.rules();
        let inbox = self.words().inbox(node, word);
        let duplicating = match rules.inbox().kind {
            NetworkKind::Unordered | NetworkKind::Fifo => rules.targets().duplicating[node],
            // If a delivery removes the message, duplication needs its own step.
            NetworkKind::Duplicating => !rules.environment().keeps_delivered(),
        };

        let deliverable = rules.inbox().deliverable(inbox, |message| graphs.channel(node, message));
        let connections = Connections::of(self.words());
        let deliverable = deliverable.chain(connections.overtaking_notices(node, inbox));
        let state = self.words().state_number(node, word);
        let arriving = deliverable.filter(|place| {
            arrives(message_of(inbox[*place])) && self.words().fits_session(node, state, inbox[*place])
        });

        for place in self.in_order(node, inbox, arriving.collect()) {
            let message = message_of(inbox[place]);
            let taken = self.after_delivery(node, message, place);
            plans.push(self.delivery(node, inbox[place], place, taken));

            if duplicating && self.may_duplicate(node, message) {
                // A duplicate that is ignored would only spend the budget.
                let event = Some(NodeEvent::Deliver(message));
                plans.push(Plan::new(StepKind::Duplicate, place as u32, event, InboxAfter::Same).unless_ignored());
            }
            if rules.targets().corrupting[node] && !graphs.is_on_connection(node, message) {
                // A corruption that is ignored is still a step: the real message is lost.
                for (payload, &message) in graphs.corrupted(node, message).iter().enumerate() {
                    let number = corruption(place, payload);
                    let event = Some(NodeEvent::Deliver(message));
                    plans.push(Plan::new(StepKind::Corrupt, number, event, taken));
                }
            }
        }
    }

    /// A connection duplicates only if it is declared so, and never what follows its end.
    fn may_duplicate(&self, node: usize, message: u32) -> bool {
        let graphs = self.graphs();
        graphs.channels().may_duplicate(node, graphs.sender(node, message))
            && !graphs.is_notice(node, message)
            && !graphs.is_stranded(node, message)
    }

    /// The arrival of the `flight` at `place`, as it was sent. `taken` is the inbox afterwards.
    #[inline]
    fn delivery(&self, node: usize, flight: u32, place: usize, taken: InboxAfter) -> Plan {
        let rules = self.rules();
        let message = message_of(flight);
        let event = Some(NodeEvent::Deliver(message));

        // On a duplicating network, each arrival after the first is a further copy.
        if rules.inbox().has_arrived(flight) {
            let again = Plan::new(StepKind::Duplicate, place as u32, event, InboxAfter::Same).unless_ignored();
            return Plan { delivery: Delivery::Again, ..again };
        }

        // Fairness need not consume an ignored message, unless that blocks other messages or the clock.
        let holds_up = self.graphs().is_on_connection(node, message)
            || rules.inbox().kind == NetworkKind::Fifo
            || rules.environment().bounds_delays();
        let delivery = if holds_up { Delivery::Plain } else { Delivery::Ignored };
        let if_ignored = self.graphs().is_consumed(node, message).then_some((taken, delivery));
        Plan { if_ignored, ..Plan::new(StepKind::Deliver, place as u32, event, taken) }
    }

    /// The inbox after the message at `place` was delivered and changed something.
    ///
    /// A network that keeps delivered messages records the arrival only if it also records one that is ignored.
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
    fn in_order(&self, node: usize, inbox: &[u32], mut places: SmallVec<usize, 16>) -> SmallVec<usize, 16> {
        places.sort_by(|one, other| {
            let one = self.graphs().message(node, message_of(inbox[*one])).message;
            let other = self.graphs().message(node, message_of(inbox[*other])).message;
            self.graphs().behaviour().compare(Kind::Message, one, other)
        });
        places
    }

    /// Plans a step that takes no message. Only a crash and a restart can change the inbox all the same.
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
            let effect = match plan.event {
                Some(event) => self.graphs().effect(node, state, event),
                None => Cow::Owned(Effect::only_state(state)),
            };

            // An event is a no-op unless it changes the node's state, sends something or records a fact.
            let changes = effect.changes(state);
            let outcome = if changes { Some((plan.inbox, plan.delivery)) } else { plan.if_ignored };
            let Some((after, delivery)) = outcome else { continue };

            // A crash during a restart may leave the node unchanged, but still uses the budget.
            let word = self.words().word(node, effect.state, self.words().inbox_after(node, inbox, after));
            if word == before && !changes && plan.within.is_none() {
                continue;
            }

            let visible = self.judge.sees_difference(node, state, effect.state);
            let is_cut = self.graphs().state(node, effect.state).pace == Pace::Cut;
            let step = (plan.kind, delivery, plan.number);
            moves.push(step, [visible, is_cut], word, effect.facts, plan.within, &effect.sends);
        }
    }
}
