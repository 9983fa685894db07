//! The files of all releases still open.
//!
//! `tests/released` has a protocol, a spec, a trace and a checkpoint from the first release, and the
//! report of a share from version 0.1.0. A folder for each release has a file of every kind that its build of that
//! protocol wrote or read. Its README says how they were made.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use quorate::__private::testing::Session;
use quorate::exit::Exit;
use quorate_test_support::released;
use serde_json::Value as Json;
use tempfile::TempDir;

#[allow(dead_code, reason = "the example as it was released, with what its own tests use")]
#[path = "../released/counter.rs"]
mod counter;

fn copy_of(subfolder: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    released::copy(subfolder, folder.path());
    folder
}

fn run(folder: &Path, command: &[&str]) -> (Exit, String) {
    let session = Session { folder: folder.to_owned(), ..Session::new(counter::CATALOGUE) };
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let exit = session.run(command, &mut out, &mut err);
    (exit, String::from_utf8([out, err].concat()).unwrap())
}

/// The counter's clients repeat no request. The releases that wrote these files had no crash that loses one.
#[track_caller]
fn assert_only_a_lost_request_fails((exit, text): &(Exit, String)) {
    assert_eq!(*exit, Exit::Differs, "{text}");
    assert!(text.contains("1 FAILED") && text.contains("server crashes at step 1, `Read` to server is lost"), "{text}");
}

#[test]
fn a_manifest_is_as_expected() {
    assert_only_a_lost_request_fails(&run(copy_of("").path(), &["check", "counter.toml"]));
}

#[test]
fn a_trace_is_confirmed() {
    let (exit, text) = run(copy_of("").path(), &["replay", "trace.json"]);
    assert_eq!(exit, Exit::Expected, "{text}");
}

#[test]
fn search_resumes_from_a_released_checkpoint() {
    let folder = copy_of("");
    let check = ["check", "counter.toml", "--name", "three clients, and the server crashes", "--resume", "checkpoint"];
    let resumed = run(folder.path(), &check);
    assert_only_a_lost_request_fails(&resumed);

    let text = resumed.1.replace("again: ", "");
    // The count matches a full run of the released program, and the search did not start over.
    assert!(text.contains(" 2,427 ") && !text.contains("again") && !text.contains("begins now"), "{text}");
}

#[test]
fn a_share_of_checks_is_merged() {
    let (exit, text) = run(copy_of("").path(), &["report", "merge", "share.json"]);
    assert_eq!(exit, Exit::Expected, "{text}");
    assert!(text.contains("1 as expected"), "{text}");
}

#[test]
fn the_reports_of_shares_of_0_9_are_merged_with_a_note_about_their_code() {
    let folder = copy_of("0.9");
    for (files, expected) in [
        ("share.json", "2 as expected"),
        ("walks.json", "no-lost-update"),
        ("former/share-2.json former/share-1.json", "as expected"),
    ] {
        let (exit, text) = run(folder.path(), &Vec::from_iter(["report", "merge"].into_iter().chain(files.split(' '))));
        assert!(exit == Exit::Expected && text.contains(expected), "{files}\n{text}");
        assert!(text.contains("another release has written these shares"), "{files}\n{text}");
    }
}

/// A build with the version of a share merges it only if it is the executable that wrote it.
fn mark_as_released(share: &Path) {
    let text = fs::read_to_string(share).unwrap();
    fs::write(share, text.replacen(r#""quorate": "0.10.0""#, r#""quorate": "0.10.0+released""#, 1)).unwrap();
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
    let later = ["0.1", "0.2", "0.3", "0.4", "0.5", "0.6", "0.7", "0.8", "0.9", "0.10"];
    for (release, command_count) in [("0.1-preview", 5)].into_iter().chain(later.map(|it| (it, commands.len()))) {
        let folder = copy_of(release);
        if release == "0.10" {
            mark_as_released(&folder.path().join("share.json"));
            mark_as_released(&folder.path().join("walks.json"));
        }

        for (command, expected) in &commands[..command_count] {
            let scratch = tempfile::tempdir().unwrap();
            let words =
                command.split(' ').map(|word| if word == "SCRATCH" { scratch.path().to_str().unwrap() } else { word });
            let (exit, text) = run(folder.path(), &Vec::from_iter(words));
            let is_ignored = text.contains("starts again") || text.contains("no checkpoint");
            assert!(exit == Exit::Expected && text.contains(expected) && !is_ignored, "{release}: {command}\n{text}");
        }
    }
}

#[test]
fn the_specs_of_growth_and_of_a_scenario_pass() {
    let folder = copy_of("0.8");
    assert_only_a_lost_request_fails(&run(folder.path(), &["check", "grown.toml"]));

    let (exit, text) = run(folder.path(), &["check", "scenario.toml"]);
    assert!(exit == Exit::Expected && text.contains("1 as expected"), "{text}");
}

fn read_json(file: &Path) -> Json {
    serde_json::from_str(&fs::read_to_string(file).unwrap()).unwrap()
}

#[test]
fn the_commands_in_a_report_of_growth_have_its_verdicts() {
    let folder = copy_of("0.8");
    let report = read_json(&folder.path().join("growth.json"));

    let mut command_count = 0;
    for property in report["properties"].as_array().unwrap() {
        for (verdict, expected) in [("holds", Exit::Expected), ("violated", Exit::Differs)] {
            for instance in property[verdict].as_array().unwrap() {
                let former_crash = "--crashes 1,in_flight=kept,within_steps=late-saves ";
                let command = instance["command"].as_str().unwrap().replace("--crashes 1 ", former_crash);
                let (exit, text) = run(folder.path(), &Vec::from_iter(command.split(' ').skip(1)));
                assert_eq!(exit, expected, "{command}\n{text}");
                command_count += 1;
            }
        }
    }
    assert_eq!(command_count, 12);
}

/// Whether `new` has each key of `old`, with a value of the same type. Lists may differ in their length and order.
fn has_keys_of(new: &Json, old: &Json) -> bool {
    match (new, old) {
        (Json::Object(new), Json::Object(old)) => {
            old.iter().all(|(key, old)| new.get(key).is_some_and(|new| has_keys_of(new, old)))
        }
        (Json::Array(new), Json::Array(old)) => {
            new.is_empty() || old.first().is_none_or(|old| new.iter().any(|new| has_keys_of(new, old)))
        }
        _ => std::mem::discriminant(new) == std::mem::discriminant(old),
    }
}

/// Only scripts read such a report.
#[test]
fn a_report_of_growth_keeps_its_keys() {
    let folder = copy_of("0.8");
    let (exit, text) =
        run(folder.path(), &["check", "counter", "--grow=1", "--work", "1", "--output", "json=new.json"]);
    assert_eq!(exit, Exit::Differs, "{text}");

    let [new, old] = ["new.json", "growth.json"].map(|name| read_json(&folder.path().join(name)));
    assert_eq!((&new["format"], &new["version"]), (&old["format"], &old["version"]));
    assert!(has_keys_of(&new, &old), "{new:#}");
}

#[test]
fn a_released_file_is_stored_once() {
    let files = released::stored_files();
    let mut first_names = BTreeMap::new();
    let mut lines = String::new();

    for file in &files {
        let first = *first_names.entry(fs::read(released::folder().join(file)).unwrap()).or_insert(file);
        if first != file {
            lines += &format!("{} = {}\n", file.display(), first.display());
        }
    }
    assert!(lines.is_empty(), "add these lines to tests/released/identical.txt, and delete each first file:\n{lines}");
}
