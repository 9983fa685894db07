//! The stores as ready-made roles of `protocol!`.
//!
//! ```
//! quorate::protocol! {
//!     /// A client that reads back whether its increment has happened.
//!     protocol LateWrite;
//!     role redis: stores::Redis.with("n", 0);
//!     role client: Client { is_reading: bool }
//!     always adds_once(redis) { redis.get("n").and_then(|n| n.number()) <= Some(1) }
//! }
//!
//! impl Role for Client {
//!     fn on_start(&mut self, cx: &mut Cx) {
//!         self.is_reading = false;
//!         cx.call(cx.redis, words!["INCR", "n"]);
//!     }
//!
//!     fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
//!         match msg {
//!             Msg::Redis(_, Err(_)) => {
//!                 self.is_reading = true;
//!                 cx.call(cx.redis, words!["GET", "n"]);
//!             }
//!             Msg::Redis(_, Ok(stores::redis::Reply::Text(n))) if n.number() == Some(0) => self.on_start(cx),
//!             _ => {}
//!         }
//!     }
//! }
//! # fn main() {}
//! ```
//!
//! With one lost message this adds twice, because the first `INCR` can arrive after the `GET`.
//!
//! The macro imports this module as `stores`. The methods after the type of a role are its options and first contents. A
//! property reads the role as the plain store that it dereferences to. Any other role has the methods of [`Calls`], and gets
//! each result as a variant of `Msg` that has the name of the store.
//!
//! | file | has |
//! |---|---|
//! | `options` | the types of the roles |
//! | `glue` | what the generated code calls |
//! | `server` | one step of a store |
//! | `client` | the client library in each other node |
//! | `ensemble`, `sessions` | its steps for ZooKeeper, and their state |
//! | `links` | what both know of their check |
//! | `wire` | their messages, timers and options |

mod client;
mod ensemble;
mod glue;
mod links;
mod options;
mod server;
mod sessions;
mod wire;

pub use self::glue::Calls;
pub use self::options::{Bucket, Etcd, Queue, Redis, Sql, ZooKeeper};
pub use self::server::Script;
pub use self::wire::{Failure, Packet, Request, Step};
pub use crate::server::{Word, etcd, queue, redis, zookeeper};
pub use crate::service::redis::Durability;
pub use crate::{objects, sql};

/// The names that `protocol!` imports for a protocol with a store.
pub mod prelude {
    pub use super::{Calls as _, Failure, Word};
    pub use crate::{role as stores, words};
}

/// What the generated code uses. Any version may change it.
#[doc(hidden)]
pub mod generated {
    pub use super::client::Library;
    pub use super::glue::{WithStores, handle, links, serve};
    pub use super::links::{Description, Links};
    pub use super::server::ReadyMade;
    pub use super::wire::Outcome;
}
