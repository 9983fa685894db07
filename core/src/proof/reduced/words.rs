//! Slots with inboxes, and their steps. A *word* is the number of one.
//!
//! In a round with [pools](super::pools), a word has a pool in the place of its slot, and shows the key as its slot.

use std::rc::Rc;

use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::classes::Classes;
use super::guards::Guard;
use super::images::{Exchange, Images, mixed};
use super::pools::{Exit, PoolId, Pools};
use super::tables::{Cache, MessageId, Tables, is_answer};
use crate::store::{Numbered, grown};
use crate::system::{PropertySet, Word};

/// How often nodes may answer in a row.
pub(super) const ANSWERS_MAX: usize = 2_000;

/// A word for each node, the history, and the budgets.
pub(super) type State = SmallVec<[Word; 16]>;

/// A receiver, and the number of a list of messages to it.
pub(super) type Send = (u32, u32);

/// A step from a word that is no answer.
pub(super) struct Move {
    /// Its number in the tables.
    pub(super) step: u32,
    /// The node after it. `None` if it has costs: the slot after it then counts as reached only once they are paid.
    pub(super) word: Option<Word>,
    /// If it leaves a pool only to record facts: the node with the slots before and after it.
    pub(super) joined: Option<Word>,
    pub(super) sends: Box<[Send]>,
    /// Those of its facts that the round records.
    pub(super) facts: Option<u32>,
    /// Whether a condition of the round may see it.
    pub(super) is_visible: bool,
    /// Whether it waits for a later step of its node, if it sends nothing new.
    pub(super) may_wait: bool,
}

/// The steps from a word.
pub(super) struct Row {
    pub(super) answers: Box<[Send]>,
    pub(super) moves: Box<[Move]>,
}

/// What the hot loops read of a word.
#[derive(Clone, Copy)]
struct Brief {
    slot: Word,
    rank: u32,
    /// A bit for the column of each message, modulo the width.
    columns: [u64; 2],
    /// Whether all columns are below the width.
    is_exact: bool,
    /// A bit for the hash of each slot in its pool.
    members: u32,
}

/// The words of one round. Their inboxes are filtered by its classes.
pub(super) struct Words<'a> {
    tables: Tables<'a>,
    classes: Classes,
    pools: Option<Pools<'a>>,
    /// (pool that is not closed, inbox) -> word.
    closed: FxHashMap<(PoolId, Box<[MessageId]>), Word>,
    /// By word: what the inner steps of its pool send. Most words need no row.
    inner_sends: Vec<Option<Rc<[Send]>>>,
    /// (node, slot or pool, ascending messages).
    all: Numbered<(u32, Word, Box<[MessageId]>)>,
    briefs: Vec<Brief>,
    rows: Vec<Option<Rc<Row>>>,
    bundles: Numbered<Box<[MessageId]>>,
    /// (word, bundle) -> word.
    added: FxHashMap<(Word, u32), Word>,
    /// (word, step with costs) -> word.
    paid: FxHashMap<(Word, u32), Word>,
    /// The properties of the round. Without any there is no history, and every step is invisible.
    judged: PropertySet,
    /// Facts -> those of them that the round records.
    recorded_facts: FxHashMap<u32, Option<u32>>,
    heap_bytes: usize,
    work: u64,
    is_endless: bool,
}

impl<'a> Words<'a> {
    pub(super) fn new(tables: Tables<'a>, classes: Classes, judged: PropertySet) -> Self {
        Self {
            tables,
            classes,
            pools: None,
            closed: FxHashMap::default(),
            inner_sends: Vec::new(),
            all: Numbered::default(),
            briefs: Vec::new(),
            rows: Vec::new(),
            bundles: Numbered::default(),
            added: FxHashMap::default(),
            paid: FxHashMap::default(),
            judged,
            recorded_facts: FxHashMap::default(),
            heap_bytes: 0,
            work: 0,
            is_endless: false,
        }
    }

    /// The words of the next round, which take over the tables and the classes.
    pub(super) fn hand_over(&mut self, judged: PropertySet) -> Self {
        let empty = Tables::new(self.tables.system(), Cache::default());
        self.classes.begin_round();
        Self::new(
            std::mem::replace(&mut self.tables, empty),
            std::mem::replace(&mut self.classes, Classes::new(&[], 0)),
            judged,
        )
    }

