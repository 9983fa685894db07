//! The family [`services`] as a crate. The root of `quorate-models` describes the form of such a crate.

#![cfg_attr(test, allow(unused_imports, reason = "only the list of protocols uses some of them"))]

#[path = "mod.rs"]
pub mod services;

/// The protocols of this family, one in each line.
#[cfg(not(test))]
#[rustfmt::skip]
pub static PROTOCOLS: &[&dyn quorate::cluster::Entry] = &[
    quorate::cluster::entry::<services::CacheAside>(),
    quorate::cluster::entry::<services::Checksum>(),
    quorate::cluster::entry::<services::CircuitBreaker>(),
    quorate::cluster::entry::<services::ClientRequest>(),
    quorate::cluster::entry::<services::ClockSync>(),
    quorate::cluster::entry::<services::HalfMessage>(),
    quorate::cluster::entry::<services::IdempotencyKey>(),
    quorate::cluster::entry::<services::Outbox>(),
    quorate::cluster::entry::<services::OutboxCursor>(),
    quorate::cluster::entry::<services::RateLimiter>(),
    quorate::cluster::entry::<services::Saga>(),
    quorate::cluster::entry::<services::ServiceRegistry>(),
];

/// The files of this crate.
pub static SOURCES: include_dir::Dir<'_> = include_dir::include_dir!("$CARGO_MANIFEST_DIR");
