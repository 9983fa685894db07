//! The `quorate` binary, as it is installed: the shipped manifests are inside.

use std::path::PathBuf;
use std::process::{Command, Output};

use crate::library::sample;

/// A folder with no project in it or above, which is removed after the test.
pub struct Empty(pub PathBuf);

impl Empty {
    pub fn new(test: &str) -> Self {
        let folder = std::env::temp_dir().join(format!("quorate-{test}-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        Self(folder)
    }

    pub fn run(&self, args: &[&str]) -> (Option<i32>, String, String) {
        let Output { status, stdout, stderr } =
            Command::new(env!("CARGO_BIN_EXE_quorate")).args(args).current_dir(&self.0).output().unwrap();
        (status.code(), String::from_utf8(stdout).unwrap(), String::from_utf8(stderr).unwrap())
    }
}

impl Drop for Empty {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

#[test]
fn the_shipped_specs_are_checked_where_there_is_no_project() {
    let empty = Empty::new("no-project");
    let (code, out, err) = empty.run(&["check", "--name", "two tags"]);
    assert_eq!(code, Some(0), "{out}{err}");
    assert!(out.contains("two tags") && err.contains("specs inside this program"), "{out}{err}");
    let (code, out, err) = empty.run(&["check", "--update-lock"]);
    assert!(code == Some(2) && err.contains("--update-lock"), "{out}{err}");
    // A project of its own comes first, even one that has nothing to check.
    std::fs::create_dir(empty.0.join("specs")).unwrap();
    let (code, _, err) = empty.run(&["check"]);
    assert!(code == Some(4) && err.contains("nothing to check"), "{err}");
}

#[test]
fn a_test_that_is_written_from_a_trace_names_the_catalogue() {
    let empty = Empty::new("trace-to-test");
    let (code, out, err) =
        empty.run(&["check", "raft", "--deviation", "vote-not-persisted", "--crashes", "1", "--trace-dir", "t"]);
    assert_eq!(code, Some(1), "{out}{err}");
    let trace = empty.0.join("t").read_dir().unwrap().next().unwrap().unwrap().path();
    let (code, out, err) = empty.run(&["trace", "to-test", trace.to_str().unwrap()]);
    assert!(code == Some(0) && out.contains("confirm(quorate_models::CATALOGUE, code)"), "{out}{err}");
}

/// Runs `quorate check` with these words, and expects the exit code and these parts of the output.
#[track_caller]
pub fn assert_check(words: &str, code: i32, parts: &[&str]) {
    let empty = Empty::new(&format!("check-{}", std::panic::Location::caller().to_string().replace(['/', ':'], "-")));
    let (found, out, err) = empty.run(&["check"].into_iter().chain(words.split(' ')).collect::<Vec<_>>());
    let text = out + &err;
    let unwrapped = Vec::from_iter(text.split_whitespace()).join(" ");
    assert!(
        found == Some(code) && parts.iter().all(|part| text.contains(part) || unwrapped.contains(part)),
        "{found:?}\n{text}"
    );
}

#[test]
fn a_redis_key_expires_under_its_holder_in_timed_mode() {
    let words = r#"redis-lock -p ttl=3 -p tries=1 --timing {mode="timed",delay=3}"#;
    assert_check(words, 1, &["mutual-exclusion is violated after 10 steps"]);
}

#[test]
fn the_node_of_a_dead_client_blocks_the_queue_despite_timely_sessions() {
    let crash = r#"--crashes {total=1,of=["client"],restart=false}"#;
    let words = format!("zookeeper-queue --deviation not-ephemeral {crash} --assume timely-sessions --keep-going");
    assert_check(&words, 1, &["no-waiter is violated", "lockout-free is violated", "deadlock-free is violated"]);
}

#[test]
fn a_stuck_run_names_the_step_at_which_the_correct_protocol_differs() {
    let words = "etcd-lock --deviation watch-from-now --assume holders-are-heard --property lockout-free";
    assert_check(
        words,
        1,
        &["client0 waits for the lock", "first acts at step 11, where client0 sends `watch lock/client1`"],
    );
}

#[test]
fn a_single_client_is_not_accused_of_sharing_its_lock() {
    let words = "etcd-lock -p clients=1 -p rounds=2 -p resends=1 --assume holders-are-heard";
    assert_check(&format!("{words} --property mutual-exclusion --property no-late-write"), 0, &[]);
}

#[test]
fn a_deviation_is_checked_where_it_acts() {
    assert_check("raft --deviation read-before-commit", 1, &["reads-current is violated after 6 steps"]);
    assert_check("zab --deviation epoch-before-history", 1, &["start=behind", "violated after 13 steps"]);
}

#[test]
fn stale_messages_do_not_shorten_a_deadlock() {
    let empty = Empty::new("stale-deadlock");
    // Without the expectation, spent attempts are a bound.
    let check = "name = 'a'\nparams = { servers = 2, attempts = 1, readers = 1 }\nfaults = { loss = 1 }\n\
                 expect = { progress = 'violated' }";
    for setting in ["", "reduce = ['stale-messages']"] {
        std::fs::write(empty.0.join("a.toml"), format!("protocol = 'zab'\n[[check]]\n{check}\n{setting}")).unwrap();
        let (code, out, err) = empty.run(&["check", "a.toml", "--property", "progress"]);
        assert!(code == Some(0) && out.contains("progress violated in 13 "), "{out}{err}");
    }
}

#[test]
fn a_proof_passes_where_stale_messages_left_it_undecided() {
    let empty = Empty::new("proof-despite-reduction");
    for (setting, expected) in [("reduce = ['stale-messages']", 0), ("", 1)] {
        let check = "name = 'a'\nparams = { terms = 1 }\nexpect = { elects = 'undecided' }";
        std::fs::write(empty.0.join("a.toml"), format!("protocol = 'raft'\n[[check]]\n{check}\n{setting}")).unwrap();
        let (code, out, err) = empty.run(&["check", "a.toml", "--property", "elects"]);
        assert_eq!(code, Some(expected), "{out}{err}");
    }
}

#[test]
fn a_new_project_is_green_for_every_protocol() {
    for entry in sample(quorate_models::CATALOGUE, 6) {
        let empty = Empty::new("init");
        for args in [&["init", entry.card().name][..], &["check"]] {
            let (code, out, err) = empty.run(args);
            assert_eq!(code, Some(0), "{}: {out}{err}", entry.card().name);
        }
    }
}

#[test]
fn a_new_spec_names_a_property_that_no_deviation_breaks_in_its_instance() {
    let empty = Empty::new("init-untested");
    let (_, spec, _) = empty.run(&["init", "clock-sync", "-"]);
    assert!(spec.contains("not_tested.monotone = "), "{spec}");

    std::fs::write(empty.0.join("a.toml"), spec).unwrap();
    let (code, out, err) = empty.run(&["check", "a.toml"]);
    assert_eq!(code, Some(0), "{out}{err}");
}

#[test]
fn pbft_quorums_intersect_with_five_replicas() {
    let words = "pbft -p resends=false -p replicas=5 -p views=1 --property prepared-unique --max-depth 9";
    assert_check(&format!("{words} --undecided allowed"), 0, &[]);
    assert_check(&format!("{words} --deviation prepare-quorum-small"), 1, &["prepared-unique is violated"]);
}

#[test]
fn every_ignored_copy_of_a_message_is_in_the_trace() {
    assert_check("saga -p steps=1 -p tries=3 -p gives_up=false --loss 1 --property ends", 1, &["after 7 steps"]);
}

#[test]
fn verdicts_are_aligned_after_long_kinds() {
    let (_, out, _) = Empty::new("aligned").run(&["check", "etcd-lock", "-p", "clients=1", "--keep-going"]);
    assert!(out.contains("always           holds") && out.contains("always-possible  holds"), "{out}");
}

#[test]
fn an_invalid_spec_does_not_hide_the_built_in_recipes() {
    let folder = Empty::new("invalid-spec");
    std::fs::create_dir(folder.0.join("specs")).unwrap();
    std::fs::write(folder.0.join("specs/broken.toml"), "protocol =").unwrap();
    let (code, out, _) = folder.run(&["check", "paxos", "--deviation", "forget-promise"]);
    assert_eq!(code, Some(1), "{out}");
}

/// Raft's types have gained fields since this checkpoint was written.
#[test]
fn an_earlier_checkpoint_of_raft_resumes() {
    let folder = Empty::new("raft-checkpoint");
    let saved = folder.0.join("saved");
    quorate_test_support::released::copy("library", &saved);
    let check = ["check", "raft", "-p", "terms=1", "-p", "reads=true", "--reduce", "symmetry", "--output", "json"];
    let widths = |more: &[&str]| {
        let (_, out, err) = folder.run(&[&check, more].concat());
        assert!(!err.contains("checkpoint"), "{err}");
        serde_json::from_str::<serde_json::Value>(&out).unwrap()["checks"][0]["statistics"]["widths"].clone()
    };
    assert_eq!(widths(&["--resume", saved.to_str().unwrap(), "--checkpoint", "new"]), widths(&[]));
}

#[test]
fn progress_that_rests_on_retransmission_says_so() {
    let vr = "viewstamped-replication --property progress";
    assert_check(vr, 0, &["holds assuming that replicas retransmit"]);
    assert_check("zab --property progress", 0, &["holds assuming that TCP retransmits"]);
    assert_check(&format!("{vr} -p resends=false"), 1, &["progress is violated"]);
}

#[test]
fn a_liveness_violation_behind_a_missed_message_has_a_run() {
    let words =
        "primary-backup -p failovers=2 -p reads=0 -p start=overtaken --deviation keep-own-log --property converges";
    assert_check(words, 1, &["converges is violated after"]);
}

#[test]
fn a_search_that_can_decide_no_selected_property_does_not_start() {
    let empty = Empty::new("undecidable");
    let check =
        |properties| empty.run(&["check", "two-phase-commit", "--reduce=symmetry", "--max-states=99", properties]);
    let (code, out, err) = check("--property=all-decide");
    assert_eq!((code, &err[..]), (Some(3), "note: symmetry leaves these properties undecided: all-decide\n"));
    assert!(out.contains(" 0 distinct states"), "{out}");
    assert!(!check("--property=all-decide,handlers-behave").1.contains(" 0 distinct states"));
}
