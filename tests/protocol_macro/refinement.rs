//! `refines`. `examples/recipes` has three protocols with their deviations.

use quorate::cluster::entry;
use quorate::short::Abstract;

use crate::{assert_has, run};

quorate::protocol! {
    /// Each of two nodes counts once.
    pub protocol Counting;
    params { first = 0 in 0..=1, stride = 1 in 0..=2 }
    enum Msg { Count }
    history BTreeSet<(Id, usize)>;
    role node: [Node; 2] { count: usize = params.first, is_done: bool }

    refines by_nodes(node) -> Total { Total(node.iter().map(|n| n.count).sum()) }
    refines by_history(history) -> Total { Total(history.iter().map(|(_, added)| added).sum()) }
    refines by_world(params, in_flight) -> Total { Total(params.first + (2 - in_flight.len()) * params.stride) }
}

#[derive(Clone, Debug, PartialEq)]
struct Total(usize);

impl Abstract for Total {
    type Action = &'static str;

    fn initial(&self) -> Self {
        Self(0)
    }

    fn actions(&self) -> Vec<&'static str> {
        vec!["add"]
    }

    fn apply(&mut self, _: &&'static str) {
        self.0 += 1;
    }
}

impl Role for Node {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.record((cx.id(), self.count * 10));
        cx.send(cx.id(), Msg::Count);
    }

    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        if !std::mem::replace(&mut self.is_done, true) {
            self.count += cx.params.stride;
            cx.record((cx.id(), cx.params.stride));
        }
    }
}

/// Each mapping, with each search that decides it.
const CASES: [(&str, &[&str]); 3] = [
    ("by-nodes", &["full", "reduced", "commuting"]),
    ("by-history", &["full", "reduced", "commuting"]),
    ("by-world", &["full"]),
];

/// Asserts that every case prints the texts. `suffix` comes after the name of the property.
fn assert_all_print(suffix: &str, options: &str, texts: &[&str]) {
    for (property, searches) in CASES {
        for search in searches {
            let command = format!("check counting --property {property}{suffix} --search {search} {options}");
            let printed = run(entry::<Counting>(), &command);
            texts.iter().for_each(|text| assert_has(&printed, text));
        }
    }
}

#[test]
fn steps_that_are_abstract_actions_hold() {
    assert_all_print("", "-p stride=1", &["holds"]);
    assert_all_print("-moves", "-p stride=1", &["sometimes reachable"]);
}

#[test]
fn a_wrong_step_is_reported_with_the_possible_actions() {
    let evidence = r#"no abstract action leads from Total(0) to Total(2). Possible there: "add", to Total(1)"#;
    assert_all_print("", "-p stride=2", &["is violated after 1 step", evidence]);
}

#[test]
fn a_wrong_start_is_a_violation() {
    assert_all_print("", "-p first=1", &["is violated", "the run starts in Total(", "expected Total(0)"]);
}

#[test]
fn a_constant_mapping_does_not_pass() {
    assert_all_print("-moves", "-p stride=0", &["unreachable"]);
}

#[test]
fn a_regression_test_checks_the_instance_of_its_trace() {
    let folder = tempfile::tempdir().unwrap();
    let report = folder.path().join("report.json").display().to_string();
    run(entry::<Counting>(), &format!("check counting -p stride=2 --property by-nodes --output json={report}"));
    let test = run(entry::<Counting>(), &format!("trace to-test --regression {report}"));
    assert_has(&test, r#"["check", "counting", "-p", "stride=2", "--property", "by-nodes", "--max-time", "5m"]"#);
}
