//! The notices of closed connections, as messages to each node.

use super::NodeGraphs;
use super::graph::Sent;

impl NodeGraphs {
    /// Numbers the notices. They come before all other messages, so a checkpoint need not record their origin.
    pub(super) fn with_notices(mut self) -> Self {
        for &(one, other) in &self.behaviour.outline().connections {
            for (node, peer) in [(one, other), (other, one)] {
                let Some(message) = self.behaviour.closed(node, peer) else { continue };
                let notice = self.nodes[node].messages.intern(Sent { message, from: peer as u32 });
                self.notices[node].push((peer, notice));
            }
        }
        self
    }

    /// The message by which `node` learns that its connection to `peer` has closed. `None` if they have none.
    pub(crate) fn notice(&self, node: usize, peer: usize) -> Option<u32> {
        self.notices[node].iter().find_map(|(other, notice)| (*other == peer).then_some(*notice))
    }

    /// The nodes to which `node` has a connection.
    pub(crate) fn peers(&self, node: usize) -> impl Iterator<Item = usize> {
        self.notices[node].iter().map(|(peer, _)| *peer)
    }

    /// Whether a message to `node` is a notice.
    pub(crate) fn is_notice(&self, node: usize, message: u32) -> bool {
        self.notices[node].iter().any(|(_, notice)| *notice == message)
    }

    /// Whether a message to `node` comes over a connection.
    pub(crate) fn is_on_connection(&self, node: usize, message: u32) -> bool {
        self.peers(node).any(|peer| peer == self.sender(node, message))
    }
}
