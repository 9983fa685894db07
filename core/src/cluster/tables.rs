//! The interning tables and caches of one node.

use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};

use super::inbox::{Flights, Inbox, InboxRules, message_of};
use super::node::{NodeState, NodeStates};
use super::words::WordCache;
use crate::store::memo::PairMemo;
use crate::store::table::Table;
use crate::store::{Chunks, Interner, Pages, PairInterner, Slots};
use crate::system::Word;

/// The interning tables and caches of one node. All are filled as the search proceeds, and read by all threads.
#[derive(Debug)]
pub(super) struct NodeTables {
    /// Whether to cache the node's steps. Caching stops if the node has half as many words as the system has states,
    /// because most entries would be used only once.
    remembers: AtomicBool,
    /// Whether caching was ever off, even before a checkpoint. The log then lacks some of the node's steps.
    pub(super) has_forgotten: AtomicBool,
    /// The node's distinct states.
    pub(super) states: NodeStates,
    /// The crashes within steps: place among those that may come within the step, and code of the event that begins it.
    pub(super) interrupted: PairInterner,
    /// (state, event) -> the number, in `crashes`, of the crashes that may come within the step.
    pub(super) crashes_within: PairMemo,
    pub(super) crashes: Interner<Inbox>,
    /// (state, event) -> whether a crash may come before the first effect of the step.
    pub(super) interruptible: PairMemo,
    /// (actor state of the sender, message) -> whether the sender retransmits it.
    pub(super) retransmitted: PairMemo,
    /// The messages ever sent to the node.
    pub(super) messages: Interner<Sent>,
    /// The lists of flights ever on their way to it.
    pub(super) inboxes: Interner<Inbox>,
    /// (state, inbox): the node's word is the number of the pair.
    pub(super) words: PairInterner,
    /// What one step of some node sends to this one: messages, ascending unless the network keeps an order.
    pub(super) bundles: Interner<Inbox>,
    /// The distinct effects of its steps.
    pub(super) effects: Interner<Effect>,
    /// (state, event) -> effect.
    pub(super) effect_of: PairMemo,
    /// (inbox, change) -> inbox. An even change removes a message, and an odd one adds a bundle. There are fewer inboxes
    /// than words: most were computed for another state.
    changed_inboxes: (Pages<Slots<8>>, PairMemo),
    /// (word, split) -> word without the messages from other sides.
    pub(super) cut: PairMemo,
    /// (word, split) -> word when the split has ended.
    pub(super) healed: PairMemo,
    /// (word, which time passes) -> word after a tick.
    pub(super) ticked: PairMemo,
    /// By word: what must happen before time passes.
    pub(super) overdue: Table<Overdue>,
    /// The corrupted variants of each message.
    pub(super) corrupted: Table<Box<[u32]>>,
    pub(super) cache: WordCache,
    /// For each move of each word: which message, timer or choice it is about.
    pub(super) instances: Table<Box<[u32]>>,
    /// The readings of each state, at `state * reading_stride + reading_ix`, plus 2. 0 where there is none yet.
    readings: Chunks<AtomicU32>,
    /// By state: the interned list of its readings for the conditions of the search, plus 1. 0 if not yet known.
    pub(super) classes: Chunks<AtomicU32>,
    /// By word: the complement of each of the first eight readings, in a byte. 0 if it is unknown or larger.
    pub(super) small_readings: Pages<AtomicU64>,
    reading_stride: usize,
}

/// A message that was sent to the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Sent {
    /// Its number in the [`Behaviour`](crate::behaviour::Behaviour).
    pub(super) message: u32,
    pub(super) from: u32,
}

/// The effect of one step of a node, independent of the other messages in flight.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Effect {
    /// The state after it.
    pub(super) state: u32,
    /// What it sends: receiver and bundle, each receiver once.
    pub(super) sends: Box<[(u32, u32)]>,
    /// The number of the facts that it adds to the history.
    pub(super) facts: Option<u32>,
}

impl Effect {
    /// An effect that only sets the state.
    pub(super) fn idle(state: u32) -> Self {
        Self { state, sends: Box::default(), facts: None }
    }

    /// Whether it does something to a node in this state, or to others.
    pub(super) fn changes(&self, state: u32) -> bool {
        self.state != state || !self.sends.is_empty() || self.facts.is_some()
    }
}

/// What must happen at a node before time passes.
#[derive(Clone, Debug, Default)]
pub(super) struct Overdue {
    /// A timer must fire.
    pub(super) timer: bool,
    /// A choice must be made.
    pub(super) choice: bool,
    /// A pause must end.
    pub(super) pause: bool,
    /// The senders of messages that must arrive, unless a partition blocks them.
    pub(super) senders: Box<[usize]>,
}

