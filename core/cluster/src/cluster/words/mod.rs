//! Inboxes, and the words of nodes.
//!
//! The word of a node is the number of a pair: its state and its *inbox*, the messages on their way to it. Each
//! distinct pair gets the next number when it first occurs. For a server:
//!
//! | after | state | inbox | word |
//! |---|---|---|---|
//! | its start | idle | empty | 1 |
//! | a client sends `Read` | idle | `Read` | 2 |
//! | it answers | idle | empty | 1 |
//!
//! A state of the cluster is the words of all nodes, followed by the history, the budgets and the clocks. So it needs
//! no word for the network, and a send is a change of the receiver's word, which is cached: `add(1, Read) = 2`.
//!
//! An entry of an inbox is a *flight*, and the messages of one step to one receiver are a *bundle*. A message is
//! *stale* if its receiver will ignore it forever. The reduction of that name leaves it out here.
//!
//! The steps from each word are cached. That does not pay if almost every state of the system contains a new state of some
//! node. So from 32,768 states on, such a node has its handlers called in every step.

mod cache;
mod late;
mod network;
mod sessions;

use std::sync::atomic::{AtomicBool, AtomicUsize};

use parking_lot::Mutex;
use quorate_system::store::memo::PairMemo;
use quorate_system::store::table::Table;
use quorate_system::store::{Interner, Pages, PairInterner, Slots};
use quorate_system::system::{RestoreError, Word};

pub(crate) use self::cache::Row;
use self::cache::WordCache;
pub(crate) use self::sessions::{after_swallowed_request, is_silent_session, with_sessions_in_time};
use super::nodes::{
    NodeGraphs, NodeState, Reader, Starts, is_progress, restore_lists, restore_pairs, save_lists, save_pairs,
};
use super::rules::{Inbox, Rules, message_of, most_copies, with_message};
use crate::behaviour::{Pending, WorldView};
use crate::model::InFlightAtCrash;

/// Below this number of states, all steps are cached.
const ALWAYS_CACHE_STATES: u64 = 1 << 15;
/// The results of a node's handlers are worth keeping if each of its states occurs in so many states of the cluster.
const RECURRENCES_MIN: u64 = 4;

/// The words of all nodes.
pub(crate) struct Words {
    graphs: NodeGraphs,
    /// By node.
    nodes: Vec<NodeWords>,
    /// The copies in the largest pile so far, or 0.
    pile: AtomicUsize,
    /// Whether a notice has overtaken a request that cannot be [late].
    has_session_request: AtomicBool,
}

/// The words of one node. They are added on first use, and read by all threads.
#[derive(Default)]
struct NodeWords {
    /// The lists of flights ever on their way to it.
    inboxes: Interner<Inbox>,
    /// By inbox: the copies of its most frequent message.
    most_copies: Table<u32>,
    /// (state, inbox): the node's word is the number of the pair.
    words: PairInterner,
    /// (inbox, change) -> inbox. An even change removes a message, and an odd one adds a bundle. There are fewer inboxes
    /// than words: most were computed for another state.
    changed_inboxes: (Pages<Slots<8>>, PairMemo),
    /// (word, split) -> word without the messages from other sides.
    cut: PairMemo,
    /// (word, split) -> word when the split has ended.
    healed: PairMemo,
    /// (word, which time passes) -> word after a tick.
    ticked: PairMemo,
    /// By word: what must happen before time passes.
    overdue: Table<Overdue>,
    cache: WordCache,
    counted: Mutex<CountedEvents>,
}

/// The events of the first words of a node.
#[derive(Default)]
struct CountedEvents {
    word_count: usize,
    event_count: u64,
}

impl NodeWords {
    fn save_inboxes(&self, out: &mut Vec<u32>) {
        save_lists(&self.inboxes, out);
    }

    fn save_words(&self, out: &mut Vec<u32>) {
        save_pairs(&self.words, out);
    }

