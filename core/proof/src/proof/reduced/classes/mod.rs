//! Which messages in an inbox can be merged or dropped, because their differences will never matter?
//!
//! A *slot* is a node's state without its inbox. The *graph* of a node has its slots, and an edge for each step that
//! was taken. Two messages of one sender are in one *class* at a slot if they cause the same steps there and at every
//! later slot of the graph. The first message of a class is the *stand-in* for the others. A message that causes no
//! step at any of these slots is dropped. A [*filter*](filters) stores the classes of one sender's messages at one
//! slot.
//!
//! # Example
//!
//! An acceptor has the graph `promised 0 -> promised 1 -> promised 2`. It promises any higher ballot, and refuses the
//! others with a message that names its own ballot.
//!
//! ```text
//! slot          classes
//! promised 0    {Prepare(1)}  {Prepare(2)}
//! promised 1    {Prepare(1)}  {Prepare(2)}
//! promised 2    {Prepare(1), Prepare(2)}      both are refused alike, so an inbox keeps Prepare(1) for either
//! ```
//!
//! If a crash later adds an edge from `promised 2` to `promised 0`, the last class was wrong, and is split.
//!
//! # Rules
//!
//! - Only steps that were taken are edges, because giving every message to every slot would not end. So the graphs are
//!   complete only after a search, and the filters that a *round* of the search uses are guesses.
//! - A round marks each message that it replaces or drops. The next [inference] computes the filters from the graphs,
//!   and says whether they justify all marked messages. Only then does the round count.
//! - The filters do not change during a round. Those of an inference are used from the next round on.
//! - Under symmetry the graphs have all *images* of their edges, in which interchangeable nodes have changed places.
//! - A delivery whose result differs from that of its images is *irregular*. That is common where a message never
//!   arrives: a proposer may prefer the first acceptor between two votes that exclude each other. Such a message gets a
//!   class of its own at that slot, so nothing is assumed about it. It refutes the symmetry only if a round has it in
//!   an inbox there.

mod filters;
mod inference;
mod trials;

use quorate_system::store::grown;
use quorate_system::system::{Irregular, Receipt, Word};
use rustc_hash::FxHashMap;

use self::filters::{DEAD, FilterId, FilterTable, IDENTITY};
use self::trials::Trials;
use super::images::Exchange;
use super::tables::{MessageId, StepTables};

/// What is known of one slot of one node.
#[derive(Clone, Default)]
struct SlotRecord {
    /// The slots to which an edge leads. They are distinct, and differ from this slot.
    next: Vec<Word>,
    /// The position of the slot in an order that most edges follow. `None` until the slot is reached.
    rank: Option<u32>,
    /// Indexed by sender: the filter that the current round uses. Empty if nothing is known.
    filters: Box<[FilterId]>,
    /// Indexed by sender: the filter of the last inference, until the next round takes it.
    inferred: Option<Box<[FilterId]>>,
    /// Indexed by sender: the filter by the steps of this slot alone. Empty if it must be computed again.
    own_filters: Box<[FilterId]>,
    /// A bit for each message to the node, by its column: whether the current round has replaced or dropped it here.
    filtered: Vec<u64>,
}

impl SlotRecord {
    /// Returns the filter that the current round uses for the messages of a sender.
    #[inline]
    fn filter(&self, sender: usize) -> FilterId {
        self.filters.get(sender).copied().unwrap_or(IDENTITY)
    }

    #[inline]
    fn mark_filtered(&mut self, column: u32) {
        *grown(&mut self.filtered, column as usize / 64, || 0) |= 1 << (column % 64);
    }

    #[inline]
    fn has_filtered(&self, column: u32) -> bool {
        self.filtered.get(column as usize / 64).is_some_and(|bits| bits >> (column % 64) & 1 == 1)
    }
}

/// The sizes of what an inference reads. All of it only grows, so equal sizes mean an equal result.
#[derive(Clone, Copy, PartialEq, Eq)]
struct InferenceInputs {
    edge_count: usize,
    message_count: usize,
    /// The calls of the model if the choice of trials depends on them, and otherwise 0.
    call_count: u64,
}

