//! Which step does a random walk take next?
//!
//! A walk consists of [bursts](quorate_search::simulate::Burst). A *burst* is any one step of a node, and then the deliveries
//! that this causes, as far as they go to a random set of *listeners*. The walker keeps the messages in plain lists and
//! stores no states, so a step is far cheaper than one of [`simulate`](quorate_search::simulate).
//!
//! # Example
//!
//! The servers 0 and 1 listen, and server 2 does not.
//!
//! ```text
//! step                                 pending afterwards
//! 0 times out and asks for votes       Ask to 1, Ask to 2
//! (2 does not listen)                  Ask to 1
//! 1 votes                              Vote to 0
//! 0 gets the vote                      nothing, so the next burst begins
//! ```
//!
//! The `Ask` to server 2 stays in its inbox, and may begin a later burst.
//!
//! The [`Delivery`] of the walker says whether a delivered message leaves the inbox, and whether channels are ordered.
//! A walk only approximates the real network, so its findings must be replayed.

use quorate_search::simulate::{Burst, WalkRng};
use quorate_system::store::grown;
use quorate_system::system::{Delivery, NodeSystem, Receipt, Word};

use crate::proof::reduced::replay::RelaxedEvent;
use crate::proof::reduced::tables::{MessageId, NO_STEPS, StepId, StepTables, is_affordable, is_answer, pay};

/// The settings of one walk.
#[derive(Clone, Copy)]
pub(super) struct WalkPlan {
    /// The most steps that are tried. A step that breaks an assumption is undone, but counts.
    pub(super) length: usize,
    /// Whether the facts of the steps are recorded in the history.
    pub(super) has_history: bool,
}

/// A step of a walk, as its visitor gets it. A state has a slot for each node, then the history and the budgets.
pub(super) struct VisitedStep<'w> {
    pub(super) node: usize,
    pub(super) before: &'w [Word],
    pub(super) after: &'w [Word],
    /// Whether a property or an assumption may read something else after the step.
    pub(super) is_visible: bool,
}

/// Takes one walk after the other, on one thread. A *slot* is a node's state without its inbox.
pub(super) struct BurstWalker {
    delivery: Delivery,
    start: Box<[Word]>,
    /// The messages that are in flight at the start.
    start_messages: Vec<Receipt>,
    /// A slot for each node, then the history and the budgets.
    state: Box<[Word]>,
    /// The state before the last step.
    before: Box<[Word]>,
    /// Indexed by node: the messages in flight, oldest first. Under [`Delivery::Repeated`] they are distinct.
    inboxes: Vec<Vec<MessageId>>,
    /// Indexed by message: whether this walk has sent it.
    is_sent: Vec<bool>,
    /// What the current burst has sent and not yet tried to deliver.
    pending: Vec<MessageId>,
    /// The steps of this walk.
    events: Vec<RelaxedEvent>,
    /// The result of [`list_deliverable`](Self::list_deliverable).
    deliverable: Vec<MessageId>,
    /// The result of [`list_first_steps`](Self::list_first_steps): each step with the message that causes it.
    first_steps: Vec<(StepId, Option<MessageId>)>,
}

impl BurstWalker {
    pub(super) fn new(nodes: &dyn NodeSystem, delivery: Delivery) -> Self {
        let (start, start_messages) = nodes.start();
        Self {
            delivery,
            state: start.clone(),
            before: start.clone(),
            start,
            start_messages,
            inboxes: vec![Vec::new(); nodes.node_count()],
            is_sent: Vec::new(),
            pending: Vec::new(),
            events: Vec::new(),
            deliverable: Vec::new(),
            first_steps: Vec::new(),
        }
    }

