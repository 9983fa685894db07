//! Replicas and clients as one actor.

use quorate::Rename;
use serde::Serialize;

use super::client::Client;
use super::replica::{Replica, ReplicaState};

quorate::roles! {
    /// A member of the cluster.
    #[derive(Clone, Debug)]
    pub enum Member {
        /// A replica.
        Replica(Replica),
        /// A client.
        Client(Client),
    }

    /// A member's state.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
    pub enum State {
        /// The state of a replica.
        Replica(ReplicaState),
        /// The state of a client.
        Client {
            /// The number of its open request, from 1. One past the last when all are answered.
            request: usize,
        },
    }
}
