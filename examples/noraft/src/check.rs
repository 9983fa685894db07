//! A server that uses noraft, as a member of quorate's replicated log.

use quorate::Id;
use quorate::machine::log::{Entry, Feature, Input, Member, NoEvent, Setup, Status};
use quorate::machine::{Dump, Wrapped};
use quorate::model::{Deviations, ProtocolInfo};

use super::api::{Action, ClusterConfig, Log, LogEntries, LogEntry, LogPosition, Message, Node, NodeId, Term};
use crate::Mistake;

type Io = quorate::machine::Io<Wrapped<Msg>, Wrapped<Disk>>;

#[derive(Debug)]
pub(crate) enum Msg {
    Raft(Message),
    Snapshot(LogPosition, ClusterConfig, Vec<Entry>),
}

#[derive(Clone, Debug)]
pub(crate) struct Disk {
    starts: u64,
    term: Term,
    vote: Option<NodeId>,
    log: Log,
    /// The state machine at the start of the log: all entries before it.
    snapshot: Vec<Entry>,
}

#[derive(Debug)]
pub(crate) struct Server {
    raft: Node,
    disk: Disk,
    mistakes: Deviations<Mistake>,
}

impl Member for Server {
    const CARD: ProtocolInfo = super::INFO;
    const FEATURES: &[Feature] = &[Feature::Heartbeats, Feature::Snapshots, Feature::Changes];
    const OMITTED: &[&str] = &["mistakes"];
    type Deviation = Mistake;
    type Msg = Wrapped<Msg>;
    type Disk = Wrapped<Disk>;
    type Event = NoEvent;
    type Rest = Dump;

    fn boot(setup: Setup<Mistake>, disk: Option<&Wrapped<Disk>>, io: &mut Io) -> Self {
        let config =
            ClusterConfig { voters: (0..setup.voters as u64).map(NodeId::new).collect(), ..Default::default() };
        let log = Log::new(config, LogEntries::new(LogPosition::ZERO));
        let new = Disk { starts: 0, term: Term::ZERO, vote: None, log, snapshot: Vec::new() };
        let disk = disk.map_or(new, |disk| Disk { starts: disk.starts + 1, ..Disk::clone(disk) });
        let raft = Node::restart(node_id(setup.me), disk.starts.into(), disk.term, disk.vote, disk.log.clone());
        let mut server = Self { raft, disk, mistakes: setup.deviations };
        server.save(io);
        server.flush(io);
        server
    }

    fn handle(&mut self, input: Input<'_, Wrapped<Msg>, NoEvent>, io: &mut Io) {
        let raft = &mut self.raft;
        match input {
            Input::Message(_, message) => match &**message {
                Msg::Raft(message) => raft.handle_message(message),
                Msg::Snapshot(end, config, entries) => self.install(*end, config, entries, io),
            },
            Input::ElectionTimeout if self.mistakes.has(Mistake::TimeoutNotFlushed) => {
                return raft.handle_election_timeout();
            }
            Input::ElectionTimeout | Input::Heartbeat => raft.handle_election_timeout(),
            Input::Request(_) => _ = raft.propose_command(),
            Input::AddVoter(id) => _ = raft.propose_config(raft.config().to_joint_consensus(&[node_id(id)], &[])),
            Input::RemoveVoter(id) => _ = raft.propose_config(raft.config().to_joint_consensus(&[], &[node_id(id)])),
            Input::Snapshot => {
                let (end, config) = raft.log().get_position_and_config(raft.commit_index()).expect("it is in the log");
                let (config, log) = (config.clone(), self.status().log);
                self.install(end, &config, &log[..end.index.get() as usize], io);
            }
            _ => unreachable!("it is not among the features"),
        }
        self.flush(io);
    }

    fn status(&self) -> Status {
        let Self { raft, disk, .. } = self;
        // noraft stores no commands, only their positions.
        let entry = |(at, entry): (LogPosition, LogEntry)| {
            let data = format!("{}.{}", at.term.get(), at.index.get());
            Entry::from((at.term.get(), if entry == LogEntry::Command { data } else { String::new() }))
        };
        let log = [disk.snapshot.clone(), raft.log().entries().iter_with_positions().map(entry).collect()].concat();
        let compacted = raft.log().snapshot_position().index.get() as usize;
        let committed = compacted.max(raft.commit_index().get() as usize);
        let applied =
            log.iter().take(committed).map(|entry| entry.data.clone()).filter(|data| !data.is_empty()).collect();
        Status::new(raft.current_term().get(), raft.role().is_leader(), log, committed, applied)
            .with_compacted(compacted)
            .with_voters(raft.config().voters.iter().copied().map(id))
    }
}

impl Server {
    /// Executes the actions of the node, in its order.
    fn flush(&mut self, io: &mut Io) {
        while let Some(action) = self.raft.actions_mut().next() {
            let (Self { raft, disk, .. }, log) = (&*self, self.raft.log());
            let mut send = |to, message: &Message| io.send_with(id(to), || Wrapped::new(Msg::Raft(message.clone())));
            match action {
                Action::SetElectionTimeout => {}
                Action::BroadcastMessage(message) => raft.peers().for_each(|to| send(to, &message)),
                Action::SendMessage(to, message) => send(to, &message),
                Action::InstallSnapshot(to) => io.send_with(id(to), || {
                    Wrapped::new(Msg::Snapshot(
                        log.snapshot_position(),
                        log.snapshot_config().clone(),
                        disk.snapshot.clone(),
                    ))
                }),
                // A new term and the vote in it are one write.
                Action::SaveCurrentTerm | Action::SaveVotedFor => {
                    (self.disk.term, self.disk.vote) = (raft.current_term(), raft.voted_for());
                    self.save(io);
                }
                Action::AppendLogEntries(_) => {
                    self.disk.log = log.clone();
                    self.save(io);
                }
            }
        }
    }

    /// Replaces the log up to `end` by a snapshot: one of its own, or the leader's.
    fn install(&mut self, end: LogPosition, config: &ClusterConfig, entries: &[Entry], io: &mut Io) {
        let is_behind = self.raft.commit_index() < end.index;
        if self.raft.handle_snapshot_installed(end, config.clone()) {
            self.disk.log = self.raft.log().clone();
            if !(is_behind && self.mistakes.has(Mistake::StateNotInstalled)) {
                self.disk.snapshot = entries.to_vec();
            }
            self.save(io);
        }
    }

    fn save(&self, io: &mut Io) {
        io.save_with(|| Wrapped::new(self.disk.clone()));
    }
}

fn node_id(id: Id) -> NodeId {
    NodeId::new(usize::from(id) as u64)
}

fn id(id: NodeId) -> Id {
    Id::from(id.get() as usize)
}
