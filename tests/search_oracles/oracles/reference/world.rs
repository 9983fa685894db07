//! Faults of nodes and the network: crashes, pauses, partitions.

use quorate::{Envelope, Id};
use quorate_core::model::{Budget, Cause, InFlightAcrossSides, InFlightAtCrash, Losses, Protocol};

use super::network::Pace;
use super::state::{Global, Node, NodeOf};
use super::{Move, MoveOf, Reference, Turn, WorldOf, is_left, once_each, spend};

type StorageOf<P> = <<P as Protocol>::Actor as quorate::Actor>::Storage;

impl<S, K, T: Ord, R, M: Ord, H> Global<S, K, T, R, M, H> {
    /// Whether a message passes from one node to another.
    pub fn connects(&self, from: Id, to: Id) -> bool {
        let (from, to) = (usize::from(from), usize::from(to));
        (self.sides.is_empty() || self.sides[from] == self.sides[to]) && !self.cut.contains(&(from, to))
    }

    pub fn is_partitioned(&self) -> bool {
        !self.sides.is_empty() || !self.cut.is_empty()
    }

    /// Whether a node takes steps.
    pub fn is_going(&self, id: Id) -> bool {
        self.nodes[usize::from(id)].memory.as_ref().is_some_and(|memory| memory.paused.is_none())
    }
}

impl<P: Protocol> Reference<P> {
    pub fn may_strike(&self, faults: &Losses, spent: u32, id: Id) -> bool {
        is_left(faults.total, spent) && self.is_of_roles(id, &faults.of_roles)
    }

    /// What was stored before each save of a node that a crash may undo, if `storage` is what it has saved since
    /// `before`.
    pub fn earlier_saves(
        &self,
        id: Id,
        before: &NodeOf<P::Actor>,
        storage: Option<&StorageOf<P>>,
    ) -> Vec<Option<StorageOf<P>>> {
        let environment = &self.environment;
        if storage == before.storage.as_ref() || !self.may_ever_crash(id) {
            return before.earlier_saves.clone();
        }
        let mut saves = vec![before.storage.clone()];
        saves.extend(before.earlier_saves.clone());
        let most_lost = match environment.lost_saves.total {
            _ if !self.may_strike(&environment.lost_saves, 0, id) => 0,
            Budget::AtMost(most) => most as usize,
            Budget::Unlimited => {
                saves = once_each(saves);
                saves.len()
            }
        };
        let most_torn = usize::from(self.may_strike(&environment.torn_saves, 0, id));
        saves.truncate(most_lost.max(most_torn));
        saves
    }

    pub fn crash(&self, world: &WorldOf<P>, id: Id) -> WorldOf<P> {
        let node = &world.nodes[usize::from(id)];
        let mut next = self.down_with(world, id, node.storage.clone());
        next.nodes[usize::from(id)].unsynced.clone_from(&node.unsynced);
        next
    }

    fn lose_saves(&self, world: &WorldOf<P>, id: Id, count: usize) -> WorldOf<P> {
        let mut next = self.down_with(world, id, world.nodes[usize::from(id)].earlier_saves[count - 1].clone());
        (0..count).for_each(|_| spend(&mut next.spent.lost_saves, self.environment.lost_saves.total));
        next
    }

    /// The world after a crash, which may undo or tear a save.
    pub fn next_crash(&self, world: &WorldOf<P>, action: MoveOf<P::Actor>) -> Option<WorldOf<P>> {
        match action {
            Move::Crash(id) => Some(self.crash(world, id)),
            Move::LoseSaves(id, count) => Some(self.lose_saves(world, id, count)),
            Move::TearSave(id, storage) => {
                let mut next = self.down_with(world, id, Some(storage));
                spend(&mut next.spent.torn_saves, self.environment.torn_saves.total);
                Some(next)
            }
            Move::PowerFailure(id, storage) => {
                let mut next = self.down_with(world, id, Some(storage));
                spend(&mut next.spent.power_failures, self.environment.power_failures.total);
                Some(next)
            }
            _ => None,
        }
    }

    fn down_with(&self, world: &WorldOf<P>, id: Id, storage: Option<StorageOf<P>>) -> WorldOf<P> {
        let before = &world.nodes[usize::from(id)];
        let turn = Turn { node: Node::down(storage), sent: vec![] };
        let facts = self.facts(id, Cause::Crash, before, &turn);
        let mut next = world.clone();
        spend(&mut next.spent.crashes, self.environment.crashes.total);
        if self.environment.crashes.in_flight == InFlightAtCrash::Lost {
            next.network.retain(|_, to| to != id);
        }
        self.after(next, id, turn, &facts)
    }

