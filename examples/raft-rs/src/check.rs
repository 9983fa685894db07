//! Connects the server to quorate: its I/O, its events and its observation.

use std::collections::BTreeMap;

use quorate::Id;
use quorate::machine::log::{DeclareSymmetry, Event, IoOf, Replica, ReplicatedLog, Seen, Setup};
use quorate::machine::{Io, Packet};
use quorate::model::{Gather, ProtocolInfo};
use quorate::system::Value;
use raft::Progress;
use raft::StateRole::{Follower, Leader};
use raft::eraftpb::Message;
use serde::Serialize;

use crate::server::{Mistake, Server, World, decode, encode};
use crate::store::{Disk, pairs, text};

impl World for Io<Packet, Disk> {
    fn send(&mut self, message: &Message) {
        self.send_with(Id::from(message.to as usize - 1), || Packet::new(encode(message), show));
    }

    fn save(&mut self, disk: &Disk) {
        self.save_with(|| disk.clone());
    }
}

fn show(bytes: &[u8]) -> Value {
    let Message { msg_type, term, index, log_term, entries, commit, reject, reject_hint, context, .. } = &decode(bytes);
    let shown = Value::variant(format!("{msg_type:?}")).with("term", term).with_some("index", index);
    let shown = shown.with_some("log_term", log_term).with_some("entries", &pairs(entries)).with_some("commit", commit);
    shown.with_some("reject", reject).with_some("hint", reject_hint).with_some("read", &text(context))
}

/// What a server knows besides its term and its log. Pre-vote is off, so there is one kind of candidate.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Role {
    Follower { leader: Option<Id>, vote: Option<Id> },
    Candidate { votes: BTreeMap<Option<Id>, bool> },
    Leader { progress: BTreeMap<Option<Id>, (u64, u64, u8, bool)> },
}

impl Replica for Server {
    const CARD: ProtocolInfo = ProtocolInfo::new("raft-rs", "A replicated log with raft-rs 0.7.0");
    const SYMMETRY: Option<DeclareSymmetry<Self>> = Some(ReplicatedLog::all_servers);
    type Deviation = Mistake;
    type Msg = Packet;
    type Disk = Disk;
    type Rest = Role;

    fn boot(setup: Setup<Mistake>, disk: Option<&Disk>, io: &mut IoOf<Self>) -> Self {
        Self::start(usize::from(setup.me) as u64 + 1, setup.servers as u64, disk, setup.deviations, io)
    }

    fn handle(&mut self, event: Event<&Packet>, io: &mut IoOf<Self>) {
        match event {
            Event::Message(from, packet) => self.receive(usize::from(from) as u64 + 1, packet.bytes(), io),
            Event::ElectionTimeout => self.time_out(io),
            Event::Request(data) => self.propose(data, io),
        }
    }

    fn see(&self) -> Seen<Role> {
        let (raft, Disk { log, machine, .. }) = (&self.raft.raft, &self.raft.store().disk);
        // raft-rs counts servers from 1, and writes 0 for none.
        let id = |id: u64| (id as usize).checked_sub(1).map(Id::from);
        let progress = |(to, of): (&u64, &Progress)| (id(*to), (of.matched, of.next_idx, of.state as u8, of.paused));
        let rest = match raft.state {
            Follower => Role::Follower { leader: id(raft.leader_id), vote: id(raft.vote) },
            Leader => Role::Leader { progress: raft.prs().iter().map(progress).gather() },
            _ => Role::Candidate { votes: raft.prs().votes().iter().map(|(by, vote)| (id(*by), *vote)).gather() },
        };
        let (log, committed) = (log.clone(), raft.raft_log.committed as usize);
        Seen { term: raft.term, leads: raft.state == Leader, log, committed, applied: machine.data.clone(), rest }
    }
}
