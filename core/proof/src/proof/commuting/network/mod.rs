//! What is a whole state of the search, and which state follows a move?
//!
//! A *slot* is the state of a node without its inbox. A *word* is the number of a slot with an inbox. A *move* is an
//! event at one node, taken normally or by a fault, and the *row* of a node lists its moves. A state has one word for
//! each node, then the history, then the budgets that are left.
//!
//! For example, a client has sent `Ping` to a server, and one message may be lost:
//!
//! ```text
//!                       client              server           history  crashes  losses  duplicates
//! initial state         (waiting, [])       (idle, [Ping])   h        0        1       0
//! after (Ping, Take)    (waiting, [Pong])   (served, [])     h        0        1       0
//! or (Ping, Drop)       (waiting, [])       (idle, [])       h        0        0       0
//! ```
//!
//! The rules are those of the real network with `no_op = "consume"`: a delivery uses its message up even if the node
//! ignores it. A duplicating network keeps the message instead, and marks it as arrived. A message that has not arrived
//! is *owed*: fairness asks for its delivery.
//!
//! During the random walks, states keep all their messages. From the first round on, each new state loses its *dead*
//! messages, which can never change a node again. The module `dead` has those rules.

mod dead;

use std::ops::Range;
use std::rc::Rc;

use quorate_system::store::grown;
use quorate_system::system::{Delivery, Handling, Word};
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::conditions::Scene;
use super::futures::{Futures, SetId};
use super::graphs::{EventId, Graphs, SlotId, StepId};
use super::moves::{Label, MoveRow, NodeMove};
use super::words::{Flight, Inbox, WordTable};

/// A word for each node, the history, and what is left of the budgets of crashes, losses and duplicates.
pub(super) type SearchState = SmallVec<Word, 16>;

/// The number of entries of a state after the words of the nodes.
pub(super) const GLOBAL_WORDS: usize = 4;

/// The positions of the budgets in a state, counted from the history.
const CRASHES_OFFSET: usize = 1;
const LOSSES_OFFSET: usize = 2;
const DUPLICATES_OFFSET: usize = 3;

/// A budget that never shrinks.
const UNLIMITED: Word = Word::MAX;

/// The work of a move and of building a word, in steps of the full search.
const MOVE_WORK: u64 = 4;
const WORD_WORK: u64 = 6;

/// What can be said about the dead messages of a word without looking at the other nodes.
#[derive(Clone)]
struct PrunedWord {
    /// The word without the messages that its node ignores from now on.
    word: Word,
    /// Its range of [`Network::replied`].
    replied: Range<u32>,
}

/// The states and moves of the search, on top of the graphs of the nodes.
pub(super) struct Network<'a> {
    pub(super) graphs: Graphs<'a>,
    pub(super) futures: Futures,
    /// Whether dead messages are dropped. It is `false` until the first round begins.
    is_pruning: bool,
    words: WordTable,
    /// Indexed by [row key](Self::row_key). `None` until the row is needed.
    rows: Vec<Option<Rc<MoveRow>>>,
    /// Indexed by row key. It rests on answers about the graphs, so it is valid for one round.
    pruned: Vec<Option<PrunedWord>>,
    /// For each pruned word in turn: the messages that can only cause replies, each with the set of those replies.
    replied: Vec<(EventId, SetId)>,
    /// Keyed by a word and a message: the word after the message was sent to it.
    with_message: FxHashMap<(Word, EventId), Word>,
    /// Keyed by a word and a message: the word without any copy of the message.
    without_message: FxHashMap<(Word, EventId), Word>,
    /// An estimate of the bytes that `rows` points to.
    row_bytes: usize,
    /// The moves that were applied so far.
    move_count: u64,
}

impl<'a> Network<'a> {
    pub(super) fn new(graphs: Graphs<'a>) -> Self {
        Self {
            graphs,
            futures: Futures::new(),
            is_pruning: false,
            words: WordTable::default(),
            rows: Vec::new(),
            pruned: Vec::new(),
            replied: Vec::new(),
            with_message: FxHashMap::default(),
            without_message: FxHashMap::default(),
            row_bytes: 0,
            move_count: 0,
        }
    }

    /// Forgets all that rests on earlier answers about the graphs, and drops dead messages from now on.
    ///
    /// Words and rows rest on no answer, and rounds have most of them in common, so they stay. Only the first round
    /// discards them, because the words of the walks are full of dead messages.
    pub(super) fn begin_round(&mut self) {
        if !self.is_pruning {
            debug_assert!(self.without_message.is_empty(), "only pruning removes messages");
            self.is_pruning = true;
            self.words = WordTable::default();
            self.rows = Vec::new();
            self.with_message = FxHashMap::default();
            self.row_bytes = 0;
        }

        self.pruned.clear();
        self.replied.clear();
        self.futures.reset();
    }

