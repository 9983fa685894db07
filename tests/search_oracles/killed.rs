//! A search that is killed and resumed by another process gives the same result as an uninterrupted one.
//!
//! The test runs its own binary as a child process, which does one search and writes the result.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Checkpoints, Decisions, Paths, Resources, Settings, Silent};
use quorate_core::model::{Budget, Crashes, Environment};
use quorate_test_support::search::explore_with;
use serde_json::json;

use crate::peers::two_phase::{Kind, TwoPhase};

/// The environment variable with the child's working folder.
const FOLDER: &str = "QUORATE_TEST_KILLED_IN";
/// With this variable, the child writes a checkpoint after each level.
const IS_EAGER: &str = "QUORATE_TEST_KILLED_EAGER";
const KILLS: u64 = 20;

/// The result as text, without timing and memory figures.
fn summary(decisions: &Decisions) -> String {
    let mut statistics = decisions.statistics().clone();
    (statistics.elapsed_us, statistics.graph_us, statistics.peak_bytes) = (0, 0, 0);
    // States are numbers that differ from run to run.
    let finding =
        |finding: &quorate_core::engine::Finding| (finding.depth, finding.path.as_ref().map(|path| path.steps.clone()));
    let findings: Vec<_> = decisions.findings().iter().map(|found| found.as_ref().map(finding)).collect();
    format!("{:?} {findings:?} {statistics:?}", decisions.first().ended)
}

/// The child process. It resumes from the folder's checkpoint if there is one.
#[test]
fn a_child_that_searches() {
    let Some(folder) = std::env::var_os(FOLDER).map(PathBuf::from) else { return };
    let crashes = Crashes { total: Budget::AtMost(1), ..Crashes::default() };
    let environment = Environment { crashes, ..Environment::default() };
    let cluster = AnyCluster::of(TwoPhase { participants: 4, kind: Kind::Asked }, &environment).unwrap();
    let kept = folder.join("kept");
    let checkpoints = Checkpoints {
        every: Duration::from_millis(if std::env::var_os(IS_EAGER).is_some() { 0 } else { 3 }),
        identity: json!({ "participants": 4 }),
        resume: kept.join("checkpoint").exists().then(|| kept.clone()),
        folder: kept,
    };
    let settings = Settings { threads: 2, paths: Paths::All, ..Settings::default() };
    let decisions = explore_with(&cluster, &settings, &Silent, Some(&checkpoints), Resources::default()).unwrap();
    std::fs::write(folder.join("result.tmp"), summary(&decisions)).unwrap();
    std::fs::rename(folder.join("result.tmp"), folder.join("result")).unwrap();
}

fn start(folder: &Path, is_eager: bool) -> Child {
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.args(["--exact", "killed::a_child_that_searches"]).env(FOLDER, folder);
    if is_eager {
        child.env(IS_EAGER, "1");
    }
    child.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap()
}

fn empty(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("killed").join(name);
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).unwrap();
    folder
}

fn read(folder: &Path) -> String {
    std::fs::read_to_string(folder.join("result")).unwrap()
}

#[test]
#[allow(clippy::disallowed_methods, reason = "the kills are spread over the run time")]
fn killed_search_resumes_to_the_same_result() {
    let alone = empty("alone");
    let begun = std::time::Instant::now();
    assert!(start(&alone, false).wait().unwrap().success());
    let (alone, whole_us) = (read(&alone), begun.elapsed().as_micros() as u64);
    let mut resumed_count = 0;
    for kill in 0..KILLS {
        let folder = empty(&kill.to_string());
        let must_keep = kill % 2 == 1;
        let mut child = start(&folder, must_keep);
        let is_kept = || folder.join("kept/checkpoint").exists();
        // Every second child lives until it has written a checkpoint, however slow or fast the machine is.
        while must_keep && !is_kept() && child.try_wait().unwrap().is_none() {
            std::thread::sleep(Duration::from_millis(1));
        }
        // Spread the kills over the whole run.
        std::thread::sleep(Duration::from_micros(whole_us * (kill * 7 % KILLS) / KILLS));
        child.kill().unwrap();
        child.wait().unwrap();
        resumed_count += u64::from(is_kept());
        assert!(start(&folder, false).wait().unwrap().success(), "kill {kill}");
        assert_eq!(read(&folder), alone, "kill {kill}");
        std::fs::remove_dir_all(folder).unwrap();
    }
    // How many more depends on the machine.
    assert!(resumed_count >= KILLS / 2, "only {resumed_count} of {KILLS} had a checkpoint");
}
