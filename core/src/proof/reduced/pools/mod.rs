//! Pools: a node is in all the volatile states at once that it can reach without saving.
//!
//! Take a coordinator that has logged "commit", sends that to five participants one by one, and collects their
//! acknowledgements. It has hundreds of slots, and a plain round combines each with the other nodes. But all have the same
//! storage, and `agreement` reads only that. So they form one pool, which has sent all five messages.
//!
//! A step is *inner* if it keeps the [key](keys::Keys) of its slot, records no fact, and gives no budget back. A *pool* is
//! a set of slots with one key. In a state it is closed under inner steps, whose messages are sent at once. The other
//! steps are *exits*, and only those branch.
//!
//! # Why "holds" is sound
//!
//! A state with pools stands for each plain state that has one slot of each pool, the same history, and at most its
//! messages and budgets. Take a step from such a plain state.
//!
//! 1. If it is inner, the same state stands for the result. An inner crash is not paid for, which only leaves more budget.
//!    A restart under `at_once` gives a budget back, so it is an exit: otherwise no second node could crash.
//! 2. If not, it is part of an exit. That has its facts and costs, and at least its messages and its slot.
//! 3. Conditions are evaluated on the keys, and read the same there. A property that reads whether a server leads
//!    separates the leader from the candidate, although both have saved the same term.
//! 4. A state covers another one only if each of its pools includes the other's. `{asked}` cannot follow `{refused}`.
//! 5. Messages are merged or dropped only if the classes of every slot allow it. A vote is stale for the leader in a
//!    pool, and the candidate beside it still needs it.
//! 6. Slots with one key must have images with one key. A property that reads only the first server's memory breaks
//!    that. An exit of that server is then an inner step of the second, so the image of a closed pool is not closed.
//!
//! More slots in a pool only add runs. In some of them a node's memory returns to an earlier value, so that a proposer
//! sends two values in one ballot. So a finding is no counterexample, and leaves its property to the plain rounds.

mod keys;

use std::collections::hash_map::Entry;
use std::rc::Rc;

use rustc_hash::FxHashMap;

use self::keys::Keys;
use super::classes::Classes;
use super::guards::Guard;
use super::images::{Exchange, Images};
use super::tables::{MessageId, Tables, is_affordable};
use crate::proof::bits::Bits;
use crate::store::{Numbered, grown};
use crate::system::{PropertySet, Word};

pub(super) type PoolId = u32;

const UNKNOWN: MessageId = MessageId::MAX;
const DEAD: MessageId = MessageId::MAX - 1;

/// All steps from a pool that are not inner, and have the same facts, costs and key afterwards.
pub(super) struct Exit {
    /// The first of them.
    pub(super) step: u32,
    pub(super) key: Word,
    pub(super) facts: Option<u32>,
    /// The slots before and after each.
    pub(super) edges: Vec<[Word; 2]>,
    pub(super) messages: Vec<MessageId>,
}

/// The steps of a slot, for the inputs that it has had. An input is 0, or 1 more than the column of a message.
#[derive(Default)]
struct SlotSteps {
    inputs: Bits,
    /// (input, step).
    inner: Vec<(u32, u32)>,
    leaving: Vec<(u32, u32)>,
}

/// A set of numbers that takes no time to empty.
#[derive(Default)]
struct Marks {
    generations: Vec<u64>,
    generation: u64,
}

impl Marks {
    fn clear(&mut self) {
        self.generation += 1;
    }

    /// Returns whether the number is new.
    #[inline]
    fn insert(&mut self, number: u32) -> bool {
        std::mem::replace(grown(&mut self.generations, number as usize, || u64::MAX), self.generation)
            != self.generation
    }
}

