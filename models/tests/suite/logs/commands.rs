//! The commands, as users run them.

use quorate::exit::Exit;
use quorate_core::trace::Code;
use quorate_models::CATALOGUE;

use super::{Random, assert_accepted, assert_ends, assert_rejected, check, example, run};

const ONE_ELECTION: &str = "raft -p terms=1 -p requests=0";
const COMPLETE: &str = r#"complete = ["receive", "timeout"]"#;

#[test]
fn unlogged_steps_fill_gaps_unless_the_log_is_complete() {
    assert_accepted(check("raft", example("election.ndjson"), ""));
    assert_rejected(check("raft", example("election.ndjson"), COMPLETE), 2);
}

#[test]
fn message_that_the_protocol_never_shows_is_named_and_the_search_continues() {
    let log = example("election.ndjson").replace("Vote", "Greeting");
    let sentence = r#"10,000 states: the protocol has never shown a message with the name "Greeting""#;
    assert_ends(check("raft --max-states 11000", log.clone(), ""), Exit::Undecided, sentence);
    assert_ends(
        check("raft --max-states 21000", log, ""),
        Exit::Undecided,
        "line 2: not explained after 20,000 states",
    );
}

#[test]
fn value_that_the_protocol_never_shows_is_named_during_the_search() {
    let log = example("election.ndjson").replace(r#""durable.term": 1"#, r#""durable.term": 0"#);
    let note = "line 3: not explained after 10,000 states: the protocol has never shown a state with";
    assert_ends(check("raft --max-states 11000", log, ""), Exit::Undecided, note);
    let log = example("election.ndjson").replace(r#""to": "server0""#, r#""to": "server1""#);
    assert_ends(check("raft --max-states 11000", log, ""), Exit::Undecided, "a message from server1 to server1 with");
}

#[test]
fn unlogged_crash_needs_a_budget() {
    let with = |options: &str| check(&format!("{ONE_ELECTION} {options}"), example("lost-vote.ndjson"), "");
    assert_rejected(with("--crashes 1"), 2);
    assert_rejected(with("--deviation vote-not-persisted"), 2);
    assert_accepted(with("--deviation vote-not-persisted --crashes 1"));
}

#[test]
fn second_delivery_needs_a_duplicate() {
    let receive = r#"{"node": "server1", "event": "receive", "from": "server0", "message": "RequestVote"}"#;
    let with = |count: usize, budget: usize| {
        check(
            &format!("{ONE_ELECTION} -p servers=2 --network unordered --duplicates {budget}"),
            vec![receive; count].join("\n"),
            "",
        )
    };
    assert_rejected(with(2, 0), 2);
    assert_accepted(with(2, 1));
    assert_rejected(with(3, 1), 3);
}

#[test]
fn cut_search_is_undecided() {
    for limit in ["--max-states 0", "--max-states 100", "--memory 1K"] {
        let result = check(&format!("{ONE_ELECTION} {limit}"), example("lost-vote.ndjson"), "");
        assert_ends(result, Exit::Undecided, "undecided: ");
    }
    let endless = check("etcd-raft -p bounded=false --max-time 50ms", r#"{"state": {"durable.term": 0}}"#, "");
    assert_ends(endless, Exit::Undecided, "the time ran out");
}

#[test]
fn skew_lets_a_message_arrive_before_it_was_sent() {
    let log = r#"{"time": "2024-02-29T23:59:59.999Z", "node": "server1", "event": "receive"}
                 {"time": "2024-03-01T02:00:00.002+02:00", "node": "server0", "timer": "Election"}"#;
    assert_rejected(check("raft", log, COMPLETE), 1);
    assert_rejected(check("raft --skew 2999us", log, COMPLETE), 1);
    assert_accepted(check("raft --skew 3ms", log, COMPLETE));
}

#[test]
fn rejection_names_the_field_that_differs() {
    let with = |state: &str| check("raft", format!(r#"{{"timer": "Election", "state": {state}}}"#), COMPLETE);
    assert_ends(
        with(r#"{"durable": {"term": 7}}"#),
        Exit::Differs,
        "state.durable.term: the log has 7, the model has 1",
    );
    assert_ends(with("{\"role\": \"\u{9b}31m\"}"), Exit::Differs, r#"the log has "\u{9b}31m""#);
}

#[test]
fn code_replays_the_explaining_run() {
    let code = Code::parse(&check("raft --output code", example("election.ndjson"), "").1).unwrap();
    let system = CATALOGUE.iter().find(|entry| entry.card().name == "raft").unwrap().build(&code.instance).unwrap();
    let end = system.snapshot(code.follow(&*system).unwrap().states.last().unwrap());
    assert_eq!(end.nodes[2].state.as_ref().unwrap().to_json()["commit"], 1);
}

#[test]
fn code_without_a_property_is_shown_but_not_minimised() {
    let code = check("raft --output code", example("election.ndjson"), "").1;
    assert_ends(run(&format!("trace show {code}"), "", ""), Exit::Expected, "vote granted, term 1");
    assert_ends(run(&format!("trace minimise {code}"), "", ""), Exit::Usage, "this run names no property");
}

#[test]
fn code_has_the_duplicates_of_the_run() {
    let log = "node=server1 event=receive message=RequestVote\n".repeat(2);
    let options = format!("{ONE_ELECTION} -p servers=2 --network unordered --duplicates 1 --output code");
    assert_eq!(Code::parse(&check(&options, log, "").1).unwrap().step_count(), 3);
}

#[test]
fn bad_input_is_reported_with_its_place() {
    let cases = [
        ("", "", "nothing to check"),
        ("\n{\"node\": ", "", "log: line 2: invalid JSON"),
        ("[1]", "", "line 1: expected a JSON object"),
        (r#"{"stat": 1}"#, "", "did you mean `state`?"),
        (r#"{"node": "sever1"}"#, "", "did you mean `server1`?"),
        (r#"{"event": "recieve"}"#, "", "did you mean `receive`?"),
        (r#"{"time": "noon"}"#, "", "invalid time"),
        (r#"{"event": "send", "before": 1}"#, "", "cannot have `before`"),
        ("{}", "[[rule]]\nnod = '$id'", "map:2:1"),
        ("{}", "complete = ['sent']", "`send`"),
    ];
    for (log, mapping, message) in cases {
        assert_ends(check("raft", log, mapping), Exit::Usage, message);
    }
    assert_ends(
        check("raft --skew 1ms", example("election.ndjson"), ""),
        Exit::Usage,
        "line 1: with a skew or several files",
    );
}

#[test]
fn utf_16_and_crlf_read_like_a_clean_file() {
    let log = example("election.ndjson");
    let odd = format!("\u{feff}{}", log.replace('\n', "\r\n"));
    let odd: Vec<u8> = odd.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(check("raft -p terms=1", odd, ""), check("raft -p terms=1", log, ""));
}

#[test]
fn damaged_logs_and_mappings_do_not_panic() {
    let texts = [super::etcd::small_log(), example("etcd-raft.toml")];
    let (mut random, mut exits) = (Random(1), Vec::new());
    for _ in 0..quorate_test_support::effort::case_count(200) {
        let mut texts = texts.clone();
        let text = &mut texts[random.below(2)];
        let start = random.below(text.len() - 3);
        let insert = ["", "$", ".", "\"", "[]", "-1", "1e300", "null", "\n", "é"][random.below(10)];
        text.replace_range(start..start + random.below(3), insert);
        exits.push(check("etcd-raft -p members=2 -p bounded=false --max-states 200", &texts[0], &texts[1]).0);
    }
    assert!([Exit::Expected, Exit::Differs, Exit::Usage].iter().all(|exit| exits.contains(exit)));
}

#[test]
fn template_is_a_working_mapping() {
    let (_, mapping) = run("trace template raft", "", "");
    let log = |term| format!(r#"{{"node": 2, "event": "send", "message": "Vote", "fields": {{"term": {term}}}}}"#);
    assert_accepted(check(ONE_ELECTION, log(1), &mapping));
    assert_rejected(check(ONE_ELECTION, log(2), &mapping), 1);
}
