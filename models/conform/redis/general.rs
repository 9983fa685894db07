//! One Redis server against the general model, which async code and Python use.

use std::io;
use std::time::{Duration, Instant};

use quorate::model::CountDown;
use serde::{Deserialize, Serialize};

use super::client::{Connection, Resp};
use super::server::Server;
use super::single::Event;
use crate::conform::clock::{Clock, TTL_TICKS};
use crate::conform::random::Random;
use crate::conform::served::Served;
use crate::conform::store::{Client, Replies, Store};
use crate::stores::server::redis::{Redis, Reply, Request, WRITES};
use crate::stores::server::{Expiry, Session, Word};

/// `k` is a key or a channel, `v` a value, `n` a number, `e` an end of a list, and `t` a time to live.
const TEMPLATES: &str = "DEL k k, EXISTS k k, PEXPIRE k t, PEXPIRE k t, PERSIST k, GET k, MGET k k, GETDEL k, SET k v, \
    SET k v NX, SET k v XX, SET k v NX PX t, SET k v PX t GET, SET k v KEEPTTL, GETSET k v, SETNX k v, PSETEX k t v, \
    MSET k v k v, INCR k, INCRBY k v, DECRBY k n, HGET k v, HEXISTS k v, HLEN k, HGETALL k, HSET k v v v v, \
    HSETNX k v v, HINCRBY k v n, HDEL k v v, LPUSH k v v, RPUSH k v v v, RPUSH k v v, LPOP k, RPOP k, LMOVE k k e e, \
    LMOVE k k e e, LREM k n v, LREM k n v, LLEN k, LRANGE k n n, SADD k v v, SREM k v v, SISMEMBER k v, SCARD k, \
    PUBLISH k v, PUBLISH k v";
/// `r` is a bound of a range of scores.
const SORTED_SETS: &str = "ZADD k n v n v n v, ZADD k n v n v, ZADD k NX n v n v, ZADD k XX CH n v n v, ZADD k GT CH n v, \
    ZADD k LT n v, ZADD k INCR n v, ZADD k XX GT INCR n v, ZADD k NX GT n v, ZADD k v v, ZINCRBY k n v, ZREM k v v, \
    ZSCORE k v, ZCARD k, ZCOUNT k r r, ZRANK k v, ZREVRANK k v, ZRANGE k n n, ZRANGE k 0 -1 WITHSCORES, \
    ZRANGE k n n REV, ZRANGE k n n LIMIT n n, ZRANGE k r r BYSCORE REV WITHSCORES, ZREVRANGE k n n WITHSCORES, \
    ZRANGEBYSCORE k r r, ZRANGEBYSCORE k -inf r LIMIT n n, ZREMRANGEBYRANK k n n, ZREMRANGEBYSCORE k r r, ZPOPMIN k, \
    ZPOPMAX k n, PEXPIRE k t, SET k v NX PX t, EXISTS k";
const POPS: [&str; 4] = ["BLPOP k 0", "BLPOP k k 0", "BRPOP k k 600", "BLMOVE k k e e 0"];
const AROUND_POPS: [&str; 8] =
    ["LPUSH k v", "RPUSH k v", "RPUSH k v v", "DEL k", "DEL k k", "SET k v NX", "LMOVE k k e e", "LRANGE k 0 -1"];
const KEYS: [&str; 3] = ["/a", "/b", "/c"];
/// Stands for the time to live, which differs between the server and the model.
const TTL: &str = "TTL";
const INVALIDATIONS: &str = "__redis__:invalidate";

/// In a command, a word that begins with `/` is a key or a channel of the run.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Command {
    Send(Client, String),
    Transaction(Client, Vec<String>),
    /// A third client subscribes to `/a`, and to the writes of all keys.
    Subscribe,
    /// It reads its messages, and disconnects.
    Messages,
    /// A new client sends a command that may block.
    Block(String),
    /// Those clients time out if they still wait, and read their replies.
    Unblock,
}

/// The commands that random runs have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mix {
    Everything,
    BlockingPops,
    SortedSets,
}

fn with_blocking_pops(random: &mut Random) -> Vec<Command> {
    let one_of = |templates: &[&str], random: &mut Random| fill(random.pick(templates), random);
    let command = |_| match random.below(10) {
        0..4 => Command::Block(one_of(&POPS, random)),
        4..7 => Command::Send(Client::A, one_of(&AROUND_POPS, random)),
        7 => Command::Transaction(Client::A, vec![one_of(&POPS, random)]),
        _ => Command::Transaction(Client::A, (0..3).map(|_| one_of(&AROUND_POPS, random)).collect()),
    };
    let lists = KEYS.map(|key| Command::Send(Client::A, format!("LRANGE {key} 0 -1")));
    (0..12).map(command).chain([Command::Unblock]).chain(lists).collect()
}

