//! The family [`gossip`] as a crate. The root of `quorate-models` describes the form of such a crate.

#[path = "mod.rs"]
pub mod gossip;

/// The protocols of this family, one in each line.
#[rustfmt::skip]
pub static PROTOCOLS: &[&dyn quorate::cluster::Entry] = &[
    quorate::cluster::entry::<gossip::AntiEntropy>(),
    quorate::cluster::entry::<gossip::CrdtCounter>(),
    quorate::cluster::entry::<gossip::Epidemic>(),
    quorate::cluster::entry::<gossip::LwwRegister>(),
    quorate::cluster::entry::<gossip::OrSet>(),
    quorate::cluster::entry::<gossip::RumourMongering>(),
    quorate::cluster::entry::<gossip::Swim>(),
];

/// The files of this crate.
pub static SOURCES: include_dir::Dir<'_> = include_dir::include_dir!("$CARGO_MANIFEST_DIR");
