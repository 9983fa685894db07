//! A ZooKeeper ensemble against the general model, which Python uses.
//!
//! The client sends no pings, so at each event it counts as disconnected. Its next command comes on a new connection,
//! without watches. Each reply is compared together with the events before it.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::client::{self, OpCode, Response, create};
use super::ensemble::Ensemble;
use super::jute::{self, Writer};
use crate::conform::clock::{Clock, TTL_TICKS};
use crate::conform::quorum::Event;
use crate::conform::random::Random;
use crate::conform::served::Served;
use crate::conform::store::{Client, Replies, Store};
use crate::stores::server::Session;
use crate::stores::server::zookeeper::{Change, CreateMode, Error, Reply, Request, Stat, ZooKeeper};

const PATHS: [&str; 8] = ["/a", "/a", "/a", "/b", "/a/x", "/a/x", "/a/x/y", "/a/x0000000001"];
/// By their codes, from 1.
const CHANGES: [Change; 4] = [Change::Created, Change::Deleted, Change::Data, Change::Children];

/// A path begins at the parent node of the run.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Command {
    Create { path: String, ephemeral: bool, sequential: bool },
    Delete { path: String, version: Option<u8> },
    Set { path: String, version: Option<u8> },
    Exists { path: String, watch: bool },
    Get { path: String, watch: bool },
    Children { path: String, watch: bool },
    Close,
}

impl Command {
    fn random(random: &mut Random) -> Self {
        let path = random.pick(&PATHS).to_owned();
        let version = random.one_in(2).then(|| random.below(2));
        let watch = !random.one_in(4);
        match random.below(25) {
            0..8 => Self::Create { path, ephemeral: random.one_in(3), sequential: random.one_in(4) },
            8..12 => Self::Delete { path, version },
            12..15 => Self::Set { path, version },
            15..18 => Self::Exists { path, watch },
            18..20 => Self::Get { path, watch },
            20..24 => Self::Children { path, watch },
            _ => Self::Close,
        }
    }

    /// The request to the model, and that to the server.
    fn encode(&self, prefix: &str, data: &str) -> (Request, OpCode, Writer) {
        let whole = |path: &str| format!("{prefix}/{}", path.trim_start_matches('/'));
        let about = |path: &str| Writer::default().string(&whole(path));
        let code = |version: Option<u8>| version.map_or(-1, i32::from);
        match *self {
            Self::Create { ref path, ephemeral, sequential } => (
                Request::Create(
                    whole(path),
                    data.into(),
                    CreateMode::default().ephemeral(ephemeral).sequential(sequential),
                ),
                OpCode::Create2,
                create(&whole(path), data.as_bytes(), ephemeral, sequential),
            ),
            Self::Delete { ref path, version } => {
                (Request::Delete(whole(path), version.map(u32::from)), OpCode::Delete, about(path).int(code(version)))
            }
            Self::Set { ref path, version } => (
                Request::Set(whole(path), data.into(), version.map(u32::from)),
                OpCode::SetData,
                about(path).string(data).int(code(version)),
            ),
            Self::Exists { ref path, watch } => {
                (Request::Exists(whole(path), watch), OpCode::Exists, about(path).flag(watch))
            }
            Self::Get { ref path, watch } => {
                (Request::Get(whole(path), watch), OpCode::GetData, about(path).flag(watch))
            }
            Self::Children { ref path, watch } => {
                (Request::Children(whole(path), watch), OpCode::GetChildren2, about(path).flag(watch))
            }
            Self::Close => (Request::Close, OpCode::CloseSession, Writer::default()),
        }
    }
}

pub(super) struct General(Ensemble);

pub(super) struct Run {
    prefix: String,
    model: Served<ZooKeeper>,
    /// Indexed by client: its session, and whether that is connected.
    clients: [Option<(client::Session, bool)>; 2],
    /// All sessions so far, by the server's id.
    sessions: BTreeMap<i64, Session>,
    /// The transactions that have created or set a node of this run, with 0 for that of its parent node.
    zxids: BTreeSet<i64>,
}

impl Run {
    fn connect(&mut self, client: Client, ensemble: &Ensemble) -> io::Result<client::Session> {
        let Some((mut real, is_connected)) = self.clients[client as usize].take() else {
            let real = client::Session::open(ensemble.leader(), ensemble.ttl)?;
            self.sessions.insert(real.id, Session::new(client.id(), self.sessions.len() as u8 + 1));
            return Ok(real);
        };
        if !is_connected {
            real.reconnect(ensemble.leader())?;
            real.events.clear();
        }
        Ok(real)
    }

    fn stat(&mut self, real: &jute::Stat) -> Stat {
        self.zxids.insert(real.mzxid);
        let mut stat = Stat::default();
        [stat.czxid, stat.mzxid] = [real.czxid, real.mzxid].map(|zxid| self.zxids.range(..=zxid).count() as u32);
        stat.version = real.version as u32;
        stat.cversion = real.cversion as u32;
        stat.child_count = real.child_count as u32;
        stat.owner = self.sessions.get(&real.ephemeral_owner).copied();
        stat
    }

