//! What a check has not tested: properties with nothing to judge, and deviations and assumptions without effect.

use std::net::TcpListener;
use std::process::Command;

use quorate::__private::testing::Session;
use quorate::exit::Exit;
use serde_json::Value as Json;

use super::{Project, Ran, run};
use crate::diary::{CATALOGUE, PANICKING_THREAD};
use crate::schema::{SARIF, violations};

impl Project {
    /// A project with the spec `a.toml`, which has one check of the diary.
    fn diary(test: &str, keys: &str) -> Self {
        let project = Self::new(test);
        project.write("quorate.toml", "specs = []\n");
        project.write("a.toml", &format!("protocol = 'diary'\n[[check]]\nname = 'a'\n{keys}"));
        project
    }

    fn check(&self, args: &str) -> Ran {
        self.check_within("1000", args)
    }

    fn check_within(&self, columns: &str, args: &str) -> Ran {
        let variables = [("COLUMNS".to_owned(), columns.to_owned())].into();
        let session = Session { folder: self.folder.clone(), variables, ..Session::new(CATALOGUE) };
        run(&session, &["check"].into_iter().chain(args.split(' ')).collect::<Vec<_>>())
    }

    /// The warnings of a check that passes, from its JSON report.
    fn warnings(&self, args: &str) -> Vec<String> {
        let ran = self.check(&format!("{args} --output json"));
        assert_eq!(ran.exit, Exit::Expected, "{}{}", ran.out, ran.err);
        sentences(&ran.out)
    }
}

fn sentences(report: &str) -> Vec<String> {
    let report: Json = serde_json::from_str(report).unwrap();
    let warnings = report["checks"][0]["warnings"].as_array().into_iter().flatten();
    warnings.map(|warning| warning["sentence"].as_str().unwrap().to_owned()).collect()
}

const NO_CALL: &str = "linearizable is not tested: no recorded call returns";
const NO_TRIGGER: &str = "second-answered is not tested: its trigger never holds while something is pending";
const IDLE_ROLES: [&str; 2] = [
    "the role `client` never acts: it gets no message, and starts nothing",
    "the role `server` never acts: it gets no message, and starts nothing",
];
const NEVER_ACTED: &str = "double never acted: the run without it is the same";
const UNUSED: &str = "assumption five-entries removed nothing: the run without it is the same";
/// A check with each kind of warning.
const IDLE: &str = "params = { calls = false }\ndeviations = ['double']\nassume = ['five-entries']\n";
/// With this key, a check passes although it tests nothing, and keeps its warnings.
const MAY_BE_UNDECIDED: &str = "undecided = 'allowed'\n";
const ALL: [&str; 4] = [NO_CALL, NO_TRIGGER, NEVER_ACTED, UNUSED];

#[test]
fn each_kind_of_property_with_nothing_to_judge_is_not_tested() {
    let warnings = |params: &str| Project::diary("warnings-kinds", &format!("params = {params}")).warnings("a.toml");
    assert_eq!(warnings("{ entries = 2 }"), [""; 0]);
    assert_eq!(warnings("{ entries = 1 }"), [NO_TRIGGER]);
    assert_eq!(warnings("{ entries = 2, calls = false }"), [NO_CALL], "the history changes, but has no calls");
    let nothing = [
        NO_CALL,
        "few-saves is not tested: the history never changes",
        "grows is not tested: no step changes what it reads",
        "answered is not tested: nothing is ever pending",
        "second-answered is not tested: nothing is ever pending",
        "finishes is not tested: its goal holds at the start",
        "no-rest is not tested: nothing is ever pending",
    ];
    assert_eq!(warnings("{ entries = 0, bystanders = 1 }"), [&nothing[..], &IDLE_ROLES].concat());
}

#[test]
fn an_unchanged_history_is_tested_if_a_deviation_breaks_the_property_in_that_instance() {
    let project = Project::diary("warnings-mistakes-only", "");
    assert_eq!(project.warnings("diary -p entries=0 --property few-saves"), IDLE_ROLES);
    assert_eq!(project.check("diary -p entries=0 -p bystanders=1 --property few-saves").exit, Exit::Undecided);
}

#[test]
fn an_incomplete_search_has_no_warnings() {
    let project = Project::diary("warnings-cut", IDLE);
    assert_eq!(project.warnings("a.toml --max-depth 1 --undecided allowed"), [""; 0]);
}

