//! What can each node do? This file keeps one graph for each node, which grows during the search.
//!
//! A *slot* is the state of one node without its inbox. An *event* is something that can happen to one node: a message,
//! a timer, an option of a choice, a crash or a restart. A *step* is the result of one event in one slot: the next
//! slot, the messages that it sends, and the *facts* that it adds to the history.
//!
//! For example, a coordinator collects the votes of A and B:
//!
//! ```text
//! slot      event      next slot    sends
//! {}        Vote(A)    {A}
//! {A}       Vote(B)    {A, B}       Commit to A, Commit to B
//! {A, B}    Vote(A)    {A, B}                                   (ignored)
//! ```
//!
//! If a run takes all three steps, all are known, and the first two are edges. To compare the two orders of the votes,
//! the search also computes the step for `Vote(B)` in `{}`. That alone does not make it known.
//!
//! A step has up to three grades, and each implies the one before it:
//!
//! | grade | meaning | reached by |
//! |---|---|---|
//! | computed | its result was needed, perhaps for a case that no run has | [`Graphs::compute`] |
//! | known | some run may take it. Unless it is ignored, it is an edge of the graph | [`Graphs::learn`] |
//! | enabled | a state of the search has its slot and its event | [`Graphs::enable`] |
//!
//! Questions about the future of a node follow only edges. A further edge makes their answers more cautious, so it is
//! safe to learn a step that no run takes. Nothing is ever removed, and all numbers stay valid.

use std::collections::hash_map::Entry;
use std::rc::Rc;

use quorate_search::engine::StopReason;
use quorate_system::store::Numbered;
use quorate_system::system::{Cause, Delivery, EventSystem, Faults, NodeLife, NodeStep, PropertySet, Receipt, Word};
use rustc_hash::{FxHashMap, FxHashSet};
use smallvec::SmallVec;

use super::credit::Credit;
use super::guards::{Guard, Tuning};
use crate::proof::bits::Bits;

/// The number of a slot, among those of all nodes.
pub(super) type SlotId = u32;
/// The number of an event, among those of all nodes. A message is named by the event of its delivery.
pub(super) type EventId = u32;
/// The number of a computed step.
pub(super) type StepId = u32;

/// The messages that one step sends, [in canonical order](Graphs::arrange).
pub(super) type Sends = SmallVec<EventId, 4>;

/// What the condition of a property and its trigger read of one node. Equal numbers mean equal values.
pub(super) type NodeReadings = [u32; 2];