    /// Takes a walk from the initial state, and calls `visit` after each step. The walk ends at its planned length,
    /// when no node has a step, or when `visit` returns `false`.
    pub(super) fn walk(
        &mut self,
        tables: &mut StepTables<'_>,
        rng: &mut WalkRng,
        plan: WalkPlan,
        mut visit: impl FnMut(VisitedStep<'_>) -> bool,
    ) {
        self.restart(tables);
        let nodes = tables.system();
        let has_assumptions = nodes.has_assumptions();
        let mut burst = Burst::new(self.inboxes.len(), rng);

        for _ in 0..plan.length {
            let Some(event) = self.choose_event(tables, &mut burst, rng) else { return };

            let is_visible = self.apply_to_state(tables, event, plan.has_history);
            if is_visible && has_assumptions && nodes.is_assumed_away(&self.state) {
                self.state.copy_from_slice(&self.before);
                continue;
            }
            self.apply_to_network(tables, event);
            self.events.push(event);

            if !visit(VisitedStep { node: event.node, before: &self.before, after: &self.state, is_visible }) {
                return;
            }
        }
    }

    /// Returns the steps of the last walk.
    pub(super) fn events(&self) -> &[RelaxedEvent] {
        &self.events
    }

    /// Returns the state in which the last walk has ended.
    pub(super) fn state(&self) -> &[Word] {
        &self.state
    }

    /// Returns to the initial state. Its messages are in flight, but belong to no burst.
    fn restart(&mut self, tables: &mut StepTables<'_>) {
        self.state.copy_from_slice(&self.start);
        for inbox in &mut self.inboxes {
            inbox.clear();
        }
        self.is_sent.clear();
        self.events.clear();

        for index in 0..self.start_messages.len() {
            let message_id = tables.message_id(self.start_messages[index]);
            self.send(tables, message_id);
        }
        self.pending.clear();
    }

    /// Applies an event to its node, the budgets and the history, and saves the state before it. Returns whether a
    /// property or an assumption may see the difference.
    #[inline]
    fn apply_to_state(&mut self, tables: &StepTables<'_>, event: RelaxedEvent, has_history: bool) -> bool {
        let step = tables.step(event.step);
        self.before.copy_from_slice(&self.state);
        self.state[event.node] = step.word;
        pay(&step.costs, &mut self.state);

        let history_ix = self.inboxes.len();
        if has_history && let Some(facts) = step.facts {
            self.state[history_ix] = tables.system().record(self.state[history_ix], facts);
        }
        step.is_visible || self.state[history_ix] != self.before[history_ix]
    }

    /// Removes the message that an event consumes, and adds those that it sends.
    fn apply_to_network(&mut self, tables: &mut StepTables<'_>, event: RelaxedEvent) {
        if self.delivery != Delivery::Repeated
            && let Some(message_id) = event.message_id
        {
            self.consume(tables, event.node, message_id);
        }

        for index in 0.. {
            let Some(message_id) = tables.sent(event.step, index) else { break };
            self.send(tables, message_id);
        }
    }

    /// Removes the oldest copy of a message from the inbox of a node. On an ordered channel, also removes the messages
    /// ahead of it: they had no effect, or this one would not have been deliverable.
    fn consume(&mut self, tables: &StepTables<'_>, node: usize, message_id: MessageId) {
        let inbox = &mut self.inboxes[node];
        let position = inbox.iter().position(|other| *other == message_id).expect("it was in flight");
        inbox.remove(position);

        if self.delivery == Delivery::InOrder {
            let sender = tables.address(message_id).sender;
            for ahead in (0..position).rev() {
                if tables.address(inbox[ahead]).sender == sender {
                    inbox.remove(ahead);
                }
            }
        }
    }

    /// Puts a message in flight, and adds it to the current burst. Where messages stay in flight, one copy is enough.
    fn send(&mut self, tables: &StepTables<'_>, message_id: MessageId) {
        let was_sent = std::mem::replace(grown(&mut self.is_sent, message_id as usize, || false), true);
        if !was_sent || self.delivery != Delivery::Repeated {
            self.inboxes[tables.address(message_id).receiver as usize].push(message_id);
        }
        self.pending.push(message_id);
    }

    /// Draws the next delivery of the current burst, or else the first step of a new one. Returns `None` if no node has
    /// a step with which the new burst may begin.
    fn choose_event(
        &mut self,
        tables: &mut StepTables<'_>,
        burst: &mut Burst,
        rng: &mut WalkRng,
    ) -> Option<RelaxedEvent> {
        while let Some(message_id) = burst.next_of(&mut self.pending, rng) {
            let node = tables.address(message_id).receiver as usize;
            if burst.listens(node)
                && let Some(event) = self.delivery_for(tables, node, message_id)
            {
                return Some(event);
            }
        }

        let (may_fail, origins) = burst.begin(rng);
        for node in origins {
            self.list_first_steps(tables, node, may_fail);
            if !self.first_steps.is_empty() {
                burst.move_to(node);
                let (step, message_id) = self.first_steps[rng.below(self.first_steps.len())];
                return Some(RelaxedEvent { node, step, message_id });
            }
        }
        None
    }

    /// Returns the event that delivers a pending message to `node` without a fault, if there is one. On an ordered
    /// channel, the event delivers the message that is next on that channel instead.
    #[inline]
    fn delivery_for(&mut self, tables: &mut StepTables<'_>, node: usize, pending: MessageId) -> Option<RelaxedEvent> {
        let mut message_id = pending;
        if self.delivery != Delivery::Repeated {
            self.list_deliverable(tables, node);
            let is_ordered = self.delivery == Delivery::InOrder;
            let mut deliverable = self.deliverable.iter().copied();
            message_id = deliverable
                .find(|other| *other == pending || is_ordered && has_same_sender(tables, *other, pending))?;
        }

        let list = tables.list(node, self.state[node], Some(message_id));
        let step = tables.steps_in(list).iter().copied().find(|step| !tables.step(*step).is_fault)?;
        Some(RelaxedEvent { node, step, message_id: Some(message_id) })
    }

    /// Fills `first_steps` with the steps with which a burst may begin at a node. Faults are among them only if
    /// `may_fail`.
    fn list_first_steps(&mut self, tables: &mut StepTables<'_>, node: usize, may_fail: bool) {
        let is_ordered = self.delivery == Delivery::InOrder;
        if is_ordered {
            self.list_deliverable(tables, node);
        }
        let inbox = if is_ordered { &self.deliverable } else { &self.inboxes[node] };

        let mut steps = std::mem::take(&mut self.first_steps);
        tables.list_enabled(node, self.state[node], inbox, &mut steps);
        steps.retain(|&(step_id, message_id)| {
            let step = tables.step(step_id);
            !self.only_resends(tables, RelaxedEvent { node, step: step_id, message_id })
                && (may_fail || !step.is_fault)
                && is_affordable(&step.costs, &self.state)
        });
        self.first_steps = steps;
    }

    /// Returns whether an event would consume no message, and do nothing but send messages that are in flight already.
    /// Such events would use up the length of a walk without any progress.
    #[inline]
    fn only_resends(&self, tables: &StepTables<'_>, event: RelaxedEvent) -> bool {
        let step = tables.step(event.step);
        let consumes_message = event.message_id.is_some() && self.delivery != Delivery::Repeated;
        !consumes_message
            && is_answer(step, self.state[event.node])
            && step.sends.iter().all(|receipt| self.is_in_flight(tables, *receipt))
    }

    #[inline]
    fn is_in_flight(&self, tables: &StepTables<'_>, receipt: Receipt) -> bool {
        let Some(message_id) = tables.known_message(receipt) else { return false };
        if self.delivery == Delivery::Repeated {
            return self.is_sent.get(message_id as usize) == Some(&true);
        }
        let (receiver, _) = receipt;
        self.inboxes[receiver as usize].contains(&message_id)
    }

    /// Fills `deliverable` with the messages to a node that have an effect and may arrive next. On ordered channels,
    /// that is the first message with an effect from each sender.
    fn list_deliverable(&mut self, tables: &mut StepTables<'_>, node: usize) {
        self.deliverable.clear();
        for &message_id in &self.inboxes[node] {
            let is_blocked = self.delivery == Delivery::InOrder
                && self.deliverable.iter().any(|ahead| has_same_sender(tables, *ahead, message_id));
            if !is_blocked && tables.list(node, self.state[node], Some(message_id)) != NO_STEPS {
                self.deliverable.push(message_id);
            }
        }
    }
}

#[inline]
fn has_same_sender(tables: &StepTables<'_>, one: MessageId, other: MessageId) -> bool {
    tables.address(one).sender == tables.address(other).sender
}
