//! A property of the library that holds could have failed, or its report says why not.

use quorate::__private::testing::{Expected, Session};
use quorate::cluster::Entry;
use quorate::model::Hints;
use quorate_core::cluster::{HANDLERS_BEHAVE, Instance};
use quorate_models::CATALOGUE;

use crate::binary::{Empty, assert_check};
use crate::library::{in_parallel, manifest, sample};

const FAMILIES: [&str; 3] = ["commit", "consensus", "locks"];

/// The JSON report of a small check. `--loss 0` keeps quorate from choosing another instance for a deviation.
fn report(folder: &Empty, entry: &dyn Entry, options: &str) -> serde_json::Value {
    let session = Session { folder: folder.0.clone(), ..Session::new(CATALOGUE) };
    let command = format!("check {} {options} --loss 0 --threads 1 --output json", entry.card().name);
    let mut out = Vec::new();
    session.run(command.replace('\'', "").split_whitespace(), &mut out, &mut Vec::new());
    // A deviation that needs a parameter is refused, and has no report.
    serde_json::from_slice(&out).unwrap_or_default()
}

fn is_violated(folder: &Empty, entry: &dyn Entry, property: &str, options: &str) -> bool {
    let report = report(folder, entry, &format!("{options} --property {property} --max-states 150000"));
    let mut rows = report["checks"][0]["properties"].as_array().into_iter().flatten();
    rows.any(|row| row["name"] == property && row["verdict"] == "violated")
}

/// The options for each set of deviations that may break a property, the most likely first: the sets that break it in
/// some check of the spec, the correct protocol, and each deviation alone.
fn suspects(entry: &dyn Entry, property: &str) -> Vec<String> {
    let mut checks = manifest(entry).checks;
    checks.retain(|check| matches!(check.expect.get(property), Some(Expected::Violated { .. })));
    let known = checks.into_iter().map(|check| check.instance.deviations.clone());
    let alone = entry.deviations().iter().map(|card| vec![card.name.to_owned()]);

    let mut suspects = Vec::new();
    for deviations in known.chain([Vec::new()]).chain(alone) {
        let options = String::from_iter(deviations.iter().flat_map(|name| [" --deviation ", name.as_str()]));
        if !suspects.contains(&options) {
            suspects.push(options);
        }
    }
    suspects
}

/// Whether a property fails at the defaults, or without a premise that the result line of the defaults names.
fn can_fail(folder: &Empty, entry: &dyn Entry, hints: &Hints, property: &str) -> bool {
    let instances = Vec::from_iter([""].into_iter().chain(hints.idealisations().iter().map(|it| it.options)));
    suspects(entry, property).iter().any(|deviations| {
        instances.iter().any(|instance| is_violated(folder, entry, property, &format!("{instance}{deviations}")))
    })
}

/// The main properties of a protocol that hold at its defaults whatever its code does, and do not say so.
fn empty_greens(entry: &dyn Entry) -> Vec<String> {
    let name = entry.card().name;
    let folder = Empty::new(&format!("greens-{name}"));
    let defaults = report(&folder, entry, "--max-depth 1")["checks"][0]["instance"].clone();
    let hints = entry.internals().advice.hints(&serde_json::from_value::<Instance>(defaults).unwrap());

    let mut empty = Vec::new();
    for card in entry.properties() {
        let is_main = !card.kind.is_witness() && card.name != HANDLERS_BEHAVE && !hints.is_secondary(&card.name);
        let is_off = hints.options_for(&card.name).is_some();
        let has_premise = hints.progress_premises().iter().any(|premise| premise.property == card.name);
        if is_main && !is_off && !has_premise && !can_fail(&folder, entry, &hints, &card.name) {
            empty.push(format!("{name}: {}", card.name));
        }
    }
    empty
}

#[test]
fn each_main_property_can_fail_at_the_defaults_or_is_not_tested_or_names_its_premise() {
    let mut entries = CATALOGUE.to_vec();
    entries.retain(|entry| entry.internals().compiled.family().is_some_and(|family| FAMILIES.contains(&family)));
    assert!(entries.len() >= 29, "only {} protocols were found", entries.len());

    let empty = in_parallel(sample(entries, 1), empty_greens).concat();
    assert!(empty.is_empty(), "add a deviation or a hint for each of these: {empty:#?}");
}

#[test]
fn zab_is_linearizable_only_without_reads() {
    let reads = "-p readers=1 -p operations=2";
    assert_check("zab --property linearizable", 3, &[&format!("not tested: linearizable needs {reads}")]);
    assert_check("zab -p readers=1 --property linearizable", 3, &["not tested"]);
    assert_check(
        "zab -p operations=2 --property linearizable",
        0,
        &["assumes: no client reads", "without that, linearizable fails in another instance", reads],
    );
    assert_check(&format!("zab {reads} --property linearizable"), 1, &["linearizable is violated"]);
}

#[test]
fn the_instance_of_a_deviation_is_chosen_for_the_selected_property() {
    let parts = ["smallest instance known to reveal", "were both elected in term"];
    assert_check("raft --deviation direct-change --property election-safety", 1, &parts);
}