fn fill(template: &str, random: &mut Random) -> String {
    let word = |word| match word {
        "k" => random.pick(&KEYS),
        "v" => random.pick(&["1", "1", "-2", "x", "01"]),
        "n" => random.pick(&["-2", "-1", "0", "1", "5"]),
        "r" => random.pick(&["-inf", "-inf", "+inf", "+inf", "-1", "(0", "1", "(1", "0.5", "x"]),
        "e" => random.pick(&["LEFT", "RIGHT"]),
        "t" => random.pick(&[TTL, TTL, TTL, TTL, "0", "x"]),
        word => word,
    };
    template.split_whitespace().map(word).collect::<Vec<_>>().join(" ")
}

fn any_command(mix: Mix, random: &mut Random) -> String {
    let templates = if mix == Mix::SortedSets { SORTED_SETS } else { TEMPLATES };
    fill(random.pick(&templates.split(',').collect::<Vec<_>>()), random)
}

pub(super) struct General {
    server: Server,
    ttl: Duration,
    /// When the last tick began.
    ticked: Option<Instant>,
}

pub(super) struct Run {
    prefix: String,
    model: Served<Redis>,
    /// Indexed by client.
    connections: Vec<Connection>,
    subscriber: Option<Connection>,
    blocked: Vec<BlockedClient>,
}

struct BlockedClient {
    connection: Connection,
    id: i64,
    session: Session,
    /// The model's reply, if it came at once.
    reply: Option<Reply>,
}

fn subscriber() -> Session {
    Session::new(Client::A.id(), 1)
}

impl Run {
    fn words(&self, command: &str, ttl_ms: u128) -> Vec<String> {
        let word = |word: &str| match word {
            TTL => ttl_ms.to_string(),
            key if key.starts_with('/') => format!("{}{key}", self.prefix),
            word => word.to_owned(),
        };
        command.split_whitespace().map(word).collect()
    }

    fn for_model(&self, command: &str) -> Vec<Word> {
        self.words(command, TTL_TICKS.into()).into_iter().map(Word::from).collect()
    }

    fn subscribe(&mut self, server: &Server) -> io::Result<()> {
        let mut connection = server.connect()?;
        let prefix = &self.prefix;
        // The server reports an expiry when it notices it, and the model has reported it at the tick.
        connection.require(&self.words(&format!("EXISTS {}", KEYS.join(" ")), 0).join(" "))?;
        let id = connection.id()?;
        connection.require(&format!("CLIENT TRACKING ON REDIRECT {id} BCAST PREFIX {prefix}/"))?;
        self.model.disconnect(subscriber());
        for (real, modelled) in [(INVALIDATIONS, WRITES), (&format!("{prefix}/a"), &format!("{prefix}/a"))] {
            connection.require(&format!("SUBSCRIBE {real}"))?;
            self.model.ask(subscriber(), &Request::command(["SUBSCRIBE", modelled]));
        }
        self.subscriber = Some(connection);
        Ok(())
    }

    fn block(&mut self, command: &str, general: &General) -> io::Result<()> {
        let session = Session::new(Client::B.id(), self.blocked.len() as u8 + 1);
        let reply = self.model.try_ask(session, &Request::Command(self.for_model(command)))?;
        let mut connection = general.server.connect()?;
        let id = connection.id()?;
        // Redis executes what it has read before it replies, so the pop has begun when `PING` is answered.
        connection.send(&format!("PING\n{}", self.words(command, general.ttl.as_millis()).join(" ")))?;
        connection.receive()?;
        self.blocked.push(BlockedClient { connection, id, session, reply });
        Ok(())
    }

    fn unblock(&mut self) -> io::Result<Replies> {
        let mut modelled = Vec::new();
        let mut real = Vec::new();
        for mut client in self.blocked.drain(..) {
            self.connections[0].require(&format!("CLIENT UNBLOCK {} TIMEOUT", client.id))?;
            real.push(rough(decode(client.connection.receive()?)));
            self.model.expire(&Expiry::Pop(client.session));
            modelled.extend(client.reply.into_iter().chain(self.model.disconnect(client.session)).map(rough));
        }
        Ok(Replies::new(&modelled, Ok(real)))
    }

    /// Messages arrive in order, so the reply to `PING` follows the last one.
    fn messages(&mut self, mut connection: Connection) -> io::Result<Replies> {
        let mut messages = Vec::new();
        let mut next = connection.call("PING")?;
        while let Reply::Array(parts) = decode(next)
            && let [kind, channel, payload] = &parts[..]
        {
            let message =
                |channel: &Reply, payload: &Reply| Reply::Array([kind, channel, payload].map(Clone::clone).into());
            match payload {
                Reply::Array(keys) => messages.extend(keys.iter().map(|key| message(&Reply::Text(WRITES.into()), key))),
                _ => messages.push(message(channel, payload)),
            }
            next = connection.receive()?;
        }
        Ok(Replies::new(&self.model.disconnect(subscriber()), Ok(messages)))
    }
}

