//! Laws between the verdicts of one random protocol in two environments. Unlike the reference, they repeat none of the
//! rules. `python/tests/test_laws.py` has those for tasks and calls.

use std::cell::Cell;

use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Limits, Settings, Silent, Verdict};
use quorate_core::model::{Budget, Condition, Delay, Environment, NetworkKind, NoOpDelivery, Protocol, Time, Timing};
use quorate_core::system::{Fairness, PropertyCard, PropertyKind, ShowsIn};
use quorate_test_support::search::explore;

use super::actors::lively::{FIRST, Lively, SEEN_TWICE};
use super::actors::table::{close_choices_for_good, talkative};
use super::agreement::everything;
use super::environments::calm;

/// One kind of fault, on a network that consumes what is ignored.
fn environment(fault: u8, total: u32) -> Environment {
    let mut environment = Environment { no_op: NoOpDelivery::Consume, ..calm(NetworkKind::Unordered) };
    let total = Budget::AtMost(total);
    match fault {
        0 => environment.loss.total = total,
        1 => environment.duplicates.total = total,
        2 => environment.crashes.total = total,
        3 => environment.partitions.total = total,
        _ => environment.pauses.total = total,
    }
    environment
}

/// Asserts that each finding in the first environment is one in the second. `pair` gets a fault and its budget.
fn assert_kept(applies: fn(&PropertyCard) -> bool, pair: fn(u8, u32) -> [Environment; 2]) {
    let kept = Cell::new(0);
    // Where a law covers fair runs, they are the hard part.
    let has_fairness = Lively::properties().iter().any(|it| applies(&it.card) && it.card.kind.assumes_fairness());
    let cases = (talkative(), (0..2_usize, 1..3_u8), 0..5_u8, 0..2_u32);
    let compared = TestRunner::new(super::seeded(256)).run(&cases, |(mut drawn, goal, fault, total)| {
        drawn.goal = goal;
        // A node that reads its clock is another program in timed mode.
        drawn.clock = (0..).take(drawn.clock.len()).collect();
        // An option that only sets a running timer again changes nothing without time, so it is a step only with time.
        if pair(fault, total)[0].timing().is_some() {
            close_choices_for_good(&mut drawn);
        }
        let limits = Limits { states: Some(300), depth: Some(40), ..Limits::default() };
        let [fewer, more] = pair(fault, total).map(|environment| {
            let cluster = AnyCluster::of(Lively(drawn.clone()), &environment).ok()?;
            Some(explore(&cluster, &Settings { limits, ..everything(1) }, &Silent))
        });
        // An assumption may be false at the start.
        let (Some(fewer), Some(more)) = (fewer, more) else { return Ok(()) };
        for (ix, property) in Lively::properties().iter().enumerate() {
            let card = &property.card;
            // Only some networks must deliver an ignored message, which a condition on the network can see.
            if applies(card) && !matches!(property.condition, Condition::World(_)) && fewer.findings()[ix].is_some() {
                let is_lost = matches!(more.verdict(ix, card.kind), Verdict::Holds | Verdict::Unreachable);
                prop_assert!(!is_lost, "{}", card.name);
                kept.update(|count| {
                    count + u32::from(card.kind.assumes_fairness() == has_fairness && more.findings()[ix].is_some())
                });
            }
        }
        Ok(())
    });
    compared.unwrap();
    assert!(kept.get() >= 50, "{kept:?}");
}

/// Further steps can repair a deadlock or a trap, and strong fairness can demand them.
fn is_of_single_runs(card: &PropertyCard) -> bool {
    !matches!(card.kind, PropertyKind::NoDeadlock | PropertyKind::AlwaysPossible)
        && card.fairness == Fairness::default()
}

#[test]
fn a_timed_violation_is_an_untimed_one() {
    assert_kept(is_of_single_runs, |fault, total| {
        let time = Time::Timed(Timing { delay: Delay { at_least: 1, at_most: Some(1) }, ..Timing::default() });
        [Environment { time, ..environment(fault, total) }, environment(fault, total)]
    });
}

#[test]
fn a_violation_on_fifo_is_one_on_unordered() {
    assert_kept(is_of_single_runs, |fault, total| {
        [Environment { network: NetworkKind::Fifo, ..environment(fault, total) }, environment(fault, total)]
    });
}

#[test]
fn more_faults_remove_no_violation() {
    assert_kept(|_| true, |fault, total| [environment(fault, total), environment(fault, total + 1)]);
}

#[test]
fn an_assumption_adds_no_violation_of_safety() {
    assert_kept(
        |card| matches!(card.kind.shows_in(), ShowsIn::State | ShowsIn::Step),
        |fault, total| {
            let assume = vec![[FIRST, SEEN_TWICE][usize::from(fault % 2)].to_owned()];
            [Environment { assume, ..environment(fault, total) }, environment(fault, total)]
        },
    );
}
