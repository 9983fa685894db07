//! The library's model of Redis behind the real `MultiplexedConnection` of the crate `redis`.
//!
//! Set `type Service = Redis`, and get a connection from [`connect`]. Each command is a call that may
//! [fail](crate::Cx::try_call), which breaks the connection. The commands of a connection run in order. A key with
//! a time to live may expire at any moment. Scripts run in Lua 5.1. A command that the model lacks is
//! refused by name.
//!
//! | file | contains |
//! |---|---|
//! | `connection` | the pipe between the real connection and the calls |
//! | `server` | the order of requests, and what properties can read |
//! | `omissions` | what the model omits for a request |
//! | `script` | Lua |
//! | `wire` | requests and replies |

#[cfg(test)]
mod conformance;
mod connection;
mod omissions;
mod script;
mod server;
mod wire;

pub use self::connection::{Options, connect};
pub use self::server::Redis;
pub use self::wire::{Reply, Request};
