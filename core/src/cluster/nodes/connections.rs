//! The connections between nodes, with the messages by which a node learns that one has closed.

use super::graph::{NodeGraph, Sent};
use crate::behaviour::Behaviour;

/// For each node, its peers, each with the number of the notice.
pub(crate) struct Connections(Vec<Vec<(usize, u32)>>);

impl Connections {
    /// Numbers the notices in empty graphs. They come before all other messages, so a checkpoint need not record their
    /// origin.
    pub(super) fn new(behaviour: &dyn Behaviour, graphs: &[NodeGraph]) -> Self {
        let mut peers = vec![Vec::new(); graphs.len()];
        for &(one, other) in &behaviour.outline().connections {
            for (node, peer) in [(one, other), (other, one)] {
                let Some(message) = behaviour.closed(node, peer) else { continue };
                peers[node].push((peer, graphs[node].messages.intern(Sent { message, from: peer as u32 })));
            }
        }
        Self(peers)
    }

    /// The message by which `node` learns that its connection to `peer` has closed. `None` if they have none.
    pub(crate) fn notice(&self, node: usize, peer: usize) -> Option<u32> {
        self.0[node].iter().find_map(|(other, notice)| (*other == peer).then_some(*notice))
    }

    /// The nodes to which `node` has a connection.
    pub(crate) fn peers(&self, node: usize) -> impl Iterator<Item = usize> {
        self.0[node].iter().map(|(peer, _)| *peer)
    }

    /// Whether a message to `node` is a notice.
    pub(crate) fn is_notice(&self, node: usize, message: u32) -> bool {
        self.0[node].iter().any(|(_, notice)| *notice == message)
    }
}
