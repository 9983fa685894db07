//! Can a node be in all the volatile states at once that it reaches without saving?
//!
//! A *slot* is a node's state without its inbox. Slots have the same [*key*](keys) if they have saved the same, and the
//! round's conditions read the same of them. A *pool* is a set of slots with one key.
//!
//! # Example
//!
//! Take a coordinator that has logged "commit", sends that to five participants one by one, and collects their
//! acknowledgements. It has hundreds of slots, and a plain round combines each with the other nodes. But all have the
//! same storage, and `agreement` reads only that. So they form one pool, which has sent all five messages.
//!
//! A step is *inner* if it keeps the key of its slot, records no fact, and has no costs that must be paid. In a state,
//! a pool is *closed* under inner steps, whose messages are sent at once. The other steps are *exits*, and only those
//! branch.
//!
//! # Why "holds" is sound
//!
//! A state with pools stands for each plain state that has one slot of each pool, the same history, and at most its
//! messages and budgets. Take a step from such a plain state.
//!
//! 1. If it is inner, the same state stands for the result. An inner crash is not paid for, which only leaves more
//!    budget. A restart under `at_once` gives a budget back, so it is an exit: otherwise no second node could crash.
//! 2. If not, it is part of an exit. That has its facts and costs, and at least its messages and its slot.
//! 3. Conditions are evaluated on the keys, and read the same there. A property that reads whether a server leads
//!    separates the leader from the candidate, although both have saved the same term.
//! 4. A state covers another one only if each of its pools includes the other's. `{asked}` cannot follow `{refused}`.
//! 5. Messages are merged or dropped only if the classes of every slot allow it. A vote is stale for the leader in a
//!    pool, and the candidate beside it still needs it.
//! 6. Slots with one key must have *images* with one key, when an *exchange* swaps two interchangeable nodes. A
//!    property that reads only the first server's memory breaks that. An exit of that server is then an inner step of
//!    the second, so the image of a closed pool is not closed.
//!
//! More slots in a pool only add runs. In some of them a node's memory returns to an earlier value, so that a proposer
//! sends two values in one ballot. So a finding is no counterexample, and leaves its property to the plain rounds.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

mod keys;
mod marks;
mod ranks;
mod steps;

use std::rc::Rc;

use quorate_system::store::{Numbered, grown};
use quorate_system::system::{PropertySet, Word};
use rustc_hash::FxHashMap;

use self::keys::PoolKeys;
use self::marks::MarkSet;
use self::ranks::rank_keys;
pub(super) use self::steps::PoolExit;
use super::classes::MessageClasses;
use super::guards::Guard;
use super::images::{Exchange, SlotImages};
use super::tables::{MessageId, StepId, StepTables};
use crate::proof::bits::Bits;

/// The number of a distinct pool.
pub(super) type PoolId = u32;

/// In the table of stand-ins: the entry has not been computed.
const UNKNOWN: MessageId = MessageId::MAX;
/// In the table of stand-ins: the message is dropped.
const DROPPED: MessageId = MessageId::MAX - 1;

/// The steps of a slot, for the [inputs](StepTables::input) that it has had.
#[derive(Default)]
struct SlotSteps {
    inputs: Bits,
    /// The inner steps, each after its input.
    inner: Vec<(u32, StepId)>,
    /// The other steps, each after its input.
    leaving: Vec<(u32, StepId)>,
}

/// The pools of one round.
pub(super) struct Pools<'a> {
    /// The properties of the round.
    judged: PropertySet,
    keys: PoolKeys<'a>,
    /// Maps each key to the key of its image.
    key_images: SlotImages<'a>,
    /// Maps a node and a key to the position of the key in an order that most exits follow.
    ranks: FxHashMap<(usize, Word), u32>,
    /// The initial state, if the faults that its budgets afford may be inner.
    free_budgets: Option<Box<[Word]>>,

    /// Indexed by pool: its node, and its slots, which are ascending and distinct. No pool is empty.
    pools: Numbered<(usize, Rc<[Word]>)>,
    /// Indexed by pool, and by the column of a message among those to the node: a message, [`UNKNOWN`] or [`DROPPED`].
    stand_ins: Vec<Vec<MessageId>>,
    images: FxHashMap<(PoolId, Exchange), PoolId>,
    /// Indexed by node and slot.
    steps: Vec<Vec<SlotSteps>>,
    /// Maps the facts of a step to the part of them that the round records.
    recorded_facts: FxHashMap<u32, Option<u32>>,

    // What the pool that is being closed has reached so far.
    seen_steps: MarkSet,
    seen_slots: MarkSet,
    seen_messages: MarkSet,

    /// The number of calls of the model beyond which no pool is closed.
    calls_max: u64,
    heap_bytes: usize,
    work: u64,
}

impl<'a> Pools<'a> {
    /// Creates the pools of a round for the properties `judged`. With `has_free_faults`, a fault can be an inner step.
    pub(super) fn new(
        tables: &mut StepTables<'a>,
        classes: &MessageClasses,
        judged: PropertySet,
        has_free_faults: bool,
    ) -> Self {
        let readers = if tables.lacks(Guard::PoolReadings) { PropertySet::EMPTY } else { tables.watchers(judged) };
        let mut keys = PoolKeys::new(tables.system(), readers);
        let ranks = rank_keys(classes, &mut keys);

        Self {
            judged,
            keys,
            key_images: tables.images().emptied(),
            ranks,
            free_budgets: has_free_faults.then(|| tables.system().start().0),
            pools: Numbered::default(),
            stand_ins: Vec::new(),
            images: FxHashMap::default(),
            steps: (0..tables.node_count()).map(|_| Vec::new()).collect(),
            recorded_facts: FxHashMap::default(),
            seen_steps: MarkSet::default(),
            seen_slots: MarkSet::default(),
            seen_messages: MarkSet::default(),
            calls_max: u64::MAX,
            heap_bytes: 0,
            work: classes.edge_count() as u64,
        }
    }

