//! Which steps does a node have in a slot, with or without a message? The model is asked once, and the result is kept.
//!
//! A *slot* is a node's state without its inbox. Steps, lists of steps and messages all get numbers, so two messages
//! have the same effects at a slot exactly if they have the same list there.
//!
//! # Example
//!
//! Node 2 is an acceptor that has promised ballot 5. It is sent these messages, in this order, and ignores old ballots:
//!
//! ```text
//! message       sender   column   place   list at that slot
//! Prepare(3)    node 0   0        0       NO_STEPS
//! Prepare(4)    node 1   1        0       NO_STEPS
//! Prepare(6)    node 0   2        1       [promise 6, and send the promise]
//! ```
//!
//! The *column* of a message counts the messages to its receiver. Its *place* counts those of its *channel*, which is
//! the pair of its sender and its receiver.
//!
//! # Rules
//!
//! - A message gets a number only when a step that sends it is used. Computing a list numbers no message, so trying a
//!   message where it never arrives does not invent further ones.
//! - An *exchange* swaps two interchangeable nodes, and the *image* of a message is what that makes of it. A message is
//!   numbered together with all its images, its *orbit*.

use quorate_system::store::{Numbered, grown};
use quorate_system::system::{NodeStep, NodeSystem, PropertySet, Receipt, Word};

use super::guards::Guard;
use super::images::{Exchange, SlotImages, limit_orbit};

/// The number of a message that was sent, or that is the image of one.
pub(super) type MessageId = u32;
/// The number of a distinct [`NodeStep`].
pub(super) type StepId = u32;
/// The number of a distinct list of steps.
pub(super) type ListId = u32;

/// The list without steps.
pub(super) const NO_STEPS: ListId = 0;
/// In a table: the entry has not been computed.
const UNKNOWN: u32 = u32::MAX;

/// Where a message goes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Address {
    pub(super) receiver: u32,
    pub(super) sender: u32,
    /// The number that the system has for the message.
    pub(super) message: u32,
    /// The index of the message among those to its receiver.
    pub(super) column: u32,
    /// The index of the message among those of its channel.
    pub(super) place: u32,
    /// The first message of its orbit.
    pub(super) orbit: MessageId,
}

/// The contents of the tables of one system, without a reference to it. Walks keep them between their turns.
#[derive(Clone, Default)]
pub struct Cache {
    steps: Numbered<NodeStep>,
    /// The first list is [`NO_STEPS`].
    lists: Numbered<Box<[StepId]>>,
    /// Indexed by node, slot and [input](StepTables::input): a list, or [`UNKNOWN`].
    cells: Vec<Vec<Vec<ListId>>>,
    /// Indexed by receiver and by the system's number for a message: its number here, or [`UNKNOWN`].
    message_ids: Vec<Vec<MessageId>>,
    /// Indexed by message.
    addresses: Vec<Address>,
    /// Indexed by `receiver * node_count + sender`, and by place.
    channels: Vec<Vec<MessageId>>,
    /// Indexed by node: how many messages to it have a number.
    column_counts: Vec<u32>,
    /// How many cells were computed. Each has taken one call of the system.
    call_count: u64,
}

/// A cache in front of a [`NodeSystem`], for one thread.
#[derive(Clone)]
pub(super) struct StepTables<'a> {
    system: &'a dyn NodeSystem,
    node_count: usize,
    cache: Cache,
    images: SlotImages<'a>,
    /// Indexed by `message * exchange_count + exchange`.
    message_images: Vec<MessageId>,
    /// The facts of all steps that a round has offered, whether it has recorded them or not.
    offered_facts: Numbered<u32>,
    /// How often [`list_enabled`](Self::list_enabled) was called.
    listing_count: u64,
    /// Indexed by step: the last of those calls that has listed it, counted from 1.
    last_listings: Vec<u64>,
    /// The guard that a test has switched off.
    without: Option<Guard>,
}

impl<'a> StepTables<'a> {
    /// Creates tables without exchanges. `cache` must be empty, or belong to this system.
    pub(super) fn new(system: &'a dyn NodeSystem, mut cache: Cache) -> Self {
        let node_count = system.node_count();
        cache.lists.insert(Box::default());
        cache.cells.resize(node_count, Vec::new());
        cache.message_ids.resize(node_count, Vec::new());
        cache.channels.resize(node_count * node_count, Vec::new());
        cache.column_counts.resize(node_count, 0);

        Self {
            system,
            node_count,
            cache,
            images: SlotImages::new(system, Vec::new()),
            message_images: Vec::new(),
            offered_facts: Numbered::default(),
            listing_count: 0,
            last_listings: Vec::new(),
            without: None,
        }
    }

    /// Creates empty tables in which each of these pairs of nodes may change places.
    pub(super) fn with_exchanges(system: &'a dyn NodeSystem, pairs: Vec<[usize; 2]>, without: Option<Guard>) -> Self {
        Self { images: SlotImages::new(system, pairs), without, ..Self::new(system, Cache::default()) }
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

    /// Returns whether a test has switched this guard off. Outside of tests no guard is.
    #[inline]
    pub(super) fn lacks(&self, guard: Guard) -> bool {
        self.without == Some(guard)
    }

    #[inline]
    pub(super) fn images(&mut self) -> &mut SlotImages<'a> {
        &mut self.images
    }

