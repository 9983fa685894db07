//! A Redis server: one process that executes one command after another.
//!
//! [`RedisStore`] is the state and executes commands. [`RedisServer`] is the part of an actor that replies, expires
//! keys and restarts. They are a layer over [the general model](crate::server::redis), with the commands and scripts
//! of the library's locks, and with states that are as small as those need.
//!
//! Source: the command pages of redis.io (SETNX, SET, GET, DEL, INCR, PEXPIRE, WATCH, MULTI, EXEC, EVAL), and runs of
//! Redis 7.0.15. Not modelled: commands that the locks do not send, and replication, which `redis-failover` adds. In
//! asynchronous time a key with a time to live may expire at any moment.
//!
//! Redis keeps the deadlines of saved keys over a restart. So does the model, if the protocol [counts down](CountDown) the
//! store and its saved copy. Otherwise the downtime is unknown: [`RedisServer::on_start`] then gives saved keys the latest
//! possible deadline, and [`RedisServer::recover`] allows every earlier one too.

mod labels;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use quorate::__private::stores::is_node_paused;
use quorate::Rename;
use quorate::model::{CountDown, Countdown, WriteAhead};
use serde::Serialize;
use stateright::actor::{Actor, Id, Out, model_timeout};

use crate::deadlines::Deadlines;
use crate::server::Word;
use crate::server::redis::{self as general, Data, Keys};
use crate::ticks;

/// The name of a key.
pub type Key = &'static str;

/// The value of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
pub enum Value {
    /// A number.
    Number(u32),
    /// A string that is unique to one round of one client. Real clients use a random one.
    Token {
        /// The client that wrote it.
        client: Id,
        /// The client's round, from 1.
        round: u8,
    },
}

/// A command, with its arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
#[serde(remote = "Self")]
pub enum Command {
    /// `SETNX key value`.
    SetNx {
        /// The key.
        key: Key,
        /// The new value.
        value: Value,
    },
    /// `SET key value NX PX time`.
    SetNxPx {
        /// The key.
        key: Key,
        /// The new value.
        value: Value,
    },
    /// `SET key value`.
    Set {
        /// The key.
        key: Key,
        /// The new value.
        value: Value,
    },
    /// `GET key`.
    Get {
        /// The key.
        key: Key,
    },
    /// `DEL key`.
    Del {
        /// The key.
        key: Key,
    },
    /// `INCR key`.
    Incr {
        /// The key.
        key: Key,
    },
    /// `PEXPIRE key time`.
    PExpire {
        /// The key.
        key: Key,
    },
    /// `WATCH key`: this client's next `EXEC` succeeds only if the key is not written before it.
    Watch {
        /// The key.
        key: Key,
    },
    /// `MULTI`, `SET key value`, `EXEC`.
    Exec {
        /// The key.
        key: Key,
        /// The new value.
        value: Value,
    },
    /// `MULTI`, `SET key value`, a command that fails, `EXEC`. The `SET` still takes effect.
    ExecPartly {
        /// The key.
        key: Key,
        /// The new value.
        value: Value,
    },
    /// `UNWATCH`.
    Unwatch,
    /// `MULTI`, `DEL key`, `EXEC`.
    ExecDel {
        /// The key.
        key: Key,
    },
    /// `EVAL script`: executed as one command.
    Eval(Script),
}

impl Command {
    /// Whether it is the end of a transaction (`EXEC`).
    fn is_transaction(&self) -> bool {
        matches!(self, Self::Exec { .. } | Self::ExecPartly { .. } | Self::ExecDel { .. })
    }
}

