//! A global state in plain Rust types.

use std::collections::BTreeMap;

use stateright::actor::Actor;

use super::network::Network;

/// A global state: nodes, network, history, faults spent.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Global<S, K, T: Ord, R, M: Ord, H> {
    /// The nodes, by id.
    pub nodes: Vec<Node<S, K, T, R>>,
    /// The messages in flight.
    pub network: Network<M>,
    /// What the observer has recorded.
    pub history: H,
    /// The bounded faults used so far.
    pub spent: Spent,
    /// The clocks of the nodes; nothing where they are perfect.
    pub clocks: Vec<Clock>,
    /// The side of each node, numbered by their first nodes; nothing while the network is whole.
    pub sides: Vec<usize>,
    /// The senders and receivers of the links that a one-way or partial partition cuts.
    pub cut: Vec<(usize, usize)>,
    /// The ticks that a bounded partition has lasted.
    pub partition_age: u32,
    /// Whether a bounded partition has healed since the last tick.
    pub just_healed: bool,
}

/// A global state of actors of type `A` under an observer of type `H`.
pub type GlobalOf<A, H> =
    Global<<A as Actor>::State, <A as Actor>::Storage, <A as Actor>::Timer, <A as Actor>::Random, <A as Actor>::Msg, H>;

/// One node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Node<S, K, T: Ord, R> {
    /// What it has in memory; `None` while it is down.
    pub memory: Option<Memory<S, T, R>>,
    /// What it has saved.
    pub storage: Option<K>,
    /// What was stored before each of its last saves that a crash may undo, the last save first.
    pub earlier_saves: Vec<Option<K>>,
    /// The other values of each part since its sync, the latest first: the part, and the storage with that value.
    pub unsynced: Vec<(usize, K)>,
}

impl<S, K, T: Ord, R> Node<S, K, T, R> {
    /// A node that is down, with this durable storage.
    pub fn down(storage: Option<K>) -> Self {
        Self { memory: None, storage, earlier_saves: vec![], unsynced: vec![] }
    }
}

/// Ticks of its node's clock until a timer may fire, and until it must.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Due {
    /// The earliest firing time.
    pub earliest: u32,
    /// The deadline, if any.
    pub latest: Option<u32>,
    /// A bit for each node whose answer it waits for.
    pub awaited: u64,
}

/// A clock that is not perfect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Clock {
    /// Ticks ahead of true time.
    Ahead(u32),
    /// The same, before time has passed: it may have been ahead from the start.
    First(u32),
    /// Ticks of true time until it may gain or lose a tick again.
    Steady(u32),
    /// It misses the next tick.
    Misses,
}

/// A node of type `A`.
pub type NodeOf<A> = Node<<A as Actor>::State, <A as Actor>::Storage, <A as Actor>::Timer, <A as Actor>::Random>;

/// The volatile state, which a crash loses.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Memory<S, T: Ord, R> {
    /// The actor's state.
    pub state: S,
    /// Whether it is paused, and for how many more ticks at most.
    pub paused: Option<Option<u32>>,
    /// Whether it has just resumed from a bounded pause.
    pub just_resumed: bool,
    /// The timers that are set.
    pub timers: BTreeMap<T, Due>,
    /// The choices that are open, by key.
    pub choices: BTreeMap<String, Vec<R>>,
}

/// How often each fault has happened. Stays 0 for unlimited budgets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Spent {
    /// Messages lost.
    pub losses: u32,
    /// Messages delivered that stayed in flight.
    pub duplicates: u32,
    /// Messages delivered with another payload.
    pub corruptions: u32,
    /// Crashes, including those that undo a save.
    pub crashes: u32,
    /// Saves that crashes lost.
    pub lost_saves: u32,
    /// Crashes that tore a save.
    pub torn_saves: u32,
    /// Saves that failed or ended in doubt.
    pub failed_saves: u32,
    /// Crashes that lost unsynced writes.
    pub power_failures: u32,
    /// Timers that fired although their answer could come.
    pub timeouts: u32,
    /// Pauses.
    pub pauses: u32,
    /// Partitions.
    pub partitions: u32,
}
