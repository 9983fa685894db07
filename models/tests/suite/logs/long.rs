//! Long logs: lost messages, and states that the search forgets.

use quorate::__private::testing::{Source, read_mapping};
use quorate::model::{Environment, NetworkKind, ParamValue};
use quorate_core::cluster::{Instance, find_entry};
use quorate_core::logs;
use quorate_core::logs::{Log, Model, Outcome, Verdict};
use quorate_core::trace::{Bounds, Code};
use quorate_models::CATALOGUE;

use super::{assert_accepted, assert_rejected, check};

const MODEL: &str = "etcd-election -p bounded=false --network unordered";
const COMPLETE: &str = "complete = ['receive', 'timeout']";

/// A server starts one election after the other, and no request arrives.
fn campaigns(count: usize) -> String {
    "node=server0 timer=Campaign\n".repeat(count)
}

fn model_on(network: NetworkKind) -> Model {
    let (protocol, params) = ("etcd-election".to_owned(), [("bounded".to_owned(), ParamValue::Flag(false))].into());
    let instance = Instance {
        protocol,
        params,
        deviations: Vec::new(),
        environment: Environment { network, ..Environment::default() },
    };
    let mapping = read_mapping(Source::file("map", COMPLETE)).unwrap();
    Model::new(find_entry(CATALOGUE, &instance.protocol).unwrap(), &instance, mapping).unwrap()
}

/// Checks a log within a limit on the search's own tables. `--memory` would also count the other tests of this process.
fn within(megabytes: u64, network: NetworkKind, log: &str) -> Outcome {
    let model = model_on(network);
    let bounds = Bounds { memory_bytes: Some(megabytes << 20), ..Bounds::NONE };
    logs::check(&model, &Log::parse(&model, log).unwrap(), 1_000_000, &bounds)
}

#[test]
fn lost_messages_do_not_pile_up() {
    assert_eq!(within(100, NetworkKind::Unordered, &campaigns(4_000)).verdict, Verdict::Accepted);
    // On a FIFO network they must stay.
    let kept = within(100, NetworkKind::Fifo, &campaigns(4_000));
    assert_eq!(kept.verdict, Verdict::Undecided("the limit on memory was reached".to_owned()));
}

#[test]
fn rebuilding_the_run_of_a_log_ends_at_a_limit() {
    let model = model_on(NetworkKind::Unordered);
    let outcome = logs::check(&model, &Log::parse(&model, &campaigns(50)).unwrap(), 1_000_000, &Bounds::NONE);
    assert_eq!(outcome.code_within(&model, &Bounds { go_on: &|| false, ..Bounds::NONE }), None);
    assert!(outcome.code_within(&model, &Bounds::NONE).is_some_and(|code| code.len() > 200));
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
        let entry = find_entry(CATALOGUE, "etcd-election").unwrap();
        assert_eq!(code.follow(&*entry.build(&code.instance).unwrap()).unwrap().steps.len(), 3);
    }
}

#[test]
fn memory_does_not_grow_with_the_lines() {
    let outcome = within(100, NetworkKind::Unordered, &campaigns(16_000));
    assert_eq!((outcome.verdict, outcome.steps, outcome.unlogged_steps), (Verdict::Accepted, 16_000, 0));
}

/// Lines that every state explains.
fn filler(count: usize) -> String {
    "{\"state\": {}}\n".repeat(count)
}

#[test]
fn late_wrong_line_is_rejected_in_little_memory() {
    let log = campaigns(1) + &filler(60_000) + "node=server0 state.durable.term=3";
    let outcome = within(15, NetworkKind::Unordered, &log);
    assert_eq!((outcome.verdict, outcome.mismatch.unwrap().line), (Verdict::Rejected, 60_002));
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
