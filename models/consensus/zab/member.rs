//! Servers and clients as one actor.

use quorate::Rename;
use serde::Serialize;

use super::client::Client;
use super::server::Server;
use super::state::ServerState;

quorate::roles! {
    /// A member of the cluster.
    #[derive(Clone, Debug)]
    pub enum Member {
        /// A replica.
        Server(Server),
        /// A client.
        Client(Client),
    }

    /// A member's state.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
    pub enum State {
        /// The state of a server.
        Server(Box<ServerState>),
        /// The state of a client.
        Client {
            /// The number of its open request, from 1. One past the last when all are answered.
            request: usize,
        },
    }
}

impl State {
    /// The state of a server.
    pub fn server(&self) -> Option<&ServerState> {
        match self {
            Self::Server(me) => Some(me),
            Self::Client { .. } => None,
        }
    }
}
