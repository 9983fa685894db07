//! `quorate check PROTOCOL` answers in its last line, and the options that it suggests do what it says.

#![expect(clippy::disallowed_methods, reason = "these tests are about single searches")]

use std::collections::{BTreeMap, BTreeSet};

use quorate::__private::testing::{Expected, Session};
use quorate::cluster::Entry;
use quorate::exit::Exit;
use quorate::model::{Caution, Environment, Hints, Reductions};
use quorate_core::cluster::Instance;
use quorate_core::engine::{Paths, Settings, Silent, StopWhen, decide};
use quorate_core::system::PropertySet;
use quorate_models::CATALOGUE;

use crate::binary::{Empty, assert_check};
use crate::library::{in_parallel, manifest, sample};

fn check(entry: &dyn Entry, options: &str, folder: &str) -> (Exit, String) {
    let name = entry.card().name;
    let folder = Empty::new(&format!("{folder}-{name}"));
    let variables = [("COLUMNS".to_owned(), "1000".to_owned())].into();
    let session = Session { folder: folder.0.clone(), variables, ..Session::new(CATALOGUE) };
    let command = format!("check {name} --threads 1 {options}").replace('\'', "");
    let mut out = Vec::new();
    let mut err = Vec::new();
    let exit = session.run(command.split_whitespace(), &mut out, &mut err);
    (exit, String::from_utf8([err, out].concat()).unwrap())
}

fn hints_of_defaults(entry: &dyn Entry) -> Hints {
    let protocol = entry.card().name.to_owned();
    let environment = Environment::default();
    entry.internals().advice.hints(&Instance {
        protocol,
        params: Default::default(),
        deviations: Vec::new(),
        environment,
    })
}

/// Fails with the mistakes of all protocols.
fn for_each_protocol(mistakes_of: impl Fn(&dyn Entry) -> Vec<String> + Sync) {
    for_each(CATALOGUE.to_vec(), mistakes_of);
}