/// The graphs of the nodes, and the classes of messages at their slots.
#[derive(Clone)]
pub(super) struct MessageClasses {
    /// Indexed by node and slot.
    slots: Vec<Vec<SlotRecord>>,
    /// Indexed by node: its first slot.
    starts: Box<[Word]>,
    filters: FilterTable,
    /// Maps a channel as `[sender, receiver]`, an exchange and a filter of the channel's image to the channel's own
    /// filter. New messages invalidate it, so each inference empties it.
    renamed: FxHashMap<([usize; 2], Exchange, FilterId), FilterId>,
    /// Maps each irregular delivery, as a slot and a message, to the nodes whose exchange does not preserve it.
    irregular: FxHashMap<(Word, Receipt), [usize; 2]>,
    /// The slots at which each message is tried. `None` while every message is tried at every slot.
    trials: Option<Trials>,
    /// The most work that trying every message at every slot may take.
    trial_work_max: u64,
    /// How many slots were reached, in all graphs together.
    slot_count: usize,
    edge_count: usize,
    /// What the last inference has read. `None` if the next one must not be skipped.
    inferred_from: Option<InferenceInputs>,
    /// The result of an inference that is skipped: whether the current round's filters are justified.
    is_confirmed: bool,
    work: u64,
}

impl MessageClasses {
    /// Creates graphs without edges. `starts` has the first slot of each node.
    pub(super) fn new(starts: &[Word], trial_work_max: u64) -> Self {
        let mut slots = vec![Vec::new(); starts.len()];
        for (records, start) in slots.iter_mut().zip(starts) {
            grown(records, *start as usize, SlotRecord::default).rank = Some(0);
        }

        Self {
            slots,
            starts: starts.into(),
            filters: FilterTable::new(),
            renamed: FxHashMap::default(),
            irregular: FxHashMap::default(),
            trials: None,
            trial_work_max,
            slot_count: starts.len(),
            edge_count: 0,
            inferred_from: None,
            is_confirmed: true,
            work: 0,
        }
    }

    pub(super) fn slot_count(&self) -> usize {
        self.slot_count
    }

    pub(super) fn edge_count(&self) -> usize {
        self.edge_count
    }

    /// Returns each edge as its node, and the slots before and after it.
    pub(super) fn edges(&self) -> impl Iterator<Item = (usize, [Word; 2])> {
        self.slots.iter().enumerate().flat_map(|(node, records)| {
            (0..).zip(records).flat_map(move |(from, record)| record.next.iter().map(move |to| (node, [from, *to])))
        })
    }

    /// Returns the position of a slot in an order that most edges follow. It only guides the order of a search.
    pub(super) fn rank(&self, node: usize, slot: Word) -> u32 {
        self.slots[node].get(slot as usize).and_then(|record| record.rank).unwrap_or(0)
    }

    /// Adds a step that was taken to the graph of its node. Also adds all its images, because a search under symmetry
    /// takes only one of them.
    pub(super) fn add_edge(&mut self, tables: &mut StepTables<'_>, node: usize, from: Word, to: Word) {
        let images = tables.images();
        // The first edge is not in the list, so a known edge needs no allocation.
        let mut pending = Vec::new();
        let mut edge = Some((node, from, to));

        while let Some((node, from, to)) = edge {
            self.reach(node, from, to);
            let next = &mut self.slots[node][from as usize].next;
            if from != to && !next.contains(&to) {
                next.push(to);
                self.edge_count += 1;
                for exchange in images.exchanges() {
                    let (image_node, image_from) = images.slot(node, from, exchange);
                    let (_, image_to) = images.slot(node, to, exchange);
                    pending.push((image_node, image_from, image_to));
                    self.work += 1;
                }
            }
            edge = pending.pop();
        }
    }

    /// Notes that the slot `to` is reached from `from`. A new slot borrows the filters of `from` as a guess, which the
    /// next inference checks like any other.
    fn reach(&mut self, node: usize, from: Word, to: Word) {
        let records = &mut self.slots[node];
        grown(records, from.max(to) as usize, SlotRecord::default);
        if records[to as usize].rank.is_some() {
            return;
        }

        self.slot_count += 1;
        records[to as usize].rank = Some(records[from as usize].rank.unwrap_or(0) + 1);
        records[to as usize].filters = records[from as usize].filters.clone();
    }

