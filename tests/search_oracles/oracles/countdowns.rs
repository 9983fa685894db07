//! Times that are counted down in memory and on the disk, against the reference.

use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use quorate_core::model::{Countdown, Time, Timing};

use super::actors::table::{Drawn, drawn};
use super::agreement::walk_together;
use super::environments::{any_environment, faulty_disks};

#[test]
fn countdowns_match_the_reference_under_every_fault() {
    let cases = (
        drawn(),
        prop_oneof![any_environment().boxed(), faulty_disks().boxed()],
        prop::sample::select(vec![Countdown::Always, Countdown::ForRestarts]),
        prop::collection::vec(0..1_000_usize, 30),
    );

    let compared = TestRunner::new(super::sampled(800)).run(&cases, |(drawn, mut environment, countdown, turns)| {
        if environment.timing().is_none() {
            environment.time = Time::Timed(Timing::default());
        }
        let protocol = Drawn { countdown, ..drawn };
        walk_together(|| protocol.clone(), &environment, &turns).map_err(TestCaseError::fail)
    });
    compared.unwrap();
}
