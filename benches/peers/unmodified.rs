//! Benchmarks `.quorate()` against `.checker()` on the same models.
//!
//! `cargo bench --bench unmodified` takes the same arguments as the bench `peers`. It prints how many times as fast
//! quorate is in CPU time, and how many times as much memory stateright takes. For two threads it compares wall time.
//! Plain models also run with `.fingerprints()`. All sides have the system's allocator.

mod measure;
mod models;
#[allow(dead_code, unreachable_pub, reason = "the tests use more of it")]
#[path = "../../tests/search_oracles/peers/mod.rs"]
mod peers;
mod rounds;

use std::collections::BTreeMap;

use measure::{Took, measure};
use peers::abd::Abd;
use peers::hoard::Hoard;
use peers::paxos::Paxos;
use peers::raft::Raft;
use peers::two_phase::{Kind, TwoPhase};
use quorate::checker::*;
use quorate_core::model::NetworkKind::{Fifo, Unordered};
use rounds::{Request, means, median, send_out};
use stateright::{Checker, Model};

const OURS: &str = "ours";
const TWO_THREADS: &str = "two-threads";
const FINGERPRINTS: &str = "fingerprints";
const BFS: &str = "spawn_bfs";
const DFS: &str = "spawn_dfs";

struct Case {
    /// The group, a slash, and the model.
    name: &'static str,
    /// Searches on one side, and returns the number of states.
    search: fn(&str) -> usize,
}

/// A macro, because a generic function would hide an `ActorModel` from quorate.
macro_rules! case {
    ($name:literal, $model:expr $(, $depth:literal)? $(; $faster:ident)?) => {
        Case {
            name: $name,
            search: |side| {
                let theirs = || $model.checker()$(.target_max_depth($depth))?;
                let ours = || $model.quorate()$(.target_max_depth($depth))?;
                match side {
                    BFS => theirs().spawn_bfs().join().unique_state_count(),
                    DFS => theirs().spawn_dfs().join().unique_state_count(),
                    TWO_THREADS => ours().threads(2).spawn_bfs().join().unique_state_count(),
                    $(FINGERPRINTS => ours().$faster().spawn_bfs().join().unique_state_count(),)?
                    _ => ours().spawn_bfs().join().unique_state_count(),
                }
            },
        }
    };
}

const CASES: &[Case] = &[
    case!("actors/paxos", Paxos::registers(3, 3).actor_model(Unordered, false)),
    case!("actors/abd", Abd::registers(2, 3).actor_model(Fifo, false)),
    case!("actors/lossy-paxos", Paxos::registers(2, 3).actor_model(Unordered, true)),
    case!("actors/two-phase", TwoPhase { participants: 6, kind: Kind::Asked }.actor_model(Unordered, false)),
    case!("actors/raft", Raft { servers: 3 }.actor_model(Unordered, 0), 11),
    case!("actors/poll", models::poll(4)),
    case!("actors/one-actor", Hoard { counters: 9, limit: 3, falters_at: None }.actor_model()),
    case!("plain/counters", models::Counters; fingerprints),
    case!("plain/replication", models::Replication; fingerprints),
    case!("plain/leases", models::Leases; fingerprints),
];

/// The depth-first search of stateright keeps a path for each waiting state. In these models that takes gigabytes.
const TOO_DEEP_FOR_DFS: [&str; 2] = ["plain/counters", "plain/leases"];

fn main() {
    let request = Request::read_or_run(|name, side| {
        let case = CASES.iter().find(|case| case.name == name).expect("a case of this name");
        measure(|| (case.search)(side) as u64)
    });
    let mut ratios = BTreeMap::<_, Vec<_>>::new();
    for Case { name, .. } in CASES.iter().filter(|case| request.includes(case.name)) {
        let theirs: &[&str] = if TOO_DEEP_FOR_DFS.contains(name) { &[BFS] } else { &[BFS, DFS] };
        let ours: &[&str] = if name.starts_with("plain/") { &[OURS, FINGERPRINTS] } else { &[OURS] };
        let sides = [ours, theirs, &[TWO_THREADS]].concat();
        let round = |_| BTreeMap::from_iter(sides.iter().map(|side| (*side, send_out(name, side))));
        let rounds: Vec<_> = (0..request.round_count).map(round).collect();
        let ratio = |one, other, value: fn(Took) -> f64| {
            median(rounds.iter().map(|round| value(round[one]) / value(round[other])).collect())
        };
        let Took { count, rate, peak_mib, .. } = rounds[0][OURS];
        assert_eq!(count, rounds[0][BFS].count, "{name}: distinct states");
        println!("{name}: {count} states, {rate:.0}/s, {peak_mib:.0} MiB");
        // With a limit on depth, a depth-first search misses states.
        for side in theirs.iter().copied().filter(|side| rounds[0][side].count == count) {
            for own in ours.iter().copied() {
                let faster = ratio(own, side, |took| took.rate);
                let smaller = ratio(side, own, |took| took.peak_mib);
                println!("  {own} against {side}: speed {faster:.1} times, memory {smaller:.2} times");

                let group = name.split('/').next().unwrap_or_default();
                ratios.entry((group, own, side)).or_default().push((faster, smaller));
            }
        }
        println!("  two threads against one: {:.1} times", ratio(TWO_THREADS, OURS, |took| took.wall_rate));
    }
    for ((group, own, side), ratios) in ratios {
        println!("{group}: {own} against {side}, {}", means(&ratios));
    }
}
