//! Has a node done anything, as far as its tables show?
//!
//! A worker waits for `Granted`, and forgets to ask for it. Its tables have no message, and one state in which it runs,
//! without a timer or a choice. No other node has a message from it. So it is *idle*, whichever search has filled the
//! tables.

use std::collections::BTreeSet;

use super::NodeGraphs;
use super::state::{Lists, NodeState};

/// The roles all of whose nodes are idle.
pub(crate) fn idle_roles(graphs: &NodeGraphs) -> BTreeSet<&'static str> {
    let members = &graphs.behaviour().outline().members;
    let mut roles = BTreeSet::from_iter(members.iter().map(|member| member.role));
    roles.retain(|role| (0..members.len()).all(|node| members[node].role != *role || is_idle(graphs, node)));
    roles
}

/// Whether a node has always had the same state, timers and choices while it was up.
pub(crate) fn has_one_running_state(graphs: &NodeGraphs, node: usize) -> bool {
    let running = states(graphs, node).filter(|state| state.is_up());
    let mut values = running.map(|state| (state.life, state.timers, state.choices));
    let first = values.next();
    values.all(|value| Some(value) == first)
}

pub(crate) fn has_saved(graphs: &NodeGraphs, node: usize) -> bool {
    states(graphs, node).any(|state| state.storage.is_some())
}

fn is_idle(graphs: &NodeGraphs, node: usize) -> bool {
    let has_own_events = |state: &NodeState| state.timers != Lists::EMPTY || state.choices != Lists::EMPTY;

    senders_to(graphs, node).next().is_none()
        && has_one_running_state(graphs, node)
        && !states(graphs, node).any(has_own_events)
        && !has_saved(graphs, node)
        && (0..graphs.rules().node_count()).all(|receiver| senders_to(graphs, receiver).all(|sender| sender != node))
}

fn states(graphs: &NodeGraphs, node: usize) -> impl Iterator<Item = &NodeState> {
    (0..graphs.state_count(node) as u32).map(move |state| graphs.state(node, state))
}

/// The sender of each message to a node. Notices of closed connections have numbers even if none is sent.
fn senders_to(graphs: &NodeGraphs, node: usize) -> impl Iterator<Item = usize> {
    let sent = (0..graphs.message_count(node) as u32).filter(move |message| !graphs.is_notice(node, *message));
    sent.map(move |message| graphs.sender(node, message))
}
