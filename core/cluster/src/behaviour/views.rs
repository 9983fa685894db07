//! What does the protocol's own code see of a state or a step?
//!
//! The cluster passes views to conditions (properties and assumptions) and to the observer, which records the history.
//! A view holds the numbers of values. For example, a node that has saved value 2 and then crashed is
//! `NodeView { state: None, storage: Some(2), before_crash: None }`.

use super::handlers::Reason;
use crate::model::Topology;

/// A step of one node, as the observer sees it.
#[derive(Clone, Copy, Debug)]
pub struct StepView<'a> {
    pub(crate) node: usize,
    pub(crate) reason: Reason,
    pub(crate) before: NodeView,
    pub(crate) after: NodeView,
    /// The messages in the order in which they were sent.
    pub(crate) sent: &'a [u32],
}

/// A node, as properties see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct NodeView {
    /// `None` while the node is down.
    pub(crate) state: Option<u32>,
    /// `None` if nothing was saved.
    pub(crate) storage: Option<u32>,
    /// While the node is down: the state that conditions [still see](super::FaultEffects::seen_after_crash), if any.
    pub(crate) before_crash: Option<u32>,
}

impl NodeView {
    pub(crate) fn new(state: Option<u32>, storage: Option<u32>) -> Self {
        Self { state, storage, before_crash: None }
    }

    /// The node's state if it is up, and otherwise the state that conditions still see.
    pub(crate) fn last_state(self) -> Option<u32> {
        self.state.or(self.before_crash)
    }
}

/// A timer that is set, or a choice that is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pending {
    Timer { node: usize, timer: u32 },
    Choice { node: usize, key: u32, options: u32 },
}

/// A node, and the pairs of views that it may have before and after a step.
pub(crate) type LeafOptions = (usize, Vec<[NodeView; 2]>);

/// A whole state, as properties see it.
#[derive(Clone, Debug)]
pub struct WorldView {
    /// Indexed by node.
    pub(crate) nodes: Vec<NodeView>,
    pub(crate) history: u32,
    /// A message that is in flight twice is here twice.
    pub(crate) in_flight: Vec<u32>,
    pub(crate) topology: Topology,
    /// Empty unless the conditions [see them](super::Outline::has_stateright_conditions).
    pub(crate) pending: Vec<Pending>,
}

impl WorldView {
    /// A state without messages in flight, timers or choices.
    pub(super) fn of_nodes(nodes: Vec<NodeView>, history: u32) -> Self {
        Self { nodes, history, in_flight: Vec::new(), topology: Topology::default(), pending: Vec::new() }
    }
}

/// The part of a state that a condition [reads](super::Reads).
#[derive(Clone, Copy, Debug)]
pub enum View<'a> {
    History(u32),
    /// The [reading](super::Evaluation::read) of each node, indexed by node. The history's reading follows, if the
    /// condition reads both.
    Readings(&'a [u32]),
    World(&'a WorldView),
}