    /// The images of what [`slot`](Self::slot) returns.
    #[inline]
    pub(super) fn images(&mut self) -> &mut Images<'a> {
        self.pools.as_mut().map_or(self.tables.images(), Pools::key_images)
    }

    #[inline]
    pub(super) fn tables(&mut self) -> &mut Tables<'a> {
        &mut self.tables
    }

    /// What outlives the round.
    pub(super) fn shared(&mut self) -> (&mut Tables<'a>, &mut Classes) {
        (&mut self.tables, &mut self.classes)
    }

    /// Two nodes whose exchange does not preserve the delivery of a message in some inbox.
    pub(super) fn irregularity(&self) -> Option<[usize; 2]> {
        self.all.iter().take_while(|_| self.classes.has_irregular()).find_map(|(_, slot, inbox)| {
            let slots = self.pools.as_ref().map_or(std::slice::from_ref(slot), |pools| pools.slots(*slot));
            let at =
                |slot: &Word| inbox.iter().find_map(|it| self.classes.irregularity(*slot, self.tables.receipt(*it)));
            slots.iter().find_map(at)
        })
    }

    /// Whether [`answer`](Self::answer) has given up, or a pool was too large.
    pub(super) fn is_endless(&self) -> bool {
        self.is_endless
    }

    /// The word of a slot without messages.
    pub(super) fn first_word(&mut self, node: usize, slot: Word) -> Word {
        let slot = self.pools.as_mut().map_or(slot, |pools| pools.of(node, vec![slot]));
        self.word(node, slot, Vec::new())
    }

    /// The word of a slot or a pool with these messages.
    fn word(&mut self, node: usize, slot: Word, messages: Vec<MessageId>) -> Word {
        let inbox = self.filtered(slot, messages);
        if self.has_pools() { self.close(node, slot, inbox) } else { self.intern(node, slot, inbox) }
    }

    fn filtered(&mut self, slot: Word, mut messages: Vec<MessageId>) -> Box<[MessageId]> {
        self.work += 10 + messages.len() as u64 / 2;
        messages.retain_mut(|message_id| {
            let first = match &mut self.pools {
                Some(pools) => pools.filter(&self.tables, &mut self.classes, slot, *message_id),
                None => self.classes.filter(&self.tables, slot, *message_id),
            };
            first.map(|first| *message_id = first).is_some()
        });
        messages.sort_unstable();
        messages.dedup();
        messages.into()
    }

    fn intern(&mut self, node: usize, slot: Word, inbox: Box<[MessageId]>) -> Word {
        let (word, is_new) = self.all.insert_full((node as u32, slot, inbox));
        if is_new {
            let mut brief = Brief { slot, rank: 0, columns: [0; 2], is_exact: true, members: 0 };
            if let Some(pools) = &mut self.pools {
                brief.slot = pools.key(slot);
                brief.rank = pools.rank(node, brief.slot);
                brief.members = pools.slots(slot).iter().fold(0, |bits, slot| bits | 1 << (mixed(slot) % u32::BITS));
            } else {
                brief.rank = self.classes.rank(node, slot);
            }
            for column in self.all[word].2.iter().map(|message_id| self.tables.address(*message_id).column) {
                brief.columns[column as usize / 64 % 2] |= 1 << (column % 64);
                brief.is_exact &= column < 128;
            }
            self.briefs.push(brief);
            self.rows.push(None);
            self.heap_bytes += size_of_val(&*self.all[word].2) + 16;
        }
        word as Word
    }

    #[inline]
    pub(super) fn slot(&self, word: Word) -> Word {
        self.briefs[word as usize].slot
    }

    pub(super) fn inbox(&self, word: Word) -> &[MessageId] {
        &self.all[word as usize].2
    }

    /// A state without its inboxes, which is one of the system.
    #[inline]
    pub(super) fn slots(&self, state: &[Word]) -> State {
        let mut slots = State::from_slice(state);
        slots[..self.tables.node_count()].iter_mut().for_each(|word| *word = self.slot(*word));
        slots
    }

    #[inline]
    pub(super) fn rank(&self, word: Word) -> u32 {
        self.briefs[word as usize].rank
    }

    /// Whether the first of two words of one slot has all the messages of the second, and all of its pool.
    #[inline]
    pub(super) fn covers(&self, large: Word, small: Word) -> bool {
        large == small || {
            let (one, other) = (&self.briefs[large as usize], &self.briefs[small as usize]);
            (other.columns[0] & !one.columns[0] | other.columns[1] & !one.columns[1]) == 0
                && (one.is_exact && other.is_exact || self.has_all_messages(large, small))
                && (other.members == 0 || self.has_all_slots(large, small))
        }
    }

    fn has_all_messages(&self, large: Word, small: Word) -> bool {
        let mut large = self.all[large as usize].2.iter();
        self.all[small as usize].2.iter().all(|message_id| large.any(|other| other == message_id))
    }

    /// Sends messages. Returns a bit for each node to which one was new.
    #[inline]
    pub(super) fn send(&mut self, state: &mut [Word], sends: &[Send]) -> u64 {
        let mut changed = 0;
        for &(receiver, bundle) in sends {
            let before = state[receiver as usize];
            let after = self.added.get(&(before, bundle)).copied().unwrap_or_else(|| self.add(before, bundle));
            state[receiver as usize] = after;
            changed |= u64::from(after != before) << receiver;
        }
        changed
    }

    #[cold]
    fn add(&mut self, word: Word, bundle: u32) -> Word {
        let (node, slot, inbox) = &self.all[word as usize];
        let after = self.word(*node as usize, *slot, [&inbox[..], &self.bundles[bundle as usize]].concat());
        self.added.insert((word, bundle), after);
        after
    }

    /// Groups messages by their receivers.
    pub(super) fn bundled(&mut self, mut messages: Vec<MessageId>) -> Box<[Send]> {
        let receiver = |message_id: &MessageId| self.tables.address(*message_id).receiver;
        messages.sort_unstable_by_key(|message_id| (receiver(message_id), *message_id));
        messages.dedup();
        let bundles = messages.chunk_by(|one, other| receiver(one) == receiver(other));
        bundles.map(|bundle| (receiver(&bundle[0]), self.bundles.insert_full(bundle.into()).0 as u32)).collect()
    }

    /// Lets the nodes with a bit in `changed` answer, and then those that get the answers. Returns whether any message
    /// was new.
    #[inline]
    pub(super) fn answer(&mut self, state: &mut [Word], mut changed: u64) -> bool {
        let (mut is_new, mut left) = (false, if self.is_endless { 0 } else { ANSWERS_MAX });
        while changed != 0 {
            if left == 0 {
                self.is_endless = true;
                break;
            }
            left -= 1;
            let word = state[changed.trailing_zeros() as usize];
            let news = if self.has_pools() {
                let sends = self.inner_sends(word);
                self.send(state, &sends)
            } else {
                let row = self.row(word);
                self.send(state, &row.answers)
            };
            (changed, is_new) = (changed & (changed - 1) | news, is_new || news != 0);
        }
        is_new
    }

    #[inline]
    pub(super) fn row(&mut self, word: Word) -> Rc<Row> {
        match &self.rows[word as usize] {
            Some(row) => Rc::clone(row),
            None => self.new_row(word),
        }
    }

    #[cold]
    fn new_row(&mut self, word: Word) -> Rc<Row> {
        let row = Rc::new(if self.has_pools() { self.row_of_pool(word) } else { self.row_of_slot(word) });
        self.heap_bytes += 80 + row.moves.len() * (size_of::<Move>() + 16);
        Rc::clone(self.rows[word as usize].insert(row))
    }

    fn row_of_slot(&mut self, word: Word) -> Row {
        let (node, slot, inbox) = self.all[word as usize].clone();
        let (mut enabled, mut answers, mut moves) = (Vec::new(), Vec::new(), Vec::new());
        self.tables.enabled(node as usize, slot, &inbox, &mut enabled);
        for (step, _) in enabled {
            let messages: Vec<MessageId> = (0..).map_while(|index| self.tables.sent(step, index)).collect();
            if is_answer(self.tables.step(step), slot) {
                answers.extend(messages);
                continue;
            }
            let sends = self.bundled(messages);
            let after = self.tables.step(step).costs.is_empty().then(|| self.after(word, step));
            moves.push(Move { word: after, ..self.new_move(node as usize, slot, step, sends) });
        }
        Row { answers: self.bundled(answers), moves: moves.into() }
    }

    /// A move without the words after it.
    fn new_move(&mut self, node: usize, slot: Word, step: u32, sends: Box<[Send]>) -> Move {
        let facts = self.tables.step(step).facts.and_then(|facts| self.recorded(facts));
        let taken = self.tables.step(step);
        let is_seen = || self.tables.system().is_seen_by(self.readers(Guard::GroupReadings), node, [slot, taken.word]);
        let is_visible = facts.is_some() || taken.is_visible && !self.judged.is_empty() && is_seen();
        // Another node may need the budget before this one takes its next step.
        let refunds = taken.costs.iter().any(|(_, change)| *change > 0) && !self.tables.lacks(Guard::Refunds);
        let may_wait = !is_visible && !refunds || taken.is_fault && self.tables.lacks(Guard::SeenFaults);
        Move { step, word: None, joined: None, sends, facts, is_visible, may_wait }
    }

    fn recorded(&mut self, facts: u32) -> Option<u32> {
        let readers = self.readers(Guard::GroupFacts);
        *self.recorded_facts.entry(facts).or_insert_with(|| self.tables.take_facts(readers, facts))
    }

    /// The properties of the round, or only the first without the guard.
    fn readers(&self, guard: Guard) -> PropertySet {
        let first = self.judged.iter().next().filter(|_| self.tables.lacks(guard));
        first.map_or(self.judged, |first| PropertySet::EMPTY.with(first))
    }

    /// The word after a step, which becomes an edge of the node's graph.
    fn after(&mut self, word: Word, step: u32) -> Word {
        let ((node, slot, inbox), to) = (&self.all[word as usize], self.tables.step(step).word);
        self.classes.add_edge(&mut self.tables, *node as usize, *slot, to);
        self.word(*node as usize, to, inbox.to_vec())
    }

    /// The word after a step whose costs were paid.
    pub(super) fn after_paid(&mut self, word: Word, step: u32) -> Word {
        self.paid.get(&(word, step)).copied().unwrap_or_else(|| {
            let after = if self.has_pools() { self.after_paid_exit(word, step) } else { self.after(word, step) };
            self.paid.insert((word, step), after);
            after
        })
    }

    /// The node and the word that a word becomes by these exchanges.
    pub(super) fn image(&mut self, word: Word, exchanges: &[Exchange]) -> (u32, Word) {
        let (node, mut slot, mut inbox) = self.all[word as usize].clone();
        let mut node = node as usize;
        for &exchange in exchanges {
            (node, slot) = match &mut self.pools {
                Some(pools) => pools.image(self.tables.images(), slot, exchange),
                None => self.tables.images().slot(node, slot, exchange),
            };
            inbox.iter_mut().for_each(|message_id| *message_id = self.tables.image_of_message(*message_id, exchange));
        }
        // In a round that counts, the image of a closed pool is closed.
        let inbox = self.filtered(slot, inbox.into());
        (node as u32, self.intern(node, slot, inbox))
    }

    /// Writes what a word adds to the signature of each node. The lower half grows with the messages to it and from it.
    pub(super) fn write_signatures(&mut self, word: Word, signatures: &mut [u64]) {
        let node = self.all[word as usize].0 as usize;
        let slot = self.slot(word);
        for (signature, of_slot) in signatures.iter_mut().zip(self.images().signatures(node, slot)) {
            *signature = u64::from(*of_slot) << u32::BITS;
        }
        for address in self.inbox(word).iter().map(|message_id| self.tables.address(*message_id)) {
            for (end, node) in [address.sender, address.receiver].into_iter().enumerate() {
                let weight = 1 << 16 | mixed((address.orbit, end)) >> 16;
                signatures[node as usize] = signatures[node as usize].wrapping_add(weight.into());
            }
        }
    }

    /// The work on the words of this round.
    pub(super) fn work(&self) -> u64 {
        self.work + self.pools.as_ref().map_or(0, Pools::work)
    }

    /// The work on the tables and the classes, in all rounds.
    pub(super) fn shared_work(&self) -> u64 {
        self.tables.work() + self.classes.work()
    }

    /// An estimate of the bytes in use, with those of the tables and the classes.
    pub(super) fn bytes(&self) -> usize {
        let memos = (self.added.capacity() + self.paid.capacity()) * 16;
        let pools = self.pools.as_ref().map_or(0, Pools::bytes);
        self.all.capacity() * 80 + pools + self.heap_bytes + memos + self.tables.bytes() + self.classes.bytes()
    }
}

