//! Checks a server that uses raft-rs.

mod check;
mod extended;
mod logged;
pub mod server;
pub mod store;
mod symmetry;

use std::process::ExitCode;

use quorate::machine::log::{LogCluster, ReplicatedLog};

fn main() -> ExitCode {
    if std::env::args_os().nth(1).is_some_and(|command| command == "log") {
        return logged::print(std::env::args().nth(2));
    }
    quorate::cli::main(&[
        quorate::cluster::entry::<quorate_models::consensus::Raft>(),
        quorate::cluster::entry::<ReplicatedLog<server::Server>>(),
        quorate::cluster::entry::<LogCluster<extended::Extended>>(),
    ])
}
