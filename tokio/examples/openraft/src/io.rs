//! The network and the storage of openraft, on top of a [`World`]. It does not use quorate.

#![allow(deprecated, unexpected_cfgs, reason = "for 0.9.14")]

use std::collections::{BTreeMap, BTreeSet};
use std::io::Cursor;
use std::ops::RangeBounds;
use std::sync::Arc;

use openraft::error::{InstallSnapshotError, NetworkError, RPCError, RaftError};
use openraft::network::RPCOption;
use openraft::raft::*;
use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::*;
use serde::Serialize;
use tokio::sync::Mutex;

declare_raft_types!(pub(crate) Types: D = String, R = (), Node = EmptyNode);

pub(crate) const RUNS: &str = "openraft is running";
const WRONG_REPLY: &str = "a reply has the kind of its request";
const NO_SNAPSHOTS: &str = "the log is too short for a snapshot";

// openraft's messages implement neither `Ord` nor `Hash`, so they are copied into plain values.

/// Term, node, and whether that node has won.
pub(crate) type Ballot = (u64, u64, bool);
/// Term, leader and index of an entry.
pub(crate) type Place = (u64, u64, u64);
pub(crate) type Log = Vec<(Place, String)>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub(crate) enum Request {
    Vote { vote: Ballot, last: Option<Place> },
    Append { vote: Ballot, prev: Option<Place>, entries: Log, commit: Option<Place> },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub(crate) enum Reply {
    Voted { vote: Ballot, granted: bool, last: Option<Place> },
    Success,
    Conflict,
    HigherVote(Ballot),
}

pub(crate) fn ballot(vote: &Vote<u64>) -> Ballot {
    (vote.leader_id.term, vote.leader_id.node_id, vote.committed)
}

fn vote((term, node, committed): Ballot) -> Vote<u64> {
    Vote { committed, ..Vote::new(term, node) }
}

fn place(id: LogId<u64>) -> Place {
    (id.leader_id.term, id.leader_id.node_id, id.index)
}

fn log_id((term, node, index): Place) -> LogId<u64> {
    LogId::new(CommittedLeaderId::new(term, node), index)
}

fn plain(entry: Entry<Types>) -> (Place, String) {
    (place(entry.log_id), if let EntryPayload::Normal(data) = entry.payload { data } else { String::new() })
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Disk {
    pub(crate) vote: Option<Ballot>,
    pub(crate) log: Log,
}

/// Entry 0 is the membership, as `Raft::initialize` writes it.
impl Default for Disk {
    fn default() -> Self {
        Self { vote: None, log: vec![Default::default()] }
    }
}

/// The disk of a server, and its connections.
pub(crate) trait World: Clone + Send + Sync + 'static {
    fn servers(&self) -> usize;
    fn disk(&self) -> Disk;
    fn save(&self, change: impl FnOnce(&mut Disk));
    /// `None` if the call fails.
    fn call(&self, to: usize, request: Request) -> impl Future<Output = Option<Reply>> + Send;
}

/// Network, log and state machine of a node. The state machine is in memory.
#[derive(Clone)]
pub(crate) struct Io<W> {
    pub(crate) world: W,
    target: usize,
    pub(crate) applied: Arc<Mutex<Log>>,
    /// The open AppendEntries calls. For a heartbeat, the length of the log when it was sent: that shows which entries
    /// wait in a channel behind it.
    pub(crate) behind: Arc<Mutex<BTreeMap<(usize, Ballot), usize>>>,
}

type Stored<T> = Result<T, StorageError<u64>>;
type Rpc<T, E = RaftError<u64>> = Result<T, RPCError<u64, EmptyNode, E>>;

fn failed() -> NetworkError {
    NetworkError::new(&AnyError::error("timeout"))
}

impl<W: World> Io<W> {
    /// Starts a server without ticks: only `trigger` starts an election.
    pub(crate) async fn start(me: usize, world: W) -> (Self, Raft<Types>) {
        // The heartbeat interval is also the timeout of AppendEntries.
        let config = Arc::new(Config { enable_tick: false, heartbeat_interval: 1 << 30, ..Config::default() });
        let io = Self { world, target: 0, applied: Arc::default(), behind: Arc::default() };
        let raft = Raft::new(me as u64, config, io.clone(), io.clone(), io.clone()).await.expect(RUNS);
        (io, raft)
    }

    fn entry(&self, (place, data): (Place, String)) -> Entry<Types> {
        let voters: BTreeSet<u64> = (0..self.world.servers() as u64).collect();
        let payload = match place {
            (_, _, 0) => EntryPayload::Membership(Membership::new(vec![voters], None)),
            _ if data.is_empty() => EntryPayload::Blank,
            _ => EntryPayload::Normal(data),
        };
        Entry { log_id: log_id(place), payload }
    }

    /// The server side of an RPC.
    pub(crate) async fn handle(&self, raft: &Raft<Types>, request: Request) -> Reply {
        match request {
            Request::Vote { vote: asked, last } => {
                let reply = raft.vote(VoteRequest::new(vote(asked), last.map(log_id))).await.expect(RUNS);
                Reply::Voted {
                    vote: ballot(&reply.vote),
                    granted: reply.vote_granted,
                    last: reply.last_log_id.map(place),
                }
            }
            Request::Append { vote: leader, prev, entries, commit } => {
                let entries = entries.into_iter().map(|entry| self.entry(entry)).collect();
                let (prev_log_id, leader_commit) = (prev.map(log_id), commit.map(log_id));
                let request = AppendEntriesRequest { vote: vote(leader), prev_log_id, entries, leader_commit };
                match raft.append_entries(request).await.expect(RUNS) {
                    AppendEntriesResponse::Success => Reply::Success,
                    AppendEntriesResponse::Conflict => Reply::Conflict,
                    AppendEntriesResponse::HigherVote(higher) => Reply::HigherVote(ballot(&higher)),
                    AppendEntriesResponse::PartialSuccess(_) => unreachable!("only a network answers so"),
                }
            }
        }
    }
}

impl<W: World> RaftNetworkFactory<Types> for Io<W> {
    type Network = Self;

    async fn new_client(&mut self, target: u64, _: &EmptyNode) -> Self {
        Self { target: target as usize, ..self.clone() }
    }
}

impl<W: World> RaftNetwork<Types> for Io<W> {
    async fn vote(&mut self, rpc: VoteRequest<u64>, _: RPCOption) -> Rpc<VoteResponse<u64>> {
        let request = Request::Vote { vote: ballot(&rpc.vote), last: rpc.last_log_id.map(place) };
        let Reply::Voted { vote: of, granted, last } =
            self.world.call(self.target, request).await.ok_or_else(failed)?
        else {
            unreachable!("{WRONG_REPLY}")
        };
        Ok(VoteResponse { vote: vote(of), vote_granted: granted, last_log_id: last.map(log_id) })
    }

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Rpc<AppendEntriesResponse<u64>> {
        let (prev, commit) = (rpc.prev_log_id.map(place), rpc.leader_commit.map(place));
        let (leader, entries) = (ballot(&rpc.vote), Log::from_iter(rpc.entries.into_iter().map(plain)));
        let length = if entries.is_empty() { self.world.disk().log.len() } else { 0 };
        self.behind.lock().await.insert((self.target, leader), length);
        let reply = self.world.call(self.target, Request::Append { vote: leader, prev, entries, commit }).await;
        self.behind.lock().await.remove(&(self.target, leader));
        match reply.ok_or_else(failed)? {
            Reply::Success => Ok(AppendEntriesResponse::Success),
            Reply::Conflict => Ok(AppendEntriesResponse::Conflict),
            Reply::HigherVote(higher) => Ok(AppendEntriesResponse::HigherVote(vote(higher))),
            Reply::Voted { .. } => unreachable!("{WRONG_REPLY}"),
        }
    }

    async fn install_snapshot(
        &mut self,
        _: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Rpc<InstallSnapshotResponse<u64>, RaftError<u64, InstallSnapshotError>> {
        unreachable!("{NO_SNAPSHOTS}")
    }
}

impl<W: World> RaftLogReader<Types> for Io<W> {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> Stored<Vec<Entry<Types>>> {
        Ok(self
            .world
            .disk()
            .log
            .into_iter()
            .filter(|(place, _)| range.contains(&place.2))
            .map(|e| self.entry(e))
            .collect())
    }
}

impl<W: World> RaftLogStorage<Types> for Io<W> {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        Ok(LogState { last_purged_log_id: None, last_log_id: self.world.disk().log.last().map(|last| log_id(last.0)) })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Stored<()> {
        self.world.save(|disk| disk.vote = Some(ballot(vote)));
        Ok(())
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote<u64>>> {
        Ok(self.world.disk().vote.map(vote))
    }

    async fn append<I: IntoIterator<Item = Entry<Types>>>(
        &mut self,
        entries: I,
        flushed: LogFlushed<Types>,
    ) -> Stored<()> {
        self.world.save(|disk| disk.log.extend(entries.into_iter().map(plain)));
        flushed.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, from: LogId<u64>) -> Stored<()> {
        self.world.save(|disk| disk.log.truncate(from.index as usize));
        Ok(())
    }

    async fn purge(&mut self, _: LogId<u64>) -> Stored<()> {
        unreachable!("{NO_SNAPSHOTS}")
    }
}

impl<W: World> RaftStateMachine<Types> for Io<W> {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Stored<(Option<LogId<u64>>, StoredMembership<u64, EmptyNode>)> {
        Ok(Default::default()) // It is called only at the start.
    }

    async fn apply<I: IntoIterator<Item = Entry<Types>>>(&mut self, entries: I) -> Stored<Vec<()>> {
        let entries = Log::from_iter(entries.into_iter().map(plain));
        let results = vec![(); entries.len()];
        self.applied.lock().await.extend(entries);
        Ok(results)
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        Ok(None)
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        unreachable!("{NO_SNAPSHOTS}")
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Cursor<Vec<u8>>>> {
        unreachable!("{NO_SNAPSHOTS}")
    }

    async fn install_snapshot(&mut self, _: &SnapshotMeta<u64, EmptyNode>, _: Box<Cursor<Vec<u8>>>) -> Stored<()> {
        unreachable!("{NO_SNAPSHOTS}")
    }
}

impl<W: World> RaftSnapshotBuilder<Types> for Io<W> {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        unreachable!("{NO_SNAPSHOTS}")
    }
}
