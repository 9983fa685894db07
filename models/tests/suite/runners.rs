//! Runs in several processes, and the scripts for CI systems.

use serde_json::Value as Json;

use crate::binary::Empty;

#[test]
fn workers_find_what_one_process_finds() {
    let empty = Empty::new("workers");
    let findings = |options: String| {
        let line =
            format!("simulate raft --deviation vote-not-persisted --crashes 1 --walks 25 --output json {options}");
        let (code, out, err) = empty.run(&line.split_whitespace().collect::<Vec<_>>());
        assert_eq!(code, Some(1), "{err}");
        let report: Json = serde_json::from_str(&out).unwrap();
        ["walks", "steps", "properties", "counterexamples"].map(|key| report["checks"][0][key].clone())
    };
    for all in ["", "--all"] {
        assert_eq!(findings(format!("{all} --workers 4")), findings(format!("{all} --threads 1")));
    }
}

#[cfg(unix)]
#[test]
fn ci_scripts_run_shares_and_merge_them() {
    let read = |file| std::fs::read_to_string(quorate_test_support::root().join(file)).unwrap();
    let empty = Empty::new("ci-scripts");
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_quorate"), empty.0.join("checker")).unwrap();
    std::fs::create_dir(empty.0.join("specs")).unwrap();
    std::fs::write(empty.0.join("specs/outbox.toml"), read("specs/outbox.toml")).unwrap();
    let bash = |variables: &str, script: &str| {
        let mut bash = std::process::Command::new("bash");
        let output = bash.args(["-ec", &format!("{variables}\n{script}")]).current_dir(&empty.0).output().unwrap();
        assert!(output.status.success(), "{script}\n{}", String::from_utf8_lossy(&output.stderr));
    };
    let gitlab = read("examples/ci/gitlab.yml");
    let job = |name: &str| {
        let lines = gitlab.split("\n\n").find(|job| job.starts_with(name)).unwrap().lines();
        lines.filter_map(|line| line.strip_prefix("    - ")).collect::<Vec<_>>().join("\n")
    };
    for number in 1..=2 {
        bash(&format!("export CI_NODE_INDEX={number} CI_NODE_TOTAL=2"), &job("check:"));
    }
    bash("", &job("merge:"));

    let action = read("action.yml");
    let action = format!("INPUT_COMMAND=./checker GITHUB_OUTPUT=outputs\n{}", action.split_once("run: |\n").unwrap().1);
    for number in 1..=2 {
        bash(&format!("INPUT_SHARE={number}/2 INPUT_BALANCE_BY=report.json INPUT_OUTPUT=share-{number}"), &action);
    }
    bash("INPUT_MERGE='share-*/quorate.json' INPUT_OUTPUT=out", &action);
    for file in ["report.xml", "out/quorate.xml"] {
        let cases = std::fs::read_to_string(empty.0.join(file)).unwrap().matches("<testcase").count();
        assert_eq!(cases, read("specs/outbox.toml").matches("[[check]]").count(), "{file}");
    }
}
