//! Stored runs of models in Python, through the functions that a program would call.

use quorate::cluster::Entry;
use quorate::external::{Loader, register_stores};
use quorate::trace::{Replay, Trace, replay, retake};
use quorate_test_support::root;

#[test]
fn a_trace_with_the_former_names_of_tasks_is_confirmed() {
    register_stores(quorate_stores::python::answer);
    let folder = root().join("python/tests/released/0.4/tasks");
    let entry = Loader::default().load(&folder.join("model.py")).unwrap().entry().unwrap();
    let mut trace = Trace::parse(&std::fs::read_to_string(folder.join("trace.json")).unwrap(), "trace.json").unwrap();
    let system = entry.build(&trace.instance).unwrap();
    let property_ix = system.properties().iter().position(|card| card.name == trace.property).unwrap();
    assert!(retake(&*system, &trace, property_ix).1.is_none());
    assert!(matches!(replay(&*system, &trace, property_ix), Replay::Confirmed { .. }));
    trace.steps.reverse();
    assert!(!matches!(replay(&*system, &trace, property_ix), Replay::Confirmed { .. }));
}
