//! Connects the agent to quorate. foca shows its list of members; the rest of the observation comes from its messages.

use std::collections::BTreeSet;

use quorate::Id;
use quorate::machine::{Generator, IoOf, Machine, Packet};
use quorate::model::Deviations;
use serde::Serialize;

use super::agent::{Agent, Name, World};
use super::api::{self, Message};
use super::wire::{Peer, Status, decode, show};
use crate::{Mistake, Params};

/// The configuration of a member.
#[derive(Clone)]
pub(crate) struct Member {
    pub(crate) params: Params,
    pub(crate) is_prober: bool,
    pub(crate) mistakes: Deviations<Mistake>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub(crate) enum Timer {
    Probe,
    AckTimeout,
    Suspicion { of: Id, generation: u8, incarnation: u16 },
}

impl From<&api::Timer<Name>> for Timer {
    fn from(timer: &api::Timer<Name>) -> Self {
        match *timer {
            api::Timer::ProbeRandomMember(_) => Self::Probe,
            api::Timer::SendIndirectProbe { .. } => Self::AckTimeout,
            api::Timer::ChangeSuspectToDown { member_id, incarnation, .. } => {
                Self::Suspicion { of: Id::from(member_id.address), generation: member_id.generation, incarnation }
            }
            _ => unreachable!("the configuration has no periodic tasks"),
        }
    }
}

/// The observation of a member. It is updated after each step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Seen {
    pub(crate) generation: u8,
    incarnation: u16,
    is_defunct: bool,
    /// In the order in which they are probed.
    pub(crate) peers: Vec<Peer>,
    timers: Vec<Timer>,
    /// The number of updates that wait for the next message, and the peers that have changed since there were none.
    backlog: (usize, Vec<Peer>),
    /// The target of each probe so far.
    probed: Vec<Id>,
    /// The current probe, until it is answered.
    probe: Option<Probe>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Probe {
    target: Peer,
    /// The member that was asked to ping the target, with its generation.
    helper: Option<(Id, u8)>,
    /// Whether a replaced identity has answered. Versions of foca differ in whether that counts.
    has_old_answer: bool,
}

impl Seen {
    pub(crate) fn peer(&self, name: &Name) -> Option<Peer> {
        self.peers.iter().copied().find(|peer| peer.id == Id::from(name.address))
    }

    /// Reads the agent after a step in which it sent `sent`.
    fn update(&mut self, Agent { foca, runtime, .. }: &Agent, sent: &[Packet]) {
        if self.generation != foca.identity().generation {
            (self.generation, self.incarnation, self.probe) = (foca.identity().generation, 0, None);
        }
        self.is_defunct = runtime.is_defunct;
        self.timers = runtime.timers.iter().map(Timer::from).collect();
        self.timers.sort();
        self.probe.take_if(|_| self.timers.is_empty());
        let peers: Vec<Peer> = foca.iter_membership_state().map(Peer::from).collect();
        self.backlog.0 = foca.updates_backlog();
        self.backlog.1.extend(peers.iter().filter(|peer| !self.peers.contains(peer)));
        self.backlog.1.retain(|_| self.backlog.0 > 0);
        self.peers = peers;
        for (header, _) in sent.iter().map(|packet| decode(packet.bytes())) {
            if header.src == *foca.identity() {
                self.incarnation = header.src_incarnation;
            }
            let to = Id::from(header.dst.address);
            match (header.message, &mut self.probe) {
                (Message::Ping(_), _) => {
                    self.probed.push(to);
                    self.probe =
                        self.peer(&header.dst).map(|target| Probe { target, helper: None, has_old_answer: false });
                }
                (Message::PingReq { .. }, Some(probe)) => probe.helper = Some((to, header.dst.generation)),
                _ => {}
            }
        }
    }

    /// Ends the current probe if `packet` answers it.
    fn note_answer(&mut self, packet: &Packet) {
        let (header, _) = decode(packet.bytes());
        let (Some(sender), Some(probe)) = (self.peer(&header.src), &mut self.probe) else { return };
        let (number, expected) = match header.message {
            Message::Ack(number) => (number, Some((probe.target.id, probe.target.generation))),
            Message::ForwardedAck { probe_number, .. } => (probe_number, probe.helper),
            _ => return,
        };
        let is_current = header.dst.generation == self.generation && usize::from(number) == self.probed.len();
        let is_active = !matches!(sender.status, Status::Down(_));
        if !is_current || !is_active || expected != Some((sender.id, header.src.generation)) {
            return;
        }
        if sender.generation == header.src.generation {
            self.probe = None;
        } else {
            probe.has_old_answer = true;
        }
    }
}

/// The world of one step. It keeps a copy of each message.
struct Recorder<'a> {
    io: &'a mut IoOf<Member>,
    sent: Vec<Packet>,
}

impl World for Recorder<'_> {
    fn send(&mut self, address: usize, bytes: Vec<u8>) {
        let packet = Packet::new(bytes, show);
        self.sent.push(packet.clone());
        self.io.send(Id::from(address), packet);
    }

    fn save(&mut self, generation: u8) {
        self.io.save(generation);
    }
}

impl Machine for Member {
    type Node = (Agent, Seen);
    type Msg = Packet;
    type Timer = Timer;
    type Disk = u8;
    type Seen = Seen;

    fn boot(&self, me: Id, disk: Option<&u8>, io: &mut IoOf<Self>) -> Self::Node {
        // Only a prober with several peers has a target to choose.
        let generator = Generator::new(io.random(), if self.is_prober { self.params.members as u32 - 1 } else { 1 });
        let mut world = Recorder { io, sent: Vec::new() };
        let agent = Agent::start(me.into(), disk.copied(), &self.params, generator, self.mistakes, &mut world);
        let mut seen = Seen::default();
        seen.update(&agent, &world.sent);
        (agent, seen)
    }

    fn receive(&self, (agent, seen): &mut Self::Node, _: Id, packet: &Packet, io: &mut IoOf<Self>) {
        let mut world = Recorder { io, sent: Vec::new() };
        agent.receive(packet.bytes(), &mut world);
        seen.note_answer(packet);
        seen.update(agent, &world.sent);
    }

    fn fire(&self, (agent, seen): &mut Self::Node, timer: &Timer, io: &mut IoOf<Self>) {
        let mut world = Recorder { io, sent: Vec::new() };
        let index = agent.runtime.timers.iter().position(|pending| Timer::from(pending) == *timer);
        agent.expire(index.expect("only a pending timer fires"), &mut world);
        seen.update(agent, &world.sent);
    }

    fn see(&self, (_, seen): &Self::Node) -> Seen {
        seen.clone()
    }

    fn timers(&self, seen: &Seen) -> BTreeSet<Timer> {
        // The timeout of a probe is shorter than the time between probes.
        let is_due = !seen.timers.contains(&Timer::AckTimeout) || self.mistakes.has(Mistake::TimersUnordered);
        let may_probe = is_due && self.is_prober && seen.probed.len() < self.params.probes;
        seen.timers.iter().copied().filter(|timer| may_probe || *timer != Timer::Probe).collect()
    }
}
