//! Tests of random walks on a simple counter model.

#![allow(clippy::disallowed_methods, reason = "the tests ask for these walks")]

use std::time::Duration;

use quorate_system::system::{
    Action, Evidence, Explain, PropertyCard, PropertyKind, PropertySet, ReportInternals, SearchInternals, SecondSearch,
    Snapshot, StepKind, Successors, TransitionSystem, Value, Word,
};

use super::*;
use crate::engine::Silent;

/// Two counters that go up to `top`, each by itself; the first may crash back to zero as often as it likes.
struct Counters {
    top: Word,
    /// The crash comes only where both are at the top and nothing else can happen.
    crashes_late: bool,
    cards: Vec<PropertyCard>,
}

fn counters(top: Word) -> Counters {
    let card = |name: &str, kind| PropertyCard::new(name, kind, String::new());
    let cards = vec![
        card("never-both-at-top", PropertyKind::Always),
        card("first-at-top", PropertyKind::Sometimes),
        card("ends-even", PropertyKind::NoDeadlock),
    ];
    Counters { top, crashes_late: false, cards }
}

impl TransitionSystem for Counters {
    fn word_count(&self) -> usize {
        2
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        vec![vec![0, 0].into_boxed_slice()]
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        out.clear();
        for (ix, count) in state.iter().enumerate() {
            if *count < self.top {
                out.edit(ix, count + 1);
                out.finish_if_edited(StepKind::Timeout, true);
            }
        }
        let may_crash = state[0] > 0 && (!self.crashes_late || state.iter().all(|count| *count == self.top));
        if may_crash {
            out.edit(0, 0);
            out.finish_if_edited(StepKind::Crash, true);
        }
    }

    fn properties(&self) -> &[PropertyCard] {
        &self.cards
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        let found = [state[0] == self.top && state[1] == self.top, state[0] == self.top, self.top % 2 == 1];
        PropertySet::of(3, |ix| open.contains(ix) && found[ix])
    }

    fn step_findings(&self, _: &[Word], _: &[Word], _: PropertySet) -> PropertySet {
        PropertySet::EMPTY
    }

    fn internals(&self) -> SearchInternals<'_> {
        SearchInternals::NONE
    }
}

impl Explain for Counters {
    fn action(&self, _: &[Word], index: usize) -> Action {
        Action::Timeout { node: index.to_string(), timer: Value::Unit }
    }

    fn snapshot(&self, _: &[Word]) -> Snapshot {
        Snapshot::default()
    }

    fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence> {
        let found = !self.findings(state, PropertySet::EMPTY.with(property)).is_empty();
        found.then(|| Evidence::new("found"))
    }

    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        None
    }

    fn report_internals(&self) -> ReportInternals<'_> {
        ReportInternals::NONE
    }
}

fn strategies() -> [WalkStrategy; 4] {
    [
        WalkStrategy::Uniform,
        WalkStrategy::Weighted(Weights::default()),
        WalkStrategy::Pct { depth: 3 },
        WalkStrategy::Coverage,
    ]
}

fn simulate(system: &Counters, settings: &WalkSettings) -> Simulation {
    WalkPlan::new(settings).take(system, &Silent)
}

/// The result without its timing.
fn summary(system: &Counters, settings: &WalkSettings) -> String {
    format!("{:?}", Simulation { elapsed_us: 0, ..simulate(system, settings) })
}

#[test]
fn the_number_of_threads_changes_nothing() {
    let system = counters(4);
    for strategy in strategies() {
        for stop_at_violation in [true, false] {
            let settings = |threads| WalkSettings {
                threads,
                strategy: strategy.clone(),
                stop_at_violation,
                walks_max: 300,
                steps_max: 40,
                quantities: vec![Quantity::Steps, Quantity::Property(1)],
                ..WalkSettings::default()
            };
            assert_eq!(summary(&system, &settings(1)), summary(&system, &settings(8)), "{strategy:?}");
        }
    }
}

#[test]
fn each_finding_has_a_path_to_it() {
    let system = counters(3);
    for strategy in strategies() {
        let settings = WalkSettings { strategy, seed: 5, ..WalkSettings::default() };
        let result = simulate(&system, &settings);
        assert_eq!(result.stopped, Stopped::Violation);
        assert_eq!(result.walks, result.first(0).unwrap().walk + 1);
        for meeting in &result.meetings {
            let last = meeting.path.states.last().unwrap();
            assert!(system.evidence(last, meeting.property_ix).is_some());
            assert_eq!(meeting.path.states.len(), meeting.path.steps.len() + 1);
        }
    }
}