/// The pools of one round.
pub(super) struct Pools<'a> {
    judged: PropertySet,
    keys: Keys<'a>,
    key_images: Images<'a>,
    /// By node and key: its place in an order that most exits follow.
    ranks: FxHashMap<(usize, Word), u32>,
    /// The initial state, if the faults that it affords can be inner.
    free_budgets: Option<Box<[Word]>>,
    /// (node, ascending slots).
    all: Numbered<(usize, Rc<[Word]>)>,
    /// By pool and column: the message that stands for that one.
    filters: Vec<Vec<MessageId>>,
    images: FxHashMap<(PoolId, Exchange), PoolId>,
    /// By node and slot.
    steps: Vec<Vec<SlotSteps>>,
    /// Facts -> those of them that the round records.
    recorded_facts: FxHashMap<u32, Option<u32>>,
    /// The steps, slots and messages of the pool that is being closed.
    marks: [Marks; 3],
    calls_max: u64,
    heap_bytes: usize,
    work: u64,
}

impl<'a> Pools<'a> {
    pub(super) fn new(tables: &mut Tables<'a>, classes: &Classes, judged: PropertySet, has_free_faults: bool) -> Self {
        let readers = if tables.lacks(Guard::PoolReadings) { PropertySet::EMPTY } else { judged };
        let mut keys = Keys::new(tables.system(), readers);
        Self {
            judged,
            ranks: ranks(classes, &mut keys),
            keys,
            key_images: tables.images().emptied(),
            free_budgets: has_free_faults.then(|| tables.system().start().0),
            all: Numbered::default(),
            filters: Vec::new(),
            images: FxHashMap::default(),
            steps: (0..tables.node_count()).map(|_| Vec::new()).collect(),
            recorded_facts: FxHashMap::default(),
            marks: Default::default(),
            calls_max: u64::MAX,
            heap_bytes: 0,
            work: classes.edge_count() as u64,
        }
    }

    /// A pool may have no end. [`close`](Self::close) gives up when the tables have so many calls.
    pub(super) fn limit_calls(&mut self, calls_max: u64) {
        self.calls_max = calls_max;
    }

    /// The pool of these slots, which have one key.
    pub(super) fn of(&mut self, node: usize, mut slots: Vec<Word>) -> PoolId {
        slots.sort_unstable();
        slots.dedup();
        let bytes = 80 + size_of_val(&slots[..]);
        let (pool, is_new) = self.all.insert_full((node, slots.into()));
        self.heap_bytes += if is_new { bytes } else { 0 };
        pool as PoolId
    }

    pub(super) fn slots(&self, pool: PoolId) -> &[Word] {
        &self.all[pool as usize].1
    }

    pub(super) fn includes(&self, large: PoolId, small: PoolId) -> bool {
        let mut large = self.slots(large).iter();
        self.slots(small).iter().all(|slot| large.find(|other| *other >= slot) == Some(slot))
    }

    /// The key of a pool. It has [images](Self::key_images) from now on.
    pub(super) fn key(&mut self, pool: PoolId) -> Word {
        let (node, slots) = &self.all[pool as usize];
        let key = self.keys.of(*node, slots[0]);
        self.key_images.add_represented(*node, key, &mut |node, slot| self.keys.of(node, slot));
        key
    }

