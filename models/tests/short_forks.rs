//! The files of `fork --short`, against the forks in Python. Only the tests compile them.
//!
//! Both forks get their specs from one source, so the expectations in `original` are the verdicts of the file in
//! Python. The nightly effort adds the larger checks. The protocols in `WITHOUT_PYTHON` have their own specs.

#![allow(clippy::unwrap_used, reason = "in a test a panic is the message")]
#![allow(unreachable_pub, reason = "nothing of a test crate is public")]
#![allow(clippy::redundant_closure_for_method_calls, reason = "a short fork does not name the types of its nodes")]

#[path = "../short/lease_lock.rs"]
mod lease_lock;
#[path = "../short/multi_paxos.rs"]
mod multi_paxos;
#[path = "../short/paxos.rs"]
mod paxos;
#[path = "../short/raft.rs"]
mod raft;
#[path = "../short/redis_lock.rs"]
mod redis_lock;
#[path = "../short/redlock.rs"]
mod redlock;
#[path = "../short/three_phase_commit.rs"]
mod three_phase_commit;
#[path = "../short/two_phase_commit.rs"]
mod two_phase_commit;
#[path = "../short/version_column.rs"]
mod version_column;
#[path = "../short/zab.rs"]
mod zab;
#[path = "../short/zookeeper_lock.rs"]
mod zookeeper_lock;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::{Command, Output};

use quorate::__private::testing::Session;
use quorate::cluster::{Entry, entry};
use quorate::exit::Exit;
use quorate_test_support::effort::is_nightly;
use serde_json::Value;
use tempfile::TempDir;
use toml_edit::{Array, ArrayOfTables, DocumentMut, Item, Table, value};

const CATALOGUE: &[&dyn Entry] = &[
    entry::<lease_lock::LeaseLock>(),
    entry::<multi_paxos::MultiPaxos>(),
    entry::<paxos::Paxos>(),
    entry::<raft::Raft>(),
    entry::<redis_lock::RedisLock>(),
    entry::<redlock::Redlock>(),
    entry::<three_phase_commit::ThreePhaseCommit>(),
    entry::<two_phase_commit::TwoPhaseCommit>(),
    entry::<version_column::VersionColumn>(),
    entry::<zab::Zab>(),
    entry::<zookeeper_lock::ZookeeperLock>(),
];

/// The protocols that have no file in Python.
const WITHOUT_PYTHON: [&str; 2] = ["multi-paxos", "zab"];

fn quorate(folder: &Path, command: &str) -> Output {
    Command::new(env!("CARGO_BIN_EXE_quorate")).current_dir(folder).args(command.split(' ')).output().unwrap()
}

/// A protocol, forked into the folders `short` and `python`.
struct Forks {
    name: &'static str,
    folder: TempDir,
}

impl Forks {
    fn all() -> impl Iterator<Item = Self> {
        CATALOGUE.iter().map(|entry| {
            let forks = Self { name: entry.card().name, folder: TempDir::new().unwrap() };
            for kind in ["short"].into_iter().chain(forks.has_python().then_some("python")) {
                let output = quorate(forks.folder.path(), &format!("fork --{kind} {} {kind}", forks.name));
                assert!(output.status.success(), "{output:?}");
            }
            forks
        })
    }

    fn has_python(&self) -> bool {
        !WITHOUT_PYTHON.contains(&self.name)
    }

    fn module(&self) -> String {
        self.name.replace('-', "_")
    }

    fn read(&self, file: &str) -> String {
        std::fs::read_to_string(self.folder.path().join("short").join(file)).unwrap()
    }

    /// What the short fork prints.
    #[track_caller]
    fn short(&self, command: &str, expected: Exit) -> String {
        let session = Session { folder: self.folder.path().join("short"), ..Session::new(CATALOGUE) };
        let (mut out, mut err) = (Vec::new(), Vec::new());
        let exit = session.run(command.split_whitespace(), &mut out, &mut err);
        let out = String::from_utf8(out).unwrap();
        assert_eq!(exit, expected, "{}: {command}\n{out}{}", self.name, String::from_utf8_lossy(&err));
        out
    }