    pub fn restart(&self, world: &WorldOf<P>, id: Id) -> WorldOf<P> {
        let before = &world.nodes[usize::from(id)];
        let turn = self.start(id, before);
        let facts = self.facts(id, Cause::Restart, before, &turn);
        let mut next = world.clone();
        if self.environment.bounds_delays() {
            next.network.send_again(|it| it.dst == id);
        }
        Self::free_timers(&mut next, |_, peer| peer == id);
        self.after(next, id, turn, &facts)
    }

    pub fn crashes_and_restarts(&self, world: &WorldOf<P>, moves: &mut Vec<MoveOf<P::Actor>>) {
        let environment = &self.environment;
        let crashes = &environment.crashes;
        let down_count = world.nodes.iter().filter(|node| node.memory.is_none()).count() as u32;
        let one_more = is_left(crashes.total, world.spent.crashes) && is_left(crashes.at_once, down_count);
        for (ix, node) in world.nodes.iter().enumerate() {
            let id = Id::from(ix);
            if node.memory.is_none() {
                moves.extend(crashes.restart.then_some(Move::Restart(id)));
                continue;
            }
            if !one_more || !self.is_of_roles(id, &crashes.of_roles) {
                continue;
            }
            moves.extend(self.crashes_of(world, id, node));
        }
    }

    /// The crashes of a node in this state, with what they do to its saves.
    pub fn crashes_of(&self, world: &WorldOf<P>, id: Id, node: &NodeOf<P::Actor>) -> Vec<MoveOf<P::Actor>> {
        let mut moves = vec![Move::Crash(id)];
        let environment = &self.environment;
        let can_lose =
            |count: &usize| self.may_strike(&environment.lost_saves, world.spent.lost_saves + *count as u32 - 1, id);
        moves.extend(
            (1..=node.earlier_saves.len()).filter(|count| can_lose(count)).map(|count| Move::LoseSaves(id, count)),
        );
        if self.may_strike(&environment.torn_saves, world.spent.torn_saves, id)
            && let (Some(before), Some(saved)) = (node.earlier_saves.first(), &node.storage)
        {
            let torn = once_each(self.protocol.tear(before.as_ref(), saved));
            moves.extend(torn.into_iter().filter(|rest| rest != saved).map(|rest| Move::TearSave(id, rest)));
        }
        if self.may_strike(&self.environment.power_failures, world.spent.power_failures, id) {
            moves.extend(self.after_power_failure(node).into_iter().map(|rest| Move::PowerFailure(id, rest)));
        }
        moves
    }

    pub fn pauses(&self, world: &WorldOf<P>, moves: &mut Vec<MoveOf<P::Actor>>) {
        let pauses = &self.environment.pauses;
        for (ix, node) in world.nodes.iter().enumerate() {
            let id = Id::from(ix);
            match &node.memory {
                Some(memory) if memory.paused.is_some() => moves.extend(pauses.resume.then_some(Move::Resume(id))),
                Some(memory) if is_left(pauses.total, world.spent.pauses) && self.is_of_roles(id, &pauses.of_roles) => {
                    if !memory.just_resumed || !self.is_late(world, id) {
                        moves.push(Move::Pause(id));
                    }
                }
                Some(_) | None => {}
            }
        }
    }

    /// Whether something at the node is overdue.
    fn is_late(&self, world: &WorldOf<P>, id: Id) -> bool {
        let pace = Pace::of(&self.environment);
        let waits = |(envelope, age): &(Envelope<_>, u8)| envelope.dst == id && pace.must_arrive(*age);
        let never_splits = !self.environment.partitions.total.allows_any();
        Self::timer_must_fire(world, id)
            || self.must_choose(world, id)
            || never_splits && world.network.heads().iter().any(waits)
    }

    fn longest_pause(&self) -> Option<u32> {
        let pauses = &self.environment.pauses;
        if pauses.resume && self.environment.timing().is_some() { pauses.longest } else { None }
    }

    pub fn pause(&self, world: &WorldOf<P>, id: Id) -> WorldOf<P> {
        let mut next = world.clone();
        let memory = next.nodes[usize::from(id)].memory.as_mut().expect("only a node that is up is paused");
        (memory.paused, memory.just_resumed) = (Some(self.longest_pause()), false);
        spend(&mut next.spent.pauses, self.environment.pauses.total);
        next
    }

    pub fn resume(&self, world: &WorldOf<P>, id: Id) -> WorldOf<P> {
        let mut next = world.clone();
        let memory = next.nodes[usize::from(id)].memory.as_mut().expect("only a node that is up is paused");
        (memory.paused, memory.just_resumed) = (None, self.longest_pause().is_some());
        next
    }

