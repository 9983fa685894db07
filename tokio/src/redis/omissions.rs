//! What the model omits for a request.

use super::wire::{Body, Request};

const LOST_WRITES: &str = "a Redis that loses writes or scripts, in a restart or a failover";

/// Commands that change nothing on the server.
const READS: [&str; 16] = [
    "GET",
    "MGET",
    "EXISTS",
    "TTL",
    "PTTL",
    "PING",
    "HGET",
    "HGETALL",
    "HEXISTS",
    "HLEN",
    "LLEN",
    "LRANGE",
    "SISMEMBER",
    "SCARD",
    "WATCH",
    "UNWATCH",
];

pub(super) fn of(request: &Request) -> Vec<&'static str> {
    let commands = match &request.body {
        Body::Command(command) => std::slice::from_ref(command),
        Body::Transaction(commands) => commands,
    };
    let writes = commands.iter().any(|command| !READS.contains(&command[0].upper().as_str()));
    Vec::from_iter(writes.then_some(LOST_WRITES))
}
