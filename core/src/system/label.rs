//! Scheduling information about a transition, for random walks.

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
    /// Its probability relative to other steps of its kind in the same state. A weighted walk never takes a step of
    /// weight 0.
    pub weight: f64,
}

impl Label {
    /// The node that takes the step, if the system is a cluster. The network and the clock come after the last.
    pub(crate) fn node(&self) -> usize {
        (self.local[0] >> u8::BITS) as usize
    }
}