/// The scripts that clients send.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
pub enum Script {
    /// `if GET key == value then return DEL key else return 0`.
    CompareAndDelete {
        /// The key.
        key: Key,
        /// The expected value.
        value: Value,
    },
    /// `if GET key == value then return PEXPIRE key time else return 0`.
    CompareAndExpire {
        /// The key.
        key: Key,
        /// The expected value.
        value: Value,
    },
    /// `if GET key == old then return SET key new`, else nil; a key that does not exist counts as 0.
    CompareAndSet {
        /// The key.
        key: Key,
        /// The expected value.
        old: Value,
        /// The new value.
        new: Value,
    },
    /// `if SET key value NX [PX time] then return INCR fence`, else nil: a lock with a fencing token. Without a `fence`
    /// it returns 0 on success.
    LockFenced {
        /// The key that is the lock.
        key: Key,
        /// The owner's token.
        value: Value,
        /// Whether the lock is given a time to live (`PX`).
        expires: bool,
        /// The key that counts the grants, if they are counted.
        fence: Option<Key>,
        /// Whether the script begins with `if GET key == value then return GET fence`, which makes a retry succeed.
        again: bool,
    },
    /// `if GET key == value then return PEXPIRE key time`, else 1 if `SET key value NX [PX time]` succeeds, else 0.
    ExpireOrSet {
        /// The key.
        key: Key,
        /// The owner's token.
        value: Value,
        /// Whether a new key is given a time to live (`PX`).
        expires: bool,
    },
}

/// The body of a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
#[serde(remote = "Self")]
pub enum Reply {
    /// `OK`.
    Ok,
    /// Nothing: the key does not exist, or a condition was not met.
    Nil,
    /// A number: a count of keys, or a counter.
    Number(u32),
    /// The value of a key.
    Value(Value),
    /// `OK`, and an error: one command of a transaction was executed, and another failed.
    PartlyFailed,
    /// `NOREPLICAS`: the command was rejected because too few replicas are in contact.
    NoReplicas,
}

/// An existing key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
pub struct Entry {
    /// The value.
    pub value: Value,
    /// Whether it has a time to live.
    pub expires: bool,
}

/// A client's connection. Watches belong to a connection, so a client that reconnects starts without any.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
#[serde(untagged)]
enum Connection {
    /// The client's first connection, which traces show as the client itself.
    First(Id),
    /// The connection after this many reconnections.
    Later(Id, u8),
}

impl Connection {
    fn of(client: Id, call: Call) -> Self {
        if call.connection == 0 { Self::First(client) } else { Self::Later(client, call.connection) }
    }
}

/// The keys of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
#[serde(remote = "Self")]
pub struct RedisStore {
    pub(crate) entries: BTreeMap<Key, Entry>,
    /// For each connection and watched key, whether the key was written since the `WATCH`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    watches: BTreeMap<(Connection, Key), bool>,
    /// Whether the server's clock has ticked. That happens only in timed mode, if the protocol forwards ticks.
    #[serde(skip_serializing_if = "is_false")]
    clocked: bool,
    /// Which connections have watched a key since the server started.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    watchers: BTreeSet<Connection>,
    /// The time that the keys have left, which [`RedisServer`] sets together with their timers.
    #[serde(skip)]
    deadlines: Deadlines<Key>,
}

impl CountDown for RedisStore {
    const COUNTDOWN: Countdown = Countdown::ForRestarts;

    fn count_down(&mut self, ms: u32) {
        // Only a pause keeps the timer of a key from firing at its deadline.
        if ms > 0 && is_node_paused() {
            self.deadlines.mark_overdue();
        }
        self.deadlines.count_down(ms);
    }
}

fn is_false(flag: &bool) -> bool {
    !flag
}

impl RedisStore {
    /// The key, if it exists.
    pub fn entry(&self, key: Key) -> Option<&Entry> {
        self.entries.get(key)
    }

    /// Whether the deadline of a key has passed in a pause. The next request expires it first.
    #[doc(hidden)]
    pub fn is_overdue(&self, key: Key) -> bool {
        self.deadlines.is_overdue(&key)
    }

    /// The server's clock ticks.
    pub fn tick(&mut self) {
        self.clocked = true;
    }

