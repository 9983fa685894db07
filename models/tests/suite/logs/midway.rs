//! The log of one member of a cluster.

use quorate::exit::Exit;

use super::{assert_accepted, assert_ends, assert_rejected, check, example};

fn of_etcd(options: &str, log: &str) -> (Exit, String) {
    check(&format!("etcd-election -p bounded=false --max-states 20000 {options}"), log, &example("etcd-server.toml"))
}

#[test]
fn node_that_is_only_a_value_gets_a_name() {
    for [own, leader] in [["aa", "bb"], ["2", "1"]] {
        let log = format!(
            "{own} became candidate at term 2\n{own} received MsgVoteResp from {own} at term 2\n\
             {own} became follower at term 2\nraft.node: {own} elected leader {leader} at term 2"
        );
        assert_ends(of_etcd("--midway", &log), Exit::Expected, &format!("server0 is {own}, server1 is {leader}"));
        assert_rejected(of_etcd("", &log), 4);
    }
}

#[test]
fn terms_with_pre_votes_are_skipped_quickly() {
    for (servers, term) in [(3, 5), (3, 20), (5, 5)] {
        let log = format!("aa became pre-candidate at term {term}");
        assert_accepted(of_etcd(&format!("-p pre_vote=true -p servers={servers} --midway"), &log));
    }
}

#[test]
fn rejection_suggests_midway() {
    let log = |term| format!("bb [term: 1] received a MsgVote message with higher term from aa [term: {term}]");
    assert_ends(of_etcd("", &log(2)), Exit::Differs, "explains this line with `--midway`");
    // No short search comes so far.
    assert_ends(of_etcd("", &log(5_000)), Exit::Differs, "add `--midway`");
}
