//! Which fields really keep growing.
//!
//! In the first levels of a large search, most fields still get new values. So walks try to make each candidate larger,
//! again and again, from the states in which it was largest. A set of votes soon stops, and a term without a bound does not.
//!
//! A walk may miss the one schedule that raises a field, such as a timeout in each round. So a field also keeps growing if
//! the search itself has raised it in many levels.

use std::collections::BTreeMap;

use quorate_system::rng::WalkRng;
use quorate_system::system::{Census, Successors, TransitionSystem, Variety, Word};
use rustc_hash::{FxHashMap, FxHashSet};

use super::fields::magnitudes;
use super::levels::Levels;
use crate::behaviour::Kind;
use crate::cluster::nodes::NodeGraphs;
use crate::cluster::words::Words;

/// A field that has grown so often has no bound that a search could reach.
pub const RISES_MAX: usize = 20;
/// It is taken to be bounded after so many walks in a row that do not make it larger.
const FAILURES_MAX: usize = 40;
const WALK_STEPS: usize = 60;
const SUMMIT_WALKS: usize = 4;

/// The names of the `growing` fields of nodes that were larger than ever before in more than [`RISES_MAX`] levels.
pub(super) fn rising_fields(graphs: &NodeGraphs, levels: &Levels, growing: &[Variety]) -> Vec<String> {
    let levels = levels.all();
    let candidates = growing.iter().filter(|field| field.values > RISES_MAX as u64 && levels.len() > RISES_MAX);
    // By field: each magnitude that was the largest after some level.
    let mut records = BTreeMap::from_iter(candidates.map(|field| (&field.name, vec![0])));
    if records.is_empty() {
        return Vec::new();
    }

    let mut seen = FxHashSet::default();
    for pair in levels.windows(2) {
        let mut of_level = Vec::new();
        for (node, (before, after)) in pair[0].nodes.iter().zip(&pair[1].nodes).enumerate() {
            for state in before.states..after.states {
                let view = graphs.state(node, state as u32).view();
                let values = [view.state.map(|it| (Kind::State, it)), view.storage.map(|it| (Kind::Storage, it))];
                let new = values.into_iter().flatten().filter(|value| seen.insert((node, *value)));
                of_level.extend(new.map(|(kind, number)| magnitudes(graphs, node, kind, number)));
            }
        }

        for (name, records) in &mut records {
            let largest = of_level.iter().filter_map(|fields| fields.get(*name)).max();
            if largest > records.last() {
                records.extend(largest);
            }
        }
    }
    records.into_iter().filter(|(_, records)| records.len() > RISES_MAX).map(|(name, _)| name.clone()).collect()
}

/// Removes the bounded fields and messages from those that are growing. What it has no time for stays.
pub(crate) fn drop_bounded(
    system: &dyn TransitionSystem,
    words: &Words,
    census: &mut Census,
    has_time: &dyn Fn() -> bool,
) {
    let mut magnitudes = Magnitudes { words, known: FxHashMap::default() };
    drop_bounded_by(system, &mut |state, name| magnitudes.of(state, name), census, has_time);
}

/// Like `drop_bounded`, for any system. `magnitude` measures the field with a name in a state.
pub fn drop_bounded_by(
    system: &dyn TransitionSystem,
    magnitude: &mut dyn FnMut(&[Word], &str) -> u64,
    census: &mut Census,
    has_time: &dyn Fn() -> bool,
) {
    let mut climber = Climber { system, magnitude, has_time, summit: None };
    let Census { growing, rising, .. } = census;
    let bounded =
        Vec::from_iter(growing.extract_if(.., |it| !rising.contains(&it.name) && climber.is_bounded(&it.name)));
    for variety in census.fields.iter_mut().chain(&mut census.messages) {
        variety.is_growing &= bounded.iter().all(|it| it.name != variety.name);
    }
}

struct Climber<'a> {
    system: &'a dyn TransitionSystem,
    magnitude: &'a mut dyn FnMut(&[Word], &str) -> u64,
    has_time: &'a dyn Fn() -> bool,
    /// The last state from which an unbounded field has risen.
    summit: Option<Box<[Word]>>,
}

impl Climber<'_> {
    fn is_bounded(&mut self, name: &str) -> bool {
        let mut rng = WalkRng::of(0, 0);
        let mut successors = Successors::default();
        // The start, and the state before each rise.
        let mut records = self.system.initial();
        let mut largest = 0;
        let mut failure_count = 0_usize;
        while failure_count < FAILURES_MAX {
            // The last rise may have led into a dead end, so a walk starts before it, and every other one still earlier.
            let age =
                if failure_count.is_multiple_of(2) { 0 } else { rng.below(records.len().min(2 + failure_count / 8)) };
            let mut state = records[records.len() - 1 - age].clone();
            failure_count += 1;
            for _ in 0..WALK_STEPS {
                if records.len() > RISES_MAX || !(self.has_time)() {
                    self.summit = records.pop();
                    return false;
                }
                self.system.successors(&state, &mut successors);
                let Some(successor) = successors.iter().nth(rng.below(successors.len().max(1))) else { break };
                let before = state.clone();
                successor.apply(&mut state);
                let magnitude = (self.magnitude)(&state, name);
                if magnitude > largest {
                    largest = magnitude;
                    records.push(before);
                    failure_count = 0;
                }
            }
        }
        !self.follows_summit(name, largest)
    }

    /// Whether a field passes `largest` once another has grown. A follower's term cannot be raised by itself.
    fn follows_summit(&mut self, name: &str, largest: u64) -> bool {
        let Some(summit) = self.summit.clone() else { return false };
        let mut rng = WalkRng::of(0, 0);
        let mut successors = Successors::default();
        for mut state in std::iter::repeat_n(summit, SUMMIT_WALKS) {
            for _ in 0..WALK_STEPS {
                if !(self.has_time)() || (self.magnitude)(&state, name) > largest {
                    return true;
                }
                self.system.successors(&state, &mut successors);
                let Some(successor) = successors.iter().nth(rng.below(successors.len().max(1))) else { break };
                successor.apply(&mut state);
            }
        }
        false
    }
}

/// Measures the fields of a cluster.
struct Magnitudes<'a> {
    words: &'a Words,
    /// By node and value: the magnitude of each of its fields.
    known: FxHashMap<(usize, Kind, u32), BTreeMap<String, u64>>,
}

impl Magnitudes<'_> {
    fn of(&mut self, state: &[Word], name: &str) -> u64 {
        let graphs = self.words.graphs();
        let world = self.words.world(state);
        let mut values = vec![(0, Kind::History, world.history)];
        for (node, view) in world.nodes.iter().enumerate() {
            values.extend(view.state.map(|state| (node, Kind::State, state)));
            values.extend(view.storage.map(|storage| (node, Kind::Storage, storage)));
        }
        values.extend(world.in_flight.iter().map(|it| (graphs.behaviour().ends(*it).1, Kind::Message, *it)));
        let of_value = |value @ (node, kind, number)| {
            self.known.entry(value).or_insert_with(|| magnitudes(graphs, node, kind, number)).get(name).copied()
        };
        values.into_iter().filter_map(of_value).max().unwrap_or_default()
    }
}
