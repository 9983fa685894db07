//! A breadth-first search that is obviously right, and slow.
//!
//! It depends only on [`Model`], with no interning, fingerprints, threads or early stop. States are compared by
//! equality.

use std::hash::{Hash, Hasher};

use indexmap::IndexSet;
use stateright::Model;

/// Where the search stops, whole levels only.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// Steps from an initial state.
    pub depth: u32,
    /// A level that takes the number of distinct states above this is not kept.
    pub states: usize,
}

impl Bounds {
    /// No limit.
    pub const NONE: Self = Self { depth: u32::MAX, states: usize::MAX };

    /// Limits the depth.
    pub fn depth(depth: u32) -> Self {
        Self { depth, ..Self::NONE }
    }

    /// Keeps as many complete levels as fit in this many states.
    pub fn states(states: usize) -> Self {
        Self { states, ..Self::NONE }
    }
}

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Census {
    /// Distinct states by their distance from an initial state.
    pub widths: Vec<u64>,
    /// Transitions from states below the depth limit, including those to known states but not self-loops.
    pub generated: u64,
    /// For each probe, the least distance of a state for which it is true.
    pub nearest: Vec<Option<u32>>,
    /// Whether no bound cut the search.
    pub complete: bool,
}

impl Census {
    /// Distinct states.
    pub fn distinct(&self) -> u64 {
        self.widths.iter().sum()
    }

    /// Steps to the farthest state.
    pub fn depth(&self) -> u32 {
        self.widths.len() as u32 - 1
    }
}

/// A predicate on states.
pub type Probe<'a, S> = &'a dyn Fn(&S) -> bool;

/// Visits the reachable states of `model`, level by level.
pub fn search<M>(model: &M, bounds: Bounds, probes: &[Probe<'_, M::State>]) -> Census
where
    M: Model,
    M::State: PartialEq + Hash,
{
    let mut seen: IndexSet<Exact<M::State>> = IndexSet::new();
    seen.extend(model.init_states().into_iter().filter(|state| model.within_boundary(state)).map(Exact));
    let mut census = Census { widths: vec![], generated: 0, nearest: vec![None; probes.len()], complete: true };
    let (mut level, mut generated) = (0..seen.len(), 0);
    while !level.is_empty() {
        let depth = census.widths.len() as u32;
        census.widths.push(level.len() as u64);
        census.generated = generated;
        for ix in level.clone() {
            for (nearest, probe) in census.nearest.iter_mut().zip(probes) {
                if nearest.is_none() && probe(&seen[ix].0) {
                    *nearest = Some(depth);
                }
            }
        }
        if depth == bounds.depth {
            return Census { complete: false, ..census };
        }
        for ix in level.clone() {
            for next in next_states(model, &seen[ix].0) {
                generated += 1;
                seen.insert(Exact(next));
            }
        }
        if seen.len() > bounds.states {
            return Census { complete: false, ..census };
        }
        level = level.end..seen.len();
    }
    Census { generated, ..census }
}

/// The states one step away from `state`, one for each step.
pub fn next_states<M: Model>(model: &M, state: &M::State) -> Vec<M::State>
where
    M::State: PartialEq,
{
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    let next = actions.into_iter().filter_map(|action| model.next_state(state, action));
    next.filter(|next| next != state && model.within_boundary(next)).collect()
}

/// A state as a key: its own equality, which is total, though stateright does not ask for `Eq`.
struct Exact<S>(S);

impl<S: PartialEq> PartialEq for Exact<S> {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}

impl<S: PartialEq> Eq for Exact<S> {}

impl<S: Hash> Hash for Exact<S> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.hash(hasher);
    }
}
