//! Builds a lasso from the fair components: a shortest stem and a loop.
//!
//! Where affordable, the total length of stem and loop is minimal. For each possible start of a loop, nearest first,
//! the search finds the shortest loop that meets all fairness obligations. A weakly fair instance enabled at the start
//! must be taken or be disabled somewhere on the loop. A strongly fair instance enabled anywhere on the loop must be
//! taken. If that search is too large, a loop is built greedily and may not be the shortest.

use std::cell::RefCell;
use std::rc::Rc;

use hashbrown::HashMap;
use rustc_hash::FxBuildHasher;

use super::fair::{Chances, Component};
use super::graph::{Graph, Scratch, StateIx};
use super::region::Marks;
use super::ways::{Layers, Nodes, Walk, Way};
use crate::system::{Fairness, Level, Obligation};

/// Node budget for all loop searches at one depth.
const NODES_MAX: usize = 200_000;
/// Minimum node budget for one loop search.
const NODES_OF_LOOP_MIN: usize = 200;

/// A component that contains a fair infinite run.
pub(super) struct Basin<'a> {
    pub(super) graph: &'a Graph<'a>,
    pub(super) marks: &'a Marks,
    pub(super) fairness: Fairness,
    members: Nodes<StateIx>,
    chances: Chances,
    /// A bit index for each weakly or strongly fair instance. `None` if there are too many.
    bit_of: Option<HashMap<Obligation, u32, FxBuildHasher>>,
    /// The searches for loops visit a state many times, with different obligations.
    stations: RefCell<HashMap<StateIx, Rc<Station>, FxBuildHasher>>,
}

/// A state of a component. Sets of obligations are bits.
struct Station {
    possible: u64,
    /// Each step within the component: its index, its target, and the obligations that it meets.
    steps: Vec<(usize, StateIx, u64)>,
}

/// The obligation to visit a state that misses the goal.
const MISSING_BIT: u64 = 1 << 63;
/// The obligation to take a step that is not idle.
const PROGRESS_BIT: u64 = 1 << 62;
/// Set in `paid` after the first step. It distinguishes the end of a loop from its start.
const BEGUN_BIT: u64 = 1 << 63;

/// A state on a loop, with its open and its discharged fairness obligations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct OnLoop {
    state: StateIx,
    owed: u64,
    paid: u64,
}

impl<'a> Basin<'a> {
    pub(super) fn new(graph: &'a Graph<'a>, marks: &'a Marks, component: Component) -> Self {
        let Component { members, chances, fairness } = component;
        let fits = chances.len() < 63;
        let bit_of = fits.then(|| chances.keys().zip(0..).map(|(instance, bit)| (*instance, bit)).collect());
        Self {
            graph,
            marks,
            fairness,
            members: members.into_iter().collect(),
            chances,
            bit_of,
            stations: RefCell::default(),
        }
    }

    /// Whether a loop through both states is fair as far as [`Level::Progress`] is concerned.
    fn progresses(&self, base: StateIx, state: StateIx) -> bool {
        self.fairness.while_idle() == self.fairness
            || !self.graph.system.is_idle(&self.graph.words(base), &self.graph.words(state))
    }

    pub(super) fn contains(&self, state: StateIx) -> bool {
        self.members.contains(&state)
    }

    /// The length of the shortest loop through `base`, if it is less than `below` and is found within the node budget.
    pub(super) fn shortest(&self, base: StateIx, below: usize, node_count_max: usize) -> Option<usize> {
        let tour = Tour::new(self, base)?;
        let mut layers = Layers::new(&tour, vec![tour.start]);
        while layers.depth() + 1 < below && layers.node_count() <= node_count_max && layers.advance() {
            if layers.last().iter().any(|node| tour.is_home(*node)) {
                return Some(layers.depth());
            }
        }
        None
    }