fn for_each(protocols: Vec<&dyn Entry>, mistakes_of: impl Fn(&dyn Entry) -> Vec<String> + Sync) {
    let mistakes = in_parallel(protocols, mistakes_of).concat();
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

#[test]
fn each_protocol_holds_by_default_or_says_why_not_and_what_holds() {
    for_each(sample(CATALOGUE.to_vec(), 1), |entry| {
        let mut mistakes = Vec::new();
        let mut expect = |options: &str, expected: Exit, answer: &str, parts: &[&str]| {
            let (exit, text) = check(entry, options, "defaults");
            let last = text.lines().last().unwrap();
            // A line that needs its room for an assumption leaves out "in every run", but never a bound.
            let last = last.replace("hold, assuming ", "hold in every run, assuming ");
            let has_answer = last.starts_with("result: ") && last.contains(answer);
            if exit != expected || !has_answer || !parts.iter().all(|part| text.contains(part)) {
                mistakes.push(text);
            }
        };
        let holding = match hints_of_defaults(entry).caution() {
            None => Some(""),
            Some(Caution::Violated { reason, remedy }) => {
                expect("", Exit::Differs, " violated", &[reason, remedy.unwrap_or_default()]);
                remedy
            }
            Some(Caution::Large { remedy }) => {
                expect("--max-states 9", Exit::Undecided, "undecided, because the limit", &[remedy]);
                Some(remedy)
            }
        };
        holding.inspect(|options| expect(options, Exit::Expected, " in every run", &[]));
        mistakes
    });
}

#[test]
fn the_suggested_options_turn_their_properties_on_and_reach_their_witnesses() {
    for_each_protocol(|entry| {
        let hints = hints_of_defaults(entry);
        let mut by_options: BTreeMap<&str, Vec<_>> = BTreeMap::new();
        for card in entry.properties() {
            hints.options_for(&card.name).inspect(|options| by_options.entry(options).or_default().push(card));
        }
        let mut mistakes = Vec::new();
        for (options, cards) in by_options {
            let (_, text) = check(entry, &format!("{options} --max-depth 1 --output json"), "options");
            let report: serde_json::Value = serde_json::from_str(&text[text.find("{\n").expect(&text)..]).unwrap();
            let instance: Instance = serde_json::from_value(report["checks"][0]["instance"].clone()).unwrap();
            for card in cards {
                let is_on = entry.internals().advice.hints(&instance).options_for(&card.name).is_none();
                if !is_on || card.kind.is_witness() && !reaches(entry, &instance, &card.name) {
                    mistakes.push(format!("{} {options}: {} is not tested", instance.protocol, card.name));
                }
            }
        }
        mistakes
    });
}

#[test]
fn the_command_of_each_idealisation_drops_it_and_shows_a_violation() {
    for_each_protocol(|entry| {
        let all = manifest(entry).checks.into_iter().map(|check| entry.internals().advice.hints(&check.instance));
        let all = all.chain([hints_of_defaults(entry)]).flat_map(|hints| hints.idealisations().to_vec());
        let mistake = |(premise, options)| {
            let (exit, text) = check(entry, &format!("{options} --output json"), "idealised");
            let report: serde_json::Value = serde_json::from_str(&text[text.find("{\n").expect(&text)..]).unwrap();
            let instance: Instance = serde_json::from_value(report["checks"][0]["instance"].clone()).unwrap();
            let is_kept =
                entry.internals().advice.hints(&instance).idealisations().iter().any(|it| it.premise == premise);
            (exit != Exit::Differs || is_kept).then(|| format!("{} {options}: {exit:?}", instance.protocol))
        };
        BTreeSet::from_iter(all.map(|it| (it.premise, it.options))).into_iter().filter_map(mistake).collect()
    });
}

#[test]
fn a_proof_that_contradicts_the_textbook_says_what_it_assumes() {
    let parts = ["participants=2", "assumes: no live node is ever suspected", "three-phase-commit -p detector=none"];
    assert_check("three-phase-commit --partitions 1", 0, &parts);
    assert_check(
        "redis-lock --pauses 1 --property mutual-exclusion",
        0,
        &["assumes: no key expires", "-p expiry=event"],
    );
}

fn reaches(entry: &dyn Entry, instance: &Instance, witness: &str) -> bool {
    let system = entry.build_for(&[witness.to_owned()], instance, Reductions::NONE).unwrap();
    let stop_when = StopWhen::AllFound(PropertySet::EMPTY.with(0));
    let settings = Settings { stop_when, paths: Paths::None, ..quorate_test_support::everything(1) };
    decide(&*system, &settings, &Silent).findings()[0].is_some()
}

#[test]
fn no_spec_expects_a_finding_of_a_property_that_is_off() {
    for_each_protocol(|entry| {
        let mut mistakes = Vec::new();
        for check in manifest(entry).checks {
            let hints = entry.internals().advice.hints(&check.instance);
            let off = entry.properties().into_iter().filter(|card| hints.options_for(&card.name).is_some());
            let found =
                off.filter(|card| matches!(check.expected(card), Expected::Violated { .. } | Expected::Reachable));
            mistakes.extend(found.map(|card| format!("{}, {}: {}", entry.card().name, check.name, card.name)));
        }
        mistakes
    });
}

#[test]
fn a_witness_that_is_on_or_named_must_be_reached() {
    assert_check("two-phase-commit", 0, &["; 4 not tested; "]);
    assert_check(
        "two-phase-commit --keep-going",
        0,
        &["4 not tested: ", "commit-after-restart, prepared-alone need --crashes 1"],
    );
    assert_check("two-phase-commit --property prepared-alone", 3, &["result: undecided"]);
    assert_check(
        "raft -p terms=1 --property lease-exclusive",
        3,
        &["lease-exclusive needs -p leases=1 -p sticky=true"],
    );
    assert_check("raft -p terms=1 --property two-leaders", 3, &["never reached"]);
}

#[test]
fn a_witness_that_an_option_rules_out_is_not_tested() {
    assert_check("raft -p terms=1 --keep-going", 0, &["two-leaders need a check without -p terms=1"]);
    assert_check(
        "version-column -p seats=2 -p clients=1 --keep-going",
        0,
        &["conflict needs a check without -p clients=1"],
    );
    assert_check(
        "zookeeper-lock --assume timely-sessions --keep-going",
        0,
        &[" a check without --assume timely-sessions"],
    );
    assert_check("redis-lock --pauses 1 --keep-going", 0, &["expiry, stale-write-refused need -p expiry=event"]);
    // Each of these rules it out alone.
    assert_check(
        "version-column -p clients=1 -p guard=advisory --keep-going",
        0,
        &[" a check without -p clients=1 -p guard=advisory"],
    );
    // Here the deviation does, and no parameter.
    assert_check("version-column -p saves=2 --deviation retry-without-reading --keep-going", 1, &["unreachable"]);
}

#[test]
fn a_check_that_may_stay_undecided_is_never_plainly_green() {
    let allowed = "two-phase-commit --undecided allowed";
    assert_check(&format!("{allowed} --property work-kept"), 0, &["result: undecided"]);
    for format in ["junit", "sarif", "markdown", "github"] {
        assert_check(&format!("{allowed} --max-depth 2 --output {format}"), 0, &["some properties are undecided"]);
    }
}

#[test]
fn a_named_property_that_is_off_has_its_options_in_every_format() {
    for format in ["junit", "sarif", "markdown", "github"] {
        let named = |property| format!("two-phase-commit -p participants=2 --property {property} --output {format}");
        assert_check(&named("work-kept"), 3, &["work-kept is not tested: it needs -p lost"]);
        assert_check(&named("prepared-alone"), 3, &["prepared-alone is not tested: it needs --crashes 1"]);
    }
}

#[test]
fn a_property_that_is_off_is_an_error_if_a_spec_names_it_or_it_is_selected() {
    let folder = Empty::new("named-and-off");
    let level = |expected: &str, options: &[&str]| {
        let expect =
            format!("commit-after-restart = 'unreachable', prepared-alone = 'unreachable', {expected} = 'holds'");
        let spec = format!(
            "protocol = 'two-phase-commit'\n[[check]]\nname = 'a'\nparams.participants = 2\nexpect = {{ {expect} }}"
        );
        std::fs::write(folder.0.join("a.toml"), spec).unwrap();
        let (code, out, err) = folder.run(&[&["check", "a.toml"], options].concat());
        let level = ["warning", "error"].into_iter().find(|it| out.contains(&format!("{it}: work-kept is not tested")));
        assert_eq!(code, Some(if level == Some("error") { 3 } else { 0 }), "{out}{err}");
        level
    };
    assert_eq!(
        [level("work-kept", &[]), level("agreement", &["--property", "work-kept"])],
        [Some("error"), Some("error")]
    );
    assert_eq!([level("agreement", &[]), level("'*'", &[])], [None, None]);
}

#[test]
fn a_forged_message_is_a_fault() {
    assert_check("bracha --deviation echo-small", 1, &["1  FORGED    liar -> process0: Initial a", "forge 4 steps"]);
}