    /// Whether the check runs in timed mode, where keys expire by the clock.
    ///
    /// A time to live is at least one tick, so the clock has ticked when a key expires. After an unknown downtime a key
    /// can expire at once, so the flag is saved with the keys.
    pub fn is_clocked(&self) -> bool {
        self.clocked
    }

    /// Executes a command of `client`, as one step.
    pub fn apply(&mut self, client: Id, command: &Command) -> Reply {
        self.execute(Connection::First(client), command)
    }

    fn execute(&mut self, client: Connection, command: &Command) -> Reply {
        match *command {
            // Watching a key again does not reset an invalidated watch.
            Command::Watch { key } => {
                self.watches.entry((client, key)).or_insert(false);
                self.watchers.insert(client);
                Reply::Ok
            }
            Command::Unwatch => {
                self.unwatch(client);
                Reply::Ok
            }
            _ if command.is_transaction() && self.unwatch(client) => Reply::Nil,
            _ => self.on_keys(command),
        }
    }

    /// Expires a key.
    pub fn expire(&mut self, key: Key) {
        self.touch(key);
        self.entries.remove(key);
        self.deadlines.set(&key, None);
    }

    /// The keys that have a time to live.
    fn expiring(&self) -> BTreeSet<Key> {
        self.entries.iter().filter(|(_, entry)| entry.expires).map(|(key, _)| *key).collect()
    }

    /// Invalidates the watches of a key. Writing the same value counts, and since Redis 6.0.9 so does expiry.
    fn touch(&mut self, key: Key) {
        self.watches.iter_mut().filter(|((_, watched), _)| *watched == key).for_each(|(_, written)| *written = true);
    }

    /// Clears the watches of a client. Returns whether one of their keys was written.
    fn unwatch(&mut self, client: Connection) -> bool {
        let written = self.watches.iter().any(|((watcher, _), written)| *watcher == client && *written);
        self.watches.retain(|(watcher, _), _| *watcher != client);
        written
    }

    /// Runs a command on the general model, and takes over the keys that it has written.
    fn on_keys(&mut self, command: &Command) -> Reply {
        let mut script = Running { keys: Keys::default(), named: BTreeSet::new() };
        for (key, Entry { value, expires }) in &self.entries {
            script.keys.data.insert((*key).into(), Data::Text(value.word()));
            script.keys.ttls_ms.extend(expires.then(|| ((*key).into(), TTL_MS)));
        }
        let reply = script.run(command);
        let Running { keys, named } = script;
        for key in named.into_iter().filter(|key| keys.written.contains(&Word::from(*key))) {
            self.touch(key);
            let expires = keys.ttls_ms.contains_key(&Word::from(key));
            match keys.data.get(&Word::from(key)) {
                Some(Data::Text(word)) => self.entries.insert(key, Entry { value: Value::of(word), expires }),
                _ => self.entries.remove(key),
            };
        }
        reply
    }
}

/// Any time to live. [`RedisServer`] has the real one.
const TTL_MS: i64 = 1;

impl Value {
    fn word(self) -> Word {
        match self {
            Self::Number(number) => number.into(),
            Self::Token { client, round } => Word::token(client, round),
        }
    }

    fn of(word: &Word) -> Self {
        match word.as_token() {
            Some((client, round)) => Self::Token { client, round },
            None => Self::Number(word.number().and_then(|it| it.try_into().ok()).expect("a counter fits 32 bits")),
        }
    }
}

/// A command or a script that runs on the keys of the general model.
struct Running {
    keys: Keys,
    /// The keys of its commands so far.
    named: BTreeSet<Key>,
}

