//! The family [`byzantine`] as a crate. The root of `quorate-models` describes the form of such a crate.

#[path = "mod.rs"]
pub mod byzantine;

/// The protocols of this family, one in each line.
#[rustfmt::skip]
pub static PROTOCOLS: &[&dyn quorate::cluster::Entry] = &[
    quorate::cluster::entry::<byzantine::Bracha>(),
    quorate::cluster::entry::<byzantine::DolevStrong>(),
    quorate::cluster::entry::<byzantine::OralMessages>(),
    quorate::cluster::entry::<byzantine::Pbft>(),
    quorate::cluster::entry::<byzantine::Tendermint>(),
];

/// The files of this crate.
pub static SOURCES: include_dir::Dir<'_> = include_dir::include_dir!("$CARGO_MANIFEST_DIR");
