//! The protocol library as users check it, on one thread.
//!
//! `cargo bench --profile release -p quorate-models --bench library -- [sizes] [proofs] [bugs] [goals] [deviations] [phases]`
//!
//! Times are in U, the time of a full search of Raft with its defaults, so that they compare across machines.

use std::collections::BTreeMap;
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use quorate::__private::testing::{CheckPlan, CheckRequest, Expected, Job, Runner, Selection, Workspace};
use quorate::model::ParamValue;
use quorate_core::engine::{Phase, Progress, Statistics};
use quorate_core::system::{PropertyCard, ShowsIn};
use quorate_models::CATALOGUE;
use serde_json::Value as Json;

const UNIT: &str = "raft --property election-safety --search full";

/// The sizes that people deploy, without any option about searches.
const SIZES: &[&str] = &[
    "paxos --crashes 1",
    r#"paxos -p acceptors=5 --crashes {total=1,of=["acceptor"]}"#,
    "raft --crashes 1 --loss 1",
    "raft -p servers=4",
    "raft -p requests=2",
    "raft -p terms=3",
    "two-phase-commit -p participants=5 --crashes 1",
    "multi-paxos -p replicas=5 --crashes 1",
    r#"redis-lock -p clients=4 --crashes {total=1,of=["client"]}"#,
    r#"zookeeper-lock -p clients=4 --assume timely-sessions --crashes {total=1,of=["client"]}"#,
    "version-column -p clients=4 --crashes 1",
    "redlock -p masters=5 --assume ttl-outlasts-owners",
    r#"lease-lock -p clients=6 -p guard=2 --timing {mode="timed",delay=1} --crashes {total=1,of=["client"]}"#,
    "optimistic -p clients=6",
    "multi-paxos -p replicas=5 -p clients=2 -p slots=1 --property agreement",
    "three-phase-commit -p participants=5 --crashes 1 --property agreement",
    "raft -p servers=5 --property election-safety",
    "raft -p terms=3 --crashes 1 --property leader-completeness",
    "raft -p terms=4 --property leader-completeness",
];

/// Instances, and one of their properties.
const PROOFS: &[(&str, &str)] = &[
    ("raft --crashes 2", "leader-completeness"),
    ("raft -p terms=3", "leader-completeness"),
    ("raft -p servers=5 -p requests=0", "election-safety"),
    ("paxos -p acceptors=5", "agreement"),
    ("abd -p writers=2 -p servers=5", "linearizable"),
    ("two-phase-commit -p participants=5 -p multicast=at-once", "agreement"),
];

const GOALS: &[(&str, &str)] = &[
    ("raft -p terms=3 --crashes 1", "leader-completeness"),
    ("raft -p servers=5", "leader-completeness"),
    ("paxos -p acceptors=7", "agreement"),
    ("multi-paxos -p rounds=2", "agreement"),
];

/// Bugs that the specs show only from a prepared start, and one of liveness.
const BUGS: &[&str] = &[
    "raft --property leader-completeness --deviation commit-previous-term -p terms=4",
    "raft --property leader-completeness --deviation change-before-commit -p servers=4 -p membership=single -p terms=3 -p requests=0",
    "raft --property leader-completeness --deviation log-check-length-only -p terms=3",
    "raft --property leader-completeness --deviation config-when-committed -p membership=single -p changes=2 -p requests=2 --crashes 1",
    "raft --property leader-completeness --deviation stale-ack-counted -p terms=6 -p requests=2",
    "zab --property primary-integrity --deviation pick-by-zxid-only -p candidates=0 -p candidate_attempts=3",
    r#"viewstamped-replication --property committed-kept --deviation no-nonce -p durable_view=true --crashes {total=2,of=["replica"]}"#,
    r#"two-phase-commit --property all-decide -p participants=3 --crashes {total=1,of=["coordinator"]} --fairness {restarts="none"}"#,
];

/// A finished `quorate check`.
struct Run {
    time: Duration,
    /// The peak size of the process, where the system reports it.
    mebibytes: u64,
    report: Json,
}