    /// The JSON of both forks. `MODEL` in the command stands for the protocol.
    fn both(&self, command: &str) -> [Value; 2] {
        let command = |model: &str| command.replace("MODEL", model) + " --output json";
        let short = self.short(&command(self.name), Exit::Expected);
        let python = quorate(&self.folder.path().join("python"), &command(&format!("{}.py", self.module())));
        assert!(python.status.success(), "{python:?}");
        [serde_json::from_str(&short).unwrap(), serde_json::from_slice(&python.stdout).unwrap()]
    }
}

/// The roles, parameters, deviations and properties that a file has beyond the one in Python.
fn only_in_rust(protocol: &str) -> &'static [&'static str] {
    match protocol {
        "lease-lock" => &["unfenced-read", "no-lost-update", "ignore-closed", "all-granted"],
        "paxos" => &["reuse-first-ballot"],
        "raft" => &[
            "client",
            "clients",
            "heartbeats",
            "no_ops",
            "commit-unmatched",
            "local-read",
            "campaign-once",
            "linearizable",
            "answered",
            "elects",
            "elected",
        ],
        "redis-lock" => &["no-wrong-extend", "ignore-closed", "all-served"],
        "three-phase-commit" => &["hasty-vote", "abort-valid"],
        "redlock" => &["needs-all", "majority-suffices", "ignore-closed", "attempt-ends"],
        "two-phase-commit" => &["await-votes", "await-prepare", "coordinator-decides", "only-prepared-block"],
        "zookeeper-lock" => &["repeat-create", "repeat-delete"],
        _ => &[],
    }
}

/// One member of each item of a list that both forks have, by the item's name.
fn by_name<'a>(forks: &Forks, list: &'a Value, member: &str) -> BTreeMap<&'a str, &'a Value> {
    let all = list.as_array().unwrap().iter().map(|item| (item["name"].as_str().unwrap(), item.get(member).unwrap()));
    all.filter(|(name, _)| !only_in_rust(forks.name).contains(name)).collect()
}

#[test]
fn each_file_has_the_names_and_defaults_of_the_one_in_python() {
    for forks in Forks::all().filter(Forks::has_python) {
        let [short, python] = forks.both("show MODEL");
        let parts = [("roles", "count"), ("parameters", "default"), ("deviations", "breaks"), ("properties", "kind")];
        for (list, member) in parts {
            assert_eq!(by_name(&forks, &short[list], member), by_name(&forks, &python[list], member), "{}", forks.name);
        }
    }
}

#[test]
fn each_file_has_the_verdicts_of_the_one_in_python() {
    let selection = if is_nightly() { "" } else { "--skip-tag thorough" };
    for forks in Forks::all() {
        forks.short(&format!("check original {selection}"), Exit::Expected);
        if !forks.has_python() {
            continue;
        }
        let [short, python] = forks.both("check MODEL").map(|report| report["checks"][0]["properties"].clone());
        assert_eq!(by_name(&forks, &short, "verdict"), by_name(&forks, &python, "verdict"), "{}", forks.name);
    }
}

#[test]
fn each_deviation_fails_a_check_of_the_users_spec_that_passes_without_it() {
    for (forks, entry) in quorate_test_support::sample(Forks::all().zip(CATALOGUE), 1) {
        let spec: DocumentMut = forks.read(&format!("specs/{}.toml", forks.name)).parse().unwrap();
        let run = |check: &Table, expected| {
            let mut spec = spec.clone();
            spec["check"] = ArrayOfTables::from_iter([check.clone()]).into();
            std::fs::write(forks.folder.path().join("short/one.toml"), spec.to_string()).unwrap();
            forks.short("check one.toml --size all --deny warnings", expected)
        };
        // Several deviations may share a check, which needs to pass only once.
        let mut passed = BTreeSet::new();
        for deviation in entry.deviations() {
            let is_tagged = |check: &&Table| {
                let mut tags = check.get("tags").and_then(Item::as_array).into_iter().flatten();
                tags.any(|tag| tag.as_str() == Some(deviation.name))
            };
            let checks = Vec::from_iter(spec["check"].as_array_of_tables().unwrap().iter().filter(is_tagged).cloned());
            assert!(!checks.is_empty(), "no check of {} is for {}", forks.name, deviation.name);
            for mut check in checks.into_iter().take(if is_nightly() { usize::MAX } else { 1 }) {
                if passed.insert(check["name"].to_string()) {
                    run(&check, Exit::Expected);
                }
                check["deviations"] = value(Array::from_iter([deviation.name]));
                let printed = run(&check, Exit::Differs);
                assert!(printed.contains(&format!("{} is violated", deviation.breaks.unwrap())), "{printed}");
            }
        }
    }
}