    /// Returns those of the properties that see the steps of nodes. A deadlock or liveness property does not: it is
    /// evaluated after the round, on all slots that a state stands for.
    pub(super) fn watchers(&self, properties: PropertySet) -> PropertySet {
        properties.filter(|ix| self.system.decides(ix))
    }

    /// Returns the work of the calls of the model and of the renamings, in steps of the full search.
    pub(super) fn work(&self) -> u64 {
        self.cache.call_count * self.system.call_work() + self.images.work()
    }

    pub(super) fn call_count(&self) -> u64 {
        self.cache.call_count
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.cache.call_count as usize * 2 * size_of::<u32>()
            + self.cache.steps.len() * 128
            + self.cache.lists.len() * 64
            + self.images.bytes()
    }
}

/// The steps.
impl StepTables<'_> {
    /// Numbers the causes of a node's steps: 0 for no message, and otherwise 1 more than the column of the message.
    #[inline]
    pub(super) fn input(&self, message_id: Option<MessageId>) -> u32 {
        message_id.map_or(0, |message_id| 1 + self.cache.addresses[message_id as usize].column)
    }

    /// Returns the list of the steps that deliver a message at a slot of its receiver `node`. Without a message,
    /// returns the list of the node's own steps, such as timers and crashes. Budgets are not checked.
    #[inline]
    pub(super) fn list(&mut self, node: usize, slot: Word, message_id: Option<MessageId>) -> ListId {
        let input = self.input(message_id) as usize;
        match self.cache.cells[node].get(slot as usize).and_then(|cells| cells.get(input)) {
            Some(&list) if list != UNKNOWN => list,
            Some(_) | None => self.compute_list(node, slot, message_id, input),
        }
    }

    /// Asks the system for a list, and stores it in the cell of this input.
    #[cold]
    fn compute_list(&mut self, node: usize, slot: Word, message_id: Option<MessageId>, input: usize) -> ListId {
        self.cache.call_count += 1;
        let steps = self.system.steps(node, slot, message_id.map(|message_id| self.address(message_id).message));

        let mut list = NO_STEPS;
        if !steps.is_empty() {
            let mut step_ids = Vec::with_capacity(steps.len());
            for step in steps {
                step_ids.push(self.cache.steps.insert_full(step).0 as StepId);
            }
            list = self.cache.lists.insert_full(step_ids.into()).0 as ListId;
        }

        let cells = grown(&mut self.cache.cells[node], slot as usize, Vec::new);
        *grown(cells, input, || UNKNOWN) = list;
        list
    }

    #[inline]
    pub(super) fn steps_in(&self, list: ListId) -> &[StepId] {
        // Most lists are empty, and need no look-up.
        if list == NO_STEPS { &[] } else { &self.cache.lists[list as usize] }
    }

    #[inline]
    pub(super) fn step(&self, step: StepId) -> &NodeStep {
        &self.cache.steps[step as usize]
    }

    /// Fills `enabled` with the distinct steps of a slot that has these messages, each with its first cause. The node's
    /// own steps come first, and then the deliveries in the order of the inbox. Budgets are not checked.
    pub(super) fn list_enabled(
        &mut self,
        node: usize,
        slot: Word,
        inbox: &[MessageId],
        enabled: &mut Vec<(StepId, Option<MessageId>)>,
    ) {
        enabled.clear();
        self.listing_count += 1;
        for message_id in causes(inbox) {
            let list = self.list(node, slot, message_id);
            for &step in &self.cache.lists[list as usize] {
                let last_listing = grown(&mut self.last_listings, step as usize, || 0);
                if *last_listing < self.listing_count {
                    *last_listing = self.listing_count;
                    enabled.push((step, message_id));
                }
            }
        }
    }

    /// Returns whether the message of a column causes a step at a slot that is no [answer](is_answer). Returns `None`
    /// if that delivery was never computed, and does not compute it.
    #[inline]
    pub(super) fn is_effective(&self, node: usize, slot: Word, column: u32) -> Option<bool> {
        let list = *self.cache.cells[node].get(slot as usize)?.get(1 + column as usize)?;
        if list == UNKNOWN {
            return None;
        }
        Some(self.steps_in(list).iter().any(|step| !is_answer(self.step(*step), slot)))
    }

    /// Notes the facts of a step that a round offers, and returns the part of them that the round must record for the
    /// properties `readers` and the assumptions. A round without properties has no history, and records nothing.
    pub(super) fn offer_facts(&mut self, readers: PropertySet, facts: u32) -> Option<u32> {
        self.offered_facts.insert(facts);
        if readers.is_empty() { None } else { self.system.facts_for(readers, facts) }
    }

    /// Returns all facts that were [offered](Self::offer_facts), oldest first.
    pub(super) fn offered_facts(&self) -> Vec<u32> {
        self.offered_facts.iter().copied().collect()
    }
}

