//! Logs in the format of etcd's trace logger.

use quorate::exit::Exit;
use serde_json::{Value as Json, json};

use super::{assert_accepted, assert_ends, assert_rejected, check, example};

/// An election and a commit in a cluster of two. The columns are node, event, role, term, vote, commit index and log
/// length; then, of a message, type, sender, receiver, index, log term, number of entries and commit index.
const SMALL: &str = "\
    1 Ready                        Follower  1 0 2 2
    1 BecomeCandidate              Candidate 2 1 2 2
    1 SendRequestVoteResponse      Candidate 2 1 2 2 VoteResp  1 1 0 0 0 0
    1 SendRequestVoteRequest       Candidate 2 1 2 2 Vote      1 2 2 1 0 0
    2 ReceiveRequestVoteRequest    Follower  1 0 2 2 Vote      1 2 2 1 0 0
    1 ReceiveRequestVoteResponse   Candidate 2 1 2 2 VoteResp  1 1 0 0 0 0
    2 SendRequestVoteResponse      Follower  2 0 2 2 VoteResp  2 1 0 0 0 0
    1 ReceiveRequestVoteResponse   Candidate 2 1 2 2 VoteResp  2 1 0 0 0 0
    1 BecomeLeader                 Leader    2 1 2 2
    1 Replicate                    Leader    2 1 2 2
    1 SendAppendEntriesResponse    Leader    2 1 2 3 AppResp   1 1 3 0 0 0
    1 SendAppendEntriesRequest     Leader    2 1 2 3 App       1 2 2 1 1 2
    1 ReceiveAppendEntriesResponse Leader    2 1 2 3 AppResp   1 1 3 0 0 0
    1 Commit                       Leader    2 1 2 3
    1 SendAppendEntriesRequest     Leader    2 1 2 3 Heartbeat 1 2 0 0 0 0
    2 ReceiveAppendEntriesRequest  Follower  2 1 2 2 App       1 2 2 1 1 2
    2 SendAppendEntriesResponse    Follower  2 1 2 3 AppResp   2 1 3 0 0 0
    1 ReceiveAppendEntriesResponse Leader    2 1 2 3 AppResp   2 1 3 0 0 0
    1 Commit                       Leader    2 1 3 3";

pub fn small_log() -> String {
    log_of(SMALL)
}

fn log_of(table: &str) -> String {
    let line = |(time, row): (usize, &str)| {
        let cells: Vec<&str> = row.split_whitespace().collect();
        let number = |column: usize| cells[column].parse::<u64>().unwrap();
        let mut event = json!({
            "nid": cells[0], "name": cells[1], "role": format!("State{}", cells[2]), "conf": [["1", "2"], []],
            "state": {"term": number(3), "vote": cells[4], "commit": number(5)}, "log": number(6),
        });
        if let Some(kind) = cells.get(7) {
            event["msg"] = json!({
                "type": format!("Msg{kind}"), "term": 2, "from": cells[8], "to": cells[9], "index": number(10),
                "logTerm": number(11), "entries": number(12), "commit": number(13), "reject": false, "rejectHint": 0,
            });
        }
        format!("{}\n", json!({"ts": time, "event": event}))
    };
    table.lines().enumerate().map(line).collect()
}