const HAS_POOLS: &str = "the round has pools";

/// The words of pools.
impl Words<'_> {
    /// Gives pools to a round that has not begun.
    pub(super) fn use_pools(&mut self, has_free_faults: bool) {
        debug_assert!(self.all.is_empty());
        self.pools = Some(Pools::new(&mut self.tables, &self.classes, self.judged, has_free_faults));
    }

    #[inline]
    pub(super) fn has_pools(&self) -> bool {
        self.pools.is_some()
    }

    /// See [`Pools::limit_calls`].
    pub(super) fn limit_calls(&mut self, calls_max: u64) {
        self.pools.as_mut().expect(HAS_POOLS).limit_calls(calls_max);
    }

    /// See [`Pools::has_symmetric_keys`].
    pub(super) fn has_symmetric_keys(&mut self, exchanges: &[Exchange]) -> bool {
        self.pools.as_mut().expect(HAS_POOLS).has_symmetric_keys(self.tables.images(), exchanges)
    }

    fn has_all_slots(&self, large: Word, small: Word) -> bool {
        let may_have = self.briefs[small as usize].members & !self.briefs[large as usize].members == 0;
        let [large, small] = [large, small].map(|word| self.all[word as usize].1);
        large == small
            || may_have && self.pools.as_ref().expect(HAS_POOLS).includes(large, small)
            || self.tables.lacks(Guard::CoveredPools)
    }

    /// The word after all inner steps. They lead to later slots, so the inbox needs no other filter.
    fn close(&mut self, node: usize, pool: PoolId, inbox: Box<[MessageId]>) -> Word {
        let unclosed = (node as u32, pool, inbox);
        if let Some(word) = self.all.get_index_of(&unclosed) {
            return word as Word;
        }
        let unclosed = (pool, unclosed.2);
        if let Some(word) = self.closed.get(&unclosed) {
            return *word;
        }
        let (closed, sends) = self.take_inner_steps(pool, &unclosed.1);
        let word = self.intern(node, closed, unclosed.1.clone());
        *grown(&mut self.inner_sends, word as usize, || None) = Some(sends);
        if closed != pool {
            self.heap_bytes += 48 + size_of_val(&*unclosed.1);
            self.closed.insert(unclosed, word);
        }
        word
    }

    fn take_inner_steps(&mut self, pool: PoolId, inbox: &[MessageId]) -> (PoolId, Rc<[Send]>) {
        let closed = self.pools.as_mut().expect(HAS_POOLS).close(&mut self.tables, &mut self.classes, pool, inbox);
        self.is_endless |= closed.is_none();
        self.heap_bytes += 64;
        let (closed, sent) = closed.unwrap_or((pool, Vec::new()));
        (closed, self.bundled(sent).into())
    }

    fn inner_sends(&mut self, word: Word) -> Rc<[Send]> {
        if let Some(sends) = grown(&mut self.inner_sends, word as usize, || None) {
            return Rc::clone(sends);
        }
        let (_, pool, inbox) = self.all[word as usize].clone();
        let (_, sends) = self.take_inner_steps(pool, &inbox);
        Rc::clone(self.inner_sends[word as usize].insert(sends))
    }

    fn exits(&mut self, word: Word) -> Vec<Exit> {
        // The slots of an image may not have their steps yet.
        self.inner_sends(word);
        let (_, pool, inbox) = &self.all[word as usize];
        if self.is_endless {
            Vec::new()
        } else {
            self.pools.as_mut().expect(HAS_POOLS).exits(&mut self.tables, *pool, inbox)
        }
    }

    fn row_of_pool(&mut self, word: Word) -> Row {
        let (node, pool, _) = self.all[word as usize];
        let mut moves = Vec::new();
        for Exit { step, key, edges, messages, .. } in self.exits(word) {
            let sends = self.bundled(messages);
            let mut exit = self.new_move(node as usize, edges[0][0], step, sends);
            if self.tables.step(step).costs.is_empty() {
                let slots: Vec<_> = edges.iter().map(|[_, to]| *to).collect();
                if key == self.slot(word) {
                    let both = [self.pools.as_ref().expect(HAS_POOLS).slots(pool), &slots[..]].concat();
                    exit.joined = Some(self.with_slots(word, both));
                }
                exit.word = Some(self.with_slots(word, slots));
            }
            moves.push(exit);
        }
        Row { answers: Box::default(), moves: moves.into() }
    }

    fn after_paid_exit(&mut self, word: Word, step: u32) -> Word {
        // A round that is endless has no exits, and does not count.
        let Some(Exit { edges, .. }) = self.exits(word).into_iter().find(|exit| exit.step == step) else { return word };
        let node = self.all[word as usize].0 as usize;
        edges.iter().for_each(|&[from, to]| self.classes.add_edge(&mut self.tables, node, from, to));
        self.with_slots(word, edges.iter().map(|[_, to]| *to).collect())
    }

    /// The word with the same messages, and the pool that these slots lead to.
    fn with_slots(&mut self, word: Word, slots: Vec<Word>) -> Word {
        let node = self.all[word as usize].0 as usize;
        let pool = self.pools.as_mut().expect(HAS_POOLS).of(node, slots);
        self.word(node, pool, self.inbox(word).to_vec())
    }
}
