//! Files that releases wrote for the library, and for models in Python.

use quorate::__private::testing::Loader;
use quorate::cluster::Entry;
use quorate::external::register_stores;
use quorate_core::trace::{Replay, Trace, replay, retake};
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
