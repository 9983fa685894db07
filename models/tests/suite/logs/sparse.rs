//! Logs with long gaps.

use quorate::exit::Exit;

use super::{assert_accepted, assert_ends, assert_rejected, check};

const TWO_LEADERS: &str = r#"{"node": "server2", "state": {"role": "Leader", "durable": {"term": 2}}}
                             {"node": "server1", "state": {"role": "leader", "durable.term": "2"}}"#;

#[test]
fn logged_states_that_violate_a_property_are_rejected_without_a_full_search() {
    for protocol in ["raft", "etcd-raft -p bounded=false"] {
        let result = check(&format!("{protocol} --max-states 2000"), TWO_LEADERS, "");
        assert!(result.1.starts_with("rejected: log:2: the logged states violate election-safety"), "{}", result.1);
        assert_rejected(result, 2);
    }
    let votes = "node=server0 state.durable.term=1 state.durable.voted_for=server1\n\
                 node=server0 state.durable.term=1 state.durable.voted_for=server2";
    assert_ends(check("raft --max-states 100", votes, ""), Exit::Differs, "violate votes-once");
}

#[test]
fn violation_proves_nothing_if_the_model_may_have_it() {
    assert_accepted(check(
        "raft -p servers=3 -p requests=0 --deviation vote-many",
        TWO_LEADERS.replace("2\"}}", "1\"}}").replace("2}}", "1}}"),
        "",
    ));
    assert_ends(
        check("raft --crashes 1 --lost-saves 1 --max-states 10", TWO_LEADERS, ""),
        Exit::Undecided,
        "undecided",
    );
}

#[test]
fn long_gaps_are_filled() {
    let log = "node=server1 state.role=Leader state.durable.term=2\nnode=server2 state.durable.log.len=14";
    assert_accepted(check("etcd-raft -p bounded=false --max-states 30000", log, ""));
    let log = "node=server2 state.role=Leader state.durable.term=12 state.durable.log.len=9";
    assert_accepted(check("raft -p terms=1000000 -p requests=1000000 --max-states 30000", log, ""));
    assert_accepted(check("raft -p bounded=false --max-states 30000", log, ""));
}

#[test]
fn log_may_begin_midway() {
    let mapping = "complete = ['receive', 'send', 'timeout']";
    let log = "node=server1 event=receive message=RequestVote fields.term=9\n\
               node=server1 event=send message=Vote\n\
               node=server0 event=receive message=Vote state.role=Leader state.durable.term=9";
    let raft = "raft -p servers=2 -p terms=9 -p requests=0";
    assert_rejected(check(raft, log, mapping), 1);
    assert_accepted(check(&format!("{raft} --midway"), log, mapping));
    let unsent = "node=server1 state.durable.term=0\nnode=server0 event=receive message=Vote";
    assert_rejected(check("raft -p servers=2 -p terms=1 -p requests=0 --midway", unsent, mapping), 2);
}
