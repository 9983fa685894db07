//! raft-rs against the model `raft`: the logs of live servers, and both side by side.

#![allow(clippy::unwrap_used, reason = "in a test a panic is the message")]

use std::path::Path;
use std::process::Command;

use serde_json::{Value as Json, json};

fn run(command: &str, file: Option<&Path>) -> String {
    let mut program = Command::new(env!("CARGO_BIN_EXE_raft-rs-check"));
    let output =
        program.current_dir(env!("CARGO_MANIFEST_DIR")).args(command.split_whitespace()).args(file).output().unwrap();
    assert!(!output.stdout.is_empty(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn check(log: &str) -> Json {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("raft-rs.ndjson");
    std::fs::write(&file, log).unwrap();
    let command = "trace check --protocol raft --mapping mappings/log.toml -p terms=3 -p requests=3 -p batch=4";
    run(&format!("{command} --output json"), Some(&file)).parse().unwrap()
}

fn compare(options: &str) -> Json {
    let command = "trace compare raft-rs raft --mapping mappings/side-by-side.toml --output json \
                   --model-network duplicating --model-param batch=4 --model-param requests=2";
    run(&format!("{command} {options}"), None).parse().unwrap()
}

/// After this many steps, these fields differ: each with the value of raft-rs, and that of the model.
#[track_caller]
fn assert_differs(report: &Json, steps: usize, fields: &[[&str; 3]]) {
    let difference = |[field, real, model]: &[&str; 3]| json!({"field": field, "log": real, "model": model});
    assert_eq!((&report["verdict"], report["steps"].as_array().unwrap().len()), (&json!("rejected"), steps));
    assert_eq!(report["mismatch"]["nearest"][0]["differences"], fields.iter().map(difference).collect::<Json>());
}

#[test]
fn live_logs_are_accepted_and_an_early_commit_is_rejected() {
    for seed in 0..5 {
        let log = run(&format!("log {seed}"), None);
        assert_eq!(check(&log)["verdict"], "accepted", "seed {seed}");
        let mut lines: Vec<String> = log.lines().map(str::to_owned).collect();
        let elected = lines.iter().position(|line| line.contains("Leader")).unwrap();
        lines[elected] = lines[elected].replace(r#""commit":0"#, r#""commit":1"#);
        let report = check(&lines.join("\n"));
        assert_eq!((&report["verdict"], &report["mismatch"]["line"]), (&json!("rejected"), &json!(elected + 1)));
    }
}

#[test]
fn model_follows_every_run_of_one_term() {
    assert_eq!(compare("-p terms=1")["verdict"], "accepted");
}

#[test]
fn raft_rs_learns_the_commit_index_from_a_refused_vote() {
    assert_differs(&compare("-p servers=2 -p terms=2"), 10, &[["state.commit", "1", "0"]]);
}

#[test]
fn raft_rs_keeps_the_commit_index_across_a_restart() {
    assert_differs(&compare("-p terms=1 -p requests=0 --crashes 1"), 7, &[["state.commit", "1", "0"]]);
}

#[test]
fn unsaved_hard_state_differs_at_the_restart() {
    let report = compare("-p terms=1 --crashes 1 --deviation hard-state-not-saved");
    assert_differs(&report, 3, &[["state.durable.term", "0", "1"], ["state.durable.voted_for", "null", "server0"]]);
}

#[test]
fn the_check_is_as_short_as_the_manual_says() {
    let is_code = |line: &&str| !(line.is_empty() || line.starts_with("//") || line.starts_with("use "));
    let count = include_str!("../src/check.rs").lines().map(str::trim).filter(is_code).count();
    assert!(count <= 50 && include_str!("../README.md").contains(&format!(": {count} lines")), "{count}");
}
