//! Files that releases wrote for the library, and for models in Python.

use quorate::__private::testing::Loader;
use quorate::cluster::Entry;
use quorate::external::register_stores;
use quorate_core::trace::{Replay, Trace, confirm, replay, retake};
use quorate_models::CATALOGUE;
use quorate_test_support::released;

use crate::binary::Empty;

#[test]
fn a_trace_with_the_former_names_of_tasks_is_confirmed() {
    register_stores(quorate_stores::python::answer);
    let Empty(folder) = &Empty::new("released-tasks");
    released::copy("python/0.4/tasks", folder);
    let entry = Loader::default().load(&folder.join("model.py")).unwrap().entry().unwrap();
    let mut trace = Trace::parse(&std::fs::read_to_string(folder.join("trace.json")).unwrap(), "trace.json").unwrap();
    let system = entry.build(&trace.instance).unwrap();
    let property_ix = system.properties().iter().position(|card| card.name == trace.property).unwrap();
    assert!(retake(&*system, &trace, property_ix).1.is_none());
    assert!(matches!(replay(&*system, &trace, property_ix), Replay::Confirmed { .. }));
    trace.steps.reverse();
    assert!(!matches!(replay(&*system, &trace, property_ix), Replay::Confirmed { .. }));
}

#[test]
fn a_spec_a_trace_and_a_checkpoint_of_raft_open() {
    let folder = Empty::new("released-raft");
    released::copy("library/0.8", &folder.0);

    // The checkpoint has 56 states, to depth 4. A search from the start would stop sooner.
    let resume = ["check", "spec.toml", "--name", "one term", "--resume", "saved"];
    let (_, out, err) = folder.run(&[&resume[..], &["--max-depth", "2"]].concat());
    assert!(out.contains(" 56 states"), "{out}{err}");

    for command in [&resume[..], &["check", "spec.toml"], &["replay", "trace.json"]] {
        let (code, out, err) = folder.run(command);
        assert_eq!(code, Some(0), "{out}{err}");
    }
}

#[test]
fn the_code_of_each_protocol_of_0_10_is_confirmed() {
    let codes = std::fs::read_to_string(released::folder().join("library/0.10/codes.txt")).unwrap();
    assert_eq!(codes.lines().count(), 85);

    let errors = Vec::from_iter(codes.lines().filter_map(|line| {
        let (protocol, code) = line.split_once(' ').unwrap();
        confirm(CATALOGUE, code).err().map(|error| format!("{protocol}: {error}"))
    }));
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[test]
fn the_report_and_the_checkpoints_of_locks_of_0_10_open() {
    let folder = Empty::new("released-locks");
    released::copy("library/0.10/locks", &folder.0);

    // A search from the start would end after one step.
    for (command, expected_code, expected, count) in [
        ("replay report.json", 0, "confirmed", 3),
        ("check spec.toml --resume saved --max-depth 1", 3, "no violation in the first 4 steps", 3),
        ("check spec.toml --resume saved", 0, "3 as expected", 1),
    ] {
        let (code, out, err) = folder.run(&Vec::from_iter(command.split(' ')));
        let found = Vec::from_iter(out.split_whitespace()).join(" ").matches(expected).count();
        assert_eq!((code, found), (Some(expected_code), count), "{command}\n{out}{err}");
    }
}
