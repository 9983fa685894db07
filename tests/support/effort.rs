//! How many cases the tests take, and which.
//!
//! A test with `case_count(200)` takes 50 random cases in a quick run, 200 in a thorough one, and 800 at night.
//!
//! | `QUORATE_TEST_EFFORT` | takes |
//! |---|---|
//! | `quick`, the default | a quarter of the random cases and of each sample |
//! | `thorough` | the numbers that the tests name |
//! | `nightly` | four times the random cases, and all items in the place of a sample |
//!
//! `QUORATE_TEST_SEED` chooses other cases and samples. `QUORATE_TEST_MULTIPLE` replaces the four of a nightly run.
//! `python/tests/effort.py` reads the same three variables.

use std::env::VarError;

use proptest::test_runner::{Config, RngSeed};

const QUICK_DIVISOR: u32 = 4;
const NIGHTLY_MULTIPLE: u32 = 4;
/// From this multiple on, one run takes all the items that otherwise take turns.
const WHOLE_MULTIPLE: u32 = 12;

/// The value for the effort of this run.
pub fn by_effort<T>(quick: T, thorough: T, nightly: T) -> T {
    match variable("QUORATE_TEST_EFFORT").as_deref() {
        None | Some("quick") => quick,
        Some("thorough") => thorough,
        Some("nightly") => nightly,
        Some(other) => panic!("QUORATE_TEST_EFFORT must be quick, thorough or nightly, and is `{other}`"),
    }
}

/// Whether the tests take at least the cases that they name.
pub fn is_thorough() -> bool {
    by_effort(false, true, true)
}

/// Whether the tests take all items in the place of a sample.
pub fn is_nightly() -> bool {
    by_effort(false, false, true)
}

/// The seed of the first random case.
pub fn first_seed() -> u64 {
    let Some(text) = variable("QUORATE_TEST_SEED") else { return 0 };
    text.parse().unwrap_or_else(|_| panic!("QUORATE_TEST_SEED must be a number, and is `{text}`"))
}

/// How many times its thorough cases a random test takes: 1, except at night.
pub fn multiple() -> u32 {
    let nightly = variable("QUORATE_TEST_MULTIPLE").map_or(NIGHTLY_MULTIPLE, |text| match text.parse() {
        Ok(multiple @ 1..) => multiple,
        _ => panic!("QUORATE_TEST_MULTIPLE must be a positive number, and is `{text}`"),
    });
    by_effort(1, 1, nightly)
}

/// The number of random cases of a test that has `thorough` of them in a thorough run.
pub fn case_count(thorough: u32) -> u32 {
    by_effort(thorough.div_ceil(QUICK_DIVISOR), thorough, thorough * multiple())
}

/// The settings of proptest for a test that takes all of its `cases` even in a quick run.
pub fn seeded(cases: u32) -> Config {
    Config {
        cases: cases.max(case_count(cases)),
        rng_seed: RngSeed::Fixed(first_seed() + 1),
        failure_persistence: None,
        ..Config::default()
    }
}

/// How many cases of some kind a test must have seen, if a thorough run needs `thorough` of them. Few cases vary
/// more, so this shrinks faster than their number.
pub fn floor(thorough: u32) -> u32 {
    if is_thorough() { thorough } else { thorough.div_ceil(QUICK_DIVISOR.pow(2)) }
}

/// Every `step`th item in a thorough run. It is empty only if the items are.
pub fn sample<T>(items: impl IntoIterator<Item = T>, step: usize) -> Vec<T> {
    every(items, by_effort(step * QUICK_DIVISOR as usize, step, 1))
}

/// For items that are too slow for one night: a nightly run takes every third, so three nights in a row take all.
/// A higher [`multiple`] takes more. Other runs take all.
pub fn in_turn<T>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    every(items, by_effort(1, 1, WHOLE_MULTIPLE.div_ceil(multiple()) as usize))
}

/// Every `step`th item. The seed chooses the first one.
fn every<T>(items: impl IntoIterator<Item = T>, step: usize) -> Vec<T> {
    let items = Vec::from_iter(items);
    let step = step.min(items.len()).max(1);
    items.into_iter().skip((first_seed() % step as u64) as usize).step_by(step).collect()
}

/// An empty variable counts as absent, as in the shell.
fn variable(name: &str) -> Option<String> {
    match std::env::var(name) {
        Ok(text) => Some(text).filter(|text| !text.is_empty()),
        Err(VarError::NotPresent) => None,
        Err(error) => panic!("{name}: {error}"),
    }
}
