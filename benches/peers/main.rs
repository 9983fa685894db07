//! Benchmarks quorate against stateright's breadth-first search: the same actors, one thread each, alternating.
//!
//! `cargo bench --bench peers` runs every comparison. `cargo bench --bench peers -- paxos --rounds 5` runs those with
//! `paxos` in their name, five rounds each. Each side of each round runs in its own process, for at least a second. The
//! benchmark measures peak memory, and the CPU time to build, search and free. Both sides must count the same states,
//! and both keep the data needed for traces.
//!
//! Two duels are against SPIN. Three compare quorate with itself: wall time on two threads and on one, the same for two
//! separate searches, and memory per state with and without trace data.

mod measure;
#[allow(dead_code, unreachable_pub, reason = "the tests use more of it")]
#[path = "../../tests/search_oracles/peers/mod.rs"]
mod peers;
mod rounds;
mod spin;

use std::fmt::Debug;
use std::hash::Hash;
use std::process::Command;

use measure::{Took, measure};
use peers::abd::Abd;
use peers::hoard::Hoard;
use peers::paxos::Paxos;
use peers::raft::Raft;
use peers::two_phase::{Kind, Member, TwoPhase};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Ended, Limits, Paths, Settings, Silent, StopWhen};
use quorate_core::model::{Budget, Environment, Losses, NetworkKind, NoOpDelivery, Protocol};
use quorate_test_support::search::explore;
use rounds::{Request, means, median, send_out};
use stateright::actor::{Actor, ActorModel};
use stateright::{Checker, Model};

/// The depth limit of the Raft search, which has no properties.
const RAFT_DEPTH: u32 = 10;

/// One instance for two sides.
struct Duel {
    name: &'static str,
    ours: fn() -> Took,
    theirs: fn() -> Took,
    what: What,
}

/// The kind of comparison.
#[derive(Clone, Copy, PartialEq, Eq)]
enum What {
    /// A protocol, against stateright.
    Protocol,
    /// A model in which caching cannot help, against stateright.
    WorstCase,
    /// A protocol, against SPIN.
    Spin,
    /// Two threads, against one.
    Threads,
    /// Two separate searches at once, against one. This is what the machine allows two threads.
    Cores,
    /// Without trace data, against with it.
    Memory,
}

const DUELS: &[Duel] = &[
    Duel {
        name: "paxos-3-clients-3-servers",
        ours: || measure(|| ours(Paxos::registers(3, 3), &environment(NetworkKind::Unordered, false), None)),
        theirs: || measure(|| theirs(Paxos::registers(3, 3).actor_model(NetworkKind::Unordered, false), None)),
        what: What::Protocol,
    },
    Duel {
        name: "abd-2-clients-3-servers-fifo",
        ours: || measure(|| ours(Abd::registers(2, 3), &environment(NetworkKind::Fifo, false), None)),
        theirs: || measure(|| theirs(Abd::registers(2, 3).actor_model(NetworkKind::Fifo, false), None)),
        what: What::Protocol,
    },
    Duel {
        name: "paxos-2-clients-3-servers-lossy",
        ours: || measure(|| ours(Paxos::registers(2, 3), &environment(NetworkKind::Unordered, true), None)),
        theirs: || measure(|| theirs(Paxos::registers(2, 3).actor_model(NetworkKind::Unordered, true), None)),
        what: What::Protocol,
    },
    Duel {
        name: "two-phase-7-participants",
        ours: || measure(|| ours(two_phase(), &environment(NetworkKind::Unordered, false), None)),
        theirs: || measure(|| theirs(two_phase().actor_model(NetworkKind::Unordered, false), None)),
        what: What::Protocol,
    },
    Duel {
        name: "raft-3-servers-depth-10",
        ours: || measure(|| ours(Raft { servers: 3 }, &consuming(), Some(RAFT_DEPTH))),
        theirs: || measure(|| theirs(Raft { servers: 3 }.actor_model(NetworkKind::Unordered, 0), Some(RAFT_DEPTH + 1))),
        what: What::Protocol,
    },
    Duel {
        name: "worst-case-one-actor-holds-everything",
        ours: || measure(|| ours(HOARD, &environment(NetworkKind::Unordered, false), None)),
        theirs: || measure(|| theirs(HOARD.actor_model(), None)),
        what: What::WorstCase,
    },
    Duel {
        name: "small-two-phase-2-participants",
        ours: || {
            measure(|| {
                ours(TwoPhase { participants: 2, ..two_phase() }, &environment(NetworkKind::Unordered, false), None)
            })
        },
        theirs: || measure(|| theirs(opaque(2), None)),
        what: What::WorstCase,
    },
    Duel {
        name: "two-threads-against-one",
        ours: || measure(|| with_threads(2)),
        theirs: || measure(|| with_threads(1)),
        what: What::Threads,
    },
    Duel {
        name: "two-searches-against-one",
        ours: two_searches,
        theirs: || measure(|| with_threads(1)),
        what: What::Cores,
    },
    Duel {
        name: "two-phase-8-participants-without-traces-against-with",
        ours: || measure(|| large(Paths::None)),
        theirs: || measure(|| large(Paths::Violations)),
        what: What::Memory,
    },
    Duel { name: "spin-7-managers", ours: || managers(7), theirs: || spin::two_phase(7, 19), what: What::Spin },
    Duel { name: "spin-9-managers", ours: || managers(9), theirs: || spin::two_phase(9, 24), what: What::Spin },
];

