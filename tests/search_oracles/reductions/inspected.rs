//! The tests that each reduction gets: it agrees with the full search, and without any one guard it does not.
//!
//! For a new rule, add a variant to the reduction's `Guard`. `find_witnesses` then prints its line for `WITNESSES`. If no
//! random protocol needs the rule, add a twist or a written protocol to the generators.

use std::fmt::Debug;
use std::panic::{AssertUnwindSafe, catch_unwind};

use quorate_core::engine::Method;
use quorate_core::proof::Reduction;
use quorate_core::system::Feature;
use quorate_test_support::effort::{case_count, first_seed, floor, is_thorough};

use super::THINNING;
use super::case::{Case, Mistake, Tally};
use super::generators::Family;

pub trait Inspected {
    type Guard: Copy + Debug + PartialEq + 'static;
    const METHOD: Method;
    const GUARDS: &[Self::Guard];
    /// For each guard, a protocol in which the search is wrong without it.
    const WITNESSES: &[(Self::Guard, Family, u64)];

    /// How many protocols of a family CI compares.
    fn case_count(family: Family) -> u32;

    /// Searches with a guard switched off, or with all, and compares as much as the search can show.
    fn compare(case: &Case, without: Option<Self::Guard>, tally: &mut Tally) -> Result<(), Mistake>;

    /// Asserts that the comparisons of a family have used what the search can do.
    fn assert_floors(family: Family, tally: &Tally);

    fn reduction() -> &'static dyn Reduction {
        <dyn Reduction>::named(Self::METHOD).unwrap()
    }

    fn case(family: Family, seed: u64) -> Option<Case> {
        Case::new(family, seed, Some(Self::reduction()))
    }
}

pub fn agrees<R: Inspected>(families: impl Iterator<Item = Family>) {
    for family in families {
        let mut tally = Tally::default();
        tally.add("cases", false);
        for case in Case::many(family, R::case_count(family), Some(R::reduction())) {
            R::compare(&case, None, &mut tally).unwrap_or_else(|Mistake(mistake)| panic!("{mistake}"));
            tally.add("cases", true);
            tally.add("guarded", case.is_guarded());
        }
        println!("{:?}, {family:?}: {tally:?}", R::METHOD);
        let needs_timeouts = matches!(family, Family::Clients | Family::HarshClients);
        if THINNING == 1 && (!needs_timeouts || R::reduction().supports(Feature::AwaitedTimeouts)) {
            assert!(tally.of("cases") >= floor(R::case_count(family) / 3), "too few protocols suit the search");
            R::assert_floors(family, &tally);
            if family == Family::TwistedPeers && R::reduction().supports(Feature::Assumptions) {
                assert!(tally.of("guarded") * 20 > tally.of("cases"), "too few guards disable a step");
            }
        }
    }
}

/// An assertion of the search may notice the missing guard before the comparison does.
fn fails_without<R: Inspected>(case: &Case, guard: R::Guard) -> bool {
    !matches!(catch_unwind(AssertUnwindSafe(|| R::compare(case, Some(guard), &mut Tally::default()))), Ok(Ok(())))
}

/// Each comparison gets a new system, because a search leaves its calls in the tables.
fn is_witness<R: Inspected>(guard: R::Guard, family: Family, seed: u64) -> bool {
    let Some(case) = R::case(family, seed) else { return false };
    assert_eq!(R::compare(&case, None, &mut Tally::default()), Ok(()));
    fails_without::<R>(&R::case(family, seed).unwrap(), guard)
}

pub fn guards_without_witness<R: Inspected>() -> Vec<R::Guard> {
    let has_witness = |guard: R::Guard| {
        R::WITNESSES.iter().any(|(other, family, seed)| *other == guard && is_witness::<R>(guard, *family, *seed))
    };
    // The optimised build always tries each guard. The one with assertions does that only in a thorough run.
    let step = if is_thorough() { 1 } else { THINNING as usize };
    R::GUARDS.iter().copied().step_by(step).filter(|guard| !has_witness(*guard)).collect()
}

/// `QUORATE_TEST_FAMILY=Twisted` tries only the families with that in their names.
pub fn find_witnesses<R: Inspected>() {
    let wanted = std::env::var("QUORATE_TEST_FAMILY").unwrap_or_default();
    let seeds = (first_seed()..).take(case_count(1_000) as usize);
    let drawn = seeds.flat_map(|seed| {
        Family::RANDOM
            .into_iter()
            .chain(Family::OF_SAFETY)
            .chain([Family::Quorums, Family::Stallers, Family::Choosers])
            .map(move |family| (family, seed))
    });
    let drawn = drawn.filter(|(family, _)| format!("{family:?}").contains(&wanted));
    let mut cases = drawn.filter_map(|(family, seed)| R::case(family, seed));
    let mut left = guards_without_witness::<R>();
    while !left.is_empty() {
        let case = cases.next().unwrap_or_else(|| panic!("no protocol needs {left:?}: raise QUORATE_TEST_EFFORT"));
        let is_needed =
            |it: &mut R::Guard| fails_without::<R>(&case, *it) && is_witness::<R>(*it, case.family, case.seed);
        for guard in left.extract_if(.., is_needed) {
            println!("        (Guard::{guard:?}, {case}),");
        }
    }
}

/// Declares the tests of an [`Inspected`] reduction.
macro_rules! tests_of {
    ($reduction:ty) => {
        #[test]
        fn agrees_with_the_full_search() {
            super::inspected::agrees::<$reduction>(Family::RANDOM.into_iter().filter(|it| !it.is_twisted()));
        }

        #[test]
        fn agrees_under_twists() {
            super::inspected::agrees::<$reduction>(Family::RANDOM.into_iter().filter(|it| it.is_twisted()));
        }

        #[test]
        fn the_comparison_fails_without_any_one_guard() {
            assert_eq!(super::inspected::guards_without_witness::<$reduction>(), [], "run `find_witnesses`");
        }

        mod by_hand {
            use super::*;

            #[test]
            #[ignore = "it prints the lines that `WITNESSES` lacks"]
            fn find_witnesses() {
                super::super::inspected::find_witnesses::<$reduction>();
            }
        }
    };
}
pub(super) use tests_of;
