//! Random walks find every deviation, and their counterexamples are minimised to about the length of the shortest one.
//!
//! `deviations.txt` has a walk for each deviation, and this test replays it. Finding a walk takes up to minutes: only
//! `QUORATE_BLESS=1` does that, for deviations that have none or whose walk does not find them any more.
//!
//! Liveness properties are not here: their counterexamples are not minimised.

use std::fmt::Write as _;

use quorate::__private::testing;
use quorate::__private::testing::{CheckRequest, Expected, ReportOptions, Size};
use quorate::cluster::Entry;
use quorate_core::simulate::{WalkSettings, WalkStrategy, Weights};
use quorate_core::system::{PropertyKind, StepKind};
use quorate_models::CATALOGUE;
use quorate_test_support::{blesses, root, sample};

use super::Deaf;
use crate::library::{found, manifest};

/// How many steps more than the shortest a minimised counterexample may have.
const SLACK: u32 = 2;

/// The walks, a line each: protocol, deviation, strategy and number of the walk, from 1.
const FILE: &str = "models/tests/suite/walks/deviations.txt";

/// The strategies, and how many walks each may take.
fn budget() -> [(WalkStrategy, u64); 4] {
    [
        (WalkStrategy::Coverage, 20_000),
        (WalkStrategy::Weighted(Weights::default()), 60_000),
        (WalkStrategy::Pct { depth: 8 }, 100_000),
        (WalkStrategy::Pct { depth: 5 }, 100_000),
    ]
}

/// The default weights, but for these.
fn weights(changed: &[(StepKind, f64)]) -> Weights {
    let mut weights = Weights::default();
    changed.iter().for_each(|(kind, weight)| weights.0[kind.basic_ix()] = *weight);
    weights
}

/// Faults are as likely as deliveries, and crashed nodes restart soon.
fn faulty() -> Weights {
    weights(&[(StepKind::Crash, 5.0), (StepKind::Restart, 20.0), (StepKind::Duplicate, 10.0)])
}

/// Nodes are quicker than messages: multicasts and restarts finish before many messages arrive.
fn quick() -> Weights {
    use StepKind::{Choose, Crash, Deliver, Restart};
    weights(&[(Crash, 1.5), (Restart, 10.0), (Choose, 10.0), (Deliver, 5.0)])
}

/// The smallest check of a deviation alone in which the property that it names is violated.
fn own_check(entry: &dyn Entry, deviation: &str, property: &str) -> CheckRequest {
    let checks = manifest(entry).checks.into_iter().filter(|check| {
        check.size == Size::Small
            && check.instance.deviations == [deviation]
            && matches!(check.expect.get(property), Some(Expected::Violated { .. }))
    });
    let states = |check: &CheckRequest| check.lock.map_or(u64::MAX, |lock| lock.states);
    checks.min_by_key(states).expect("the catalogue has one for each")
}

/// All strategies with the walks that each may take, in the order in which they are tried.
fn tiers() -> Vec<WalkSettings> {
    let usual = WalkSettings::default();
    let first = budget().map(|(strategy, walks_max)| WalkSettings { strategy, walks_max, ..usual.clone() });
    // A walk that violates something else first may go on to the property that is looked for.
    let further = [
        (WalkStrategy::Weighted(Weights::default()), 60_000),
        (WalkStrategy::Pct { depth: 8 }, 20_000),
        (WalkStrategy::Weighted(faulty()), 300_000),
    ];
    let further = further.map(|(strategy, walks_max)| WalkSettings {
        strategy,
        walks_max,
        stop_at_violation: false,
        walk_on: true,
        ..usual.clone()
    });
    let last = WalkSettings { strategy: WalkStrategy::Weighted(quick()), walks_max: 1_500_000, ..usual.clone() };
    first.into_iter().chain(further).chain([last]).collect()
}

/// The first walk that violates the property, minimised.
fn walk(
    entry: &dyn Entry,
    check: &CheckRequest,
    property: &str,
    settings: &WalkSettings,
) -> Option<testing::WalkFinding> {
    let telling = ReportOptions { minimise: true, all: false };
    let walked =
        testing::walk_check(check.clone(), entry, settings, &[], telling, &Deaf).expect("nothing is estimated").walked;
    let told = walked.expect("the check was built before").told;
    told.into_iter().find(|told| told.trace.property == property)
}

