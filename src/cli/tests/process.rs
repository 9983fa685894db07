//! Runs that receive signals, each in its own process.
//!
//! The test starts its own program again, as a child that runs one command line.

use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use quorate_test_support::effort::{first_seed, multiple};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use super::*;
use crate::cli::terminal::signals;

/// The environment variable with the child's arguments.
const ARGS: &str = "QUORATE_TEST_ARGS";

/// The child.
#[test]
fn a_child_that_runs_a_command_line() {
    let Some(args) = std::env::var_os(ARGS) else { return };
    let args = args.into_string().unwrap();
    let exit = super::super::process(CATALOGUE, args.split('\n').map(Into::into));
    std::process::exit(i32::from(exit.code()));
}

struct Running(Child);

fn start(project: &Project, args: &[&str]) -> Running {
    spawn(Command::new(std::env::current_exe().unwrap()), project, args)
}

/// Starts a run whose writes fail as on a full disk once a file has this many blocks.
fn start_with_full_disk(project: &Project, args: &[&str], blocks: u32) -> Running {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("ulimit -f {blocks}; exec \"$@\""), "sh"]);
    shell.arg(std::env::current_exe().unwrap());
    spawn(shell, project, args)
}

fn spawn(mut child: Command, project: &Project, args: &[&str]) -> Running {
    child.args(["--exact", "cli::tests::process::a_child_that_runs_a_command_line", "--nocapture"]);
    child.current_dir(project.path(".")).env(ARGS, args.join("\n")).env_remove("GITHUB_ACTIONS");
    Running(child.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap())
}

impl Running {
    fn signal(&self, name: &str) {
        let sent = Command::new("kill").args([&format!("-{name}"), &self.0.id().to_string()]).status();
        assert!(sent.unwrap().success());
    }

    /// The exit code, and what was written to standard error.
    fn end(mut self) -> (Option<i32>, String) {
        let mut err = String::new();
        self.0.stderr.take().unwrap().read_to_string(&mut err).unwrap();
        (self.0.wait().unwrap().code(), err)
    }
}

#[allow(clippy::disallowed_methods, reason = "another process is waited for")]
fn wait(ms: u64) {
    std::thread::sleep(Duration::from_millis(ms));
}

/// Waits for a condition, with a timeout.
fn until(what: &str, is_so: impl Fn() -> bool) {
    let started = Instant::now();
    while !is_so() {
        assert!(started.elapsed() < Duration::from_secs(300), "{what}");
        wait(10);
    }
}

/// A small check, and one with some 10^12 states.
const LONG: &str = "[[check]]\nname = \"small\"\n\n[[check]]\nname = \"long\"\nparams = { nodes = 4, limit = 1000 }\n";
const ARGS_OF_LONG: [&str; 10] = [
    "check",
    "--threads",
    "2",
    "--checkpoint",
    "kept",
    "--every",
    "100ms",
    "--output",
    "json=report.json",
    "--output=jsonl=lines.jsonl",
];

/// Waits until `lines.jsonl` has the result of the check `small`.
fn until_small_has_ended(project: &Project) {
    let lines = project.path("lines.jsonl");
    until("the small check", || std::fs::read_to_string(&lines).is_ok_and(|lines| lines.contains("\"small\"")));
}

fn start_long(project: &Project) -> Running {
    project.write("report.json", "old");
    let running = start(project, &ARGS_OF_LONG);
    until("a checkpoint", || project.path("kept/counters.long.checkpoint/checkpoint").exists());
    until_small_has_ended(project);
    running
}

fn is_reported(project: &Project) {
    let report: serde_json::Value = serde_json::from_str(&project.read("report.json")).unwrap();
    assert_eq!((&report["exit"]["code"], &report["checks"][0]["exit"]), (&130.into(), &"expected".into()));
    assert_eq!(report["checks"][1]["ended"], "cut-interrupted");
    assert!(report["checks"][1]["statistics"]["distinct"].as_u64().unwrap() > 1);
}