    /// The lexicographically smallest loop through `base` of the shortest `length`.
    pub(super) fn least(&self, base: StateIx, length: usize) -> Option<Way<StateIx>> {
        let tour = Tour::new(self, base)?;
        let mut layers = Layers::new(&tour, vec![tour.start]);
        for _ in 0..length {
            layers.advance();
        }
        let home: Vec<OnLoop> = layers.last().iter().copied().filter(|node| tour.is_home(*node)).collect();
        let way = layers.least_way(self.graph, &home);
        Some(Way { nodes: way.nodes.iter().map(|node| node.state).collect(), steps: way.steps })
    }

    /// Builds a loop through `base` greedily.
    pub(super) fn any(&self, base: StateIx) -> Way<StateIx> {
        let mut needed: Vec<Need> = vec![Need::Missing, Need::Progress(base)];
        needed.extend(self.chances.iter().filter_map(|(instance, chance)| {
            let always = chance.possible_in == self.members.len();
            match (instance.level, always) {
                (Level::Strong, _) | (Level::Weak, true) => Some(Need::Taken(*instance)),
                (Level::Weak, false) => Some(Need::Impossible(*instance)),
                (Level::Nothing | Level::Progress, _) => None,
            }
        }));
        let mut way = Way { nodes: vec![base], steps: Vec::new() };
        let mut scratch = Scratch::default();
        needed.retain(|need| !self.meets(*need, base, &[], &mut scratch));
        while !needed.is_empty() {
            let errand = Errand { basin: self, needed: &needed, home: None };
            self.extend_way(&mut way, &errand);
            for (from, step) in way.nodes.iter().zip(&way.steps) {
                self.graph.expand_under(*from, self.fairness, &mut scratch);
                let met: Vec<_> = scratch.obligations.met_by(*step).collect();
                let target = scratch.targets[*step];
                needed.retain(|need| !self.meets(*need, target, &met, &mut scratch));
            }
        }
        if way.steps.is_empty() || way.nodes.last() != Some(&base) {
            self.extend_way(&mut way, &Errand { basin: self, needed: &[], home: Some(base) });
        }
        way
    }

    /// Appends the smallest shortest path that completes `errand`.
    fn extend_way(&self, way: &mut Way<StateIx>, errand: &Errand<'_, 'a>) {
        let here = *way.nodes.last().expect("a way has a start");
        let mut layers = Layers::new(errand, vec![(here, false)]);
        let done = loop {
            let more = layers.advance();
            let done: Vec<(StateIx, bool)> = layers.last().iter().copied().filter(|(_, done)| *done).collect();
            if !done.is_empty() {
                break done;
            }
            assert!(more, "in a fair component everything that is needed can be reached");
        };
        let more = layers.least_way(self.graph, &done);
        way.nodes.extend(more.nodes[1..].iter().map(|(state, _)| *state));
        way.steps.extend(more.steps);
    }

    /// The steps from a state that stay in the component: the index, the target, and the obligations that it meets.
    fn inner_steps(&self, state: StateIx, scratch: &mut Scratch) -> Vec<(usize, StateIx, Vec<Obligation>)> {
        self.graph.expand_under(state, self.fairness, scratch);
        let inner = scratch.targets.iter().enumerate().filter(|(_, target)| self.contains(**target));
        inner.map(|(index, target)| (index, *target, scratch.obligations.met_by(index).collect())).collect()
    }

    /// Whether a step to `state` that has `met` these obligations meets a need.
    fn meets(&self, need: Need, state: StateIx, met: &[Obligation], scratch: &mut Scratch) -> bool {
        match need {
            Need::Missing => self.marks.is_missing(state),
            Need::Progress(base) => self.progresses(base, state),
            Need::Taken(instance) => met.contains(&instance),
            Need::Impossible(instance) => {
                if met.contains(&instance) {
                    return true;
                }
                self.graph.load_obligations(state, self.fairness, scratch);
                !scratch.obligations.owed().contains(&instance)
            }
        }
    }
}

/// What a loop needs to be a fair counterexample.
#[derive(Clone, Copy, Debug)]
enum Need {
    Missing,
    /// A change from the start of the loop.
    Progress(StateIx),
    Taken(Obligation),
    Impossible(Obligation),
}

/// A search for the next obligation, or for the start of the loop.
struct Errand<'t, 'a> {
    basin: &'t Basin<'a>,
    needed: &'t [Need],
    home: Option<StateIx>,
}

