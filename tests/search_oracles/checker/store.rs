//! The store of a plain model's states, with `==` and with fingerprints. Its oracle is a search with an ordered map.

#![expect(clippy::disallowed_types, reason = "a fingerprint must not depend on the order of a hash map")]

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::hash::{Hash, Hasher};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use quorate::checker::*;
use quorate_core::foreign::Encoder;
use quorate_test_support::effort::{by_effort, first_seed};
use stateright::util::HashableHashSet;
use stateright::{Checker, Model, Property};

use super::designs::{checked, printed, property};
use super::random::Dice;

/// A random graph with steps forwards, sideways and backwards. It has more states than the cache and a batch.
#[derive(Clone)]
struct Maze {
    seed: u64,
    /// Whether it lists its actions in another order each time.
    calls: Option<Arc<AtomicUsize>>,
}

/// Its hash leaves out `floor`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Fingerprint)]
struct Room {
    place: Vec<u8>,
    floor: u8,
}

impl Hash for Room {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.place.hash(hasher);
    }
}

impl Maze {
    fn is_safe(&self, room: &Room) -> bool {
        room.place[0] < 20 || Dice::of((self.seed, "safe", &room.place, room.floor)).below(50) > 0
    }

    /// The number of states, the number of steps, and the actions of the smallest shortest run to an unsafe state.
    fn plain_search(&self) -> (usize, usize, Option<Vec<u8>>) {
        let start = self.init_states().remove(0);
        let mut runs = BTreeMap::from([(start.clone(), Vec::new())]);
        let mut queue = VecDeque::from([start]);
        let mut step_count = 0;
        let mut violation = None;
        while let Some(room) = queue.pop_front() {
            let run: Vec<u8> = runs[&room].clone();
            violation = violation.or((!self.is_safe(&room)).then(|| run.clone()));

            for (action, next) in (0..4).filter_map(|action| Some((action, self.next_state(&room, action)?))) {
                step_count += 1;
                runs.entry(next.clone()).or_insert_with(|| {
                    queue.push_back(next);
                    [&run[..], &[action]].concat()
                });
            }
        }
        (runs.len(), step_count, violation)
    }
}

impl Model for Maze {
    type State = Room;
    type Action = u8;

    fn init_states(&self) -> Vec<Room> {
        vec![Room { place: vec![0, 0], floor: 0 }]
    }

    fn actions(&self, _: &Room, actions: &mut Vec<u8>) {
        actions.extend(0..4);
        actions.rotate_left(self.calls.as_ref().map_or(0, |calls| calls.fetch_add(1, Ordering::Relaxed) % 4));
    }

    fn next_state(&self, Room { place, floor }: &Room, action: u8) -> Option<Room> {
        let draw = |name: &str, count| Dice::of((self.seed, name, place, floor, action)).below(count);
        let row = match action {
            0 | 1 => place[0] + 1,
            2 => place[0].saturating_sub(draw("back", 4)),
            _ => return Some(Room { place: place.clone(), floor: draw("floor", 2) * u8::from(place[1] < 30) }),
        };
        (row < 30).then(|| Room { place: vec![row, draw("column", 120)], floor: 0 })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("safe", Self::is_safe), Property::always("true", |_, _| true)]
    }
}

fn seeds() -> impl Iterator<Item = u64> {
    (0..by_effort(2, 30, 300)).map(|ix| first_seed().wrapping_add(ix))
}

#[test]
fn a_checker_has_the_counts_and_the_run_of_a_plain_search_with_any_store_and_threads() {
    for seed in seeds() {
        let maze = Maze { seed, calls: None };
        let (state_count, step_count, run) = maze.plain_search();
        assert!(state_count > 2_000 && run.is_some(), "seed {seed}");

        for (threads, has_fingerprints) in [(1, false), (3, false), (1, true), (3, true)] {
            let builder = maze.clone().quorate().threads(threads);
            let done = if has_fingerprints { builder.fingerprints() } else { builder }.spawn_bfs().join();
            let found = (
                done.unique_state_count(),
                done.state_count() - 1,
                done.discovery("safe").map(stateright::Path::into_actions),
            );
            assert_eq!(found, (state_count, step_count, run.clone()), "seed {seed}, {threads}, {has_fingerprints}");
        }
    }
}

