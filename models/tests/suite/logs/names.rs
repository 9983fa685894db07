//! Names that the model lacks, and logs that need other parameters.

use quorate::exit::Exit;

use super::{assert_accepted, assert_ends, assert_rejected, check};

const SMALL: &str = "raft -p servers=2 -p terms=1";

#[test]
fn case_and_separators_do_not_matter() {
    let log = r#"{"Node": "Server0", "event": "TIMEOUT", "timer": "election", "state": {"durable.votedFor": "SERVER0"}}
                 {"state": {"role": "LEADER"}}"#;
    assert_accepted(check(SMALL, log, ""));
}

#[test]
fn name_without_its_last_letter_ends_the_search_at_once() {
    let (exit, text) = check("raft", r#"{"node": "server0", "timer": "Election", "state": {"role": "Candidat"}}"#, "");
    assert!(exit == Exit::Usage && text.contains("did you mean `Candidate`?") && !text.contains("note:"), "{text}");
}

#[test]
fn misspelt_name_is_an_error_with_the_nearest_one() {
    let cases = [
        (r#"{"state": {"comit": 0}}"#, "", "commit"),
        (r#"{"state": {"term": 1}}"#, "", "durable.term"),
        (r#"{"state": {"durable.log.lenght": 1}}"#, "", "len"),
        (r#"{"state": {"role": "Laeder"}}"#, "", "Leader"),
        (r#"{"state": {"durable.voted_for": "sever0"}}"#, "", "server0"),
        (r#"{"event": "step", "before": {"rolle": "Leader"}}"#, "", "role"),
        (r#"{"saved": {"trem": 1}}"#, "", "term"),
        (r#"{"timer": "Elektion"}"#, "", "Election"),
        (r#"{"message": "RequestVot"}"#, "", "RequestVote"),
        (r#"{"message": "Vote", "fields": {"trem": 1}}"#, "", "term"),
        (r#"{"state": {"role": "Boss"}}"#, "names.Boss = 'Leadr'", "Leader"),
        (r#"{"state": {"role": "Leader"}}"#, "complete = ['timeout']\nunlogged = ['Electon']", "Election"),
    ];
    for (log, mapping, meant) in cases {
        assert_ends(check(SMALL, log, mapping), Exit::Usage, &format!("(did you mean `{meant}`?)"));
    }
    assert_ends(check(SMALL, r#"{"state": {"zzz": 1}}"#, ""), Exit::Usage, "log: line 1: unknown field `state.zzz`");
    assert_rejected(check(SMALL, r#"{"state": {"durable.log.5.term": 1}}"#, ""), 1);
}

#[test]
fn typo_ends_a_search_without_bounds() {
    let result = check("etcd-raft -p bounded=false", r#"{"state": {"role": "Laeder"}}"#, "");
    assert_ends(result, Exit::Usage, "did you mean `Leader`?");
}

#[test]
fn log_that_needs_other_parameters_names_them() {
    let cases = [
        (r#"{"state": {"durable.term": 4}}"#, "`-p terms=4`"),
        (r#"{"state": {"durable.log.len": 2}}"#, "`-p requests=2`"),
        (r#"{"message": "PreVote"}"#, "`-p pre_vote=true`"),
        (r#"{"event": "crash"}"#, "`--crashes 1`"),
    ];
    for (log, option) in cases {
        assert_ends(check(SMALL, log, ""), Exit::Differs, option);
    }
    assert_ends(check("raft --max-states 600", "state.durable.term=3", ""), Exit::Undecided, "`-p terms=3`");
    assert_ends(check(SMALL, r#"{"node": "server2", "event": "step"}"#, ""), Exit::Usage, "`-p servers=N` adds nodes");
}
