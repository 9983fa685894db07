//! The numbers of states against a plain map, while states are dropped and rebuilt.

use std::collections::BTreeMap;
use std::hash::Hasher;

use super::*;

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
struct Graph<const IS_FLAT: bool> {
    seed: u64,
}

impl<const IS_FLAT: bool> Graph<IS_FLAT> {
    fn next(&self, state: State, step: u32) -> State {
        State((long_hash_of(&(self.seed, state.0, step)) >> 20) % STATE_COUNT)
    }

    fn successors(&self, state: State) -> Vec<(u32, State)> {
        (0..STEP_COUNT).map(|step| (step, self.next(state, step))).collect()
    }
}

impl<const IS_FLAT: bool> Derivation for Graph<IS_FLAT> {
    type State = State;

    const IS_FLAT: bool = IS_FLAT;

    fn derive(&self, before: Option<&State>, step: u32, fits: &dyn Fn(u64) -> bool) -> Option<State> {
        Some(before.map_or(State(0), |before| self.next(*before, step))).filter(|state| fits(long_hash_of(state)))
    }
}

/// Expands states, each with another way to keep its successors and to release it. Returns all that it has numbered.
fn expand<const IS_FLAT: bool>(states: &States<Graph<IS_FLAT>>, numbers: &[Word]) -> Vec<(State, Numbered)> {
    let mut all = Vec::new();
    for &number in numbers {
        let successors = states.derivation.successors(*states.get(number));
        let keep = if number % 5 == 0 { Keep::Cached } else { Keep::UntilExpanded };
        let numbered = states.number_all(number, successors.clone(), keep);
        all.extend(successors.into_iter().map(|(_, state)| state).zip(numbered));

        if number % 2 == 0 {
            states.release(number);
        } else {
            states.release_soon(number);
        }
    }
    all
}

fn search<const IS_FLAT: bool>(seed: u64, thread_count: usize) {
    let states = States::new(Graph::<IS_FLAT> { seed }, 0);
    states.number_all(INITIAL, vec![(0, State(0))], Keep::UntilExpanded);

    let mut numbers = BTreeMap::from([(0, 0)]);
    let mut level = vec![0];
    while !level.is_empty() {
        let found: Vec<_> = std::thread::scope(|scope| {
            let shares = level.chunks(level.len().div_ceil(thread_count));
            let threads = Vec::from_iter(shares.map(|share| scope.spawn(|| expand(&states, share))));
            threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
        });

        for (state, numbered) in &found {
            assert_eq!(*numbers.entry(state.0).or_insert(numbered.number), numbered.number, "seed {seed}");
        }
        level = found.iter().filter(|(_, it)| it.is_new).map(|(_, it)| it.number).collect();
    }

    assert_eq!(states.len(), numbers.len(), "seed {seed}");
    let dropped_count = numbers.values().filter(|number| states.in_memory(**number).is_none()).count();
    assert!(dropped_count > 500, "seed {seed}: only {dropped_count} of {} states are dropped", numbers.len());

    for (state, number) in numbers {
        assert_eq!(*states.get(number), State(state), "seed {seed}");
    }
}

#[test]
fn equal_states_get_one_number_and_each_number_gives_its_state() {
    for seed in 0..3 {
        for thread_count in [1, 3] {
            search::<true>(seed, thread_count);
            search::<false>(seed, thread_count);
        }
    }
}
