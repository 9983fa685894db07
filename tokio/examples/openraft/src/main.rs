//! Checks openraft 0.9, unmodified, with its own tasks and channels.
//!
//! Not modelled: heartbeats, snapshots, membership changes and leader leases, which end at once.

mod io;

use std::collections::BTreeMap;
use std::time::Duration;

use openraft::{Raft, ServerState};
use quorate_tokio::{Cx, Nodes, Program, Property, Rpc};
use serde::Serialize;

use io::{Ballot, Disk, Io, Log, RUNS, Reply, Request, World};

quorate::params! {
    /// The size of the cluster, and the bounds of a run.
    pub(crate) struct Params {
        /// The number of servers.
        pub servers: usize = 3, in 1..=5;
        /// The first so many servers stand for election.
        pub candidates: usize = 2, in 1..=5;
        /// A server stands for election only while its term is below this.
        pub terms: usize = 1, in 1..=5;
        /// The number of writes to each leader.
        pub writes: usize = 1, in 0..=3;
    }
}

quorate::deviations! {
    /// Mistakes of the storage.
    pub(crate) enum Mistake {
        /// The vote is not saved.
        VoteNotSaved = "vote-not-saved" breaks "leader-completeness";
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Server {
    vote: Ballot,
    leads: bool,
    log: Log,
    applied: Log,
}

/// Longer than the lease of the default configuration.
const AFTER_LEASE: Duration = Duration::from_millis(600);

pub(crate) struct Cluster;

impl Program for Cluster {
    const NAME: &str = "openraft";
    // Events replace the ticks, and `failures` the timeout of AppendEntries.
    const TIME_PASSES: bool = false;
    type Params = Params;
    type Deviation = Mistake;
    type Service = Rpc<Request, Reply>;
    type Disk = Disk;
    type Shown = Server;

    fn roles(params: &Params) -> Vec<(&'static str, usize)> {
        vec![("server", params.servers)]
    }

    async fn run(cx: Cx<Self>) {
        let (io, raft) = Io::start(cx.me(), cx.clone()).await;
        let (me, &Params { candidates, terms, writes, .. }) = (cx.me(), cx.params());
        let may_elect = move |now: &Server| me < candidates && !now.leads && now.vote.0 < terms as u64;
        let may_write = move |now: &Server| now.leads && own_writes(now) < writes;
        tokio::spawn(observe(io.clone(), raft.clone()));
        loop {
            tokio::select! {
                biased;
                (request, responder) = cx.accept() => responder.send(io.handle(&raft, request).await),
                () = cx.event_if("elect", may_elect) => raft.trigger().elect().await.expect(RUNS),
                () = cx.event_if("write", may_write) => drop(raft.client_write_ff("w".into()).await),
            }
        }
    }

    fn properties() -> Vec<Property<Self>> {
        vec![
            Property::always("state-machine-safety", "No two servers apply different entries at an index.", |all| {
                let (one, other) =
                    pairs(all).find_map(|(a, b)| a.applied.iter().zip(&b.applied).find(|(a, b)| a != b))?;
                Some(format!("{one:?} and {other:?} are both applied"))
            }),
            Property::always("leader-completeness", "A leader has every entry that was committed before.", |all| {
                let lacks = |(a, b): &(&Server, &Server)| a.leads && a.vote >= b.vote && !a.log.starts_with(&b.applied);
                let (leader, other) = pairs(all).find(lacks)?;
                Some(format!("server{} leads without the committed entry {:?}", leader.vote.1, other.applied.last()?))
            }),
            Property::sometimes("replicated", "Every server applies an entry of a leader.", |all: &Nodes<'_, Self>| {
                all.shown().iter().all(|server| server.applied.len() > 1).then(|| "all have applied it".into())
            }),
        ]
    }
}

impl World for Cx<Cluster> {
    fn servers(&self) -> usize {
        self.params().servers
    }

    fn disk(&self) -> Disk {
        Cx::disk(self)
    }

    fn save(&self, change: impl FnOnce(&mut Disk)) {
        Cx::save(self, |disk| {
            change(disk);
            disk.vote.take_if(|_| self.has(Mistake::VoteNotSaved));
        });
    }

    /// To a candidate, a request for a vote that fails is like one that is never answered.
    async fn call(&self, to: usize, request: Request) -> Option<Reply> {
        match request {
            Request::Vote { .. } => Some(Cx::call(self, to, request).await),
            Request::Append { .. } => self.try_call(to, request).await.ok(),
        }
    }
}

/// Shows the server after each step, and declares its state.
async fn observe(Io { world: cx, applied, behind, .. }: Io<Cx<Cluster>>, raft: Raft<io::Types>) {
    // The replication tasks of a deposed leader continue with what it had queued, so its progress still matters.
    let mut reigns = BTreeMap::new();
    loop {
        cx.idle().await;
        let metrics = raft.metrics().borrow().clone();
        if metrics.vote.committed {
            tokio::time::advance(AFTER_LEASE).await;
        }
        let (vote, leads) = (io::ballot(&metrics.vote), metrics.state == ServerState::Leader);
        let (log, applied, behind) = (cx.disk().log, applied.lock().await.clone(), behind.lock().await.clone());
        reigns.retain(|reign, _| behind.keys().any(|(_, leader)| leader == reign));
        if let Some(progress) = metrics.replication {
            let matched: Vec<_> = progress.values().map(|id| id.map(|id| id.index)).collect();
            reigns.insert(vote, (matched, log.len(), applied.len()));
        }
        cx.show(Server { vote, leads, log, applied });
        cx.checkpoint(&(&reigns, behind));
    }
}

fn own_writes(now: &Server) -> usize {
    let is_own = |(term, node, _): io::Place| (term, node) == (now.vote.0, now.vote.1);
    now.log.iter().filter(|(place, data)| is_own(*place) && !data.is_empty()).count()
}

fn pairs<'a>(all: &'a Nodes<'_, Cluster>) -> impl Iterator<Item = (&'a Server, &'a Server)> {
    all.shown().iter().flat_map(|one| all.shown().iter().map(move |other| (one, other)))
}

fn main() -> std::process::ExitCode {
    quorate::cli::main(&[quorate_tokio::entry::<Cluster>()])
}
