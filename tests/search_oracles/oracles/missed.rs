//! Small protocols whose verdicts depend on a message that arrives in vain. Each is also compared with the naive judge,
//! with and without `no_op = "consume"`, and its counterexamples are replayed. The first node should reach state 2.

use quorate_core::model::NetworkKind::{Duplicating, Fifo, Unordered};
use quorate_core::model::{Budget, Environment, NetworkKind, Time, Timing, WithinSteps};
use quorate_core::system::{FairClass, FairnessOverride, Level};

use super::actors::lively::Lively;
use super::actors::table::{Drawn, written};
use super::drawn_runs::is_violated;
use super::environments::{calm, losses};

fn fails(drawn: &Drawn, environment: &Environment, property: &str) -> bool {
    is_violated(&Lively(drawn.clone()), environment, FairnessOverride::default(), property)
}

fn crashing(network: NetworkKind, points: WithinSteps) -> Environment {
    let mut environment = calm(network);
    environment.crashes.within_steps = points;
    (environment.crashes.total, environment.crashes.of_roles) = (Budget::AtMost(1), vec!["a".to_owned()]);
    environment
}

/// It needs message 0, and is ready for it only after its timer.
const LATE: &str = "0 start > 0 timer; 0 timer > 1; 1 m0 > 2";
const SENDS_ONCE: &str = "0 start > 0 m0";
const RESENDS: &str = "0 start > 0 m0 timer; 0 timer > 0 m0 timer";

#[test]
fn a_message_that_comes_too_early_is_gone() {
    for network in [Unordered, Duplicating] {
        for time in [Time::Asynchronous, Time::Timed(Timing::default())] {
            for property in ["ends-there", "gets-there", "is-answered", "can-get-there"] {
                let environment = Environment { time: time.clone(), ..calm(network) };
                assert!(fails(&written(LATE, SENDS_ONCE), &environment, property), "{property} in {environment:?}");
            }
        }
    }
    assert!(!fails(&written(LATE, RESENDS), &calm(Duplicating), "gets-there"));
}

#[test]
fn a_message_that_is_ignored_in_between_can_be_duplicated_forever() {
    let protocol = Lively(written("0 m0 > 1 timer; 1 timer > 0", SENDS_ONCE));
    let never_settles = |duplicates, deliveries| {
        let mut fairness = FairnessOverride::default();
        fairness.set(FairClass::Deliveries, deliveries);
        is_violated(&protocol, &Environment { duplicates: losses(duplicates), ..calm(Unordered) }, fairness, "settles")
    };
    assert!(never_settles(Budget::Unlimited, Level::Weak));
    assert!(!never_settles(Budget::Unlimited, Level::Strong));
    assert!(!never_settles(Budget::AtMost(2), Level::Weak));
}

#[test]
fn a_timer_that_is_set_again_forever_fires_only_under_strong_fairness() {
    let toggles = "0 start > 0 timer other; 0 other > 1 timer other; 1 other > 0 timer other; 0 timer > 2; 1 timer > 2";
    let changes_nothing = "0 start > 0 timer other; 0 other > 0 timer other; 0 timer > 2";
    let hears_heartbeats = "0 start > 0 timer; 0 m0 > 0 timer; 0 timer > 2";
    for watcher in [toggles, changes_nothing, hears_heartbeats] {
        let fails = |property| fails(&written(watcher, RESENDS), &calm(Duplicating), property);
        assert_eq!(["gets-there", "gets-there-at-last", "ends-there"].map(fails), [true, false, false], "{watcher}");
    }
}

#[test]
fn a_corruption_puts_off_a_timer_forever_only_without_a_budget() {
    let protocol = written("0 start > 0 timer; 0 m1 > 0 timer; 0 timer > 2", SENDS_ONCE);
    let fails =
        |budget| fails(&protocol, &Environment { corruptions: losses(budget), ..calm(Duplicating) }, "gets-there");
    assert_eq!([Budget::AtMost(1), Budget::Unlimited].map(fails), [false, true]);
}

