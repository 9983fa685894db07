//! Three real servers.

use std::io;
use std::path::Path;
use std::time::Duration;

use super::client::{OpCode, Session, create, status};
use crate::conform::clock::Clock;
use crate::conform::process::{Port, Process, not_installed};
use crate::conform::quorum::{Event, MEMBERS, Quorum};

const DEBIAN_JAR: &str = "/usr/share/java/zookeeper.jar";
const MAIN_CLASS: &str = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
/// A small JVM that starts quickly and writes nothing outside its folder.
const JVM_FLAGS: [&str; 5] =
    ["-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Djava.net.preferIPv4Stack=true"];
/// The server rounds the deadlines of sessions up to a multiple of this.
const TICK_TIME: Duration = Duration::from_millis(100);
const SESSION_TIMEOUT_MAX: Duration = Duration::from_secs(3600);
/// The page cache survives a killed process, so `forceSync` would only cost time.
const CONFIG: &str = "dataDir=./data\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\nmaxClientCnxns=0\n\
                      initLimit=300\nsyncLimit=300\nforceSync=no\npreAllocSize=1024\n";

pub(super) struct Ensemble {
    quorum: Quorum,
    pub(super) ttl: Duration,
    /// The session that creates the parent node of each run.
    admin: Session,
    /// A session that was opened at the last tick. When it has expired, all older sessions have too.
    canary: Option<Session>,
}

fn classpath() -> io::Result<String> {
    match std::env::var("QUORATE_ZOOKEEPER_CLASSPATH") {
        Ok(classpath) if !classpath.is_empty() => Ok(classpath),
        _ if Path::new(DEBIAN_JAR).exists() => Ok(DEBIAN_JAR.to_owned()),
        _ => Err(not_installed(DEBIAN_JAR, "zookeeper")),
    }
}

impl Ensemble {
    pub(super) fn start(clock: &Clock<'_>) -> io::Result<Self> {
        let classpath = classpath()?;
        let peers = (0..2 * MEMBERS).map(|_| Port::reserve()).collect::<io::Result<Vec<_>>>()?;
        let tick = TICK_TIME.as_millis();
        let timeout_max = SESSION_TIMEOUT_MAX.as_millis();
        let mut config = format!("{CONFIG}tickTime={tick}\nmaxSessionTimeout={timeout_max}\n");
        for (ports, id) in peers.chunks(2).zip(1..) {
            config += &format!("server.{id}=127.0.0.1:{}:{}\n", ports[0], ports[1]);
        }
        let member = |id: usize| {
            let mut process = Process::new("java", "zookeeper")?;
            std::fs::create_dir(process.path("data"))?;
            std::fs::write(process.path("data/myid"), id.to_string())?;
            std::fs::write(process.path("zoo.cfg"), format!("{config}clientPort={}\n", process.port))?;
            let args = JVM_FLAGS.into_iter().chain(["-cp", &classpath, MAIN_CLASS, "./zoo.cfg"]);
            process.args = args.map(str::to_owned).collect();
            Ok(process)
        };
        let members = (1..=MEMBERS).map(member).collect::<io::Result<_>>()?;
        let quorum = Quorum::start(members, peers, |port| Ok(status(port, "Mode")? == "leader"), clock)?;
        let admin = Session::open(quorum.leader(), SESSION_TIMEOUT_MAX)?;
        Ok(Self { quorum, ttl: clock.ttl, admin, canary: None })
    }

    pub(super) fn version(&self) -> io::Result<String> {
        let line = status(self.quorum.leader(), "Zookeeper version")?;
        Ok(line.split(['-', ',']).next().unwrap_or_default().to_owned())
    }

    pub(super) fn leader(&self) -> &Port {
        self.quorum.leader()
    }

    /// Creates the parent node of a run.
    pub(super) fn create(&mut self, path: &str) -> io::Result<()> {
        let response = self.admin.call(self.quorum.leader(), OpCode::Create2, &create(path, &[], false, false))?;
        response.map(drop).map_err(|code| io::Error::other(format!("ZooKeeper cannot create {path}: error {code}")))
    }

    pub(super) fn apply(&mut self, event: Event, clock: &mut Clock<'_>) -> io::Result<()> {
        let canary = self.canary.take();
        match event {
            Event::Tick => {
                // Sessions with the same rounded deadline expire in any order, so the canary needs a later one.
                self.canary = Some(Session::open(self.quorum.leader(), self.ttl + TICK_TIME)?);
                clock.tick(|| canary.as_ref().map_or(Ok(true), Session::is_closed))
            }
            Event::Election => self.quorum.replace_leader(clock),
            Event::Restart => self.quorum.restart(clock),
        }
    }
}
