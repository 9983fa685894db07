//! How many cases the tests take.
//!
//! | variable | set by | takes |
//! |---|---|---|
//! | none | `.ci/test`, `.ci/run` | a quarter of the random cases and of each sample |
//! | `QUORATE_TEST_THOROUGH=1` | `.ci/long thorough` | the numbers that the tests name |
//! | `QUORATE_TEST_ALL_CHECKS=1` | `.ci/long library` | all items in the place of a sample |
//! | `PROPTEST_CASES=N` | `.ci/long random` | at least so many random cases |
//! | `PROPTEST_RNG_SEED=N` | `.ci/long`, by the date | other random cases, and other samples |

const QUICK_DIVISOR: u32 = 4;

fn number(variable: &str) -> Option<u64> {
    let text = std::env::var(variable).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{variable} must be a number, and is `{text}`")))
}

/// Whether the tests take at least the cases that they name.
pub fn is_thorough() -> bool {
    let variables = ["QUORATE_TEST_THOROUGH", "QUORATE_TEST_ALL_CHECKS", "PROPTEST_CASES"];
    variables.into_iter().any(|variable| std::env::var_os(variable).is_some())
}

fn divisor() -> u32 {
    if is_thorough() { 1 } else { QUICK_DIVISOR }
}

/// The seed of the first random case.
pub fn first_seed() -> u64 {
    number("PROPTEST_RNG_SEED").unwrap_or(0)
}

/// The number of random cases of a test that has `thorough` of them in a thorough run.
pub fn case_count(thorough: u32) -> u32 {
    thorough.div_ceil(divisor()).max(number("PROPTEST_CASES").unwrap_or(0).try_into().unwrap())
}

/// How many cases of some kind a test must have seen, if a thorough run needs `thorough` of them. Few cases vary
/// more, so this shrinks faster than their number.
pub fn floor(thorough: u32) -> u32 {
    thorough.div_ceil(divisor().pow(2))
}

/// Every `step`th item in a thorough run. It is empty only if the items are.
pub fn sample<T>(items: impl IntoIterator<Item = T>, step: usize) -> Vec<T> {
    let items = Vec::from_iter(items);
    let takes_all = std::env::var_os("QUORATE_TEST_ALL_CHECKS").is_some();
    let step = if takes_all { 1 } else { (step * divisor() as usize).min(items.len()).max(1) };
    items.into_iter().skip((first_seed() % step as u64) as usize).step_by(step).collect()
}