impl Running {
    fn run(&mut self, command: &Command) -> Reply {
        match *command {
            Command::SetNx { key, value } => self.call("SETNX", key, &[value.word()]),
            Command::SetNxPx { key, value } => self.set_nx(key, value, true),
            Command::Set { key, value } | Command::Exec { key, value } => self.call("SET", key, &[value.word()]),
            Command::ExecPartly { key, value } => {
                self.call("SET", key, &[value.word()]);
                Reply::PartlyFailed
            }
            Command::Get { key } => self.call("GET", key, &[]),
            Command::Del { key } | Command::ExecDel { key } => self.call("DEL", key, &[]),
            Command::Incr { key } => self.call("INCR", key, &[]),
            Command::PExpire { key } => self.call("PEXPIRE", key, &[TTL_MS.into()]),
            Command::Watch { .. } | Command::Unwatch => Reply::Ok,
            Command::Eval(script) => self.evaluate(script),
        }
    }

    fn evaluate(&mut self, script: Script) -> Reply {
        match script {
            Script::CompareAndDelete { key, value } if self.has(key, value) => self.run(&Command::Del { key }),
            Script::CompareAndExpire { key, value } | Script::ExpireOrSet { key, value, .. }
                if self.has(key, value) =>
            {
                self.run(&Command::PExpire { key })
            }
            Script::CompareAndDelete { .. } | Script::CompareAndExpire { .. } => Reply::Number(0),
            Script::ExpireOrSet { key, value, expires } => {
                Reply::Number((self.set_nx(key, value, expires) == Reply::Ok).into())
            }
            Script::CompareAndSet { key, old, new } => match self.call("GET", key, &[]) {
                Reply::Value(found) if found != old => Reply::Nil,
                Reply::Nil if old != Value::Number(0) => Reply::Nil,
                _ => self.run(&Command::Set { key, value: new }),
            },
            // There was no grant since, so the counter still has this owner's number.
            Script::LockFenced { key, value, fence, again: true, .. } if self.has(key, value) => {
                match fence.map_or(Reply::Number(0), |fence| self.call("GET", fence, &[])) {
                    Reply::Value(Value::Number(number)) => Reply::Number(number),
                    other => other,
                }
            }
            Script::LockFenced { key, value, expires, fence, .. } => match self.set_nx(key, value, expires) {
                Reply::Ok => fence.map_or(Reply::Number(0), |fence| self.call("INCR", fence, &[])),
                _ => Reply::Nil,
            },
        }
    }

    fn has(&mut self, key: Key, value: Value) -> bool {
        self.call("GET", key, &[]) == Reply::Value(value)
    }

    fn set_nx(&mut self, key: Key, value: Value, expires: bool) -> Reply {
        let words = [value.word(), "NX".into(), "PX".into(), TTL_MS.into()];
        self.call("SET", key, &words[..if expires { 4 } else { 2 }])
    }

    /// An error is nil. The only one is that of `INCR` on a token.
    fn call(&mut self, name: &str, key: Key, arguments: &[Word]) -> Reply {
        self.named.insert(key);
        match self.keys.execute(&[&[name.into(), key.into()], arguments].concat()) {
            Ok(general::Reply::Status(_)) => Reply::Ok,
            Ok(general::Reply::Number(number)) => Reply::Number(number.try_into().expect("a counter fits 32 bits")),
            Ok(general::Reply::Text(word)) => Reply::Value(Value::of(&word)),
            _ => Reply::Nil,
        }
    }
}

/// The id of a command.
///
/// It models the connection and the position of the reply on it. A client reads only the reply to its last command, on
/// its current connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
pub struct Call {
    /// The client's round, from 1.
    pub round: u8,
    /// The attempt to get the lock, from 1; 0 for later commands.
    pub attempt: u8,
    /// The number of the client's reconnections so far.
    pub connection: u8,
    /// Distinguishes commands whose other fields are equal.
    #[serde(skip_serializing_if = "is_first")]
    pub step: u8,
}

fn is_first(step: &u8) -> bool {
    *step == 0
}

/// A command to the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
#[serde(remote = "Self")]
pub struct Request {
    /// The id of the command.
    pub call: Call,
    /// The command.
    pub command: Command,
}

/// A reply to a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
#[serde(remote = "Self")]
pub struct Answer {
    /// The id of the command.
    pub call: Call,
    /// The body.
    pub reply: Reply,
}

