//! The part of the graph that misses a property's goal, trimmed to what can hold an infinite run.
//!
//! One backward pass over the levels computes each edge once. A state is removed if it has no edge to a state still in
//! the region. Most edges lead to the next level, so this pass removes most states without an infinite run, and edges
//! are stored only for the rest. The component search discards any leftovers.
//!
//! For example, take `A → B → C → goal` and `A ⇄ D`. `C` has no edge within the region and is removed, and then so is
//! `B`. `D` is kept, because `A` has not been examined yet, and `A` is kept for `D`. No state of a cycle is ever
//! removed: the first would still have had its successor.
//!
//! The states that are left get dense numbers, and are then *nodes*. A run can also miss the goal by stopping, so the
//! pass collects those states too, whether it removes them or not.

use quorate_system::cancel;
use quorate_system::parallel;
use quorate_system::system::{Explain, Fairness, PropertyKind, PropertySet, Word, is_starved, may_stop};

use super::components::Edges;
use super::graph::{Graph, Scratch, StateIx};
use super::watch::Watch;
use super::ways::Nodes;
use crate::engine::StopReason;

/// States that a worker takes at once.
const CHUNK_STATES: usize = 1 << 12;
/// States that are marked between two checks of the limits.
const MARKED_STATES: usize = CHUNK_STATES * 64;
/// States that are expanded between two checks of the limits.
const EXPANDED_STATES: usize = CHUNK_STATES * 16;

/// The goal does not hold in the state.
const MISSING: u8 = 1;
/// The goal is missing and demanded: the trigger of `leads-to` holds, or `always-possible` does not exempt the state.
const ASKED: u8 = 2;
/// The state is in the region, and was not trimmed.
const KEPT: u8 = 4;
/// The code of the property panics in the state.
const PANICS: u8 = 8;

/// A property's flags for each state.
#[derive(Clone, Debug)]
pub(super) struct Marks(Vec<u8>);

impl Marks {
    /// Marks the states in which something must happen before time passes.
    pub(super) fn of_urgent(graph: &Graph<'_>, watch: &Watch<'_>) -> Result<Self, StopReason> {
        Self::of(graph, watch, |words| if graph.system.internals().urgency.is_urgent(words) { MISSING } else { 0 })
    }

    /// Evaluates a property in every state.
    pub(super) fn new(graph: &Graph<'_>, property_ix: usize, watch: &Watch<'_>) -> Result<Self, StopReason> {
        Self::of(graph, watch, |words| flags(graph.system, property_ix, words))
    }

    /// Calls `mark` with the words of each state, in parallel. The position of a mark is the number of its state.
    fn of(graph: &Graph<'_>, watch: &Watch<'_>, mark: impl Fn(&[Word]) -> u8 + Sync) -> Result<Self, StopReason> {
        let mut marks = vec![0; graph.state_count() as usize];
        for (round_ix, round) in marks.chunks_mut(MARKED_STATES).enumerate() {
            parallel::for_each(round.chunks_mut(CHUNK_STATES).enumerate(), |(chunk_ix, chunk)| {
                let first_state = round_ix * MARKED_STATES + chunk_ix * CHUNK_STATES;
                let mut scratch = Scratch::default();
                for (offset, marked) in chunk.iter_mut().enumerate() {
                    graph.load((first_state + offset) as StateIx, &mut scratch);
                    *marked = mark(&scratch.words);
                }
            });
            watch.check()?;
        }
        Ok(Self(marks))
    }

    #[inline]
    fn is_kept(&self, state: StateIx) -> bool {
        self.0[state as usize] & KEPT != 0
    }

    pub(super) fn is_missing(&self, state: StateIx) -> bool {
        self.0[state as usize] & MISSING != 0
    }

    /// The states in which the code of the property panics.
    pub(super) fn panicking(&self) -> Nodes<StateIx> {
        let marks = self.0.iter().enumerate();
        marks.filter(|(_, mark)| **mark & PANICS != 0).map(|(state, _)| state as StateIx).collect()
    }

    pub(super) fn is_asked(&self, state: StateIx) -> bool {
        self.0[state as usize] & ASKED != 0
    }
}

/// The flags of a liveness property in one state.
///
/// A finding of such a property means that its goal is missing, or that its code panics. Without one, a trigger is
/// answered at once, so no flag is needed.
#[inline]
fn flags(system: &dyn Explain, property_ix: usize, words: &[Word]) -> u8 {
    let property = PropertySet::EMPTY.with(property_ix);
    if system.findings(words, property).is_empty() {
        return 0;
    }

    let is_asked = match system.properties()[property_ix].kind {
        PropertyKind::LeadsTo => !system.internals().conditions.asks(words, property).is_empty(),
        PropertyKind::AlwaysPossible => !system.internals().conditions.is_exempt(words, property_ix),
        _ => false,
    };
    let asked = if is_asked { ASKED } else { 0 };
    let panics = if system.internals().conditions.panics(words, property_ix) { PANICS } else { 0 };
    MISSING | asked | panics
}

/// The trimmed region.
#[derive(Clone, Debug, Default)]
pub(super) struct Region {
    /// The states that are left, by node of `edges`.
    pub(super) states: Vec<StateIx>,
    pub(super) edges: Edges,
    /// States that miss the goal and in which the run may stop.
    pub(super) stops: Vec<StateIx>,
    /// By state: its node, or [`NO_NODE`]. Empty where no state is left.
    node_of: Vec<u32>,
}