#[test]
fn coverage_saturates() {
    let system = counters(3);
    let settings = WalkSettings {
        stop_at_violation: false,
        walk_on: true,
        walks_max: 2_000,
        steps_max: 60,
        ..WalkSettings::default()
    };
    let result = simulate(&system, &settings);
    assert_eq!((result.covered.states, result.covered.states_are_more), (16, false));
    assert_eq!((result.fresh.walks, result.fresh.states, result.fresh.local_transitions), (500, 0, 0));
    let few = WalkSettings { states_max: 7, ..settings };
    let result = simulate(&system, &few);
    assert_eq!((result.covered.states, result.covered.states_are_more), (7, true));
}

#[test]
fn walks_end_at_rest_or_are_cut() {
    let system = counters(3);
    let settings = WalkSettings { stop_at_violation: false, walk_on: true, walks_max: 200, ..WalkSettings::default() };
    let result = simulate(&system, &settings);
    assert_eq!(
        (result.walks_at_rest, result.walks_cut, result.met[2]),
        (200, 0, 200),
        "crashes alone are not progress"
    );
    let short = WalkSettings { steps_max: 3, ..settings };
    let result = simulate(&system, &short);
    assert_eq!((result.walks_at_rest, result.walks_cut, result.steps), (0, 200, 600));
}

/// Walks also reach states that need a crash after all other activity has ended.
#[test]
fn a_walk_at_rest_may_take_a_fault() {
    let system = Counters { crashes_late: true, ..counters(2) };
    for strategy in strategies() {
        let settings = WalkSettings {
            strategy,
            stop_at_violation: false,
            walk_on: true,
            walks_max: 400,
            ..WalkSettings::default()
        };
        let result = simulate(&system, &settings);
        let crashes = result.actions[StepKind::Crash.basic_ix()];
        // Half of the walks end at the first rest, half of the others at the second, and so on.
        assert!((300..500).contains(&crashes), "{}: {crashes} crashes", settings.strategy.word());
        assert_eq!(result.walks_at_rest, 400);
    }
}

#[test]
fn a_run_ends_when_its_estimates_are_precise() {
    let system = counters(3);
    let settings = WalkSettings {
        stop_at_violation: false,
        walk_on: true,
        walks_max: 100_000,
        quantities: vec![Quantity::Steps, Quantity::Property(0)],
        precision: Some(Precision::Relative(0.05)),
        ..WalkSettings::default()
    };
    let result = simulate(&system, &settings);
    assert_eq!(result.stopped, Stopped::Precision);
    let steps = result.estimates[0].as_ref().unwrap();
    assert!(steps.interval.half_width() <= 0.05 * steps.mean && result.walks < 5_000, "{result:?}");
    assert_eq!(result.estimates[1].as_ref().unwrap().mean, 1.0);
}

/// WalkSettings for complete walks, with these weights overridden.
fn weighted(changed: &[(StepKind, f64)]) -> WalkSettings {
    let mut weights = Weights::default();
    changed.iter().for_each(|(kind, weight)| weights.0[kind.basic_ix()] = *weight);
    WalkSettings {
        strategy: WalkStrategy::Weighted(weights),
        stop_at_violation: false,
        walk_on: true,
        walks_max: 1_000,
        ..WalkSettings::default()
    }
}

#[test]
fn a_fault_without_weight_is_as_rare_at_rest_as_elsewhere() {
    let system = Counters { crashes_late: true, ..counters(2) };
    let crashes = |settings: &WalkSettings| simulate(&system, settings).actions[StepKind::Crash.basic_ix()];
    assert!(crashes(&weighted(&[])) > 800, "half of the walks have one, a quarter two, and so on");
    assert_eq!(crashes(&weighted(&[(StepKind::Crash, 1e-6)])), 0);
    let tenth = crashes(&weighted(&[(StepKind::Crash, 0.1)]));
    assert!((60..130).contains(&tenth), "one of eleven walks: {tenth}");
    // Only the ratio of weights counts.
    let all = StepKind::BASIC.map(|kind| (kind, Weights::default().0[kind.basic_ix()] / 100.0));
    assert_eq!(crashes(&weighted(&all)), crashes(&weighted(&[])));
}

