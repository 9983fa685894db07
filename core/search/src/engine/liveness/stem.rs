//! Which is the shortest counterexample? Its *stem* leads to a state in which a fair run may stop, or to the *base* of
//! a loop in a *basin*, a component that has a fair run.
//!
//! The stems are searched breadth first. Suppose that a base at depth 2 has a loop of 6 steps, and one at depth 3 a
//! loop of 2. The second is better, with 5 steps in all. The search ends at depth 5, where a stem alone is as long.
//!
//! Not every path is a stem. It must end *asked*: with a demand for the goal that is still unanswered.
//!
//! | kind | a path is asked |
//! |---|---|
//! | `eventually` | if all its states miss the goal |
//! | `leads-to` | if all its states miss the goal, from one with the trigger on |
//! | any other | always, because only its end matters |

use quorate_system::sort::Arrange;
use quorate_system::system::{Fairness, PropertyKind};
use rustc_hash::FxHashMap;

use super::graph::{Graph, Scratch, StateIx};
use super::lasso::{Basin, NODES_IN_ALL_MAX, nodes_of_loop};
use super::region::Marks;
use super::watch::Watch;
use super::ways::{Layers, Nodes, Walk, Way};
use crate::engine::exploration::{Ending, Path};
use crate::engine::retrace::{States, walk};
use crate::engine::{Finding, StopReason};

/// A state, and whether the goal has been missed ever since the trigger held. A property without a trigger starts
/// triggered.
type OnStem = (StateIx, bool);

/// The graph of possible stems for one kind of property.
struct Stem<'a> {
    graph: &'a Graph<'a>,
    marks: &'a Marks,
    kind: PropertyKind,
}

impl Stem<'_> {
    /// The nodes that a path can reach on entering `state`, as its first state or from a node that `was_asked`. There
    /// is none if the goal answers the demand.
    fn arrivals(&self, state: StateIx, is_first: bool, was_asked: bool) -> impl Iterator<Item = OnStem> {
        let missing = self.marks.is_missing(state);
        let (unasked, asked) = match self.kind {
            // At a trigger the path forks, because the unanswered trigger may be this one or a later one.
            PropertyKind::LeadsTo => (!was_asked, if was_asked { missing } else { self.marks.is_asked(state) }),
            PropertyKind::Eventually => (false, missing && (was_asked || is_first)),
            PropertyKind::Always
            | PropertyKind::Sometimes
            | PropertyKind::NoDeadlock
            | PropertyKind::AlwaysStep
            | PropertyKind::EventuallyAlways
            | PropertyKind::AlwaysPossible => (false, true),
        };
        unasked.then_some((state, false)).into_iter().chain(asked.then_some((state, true)))
    }

    fn starts(&self) -> Vec<OnStem> {
        self.graph.initial().into_iter().flat_map(|state| self.arrivals(state, true, false)).collect()
    }
}

impl Walk for Stem<'_> {
    type Node = OnStem;

    fn state(&self, node: OnStem) -> StateIx {
        node.0
    }

    fn edges(&self, (state, was_asked): OnStem, scratch: &mut Scratch, edges: &mut Vec<(usize, OnStem)>) {
        self.graph.expand(state, scratch);
        for (index, target) in scratch.targets.iter().enumerate() {
            edges.extend(self.arrivals(*target, false, was_asked).map(|node| (index, node)));
        }
    }
}

/// The places where a counterexample can end.
pub(super) struct Ends<'a> {
    pub(super) graph: &'a Graph<'a>,
    pub(super) marks: &'a Marks,
    pub(super) kind: PropertyKind,
    pub(super) fairness: Fairness,
    pub(super) basins: Basins<'a>,
    /// States that miss the goal and in which the run may stop.
    pub(super) stops: Nodes<StateIx>,
}

/// Disjoint basins. There can be one with millions of states, or thousands of small ones.
pub(super) struct Basins<'a> {
    /// The largest comes last.
    all: Vec<Basin<'a>>,
    /// For the states of all other basins: the index of theirs.
    indices: FxHashMap<StateIx, usize>,
}

impl<'a> Basins<'a> {
    pub(super) fn new(mut all: Vec<Basin<'a>>) -> Self {
        all.arrange_by_key(|basin| basin.members().len());

        let mut indices = FxHashMap::default();
        for (ix, basin) in all.iter().enumerate().rev().skip(1) {
            indices.extend(basin.members().iter().map(|state| (*state, ix)));
        }
        Self { all, indices }
    }

    /// The basin that has this state.
    fn of(&self, state: StateIx) -> Option<&Basin<'a>> {
        let largest = self.all.last().filter(|basin| basin.contains(state));
        largest.or_else(|| Some(&self.all[*self.indices.get(&state)?]))
    }
}

/// The best counterexample so far: its stem length, end nodes and loop length.
struct Best {
    depth: usize,
    nodes: Vec<OnStem>,
    end: End,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Stop,
    /// A shortest loop, with its number of steps.
    Loop(usize),
    /// A loop whose shortest form was not found.
    AnyLoop,
}

impl Best {
    /// Steps of stem and loop; a loop of unknown length is better than none, and worse than every other.
    fn length(best: Option<&Self>) -> usize {
        match best {
            Some(Self { depth, end: End::Stop, .. }) => *depth,
            Some(Self { depth, end: End::Loop(length), .. }) => depth + length,
            Some(Self { end: End::AnyLoop, .. }) | None => usize::MAX,
        }
    }
}

