//! Timers that wait for an answer.

use quorate::model::{Budget, Cause, Protocol};
use quorate::{Actor, Id};
use stateright::Model;

use super::{Move, MoveOf, Reference, WorldOf, spend};

type TimerOf<P> = <<P as Protocol>::Actor as Actor>::Timer;

impl<P: Protocol> Reference<P> {
    /// Whether the timers of a node may wait for answers.
    pub fn awaits(&self, id: Id) -> bool {
        let timeouts = &self.options.timeouts;
        let is_always_free = timeouts.total == Budget::Unlimited && self.is_of_roles(id, &timeouts.of_roles);
        P::AWAITED.is_some() && self.environment.timing().is_none() && !is_always_free
    }

    /// A bit for each node whose answer a new timer waits for.
    pub fn awaited(&self, id: Id, timer: &TimerOf<P>) -> u64 {
        let peers = P::AWAITED.filter(|_| self.awaits(id)).map(|awaited| awaited(&self.protocol, id, timer));
        let bits = peers.into_iter().flatten().fold(0, |bits, peer| bits | 1 << usize::from(peer));
        if bits == 0 || bits >> self.roster.len() == 0 { bits } else { 0 }
    }

    /// Adds the timeouts of these timers to `moves`, which has the other steps that nodes take by themselves.
    pub fn timeouts(&self, world: &WorldOf<P>, waiting: Vec<(Id, TimerOf<P>, u64)>, moves: &mut Vec<MoveOf<P::Actor>>) {
        let is_stalled = !waiting.is_empty() && !moves.iter().any(|action| self.makes_progress(world, action));
        for (id, timer, awaited) in waiting {
            let mut peers = (0..world.nodes.len()).filter(|peer| awaited >> peer & 1 == 1);
            let is_out_of_reach = |peer: usize| {
                world.nodes[peer].memory.is_none()
                    || !world.connects(id, peer.into())
                    || !world.connects(peer.into(), id)
            };
            if is_stalled || peers.any(is_out_of_reach) {
                moves.push(Move::Timeout(id, timer));
            } else if self.may_strike(&self.options.timeouts, world.spent.timeouts, id) {
                moves.push(Move::EarlyTimeout(id, timer));
            }
        }
    }

    fn makes_progress(&self, world: &WorldOf<P>, action: &MoveOf<P::Actor>) -> bool {
        let keeps = self.environment.keeps_delivered();
        let is_ordinary = !action.is_fault() || keeps && matches!(action, Move::Duplicate(_));
        let next = is_ordinary.then(|| self.next_state(world, action.clone())).flatten();
        next.is_some_and(|next| match keeps {
            true => next.nodes != world.nodes || next.network.all().len() > world.network.all().len(),
            false => next != *world && !self.is_ignored(world, action),
        })
    }

    /// A timeout that only sets its timer again is no step.
    pub fn time_out_early(&self, world: &WorldOf<P>, id: Id, timer: &TimerOf<P>) -> Option<WorldOf<P>> {
        let (before, turn) = (&world.nodes[usize::from(id)], self.timeout_turn(world, id, timer)?);
        let facts = self.facts(id, Cause::Timeout(timer), before, &turn);
        let sends = turn.sent.iter().any(|sent| usize::from(sent.dst) < world.nodes.len());
        if turn.node == *before && !sends && facts.is_empty() {
            return None;
        }
        let mut next = self.after(world.clone(), id, turn, &facts);
        spend(&mut next.spent.timeouts, self.options.timeouts.total);
        Some(next)
    }

    /// Turns each timer into an ordinary one if `is_in_doubt` accepts its node and a node that it waits for.
    pub fn free_timers(world: &mut WorldOf<P>, is_in_doubt: impl Fn(Id, Id) -> bool) {
        let count = world.nodes.len();
        for (ix, node) in world.nodes.iter_mut().enumerate() {
            for due in node.memory.iter_mut().flat_map(|memory| memory.timers.values_mut()) {
                if (0..count).any(|peer| due.awaited >> peer & 1 == 1 && is_in_doubt(ix.into(), peer.into())) {
                    due.awaited = 0;
                }
            }
        }
    }
}
