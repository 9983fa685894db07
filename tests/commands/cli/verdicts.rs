//! Verdicts that cannot mislead: code of properties that panics, steps that are assumed away, deviations that never
//! act.

use quorate::exit::Exit;

use super::{Project, Ran};
use crate::errand::CATALOGUE;

impl Project {
    fn errand(&self, args: &[&str]) -> Ran {
        self.run_of(CATALOGUE, args)
    }
}

/// A project without specs.
fn bare(test: &str) -> Project {
    let project = Project::new(test);
    project.write("quorate.toml", "specs = []\n");
    project
}

/// The line of a property.
fn line<'a>(ran: &'a Ran, property: &str) -> &'a str {
    let line = ran.out.lines().find(|line| line.starts_with(&format!("  {property} ")));
    line.unwrap_or_else(|| panic!("no {property} in\n{}{}", ran.out, ran.err))
}

#[test]
fn a_property_that_panics_is_violated_with_the_steps_that_lead_there() {
    let project = bare("verdicts-panic");
    let broken = [
        ("claim", "few-asked", "the property panicked: the client is done"),
        ("reading", "few-asked", "the property panicked: the client is done"),
        ("step", "done-stays", "the property panicked: the client is done"),
        ("liveness", "comes-to-an-end", "the property panicked: the client is done"),
        ("witness", "handlers-behave", "`gets-done` panicked: the client is done"),
    ];
    for (code, property, evidence) in broken {
        let param = format!("panics={code}");
        for keep_going in [&[][..], &["--keep-going"]] {
            let ran = project.errand(&[&["check", "errand", "-p", &param], keep_going].concat());
            assert_eq!(ran.exit, Exit::Differs, "{code}: {}{}", ran.out, ran.err);
            assert!(line(&ran, property).contains("violated in 2 steps"), "{code}: {}", ran.out);
            assert!(ran.out.contains(&format!("violated after 2 steps: {evidence}")), "{code}: {}", ran.out);
        }
    }
    let ran = project.errand(&["check", "errand", "-p", "panics=assumption", "--assume", "patience"]);
    assert!(ran.out.contains("assumption `patience` panicked: the client is done"), "{}", ran.out);
}

/// Each check with the code that panics in it, then one that is as expected.
#[test]
fn a_panic_fails_its_own_check_and_the_others_are_run() {
    let codes = ["claim", "witness", "step", "liveness", "history"];
    let check = |code: &&str| format!("[[check]]\nname = \"{code}\"\nparams = {{ panics = \"{code}\" }}\n");
    let checks: String = codes.iter().map(check).collect();
    let project = bare("verdicts-run");
    project.write("a.toml", &format!("protocol = \"errand\"\n{checks}[[check]]\nname = \"fine\"\n"));
    let ran = project.errand(&["check", "a.toml"]);
    assert!(ran.out.contains("6 checks: 1 as expected, 4 FAILED, 1 PANICKED"), "{}{}", ran.out, ran.err);
    assert!(ran.out.contains("the check ended with a panic: the client is done"), "{}", ran.out);
    // A panic does not count as the expected violation.
    for (code, property) in [("claim", "few-asked"), ("step", "done-stays"), ("liveness", "comes-to-an-end")] {
        let expecting = format!("protocol = \"errand\"\n{}expect = {{ {property} = \"violated\" }}\n", check(&code));
        project.write("a.toml", &expecting);
        assert_eq!(project.errand(&["check", "a.toml"]).exit, Exit::Differs, "{code}");
    }
}

#[test]
fn a_panic_that_is_no_verdict_exits_with_101() {
    let project = Project::new("verdicts-internal");
    let panics = "protocol = 'errand'\n[[check]]\nname = 'a'\nparams = { panics = 'history' }\n";
    project.write("specs/errand.toml", &format!("{panics}[[check]]\nname = 'fine'\n"));
    let commands = [
        &["check", "errand", "-p", "panics=history"][..],
        &["check", "--threads", "2", "--undecided", "allowed"],
        &["check", "--share", "1/1", "--output", "json=share.json"],
        &["report", "merge", "share.json"],
        &["variants", "errand", "-p", "panics=history", "--undecided", "allowed"],
    ];
    for args in commands {
        let ran = project.errand(args);
        assert_eq!(ran.exit, Exit::Internal, "{args:?}\n{}{}", ran.out, ran.err);
    }
}