    pub(super) fn key_images(&mut self) -> &mut Images<'a> {
        &mut self.key_images
    }

    pub(super) fn rank(&self, node: usize, key: Word) -> u32 {
        self.ranks.get(&(node, key)).copied().unwrap_or(0)
    }

    /// The message that stands for this one in a pool of its receiver. `None` if it has no effect any more.
    #[inline]
    pub(super) fn filter(
        &mut self,
        tables: &Tables<'_>,
        classes: &mut Classes,
        pool: PoolId,
        message_id: MessageId,
    ) -> Option<MessageId> {
        let filter = grown(&mut self.filters, pool as usize, Vec::new);
        let first = grown(filter, tables.address(message_id).column as usize, || UNKNOWN);
        if *first == UNKNOWN {
            let slots = &self.all[pool as usize].1;
            let slots = if tables.lacks(Guard::PoolClasses) { &slots[slots.len() - 1..] } else { &slots[..] };
            *first = classes.filter_at_all(tables, slots, message_id).unwrap_or(DEAD);
            self.work += slots.len() as u64 / 2;
            self.heap_bytes += 32;
        }
        Some(*first).filter(|first| *first != DEAD)
    }

    /// The pool with all slots that inner steps reach, and what these steps send. `None` at the limit on calls.
    pub(super) fn close(
        &mut self,
        tables: &mut Tables<'_>,
        classes: &mut Classes,
        pool: PoolId,
        inbox: &[MessageId],
    ) -> Option<(PoolId, Vec<MessageId>)> {
        let inputs = inputs(tables, inbox);
        let node = self.all[pool as usize].0;
        let mut slots = self.slots(pool).to_vec();
        self.marks.iter_mut().for_each(Marks::clear);
        let [_, seen_slots, _] = &mut self.marks;
        slots.retain(|slot| seen_slots.insert(*slot));
        let mut sent = Vec::new();
        let mut done_count = 0;
        while let Some(&slot) = slots.get(done_count) {
            if tables.call_count() > self.calls_max {
                return None;
            }
            if !inputs.is_subset(&grown(&mut self.steps[node], slot as usize, SlotSteps::default).inputs) {
                self.add_steps(tables, classes, (node, slot), inbox);
            }
            let [seen_steps, seen_slots, seen_messages] = &mut self.marks;
            for &(input, step) in &self.steps[node][slot as usize].inner {
                if inputs.contains(input) && seen_steps.insert(step) {
                    let to = tables.step(step).word;
                    slots.extend(seen_slots.insert(to).then_some(to));
                    let messages = (0..).map_while(|index| tables.sent(step, index));
                    sent.extend(messages.filter(|message_id| seen_messages.insert(*message_id)));
                }
            }
            done_count += 1;
            self.work += 2;
        }
        Some((if slots.len() == self.slots(pool).len() { pool } else { self.of(node, slots) }, sent))
    }

    fn add_steps(
        &mut self,
        tables: &mut Tables<'_>,
        classes: &mut Classes,
        (node, slot): (usize, Word),
        inbox: &[MessageId],
    ) {
        let mut known = std::mem::take(&mut self.steps[node][slot as usize]);
        let key = self.keys.of(node, slot);
        for message_id in std::iter::once(None).chain(inbox.iter().copied().map(Some)) {
            let input = message_id.map_or(0, |message_id| 1 + tables.address(message_id).column);
            if known.inputs.contains(input) {
                continue;
            }
            known.inputs.insert(input);
            let list = tables.list(node, slot, message_id);
            for index in tables.indices(list) {
                let step = tables.step_of(list, index);
                let to = tables.step(step).word;
                let next_key = self.keys.of(node, to);
                let is_unrecorded = self.recorded(tables, step).is_none() || tables.lacks(Guard::PoolFacts);
                let is_inner = next_key == key && is_unrecorded && self.is_free(tables, step);
                let next_rank = self.rank(node, key) + 1;
                self.ranks.entry((node, next_key)).or_insert(next_rank);
                // An exit with costs becomes an edge when they are paid.
                if is_inner || tables.step(step).costs.is_empty() {
                    classes.add_edge(tables, node, slot, to);
                }
                let steps = if is_inner { &mut known.inner } else { &mut known.leaving };
                steps.push((input, step));
                self.heap_bytes += 16;
                self.work += 2;
            }
        }
        self.steps[node][slot as usize] = known;
    }

    /// Whether the costs of a step may be left out.
    fn is_free(&self, tables: &Tables<'_>, step: u32) -> bool {
        let costs = &tables.step(step).costs;
        if costs.iter().any(|(_, change)| *change > 0) {
            return tables.lacks(Guard::PoolRefunds);
        }
        // A second cost is for a harsher fault, such as a torn save, which few protocols survive any number of times.
        costs.is_empty() || costs.len() == 1 && self.free_budgets.as_ref().is_some_and(|it| is_affordable(costs, it))
    }

    fn recorded(&mut self, tables: &mut Tables<'_>, step: u32) -> Option<u32> {
        let facts = tables.step(step).facts?;
        *self.recorded_facts.entry(facts).or_insert_with(|| tables.take_facts(self.judged, facts))
    }

    /// The exits of a pool that was [closed](Self::close) with these messages.
    pub(super) fn exits(&mut self, tables: &mut Tables<'_>, pool: PoolId, inbox: &[MessageId]) -> Vec<Exit> {
        let inputs = inputs(tables, inbox);
        let (node, slots) = self.all[pool as usize].clone();
        let mut steps = Vec::new();
        for &slot in &*slots {
            let leaving = self.steps[node][slot as usize].leaving.iter();
            steps.extend(leaving.filter(|(input, _)| inputs.contains(*input)).map(|(_, step)| (*step, slot)));
        }
        self.work += (slots.len() + steps.len()) as u64;
        steps.sort_unstable();
        let mut exits: Vec<Exit> = Vec::new();
        for same in steps.chunk_by(|one, other| one.0 == other.0) {
            let step = same[0].0;
            let to = tables.step(step).word;
            let key = self.keys.of(node, to);
            let facts = self.recorded(tables, step);
            let fits =
                |it: &Exit| it.key == key && it.facts == facts && tables.step(it.step).costs == tables.step(step).costs;
            let place = exits.iter().position(fits).unwrap_or(exits.len());
            let exit = grown(&mut exits, place, || Exit { step, key, facts, edges: Vec::new(), messages: Vec::new() });
            exit.edges.extend(same.iter().map(|(_, from)| [*from, to]));
            exit.messages.extend((0..).map_while(|index| tables.sent(step, index)));
        }
        exits
    }

    /// The node and the pool that a pool becomes by an exchange.
    pub(super) fn image(&mut self, images: &mut Images<'_>, pool: PoolId, exchange: Exchange) -> (usize, PoolId) {
        let node = self.all[pool as usize].0;
        let there = images.node(node, exchange);
        let image = self.images.get(&(pool, exchange)).copied().unwrap_or_else(|| {
            let slots = self.slots(pool).iter().map(|slot| images.slot(node, *slot, exchange).1).collect();
            let image = self.of(there, slots);
            self.images.insert((pool, exchange), image);
            image
        });
        (there, image)
    }

    /// Whether slots with one key have images with one key, under each sequence of these exchanges.
    pub(super) fn has_symmetric_keys(&mut self, images: &mut Images<'_>, exchanges: &[Exchange]) -> bool {
        // The images get keys here, and so they are compared in their turn.
        for index in 0.. {
            let Some((node, slot)) = self.keys.nth_slot(index) else { break };
            let key = self.keys.of(node, slot);
            for &exchange in exchanges {
                let [(there, one), (_, other)] = [slot, key].map(|slot| images.slot(node, slot, exchange));
                if self.keys.of(there, one) != self.keys.of(there, other) {
                    return false;
                }
            }
        }
        true
    }

    pub(super) fn work(&self) -> u64 {
        self.work
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        let steps: usize = self.steps.iter().map(|steps| size_of_val(&steps[..])).sum();
        self.heap_bytes + steps + self.images.capacity() * 16 + self.key_images.bytes()
    }
}

