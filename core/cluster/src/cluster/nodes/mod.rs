//! The graph of each node: its states, the messages that it gets, and what each event does to it.
//!
//! This layer knows no inboxes and no global states. A search can use it alone: [`NodeGraphs::start`] is the first
//! effect of a node, [`NodeGraphs::effect`] gives the others, and [`NodeGraphs::record`] adds their facts to a history.
//! States and messages are numbered separately for each node.
//!
//! Take a server that grants a lock once. Its table of states has 0 for "not started", 1 for "free" and 2 for "held by
//! `a`". Its messages are 0 for the request of `a`, and 1 for that of `b`:
//!
//! | state | event | [`Effect`] |
//! |---|---|---|
//! | 0 | `Start` | state 1 |
//! | 1 | `Deliver(0)` | state 2, a *bundle* of one message to `a`, and the fact "granted" |
//! | 2 | `Deliver(1)` | state 2 and nothing else: a no-op |
//!
//! Each line is computed when a search first needs it, and then serves every global state in which it applies.
//!
//! There are two kinds of number. The [`Behaviour`] numbers the protocol's own values, such as an actor's state or a
//! message. The graphs number what the cluster makes of them: a node's state with its timers and its disk, or a message
//! among those to one node.
//!
//! | file | what |
//! |---|---|
//! | `state`, `event`, `graph` | the states, the events, and the tables of one node |
//! | `calls`, `commands`, `effects` | running a handler; applying its commands; numbering and caching the result |
//! | `disk`, `parts`, `interrupted`, `starts` | what a crash leaves of the storage, of a step, and of a first start |
//! | `patterns` | what the handlers have done that a withheld step could change |
//! | `channels` | the order of messages, and connections |
//! | `progress`, `sessions` | which changes are more than the passing of time; the timers that end sessions |
//! | `declared`, `queries` | renaming, and the protocol's other declarations |
//! | `journal`, `checksums`, `saved` | the record of all calls, and checkpoints |

mod calls;
mod channels;
mod checksums;
mod commands;
mod declared;
mod disk;
mod effects;
mod event;
mod graph;
mod interrupted;
mod journal;
mod parts;
mod patterns;
mod progress;
mod queries;
mod saved;
mod sessions;
mod starts;
mod state;

use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use hashbrown::HashMap;
use parking_lot::{Mutex, MutexGuard};
use quorate_system::hash_maps::Repeats;
use quorate_system::refusal::{Breakdown, Refusal};
use quorate_system::running;
use quorate_system::store::memo::PairMemo;
use quorate_system::store::{Chunks, Interner};
use quorate_system::system::{Value, Word};
use rustc_hash::FxBuildHasher;

pub(crate) use self::calls::{CallResult, NodeCall};
use self::channels::Channels;
pub(crate) use self::disk::Damage;
use self::event::CrashedStart;
pub(crate) use self::event::NodeEvent;
use self::graph::NodeGraph;
pub(crate) use self::graph::{Effect, Sent};
use self::journal::Journal;
pub(crate) use self::journal::{Logged, Reader, Renamed, entries};
pub(crate) use self::patterns::Pattern;
use self::patterns::Patterns;
pub(crate) use self::progress::is_progress;
use self::queries::Queries;
pub(crate) use self::queries::Query;
pub(crate) use self::saved::{restore_lists, restore_pairs, save_lists, save_pairs};
pub(crate) use self::starts::Starts;
use self::state::Lists;
pub(crate) use self::state::{Life, NodeState, OpenChoice, Pace};
use super::rules::{Channel, Rules};
use crate::behaviour::{Behaviour, Input, Kind, Reaction};

/// The work of one call of compiled code, and of code in another process, in steps of the full search.
const CALL_WORK: u64 = 60;
const DYNAMIC_CALL_WORK: u64 = 1_500;
/// The same for a call of another process that is part of a batch.
const BATCHED_CALL_WORK: u64 = 300;
/// About this many calls of a node's handlers have the same effect.
const CALLS_PER_RESULT: u64 = 2;

