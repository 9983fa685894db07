//! The steps of each slot, computed once, and the messages.

use std::ops::Range;

use super::guards::Guard;
use super::images::{Exchange, Images, limit_orbit};
use crate::store::{Numbered, grown};
use crate::system::{NodeStep, NodeSystem, PropertySet, Receipt, Word};

/// The number of a message that was really sent.
pub(super) type MessageId = u32;

/// The list without steps.
pub(super) const NO_STEPS: u32 = 0;
const UNKNOWN: u32 = u32::MAX;

/// Where a message goes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Address {
    pub(super) receiver: u32,
    pub(super) sender: u32,
    /// Its number in the system.
    pub(super) message: u32,
    /// Its index among the messages to the receiver.
    pub(super) column: u32,
    /// Its index among the messages of its channel.
    pub(super) place: u32,
    /// The first of its images.
    pub(super) orbit: MessageId,
}

/// A cache in front of a [`NodeSystem`], for one thread.
#[derive(Clone)]
pub(super) struct Tables<'a> {
    system: &'a dyn NodeSystem,
    node_count: usize,
    cache: Cache,
    images: Images<'a>,
    /// By message and exchange.
    message_images: Vec<MessageId>,
    /// The facts of the steps that a round has offered.
    taken_facts: Numbered<u32>,
    without: Option<Guard>,
}

/// The contents of the tables of one system.
#[derive(Clone, Default)]
pub(crate) struct Cache {
    steps: Numbered<NodeStep>,
    /// Lists of steps. Two messages with the same list have the same effects.
    lists: Numbered<Box<[u32]>>,
    /// By node and slot: the list of its own steps, then the list for each column.
    cells: Vec<Vec<Vec<u32>>>,
    /// By node and message.
    messages: Vec<Vec<MessageId>>,
    addresses: Vec<Address>,
    /// By receiver, then sender.
    channels: Vec<Vec<MessageId>>,
    column_counts: Vec<u32>,
    computed_count: u64,
}

impl<'a> Tables<'a> {
    /// `cache` must be empty, or belong to this system.
    pub(super) fn new(system: &'a dyn NodeSystem, mut cache: Cache) -> Self {
        let node_count = system.node_count();
        cache.lists.insert(Box::default());
        cache.cells.resize(node_count, Vec::new());
        cache.messages.resize(node_count, Vec::new());
        cache.channels.resize(node_count * node_count, Vec::new());
        cache.column_counts.resize(node_count, 0);
        let images = Images::new(system, Vec::new());
        Self {
            system,
            node_count,
            cache,
            images,
            message_images: Vec::new(),
            taken_facts: Numbered::default(),
            without: None,
        }
    }

    /// Empty tables in which each of these pairs of nodes may change places.
    pub(super) fn with_exchanges(system: &'a dyn NodeSystem, pairs: Vec<[usize; 2]>, without: Option<Guard>) -> Self {
        Self { images: Images::new(system, pairs), without, ..Self::new(system, Cache::default()) }
    }

    #[inline]
    pub(super) fn lacks(&self, guard: Guard) -> bool {
        self.without == Some(guard)
    }

