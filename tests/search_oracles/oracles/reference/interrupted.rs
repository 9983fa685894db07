//! Crashes before the end of a step.
//!
//! A step has effects: its saves and its messages. One comes before another if either is a save, or both go to one
//! receiver. A crash leaves any subset that is downward closed in this order.

use std::borrow::Cow;

use quorate::{Actor, Envelope, Id, Out};
use quorate_core::model::{Cause, InFlightAtCrash, Protocol, WithinSteps};
use stateright::actor::Command;

use super::disk::SYNC_PREFIX;
use super::state::{Memory, Node, NodeOf};
use super::{Move, MoveOf, Reference, Turn, WorldOf, is_left, spend};

type StateOf<P> = <<P as Protocol>::Actor as Actor>::State;
type StorageOf<P> = <<P as Protocol>::Actor as Actor>::Storage;

/// Saves and messages.
enum Effect<K, M> {
    /// The node after a save or a sync.
    Save(K),
    Send(Id, M),
}

type Effects<P> = Vec<Effect<NodeOf<<P as Protocol>::Actor>, <<P as Protocol>::Actor as Actor>::Msg>>;

impl<K, M> Effect<K, M> {
    fn comes_before(&self, later: &Self) -> bool {
        match (self, later) {
            (Self::Send(one, _), Self::Send(other, _)) => one == other,
            _ => true,
        }
    }
}

/// Every downward-closed subset, except the empty and the full one.
fn parts<K, M>(effects: &[Effect<K, M>]) -> Vec<Vec<usize>> {
    let has = |code: usize, ix: usize| code >> ix & 1 == 1;
    let is_closed = |code: &usize| {
        (0..effects.len()).filter(|ix| has(*code, *ix)).all(|later| {
            (0..later).filter(|ix| effects[*ix].comes_before(&effects[later])).all(|earlier| has(*code, earlier))
        })
    };
    let codes = (1..(1 << effects.len()) - 1_usize).filter(is_closed);
    codes.map(|code| (0..effects.len()).filter(|ix| has(code, *ix)).collect()).collect()
}

impl<P: Protocol> Reference<P> {
    /// The node's new state and the effects of the step. `None` if no handler runs.
    fn handled(&self, world: &WorldOf<P>, step: &MoveOf<P::Actor>) -> Option<(Id, StateOf<P>, Effects<P>)> {
        let (id, mut out) = (Self::actor_of(step)?, Out::new());
        let node = &world.nodes[usize::from(id)];
        let actor = &self.roster.members()[usize::from(id)].actor;
        let state = match (&node.memory, step) {
            (_, Move::Restart(_)) => actor.on_start(id, &node.storage, &mut out),
            (Some(memory), _) => {
                let mut state = Cow::Borrowed(&memory.state);
                match step {
                    Move::Deliver(Envelope { src, msg, .. })
                    | Move::Duplicate(Envelope { src, msg, .. })
                    | Move::Corrupt(Envelope { src, .. }, msg) => {
                        actor.on_msg(id, &mut state, *src, msg.clone(), &mut out);
                    }
                    Move::Timeout(_, timer) | Move::EarlyTimeout(_, timer) => {
                        actor.on_timeout(id, &mut state, timer, &mut out);
                    }
                    Move::Choose(_, _, choice) | Move::FailSave(_, choice) => {
                        actor.on_random(id, &mut state, choice, &mut out);
                    }
                    _ => return None,
                }
                state.into_owned()
            }
            (None, _) => return None,
        };
        let (mut written, mut effects) = (node.clone(), Vec::new());
        for command in out {
            let before = written.clone();
            match command {
                Command::Save(storage) => self.save(id, &mut written, storage),
                Command::ChooseRandom(key, _) if key.starts_with(SYNC_PREFIX) => self.sync(&mut written, &key),
                Command::Send(to, msg) => effects.push(Effect::Send(to, msg)),
                _ => {}
            }
            if written != before {
                effects.push(Effect::Save(written.clone()));
            }
        }
        Some((id, state, effects))
    }

    fn actor_of(step: &MoveOf<P::Actor>) -> Option<Id> {
        match step {
            Move::Deliver(envelope) | Move::Duplicate(envelope) | Move::Corrupt(envelope, _) => Some(envelope.dst),
            Move::Timeout(id, _)
            | Move::EarlyTimeout(id, _)
            | Move::Choose(id, _, _)
            | Move::FailSave(id, _)
            | Move::Restart(id) => Some(*id),
            _ => None,
        }
    }

    /// The node when it crashes, and what it has sent by then.
    pub fn at_crash(&self, world: &WorldOf<P>, step: &MoveOf<P::Actor>, part: &[usize]) -> (Id, Turn<P::Actor>) {
        let (id, state, effects) = self.handled(world, step).expect("a step with effects has a handler");
        let before = &world.nodes[usize::from(id)];
        if part.is_empty() {
            return (id, Turn { node: before.clone(), sent: vec![] });
        }
        let (mut written, mut sent, mut saves_left) = (before.clone(), Vec::new(), 0);
        for (ix, effect) in effects.into_iter().enumerate() {
            match effect {
                Effect::Save(saved) if part.contains(&ix) => written = saved,
                Effect::Save(_) => saves_left += 1,
                Effect::Send(dst, msg) if part.contains(&ix) => sent.push(Envelope { src: id, dst, msg }),
                Effect::Send(..) => {}
            }
        }
        let memory = match &before.memory {
            Some(memory) if saves_left > 0 => memory.clone(),
            Some(memory) => Memory { state, ..memory.clone() },
            None => Memory { state, paused: None, just_resumed: false, timers: [].into(), choices: [].into() },
        };
        let earlier_saves = self.earlier_saves(id, before, written.storage.as_ref());
        (id, Turn { node: Node { memory: Some(memory), earlier_saves, ..written }, sent })
    }