/// By node, actor state and input.
type Reactions = HashMap<(usize, u32, Input), Reaction, FxBuildHasher>;

/// The graphs of all nodes, and the histories. Every step of a search that runs a handler does so here.
pub(crate) struct NodeGraphs {
    rules: Rules,
    behaviour: Arc<dyn Behaviour>,
    /// By node.
    nodes: Vec<NodeGraph>,
    channels: Channels,
    lists: Lists,
    /// Histories and facts by their numbers in the behaviour.
    histories: Interner<u32>,
    facts: Interner<u32>,
    /// (history, facts) -> history.
    recorded: PairMemo,
    /// (value, its kind and two nodes) -> the value after these have changed places, by numbers in the behaviour.
    exchanged: PairMemo,
    /// By history and node: 1 more than the history after the node has changed places with the next one, or 0.
    exchanged_histories: Chunks<AtomicU32>,
    journal: Journal,
    queries: Queries,
    /// Number of calls of handlers.
    calls: AtomicU64,
    repeats: Repeats,
    /// Whether any handler has failed.
    failed: AtomicBool,
    patterns: Patterns,
    /// The sets of crashes within first starts, once they are known.
    crashed_starts: OnceLock<Option<Vec<Vec<CrashedStart>>>>,
    /// Whether a handler has ignored a message.
    has_ignored: AtomicBool,
    /// Whether the tables come from a checkpoint.
    is_restored: AtomicBool,
    has_failed_history: AtomicBool,
    /// The least refusal that a handler or a condition has raised.
    refusal: Mutex<Option<Refusal>>,
    /// The first sign that the declared symmetry is wrong.
    asymmetry: OnceLock<String>,
    /// Whether some node is a [real one](crate::machine), once that is known.
    real_nodes: OnceLock<bool>,
    /// What handlers did during the search, if there are real nodes. It saves rebuilding them for the test of twins.
    real_reactions: Mutex<Reactions>,
    /// The options that were last shown, by their number in the behaviour. A report asks for each of them in turn.
    shown_options: Mutex<Option<(u32, Arc<[Value]>)>>,
    /// The key under which running handlers are registered.
    running_key: u16,
}

impl NodeGraphs {
    /// Graphs without states. No handler runs yet, and the only messages are the notices of connections.
    pub(crate) fn new(behaviour: Arc<dyn Behaviour>, rules: Rules) -> Self {
        let nodes: Vec<NodeGraph> = (0..rules.node_count()).map(|_| NodeGraph::default()).collect();
        Self {
            channels: Channels::new(&*behaviour, &rules, &nodes),
            nodes,
            lists: Lists::new(),
            histories: Interner::default(),
            facts: Interner::default(),
            recorded: PairMemo::default(),
            exchanged: PairMemo::default(),
            exchanged_histories: Chunks::default(),
            journal: Journal::default(),
            queries: Queries::default(),
            calls: AtomicU64::new(0),
            repeats: Repeats::default(),
            failed: AtomicBool::new(false),
            patterns: Patterns::default(),
            crashed_starts: OnceLock::new(),
            has_ignored: AtomicBool::new(false),
            is_restored: AtomicBool::new(false),
            has_failed_history: AtomicBool::new(false),
            refusal: Mutex::default(),
            asymmetry: OnceLock::new(),
            real_nodes: OnceLock::new(),
            real_reactions: Mutex::default(),
            shown_options: Mutex::default(),
            running_key: running::key(behaviour.outline().protocol),
            rules,
            behaviour,
        }
    }