fn check(words: &str, limit: Duration) -> Run {
    let (started, output) = (Instant::now(), tempfile::NamedTempFile::new().expect("a temporary file"));
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorate"));
    command.arg("check").args(words.split(' ')).args(["--threads", "1", "--output", "json"]);
    command.arg(format!("--max-time={}ms", limit.as_millis())).stderr(Stdio::null());
    let mut child = command.stdout(output.reopen().expect("it exists")).spawn().expect("the binary runs");
    let mut kibibytes = 0;
    while child.try_wait().expect("it is our child").is_none() {
        let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap_or_default();
        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.split_whitespace().next()?.parse().ok());
        kibibytes = peak.unwrap_or(kibibytes);
        #[expect(clippy::disallowed_methods, reason = "the peak size can be read only while the process lives")]
        std::thread::sleep(Duration::from_millis(5));
    }
    let time = started.elapsed();
    let mut report: Json = serde_json::from_reader(output).unwrap_or_else(|_| panic!("`{words}` is refused"));
    Run { time, mebibytes: kibibytes / 1024, report: report["checks"][0].take() }
}

impl Run {
    fn print(&self, words: &str, unit: Duration) {
        let mut verdicts = BTreeMap::<String, u32>::new();
        for property in
            self.report["properties"].as_array().into_iter().flatten().filter(|it| it["name"] != "handlers-behave")
        {
            let (verdict, search) =
                (property["verdict"].as_str().unwrap_or_default(), property["search"].as_str().unwrap_or("full"));
            *verdicts.entry(format!("{verdict} ({search})")).or_default() += 1;
        }
        let verdicts: Vec<String> = verdicts.iter().map(|(verdict, count)| format!("{count} {verdict}")).collect();
        let (time, states) = (self.time.div_duration_f64(unit), &self.report["statistics"]["distinct"]);
        println!(
            "{time:7.2} U {:5} MiB {:>10} states  {}  {words}",
            self.mebibytes,
            states.to_string(),
            verdicts.join(", ")
        );
    }
}

/// The names of a protocol's safety properties.
fn safety(protocol: &str) -> String {
    let cards = quorate_core::cluster::find_entry(CATALOGUE, protocol).expect("it is in the library").properties();
    let is_safety = |card: &&PropertyCard| {
        !card.kind.is_witness() && matches!(card.kind.shows_in(), ShowsIn::State | ShowsIn::Step)
    };
    cards.iter().filter(is_safety).map(|card| card.name.as_str()).collect::<Vec<_>>().join(",")
}

fn proofs(cases: &[(&str, &str)], unit: Duration, limit: Duration) {
    for (instance, property) in cases {
        let all = safety(instance.split(' ').next().unwrap_or_default());
        check(&format!("{instance} --search reduced --property {all}"), limit)
            .print(&format!("{instance} --search reduced"), unit);
        let one = format!("{instance} --property {property}");
        check(&one, limit).print(&one, unit);
    }
}

fn library() -> CheckPlan<'static> {
    let root = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
    Selection::default().plan(Workspace::new(CATALOGUE, root.as_ref()), &mut |_| {}).expect("the specs are valid")
}

