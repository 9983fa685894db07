//! No protocol can retry forever while all its properties hold.
//!
//! Invariants and deadlock properties are blind to a run that never ends. So a protocol has a liveness property, or all
//! its runs without faults end. Then a deadlock property sees every node that waits forever.

use std::collections::BTreeMap;

use quorate::__private::testing::CheckRequest;
use quorate::cluster::Entry;
use quorate::exit::Exit;
use quorate_core::cluster::find_entry;
use quorate_core::engine::StopWhen;
use quorate_core::system::{ShowsIn, Successors, TransitionSystem, Word};
use quorate_models::CATALOGUE;

use crate::binary::{Empty, assert_check};
use crate::library::manifest;

/// Larger checks are left out.
const STATES_MAX: u64 = 20_000;

/// The protocols that have neither a liveness nor a deadlock property, and why they need none.
const WITHOUT_RETRIES: &[(&str, &str)] = &[
    ("bookkeeper", "each request is sent once"),
    ("double-spend", "it estimates a probability"),
    ("etcd-election", "each message is sent once"),
    ("logless-reconfig", "each message is sent once"),
    ("optimistic-no-validation", "its retry branch is dead, as the property `retry` shows"),
    ("paxos-random-id", "each proposal is made once"),
    ("raft-no-terms", "each request is sent once"),
    ("raft-vote-increments-term", "each request is sent once"),
    ("zab-no-sync", "each request is sent once"),
];

fn has(entry: &dyn Entry, shows_in: ShowsIn) -> bool {
    entry.properties().iter().any(|card| card.kind.shows_in() == shows_in)
}

/// Whether a cycle of steps without faults is reachable. `is_open` says of each state seen whether it is on the path.
fn cycles(system: &dyn TransitionSystem, state: &[Word], is_open: &mut BTreeMap<Vec<Word>, bool>) -> bool {
    if let Some(is_open) = is_open.get(state) {
        return *is_open;
    }
    is_open.insert(state.to_vec(), true);
    let mut successors = Successors::default();
    system.successors(state, &mut successors);
    let found = successors.iter().filter(|step| !step.kind.is_fault()).any(|step| {
        let mut next = state.to_vec();
        step.apply(&mut next);
        cycles(system, &next, is_open)
    });
    is_open.insert(state.to_vec(), false);
    found
}

fn can_run_forever(entry: &dyn Entry, check: &CheckRequest) -> bool {
    let system = entry.build(&check.instance).unwrap();
    system.initial().iter().any(|state| cycles(&*system, state, &mut BTreeMap::new()))
}

/// Whether the check has a cycle of old copies on a duplicating network. Copies never have to arrive, so that is no
/// retry loop.
fn has_cycles_of_copies(check: &CheckRequest) -> bool {
    let is = |name: &str, value: &str| check.instance.params.get(name).is_some_and(|set| set.to_string() == value);
    match check.instance.protocol.as_str() {
        // A copy of a heartbeat or of its reply restores a contact that a timer has ended.
        "raft" => ["pre_vote", "check_quorum", "sticky"].iter().any(|name| is(name, "true")),
        // Copies of two votes of one server replace each other.
        "zab" => is("election", "fast"),
        _ => false,
    }
}

/// Whether the lock of a check bounds the number of its states.
fn is_small_and_complete(entry: &dyn Entry, check: &CheckRequest) -> bool {
    let properties = entry.properties();
    let expected: Vec<_> = properties.iter().map(|card| check.expected(card)).collect();
    let is_complete =
        CheckRequest::stop_when(&properties, &expected) == StopWhen::Never && check.limits == Default::default();
    is_complete && check.reductions.is_none() && check.lock.is_some_and(|lock| lock.states <= STATES_MAX)
}

#[test]
fn every_protocol_with_retries_has_a_property_about_progress() {
    let lacks = |entry: &&&dyn Entry| !has(**entry, ShowsIn::Graph) && !has(**entry, ShowsIn::Deadlock);
    let lacking: Vec<&str> = CATALOGUE.iter().filter(lacks).map(|entry| entry.card().name).collect();
    assert_eq!(lacking, WITHOUT_RETRIES.iter().map(|(name, _)| *name).collect::<Vec<_>>());
}

#[test]
fn a_protocol_that_can_run_forever_has_a_liveness_property() {
    let mut endless = Vec::new();
    for entry in CATALOGUE.iter().filter(|entry| !has(**entry, ShowsIn::Graph)) {
        let mut checks = manifest(*entry).checks;
        checks.retain(|check| is_small_and_complete(*entry, check) && !has_cycles_of_copies(check));
        let found = checks.iter().filter(|check| can_run_forever(*entry, check));
        endless.extend(found.map(|check| format!("{}: {}", entry.card().name, check.name)));
    }
    assert!(endless.is_empty(), "{endless:#?}");
}

#[test]
fn a_client_that_retries_forever_is_a_cycle_and_a_violation() {
    let entry = find_entry(CATALOGUE, "optimistic").unwrap();
    let mut check =
        manifest(entry).checks.into_iter().find(|check| check.name == "a retry compares the old value").unwrap();
    assert!(can_run_forever(entry, &check));
    check.instance = check.instance.edit(entry, |request| request.deviations.clear());
    assert!(!can_run_forever(entry, &check));

    let args = ["check", "optimistic", "-p", "scheme=compare", "--deviation", "retry-with-old-value"];
    assert_eq!(quorate::cli::run(CATALOGUE, args, &mut Vec::new(), &mut Vec::new()), Exit::Differs);
}

