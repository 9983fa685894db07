//! Long logs: lost messages, and states that the search forgets.

use quorate::exit::Exit;
use quorate::trace::Code;
use quorate_models::CATALOGUE;

use super::{assert_accepted, assert_ends, assert_rejected, check};

const MODEL: &str = "etcd-election -p bounded=false --network unordered";
const COMPLETE: &str = "complete = ['receive', 'timeout']";

/// A server starts one election after the other, and no request arrives.
fn campaigns(count: usize) -> String {
    "node=server0 timer=Campaign\n".repeat(count)
}

#[test]
fn lost_messages_do_not_pile_up() {
    assert_accepted(check(&format!("{MODEL} --memory 100M"), campaigns(4_000), COMPLETE));
    // On a FIFO network they must stay.
    let kept = check("etcd-election -p bounded=false --network fifo --memory 100M", campaigns(4_000), COMPLETE);
    assert!(kept.1.contains("the limit on memory"), "{}", kept.1);
}

#[test]
fn very_late_message_still_arrives_once() {
    let late = "node=server1 event=receive message=Term fields.term=2\n";
    assert_accepted(check(MODEL, campaigns(900) + late, COMPLETE));
    assert_rejected(check(MODEL, campaigns(900) + late + late, COMPLETE), 902);
}

#[test]
fn run_without_its_lost_messages_replays() {
    // After the longer pause, the search has also forgotten the start of the run.
    for pause in [600, 4_200] {
        let log = campaigns(2) + &"node=server0 state.durable.term=3\n".repeat(pause) + &campaigns(1);
        let code = Code::parse(&check(&format!("{MODEL} --output code"), log, COMPLETE).1).unwrap();
        let entry = quorate::cluster::find_entry(CATALOGUE, "etcd-election").unwrap();
        assert_eq!(code.follow(&*entry.build(&code.instance).unwrap()).unwrap().steps.len(), 3);
    }
}

#[test]
fn memory_does_not_grow_with_the_lines() {
    let result = check(&format!("{MODEL} --memory 100M"), campaigns(16_000), COMPLETE);
    assert_ends(result, Exit::Expected, "16,000 lines (0 skipped), 16,000 steps (0 unlogged)");
}

/// Lines that every state explains.
fn filler(count: usize) -> String {
    "{\"state\": {}}\n".repeat(count)
}

#[test]
fn late_wrong_line_is_rejected_in_little_memory() {
    let log = campaigns(1) + &filler(60_000) + "node=server0 state.durable.term=3";
    assert_rejected(check(&format!("{MODEL} --memory 15M"), log, COMPLETE), 60_002);
}

#[test]
fn forgotten_choice_is_revised() {
    for vote in ["server0", "server1"] {
        let log =
            format!("node=server1 state.durable.term=1\n{}node=server1 state.durable.voted_for={vote}", filler(4_200));
        assert_accepted(check(
            "raft -p servers=2 -p terms=1 -p requests=0",
            format!("node=server0 timer=Election\n{log}"),
            "",
        ));
    }
}