/// The key that a command renews if its reply is 1.
pub fn extended(command: &Command) -> Option<Key> {
    match command {
        Command::PExpire { key }
        | Command::Eval(Script::CompareAndExpire { key, .. } | Script::ExpireOrSet { key, .. }) => Some(*key),
        _ => None,
    }
}

/// The timer that expires a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
#[serde(remote = "Self")]
pub struct Expire(pub Key);

/// The handlers of the server, generic over a protocol's messages, timers and storage.
#[derive(Clone, Copy, Debug)]
pub struct RedisServer {
    /// Whether changes are written to an append-only file before the reply. Without one the server restarts empty.
    pub durable: bool,
    /// A key that is never written to disk.
    pub volatile: Option<Key>,
    /// The time to live in ticks, in timed mode. With 0 a key may expire at any moment.
    pub ttl: u8,
}

impl RedisServer {
    /// Starts the server, or restarts it from its disk. After an unknown downtime, saved keys get their whole time to
    /// live again.
    pub fn on_start<A>(&self, saved: Option<&RedisStore>, out: &mut Out<A>) -> RedisStore
    where
        A: Actor<Timer: From<Expire>>,
    {
        saved.map(|saved| restarted(saved, &self.span(), out)).unwrap_or_default()
    }

    /// Restarts the server. After an unknown downtime, saved keys expire at any moment within their time to live.
    pub fn recover<A>(&self, saved: &RedisStore, out: &mut Out<A>) -> RedisStore
    where
        A: Actor<Timer: From<Expire>>,
    {
        restarted(saved, &(Duration::ZERO..self.span().end), out)
    }

    /// Executes a command and replies. Returns `None` if the state is unchanged.
    pub fn on_request<A>(&self, store: &RedisStore, src: Id, request: Request, out: &mut Out<A>) -> Option<RedisStore>
    where
        A: Actor<Msg: From<Answer>, Timer: From<Expire>, Storage: From<RedisStore>>,
    {
        // Redis tests a deadline at each access, so a request never overtakes an expiry that a pause has delayed.
        if let Some(key) = store.entries.keys().find(|key| store.is_overdue(key)) {
            let expired = self.on_expire(store, Expire(key), out)?;
            return self.on_request(&expired, src, request, out).or(Some(expired));
        }

        let mut after = store.clone();
        let connection = Connection::of(src, request.call);
        // Clients send `WATCH` before each transaction. If there was none since the start, the transaction belongs to a
        // connection that the restart has closed, and it is not executed.
        let is_lost = request.command.is_transaction() && !store.watchers.contains(&connection);
        let reply = if is_lost { Reply::Nil } else { after.execute(connection, &request.command) };
        out.send(src, Answer { call: request.call, reply }.into());
        if let Some(key) = extended(&request.command)
            && reply == Reply::Number(1)
            && after.entry(key).is_some_and(|entry| entry.expires)
        {
            self.start_timer(key, &mut after, out);
        }
        self.keep(store, after, out)
    }

    /// A key expires.
    pub fn on_expire<A>(&self, store: &RedisStore, Expire(key): Expire, out: &mut Out<A>) -> Option<RedisStore>
    where
        A: Actor<Timer: From<Expire>, Storage: From<RedisStore>>,
    {
        let mut after = store.clone();
        after.expire(key);
        self.keep(store, after, out)
    }

    fn keep<A>(&self, before: &RedisStore, mut after: RedisStore, out: &mut Out<A>) -> Option<RedisStore>
    where
        A: Actor<Timer: From<Expire>, Storage: From<RedisStore>>,
    {
        if *before == after {
            return None;
        }
        self.watch_expiry(before, &mut after, out);
        if self.durable && (before.entries != after.entries || before.deadlines != after.deadlines) {
            out.save_before_sending(self.on_disk(&after).into());
        }
        Some(after)
    }

