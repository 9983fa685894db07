//! What can one node do, whatever the rest of the system does?
//!
//! The reduced and the commuting search keep the messages in flight themselves. They ask the system only for the steps
//! of single nodes.
//!
//! # Example
//!
//! Node 0 is a lock server. Its word 3 means "free", and message 7 is an `Acquire` of node 1. `steps(0, 3, Some(7))`
//! has one step:
//!
//! ```text
//! NodeStep { word: 4, sends: [(1, 2)], facts: None, costs: [], is_fault: false, .. }
//! ```
//!
//! The server is now "held by node 1", and sends message 2, `Granted`, to node 1. Whether message 7 is in flight, and
//! whether it stays there, is for the search to decide.
//!
//! # Terms
//!
//! - The *word* of a node is the number of its local state. Here it never includes an inbox.
//! - *Facts* are what a step records in the *history*, which only conditions read.
//! - A *condition* is the code of a property, of its trigger, or of an assumption.
//! - A *reading* is a number for what a condition reads of one node or history. Equal readings give equal results.
//! - The *real* system is the one with its network, on which a counterexample must replay.

use crate::system::{PropertySet, Word};

/// A message with its receiver: the node, and the number of the message among all that go to this node.
pub type Receipt = (u32, u32);

/// What a delivery does to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// An unordered network removes the message, if the message has an effect.
    Once,
    /// A FIFO network takes the oldest message of a channel, and removes it.
    InOrder,
    /// A duplicating network keeps the message in flight.
    Repeated,
}

/// One step of one node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct NodeStep {
    /// The word of the node after the step.
    pub word: Word,
    /// The messages that the step sends. The order does not depend on when a message was first seen.
    pub sends: Box<[Receipt]>,
    /// The number of the facts that the step adds to the history. `None` if no condition reads any of them.
    pub facts: Option<u32>,
    /// Pairs of the position of a budget in the state, and what the step adds to it. A fault adds a negative number.
    /// The step is disabled if a budget would become negative.
    pub costs: Box<[(u32, i32)]>,
    /// Whether the step is a fault.
    pub is_fault: bool,
    /// Whether the step changes what a property or an assumption reads of the node.
    pub is_visible: bool,
}

/// An untimed system without its network.
///
/// Its states are those of the [`TransitionSystem`](crate::system::TransitionSystem) that have no message in flight: a word for
/// each node, then the history, then the budgets. Steps of the network are left out, and so are pauses: a node that is
/// paused or cut off is one that takes no step.
pub trait NodeSystem: Sync {
    // ---- Steps

    /// The number of nodes, which is also the position of the history in a state.
    fn node_count(&self) -> usize;

    /// The initial state, and the messages that the nodes have sent at their start.
    fn start(&self) -> (Box<[Word]>, Vec<Receipt>);

    /// The steps of `node` in the local state `word` that begin with the delivery of `message`. Without a message, the
    /// steps that need none. Budgets are not checked, and a step that changes nothing but a budget is left out.
    fn steps(&self, node: usize, word: Word, message: Option<u32>) -> Vec<NodeStep>;

    /// The node that has sent a message.
    fn sender(&self, receipt: Receipt) -> usize;

    /// What a delivery does to a message on the real network.
    fn delivery(&self) -> Delivery;

    // ---- What conditions read

    /// The word of the history after it has recorded the facts of a step.
    fn record(&self, history: Word, facts: u32) -> Word;

    /// Selects the facts of a step that these properties or the assumptions read. `None` if they read none.
    fn facts_for(&self, properties: PropertySet, facts: u32) -> Option<u32>;

    /// Whether a step of `node` between two `words` matters to these properties or the assumptions: they read the two
    /// differently, or the node has failed in the second.
    fn is_seen_by(&self, properties: PropertySet, node: usize, words: [Word; 2]) -> bool;

    /// Whether a fact was left out only because the protocol says that no condition reads it. A proof then needs
    /// [`test_unread_facts`](Self::test_unread_facts).
    fn has_skipped_facts(&self) -> bool;

    /// Tests that these properties and the assumptions do not depend on the facts that were left out for them. If that
    /// fails, it returns `false`, and later views of the same system record those facts.
    fn test_unread_facts(&self, properties: PropertySet) -> bool;

