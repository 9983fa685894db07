//! The state that survives a crash.

use quorate::Rename;
use serde::Serialize;

use super::message::View;

/// The state that survives a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Stored {
    /// The state of a replica.
    Replica {
        /// How often it has started.
        incarnation: usize,
        /// Its view, if it keeps that on disk; otherwise 0.
        view: View,
    },
    /// The request-number of a client. After a restart it repeats the request: a different request with the same number
    /// would be treated as a duplicate.
    Client {
        /// The number of its open request.
        request: usize,
    },
}
