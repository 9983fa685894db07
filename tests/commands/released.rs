//! Programs and files of all releases still work.
//!
//! `tests/released` has a protocol, a program, a spec, a trace and a checkpoint from the first release, and the
//! report of a share from version 0.1.0. A folder for each release has a file of every kind that its build of that
//! protocol wrote or read. Never change them.

use std::path::{Path, PathBuf};

use quorate::cli::Session;
use quorate::engine::Verdict;
use quorate::exit::Exit;
use quorate::model::{Deviations, Protocol};

#[path = "../released/api.rs"]
mod api;
#[allow(dead_code, deprecated, reason = "the example as it was released, with what its own tests use")]
#[path = "../released/counter.rs"]
mod counter;

fn released() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released")
}

fn run(folder: &Path, command: &[&str]) -> (Exit, String) {
    let session = Session { folder: folder.to_owned(), ..Session::new(counter::CATALOGUE) };
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let exit = session.run(command, &mut out, &mut err);
    (exit, String::from_utf8([out, err].concat()).unwrap())
}

#[test]
fn a_program_compiles_and_finds_the_same() {
    assert_eq!(api::lamp(), (4, [Verdict::Violated, Verdict::Holds]));
    let counter = counter::Counter::new(counter::Params { clients: 2 }, Deviations::default()).unwrap();
    assert_eq!(api::states(counter), 49);
}

#[test]
fn a_manifest_is_as_expected() {
    let (exit, text) = run(&released(), &["check", "counter.toml"]);
    assert_eq!(exit, Exit::Expected, "{text}");
}

#[test]
fn a_trace_is_confirmed() {
    let (exit, text) = run(&released(), &["replay", "trace.json"]);
    assert_eq!(exit, Exit::Expected, "{text}");
}

#[test]
fn search_resumes_from_a_released_checkpoint() {
    let folder = tempfile::tempdir().unwrap();
    let name = "counter.three-clients-and-the-server-crashes.checkpoint";
    let kept = folder.path().join("kept").join(name);
    std::fs::create_dir_all(&kept).unwrap();
    for file in released().join("checkpoint").join(name).read_dir().unwrap().map(Result::unwrap) {
        std::fs::copy(file.path(), kept.join(file.file_name())).unwrap();
    }
    std::fs::copy(released().join("counter.toml"), folder.path().join("counter.toml")).unwrap();
    let check = ["check", "counter.toml", "--name", "three clients, and the server crashes", "--resume", "kept"];
    let (exit, text) = run(folder.path(), &check);
    assert_eq!(exit, Exit::Expected, "{text}");
    // The count matches a full run of the released program, and the search did not start over.
    assert!(text.contains(" 2,427 ") && !text.contains("again") && !text.contains("begins now"), "{text}");
}

#[test]
fn a_share_of_checks_is_merged() {
    let (exit, text) = run(&released(), &["report", "merge", "share.json"]);
    assert_eq!(exit, Exit::Expected, "{text}");
    assert!(text.contains("1 as expected"), "{text}");
}

#[test]
fn a_file_of_every_kind_from_every_release_opens() {
    let commands = [
        ("check spec.toml", "as expected"),
        ("replay trace.json", "confirmed"),
        ("replay code.q1", "confirmed"),
        ("replay report.json", "confirmed"),
        ("check counter --resume saved --checkpoint SCRATCH", "49 distinct states"),
        ("report merge share.json", "2 as expected"),
        ("report merge walks.json", "no-lost-update"),
        ("trace check log.ndjson --protocol counter --mapping mapping.toml", "accepted"),
    ];
    // The first release had neither shares nor logs.
    let later = ["0.1", "0.2", "0.3", "0.4", "0.5", "0.6", "0.7", "0.8"].map(|release| (release, commands.len()));
    for (release, command_count) in [("0.1-preview", 5)].into_iter().chain(later) {
        for (command, expected) in &commands[..command_count] {
            let scratch = tempfile::tempdir().unwrap();
            let words =
                command.split(' ').map(|word| if word == "SCRATCH" { scratch.path().to_str().unwrap() } else { word });
            let (exit, text) = run(&released().join(release), &Vec::from_iter(words));
            let is_ignored = text.contains("starts again") || text.contains("no checkpoint");
            assert!(exit == Exit::Expected && text.contains(expected) && !is_ignored, "{release}: {command}\n{text}");
        }
    }
}

/// A private field decides whether a type has these traits, so an edit can remove them unnoticed.
#[test]
fn types_with_locks_can_still_be_used_in_catch_unwind() {
    fn survives_a_panic<T: std::panic::UnwindSafe + std::panic::RefUnwindSafe>() {}

    survives_a_panic::<quorate::system::Interner<u32>>();
    survives_a_panic::<quorate::system::PairInterner>();
    survives_a_panic::<quorate::external::Model>();
}
