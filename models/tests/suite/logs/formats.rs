//! Logs as systems and collectors write them.

use std::io::Write;
use std::process::{Command, Stdio};

use flate2::write::GzEncoder;
use quorate::__private::testing::Session;
use quorate::exit::Exit;
use quorate_models::CATALOGUE;
use serde_json::{Value as Json, json};

use super::{assert_accepted, assert_ends, assert_rejected, check, run_in};

const RAFT: &str = "raft -p servers=2 -p terms=1 -p requests=0";

const MAPPING: &str = r#"
complete = ["timeout"]
names = { 1 = "server0", 2 = "server1" }

[[rule]]
node = "$id"

[[rule]]
when = { msg = "campaign", term = 1 }
timer = "Election"

[[rule]]
when.msg = "vote"
state.durable = { term = "$term", voted_for = "$for" }
"#;

/// Node 1 campaigns, and node 2 votes for this node.
fn events(vote: u8) -> [Json; 2] {
    [json!({"id": 1, "msg": "campaign", "term": 1}), json!({"id": 2, "msg": "vote", "term": 1, "for": vote})]
}

fn lines(events: &[Json], write: impl Fn(&Json) -> String) -> Vec<u8> {
    events.iter().map(|event| write(event) + "\n").collect::<String>().into_bytes()
}