    /// The part of a store that is written to disk: the keys, but not the watches.
    pub fn on_disk(&self, store: &RedisStore) -> RedisStore {
        let mut entries = store.entries.clone();
        let mut deadlines = store.deadlines.clone();
        if let Some(key) = self.volatile {
            entries.remove(key);
            deadlines.set(&key, None);
        }
        RedisStore { entries, deadlines, clocked: store.clocked, ..RedisStore::default() }
    }

    fn span(&self) -> Range<Duration> {
        if self.ttl == 0 { model_timeout() } else { ticks(self.ttl) }
    }

    /// A timer runs for each key that has a time to live, and for no other.
    fn watch_expiry<A>(&self, before: &RedisStore, after: &mut RedisStore, out: &mut Out<A>)
    where
        A: Actor<Timer: From<Expire>>,
    {
        let old = before.expiring();
        let new = after.expiring();
        for key in new.difference(&old) {
            self.start_timer(key, after, out);
        }
        for key in old.difference(&new) {
            after.deadlines.set(key, None);
            out.cancel_timer(Expire(key).into());
        }
    }

    /// Gives a key its whole time to live.
    fn start_timer<A: Actor<Timer: From<Expire>>>(&self, key: Key, store: &mut RedisStore, out: &mut Out<A>) {
        store.deadlines.set(&key, (self.ttl > 0).then_some(self.ttl.into()));
        out.set_timer(Expire(key).into(), self.span());
    }
}

/// The saved store without the keys whose time has run out. Each other key that expires gets a timer: for the time that
/// it has left, or with the range `if_unknown`.
fn restarted<A>(saved: &RedisStore, if_unknown: &Range<Duration>, out: &mut Out<A>) -> RedisStore
where
    A: Actor<Timer: From<Expire>>,
{
    let mut store = saved.clone();
    for key in saved.expiring() {
        match saved.deadlines.left_ms(&key).map(|ms| Duration::from_millis(ms.max(0).unsigned_abs())) {
            Some(Duration::ZERO) => store.expire(key),
            Some(left) => out.set_timer(Expire(key).into(), left..left),
            None => out.set_timer(Expire(key).into(), if_unknown.clone()),
        }
    }
    store
}

#[cfg(test)]
mod tests {
    use super::*;

    const A: Value = Value::Number(7);
    const B: Value = Value::Number(8);

    fn after(commands: &[Command]) -> RedisStore {
        let mut store = RedisStore::default();
        for command in commands {
            store.apply(Id::from(0), command);
        }
        store
    }

    fn lock(value: Value, again: bool) -> Command {
        Command::Eval(Script::LockFenced { key: "lock", value, expires: true, fence: Some("fence"), again })
    }

    #[test]
    fn expire_or_set_restores_a_missing_key_and_spares_another_owner() {
        let mut store = RedisStore::default();
        let extend = |value| Command::Eval(Script::ExpireOrSet { key: "lock", value, expires: true });
        let replies = [A, A, B].map(|value| store.apply(Id::from(0), &extend(value)));
        assert_eq!(replies, [1, 1, 0].map(Reply::Number));
        assert_eq!(store.entry("lock"), Some(&Entry { value: A, expires: true }));
    }

    struct Host;

    impl Actor for Host {
        type Msg = Answer;
        type Timer = Expire;
        type Storage = RedisStore;
        type State = ();
        type Random = ();

        fn on_start(&self, _: Id, _: &Option<RedisStore>, _: &mut Out<Self>) {}
    }

    #[test]
    fn a_key_is_there_at_its_deadline_and_gone_after_it() {
        let server = RedisServer { durable: false, volatile: None, ttl: 2 };
        let set = |store: &RedisStore, value| {
            let call = Call { round: 1, attempt: 1, connection: 0, step: 0 };
            let request = Request { call, command: Command::SetNxPx { key: "lock", value } };
            server.on_request(store, Id::from(0), request, &mut Out::<Host>::new())
        };
        let mut store = RedisStore::default();
        store.count_down(0);
        store = set(&store, A).unwrap();

        store.count_down(2);
        assert_eq!(set(&store, B), None);

        store.deadlines.mark_overdue();
        store = set(&store, B).unwrap();
        assert_eq!((store.entries["lock"].value, store.deadlines.left_ms(&"lock")), (B, Some(2)));
    }