/// The only way out for a client that is never answered is to give up.
#[test]
fn a_step_that_is_assumed_away_is_no_way_out() {
    let project = bare("verdicts-assumed");
    let silent = ["check", "errand", "--deviation", "silent", "--keep-going"];
    let ran = project.errand(&silent);
    assert!(line(&ran, "answered").contains("holds"), "{}", ran.out);
    assert!(line(&ran, "comes-to-an-end").contains("holds"), "{}", ran.out);
    let ran = project.errand(&[&silent[..], &["--assume", "patience"]].concat());
    assert!(line(&ran, "answered").contains("violated in 1 step"), "{}", ran.out);
    assert!(line(&ran, "comes-to-an-end").contains("violated in 1 step"), "{}", ran.out);
    assert!(
        ran.out.contains("ends the run where the protocol without the deviation continues with `deliver"),
        "{}",
        ran.out
    );
    insta::assert_snapshot!(ran.out);
}

#[test]
fn one_property_can_be_searched_for_alone() {
    let project = bare("verdicts-property");
    let ran = project.errand(&["check", "errand", "--property", "few-asked", "--property", "Gets_Done"]);
    assert_eq!(ran.exit, Exit::Expected, "{}{}", ran.out, ran.err);
    assert!(line(&ran, "few-asked").contains("holds") && line(&ran, "gets-done").contains("reachable"), "{}", ran.out);
    assert!(!ran.out.contains("answered") && !ran.out.contains("done-stays"), "{}", ran.out);
    let ran = project.errand(&["check", "errand", "--property", "few-aske"]);
    assert_eq!(ran.exit, Exit::Usage);
    assert!(ran.err.contains("unknown property `few-aske`; did you mean `few-asked`?"), "{}", ran.err);
    // The spec's expectations for other properties are ignored.
    project.write("a.toml", "protocol = \"errand\"\n[[check]]\nname = \"a\"\nexpect = { few-asked = \"violated\" }\n");
    assert_eq!(project.errand(&["check", "a.toml", "--property", "few-asked"]).exit, Exit::Differs);
    assert_eq!(project.errand(&["check", "a.toml", "--property", "gets-done"]).exit, Exit::Expected);
}

#[test]
fn stopped_search_reports_its_checked_depth() {
    let project = bare("verdicts-cut");
    let ran = project.errand(&["check", "errand", "-p", "rounds=4", "--max-depth", "5", "--verbose"]);
    assert_eq!(ran.exit, Exit::Undecided);
    let known = |property: &str| line(&ran, property).split("; ").nth(1).unwrap_or_default().to_owned();
    assert_eq!(known("few-asked"), "no violation in the first 5 steps");
    assert_eq!(known("gets-done"), "not reached in the first 5 steps");
    assert_eq!(known("answered"), "no violation in the first 4 steps");
    assert!(!known("comes-to-an-end").contains("first"), "{}", ran.out);
    project.write(
        "a.toml",
        "protocol = \"errand\"\n[[check]]\nname = \"a\"\nparams = { rounds = 4 }\nlimits = { depth = 5 }\n",
    );
    let ran = project.errand(&["check", "a.toml"]);
    assert!(ran.out.contains("of few-asked or done-stays or answered in the first 4 steps"), "{}", ran.out);
}

const RECIPE: &str = r#"protocol = "errand"
[[check]]
name = "asked twice"
params = { rounds = 2 }
deviations = ["double"]
network = "fifo"
faults = { loss = 1, crashes = { total = 1, of = ["client"], restart = false } }
time = { mode = "timed", tick_ms = 2, delay = { at_least = 1, at_most = 2 }, skew = 1 }
fairness = { timers = "none" }
expect = { few-asked = "violated" }
"#;

