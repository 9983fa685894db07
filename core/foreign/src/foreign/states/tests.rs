//! The numbers of states against a plain map, while states are dropped and rebuilt.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

use quorate_system::store::{cast, long_hash_of};

use super::*;
use crate::foreign::Fingerprint;

const STATE_COUNT: u64 = 6_000;
const STEP_COUNT: u32 = 3;

/// Two in a hundred share their hash with their neighbour.
#[derive(Clone, Copy, Debug, PartialEq)]
struct State(u64);

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(self.0 - u64::from(self.0 % 100 == 1));
    }
}

/// A random graph.
struct Graph {
    seed: u64,
    has_fingerprints: bool,
}

impl Graph {
    fn next(&self, state: State, step: u32) -> State {
        State((long_hash_of(&(self.seed, state.0, step)) >> 20) % STATE_COUNT)
    }

    fn successors(&self, stage: &Stage) -> Vec<State> {
        (0..STEP_COUNT).map(|step| self.next(state_of(stage), step)).collect()
    }
}

fn state_of(stage: &Stage) -> State {
    *cast(stage.state())
}

impl Derivation for Graph {
    fn key(&self, stage: &Stage, encoder: &mut Encoder) -> Key {
        if self.has_fingerprints {
            Key::of_fingerprint(encoder.fingerprint(&state_of(stage).0, u64::encode))
        } else {
            Key::of_hash(stage.long_hash())
        }
    }

    fn derive(&self, before: Option<&Arc<Stage>>, step: u32, fits: &dyn Fn(&Stage) -> bool) -> Option<Arc<Stage>> {
        Some(Stage::at(before.map_or(State(0), |before| self.next(state_of(before), step)))).filter(|stage| fits(stage))
    }
}

/// Expands states, each with another way to keep its successors and to release it. Returns each successor with its
/// number, and whether it was new.
fn expand(graph: &Graph, states: &States, numbers: &[Word]) -> Vec<(State, Word, bool)> {
    let mut all = Vec::new();
    // Its index gets out of date while other threads add states.
    let mut numbered = Candidates::new(states);
    for &number in numbers {
        let successors = graph.successors(&states.get(number));
        numbered.clear();
        for (step, state) in (0..).zip(&successors) {
            let origin = Origin { from: number, step };
            let key = graph.key(&Stage::at(*state), &mut Encoder::default());
            if number % 3 == 0 {
                numbered.push(origin, key, Stage::at(*state));
            } else {
                numbered.push_state(origin, key, numbered.guess(key), *state);
            }
        }

        numbered.number(if number % 5 == 0 { Keep::Cached } else { Keep::UntilExpanded });
        for (state, next) in successors.into_iter().zip(&numbered.numbers) {
            all.push((state, *next, numbered.new.iter().any(|(new, _)| new == next)));
        }

        if number % 2 == 0 {
            states.release(&[number]);
        } else {
            states.release_soon(&[number]);
        }
    }
    all
}

fn search(seed: u64, has_fingerprints: bool, thread_count: usize) {
    let graph = Arc::new(Graph { seed, has_fingerprints });
    let states = States::new(graph.clone());
    states.number_all(INITIAL, vec![(0, Stage::at(State(0)))], Keep::UntilExpanded);

    let mut numbers = BTreeMap::from([(0, 0)]);
    let mut level = vec![0];
    while !level.is_empty() {
        let found: Vec<_> = std::thread::scope(|scope| {
            let shares = level.chunks(level.len().div_ceil(thread_count));
            let threads = Vec::from_iter(shares.map(|share| scope.spawn(|| expand(&graph, &states, share))));
            threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
        });

        for (state, number, _) in &found {
            assert_eq!(*numbers.entry(state.0).or_insert(*number), *number, "seed {seed}");
        }
        level = found.iter().filter(|(.., is_new)| *is_new).map(|(_, number, _)| *number).collect();
    }

    assert_eq!(states.len(), numbers.len(), "seed {seed}");
    let dropped_count = numbers.values().filter(|number| states.in_memory(**number).is_none()).count();
    // Without fingerprints, the steps back make the cache grow.
    let dropped_count_min = if has_fingerprints { 500 } else { 50 };
    assert!(
        dropped_count > dropped_count_min,
        "seed {seed}: only {dropped_count} of {} states are dropped",
        numbers.len()
    );

    for (state, number) in numbers {
        assert_eq!(state_of(&states.get(number)), State(state), "seed {seed}");
    }
}

#[test]
fn equal_states_get_one_number_and_each_number_gives_its_state() {
    for seed in 0..3 {
        for thread_count in [1, 3] {
            search(seed, true, thread_count);
            search(seed, false, thread_count);
        }
    }
}
