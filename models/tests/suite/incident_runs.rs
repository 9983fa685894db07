//! The counterexample that an incident prints has the steps that its text speaks of, and its fix names its source.

use crate::binary::Empty;

/// The report of an incident, with single spaces. Without `check`, all of its checks run.
#[track_caller]
fn report(name: &str, check: Option<&str>) -> String {
    let incident = format!("incidents/{name}");
    let mut args = vec!["check", &incident, "--threads", "1"];
    args.extend(check.into_iter().flat_map(|check| ["--name", check]));
    let (code, out, err) = Empty::new(&format!("run-of-{name}")).run(&args);
    assert_eq!(code, Some(0), "{out}{err}");
    out.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_in_order(report: &str, parts: &[&str]) {
    let mut rest = report;
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("`{part}` is missing or too early in: {report}")).1;
    }
}

#[test]
fn the_write_of_pulsar_5218_fails_before_the_retry_is_acknowledged() {
    let report = report("pulsar-5218", None);
    assert_in_order(
        &report,
        &[
            "LOST database -> database: write the effect",
            "client -> server: request 1",
            "server -> client: request 1 is done",
            "answer-means-effect holds",
        ],
    );
}

#[test]
fn pg_auto_failover_726_shows_one_counterexample_which_the_fix_removes() {
    let report = report("pg-auto-failover-726", None);
    assert_eq!(report.matches("is violated").count(), 1, "{report}");
    assert_in_order(
        &report,
        &[
            "server1 -> client1: reply",
            "CRASH server1",
            "server2 -> monitor: has a log",
            "monitor -> server0: promote",
            "no-lost-write holds",
        ],
    );
}

#[test]
fn the_restarted_follower_of_tikv_15035_votes_for_another_server() {
    let report = report("tikv-15035", Some("bug"));
    assert_in_order(
        &report,
        &["server1 -> server0: lease 1 granted", "restart server1", "server1 -> server2: vote granted"],
    );
}

#[test]
fn the_fix_of_redisson_3004_wakes_the_waiter_without_keeping_its_place() {
    let report = report("redisson-3004", None);
    assert_in_order(&report, &["lockout-free is violated", "fix:", "keeps-place is violated", "lockout-free holds"]);
}

#[test]
fn the_raft_outages_are_loops_in_which_a_follower_refuses_a_connected_majority() {
    for (name, majority, refusal) in [
        ("openraft-2080", "server1 and server2 and server3 are connected", "server2 -> server1: PreVote"),
        ("hashicorp-raft-606", "server0 and server1 are connected", "server0 -> server1: PreVote"),
    ] {
        let parts = [majority, refusal, "refuses: it hears server0", "repeat forever", "majority-led holds"];
        assert_in_order(&report(name, None), &parts);
    }
}

#[test]
fn incidents_that_their_projects_have_fixed_name_the_merged_change() {
    let list = Empty::new("merged-changes").run(&["incidents", "--output", "json"]).1;
    let list: serde_json::Value = serde_json::from_str(&list).unwrap();
    for (name, change) in [
        ("redisson-2515", "2464e0661"),
        ("redisson-3004", "f08dfd894"),
        ("seata-7840", "8188"),
        ("zookeeper-1993", "315abde35"),
        ("zookeeper-2028", "315abde35"),
    ] {
        let incident = list["incidents"].as_array().unwrap().iter().find(|incident| incident["name"] == name).unwrap();
        let fix = incident["fix"].as_str().unwrap();
        assert!(!fix.starts_with("Proposed") && fix.contains(change), "{name}: {fix}");
    }
}

#[test]
fn the_runs_of_the_sql_incidents_have_the_reported_statements() {
    for (name, parts) in [
        ("ebean-2372", &["0 rows", "version=2 WHERE version=1", "1 row"][..]),
        ("shedlock-74", &["the deadline of the lock passes", "token=2", "SET held=0"]),
        ("authentik-23876", &["pg_advisory_unlock", "this session has no such lock", "waits for session"]),
        ("lakekeeper-1790", &["error 23505", "pg_advisory_unlock", "error 25P02"]),
        ("promscale-264", &["LOST", "connection closed", "second connection: UPDATE"]),
        ("pgqueuer-536", &["SET picks=1", "COMMIT", "WHERE beat='old'", "SET picks=2"]),
    ] {
        assert_in_order(&report(name, Some("bug")), parts);
    }
}
