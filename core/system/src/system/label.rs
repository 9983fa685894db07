//! What does a random walk know about a transition, when it chooses the next step?
//!
//! A walk may prefer some threads, or local transitions that it has rarely taken. A [`Label`] says which ones a step
//! belongs to. For example, node 2 of a cluster is in its local state 5, and gets a message from node 0:
//!
//! ```text
//! thread   the number of the channel from node 0 to node 2
//! local    [2 << 8 | Deliver, 5, the number of the event]
//! weight   1.0, unless the protocol sets another
//! ```
//!
//! The same delivery in another global state has the same label, as long as node 2 is in its state 5.

/// The thread, local transition and weight of a step.
///
/// The numbers are meaningful only within one instance. A walk may count them and test them for equality, but must not
/// sort by them.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Label {
    /// The logical thread that takes the step. In a cluster, each node is a thread (its timers, choices and restarts),
    /// each channel between two nodes is one (its deliveries), and so are the faults of each node and channel.
    pub thread: u32,
    /// The local transition: the node, its local state and the event.
    pub local: [u32; 3],
    /// The step's probability relative to other steps of its kind in the same state. A weighted walk never takes a
    /// step of weight 0.
    pub weight: f64,
}

impl Label {
    /// The index of the node that takes the step, if the system is a cluster. A step of the network or the clock has
    /// the number of nodes.
    ///
    /// A cluster keeps the kind of the step in the lowest byte of `local[0]`, and the node above it.
    pub fn node(&self) -> usize {
        (self.local[0] >> u8::BITS) as usize
    }
}
