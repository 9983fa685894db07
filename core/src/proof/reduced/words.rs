//! Slots with inboxes, and their steps. A *word* is the number of one.

use std::rc::Rc;

use rustc_hash::FxHashMap;

use super::classes::Classes;
use super::tables::{MessageId, Tables, is_answer};
use crate::store::Numbered;
use crate::system::Word;

/// How often nodes may answer in a row.
pub(super) const ANSWERS_MAX: usize = 2_000;

/// A receiver, and the number of a list of messages to it.
pub(super) type Send = (u32, u32);

/// A step from a word that is no answer.
pub(super) struct Move {
    /// Its number in the tables.
    pub(super) step: u32,
    /// The node after it. `None` if it has costs: the slot after it then counts as reached only once they are paid.
    pub(super) word: Option<Word>,
    pub(super) sends: Box<[Send]>,
    pub(super) facts: Option<u32>,
    pub(super) is_visible: bool,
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
    /// (word, permutation) -> (node, word).
    images: FxHashMap<(Word, u32), (u32, Word)>,
    heap_bytes: usize,
    is_endless: bool,
}

impl<'r, 'a> Words<'r, 'a> {
    pub(super) fn new(tables: &'r mut Tables<'a>, classes: &'r mut Classes) -> Self {
        Self {
            tables,
            classes,
            all: Numbered::default(),
            briefs: Vec::new(),
            rows: Vec::new(),
            bundles: Numbered::default(),
            added: FxHashMap::default(),
            paid: FxHashMap::default(),
            images: FxHashMap::default(),
            heap_bytes: 0,
            is_endless: false,
        }
    }

    pub(super) fn tables(&mut self) -> &mut Tables<'a> {
        self.tables
    }

    /// Whether [`answer`](Self::answer) has given up.
    pub(super) fn is_endless(&self) -> bool {
        self.is_endless
    }

    /// The word of a slot with these messages.
    pub(super) fn word(&mut self, node: usize, slot: Word, mut messages: Vec<MessageId>) -> Word {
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
            let taken = self.tables.step(step);
            if is_answer(taken, slot) {
                answers.extend(messages);
                continue;
            }
            let (facts, is_visible, is_free) = (taken.facts, taken.is_visible, taken.costs.is_empty());
            let word = is_free.then(|| self.after(word, step));
            moves.push(Move { step, word, sends: self.bundled(messages), facts, is_visible });
        }
        let row = Rc::new(Row { answers: self.bundled(answers), moves: moves.into() });
        self.heap_bytes += 80 + row.moves.len() * (size_of::<Move>() + 16);
        Rc::clone(self.rows[word as usize].insert(row))
    }

    /// The word after a step, which becomes an edge of the node's graph.
    fn after(&mut self, word: Word, step: u32) -> Word {
        let ((node, slot, inbox), to) = (&self.all[word as usize], self.tables.step(step).word);
        self.classes.add_edge(*node as usize, *slot, to);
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

    /// The node and the word that a word becomes when nodes change places.
    pub(super) fn image(&mut self, word: Word, permutation: usize) -> (u32, Word) {
        if let Some(image) = self.images.get(&(word, permutation as u32)) {
            return *image;
        }
        let ((node, slot, inbox), system) = (self.all[word as usize].clone(), self.tables.system());
        let (node, slot) = system.image(node as usize, slot, permutation);
        let image = |message_id: &MessageId| {
            self.tables.message_id(system.image_of_message(self.tables.receipt(*message_id), permutation))
        };
        let inbox = inbox.iter().map(image).collect();
        let image = (node as u32, self.word(node, slot, inbox));
        self.images.insert((word, permutation as u32), image);
        image
    }

    /// A measure of the work done so far: each word and each sum counts once.
    pub(super) fn entry_count(&self) -> usize {
        self.all.len() + self.added.len() + self.images.len()
    }

    /// An estimate of the bytes in use, with those of the tables and the classes.
    pub(super) fn bytes(&self) -> usize {
        let memos = (self.added.capacity() + self.paid.capacity() + self.images.capacity()) * 16;
        self.all.capacity() * 80 + self.heap_bytes + memos + self.tables.bytes() + self.classes.bytes()
    }
}
