//! The same models as `file.rs`, in a program that `compare.py` builds with cargo.
//!
//! `library SIDE MODEL THREADS` searches with `spawn_bfs`, `quorate` or `derive`, and prints the number of states and the
//! peak KiB.

#![allow(unused, reason = "other benches use more of the models")]

mod in_sync;
mod models;

use std::fmt::Debug;
use std::hash::Hash;

use models::{Counters, Leases, Replication};
use quorate::checker::*;
use quorate::stateright::{Checker, Model};

fn main() {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let [side, model, threads] = &arguments[..] else { panic!("expected a side, a model and a number of threads") };
    let threads = threads.parse().expect("a number of threads");

    let state_count = match model.as_str() {
        "counters" => search(Counters, side, threads),
        "replication" => search(Replication, side, threads),
        "leases" => search(Leases, side, threads),
        "in-sync" => search(in_sync::reduced::Reduced::new(), side, threads),
        _ => panic!("there is no model `{model}`"),
    };
    println!("{state_count} {}", peak_kib());
}

/// The peak that `wait4` reports would be at least the size of the parent process.
fn peak_kib() -> String {
    let status = std::fs::read_to_string("/proc/self/status").expect("/proc is readable");
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).expect("the peak is a line");
    line.replace("kB", "")
}

/// Returns the number of distinct states.
fn search<M>(model: M, side: &str, threads: usize) -> usize
where
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Fingerprint + Send + Sync,
    M::Action: Clone + Debug + PartialEq,
{
    match side {
        "spawn_bfs" => model.checker().threads(threads).spawn_bfs().join().unique_state_count(),
        "quorate" => model.quorate().threads(threads).spawn_bfs().join().unique_state_count(),
        "derive" => model.quorate().fingerprints().threads(threads).spawn_bfs().join().unique_state_count(),
        _ => panic!("there is no side `{side}`"),
    }
}