pub(super) fn decode(reply: Resp) -> Reply {
    match reply {
        Resp::Nil => Reply::Nil,
        Resp::Status(status) => Reply::Status(status),
        Resp::Error(message) => Reply::Error(message),
        Resp::Integer(number) => Reply::Number(number),
        Resp::Bulk(text) => Reply::Text(text.into()),
        Resp::Array(items) => Reply::Array(items.into_iter().map(decode).collect()),
    }
}

/// Errors are compared by their code.
pub(super) fn rough(reply: Reply) -> Reply {
    match reply {
        Reply::Error(message) => Reply::error(message.split(' ').next().unwrap_or_default()),
        Reply::Array(items) => Reply::Array(items.into_iter().map(rough).collect()),
        other => other,
    }
}

impl Store for General {
    type Setup = Mix;
    type Event = Event;
    type Command = Command;
    type Run = Run;

    fn commands(mix: Mix, random: &mut Random) -> Vec<Command> {
        if mix == Mix::BlockingPops {
            return with_blocking_pops(random);
        }
        let mut commands: Vec<_> = (0..4 + random.below(12))
            .map(|_| match (random.pick(&Client::ALL), random.below(12)) {
                (client, 0 | 1) => Command::Send(client, fill(random.pick(&["WATCH k", "WATCH k", "UNWATCH"]), random)),
                (client, 2 | 3) => {
                    Command::Transaction(client, vec![any_command(mix, random), any_command(mix, random)])
                }
                (client, _) => Command::Send(client, any_command(mix, random)),
            })
            .collect();
        commands.insert(random.below(4).into(), Command::Subscribe);
        commands.push(Command::Messages);
        commands
    }

    fn ttl(runs: u32) -> Duration {
        Duration::from_secs(3) + Duration::from_millis(30) * runs
    }

    fn start(_: Mix, clock: &Clock<'_>) -> io::Result<Self> {
        Ok(Self {
            server: Server::start("appendonly yes\nappendfsync always", &[], clock)?,
            ttl: clock.ttl,
            ticked: None,
        })
    }

    fn version(&mut self) -> io::Result<String> {
        self.server.admin.info("redis_version")
    }

    fn open(&mut self, prefix: String) -> io::Result<Run> {
        let connections = vec![self.server.connect()?, self.server.connect()?];
        Ok(Run { prefix, model: Served::default(), connections, subscriber: None, blocked: Vec::new() })
    }

    fn apply(&mut self, event: Event, runs: &mut [Run], clock: &mut Clock<'_>) -> io::Result<()> {
        match event {
            Event::Tick => {
                let last = self.ticked.replace(Instant::now());
                let ttl = self.ttl + Duration::from_millis(5);
                clock.tick(|| Ok(last.is_none_or(|last| last.elapsed() > ttl)))?;
                for run in runs {
                    run.model.count_down(1);
                    run.model.tick();
                }
            }
            Event::Sync => {}
            Event::Restart => {
                self.server.restart(clock)?;
                for run in runs {
                    run.model.restart();
                    run.blocked.clear();
                    (run.connections, run.subscriber) = (vec![self.server.connect()?, self.server.connect()?], None);
                }
            }
        }
        Ok(())
    }

    fn execute(&self, run: &mut Run, command: &Command) -> io::Result<Option<Replies>> {
        let line = |command: &String| run.words(command, self.ttl.as_millis()).join(" ");
        let (client, lines, request) = match command {
            Command::Send(client, one) => (*client, line(one), Request::Command(run.for_model(one))),
            Command::Transaction(client, all) => {
                let lines = format!("MULTI\n{}EXEC", all.iter().map(|one| line(one) + "\n").collect::<String>());
                (*client, lines, Request::Transaction(all.iter().map(|one| run.for_model(one)).collect()))
            }
            Command::Block(one) => return run.block(one, self).map(|()| None),
            Command::Unblock => return run.unblock().map(Some),
            Command::Subscribe => return run.subscribe(&self.server).map(|()| None),
            Command::Messages => return run.subscriber.take().map(|connection| run.messages(connection)).transpose(),
        };
        // The model comes first: a trace may name any command, and the server gets only those that the model has.
        let modelled = run.model.try_ask(client.id().into(), &request)?.map(rough);
        if modelled.is_none() {
            return Err(io::Error::new(
                io::ErrorKind::Unsupported,
                format!("`{lines}` waits; use `block`, not `send`"),
            ));
        }
        let reply = run.connections[client as usize].call(&lines)?;
        Ok(Some(Replies::new(&modelled, Ok(Some(rough(decode(reply)))))))
    }
}