#[test]
fn spent_resends_are_a_bound_and_no_violation() {
    for check in [
        "zookeeper-queue -p clients=1 -p resends=1 -p sessions_end=false --loss 1 --property no-waiter",
        "zookeeper-queue -p resends=1 -p sessions_end=false --loss 1 --property no-waiter,lockout-free",
        "zookeeper-lock -p clients=1 -p resends=1 -p sessions_end=false --loss 1 --property deadlock-free",
        "two-phase-commit -p participants=1 --loss 2 --property termination",
        "redis-setnx-no-owner -p clients=1 -p resends=1 -p tries=1 --loss 1 --property no-waiter",
        // In these two, a message is still in flight that its receiver ignores.
        "two-phase-commit -p participants=1 -p queries=0 -p resends=1 --loss 2 --crashes 1 --property termination",
        "redis-setnx-no-owner -p clients=1 -p resends=1 -p tries=1 --loss 1 --duplicates 1 --property no-waiter",
        "zab -p servers=2 -p candidates=1 -p candidate_attempts=2 --loss 1 --property progress",
        "quorum-commit -p participants=1 --loss 1 --property progress,outcome-spreads",
        "etcd-raft -p heartbeats=1 --loss 1 --property catches-up",
        "etcd-raft -p servers=2 -p heartbeats=1 --loss 1 --property catches-up",
        r#"etcd-raft -p servers=2 -p heartbeats=1 --crashes {total=1,in_flight="lost"} --property catches-up"#,
    ] {
        assert_check(check, 3, &["no resend is left", "--assume enough-resends", "is stuck in this run"]);
        assert_check(&format!("{check} --assume enough-resends"), 0, &[]);
    }
}

#[test]
fn a_node_that_never_resends_is_stuck_after_a_loss() {
    for check in [
        "zookeeper-lock -p clients=1 -p sessions_end=false --property deadlock-free",
        "zookeeper-queue -p sessions_end=false --property no-waiter",
        "two-phase-commit -p participants=1 -p queries=0 --property termination",
        "redis-setnx-no-owner -p clients=1 -p tries=1 --property no-waiter",
        "zab -p servers=2 -p candidates=1 -p attempts=1 --property progress",
        "quorum-commit -p participants=1 -p elections=0 --property outcome-spreads",
        "etcd-raft --property catches-up",
    ] {
        assert_check(&format!("{check} --loss 1"), 1, &["is violated"]);
        assert_check(&format!("{check} --loss 1 --assume enough-resends"), 1, &["is violated"]);
    }
}

#[test]
fn the_copy_of_a_message_that_has_arrived_is_no_resend() {
    for check in [
        "two-phase-commit -p participants=1 --property termination",
        "redis-setnx-no-owner -p clients=1 -p resends=1 -p tries=1 --property no-waiter",
        "quorum-commit -p participants=1 --property progress,outcome-spreads",
        "etcd-raft -p servers=2 -p heartbeats=1 --property catches-up",
    ] {
        assert_check(&format!("{check} --network duplicating --loss 2"), 3, &["no resend is left"]);
        assert_check(&format!("{check} --network duplicating --loss 2 --assume enough-resends"), 0, &[]);
    }
    let wrong = "quorum-commit -p participants=1 --deviation keep-outcome --property outcome-spreads";
    assert_check(&format!("{wrong} --network duplicating --loss 1"), 1, &["keep-outcome"]);
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn spent_resends_leave_safety_its_whole_search() {
        assert_check("quorum-commit --loss 1", 3, &["result: undecided, because a bound cuts runs"]);
    }
}

#[test]
fn spent_resends_hide_no_other_violation() {
    let check = "zookeeper-queue -p resends=1 -p sessions_end=false --loss 1 --property no-waiter --deviation";
    assert_check(&format!("{check} no-recheck"), 1, &["no-recheck first acts"]);
    assert_check(&format!("{check} no-mark -p clients=1"), 1, &["no-mark first acts"]);
    for (check, deviation) in [
        ("quorum-commit --property outcome-spreads", "keep-outcome"),
        ("etcd-raft -p members=1 -p changes=2 -p heartbeats=1 --property catches-up", "rejection-ignored"),
    ] {
        assert_check(
            &format!("{check} --loss 1 --deviation {deviation}"),
            1,
            &[&format!("cause: {deviation} ends the run")],
        );
    }
}

#[test]
fn a_deviation_that_acts_after_the_trap_is_named_with_its_victim() {
    let check = "zookeeper-queue --deviation no-recheck -p sessions_end=false --property no-waiter";
    assert_check(check, 1, &["no-recheck first acts at step 17", "client1 waits, forever"]);
}

#[test]
fn a_counterexample_to_liveness_has_no_needless_fault() {
    let empty = Empty::new("needless-faults");
    // One lost message blocks a client. A shortest run also ends the other client by a fault.
    for (property, search) in [("no-waiter", "walks"), ("lockout-free", "walks"), ("lockout-free", "full")] {
        let check =
            format!("check etcd-lock --loss 2 --crashes 1 --max-states 100000 --property {property} --search {search}");
        let (_, out, _) = empty.run(&Vec::from_iter(check.split(' ')));
        let cause = out.split_once("cause:").expect(&out).1.split("open:").next().unwrap();
        assert!(cause.matches("lost").count() == 1 && !cause.contains("crash"), "{out}");
    }
}