    /// Every assignment of nodes to sides, without equivalent ones and those that cut off an untargeted node.
    pub fn partitions(&self, world: &WorldOf<P>, moves: &mut Vec<MoveOf<P::Actor>>) {
        let partitions = &self.environment.partitions;
        if world.is_partitioned() {
            moves.extend(partitions.heal.then_some(Move::Heal));
            return;
        }
        if !is_left(partitions.total, world.spent.partitions) || world.just_healed {
            return;
        }
        let (count, sides) = (world.nodes.len(), usize::from(partitions.sides));
        let links = || (0..count * count).map(|code| (code / count, code % count)).filter(|(from, to)| from != to);
        if !partitions.cut.is_empty() {
            let has = |side: &str, ix: usize| {
                side == "*" || side.split(", ").any(|name| Some(name) == self.roster.name(ix.into()))
            };
            let cuts = |entry: &String, from, to| match (entry.split_once(" <-> "), entry.split_once(" -> ")) {
                (Some((one, other)), _) => has(one, from) && has(other, to) || has(one, to) && has(other, from),
                (None, Some((senders, receivers))) => has(senders, from) && has(receivers, to),
                (None, None) => panic!("`{entry}` has no arrow"),
            };
            let cut = links().filter(|(from, to)| partitions.cut.iter().any(|entry| cuts(entry, *from, *to)));
            return moves.push(Move::Cut(cut.collect()));
        }
        if let Some(most) = partitions.links {
            let is_target = |ix: usize| self.is_of_roles(ix.into(), &partitions.of_roles);
            let links: Vec<_> = links().filter(|(from, to)| is_target(*from) || is_target(*to)).collect();
            let most = if partitions.one_way { most } else { 2 * most };
            for set in (1..1_u32 << links.len()).filter(|set| set.count_ones() <= most) {
                let cut: Vec<_> = (0..links.len()).filter(|ix| set >> ix & 1 == 1).map(|ix| links[ix]).collect();
                if partitions.one_way || cut.iter().all(|(from, to)| cut.contains(&(*to, *from))) {
                    moves.push(Move::Cut(cut));
                }
            }
            return;
        }
        let mut splits = Vec::new();
        for code in 0..sides.pow(count as u32) {
            let labels: Vec<usize> = (0..count).map(|ix| code / sides.pow(ix as u32) % sides).collect();
            let first_of = |label: &usize| labels.iter().position(|other| other == label).expect("it is there");
            let firsts: Vec<usize> = labels.iter().map(first_of).collect();
            let mut stay = (0..count).filter(|ix| !self.is_of_roles(Id::from(*ix), &partitions.of_roles));
            let together = stay.next().is_none_or(|first| stay.all(|ix| firsts[ix] == firsts[first]));
            if together && firsts.iter().any(|first| *first > 0) {
                splits.push(firsts);
            }
        }
        for sides in once_each(splits) {
            if partitions.one_way {
                moves.push(Move::Cut(links().filter(|(from, to)| sides[*from] < sides[*to]).collect()));
                moves.push(Move::Cut(links().filter(|(from, to)| sides[*from] > sides[*to]).collect()));
            } else {
                moves.push(Move::Partition(sides));
            }
        }
    }

    pub fn heal(&self, world: &WorldOf<P>) -> WorldOf<P> {
        let just_healed = self.environment.partitions.longest.is_some();
        let mut next = WorldOf::<P> { sides: vec![], cut: vec![], partition_age: 0, just_healed, ..world.clone() };
        if self.environment.bounds_delays() {
            next.network.send_again(|it| !world.connects(it.src, it.dst) && !self.is_notice(it));
        }
        Self::free_timers(&mut next, |id, peer| !world.connects(id, peer) || !world.connects(peer, id));
        next
    }

    pub fn split(&self, world: &WorldOf<P>, sides: Vec<usize>, cut: Vec<(usize, usize)>) -> WorldOf<P> {
        let mut next = WorldOf::<P> { sides, cut, ..world.clone() };
        spend(&mut next.spent.partitions, self.environment.partitions.total);
        if self.environment.partitions.in_flight == InFlightAcrossSides::Lost {
            let split = next.clone();
            next.network.retain(|from, to| split.connects(from, to));
        }
        let ids = || (0..world.nodes.len()).map(Id::from);
        for (from, to) in ids().flat_map(|from| ids().map(move |to| (from, to))) {
            if !next.connects(from, to) {
                self.reset(&mut next, from, to);
            }
        }
        next
    }
}
