//! Connections: what closes them, and what is lost then.

use quorate::{Envelope, Id};
use quorate_core::model::{NetworkKind, Protocol};

use super::{MsgOf, Reference, WorldOf};

impl<P: Protocol> Reference<P> {
    /// The notice that `dst` gets about its connection to `src`, if they have one.
    fn notice(&self, src: Id, dst: Id) -> Option<Envelope<MsgOf<P>>> {
        let are_two_nodes = src != dst && usize::from(src.max(dst)) < self.roster.len();
        let msg = are_two_nodes.then(|| self.protocol.closed(src.min(dst), src.max(dst)))??;
        Some(Envelope { src, dst, msg })
    }

    pub fn are_connected(&self, one: Id, other: Id) -> bool {
        self.notice(one, other).is_some()
    }

    pub fn is_notice(&self, envelope: &Envelope<MsgOf<P>>) -> bool {
        self.notice(envelope.src, envelope.dst).as_ref() == Some(envelope)
    }

    /// Whether some messages keep their order.
    pub fn has_channels(&self) -> bool {
        let ids = || (0..self.roster.len()).map(Id::from);
        self.environment.network == NetworkKind::Fifo
            || ids().any(|one| ids().any(|other| self.are_connected(one, other)))
    }

    /// Whether a message may overtake other such messages on its channel.
    pub fn is_loose(&self, envelope: &Envelope<MsgOf<P>>) -> bool {
        let (low, high) = (envelope.src.min(envelope.dst), envelope.src.max(envelope.dst));
        let is_pooled = low != high && self.protocol.has_pool(low, high);
        (is_pooled || self.environment.network != NetworkKind::Fifo) && !self.is_notice(envelope)
    }

    /// Whether the sender writes to a connection that has closed, and does not know it yet.
    pub fn is_in_vain(&self, world: &WorldOf<P>, sent: &Envelope<MsgOf<P>>) -> bool {
        self.notice(sent.dst, sent.src).is_some_and(|notice| world.network.all().iter().any(|(it, _)| *it == notice))
    }

    pub fn close_at_crash(&self, world: &mut WorldOf<P>, id: Id) {
        for peer in (0..self.roster.len()).map(Id::from).filter(|peer| self.are_connected(id, *peer)) {
            world.network.retain(|from, to| (from, to) != (peer, id));
            self.notify(world, id, peer);
        }
    }

    /// Closes the connection between two nodes, if they have one.
    pub fn reset(&self, world: &mut WorldOf<P>, one: Id, other: Id) {
        if self.are_connected(one, other) {
            world.network.retain(|from, to| (from, to) != (one, other) && (from, to) != (other, one));
            self.notify(world, one, other);
            self.notify(world, other, one);
        }
    }

    fn notify(&self, world: &mut WorldOf<P>, src: Id, dst: Id) {
        let last = world.network.all().into_iter().map(|(it, _)| it).rfind(|it| (it.src, it.dst) == (src, dst));
        if world.nodes[usize::from(dst)].memory.is_none() {
            world.network.retain(|from, to| (from, to) != (src, dst));
        } else if !last.is_some_and(|last| self.is_notice(&last)) {
            world.network.send(self.notice(src, dst).expect("they are connected"), false, false);
        }
    }
}