#[test]
fn interrupted_run_writes_its_results() {
    let hang_up = if signals::ignores_hang_up() { "TERM" } else { "HUP" };
    for signals in [&["TERM"][..], &["INT", "INT"], &[hang_up]] {
        let project = Project::new(LONG);
        let running = start_long(&project);
        signals.iter().for_each(|signal| running.signal(signal));
        let (code, err) = running.end();
        assert_eq!(code, Some(130), "{signals:?}: {err}");
        is_reported(&project);
        let resumed = project.run(&["check", "--resume", "kept", "--max-states", "1", "--name", "long"]);
        assert_eq!((resumed.exit, &resumed.err[..]), (Exit::Undecided, ""), "{}", resumed.out);
    }
}

#[test]
fn a_run_that_is_killed_leaves_the_old_report() {
    let project = Project::new(LONG);
    let mut running = start_long(&project);
    running.0.kill().unwrap();
    running.0.wait().unwrap();
    assert_eq!(project.read("report.json"), "old");
    let lines = project.read("lines.jsonl");
    assert!(lines.lines().all(|line| serde_json::from_str::<serde_json::Value>(line).is_ok()), "{lines}");
}

#[test]
fn a_run_that_is_killed_has_written_a_failure_behind_an_unfinished_check() {
    let project = Project::new(&format!("{LONG}{RED}"));
    let mut running =
        start(&project, &["check", "--threads=2", "--max-time=1m", "--artifacts=out", "--trace-dir=runs"]);
    let lines = BufReader::new(running.0.stderr.take().unwrap()).lines().map(Result::unwrap);
    let mut log = String::new();
    let opened = lines.inspect(|line| log += line).find_map(|line| Some(line.split_once(" explore ")?.1.to_owned()));
    running.0.kill().unwrap();
    assert_eq!(running.0.wait().unwrap().code(), None, "{log}");
    assert!(log.contains("counters: red") && log.contains("violated"), "{log}");
    assert_eq!(project.run(&["replay", &opened.unwrap()]).exit, Exit::Expected);
    for folder in ["out", "runs"] {
        let mut files = project.path(folder).read_dir().unwrap().map(|file| file.unwrap().path());
        let trace = files.find(|file| file.extension().unwrap() == "json").unwrap();
        assert_eq!(project.run(&["replay", trace.to_str().unwrap()]).exit, Exit::Expected);
    }
}

#[test]
fn an_endless_check_holds_up_no_other_on_one_thread() {
    let project = Project::new(&format!("{LONG}{RED}"));
    let mut running = start(&project, &["check", "--threads=1", "--memory=2G"]);
    let mut lines = BufReader::new(running.0.stderr.take().unwrap()).lines().map(Result::unwrap);

    let first = lines.find(|line| line.contains("counters: red") || line.contains("UNDECIDED")).unwrap();
    running.0.kill().unwrap();
    assert!(first.contains("FAILED"), "{first}");
    assert_eq!(running.0.wait().unwrap().code(), None, "the long check had ended");
}

#[test]
fn a_run_that_is_killed_before_its_first_checkpoint_can_be_resumed() {
    let project = Project::new(GREEN);
    project.write("kept/counters.green.checkpoint/level-00000.tmp", "a par");
    let ran = project.run(&["check", "--resume", "kept"]);
    assert_eq!(ran.exit, Exit::Expected, "{}", ran.out);
    assert_eq!(ran.err, "counters: no checkpoint of `green`: it starts from the beginning\n");
}

#[test]
fn a_second_run_in_a_checkpoint_folder_is_refused() {
    let project = Project::new(LONG);
    let running = start_long(&project);
    for option in ["--checkpoint", "--resume"] {
        let second = project.run(&["check", option, "kept", "--name", "long"]);
        assert_eq!((second.exit, &second.out[..]), (Exit::Usage, ""));
        assert!(second.err.contains("another run is using this folder"), "{}", second.err);
    }
    running.signal("TERM");
    assert_eq!(running.end().0, Some(130));
    is_reported(&project);
}

