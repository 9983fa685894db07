//! What does a node do when something happens to it?
//!
//! States, messages and timers are numbers: equal values of the protocol have equal numbers. Suppose that node 1 is in
//! state 0, and message 4 is a ping from node 0. The node counts the ping, which gives state 1, and answers with message 5:
//!
//! ```text
//! react(1, 0, Input::Message(4)) == Reaction { state: 1, commands: [Send { to: 0, message: 5 }] }
//! ```
//!
//! A handler only lists its commands. The cluster applies them, and decides what the network does with a message.
//! A handler must be deterministic, because the cluster caches its result.

use std::ops::Range;
use std::time::Duration;

/// Runs the code of the nodes. A node is its index in the roster.
pub trait Handlers {
    /// Runs `on_start`. `storage` is what the node has saved, if anything.
    fn start(&self, node: usize, storage: Option<u32>) -> Reaction;

    /// Runs `on_start` for a node that may read its restart count and its clock. By default it reads neither.
    fn restart(&self, node: usize, storage: Option<u32>, _boot: Boot) -> Reaction {
        self.start(node, storage)
    }

    /// Runs the handler for an input.
    fn react(&self, node: usize, state: u32, input: Input) -> Reaction;

    /// The state after one tick of the node's clock.
    fn tick_clock(&self, node: usize, state: u32) -> u32;

    /// Like [`tick_clock`](Self::tick_clock), for a tick that no run need have. The result is only compared with others,
    /// and may lack the parts of the state that are no progress.
    fn wait_one_tick(&self, node: usize, state: u32) -> u32 {
        self.tick_clock(node, state)
    }

    /// Whether two states differ at most in the tasks of the node, or in what it keeps for
    /// the tasks of its clients.
    fn are_equal_apart_from_tasks(&self, _node: usize, one: u32, other: u32) -> bool {
        one == other
    }

    /// The same for two storages. `None` if the node has saved nothing.
    fn are_storages_equal_apart_from_tasks(&self, _node: usize, one: Option<u32>, other: Option<u32>) -> bool {
        one == other
    }

    /// The state after its times are [counted down](crate::model::CountDown) by `ms`.
    fn count_down_state(&self, _node: usize, state: u32, _ms: u32) -> u32 {
        state
    }

    /// The storage after its times are counted down by `ms`.
    fn count_down_storage(&self, _node: usize, storage: u32, _ms: u32) -> u32 {
        storage
    }

    /// The probability of a step, relative to the other steps of its kind. Only weighted random walks use it.
    fn weight(&self, node: usize, reason: Reason) -> f64;
}

/// An event for a node that is up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Input {
    /// A message arrives.
    Message(u32),
    /// A timer fires.
    Timer(u32),
    /// A choice is made: the option at index `place` in the list with the number `options`.
    Option { options: u32, place: u32 },
}

/// A command issued by a handler.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Send a message to this node, which need not exist.
    Send { to: usize, message: u32 },
    /// Set a timer, or set it again.
    SetTimer { timer: u32, range: Range<Duration> },
    /// Let a timer that is set wait for an answer from these nodes, or from none.
    Await { timer: u32, peers: Vec<usize> },
    /// The timer of the command before this one ends a [session](crate::cluster#sessions) of this node.
    EndsSession { client: usize },
    /// Cancel a timer.
    CancelTimer(u32),
    /// Open a choice, replacing any with the same key; without options, close it. If it ends a save, all options but
    /// the first are failures.
    Choose { key: u32, options: u32, option_count: u32, ends_save: bool },
    /// Replace the stored value.
    Save(u32),
    /// Sync the part of the storage with this name.
    Sync(String),
    /// Record the next fact of this step. Only its place among the commands matters, if a crash interrupts the step.
    Record,
    /// It records here that a call begins. That is no effect, so no crash separates it from the commands before it.
    Invoke,
    /// The step passes a bound of the model, so the search does not take it.
    Cut,
}

/// What a handler did.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reaction {
    /// The node's state after the handler.
    pub(crate) state: u32,
    /// The commands, in the order in which the handler issued them.
    pub(crate) commands: Vec<Command>,
}

/// What a node finds at a restart besides its storage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Boot {
    /// How often the node has crashed, if it [counts](super::Outline::counting_restarts) that, and otherwise 0.
    pub(crate) restarts: u32,
    /// The node's clock, up to the [last tick](super::Outline::last_tick).
    pub(crate) ticks: u32,
}

/// Why a node takes a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Reason {
    /// The cluster starts.
    Start,
    /// The node comes back after a crash.
    Restart(Boot),
    /// The node crashes.
    Crash,
    /// Something happens to the node while it is up.
    Input(Input),
}
