//! The family [`replication`] as a crate. The root of `quorate-models` describes the form of such a crate.

#[path = "mod.rs"]
pub mod replication;

/// The protocols of this family, one in each line.
#[rustfmt::skip]
pub static PROTOCOLS: &[&dyn quorate::cluster::Entry] = &[
    quorate::cluster::entry::<replication::Abd>(),
    quorate::cluster::entry::<replication::Bookkeeper>(),
    quorate::cluster::entry::<replication::CapRegister>(),
    quorate::cluster::entry::<replication::InSyncReplicas>(),
    quorate::cluster::entry::<replication::PrimaryBackup>(),
    quorate::cluster::entry::<replication::SharedNothing>(),
    quorate::cluster::entry::<replication::TunableRegister>(),
];

/// The files of this crate.
pub static SOURCES: include_dir::Dir<'_> = include_dir::include_dir!("$CARGO_MANIFEST_DIR");
