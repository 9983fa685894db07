//! The same server with heartbeats and reads, with an event of its own, and with a property of raft-rs's own state.

use std::collections::{BTreeMap, BTreeSet};

use quorate::Id;
use quorate::machine::log::{Feature, Input, LogCluster, Member, Replica, Seen, Setup, Status};
use quorate::machine::{Io, Observe, Packet};
use quorate::model::{Deviations, Property, ProtocolInfo};
use quorate::system::Evidence;
use raft::ReadState;
use serde::Serialize;

use crate::check::Role;
use crate::server::Server;
use crate::store::{Disk, text};

quorate::deviations! {
    /// Mistakes in serving reads.
    pub enum ReadMistake {
        /// The leader answers a read from its state machine, without asking a majority.
        LocalRead = "local-read" breaks "reads-fresh";
    }
}

pub(crate) struct Extended {
    server: Server,
    /// By read: the number of requests in its answer.
    answers: BTreeMap<u64, usize>,
    mistakes: Deviations<ReadMistake>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub(crate) enum Event {
    /// The transport reports that it cannot reach a follower.
    Unreachable(Id),
}

/// `RawNode` has no `Debug`, so this lists what the status lacks.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Rest {
    role: Role,
    /// The reads that the leader confirms, in order: each with its index, and the servers that have confirmed it.
    confirming: Vec<(u64, u64, BTreeSet<u64>)>,
    /// The confirmed reads, each with the index that must be applied first.
    waiting: Vec<(u64, u64)>,
}

impl Observe<Extended> for Rest {
    fn observe(Extended { server, .. }: &Extended, _: &[&str]) -> Self {
        let reads = &server.raft.raft.read_only;
        let confirming = reads.read_index_queue.iter().map(|context| {
            let read = &reads.pending_read_index[context];
            (number(context), read.index, read.acks.iter().copied().collect())
        });
        let waiting = server.reads.iter().map(|read| (number(&read.request_ctx), read.index));
        Self { role: server.see().rest, confirming: confirming.collect(), waiting: waiting.collect() }
    }
}

fn number(context: &[u8]) -> u64 {
    text(context).parse().expect("a context is the number of a read")
}

/// raft-rs counts servers from 1.
fn raft_id(id: Id) -> u64 {
    usize::from(id) as u64 + 1
}

impl Member for Extended {
    const CARD: ProtocolInfo = ProtocolInfo::new("raft-rs-extended", "Heartbeats and reads with raft-rs 0.7.0");
    const FEATURES: &[Feature] = &[Feature::Heartbeats, Feature::Reads];
    type Deviation = ReadMistake;
    type Msg = Packet;
    type Disk = Disk;
    type Event = Event;
    type Rest = Rest;

    fn boot(setup: Setup<ReadMistake>, disk: Option<&Disk>, io: &mut Io<Packet, Disk>) -> Self {
        let server = Server::start(raft_id(setup.me), setup.servers as u64, disk, Deviations::none(), io);
        Self { server, answers: BTreeMap::new(), mistakes: setup.deviations }
    }

    fn handle(&mut self, input: Input<'_, Packet, Event>, io: &mut Io<Packet, Disk>) {
        let Self { server, answers, mistakes } = self;
        match input {
            Input::Message(from, packet) => server.receive(raft_id(from), packet.bytes(), io),
            Input::ElectionTimeout | Input::Heartbeat => server.time_out(io),
            Input::Request(data) => server.propose(data, io),
            Input::Read(read) if mistakes.has(ReadMistake::LocalRead) && server.see().leads => {
                server.reads.push(ReadState { index: 0, request_ctx: read.to_string().into() });
            }
            Input::Read(read) => server.read(read.to_string(), io),
            Input::Event(Event::Unreachable(follower)) => server.report_unreachable(raft_id(*follower), io),
            _ => unreachable!("it is not among the features"),
        }
        let machine = &server.raft.store().disk.machine;
        let is_due = |read: &mut ReadState| read.index <= machine.index;
        answers.extend(server.reads.extract_if(.., is_due).map(|read| (number(&read.request_ctx), machine.data.len())));
    }

    fn status(&self) -> Status {
        let Seen { term, leads, log, committed, applied, .. } = self.server.see();
        Status::new(term, leads, log, committed, applied).with_answers(self.answers.clone())
    }

    fn events(&self) -> Vec<Event> {
        let Role::Leader { progress } = self.server.see().rest else { return Vec::new() };
        let followers = progress.into_keys().flatten().filter(|id| raft_id(*id) != self.server.raft.raft.id);
        followers.map(Event::Unreachable).collect()
    }

    fn properties() -> Vec<Property<LogCluster<Self>>> {
        let about = "A leader never sends a follower entries that it has acknowledged";
        vec![Property::<LogCluster<Self>>::always("next-above-match", about).by_nodes(
            |_, node| resent(node.id, &node.state?.rest.role),
            |_, found| found.iter().flatten().next().cloned(),
        )]
    }
}

/// Finds a follower whose next index is not above its match index.
fn resent(leader: Id, role: &Role) -> Option<Evidence> {
    let Role::Leader { progress } = role else { return None };
    let mut wrong = progress.iter().filter(|(_, (matched, next, ..))| next <= matched);
    let (follower, (matched, next, ..)) = wrong.find_map(|(id, of)| Some((id.filter(|id| *id != leader)?, of)))?;
    Some(Evidence::new(format!("{leader:?} has next index {next} and match index {matched} for {follower:?}")))
}
