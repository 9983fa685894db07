//! Translates the commands of the Redis model into real ones, and real replies into those of the model.

use std::time::Duration;

use quorate::Id;

use super::client::Resp;
use crate::stores::redis::{Call, Command, Reply, Script, Value};

/// A run has one command in flight, so all its commands can have the same identifier.
pub(super) const CALL: Call = Call { round: 1, attempt: 1, connection: 0, step: 0 };

/// The inline commands that `command` stands for, on keys with the prefix `at`.
pub(super) fn encode(command: Command, at: &str, ttl: Duration) -> String {
    let ttl = ttl.as_millis();
    match command {
        Command::SetNx { key, value } => format!("SETNX {at}/{key} {}", text(value)),
        Command::SetNxPx { key, value } => format!("SET {at}/{key} {} NX PX {ttl}", text(value)),
        Command::Set { key, value } => format!("SET {at}/{key} {}", text(value)),
        Command::Get { key } => format!("GET {at}/{key}"),
        Command::Del { key } => format!("DEL {at}/{key}"),
        Command::Incr { key } => format!("INCR {at}/{key}"),
        Command::PExpire { key } => format!("PEXPIRE {at}/{key} {ttl}"),
        Command::Watch { key } => format!("WATCH {at}/{key}"),
        Command::Unwatch => "UNWATCH".to_owned(),
        Command::Exec { key, value } => format!("MULTI\nSET {at}/{key} {}\nEXEC", text(value)),
        Command::ExecPartly { key, value } => format!("MULTI\nSET {at}/{key} {}\nLPOP {at}/{key}\nEXEC", text(value)),
        Command::ExecDel { key } => format!("MULTI\nDEL {at}/{key}\nEXEC"),
        Command::Eval(script) => eval(script, at, ttl),
    }
}

fn eval(script: Script, at: &str, ttl: u128) -> String {
    let is_own = "redis.call('GET', KEYS[1]) == ARGV[1]";
    let (lua, keys, value) = match script {
        Script::CompareAndDelete { key, value } => {
            (format!("return {is_own} and redis.call('DEL', KEYS[1]) or 0"), vec![key], value)
        }
        Script::CompareAndExpire { key, value } => {
            (format!("return {is_own} and redis.call('PEXPIRE', KEYS[1], {ttl}) or 0"), vec![key], value)
        }
        Script::ExpireOrSet { key, value, expires } => {
            let expiry = if expires { format!(", 'PX', {ttl}") } else { String::new() };
            let set = format!("redis.call('SET', KEYS[1], ARGV[1], 'NX'{expiry}) and 1 or 0");
            (format!("return {is_own} and redis.call('PEXPIRE', KEYS[1], {ttl}) or {set}"), vec![key], value)
        }
        Script::CompareAndSet { key, old, new } => {
            let set = format!("redis.call('SET', KEYS[1], '{}')", text(new));
            (format!("return (redis.call('GET', KEYS[1]) or '0') == ARGV[1] and {set}"), vec![key], old)
        }
        Script::LockFenced { key, value, expires, fence, again } => {
            let expiry = if expires { format!(", 'PX', {ttl}") } else { String::new() };
            let lua = format!(
                "local function fence(how) return KEYS[2] == nil and 0 or tonumber(redis.call(how, KEYS[2])) end \
                 if {again} and {is_own} then return fence('GET') end \
                 return redis.call('SET', KEYS[1], ARGV[1], 'NX'{expiry}) and fence('INCR')"
            );
            (lua, [key].into_iter().chain(fence).collect(), value)
        }
    };
    let keys: Vec<_> = keys.iter().map(|key| format!("{at}/{key}")).collect();
    format!("EVAL \"{lua}\" {} {} {}", keys.len(), keys.join(" "), text(value))
}

fn text(value: Value) -> String {
    match value {
        Value::Number(number) => number.to_string(),
        Value::Token { client, round } => format!("{}:{round}", usize::from(client)),
    }
}

fn value(text: &str) -> Option<Value> {
    let Some((client, round)) = text.split_once(':') else { return text.parse().ok().map(Value::Number) };
    Some(Value::Token { client: Id::from(client.parse::<usize>().ok()?), round: round.parse().ok()? })
}

/// The reply in the terms of the model, or its raw form if the model has no such reply.
pub(super) fn decode(reply: &Resp) -> Result<Reply, String> {
    let decoded = match reply {
        Resp::Nil => Some(Reply::Nil),
        Resp::Integer(number) => (*number).try_into().ok().map(Reply::Number),
        Resp::Bulk(text) => value(text).map(Reply::Value),
        Resp::Status(status) => (status == "OK").then_some(Reply::Ok),
        // The model replies with nil to `INCR` of a text.
        Resp::Error(error) => error.contains("not an integer").then_some(Reply::Nil),
        Resp::Array(replies) => match &replies[..] {
            [only] => decode(only).ok(),
            [Resp::Status(_), Resp::Error(_)] => Some(Reply::PartlyFailed),
            _ => None,
        },
    };
    decoded.ok_or_else(|| format!("{reply:?}"))
}