/// Where the only other steps have no weight, a walk is at rest too.
#[test]
fn a_fault_does_not_stand_in_for_steps_without_weight() {
    let system = counters(2);
    let settings = weighted(&[(StepKind::Timeout, 0.0), (StepKind::Crash, 1e-6)]);
    let result = simulate(&system, &settings);
    assert_eq!((result.steps, result.walks_at_rest), (0, 1_000));
}

#[test]
fn unevaluated_property_has_no_estimate() {
    let mut system = counters(3);
    system.cards.push(PropertyCard::new("ends", PropertyKind::Eventually, String::new()));
    let settings = |steps_max| WalkSettings {
        steps_max,
        quantities: vec![Quantity::Property(2), Quantity::Property(3), Quantity::Property(0)],
        ..weighted(&[])
    };
    let whole = simulate(&system, &settings(1_000));
    assert_eq!(whole.estimates[0].as_ref().unwrap().mean, 1.0);
    assert_eq!((&whole.estimates[1], &whole.evaluated[2..]), (&None, &[1_000, 0][..]));
    let cut = simulate(&system, &settings(3));
    assert_eq!((&cut.estimates[0], &cut.evaluated[2..]), (&None, &[0, 0][..]), "no walk reached a final state");
    assert_eq!(cut.estimates[2].as_ref().unwrap().mean, 0.0);
    // Some walks come to rest within these steps.
    let some = simulate(&system, &settings(7));
    let runs = some.estimates[0].as_ref().unwrap().runs;
    assert!(runs == some.evaluated[2] && (1..1_000).contains(&runs), "{runs}");
}

#[test]
fn a_mean_without_variance_is_not_precise() {
    let system = Counters { crashes_late: true, ..counters(2) };
    let stopped = |quantity, precision| {
        let settings = WalkSettings {
            quantities: vec![quantity],
            precision: Some(precision),
            ..weighted(&[(StepKind::Crash, 1e-3)])
        };
        simulate(&system, &settings).stopped
    };
    // Crashes are so rare that the sample says little about their frequency.
    assert_eq!(stopped(Quantity::Actions(StepKind::Crash), Precision::Relative(0.1)), Stopped::Count);
    assert_eq!(stopped(Quantity::Actions(StepKind::Crash), Precision::Absolute(0.001)), Stopped::Count);
    assert_eq!(stopped(Quantity::Actions(StepKind::Crash), Precision::Absolute(0.02)), Stopped::Precision);
    assert_eq!(stopped(Quantity::Property(1), Precision::Relative(0.1)), Stopped::Precision);
    // A quantity that no walk evaluates is never precise.
    let mut system = counters(3);
    system.cards.push(PropertyCard::new("ends", PropertyKind::Eventually, String::new()));
    let both = |quantities| {
        let settings = WalkSettings { quantities, precision: Some(Precision::Absolute(0.1)), ..weighted(&[]) };
        simulate(&system, &settings).stopped
    };
    assert_eq!(both(vec![Quantity::Property(3)]), Stopped::Count);
    assert_eq!(both(vec![Quantity::Property(3), Quantity::Property(0)]), Stopped::Precision);
}

#[test]
fn a_limit_ends_the_run() {
    let system = counters(30);
    let within = |settings: &WalkSettings, states, memory_bytes| {
        let limits = crate::engine::Limits { states, memory_bytes, ..Default::default() };
        let result = WalkPlan::new(settings).within(limits).take(&system, &Silent);
        (result.stopped, result.walks)
    };
    let stopped = |settings| within(&settings, None, None);
    let settings = weighted(&[]);
    assert_eq!(stopped(settings.clone()), (Stopped::Count, 1_000));
    assert_eq!(within(&settings, Some(100), None), (Stopped::States, 16));
    assert_eq!(within(&settings, None, Some(1_000)), (Stopped::Memory, 16));
    // A stall of the machine cancels the first round, so there are several attempts.
    let hurried = WalkSettings { time_max: Some(Duration::from_nanos(1)), ..settings.clone() };
    let first_uncancelled = (0..100).map(|_| stopped(hurried.clone())).find(|(_, walks)| *walks >= 16);
    assert_eq!(first_uncancelled, Some((Stopped::Time, 16)));
    assert_eq!(stopped(WalkSettings { time_max: Some(Duration::ZERO), ..settings.clone() }), (Stopped::Time, 0));
    // States are counted up to the limit, however few are remembered otherwise.
    let few = WalkSettings { states_max: 7, ..settings };
    assert_eq!(within(&few, Some(100), None), (Stopped::States, 16));
}
