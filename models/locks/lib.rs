//! The family [`locks`] as a crate. The root of `quorate-models` describes the form of such a crate.

#![cfg_attr(test, allow(unused_imports, reason = "only the list of protocols uses some of them"))]

#[path = "mod.rs"]
pub mod locks;

use quorate_stores as stores;

/// The protocols of this family, one in each line.
#[cfg(not(test))]
#[rustfmt::skip]
pub static PROTOCOLS: &[&dyn quorate::cluster::Entry] = &[
    quorate::cluster::entry::<locks::Aba>(),
    quorate::cluster::entry::<locks::AdvisoryLock>(),
    quorate::cluster::entry::<locks::EtcdLock>(),
    quorate::cluster::entry::<locks::FairLock>(),
    quorate::cluster::entry::<locks::JobQueue>(),
    quorate::cluster::entry::<locks::LeaseElection>(),
    quorate::cluster::entry::<locks::LeaseLock>(),
    quorate::cluster::entry::<locks::Optimistic>(),
    quorate::cluster::entry::<locks::RedisFailover>(),
    quorate::cluster::entry::<locks::RedisLock>(),
    quorate::cluster::entry::<locks::Redlock>(),
    quorate::cluster::entry::<locks::RowLock>(),
    quorate::cluster::entry::<locks::TableCommit>(),
    quorate::cluster::entry::<locks::VersionColumn>(),
    quorate::cluster::entry::<locks::ZookeeperLock>(),
    quorate::cluster::entry::<locks::ZookeeperQueue>(),
];

/// The files of this crate.
pub static SOURCES: include_dir::Dir<'_> = include_dir::include_dir!("$CARGO_MANIFEST_DIR");