    /// Lets later views of the same system [skip no facts](Self::has_skipped_facts).
    fn record_all_facts(&self);

    // ---- The model's code

    /// The number of distinct node states and histories so far. It does not depend on threads.
    fn value_count(&self) -> u64;

    /// The work of calling the model's code once, in steps of the full search.
    fn call_work(&self) -> u64;

    /// Whether a call of the model's code that never returns ends as a failure. Compiled code just hangs.
    fn ends_endless_calls(&self) -> bool;

    /// A sentence that names the handler of a message, and the fields in which two words of its receiver differ.
    fn describe_change(&self, receipt: Receipt, words: [Word; 2]) -> String;

    /// A view of the same system that also names the cause of each step. It records only the facts that the properties
    /// `readers` and the assumptions read.
    fn events(&self, readers: PropertySet) -> Box<dyn EventSystem + '_>;

    // ---- Properties and assumptions

    /// Whether this view can evaluate a property: it is about single states or steps, and does not read the messages in
    /// flight.
    fn decides(&self, property_ix: usize) -> bool;

    /// Whether the check has any assumption.
    fn has_assumptions(&self) -> bool;

    /// Whether a state breaks an assumption, so that no run reaches it.
    fn is_assumed_away(&self, state: &[Word]) -> bool;

    // ---- Replay on the real system

    /// The index of the successor of the real `state` in which `node` takes `step`: it gets the same word, sends the
    /// same messages and records the same facts. `None` if there is none.
    ///
    /// Among several, it prefers one that delivers `message`, and then one that keeps a copy in flight exactly if
    /// `is_needed_again`.
    fn real_step(
        &self,
        state: &[Word],
        node: usize,
        step: &NodeStep,
        message: Option<u32>,
        is_needed_again: bool,
    ) -> Option<usize>;

    /// The index of the successor of the real `state` that delivers the message ahead of `receipt` on its channel.
    /// `None` if the network keeps no order, the message is not in flight, or no such delivery is enabled.
    fn unblocking_step(&self, state: &[Word], receipt: Receipt) -> Option<usize>;

    // ---- The state of one node

    /// A number for what a node has saved. `None` if it has saved nothing.
    fn storage(&self, _node: usize, _word: Word) -> Option<u32> {
        None
    }

    /// Whether a node in the local state `word` is up, down or has failed.
    fn life(&self, node: usize, word: Word) -> NodeLife;

    // ---- Symmetry

    /// Pairs of neighbouring nodes in a role whose values can be renamed. Nothing is verified: they need not be
    /// interchangeable.
    fn exchanges(&self) -> Vec<[usize; 2]>;

    /// A word of `node` after the nodes of `pair` have changed places. If `node` is one of them, the result is a word
    /// of the other.
    fn exchanged_word(&self, node: usize, word: Word, pair: [usize; 2]) -> Word;

    /// A message and its receiver after the nodes of `pair` have changed places.
    fn exchanged_message(&self, receipt: Receipt, pair: [usize; 2]) -> Receipt;

    /// A history after the nodes of `pair` have changed places.
    fn exchanged_history(&self, history: Word, pair: [usize; 2]) -> Word;

    /// The facts of a step after the nodes of `pair` have changed places.
    fn exchanged_facts(&self, facts: u32, pair: [usize; 2]) -> u32;
}

/// Why a node takes a step. The numbers mean the same in each state of that node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Cause {
    /// A message, by its number among those to the node.
    Message(u32),
    /// A timer.
    Timer(u32),
    /// An option of a choice.
    Option {
        /// The choice.
        key: u32,
        /// The value.
        option: u32,
    },
    /// A choice as a whole. No step has this cause, but fairness applies to it.
    Choice {
        /// The choice.
        key: u32,
    },
    /// A restart.
    Restart,
    /// A crash.
    Crash,
}

/// What a step does with its cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Handling {
    /// The step uses up its cause. This is the only handling that is no fault.
    Take,
    /// A duplicating network delivers a message that has arrived before.
    Again,
    /// The message arrives and stays in flight.
    Duplicate,
    /// The message is lost.
    Drop,
    /// The node crashes.
    Crash,
}

