//! A checkpoint, a disk, workers, threads or a tight limit on memory lose no verdict.

use std::path::Path;
use std::process::Command;

use serde_json::Value as Json;

/// The full search would need gigabytes.
const REDUCIBLE: &str = "paxos -p acceptors=5 -p learners=0 --property agreement --memory 256M";

/// The exit code, and the report of the first check.
fn check(folder: &Path, args: &str) -> (i32, Json) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorate"));
    let output = command.args(["check", "--output=json"]).args(args.split(' ')).current_dir(folder).output().unwrap();
    let report = serde_json::from_slice::<Json>(&output.stdout);
    (output.status.code().unwrap(), report.unwrap_or_else(|_| panic!("{output:?}"))["checks"][0].take())
}

#[cfg(target_os = "linux")]
#[test]
fn searches_take_turns_in_a_memory_that_only_one_of_them_fits_into() {
    let folder = tempfile::tempdir().unwrap();
    let args = "two-phase-commit -p participants=5 --crashes 1 --property agreement --memory 128M";
    let (exit, report) = check(folder.path(), args);
    let peak = report["statistics"]["peak_bytes"].as_u64().unwrap() >> 20;
    assert!(exit == 0 && (64..=160).contains(&peak), "{report}");
}

/// The states of this Raft keep growing. `ulimit` ends a process that ignores its limit.
#[cfg(target_os = "linux")]
#[test]
fn a_single_walk_stops_at_the_limit_on_memory() {
    let walks = "simulate raft -p terms=1 -p requests=2 -p bounded=false --max-steps 100000 --memory 64M --threads 2";
    let kinds = ["--strategy mixed", "--strategy mixed --workers 2", "--strategy uniform", "--strategy coverage"];
    for options in quorate_test_support::sample(kinds, 1) {
        let script = format!("ulimit -d 1000000 && exec \"$0\" {walks} {options}");
        let output = Command::new("sh").args(["-c", &script, env!("CARGO_BIN_EXE_quorate")]).output().unwrap();
        let is_stopped = String::from_utf8_lossy(&output.stdout).contains("the limit on memory was reached");
        assert!(output.status.code() == Some(3) && is_stopped, "{options}: {output:?}");
    }
}

/// Its full search needs gigabytes, and fills a small memory quickly.
#[cfg(target_os = "linux")]
const HUGE: &str = "raft -p servers=5 --crashes 1 --property election-safety --search full --threads 1";

#[cfg(target_os = "linux")]
#[test]
fn local_workers_share_the_limit_on_memory() {
    let folder = tempfile::tempdir().unwrap();
    let (exit, report) = check(folder.path(), &format!("{HUGE} --workers 3 --memory 64M"));
    let peak = report["statistics"]["peak_bytes"].as_u64().unwrap() >> 20;
    assert!(exit == 3 && (48..=88).contains(&peak), "{peak} MiB");
}

#[cfg(target_os = "linux")]
#[test]
fn a_limit_on_addresses_ends_a_search_with_its_checkpoint() {
    let folder = tempfile::tempdir().unwrap();
    let script = format!("ulimit -v 300000 && exec \"$0\" check {HUGE} --checkpoint saved");
    let output =
        Command::new("sh").args(["-c", &script, env!("CARGO_BIN_EXE_quorate")]).current_dir(&folder).output().unwrap();
    let has_checkpoint = String::from_utf8_lossy(&output.stdout).contains("--resume");
    assert!(output.status.code() == Some(3) && has_checkpoint, "{output:?}");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn the_reductions_work_with_every_resource_and_after_a_resume() {
        let folder = tempfile::tempdir().unwrap();
        let (exit, report) = check(folder.path(), &format!("{REDUCIBLE} --checkpoint saved --max-states 50000"));
        let notes = report["caveats"].to_string();
        assert!(exit == 3 && notes.contains("(--max-states)") && notes.contains("with --resume "), "{notes}");
        for resource in ["--resume saved", "--disk states", "--workers 2"] {
            let (exit, report) = check(folder.path(), &format!("{REDUCIBLE} {resource}"));
            assert!(exit == 0 && report["properties"][0]["search"].is_string(), "{resource}: {report}");
        }
    }

    #[test]
    #[ignore = "long"]
    fn a_check_that_lacks_memory_beside_others_runs_again_alone() {
        let folder = tempfile::tempdir().unwrap();
        let large = "name = 'large'\nproperties = ['election-safety']\nsearch = 'full'";
        let small = "name = 'small'\nproperties = ['election-safety']\nparams = { terms = 1, candidates = 1 }";
        let spec = format!("protocol = 'raft'\n[[check]]\n{large}\n[[check]]\n{small}\n");
        std::fs::write(folder.path().join("spec.toml"), spec).unwrap();
        let (exit, report) = check(folder.path(), "spec.toml --memory 176M --threads 256");
        assert!(exit == 0 && report["statistics"]["peak_bytes"].as_u64() > Some(88 << 20), "{report}");
    }

    /// For each size of the binary there are some limits, 6 MiB wide, at which an allocator would reserve the last addresses.
    #[cfg(target_os = "linux")]
    #[test]
    #[ignore = "long"]
    fn threads_can_start_under_any_limit_on_addresses() {
        let program = env!("CARGO_BIN_EXE_quorate");
        let code_mib = std::fs::metadata(program).unwrap().len() >> 20;

        let exit_code = |limit_mib: u64| {
            let script = format!("ulimit -v {} && exec \"$0\" check raft --threads 2 --max-depth 3", limit_mib << 10);
            Command::new("sh").args(["-c", &script, program]).output().unwrap().status.code()
        };
        let limits = (code_mib + 90..code_mib + 290).step_by(4);
        let failures: Vec<_> =
            limits.map(|limit| (limit, exit_code(limit))).filter(|(_, code)| *code != Some(3)).collect();

        // Rust's runtime allocates before `main`. That aborts within one range of limits, which is less than 1 MiB wide.
        assert!(matches!(failures[..], [] | [(_, None)]), "{failures:?}");
    }
}
