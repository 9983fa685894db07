//! Connects the processes of a distributed search.
//!
//! Every pair of processes has one TCP connection, opened by the one with the lower index. The channels of timely
//! dataflow run over them. Its operators and progress tracking are not used: a round of the search has exactly one
//! message from each peer, so the end of a round or a level needs no further protocol.
//!
//! | file | what |
//! |---|---|
//! | `hosts` | the file that lists the workers |
//! | `handshake` | proving the shared secret |
//! | `dial` | opening all connections |
//! | `mesh` | sending and receiving, and noticing a lost peer |

mod dial;
mod error;
mod handshake;
pub(crate) mod hosts;
mod mesh;

pub(crate) use dial::Dialer;
pub(crate) use handshake::Secret;
pub(crate) use mesh::Mesh;