    fn bytes(&self) -> usize {
        let memos = self.changed_inboxes.1.bytes() + self.cut.bytes() + self.healed.bytes() + self.ticked.bytes();
        let values = self.inboxes.bytes() + self.words.bytes();
        let tables = self.changed_inboxes.0.bytes() + self.most_copies.bytes() + self.overdue.bytes();
        memos + values + tables + self.cache.bytes()
    }
}

/// What must happen at a node before time passes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Overdue {
    /// A timer must fire.
    pub(crate) timer: bool,
    /// A choice must be made.
    pub(crate) choice: bool,
    /// A pause must end.
    pub(crate) pause: bool,
    /// The senders of messages that must arrive, unless a partition blocks them.
    pub(crate) senders: Box<[usize]>,
}

/// The change to the inbox.
#[derive(Clone, Copy, Debug)]
pub(crate) enum InboxAfter {
    Same,
    /// The message at this place is gone.
    Without(usize),
    /// The message at this place has arrived, and may arrive again.
    Arrived(usize),
    /// The delay of every message starts again.
    Delayed,
    Empty,
}

impl Words {
    pub(crate) fn new(graphs: NodeGraphs) -> Self {
        Self {
            nodes: (0..graphs.rules().node_count()).map(|_| NodeWords::default()).collect(),
            graphs,
            pile: AtomicUsize::new(0),
            has_session_request: AtomicBool::new(false),
        }
    }

    pub(crate) fn graphs(&self) -> &NodeGraphs {
        &self.graphs
    }

    pub(crate) fn rules(&self) -> &Rules {
        self.graphs.rules()
    }

    /// The state in which every node has started, in the order of the roster.
    pub(crate) fn initial(&self) -> Box<[Word]> {
        let graphs = &self.graphs;
        let layout = self.rules().layout();
        let nodes = 0..self.nodes.len();
        let unstarted = nodes.clone().map(|node| self.intern(node, graphs.unstarted(node), Inbox::default()));
        let mut state: Box<[Word]> = unstarted.chain([graphs.first_history()]).chain(layout.first_words()).collect();
        debug_assert_eq!(state.len(), layout.word_count());

        // A node keeps its inbox, which has what earlier nodes have sent at their start.
        for node in nodes {
            let effect = graphs.start(node);
            state[node] = self.word(node, effect.state, self.parts(node, state[node]).1);
            for (receiver, bundle) in effect.sends.iter().map(|(receiver, bundle)| (*receiver as usize, *bundle)) {
                // A node that has not started yet is not down: what is sent to it waits.
                state[receiver] = self.put(receiver, state[receiver], bundle);
            }
            if let Some(facts) = effect.facts {
                state[layout.history()] = graphs.record(state[layout.history()], facts);
            }
        }

        for start in Starts(graphs).crashes() {
            let before = state.clone();
            layout.spend(start.cost(), &before, |position, word| state[position] = word);
            self.close_after_start(start.node, &mut state);
        }
        state
    }

    /// Applies what a crash within the first start of a node does to messages. Its connections close as in any crash.
    fn close_after_start(&self, node: usize, state: &mut [Word]) {
        for (peer, word) in state[..self.rules().node_count()].iter_mut().enumerate() {
            let notice = self.graphs.channels().notice(peer, node);
            if let Some(notice) = notice.filter(|_| self.state(peer, *word).is_up()) {
                let flight = with_message(notice, self.rules().inbox().first_left());
                *word = self.with_flight(peer, *word, flight);
            }
        }

        let loses_all = self.rules().environment().crashes.in_flight == InFlightAtCrash::Lost;
        let inbox = self.inbox(node, state[node]).iter().copied();
        let kept = inbox.filter(|flight| !loses_all && !self.graphs.is_on_connection(node, message_of(*flight)));
        state[node] = self.intern(node, self.state_number(node, state[node]), kept.collect());
    }

    /// The messages and the options that the nodes have in all their words together. It reads only the new words.
    pub(crate) fn event_count(&self) -> u64 {
        let mut total = 0;
        for (node, tables) in self.nodes.iter().enumerate() {
            let mut counted = tables.counted.lock();
            while counted.word_count < tables.words.len() {
                let word = counted.word_count as Word;
                let option_count = self.graphs.lists().option_count(self.state(node, word));
                counted.event_count += self.inbox(node, word).len() as u64 + u64::from(option_count);
                counted.word_count += 1;
            }
            total += counted.event_count;
        }
        total
    }

