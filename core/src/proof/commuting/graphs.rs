//! Slots, events, and the steps that are known.
//!
//! A step is *computed* when a question needs its result, also where no run takes it. It is *known* if some run may take
//! it. Only known steps are edges of a node's graph.

use std::rc::Rc;

use rustc_hash::{FxHashMap, FxHashSet};
use smallvec::SmallVec;

use super::guards::{Guard, Tuning};
use crate::proof::bits::Bits;
use crate::store::Numbered;
use crate::system::{Cause, Delivery, EventSystem, Faults, NodeLife, NodeStep, PropertySet, Receipt, Word};

pub(super) type SlotId = u32;
pub(super) type EventId = u32;
pub(super) type StepId = u32;

/// What one step sends, [in order](Graphs::arrange).
pub(super) type Sends = SmallVec<[EventId; 4]>;

/// Speculation is paid from a credit, in hundredths of a call. The search earns it with its own steps.
const CALL_CREDIT: i64 = 100;
const FIRST_CREDIT: i64 = 3_000 * CALL_CREDIT;
const EDGE_CREDIT: i64 = 3 * CALL_CREDIT;

/// Something that can happen to one node.
#[derive(Clone, Copy)]
pub(super) struct Event {
    pub(super) node: usize,
    pub(super) cause: Cause,
    /// The sender, if it is a message.
    pub(super) sender: Option<usize>,
    /// The unit of fairness. It is the event itself, except for the options of a choice.
    pub(super) instance: EventId,
}

pub(super) struct Slot {
    pub(super) node: usize,
    /// Its word in the system, with an empty inbox.
    pub(super) word: Word,
    pub(super) life: NodeLife,
    /// By property: what its condition and its trigger read.
    pub(super) readings: Box<[[u32; 2]]>,
    /// What the assumptions read.
    pub(super) assumed: u32,
    /// The known steps that are not ignored.
    pub(super) edges: Vec<Edge>,
    /// The events that need no message, ascending. `None` until they are needed.
    own: Option<Rc<[EventId]>>,
    is_reached: bool,
}

/// A known step, with all that a search of the graph reads of it.
pub(super) struct Edge {
    pub(super) event: EventId,
    pub(super) is_crash: bool,
    pub(super) to: SlotId,
    pub(super) sends: Sends,
}

pub(super) struct Step {
    pub(super) from: SlotId,
    pub(super) event: EventId,
    pub(super) to: SlotId,
    pub(super) sends: Sends,
    /// The facts that a property reads.
    pub(super) facts: Option<u32>,
    /// The properties that read something else of the node after it.
    pub(super) changes: PropertySet,
    /// Whether it changes what an assumption reads. No other step can be blocked.
    pub(super) is_blockable: bool,
    pub(super) is_known: bool,
    /// Whether a state of the search has it. Other known steps may be in no run.
    is_enabled: bool,
}

impl Step {
    pub(super) fn is_ignored(&self) -> bool {
        self.is_answer() && self.sends.is_empty()
    }

    /// Whether it does nothing but send.
    pub(super) fn is_answer(&self) -> bool {
        self.from == self.to && self.facts.is_none()
    }
}

pub(super) struct Graphs<'a> {
    nodes: &'a dyn EventSystem,
    tuning: Tuning,
    delivery: Delivery,
    faults: Faults,
    /// The properties whose readings are kept, and the number of all.
    properties: (PropertySet, usize),
    slot_ids: FxHashMap<(usize, Word), SlotId>,
    slots: Vec<Slot>,
    event_ids: Numbered<(usize, Cause)>,
    events: Vec<Event>,
    /// By slot, because questions read many steps of one slot in a row.
    step_ids: Vec<FxHashMap<EventId, StepId>>,
    steps: Vec<Step>,
    known: Vec<StepId>,
    /// The deliveries that differ from their images.
    irregular: FxHashSet<(SlotId, EventId)>,
    reached: Vec<SlotId>,
    /// By node: the messages to it, and those from it.
    to: Vec<Bits>,
    from: Vec<Bits>,
    work: u64,
    credit: i64,
    /// Why the search does not apply after all.
    obstacle: Option<String>,
}

impl<'a> Graphs<'a> {
    pub(super) fn new(nodes: &'a dyn EventSystem, properties: (PropertySet, usize), tuning: Tuning) -> Self {
        Self {
            nodes,
            tuning,
            delivery: nodes.delivery(),
            faults: nodes.faults(),
            properties,
            slot_ids: FxHashMap::default(),
            slots: Vec::new(),
            event_ids: Numbered::default(),
            events: Vec::new(),
            step_ids: Vec::new(),
            steps: Vec::new(),
            known: Vec::new(),
            irregular: FxHashSet::default(),
            reached: Vec::new(),
            to: vec![Bits::default(); nodes.node_count()],
            from: vec![Bits::default(); nodes.node_count()],
            work: 0,
            credit: FIRST_CREDIT,
            obstacle: None,
        }
    }