    /// The inner error is a reply that the model does not have.
    fn decode(&mut self, command: &Command, response: Response) -> io::Result<Result<Reply, String>> {
        Ok(Ok(match (command, response) {
            (_, Err(client::NO_NODE)) => Reply::Error(Error::NoNode),
            (_, Err(client::BAD_VERSION)) => Reply::Error(Error::BadVersion),
            (_, Err(client::NO_CHILDREN_FOR_EPHEMERALS)) => Reply::Error(Error::NoChildrenForEphemerals),
            (_, Err(client::NODE_EXISTS)) => Reply::Error(Error::NodeExists),
            (_, Err(client::NOT_EMPTY)) => Reply::Error(Error::NotEmpty),
            (_, Err(client::SESSION_EXPIRED)) => Reply::Error(Error::SessionExpired),
            (_, Err(code)) => return Ok(Err(format!("error {code}"))),
            (Command::Delete { .. } | Command::Close, Ok(_)) => Reply::Done,
            (Command::Create { .. }, Ok(mut body)) => Reply::Created(body.string()?, self.stat(&body.stat()?)),
            (Command::Set { .. } | Command::Exists { .. }, Ok(mut body)) => Reply::Stat(self.stat(&body.stat()?)),
            (Command::Get { .. }, Ok(mut body)) => Reply::Data(body.buffer()?.into(), self.stat(&body.stat()?)),
            (Command::Children { .. }, Ok(mut body)) => {
                let names = BTreeSet::from_iter(body.strings()?);
                Reply::Children(names.into_iter().rev().collect(), self.stat(&body.stat()?))
            }
        }))
    }
}

fn is_last(request: &Request, replies: &[Reply]) -> bool {
    *request == Request::Close || replies.contains(&Reply::Error(Error::SessionExpired))
}

/// The nodes of a session are deleted in any order, and a session that ends may miss its last events.
fn comparable(request: &Request, mut replies: Vec<Reply>) -> Vec<Reply> {
    if is_last(request, &replies) {
        return Vec::from_iter(replies.pop());
    }
    replies.sort();
    replies
}

impl Store for General {
    type Setup = ();
    type Event = Event;
    type Command = (Client, Command);
    type Run = Run;

    /// In some rounds a client is silent, so that its session expires.
    fn commands((): (), random: &mut Random) -> Vec<Self::Command> {
        let active = random.pick(&[&Client::ALL[..], &Client::ALL[..], &[Client::A], &[Client::B]]);
        (0..6 + random.below(10)).map(|_| (random.pick(active), Command::random(random))).collect()
    }

    fn ttl(runs: u32) -> Duration {
        Duration::from_secs(5) + Duration::from_millis(60) * runs
    }

    fn start((): (), clock: &Clock<'_>) -> io::Result<Self> {
        Ensemble::start(clock).map(Self)
    }

    fn version(&mut self) -> io::Result<String> {
        self.0.version()
    }

    fn open(&mut self, prefix: String) -> io::Result<Run> {
        self.0.create(&prefix)?;
        let mut model = Served::new(ZooKeeper::new(TTL_TICKS.into()));
        model.ask(Client::A.id().into(), &Request::Create(prefix.clone(), "".into(), CreateMode::default()));
        Ok(Run { prefix, model, clients: [None, None], sessions: BTreeMap::new(), zxids: [0].into() })
    }

    fn apply(&mut self, event: Event, runs: &mut [Run], clock: &mut Clock<'_>) -> io::Result<()> {
        self.0.apply(event, clock)?;
        for run in runs {
            for (real, is_connected) in run.clients.iter_mut().flatten() {
                *is_connected = false;
                run.model.disconnect(run.sessions[&real.id]);
            }
            if matches!(event, Event::Tick) { run.model.tick() } else { run.model.restart() }
        }
        Ok(())
    }

    fn execute(&self, run: &mut Run, (client, command): &Self::Command) -> io::Result<Option<Replies>> {
        let mut real = run.connect(*client, &self.0)?;
        let session = run.sessions[&real.id];
        let (request, op, body) = command.encode(&run.prefix, &run.zxids.len().to_string());
        let modelled: Vec<_> =
            run.model.try_ask(session, &request)?.into_iter().chain(run.model.read(session)).collect();
        let reply = run.decode(command, real.call(self.0.leader(), op, &body)?)?;
        let event = |(path, code): (String, i32)| {
            let known = (1..).zip(CHANGES).find(|(other, _)| *other == code);
            known.map(|(_, change)| Reply::Watched(path, change)).ok_or_else(|| format!("event {code}"))
        };
        let replies: Result<Vec<_>, _> = real.events.drain(..).map(event).chain([reply]).collect();
        run.clients[*client as usize] = (!is_last(&request, &modelled)).then_some((real, true));
        Ok(Some(Replies::new(&comparable(&request, modelled), replies.map(|replies| comparable(&request, replies)))))
    }
}