impl Walk for Errand<'_, '_> {
    type Node = (StateIx, bool);

    fn state(&self, node: Self::Node) -> StateIx {
        node.0
    }

    fn edges(&self, (state, done): Self::Node, scratch: &mut Scratch, edges: &mut Vec<(usize, Self::Node)>) {
        if done {
            return;
        }
        for (index, target, met) in self.basin.inner_steps(state, scratch) {
            let is_done = self.needed.iter().any(|need| self.basin.meets(*need, target, &met, scratch));
            edges.push((index, (target, is_done || self.home == Some(target))));
        }
    }
}

/// The paths through a component from `base`, with their obligations.
struct Tour<'t, 'a> {
    basin: &'t Basin<'a>,
    bit_of: &'t HashMap<Obligation, u32, FxBuildHasher>,
    /// The bits of weakly fair instances.
    weak: u64,
    base: StateIx,
    start: OnLoop,
}

impl<'t, 'a> Tour<'t, 'a> {
    fn new(basin: &'t Basin<'a>, base: StateIx) -> Option<Self> {
        let bit_of = basin.bit_of.as_ref()?;
        let weak = bit_of.iter().filter(|(it, _)| it.level == Level::Weak).map(|(_, bit)| 1 << bit).sum();
        let start = OnLoop { state: base, owed: MISSING_BIT | PROGRESS_BIT, paid: 0 };
        let mut tour = Self { basin, bit_of, weak, base, start };
        let possible = tour.station(base, &mut Scratch::default()).possible;
        // A weakly fair instance matters only if it is enabled everywhere, including here.
        tour.start.owed |= possible & weak;
        tour.start = tour.seen(tour.start, possible);
        Some(tour)
    }

    fn bits(&self, obligations: &[Obligation]) -> u64 {
        obligations.iter().fold(0, |bits, obligation| bits | 1 << self.bit_of[obligation])
    }

    fn station(&self, state: StateIx, scratch: &mut Scratch) -> Rc<Station> {
        let mut stations = self.basin.stations.borrow_mut();
        if stations.len() > NODES_MAX {
            stations.clear();
        }
        Rc::clone(stations.entry(state).or_insert_with(|| {
            let steps = self.basin.inner_steps(state, scratch).into_iter();
            let steps = steps.map(|(index, target, met)| (index, target, self.bits(&met))).collect();
            Rc::new(Station { possible: self.bits(scratch.obligations.owed()), steps })
        }))
    }

    /// Whether the path is back at its start with no open obligation.
    fn is_home(&self, node: OnLoop) -> bool {
        node.state == self.base && node.owed == 0 && node.paid & BEGUN_BIT != 0
    }

    /// Updates the obligations for the node's state, in which `possible` is enabled.
    fn seen(&self, mut node: OnLoop, possible: u64) -> OnLoop {
        node.owed &= !(self.weak & !possible);
        node.owed |= possible & !self.weak & !node.paid;
        if self.basin.marks.is_missing(node.state) {
            node.owed &= !MISSING_BIT;
        }
        if node.owed & PROGRESS_BIT != 0 && self.basin.progresses(self.base, node.state) {
            node.owed &= !PROGRESS_BIT;
        }
        node
    }
}

impl Walk for Tour<'_, '_> {
    type Node = OnLoop;

    fn state(&self, node: OnLoop) -> StateIx {
        node.state
    }

    fn edges(&self, node: OnLoop, scratch: &mut Scratch, edges: &mut Vec<(usize, OnLoop)>) {
        for &(index, target, met) in &self.station(node.state, scratch).steps {
            let next = OnLoop { state: target, owed: node.owed & !met, paid: node.paid | met & !self.weak | BEGUN_BIT };
            let possible = self.station(target, scratch).possible;
            edges.push((index, self.seen(next, possible)));
        }
    }
}

/// The node budget for each of `base_count` loop searches.
pub(super) fn nodes_of_loop(base_count: usize) -> usize {
    (NODES_MAX / base_count.max(1)).max(NODES_OF_LOOP_MIN)
}