#[test]
fn without_a_spec_what_was_asked_for_and_not_tested_is_undecided() {
    let project = Project::diary("warnings-ad-hoc", "");
    let ran = project.check("diary -p calls=false --property linearizable --property kept");
    assert_eq!(ran.exit, Exit::Undecided, "{}", ran.out);
    assert!(ran.out.contains("always       not tested: no recorded call returns"), "{}", ran.out);
    assert_eq!(project.check("diary --property linearizable").exit, Exit::Expected);
    assert_eq!(project.warnings("diary -p calls=false"), [NO_CALL, NO_TRIGGER], "others are tested");
    assert_eq!(project.warnings("diary -p calls=false --property linearizable --undecided allowed"), [NO_CALL]);
    assert!(project.check("diary --assume five-entries").out.contains(&format!("note: {UNUSED}")));
}

#[test]
fn only_deviations_and_assumptions_without_effect_are_named() {
    let warnings = |keys: &str| {
        let mut warnings =
            Project::diary("warnings-unused", keys).warnings("a.toml --property kept --allow never-acted");
        warnings.retain(|sentence| sentence.ends_with("is the same"));
        warnings
    };
    assert_eq!(warnings("deviations = ['double']"), [NEVER_ACTED]);
    assert_eq!(warnings("deviations = ['echo']"), [""; 0]);
    assert_eq!(warnings("deviations = ['double']\nparams = { entries = 2 }"), [""; 0]);
    assert_eq!(warnings("params = { entries = 2 }\nassume = ['one-entry']"), [""; 0]);
    assert_eq!(warnings("params = { entries = 2 }\nassume = ['one-entry', 'five-entries']"), [UNUSED]);
}

#[test]
fn every_format_has_the_warnings_of_a_spec_that_passes() {
    let project = Project::diary("warnings-formats", &format!("{IDLE}{MAY_BE_UNDECIDED}"));
    project.check("a.toml --share 1/1 --output json=share.json");
    for format in ["text", "json", "jsonl", "junit", "sarif", "markdown", "github"] {
        let merged = project.run_of(CATALOGUE, &["report", "merge", "share.json", "--output", format]);
        for ran in [project.check(&format!("a.toml --output {format}")), merged] {
            assert_eq!(ran.exit, Exit::Expected, "{format}: {}", ran.err);
            assert!(ALL.iter().all(|sentence| ran.out.contains(sentence)), "{format}: {}", ran.out);
        }
    }
    assert!(project.check("a.toml").out.contains("8 not tested"));
    let json = |text: &str| serde_json::from_str::<Json>(text).unwrap();
    let report = json(&project.check("a.toml --output json").out);
    assert_eq!(violations(&json(&project.run(&["schema", "report"]).out), &report), [""; 0]);
    assert_eq!(report["checks"][0]["properties"][1]["not_tested"], "no recorded call returns");
    assert_eq!(report["checks"][0]["tags"], json("[]"));
    assert_eq!(violations(&json(SARIF), &json(&project.check("a.toml --output sarif").out)), [""; 0]);
}

#[test]
#[should_panic(expected = "exit code 3")]
fn a_spec_as_a_test_fails_if_it_tests_nothing() {
    let project = Project::diary("warnings-assert-idle", IDLE);
    quorate::__private::macros::assert_spec(project.folder.to_str().unwrap(), "a.toml", CATALOGUE, &[]);
}

/// The test runs itself in a child process, whose standard error it reads.
#[test]
fn a_spec_as_a_test_passes_and_prints_its_warnings() {
    const FOLDER: &str = "QUORATE_TEST_FOLDER";
    if let Ok(folder) = std::env::var(FOLDER) {
        return quorate::__private::macros::assert_spec(&folder, "a.toml", CATALOGUE, &[]);
    }
    let project = Project::diary("warnings-assert", &format!("{IDLE}{MAY_BE_UNDECIDED}"));
    let mut child = Command::new(std::env::current_exe().unwrap());
    let output = child.arg("a_spec_as_a_test_passes_and").env(FOLDER, &project.folder).output().unwrap();
    let err = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success() && ALL[..3].iter().all(|sentence| err.contains(sentence)), "{err}");
}

#[test]
fn threads_and_checkpoints_do_not_change_the_warnings() {
    let busy = "params = { entries = 2, bystanders = 3 }\n";
    for (keys, expected) in [(IDLE.replace("false", "false, bystanders = 3"), &ALL[..]), (busy.to_owned(), &[])] {
        for depth in [1, 2, 3] {
            let project = Project::diary("warnings-resumed", &keys);
            assert_eq!(project.warnings(&format!("a.toml --threads {depth} --allow never-acted")), expected);
            let cut = project.check(&format!("a.toml --max-depth {} --checkpoint kept", expected.len() % 3 + depth));
            assert_eq!(cut.exit, Exit::Undecided, "{}", cut.out);
            assert_eq!(project.warnings("a.toml --resume kept --allow never-acted"), expected);
        }
    }
}