/// Whether a node runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeLife {
    /// The node runs.
    Up,
    /// The node has crashed, and has not restarted.
    Down,
    /// A handler has failed, and the node takes no more steps.
    Failed,
}

/// All faults of an [`EventSystem`].
#[derive(Clone, Debug)]
pub struct Faults {
    /// The budget of crashes.
    pub crashes: u32,
    /// The budget of lost messages. `None` if it is unlimited.
    pub losses: Option<u32>,
    /// The budget of duplicates. `None` if it is unlimited.
    pub duplicates: Option<u32>,
    /// Indexed by node: whether it may crash.
    pub crashing: Vec<bool>,
    /// Indexed by node: whether messages to it may be lost.
    pub lossy: Vec<bool>,
    /// Indexed by node: whether messages to it may be duplicated from the budget.
    pub duplicating: Vec<bool>,
}

/// A system that is fully described by the steps of its nodes, the kind of its network, and its [`Faults`].
///
/// A step depends only on its node and its cause. Messages to a node that is down wait for its restart.
pub trait EventSystem: NodeSystem {
    // ---- Steps

    /// The faults that the environment allows.
    fn faults(&self) -> Faults;

    /// The steps of `node` in the local state `word` that need no message, each with its cause.
    ///
    /// # Errors
    /// If one has another cause than a timer, a choice, a restart or a plain crash, or if the node has reached a bound
    /// of the model. This view then does not describe the system.
    fn own_steps(&self, node: usize, word: Word) -> Result<Vec<(Cause, NodeStep)>, String>;

    // ---- Fairness and deadlocks

    /// Whether the node has a timer set that never has to fire.
    fn has_optional_timer(&self, _node: usize, _word: Word) -> bool {
        false
    }

    /// Whether a cause is a timer that never has to fire.
    fn is_optional(&self, cause: Cause) -> bool;

    /// Whether the sender of a message, in the local state `sender_word`, retransmits it once it has sent it.
    fn retransmits(&self, sender_word: Word, receipt: Receipt) -> bool;

    /// The words of the node after each event that sets a running timer again. It tries the given messages, and all the
    /// node's timers and options. It includes events that change nothing.
    fn after_renewals(&self, _node: usize, _word: Word, _messages: &[u32]) -> Vec<Word> {
        Vec::new()
    }

    /// Whether two words of a node differ at most in timers, choices and tasks, so that a step between them is no progress.
    fn is_idle_between(&self, node: usize, one: Word, other: Word) -> bool;

    /// Whether nodes may have tasks.
    fn has_tasks(&self) -> bool;

    /// Whether a step between two words of a node is idle, and moves no task either.
    fn stands_still_between(&self, node: usize, one: Word, other: Word) -> bool;

    // ---- What conditions read

    /// The readings of a node by a property: one for its condition, and one for its trigger. A reading is 0 if that
    /// condition reads no nodes.
    fn readings(&self, property_ix: usize, node: usize, word: Word) -> [u32; 2];

    /// Whether a property or its trigger reads the history.
    fn reads_history(&self, property_ix: usize) -> bool;

    /// The readings of a history by a property: one for its condition, and one for its trigger.
    fn history_readings(&self, property_ix: usize, history: Word) -> [u32; 2];

    /// One reading of a node for all assumptions together.
    fn assumed_reading(&self, node: usize, word: Word) -> u32;

    /// Whether an assumption reads the history.
    fn assumes_of_history(&self) -> bool;

    /// Whether a property reads anything but nodes and the history, such as the messages in flight.
    fn reads_world(&self, property_ix: usize) -> bool;

    // ---- Replay on the real system

    /// Converts a word of the real system into a word of this view: the same state of the node, with an empty inbox.
    fn without_messages(&self, node: usize, word: Word) -> Word;

    /// Indexed by the successors of the real `state`: the node that takes the step, its cause, and what it does with
    /// that. `None` for a step that this view does not have, such as a partition.
    fn real_events(&self, state: &[Word]) -> Vec<Option<(usize, Cause, Handling)>>;

    // ---- Symmetry

    /// The cause of a step of `node` after the nodes of `pair` have changed places.
    fn exchanged_cause(&self, node: usize, cause: Cause, pair: [usize; 2]) -> Cause;
}
