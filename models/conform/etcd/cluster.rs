//! Starts an etcd cluster, and applies events to it.

use std::io;
use std::time::Duration;

use serde_json::json;

use super::client::{Connection, bytes, integer, list};
use crate::conform::clock::Clock;
use crate::conform::process::{Port, Process};
use crate::conform::quorum::{Event, MEMBERS, Quorum};

const ELECTION_TIMEOUT: Duration = Duration::from_millis(700);

pub(super) struct Cluster {
    quorum: Quorum,
    leader: Connection,
    pub(super) ttl: Duration,
    /// A lease that was granted at the last tick. When it has expired, all older leases are due too.
    canary: Option<i64>,
}

impl Cluster {
    pub(super) fn start(clock: &Clock<'_>) -> io::Result<Self> {
        let url = |port: &Port| format!("http://127.0.0.1:{port}");
        let peers = (0..MEMBERS).map(|_| Port::reserve()).collect::<io::Result<Vec<_>>>()?;
        let all: Vec<_> = peers.iter().map(|peer| format!("member{peer}={}", url(peer))).collect();
        let member = |peer: &Port| {
            let mut process = Process::new("etcd", "etcd-server")?;
            process.args = vec![
                format!("--name=member{peer}"),
                format!("--listen-client-urls={}", url(&process.port)),
                format!("--advertise-client-urls={}", url(&process.port)),
                format!("--listen-peer-urls={}", url(peer)),
                format!("--initial-advertise-peer-urls={}", url(peer)),
                format!("--initial-cluster={}", all.join(",")),
                format!("--election-timeout={}", ELECTION_TIMEOUT.as_millis()),
                "--pre-vote".to_owned(),
                // The page cache survives a killed process, so `fsync` would only cost time.
                "--unsafe-no-fsync".to_owned(),
            ];
            Ok(process)
        };
        let members = peers.iter().map(member).collect::<io::Result<_>>()?;
        let quorum = Quorum::start(members, peers, is_leader, clock)?;
        let leader = Connection::new(quorum.leader());
        Ok(Self { quorum, leader, ttl: clock.ttl, canary: None })
    }

    pub(super) fn connect(&self) -> Connection {
        Connection::new(self.quorum.leader())
    }

    pub(super) fn version(&mut self) -> io::Result<String> {
        Ok(self.leader.call("maintenance/status", &json!({}))?["version"].as_str().unwrap_or_default().to_owned())
    }

    pub(super) fn apply(&mut self, event: Event, clock: &mut Clock<'_>) -> io::Result<()> {
        match event {
            Event::Tick => return self.tick(clock),
            Event::Election => self.quorum.replace_leader(clock)?,
            Event::Restart => self.quorum.restart(clock)?,
        }
        (self.leader, self.canary) = (self.connect(), None);
        // A linearizable read waits until the leader has applied its log and taken over the leases.
        self.leader.call("kv/range", &json!({"key": bytes("/")}))?;
        // A new leader adds the election timeout to each lease. The next canary must expire after those leases.
        clock.sleep(ELECTION_TIMEOUT)
    }

    fn tick(&mut self, clock: &mut Clock<'_>) -> io::Result<()> {
        let next = self.leader.grant(self.ttl)?;
        let canary = self.canary.replace(next);
        let mut count_before = 0;
        clock.tick(|| {
            let reply = self.leader.call("lease/leases", &json!({}))?;
            let leases = list(&reply["leases"]);
            // etcd revokes leases in parallel, so an older one can outlive the canary for a moment.
            let is_stable = std::mem::replace(&mut count_before, leases.len()) == leases.len();
            Ok(is_stable && leases.iter().all(|lease| Some(integer(&lease["ID"])) != canary))
        })
    }
}

fn is_leader(port: &Port) -> io::Result<bool> {
    let status = Connection::new(port).call("maintenance/status", &json!({}))?;
    Ok(status["leader"] == status["header"]["member_id"])
}