    #[test]
    fn only_the_first_setnx_sets_and_anyone_may_delete() {
        let mut store = RedisStore::default();
        assert_eq!(store.apply(Id::from(0), &Command::SetNx { key: "lock", value: A }), Reply::Number(1));
        assert_eq!(store.apply(Id::from(0), &Command::SetNx { key: "lock", value: B }), Reply::Number(0));
        assert_eq!(store.apply(Id::from(0), &Command::Get { key: "lock" }), Reply::Value(A));
        assert_eq!(store.apply(Id::from(0), &Command::Del { key: "lock" }), Reply::Number(1));
        assert_eq!(store.apply(Id::from(0), &Command::Del { key: "lock" }), Reply::Number(0));
    }

    #[test]
    fn a_plain_set_drops_the_time_to_live() {
        let mut store = after(&[lock(A, true)]);
        assert!(store.entry("lock").unwrap().expires);
        assert_eq!(store.apply(Id::from(0), &Command::Set { key: "lock", value: B }), Reply::Ok);
        assert!(!store.entry("lock").unwrap().expires);
    }

    #[test]
    fn failed_incr_does_not_abort_a_transaction() {
        let client = Id::from(0);
        let key = "lock";
        let value = Value::Token { client, round: 1 };
        let mut store = after(&[Command::Set { key, value }, Command::Watch { key }, Command::Incr { key }]);
        assert_eq!(store.apply(client, &Command::ExecDel { key }), Reply::Number(1));
    }

    #[test]
    fn pexpire_needs_a_key() {
        let mut store = RedisStore::default();
        assert_eq!(store.apply(Id::from(0), &Command::PExpire { key: "lock" }), Reply::Number(0));
        store.apply(Id::from(0), &Command::SetNx { key: "lock", value: A });
        assert_eq!(store.apply(Id::from(0), &Command::PExpire { key: "lock" }), Reply::Number(1));
        store.expire("lock");
        assert_eq!(store.apply(Id::from(0), &Command::Get { key: "lock" }), Reply::Nil);
    }

    #[test]
    fn compare_and_delete_deletes_its_own_value_only() {
        let compare_and_delete = |value| Command::Eval(Script::CompareAndDelete { key: "lock", value });
        let mut store = after(&[lock(A, true)]);
        assert_eq!(store.apply(Id::from(0), &compare_and_delete(B)), Reply::Number(0));
        assert_eq!(store.apply(Id::from(0), &compare_and_delete(A)), Reply::Number(1));
        assert_eq!(store.apply(Id::from(0), &compare_and_delete(A)), Reply::Number(0));
    }

    #[test]
    fn grants_are_numbered_and_may_be_asked_for_again() {
        let mut store = RedisStore::default();
        assert_eq!(store.apply(Id::from(0), &lock(A, true)), Reply::Number(1));
        assert_eq!(store.apply(Id::from(0), &lock(B, true)), Reply::Nil);
        assert_eq!(store.apply(Id::from(0), &lock(A, true)), Reply::Number(1));
        assert_eq!(store.apply(Id::from(0), &lock(A, false)), Reply::Nil);
        store.expire("lock");
        assert_eq!(store.apply(Id::from(0), &lock(B, true)), Reply::Number(2));
        assert_eq!(store.apply(Id::from(0), &Command::Incr { key: "fence" }), Reply::Number(3));
    }