const HOARD: Hoard = Hoard { counters: 10, limit: 3, falters_at: None };

fn with_threads(threads: usize) -> u64 {
    let settings = Settings { threads, ..settings() };
    ours_with(&settings, Paxos::registers(3, 3), &environment(NetworkKind::Unordered, false))
}

/// The states of one search, and the speed of both together.
fn two_searches() -> Took {
    let took = measure(|| {
        std::thread::scope(|scope| {
            scope.spawn(|| with_threads(1));
            with_threads(1)
        })
    });
    Took { wall_rate: 2.0 * took.wall_rate, ..took }
}

fn large(paths: Paths) -> u64 {
    let settings = Settings { paths, ..settings() };
    let protocol = TwoPhase { participants: 8, kind: Kind::Asked };
    ours_with(&settings, protocol, &environment(NetworkKind::Unordered, false))
}

fn managers(participants: usize) -> Took {
    measure(|| {
        ours(TwoPhase { participants, kind: Kind::Unasked }, &environment(NetworkKind::Duplicating, false), None)
    })
}

/// Two-phase commit as a model of stateright.
fn opaque(participants: usize) -> ActorModel<Member> {
    TwoPhase { participants, ..two_phase() }.actor_model(NetworkKind::Unordered, false)
}

fn two_phase() -> TwoPhase {
    TwoPhase { participants: 7, kind: Kind::Asked }
}

fn environment(network: NetworkKind, lossy: bool) -> Environment {
    let total = if lossy { Budget::Unlimited } else { Budget::NEVER };
    Environment { network, loss: Losses { total, of_roles: vec![] }, ..Environment::default() }
}

/// Raft's handlers always touch their state, which to stateright is a change that consumes the message.
fn consuming() -> Environment {
    Environment { no_op: NoOpDelivery::Consume, ..environment(NetworkKind::Unordered, false) }
}

/// One thread, with all that traces need.
fn settings() -> Settings {
    Settings { threads: 1, stop_when: StopWhen::Never, paths: Paths::Violations, ..Settings::default() }
}

fn ours<P: Protocol>(protocol: P, environment: &Environment, depth: Option<u32>) -> u64 {
    ours_with(&Settings { limits: Limits { depth, ..Limits::default() }, ..settings() }, protocol, environment)
}

fn ours_with<P: Protocol>(settings: &Settings, protocol: P, environment: &Environment) -> u64 {
    let cluster = AnyCluster::of(protocol, environment).expect("the instance makes sense");
    let found = explore(&cluster, settings, &Silent);
    assert!(settings.limits.depth.is_some() || found.first().ended == Ended::Complete, "the search saw everything");
    found.statistics().distinct
}