#[test]
fn each_file_is_short_and_its_commands_do_what_it_says() {
    for (forks, entry) in Forks::all().zip(CATALOGUE) {
        let source = forks.read(&format!("src/{}.rs", forks.module()));
        let (lines_max, deviations_max) = match forks.name {
            "multi-paxos" | "zab" => (490, 16),
            "raft" => (600, 6),
            "zookeeper-lock" => (350, 7),
            "lease-lock" | "redlock" => (260, 8),
            "two-phase-commit" => (210, 5),
            "paxos" | "redis-lock" | "three-phase-commit" => (220, 4),
            _ => (210, 3),
        };
        assert!(source.lines().count() <= lines_max, "{}", forks.name);
        assert!(source.lines().nth(2).unwrap().starts_with("//! Why it works."));
        assert!(entry.deviations().len() <= deviations_max);
        assert_eq!(source.contains("quorate_stores"), forks.read("Cargo.toml").contains("quorate-stores"));
        let commands = Vec::from_iter(source.lines().filter_map(|line| line.strip_prefix("//! quorate")));
        assert!(!commands.is_empty());
        for command in commands.into_iter().map(|command| command.replace('\'', "")) {
            if let Some((command, property)) = command.split_once("# violates ") {
                let printed = forks.short(command, Exit::Differs);
                assert!(printed.contains(&format!("{property} is violated")), "{printed}");
            } else if is_nightly() {
                forks.short(&command, Exit::Expected);
            } else {
                forks.short(&format!("{command} --max-states 100 --undecided allowed"), Exit::Expected);
            }
        }
    }
}

#[test]
fn fork_names_the_protocols_that_have_a_short_version() {
    let folder = TempDir::new().unwrap();
    let printed = |command, code| {
        let output = quorate(folder.path(), command);
        assert_eq!(output.status.code(), Some(code), "{output:?}");
        String::from_utf8(output.stderr).unwrap()
    };
    assert!(
        printed("fork --short etcd-lock", 2).contains("`etcd-lock` has no short version: choose one of lease-lock")
    );
    assert!(printed("fork --short --python paxos", 2).contains("cannot be used with"));
    assert_eq!(folder.path().read_dir().unwrap().count(), 0);
    assert!(printed("fork paxos", 0).contains("quorate fork --short paxos"));
    assert!(!printed("fork pbft", 0).contains("--short"));
    assert!(printed("fork --short Two_Phase_Commit", 0).contains("src/two_phase_commit.rs"));
}

/// Five clients have 120 orders, so the limit suffices only if the search can exchange them inside Redis.
#[test]
fn the_clients_of_redis_are_symmetric_without_a_declaration() {
    let forks = Forks::all().find(|forks| forks.name == "redis-lock").unwrap();
    let options = "-p clients=5 --property mutual-exclusion --search decoupled --max-states 500";
    forks.short(&format!("check redis-lock {options}"), Exit::Expected);
}

/// What a command prints in a folder without specs.
#[track_caller]
fn without_fork(command: &str, expected: Exit) -> String {
    let forks = Forks { name: "no fork", folder: TempDir::new().unwrap() };
    std::fs::create_dir(forks.folder.path().join("short")).unwrap();
    forks.short(command, expected)
}

/// The same, on one line.
#[track_caller]
fn unwrapped(command: &str, expected: Exit) -> String {
    Vec::from_iter(without_fork(command, expected).split_whitespace()).join(" ")
}

