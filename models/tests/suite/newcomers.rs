//! The first commands of a new user get a plain answer.

use crate::binary::{Empty, assert_check};

#[test]
fn small_quorums_are_one_command_under_their_usual_names() {
    assert_check("dynamo -p n=3 -p r=1 -p w=1", 1, &["no-stale-read is violated after 6 steps"]);

    let folder = Empty::new("list-words");
    for word in ["quorum", "Dynamo"] {
        let (_, listed, _) = folder.run(&["list", word]);
        assert!(listed.contains("tunable-register") && !listed.contains("circuit-breaker"), "{listed}");
        assert!(folder.run(&["show", word]).1.contains("N=3, R=1, W=1"));
    }

    // A word that the library does not know narrows nothing.
    assert!(folder.run(&["list", "dynamo", "zebra"]).1.contains("tunable-register"));
    assert_eq!(folder.run(&["list", "zebra"]).0, Some(4));
}

#[test]
fn a_read_can_be_stale_exactly_if_the_quorums_need_not_meet() {
    for r in 1..=3 {
        for w in 1..=3 {
            let words = format!("dynamo -p r={r} -p w={w} -p reads=1 --property no-stale-read");
            assert_check(&words, i32::from(r + w <= 3), &[]);
        }
    }
}

#[test]
fn the_result_fits_a_line_and_counts_the_rows_above() {
    let folder = Empty::new("plain-result");
    for words in ["check raft -p terms=1", "check redis-lock"] {
        let (_, out, _) = folder.run(&Vec::from_iter(words.split(' ')));
        let result = out.lines().last().unwrap();
        let count = out.lines().find_map(|line| line.trim().split_once(" hold: ")).expect(&out).0;

        assert!(result.len() <= 120 && result.starts_with(&format!("result: {count} properties hold")), "{out}");
        assert!(!out.contains("in 0 steps"), "{out}");
    }
}

#[test]
fn answers_to_the_users_of_a_register_are_no_oversight() {
    let (_, out, _) = Empty::new("outside-receivers").run(&["check", "cap"]);
    assert!(out.contains("result:") && !out.contains("which no node has"), "{out}");
}

#[test]
fn contradicting_parameters_are_marked_at_the_one_to_blame() {
    assert_check("paxos -p acceptors=5 -p proposers=3", 2, &["params.proposers = 3", "-p ballots=3"]);
}

#[test]
fn walks_name_their_instance() {
    let (_, out, _) = Empty::new("walks-heading").run(&["simulate", "2pc", "--crashes", "1", "--walks", "5"]);
    assert!(
        out.starts_with("code: quorate's library\ntwo-phase-commit  participants=2") && out.contains("at most 1 crash"),
        "{out}"
    );
}