#[test]
fn an_instance_that_was_chosen_for_another_property_proves_nothing() {
    let check = "zab --deviation reply-early --property leadership";
    assert_check(check, 3, &["breaks linearizable in this instance; none is known for leadership", "1 not tested"]);
    assert_check(&format!("{check} -p operations=2"), 0, &["1 property holds"]);
    // Quorate adds no option here, so the verdict is that of the command as it was typed.
    assert_check("2pc --deviation abort-after-yes --property commit-validity", 0, &["none is known for"]);
}

#[test]
fn progress_that_rests_on_a_bound_names_it() {
    assert_check("raft -p terms=1 --property elects", 0, &["progress assumes: split votes end before the last"]);
    for protocol in ["optimistic", "version-column", "aba"] {
        let premise = "progress assumes: each client makes finitely many updates";
        assert_check(&format!("{protocol} --property finishes"), 0, &[premise]);
    }
}

#[test]
fn walks_leave_out_the_properties_that_are_off() {
    let folder = Empty::new("walks-off");
    let (code, out, err) = folder.run(&["simulate", "raft", "--walks", "500"]);
    let has_row = |property| out.lines().any(|line| line.split_whitespace().take(2).eq([property, "always"]));
    assert!(code == Some(0) && out.contains("16 not tested: "), "{out}{err}");
    assert!(has_row("election-safety") && !has_row("linearizable") && !out.contains("not reached"), "{out}");

    for property in ["linearizable", "installed"] {
        let (code, out, err) = folder.run(&["simulate", "raft", "--walks", "50", "--property", property]);
        assert!(code == Some(3) && out.contains("1 not tested: "), "{out}{err}");
    }
}

/// What a check that passes prints.
fn passing(folder: &Empty, words: &str) -> String {
    let (code, out, err) = folder.run(&Vec::from_iter(["check"].into_iter().chain(words.split(' '))));
    assert_eq!(code, Some(0), "{out}{err}");
    out
}

#[test]
fn a_condition_stands_beside_the_verdict_only_where_the_faults_can_make_it_false() {
    let check = "raft -p terms=1 -p start=leader --property progress";
    let parts = ["holds only if a majority is up", "In a final state with a majority up", "; progress only if"];
    assert_check(&format!("{check} --crashes 2,forever"), 0, &parts);
    assert!(!passing(&Empty::new("condition"), &format!("{check} --crashes 1,forever")).contains("only if"));
    assert_check("3pc --crashes 3,forever", 0, &["non-blocking no-deadlock holds In a final state, every live node"]);
}

#[test]
fn the_heading_has_the_settings_that_are_on() {
    assert_check("master-slave --property read-your-writes", 0, &["mode=semi-synchronous, reading=log"]);
    let out = passing(&Empty::new("heading"), "raft -p terms=1 --property election-safety");
    assert!(out.starts_with("code: quorate's library\nraft  servers=3, terms=1, requests=1, batch=1;"), "{out}");
}

#[test]
fn a_green_names_its_nearest_known_failure_and_that_one_fails() {
    let folder = Empty::new("nearest");
    for (check, option) in
        [("pow --property finality", "-p blocks=3"), ("master-slave --property read-your-writes", "-p reading=")]
    {
        let out = passing(&folder, check);
        let (_, rest) = out.split_once("nearest known failure: ").expect(&out);
        let command = rest.lines().find_map(|line| line.strip_prefix("    quorate check ")).expect(&out);
        assert!(command.contains(option), "{out}");
        assert_check(command, 1, &["is violated after"]);
    }
}

#[test]
fn three_generals_pass_only_under_an_assumption() {
    let failing = "oral-messages -p generals=3 -p commander_lies=false";
    let parts = [
        "nearest known failure: ic2",
        failing,
        "assuming the commander is among the traitors; without that, ic2 fails in another instance",
    ];
    assert_check("byzantine-generals -p generals=3", 0, &parts);
    assert_check(failing, 1, &["ic2 is violated after"]);
}

#[test]
fn each_kind_of_fault_that_never_happens_gets_a_warning_and_a_spec_still_passes() {
    assert_check("3pc --timeouts 1", 0, &["never happened: early-timeout", "with 1 warning"]);
    assert_check("raft -p terms=1 --power-failures 1 --crashes 1", 0, &["never happened: power-failure"]);
    assert_check("3pc --failed-saves 1", 0, &["never happened: fail"]);

    let folder = Empty::new("unused-timeouts");
    let spec =
        "protocol = '3pc'\ndeny = ['warnings']\n[[check]]\nname = 'a'\nproperties = ['agreement']\nfaults.timeouts = 1";
    std::fs::write(folder.0.join("a.toml"), spec).unwrap();
    assert!(passing(&folder, "a.toml").contains("never happened"));
}

#[test]
fn a_check_that_passes_is_short_and_says_each_premise_once() {
    let out = passing(&Empty::new("short-green"), "2pc");
    assert!(out.lines().count() <= 13 && out.matches("assumes: no node crashes").count() == 1, "{out}");
}
