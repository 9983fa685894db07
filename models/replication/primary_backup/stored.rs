//! The state that survives a crash.

use serde::Serialize;

use super::{Client, Request};

/// The state that survives a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Stored {
    /// The state of a server.
    Server(Durable),
    /// The state of a client: all that it knows.
    Client(Client),
}

/// The durable state of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Durable {
    /// The highest epoch that it heard of: it takes no log of a primary below.
    pub epoch: usize,
    /// The epoch of the primary that its log is from.
    pub log_epoch: usize,
    /// The requests, in order.
    pub log: Vec<Request>,
}