const HANGS: &str = "[[check]]\nname = \"small\"\n\n[[check]]\nname = \"hangs\"\ndeviations = [\"hang\"]\n";

/// Starts a run, and waits until its small check has ended and the other one is stuck.
fn start_stuck(project: &Project) -> Running {
    let running = start(project, &["check", "--threads=2", "--output=json=report.json", "--output=jsonl=lines.jsonl"]);
    until("code that does not return", || project.path("stuck").exists());
    until_small_has_ended(project);
    running
}

#[test]
fn a_handler_that_never_returns_is_named_and_left_behind() {
    let sentence = "`on_timeout` of counter";
    let project = Project::new(HANGS);
    let running = start_stuck(&project);
    running.signal("INT");
    let (code, err) = running.end();
    assert_eq!(code, Some(130), "{err}");
    assert!(err.contains(sentence) && err.contains("has not returned for"), "{err}");
    assert!(project.read("report.json").contains(sentence));
    // In an unattended run the time limit does the same, and the other checks are run.
    let project = Project::new(&format!("{HANGS}limits = {{ time = \"1s\" }}\n"));
    let args = ["check", "--threads", "1", "--output", "json=report.json"];
    let (code, err) = start(&project, &args).end();
    assert_eq!(code, Some(3), "{err}");
    let report: serde_json::Value = serde_json::from_str(&project.read("report.json")).unwrap();
    assert_eq!((&report["checks"][0]["exit"], &report["checks"][1]["ended"]), (&"expected".into(), &"cut-time".into()));
}

/// The stuck code is not a handler, so only a second request ends the run.
#[test]
fn a_second_request_does_not_wait() {
    let project = Project::new(&HANGS.replace("\"hang\"", "\"freeze\""));
    let mut running = start_stuck(&project);
    running.signal("INT");

    // After this note, a signal counts as a second request.
    let mut stderr = running.0.stderr.take().unwrap();
    let reader = std::thread::spawn(move || {
        let note = BufReader::new(&mut stderr).lines().map(Result::unwrap).find(|line| line.contains("waiting for"));
        (note.unwrap_or_default(), stderr)
    });
    until("the note that the run waits", || reader.is_finished());
    let (note, stderr) = reader.join().unwrap();
    running.0.stderr = Some(stderr);

    // A handler would be abandoned within this time. The search never ends, so a longer wait has the same result.
    wait(2_000);
    assert!(running.0.try_wait().unwrap().is_none(), "a search is waited for");
    running.signal("INT");
    let (code, err) = running.end();
    assert_eq!(code, Some(130), "{err}");
    assert!(note.contains("interrupted; waiting for 1 check to end"), "{note}");
    assert!(project.read("report.json").contains("cut-interrupted"));
}

#[cfg(target_os = "linux")]
#[test]
fn the_memory_limit_counts_what_protocol_code_allocates() {
    let project =
        Project::new("[[check]]\nname = \"fat\"\ndeviations = [\"hoard\"]\nparams = { nodes = 1, limit = 500 }\n");
    let (code, err) = start(&project, &["check", "--memory", "50M", "--output", "json=report.json"]).end();
    assert_eq!(code, Some(3), "{err}");
    let report: serde_json::Value = serde_json::from_str(&project.read("report.json")).unwrap();
    assert_eq!(report["checks"][0]["ended"], "cut-memory");
    let megabytes = 2 * report["checks"][0]["statistics"]["distinct"].as_u64().unwrap();
    assert!((30..200).contains(&megabytes), "{megabytes}");
}

#[test]
fn a_limit_on_file_size_ends_a_search_on_disk_with_a_report() {
    let project = Project::new(LONG);
    let args = ["check", "--name=long", "--memory=1M", "--disk=states", "--output=text=/dev/stderr"];
    let (code, err) = start_with_full_disk(&project, &args, 1).end();
    assert_eq!(code, Some(3), "{err}");
    assert!(err.contains("cannot write states") && err.contains("undecided"), "{err}");
}