#[test]
fn a_failed_save_puts_off_a_timer_forever_only_without_a_budget() {
    let protocol = Lively(written("0 start > 0 timer try; 0 c1 > 0 timer try; 0 timer > 2", "0 start > 0"));
    let mut fairness = FairnessOverride::default();
    fairness.set(FairClass::Choices, Level::Nothing);
    let fails = |budget| {
        let environment = Environment { failed_saves: losses(budget), ..calm(Unordered) };
        is_violated(&protocol, &environment, fairness, "gets-there")
    };
    assert_eq!([Budget::AtMost(1), Budget::Unlimited].map(fails), [false, true]);
}

#[test]
fn a_timer_that_is_not_fair_only_keeps_a_goal_possible() {
    let protocol = Drawn { optional: Some(0), ..written("0 start > 0 timer; 0 timer > 2", "0 start > 0") };
    let fails = |property| fails(&protocol, &calm(Unordered), property);
    assert_eq!(["gets-there-at-last", "ends-there", "can-get-there"].map(fails), [true, true, false]);
}

#[test]
fn a_resend_needs_fair_timers() {
    let protocol = Lively(written("0 m1 > 1; 1 m0 > 2", "0 start > 0 m0 m1 timer; 0 timer > 0 m0 timer"));
    let mut fairness = FairnessOverride::default();
    assert!(!is_violated(&protocol, &calm(Duplicating), fairness, "gets-there"));
    fairness.set(FairClass::Timers, Level::Nothing);
    assert!(is_violated(&protocol, &calm(Duplicating), fairness, "gets-there"));
}

#[test]
fn timers_that_resend_in_turns_may_never_fire_in_theirs() {
    let sender = "0 start > 0 m0 timer other choose; 0 timer > 0 m0 timer; 1 timer > 1 timer; 0 other > 0 other;
        1 other > 1 m0 other; 0 c0 > 1 choose; 0 c1 > 1 choose; 1 c0 > 0 choose; 1 c1 > 0 choose";
    assert!(fails(&written(LATE, sender), &calm(Duplicating), "gets-there"));
    assert!(!fails(&written(LATE, sender), &calm(Duplicating), "gets-there-at-last"));
}

#[test]
fn a_missed_answer_comes_again_only_if_its_request_does() {
    for property in ["ends-there", "gets-there", "can-get-there"] {
        let fails = |client| fails(&written(client, "0 m0 > 0 m0"), &calm(Duplicating), property);
        assert!(fails("0 start > 0 m0 timer; 0 timer > 1; 1 m0 > 2"), "{property}");
        assert!(!fails("0 start > 0 m0 timer; 0 timer > 1 timer; 1 timer > 1 m0 timer; 1 m0 > 2"), "{property}");
    }
}

#[test]
fn a_message_is_retransmitted_only_as_declared() {
    let declared = |sender, retransmitted| Drawn { retransmitted, ..written(LATE, sender) };
    assert!(!fails(&declared(SENDS_ONCE, vec![(0, 0)]), &calm(Duplicating), "ends-there"));
    assert!(fails(&declared(SENDS_ONCE, vec![(0, 1)]), &calm(Duplicating), "ends-there"));
    assert!(fails(&declared(SENDS_ONCE, vec![(0, 0)]), &calm(Unordered), "ends-there"));
    assert!(fails(&declared("0 start > 0 m0 timer; 0 timer > 1", vec![(0, 0)]), &calm(Duplicating), "ends-there"));
}

#[test]
fn strong_fairness_lets_every_copy_arrive_at_the_wrong_moment() {
    let toggles = written("0 start > 0 timer; 0 timer > 1 timer; 1 timer > 0 timer; 1 m0 > 2 cancel", RESENDS);
    assert!(fails(&toggles, &calm(Duplicating), "gets-there-at-last"));
}

#[test]
fn a_copy_that_arrives_while_its_sender_does_not_retransmit_satisfies_strong_fairness() {
    let toggles = "0 start > 0 own timer; 0 m0 > 2; 0 timer > 1 timer; 1 timer > 0 timer";
    let declared = |rows: &str| Drawn { retransmitted: vec![(0, 0)], ..written(rows, "0 start > 0") };
    assert!(fails(&declared(&format!("{toggles}; 1 m0 > 0")), &calm(Duplicating), "gets-there-at-last"));
    // A further copy that is ignored is no step.
    assert!(!fails(&declared(toggles), &calm(Duplicating), "gets-there-at-last"));
}

