//! Timers that wait for an answer.

use std::borrow::Cow;

use indexmap::{IndexMap, IndexSet};
use quorate::{Actor, Id, Out};
use quorate_core::model::{Budget, Cause, Protocol};
use stateright::Model;
use stateright::actor::Command;

use super::{Move, MoveOf, Reference, Spent, WorldOf, spend};

type TimerOf<P> = <<P as Protocol>::Actor as Actor>::Timer;

/// The graph of ordinary steps, as far as it is known. Neighbouring states look ahead at nearly the same part.
pub type Ahead<P> = IndexMap<WorldOf<P>, Vertex<P>>;

pub struct Vertex<P: Protocol> {
    /// The state with its marks of arrival, if the network has any.
    marked: Option<WorldOf<P>>,
    steps: Option<Vec<OrdinaryStep<P>>>,
}

struct OrdinaryStep<P: Protocol> {
    to: usize,
    /// The sender and the receiver of its message.
    link: Option<(Id, Id)>,
    renewed: Vec<(Id, TimerOf<P>)>,
}

impl<P: Protocol> Reference<P> {
    /// Whether the timers of a node may wait for answers.
    pub fn awaits(&self, id: Id) -> bool {
        let timeouts = &self.environment.timeouts;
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
        for (id, timer, awaited) in waiting {
            let mut peers = (0..world.nodes.len()).filter(|peer| awaited >> peer & 1 == 1);
            let is_out_of_reach = |peer: usize| {
                world.nodes[peer].memory.is_none()
                    || !world.connects(id, peer.into())
                    || !world.connects(peer.into(), id)
            };
            if peers.any(is_out_of_reach) || !self.can_be_answered(world, id, &timer, awaited) {
                moves.push(Move::Timeout(id, timer));
            } else if self.may_strike(&self.environment.timeouts, world.spent.timeouts, id) {
                moves.push(Move::EarlyTimeout(id, timer));
            }
        }
    }

    /// Whether ordinary steps can end the wait, or the exchange of messages between its nodes, or lead too far.
    fn can_be_answered(&self, start: &WorldOf<P>, id: Id, timer: &TimerOf<P>, awaited: u64) -> bool {
        let graph = &mut *self.ahead.lock().unwrap();
        let is_awaited = |peer: Id| awaited >> usize::from(peer) & 1 == 1;
        let is_between = |(src, dst): (Id, Id)| dst == id && is_awaited(src) || src == id && is_awaited(dst);
        let mut ahead = IndexSet::from([self.number(graph, start.clone())]);
        let mut exchanges = Vec::new();
        while let Some(&from) = ahead.get_index(exchanges.len()) {
            self.expand(graph, from);
            let steps = graph[from].steps.as_ref().unwrap();
            for step in steps {
                let memory = &graph.keys()[step.to].nodes[usize::from(id)].memory;
                let is_set = memory.as_ref().is_some_and(|it| it.timers.contains_key(timer));
                if !is_set || step.renewed.contains(&(id, timer.clone())) {
                    return true;
                }
                ahead.insert(step.to);
            }
            let is_exchanging = steps.iter().any(|step| step.link.is_some_and(is_between));
            exchanges.push(is_exchanging);
            if exchanges[0] && !is_exchanging || ahead.len() > 256 {
                return true;
            }
        }
        false
    }

    /// States have one number if they differ only in their history, their budgets, or which messages have arrived.
    fn number(&self, graph: &mut Ahead<P>, world: WorldOf<P>) -> usize {
        let mut key = WorldOf::<P> { history: self.protocol.history(), spent: Spent::default(), ..world };
        let marked = self.tracks_arrivals().then(|| key.clone());
        for (envelope, _) in marked.iter().flat_map(|world| world.network.all()) {
            key.network.arrive(&envelope);
        }
        let entry = graph.entry(key);
        let number = entry.index();
        entry.or_insert(Vertex { marked, steps: None });
        number
    }

    fn expand(&self, graph: &mut Ahead<P>, from: usize) {
        if graph[from].steps.is_some() {
            return;
        }
        let world = graph[from].marked.as_ref().unwrap_or(&graph.keys()[from]).clone();
        let mut moves = Vec::new();
        self.own_moves(&world, &mut moves);
        moves.retain(|it| !it.is_fault() || self.environment.keeps_delivered() && matches!(it, Move::Duplicate(_)));
        let mut steps = Vec::new();
        for action in moves.into_iter().filter(|it| !self.is_ignored(&world, it)) {
            let next = self.next_state(&world, action.clone()).map(|next| self.number(graph, next));
            let Some(to) = next.filter(|to| *to != from) else { continue };
            let link = match &action {
                Move::Deliver(it) | Move::Duplicate(it) => Some((it.src, it.dst)),
                _ => None,
            };
            steps.push(OrdinaryStep { to, link, renewed: self.renewed(&world, &action) });
        }
        graph[from].steps = Some(steps);
    }

    /// The running timers that a move sets again, each with its node.
    pub fn renewed(&self, world: &WorldOf<P>, action: &MoveOf<P::Actor>) -> Vec<(Id, TimerOf<P>)> {
        let id = match action {
            Move::Deliver(it) | Move::Duplicate(it) | Move::Corrupt(it, _) => it.dst,
            Move::Timeout(id, _) | Move::Choose(id, ..) | Move::FailSave(id, _) => *id,
            _ => return Vec::new(),
        };
        let Some(memory) = &world.nodes[usize::from(id)].memory else { return Vec::new() };
        let actor = &self.roster.members()[usize::from(id)].actor;
        let state = &mut Cow::Borrowed(&memory.state);
        let mut running = memory.timers.clone();
        let mut out = Out::new();
        match action {
            Move::Deliver(it) | Move::Duplicate(it) => actor.on_msg(id, state, it.src, it.msg.clone(), &mut out),
            Move::Corrupt(it, payload) => actor.on_msg(id, state, it.src, payload.clone(), &mut out),
            Move::Choose(.., option) | Move::FailSave(_, option) => actor.on_random(id, state, option, &mut out),
            Move::Timeout(_, timer) => {
                running.remove(timer);
                actor.on_timeout(id, state, timer, &mut out);
            }
            _ => {}
        }
        let renewed = |command| match command {
            Command::SetTimer(timer, _) if running.contains_key(&timer) => Some((id, timer)),
            _ => None,
        };
        out.into_iter().filter_map(renewed).collect()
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
        spend(&mut next.spent.timeouts, self.environment.timeouts.total);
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