#[cfg(target_os = "linux")]
#[test]
fn the_memory_limit_holds_for_logs_histories_and_audits() {
    let project = Project::new("[[check]]\nname = \"wide\"\nparams = { nodes = 4, limit = 1000 }\n");
    project.write("log", "{\"node\": \"counter0\", \"event\": \"timeout\"}\n".repeat(1_000_000));
    let call = "{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read}\n";
    project.write("history", call.repeat(200_000));
    for command in ["trace check log --protocol=counters", "history check history --model=register"] {
        let args: Vec<&str> = command.split(' ').chain(["--memory=16M"]).collect();
        let (code, err) = start(&project, &args).end();
        assert!(code == Some(3) && err.contains("memory was reached before the end"), "{command}: {code:?} {err}");
    }
    let ran = project.run(&["audit", "--max-states=1000000000", "--memory=256K"]);
    assert!(ran.exit == Exit::Undecided && ran.out.contains("undecided in 1 more"), "{ran:?}");
}

#[test]
fn kills_signals_and_full_disks_lose_no_result() {
    const IN_A_ROW: u32 = 5;
    const SPEC: &str = "[[check]]\nname = \"cube\"\nparams = { nodes = 4, limit = 20 }\n";
    let args = ["check", "--threads", "2", "--resume", "kept", "--every", "5ms", "--output", "json=report.json"];
    let fresh = || {
        let project = Project::new(SPEC);
        std::fs::create_dir(project.path("kept")).unwrap();
        project.write("report.json", "{}");
        project
    };
    let report = |project: &Project| serde_json::from_str::<serde_json::Value>(&project.read("report.json")).unwrap();
    let finish = |project: &Project| {
        let (code, err) = start(project, &args).end();
        assert_eq!(code, Some(0), "{err}");
        let statistics = &report(project)["checks"][0]["statistics"];
        ["distinct", "generated", "widths"].map(|key| statistics[key].clone())
    };
    let started = Instant::now();
    let expected = finish(&fresh());
    assert_eq!(expected[0], 21_u64.pow(4));
    let delay_ms_max = started.elapsed().as_millis() as u64 / 2 + 1;

    let disruptions = 20 * multiple();
    let mut random = ChaCha8Rng::seed_from_u64(first_seed() + 1);
    let mut resumed = 0;
    for row in 0..disruptions / IN_A_ROW {
        let project = fresh();
        let is_kept = || project.path("kept/counters.cube.checkpoint/checkpoint").exists();
        for _ in 0..IN_A_ROW {
            let was_kept = is_kept();
            let is_full = random.next_u32() % 3 == 0;
            let running = if is_full {
                start_with_full_disk(&project, &args, random.next_u32() % 40)
            } else if row > 0 && resumed == 0 {
                // No run has reached a checkpoint at the speed of this machine, so this one lives until it has one.
                let running = start(&project, &args.map(|arg| if arg == "5ms" { "1ms" } else { arg }));
                until("a checkpoint", is_kept);
                running
            } else {
                start(&project, &args)
            };
            wait(random.next_u64() % delay_ms_max);
            running.signal(["KILL", "TERM", "INT"][random.next_u32() as usize % 3]);
            let (code, err) = running.end();
            // Whatever happened, the report is a complete document: the old one or the new one.
            let reported = report(&project)["exit"]["code"].clone();
            if let (Some(code), false) = (code, is_full) {
                assert!([0, 130].contains(&code) && reported == code, "{code}, {reported}: {err}");
            }
            assert!(!err.contains("panicked"), "{err}");
            assert!(is_kept() || !was_kept, "the checkpoint is lost: {err}");
            resumed += u32::from(was_kept);
        }
        assert_eq!(finish(&project), expected);
    }
    assert!(resumed > 0, "no run got as far as a checkpoint");
}
