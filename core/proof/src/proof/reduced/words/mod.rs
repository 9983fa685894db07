//! How does a round number the nodes with their inboxes, and when does one inbox include another?
//!
//! A *slot* is a node's state without its inbox. A *word* is the number of a node, a slot and an inbox. An inbox is a
//! set, and has only *stand-ins*: each message is replaced by the first of its [class](super::classes), or dropped if
//! it has no effect any more. The classes are fixed for one *round* of the search, so each round has its own words.
//!
//! # Example
//!
//! An acceptor has promised ballot 2, and ignores lower ballots forever.
//!
//! ```text
//! word 7 = (promised 2, {})
//! word 7 + Prepare(1) = word 7                                  the message is dropped, so it is not new
//! word 7 + Prepare(3) = word 8 = (promised 2, {Prepare(3)})
//! ```
//!
//! Word 8 *covers* word 7: it has the same slot and at least its messages, so it has all its steps.
//!
//! In a round with [pools](super::pools), a word has a set of slots in the place of one. Such a *pool* has a *key*,
//! which is a slot that the round's conditions cannot tell from its members. The word shows that key as its slot.
//!
//! | file | contains |
//! |---|---|
//! | `moves` | the types for the steps of a word |
//! | `steps` | computing these steps; sending messages, and answering them |
//! | `with_pools` | the words and steps of a round with pools |

mod moves;
mod steps;
mod with_pools;

use std::rc::Rc;

use quorate_system::store::Numbered;
use quorate_system::system::{PropertySet, Word};
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

pub(super) use self::moves::WordMove;
use self::moves::{Dispatch, WordSteps};
pub(super) use self::steps::ANSWERS_MAX;
use super::classes::MessageClasses;
use super::images::{Exchange, SlotImages, mixed_hash};
use super::pools::{PoolId, Pools};
use super::tables::{Cache, MessageId, StepId, StepTables};

/// A word for each node, then the history, then the budgets.
pub(super) type RoundState = SmallVec<Word, 16>;

/// What a word stands for.
#[derive(Clone, PartialEq, Eq, Hash)]
struct WordContents {
    node: u32,
    /// A pool if the round has pools, and otherwise a slot.
    slot_or_pool: u32,
    /// Stand-ins, ascending and distinct.
    inbox: Box<[MessageId]>,
}

/// What the hot loops read of a word, without following a pointer.
#[derive(Clone, Copy)]
struct WordSummary {
    /// The slot, or the key of the pool.
    slot: Word,
    rank: u32,
    /// A bit for each message of the inbox: its index among all messages to the node, modulo 128.
    columns: [u64; 2],
    /// Whether all these indices are below 128, so that `columns` determines the inbox.
    is_exact: bool,
    /// A bit for the hash of each slot in the pool, modulo 32. It is 0 exactly if the round has no pools.
    members: u32,
}

/// The words of one round. It also holds the tables and the classes, which pass from round to round.
pub(super) struct RoundWords<'a> {
    tables: StepTables<'a>,
    classes: MessageClasses,
    /// The properties of the round. Without any there is no history, and every step is invisible.
    judged: PropertySet,
    /// Those of them that see the steps of nodes.
    watchers: PropertySet,

    /// Indexed by word.
    contents: Numbered<WordContents>,
    /// Indexed by word.
    summaries: Vec<WordSummary>,
    /// Indexed by word: its steps, once they were needed.
    steps: Vec<Option<Rc<WordSteps>>>,
    /// The ascending lists of messages that a step sends to one node.
    bundles: Numbered<Box<[MessageId]>>,
    /// Maps a word and a bundle to the word that also has these messages.
    after_bundles: FxHashMap<(Word, u32), Word>,
    /// Maps a word and a step with costs to the word after that step.
    after_paid_steps: FxHashMap<(Word, StepId), Word>,
    /// Maps the facts of a step to the part of them that the round records.
    recorded_facts: FxHashMap<u32, Option<u32>>,

    pools: Option<Pools<'a>>,
    /// Maps a pool that is not closed under the steps of an inbox, and that inbox, to the word of the closed pool.
    closures: FxHashMap<(PoolId, Box<[MessageId]>), Word>,
    /// Indexed by word: what the steps within its pool send. This is apart from `steps`, which most words never need.
    inner_sends: Vec<Option<Rc<[Dispatch]>>>,

    heap_bytes: usize,
    work: u64,
    is_endless: bool,
}

