//! A limit of the tool is no violation, and a failure of the model's own code is one.

use quorate::cluster::{Entry, entry};
use quorate::exit::Exit;
use serde_json::Value as Json;

use super::Project;
use crate::schema::{SARIF, violations};

mod dialler {
    use quorate::model::Refusal;

    quorate::protocol! {
        /// A client calls a server twice.
        pub protocol Dialler;

        deviations {
            /// The server opens a socket for the second call.
            Socket breaks few_calls,
            /// The property opens a socket after the second call.
            Curious breaks few_calls,
            /// The server panics at the second call.
            Panics breaks all_arrive,
            /// The server counts each call twice.
            Twice breaks few_calls,
        }

        enum Msg { Call(u8) }

        role server: Server { calls: u8, is_watched: bool }
        role client: Client {}

        /// The server counts at most two calls.
        always few_calls(server) -> Option<Evidence> {
            if server.is_watched && server.calls == 2 {
                refuse();
            }
            (server.calls > 2).then(|| Evidence::new("the property panicked: or so it says"))
        }
        /// Both calls arrive.
        no_deadlock all_arrive(server) { server.calls >= 2 }
    }

    fn refuse() -> ! {
        Refusal::new("it opens a socket; use a message").at("app.rs", 7).raise()
    }

    impl Role for Server {
        fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
            if self.calls == 1 && cx.has(Deviation::Socket) {
                refuse();
            }
            assert!(self.calls != 1 || !cx.has(Deviation::Panics), "the second call");
            self.is_watched = cx.has(Deviation::Curious);
            self.calls += if cx.has(Deviation::Twice) { 2 } else { 1 };
        }
    }

    impl Role for Client {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.send(cx.server, Msg::Call(0));
            cx.send(cx.server, Msg::Call(1));
        }
    }
}

const CATALOGUE: &[&dyn Entry] = &[entry::<dialler::Dialler>()];
const REASON: &str = "it opens a socket; use a message";

fn project(test: &str, check: &str) -> Project {
    let project = Project::new(test);
    project.write("specs/dialler.toml", &format!("protocol = 'dialler'\n[[check]]\nname = 'calls'\n{check}"));
    project
}

#[test]
fn every_format_has_the_place_and_no_violation() {
    for deviation in ["socket", "curious"] {
        let project = project("unsupported-formats", &format!("deviations = ['{deviation}']"));
        for format in ["text", "json", "jsonl", "junit", "sarif", "markdown", "github"] {
            let ran = project.run_of(CATALOGUE, &["check", "--output", format]);
            assert_eq!(ran.exit, Exit::Usage, "{format}: {}", ran.out);
            assert!(ran.out.contains("cannot be checked") && ran.out.contains("app.rs:7"), "{}", ran.out);
            assert!(ran.out.contains("Call"), "{format} lacks the run: {}", ran.out);
            assert!(!ran.out.contains("is violated") && !ran.out.contains("allows this run"), "{}", ran.out);
        }
    }
}

#[test]
fn json_has_the_place_and_a_run_that_replays() {
    let project = project("unsupported-json", "deviations = ['socket']");
    project.run_of(CATALOGUE, &["check", "--output", "json=report.json", "--output", "sarif=report.sarif"]);
    let limit = &project.json("report.json")["checks"][0]["cannot_be_checked"];
    assert_eq!((&limit["reason"], &limit["file"], &limit["line"]), (&REASON.into(), &"app.rs".into(), &Json::from(7)));
    assert_eq!(limit["trace"]["steps"].as_array().unwrap().len(), 2);
    assert!(violations(&serde_json::from_str(SARIF).unwrap(), &project.json("report.sarif")).is_empty());
    let ran = project.run_of(CATALOGUE, &["replay", "report.json"]);
    assert!(ran.exit == Exit::Expected && ran.out.starts_with("dialler: cannot be checked"), "{}", ran.out);
}

#[test]
fn no_search_and_no_command_calls_it_a_violation() {
    let project = project("unsupported-commands", "");
    let ad_hoc = ["dialler", "--deviation", "socket"];
    let commands: [&[&str]; 6] = [
        &[&["check"][..], &ad_hoc, &["--search", "reduced"]].concat(),
        &[&["check"][..], &ad_hoc, &["--search", "walks"]].concat(),
        &[&["check"][..], &ad_hoc, &["--property", "all-arrive"]].concat(),
        &[&["simulate"][..], &ad_hoc].concat(),
        &["variants", "dialler"],
        &["audit"],
    ];
    for command in commands {
        let ran = project.run_of(CATALOGUE, command);
        let text = ran.out + &ran.err;
        assert!(ran.exit == Exit::Usage && text.contains(REASON), "{command:?}: {text}");
    }
}

#[test]
fn a_spec_cannot_expect_it_as_a_violation() {
    let project = project("unsupported-expected", "deviations = ['curious']\nexpect = { few-calls = 'violated' }");
    assert_eq!(project.run_of(CATALOGUE, &["check"]).exit, Exit::Usage);
}

#[test]
fn it_survives_a_merge_of_shares() {
    let project = project("unsupported-shares", "deviations = ['socket']");
    project.run_of(CATALOGUE, &["check", "--share", "1/1", "--output", "json=share.json"]);
    let ran = project.run_of(CATALOGUE, &["report", "merge", "share.json"]);
    assert!(ran.exit == Exit::Usage && ran.out.contains("cannot be checked after 2 steps"), "{}", ran.out);
}

#[test]
fn a_panic_is_shown_once_and_without_its_consequences() {
    let ran = Project::new("unsupported-panic")
        .run_of(CATALOGUE, &["check", "dialler", "--deviation", "panics", "--keep-going"]);
    assert_eq!(ran.exit, Exit::Differs);
    let stories: Vec<&str> = ran.out.lines().filter(|line| line.contains(" is violated after")).collect();
    assert!(stories.len() == 1 && stories[0].starts_with("handlers-behave"), "{}", ran.out);
    assert!(ran.out.contains("no-deadlock  violated"), "{}", ran.out);
}

#[test]
fn evidence_that_reads_like_a_panic_is_an_ordinary_violation() {
    let project = project("unsupported-wording", "deviations = ['twice']\nexpect = { few-calls = 'violated' }");
    let ran = project.run_of(CATALOGUE, &["check"]);
    assert_eq!(ran.exit, Exit::Expected, "{}", ran.out);
}
