//! The textbook questions: the specs expect their answers, `docs/questions.md` quotes some, and commands lead to them.

#[path = "../../questions/mod.rs"]
mod list;

use std::collections::BTreeSet;

use quorate::__private::binary::Topic;
use quorate::__private::testing::{Expected, Size};
use quorate_core::cluster::{accepted_names, find_entry};
use quorate_core::model::FAULTS;
use quorate_models::CATALOGUE;
use quorate_test_support::root;

use self::list::CHAPTERS;
use crate::binary::{Empty, assert_check};
use crate::library::manifest;

const PAGE: &str = "docs/questions.md";
const LASTING_CRASH: &str = r#"--crashes {total=1,of=["coordinator"],restart=false}"#;

fn topics() -> impl Iterator<Item = &'static Topic> {
    CHAPTERS.iter().flat_map(|chapter| chapter.topics)
}

/// The properties whose runs a check prints, in their order.
fn printed_runs(folder: &Empty, words: &str) -> Vec<String> {
    let (_, out, _) = folder.run(&Vec::from_iter(["check"].into_iter().chain(words.split(' '))));
    out.lines().filter_map(|line| Some(line.split_once(" is violated after ")?.0.to_owned())).collect()
}

#[test]
fn a_small_check_expects_each_answer() {
    let mut mistakes = Vec::new();
    for topic in topics() {
        let entry = find_entry(CATALOGUE, topic.protocol).expect(topic.protocol);
        let checks = manifest(entry).checks;
        for question in topic.questions {
            let check = checks.iter().find(|check| check.name == question.check && check.size == Size::Small);
            let card = entry.properties().into_iter().find(|card| card.name == question.property);
            let expected = check.zip(card).map(|(check, card)| check.expected(&card));
            if expected.map(Expected::word) != Some(question.verdict.word()) || question.answer.is_empty() {
                mistakes.push(format!("{} {expected:?}", question.text));
            }
        }
        assert!(topic.see_also.iter().all(|name| topics().any(|other| other.protocol == *name)));
    }
    assert!(mistakes.is_empty(), "{mistakes:#?}");
}

#[test]
fn each_row_of_the_page_is_a_question() {
    let mut known = BTreeSet::new();
    for topic in topics() {
        known.extend(
            topic.questions.iter().map(|it| format!("| {} | {} | `{}` |", it.text, it.answer, topic.command(it))),
        );
    }

    let page = std::fs::read_to_string(root().join(PAGE)).unwrap();
    let rows = Vec::from_iter(page.lines().filter(|line| line.starts_with('|')).skip(2));
    assert!(!rows.is_empty());
    rows.iter().for_each(|row| assert!(known.contains(*row), "{row}"));
}

#[test]
fn a_usual_name_means_one_protocol_unless_a_folder_has_it() {
    let mut names = BTreeSet::from_iter(accepted_names(CATALOGUE));
    topics().flat_map(|topic| topic.names).for_each(|name| assert!(names.insert(name), "{name}"));
    let folder = Empty::new("usual-names");
    std::fs::create_dir(folder.0.join("redis")).unwrap();
    let spec = "protocol = '3PC'\n[[check]]\nname = 'mine'\nproperties = ['agreement']";
    std::fs::write(folder.0.join("redis/a.toml"), spec).unwrap();
    let (code, out, err) = folder.run(&["check", "redis", "--verbose"]);
    assert!(code == Some(0) && out.contains("three-phase-commit"), "{out}{err}");
    let (_, out, _) = folder.run(&["show", "2pc"]);
    assert!(out.lines().nth(2).unwrap().contains("Does 2PC block"), "{out}");
}

#[test]
fn a_named_check_prints_its_answer_its_options_and_its_run() {
    let folder = Empty::new("named-check");
    let (code, out, _) = folder.run(&["check", "2pc", "--name", "the coordinator never comes back"]);
    let parts = ["dies? Yes.", "coordinator,forever", "termination is violated after", "as expected"];
    assert!(code == Some(0) && parts.iter().all(|part| out.contains(part)) && !out.contains("peers"), "{out}");
    assert_check("2pc --name nonsense", 4, &["show two-phase-commit --verbose"]);
    assert_check("2pc --name never --loss 1", 2, &["their own parameters"]);
    assert_check("paxos -p acceptors=4 -p quorum1=2 -p quorum2=2", 2, &["--name 'quorums of two and two'"]);
}

/// The kinds of the steps in the first run that a named check prints.
fn first_run(folder: &Empty, protocol: &str, check: &str) -> Vec<String> {
    let (_, out, _) = folder.run(&["check", protocol, "--name", check]);
    let lines = out.lines().take_while(|line| !line.starts_with("open:"));
    let steps = lines.filter(|line| line.trim_start().starts_with(|first: char| first.is_ascii_digit()));
    steps.filter_map(|line| Some(line.split_whitespace().nth(1)?.to_owned())).collect()
}