impl<'a> RoundWords<'a> {
    /// Creates a table without words, for a round that evaluates the properties `judged`.
    pub(super) fn new(tables: StepTables<'a>, classes: MessageClasses, judged: PropertySet) -> Self {
        Self {
            watchers: tables.watchers(judged),
            tables,
            classes,
            judged,
            contents: Numbered::default(),
            summaries: Vec::new(),
            steps: Vec::new(),
            bundles: Numbered::default(),
            after_bundles: FxHashMap::default(),
            after_paid_steps: FxHashMap::default(),
            recorded_facts: FxHashMap::default(),
            pools: None,
            closures: FxHashMap::default(),
            inner_sends: Vec::new(),
            heap_bytes: 0,
            work: 0,
            is_endless: false,
        }
    }

    /// Returns the empty table of the next round, which uses the classes of the last inference. It takes the tables and
    /// the classes away, so `self` must not be used afterwards.
    pub(super) fn hand_over(&mut self, judged: PropertySet) -> Self {
        let empty_tables = StepTables::new(self.tables.system(), Cache::default());
        let tables = std::mem::replace(&mut self.tables, empty_tables);
        let mut classes = std::mem::replace(&mut self.classes, MessageClasses::new(&[], 0));

        classes.begin_round();
        Self::new(tables, classes, judged)
    }

