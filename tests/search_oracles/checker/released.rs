//! Runs that a release has saved of a plain model. Their states and actions are `Debug` texts.

#[path = "../../released/0.3/stateright/model.rs"]
mod model;

use quorate_core::foreign::Route;
use quorate_core::trace::{Code, Replay, Trace, retake, story};
use quorate_test_support::released;

#[test]
fn traces_and_codes_of_a_release_still_open_and_replay() {
    assert_replays("0.3/stateright");
    assert_replays("0.8/stateright");
}

fn assert_replays(subfolder: &str) {
    let folder = tempfile::tempdir().unwrap();
    released::copy(subfolder, folder.path());

    let system = Route::plain(model::Jugs, None).replay(None).into_system();
    for (property_ix, name) in ["never-four", "one"].into_iter().enumerate() {
        let file = folder.path().join(name);
        let read = |extension: &str| std::fs::read_to_string(file.with_extension(extension)).unwrap();
        let trace = Trace::parse(&read("json"), name).unwrap();
        assert!(story(&trace).contains("Pour { litres: 3 }"));
        let (replayed, path) = retake(&*system, &trace, property_ix);
        assert!(matches!(replayed, Replay::Confirmed { steps, .. } if steps == trace.steps.len()), "{replayed:?}");
        assert_eq!(Code::parse(&read("q1")).unwrap().follow(&*system).unwrap().states, path.unwrap().states);
    }
}
