//! The server: the order of requests, scripts and expiry.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::CountDown;
use quorate_stores::server::Expiry;
use quorate_stores::server::redis::{self as general, Executed, Problem};
use serde::{Serialize, Serializer};

use super::wire::{Reply, Request, Resp, Turn, Word, bytes};
use super::{omissions, script};
use crate::message::Caller;
use crate::service::Service;

/// A node, its epoch, and a lane.
type ConnectionId = (usize, u16, usize);
type Server = general::Redis<ConnectionId>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Connection {
    /// Of the last request that was executed.
    last: Option<Turn>,
    /// Requests that have overtaken an earlier one.
    early: BTreeMap<Turn, (Caller, Request)>,
}

/// The state of a Redis server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Redis {
    server: Server,
    scripts: Scripts,
    connections: BTreeMap<ConnectionId, Connection>,
    /// Empty between steps.
    renewed: BTreeSet<String>,
    /// For properties: each key that has expired, with what it had then.
    expired: BTreeSet<(Word, Option<Word>)>,
}

impl Redis {
    /// The same server with one more string, for an initial state.
    #[must_use]
    pub fn with(self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Self {
        Self { server: self.server.with(text(key), text(value)), ..self }
    }

    /// The string under a key, if it is UTF-8.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Option<&str> {
        self.server.get(text(key))?.text()
    }

    /// The reply to a command on a copy of the keys, such as `["HGET", "lock", "owner"]`, as reports show it. `PTTL` gives the
    /// time that was set.
    pub fn query(&self, command: &[&str]) -> String {
        let mut server = self.server.clone();
        server.count_down(0);
        Problem::into_reply(server.call(&command.iter().map(text).collect::<Vec<_>>())).to_string()
    }

    /// The strings that a key had when it expired. It has expired at least once if there is any item.
    pub fn expired(&self, key: impl AsRef<[u8]>) -> impl Iterator<Item = Option<&str>> {
        let key = text(key);
        let values = self.expired.iter().filter(move |(expired, _)| *expired == key).map(|(_, value)| value);
        values.map(|value| value.as_ref()?.text())
    }

    /// Whether a key has ever expired while it had this string.
    pub fn has_expired(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> bool {
        self.expired.contains(&(text(key), Some(text(value))))
    }

    /// A server with a clock that stands still, so that it answers `PTTL`.
    #[cfg(test)]
    pub(super) fn with_clock() -> Self {
        let mut redis = Self::default();
        redis.server.count_down(0);
        redis
    }

    /// The server without its watches, when all times to live have run down.
    fn keys_at_end(&self) -> Server {
        let mut server = self.server.clone();
        for id in self.connections.keys() {
            server.unwatch(id);
        }
        server.count_down(u32::MAX);
        server
    }

    fn connection(&mut self, id: ConnectionId) -> &mut Connection {
        self.connections.entry(id).or_default()
    }

    fn run(&mut self, id: ConnectionId, request: &Request) -> Resp {
        self.connection(id).last = Some(request.turn);
        if request.is_first {
            self.server.unwatch(&id);
        }
        // The server has no clock, so it refuses a command that reads the time which a key has left.
        let reply = self.server.run(&id, &request.body, &mut |server, command| self.scripts.execute(server, command));
        // There are no subscribers, and `expiring` stands for the timers.
        for (timer, _) in self.server.finish(None).timers {
            if let Expiry::Key(key) = timer {
                self.renewed.insert(key.to_string());
            }
        }
        reply
    }
}

/// The scripts that a server knows, by hash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Scripts(BTreeMap<Word, Word>);

impl Scripts {
    fn execute(&mut self, server: &mut Server, command: &[Word]) -> Executed {
        match (command[0].upper().as_str(), &command[1..]) {
            ("SCRIPT", [verb, script]) if verb.upper() == "LOAD" => self.load(script).map(Resp::Text),
            ("EVAL", [script, key_count, rest @ ..]) => {
                let reply = evaluate(server, script, key_count, rest);
                self.load(script).and(reply)
            }
            ("EVALSHA", [hash, key_count, rest @ ..]) => match self.0.get(&text(bytes(hash).to_ascii_lowercase())) {
                Some(script) => evaluate(server, script, key_count, rest),
                None => Ok(Resp::error("NOSCRIPT No matching script. Please use EVAL.")),
            },
            _ => server.call(command),
        }
    }

    /// Returns the hash of the script.
    fn load(&mut self, script: &Word) -> Executed<Word> {
        let hash = script::hash(script);
        if !self.0.contains_key(&hash) {
            script::compile(script)?;
            self.0.insert(hash.clone(), script.clone());
        }
        Ok(hash)
    }
}

fn evaluate(server: &mut Server, script: &Word, key_count: &Word, rest: &[Word]) -> Executed {
    match key_count.number().and_then(|count| rest.split_at_checked(count.try_into().ok()?)) {
        Some((keys, args)) => script::run(&mut |command| server.call(command), script, keys, args),
        None => Ok(Resp::error("ERR the number of keys does not fit the arguments")),
    }
}

fn text(bytes: impl AsRef<[u8]>) -> Word {
    bytes.as_ref().to_vec().into()
}

impl Service for Redis {
    const ROLE: Option<&'static str> = Some("redis");
    type Request = Request;
    type Reply = Reply;

    fn handle(&mut self, caller: Caller, request: &Request) -> Vec<(Caller, Reply)> {
        let id = (caller.node(), caller.tag.epoch, request.lane);
        self.connection(id).early.insert(request.turn, (caller, request.clone()));
        let mut replies = Vec::new();
        loop {
            let Connection { last, early, .. } = self.connection(id);
            let is_next = |turn: &Turn| turn.index == 0 || *last == Some(Turn { index: turn.index - 1, ..*turn });
            let next = early.keys().copied().find(is_next).and_then(|turn| early.remove(&turn));
            let Some((caller, request)) = next else { return replies };
            replies.push((caller, Reply(self.run(id, &request))));
        }
    }

    fn not_explored(request: &Request) -> Vec<&'static str> {
        omissions::of(request)
    }

    fn expiring(&self) -> BTreeSet<String> {
        self.server.expiring().map(Word::to_string).collect()
    }

    fn take_renewed(&mut self) -> BTreeSet<String> {
        std::mem::take(&mut self.renewed)
    }

    fn expire(&mut self, name: &str) {
        let Some(key) = self.server.expiring().find(|key| key.to_string() == name).cloned() else { return };
        self.expired.insert((key.clone(), self.server.get(key.clone()).cloned()));
        _ = self.server.expire_key(&key);
    }

    fn has_same_contents(&self, other: &Self) -> bool {
        self.keys_at_end() == other.keys_at_end() && self.expired == other.expired
    }

    fn request_label(request: &Request) -> String {
        request.label()
    }

    fn reply_label(reply: &Reply) -> String {
        match &reply.0 {
            Resp::Error(message) if message.starts_with("NOSCRIPT") => "NOSCRIPT".to_owned(),
            reply => reply.to_string(),
        }
    }
}

/// Traces show the keys.
impl Serialize for Redis {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.server.serialize(serializer)
    }
}