    /// Returns the initial state, with the messages that the nodes send when they start.
    pub(super) fn initial(&mut self) -> SearchState {
        let (start, sent) = self.graphs.nodes().start();
        let node_count = self.graphs.node_count();

        // The history is the same number as in the real system. The words of the nodes are not.
        let mut state = SearchState::from(&start[..=node_count]);
        for (node, word) in state[..node_count].iter_mut().enumerate() {
            let slot = self.graphs.slot_id(node, *word);
            self.graphs.reach(slot);
            *word = self.word(slot, Inbox::new());
        }

        let faults = self.graphs.faults();
        state.extend([faults.crashes, faults.losses.unwrap_or(UNLIMITED), faults.duplicates.unwrap_or(UNLIMITED)]);
        debug_assert_eq!(state.len(), node_count + GLOBAL_WORDS);

        for message in self.graphs.messages(&sent) {
            self.send(&mut state, message);
        }
        self.drop_dead_messages(&mut state);
        state
    }

    /// Returns the word of a slot with an inbox. The messages of each sender must be in the order of sending.
    ///
    /// The inbox is sorted first, so that two inboxes which the network cannot tell apart get the same word.
    pub(super) fn word(&mut self, slot: SlotId, mut inbox: Inbox) -> Word {
        self.graphs.add_work(WORD_WORK);

        match self.graphs.delivery() {
            // This sort is stable, so each channel keeps its order.
            Delivery::InOrder => inbox.sort_by_key(|flight| self.graphs.event(flight.message).sender),
            Delivery::Once => inbox.sort_unstable(),
            Delivery::Repeated => {
                // An owed copy sorts before one that has arrived, and stays: a message that is sent again is owed
                // again.
                inbox.sort_unstable();
                inbox.dedup_by_key(|flight| flight.message);
            }
        }

        self.words.insert(slot, &inbox)
    }

    #[inline]
    pub(super) fn slot(&self, word: Word) -> SlotId {
        self.words.slot(word)
    }

    pub(super) fn inbox(&self, word: Word) -> &[Flight] {
        self.words.inbox(word)
    }

    /// Returns what properties and assumptions can see of a state: the slot of each node, and the history.
    pub(super) fn scene(&self, state: &[Word]) -> Scene {
        let (words, globals) = state.split_at(self.graphs.node_count());
        let history = globals[0];
        words.iter().map(|word| self.slot(*word)).chain([history]).collect()
    }

    /// Returns whether a node can still crash. Budgets only shrink, so `false` also holds in all later states.
    #[inline]
    fn may_crash(&self, state: &[Word], node: usize) -> bool {
        state[self.graphs.node_count() + CRASHES_OFFSET] > 0 && self.graphs.faults().crashing[node]
    }

    /// Returns one number for all that the row of a node depends on: its word, and whether it may crash.
    ///
    /// Each slot belongs to one node, so different nodes never have the same key.
    #[inline]
    pub(super) fn row_key(&self, state: &[Word], node: usize) -> usize {
        2 * state[node] as usize + usize::from(self.may_crash(state, node))
    }

    /// Returns the moves of a node in a state. The caller must check the budgets and the assumptions for each.
    #[inline]
    pub(super) fn row(&mut self, state: &[Word], node: usize) -> Rc<MoveRow> {
        let key = self.row_key(state, node);
        if let Some(Some(row)) = self.rows.get(key) {
            return Rc::clone(row);
        }

        let row = Rc::new(self.new_row(state[node], self.may_crash(state, node)));
        Rc::clone(grown(&mut self.rows, key, || None).insert(row))
    }

    /// Builds the row of a word, and counts its work and memory.
    #[cold]
    fn new_row(&mut self, word: Word, may_crash: bool) -> MoveRow {
        let inbox = self.words.inbox(word);
        let row = MoveRow::new(&mut self.graphs, self.words.slot(word), inbox, may_crash);

        self.graphs.add_work(WORD_WORK + (inbox.len() + row.moves.len()) as u64);
        self.row_bytes += 128 + size_of_val(&row.moves[..]);
        row
    }

