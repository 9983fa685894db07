//! Rules for every shipped protocol. The tests iterate over the catalogue, so a new protocol needs no change here.

use std::collections::BTreeSet;

use quorate::cluster::Entry;
use quorate::engine::{Paths, Silent, Statistics};
use quorate::model::{Deviations, NetworkKind, Params, Protocol};
use quorate::report::{Detail, counterexample};
use quorate::spec::{self, Check, Checked, Expected, Manifest, RunOptions, Size};
use quorate::system::{Action, PropertyKind, PropertySet};
use quorate::trace::{Code, Labels, Outcome, Replay, Trace, confirm, outline_labelled, replay};
use quorate_models::CATALOGUE;
use quorate_models::services::Checksum;
use quorate_test_support::root;

pub fn manifest(entry: &dyn Entry) -> Manifest {
    quorate_test_support::manifest(entry, CATALOGUE)
}

/// Whether a protocol belongs to the gallery of mistakes.
pub fn is_flawed(entry: &dyn Entry) -> bool {
    entry.card().title.starts_with("Flawed ")
}

fn each_protocol(look: impl Fn(&dyn Entry, &Manifest)) {
    for entry in CATALOGUE {
        look(*entry, &manifest(*entry));
    }
}

fn each_small_check(look: impl Fn(&dyn Entry, &Check)) {
    each_protocol(|entry, manifest| {
        manifest.checks.iter().filter(|check| check.size == Size::Small).for_each(|check| look(entry, check));
    });
}

fn run(entry: &dyn Entry, check: &Check, threads: usize, paths: Paths) -> Checked {
    spec::run(check.clone(), entry, RunOptions { threads, paths, stop_when: None, audit: false }, &Silent)
}

fn is_violated(expected: Option<&Expected>) -> bool {
    matches!(expected, Some(Expected::Violated { .. }))
}

#[test]
fn names_are_unique_and_in_order_and_every_protocol_has_its_manifest() {
    let names: Vec<&str> = CATALOGUE.iter().map(|entry| entry.card().name).collect();
    assert!(names.is_sorted_by(|a, b| a < b), "{names:?}");
    for (folder, flawed) in [("specs", false), ("specs/gallery", true)] {
        let paths = root().join(folder).read_dir().unwrap().map(|file| file.unwrap().path());
        let files: BTreeSet<String> = (paths.filter(|path| path.is_file()))
            .map(|path| path.file_stem().unwrap().to_string_lossy().into_owned())
            .collect();
        let entries = CATALOGUE.iter().filter(|entry| is_flawed(**entry) == flawed);
        assert_eq!(files, entries.map(|entry| entry.card().name.to_owned()).collect(), "{folder}");
    }
}

#[test]
fn every_card_says_what_is_modelled_and_what_is_left_out() {
    for entry in CATALOGUE {
        let card = entry.card();
        for text in [card.title, card.source, card.modelled, card.left_out] {
            assert!(text.len() > 3, "{}: an empty line on the card", card.name);
        }
        assert!(entry.parameters().iter().all(|parameter| !parameter.about.is_empty()), "{}", card.name);
        assert!(entry.deviations().iter().all(|deviation| !deviation.about.is_empty()), "{}", card.name);
        assert!(entry.properties().iter().all(|property| !property.about.is_empty()), "{}", card.name);
        assert!(entry.properties().len() < PropertySet::CAPACITY, "{}", card.name);
    }
}

#[test]
fn every_deviation_has_a_check_of_its_own_on_the_property_that_it_names() {
    each_protocol(|entry, manifest| {
        for deviation in entry.deviations() {
            let name = format!("{} {}", entry.card().name, deviation.name);
            let own: Vec<&Check> =
                manifest.checks.iter().filter(|check| check.instance.deviations == [deviation.name]).collect();
            assert!(own.iter().any(|check| check.size == Size::Small), "{name} has no small check of its own");
            match deviation.breaks {
                Some(property) => assert!(
                    own.iter().any(|check| is_violated(check.expect.get(property))),
                    "{name} is not caught on {property}"
                ),
                None => assert!(
                    own.iter().all(|check| !check.expect.values().any(|expected| is_violated(Some(expected)))),
                    "{name} is called harmless and is not"
                ),
            }
        }
    });
}

/// A witness that no check reaches is dead code. Only the gallery may have one.
#[test]
fn every_property_is_broken_somewhere_and_every_witness_reached() {
    each_protocol(|entry, manifest| {
        let flawed = is_flawed(entry);
        for property in entry.properties() {
            let name = format!("{} {}", entry.card().name, property.name);
            let mut checks = manifest.checks.iter();
            let shown = match property.kind {
                PropertyKind::Always
                | PropertyKind::NoDeadlock
                | PropertyKind::AlwaysStep
                | PropertyKind::Eventually
                | PropertyKind::LeadsTo
                | PropertyKind::EventuallyAlways
                | PropertyKind::AlwaysPossible => checks.any(|check| is_violated(check.expect.get(&property.name))),
                PropertyKind::Sometimes if flawed => {
                    checks.clone().any(|check| check.expected(&property) == Expected::Reachable)
                        || checks.any(|check| check.expect.get(&property.name) == Some(&Expected::Unreachable))
                }
                PropertyKind::Sometimes => checks.any(|check| check.expected(&property) == Expected::Reachable),
            };
            assert!(shown, "{name}: no check shows that it could be otherwise");
        }
    });
}

