//! Slots with inboxes, their steps, and dead messages. A *word* is the number of a slot with an inbox.

use std::cell::Cell;
use std::ops::Range;
use std::rc::Rc;

use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::conditions::Scene;
use super::futures::{Futures, NOTHING, SetId};
use super::graphs::{EventId, Graphs, SlotId, StepId};
use super::guards::Guard;
use super::words::{Flight, Words};
use crate::proof::bits::Bits;
use crate::store::grown;
use crate::system::{Cause, Delivery, Handling, Word};

/// A word for each node, the history, and what is left of the crashes, the losses and the duplicates.
pub(super) type State = SmallVec<[Word; 16]>;

/// A move by what it does, which is the same in each state.
pub(super) type Label = (EventId, Handling);

/// The words after those of the nodes.
pub(super) const GLOBAL_WORDS: usize = 4;
const UNLIMITED: Word = Word::MAX;
/// A dead message leads to at most this many answers in a row.
const ANSWERS_MAX: u32 = 2;
/// Work is counted in steps of the full search.
const STEP_WORK: u64 = 4;
const WORD_WORK: u64 = 6;

pub(super) type Inbox = SmallVec<[Flight; 8]>;

pub(super) struct Move {
    pub(super) event: EventId,
    pub(super) handling: Handling,
    /// `None` if the message is dropped.
    pub(super) step: Option<StepId>,
    /// The node after it, without what it sends to itself. Most moves are never taken, so it is computed when needed.
    word: Cell<Option<Word>>,
}

impl Move {
    pub(super) fn label(&self) -> Label {
        (self.event, self.handling)
    }

    pub(super) fn is_fault(&self) -> bool {
        self.handling != Handling::Take
    }
}

/// The moves of a word. Those of one event are neighbours.
pub(super) struct Row {
    pub(super) slot: SlotId,
    pub(super) may_crash: bool,
    pub(super) moves: Box<[Move]>,
    pub(super) inbox: Bits,
}

/// A word without the messages that are dead in any state.
#[derive(Clone)]
struct Pruned {
    word: Word,
    /// Its part of [`Network::answered`].
    answered: Range<u32>,
}

pub(super) struct Network<'a> {
    pub(super) graphs: Graphs<'a>,
    pub(super) futures: Futures,
    /// Whether dead messages are dropped.
    is_pruning: bool,
    words: Words,
    /// By [key](Self::key).
    rows: Vec<Option<Rc<Row>>>,
    pruned: Vec<Option<Pruned>>,
    /// For each pruned word: its messages that are only answered, each with the answers.
    answered: Vec<(EventId, SetId)>,
    /// (word, message) -> word.
    added: FxHashMap<(Word, EventId), Word>,
    removed: FxHashMap<(Word, EventId), Word>,
    heap_bytes: usize,
    step_count: u64,
}

impl<'a> Network<'a> {
    pub(super) fn new(graphs: Graphs<'a>) -> Self {
        let (words, rows, pruned, answered, added, removed) = Default::default();
        Self {
            graphs,
            futures: Futures::new(),
            is_pruning: false,
            words,
            rows,
            pruned,
            answered,
            added,
            removed,
            heap_bytes: 0,
            step_count: 0,
        }
    }

    /// Forgets all answers, and drops dead messages from now on.
    pub(super) fn begin_round(&mut self) {
        // Rounds have most words in common. Those of walks are full of dead messages.
        if !std::mem::replace(&mut self.is_pruning, true) {
            (self.words, self.rows, self.added, self.heap_bytes) = Default::default();
        }
        self.pruned.clear();
        self.answered.clear();
        self.futures.reset();
    }

    pub(super) fn initial(&mut self) -> State {
        let ((start, sent), node_count) = (self.graphs.nodes().start(), self.graphs.node_count());
        let mut state = State::from_slice(&start[..=node_count]);
        for (node, word) in state[..node_count].iter_mut().enumerate() {
            let slot = self.graphs.slot_id(node, *word);
            self.graphs.reach(slot);
            *word = self.word(slot, Inbox::new());
        }
        let faults = self.graphs.faults();
        state.extend([faults.crashes, faults.losses.unwrap_or(UNLIMITED), faults.duplicates.unwrap_or(UNLIMITED)]);
        for message in self.graphs.messages(&sent) {
            self.send(&mut state, message);
        }
        self.prune(&mut state);
        state
    }