/// Checks `a.toml` with a worker on a thread of this name. Returns the run of the leader and the exit of the worker.
fn with_worker(project: &Project, thread: &str) -> (Ran, Exit) {
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    project.write("hosts", &address);
    let run = |args: &[&str]| {
        let variables = [("QUORATE_SECRET".to_owned(), "the secret of this test, long enough".to_owned())].into();
        run(&Session { folder: project.folder.clone(), variables, ..Session::new(CATALOGUE) }, args)
    };
    std::thread::scope(|scope| {
        let worker = || run(&["worker", "--listen", &address, "--threads", "1"]).exit;
        let worker = std::thread::Builder::new().name(thread.to_owned()).spawn_scoped(scope, worker).unwrap();
        let properties = ["--property", "linearizable", "--property", "grows"];
        let leader = run(&[&["check", "a.toml", "--hosts", "hosts", "--output", "json"], &properties[..]].concat());
        (leader, worker.join().unwrap())
    })
}

/// Large enough that the worker joins.
const LARGE: &str = "params = { calls = false, bystanders = 14 }\ndeviations = ['double']\n";

#[test]
fn workers_do_not_change_the_warnings() {
    let (leader, worker) = with_worker(&Project::diary("warnings-worker", LARGE), "worker");
    assert_eq!((leader.exit, worker), (Exit::Undecided, Exit::Expected), "{}", leader.err);
    assert!(!leader.err.contains("without workers"), "{}", leader.err);
    assert_eq!(sentences(&leader.out), [NO_CALL, NEVER_ACTED]);
}

#[test]
fn a_panic_of_a_worker_is_an_internal_error_on_both_sides() {
    let (leader, worker) = with_worker(&Project::diary("warnings-panic", LARGE), PANICKING_THREAD);
    assert_eq!((leader.exit, worker), (Exit::Internal, Exit::Internal), "{}", leader.err);
    assert!(leader.err.contains("panicked: this thread must not build"), "{}", leader.err);
}

#[test]
fn what_a_spec_knowingly_does_not_test_is_named_without_a_warning() {
    let known =
        "not_tested = { linearizable = 'no calls', Second_Answered = 'one', double = 'two', five-entries = 'few' }";
    let project = Project::diary("warnings-known", &format!("{IDLE}{known}"));
    let ran = project.check("a.toml");
    assert!(
        ran.out.contains("8 not tested") && !ran.out.contains("warning") && !ran.out.contains("note"),
        "{}",
        ran.out
    );
    assert_eq!(project.check("a.toml --output github").out, "");
    assert!(!project.check("a.toml --output sarif").out.contains("not tested"));
    project.check("a.toml --share 1/1 --output json=share.json");
    let merged = project.run_of(CATALOGUE, &["report", "merge", "share.json", "--output", "json"]);
    assert_eq!(sentences(&merged.out), project.warnings("a.toml"));
    assert!(project.check("a.toml --verbose").out.contains(&format!("note: {NO_CALL}; as the spec says, no calls")));
    let report: Json = serde_json::from_str(&merged.out).unwrap();
    assert_eq!(report["checks"][0]["properties"][1]["not_tested"], "no recorded call returns");
}

#[test]
fn a_spec_is_told_if_it_tests_what_it_says_it_does_not() {
    let warns = |keys: &str, name: &str, options: &str| {
        let project = Project::diary("warnings-tested", &format!("{keys}\nnot_tested = {{ {name} = 'so' }}"));
        let line = format!("warning: {name} is tested, although `not_tested` names it");
        project.check(&format!("a.toml{options}")).out.contains(&line)
    };
    assert!(warns("", "linearizable", "") && !warns("params = { calls = false }", "linearizable", ""));
    assert!(warns("deviations = ['echo']", "echo", "") && !warns("deviations = ['double']", "double", ""));
    assert!(warns("params = { entries = 2 }\nassume = ['one-entry']", "one-entry", ""));
    // Nothing is known after a limit, or of a property that was not selected.
    assert!(!warns("", "linearizable", " --max-depth 1") && !warns("", "linearizable", " --property kept"));
    assert!(!warns("deviations = ['double']", "double", " --max-depth 1"));
}