    /// Returns the position in a state of the budget that a move uses. `None` if the move is free.
    #[inline]
    fn budget_position(&self, node_move: &NodeMove) -> Option<usize> {
        match node_move.handling {
            Handling::Take | Handling::Again => None,
            Handling::Crash => Some(self.graphs.node_count() + CRASHES_OFFSET),
            Handling::Drop => Some(self.graphs.node_count() + LOSSES_OFFSET),
            Handling::Duplicate => Some(self.graphs.node_count() + DUPLICATES_OFFSET),
        }
    }

    /// Returns whether the budgets of a state allow a move. An assumption may still block it.
    #[inline]
    pub(super) fn affords(&self, state: &[Word], node_move: &NodeMove) -> bool {
        self.budget_position(node_move).is_none_or(|position| state[position] > 0)
    }

    /// Returns the state after a move. The move must be from a row of this state, which must [afford](Self::affords)
    /// it.
    pub(super) fn apply(&mut self, state: &[Word], taken: &NodeMove) -> SearchState {
        debug_assert!(self.affords(state, taken));
        self.move_count += 1;
        self.graphs.add_work(MOVE_WORK);
        self.graphs.credit.earn_for_move();

        // The node changes before anything is sent, because it may send to itself.
        let mut next = SearchState::from(state);
        let node = self.graphs.event(taken.event).node;
        next[node] = match taken.word_after.get() {
            Some(word) => word,
            None => self.compute_word_after(state[node], taken),
        };

        if let Some(position) = self.budget_position(taken)
            && state[position] != UNLIMITED
        {
            next[position] -= 1;
        }

        if let Some(step) = taken.step {
            for index in 0..self.graphs.step(step).sends.len() {
                self.send(&mut next, self.graphs.step(step).sends[index]);
            }
            if let Some(facts) = self.graphs.step(step).facts {
                let history = self.graphs.node_count();
                next[history] = self.graphs.nodes().record(state[history], facts);
                self.graphs.add_work(1);
            }
        }

        self.drop_dead_messages(&mut next);
        next
    }

    /// Takes the move with this label, and returns the next state and the step of the node, which a loss does not have.
    ///
    /// Returns `None` if the state has no such move, or no budget for it. Assumptions are not checked.
    pub(super) fn follow(&mut self, state: &[Word], label: Label) -> Option<(SearchState, Option<StepId>)> {
        let (event, _) = label;
        let row = self.row(state, self.graphs.event(event).node);
        let taken = row.moves.iter().find(|node_move| node_move.label() == label && self.affords(state, node_move))?;

        Some((self.apply(state, taken), taken.step))
    }

    /// Returns the word of a node after one of its moves, without what it sends to itself, and caches it in the move.
    ///
    /// A move belongs to the row of one word, so the cached result is right in every state that has the move.
    fn compute_word_after(&mut self, word: Word, taken: &NodeMove) -> Word {
        let mut inbox = Inbox::from(self.inbox(word));
        if let Some(index) = inbox.iter().position(|flight| flight.message == taken.event) {
            match taken.handling {
                Handling::Take if self.graphs.delivery() == Delivery::Repeated => inbox[index].has_arrived = true,
                Handling::Take | Handling::Drop => {
                    inbox.remove(index);
                }
                Handling::Again | Handling::Duplicate | Handling::Crash => {}
            }
        }

        let slot = taken.step.map_or(self.slot(word), |step| self.graphs.step(step).to);
        let after = self.word(slot, inbox);
        taken.word_after.set(Some(after));
        after
    }

    /// Appends a message to the inbox of its receiver.
    #[inline]
    fn send(&mut self, state: &mut [Word], message: EventId) {
        let receiver = &mut state[self.graphs.event(message).node];
        let before = *receiver;
        if let Some(after) = self.with_message.get(&(before, message)) {
            *receiver = *after;
            return;
        }

        let mut inbox = Inbox::from(self.inbox(before));
        inbox.push(Flight { message, has_arrived: false });
        *receiver = self.word(self.slot(before), inbox);
        self.with_message.insert((before, message), *receiver);
    }

    /// Returns how many moves were applied so far, in all walks and rounds.
    pub(super) fn move_count(&self) -> u64 {
        self.move_count
    }

    /// Estimates the bytes in use, including the graphs and the answers about them.
    pub(super) fn bytes(&self) -> usize {
        let memos = (self.with_message.capacity() + self.without_message.capacity()) * 16;
        let rows = self.rows.len() * 8 + self.row_bytes;
        let pruned = size_of_val(&self.pruned[..]) + size_of_val(&self.replied[..]);
        self.words.bytes() + memos + rows + pruned + self.graphs.bytes() + self.futures.bytes()
    }
}