/// The messages.
impl StepTables<'_> {
    /// Returns the number of a message, or `None` if neither it nor one of its images was sent so far.
    #[inline]
    pub(super) fn known_message(&self, (node, message): Receipt) -> Option<MessageId> {
        let message_id = self.cache.message_ids[node as usize].get(message as usize);
        message_id.copied().filter(|message_id| *message_id != UNKNOWN)
    }

    /// Returns the number of a message that is being sent. A new message gets one.
    #[inline]
    pub(super) fn message_id(&mut self, receipt: Receipt) -> MessageId {
        match self.known_message(receipt) {
            Some(message_id) => message_id,
            None => self.add_orbit(receipt),
        }
    }

    /// Numbers a new message and all its images, and returns the number of the message.
    ///
    /// So all channels have their orbits in one order. The first message of a class stands for the others, and channels
    /// that are images of each other then choose it from the same orbit.
    #[cold]
    fn add_orbit(&mut self, receipt: Receipt) -> MessageId {
        let first = self.add_message(receipt, self.message_count() as MessageId);

        // The new messages are the queue of a breadth-first search.
        let mut next = first;
        while (next as usize) < self.message_count() {
            for exchange in self.images.exchanges() {
                let image = self.system.exchanged_message(self.receipt(next), self.images.pair(exchange));
                let image_id = match self.known_message(image) {
                    Some(image_id) => image_id,
                    None => self.add_message(image, first),
                };
                self.message_images.push(image_id);
            }
            next += 1;
            limit_orbit((next - first) as usize);
        }
        first
    }

    /// Gives a new message the next number, the next column of its receiver and the next place of its channel.
    fn add_message(&mut self, (receiver, message): Receipt, orbit: MessageId) -> MessageId {
        let message_id = self.cache.addresses.len() as MessageId;
        let node = receiver as usize;
        let sender = self.system.sender((receiver, message));

        let channel = &mut self.cache.channels[node * self.node_count + sender];
        let place = channel.len() as u32;
        channel.push(message_id);

        let column = self.cache.column_counts[node];
        self.cache.column_counts[node] += 1;

        self.cache.addresses.push(Address { receiver, sender: sender as u32, message, column, place, orbit });
        *grown(&mut self.cache.message_ids[node], message as usize, || UNKNOWN) = message_id;
        message_id
    }

    /// Returns the message that a step sends at this index, and numbers it if it is new. `None` after the last one.
    #[inline]
    pub(super) fn sent(&mut self, step: StepId, index: usize) -> Option<MessageId> {
        let receipt = *self.step(step).sends.get(index)?;
        Some(self.message_id(receipt))
    }

    /// Appends the messages that a step sends, and numbers those that are new.
    pub(super) fn append_sent(&mut self, step: StepId, messages: &mut Vec<MessageId>) {
        for index in 0.. {
            let Some(message_id) = self.sent(step, index) else { break };
            messages.push(message_id);
        }
    }

    #[inline]
    pub(super) fn address(&self, message_id: MessageId) -> Address {
        self.cache.addresses[message_id as usize]
    }

    /// Returns a message as the system names it.
    pub(super) fn receipt(&self, message_id: MessageId) -> Receipt {
        let Address { receiver, message, .. } = self.address(message_id);
        (receiver, message)
    }

    #[inline]
    pub(super) fn image_of_message(&self, message_id: MessageId, exchange: Exchange) -> MessageId {
        self.message_images[message_id as usize * self.images.exchanges().len() + usize::from(exchange)]
    }

    pub(super) fn message_count(&self) -> usize {
        self.cache.addresses.len()
    }

    /// Returns the messages from one node to another, indexed by place.
    pub(super) fn channel(&self, sender: usize, receiver: usize) -> &[MessageId] {
        &self.cache.channels[receiver * self.node_count + sender]
    }
}

/// Returns what can cause a step of a node with this inbox: no message, and then each message.
#[inline]
pub(super) fn causes(inbox: &[MessageId]) -> impl Iterator<Item = Option<MessageId>> {
    std::iter::once(None).chain(inbox.iter().copied().map(Some))
}

/// Returns whether a step from this slot is an *answer*: it does nothing but send.
pub(super) fn is_answer(step: &NodeStep, slot: Word) -> bool {
    step.word == slot && step.facts.is_none() && step.costs.is_empty()
}

/// Returns whether the budgets of a state allow a step. A cost is the position of a budget and the change to it.
#[inline]
pub(super) fn is_affordable(costs: &[(u32, i32)], state: &[Word]) -> bool {
    costs.iter().all(|(position, change)| state[*position as usize].checked_add_signed(*change).is_some())
}

/// Returns whether a step gives a budget back, as a restart does where only so many nodes may be down at once.
#[inline]
pub(super) fn is_refund(costs: &[(u32, i32)]) -> bool {
    costs.iter().any(|(_, change)| *change > 0)
}

/// Charges an [affordable](is_affordable) step to the budgets of a state.
#[inline]
pub(super) fn pay(costs: &[(u32, i32)], state: &mut [Word]) {
    for (position, change) in costs {
        state[*position as usize] = state[*position as usize].wrapping_add_signed(*change);
    }
}
