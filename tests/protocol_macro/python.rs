//! The models in `python/examples` have the states of the same models in Rust.

use quorate::__private::testing::Loader;
use quorate::cluster::{Entry, entry};
use quorate_test_support::root;

use crate::{assert_same, twins};

fn assert_twins(file: &str, twin: &dyn Entry, options: &[&str]) {
    let model = Loader::default().load(&root().join("python/examples").join(file)).unwrap();
    assert_same(&model.entry().unwrap(), twin, options);
}

#[test]
fn the_counter_has_the_states_of_its_twin() {
    // A client in Python disowns its calls at a restart, and its twin does not. `test_oracle.py` covers such crashes.
    let crash = r#"--crashes {total=1,of=["server"]} --keep-going"#;
    let options = ["", "-p clients=3 --keep-going", crash, "--duplicates 1 --loss 1 --keep-going"];
    assert_twins("counter.py", entry::<twins::counter::Counter>(), &options);
}

#[test]
fn two_phase_commit_has_the_states_of_its_twin() {
    let within_steps = r#"--crashes {total=1,within_steps="messages"} --keep-going"#;
    let options = ["", "-p participants=3", "-p participants=3 --reduce symmetry", "--network fifo", within_steps];
    assert_twins("two_phase.py", entry::<twins::two_phase::TwoPhase>(), &options);
}

#[test]
fn paxos_has_the_states_of_its_twin() {
    let options = [
        "",
        "--reduce symmetry",
        "-p acceptors=2 --crashes 1",
        "-p acceptors=1 --crashes 1 --deviation promise-not-saved",
    ];
    assert_twins("paxos.py", entry::<twins::paxos::Paxos>(), &options);
}
