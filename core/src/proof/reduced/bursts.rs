//! Random walks [in bursts](crate::simulate::Burst), on the steps of nodes.
//!
//! They keep the messages in plain lists and store no states, so a step is far cheaper than one of
//! [`simulate`](crate::simulate).

use super::replay::{Event, replay};
use super::tables::{Cache, MessageId, NO_STEPS, Tables, is_affordable, is_answer, pay};
use crate::engine::Path;
use crate::simulate::{Burst, WalkRng};
use crate::store::grown;
use crate::system::{Delivery, NodeSystem, PropertySet, Receipt, ShowsIn, TransitionSystem, Word};

/// One walk after the other, on one thread.
pub(super) struct Walker {
    delivery: Delivery,
    start: (Box<[Word]>, Vec<Receipt>),
    state: Box<[Word]>,
    /// The state before the last step.
    before: Box<[Word]>,
    /// By node, oldest first.
    inboxes: Vec<Vec<MessageId>>,
    /// By message.
    is_sent: Vec<bool>,
    /// What the current burst has sent and not yet delivered.
    pending: Vec<MessageId>,
    events: Vec<Event>,
    deliverable: Vec<MessageId>,
    enabled: Vec<(u32, Option<MessageId>)>,
}

impl Walker {
    pub(super) fn new(nodes: &dyn NodeSystem, delivery: Delivery) -> Self {
        let start = nodes.start();
        Self {
            delivery,
            state: start.0.clone(),
            before: start.0.clone(),
            start,
            inboxes: vec![Vec::new(); nodes.node_count()],
            is_sent: Vec::new(),
            pending: Vec::new(),
            events: Vec::new(),
            deliverable: Vec::new(),
            enabled: Vec::new(),
        }
    }

    /// Takes a walk of at most `length` steps. It calls `visit` with the states around each, and whether a property may
    /// see a difference, until that returns `false`. Without `has_history`, no facts are recorded.
    pub(super) fn walk(
        &mut self,
        tables: &mut Tables<'_>,
        rng: &mut WalkRng,
        (length, has_history): (usize, bool),
        mut visit: impl FnMut(usize, &[Word], &[Word], bool) -> bool,
    ) {
        self.restart(tables);
        let (nodes, mut burst) = (tables.system(), Burst::new(self.inboxes.len(), rng));
        let has_assumptions = nodes.has_assumptions();
        for _ in 0..length {
            let Some(event) = self.next(tables, &mut burst, rng) else { return };
            let step = tables.step(event.step);
            self.before.copy_from_slice(&self.state);
            self.state[event.node] = step.word;
            pay(&step.costs, &mut self.state);
            let (facts, history) = (step.facts.filter(|_| has_history), self.inboxes.len());
            if let Some(facts) = facts {
                self.state[history] = nodes.record(self.state[history], facts);
            }
            let is_visible = step.is_visible || self.state[history] != self.before[history];
            if is_visible && has_assumptions && nodes.is_assumed_away(&self.state) {
                self.state.copy_from_slice(&self.before);
                continue;
            }
            self.communicate(tables, event);
            if !visit(event.node, &self.before, &self.state, is_visible) {
                return;
            }
        }
    }

    /// The steps of the last walk, and its last state.
    pub(super) fn last_walk(&self) -> (&[Event], &[Word]) {
        (&self.events, &self.state)
    }

    fn restart(&mut self, tables: &mut Tables<'_>) {
        self.state.copy_from_slice(&self.start.0);
        self.inboxes.iter_mut().for_each(Vec::clear);
        self.is_sent.clear();
        self.events.clear();
        for index in 0..self.start.1.len() {
            let message_id = tables.message_id(self.start.1[index]);
            self.send(tables, message_id);
        }
        self.pending.clear();
    }

    fn send(&mut self, tables: &Tables<'_>, message_id: MessageId) {
        let was_sent = std::mem::replace(grown(&mut self.is_sent, message_id as usize, || false), true);
        if !was_sent || self.delivery != Delivery::Repeated {
            self.inboxes[tables.address(message_id).receiver as usize].push(message_id);
        }
        self.pending.push(message_id);
    }

    /// Removes the message that an event takes, and adds those that it sends.
    fn communicate(&mut self, tables: &mut Tables<'_>, event: Event) {
        if let (Some(message_id), true) = (event.message_id, self.delivery != Delivery::Repeated) {
            let inbox = &mut self.inboxes[event.node];
            let place = inbox.iter().position(|other| *other == message_id).expect("it was in flight");
            inbox.remove(place);
            if self.delivery == Delivery::InOrder {
                // Those ahead of it on its channel had no effect.
                let (sender, mut places) = (tables.address(message_id).sender, 0..);
                inbox.retain(|other| places.next() >= Some(place) || tables.address(*other).sender != sender);
            }
        }
        for index in 0.. {
            let Some(message_id) = tables.sent(event.step, index) else { break };
            self.send(tables, message_id);
        }
        self.events.push(event);
    }