fn theirs<A, H>(model: ActorModel<A, (), H>, depth: Option<u32>) -> u64
where
    ActorModel<A, (), H>: Model<State: Hash + Clone + PartialEq + Send + Sync, Action: Clone + PartialEq> + Send + Sync,
    A: Actor<Msg: Ord, Timer: Ord> + 'static,
    H: Clone + Debug + Hash + 'static,
{
    let checker = model.checker().threads(1);
    let checker = match depth {
        Some(depth) => checker.target_max_depth(depth as usize),
        None => checker,
    };
    checker.spawn_bfs().join().unique_state_count() as u64
}

/// The median speed-up and memory ratio over all rounds.
fn fight(duel: &Duel, round_count: usize) -> (f64, f64) {
    println!("{}", duel.name);
    let rounds: Vec<(Took, Took)> =
        (0..round_count).map(|_| (send_out(duel.name, OURS), send_out(duel.name, THEIRS))).collect();
    let (ours, theirs) = rounds[0];
    assert_eq!(ours.count, theirs.count, "{}: distinct states", duel.name);
    let rate = |took: &Took| if matches!(duel.what, What::Threads | What::Cores) { took.wall_rate } else { took.rate };
    let of = |value: &dyn Fn(&(Took, Took)) -> f64| median(rounds.iter().map(value).collect());
    let faster = of(&|(ours, theirs)| rate(ours) / rate(theirs));
    let smaller = of(&|(ours, theirs)| theirs.peak_mib / ours.peak_mib);
    let (this, that) = match duel.what {
        What::Protocol | What::WorstCase => ("quorate", "stateright"),
        What::Spin => ("quorate", "SPIN"),
        What::Threads | What::Cores => ("two", "one"),
        What::Memory => ("without", "with"),
    };
    if duel.what == What::Memory {
        let bytes = |took: &Took| took.peak_mib * 1024.0 * 1024.0 / took.count as f64;
        let [ours, theirs] = [of(&|(ours, _)| bytes(ours)), of(&|(_, theirs)| bytes(theirs))];
        println!("  bytes a state, all in: {this} {ours:.1}, {that} {theirs:.1}");
    }
    println!(
        "  {} states: {this} {:.0}/s, {that} {:.0}/s: {faster:.1} times; {this} {:.0} MiB, {that} {:.0} MiB: {smaller:.1} times\n",
        ours.count,
        of(&|(ours, _)| rate(ours)),
        of(&|(_, theirs)| rate(theirs)),
        of(&|(ours, _)| ours.peak_mib),
        of(&|(_, theirs)| theirs.peak_mib),
    );
    (faster, smaller)
}

fn version_in_lock(package: &str) -> Option<&'static str> {
    let lock = include_str!("../../Cargo.lock");
    let (_, after) = lock.split_once(&format!("name = \"{package}\"\nversion = \""))?;
    after.split('"').next()
}

fn print_versions() {
    let rustc = Command::new("rustc").arg("--version").output().ok();
    let rustc = rustc.map(|output| String::from_utf8_lossy(&output.stdout).trim().to_owned());
    let version = |package| version_in_lock(package).unwrap_or("?");
    println!(
        "distinct states in a CPU second, one thread, and peak memory, in turns; two threads against one: in a second"
    );
    println!("quorate {}, stateright {}, {}\n", version("quorate"), version("stateright"), rustc.unwrap_or_default());
}

const OURS: &str = "ours";
const THEIRS: &str = "theirs";

fn main() {
    let request = Request::read_or_run(|name, side| {
        let duel = DUELS.iter().find(|duel| duel.name == name).expect("a duel of this name");
        if side == OURS { (duel.ours)() } else { (duel.theirs)() }
    });
    print_versions();
    let mut ratios = Vec::new();
    for duel in DUELS.iter().filter(|duel| request.includes(duel.name)) {
        if duel.what == What::Spin && !spin::is_installed() {
            println!("{}\n  skipped: `spin` is not installed\n", duel.name);
            continue;
        }
        let ratio = fight(duel, request.round_count);
        ratios.extend((duel.what == What::Protocol).then_some(ratio));
    }
    if ratios.len() > 1 {
        println!("{}", means(&ratios));
    }
}
