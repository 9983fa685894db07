//! A server that replicates a log with raft-rs, as a user of the crate writes it.
//!
//! The lines with `mistakes` add common mistakes, to show that the check finds them.

use protobuf::Message as _;
use quorate::model::Deviations;
use raft::eraftpb::{Entry, Message};
use raft::{Config, RawNode, ReadState};

use crate::store::{Disk, Store, pair};

quorate::deviations! {
    /// Mistakes in the loop around raft-rs.
    pub enum Mistake {
        /// All messages are sent before the hard state and the entries are saved.
        MessagesFirst = "messages-first" breaks "election-safety";
        /// The hard state is not saved, only the entries are.
        HardStateNotSaved = "hard-state-not-saved" breaks "election-safety";
        /// The hard state, with the commit index, is saved before the entries.
        CommitFirst = "commit-first" breaks "handlers-behave";
        /// Committed entries are applied before the hard state is saved.
        AppliedFirst = "applied-first" breaks "handlers-behave";
        /// After a restart, raft-rs is not given the index of the last applied entry.
        AppliedAgain = "applied-again" breaks "applied-in-order";
    }
}

/// The network and the disk.
pub trait World {
    /// Sends a message to the server `message.to`.
    fn send(&mut self, message: &Message);
    /// Replaces what is on the disk.
    fn save(&mut self, disk: &Disk);
}

/// A server.
pub struct Server {
    /// The node of raft-rs.
    pub raft: RawNode<Store>,
    /// The reads that a majority has confirmed. Each may be answered once its index is applied.
    pub reads: Vec<ReadState>,
    mistakes: Deviations<Mistake>,
}

impl Server {
    /// Starts the server `id` of `1..=servers`.
    pub fn start(
        id: u64,
        servers: u64,
        disk: Option<&Disk>,
        mistakes: Deviations<Mistake>,
        world: &mut impl World,
    ) -> Self {
        let disk = disk.cloned().unwrap_or_default();
        let config = Config {
            id,
            election_tick: 3,
            heartbeat_tick: 1,
            max_size_per_msg: 1 << 20,
            applied: if mistakes.has(Mistake::AppliedAgain) { 0 } else { disk.machine.index },
            ..Config::default()
        };
        let raft = RawNode::new(&config, Store { servers, disk }, &slog::Logger::root(slog::Discard, slog::o!()))
            .expect("a valid configuration");
        let mut server = Self { raft, reads: Vec::new(), mistakes };
        server.on_ready(world);
        server
    }

    /// Handles an encoded message.
    pub fn receive(&mut self, from: u64, bytes: &[u8], world: &mut impl World) {
        // It fails only for messages that the node must ignore.
        let _ = self.raft.step(Message { from, to: self.raft.raft.id, ..decode(bytes) });
        self.on_ready(world);
    }

    /// Ticks until a timeout expires. The result does not depend on the random length of the timeout.
    pub fn time_out(&mut self, world: &mut impl World) {
        while !self.raft.tick() {}
        self.on_ready(world);
    }

    /// Appends `data` if this server leads.
    pub fn propose(&mut self, data: String, world: &mut impl World) {
        // It fails if there is no leader. The client then retries.
        let _ = self.raft.propose(vec![], data.into_bytes());
        self.on_ready(world);
    }

    /// Asks the leader for the index that a linearizable read must wait for.
    pub fn read(&mut self, context: String, world: &mut impl World) {
        self.raft.read_index(context.into_bytes());
        self.on_ready(world);
    }

    /// Notes that the connection to a server has failed.
    pub fn report_unreachable(&mut self, id: u64, world: &mut impl World) {
        self.raft.report_unreachable(id);
        self.on_ready(world);
    }

    /// The loop that every user of raft-rs writes.
    fn on_ready(&mut self, world: &mut impl World) {
        let mistakes = self.mistakes;
        while self.raft.has_ready() {
            let mut ready = self.raft.ready();
            self.reads.extend(ready.take_read_states());
            ready.take_messages().iter().for_each(|message| world.send(message));
            if mistakes.has(Mistake::MessagesFirst) {
                ready.take_persisted_messages().iter().for_each(|message| world.send(message));
            }
            if mistakes.has(Mistake::AppliedFirst) {
                self.apply(&ready.take_committed_entries(), world);
            }
            let disk = &mut self.raft.mut_store().disk;
            if let (Some(hard_state), true) = (ready.hs(), mistakes.has(Mistake::CommitFirst)) {
                disk.set_hard_state(hard_state);
                world.save(disk);
            }
            disk.append(ready.entries());
            if let (Some(hard_state), false) = (ready.hs(), mistakes.has(Mistake::HardStateNotSaved)) {
                disk.set_hard_state(hard_state);
            }
            if ready.hs().is_some() || !ready.entries().is_empty() {
                world.save(disk);
            }
            ready.take_persisted_messages().iter().for_each(|message| world.send(message));
            self.apply(&ready.take_committed_entries(), world);
            let mut light = self.raft.advance(ready);
            if let Some(commit) = light.commit_index() {
                self.raft.mut_store().disk.commit = commit;
            }
            light.take_messages().iter().for_each(|message| world.send(message));
            self.apply(&light.take_committed_entries(), world);
            self.raft.advance_apply();
        }
    }

    fn apply(&mut self, entries: &[Entry], world: &mut impl World) {
        let Some(last) = entries.last() else { return };
        let disk = &mut self.raft.mut_store().disk;
        disk.machine.index = last.index;
        disk.machine.data.extend(entries.iter().map(|entry| pair(entry).1).filter(|data| !data.is_empty()));
        world.save(disk);
    }
}

/// A message as it is sent. The connection knows the sender and the receiver.
pub fn encode(message: &Message) -> Vec<u8> {
    Message { from: 0, to: 0, ..message.clone() }.write_to_bytes().expect("a message can be encoded")
}

/// The inverse of [`encode`].
pub fn decode(bytes: &[u8]) -> Message {
    Message::parse_from_bytes(bytes).expect("no message is corrupt")
}
