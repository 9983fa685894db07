//! The server: the order of requests, transactions, scripts and expiry.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::Refusal;
use serde::{Serialize, Serializer};

use super::keys::{Data, Executed, Keys, Problem, number};
use super::wire::{Body, Reply, Request, Resp, Text, Turn};
use super::{omissions, script};
use crate::message::Caller;
use crate::service::Service;

/// A node, its epoch, and a lane.
type ConnectionId = (usize, u16, usize);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Connection {
    /// Of the last request that was executed.
    last: Option<Turn>,
    /// Requests that have overtaken an earlier one.
    early: BTreeMap<Turn, (Caller, Request)>,
    watched: BTreeSet<Text>,
    /// Whether a watched key has been written.
    is_dirty: bool,
}

/// The state of a Redis server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Redis {
    keys: Keys,
    /// By hash.
    scripts: BTreeMap<Text, Text>,
    connections: BTreeMap<ConnectionId, Connection>,
    /// For properties: each key that has expired, with what it had then.
    expired: BTreeSet<(Text, Option<Text>)>,
}

impl Redis {
    /// The same server with one more string, for an initial state.
    #[must_use]
    pub fn with(mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Self {
        self.keys.data.insert(text(key), Data::Text(text(value)));
        self
    }

    /// The string under a key, if it is UTF-8.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Option<&str> {
        let Data::Text(value) = self.keys.data.get(&text(key))? else { return None };
        str::from_utf8(&value.0).ok()
    }

    /// The reply to a command on a copy of the keys, such as `["HGET", "lock", "owner"]`, as reports show it.
    pub fn query(&self, command: &[&str]) -> String {
        reply(self.keys.clone().execute(&command.iter().map(text).collect::<Vec<_>>())).to_string()
    }

    /// The strings that a key had when it expired. It has expired at least once if there is any item.
    pub fn expired(&self, key: impl AsRef<[u8]>) -> impl Iterator<Item = Option<&str>> {
        let key = text(key);
        let values = self.expired.iter().filter(move |(expired, _)| *expired == key).map(|(_, value)| value);
        values.map(|value| str::from_utf8(&value.as_ref()?.0).ok())
    }

    /// Whether a key has ever expired while it had this string.
    pub fn has_expired(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> bool {
        self.expired.contains(&(text(key), Some(text(value))))
    }

    fn connection(&mut self, id: ConnectionId) -> &mut Connection {
        self.connections.entry(id).or_default()
    }

    fn run(&mut self, id: ConnectionId, request: &Request) -> Resp {
        self.connection(id).last = Some(request.turn);
        if request.is_first {
            self.unwatch(id);
        }
        let reply = match &request.body {
            Body::Command(command) => reply(self.execute(id, command)),
            Body::Transaction(_) if self.unwatch(id) => Resp::Nil,
            Body::Transaction(all) => Resp::Array(all.iter().map(|command| reply(self.execute(id, command))).collect()),
        };
        self.notify_watchers();
        reply
    }

    /// Returns whether a watched key was written.
    fn unwatch(&mut self, id: ConnectionId) -> bool {
        let connection = self.connection(id);
        connection.watched.clear();
        std::mem::take(&mut connection.is_dirty)
    }

    fn notify_watchers(&mut self) {
        let written = std::mem::take(&mut self.keys.written);
        for connection in self.connections.values_mut() {
            connection.is_dirty |= !connection.watched.is_disjoint(&written);
        }
    }

    fn execute(&mut self, id: ConnectionId, command: &[Text]) -> Executed {
        match (command[0].word().as_str(), &command[1..]) {
            ("WATCH", keys @ [_, ..]) => self.connection(id).watched.extend(keys.iter().cloned()),
            ("UNWATCH", []) => _ = self.unwatch(id),
            ("SCRIPT", [verb, script]) if verb.word() == "LOAD" => return self.load(script).map(Resp::Text),
            ("EVAL", [script, key_count, rest @ ..]) => {
                let reply = self.evaluate(script, key_count, rest);
                return self.load(script).and(reply);
            }
            ("EVALSHA", [hash, key_count, rest @ ..]) => {
                return match self.scripts.get(&Text(hash.0.to_ascii_lowercase())).cloned() {
                    Some(script) => self.evaluate(&script, key_count, rest),
                    None => Ok(Resp::error("NOSCRIPT No matching script. Please use EVAL.")),
                };
            }
            _ => return self.keys.execute(command),
        }
        Ok(Resp::ok())
    }

    /// Returns the hash of the script.
    fn load(&mut self, script: &Text) -> Executed<Text> {
        let hash = script::hash(script);
        if !self.scripts.contains_key(&hash) {
            script::compile(script)?;
            self.scripts.insert(hash.clone(), script.clone());
        }
        Ok(hash)
    }

    fn evaluate(&mut self, script: &Text, key_count: &Text, rest: &[Text]) -> Executed {
        match usize::try_from(number(key_count)?).ok().and_then(|count| rest.split_at_checked(count)) {
            Some((keys, args)) => script::run(&mut self.keys, script, keys, args),
            None => Ok(Resp::error("ERR the number of keys does not fit the arguments")),
        }
    }
}

fn text(bytes: impl AsRef<[u8]>) -> Text {
    Text(bytes.as_ref().to_vec())
}

fn reply(executed: Executed) -> Resp {
    match executed {
        Ok(reply) => reply,
        Err(Problem::Error(message)) => Resp::error(&message),
        Err(Problem::Lacks(what)) => {
            Refusal::new(format!("the model of Redis lacks {what}: use another command, or write your own `Service`"))
                .raise()
        }
    }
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
        self.keys.ttls_ms.keys().map(Text::to_string).collect()
    }

    fn expire(&mut self, name: &str) {
        let Some(key) = self.keys.ttls_ms.keys().find(|key| key.to_string() == name).cloned() else { return };
        let value = if let Some(Data::Text(value)) = self.keys.remove(&key) { Some(value) } else { None };
        self.expired.insert((key, value));
        self.notify_watchers();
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
        self.keys.data.serialize(serializer)
    }
}
