//! Connects the server to quorate: its I/O, its events and its observation.

use std::collections::BTreeMap;

use protobuf::Message as _;
use quorate::Id;
use quorate::machine::log::{DeclareSymmetry, Event, IoOf, Replica, ReplicatedLog, Seen, Setup};
use quorate::machine::{Io, Packet};
use quorate::model::ProtocolInfo;
use quorate::system::Value;
use raft::eraftpb::Message;
use raft::{Progress, StateRole};

use crate::server::{Disk, Mistake, Server, World, pair};

impl World for Io<Packet, Disk> {
    fn send(&mut self, message: &Message) {
        // The network knows the sender and the receiver.
        let bytes = || Message { from: 0, to: 0, ..message.clone() }.write_to_bytes().expect("it can be encoded");
        self.send_with(Id::from(message.to as usize - 1), || Packet::new(bytes(), show));
    }

    fn save(&mut self, disk: Disk) {
        self.save(disk);
    }
}

fn show(bytes: &[u8]) -> Value {
    let msg = Message::parse_from_bytes(bytes).expect("no message is corrupt");
    let entries: Vec<_> = msg.entries.iter().map(pair).collect();
    let shown = Value::variant(format!("{:?}", msg.msg_type)).with("term", &msg.term).with_some("index", &msg.index);
    let shown = shown.with_some("log_term", &msg.log_term).with_some("entries", &entries);
    shown.with_some("commit", &msg.commit).with_some("reject", &msg.reject).with_some("hint", &msg.reject_hint)
}

impl Replica for Server {
    const CARD: ProtocolInfo = ProtocolInfo::new("raft-rs", "A replicated log with raft-rs 0.7.0");
    const SYMMETRY: Option<DeclareSymmetry<Self>> = Some(ReplicatedLog::all_servers);
    type Deviation = Mistake;
    type Msg = Packet;
    type Disk = Disk;
    type Rest = Value;

    fn boot(setup: Setup<Mistake>, disk: Option<&Disk>, io: &mut IoOf<Self>) -> Self {
        Self::start(usize::from(setup.me) as u64 + 1, setup.servers as u64, disk, setup.deviations, io)
    }

    fn handle(&mut self, event: Event<&Packet>, io: &mut IoOf<Self>) {
        match event {
            Event::Message(from, packet) => {
                let message = Message::parse_from_bytes(packet.bytes()).expect("no message is corrupt");
                self.receive(Message { from: usize::from(from) as u64 + 1, to: self.raft.raft.id, ..message }, io);
            }
            Event::ElectionTimeout => self.time_out(io),
            Event::Request(data) => self.propose(data, io),
        }
    }

    fn see(&self) -> Seen<Value> {
        let (raft, leads) = (&self.raft.raft, self.raft.raft.state == StateRole::Leader);
        // raft-rs counts servers from 1, and writes 0 for none.
        let id = |id: u64| (id as usize).checked_sub(1).map(Id::from);
        let votes: BTreeMap<_, _> = raft.prs().votes().iter().map(|(voter, vote)| (id(*voter), vote)).collect();
        let progress = |(to, of): (&u64, &Progress)| (id(*to), (of.matched, of.next_idx, of.state as u8, of.paused));
        let progress: BTreeMap<_, _> = raft.prs().iter().filter(|_| leads).map(progress).collect();
        let role = Value::variant(format!("{:?}", raft.state)).with_some("leader", &id(raft.leader_id));
        let rest = role.with_some("vote", &id(raft.vote)).with_some("votes", &votes).with_some("progress", &progress);
        let log = raft.raft_log.all_entries().iter().map(|entry| pair(entry).into()).collect();
        let (committed, applied) = (raft.raft_log.committed as usize, self.machine.data.clone());
        Seen { term: raft.term, leads, log, committed, applied, rest }
    }
}