impl NodeTables {
    /// Tables for a node that `reading_count` conditions read.
    #[inline(never)]
    pub(super) fn new(reading_count: usize) -> Self {
        Self {
            remembers: AtomicBool::new(true),
            has_forgotten: AtomicBool::new(false),
            states: NodeStates::default(),
            interrupted: PairInterner::default(),
            crashes_within: PairMemo::default(),
            crashes: Interner::default(),
            interruptible: PairMemo::default(),
            retransmitted: PairMemo::default(),
            messages: Interner::default(),
            inboxes: Interner::default(),
            words: PairInterner::default(),
            bundles: Interner::default(),
            effects: Interner::default(),
            effect_of: PairMemo::default(),
            changed_inboxes: Default::default(),
            cut: PairMemo::default(),
            healed: PairMemo::default(),
            ticked: PairMemo::default(),
            overdue: Table::default(),
            corrupted: Table::default(),
            cache: WordCache::default(),
            instances: Table::default(),
            readings: Chunks::default(),
            classes: Chunks::default(),
            small_readings: Pages::default(),
            reading_stride: reading_count,
        }
    }

    pub(super) fn remembers(&self) -> bool {
        self.remembers.load(Ordering::Relaxed)
    }

    pub(super) fn remember(&self, remembers: bool) {
        self.has_forgotten.fetch_or(!remembers, Ordering::Relaxed);
        self.remembers.store(remembers, Ordering::Relaxed);
    }

    /// The word for a state and an inbox that has no number yet.
    pub(super) fn word(&self, state: u32, inbox: Inbox) -> Word {
        self.words.intern((state, self.inboxes.intern(inbox)))
    }

    /// The number of an inbox without the message at `place`.
    pub(super) fn inbox_without(&self, inbox: u32, place: usize) -> u32 {
        let without = || self.inboxes.intern_like(&InboxRules::without(self.inboxes.get(inbox), place)[..]);
        if self.remembers() { self.changed_inbox(inbox, 2 * place as u32, without) } else { without() }
    }

    /// The number of an inbox with a bundle.
    pub(super) fn inbox_with(&self, inbox: u32, bundle: u32, rules: &InboxRules) -> u32 {
        self.changed_inbox(inbox, bundle.checked_mul(2).expect("fewer than 2^31 bundles") + 1, || {
            let mut flights = Flights::from_slice(self.inboxes.get(inbox));
            for message in self.bundles.get(bundle) {
                rules.add(&mut flights, *message, |message| self.sender(message));
            }
            self.inboxes.intern_like(&flights[..])
        })
    }

    fn changed_inbox(&self, inbox: u32, change: u32, compute: impl FnOnce() -> u32) -> u32 {
        let (slots, rest) = &self.changed_inboxes;
        slots.cell(inbox as usize).get_or_compute(rest, (inbox, change), compute)
    }

    /// The number of the state behind a word.
    pub(super) fn state_number(&self, word: Word) -> u32 {
        self.words.get(word).0
    }

    /// The state behind a word.
    pub(super) fn state(&self, word: Word) -> &NodeState {
        self.states.get(self.state_number(word))
    }

    /// The number of the inbox behind a word.
    pub(super) fn inbox_number(&self, word: Word) -> u32 {
        self.words.get(word).1
    }

    /// The inbox behind a word.
    pub(super) fn inbox(&self, word: Word) -> &[u32] {
        self.inboxes.get(self.inbox_number(word))
    }

    /// The message at a place in the inbox behind a word.
    pub(super) fn message_at(&self, word: Word, place: usize) -> u32 {
        message_of(self.inbox(word)[place])
    }

    /// The sender of a message.
    pub(super) fn sender(&self, message: u32) -> usize {
        self.messages.get(message).from as usize
    }

    /// A condition's reading of a state.
    #[inline]
    pub(super) fn reading(&self, reading_ix: usize, state: u32, read: impl FnOnce() -> u32) -> u32 {
        let cell = self.readings.cell(state as usize * self.reading_stride + reading_ix);
        let mut held = cell.load(Ordering::Acquire);
        if held == 0 {
            // `u32::MAX` marks a panic, and adding 1 would turn it into an empty cell.
            held = read().wrapping_add(2);
            cell.store(held, Ordering::Release);
        }
        held.wrapping_sub(2)
    }

    /// Size of the tables in bytes, excluding heap memory owned by the values.
    pub(super) fn bytes(&self) -> usize {
        self.states.bytes()
            + self.interrupted.bytes()
            + self.crashes_within.bytes()
            + self.crashes.bytes()
            + self.interruptible.bytes()
            + self.retransmitted.bytes()
            + self.messages.bytes()
            + self.inboxes.bytes()
            + self.words.bytes()
            + self.bundles.bytes()
            + self.effects.bytes()
            + self.effect_of.bytes()
            + self.changed_inboxes.0.bytes()
            + self.changed_inboxes.1.bytes()
            + self.cut.bytes()
            + self.healed.bytes()
            + self.ticked.bytes()
            + self.overdue.bytes()
            + self.corrupted.bytes()
            + self.cache.bytes()
            + self.instances.bytes()
            + self.readings.bytes()
            + self.classes.bytes()
            + self.small_readings.bytes()
    }
}