    /// Makes [`close`](Self::close) give up when the tables have made more calls than this. A pool may have no end.
    pub(super) fn limit_calls(&mut self, calls_max: u64) {
        self.calls_max = calls_max;
    }

    /// Returns the pool of exactly these slots, which must have one key. They may come in any order, and repeat.
    pub(super) fn intern(&mut self, node: usize, mut slots: Vec<Word>) -> PoolId {
        debug_assert!(!slots.is_empty(), "a pool has a slot");
        slots.sort_unstable();
        slots.dedup();

        let bytes = 80 + size_of_val(&slots[..]);
        let (pool, is_new) = self.pools.insert_full((node, slots.into()));
        if is_new {
            self.heap_bytes += bytes;
        }
        pool as PoolId
    }

    fn node(&self, pool: PoolId) -> usize {
        self.pools[pool as usize].0
    }

    /// Returns the slots of a pool, ascending.
    pub(super) fn slots(&self, pool: PoolId) -> &[Word] {
        &self.pools[pool as usize].1
    }

    /// Returns whether `large` has every slot of `small`. Both are ascending, so one pass over each is enough.
    pub(super) fn includes(&self, large: PoolId, small: PoolId) -> bool {
        let mut rest_of_large = self.slots(large).iter();
        for slot in self.slots(small) {
            if rest_of_large.find(|other| *other >= slot) != Some(slot) {
                return false;
            }
        }
        true
    }

    /// Returns the key that all slots of a pool share, and adds it to the [images of keys](Self::key_images).
    pub(super) fn key(&mut self, pool: PoolId) -> Word {
        let node = self.node(pool);
        let first_slot = self.slots(pool)[0];
        let key = self.keys.of(node, first_slot);

        self.key_images.add_with_stand_ins(node, key, &mut |node, slot| self.keys.of(node, slot));
        key
    }

    /// Returns the table in which the image of a key is again a key. It has the keys that [`key`](Self::key) has
    /// returned.
    pub(super) fn key_images(&mut self) -> &mut SlotImages<'a> {
        &mut self.key_images
    }

    /// Returns the position of a key in an order that most exits follow. It only guides the order of the search.
    pub(super) fn rank(&self, node: usize, key: Word) -> u32 {
        self.ranks.get(&(node, key)).copied().unwrap_or(0)
    }

    /// Returns the message that stands for this one at every slot of a pool of its receiver. Returns `None` if the
    /// message has no effect any more at any of them.
    #[inline]
    pub(super) fn stand_in(
        &mut self,
        tables: &StepTables<'_>,
        classes: &mut MessageClasses,
        pool: PoolId,
        message_id: MessageId,
    ) -> Option<MessageId> {
        let of_pool = grown(&mut self.stand_ins, pool as usize, Vec::new);
        let stand_in = grown(of_pool, tables.address(message_id).column as usize, || UNKNOWN);

        if *stand_in == UNKNOWN {
            let (_, slots) = &self.pools[pool as usize];
            let slots = if tables.lacks(Guard::PoolClasses) { &slots[slots.len() - 1..] } else { &slots[..] };
            *stand_in = classes.common_stand_in(tables, slots, message_id).unwrap_or(DROPPED);
            self.work += slots.len() as u64 / 2;
            self.heap_bytes += 32;
        }
        (*stand_in != DROPPED).then_some(*stand_in)
    }

    /// Returns the node and the pool that a pool becomes by an exchange. That pool has the image of each slot.
    pub(super) fn image(&mut self, images: &mut SlotImages<'_>, pool: PoolId, exchange: Exchange) -> (usize, PoolId) {
        let node = self.node(pool);
        let image_node = images.node(node, exchange);
        if let Some(&image) = self.images.get(&(pool, exchange)) {
            return (image_node, image);
        }

        let image_slots = self.slots(pool).iter().map(|slot| images.slot(node, *slot, exchange).1).collect();
        let image = self.intern(image_node, image_slots);
        self.images.insert((pool, exchange), image);
        (image_node, image)
    }

    /// Returns whether slots with one key have images with one key, under each sequence of these exchanges.
    ///
    /// It is enough to compare the image of each slot with the image of its key. The images get keys by that, so they
    /// join the list and are compared in their turn, which covers longer sequences.
    pub(super) fn has_symmetric_keys(&mut self, images: &mut SlotImages<'_>, exchanges: &[Exchange]) -> bool {
        for index in 0.. {
            let Some((node, slot)) = self.keys.nth_slot(index) else { break };
            let key = self.keys.of(node, slot);

            for &exchange in exchanges {
                let (image_node, image_of_slot) = images.slot(node, slot, exchange);
                let (_, image_of_key) = images.slot(node, key, exchange);
                if self.keys.of(image_node, image_of_slot) != self.keys.of(image_node, image_of_key) {
                    return false;
                }
            }
        }
        true
    }

    /// Returns the work so far in steps of the full search, without the calls of the model.
    pub(super) fn work(&self) -> u64 {
        self.work
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        let steps: usize = self.steps.iter().map(|steps| size_of_val(&steps[..])).sum();
        self.heap_bytes + steps + self.images.capacity() * 16 + self.key_images.bytes()
    }
}