    #[inline]
    pub(super) fn tables(&mut self) -> &mut StepTables<'a> {
        &mut self.tables
    }

    pub(super) fn tables_and_classes(&mut self) -> (&mut StepTables<'a>, &mut MessageClasses) {
        (&mut self.tables, &mut self.classes)
    }

    /// Returns the table of images for the values of [`slot`](Self::slot): slots, or the keys of pools.
    #[inline]
    pub(super) fn images(&mut self) -> &mut SlotImages<'a> {
        match &mut self.pools {
            Some(pools) => pools.key_images(),
            None => self.tables.images(),
        }
    }

    #[inline]
    pub(super) fn has_pools(&self) -> bool {
        self.pools.is_some()
    }

    /// Returns whether answers have caused new answers without end, or a pool was too large. Words then lack messages
    /// or slots, so the round must not count.
    pub(super) fn is_endless(&self) -> bool {
        self.is_endless
    }

    /// Returns the word of a node in its first slot, with an empty inbox.
    pub(super) fn first_word(&mut self, node: usize, slot: Word) -> Word {
        let slot_or_pool = match &mut self.pools {
            Some(pools) => pools.intern(node, vec![slot]),
            None => slot,
        };
        self.word(node, slot_or_pool, Vec::new())
    }

    /// Returns the word of a slot or a pool that has these messages, in any order. A pool first grows by the slots that
    /// the messages let it reach.
    fn word(&mut self, node: usize, slot_or_pool: u32, messages: Vec<MessageId>) -> Word {
        let inbox = self.filtered_inbox(slot_or_pool, messages);
        if self.has_pools() {
            self.closed_word(node, slot_or_pool, inbox)
        } else {
            self.intern(node, slot_or_pool, inbox)
        }
    }

    /// Returns the inbox that stands for some messages at a slot or a pool of their receiver: their stand-ins,
    /// ascending and distinct.
    fn filtered_inbox(&mut self, slot_or_pool: u32, mut messages: Vec<MessageId>) -> Box<[MessageId]> {
        self.work += 10 + messages.len() as u64 / 2;

        let mut kept_count = 0;
        for index in 0..messages.len() {
            let stand_in = match &mut self.pools {
                Some(pools) => pools.stand_in(&self.tables, &mut self.classes, slot_or_pool, messages[index]),
                None => self.classes.stand_in(&self.tables, slot_or_pool, messages[index]),
            };
            if let Some(stand_in) = stand_in {
                messages[kept_count] = stand_in;
                kept_count += 1;
            }
        }
        messages.truncate(kept_count);

        messages.sort_unstable();
        messages.dedup();
        messages.into()
    }

    /// Returns the word with exactly these contents, and numbers it if it is new. The inbox must be filtered.
    fn intern(&mut self, node: usize, slot_or_pool: u32, inbox: Box<[MessageId]>) -> Word {
        debug_assert!(inbox.is_sorted(), "an inbox is ascending");
        let (index, is_new) = self.contents.insert_full(WordContents { node: node as u32, slot_or_pool, inbox });
        let word = index as Word;

        if is_new {
            let summary = self.summarise(word);
            self.summaries.push(summary);
            self.steps.push(None);
            self.heap_bytes += size_of_val(self.inbox(word)) + 16;
        }
        word
    }

    /// Computes the summary of a word from its contents.
    fn summarise(&mut self, word: Word) -> WordSummary {
        let WordContents { node, slot_or_pool, ref inbox } = self.contents[word as usize];
        let mut summary = WordSummary { slot: slot_or_pool, rank: 0, columns: [0; 2], is_exact: true, members: 0 };

        if let Some(pools) = &mut self.pools {
            summary.slot = pools.key(slot_or_pool);
            summary.rank = pools.rank(node as usize, summary.slot);
            for slot in pools.slots(slot_or_pool) {
                summary.members |= 1 << (mixed_hash(slot) % u32::BITS);
            }
        } else {
            summary.rank = self.classes.rank(node as usize, slot_or_pool);
        }

        for &message_id in inbox {
            let column = self.tables.address(message_id).column;
            summary.columns[column as usize / 64 % 2] |= 1 << (column % 64);
            summary.is_exact &= column < 128;
        }
        summary
    }

    fn node(&self, word: Word) -> usize {
        self.contents[word as usize].node as usize
    }

    /// Returns the slot of a word, or the key of its pool.
    #[inline]
    pub(super) fn slot(&self, word: Word) -> Word {
        self.summaries[word as usize].slot
    }

    /// Returns all slots that a word stands for: those of its pool, or its only one.
    pub(super) fn slots(&self, word: Word) -> &[Word] {
        let slot_or_pool = &self.contents[word as usize].slot_or_pool;
        match &self.pools {
            Some(pools) => pools.slots(*slot_or_pool),
            None => std::slice::from_ref(slot_or_pool),
        }
    }

    pub(super) fn inbox(&self, word: Word) -> &[MessageId] {
        &self.contents[word as usize].inbox
    }

    /// Returns the position of a word's slot in an order that most steps of its node follow.
    #[inline]
    pub(super) fn rank(&self, word: Word) -> u32 {
        self.summaries[word as usize].rank
    }

    /// Replaces each word of a state by its slot. The result is a state of the system, in which conditions can be
    /// evaluated.
    #[inline]
    pub(super) fn without_inboxes(&self, state: &[Word]) -> RoundState {
        let mut slots = RoundState::from(state);
        for word in &mut slots[..self.tables.node_count()] {
            *word = self.slot(*word);
        }
        slots
    }

    /// Returns whether `large` has all messages of `small`, and all slots of its pool. Both words must belong to one
    /// node and have the same [`slot`](Self::slot).
    #[inline]
    pub(super) fn covers(&self, large: Word, small: Word) -> bool {
        if large == small {
            return true;
        }
        let of_large = &self.summaries[large as usize];
        let of_small = &self.summaries[small as usize];

        // A missing bit proves that a message is missing. The converse holds only if no two messages share a bit.
        let missing = of_small.columns[0] & !of_large.columns[0] | of_small.columns[1] & !of_large.columns[1];
        missing == 0
            && (of_large.is_exact && of_small.is_exact || self.has_all_messages(large, small))
            && (of_small.members == 0 || self.has_all_slots(large, small))
    }

    /// Returns whether the inbox of `large` includes that of `small`. Both are ascending, so one pass over each is
    /// enough.
    fn has_all_messages(&self, large: Word, small: Word) -> bool {
        let mut rest_of_large = self.inbox(large).iter();
        for message_id in self.inbox(small) {
            if !rest_of_large.any(|other| other == message_id) {
                return false;
            }
        }
        true
    }

    /// Returns the node and the word that a word becomes by these exchanges, each of which swaps two nodes.
    pub(super) fn image(&mut self, word: Word, exchanges: &[Exchange]) -> (u32, Word) {
        let WordContents { node, mut slot_or_pool, mut inbox } = self.contents[word as usize].clone();
        let mut node = node as usize;
        for &exchange in exchanges {
            (node, slot_or_pool) = match &mut self.pools {
                Some(pools) => pools.image(self.tables.images(), slot_or_pool, exchange),
                None => self.tables.images().slot(node, slot_or_pool, exchange),
            };
            for message_id in &mut inbox {
                *message_id = self.tables.image_of_message(*message_id, exchange);
            }
        }

        // The image of a stand-in need not be the first of its class, so the inbox is filtered again. A pool is not
        // closed again: in a round that counts, the image of a closed pool is closed.
        let inbox = self.filtered_inbox(slot_or_pool, inbox.into());
        (node as u32, self.intern(node, slot_or_pool, inbox))
    }

    /// Writes what a word adds to the *signature* of each node, a number that describes the node without its name.
    ///
    /// The upper half is for the role of that node in the word's slot. The lower half grows with each message of the
    /// inbox that the node has sent or receives, by an amount that is the same for all images of the message.
    pub(super) fn write_signatures(&mut self, word: Word, signatures: &mut [u64]) {
        let node = self.node(word);
        let slot = self.slot(word);
        for (signature, of_slot) in signatures.iter_mut().zip(self.images().signatures(node, slot)) {
            *signature = u64::from(*of_slot) << u32::BITS;
        }

        for &message_id in self.inbox(word) {
            let address = self.tables.address(message_id);
            for (end, node) in [address.sender, address.receiver].into_iter().enumerate() {
                // Each weight is between 2^16 and 2^17, so more messages tend to give a larger sum.
                let weight = 1 << 16 | mixed_hash((address.orbit, end)) >> 16;
                signatures[node as usize] = signatures[node as usize].wrapping_add(weight.into());
            }
        }
    }

    /// Returns two nodes whose exchange does not preserve a delivery that some word allows, if such nodes are known.
    /// The round has then relied on a symmetry that the system lacks.
    pub(super) fn irregularity(&self) -> Option<[usize; 2]> {
        if !self.classes.has_irregular() {
            return None;
        }

        for word in 0..self.contents.len() as Word {
            for &slot in self.slots(word) {
                for &message_id in self.inbox(word) {
                    if let Some(pair) = self.classes.irregularity(slot, self.tables.receipt(message_id)) {
                        return Some(pair);
                    }
                }
            }
        }
        None
    }

    /// Returns the work on the words and pools of this round, in steps of the full search.
    pub(super) fn work(&self) -> u64 {
        self.work + self.pools.as_ref().map_or(0, Pools::work)
    }

    /// Returns the work on the tables and the classes, in this round and all earlier ones.
    pub(super) fn shared_work(&self) -> u64 {
        self.tables.work() + self.classes.work()
    }

    /// Estimates the bytes in use, with those of the tables and the classes.
    pub(super) fn bytes(&self) -> usize {
        let memos = (self.after_bundles.capacity() + self.after_paid_steps.capacity()) * 16;
        let pools = self.pools.as_ref().map_or(0, Pools::bytes);
        self.contents.capacity() * 80 + pools + self.heap_bytes + memos + self.tables.bytes() + self.classes.bytes()
    }
}