fn is_fault(kind: &str) -> bool {
    kind.chars().all(|letter| letter.is_ascii_uppercase())
}

#[test]
fn a_question_about_a_fault_prints_a_run_that_continues_after_it() {
    let folder = Empty::new("past-a-fault");
    for (protocol, check, later) in [
        ("3pc", "the coordinator never comes back", "deliver"),
        ("2pc", "one crash", "restart"),
        ("gossip", "the network is split, and heals", "heal"),
        ("zk", "three clients, one crashes for good", "deliver"),
        ("cap", "available, split", "local"),
    ] {
        let kinds = first_run(&folder, protocol, check);
        assert!(kinds.iter().skip_while(|kind| !is_fault(kind)).any(|kind| kind == later), "{protocol}: {kinds:?}");
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn each_question_whose_check_allows_a_fault_prints_one() {
        let folder = Empty::new("each-fault");
        for topic in topics() {
            for check in manifest(find_entry(CATALOGUE, topic.protocol).unwrap()).checks {
                let environment = &check.instance.environment;
                let has_faults =
                    FAULTS.iter().any(|fault| fault.step.is_some() && fault.total(environment).allows_any());
                if has_faults && topic.questions.iter().any(|question| question.check == check.name) {
                    let kinds = first_run(&folder, topic.protocol, &check.name);
                    assert!(kinds.iter().any(|kind| is_fault(kind)), "{}: {}: {kinds:?}", topic.protocol, check.name);
                }
            }
        }
    }
}

#[test]
fn a_violation_without_the_fault_names_a_check_that_needs_it() {
    assert_check("cap --partitions 1", 1, &["this check needs a partition to violate available", "--timing"]);
    assert_check("etcd --pauses 1", 1, &["this check needs a pause to violate mutual-exclusion"]);
}

#[test]
fn a_named_witness_prints_its_run() {
    assert_check("3pc --property all-commit", 0, &["PreCommit", "result: all-commit is reachable"]);
}

#[test]
fn a_lasting_crash_blocks_two_phases_and_not_three() {
    assert_check(&format!("2pc {LASTING_CRASH}"), 1, &["termination is violated after"]);
    assert_check(&format!("3pc {LASTING_CRASH}"), 0, &["non-blocking no-deadlock holds"]);
    assert_check(&format!("3pc {LASTING_CRASH} --deviation simple-timeouts"), 1, &["agreement is violated after"]);
}

#[test]
fn liveness_that_holds_says_what_it_rests_on() {
    let restarts = ["progress assumes: every crashed node restarts", "--crashes 1,forever", "Does 2PC block"];
    assert_check("2pc -p participants=1 --crashes 1", 0, &restarts);
    assert_check(
        "gossip --partitions 1 --pauses 1 --verbose",
        0,
        &["every partition heals", "every pause ends", "--partitions 1,forever", "--pauses 1,forever"],
    );
    assert_check("paxos", 0, &["outbids the last ballot", "without that: quorate check paxos-duel"]);
    assert_check("2pc -p participants=1 --crashes 1 --property agreement", 0, &["holds in every run\n"]);
}

#[test]
fn a_check_leads_with_the_harm() {
    let folder = Empty::new("harm");
    for (words, property) in [
        ("paxos -p acceptors=4 --deviation minority-quorum", "agreement"),
        ("3pc -p detector=none", "agreement"),
        ("aba --deviation compare-value", "one-owner"),
        ("aba --deviation compare-value --property no-lost-update", "no-lost-update"),
        ("optimistic-no-validation", "unique-version"),
        ("redis-lock -p expiry=event -p tries=1 --deviation no-fencing", "no-stale-write"),
    ] {
        assert_eq!(printed_runs(&folder, words), [property], "{words}");
    }
}

#[test]
fn going_on_proves_nothing_that_it_has_not_finished() {
    assert_check("3pc -p detector=none", 1, &["hold: commit-validity", "irrevocable"]);
    let folder = Empty::new("unfinished");
    let (code, out, _) = folder.run(&["check", "3pc", "-p", "detector=none", "--max-depth", "13"]);
    assert!(code == Some(1) && out.contains("result: concurrency-set is violated") && !out.contains("hold"), "{out}");
}

#[test]
fn equal_runs_are_printed_once() {
    let words = "2pc -p participants=1 --deviation ignore-no --property agreement,commit-validity --keep-going";
    assert_eq!(printed_runs(&Empty::new("equal-runs"), words), ["commit-validity"]);
    assert_check(words, 1, &["also: agreement is violated in this run"]);
}