/// Reports the work of the graphs so far. It returns an error if the search must end.
pub(super) type Poll<'p> = &'p mut dyn FnMut(&Graphs<'_>) -> Result<(), StopReason>;

/// Something that can happen to one node.
#[derive(Clone, Copy)]
pub(super) struct Event {
    pub(super) node: usize,
    pub(super) cause: Cause,
    /// The sender of a message. `None` for every other cause.
    pub(super) sender: Option<usize>,
    /// The unit to which fairness applies. It is the event itself, except that the options of a choice share one.
    pub(super) instance: EventId,
}

/// The state of one node without its inbox.
pub(super) struct Slot {
    pub(super) node: usize,
    /// The node's word in the real system, with an empty inbox.
    pub(super) word: Word,
    pub(super) life: NodeLife,
    /// Indexed by property. The readings of a property that the graphs do not track are zero.
    pub(super) readings: Box<[NodeReadings]>,
    /// What the assumptions read of the node.
    pub(super) assumed: u32,
    /// The known steps from this slot that are not ignored, in the order in which they were learned.
    pub(super) edges: Vec<SlotEdge>,
    /// The enabled events that need no message, ascending. `None` until they are needed.
    own_events: Option<Rc<[EventId]>>,
    /// Whether [`Graphs::reached`] lists the slot.
    is_reached: bool,
}

impl Slot {
    /// Reads the life and the readings of a node from the system. The slot has no steps yet.
    fn new(nodes: &dyn EventSystem, node: usize, word: Word, tracked: PropertySet, property_count: usize) -> Self {
        let life = nodes.life(node, word);
        let readings = (0..property_count)
            .map(|ix| if tracked.contains(ix) { nodes.readings(ix, node, word) } else { [0; 2] })
            .collect();
        let assumed = nodes.assumed_reading(node, word);

        Self { node, word, life, readings, assumed, edges: Vec::new(), own_events: None, is_reached: false }
    }
}

/// A copy of those fields of a known step that a search of the graph reads, so that it needs no further look-up.
pub(super) struct SlotEdge {
    pub(super) event: EventId,
    pub(super) is_crash: bool,
    pub(super) to: SlotId,
    pub(super) sends: Sends,
}

/// The result of one event in one slot.
pub(super) struct SlotStep {
    pub(super) from: SlotId,
    pub(super) event: EventId,
    pub(super) to: SlotId,
    pub(super) sends: Sends,
    /// What the step adds to the history. `None` if no tracked property and no assumption reads any of that.
    pub(super) facts: Option<u32>,
    /// The tracked properties whose readings differ between `from` and `to`.
    pub(super) changes: PropertySet,
    /// Whether the step changes what an assumption reads. An assumption can block no other step.
    pub(super) is_blockable: bool,
    /// Whether some run may take the step.
    pub(super) is_known: bool,
    /// Whether a state of the search has the step. A known step without this mark may be in no run.
    is_enabled: bool,
}

impl SlotStep {
    /// Returns whether the step has no effect at all.
    pub(super) fn is_ignored(&self) -> bool {
        self.only_sends() && self.sends.is_empty()
    }

    /// Returns whether the step leaves its slot and the history as they are. It may send messages.
    pub(super) fn only_sends(&self) -> bool {
        self.from == self.to && self.facts.is_none()
    }
}

/// The slots, events and steps of all nodes. It also counts the work of the whole search, because every module has it.
pub(super) struct Graphs<'a> {
    nodes: &'a dyn EventSystem,
    tuning: Tuning,
    delivery: Delivery,
    faults: Faults,
    /// The properties whose readings the slots keep.
    tracked: PropertySet,
    /// The number of all properties of the system.
    property_count: usize,
    /// Keyed by a node and its word in the real system.
    slot_ids: FxHashMap<(usize, Word), SlotId>,
    /// Indexed by slot.
    slots: Vec<Slot>,
    /// Numbers each pair of a node and a cause.
    event_ids: Numbered<(usize, Cause)>,
    /// Indexed by event.
    events: Vec<Event>,
    /// Indexed by slot. Each slot has its own map, because questions read many steps of one slot in a row.
    step_ids: Vec<FxHashMap<EventId, StepId>>,
    /// Indexed by step.
    steps: Vec<SlotStep>,
    /// The known steps, in the order in which they were learned.
    known: Vec<StepId>,
    /// The deliveries that break symmetry: with two nodes exchanged, the handler does something else.
    irregular: FxHashSet<(SlotId, EventId)>,
    /// The initial slots and the ends of known steps, each once.
    reached: Vec<SlotId>,
    /// Indexed by node: all messages to it that have a number.
    messages_to: Vec<Bits>,
    /// Indexed by node: all messages from it that have a number.
    messages_from: Vec<Bits>,
    /// In steps of the full search.
    work: u64,
    pub(super) credit: Credit,
    /// Why the search does not apply after all. The next report of work ends the search with it.
    obstacle: Option<String>,
}

impl<'a> Graphs<'a> {
    /// Creates empty graphs, whose slots keep the readings of the `tracked` properties.
    pub(super) fn new(nodes: &'a dyn EventSystem, tracked: PropertySet, property_count: usize, tuning: Tuning) -> Self {
        Self {
            nodes,
            tuning,
            delivery: nodes.delivery(),
            faults: nodes.faults(),
            tracked,
            property_count,
            slot_ids: FxHashMap::default(),
            slots: Vec::new(),
            event_ids: Numbered::default(),
            events: Vec::new(),
            step_ids: Vec::new(),
            steps: Vec::new(),
            known: Vec::new(),
            irregular: FxHashSet::default(),
            reached: Vec::new(),
            messages_to: vec![Bits::default(); nodes.node_count()],
            messages_from: vec![Bits::default(); nodes.node_count()],
            work: 0,
            credit: Credit::new(),
            obstacle: None,
        }
    }