    pub(super) fn nodes(&self) -> &'a dyn EventSystem {
        self.nodes
    }

    #[inline]
    pub(super) fn node_count(&self) -> usize {
        self.to.len()
    }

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
    pub(super) fn step(&self, step: StepId) -> &Step {
        &self.steps[step as usize]
    }

    pub(super) fn is_up(&self, slot: SlotId) -> bool {
        self.slot(slot).life == NodeLife::Up
    }

    pub(super) fn step_count(&self) -> usize {
        self.steps.len()
    }

    /// The known steps, in the order in which they were learned.
    pub(super) fn known(&self) -> &[StepId] {
        &self.known
    }

    /// The first slots and the ends of known steps.
    pub(super) fn reached(&self) -> &[SlotId] {
        &self.reached
    }

    #[inline]
    pub(super) fn messages_to(&self, node: usize) -> &Bits {
        &self.to[node]
    }

    pub(super) fn messages_from(&self, node: usize) -> &Bits {
        &self.from[node]
    }

    pub(super) fn slot_id(&mut self, node: usize, word: Word) -> SlotId {
        *self.slot_ids.entry((node, word)).or_insert_with(|| {
            let (kept, count) = self.properties;
            let read = |ix| if kept.contains(ix) { self.nodes.readings(ix, node, word) } else { [0; 2] };
            let (life, readings) = (self.nodes.life(node, word), (0..count).map(read).collect());
            let assumed = self.nodes.assumed_reading(node, word);
            self.slots.push(Slot {
                node,
                word,
                life,
                readings,
                assumed,
                edges: Vec::new(),
                own: None,
                is_reached: false,
            });
            self.step_ids.push(FxHashMap::default());
            self.slots.len() as SlotId - 1
        })
    }

    pub(super) fn event_id(&mut self, node: usize, cause: Cause) -> EventId {
        if let Some(event) = self.event_ids.get_index_of(&(node, cause)) {
            return event as EventId;
        }
        let instance = match cause {
            Cause::Option { key, .. } => Some(self.event_id(node, Cause::Choice { key })),
            _ => None,
        };
        let event = self.event_ids.insert_full((node, cause)).0 as EventId;
        let sender = match cause {
            Cause::Message(message) => Some(self.nodes.sender((node as u32, message))),
            _ => None,
        };
        if let Some(sender) = sender {
            self.to[node].insert(event);
            self.from[sender].insert(event);
        }
        self.events.push(Event { node, cause, sender, instance: instance.unwrap_or(event) });
        event
    }

    /// The events of these messages, [in order](Self::arrange).
    pub(super) fn messages(&mut self, receipts: &[Receipt]) -> Sends {
        let event = |(node, message): &Receipt| self.event_id(*node as usize, Cause::Message(*message));
        let mut messages: Sends = receipts.iter().map(event).collect();
        self.arrange(&mut messages);
        messages
    }

    /// Sorts what one node sends, but keeps any order that the network keeps.
    pub(super) fn arrange(&self, messages: &mut [EventId]) {
        match self.delivery {
            Delivery::InOrder => messages.sort_by_key(|message| self.event(*message).node),
            Delivery::Once | Delivery::Repeated => messages.sort_unstable(),
        }
    }

    /// The events of a slot that need no message, with its crash.
    pub(super) fn own(&mut self, slot: SlotId) -> Rc<[EventId]> {
        if let Some(own) = &self.slot(slot).own {
            return Rc::clone(own);
        }
        let Slot { node, word, .. } = *self.slot(slot);
        let steps = self.nodes.own_steps(node, word).unwrap_or_else(|obstacle| {
            self.obstacle = Some(obstacle);
            Vec::new()
        });
        let mut own = Vec::new();
        for (cause, step) in &steps {
            // A choice may list an option twice.
            let event = self.event_id(node, *cause);
            if !own.contains(&event) {
                own.push(event);
                self.add_step(slot, event, Some(step));
            }
        }
        own.sort_unstable();
        Rc::clone(self.slots[slot as usize].own.insert(own.into()))
    }

    /// The step for an event, if it was computed.
    #[inline]
    pub(super) fn computed(&self, slot: SlotId, event: EventId) -> Option<StepId> {
        self.step_ids[slot as usize].get(&event).copied()
    }

    pub(super) fn is_known(&self, slot: SlotId, event: EventId) -> bool {
        self.computed(slot, event).is_some_and(|step| self.step(step).is_known)
    }

    /// Notes that a delivery differs from its images. Returns whether a run that the search stands for may have it: a
    /// state enables it, or its message may be dead. No closed diamond has it from now on.
    pub(super) fn add_irregular(&mut self, (node, message): Receipt, word: Word) -> bool {
        let slot = self.slot_id(node as usize, word);
        let event = self.event_id(node as usize, Cause::Message(message));
        self.irregular.insert((slot, event));
        self.computed(slot, event).map(|step| self.step(step)).is_some_and(|step| step.is_enabled || step.is_answer())
    }

    pub(super) fn is_irregular(&self, step: StepId) -> bool {
        self.irregular.contains(&(self.step(step).from, self.step(step).event))
    }

    /// A number that grows with each change which can make an answer wrong.
    pub(super) fn revision(&self) -> usize {
        self.known.len() + self.irregular.len()
    }

    /// The step for an event. `None` if the event is not enabled.
    #[inline]
    pub(super) fn compute(&mut self, slot: SlotId, event: EventId) -> Option<StepId> {
        self.computed(slot, event).or_else(|| self.new_step(slot, event))
    }

    #[cold]
    fn new_step(&mut self, slot: SlotId, event: EventId) -> Option<StepId> {
        let Cause::Message(message) = self.event(event).cause else {
            self.own(slot);
            return self.computed(slot, event);
        };
        let Slot { node, word, .. } = *self.slot(slot);
        let steps = self.is_up(slot).then(|| self.nodes.steps(node, word, Some(message)))?;
        if steps.len() > 1 || steps.iter().any(|step| step.is_fault) {
            self.obstacle = Some("it does not know a fault of deliveries".to_owned());
        }
        Some(self.add_step(slot, event, steps.first()))
    }

    fn add_step(&mut self, from: SlotId, event: EventId, step: Option<&NodeStep>) -> StepId {
        self.work += self.nodes.call_work();
        let to = step.map_or(from, |step| self.slot_id(self.slot(from).node, step.word));
        let sends = step.map(|step| self.messages(&step.sends)).unwrap_or_default();
        self.insert_step([from, to], event, sends, step.and_then(|step| step.facts))
    }

    /// Adds a step whose result is certain.
    pub(super) fn insert_step(
        &mut self,
        [from, to]: [SlotId; 2],
        event: EventId,
        sends: Sends,
        facts: Option<u32>,
    ) -> StepId {
        debug_assert!([from, to].iter().all(|slot| self.slot(*slot).node == self.event(event).node));
        let changes = self.properties.0.filter(|ix| self.slot(from).readings[ix] != self.slot(to).readings[ix]);
        let is_blockable =
            self.slot(from).assumed != self.slot(to).assumed || facts.is_some() && self.nodes.assumes_of_history();
        let number = self.steps.len() as StepId;
        self.steps.push(Step {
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
        let earlier = self.step_ids[from as usize].insert(event, number);
        debug_assert!(earlier.is_none(), "a step is computed once");
        number
    }

    /// Makes a step an edge of its graph. Returns whether it is new.
    pub(super) fn learn(&mut self, step: StepId) -> bool {
        let is_new = !std::mem::replace(&mut self.steps[step as usize].is_known, true);
        if is_new {
            let Step { from, event, to, .. } = *self.step(step);
            self.known.push(step);
            self.reach(to);
            if !self.step(step).is_ignored() {
                let (is_crash, sends) = (self.event(event).cause == Cause::Crash, self.step(step).sends.clone());
                self.slots[from as usize].edges.push(Edge { event, is_crash, to, sends });
            }
        }
        is_new
    }

    /// The step for an event that some state enables, even if an assumption blocks it there.
    pub(super) fn take(&mut self, slot: SlotId, event: EventId) -> Option<StepId> {
        let step = self.compute(slot, event)?;
        self.steps[step as usize].is_enabled = true;
        if self.learn(step) {
            self.credit += EDGE_CREDIT;
        }
        Some(step)
    }

    pub(super) fn reach(&mut self, slot: SlotId) {
        if !std::mem::replace(&mut self.slots[slot as usize].is_reached, true) {
            self.reached.push(slot);
        }
    }

    /// The work so far, in steps of the full search.
    pub(super) fn work(&self) -> u64 {
        self.work
    }

    #[inline]
    pub(super) fn add_work(&mut self, work: u64) {
        self.work += work;
    }

    /// Whether speculation may make this many calls.
    pub(super) fn can_afford(&self, call_count: usize) -> bool {
        self.credit >= call_count as i64 * CALL_CREDIT
    }

    pub(super) fn pay(&mut self, call_count: usize) {
        self.credit -= call_count as i64 * CALL_CREDIT;
    }

    /// Credits a step of a whole state.
    #[inline]
    pub(super) fn earn(&mut self) {
        self.credit += 1;
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.slots.len() * (240 + 8 * self.properties.1) + self.steps.len() * 140 + self.events.len() * 80
    }
}
