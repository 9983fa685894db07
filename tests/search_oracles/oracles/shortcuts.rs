//! The fast paths of a search against `successors`, on random protocols in random environments.

use std::cell::Cell;

use indexmap::IndexSet;
use proptest::prelude::*;
use proptest::test_runner::{TestCaseResult, TestRunner};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::Silent;
use quorate_core::model::{Environment, NoOpDelivery};
use quorate_core::system::{Explain, StepKind, Successors, Word};
use quorate_test_support::search::explore;

use super::actors::lively::{FIRST, Lively, SEEN_TWICE};
use super::actors::table::drawn;
use super::agreement::everything;
use super::environments::any_environment;

const STATES_MAX: usize = 500;

/// All states of a system; `None` if it has too many.
pub fn states(system: &dyn Explain, states_max: usize) -> Option<IndexSet<Box<[Word]>>> {
    let (mut states, mut successors) = (IndexSet::from_iter(system.initial()), Successors::default());
    for ix in 0..states_max {
        let Some(state) = states.get_index(ix).cloned() else { return Some(states) };
        system.successors(&state, &mut successors);
        for successor in successors.iter() {
            let mut after = state.clone();
            successor.apply(&mut after);
            states.insert(after);
        }
    }
    None
}

/// Calls `check` with small random systems and their states.
fn each_system(check: impl Fn(&dyn Explain, &IndexSet<Box<[Word]>>) -> TestCaseResult) {
    let assumptions = prop::sample::subsequence(vec![FIRST.to_owned(), SEEN_TWICE.to_owned()], 0..=1);
    let cases = (drawn(), any_environment(), assumptions);
    let checked = TestRunner::new(super::seeded(2_000)).run(&cases, |(drawn, environment, assume)| {
        let environment = Environment { no_op: NoOpDelivery::Wait, assume, ..environment };
        let Ok(cluster) = AnyCluster::of(Lively(drawn), &environment) else { return Ok(()) };
        states(&cluster, STATES_MAX).map_or(Ok(()), |states| check(&cluster, &states))
    });
    checked.unwrap();
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn batches_count_the_steps_of_single_states() {
        let excluding = Cell::new(0);
        each_system(|system, states| {
            let ([mut actions, mut ruled_out], mut successors) =
                ([[0; StepKind::BASIC.len()]; 2], Successors::default());
            for state in states {
                system.successors(state, &mut successors);
                successors.iter().for_each(|successor| actions[successor.kind.basic_ix()] += 1);
                for kind in StepKind::BASIC {
                    ruled_out[kind.basic_ix()] += u64::from(successors.ruled_out(kind));
                }
            }
            let found = explore(system, &everything(1), &Silent).statistics().clone();
            prop_assert_eq!(
                (found.distinct, found.actions, found.ruled_out),
                (states.len() as u64, actions, ruled_out)
            );
            excluding.update(|count| count + u32::from(ruled_out.iter().any(|steps| *steps > 0)));
            Ok(())
        });
        assert!(excluding.get() >= 20, "{excluding:?}");
    }
}

#[test]
fn a_state_that_surely_goes_on_has_a_step_that_cannot_be_missed() {
    let sure = Cell::new(0);
    each_system(|system, states| {
        let (Some(future), mut successors) = (system.second_search(), Successors::default()) else { return Ok(()) };
        for state in states.iter().filter(|state| future.surely_goes_on(state)) {
            future.cautious().successors(state, &mut successors);
            prop_assert!(successors.goes_on(), "{:?}", system.snapshot(state));
            sure.update(|count| count + 1);
        }
        Ok(())
    });
    assert!(sure.get() >= 1_000, "{sure:?}");
}