fn logfmt(event: &Json) -> String {
    event.as_object().unwrap().iter().map(|(key, value)| format!("{key}={value} ")).collect()
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

/// A frame with one block that is stored as it is.
fn zstd(bytes: &[u8]) -> Vec<u8> {
    let block = (bytes.len() as u32) << 3 | 1;
    [&[0x28, 0xB5, 0x2F, 0xFD, 0, 0], &block.to_le_bytes()[..3], bytes].concat()
}

/// The right log is accepted in this form, and the wrong one is rejected at this line, which is quoted.
#[track_caller]
fn assert_is_read(line: usize, write: impl Fn(&[Json]) -> Vec<u8>) {
    assert_accepted(check(RAFT, write(&events(1)), MAPPING));
    let (exit, text) = check(RAFT, write(&events(2)), MAPPING);
    assert!(text.lines().nth(1).is_some_and(|quoted| quoted.contains("vote")), "{text}");
    assert_rejected((exit, text), line);
}

#[test]
fn arrays_indented_objects_and_logfmt_are_read() {
    assert_is_read(1, |events| json!(events).to_string().into());
    assert_is_read(7, |events| format!("{:#}", json!(events)).into());
    assert_is_read(8, |events| format!("// exported\n{:#}", json!(events)).into());
    assert_is_read(6, |events| lines(events, |event| format!("{event:#}")));
    assert_is_read(1, |events| format!("{} {}", events[0], events[1]).into());
    assert_is_read(1, |events| format!("INFO {}{}", events[0], events[1]).into());
    assert_is_read(3, |events| format!("{} // first\n# {}\n{:#}", events[0], self::events(3)[1], events[1]).into());
    assert_is_read(2, |events| lines(events, logfmt));
    assert_accepted(check(RAFT, "node=server0 timer=Election state.durable.term=1 state.hears_leader=false", ""));
}

#[test]
fn prefixes_of_collectors_are_read() {
    for prefix in
        ["db-1  | ", "[pod/db-1/db] ", "Mar  5 10:00:01 host db[7]: ", "2024-03-05T10:00:01Z stdout F ", "INFO "]
    {
        assert_is_read(2, |events| lines(events, |event| format!("{prefix}{event}")));
        assert_is_read(2, |events| lines(events, |event| format!("{prefix}{}", logfmt(event))));
    }
    let docker =
        |event: &Json| json!({"log": format!("{event}\n"), "stream": "stderr", "time": "2024-03-05T10:00:01Z"});
    assert_is_read(2, |events| lines(events, |event| docker(event).to_string()));
}

#[test]
fn numbers_may_be_strings_or_floats() {
    for [before, after] in [["\"", "\""], ["", ".0"]] {
        let spell = |event: &Json| {
            event.to_string().replace('1', &format!("{before}1{after}")).replace('2', &format!("{before}2{after}"))
        };
        assert_is_read(2, |events| lines(events, spell));
    }
}

#[test]
fn stray_and_damaged_lines_are_counted_and_the_first_is_shown() {
    let log = |events: &[Json], end: &str| {
        [b"caf\xE9: id=77 is slow\n", &*lines(events, Json::to_string), end.as_bytes()].concat()
    };
    assert_is_read(3, |events| log(events, r#"{"id": 1, "msg": "vo"#));
    assert_ends(check(RAFT, log(&events(1), ""), MAPPING), Exit::Expected, "first skipped: log:1: caf\u{fffd}: id=77");
    let cut = |options| check(&format!("{RAFT} {options}"), log(&events(1), r#"{"id": 1"#), MAPPING);
    assert_ends(cut(""), Exit::Expected, "4 lines (2 skipped)");
    assert_ends(cut(""), Exit::Expected, "warning: log: line 4: invalid JSON");
    assert_ends(cut("--strict"), Exit::Usage, "line 4: invalid JSON");
    assert_accepted(check(RAFT, "starting\n{\"event\": \"timeout\"}", "complete = ['timeout']"));
}

#[test]
fn damaged_line_may_be_the_missing_step() {
    let log = String::from_utf8(lines(&events(1), Json::to_string)).unwrap().replacen('}', "", 1);
    assert_ends(check(RAFT, log, MAPPING), Exit::Undecided, "a damaged line may have the missing step");
}

#[test]
fn compressed_logs_are_read_to_their_end() {
    for pack in [gzip, zstd] {
        assert_is_read(2, |events| events.chunks(1).flat_map(|one| pack(&lines(one, Json::to_string))).collect());
        let whole = pack(&lines(&events(1), Json::to_string));
        assert_ends(check(RAFT, &whole[..whole.len() - 12], MAPPING), Exit::Usage, "cannot read");
    }
    assert_ends(check(RAFT, b"\xFD7zXZ\0\0\0", MAPPING), Exit::Usage, "xz -dc");
}

#[test]
fn standard_input_is_read_and_quoted() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorate"));
    command.args(format!("trace check - --protocol {RAFT}").split(' ')).stdin(Stdio::piped());
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(&gzip(b"timer=Election\nstate.commit=7")).unwrap();
    let text = String::from_utf8(child.wait_with_output().unwrap().stdout).unwrap();
    let text = text.strip_prefix("code: quorate's library\n").expect(&text);
    assert!(text.starts_with("rejected: stdin:2: no run of raft explains this line\n  state.commit=7\n"), "{text}");
}

#[test]
fn sentences_are_matched_and_captured() {
    let mapping = "complete = ['timeout']\nnew_nodes = true\n\
                   [[rule]]\nwhen.msg = '*{id} is a candidate'\nnode = '$id'\ntimer = 'Election'\n\
                   [[rule]]\nwhen.msg = '*{id} follows in term {term} (vote: {vote})'\nnode = '$id'\n\
                   state.durable = { term = '$term', voted_for = '$vote' }";
    let log = |vote| ["INFO: a7 is a candidate".to_owned(), format!("INFO: b9 follows in term 1 (vote: {vote})")];
    for write in [str::to_owned, |text: &str| json!({ "msg": text }).to_string()] {
        let log = |vote| log(vote).map(|text| write(&text)).join("\n");
        assert_ends(check(RAFT, log("a7"), mapping), Exit::Expected, "server0 is a7, server1 is b9");
        assert_rejected(check(RAFT, log("b9"), mapping), 2);
        assert_ends(
            check(RAFT, log("b9"), &mapping.replace("follows", "folows")),
            Exit::Usage,
            "did you mean `*{id} follows",
        );
        assert_ends(check(RAFT, log("b9"), &mapping.replace("$vote", "$vtoe")), Exit::Usage, "did you mean `vote`?");
    }
}

#[test]
fn files_of_nodes_are_merged_by_time() {
    let with = |options: &str, [campaign, receive]: [&str; 2]| {
        let texts = [format!("{campaign} timer=Election"), format!("\n{receive} event=receive")];
        let files = [
            ("server0.log", texts[0].as_bytes()),
            ("server1.log", texts[1].as_bytes()),
            ("map", b"complete = ['timeout']"),
        ];
        let command = format!("trace check server1.log server0.log --mapping map --protocol {RAFT} {options}");
        run_in(Session::new(CATALOGUE), &command, &files)
    };
    assert_accepted(with("", ["2024/03/05 10:00:01", "2024-03-05T11:00:02+01:00"]));
    assert_ends(with("", ["Mar  5 10:00:02", "Mar  5 10:00:01"]), Exit::Differs, "rejected: server1.log:2: ");
    assert_ends(with("", ["Mar  5 10:00:01", "2024-03-05 10:00:02"]), Exit::Usage, "only some times have a year");
    assert_ends(with("", ["time=1", ""]), Exit::Usage, "server1.log: line 2: with a skew or several files");
    assert_ends(with("--skew 5ms", ["time=1709632801000"; 2]), Exit::Usage, "set `time_unit`");
    assert_ends(with("", ["time=\"03/05/2024 10:00:01\""; 2]), Exit::Usage, "the day or with the month");
}

#[test]
fn deep_nesting_and_long_dotted_keys_are_refused() {
    let key = ["Follower"; 100_000].join(".");
    for log in [format!(r#"{{"state": {}}}"#, "[".repeat(100_000)), format!(r#"{{"state": {{"role.{key}": 1}}}}"#)] {
        assert_ends(check(RAFT, log, ""), Exit::Usage, "limit of 128 levels");
    }
    assert_rejected(check(RAFT, format!(r#"{{"timers": [{{"{key}": 1}}]}}"#), ""), 1);
    assert_ends(check(RAFT, "{}", &format!("[[rule]]\nstate.'{key}' = 1")), Exit::Usage, "limit of 128 levels");
}