/// The first walk of the budget that violates the property, minimised. Prefers the first strategy whose result is short
/// enough, if there is one.
fn meet(
    entry: &dyn Entry,
    check: &CheckRequest,
    property: &str,
    steps_max: u32,
) -> Option<(WalkStrategy, testing::WalkFinding)> {
    let mut met = tiers()
        .into_iter()
        .filter_map(|settings| walk(entry, check, property, &settings).map(|told| (settings.strategy, told)));
    let first = met.next()?;
    let is_short = |(_, told): &(WalkStrategy, testing::WalkFinding)| told.trace.steps.len() as u32 <= steps_max;
    if is_short(&first) { Some(first) } else { met.find(is_short).or(Some(first)) }
}

/// A walk that has found a deviation.
struct Known {
    strategy: String,
    /// Its number, from 1.
    walk: u64,
}

impl Known {
    fn of(file: &str, protocol: &str, deviation: &str) -> Option<Self> {
        let rest =
            |line: &str| Some(line.strip_prefix(protocol)?.strip_prefix(' ')?.strip_prefix(deviation)?.to_owned());
        let rest = file.lines().find_map(|line| rest(line).filter(|rest| rest.starts_with(' ')))?;
        let (strategy, walk) = rest.trim().split_once(' ')?;
        Some(Self { strategy: strategy.to_owned(), walk: walk.parse().ok()? })
    }

    /// Repeats the walk. Several strategies share a name: the right one is the one that finds the violation.
    fn take(
        &self,
        entry: &dyn Entry,
        check: &CheckRequest,
        property: &str,
        steps_max: u32,
    ) -> Option<(WalkStrategy, testing::WalkFinding)> {
        let alone = |settings: WalkSettings| match settings.strategy {
            // It learns from the walks before.
            WalkStrategy::Coverage => WalkSettings { walks_max: self.walk, ..settings },
            WalkStrategy::Uniform
            | WalkStrategy::Weighted(_)
            | WalkStrategy::Pct { .. }
            | WalkStrategy::Bursts
            | WalkStrategy::Mixed => WalkSettings { first_walk: self.walk - 1, walks_max: 1, ..settings },
        };
        let may_be =
            |settings: &WalkSettings| settings.strategy.word() == self.strategy && settings.walks_max >= self.walk;
        let mut found = tiers().into_iter().filter(may_be).filter_map(|settings| {
            let settings = alone(settings);
            walk(entry, check, property, &settings).map(|told| (settings.strategy, told))
        });
        found.find(|(_, told)| told.trace.steps.len() as u32 <= steps_max)
    }
}

/// Whether a walk can evaluate the property, and its counterexample can be minimised.
fn is_for_walks(kind: PropertyKind) -> bool {
    match kind {
        PropertyKind::Always | PropertyKind::AlwaysStep | PropertyKind::NoDeadlock => true,
        PropertyKind::Sometimes
        | PropertyKind::Eventually
        | PropertyKind::LeadsTo
        | PropertyKind::EventuallyAlways
        | PropertyKind::AlwaysPossible => false,
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "for an optimised build")]
fn every_deviation_is_found_and_minimised() {
    let file = std::fs::read_to_string(root().join(FILE)).unwrap();
    let comments = file.lines().take_while(|line| line.starts_with('#'));
    let mut written: String = comments.map(|line| format!("{line}\n")).collect();
    let mut missing = Vec::new();
    for entry in if blesses() { CATALOGUE.iter().collect() } else { sample(CATALOGUE, 1) } {
        let protocol = entry.card().name;
        let properties = entry.properties();
        for deviation in entry.deviations() {
            let Some(property) = deviation.breaks else { continue };
            let card = properties.iter().find(|card| card.name == property).expect("a deviation names a property");
            if !is_for_walks(card.kind) {
                continue;
            }
            let check = own_check(*entry, deviation.name, property);
            let steps_max = found(&check).steps[property].expect("the check expects it") + SLACK;
            let known = Known::of(&file, protocol, deviation.name);
            let again = known.and_then(|known| known.take(*entry, &check, property, steps_max));
            let found = again.or_else(|| blesses().then(|| meet(*entry, &check, property, steps_max)).flatten());
            match found {
                Some((strategy, told)) if told.trace.steps.len() as u32 <= steps_max => {
                    writeln!(written, "{protocol} {} {} {}", deviation.name, strategy.word(), told.walk + 1).unwrap();
                }
                Some(_) | None => missing.push(format!("{protocol} {}", deviation.name)),
            }
        }
    }
    if blesses() {
        std::fs::write(root().join(FILE), written).unwrap();
    }
    assert!(missing.is_empty(), "no walk finds these, with a counterexample that is short enough: {missing:?}");
}
