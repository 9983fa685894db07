//! The family [`commit`] as a crate. The root of `quorate-models` describes the form of such a crate.

#[path = "mod.rs"]
pub mod commit;

/// The protocols of this family, one in each line.
#[rustfmt::skip]
pub static PROTOCOLS: &[&dyn quorate::cluster::Entry] = &[
    quorate::cluster::entry::<commit::QuorumCommit>(),
    quorate::cluster::entry::<commit::ThreePhase>(),
    quorate::cluster::entry::<commit::TwoPhase>(),
];

/// The files of this crate.
pub static SOURCES: include_dir::Dir<'_> = include_dir::include_dir!("$CARGO_MANIFEST_DIR");