    /// The word of a slot with these messages. Those of one sender are in the order of sending.
    pub(super) fn word(&mut self, slot: SlotId, mut inbox: Inbox) -> Word {
        self.graphs.add_work(WORD_WORK);
        match self.graphs.delivery() {
            Delivery::InOrder => inbox.sort_by_key(|flight| self.graphs.event(flight.message).sender),
            Delivery::Once => inbox.sort_unstable(),
            Delivery::Repeated => {
                // A message that is sent again is owed again.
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

    /// What properties see of a state.
    pub(super) fn scene(&self, state: &[Word]) -> Scene {
        let (words, rest) = state.split_at(self.graphs.node_count());
        words.iter().map(|word| self.slot(*word)).chain([rest[0]]).collect()
    }

    #[inline]
    fn may_crash(&self, state: &[Word], node: usize) -> bool {
        state[self.graphs.node_count() + 1] > 0 && self.graphs.faults().crashing[node]
    }

    /// A number for all that the row of a node depends on.
    #[inline]
    pub(super) fn key(&self, state: &[Word], node: usize) -> usize {
        2 * state[node] as usize + usize::from(self.may_crash(state, node))
    }

    #[inline]
    pub(super) fn row(&mut self, state: &[Word], node: usize) -> Rc<Row> {
        let key = self.key(state, node);
        if let Some(Some(row)) = self.rows.get(key) {
            return Rc::clone(row);
        }
        let row = Rc::new(self.new_row(state[node], node, self.may_crash(state, node)));
        Rc::clone(grown(&mut self.rows, key, || None).insert(row))
    }

    #[cold]
    fn new_row(&mut self, word: Word, node: usize, may_crash: bool) -> Row {
        let (slot, inbox, graphs) = (self.words.slot(word), self.words.inbox(word), &mut self.graphs);
        let mut moves = SmallVec::<[Move; 16]>::new();
        let mut add = |event, handling, step| moves.push(Move { event, handling, step, word: Cell::new(None) });
        for (place, &Flight { message, has_arrived }) in inbox.iter().enumerate() {
            let is_behind = |ahead: &Flight| match graphs.delivery() {
                Delivery::InOrder => graphs.event(ahead.message).sender == graphs.event(message).sender,
                Delivery::Once | Delivery::Repeated => ahead.message == message,
            };
            if inbox[..place].last().is_some_and(is_behind) {
                continue;
            }
            let step = graphs.take(slot, message);
            if step.is_some() && !has_arrived {
                add(message, Handling::Take, step);
            }
            let has_effect = step.is_some_and(|step| !graphs.step(step).is_ignored());
            if has_effect && has_arrived {
                add(message, Handling::Again, step);
            } else if has_effect && graphs.faults().duplicating[node] {
                add(message, Handling::Duplicate, step);
            }
            if graphs.faults().lossy[node] {
                add(message, Handling::Drop, None);
            }
        }
        for &event in &*graphs.own(slot) {
            match graphs.event(event).cause {
                Cause::Crash if !may_crash => {}
                Cause::Crash => add(event, Handling::Crash, graphs.take(slot, event)),
                _ => add(event, Handling::Take, graphs.take(slot, event)),
            }
        }
        graphs.add_work(WORD_WORK + (inbox.len() + moves.len()) as u64);
        self.heap_bytes += 128 + size_of_val(&moves[..]);
        Row {
            slot,
            may_crash,
            moves: moves.into_boxed_slice(),
            inbox: inbox.iter().map(|flight| flight.message).collect(),
        }
    }

    /// The position of the budget that a move needs.
    #[inline]
    fn budget(&self, step: &Move) -> Option<usize> {
        match step.handling {
            Handling::Take | Handling::Again => None,
            Handling::Crash => Some(self.graphs.node_count() + 1),
            Handling::Drop => Some(self.graphs.node_count() + 2),
            Handling::Duplicate => Some(self.graphs.node_count() + 3),
        }
    }

    /// Whether the budgets allow a move. An assumption may still block it.
    #[inline]
    pub(super) fn affords(&self, state: &[Word], step: &Move) -> bool {
        self.budget(step).is_none_or(|position| state[position] > 0)
    }

    /// The state after a move that it [affords](Self::affords).
    pub(super) fn apply(&mut self, state: &[Word], taken: &Move) -> State {
        let (mut next, node) = (State::from_slice(state), self.graphs.event(taken.event).node);
        debug_assert!(self.affords(state, taken));
        self.step_count += 1;
        self.graphs.add_work(STEP_WORK);
        self.graphs.earn();
        next[node] = taken.word.get().unwrap_or_else(|| self.word_after(state[node], taken));
        if let Some(position) = self.budget(taken).filter(|position| state[*position] != UNLIMITED) {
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
        self.prune(&mut next);
        next
    }

    /// The state after the move with this label, and its step. `None` if there is no such move.
    pub(super) fn follow(&mut self, state: &[Word], label: Label) -> Option<(State, Option<StepId>)> {
        let row = self.row(state, self.graphs.event(label.0).node);
        let taken = row.moves.iter().find(|step| step.label() == label && self.affords(state, step))?;
        Some((self.apply(state, taken), taken.step))
    }

    fn word_after(&mut self, word: Word, taken: &Move) -> Word {
        let (slot, mut inbox) = (self.slot(word), Inbox::from_slice(self.inbox(word)));
        if let Some(place) = inbox.iter().position(|flight| flight.message == taken.event) {
            match taken.handling {
                Handling::Take if self.graphs.delivery() == Delivery::Repeated => inbox[place].has_arrived = true,
                Handling::Take | Handling::Drop => drop(inbox.remove(place)),
                Handling::Again | Handling::Duplicate | Handling::Crash => {}
            }
        }
        let after = self.word(taken.step.map_or(slot, |step| self.graphs.step(step).to), inbox);
        taken.word.set(Some(after));
        after
    }

    #[inline]
    fn send(&mut self, state: &mut [Word], message: EventId) {
        let word = &mut state[self.graphs.event(message).node];
        *word = self.added.get(&(*word, message)).copied().unwrap_or_else(|| {
            let mut inbox = Inbox::from_slice(self.inbox(*word));
            inbox.push(Flight { message, has_arrived: false });
            let after = self.word(self.slot(*word), inbox);
            self.added.insert((*word, message), after);
            after
        });
    }

    /// Drops the dead messages.
    fn prune(&mut self, state: &mut [Word]) {
        for node in 0..if self.is_pruning { self.graphs.node_count() } else { 0 } {
            let key = self.key(state, node);
            let Pruned { word, answered } = self.pruned.get(key).cloned().flatten().unwrap_or_else(|| {
                let pruned = self.new_pruned(state[node], self.may_crash(state, node));
                grown(&mut self.pruned, key, || None).insert(pruned).clone()
            });
            state[node] = word;
            for index in answered {
                let (message, answers) = self.answered[index as usize];
                if self.are_dead(state, answers, ANSWERS_MAX) || self.graphs.lacks(Guard::LiveAnswers) {
                    state[node] = self.without(state[node], message);
                }
            }
        }
    }

    #[cold]
    fn new_pruned(&mut self, word: Word, may_crash: bool) -> Pruned {
        let (slot, mut inbox, mut answered) =
            (self.slot(word), Inbox::from_slice(self.inbox(word)), SmallVec::<[_; 8]>::new());
        inbox.retain(|flight| {
            let answers = self.futures.answers(&mut self.graphs, (slot, may_crash), flight.message);
            answered.extend(answers.filter(|set| *set != NOTHING).map(|set| (flight.message, set)));
            if self.graphs.delivery() == Delivery::Repeated {
                let step = self.graphs.compute(slot, flight.message);
                flight.has_arrived |= step.is_some_and(|step| self.graphs.step(step).is_ignored());
            }
            answers != Some(NOTHING)
        });
        answered.dedup();
        let word = if inbox[..] == *self.inbox(word) { word } else { self.word(slot, inbox) };
        let start = self.answered.len() as u32;
        self.answered.extend_from_slice(&answered);
        Pruned { word, answered: start..u32::try_from(self.answered.len()).expect("fewer than 2^32 answered messages") }
    }

    /// Whether each of these messages would be dead in this state.
    fn are_dead(&mut self, state: &[Word], messages: SetId, answers_left: u32) -> bool {
        let mut index = 0;
        while let Some(message) = self.futures.member(messages, index) {
            let node = self.graphs.event(message).node;
            let receiver = (self.slot(state[node]), self.may_crash(state, node));
            match self.futures.answers(&mut self.graphs, receiver, message) {
                Some(answers)
                    if answers == NOTHING || answers_left > 1 && self.are_dead(state, answers, answers_left - 1) =>
                {
                    index += 1;
                }
                Some(_) | None => return false,
            }
        }
        true
    }

    fn without(&mut self, word: Word, message: EventId) -> Word {
        self.removed.get(&(word, message)).copied().unwrap_or_else(|| {
            let inbox = self.inbox(word).iter().copied().filter(|flight| flight.message != message).collect();
            let after = self.word(self.slot(word), inbox);
            self.removed.insert((word, message), after);
            after
        })
    }

    /// The steps of whole states so far.
    pub(super) fn step_count(&self) -> u64 {
        self.step_count
    }

    /// An estimate of the bytes in use, with those of the graphs and the answers.
    pub(super) fn bytes(&self) -> usize {
        let memos = (self.added.capacity() + self.removed.capacity()) * 16 + self.rows.len() * 8;
        let pruned = size_of_val(&self.pruned[..]) + size_of_val(&self.answered[..]);
        self.words.bytes() + self.heap_bytes + memos + pruned + self.graphs.bytes() + self.futures.bytes()
    }
}