#[test]
fn a_design_has_them_too_in_any_order_of_actions_and_after_a_checkpoint() {
    for seed in seeds() {
        let maze = Maze { seed, calls: Some(Arc::default()) };
        let (state_count, _, run) = maze.plain_search();

        for has_fingerprints in [false, true] {
            let maze = maze.clone();
            let entry = model_entry("model", move |()| {
                let design = Design::new(maze.clone());
                if has_fingerprints { design.fingerprints() } else { design }
            });
            let folder = tempfile::tempdir().unwrap();
            let path = folder.path().display();
            checked(&entry, &format!("--search full --threads 2 --max-states 1500 --checkpoint {path}"));

            let mut traces = BTreeSet::new();
            for options in ["--threads 1".to_owned(), "--threads 3".to_owned(), format!("--resume {path}")] {
                let check = checked(&entry, &format!("--search full {options}"));
                assert_eq!(check["statistics"]["distinct"], state_count, "seed {seed} {options}");
                assert_eq!(property(&check, "safe")["steps"], run.as_ref().unwrap().len(), "seed {seed} {options}");
                traces.insert(property(&check, "safe")["trace"]["steps"].to_string());
            }
            assert_eq!(traces.len(), 1, "seed {seed}");
        }
    }
}

/// Stateright's sets hash no length, so `({1}, {})` and `({}, {1})` have one hash.
struct TwoSets;

impl Model for TwoSets {
    type State = (HashableHashSet<u8>, HashableHashSet<u8>);
    type Action = (bool, u8);

    fn init_states(&self) -> Vec<Self::State> {
        vec![Default::default()]
    }

    fn actions(&self, _: &Self::State, actions: &mut Vec<Self::Action>) {
        actions.extend((0..4).flat_map(|member| [(false, member), (true, member)]));
    }

    fn next_state(&self, state: &Self::State, (is_second, member): Self::Action) -> Option<Self::State> {
        let mut next = state.clone();
        if is_second { &mut next.1 } else { &mut next.0 }.insert(member).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("true", |_, _| true)]
    }
}

#[test]
fn a_pair_of_hashable_sets_loses_no_state_and_the_report_states_the_odds() {
    assert!(TwoSets.checker().spawn_bfs().join().unique_state_count() < 256);
    assert_eq!(TwoSets.quorate().spawn_bfs().join().unique_state_count(), 256);
    assert_eq!(TwoSets.quorate().fingerprints().spawn_bfs().join().unique_state_count(), 256);

    let exact = model_entry("model", |()| TwoSets.quorate());
    let fast = model_entry("model", |()| TwoSets.quorate().fingerprints());
    assert_eq!(checked(&exact, "")["statistics"]["distinct"], 256);
    assert_eq!(checked(&fast, "")["statistics"]["distinct"], 256);

    assert!(!printed(&exact, "check model").1.contains("fingerprint"));
    let (code, text) = printed(&fast, "check model");
    assert!(code == 0 && text.contains("The odds that two do are below 1 in 10^23"), "{text}");
}

#[derive(Clone, Debug, PartialEq, Fingerprint)]
enum Tree<T> {
    Empty,
    Leaf(T),
    Text(String, String),
    Lists { left: Vec<Option<T>>, right: Vec<Option<T>> },
    Map(HashMap<u8, i16>),
    Pair(Box<[Tree<T>; 2]>),
    Cells(Cell, Vec<Cell>),
}

/// All its encodings have one length.
#[derive(Clone, Debug, PartialEq, Fingerprint)]
enum Cell {
    Free,
    Byte(i8),
    Owned { flag: Option<bool>, owners: [(u8, Option<u8>); 2] },
}

impl Cell {
    /// Most bytes are 0, like the padding.
    fn drawn(dice: &mut Dice) -> Self {
        let byte = |dice: &mut Dice| u8::from(dice.below(4) == 0);
        let option = |dice: &mut Dice| (byte(dice) == 1).then(|| byte(dice));
        match dice.below(3) {
            0 => Self::Free,
            1 => Self::Byte(-byte(dice).cast_signed()),
            _ => {
                Self::Owned { flag: option(dice).map(|it| it == 1), owners: [0, 1].map(|_| (byte(dice), option(dice))) }
            }
        }
    }
}

impl Tree<u32> {
    /// Few leaves, so that equal and nearly equal trees are frequent. The numbers are around the end of one byte.
    fn drawn(dice: &mut Dice, depth: u8) -> Self {
        let number = |dice: &mut Dice| [0, 1, 254, 255, 256][usize::from(dice.below(5))];
        let list =
            |dice: &mut Dice| Vec::from_iter((0..dice.below(3)).map(|_| (dice.below(2) > 0).then(|| number(dice))));
        match dice.below(6 + u8::from(depth > 0)) {
            0 => Self::Empty,
            1 => Self::Leaf(number(dice)),
            2 => Self::Text("\0".repeat(dice.below(3).into()), "\0".repeat(dice.below(3).into())),
            3 => Self::Lists { left: list(dice), right: list(dice) },
            4 => Self::Map((0..dice.below(4)).map(|_| (dice.below(3), i16::from(dice.below(2)) - 1)).collect()),
            5 => Self::Cells(Cell::drawn(dice), (0..dice.below(2)).map(|_| Cell::drawn(dice)).collect()),
            _ => Self::Pair(Box::new([Self::drawn(dice, depth - 1), Self::drawn(dice, depth - 1)])),
        }
    }
}