    #[inline]
    pub(super) fn images(&mut self) -> &mut Images<'a> {
        &mut self.images
    }

    #[inline]
    pub(super) fn image_of_message(&self, message_id: MessageId, exchange: Exchange) -> MessageId {
        self.message_images[message_id as usize * self.images.exchanges().len() + usize::from(exchange)]
    }

    /// Notes the facts of a step that a round offers. Returns those that it records for these properties.
    pub(super) fn take_facts(&mut self, readers: PropertySet, facts: u32) -> Option<u32> {
        self.taken_facts.insert(facts);
        if readers.is_empty() { None } else { self.system.facts_for(readers, facts) }
    }

    pub(super) fn taken_facts(&self) -> Vec<u32> {
        self.taken_facts.iter().copied().collect()
    }

    pub(super) fn into_cache(self) -> Cache {
        self.cache
    }

    pub(super) fn system(&self) -> &'a dyn NodeSystem {
        self.system
    }

    pub(super) fn node_count(&self) -> usize {
        self.node_count
    }

    /// The number of the list of steps that deliver a message to its receiver, or that need none.
    #[inline]
    pub(super) fn list(&mut self, node: usize, slot: Word, message_id: Option<MessageId>) -> u32 {
        let cell = message_id.map_or(0, |message_id| 1 + self.cache.addresses[message_id as usize].column as usize);
        match self.cache.cells[node].get(slot as usize).and_then(|cells| cells.get(cell)) {
            Some(&list) if list != UNKNOWN => list,
            Some(_) | None => self.compute(node, slot, message_id, cell),
        }
    }

    #[cold]
    fn compute(&mut self, node: usize, slot: Word, message_id: Option<MessageId>, cell: usize) -> u32 {
        self.cache.computed_count += 1;
        let steps = self.system.steps(node, slot, message_id.map(|message_id| self.address(message_id).message));
        let mut list = NO_STEPS;
        if !steps.is_empty() {
            let steps = steps.into_iter().map(|step| self.cache.steps.insert_full(step).0 as u32).collect();
            list = self.cache.lists.insert_full(steps).0 as u32;
        }
        let cells = grown(&mut self.cache.cells[node], slot as usize, Vec::new);
        *grown(cells, cell, || UNKNOWN) = list;
        list
    }

    /// The indices that [`step_of`](Self::step_of) takes for a list.
    #[inline]
    pub(super) fn indices(&self, list: u32) -> Range<usize> {
        0..if list == NO_STEPS { 0 } else { self.cache.lists[list as usize].len() }
    }

    /// The number of a step in a list.
    #[inline]
    pub(super) fn step_of(&self, list: u32, index: usize) -> u32 {
        self.cache.lists[list as usize][index]
    }

    #[inline]
    pub(super) fn step(&self, step: u32) -> &NodeStep {
        &self.cache.steps[step as usize]
    }

    /// The distinct steps of a slot with these messages, each with a message that causes it.
    pub(super) fn enabled(
        &mut self,
        node: usize,
        slot: Word,
        inbox: &[MessageId],
        out: &mut Vec<(u32, Option<MessageId>)>,
    ) {
        out.clear();
        for message_id in std::iter::once(None).chain(inbox.iter().copied().map(Some)) {
            let list = self.list(node, slot, message_id);
            for step in self.indices(list).map(|index| self.step_of(list, index)) {
                if out.iter().all(|(other, _)| *other != step) {
                    out.push((step, message_id));
                }
            }
        }
    }

    /// The number of a message, if it was sent before.
    #[inline]
    pub(super) fn known_message(&self, (node, message): Receipt) -> Option<MessageId> {
        self.cache.messages[node as usize].get(message as usize).copied().filter(|message_id| *message_id != UNKNOWN)
    }

    /// The number of a message that is sent.
    #[inline]
    pub(super) fn message_id(&mut self, receipt: Receipt) -> MessageId {
        self.known_message(receipt).unwrap_or_else(|| self.new_orbit(receipt))
    }

    /// Adds a message with all its images. So all channels have their orbits in one order, and choose alike among the
    /// messages of a class.
    #[cold]
    fn new_orbit(&mut self, receipt: Receipt) -> MessageId {
        let first = self.new_message(receipt, self.message_count() as MessageId);
        let mut next = first;
        while (next as usize) < self.message_count() {
            for exchange in self.images.exchanges() {
                let image = self.system.exchanged_message(self.receipt(next), self.images.pair(exchange));
                let image = self.known_message(image).unwrap_or_else(|| self.new_message(image, first));
                self.message_images.push(image);
            }
            next += 1;
            limit_orbit((next - first) as usize);
        }
        first
    }

    fn new_message(&mut self, (receiver, message): Receipt, orbit: MessageId) -> MessageId {
        let (message_id, node) = (self.cache.addresses.len() as MessageId, receiver as usize);
        let sender = self.system.sender((receiver, message));
        let (channel, column) =
            (&mut self.cache.channels[node * self.node_count + sender], self.cache.column_counts[node]);
        self.cache.addresses.push(Address {
            receiver,
            sender: sender as u32,
            message,
            column,
            place: channel.len() as u32,
            orbit,
        });
        channel.push(message_id);
        self.cache.column_counts[node] += 1;
        *grown(&mut self.cache.messages[node], message as usize, || UNKNOWN) = message_id;
        message_id
    }

    /// The message that a step sends at this index.
    #[inline]
    pub(super) fn sent(&mut self, step: u32, index: usize) -> Option<MessageId> {
        self.step(step).sends.get(index).copied().map(|receipt| self.message_id(receipt))
    }

    #[inline]
    pub(super) fn address(&self, message_id: MessageId) -> Address {
        self.cache.addresses[message_id as usize]
    }

    pub(super) fn receipt(&self, message_id: MessageId) -> Receipt {
        let Address { receiver, message, .. } = self.address(message_id);
        (receiver, message)
    }

    /// Whether a message does more at a slot than cause an answer. `None` if it was never delivered there.
    #[inline]
    pub(super) fn is_effective(&self, node: usize, slot: Word, column: u32) -> Option<bool> {
        let list =
            *self.cache.cells[node].get(slot as usize)?.get(1 + column as usize).filter(|list| **list != UNKNOWN)?;
        Some(self.indices(list).any(|index| !is_answer(self.step(self.step_of(list, index)), slot)))
    }

    pub(super) fn call_count(&self) -> u64 {
        self.cache.computed_count
    }

    pub(super) fn message_count(&self) -> usize {
        self.cache.addresses.len()
    }

    /// The messages from one node to another, by their places.
    pub(super) fn channel(&self, sender: usize, receiver: usize) -> &[MessageId] {
        &self.cache.channels[receiver * self.node_count + sender]
    }

    /// The work of the calls of the model, in steps of the full search.
    pub(super) fn work(&self) -> u64 {
        self.cache.computed_count * self.system.call_work() + self.images.work()
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.cache.computed_count as usize * 2 * size_of::<u32>()
            + self.cache.steps.len() * 128
            + self.cache.lists.len() * 64
            + self.images.bytes()
    }
}

/// Whether a step does nothing but send.
pub(super) fn is_answer(step: &NodeStep, slot: Word) -> bool {
    step.word == slot && step.facts.is_none() && step.costs.is_empty()
}

/// Whether the budgets of a state allow a step.
#[inline]
pub(super) fn is_affordable(costs: &[(u32, i32)], state: &[Word]) -> bool {
    costs.iter().all(|(position, change)| state[*position as usize].checked_add_signed(*change).is_some())
}

/// Charges an [affordable](is_affordable) step to the budgets.
#[inline]
pub(super) fn pay(costs: &[(u32, i32)], state: &mut [Word]) {
    for (position, change) in costs {
        state[*position as usize] = state[*position as usize].wrapping_add_signed(*change);
    }
}