    /// Number of words of a node.
    pub(crate) fn count(&self, node: usize) -> usize {
        self.nodes[node].words.len()
    }

    /// The numbers of the state and the inbox behind a word.
    pub(crate) fn parts(&self, node: usize, word: Word) -> (u32, u32) {
        self.nodes[node].words.get(word)
    }

    pub(crate) fn state_number(&self, node: usize, word: Word) -> u32 {
        self.parts(node, word).0
    }

    pub(crate) fn state(&self, node: usize, word: Word) -> &NodeState {
        self.graphs.state(node, self.state_number(node, word))
    }

    pub(crate) fn inbox(&self, node: usize, word: Word) -> &[u32] {
        self.nodes[node].inboxes.get(self.parts(node, word).1)
    }

    /// The copies of the most frequent message in the inbox behind a word. Each inbox is counted once, because a test
    /// for a deadlock asks at every step, and a pile can have thousands of copies.
    pub(crate) fn most_copies(&self, node: usize, word: Word) -> usize {
        let inbox = self.parts(node, word).1;
        let count = || most_copies(self.numbered_inbox(node, inbox)) as u32;
        *self.nodes[node].most_copies.get_or_set(inbox as usize, count) as usize
    }

    pub(crate) fn inbox_count(&self, node: usize) -> usize {
        self.nodes[node].inboxes.len()
    }

    pub(crate) fn numbered_inbox(&self, node: usize, inbox: u32) -> &[u32] {
        self.nodes[node].inboxes.get(inbox)
    }

    /// The message at a place in the inbox behind a word.
    pub(crate) fn message_at(&self, node: usize, word: Word, place: usize) -> u32 {
        message_of(self.inbox(node, word)[place])
    }

    /// The cached steps of a node.
    #[inline(always)]
    pub(crate) fn cache(&self, node: usize) -> &WordCache {
        &self.nodes[node].cache
    }

    /// The number of an inbox of `node`.
    pub(crate) fn number_inbox(&self, node: usize, inbox: Inbox) -> u32 {
        self.nodes[node].inboxes.intern(inbox)
    }

    /// The number of the inbox with these flights, which it sorts as far as they have no order.
    pub(crate) fn number_flights(&self, node: usize, flights: Vec<u32>) -> u32 {
        let inbox = self.rules().inbox().in_order(flights, |message| self.graphs().channel(node, message));
        self.number_inbox(node, inbox)
    }

    /// The word of a node with one more flight in its inbox.
    pub(crate) fn with_flight(&self, node: usize, word: Word, flight: u32) -> Word {
        let flights = [self.inbox(node, word), &[flight]].concat();
        self.word(node, self.state_number(node, word), self.number_flights(node, flights))
    }

    /// The word for a state and an inbox as it is.
    pub(crate) fn intern(&self, node: usize, state: u32, inbox: Inbox) -> Word {
        self.nodes[node].words.intern((state, self.number_inbox(node, inbox)))
    }

    /// The word for a state and the inbox with the given number, without stale messages.
    pub(crate) fn word(&self, node: usize, state: u32, inbox: u32) -> Word {
        if self.rules().drops_stale() {
            let flights = self.nodes[node].inboxes.get(inbox);
            // Most inboxes have no stale message, and keep their number without a copy.
            if flights.iter().any(|flight| self.graphs.is_stale(node, state, message_of(*flight))) {
                let fresh = flights.iter().filter(|flight| !self.graphs.is_stale(node, state, message_of(**flight)));
                return self.intern(node, state, fresh.copied().collect());
            }
        }
        self.nodes[node].words.intern((state, inbox))
    }