#[test]
fn values_have_the_same_fingerprint_exactly_if_they_are_equal() {
    let mut dice = Dice::of(first_seed());
    let trees = Vec::from_iter((0..1_000).map(|_| Tree::drawn(&mut dice, 2)));
    // One buffer, so that each encoding finds the bytes of earlier ones.
    let mut encoder = Encoder::default();
    let fingerprints = Vec::from_iter(trees.iter().map(|tree| encoder.fingerprint(tree, Fingerprint::encode)));

    for (one, other) in (0..trees.len()).flat_map(|one| (0..one).map(move |other| (one, other))) {
        let are_equal = trees[one] == trees[other];
        assert_eq!(fingerprints[one] == fingerprints[other], are_equal, "{:?} {:?}", trees[one], trees[other]);
    }
}

#[test]
fn the_derive_hides_no_method_of_its_type() {
    #[derive(Fingerprint)]
    struct Disk(u8);

    impl Disk {
        fn encode(&mut self) {
            self.0 += 1;
        }

        fn write(&mut self) {
            self.0 += 1;
        }

        fn prefetch(&mut self) {
            self.0 += 1;
        }
    }

    let mut disk = Disk(0);
    disk.encode();
    disk.write();
    disk.prefetch();
    assert_eq!(disk.0, 3);
}

/// Three counters up to 24. Each state has a token, which counts the states in memory.
struct Cube {
    token: Arc<()>,
    most_in_memory: Arc<AtomicUsize>,
}

const CUBE_STATES: usize = 25 * 25 * 25;

impl Model for Cube {
    type State = ([u8; 3], Arc<()>);
    type Action = usize;

    fn init_states(&self) -> Vec<Self::State> {
        vec![([0; 3], Arc::clone(&self.token))]
    }

    fn actions(&self, (counts, _): &Self::State, actions: &mut Vec<usize>) {
        self.most_in_memory.fetch_max(Arc::strong_count(&self.token), Ordering::Relaxed);
        actions.extend((0..3).filter(|ix| counts[*ix] < 24));
    }

    fn next_state(&self, state: &Self::State, ix: usize) -> Option<Self::State> {
        let mut next = state.clone();
        next.0[ix] += 1;
        Some(next)
    }
}

#[test]
fn neither_a_counterexample_nor_resuming_keeps_all_states() {
    let most_in_memory = Arc::<AtomicUsize>::default();
    let shared = Arc::clone(&most_in_memory);
    let entry = model_entry("model", move |()| {
        Design::new(Cube { token: Arc::default(), most_in_memory: Arc::clone(&shared) })
            .always("in range", |_, (counts, _)| counts[0] < 25)
            .always("not full", |_, (counts, _)| *counts != [24; 3])
    });

    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().display();
    for options in [
        "--property not-full".to_owned(),
        format!("--property in-range --max-states 14000 --checkpoint {path}"),
        format!("--property in-range --resume {path}"),
    ] {
        let check = checked(&entry, &format!("--search full --threads 1 {options}"));
        assert!(options.contains("--max-states") || check["statistics"]["distinct"] == CUBE_STATES, "{check}");

        let count = most_in_memory.swap(0, Ordering::Relaxed);
        // Resuming also repeats the first 4,096 states.
        assert!(
            count < CUBE_STATES / if options.contains("--resume") { 2 } else { 10 },
            "{count} states with {options}"
        );
    }
}

#[test]
fn a_symmetry_is_not_computed_for_a_known_state() {
    static CALLS: AtomicUsize = AtomicUsize::new(0);
    // The test of the symmetry calls it too: near the start, and after the search.
    static CALLS_OF_SEARCH: OnceLock<usize> = OnceLock::new();

    let entry = model_entry("model", |()| {
        Design::new(Cube { token: Arc::default(), most_in_memory: Arc::default() })
            .always("true", |_, (counts, _)| {
                if *counts == [24; 3] {
                    CALLS_OF_SEARCH.get_or_init(|| CALLS.load(Ordering::Relaxed));
                }
                true
            })
            .symmetry(|_, (counts, token)| {
                CALLS.fetch_add(usize::from(counts.iter().all(|count| *count >= 12)), Ordering::Relaxed);
                let mut sorted = *counts;
                sorted.sort_unstable();
                (sorted, Arc::clone(token))
            })
    });
    let check = checked(&entry, "--search full --reduce symmetry --threads 1");
    assert_eq!(check["statistics"]["distinct"], 25 * 26 * 27 / 6);

    // Three steps lead to each of the classes that count.
    let class_count = 13 * 14 * 15 / 6;
    let count = *CALLS_OF_SEARCH.get().unwrap();
    assert!((class_count..2 * class_count).contains(&count), "{count}");
}
