//! What the commuting and the decoupled search decide of the library, and in how few states.

use serde_json::Value as Json;

use crate::binary::Empty;

/// The states in which a search proves these properties.
fn states_of_proof(search: &str, check: &str, properties: &[&str]) -> u64 {
    let mut words = vec!["check", "--output", "json", "--search", search];
    words.extend(check.split(' ').chain(properties.iter().flat_map(|name| ["--property", name])));
    let (_, out, err) = Empty::new(&format!("reach-{search}-{}", properties.join("-"))).run(&words);
    let report = serde_json::from_str::<Json>(&out).unwrap_or_else(|_| panic!("{out}{err}"))["checks"][0].take();
    for name in properties {
        let property = report["properties"].as_array().unwrap().iter().find(|it| it["name"] == *name).unwrap();
        assert_eq!(property["verdict"], "holds", "{name} in {check}, {search}");
    }
    report["statistics"]["distinct"].as_u64().unwrap()
}

#[test]
fn locks_are_proved_under_assumptions_on_the_history_and_on_nodes() {
    for search in ["commuting", "decoupled"] {
        states_of_proof(search, "redlock --assume ttl-outlasts-owners", &["mutual-exclusion", "keys-freed"]);
        states_of_proof(search, "zookeeper-lock --assume timely-sessions", &["mutual-exclusion", "nodes-freed"]);
    }
}

#[test]
fn a_condition_on_nodes_and_the_history_is_proved() {
    for search in ["commuting", "decoupled"] {
        states_of_proof(search, "redis-lock", &["no-orphan"]);
    }
}

#[test]
fn renewed_timers_fire_where_every_run_ends() {
    states_of_proof("commuting", "zookeeper-lock", &["deadlock-free"]);
}

#[test]
fn a_history_keeps_the_symmetry() {
    assert!(states_of_proof("decoupled", "optimistic -p clients=4", &["no-lost-update"]) <= 400);
    assert!(states_of_proof("commuting", "paxos -p acceptors=4", &["terminates"]) <= 2_000);
}

#[test]
fn a_property_that_names_one_client_keeps_the_symmetry_of_the_others() {
    let states = |property| states_of_proof("decoupled", "redis-lock -p clients=3", &[property]);
    // Without any exchange there would be nearly six times as many.
    assert!(states("lockout-free") < 4 * states("no-waiter"));
}

#[test]
fn pauses_and_partitions_add_no_states() {
    let states =
        |faults: &str| states_of_proof("commuting", &format!("raft -p terms=1{faults}"), &["progress", "elects"]);
    assert_eq!(states(" --pauses 1 --partitions 1"), states(""));
}

#[test]
fn the_locks_are_as_symmetric_as_they_declare() {
    let in_stores = ["redis-lock", "etcd-lock", "zookeeper-lock", "zookeeper-queue", "row-lock"];
    for lock in in_stores.into_iter().chain(["lease-lock", "optimistic", "version-column"]) {
        let states = |reduce: &str| {
            let command = format!("check {lock} --search full --keep-going --output json{reduce}");
            let (_, out, err) = Empty::new("reach-declared").run(&command.split(' ').collect::<Vec<_>>());
            assert!(!out.contains("not symmetric"), "{out}");
            let report = serde_json::from_str::<Json>(&out).unwrap_or_else(|_| panic!("{out}{err}"));
            report["checks"][0]["statistics"]["distinct"].as_u64().unwrap()
        };
        // Two clients have two orders.
        assert!(states(" --reduce symmetry") * 3 < states("") * 2, "{lock}");
    }
}
