//! Slots with inboxes, and their steps. A *word* is the number of one.

use std::rc::Rc;

use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::classes::Classes;
use super::guards::Guard;
use super::images::{Exchange, mixed};
use super::tables::{MessageId, Tables, is_answer};
use crate::store::Numbered;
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
}

/// The words of one round. Their inboxes are filtered by its classes.
pub(super) struct Words<'r, 'a> {
    tables: &'r mut Tables<'a>,
    classes: &'r mut Classes,
    /// (node, slot, ascending messages).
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

impl<'r, 'a> Words<'r, 'a> {
    pub(super) fn new(tables: &'r mut Tables<'a>, classes: &'r mut Classes, judged: PropertySet) -> Self {
        Self {
            tables,
            classes,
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

    pub(super) fn tables(&mut self) -> &mut Tables<'a> {
        self.tables
    }

    /// What outlives the round.
    pub(super) fn shared(&mut self) -> (&mut Tables<'a>, &mut Classes) {
        (self.tables, self.classes)
    }

    /// Two nodes whose exchange does not preserve the delivery of a message in some inbox.
    pub(super) fn irregularity(&self) -> Option<[usize; 2]> {
        self.all.iter().find_map(|(_, slot, inbox)| {
            inbox.iter().find_map(|it| self.classes.irregularity(*slot, self.tables.receipt(*it)))
        })
    }

    /// Whether [`answer`](Self::answer) has given up.
    pub(super) fn is_endless(&self) -> bool {
        self.is_endless
    }

    /// The word of a slot with these messages.
    pub(super) fn word(&mut self, node: usize, slot: Word, mut messages: Vec<MessageId>) -> Word {
        self.work += 10 + messages.len() as u64 / 2;
        messages.retain_mut(|message_id| {
            self.classes.filter(self.tables, slot, *message_id).map(|first| *message_id = first).is_some()
        });
        messages.sort_unstable();
        messages.dedup();
        let (word, is_new) = self.all.insert_full((node as u32, slot, messages.into()));
        if is_new {
            let mut brief = Brief { slot, rank: self.classes.rank(node, slot), columns: [0; 2], is_exact: true };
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

    /// Whether the first of two words of one slot has all the messages of the second.
    #[inline]
    pub(super) fn covers(&self, large: Word, small: Word) -> bool {
        large == small || {
            let (one, other) = (&self.briefs[large as usize], &self.briefs[small as usize]);
            (other.columns[0] & !one.columns[0] | other.columns[1] & !one.columns[1]) == 0
                && (one.is_exact && other.is_exact || self.has_all_messages(large, small))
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
            let row = self.row(state[changed.trailing_zeros() as usize]);
            let news = self.send(state, &row.answers);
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
            moves.push(self.new_move(word, step, sends));
        }
        let row = Rc::new(Row { answers: self.bundled(answers), moves: moves.into() });
        self.heap_bytes += 80 + row.moves.len() * (size_of::<Move>() + 16);
        Rc::clone(self.rows[word as usize].insert(row))
    }

    fn new_move(&mut self, word: Word, step: u32, sends: Box<[Send]>) -> Move {
        let (node, slot, _) = self.all[word as usize];
        let facts = self.tables.step(step).facts.and_then(|facts| self.recorded(facts));
        let taken = self.tables.step(step);
        let is_seen =
            || self.tables.system().is_seen_by(self.readers(Guard::GroupReadings), node as usize, [slot, taken.word]);
        let is_visible = facts.is_some() || taken.is_visible && !self.judged.is_empty() && is_seen();
        // Another node may need the budget before this one takes its next step.
        let refunds = taken.costs.iter().any(|(_, change)| *change > 0) && !self.tables.lacks(Guard::Refunds);
        let may_wait = !is_visible && !refunds || taken.is_fault && self.tables.lacks(Guard::SeenFaults);
        let word = taken.costs.is_empty().then(|| self.after(word, step));
        Move { step, word, sends, facts, is_visible, may_wait }
    }

    fn recorded(&mut self, facts: u32) -> Option<u32> {
        let readers = self.readers(Guard::GroupFacts);
        *self.recorded_facts.entry(facts).or_insert_with(|| {
            self.tables.note_facts(facts);
            if readers.is_empty() { None } else { self.tables.system().facts_for(readers, facts) }
        })
    }

    /// The properties of the round, or only the first without the guard.
    fn readers(&self, guard: Guard) -> PropertySet {
        let first = self.judged.iter().next().filter(|_| self.tables.lacks(guard));
        first.map_or(self.judged, |first| PropertySet::EMPTY.with(first))
    }

    /// The word after a step, which becomes an edge of the node's graph.
    fn after(&mut self, word: Word, step: u32) -> Word {
        let ((node, slot, inbox), to) = (&self.all[word as usize], self.tables.step(step).word);
        self.classes.add_edge(self.tables, *node as usize, *slot, to);
        self.word(*node as usize, to, inbox.to_vec())
    }

    /// The word after a step whose costs were paid.
    pub(super) fn after_paid(&mut self, word: Word, step: u32) -> Word {
        self.paid.get(&(word, step)).copied().unwrap_or_else(|| {
            let after = self.after(word, step);
            self.paid.insert((word, step), after);
            after
        })
    }

    /// The node and the word that a word becomes by these exchanges.
    pub(super) fn image(&mut self, word: Word, exchanges: &[Exchange]) -> (u32, Word) {
        let (node, mut slot, mut inbox) = self.all[word as usize].clone();
        let mut node = node as usize;
        for &exchange in exchanges {
            (node, slot) = self.tables.images().slot(node, slot, exchange);
            inbox.iter_mut().for_each(|message_id| *message_id = self.tables.image_of_message(*message_id, exchange));
        }
        (node as u32, self.word(node, slot, inbox.into()))
    }

    /// Writes what a word adds to the signature of each node. The lower half grows with the messages to it and from it.
    pub(super) fn write_signatures(&mut self, word: Word, signatures: &mut [u64]) {
        let (node, slot, inbox) = &self.all[word as usize];
        for (signature, of_slot) in signatures.iter_mut().zip(self.tables.images().signatures(*node as usize, *slot)) {
            *signature = u64::from(*of_slot) << u32::BITS;
        }
        for address in inbox.iter().map(|message_id| self.tables.address(*message_id)) {
            for (end, node) in [address.sender, address.receiver].into_iter().enumerate() {
                let weight = 1 << 16 | mixed((address.orbit, end)) >> 16;
                signatures[node as usize] = signatures[node as usize].wrapping_add(weight.into());
            }
        }
    }

    /// The work on the words of this round.
    pub(super) fn work(&self) -> u64 {
        self.work
    }

    /// The work on the tables and the classes, in all rounds.
    pub(super) fn shared_work(&self) -> u64 {
        self.tables.work() + self.classes.work()
    }

    /// An estimate of the bytes in use, with those of the tables and the classes.
    pub(super) fn bytes(&self) -> usize {
        let memos = (self.added.capacity() + self.paid.capacity()) * 16;
        self.all.capacity() * 80 + self.heap_bytes + memos + self.tables.bytes() + self.classes.bytes()
    }
}