#[test]
fn two_requests_differ_even_in_one_ballot_term_or_zxid() {
    for (options, evidence) in [
        (
            "multi-paxos -p acceptors=1 --crashes 1 --deviation reuse-first-ballot --property agreement",
            "Request(leader0, 2) in ballot 1 is chosen for slot 1, and so is Request(leader0, 1) in ballot 2",
        ),
        (
            "paxos -p acceptors=1 -p ballots=1 --crashes 1 --deviation reuse-first-ballot --property agreement",
            "value 0 in ballot 1 is chosen, and so is value 1 in ballot 1",
        ),
        (
            "raft -p terms=1 --crashes 1 --deviation vote-not-persisted --property state-machine-safety",
            "Request(server0, 1) } is committed at index 1, and so is Entry { term: 1, command: Request(server1, 1) }",
        ),
        (
            "zab --deviation minority --property agreement",
            "request 1 of server0 with zxid 1.1 is delivered in place 1, and so is request 1 of server1 with zxid 1.1",
        ),
    ] {
        let report = unwrapped(&format!("check {options}"), Exit::Differs);
        assert!(report.contains(evidence), "{report}");
    }
}

#[test]
fn no_client_is_blamed_for_a_late_expiry_or_a_repeated_answer() {
    unwrapped("check redis-lock --pauses 1 --property no-wrong-delete --property no-wrong-extend", Exit::Expected);
    unwrapped("check lease-lock --duplicates 1 --property no-lost-update", Exit::Expected);
}

#[test]
fn a_run_shows_a_field_that_is_empty_in_all_its_messages() {
    let report = unwrapped("check raft --deviation no-log-check --property leader-completeness", Exit::Differs);
    assert!(report.contains(": RequestVote t2, last 0/t0"), "{report}");
}

#[test]
fn each_step_of_a_run_fits_on_one_line() {
    for options in [
        "raft --deviation no-log-check --property leader-completeness",
        "raft -p heartbeats=true --deviation commit-unmatched --property state-machine-safety",
        "multi-paxos -p slots=1 --deviation ignore-reports --property agreement",
        "zab --deviation no-truncate --property agreement",
    ] {
        let report = without_fork(&format!("check {options}"), Exit::Differs);
        let run = report.lines().skip_while(|line| !line.starts_with("    1  "));
        let steps = Vec::from_iter(run.take_while(|line| !line.starts_with("with:")));
        let is_numbered = |line: &&str| line.chars().take(5).any(|it| it.is_ascii_digit());
        assert!(steps.len() > 5 && steps.iter().all(is_numbered), "{report}");
    }
}

#[test]
fn each_consensus_fork_has_a_hunt_with_fixed_work() {
    for forks in Forks::all().filter(|forks| ["multi-paxos", "paxos", "raft", "zab"].contains(&forks.name)) {
        let report = forks.short("check --tag hunt --max-states 100", Exit::Expected);
        let row = report.lines().find(|line| line.starts_with("  hunt, proves nothing: five"));
        assert!(row.is_some_and(|row| row.contains("undecided")), "{report}");

        let spec: DocumentMut = forks.read(&format!("specs/{}.toml", forks.name)).parse().unwrap();
        let checks = spec["check"].as_array_of_tables().unwrap().iter();
        for hunt in checks.filter(|check| check.get("search").and_then(Item::as_str) == Some("walks")) {
            assert!(hunt["limits"].get("states").is_some() && hunt["limits"].get("time").is_none(), "{hunt}");
        }
    }
}

/// `.ci/forks variants` compiles and checks them.
#[test]
fn the_variants_of_raft_fit_its_file() {
    let forks = Forks::all().find(|forks| forks.name == "raft").unwrap();
    for diff in Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/variants").read_dir().unwrap() {
        let mut git = Command::new("git");
        git.current_dir(forks.folder.path().join("short")).args(["apply", "--check"]).arg(diff.unwrap().path());
        let output = git.output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

#[test]
fn no_spec_names_a_search_that_refuses_timed_mode() {
    for forks in Forks::all() {
        let spec: DocumentMut = forks.read(&format!("specs/{}.toml", forks.name)).parse().unwrap();
        for check in spec["check"].as_array_of_tables().unwrap() {
            assert!(matches!(check.get("search").and_then(Item::as_str), None | Some("full" | "walks")), "{check}");
        }
    }
}

#[test]
fn time_on_a_duplicating_network_gets_advice() {
    let command = "check three-phase-commit --max-states 10 --network";
    assert!(unwrapped(&format!("{command} duplicating"), Exit::Undecided).contains("use `--network unordered`"));
    assert!(!unwrapped(&format!("{command} unordered"), Exit::Undecided).contains("use `--network unordered`"));
}