    /// The crashes within these steps, which may be taken in `world`.
    pub fn interruptions(&self, world: &WorldOf<P>, steps: &[MoveOf<P::Actor>]) -> Vec<MoveOf<P::Actor>> {
        let crashes = &self.environment.crashes;
        let mut interruptions = Vec::new();
        for step in steps.iter().filter(|_| self.environment.interrupts_steps()) {
            let Some((id, _, effects)) = self.handled(world, step) else { continue };
            let is_up = world.nodes[usize::from(id)].memory.is_some();
            let down_count = world.nodes.iter().filter(|node| node.memory.is_none()).count() as u32;
            if !is_left(crashes.total, world.spent.crashes)
                || !is_left(crashes.at_once, if is_up { down_count } else { 0 })
                || !self.is_of_roles(id, &crashes.of_roles)
            {
                continue;
            }
            let is_before_a_save = |part: &Vec<usize>| {
                let next = part.len();
                part.iter().copied().eq(0..next) && matches!(effects[next], Effect::Save(_))
            };
            let only_late = crashes.within_steps == WithinSteps::LateSaves;
            // A sync keeps the storage of the effect before it, and is late only after a send.
            let is_before_late_save = |part: &Vec<usize>| match (&effects[part.len() - 1], &effects[part.len()]) {
                (Effect::Save(last), Effect::Save(next)) if last.storage == next.storage => {
                    part.iter().any(|ix| matches!(effects[*ix], Effect::Send(..)))
                }
                _ => true,
            };
            let all = self.environment.crashes.within_steps == WithinSteps::Messages;
            // Before the first effect, a crash takes only the message with it.
            let uses_up = matches!(step, Move::Deliver(it) | Move::Corrupt(it, _) if !world.network.has_arrived(it) && self.consumes(it));
            let has_point = effects.iter().any(|effect| all || matches!(effect, Effect::Save(_)));
            if uses_up && has_point && !only_late && crashes.in_flight != InFlightAtCrash::Lost {
                for end in self.crashes_of(world, id, &world.nodes[usize::from(id)]) {
                    interruptions.push(Move::Interrupt(Box::new(step.clone()), vec![], Box::new(end)));
                }
            }
            let is_possible =
                |part: &Vec<usize>| all || is_before_a_save(part) && (!only_late || is_before_late_save(part));
            for part in parts(&effects).into_iter().filter(is_possible) {
                let (id, Turn { node, sent }) = self.at_crash(world, step, &part);
                for end in self.crashes_of(world, id, &node) {
                    let same = self.left_by(&node, &end) == world.nodes[usize::from(id)].storage;
                    let risks_other = matches!(end, Move::Crash(_))
                        && !node.unsynced.is_empty()
                        && node.unsynced != world.nodes[usize::from(id)].unsynced;
                    if !sent.is_empty() || !same || risks_other {
                        interruptions.push(Move::Interrupt(Box::new(step.clone()), part.clone(), Box::new(end)));
                    }
                }
            }
        }
        interruptions
    }

    /// What a crash leaves in storage.
    fn left_by(&self, node: &NodeOf<P::Actor>, end: &MoveOf<P::Actor>) -> Option<StorageOf<P>> {
        match end {
            Move::LoseSaves(_, count) => node.earlier_saves[*count - 1].clone(),
            Move::TearSave(_, rest) | Move::PowerFailure(_, rest) => Some(rest.clone()),
            _ => node.storage.clone(),
        }
    }

    pub fn interrupt(
        &self,
        world: &WorldOf<P>,
        step: &MoveOf<P::Actor>,
        part: &[usize],
        end: MoveOf<P::Actor>,
    ) -> Option<WorldOf<P>> {
        let (id, turn) = self.at_crash(world, step, part);
        let before = &world.nodes[usize::from(id)];
        let cause = match step {
            Move::Deliver(Envelope { src, msg, .. })
            | Move::Duplicate(Envelope { src, msg, .. })
            | Move::Corrupt(Envelope { src, .. }, msg) => Cause::Deliver { src: *src, msg },
            Move::Timeout(_, timer) | Move::EarlyTimeout(_, timer) => Cause::Timeout(timer),
            Move::Choose(_, _, choice) | Move::FailSave(_, choice) => Cause::Choose(choice),
            _ => Cause::Restart,
        };
        let facts = if part.is_empty() { vec![] } else { self.facts(id, cause, before, &turn) };
        let mut next = world.clone();
        match step {
            Move::Deliver(envelope) => self.take(&mut next, envelope),
            Move::Corrupt(envelope, _) => {
                self.take(&mut next, envelope);
                spend(&mut next.spent.corruptions, self.environment.corruptions.total);
            }
            Move::FailSave(..) => spend(&mut next.spent.failed_saves, self.environment.failed_saves.total),
            Move::EarlyTimeout(..) => spend(&mut next.spent.timeouts, self.environment.timeouts.total),
            Move::Duplicate(_) => self.spend_duplicate(&mut next),
            Move::Restart(_) if self.environment.bounds_delays() => next.network.send_again(|it| it.dst == id),
            _ => {}
        }
        let Turn { node, mut sent } = turn;
        sent.retain(|sent| !self.is_in_vain(&next, sent));
        let mut next = self.after(next, id, Turn { node, sent: vec![] }, &facts);
        next = self.next_crash(&next, end)?;
        if self.environment.crashes.in_flight == InFlightAtCrash::Lost {
            next.network.retain(|_, to| to != id);
        }
        self.send(&mut next, sent);
        self.close_at_crash(&mut next, id);
        Some(next)
    }
}