    /// Gives the message of an irregular delivery a class of its own at that slot, from the next inference on.
    pub(super) fn add_irregular(&mut self, Irregular { receipt, word, pair }: Irregular) {
        let was_known = self.irregular.insert((word, receipt), pair).is_some();
        if was_known {
            return;
        }

        let (receiver, _) = receipt;
        grown(&mut self.slots[receiver as usize], word as usize, SlotRecord::default).own_filters = Box::default();
        self.inferred_from = None;
    }

    pub(super) fn has_irregular(&self) -> bool {
        !self.irregular.is_empty()
    }

    /// Returns the nodes whose exchange does not preserve the delivery of a message at a slot, if it is irregular.
    pub(super) fn irregularity(&self, slot: Word, receipt: Receipt) -> Option<[usize; 2]> {
        self.irregular.get(&(slot, receipt)).copied()
    }

    /// Returns the stand-in for a message at a slot of its receiver, or `None` if the message is dropped.
    ///
    /// Any result but the message itself rests on a guess. So the message is marked, and the next inference checks it.
    pub(super) fn stand_in(&mut self, tables: &StepTables<'_>, slot: Word, message_id: MessageId) -> Option<MessageId> {
        let address = tables.address(message_id);
        let sender = address.sender as usize;
        let node = address.receiver as usize;

        let record = grown(&mut self.slots[node], slot as usize, SlotRecord::default);
        let first = self.filters.first_place(record.filter(sender), address.place);
        if first == address.place {
            return Some(message_id);
        }

        record.mark_filtered(address.column);
        (first != DEAD).then(|| tables.channel(sender, node)[first as usize])
    }

    /// Returns the class of a message at a slot of its receiver by the last inference, as the place of its first member.
    /// `None` if the message has no effect any more. After a round that counts, that is no guess.
    #[inline]
    pub(super) fn inferred_class(&self, tables: &StepTables<'_>, slot: Word, message_id: MessageId) -> Option<usize> {
        let address = tables.address(message_id);
        let sender = address.sender as usize;
        let record = &self.slots[address.receiver as usize][slot as usize];

        // If nothing was new since the inference before the round, the round's own filters are its result.
        let filter = record.inferred.as_ref().map_or_else(|| record.filter(sender), |inferred| inferred[sender]);
        let first = self.filters.first_place(filter, address.place);
        (first != DEAD).then_some(first as usize)
    }

    /// Returns a stand-in for a message that is valid at all of these slots, or `None` if all of them drop it.
    pub(super) fn common_stand_in(
        &mut self,
        tables: &StepTables<'_>,
        slots: &[Word],
        message_id: MessageId,
    ) -> Option<MessageId> {
        let address = tables.address(message_id);
        let sender = address.sender as usize;
        let node = address.receiver as usize;

        let mut met = None;
        for &slot in slots {
            let filter = grown(&mut self.slots[node], slot as usize, SlotRecord::default).filter(sender);
            met = Some(self.filters.meet(met.unwrap_or(filter), filter));
        }
        let first = self.filters.first_place(met?, address.place);
        let common = (first != DEAD).then(|| tables.channel(sender, node)[first as usize]);

        // At each slot the two messages have the same stand-in. Marking both makes the next inference confirm that each
        // is like that stand-in, and so that they are like each other.
        if common != Some(message_id) {
            for member in common.into_iter().chain([message_id]) {
                for &slot in slots {
                    self.stand_in(tables, slot, member);
                }
            }
        }
        common
    }

    /// Puts the inferred filters to use, and forgets which messages the last round has filtered.
    pub(super) fn begin_round(&mut self) {
        for record in self.slots.iter_mut().flatten() {
            record.filtered.clear();
            if let Some(inferred) = record.inferred.take() {
                record.filters = inferred;
            }
        }
        // These filters stay justified until the inputs of the inference grow.
        self.is_confirmed = true;
    }

    /// Lets later inferences try every message at every slot, as long as that takes less than this work.
    pub(super) fn allow_trials(&mut self, work: u64) {
        self.trial_work_max = self.trial_work_max.max(work);
    }

    /// Returns the work so far in steps of the full search, without the calls of the model.
    pub(super) fn work(&self) -> u64 {
        self.work + self.filters.work()
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        let record_count: usize = self.slots.iter().map(Vec::len).sum();
        let records = record_count * (size_of::<SlotRecord>() + 8 * self.slots.len());
        let trials = self.trials.as_ref().map_or(0, Trials::bytes);
        records + trials + self.edge_count * 8 + self.filters.bytes()
    }
}