#[test]
fn a_corrupted_message_has_arrived() {
    let protocol = written("0 m0 > 2", SENDS_ONCE);
    assert!(!fails(&protocol, &calm(Duplicating), "ends-there"));
    let corrupting = Environment { corruptions: losses(Budget::AtMost(1)), ..calm(Duplicating) };
    assert!(fails(&protocol, &corrupting, "ends-there") && fails(&protocol, &corrupting, "gets-there"));
}

#[test]
fn a_run_that_needs_a_duplicate_and_a_missed_message_is_shown() {
    // Only after a second copy of message 1 is it not ready for message 0, which it then asks for.
    let protocol = written("0 m1 > 2; 2 m1 > 1 m0 timer; 1 timer > 0; 0 m0 > 2", "0 start > 0 m1; 0 m0 > 1 m0");
    let environment = Environment { duplicates: losses(Budget::AtMost(1)), ..calm(Unordered) };
    assert!(!fails(&protocol, &calm(Unordered), "ends-there"));
    assert!(fails(&protocol, &environment, "ends-there"));
}

#[test]
fn a_useless_resend_hides_no_deadlock() {
    let protocol = written(LATE, "0 start > 0 m0 m1 timer; 0 timer > 0 m1 timer");
    assert!(fails(&protocol, &calm(Duplicating), "ends-there"));
}

#[test]
fn an_endless_exchange_that_changes_nothing_is_a_deadlock() {
    let protocol = written("0 start > 0 m0; 0 m0 > 0 m0", "0 m0 > 0 m0");
    for network in [Unordered, Duplicating, Fifo] {
        assert!(fails(&protocol, &calm(network), "ends-there"), "{network:?}");
    }
}

#[test]
fn an_endless_exchange_that_changes_nothing_is_no_progress() {
    let fails = |other| {
        let protocol = Lively(written("0 start > 0 m0 timer; 0 m0 > 0 m0; 0 timer > 2", other));
        is_violated(&protocol, &calm(Unordered), FairnessOverride::all(Level::Progress), "gets-there")
    };
    assert!(!fails("0 m0 > 0 m0"));
    assert!(fails("0 m0 > 1 m0; 1 m0 > 0 m0"));
}

#[test]
fn a_choice_may_resend_forever() {
    let protocol = written("0 start > 0 m0 choose; 0 c0 > 0 m0 choose; 0 c1 > 2", "0 start > 0");
    assert!(fails(&protocol, &calm(Duplicating), "gets-there"));
    assert!(!fails(&protocol, &calm(Duplicating), "can-get-there"));
}

#[test]
fn a_goal_stays_possible_if_the_missed_message_is_sent_again() {
    let protocol = written(LATE, "0 start > 0 timer; 0 timer > 1 m0 timer; 1 timer > 0 timer");
    assert!(!fails(&protocol, &calm(Duplicating), "can-get-there"));
}

#[test]
fn a_crash_may_come_between_taking_a_message_and_the_first_save() {
    for handler in ["save", "m1 save"] {
        let first = format!("0 m0 > 2 {handler}; 1 start > 2; 0 m1 > 1");
        let (one, two) = (written(&first, SENDS_ONCE), written(&first, "0 start > 0 m0 m1"));
        assert!(!fails(&one, &crashing(Unordered, WithinSteps::Never), "gets-there"));
        assert!(!fails(&two, &crashing(Fifo, WithinSteps::Never), "stays-away"));
        for points in [WithinSteps::Saves, WithinSteps::Messages] {
            assert!(fails(&one, &crashing(Unordered, points), "gets-there"), "{handler} {points:?}");
            // The second message is applied without the first.
            assert!(fails(&two, &crashing(Fifo, points), "stays-away"), "{handler} {points:?}");
        }
    }
}
