//! Why the processes of a search cannot connect.

use std::io;

/// Why there is no mesh of connections.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConnectError {
    #[error(
        "set {variable} to the same secret of at least {bytes_min} characters on all machines\n  \
         `openssl rand -hex 32` makes one"
    )]
    NoSecret { variable: &'static str, bytes_min: usize },
    #[error(transparent)]
    Listener(io::Error),
    #[error("cannot connect to {peer}: {cause}")]
    Unreachable { peer: String, cause: io::Error },
    #[error("the other processes did not connect in time; --wait sets the limit")]
    Timeout,
    #[error("cannot use the network: {0}")]
    Sockets(io::Error),
}
