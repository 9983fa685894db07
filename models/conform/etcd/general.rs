//! An etcd cluster against the general model, which async code and Python use.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use quorate::Id;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::client::{Connection, NOT_FOUND, Stream, bytes, integer, list};
use super::cluster::Cluster;
use crate::conform::clock::{Clock, TTL_TICKS};
use crate::conform::quorum::Event;
use crate::conform::random::Random;
use crate::conform::served::Served;
use crate::conform::store::{Replies, Store};
use crate::stores::server::etcd::{Etcd, KeyValue, Lease, Operation, Range, Relation, Reply, Request, Target};
use crate::stores::server::{Session, Word};

/// A key, or if it ends in `/` the keys that begin with it.
type Name = String;
const NAMES: [&str; 3] = ["/a/1", "/a/2", "/b"];
const PREFIXES: [&str; 2] = ["/", "/a/"];

/// Leases count from 1 in the order of their grants. A revision is named by how many known ones follow it.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Command {
    Txn(Vec<(Name, Sign, Side)>, Vec<Op>, Vec<Op>),
    Grant,
    KeepAlive(u8),
    Revoke(u8),
    /// Watches `/a/`, or else all keys.
    Watch {
        is_narrow: bool,
        lists: bool,
    },
    /// Watches `/a/` from this revision.
    WatchFrom(u8),
    /// Reads the events of the watch, and ends it.
    Events,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Op {
    Get(Name),
    Put(Name, u8, Option<u8>),
    Delete(Name),
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub(super) enum Sign {
    Equal,
    NotEqual,
    Less,
    Greater,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Side {
    Value(u8),
    Created(u8),
    Modified(u8),
    Version(u8),
}

fn operations(random: &mut Random) -> Vec<Op> {
    let range =
        |random: &mut Random| if random.one_in(3) { random.pick(&PREFIXES) } else { random.pick(&NAMES) }.into();
    let operation = |_| match random.below(6) {
        0 | 1 => Op::Get(range(random)),
        2 => Op::Delete(range(random)),
        _ => Op::Put(random.pick(&NAMES).into(), random.below(3), random.one_in(2).then(|| 1 + random.below(3))),
    };
    [(); 2].map(operation).into_iter().take(1 + usize::from(random.one_in(2))).collect()
}

fn condition(random: &mut Random) -> (Name, Sign, Side) {
    let sign = random.pick(&[Sign::Equal, Sign::Equal, Sign::NotEqual, Sign::Less, Sign::Greater]);
    let sides: [fn(u8) -> Side; 4] = [Side::Value, Side::Created, Side::Modified, Side::Version];
    (random.pick(&NAMES).into(), sign, random.pick(&sides)(random.below(3)))
}

pub(super) struct General(Cluster);

pub(super) struct Run {
    prefix: String,
    connection: Connection,
    model: Served<Etcd>,
    /// The server's ids, in the order of their grants.
    leases: Vec<i64>,
    /// Equal revisions of the model and of the server. Other runs increase the latter too.
    revisions: BTreeSet<(u32, i64)>,
    /// The revision of the server at the end of the last watch.
    settled: i64,
    /// Its prefix, the keys that it has listed, and its events.
    watch: Option<(&'static str, Vec<Value>, Stream)>,
}

/// A reply in words, and the revisions in it.
type Seen<R> = (Vec<String>, Vec<R>);

fn session(number: u8) -> Session {
    Session::new(Id::from(0), number)
}

fn lease(number: u8) -> Lease {
    Lease { client: Id::from(0), number }
}

fn encoded(word: &Word) -> String {
    bytes(word.text().unwrap_or_default())
}

fn see_model(found: &KeyValue, (words, revisions): &mut Seen<u32>) {
    let lease = found.lease.map(|lease| usize::from(lease.number));
    words.push(format!(
        "{} = {} version {} lease {lease:?}",
        encoded(&found.key),
        encoded(&found.value),
        found.version
    ));
    revisions.extend([found.created, found.modified]);
}

impl Run {
    fn see_server(&self, found: &Value, (words, revisions): &mut Seen<i64>) {
        let [key, value] = ["key", "value"].map(|field| found[field].as_str().unwrap_or_default());
        let lease = self.leases.iter().position(|id| *id == integer(&found["lease"])).map(|ix| ix + 1);
        words.push(format!("{key} = {value} version {} lease {lease:?}", integer(&found["version"])));
        revisions.extend([integer(&found["create_revision"]), integer(&found["mod_revision"])]);
    }

    /// A lease that was never granted has an id that the server does not use.
    fn lease_id(&self, number: u8) -> i64 {
        usize::from(number).checked_sub(1).and_then(|ix| self.leases.get(ix)).copied().unwrap_or(1)
    }

    fn key(&self, name: &str) -> String {
        format!("{}/{}", self.prefix, name.trim_start_matches('/'))
    }

    fn range(&self, name: &str) -> (Range, Value) {
        let key = self.key(name);
        match key.strip_suffix('/') {
            Some(start) => (
                Range::Prefix(key.as_str().into()),
                json!({"key": bytes(&key), "range_end": bytes(&format!("{start}0"))}),
            ),
            None => (Range::Key(key.as_str().into()), json!({"key": bytes(&key)})),
        }
    }

    fn operation(&self, op: &Op) -> (Operation, Value) {
        match op {
            Op::Get(name) => {
                let (range, request) = self.range(name);
                (Operation::Get(range), json!({"request_range": request}))
            }
            Op::Delete(name) => {
                let (range, mut request) = self.range(name);
                request["prev_kv"] = true.into();
                (Operation::Delete(range), json!({"request_delete_range": request}))
            }
            Op::Put(name, value, number) => {
                let key = self.key(name);
                let id = number.map_or(0, |number| self.lease_id(number));
                let request =
                    json!({"key": bytes(&key), "value": bytes(&value.to_string()), "lease": id, "prev_kv": true});
                (Operation::Put(key.into(), (*value).into(), number.map(lease)), json!({"request_put": request}))
            }
        }
    }

    fn condition(&self, (name, sign, side): &(Name, Sign, Side)) -> ((Word, Relation, Target), Value) {
        let back = |distance: u8| self.revisions.iter().nth_back(distance.into()).copied().unwrap_or_default();
        let (target, kind, field, value) = match *side {
            Side::Value(value) => (Target::Value(value.into()), "VALUE", "value", json!(bytes(&value.to_string()))),
            Side::Created(it) => (Target::Created(back(it).0), "CREATE", "create_revision", json!(back(it).1)),
            Side::Modified(it) => (Target::Modified(back(it).0), "MOD", "mod_revision", json!(back(it).1)),
            Side::Version(count) => (Target::Version(count.into()), "VERSION", "version", json!(count)),
        };
        let relation = [Relation::Equal, Relation::NotEqual, Relation::Less, Relation::Greater][*sign as usize];
        let key = self.key(name);
        (
            (key.as_str().into(), relation, target),
            json!({"key": bytes(&key), "result": sign, "target": kind, field: value}),
        )
    }

    /// The revisions must be in the same order as all earlier ones.
    fn compare(&mut self, (model, ours): Seen<u32>, (mut server, theirs): Seen<i64>) -> Replies {
        for (our, their) in ours.into_iter().zip(theirs) {
            if self.revisions.iter().any(|known| known.0.cmp(&our) != known.1.cmp(&their)) {
                server.push(format!("revision {their} for {our}, after {:?}", self.revisions));
            }
            self.revisions.insert((our, their));
        }
        Replies::new(&model, Ok(server))
    }

    fn transact(&mut self, compare: &[(Name, Sign, Side)], success: &[Op], failure: &[Op]) -> io::Result<Replies> {
        let both = |ops: &[Op]| -> (Vec<_>, Vec<_>) { ops.iter().map(|op| self.operation(op)).unzip() };
        let (success, then) = both(success);
        let (failure, otherwise) = both(failure);
        let (compare, tests): (Vec<_>, Vec<_>) = compare.iter().map(|it| self.condition(it)).unzip();
        let reply =
            self.connection.call("kv/txn", &json!({"compare": tests, "success": then, "failure": otherwise}))?;
        let mut ours = Seen::default();
        let mut theirs = Seen::default();
        match self.model.ask(session(0), &Request::Txn { compare, success, failure }) {
            Some(Reply::Txn { revision, succeeded, found }) => {
                let is_write = |response: &Value| {
                    response.get("response_put").is_some() || integer(&response["response_delete_range"]["deleted"]) > 0
                };
                if list(&reply["responses"]).iter().any(is_write) {
                    (ours.1, theirs.1) = (vec![revision], vec![integer(&reply["header"]["revision"])]);
                }
                ours.0.push(succeeded.to_string());
                for found in found {
                    ours.0.push(format!("{} keys", found.len()));
                    found.iter().for_each(|found| see_model(found, &mut ours));
                }
            }
            other => ours.0.push(format!("{other:?}")),
        }
        theirs.0.push(match reply["code"].as_u64() {
            Some(NOT_FOUND) => format!("{:?}", Some(Reply::LeaseNotFound)),
            Some(_) => format!("{:?}", Some(Reply::DuplicateKey)),
            None => (reply["succeeded"] == true).to_string(),
        });
        for response in list(&reply["responses"]) {
            let ranges = [&response["response_range"]["kvs"], &response["response_delete_range"]["prev_kvs"]];
            let found: Vec<_> =
                ranges.into_iter().flat_map(list).chain(response["response_put"].get("prev_kv")).collect();
            theirs.0.push(format!("{} keys", found.len()));
            found.into_iter().for_each(|found| self.see_server(found, &mut theirs));
        }
        Ok(self.compare(ours, theirs))
    }

    fn watch(&mut self, prefix: &'static str, lists: bool, cluster: &Cluster) -> io::Result<()> {
        let (range, mut request) = self.range(prefix);
        let listed = self.connection.call("kv/range", &request)?;
        request["start_revision"] = (integer(&listed["header"]["revision"]) + 1).into();
        let mut stream = cluster.connect().stream("watch", &json!({"create_request": request}))?;
        stream.receive()?;
        self.watch = Some((prefix, if lists { list(&listed["kvs"]).to_vec() } else { Vec::new() }, stream));
        self.model.disconnect(session(1));
        self.model.ask(session(1), &if lists { Request::ListAndWatch(range) } else { Request::Watch(range) });
        Ok(())
    }

    fn watch_from(&mut self, distance: u8, cluster: &Cluster) -> io::Result<()> {
        let (range, mut request) = self.range(PREFIXES[1]);
        let known = self.revisions.iter().rev().take(usize::from(distance) + 1);
        // The order in which leases have expired is unknown, and the last marker is in the server's history.
        let (ours, theirs) = known.rev().find(|(_, theirs)| *theirs > self.settled).copied().unwrap_or_default();
        request["start_revision"] = theirs.into();
        let mut stream = cluster.connect().stream("watch", &json!({"create_request": request}))?;
        stream.receive()?;
        self.watch = Some((PREFIXES[1], Vec::new(), stream));
        self.model.disconnect(session(1));
        self.model.ask(session(1), &Request::WatchFrom(range, ours));
        Ok(())
    }

    /// Writes a marker and reads the events before it. Events arrive in order, so this needs no timeout.
    fn events(&mut self, prefix: &str, listed: &[Value], mut stream: Stream) -> io::Result<Replies> {
        let marker = json!({"key": bytes(&self.key(&format!("{prefix}marker")))});
        let mut events = Vec::new();
        self.connection.call("kv/put", &marker)?;
        let is_marker = |event: &Value| event["kv"]["key"] == marker["key"];
        while !events.iter().any(is_marker) {
            events.extend_from_slice(list(&stream.receive()?["events"]));
        }
        self.settled = integer(&self.connection.call("kv/deleterange", &marker)?["header"]["revision"]);
        let mut ours = Seen::default();
        let mut theirs = Seen::default();
        listed.iter().for_each(|found| self.see_server(found, &mut theirs));
        for event in events.iter().take_while(|event| !is_marker(event)) {
            if event["type"] == "DELETE" {
                theirs.0.push(format!("deletes {}", event["kv"]["key"].as_str().unwrap_or_default()));
                theirs.1.push(integer(&event["kv"]["mod_revision"]));
            } else {
                self.see_server(&event["kv"], &mut theirs);
            }
        }
        for event in self.model.disconnect(session(1)) {
            match event {
                Reply::Put(found) => see_model(&found, &mut ours),
                Reply::Deleted(key, revision) => {
                    ours.0.push(format!("deletes {}", encoded(&key)));
                    ours.1.push(revision);
                }
                other => ours.0.push(other.to_string()),
            }
        }
        Ok(self.compare(ours, theirs))
    }
}

impl Store for General {
    type Setup = ();
    type Event = Event;
    type Command = Command;
    type Run = Run;

    fn commands((): (), random: &mut Random) -> Vec<Command> {
        let command = |random: &mut Random| match random.below(10) {
            0 | 1 => Command::Grant,
            2 | 3 => Command::KeepAlive(1 + random.below(3)),
            4 if random.one_in(2) => Command::Revoke(1 + random.below(3)),
            4..=6 => Command::Txn(Vec::new(), operations(random), Vec::new()),
            _ => {
                let compare = (0..=random.below(2)).map(|_| condition(random)).collect();
                Command::Txn(compare, operations(random), operations(random))
            }
        };
        let mut commands: Vec<_> = (0..4 + random.below(6)).map(|_| command(random)).collect();
        let (place, watch) = match random.one_in(3) {
            true => (commands.len() - 1, Command::WatchFrom(random.below(3))),
            false => (random.below(4).into(), Command::Watch { is_narrow: random.one_in(2), lists: random.one_in(2) }),
        };
        commands.insert(place, watch);
        commands.push(Command::Events);
        commands
    }

    /// etcd counts in whole seconds.
    fn ttl(runs: u32) -> Duration {
        Duration::from_secs((5 + runs / 15).into())
    }

    fn start((): (), clock: &Clock<'_>) -> io::Result<Self> {
        Cluster::start(clock).map(Self)
    }

    fn version(&mut self) -> io::Result<String> {
        self.0.version()
    }

    fn open(&mut self, prefix: String) -> io::Result<Run> {
        let model = Served::new(Etcd::with_history());
        Ok(Run {
            prefix,
            connection: self.0.connect(),
            model,
            leases: Vec::new(),
            revisions: BTreeSet::new(),
            settled: 0,
            watch: None,
        })
    }

    fn apply(&mut self, event: Event, runs: &mut [Run], clock: &mut Clock<'_>) -> io::Result<()> {
        self.0.apply(event, clock)?;
        for run in runs {
            // The order in which leases expire within a tick is unknown, so no watch lasts over an event.
            run.watch = None;
            run.model.disconnect(session(1));
            if matches!(event, Event::Tick) {
                run.model.tick();
            } else {
                run.model.restart();
                run.connection = self.0.connect();
            }
        }
        Ok(())
    }

    fn execute(&self, run: &mut Run, command: &Command) -> io::Result<Option<Replies>> {
        let (request, exists) = match *command {
            Command::Txn(ref compare, ref success, ref failure) => {
                return run.transact(compare, success, failure).map(Some);
            }
            Command::Watch { is_narrow, lists } => {
                return run.watch(PREFIXES[usize::from(is_narrow)], lists, &self.0).map(|()| None);
            }
            Command::WatchFrom(distance) => return run.watch_from(distance, &self.0).map(|()| None),
            Command::Events => {
                return run
                    .watch
                    .take()
                    .map(|(prefix, listed, stream)| run.events(prefix, &listed, stream))
                    .transpose();
            }
            Command::Grant => {
                let granted = run.model.try_ask(session(0), &Request::Grant(Some(TTL_TICKS.into())))?;
                run.leases.push(run.connection.grant(self.0.ttl)?);
                return Ok(Some(Replies::new(&granted, Ok(Some(Reply::Granted(lease(run.leases.len() as u8)))))));
            }
            Command::KeepAlive(number) => {
                let reply = run.connection.call("lease/keepalive", &json!({"ID": run.lease_id(number)}))?;
                (Request::KeepAlive(lease(number)), integer(&reply["result"]["TTL"]) > 0)
            }
            Command::Revoke(number) => {
                let reply = run.connection.call("lease/revoke", &json!({"ID": run.lease_id(number)}))?;
                (Request::Revoke(lease(number)), reply["code"] != NOT_FOUND)
            }
        };
        let reply = if exists { Reply::Done } else { Reply::LeaseNotFound };
        Ok(Some(Replies::new(&run.model.ask(session(0), &request), Ok(Some(reply)))))
    }
}