    /// The whole state as properties see it, with values by their numbers in the behaviour. Each copy of a message in
    /// flight is listed.
    pub(crate) fn world(&self, state: &[Word]) -> WorldView {
        let mut world = WorldView {
            nodes: Vec::with_capacity(self.rules().node_count()),
            history: self.history_of(state),
            in_flight: Vec::with_capacity(32),
            topology: self.rules().topology(state),
            pending: Vec::new(),
        };
        for (node, &word) in state[..self.nodes.len()].iter().enumerate() {
            world.nodes.push(self.state(node, word).view());
            let flights = self.inbox(node, word).iter();
            world.in_flight.extend(flights.map(|flight| self.graphs.message(node, message_of(*flight)).message));
        }

        // Only the conditions of a stateright model can read timers and choices.
        if self.graphs.behaviour().outline().has_stateright_conditions {
            for (node, &word) in state[..self.nodes.len()].iter().enumerate() {
                world.pending.extend(self.pending(node, word));
            }
        }
        world
    }

    /// The timers that a node has set, and then its open choices.
    fn pending(&self, node: usize, word: Word) -> impl Iterator<Item = Pending> {
        let lists = self.graphs.lists();
        let state = self.state(node, word);
        let timers = lists.timers(state).iter().map(move |set| Pending::Timer { node, timer: set.timer });
        let choices = lists.choices(state).iter();
        timers.chain(choices.map(move |open| Pending::Choice { node, key: open.key, options: open.options }))
    }

    /// The history of a state, by its number in the behaviour.
    pub(crate) fn history_of(&self, state: &[Word]) -> u32 {
        self.graphs.history(state[self.rules().layout().history()])
    }

    /// Whether two states have the same history, and no node [differs](Self::differs). A step between them is no way
    /// out of a deadlock.
    pub(crate) fn is_idle(&self, before: &[Word], after: &[Word]) -> bool {
        let history = self.rules().layout().history();
        before[history] == after[history]
            && !(0..self.rules().node_count()).any(|node| self.differs(node, before[node], after[node]))
    }

    /// Whether two words of a node differ in more than time, tasks, choices, pauses and messages.
    pub(crate) fn differs(&self, node: usize, one: Word, other: Word) -> bool {
        one != other && is_progress(&self.graphs, node, self.state_number(node, one), self.state_number(node, other))
    }

    /// Decides for each node whether to cache its steps. Caching stops if the node has half as many words as the system
    /// has states, because most entries would be used only once. Reductions and real nodes always cache, because they
    /// need every step again after the search. So does a dynamic protocol: it keeps its results anyway, in a slower table.
    pub(crate) fn update_caching(&self, distinct: u64) {
        let is_reduced = self.rules().drops_stale() || self.rules().group().is_some();
        if is_reduced || self.graphs.behaviour().is_dynamic() || self.graphs.has_real_nodes() {
            return;
        }
        for node in 0..self.nodes.len() {
            self.graphs.set_cached(node, distinct < ALWAYS_CACHE_STATES || self.count(node) as u64 * 2 < distinct);

            // A node with few states has many words if its inbox varies, as on a duplicating network.
            self.graphs.keep_effects(node, self.graphs.state_count(node) as u64 * RECURRENCES_MIN < distinct);
        }
    }

    /// Appends all tables, with those of the graphs.
    ///
    /// The format has the inboxes of each node before its bundles, and its words after them.
    pub(crate) fn save(&self, out: &mut Vec<u32>) {
        self.graphs.save(
            out,
            [&|node, out| self.nodes[node].save_inboxes(out), &|node, out| self.nodes[node].save_words(out)],
        );
    }

    /// Fills the tables of a new cluster with what [`save`](Self::save) has written, so that each word has its old
    /// meaning.
    pub(crate) fn restore(&self, reader: Reader<'_>) -> Result<(), RestoreError> {
        self.graphs.restore(
            reader,
            [&|node, reader| restore_lists(&self.nodes[node].inboxes, reader), &|node, reader| {
                restore_pairs(&self.nodes[node].words, reader, |_| true)
            }],
        )
    }

    /// Size of the tables in bytes, with those of the layers below.
    pub(crate) fn bytes(&self) -> usize {
        self.graphs.bytes() + self.nodes.iter().map(NodeWords::bytes).sum::<usize>()
    }
}