impl Ends<'_> {
    /// The shortest counterexample: stem and loop together, then the stem, then by content.
    pub(super) fn shortest(&self, watch: &Watch<'_>) -> Result<Option<Finding>, StopReason> {
        let stem = Stem { graph: self.graph, marks: self.marks, kind: self.kind };
        let mut layers = Layers::new(&stem, stem.starts());
        let mut best: Option<Best> = None;
        let mut spent = 0;

        loop {
            watch.check()?;
            let depth = layers.depth();

            // No deeper end can be shorter than its own stem. And where the exact search for loops was too large, the
            // nearest bases serve.
            if matches!(&best, Some(Best { end: End::AnyLoop, .. })) || Best::length(best.as_ref()) <= depth {
                break;
            }
            best = self.look(layers.last(), depth, best, &mut spent);
            if !layers.advance_within(|| watch.check_time())? {
                break;
            }
        }

        let Some(best) = best else { return Ok(None) };
        layers.go_back_to(best.depth);
        let way = layers.least_way(self.graph, &best.nodes);
        Ok(Some(self.finding(&way, best.end)))
    }

    /// The best so far, or a better counterexample whose stem ends at one of `nodes`. They are `depth` steps from the
    /// start. `spent` counts the nodes of all searches for loops.
    fn look(&self, nodes: &[OnStem], depth: usize, best: Option<Best>, spent: &mut usize) -> Option<Best> {
        let best_length = Best::length(best.as_ref());
        debug_assert!(depth < best_length, "the search ends at the length of the best counterexample");
        let asked = nodes.iter().copied().filter(|(_, is_asked)| *is_asked);

        // A stop adds no step, so nothing at this depth is shorter.
        let stops: Vec<OnStem> = asked.clone().filter(|(state, _)| self.stops.contains(state)).collect();
        if !stops.is_empty() {
            return Some(Best { depth, nodes: stops, end: End::Stop });
        }

        if best.is_some() && *spent > NODES_IN_ALL_MAX {
            return best;
        }

        let bases: Vec<(OnStem, &Basin<'_>)> = asked.filter_map(|node| Some((node, self.basins.of(node.0)?))).collect();
        if let Some((length, nodes)) = shortest_loops(&bases, best_length - depth, spent) {
            return Some(Best { depth, nodes, end: End::Loop(length) });
        }
        if best.is_some() || bases.is_empty() {
            return best;
        }

        // Each base has a fair loop, although the exact search has not found it within its budget.
        Some(Best { depth, nodes: bases.into_iter().map(|(node, _)| node).collect(), end: End::AnyLoop })
    }

    /// Completes a stem to a counterexample. The search has kept only the length of a loop, so its steps are computed
    /// here.
    fn finding(&self, stem: &Way<OnStem>, end: End) -> Finding {
        let mut states: Vec<StateIx> = stem.nodes.iter().map(|(state, _)| *state).collect();
        let mut steps = stem.steps.clone();

        let base = *states.last().expect("a way has a start");
        let round = match (end, self.basins.of(base)) {
            (End::Stop, _) => None,
            (End::Loop(length), Some(basin)) => basin.least(base, length),
            (End::AnyLoop, Some(basin)) => Some(basin.any(base)),
            (_, None) => unreachable!("a loop begins in a basin"),
        };
        let fairness = self.fairness;
        let ending = match round {
            None => Ending::Stop { fairness },
            Some(round) => {
                // The loop begins at the base, which the stem already has.
                states.extend(&round.nodes[1..]);
                steps.extend(&round.steps);
                Ending::Loop { from: stem.steps.len(), fairness }
            }
        };

        let depth = steps.len() as u32;
        let states = states.into_iter().map(|state| self.graph.words(state)).collect();
        Finding { depth, path: Some(Path { states, steps, ending }) }
    }
}

/// The length of the shortest loop through any of `bases`, if one of less than `below` steps is found. Also returns all
/// bases with that length, so that the choice does not depend on their order.
fn shortest_loops(bases: &[(OnStem, &Basin<'_>)], mut below: usize, spent: &mut usize) -> Option<(usize, Vec<OnStem>)> {
    let mut found: Option<(usize, Vec<OnStem>)> = None;
    for (node, basin) in bases {
        quorate_system::cancel::point();
        let Some(length) = basin.shortest(node.0, below, nodes_of_loop(bases.len()), spent) else { continue };
        match &mut found {
            Some((shortest, nodes)) if length == *shortest => nodes.push(*node),
            _ => found = Some((length, vec![*node])),
        }
        // A later base may still tie.
        below = length + 1;
    }
    found
}

/// The shortest path to one of `states`, which must include all the nearest ones.
pub(super) fn way_to(graph: &Graph<'_>, marks: &Marks, states: &Nodes<StateIx>, ending: Ending) -> Finding {
    // For this kind, every path is a stem.
    let stem = Stem { graph, marks, kind: PropertyKind::AlwaysPossible };
    let mut layers = Layers::new(&stem, stem.starts());
    let near = loop {
        let near: Vec<OnStem> = layers.last().iter().copied().filter(|(state, _)| states.contains(state)).collect();
        if !near.is_empty() {
            break near;
        }
        assert!(layers.advance(), "every state is reached");
    };

    // Under symmetry the graph has representatives, whose nodes change names from step to step. `walk` follows concrete
    // states through the sets of those on a shortest path.
    let ahead = layers.leading_to(&near).into_iter();
    let way: Vec<States> =
        ahead.map(|nodes| nodes.into_iter().map(|(state, _)| graph.words(state)).collect()).collect();
    let path = Path { ending, ..walk(graph.system, &way) };
    Finding { depth: path.steps.len() as u32, path: Some(path) }
}
