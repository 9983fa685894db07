//! The short form of protocols. Its oracle is the same protocol in the long form.
//!
//! `examples/recipes` has a spec for each feature, and `tests/macro_errors` the errors of the compiler.

#![allow(clippy::unwrap_used, reason = "in a test a panic is the message")]
#![allow(unreachable_pub, missing_docs, reason = "nothing of a test crate is public")]

mod architecture;
#[path = "../../examples/counter/src/lib.rs"]
mod counter;
mod defaults;
mod derived;
mod disks;
mod each;
mod endless;
#[allow(dead_code, reason = "its `main`")]
#[path = "../../examples/counter/src/bin/first.rs"]
mod first_counter;
mod given;
mod histories;
mod kafka;
mod naive;
mod names;
mod notes;
mod outside;
mod own_pairs;
mod own_types;
mod parts;
mod python;
mod refinement;
#[allow(dead_code, reason = "the long form of the counter, as it was released")]
#[path = "../released/counter.rs"]
mod released_counter;
mod resends;
mod scenarios;
mod shared;
mod shortcuts;
mod stalled;
mod symmetric;
mod twins;
mod unread_facts;
mod variants;
mod long {
    pub mod first_counter;
    pub mod kafka;
}

use quorate::__private::testing::Session;
use quorate::cluster::{Entry, entry};

/// What a command prints.
fn run(protocol: &dyn Entry, command: &str) -> String {
    run_with_spec(protocol, command, "")
}

fn run_with_spec(protocol: &dyn Entry, command: &str, spec: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("spec.toml"), spec).unwrap();
    let catalogue = [protocol];
    let session = Session { folder: folder.path().to_owned(), ..Session::new(&catalogue) };
    let (mut out, mut err) = (Vec::new(), Vec::new());
    session.run(command.split(' '), &mut out, &mut err);
    String::from_utf8([out, err].concat()).unwrap()
}

/// Asserts that an output has `text`, whatever the white space.
#[track_caller]
fn assert_has(printed: &str, text: &str) {
    assert!(printed.split_whitespace().collect::<Vec<_>>().join(" ").contains(text), "no `{text}` in:\n{printed}");
}

/// The verdicts and the counts of states and steps.
fn outcome(protocol: &dyn Entry, options: &str) -> Vec<String> {
    let printed = run(protocol, format!("check {} --search full {options}", protocol.card().name).trim());
    let counts = printed.lines().position(|line| line.contains("distinct states")).expect(&printed);
    let up_to_depth = |line: &str| line.split(", ").take(3).collect::<Vec<_>>().join(", ");
    // Counterexamples come before the verdicts, and name what only one form has.
    let verdicts = printed.split("\n\n").take_while(|part| !part.contains("distinct states")).last().unwrap();
    // The sentences below the rows are each author's own.
    let rows = verdicts.lines().filter(|line| !line.starts_with("    ") || line.starts_with("      "));
    rows.chain(printed.lines().nth(counts)).map(up_to_depth).collect()
}

fn assert_same(short: &dyn Entry, long: &dyn Entry, options: &[&str]) {
    for options in options {
        assert_eq!(outcome(short, options), outcome(long, options), "{options}");
    }
}

#[test]
fn the_counters_have_the_states_of_their_long_forms() {
    let options = ["", "-p clients=3", "--crashes 1", "--loss 1 --duplicates 1", "--network fifo"];
    assert_same(first_counter::CATALOGUE[0], entry::<long::first_counter::FirstCounter>(), &options[..2]);
    assert_same(counter::CATALOGUE[0], entry::<released_counter::Counter>(), &options);
    assert_same(counter::CATALOGUE[0], entry::<released_counter::Counter>(), &["--deviation blind-write"]);
}

#[test]
fn kafka_has_the_states_of_its_long_form() {
    let crash = r#"--crashes {total=1,of=["broker"]}"#;
    let to_hw = format!("{crash} --deviation truncate-to-hw");
    let options = ["", crash, &to_hw, "-p elections=3 --deviation one-round --property same-prefix"];
    assert_same(entry::<kafka::Kafka>(), entry::<long::kafka::Kafka>(), &options);
    for broken in &options[2..] {
        assert!(outcome(entry::<kafka::Kafka>(), broken).concat().contains("violated"), "{broken}");
    }
}

#[test]
fn the_counter_and_kafka_stay_short() {
    assert!(include_str!("../../examples/counter/src/bin/first.rs").lines().count() <= 35);
    assert!(include_str!("kafka.rs").lines().count() <= 135);
}
