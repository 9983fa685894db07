//! Shortcuts never change a verdict: random protocols with and without them, in every kind of environment.
//!
//! The plain search is compared with the naive reference in `small` and `drawn_runs`. A reduced search may refuse or
//! leave a property undecided. What it does decide must be right, even if the declarations are wrong.

use std::cell::Cell;

use proptest::prelude::*;
use proptest::test_runner::{TestCaseResult, TestRunner};
use quorate_core::cluster::AnyCluster;
use quorate_core::engine::{Decisions, Ended, Limits, Settings, Silent, Verdict};
use quorate_core::model::{Environment, NetworkKind, NoOpDelivery, Protocol, Reductions, Time};
use quorate_test_support::search::explore;

use super::actors::lively::Lively;
use super::actors::table::{reducible, repeat_stale_messages};
use super::agreement::everything;
use super::environments::any_environment;

const BOTH: Reductions = Reductions { symmetry: true, stale_messages: true };

/// `None` if the reductions are not possible in this environment, or the instance is large.
fn search<P: Protocol + Clone>(protocol: &P, environment: &Environment, reductions: Reductions) -> Option<Decisions> {
    let cluster = AnyCluster::reduced(protocol.clone(), environment, reductions).ok()?;
    let settings = Settings { limits: Limits { states: Some(500), ..Limits::default() }, ..everything(1) };
    Some(explore(&cluster, &settings, &Silent)).filter(|found| found.first().ended == Ended::Complete)
}

fn agree<P: Protocol>(plain: &Decisions, short: &Decisions, shortcut: &str) -> TestCaseResult {
    for (ix, property) in P::properties().iter().enumerate() {
        let verdicts = [plain, short].map(|found| found.verdict(ix, property.card.kind));
        if !verdicts.iter().any(|verdict| matches!(verdict, Verdict::Undecided(_))) {
            prop_assert_eq!(verdicts[0], verdicts[1], "{} with {}", property.card.name, shortcut);
        }
    }
    Ok(())
}

/// How often each reduction saved states, and how often a declaration was refused.
#[derive(Debug, Default)]
struct Counts {
    smaller: [Cell<u32>; 3],
    refused: Cell<u32>,
}

fn compare<P: Protocol + Clone>(protocol: &P, environment: &Environment, counts: &Counts) -> TestCaseResult {
    let Some(plain) = search(protocol, environment, Reductions::NONE) else { return Ok(()) };
    for (reductions, smaller) in [Reductions::SYMMETRY, Reductions::STALE_MESSAGES, BOTH].iter().zip(&counts.smaller) {
        let Some(reduced) = search(protocol, environment, *reductions) else { continue };
        agree::<P>(&plain, &reduced, &reductions.words().join(" and "))?;
        if reduced.first().unsound.is_some() {
            counts.refused.update(|count| count + 1);
        } else if reduced.statistics().distinct < plain.statistics().distinct {
            smaller.update(|count| count + 1);
        }
    }
    Ok(())
}

#[test]
fn reductions_change_no_verdict() {
    let counts = Counts::default();
    let cases = (reducible(), any_environment(), prop::bool::ANY, prop::bool::weighted(0.4));
    let config = super::sampled(1_000);
    let floor = super::effort::floor(20);
    let compared = TestRunner::new(config).run(&cases, |(mut drawn, mut environment, allows_stale, repeats)| {
        if allows_stale {
            (environment.time, environment.no_op) = (Time::Asynchronous, NoOpDelivery::Wait);
            (environment.corruptions, environment.pauses) = Default::default();
        }
        if allows_stale && repeats {
            repeat_stale_messages(&mut drawn);
            environment.network = NetworkKind::Duplicating;
        }
        compare(&drawn, &environment, &counts)?;
        compare(&Lively(drawn), &environment, &counts)
    });
    compared.unwrap();
    println!("{counts:?}");
    assert!(counts.smaller.iter().chain([&counts.refused]).all(|count| count.get() >= floor), "{counts:?}");
}
