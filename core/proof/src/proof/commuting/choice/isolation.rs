//! Can the other nodes give a node a new move while it stands still?
//!
//! A *move* is an event that a node can take now, and its *row* lists them all. Only a message can add one. A *threat*
//! is a message that some node may send to a receiver before that receiver moves. A node is *isolated* if no threat
//! would add a move to its row. Then its first move in any run is one that it has now, and that move can come before
//! all steps of the other nodes.
//!
//! For example, a coordinator has sent `Prepare` to A and B, and sends `Commit` once both have voted:
//!
//! - A is isolated while `Prepare` is in its inbox. `Commit` is no threat to it: the coordinator sends that only after
//!   A's vote, and A does not vote while it stands still.
//! - The coordinator is not isolated while only A's vote is in its inbox. B's vote is a threat, and would add a move.
//!
//! Threats come from the graph of each sender alone, which assumes that any message of a third node may arrive. So
//! there may be too many, and that is safe.

use quorate_system::system::Delivery;

use crate::proof::bits::Bits;
use crate::proof::commuting::futures::{NO_MESSAGES, SetId};
use crate::proof::commuting::graphs::{EventId, Graphs};
use crate::proof::commuting::guards::Guard;
use crate::proof::commuting::moves::MoveRow;
use crate::proof::commuting::network::Network;

/// Returns the threats that one node poses: for each other node, what it may send to that node while that node stands
/// still. `sends` is all that it may ever send.
///
/// A node poses no threat to itself, because it cannot send while it stands still.
pub(super) fn threats_from(network: &mut Network<'_>, node: usize, row: &MoveRow, sends: SetId) -> Bits {
    let Network { graphs, futures, .. } = network;
    let mut threats = Bits::default();

    for peer in (0..graphs.node_count()).filter(|peer| *peer != node) {
        if futures.set(sends).intersects(graphs.messages_to(peer)) {
            let from_peer = row.inbox.intersection(graphs.messages_from(peer));
            threats.unite(futures.sends_to(graphs, row.slot, row.may_crash, peer, from_peer));
        }
    }
    threats
}

/// Returns the first of the `threats` that would add a move to the row of a node. `None` if the node is isolated.
///
/// A node that is down is always isolated: its messages wait until it restarts.
pub(super) fn disturbing_threat(
    network: &mut Network<'_>,
    node: usize,
    row: &MoveRow,
    threats: &Bits,
) -> Option<EventId> {
    if !network.graphs.is_up(row.slot) {
        return None;
    }

    // Most threats are already known to be ignored. This removes them all at once.
    let ignored = network.futures.ignored_forever(&network.graphs, row.slot, row.may_crash);
    let threats = threats.intersection(network.graphs.messages_to(node)).without(ignored);

    threats.iter().find(|threat| !would_wait(&network.graphs, row, *threat) && !would_be_dropped(network, row, *threat))
}

/// Returns whether a new message would wait behind one that is in the inbox, and so add no move.
///
/// On an unordered network it waits behind a copy of itself, and on an ordered one behind any message of its sender. On
/// a duplicating network it never waits: sending it again makes it owed again, which the order of the steps affects.
fn would_wait(graphs: &Graphs<'_>, row: &MoveRow, message: EventId) -> bool {
    match graphs.delivery() {
        Delivery::Once => row.inbox.contains(message),
        Delivery::InOrder => {
            let sender = graphs.event(message).sender;
            sender.is_some_and(|sender| row.inbox.intersects(graphs.messages_from(sender)))
        }
        Delivery::Repeated => false,
    }
}

/// Returns whether the search would drop a new message at once, because the node ignores it now and in all its future.
///
/// It is not enough that the node ignores the message now. Delivered now it would be used up, and delivered after the
/// node's next move it might have an effect, so the order would matter.
fn would_be_dropped(network: &mut Network<'_>, row: &MoveRow, message: EventId) -> bool {
    let Network { graphs, futures, .. } = network;
    if futures.replies(graphs, row.slot, row.may_crash, message) == Some(NO_MESSAGES) {
        return true;
    }

    // A test switches the guard off, and accepts a message that is only ignored now.
    if !graphs.lacks(Guard::IgnoredThreats) {
        return false;
    }
    let step = graphs.compute(row.slot, message);
    step.is_some_and(|step| graphs.step(step).is_ignored())
}
