//! The gallery of mistakes: each documented run is real, and stored files may use former names.
//!
//! The first release wrote the files that these tests open in `tests/released/library`.

use std::collections::BTreeSet;
use std::fs;

use quorate::__private::testing::protocol_page;
use quorate::trace::confirm;
use quorate_core::cluster::find_entry;
use quorate_core::trace::{Code, Trace};
use quorate_models::CATALOGUE;
use quorate_test_support::{released, root};

use crate::binary::Empty;
use crate::catalogue::is_flawed;
use crate::library::manifest;

#[test]
fn each_module_starts_with_a_command_that_shows_its_mistake() {
    let empty = Empty::new("gallery-runs");
    for name in CATALOGUE.iter().filter(|entry| is_flawed(**entry)).map(|entry| entry.card().name) {
        let module = root().join("models/gallery").join(name.replace('-', "_"));
        let file = if module.is_dir() { module.join("mod.rs") } else { module.with_extension("rs") };
        let source = fs::read_to_string(file).unwrap();
        let (head, _) = source.split_once("//! # What is wrong").expect(name);
        let command = head.lines().find_map(|line| line.strip_prefix("//! quorate ")).expect(name);
        let args: Vec<&str> = command.split(' ').collect();
        assert_eq!(args[..3], ["check", name, "--property"]);
        let steps = head.split_once("The shortest counterexample has ").expect(name).1.split(' ').next().unwrap();
        let (_, out, err) = empty.run(&args);
        assert!(out.contains(&format!("{} is violated after {steps} step", args[3])), "{command}\n{out}{err}");
    }
}

#[test]
fn no_two_protocols_share_a_name_or_alias() {
    let mut names: BTreeSet<&str> = CATALOGUE.iter().map(|entry| entry.card().name).collect();
    for alias in CATALOGUE.iter().flat_map(|entry| entry.aliases()) {
        assert!(names.insert(alias), "{alias}");
    }
}

#[test]
fn each_former_name_in_a_spec_means_the_protocol_of_the_changelog() {
    let empty = Empty::new("gallery-former");
    let changelog = fs::read_to_string(root().join("CHANGELOG.md")).unwrap();
    let rows = changelog.lines().filter_map(|line| line.strip_circumfix("| the protocol `", "` |"));
    let renamed = Vec::from_iter(rows.filter_map(|row| row.split_once("` | `")));
    assert_eq!(renamed.len(), 17);

    for (former, current) in renamed {
        fs::write(empty.0.join("a.toml"), format!("protocol = '{former}'\n[[check]]\nname = 'a'\n")).unwrap();
        let (_, out, err) = empty.run(&["check", "a.toml", "--max-states", "1", "--output", "json"]);
        assert!(out.contains(&format!("\"protocol\": \"{current}\"")), "{former}: {out}{err}");
    }
}

#[test]
fn a_protocol_takes_precedence_over_a_folder_of_its_name() {
    let empty = Empty::new("gallery-commands");
    fs::create_dir(empty.0.join("raft-no-terms")).unwrap();
    for (args, exit) in
        [(["check", "raft-no-terms"], 1), (["simulate", "raft-no-terms"], 1), (["show", "Raft_No_Terms"], 0)]
    {
        let (code, out, err) = empty.run(&args);
        assert!(code == Some(exit) && out.contains("raft-no-terms"), "{args:?}: {out}{err}");
    }
}

#[test]
fn the_binary_contains_the_specs_of_the_gallery() {
    let (code, out, err) =
        Empty::new("gallery-specs").run(&["check", "--name", "two leaders, and no message delivered"]);
    assert!(code == Some(0) && out.contains("raft-leader-on-silence"), "{out}{err}");
}

#[test]
fn the_page_of_a_protocol_names_its_spec_in_the_gallery() {
    let entry = find_entry(CATALOGUE, "raft-no-terms").unwrap();
    let page = protocol_page(entry, &manifest(entry).checks);
    assert!(page.contains("`quorate check specs/gallery/raft-no-terms.toml`"), "{page}");
}

#[test]
fn a_released_trace_replays_although_name_and_evidence_have_changed() {
    let empty = Empty::new("gallery-trace");
    released::copy("library", &empty.0);
    let file = empty.0.join("trace.json");
    let trace = Trace::parse(&fs::read_to_string(&file).unwrap(), "trace.json").unwrap();
    let (code, out, err) = empty.run(&["replay", file.to_str().unwrap()]);
    assert!(code == Some(0) && !out.contains(&trace.evidence), "{out}{err}");
    confirm(CATALOGUE, &Code::of_trace(&trace, CATALOGUE).unwrap()).unwrap();
}

#[test]
fn a_released_spec_resumes_from_its_released_checkpoint() {
    let empty = Empty::new("gallery-checkpoint");
    released::copy("library", &empty.0);
    let resume = ["check", "spec.toml", "--resume", "."];
    // The checkpoint has 55 states, to depth 4. A search from the start would stop sooner.
    let (_, out, err) = empty.run(&[&resume[..], &["--max-depth", "2"]].concat());
    assert!(out.contains(" 55 states"), "{out}{err}");
    let (code, out, err) = empty.run(&resume);
    assert!(code == Some(0) && out.contains("5,929"), "{out}{err}");
}