/// Tries each deviation whose checks all have a prepared start from the initial state, for 6 U.
fn deviations(unit: Duration) {
    let selected = library();
    let is_prepared = |check: &CheckRequest| {
        check.instance.params.get("start").is_some_and(|start| *start != ParamValue::Choice("empty".into()))
    };
    let (mut tried, mut found) = (0, 0);
    for (entry, deviation) in
        CATALOGUE.iter().flat_map(|entry| entry.deviations().iter().map(move |card| (entry, card)))
    {
        let Some(property) = deviation.breaks else { continue };
        let shows = |check: &&CheckRequest| {
            (check.instance.protocol.as_str(), &check.instance.deviations[..])
                == (entry.card().name, &[deviation.name.to_owned()][..])
                && matches!(check.expect.get(property), Some(Expected::Violated { .. }))
        };
        let checks: Vec<&CheckRequest> = selected.checks.iter().filter(shows).collect();
        let Some(&check) = checks.first().filter(|_| checks.iter().all(|check| is_prepared(check))) else { continue };
        let mut check = check.clone();
        check.loosen();
        // These confine a prepared start to the steps that matter there.
        check.instance = check.instance.edit(*entry, |request| {
            request
                .params
                .retain(|name, _| !["start", "candidates", "write_terms", "read_term"].contains(&name.as_str()));
        });
        check.expect.values_mut().for_each(|expected| *expected = Expected::Anything);
        check.expect.insert(property.to_owned(), Expected::Violated { at_most_steps: None });
        (check.limits.time, check.limits.depth, check.limits.states) = (Some(unit * 6), None, None);
        let started = Instant::now();
        let checked = Runner::for_profile(&selected.profile, None)
            .threads(Some(1_usize))
            .check_one(&Job::of(check, *entry), &quorate_core::engine::Silent);
        let verdict = checked.outcome().map_or("refused", |outcome| {
            outcome
                .properties
                .iter()
                .position(|card| card.name == property)
                .map_or("refused", |ix| outcome.verdict(ix).word())
        });
        (tried, found) = (tried + 1, found + u32::from(verdict == "violated"));
        println!(
            "{:7.2} U  {verdict:9}  {} {}",
            started.elapsed().div_duration_f64(unit),
            entry.card().name,
            deviation.name
        );
    }
    println!("{found} of {tried} are found from the initial state");
}

/// The current phase, when it began, and the time of each so far.
struct Clock(Mutex<(Phase, Instant, BTreeMap<Phase, Duration>)>);

impl Progress for Clock {
    fn tick(&self, _: &Statistics, _: u64) {}

    fn phase(&self, next: Phase) {
        let (phase, began, times) = &mut *self.0.lock().expect("one thread has it");
        *times.entry(std::mem::replace(phase, next)).or_default() += std::mem::replace(began, Instant::now()).elapsed();
    }
}

fn phases(unit: Duration) {
    let (selected, clock) = (library(), Clock(Mutex::new((Phase::Search, Instant::now(), BTreeMap::new()))));
    let (runner, mut slowest) = (Runner::for_profile(&selected.profile, None).threads(Some(1_usize)), Vec::new());
    for (job, check) in Job::of_plan(&selected).iter().zip(&selected.checks) {
        let started = Instant::now();
        runner.check_one(job, &clock);
        clock.phase(Phase::Search);
        slowest.push((started.elapsed(), format!("{}: {}", check.instance.protocol, check.name)));
    }
    let (_, _, times) = clock.0.into_inner().expect("one thread had it");
    times.iter().for_each(|(phase, time)| println!("{:7.2} U  {}", time.div_duration_f64(unit), phase.words()));
    println!(
        "{:7.2} U  all {} small checks; the slowest:",
        times.values().sum::<Duration>().div_duration_f64(unit),
        slowest.len()
    );
    slowest.sort_unstable();
    slowest.iter().rev().take(12).for_each(|(time, name)| println!("{:7.2} U  {name}", time.div_duration_f64(unit)));
}

fn main() {
    let mut parts: Vec<String> = std::env::args().skip(1).filter(|word| !word.starts_with('-')).collect();
    if parts.is_empty() {
        parts = ["proofs", "bugs", "phases"].map(str::to_owned).to_vec();
    }
    let unit = check(UNIT, Duration::from_secs(600)).time;
    println!("1 U = {:.2} s: {UNIT}", unit.as_secs_f64());
    for part in parts {
        println!("\n{part}");
        match part.as_str() {
            "sizes" => SIZES.iter().for_each(|words| check(words, unit * 40).print(words, unit)),
            "proofs" => proofs(PROOFS, unit, unit * 100),
            "goals" => proofs(GOALS, unit, unit * 100),
            "bugs" => BUGS.iter().for_each(|words| check(words, unit * 6).print(words, unit)),
            "deviations" => deviations(unit),
            "phases" => phases(unit),
            _ => panic!("the parts are sizes, proofs, bugs, goals, deviations and phases"),
        }
    }
}
