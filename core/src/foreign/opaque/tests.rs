//! Tests with plain stateright models that have no actors.

use std::sync::Arc;
use std::time::Duration;

use serde_json::json;
use stateright::Property;

use super::*;
use crate::engine::tests::{explore, explore_keeping};
use crate::engine::{Checkpoints, Ended, Limits, Paths, Settings, Silent, StopReason, Verdict};
use crate::system::PropertyKind;

/// `a * x + b * y = c` over bytes, as in stateright's tests: each step counts one of the two up.
#[derive(Clone, Debug)]
struct Equation {
    a: u8,
    b: u8,
    c: u8,
}

#[derive(Clone, Debug, PartialEq)]
enum Guess {
    X,
    Y,
}

impl Model for Equation {
    type State = (u8, u8);
    type Action = Guess;

    fn init_states(&self) -> Vec<(u8, u8)> {
        vec![(0, 0)]
    }

    fn actions(&self, _: &(u8, u8), actions: &mut Vec<Guess>) {
        actions.extend([Guess::X, Guess::Y]);
    }

    fn next_state(&self, &(x, y): &(u8, u8), guess: Guess) -> Option<(u8, u8)> {
        Some(match guess {
            Guess::X => (x.wrapping_add(1), y),
            Guess::Y => (x, y.wrapping_add(1)),
        })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let solved = |equation: &Self, &(x, y): &(u8, u8)| {
            equation.a.wrapping_mul(x).wrapping_add(equation.b.wrapping_mul(y)) == equation.c
        };
        vec![Property::sometimes("solvable", solved)]
    }
}

/// A walk over the edges of a graph, and whether every run reaches an odd number. It starts with the first edge, and
/// numbers from 10 on are beyond its boundary.
struct Graph(&'static [(u8, u8)]);

impl Model for Graph {
    type State = u8;
    type Action = u8;

    fn init_states(&self) -> Vec<u8> {
        vec![self.0[0].0]
    }

    fn actions(&self, state: &u8, actions: &mut Vec<u8>) {
        actions.extend(self.0.iter().filter(|(from, _)| from == state).map(|(_, to)| *to));
    }

    fn next_state(&self, _: &u8, to: u8) -> Option<u8> {
        Some(to)
    }

    fn within_boundary(&self, state: &u8) -> bool {
        *state < 10
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::eventually("odd", |_, state| state % 2 == 1)]
    }
}

fn settings(threads: usize) -> Settings {
    Settings { threads, paths: Paths::All, ..Settings::default() }
}

#[test]
fn counts_all_states_and_finds_the_nearest_solution() {
    for threads in [1, 3] {
        let system = StaterightModel::new(Equation { a: 2, b: 10, c: 14 });
        let found = explore(&system, &settings(threads), &Silent);
        assert_eq!((found.first().ended, found.statistics().distinct), (Ended::Complete, 256 * 256));
        let path = found.findings()[0].as_ref().and_then(|finding| finding.path.clone()).unwrap();
        // 2 * 2 + 10 * 1: three steps, and no fewer.
        assert_eq!(path.steps.len(), 3);
        assert_eq!(system.state(path.states.last().unwrap()), &(2, 1));
        let reported = system.action(&path.states[0], path.steps[0]);
        assert!(format!("{reported:?}").contains('X'), "the least by content: {reported:?}");
    }
    let unsolvable = explore(&StaterightModel::new(Equation { a: 4, b: 8, c: 7 }), &settings(2), &Silent);
    assert_eq!(unsolvable.verdict(0, PropertyKind::Sometimes), Verdict::Unreachable);
}

/// Where stateright's own search is wrong: cycles, and paths that join.
#[test]
fn eventually_is_decided_on_the_graph() {
    let verdict = |edges: &'static [(u8, u8)]| {
        explore(&StaterightModel::new(Graph(edges)), &settings(1), &Silent).verdict(0, PropertyKind::Eventually)
    };
    assert_eq!(verdict(&[(0, 1)]), Verdict::Holds);
    assert_eq!(verdict(&[(0, 2), (2, 4)]), Verdict::Violated);
    assert_eq!(verdict(&[(0, 2), (0, 1), (1, 4), (2, 4), (4, 6)]), Verdict::Violated);
}

#[test]
fn a_run_that_leaves_the_boundary_does_not_stop_there() {
    let found = explore(&StaterightModel::new(Graph(&[(0, 2), (2, 4), (4, 10)])), &settings(1), &Silent);
    assert_eq!(found.statistics().distinct, 3);
    assert_eq!(found.verdict(0, PropertyKind::Eventually), Verdict::Holds);
}

#[test]
fn without_an_initial_state_nothing_is_decided() {
    let found = explore(&StaterightModel::new(Graph(&[(10, 1)])), &settings(1), &Silent);
    assert_eq!(found.statistics().distinct, 0);
    assert_eq!(found.verdict(0, PropertyKind::Eventually), Verdict::Undecided(StopReason::Refused));
    assert!(found.first().unsound.as_ref().is_some_and(|why| why.contains("no initial state")));
}