    fn next(&mut self, tables: &mut Tables<'_>, burst: &mut Burst, rng: &mut WalkRng) -> Option<Event> {
        while let Some(mut message_id) = burst.next_of(&mut self.pending, rng) {
            let (node, sender) = (tables.address(message_id).receiver as usize, tables.address(message_id).sender);
            if !burst.listens(node) {
                continue;
            }
            if self.delivery != Delivery::Repeated {
                self.list_deliverable(tables, node);
                let in_order = self.delivery == Delivery::InOrder;
                let stands_in =
                    |other: &&MessageId| **other == message_id || in_order && tables.address(**other).sender == sender;
                let Some(first) = self.deliverable.iter().find(stands_in) else { continue };
                message_id = *first;
            }
            let list = tables.list(node, self.state[node], Some(message_id));
            let mut steps = tables.indices(list).map(|index| tables.step_of(list, index));
            if let Some(step) = steps.find(|step| !tables.step(*step).is_fault) {
                return Some(Event { node, step, message_id: Some(message_id) });
            }
        }
        let (may_fail, mut origins) = burst.begin(rng);
        let node = origins.find(|node| self.list_first_steps(tables, *node, may_fail))?;
        burst.move_to(node);
        let (step, message_id) = self.enabled[rng.below(self.enabled.len())];
        Some(Event { node, step, message_id })
    }

    /// Lists the steps with which a burst may begin at a node. Returns whether there is one.
    fn list_first_steps(&mut self, tables: &mut Tables<'_>, node: usize, may_fail: bool) -> bool {
        let slot = self.state[node];
        if self.delivery == Delivery::InOrder {
            self.list_deliverable(tables, node);
        }
        let inbox = if self.delivery == Delivery::InOrder { &self.deliverable } else { &self.inboxes[node] };
        tables.enabled(node, slot, inbox, &mut self.enabled);
        let is_in_flight = |receipt: &Receipt| match tables.known_message(*receipt) {
            Some(message_id) if self.delivery == Delivery::Repeated => {
                self.is_sent.get(message_id as usize) == Some(&true)
            }
            Some(message_id) => self.inboxes[receipt.0 as usize].contains(&message_id),
            None => false,
        };
        self.enabled.retain(|(step, message_id)| {
            let step = tables.step(*step);
            let takes_message = message_id.is_some() && self.delivery != Delivery::Repeated;
            let only_resends = !takes_message && is_answer(step, slot) && step.sends.iter().all(is_in_flight);
            !only_resends && (may_fail || !step.is_fault) && is_affordable(&step.costs, &self.state)
        });
        !self.enabled.is_empty()
    }

    /// Lists the messages to a node that may arrive next. In order, that is the first of each channel with an effect.
    fn list_deliverable(&mut self, tables: &mut Tables<'_>, node: usize) {
        self.deliverable.clear();
        for &message_id in &self.inboxes[node] {
            let is_behind = |first: &MessageId| tables.address(*first).sender == tables.address(message_id).sender;
            let waits = self.delivery == Delivery::InOrder && self.deliverable.iter().any(is_behind);
            if !waits && tables.list(node, self.state[node], Some(message_id)) != NO_STEPS {
                self.deliverable.push(message_id);
            }
        }
    }
}

/// Walks that look for findings, on one thread. A walk depends only on its number.
pub(crate) struct Bursts<'a> {
    system: &'a dyn TransitionSystem,
    tables: Tables<'a>,
    walker: Walker,
}

impl<'a> Bursts<'a> {
    /// `cache` must be empty, or come from earlier walks in this system.
    pub(crate) fn new(system: &'a dyn TransitionSystem, nodes: &'a dyn NodeSystem, cache: Cache) -> Self {
        Self { system, tables: Tables::new(nodes, cache), walker: Walker::new(nodes, nodes.delivery()) }
    }

    pub(crate) fn into_cache(self) -> Cache {
        self.tables.into_cache()
    }

    /// Takes a walk. Returns its steps, and the paths of the real system to what it finds of the `open` properties.
    pub(crate) fn walk(&mut self, number: u64, open: PropertySet) -> (u64, Vec<(usize, Path)>) {
        let (system, mut found, mut rng) = (self.system, PropertySet::EMPTY, WalkRng::of(0, number));
        let in_steps = open.filter(|ix| system.properties()[ix].kind.shows_in() == ShowsIn::Step);
        let length = Burst::length(&mut rng);
        self.walker.walk(&mut self.tables, &mut rng, (length, true), |_, before, after, is_visible| {
            if is_visible {
                found = system.findings(after, open.without(in_steps));
                if !in_steps.is_empty() {
                    found = found.union(system.step_findings(before, after, in_steps));
                }
            }
            found.is_empty()
        });
        let path = |ix: usize| Some((ix, replay(system, &self.tables, &self.walker.events, ix)?));
        (self.walker.events.len() as u64, found.iter().filter_map(path).collect())
    }

    /// An estimate of the bytes in use, without those of the system.
    pub(crate) fn bytes(&self) -> usize {
        self.tables.bytes()
    }
}