#[test]
fn a_table_speaks_for_the_checks_that_meet_its_conditions() {
    let check = |table: &str| {
        let keys = format!(
            "params = {{ entries = 2 }}\nsweep = {{ 'params.calls' = [true, false] }}\n[[not_tested]]\n{table}"
        );
        Project::diary("warnings-table", &keys).check("a.toml")
    };
    let of_calls = "property = 'linearizable'\nreason = 'no calls'\n";
    let ran = check(&format!("{of_calls}where = 'params.calls == false'"));
    assert!(ran.exit == Exit::Expected && !ran.out.contains("warning"), "{}{}", ran.out, ran.err);
    assert!(check(of_calls).out.contains("remove it there (diary: a: calls=true)"));
    for (table, error) in [
        (format!("{of_calls}where = 'params.entries == 1'"), "no check meets the conditions"),
        (format!("{of_calls}where = 'params.call == true'"), "did you mean `params.calls`?"),
        ("property = 'linearisable'\nreason = 'so'".to_owned(), "did you mean `linearizable`?"),
        ("property = 'linearizable'".to_owned(), "has no `reason`"),
        ("property = 'linearizable'\nreason = ' '".to_owned(), "the reason is empty"),
    ] {
        let ran = check(&table);
        assert!(ran.exit == Exit::Usage && ran.err.matches(error).count() == 1, "{table}\n{}", ran.err);
    }
    let ran = Project::diary("warnings-table", "not_tested = { double = 'so' }").check("a.toml");
    assert!(ran.err.contains("unknown property, deviation or assumption `double`"), "{}", ran.err);
}

#[test]
fn a_denied_warning_fails_in_every_format() {
    let project = Project::diary("warnings-denied", "");
    project.check("a.toml --share 1/1 --output json=share.json");
    for (format, sign) in [
        ("text", "UNDECIDED"),
        ("json", r#""level": "error""#),
        ("jsonl", r#""failures":[{"word":"not-tested""#),
        ("junit", r#"<failure type="not-tested""#),
        (
            "sarif",
            r#""level": "error",
          "kind": "fail""#,
        ),
        ("markdown", "## UNDECIDED diary: a"),
        ("github", "::error file=a.toml"),
        ("html", "not-tested is denied"),
    ] {
        let merged =
            project.run_of(CATALOGUE, &["report", "merge", "share.json", "--deny=warnings", "--output", format]);
        for ran in [project.check(&format!("a.toml --deny not-tested --output {format}")), merged] {
            assert!(ran.exit == Exit::Undecided && ran.out.contains(sign), "{format}: {}", ran.out);
        }
        assert!(!project.check(&format!("a.toml --output {format}")).out.contains(sign), "{format}");
    }
}

#[test]
fn options_override_specs_and_profiles_but_not_a_reason() {
    for (profile, keys, options, expected) in [
        ("deny = 'not-tested'", "", "", Exit::Undecided),
        ("deny = ['never-ran']", "", "", Exit::Expected),
        ("deny = ['not-tested']", "", " --allow not-tested", Exit::Expected),
        ("allow = ['not-tested']", "", " --deny warnings", Exit::Expected),
        ("allow = ['not-tested']", "deny = ['not-tested']", "", Exit::Undecided),
        ("", "deny = ['not-tested']", " --allow warnings", Exit::Expected),
        ("", "allow = { not-tested = 'one entry' }", " --deny not-tested", Exit::Expected),
        ("", "not_tested = { second-answered = 'one entry' }", " --deny not-tested", Exit::Expected),
    ] {
        let project = Project::diary("warnings-levels", keys);
        project.write("quorate.toml", &format!("[profile.default]\n{profile}"));
        assert_eq!(project.check(&format!("a.toml{options}")).exit, expected, "{profile}; {keys};{options}");
    }
}

#[test]
fn a_wrong_name_or_a_missing_reason_is_an_error() {
    for (keys, options, error) in [
        ("", " --deny never-run", "did you mean `never-ran`?"),
        ("deny = ['never-run']", "", "did you mean `never-ran`?"),
        ("allow = { never-run = 'so' }", "", "did you mean `never-ran`?"),
        ("allow = ['never-ran']", "", "only with a reason"),
        ("allow = { never-ran = '' }", "", "the reason is empty"),
    ] {
        let ran = Project::diary("warnings-wrong", keys).check(&format!("a.toml{options}"));
        assert!(ran.exit == Exit::Usage && ran.err.contains(error), "{keys}{options}: {}", ran.err);
    }
}

#[test]
fn warnings_wrap_at_the_width_of_the_terminal() {
    let out = Project::diary("warnings-wrapped", &format!("{IDLE}{MAY_BE_UNDECIDED}")).check_within("50", "a.toml").out;
    let warnings = out.split("\n\n").nth(1).unwrap();
    assert!(warnings.starts_with("warning: ") && warnings.lines().all(|line| line.len() <= 50), "{out}");
}