    /// Returns the system whose handlers give the steps.
    pub(super) fn nodes(&self) -> &'a dyn EventSystem {
        self.nodes
    }

    #[inline]
    pub(super) fn node_count(&self) -> usize {
        self.messages_to.len()
    }

    /// Returns whether a test has switched this guard off. Outside of tests it is always `false`.
    #[inline]
    pub(super) fn lacks(&self, guard: Guard) -> bool {
        self.tuning.lacks(guard)
    }

    #[inline]
    pub(super) fn delivery(&self) -> Delivery {
        self.delivery
    }

    #[inline]
    pub(super) fn faults(&self) -> &Faults {
        &self.faults
    }

    /// Returns why the search does not apply, if a node has had a step that the graphs cannot represent.
    pub(super) fn obstacle(&self) -> Option<&String> {
        self.obstacle.as_ref()
    }

    #[inline]
    pub(super) fn slot(&self, slot: SlotId) -> &Slot {
        &self.slots[slot as usize]
    }

    #[inline]
    pub(super) fn event(&self, event: EventId) -> &Event {
        &self.events[event as usize]
    }

    #[inline]
    pub(super) fn step(&self, step: StepId) -> &SlotStep {
        &self.steps[step as usize]
    }

    /// Returns whether the node runs in this slot: it has neither crashed nor failed.
    pub(super) fn is_up(&self, slot: SlotId) -> bool {
        self.slot(slot).life == NodeLife::Up
    }

    /// Returns whether an event is the delivery of a message.
    #[inline]
    pub(super) fn is_message(&self, event: EventId) -> bool {
        self.event(event).sender.is_some()
    }

    /// Returns the number of computed steps.
    pub(super) fn step_count(&self) -> usize {
        self.steps.len()
    }

    /// Returns the known steps, in the order in which they were learned.
    pub(super) fn known(&self) -> &[StepId] {
        &self.known
    }

    /// Returns the slots that a run may reach: the initial ones, and the ends of known steps. The list only grows.
    pub(super) fn reached(&self) -> &[SlotId] {
        &self.reached
    }

    /// Returns all messages to a node that have a number so far.
    #[inline]
    pub(super) fn messages_to(&self, node: usize) -> &Bits {
        &self.messages_to[node]
    }

    /// Returns all messages from a node that have a number so far.
    pub(super) fn messages_from(&self, node: usize) -> &Bits {
        &self.messages_from[node]
    }

    /// Returns the number of the slot in which a node has this word of the real system. The word has no messages.
    pub(super) fn slot_id(&mut self, node: usize, word: Word) -> SlotId {
        match self.slot_ids.entry((node, word)) {
            Entry::Occupied(numbered) => *numbered.get(),
            Entry::Vacant(unnumbered) => {
                let slot = self.slots.len() as SlotId;
                self.slots.push(Slot::new(self.nodes, node, word, self.tracked, self.property_count));
                self.step_ids.push(FxHashMap::default());
                *unnumbered.insert(slot)
            }
        }
    }

    /// Returns the number of the event with this cause at a node.
    pub(super) fn event_id(&mut self, node: usize, cause: Cause) -> EventId {
        if let Some(event) = self.event_ids.get_index_of(&(node, cause)) {
            return event as EventId;
        }

        // The choice of an option is numbered first, so that both lists get their entries in the same order.
        let choice = match cause {
            Cause::Option { key, .. } => Some(self.event_id(node, Cause::Choice { key })),
            _ => None,
        };
        let event = self.event_ids.insert_full((node, cause)).0 as EventId;
        debug_assert_eq!(event as usize, self.events.len());

        let sender = match cause {
            Cause::Message(message) => Some(self.nodes.sender((node as u32, message))),
            _ => None,
        };
        if let Some(sender) = sender {
            self.messages_to[node].insert(event);
            self.messages_from[sender].insert(event);
        }

        self.events.push(Event { node, cause, sender, instance: choice.unwrap_or(event) });
        event
    }

    /// Numbers messages of the real system, and returns them [in canonical order](Self::arrange).
    pub(super) fn messages(&mut self, receipts: &[Receipt]) -> Sends {
        let mut messages = Sends::with_capacity(receipts.len());
        for &(node, message) in receipts {
            messages.push(self.event_id(node as usize, Cause::Message(message)));
        }
        self.arrange(&mut messages);
        messages
    }

    /// Sorts the messages of one sender, so that two lists are equal if they have the same effect on the network.
    ///
    /// An ordered network keeps the order of the messages to each receiver, so there the sort is stable and by
    /// receiver. The other networks keep no order.
    pub(super) fn arrange(&self, messages: &mut [EventId]) {
        match self.delivery {
            Delivery::InOrder => messages.sort_by_key(|message| self.event(*message).node),
            Delivery::Once | Delivery::Repeated => messages.sort_unstable(),
        }
    }

    /// Returns the events that a slot enables without a message, ascending: timers, options, its crash or its restart.
    ///
    /// The system gives all their steps in one call, so the first request for a slot computes them all.
    pub(super) fn own_events(&mut self, slot: SlotId) -> Rc<[EventId]> {
        if let Some(events) = &self.slot(slot).own_events {
            return Rc::clone(events);
        }

        let Slot { node, word, .. } = *self.slot(slot);
        let steps = match self.nodes.own_steps(node, word) {
            Ok(steps) => steps,
            Err(obstacle) => {
                self.obstacle = Some(obstacle);
                Vec::new()
            }
        };

        let mut events = Vec::new();
        for (cause, step) in &steps {
            let event = self.event_id(node, *cause);
            // A choice may list an option twice.
            if !events.contains(&event) {
                events.push(event);
                self.add_called_step(slot, event, Some(step));
            }
        }
        events.sort_unstable();

        Rc::clone(self.slots[slot as usize].own_events.insert(events.into()))
    }

    /// Returns the step for an event in a slot, if it has been computed.
    #[inline]
    pub(super) fn computed(&self, slot: SlotId, event: EventId) -> Option<StepId> {
        self.step_ids[slot as usize].get(&event).copied()
    }

    /// Returns whether the step for an event in a slot is known.
    pub(super) fn is_known(&self, slot: SlotId, event: EventId) -> bool {
        self.computed(slot, event).is_some_and(|step| self.step(step).is_known)
    }

    /// Records that a delivery to a node with this word breaks symmetry. No diamond closes over it from now on.
    ///
    /// Returns whether a run that the search stands for may have the delivery. That is so if a state enables it. It is
    /// also so if it only sends, because the search may then have dropped its message as dead.
    pub(super) fn add_irregular(&mut self, (node, message): Receipt, word: Word) -> bool {
        let slot = self.slot_id(node as usize, word);
        let event = self.event_id(node as usize, Cause::Message(message));
        self.irregular.insert((slot, event));

        let Some(step) = self.computed(slot, event) else { return false };
        self.step(step).is_enabled || self.step(step).only_sends()
    }

    /// Returns whether a step is a delivery that [breaks symmetry](Self::add_irregular).
    pub(super) fn is_irregular(&self, step: StepId) -> bool {
        self.irregular.contains(&(self.step(step).from, self.step(step).event))
    }

    /// Returns a number that grows with each change which can make an earlier answer about the graphs wrong.
    ///
    /// Those changes are a new known step and a new irregular delivery. Neither list ever shrinks.
    pub(super) fn revision(&self) -> usize {
        self.known.len() + self.irregular.len()
    }

    /// Returns the step for an event in a slot, and calls the model if necessary. It does not make the step known.
    ///
    /// Returns `None` if the slot does not enable the event. A node that is up accepts every message.
    #[inline]
    pub(super) fn compute(&mut self, slot: SlotId, event: EventId) -> Option<StepId> {
        self.computed(slot, event).or_else(|| self.call_model(slot, event))
    }

    /// Computes a step that the graphs do not have. Returns `None` if the slot does not enable the event.
    #[cold]
    fn call_model(&mut self, slot: SlotId, event: EventId) -> Option<StepId> {
        let Cause::Message(message) = self.event(event).cause else {
            self.own_events(slot);
            return self.computed(slot, event);
        };
        if !self.is_up(slot) {
            return None;
        }

        let Slot { node, word, .. } = *self.slot(slot);
        let steps = self.nodes.steps(node, word, Some(message));
        // The graphs have one result for each slot and event.
        if steps.len() > 1 || steps.iter().any(|step| step.is_fault) {
            self.obstacle = Some("it does not know a fault of deliveries".to_owned());
        }

        Some(self.add_called_step(slot, event, steps.first()))
    }

    /// Adds the step that a call of the model has returned. Without a `result`, the node has ignored the event.
    fn add_called_step(&mut self, from: SlotId, event: EventId, result: Option<&NodeStep>) -> StepId {
        self.work += self.nodes.call_work();
        let Some(result) = result else {
            return self.insert_step([from, from], event, Sends::new(), None);
        };

        let to = self.slot_id(self.slot(from).node, result.word);
        let sends = self.messages(&result.sends);
        self.insert_step([from, to], event, sends, result.facts)
    }

    /// Adds a computed step. The caller must be certain of its result, and the slot must have none for this event yet.
    pub(super) fn insert_step(
        &mut self,
        [from, to]: [SlotId; 2],
        event: EventId,
        sends: Sends,
        facts: Option<u32>,
    ) -> StepId {
        debug_assert!([from, to].iter().all(|slot| self.slot(*slot).node == self.event(event).node));

        let changes = self.tracked.filter(|ix| self.slot(from).readings[ix] != self.slot(to).readings[ix]);
        let changes_assumed_reading = self.slot(from).assumed != self.slot(to).assumed;
        let is_blockable = changes_assumed_reading || (facts.is_some() && self.nodes.assumes_of_history());

        let step = self.steps.len() as StepId;
        self.steps.push(SlotStep {
            from,
            event,
            to,
            sends,
            facts,
            changes,
            is_blockable,
            is_known: false,
            is_enabled: false,
        });

        let earlier = self.step_ids[from as usize].insert(event, step);
        debug_assert!(earlier.is_none(), "a step is computed once");
        step
    }

    /// Makes a computed step known. Returns whether it was unknown before.
    ///
    /// An ignored step gets no edge: it leads to no other slot and sends nothing, so no question depends on it.
    pub(super) fn learn(&mut self, step: StepId) -> bool {
        if self.step(step).is_known {
            return false;
        }

        let SlotStep { from, event, to, .. } = *self.step(step);
        self.steps[step as usize].is_known = true;
        self.known.push(step);
        self.reach(to);

        if !self.step(step).is_ignored() {
            let is_crash = self.event(event).cause == Cause::Crash;
            let sends = self.step(step).sends.clone();
            self.slots[from as usize].edges.push(SlotEdge { event, is_crash, to, sends });
        }
        true
    }

    /// Computes and learns the step for an event that a state of the search has in this slot. Returns `None` if the
    /// slot does not enable the event.
    ///
    /// The step is learned even if an assumption blocks it in that state, because it may be allowed in another order.
    pub(super) fn enable(&mut self, slot: SlotId, event: EventId) -> Option<StepId> {
        let step = self.compute(slot, event)?;
        self.steps[step as usize].is_enabled = true;

        let is_new = self.learn(step);
        if is_new {
            self.credit.earn_for_new_step();
        }
        Some(step)
    }

    /// Adds a slot to the [reached](Self::reached) ones, unless it is there.
    pub(super) fn reach(&mut self, slot: SlotId) {
        if !self.slot(slot).is_reached {
            self.slots[slot as usize].is_reached = true;
            self.reached.push(slot);
        }
    }

    /// Returns the work of the search since the graphs were created, in steps of the full search.
    pub(super) fn work(&self) -> u64 {
        self.work
    }

    /// Counts work, in steps of the full search. The amounts are estimates. They stand in for time, so that limits and
    /// the turns of the searches are the same on every machine.
    #[inline]
    pub(super) fn add_work(&mut self, work: u64) {
        self.work += work;
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.slots.len() * (240 + 8 * self.property_count) + self.steps.len() * 140 + self.events.len() * 80
    }
}