/// See [`SlotSteps`].
fn inputs(tables: &Tables<'_>, inbox: &[MessageId]) -> Bits {
    inbox.iter().map(|message_id| 1 + tables.address(*message_id).column).chain([0]).collect()
}

/// The length of the longest path to each key in the graphs, as far as cycles allow.
fn ranks(classes: &Classes, keys: &mut Keys<'_>) -> FxHashMap<(usize, Word), u32> {
    let mut earlier: FxHashMap<(usize, Word), Vec<Word>> = FxHashMap::default();
    for (node, edge) in classes.edges() {
        let [from, to] = edge.map(|slot| keys.of(node, slot));
        earlier.entry((node, to)).or_default().extend((from != to).then_some(from));
    }
    let mut ranks = FxHashMap::default();
    let mut stack: Vec<_> = earlier.keys().map(|key| (*key, false)).collect();
    stack.sort_unstable();
    while let Some((key, is_ready)) = stack.pop() {
        let before = earlier.get(&key).into_iter().flatten().map(|from| (key.0, *from));
        if is_ready {
            let rank = before.map(|from| ranks[&from] + 1).max().unwrap_or(0);
            ranks.insert(key, rank);
        } else if let Entry::Vacant(entry) = ranks.entry(key) {
            entry.insert(0);
            stack.push((key, true));
            stack.extend(before.map(|from| (from, false)));
        }
    }
    ranks
}
