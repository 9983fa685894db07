//! The plain models that `compare.py` checks with the command `quorate`. Those named `MODEL-derive` have fingerprints.

#![allow(dead_code, reason = "other benches use more of the models")]

mod in_sync;
mod models;

use std::process::ExitCode;

use models::{Counters, Leases, Replication};
use quorate::checker::{Design, model_entry};

fn main() -> ExitCode {
    quorate::cli::main(&[
        &model_entry("counters", |()| Design::new(Counters)),
        &model_entry("counters-derive", |()| Design::new(Counters).fingerprints()),
        &model_entry("replication", |()| Design::new(Replication)),
        &model_entry("replication-derive", |()| Design::new(Replication).fingerprints()),
        &model_entry("leases", |()| Design::new(Leases)),
        &model_entry("leases-derive", |()| Design::new(Leases).fingerprints()),
        &model_entry("in-sync", |()| in_sync::reduced::design()),
        &model_entry("in-sync-derive", |()| in_sync::reduced::design().fingerprints()),
    ])
}
