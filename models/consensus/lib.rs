//! The family [`consensus`] as a crate. The root of `quorate-models` describes the form of such a crate.

#[path = "mod.rs"]
pub mod consensus;

/// The protocols of this family, one in each line.
#[rustfmt::skip]
pub static PROTOCOLS: &[&dyn quorate::cluster::Entry] = &[
    quorate::cluster::entry::<consensus::EtcdElection>(),
    quorate::cluster::entry::<consensus::GuardedEtcdRaft>(),
    quorate::cluster::entry::<consensus::LoglessReconfig>(),
    quorate::cluster::entry::<consensus::MultiPaxos>(),
    quorate::cluster::entry::<consensus::Paxos>(),
    quorate::cluster::entry::<consensus::PaxosDuel>(),
    quorate::cluster::entry::<consensus::Raft>(),
    quorate::cluster::entry::<consensus::RaftTimers>(),
    quorate::cluster::entry::<consensus::Viewstamped>(),
    quorate::cluster::entry::<consensus::Zab>(),
];

/// The files of this crate.
pub static SOURCES: include_dir::Dir<'_> = include_dir::include_dir!("$CARGO_MANIFEST_DIR");
