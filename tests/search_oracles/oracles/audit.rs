//! The audit detects protocol code that breaks the search's assumptions.

#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "what must not be done is done here, to be caught"
)]

use std::borrow::Cow;
use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::atomic::{AtomicU64, Ordering};

use quorate::{Actor, Id, Out};
use quorate_core::cluster::{AnyCluster, Entry, HANDLERS_BEHAVE, entry};
use quorate_core::engine::{Silent, Verdict};
use quorate_core::exit::Exit;
use quorate_core::model::{Deviations, NetworkKind, NoDeviation, Property, Protocol, ProtocolInfo, Roster};
use quorate_core::system::{Explain, PropertyKind, TransitionSystem};
use quorate_test_support::search::explore;
use serde::Serialize;
use stateright::actor::model_timeout;

use super::agreement::everything;
use super::environments::calm;
use crate::peers::plain::NoParams;

/// What is wrong with a node.
const NOTHING: u8 = 0;
const HASHES_LESS: u8 = 1;
const COMPARES_LESS: u8 = 2;
const READS_A_CLOCK: u8 = 3;
const READS_AN_ORDER: u8 = 4;

/// A clock that advances only between the search and the audit.
static CLOCK: AtomicU64 = AtomicU64::new(0);

#[derive(Clone, Debug, Serialize)]
struct Number<const WRONG: u8> {
    steps: u64,
    odd: bool,
}

impl<const WRONG: u8> PartialEq for Number<WRONG> {
    fn eq(&self, other: &Self) -> bool {
        (self.steps, self.odd) == (other.steps, other.odd) || WRONG == COMPARES_LESS && self.odd == other.odd
    }
}

impl<const WRONG: u8> Eq for Number<WRONG> {}

impl<const WRONG: u8> Hash for Number<WRONG> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.odd.hash(state);
        if WRONG != HASHES_LESS && WRONG != COMPARES_LESS {
            self.steps.hash(state);
        }
    }
}

/// A node that counts four firings of a timer.
#[derive(Clone, Debug)]
struct Counter<const WRONG: u8>;

impl<const WRONG: u8> Actor for Counter<WRONG> {
    type Msg = ();
    type State = Number<WRONG>;
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Number<WRONG> {
        out.set_timer((), model_timeout());
        Number { steps: 0, odd: false }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, Number<WRONG>>, (): &(), out: &mut Out<Self>) {
        let state = state.to_mut();
        state.steps += 1 + noise(WRONG);
        state.odd = !state.odd;
        if state.steps < 4 {
            out.set_timer((), model_timeout());
        }
    }
}

/// What a handler must not read.
fn noise(wrong: u8) -> u64 {
    match wrong {
        READS_A_CLOCK => CLOCK.load(Ordering::Relaxed),
        READS_AN_ORDER => order_of_a_new_hash_map(),
        _ => 0,
    }
}

/// A digest of the order of all keys. The search compares two runs of a handler, and the first of 100 keys alone
/// would be the same in both about once in 100 searches.
fn order_of_a_new_hash_map() -> u64 {
    let map: HashMap<u32, u32> = (0..100).map(|n| (n, n)).collect();
    let mut digest = DefaultHasher::new();
    map.keys().for_each(|key| key.hash(&mut digest));
    // Halved, so that adding it to the counter cannot overflow.
    digest.finish() / 2
}

struct Counting<const WRONG: u8>;

impl<const WRONG: u8> Protocol for Counting<WRONG> {
    const CARD: ProtocolInfo =
        ProtocolInfo { name: "counting", title: "counting", source: "", modelled: "", left_out: "" };
    type Params = NoParams;
    type Deviation = NoDeviation;
    type Actor = Counter<WRONG>;
    type History = ();

    fn new(_: NoParams, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self)
    }

    fn roster(&self) -> Roster<Counter<WRONG>> {
        Roster::new().role("counter", [Counter])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        Vec::new()
    }
}

/// The verdict on the handlers, and what an audit says a little later.
fn audited<const WRONG: u8>() -> (Verdict, Vec<String>) {
    let cluster = AnyCluster::of(Counting::<WRONG>, &calm(NetworkKind::Unordered)).unwrap();
    let found = explore(&cluster, &everything(1), &Silent);
    if WRONG == READS_A_CLOCK {
        CLOCK.fetch_add(1, Ordering::Relaxed);
    }
    let built_in = cluster.properties().iter().position(|card| card.name == HANDLERS_BEHAVE).unwrap();
    (found.verdict(built_in, PropertyKind::Always), cluster.report_internals().survey.audit())
}

#[test]
fn correct_code_passes_the_audit() {
    assert_eq!(audited::<NOTHING>(), (Verdict::Holds, Vec::new()));
}

#[test]
fn hash_map_order_is_detected_during_the_search() {
    assert_eq!(audited::<READS_AN_ORDER>().0, Verdict::Violated);
}

#[test]
fn clock_read_is_detected_once_it_advances() {
    let (verdict, complaints) = audited::<READS_A_CLOCK>();
    assert_eq!(verdict, Verdict::Holds);
    let expected = "the handler of counter for the timer () gives a different result";
    assert!(complaints[0].contains(expected), "{complaints:?}");
}

#[test]
fn incomplete_hash_is_detected() {
    let (verdict, complaints) = audited::<HASHES_LESS>();
    assert_eq!(verdict, Verdict::Holds);
    assert!(complaints[0].contains("two states have the same hash"), "{complaints:?}");
}

#[test]
fn incomplete_equality_is_detected() {
    let (verdict, complaints) = audited::<COMPARES_LESS>();
    assert_eq!(verdict, Verdict::Holds);
    assert!(complaints[0].contains("equal by `Eq` but differ in `Debug`"), "{complaints:?}");
}

/// `quorate check counting` of this protocol.
fn checked(protocol: &'static dyn Entry, options: &[&str]) -> (Exit, String) {
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let command = ["check", "counting", "--property", "handlers-behave"].iter().chain(options);
    let exit = quorate::cli::run(&[protocol], command, &mut out, &mut err);
    (exit, String::from_utf8([out, err].concat()).unwrap())
}

#[test]
fn audit_flag_runs_the_audit() {
    let (exit, output) = checked(entry::<Counting<HASHES_LESS>>(), &[]);
    assert_eq!(exit, Exit::Expected, "{output}");
    let (exit, output) = checked(entry::<Counting<HASHES_LESS>>(), &["--rerun-handlers"]);
    assert_eq!(exit, Exit::Differs, "{output}");
    assert!(output.contains("audit: two states have the same hash"), "{output}");
    let (exit, output) = checked(entry::<Counting<NOTHING>>(), &["--rerun-handlers"]);
    assert_eq!(exit, Exit::Expected, "{output}");
}