    /// The options with this number in the behaviour, as plain data with the names of nodes.
    pub(super) fn shown_options(&self, number: u32) -> Arc<[Value]> {
        if let Some((_, options)) = self.shown_options.lock().as_ref().filter(|(last, _)| *last == number) {
            return Arc::clone(options);
        }

        let options: Arc<[Value]> = match self.behaviour.value(Kind::Options, number).with_names(&|id| self.name_of(id))
        {
            Value::Seq(options) => options.into(),
            other => [other].into(),
        };
        *self.shown_options.lock() = Some((number, Arc::clone(&options)));
        options
    }

    /// Notes that this thread runs a condition or the history, so that a limit can end a check in which that hangs.
    pub(crate) fn enter(&self, code: running::Handler) -> running::Running {
        running::enter(self.running_key, 0, code).announced(code, || None)
    }

    /// Whether a call has had this pattern. A checkpoint repeats only some of the calls of a node whose steps are not
    /// cached, and the others may have any.
    pub(crate) fn has_seen(&self, pattern: Pattern) -> bool {
        self.patterns.has(pattern) || (0..self.nodes.len()).any(|node| self.has_unrepeated_calls(node))
    }

    pub(crate) fn channels(&self) -> &Channels {
        &self.channels
    }

    pub(crate) fn rules(&self) -> &Rules {
        &self.rules
    }

    pub(crate) fn behaviour(&self) -> &Arc<dyn Behaviour> {
        &self.behaviour
    }

    pub(crate) fn lists(&self) -> &Lists {
        &self.lists
    }

    pub(crate) fn journal(&self) -> &Journal {
        &self.journal
    }

    pub(crate) fn queries(&self) -> &Queries {
        &self.queries
    }

    pub(crate) fn calls(&self) -> u64 {
        self.calls.load(Ordering::Relaxed)
    }

    /// The work of calling the model's code once, in steps of the full search.
    pub(crate) fn call_work(&self) -> u64 {
        match (self.behaviour.is_dynamic(), self.behaviour.has_batches()) {
            (false, _) => CALL_WORK,
            (true, false) => DYNAMIC_CALL_WORK,
            (true, true) => BATCHED_CALL_WORK,
        }
    }

    /// The work of all calls so far. It is estimated from their distinct results, because two threads may make one call.
    pub(crate) fn code_work(&self) -> u64 {
        let results = self.nodes.iter().map(|graph| graph.effects.len().max(graph.states.len()));
        results.sum::<usize>() as u64 * CALLS_PER_RESULT * self.call_work()
    }

    /// The name of a node.
    pub(crate) fn name(&self, node: usize) -> &str {
        &self.behaviour.outline().members[node].name
    }

    /// The name of the node with this id, if there is one.
    pub(crate) fn name_of(&self, id: usize) -> Option<String> {
        (id < self.nodes.len()).then(|| self.name(id).to_owned())
    }

    pub(crate) fn state(&self, node: usize, state: u32) -> &NodeState {
        self.nodes[node].states.get(state)
    }

    pub(crate) fn state_count(&self, node: usize) -> usize {
        self.nodes[node].states.len()
    }

    /// A message to `node`.
    pub(crate) fn message(&self, node: usize, message: u32) -> &Sent {
        self.nodes[node].messages.get(message)
    }

    pub(crate) fn message_count(&self, node: usize) -> usize {
        self.nodes[node].messages.len()
    }

    /// The sender of a message to `node`.
    pub(crate) fn sender(&self, node: usize, message: u32) -> usize {
        self.message(node, message).from as usize
    }

    /// The channel of a message to `node`.
    pub(crate) fn channel(&self, node: usize, message: u32) -> Channel {
        self.channels.of(node, *self.message(node, message))
    }

    /// Whether a message to `node` is the notice of a closed connection.
    pub(crate) fn is_notice(&self, node: usize, message: u32) -> bool {
        self.rules.has_connections() && self.channels.is_notice(node, *self.message(node, message))
    }

    /// Whether a message to `node` is on a connection.
    pub(crate) fn is_on_connection(&self, node: usize, message: u32) -> bool {
        self.rules.has_connections() && self.channels.are_connected(node, self.sender(node, message))
    }