const NO_NODE: u32 = u32::MAX;

/// Bytes of the component search for each node: its part, its place, and entries in four lists.
const COMPONENT_BYTES: usize = 44;

/// What one worker found in some states.
#[derive(Debug, Default)]
struct Harvest {
    states: Vec<StateIx>,
    /// Indexed like `states`: where the edges of each end in `targets`. They start where those of the one before end.
    ends: Vec<usize>,
    /// The successors that were still in the region.
    targets: Vec<StateIx>,
    stops: Vec<StateIx>,
}

impl Region {
    /// Walks back through the levels. With `everywhere` the region is the whole graph, otherwise the states that miss
    /// the goal.
    pub(super) fn new(
        graph: &Graph<'_>,
        marks: &mut Marks,
        everywhere: bool,
        fairness: Fairness,
        watch: &Watch<'_>,
    ) -> Result<Self, StopReason> {
        for mark in &mut marks.0 {
            if everywhere || *mark & MISSING != 0 {
                *mark |= KEPT;
            }
        }

        let mut region = Self::default();
        let mut examined_count = 0;
        for level in graph.levels.iter().rev() {
            let members: Vec<StateIx> = level.clone().filter(|state| marks.is_kept(*state)).collect();
            for round in members.chunks(EXPANDED_STATES) {
                // The threads do not see each other's removals, which can only keep a state too many.
                let harvests =
                    parallel::map(round.chunks(CHUNK_STATES), |states| harvest(graph, marks, fairness, states));
                for harvest in harvests {
                    region.take_in(harvest, marks);
                }
                examined_count += round.len();
                watch.report_examined(examined_count);
                watch.check()?;
                watch.room_for(region.bytes(graph))?;
            }
        }

        region.number(graph);
        Ok(region)
    }

    /// Bytes that it takes with its nodes and components.
    fn bytes(&self, graph: &Graph<'_>) -> usize {
        let Edges { ends, targets } = &self.edges;
        let nodes = self.states.capacity() * (size_of::<StateIx>() + COMPONENT_BYTES);
        let numbers = if self.states.is_empty() { 0 } else { graph.state_count() as usize * size_of::<u32>() };
        nodes + numbers + size_of_val(&ends[..]) + size_of_val(&targets[..])
    }

    /// Appends the states of a harvest that have an edge within the region, and removes the others from it.
    fn take_in(&mut self, harvest: Harvest, marks: &mut Marks) {
        let mut start = 0;
        let kept_before = self.edges.targets.len();
        for (state, end) in harvest.states.iter().zip(&harvest.ends) {
            if start == *end {
                marks.0[*state as usize] &= !KEPT;
            } else {
                self.states.push(*state);
                self.edges.ends.push(kept_before + end);
            }
            start = *end;
        }

        // A removed state has no targets, so all of them belong to the appended states.
        self.edges.targets.extend(harvest.targets);
        self.stops.extend(harvest.stops);
    }

    /// Renumbers states as nodes, and drops edges to trimmed states.
    fn number(&mut self, graph: &Graph<'_>) {
        if self.states.is_empty() {
            return;
        }

        let mut node_of = vec![NO_NODE; graph.state_count() as usize];
        self.states.iter().enumerate().for_each(|(node, state)| node_of[*state as usize] = node as u32);

        // The list shrinks in place: `kept` never passes `at`, so no target is overwritten before it is read. `start`
        // is a position in the old list.
        let Edges { ends, targets } = &mut self.edges;
        let mut start = 0;
        let mut kept = 0;
        for (node, end) in ends.iter_mut().enumerate() {
            cancel::point_at(node);
            for at in start..*end {
                let target = node_of[targets[at] as usize];
                if target != NO_NODE {
                    targets[kept] = target;
                    kept += 1;
                }
            }
            start = *end;
            *end = kept;
        }
        targets.truncate(kept);
        self.node_of = node_of;
    }

    /// The node of a state that is left.
    pub(super) fn node(&self, state: StateIx) -> Option<u32> {
        self.node_of.get(state as usize).copied().filter(|node| *node != NO_NODE)
    }
}

/// Computes the edges of `states` that stay in the region, and finds those in which a fair run may stop without the
/// goal.
fn harvest(graph: &Graph<'_>, marks: &Marks, fairness: Fairness, states: &[StateIx]) -> Harvest {
    let mut harvest = Harvest::default();
    let mut scratch = Scratch::default();
    for state in states {
        graph.expand(*state, &mut scratch);
        harvest.targets.extend(scratch.targets.iter().filter(|target| marks.is_kept(**target)));
        harvest.states.push(*state);
        harvest.ends.push(harvest.targets.len());

        if !marks.is_missing(*state) {
            continue;
        }
        if may_stop(graph.system, graph.timers, &scratch.words, &scratch.successors, fairness) {
            harvest.stops.push(*state);
        } else if is_starved(graph.system, graph.timers, &scratch.words, &scratch.successors, fairness) {
            // Only a timer that the spent budget forbids keeps the run from stopping. That is no counterexample, but a
            // proof must account for it.
            graph.note_starved_run();
        }
    }
    harvest
}
