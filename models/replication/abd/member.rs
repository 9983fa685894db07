//! Servers and clients as one actor.

use quorate::Rename;
use serde::Serialize;

use super::client::Client;
use super::message::Tagged;
use super::server::Server;
use super::stored::ClientState;

quorate::roles! {
    /// A member of the cluster.
    #[derive(Clone, Debug)]
    pub enum Member {
        /// A server keeps a copy.
        Server(Server),
        /// A client writes or reads.
        Client(Client),
    }

    /// A member's state.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
    pub enum State {
        /// The state of a server: its value.
        Server(Tagged),
        /// The state of a client.
        Client(ClientState),
    }
}

impl State {
    /// The state of a client.
    pub fn client(&self) -> Option<&ClientState> {
        match self {
            Self::Client(me) => Some(me),
            Self::Server(_) => None,
        }
    }
}
