//! A project with models in Rust and in Python, and with checks of the library.

use quorate_test_support::root;
use serde_json::{Value as Json, json};

use super::builds::COUNTS;
use super::{Home, block_of_guide};

const SPEC: &str = "protocol = '../counter.rs'
[[check]]
name = 'in Rust'
properties = ['no-lost-update']
[[check]]
name = 'in Python'
protocol = '../seats.py'
[[check]]
name = 'of the library'
protocol = 'two-phase-commit'
properties = ['agreement']
";

/// The steps of quorate's action, as a job runs them.
fn action(home: &Home) -> &'static str {
    let action = std::fs::read_to_string(root().join("action.yml")).unwrap();
    home.write("action.sh", action.split_once("run: |\n").unwrap().1);
    "GITHUB_ACTIONS=true GITHUB_OUTPUT=output GITHUB_STEP_SUMMARY=summary INPUT_COMMAND=quorate INPUT_OUTPUT=out \
     INPUT_TOTAL_TIME=1h bash -eo pipefail action.sh"
}

#[test]
fn all_checks_are_in_one_report() {
    let home = Home::new();
    home.write("counter.rs", &block_of_guide("rust"));
    home.write("seats.py", &std::fs::read_to_string(root().join("python/examples/seats.py")).unwrap());
    home.write("specs/all.toml", SPEC);
    let log = home.run(action(&home), 1, "0 of these 2 commands have passed");
    assert_eq!(log.matches("::error file=specs/all.toml,line=").count(), 2, "{log}");

    let report: Json = home.read("out/quorate.json").parse().unwrap();
    let rows = report["checks"].as_array().unwrap().iter().map(|it| json!([it["line"], it["exit"], it["origin"]]));
    let mut rows = Vec::from_iter(rows);
    rows.sort_by_key(|row| row[0].as_u64());
    let expected = json!([
        [2, "differs", { "kind": "file", "path": "counter.rs" }],
        [5, "differs", { "kind": "file", "path": "seats.py" }],
        [8, "expected", { "kind": "library" }],
    ]);
    assert_eq!((Json::from(rows), &report["exit"]["code"]), (expected, &json!(1)));

    let junit = home.read("out/quorate.xml");
    assert!(
        junit.contains(r#"tests="3" failures="2" errors="0""#) && junit.matches("<testcase ").count() == 3,
        "{junit}"
    );
    assert!(junit.contains(r#"<property name="code" value="counter.rs"/>"#), "{junit}");
    each_result_has_its_rule(&home.read("out/quorate.sarif").parse().unwrap());
    for page in ["out/quorate.html", "out/traces/index.html"] {
        each_failure_opens_its_run(&home.read(page));
    }

    // Each program checks the properties that it has.
    home.run("quorate check --property agreement", 0, "agreement");
    home.run("quorate check --property agreement --property no-lost-update", 1, "no-lost-update is violated");
    home.run("quorate check --property agreement --property no-lost-updat3", 2, "did you mean `no-lost-update`");
    home.run("quorate check --share 1/2", 2, "into a spec of their own");

    // A program that writes no report still fails the one of the command.
    home.edit("specs/all.toml", "['no-lost-update']", "['no-such-property']");
    home.run("quorate check --output jsonl --output markdown=md --property agreement 2> errors > lines", 2, "");
    let last: Json = home.read("lines").lines().last().unwrap().parse().unwrap();
    assert_eq!([&last["checks"], &last["exit"]["code"]], [2, 2]);
    assert!(home.read("md").starts_with("# quorate: a check could not be run"));
    assert!(home.read("md").contains("Code: quorate"), "{}", home.read("md"));

    home.write("specs/all.toml", &SPEC.replace("in Python", "in Rust"));
    home.run("quorate check", 2, "duplicate name `in Rust`");
}

#[test]
fn two_files_with_one_protocol_keep_their_runs_apart() {
    let home = Home::new();
    for name in ["a", "b"] {
        home.write(&format!("{name}.rs"), &COUNTS.replace("= 1", "= 2"));
        home.write(&format!("specs/{name}.toml"), &format!("protocol = '../{name}.rs'\n[[check]]\nname = 'x'\n"));
    }
    home.run("quorate check --trace-dir runs --output json=report.json --output jsonl=lines", 1, "0 of these 2");
    home.run("ls runs/*.json runs/program-2/*.json | wc -l", 0, "2");
    assert!(!home.read("lines").lines().last().unwrap().contains("a.rs"));
    home.run("quorate replay report.json", 2, "has runs of a.rs and of b.rs");

    home.run("quorate trace minimise runs/*.json --load a.rs -o /dev/stdout 2> errors", 0, "\"steps\"");
}

fn each_result_has_its_rule(sarif: &Json) {
    let [run] = &sarif["runs"].as_array().unwrap()[..] else { panic!("{sarif}") };
    let results = run["results"].as_array().unwrap();
    assert_eq!(results.iter().filter(|result| result["level"] == "error").count(), 2);
    for result in results {
        let rule = &run["tool"]["driver"]["rules"][result["ruleIndex"].as_u64().unwrap() as usize];
        assert_eq!(rule["id"], result["ruleId"]);
    }
    assert_eq!(run["properties"]["origins"]["counter"]["path"], "counter.rs");
}

fn each_failure_opens_its_run(page: &str) {
    let data = page.split_once(r#"id="runs">"#).unwrap().1.split_once("</script>").unwrap().0;
    let page: Json = data.parse().unwrap();
    let failed = Vec::from_iter(page["checks"].as_array().unwrap().iter().filter(|check| check["expected"] == false));
    assert_eq!((failed.len(), &page["summary"]["result"]), (2, &json!("Failed")));
    for check in failed {
        let run = &page["runs"][check["runs"][0].as_u64().unwrap() as usize];
        let protocol = run["telling"]["instance"]["protocol"].as_str().unwrap();
        assert!(check["title"].as_str().unwrap().starts_with(protocol), "{check}");
    }
}