enum Edit {
    /// Sets a field of the event.
    Set(&'static str, Json),
    Delete,
    /// Inserts a copy of the previous line.
    Repeat,
}

/// The log is accepted, and after each edit it is rejected at the line of that edit.
fn assert_falsifications_are_found(options: &str, log: &str, edits: &[(usize, Edit)]) {
    let (options, mapping) = (format!("etcd-raft -p bounded=false {options}"), example("etcd-raft.toml"));
    assert_accepted(check(&options, log, &mapping));
    for (number, edit) in edits {
        let mut lines: Vec<String> = log.lines().map(str::to_owned).collect();
        match edit {
            Edit::Set(field, value) => {
                let mut line: Json = serde_json::from_str(&lines[number - 1]).unwrap();
                *line["event"].pointer_mut(field).unwrap() = value.clone();
                lines[number - 1] = line.to_string();
            }
            Edit::Delete => _ = lines.remove(number - 1),
            Edit::Repeat => lines.insert(number - 1, lines[number - 2].clone()),
        }
        assert_rejected(check(&options, lines.join("\n"), &mapping), *number);
    }
}

#[test]
fn falsifications_of_a_small_log_are_rejected_at_their_line() {
    let edits = [
        (16, Edit::Set("/state/term", json!(1))),   // a term falls
        (16, Edit::Set("/state/vote", json!("0"))), // a vote is forgotten
        (8, Edit::Repeat),                          // a vote is given twice
        (8, Edit::Delete),                          // a leader without a majority
        (14, Edit::Set("/state/commit", json!(3))), // a commit without a majority
        (12, Edit::Delete),                         // an append is not sent
        (16, Edit::Delete),                         // an append is not received
        (15, Edit::Set("/msg/commit", json!(2))),   // a heartbeat commits too much
        (17, Edit::Set("/msg/index", json!(4))),    // a follower acknowledges too much
        (19, Edit::Set("/conf/0", json!(["1"]))),   // a voter disappears
    ];
    assert_falsifications_are_found("-p servers=2", &small_log(), &edits);
}

#[test]
fn guards_act_without_lines_of_their_own() {
    let (options, mapping) = ("etcd-raft -p bounded=false -p servers=2", example("etcd-raft.toml"));
    let pre_vote = log_of(&format!("1 Ready PreCandidate 1 0 2 2\n{}", SMALL.split_once('\n').unwrap().1));
    let commit = "1 SendAppendEntriesRequest Leader 2 1 3 3 App 1 2 3 2 0 3";
    let step_down = log_of(&format!("{SMALL}\n{commit}\n1 BecomeFollower Follower 2 1 3 3"));
    for (log, guard) in [(pre_vote, "-p pre_vote=true"), (step_down, "-p check_quorum=true")] {
        assert_accepted(check(&format!("{options} {guard}"), &log, &mapping));
        assert_ends(check(options, &log, &mapping), Exit::Differs, &format!("explains this line with `{guard}`"));
    }
}

/// Whether two servers allow these steps. Each has a node, a message that it receives or `!` and a timer, and more keys.
fn allows(guards: &str, steps: &str) -> bool {
    let line = |step: &str| {
        let words: Vec<&str> = step.split_whitespace().collect();
        let event = match words[1].strip_prefix('!') {
            Some(timer) => format!("timer={timer}"),
            None => format!("event=receive message={}", words[1]),
        };
        format!("node=server{} {event} {}\n", words[0], words[2..].join(" "))
    };
    let options = format!("etcd-raft -p bounded=false -p servers=2 {guards}");
    let (exit, text) =
        check(&options, steps.split(';').map(line).collect::<String>(), "complete = ['receive', 'timeout']");
    assert!(text.starts_with("accepted") || text.starts_with("rejected"), "{text}");
    exit == Exit::Expected
}

#[test]
fn pre_vote_changes_no_term_until_it_is_won() {
    let asked =
        "0 !PreElection state.durable.term=1; 1 PreVote state.durable.term=1; 0 PreVoteResp state.durable.term=1";
    assert!(allows("-p pre_vote=true", &format!("{asked}; 0 PreVoteResp state.role=Candidate state.durable.term=2")));
    assert!(!allows("-p pre_vote=true", "0 !PreElection; 0 PreVoteResp state.durable.term=2"));
}

#[test]
fn check_quorum_protects_a_leader_that_is_heard() {
    const ON: &str = "-p check_quorum=true";
    let led = "0 !Election; 1 Vote; 0 VoteResp; 0 VoteResp state.role=Leader; 1 App";
    let answered = format!("{led}; 0 AppResp from=server1; 0 !CheckQuorum state.role=Leader");
    assert!(allows(ON, &format!("{answered}; 0 !CheckQuorum state.role=Follower")));
    assert!(!allows(ON, &format!("{led}; 0 !CheckQuorum state.role=Leader")));
    let ignored = format!("{led}; 1 !Election; 0 Vote state.role=Leader");
    assert!(allows(ON, &ignored) && !allows("", &ignored));
    // The candidate's reply to an old heartbeat deposes the leader.
    let deposed = format!("{led}; 1 !Election; 0 !Beat; 1 Heartbeat; 0 AppResp fields.term=3 state.role=Follower");
    assert!(allows(ON, &deposed) && !allows("", &deposed));
    let restarted = format!("{led}; 0 !CheckQuorum; 0 !Election");
    assert!(allows(ON, &format!("{restarted}; 1 !LeaseEnd; 1 Vote state.durable.term=3")));
    assert!(!allows(ON, &format!("{restarted}; 1 Vote state.durable.term=3")));
}

/// The released type has the same rules as the protocol of the catalogue.
#[test]
fn unguarded_type_has_the_same_states() {
    let catalogue = [quorate::cluster::entry::<quorate_models::consensus::EtcdRaft>()];
    let command = "check etcd-raft -p members=1 -p changes=2";
    let (_, text) = super::run_in(quorate::__private::testing::Session::new(&catalogue), command, &[]);
    assert!(text.contains("916 distinct states"), "{text}");
}

mod by_hand {
    use super::*;

    #[test]
    #[ignore = "set ETCD_RAFT_LOG to the path of tla/example.ndjson of etcd-io/raft"]
    fn falsifications_of_the_real_log_are_rejected_at_their_line() {
        let log = std::fs::read_to_string(std::env::var_os("ETCD_RAFT_LOG").unwrap()).unwrap();
        let edits = [
            (3111, Edit::Set("/state/term", json!(1))),          // a term falls
            (89, Edit::Repeat),                                  // a vote is given twice
            (1250, Edit::Set("/state/vote", json!("3"))),        // a vote changes
            (1434, Edit::Set("/role", json!("StateLeader"))),    // a second leader
            (126, Edit::Set("/state/commit", json!(6))),         // a commit without a majority
            (3419, Edit::Delete),                                // an append is not sent
            (196, Edit::Delete),                                 // an append is not received
            (3554, Edit::Set("/msg/commit", json!(90))),         // a heartbeat commits too much
            (4667, Edit::Set("/msg/reject", json!(false))),      // a follower accepts a gap
            (3291, Edit::Set("/msg/index", json!(82))),          // a message that was never sent
            (3067, Edit::Set("/log", json!(78))),                // the leader loses an entry
            (4880, Edit::Set("/prop/cc/newconf/5", json!("7"))), // another change is applied
        ];
        assert_falsifications_are_found("-p servers=10 -p members=5", &log, &edits);
    }
}