    /// The messages that one step sends to `node`.
    pub(crate) fn bundle(&self, node: usize, bundle: u32) -> &[u32] {
        self.nodes[node].bundles.get(bundle)
    }

    /// The number of a history in the behaviour.
    pub(crate) fn history(&self, history: Word) -> u32 {
        *self.histories.get(history)
    }

    pub(crate) fn history_count(&self) -> usize {
        self.histories.len()
    }

    /// All histories so far, by their numbers in the behaviour.
    pub(crate) fn histories(&self) -> impl Iterator<Item = u32> {
        (0..self.histories.len() as u32).map(|history| self.history(history))
    }

    /// The number of an effect's facts in the behaviour.
    pub(crate) fn facts(&self, facts: u32) -> u32 {
        *self.facts.get(facts)
    }

    /// Whether the steps of a node are cached.
    pub(crate) fn is_cached(&self, node: usize) -> bool {
        !self.nodes[node].is_uncached.load(Ordering::Relaxed)
    }

    /// Switches the caching of a node's steps. Once it has been off, the journal lacks steps for good.
    pub(crate) fn set_cached(&self, node: usize, is_cached: bool) {
        self.nodes[node].has_forgotten.fetch_or(!is_cached, Ordering::Relaxed);
        self.nodes[node].is_uncached.store(!is_cached, Ordering::Relaxed);
    }

    /// Sets whether the effects of a node's events are cached even while its steps are not.
    pub(crate) fn keep_effects(&self, node: usize, keeps_effects: bool) {
        self.nodes[node].keeps_effects.store(keeps_effects, Ordering::Relaxed);
    }

    /// Whether the journal has all steps of a node.
    pub(crate) fn is_logged(&self, node: usize) -> bool {
        !self.nodes[node].has_forgotten.load(Ordering::Relaxed)
    }

    /// Whether any handler has failed. Until one does, states need not be checked for failures.
    pub(crate) fn some_failed(&self) -> bool {
        self.failed.load(Ordering::Relaxed)
    }

    pub(crate) fn refusal(&self) -> Option<Refusal> {
        self.refusal.lock().clone()
    }

    /// Keeps the limit of the tool that failed code has hit, if any. Of several the least is kept, which does not
    /// depend on their order.
    pub(crate) fn note_refusal(&self, breakdown: &Breakdown) {
        let mut least = self.refusal.lock();
        *least = least.take().into_iter().chain(breakdown.refusal().cloned()).min();
    }

    /// The word of a history, from its number in the behaviour.
    fn history_word(&self, history: u32) -> Word {
        if !self.has_failed_history() && self.behaviour.history_failure(history).is_some() {
            self.has_failed_history.store(true, Ordering::Relaxed);
        }
        self.histories.intern(history)
    }

    /// Whether the code of any history has failed. Until then, a change of the history matters only to its readers.
    #[inline]
    pub(crate) fn has_failed_history(&self) -> bool {
        self.has_failed_history.load(Ordering::Relaxed)
    }

    fn note_failed(&self, failed: bool) {
        if failed {
            self.failed.store(true, Ordering::Relaxed);
        }
    }

    fn real_reactions(&self) -> MutexGuard<'_, Reactions> {
        self.real_reactions.lock()
    }

    /// Size of the tables in bytes, excluding heap memory owned by the values.
    pub(crate) fn bytes(&self) -> usize {
        let nodes: usize = self.nodes.iter().map(NodeGraph::bytes).sum();
        let histories =
            self.histories.bytes() + self.facts.bytes() + self.recorded.bytes() + self.exchanged_histories.bytes();
        let values = self.behaviour.data().bytes() + self.lists.bytes() + self.journal.bytes() + self.exchanged.bytes();
        nodes + histories + values + self.real_reactions().allocation_size()
    }
}
