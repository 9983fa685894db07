//! Checks a server that uses noraft, an implementation of Raft. `check.rs` is compiled once for each version.

#![allow(clippy::duplicate_mod, reason = "the same code is checked with two versions of noraft")]

use std::process::ExitCode;

use quorate::cluster::entry;
use quorate::machine::log::LogCluster;
use quorate::model::ProtocolInfo;

#[path = "."]
mod current {
    pub(crate) mod check;
    use noraft as api;
    const INFO: super::ProtocolInfo = super::ProtocolInfo::new("noraft", "A replicated log with noraft 0.5.0");
}

#[path = "."]
mod old {
    pub(crate) mod check;
    use noraft_old as api;
    const INFO: super::ProtocolInfo = super::ProtocolInfo::new("noraft-old", "A replicated log with noraft 0.4.0");
}

quorate::deviations! {
    /// Mistakes in the loop around noraft.
    pub enum Mistake {
        /// A server that receives a snapshot drops its log, but does not take the state in the snapshot.
        StateNotInstalled = "state-not-installed" breaks "state-machine-safety";
        /// The actions of an election timeout are executed only after the next message.
        TimeoutNotFlushed = "timeout-not-flushed" breaks "leader-elected";
    }
}

fn main() -> ExitCode {
    quorate::cli::main(&[entry::<LogCluster<current::check::Server>>(), entry::<LogCluster<old::check::Server>>()])
}
