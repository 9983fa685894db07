//! The CPU time of models in Python, children included, against the same models in Rust.
//!
//! `cargo bench --profile release -p quorate-models --bench python`
//!
//! It fails if Paxos takes more than twice the time of Rust, or the counter more than 0.05 U. U is the time of a full
//! search of Raft with its defaults.

#![allow(unreachable_pub, missing_docs, reason = "nothing of a bench is public")]

#[allow(dead_code, reason = "two-phase commit is only tested")]
#[path = "../tests/protocol_macro/twins.rs"]
mod twins;

use quorate::__private::testing::Session;
use quorate::cluster::{Entry, entry};
use serde_json::Value as Json;

const ROUNDS: usize = 3;
const PAXOS: &str = "-p ballots=3";
/// The counter runs this often, because the kernel counts CPU time in hundredths of a second.
const REPEATS: usize = 10;

/// CPU seconds of this process and its finished children, as Linux reports them.
fn cpu_seconds() -> f64 {
    let stat = std::fs::read_to_string("/proc/self/stat").expect("/proc is readable");
    let (_, fields) = stat.rsplit_once(')').expect("the name of the process is in parentheses");
    fields.split_whitespace().skip(11).take(4).filter_map(|ticks| ticks.parse::<f64>().ok()).sum::<f64>() / 100.0
}

/// `python3` may be a script of a version manager, which takes as long as the whole check of the counter.
fn interpreter() -> String {
    let output = std::process::Command::new("python3").args(["-c", "import sys; print(sys.executable)"]).output();
    String::from_utf8_lossy(&output.expect("python3 runs").stdout).trim().to_owned()
}

/// The CPU seconds and the number of states of a full search on one thread.
fn check(catalogue: &[&dyn Entry], words: &str) -> (f64, u64) {
    // A folder outside of the repository, whose specs are no part of this.
    let (folder, mut out) = (tempfile::tempdir().expect("a temporary folder"), Vec::new());
    for file in ["paxos.py", "counter.py"] {
        let source = format!("{}/../python/examples/{file}", env!("CARGO_MANIFEST_DIR"));
        std::fs::copy(source, folder.path().join(file)).expect("the example exists");
    }
    let variables = [("QUORATE_PYTHON".to_owned(), interpreter())].into();
    let session = Session { folder: folder.path().to_owned(), variables, ..Session::new(catalogue) };
    let start = cpu_seconds();
    session.run(format!("check {words} --search full --threads 1 --output json").split(' '), &mut out, &mut Vec::new());
    let seconds = cpu_seconds() - start;
    let report: Json = serde_json::from_slice(&out).unwrap_or_else(|_| panic!("`{words}` is refused"));
    (seconds, report["checks"][0]["statistics"]["distinct"].as_u64().expect("the search has run"))
}

/// The fastest of some rounds.
fn best(run: impl Fn() -> (f64, u64)) -> (f64, u64) {
    (0..ROUNDS).map(|_| run()).min_by(|one, other| one.0.total_cmp(&other.0)).expect("there is a round")
}

fn main() {
    let (unit, _) = best(|| check(quorate_models::CATALOGUE, "raft --property election-safety"));
    let (rust, states) = best(|| check(&[entry::<twins::paxos::Paxos>()], &format!("paxos {PAXOS}")));
    let (python, python_states) = best(|| check(&[], &format!("paxos.py {PAXOS}")));
    let (counter, _) = best(|| ((0..REPEATS).map(|_| check(&[], "counter.py").0).sum::<f64>() / REPEATS as f64, 0));
    println!("U is {unit:.2} s");
    println!("Paxos, {states} states: Rust {rust:.2} s, Python {python:.2} s, {:.2} times", python / rust);
    println!("the counter in Python: {counter:.3} s, {:.3} U", counter / unit);
    assert_eq!(python_states, states);
    assert!(python <= 2.0 * rust && counter <= 0.05 * unit, "Python is too slow");
}