/// `double` acts on the second question only, and by default there is one.
#[test]
fn a_deviation_that_never_acted_is_not_said_to_hold() {
    let project = bare("verdicts-idle");
    let ran = project.errand(&["check", "errand", "--deviation", "double"]);
    assert_eq!(ran.exit, Exit::Undecided, "{}{}", ran.out, ran.err);
    assert!(ran.out.contains("double never acted: the run without it is the same"), "{}", ran.out);
    assert!(line(&ran, "few-asked").contains("not tested"), "{}", ran.out);
    let ran = project.errand(&["check", "errand", "--deviation", "double", "-p", "rounds=2"]);
    assert_eq!(ran.exit, Exit::Differs, "{}", ran.out);
}

#[test]
fn recipe_reveals_a_deviation_and_is_repeatable() {
    let project = Project::new("verdicts-recipe");
    project.write("specs/errand.toml", RECIPE);
    let ran = project.errand(&["check", "errand", "--deviation", "double"]);
    assert_eq!(ran.exit, Exit::Differs, "{}{}", ran.out, ran.err);
    assert!(line(&ran, "few-asked").contains("violated"), "{}", ran.out);
    let command = ran.err.lines().find_map(|line| line.trim().strip_prefix("quorate ")).unwrap();
    insta::assert_snapshot!(command);
    assert!(project.errand(&["show", "errand"]).out.contains(command));
    // As a shell reads it.
    let words: Vec<String> = command.split('\'').enumerate().fold(Vec::new(), |mut words, (ix, part)| {
        if ix % 2 == 1 {
            words.push(part.to_owned());
        } else {
            words.extend(part.split_whitespace().map(str::to_owned));
        }
        words
    });
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let again = project.errand(&words);
    assert_eq!(again.exit, Exit::Differs, "{}", again.err);
    assert_eq!(line(&again, "few-asked"), line(&ran, "few-asked"));
}

#[test]
fn variants_count_only_where_the_protocol_holds_without_them() {
    let project = Project::new("verdicts-variants");
    let silent = |assume: &str| {
        format!(
            "[[check]]\nname = \"silent{assume}\"\ndeviations = [\"silent\"]\nassume = [{assume:?}]\nexpect = {{ answered = \"violated\" }}\n"
        )
    };
    project.write("specs/errand.toml", &format!("{RECIPE}{}", silent("patience")));
    let ran = project.errand(&["variants", "errand"]);
    assert_eq!(ran.exit, Exit::Expected, "{}", ran.out);
    assert!(ran.out.contains("silent  caught") && ran.out.contains("double  caught"), "{}", ran.out);
    let ran = project.errand(&["variants", "errand", "-p", "rounds=1"]);
    assert_eq!(ran.exit, Exit::Differs);
    assert!(ran.out.contains("double  NEVER ACTED"), "{}", ran.out);
    // A question that is lost leaves the client waiting, whatever the server does.
    let ran = project.errand(&["variants", "errand", "--assume", "patience", "--loss", "1"]);
    assert_eq!(ran.exit, Exit::Differs);
    assert!(ran.out.contains("silent  VIOLATED WITHOUT IT, TOO"), "{}", ran.out);
}

#[test]
fn restrictions_are_reported_before_the_search() {
    let project = bare("verdicts-restrictions");
    let ran = project.errand(&["check", "errand", "--timing", "timed"]);
    assert!(ran.err.contains("timers of this protocol have no range"), "{}", ran.err);
    assert_eq!(project.errand(&["check", "errand"]).err, "");
}

#[test]
fn starter_spec_passes() {
    let project = Project::new("verdicts-init");
    assert_eq!(project.errand(&["init", "errand"]).exit, Exit::Expected);
    let ran = project.errand(&["check"]);
    assert_eq!(ran.exit, Exit::Expected, "{}{}", ran.out, ran.err);
}
