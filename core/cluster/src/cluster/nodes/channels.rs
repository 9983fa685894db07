//! The channels between nodes: whether they keep the order of messages, and the notice of a connection that has closed.
//!
//! For example, a client and a server have a connection on an unordered network. The server's answers may overtake each
//! other. If it crashes, the client gets a *notice*: a message from the server that keeps its place behind those
//! answers.
//!
//! The network gives each link its order. A *pool* of connections keeps none, and a connection that is declared
//! *ordered* keeps it on any network.

use super::graph::{NodeGraph, Sent};
use crate::behaviour::{Behaviour, Kind};
use crate::cluster::rules::{Channel, Group, Order, Rules};
use crate::model::NetworkKind;

/// The channels between all nodes.
pub(crate) struct Channels {
    /// By receiver, then by sender.
    links: Vec<Vec<Link>>,
}

#[derive(Clone, Copy)]
struct Link {
    order: Order,
    /// Set if the two nodes have a connection.
    notice: Option<Notice>,
    is_from_server: bool,
    /// Whether the notice can overtake the messages before it.
    is_overtaken: bool,
    /// Whether those messages can arrive all the same, without any change by the protocol.
    may_be_late: bool,
    /// How many of its requests stay in flight when the connection closes.
    stranded_max: usize,
    /// Whether the budget of duplicates applies to it.
    may_duplicate: bool,
}

#[derive(Clone, Copy)]
struct Notice {
    /// Its number in the behaviour.
    value: u32,
    /// Its number among the messages to its receiver.
    message: u32,
}

impl Channels {
    /// Numbers the notices in empty graphs. They come before all other messages, so a checkpoint need not record their
    /// origin.
    pub(super) fn new(behaviour: &dyn Behaviour, rules: &Rules, graphs: &[NodeGraph]) -> Self {
        let order = if rules.environment().network == NetworkKind::Fifo { Order::Kept } else { Order::Any };
        let plain = Link {
            order: if rules.orders_only_connections() { Order::Any } else { order },
            notice: None,
            is_from_server: false,
            is_overtaken: false,
            may_be_late: false,
            stranded_max: 0,
            may_duplicate: true,
        };
        let mut links = vec![vec![plain; graphs.len()]; graphs.len()];

        for (node, peer) in behaviour.outline().connections.iter().flat_map(both_ways) {
            links[node][peer].notice = behaviour.closed(node, peer).map(|value| {
                let message = graphs[node].messages.intern(Sent { message: value, from: peer as u32 });
                Notice { value, message }
            });
            links[node][peer].may_duplicate = links[node][peer].notice.is_none();
            links[node][peer].order = order;
        }
        for (node, peer) in
            behaviour.outline().plain_connections().filter(|_| rules.has_all_steps()).flat_map(both_ways)
        {
            let answers = |server, client| behaviour.outline().answering.contains(&(server, client));
            links[node][peer].is_overtaken = true;
            links[node][peer].may_be_late = answers(node, peer) || !answers(peer, node);
        }
        for (node, peer) in behaviour.outline().duplicating.iter().flat_map(both_ways) {
            links[node][peer].may_duplicate = true;
        }

        for (node, peer) in behaviour.outline().pools.iter().flat_map(both_ways) {
            links[node][peer].order = Order::Any;
        }
        for (node, peer) in behaviour.outline().ordered.iter().flat_map(both_ways) {
            links[node][peer].order = Order::Kept;
        }
        for &(server, client) in &behaviour.outline().servers {
            links[client][server].is_from_server = true;
            links[client][server].is_overtaken = true;
        }
        for &(server, client, most) in &behaviour.outline().stranding {
            links[server][client].stranded_max = most;
            links[server][client].is_overtaken = true;
        }
        Self { links }
    }

    /// The channel of a message to `node`. No message overtakes a notice, or is overtaken by one.
    pub(crate) fn of(&self, node: usize, sent: Sent) -> Channel {
        let sender = sent.from as usize;
        let order = if self.is_notice(node, sent) { Order::Kept } else { self.links[node][sender].order };
        Channel { sender, order }
    }

    pub(crate) fn serves(&self, server: usize, client: usize) -> bool {
        self.links[client][server].is_from_server
    }

    /// Whether the notice from `peer` to `node` can overtake the messages before it.
    pub(crate) fn is_overtaken(&self, node: usize, peer: usize) -> bool {
        self.links[node][peer].is_overtaken
    }

    /// Whether the messages from `peer` to `node` are requests that outlive their connection as they are.
    pub(crate) fn may_be_late(&self, node: usize, peer: usize) -> bool {
        self.links[node][peer].may_be_late
    }

    /// How many messages from `peer` to `node` stay in flight when their connection closes.
    pub(crate) fn stranded_max(&self, node: usize, peer: usize) -> usize {
        self.links[node][peer].stranded_max
    }

    pub(crate) fn may_duplicate(&self, node: usize, peer: usize) -> bool {
        self.links[node][peer].may_duplicate
    }

    pub(crate) fn are_connected(&self, node: usize, peer: usize) -> bool {
        self.links[node][peer].notice.is_some()
    }

    /// The message by which `node` learns that its connection to `peer` has closed. `None` if they have none.
    pub(crate) fn notice(&self, node: usize, peer: usize) -> Option<u32> {
        Some(self.links[node][peer].notice?.message)
    }

    pub(super) fn is_notice(&self, node: usize, sent: Sent) -> bool {
        self.links[node][sent.from as usize].notice.is_some_and(|notice| notice.value == sent.message)
    }

    /// Whether every exchange of two members leaves all channels as they are.
    pub(crate) fn are_symmetric(&self, behaviour: &dyn Behaviour, group: &Group) -> bool {
        group.exchanges().iter().all(|exchange| self.are_kept_by(behaviour, group.images(*exchange)))
    }

    /// Whether giving each member the new id in `images` leaves all channels as they are.
    pub(crate) fn are_kept_by(&self, behaviour: &dyn Behaviour, images: &[u8]) -> bool {
        self.links.iter().zip(images).all(|(links, node_image)| {
            let renamed = &self.links[usize::from(*node_image)];
            links
                .iter()
                .zip(images)
                .all(|(link, peer_image)| link.becomes(renamed[usize::from(*peer_image)], behaviour, images))
        })
    }
}

impl Link {
    /// Whether renaming the members turns this link into `other`. Its notice may name them, so it is renamed too.
    fn becomes(self, other: Self, behaviour: &dyn Behaviour, images: &[u8]) -> bool {
        let notice = self.notice.map(|notice| behaviour.rename(Kind::Message, notice.value, images));
        self.order == other.order
            && self.is_from_server == other.is_from_server
            && self.may_be_late == other.may_be_late
            && self.stranded_max == other.stranded_max
            && self.may_duplicate == other.may_duplicate
            && notice == other.notice.map(|notice| notice.value)
    }
}

fn both_ways(&(one, other): &(usize, usize)) -> [(usize, usize); 2] {
    [(one, other), (other, one)]
}