/// Step and `leads_to` properties, with and without fairness. From 0 a run may cycle through 2 forever, or leave for 1.
#[test]
fn step_and_leads_to_properties_are_checked() {
    const ROUND: &[(u8, u8)] = &[(0, 2), (2, 0), (0, 1), (2, 1)];
    let system = || {
        let system = StaterightModel::new(Graph(ROUND))
            .always_step("no jump to 1", |_, before, after| (*before, *after) != (2, 1));
        system.leads_to("out", |_, state| *state == 2, |_, state| *state == 1)
    };
    let kinds = [PropertyKind::Eventually, PropertyKind::AlwaysStep, PropertyKind::LeadsTo];
    let verdicts = |system: &StaterightModel<Graph>| {
        let found = explore(system, &settings(1), &Silent);
        [0, 1, 2].map(|ix| found.verdict(ix, kinds[ix]))
    };
    assert_eq!(verdicts(&system()), [Verdict::Violated; 3]);
    let fair = system().fair(Level::Weak, |to| u32::from(*to));
    assert_eq!(verdicts(&fair), [Verdict::Holds, Verdict::Violated, Verdict::Holds]);
    let path =
        explore(&fair, &settings(1), &Silent).findings()[1].as_ref().and_then(|found| found.path.clone()).unwrap();
    let ends = path.states.last_chunk::<2>().unwrap();
    assert_eq!(ends.each_ref().map(|state| *fair.state(state)), [2, 1]);
}

#[test]
fn model_search_resumes_from_a_checkpoint() {
    let folder = tempfile::tempdir().unwrap();
    let model = || Equation { a: 2, b: 10, c: 14 };
    let checkpoints = |resume: bool| Checkpoints {
        folder: folder.path().to_owned(),
        every: Duration::from_secs(60),
        identity: json!("equation"),
        resume: resume.then(|| folder.path().to_owned()),
    };
    let cut = Settings { limits: Limits { states: Some(20_000), ..Limits::default() }, ..settings(2) };
    let first = explore_keeping(&StaterightModel::new(model()), &cut, &Silent, &checkpoints(false)).unwrap();
    assert!(matches!(first.first().ended, Ended::Cut(_)));
    let alone = explore(&StaterightModel::new(model()), &settings(1), &Silent);
    let went_on = explore_keeping(&StaterightModel::new(model()), &settings(2), &Silent, &checkpoints(true)).unwrap();
    assert_eq!(went_on.statistics().widths, alone.statistics().widths);
    assert_eq!(went_on.statistics().generated, alone.statistics().generated);
    assert_eq!(went_on.findings()[0].as_ref().unwrap().depth, alone.findings()[0].as_ref().unwrap().depth);
}

/// Two counters below 40, and the model's token, which counts the states in memory.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Point<const WEIGHT: u32>([u8; 2], Arc<()>);

/// With a weight of 1, the successors of a state have the same hash.
impl<const WEIGHT: u32> Hash for Point<WEIGHT> {
    fn hash<H: std::hash::Hasher>(&self, hasher: &mut H) {
        hasher.write_u32(u32::from(self.0[0]) * WEIGHT + u32::from(self.0[1]));
    }
}

struct Grid<const WEIGHT: u32> {
    token: Arc<()>,
    wraps: bool,
    /// If there is one, the order of the actions changes with each call.
    calls: Option<AtomicU64>,
}

impl<const WEIGHT: u32> Model for Grid<WEIGHT> {
    type State = Point<WEIGHT>;
    type Action = usize;

    fn init_states(&self) -> Vec<Self::State> {
        vec![Point([0, 0], Arc::clone(&self.token))]
    }

    fn actions(&self, _: &Self::State, actions: &mut Vec<usize>) {
        let is_reversed = self.calls.as_ref().is_some_and(|calls| calls.fetch_add(1, Ordering::Relaxed) % 3 == 0);
        actions.extend(if is_reversed { [1, 0] } else { [0, 1] });
    }

    fn next_state(&self, state: &Self::State, counter: usize) -> Option<Self::State> {
        let mut next = state.clone();
        next.0[counter] = (next.0[counter] + 1) % 40;
        (self.wraps || next.0[counter] > 0).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::sometimes("reached", |_, state: &Self::State| state.0 == [3, 5])]
    }
}

#[test]
fn expanded_states_are_dropped() {
    let system = StaterightModel::new(Grid::<40> { token: Arc::default(), wraps: false, calls: None });
    let found = explore(&system, &Settings { paths: Paths::None, ..Settings::default() }, &Silent);
    assert_eq!((found.statistics().distinct, Arc::strong_count(&system.model().token)), (1_600, 1));
}

#[test]
fn dropped_states_are_rebuilt_for_cycles_and_paths() {
    for calls in [None, Some(AtomicU64::new(0))] {
        let system = StaterightModel::new(Grid::<40> { token: Arc::default(), wraps: true, calls });
        let found = explore(&system, &Settings { paths: Paths::All, ..Settings::default() }, &Silent);
        assert_eq!(found.statistics().distinct, 1_600);
        let path = found.findings()[0].as_ref().unwrap().path.as_ref().unwrap();
        assert_eq!((path.steps.len(), system.state(&path.states[8]).0), (8, [3, 5]));
    }
}

#[test]
fn siblings_with_equal_hashes_are_not_confused() {
    let system = StaterightModel::new(Grid::<1> { token: Arc::default(), wraps: true, calls: Some(AtomicU64::new(0)) });
    let limits = Limits { states: Some(10_000), ..Limits::default() };
    assert_eq!(explore(&system, &Settings { limits, ..Settings::default() }, &Silent).statistics().distinct, 1_600);
}
