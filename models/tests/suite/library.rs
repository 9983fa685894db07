//! The shipped specs, read once, and the results of their checks, computed once for all tests.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock, Mutex, OnceLock};

use quorate::__private::testing;
use quorate::__private::testing::{CheckRequest, Failure, ParsedSpec, RunOptions, Size};
use quorate::cluster::Entry;
use quorate_core::cluster::find_entry;
use quorate_core::engine::{Paths, Silent, Statistics, Verdict};
use quorate_core::trace::Trace;
use quorate_models::CATALOGUE;
pub use quorate_test_support::sample;

/// The spec of a protocol.
pub fn manifest(entry: &dyn Entry) -> ParsedSpec {
    static READ: LazyLock<BTreeMap<&str, OnceLock<ParsedSpec>>> =
        LazyLock::new(|| CATALOGUE.iter().map(|entry| (entry.card().name, OnceLock::new())).collect());
    READ[entry.card().name].get_or_init(|| quorate_test_support::manifest(entry, CATALOGUE)).clone()
}

pub fn entry_of(check: &CheckRequest) -> &'static dyn Entry {
    find_entry(CATALOGUE, &check.instance.protocol).unwrap()
}

/// The small checks of all protocols.
pub fn small_checks() -> Vec<CheckRequest> {
    CATALOGUE.iter().flat_map(|entry| manifest(*entry).checks).filter(|check| check.size == Size::Small).collect()
}

/// The result for each item, in any order.
pub fn in_parallel<I: Send, T: Send>(items: Vec<I>, run: impl Fn(I) -> T + Sync) -> Vec<T> {
    let items = Mutex::new(items);
    let work = || std::iter::from_fn(|| items.lock().unwrap().pop()).map(&run).collect::<Vec<T>>();
    std::thread::scope(|scope| {
        [scope.spawn(work), scope.spawn(work)].into_iter().flat_map(|it| it.join().unwrap()).collect()
    })
}

/// What a search has found, by property, without its time and memory.
#[derive(PartialEq)]
pub struct Found {
    pub verdicts: Vec<Verdict>,
    /// The length of the shortest run.
    pub steps: BTreeMap<String, Option<u32>>,
    pub traces: Vec<Option<Trace>>,
    pub statistics: Statistics,
    pub failures: Vec<Failure>,
}

/// Whether a check is too large for the runs to its witnesses.
pub fn is_wide(check: &CheckRequest) -> bool {
    check.lock.is_some_and(|lock| lock.states > 20_000)
}

pub fn search(check: &CheckRequest, threads: usize) -> Found {
    let paths = if is_wide(check) { Paths::Violations } else { Paths::All };
    let options = RunOptions { threads, paths, stop_when: None, audit: false };
    let checked = testing::run_check(check, entry_of(check), options, &Silent);
    let outcome = checked.outcome().expect("the check was run");
    let properties = || outcome.properties.iter().enumerate();
    Found {
        verdicts: properties().map(|(ix, _)| outcome.verdict(ix)).collect(),
        steps: properties().map(|(ix, card)| (card.name.clone(), outcome.steps(ix))).collect(),
        traces: outcome.traces.clone(),
        statistics: Statistics { elapsed_us: 0, graph_us: 0, peak_bytes: 0, ..outcome.decisions.statistics().clone() },
        failures: outcome.failures.clone(),
    }
}

/// The result of an unchanged check of a [`manifest`]. A wide one has two threads here, and one in `quorate check`.
pub fn found(check: &CheckRequest) -> Arc<Found> {
    type Slot = Arc<OnceLock<Arc<Found>>>;
    static FOUND: Mutex<BTreeMap<[String; 2], Slot>> = Mutex::new(BTreeMap::new());
    let slot = FOUND.lock().unwrap().entry([check.instance.protocol.clone(), check.name.clone()]).or_default().clone();
    slot.get_or_init(|| Arc::new(search(check, if is_wide(check) { 2 } else { 1 }))).clone()
}