#[test]
fn every_count_is_locked() {
    each_protocol(|entry, manifest| {
        let unlocked: Vec<&str> = (manifest.checks.iter())
            .filter(|check| check.lock.is_none() && check.limits == Default::default())
            // The counts of the reduced search depend on what it has guessed.
            .filter(|check| check.method() != Some(quorate::engine::Method::Reduced))
            .map(|check| check.name.as_str())
            .collect();
        assert!(unlocked.is_empty(), "{}: {unlocked:?}", entry.card().name);
    });
}

/// The results that must not depend on the number of threads: verdicts, traces and counts.
fn outcome(checked: &Checked) -> (Vec<String>, Vec<Option<String>>, Statistics) {
    let outcome = checked.outcome().expect("the check was run");
    let mut statistics = outcome.exploration.statistics.clone();
    (statistics.elapsed_us, statistics.graph_us, statistics.peak_bytes) = (0, 0, 0);
    let verdicts = (0..outcome.properties.len()).map(|ix| format!("{:?}", outcome.verdict(ix))).collect();
    let violated = |trace: &&Trace| trace.kind != PropertyKind::Sometimes;
    let traces = outcome.traces.iter().map(|trace| trace.as_ref().filter(violated).map(Trace::to_json)).collect();
    (verdicts, traces, statistics)
}

/// Every small check has its expected result with 1, 2 and 8 threads, and each trace replays after a round trip through
/// JSON.
#[test]
fn small_checks() {
    each_small_check(|entry, check| {
        // Larger checks run once, with two threads. `quorate check` compares them with the same locks on one thread.
        let is_wide = check.lock.is_some_and(|lock| lock.states > 20_000);
        let alone = if is_wide { run(entry, check, 2, Paths::Violations) } else { run(entry, check, 1, Paths::All) };
        let name = format!("{} {}", check.instance.protocol, check.name);
        let failures = &alone.outcome().expect("the check was run").failures;
        assert!(failures.is_empty(), "{name}: {failures:?}");
        for threads in if is_wide { &[][..] } else { &[2, 8] } {
            let together = run(entry, check, *threads, Paths::Violations);
            assert!(outcome(&together) == outcome(&alone), "{name}: {threads} threads");
        }
        take_again(entry, &alone, &name);
    });
}

fn take_again(entry: &dyn Entry, checked: &Checked, name: &str) {
    let outcome = checked.outcome().expect("the check was run");
    for (property_ix, trace) in outcome.traces.iter().enumerate() {
        let Some(trace) = trace else { continue };
        let read = Trace::parse(&trace.to_json(), "trace.json").expect("what was written can be read");
        // Use a fresh system: interned numbers are valid only within one.
        let system = entry.build(&read.instance).expect("what was built can be built again");
        if trace.ending.is_none() {
            let code = Code::of_trace(&read, CATALOGUE).unwrap();
            assert_eq!(confirm(CATALOGUE, &code).as_ref(), Ok(&trace.evidence), "{name} {}", trace.property);
        }
        if trace.verdict == Outcome::Violated {
            reads_well(&read, name);
        }
        let replayed = replay(&*system, &read, property_ix);
        assert!(
            matches!(&replayed, Replay::Confirmed { steps, .. } if *steps == trace.steps.len()),
            "{name} {}: {replayed}",
            trace.property
        );
    }
}

/// At 100 columns each step has its whole label on one line, and the cause says more than the name of a deviation.
fn reads_well(trace: &Trace, name: &str) {
    let labels = Labels::of(trace, CATALOGUE);
    let steps = outline_labelled(trace, &labels, 100);
    let text = counterexample(trace, Detail::Brief, 100, CATALOGUE);
    // A crash within a step lists all that the step has done, and may take more lines.
    for step in
        trace.steps.iter().filter(|step| !matches!(step.action, Action::CrashWithin { .. } | Action::TearSave { .. }))
    {
        let subject = labels.action(&step.action).subject();
        let label = match &step.action {
            Action::Deliver { message, .. } | Action::Drop { message, .. } | Action::Duplicate { message, .. } => {
                labels.message(message)
            }
            Action::Timeout { .. } | Action::Choose { .. } if !step.action.is_failed_save() => subject,
            _ => continue,
        };
        assert!(steps.lines().any(|line| line.contains(&label)), "{name}: `{label}` is not on one line\n{text}");
    }
    assert!(steps.lines().all(|line| line.chars().count() <= 100) && !steps.contains('…'), "{name}\n{text}");
    let Some((_, cause)) = text.split_once("cause:") else {
        return assert!(trace.instance.deviations.is_empty(), "{name}: there is no cause\n{text}");
    };
    let cause = cause.split_whitespace().collect::<Vec<_>>().join(" ");
    for empty in ["has the deviation", "` differently", "changes the initial state;", "changes the initial state.", "…"]
    {
        assert!(!cause.contains(empty), "{name}: the cause says nothing\n{text}");
    }
}

#[test]
fn the_environment_of_a_protocol_has_its_network() {
    type Sizes = <Checksum as Protocol>::Params;
    let defaults: Vec<_> = Sizes::schema().iter().map(|parameter| parameter.domain.default_value()).collect();
    let protocol = Checksum::new(Sizes::from_values(&defaults), Deviations::none()).unwrap();
    assert_eq!(protocol.environment().network, NetworkKind::Fifo);
}
