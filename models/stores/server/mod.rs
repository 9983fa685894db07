//! Servers with any keys and values, and what all stores have in common.
//!
//! A [`Store`] is plain data. A role keeps it in a field, passes it each request, and carries out the [`Effects`].
//! Async code and models in Python use the same types.
//!
//! ```
//! use quorate::Id;
//! use quorate_stores::server::redis::{Redis, Reply, Request};
//! use quorate_stores::server::{Expiry, Store};
//!
//! let (mut redis, client) = (Redis::default(), Id::from(0));
//! let lock = Request::command(["SET", "lock", "mine", "NX", "PX", "30"]);
//! assert_eq!(redis.serve(client.into(), &lock).replies, [(client.into(), Reply::ok())]);
//! assert_eq!(redis.serve(client.into(), &lock).replies, [(client.into(), Reply::Nil)]);
//! let _ = redis.expire(&Expiry::Key("lock".into()));
//! assert_eq!(redis.get("lock"), None);
//! ```

mod calls;
mod choices;
pub mod etcd;
mod events;
mod labels;
pub mod queue;
pub mod redis;
mod store;
mod word;
pub mod zookeeper;

#[doc(hidden)]
pub use self::calls::Calls;
pub(crate) use self::calls::Phase;
pub use self::choices::{Offers, Step};
pub(crate) use self::store::Note;
pub use self::store::{Effects, Expiry, Store};
pub use self::word::Word;
pub use crate::sql::Session;