    #[test]
    fn exec_goes_through_only_if_nobody_wrote_the_key() {
        let one = Id::from(0);
        let other = Id::from(1);
        let exec = Command::Exec { key: "n", value: A };
        let set = |value| Command::Set { key: "n", value };
        let mut store = RedisStore::default();
        store.apply(one, &Command::Watch { key: "n" });
        assert_eq!(store.apply(one, &exec), Reply::Ok);
        // Neither an unchanged value nor a second `WATCH` keeps the watch valid.
        store.apply(one, &Command::Watch { key: "n" });
        store.apply(other, &set(A));
        store.apply(one, &Command::Watch { key: "n" });
        assert_eq!(store.apply(one, &exec), Reply::Nil);
        // Nothing is watched any more.
        assert_eq!(store.apply(one, &exec), Reply::Ok);
    }

    #[test]
    fn a_key_that_ends_was_written() {
        let mut store = after(&[lock(A, true)]);
        store.apply(Id::from(1), &Command::Watch { key: "lock" });
        store.expire("lock");
        assert_eq!(store.apply(Id::from(1), &Command::Exec { key: "lock", value: B }), Reply::Nil);
    }

    #[test]
    fn a_key_that_is_renewed_was_written() {
        let one = Id::from(0);
        let key = "lock";
        let mut store = after(&[Command::SetNxPx { key, value: A }, Command::Watch { key }]);
        assert_eq!(store.apply(Id::from(1), &Command::PExpire { key }), Reply::Number(1));
        assert_eq!(store.apply(one, &Command::ExecDel { key }), Reply::Nil);
        store.apply(one, &Command::Watch { key: "other" });
        assert_eq!(store.apply(Id::from(1), &Command::PExpire { key: "other" }), Reply::Number(0));
        assert_eq!(store.apply(one, &Command::ExecDel { key }), Reply::Number(1), "nothing was written");
    }

    #[test]
    fn a_transaction_may_delete_and_does_so_only_if_nobody_wrote_the_key() {
        let one = Id::from(0);
        let key = "lock";
        let mut store = after(&[Command::SetNxPx { key, value: A }, Command::Watch { key }]);
        let mut ended = store.clone();
        assert_eq!(store.apply(one, &Command::ExecDel { key }), Reply::Number(1));
        ended.expire(key);
        ended.apply(Id::from(1), &Command::SetNxPx { key, value: B });
        let mut unwatched = ended.clone();
        assert_eq!(ended.apply(one, &Command::ExecDel { key }), Reply::Nil);
        assert_eq!(ended.apply(one, &Command::Get { key }), Reply::Value(B));
        assert_eq!(unwatched.apply(one, &Command::Unwatch), Reply::Ok);
        assert_eq!(unwatched.apply(one, &Command::ExecDel { key }), Reply::Number(1), "nothing is watched any more");
    }

    #[test]
    fn what_fails_in_a_transaction_undoes_nothing() {
        let mut store = RedisStore::default();
        assert_eq!(store.apply(Id::from(0), &Command::ExecPartly { key: "n", value: A }), Reply::PartlyFailed);
        assert_eq!(store.apply(Id::from(0), &Command::Get { key: "n" }), Reply::Value(A));
    }

    #[test]
    fn a_key_lives_on_for_its_owner_only() {
        let key = "lock";
        let mut store = after(&[Command::SetNxPx { key, value: A }]);
        let live_on = |value| Command::Eval(Script::CompareAndExpire { key, value });
        assert_eq!(store.apply(Id::from(0), &live_on(B)), Reply::Number(0));
        assert_eq!(store.apply(Id::from(0), &live_on(A)), Reply::Number(1));
        assert_eq!((extended(&live_on(A)), extended(&Command::Get { key })), (Some(key), None));
    }

    #[test]
    fn compare_and_set_sees_values_only() {
        let cas = |old, new| Command::Eval(Script::CompareAndSet { key: "n", old, new });
        let mut store = after(&[cas(Value::Number(0), A), cas(A, B), cas(B, A)]);
        // The script does not detect the change from A to B and back.
        assert_eq!(store.apply(Id::from(0), &cas(A, B)), Reply::Ok);
        assert_eq!(store.apply(Id::from(0), &cas(A, B)), Reply::Nil);
    }
}
