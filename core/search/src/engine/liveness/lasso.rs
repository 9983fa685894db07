//! Which is the shortest fair loop through a given state, its *base*, that misses the goal?
//!
//! Where affordable, the total length of stem and loop is minimal. For each possible start of a loop, nearest first,
//! the search finds the shortest loop that meets all fairness obligations. A weakly fair instance enabled at the start
//! must be taken or be disabled somewhere on the loop. A strongly fair instance enabled anywhere on the loop must be
//! taken. If that search is too large, a loop is built greedily and may not be the shortest.
//!
//! An *instance* is one message, timer or choice, and an [`Obligation`] is an instance with its level of fairness. The
//! exact search, a [`Tour`], is breadth first over states with the obligations that the path still *owes*. Suppose that
//! the component is `B ⇄ A ⇄ C`, and that a weakly fair timer is enabled everywhere and fires from `A` to `C`:
//!
//! | path from the base `A` | owes | is a fair loop |
//! |---|---|---|
//! | `A` | the timer | no, it has no step |
//! | `A B A` | the timer | no |
//! | `A C A` | nothing | yes |
//!
//! The greedy search lists the [`Need`]s of the whole component, walks to the nearest one until none is left, and then
//! returns to the base.

use std::cell::RefCell;
use std::rc::Rc;

use hashbrown::HashMap;
use quorate_system::system::{Fairness, Level, Obligation};
use rustc_hash::FxBuildHasher;

use super::fair::{Chances, Component};
use super::graph::{Graph, Scratch, StateIx};
use super::region::Marks;
use super::ways::{Layers, Nodes, Walk, Way};

/// Node budget for all loop searches at one depth.
const NODES_MAX: usize = 200_000;
/// Node budget for a better counterexample than the first. Without it, each state of a long loop would walk that loop.
pub(super) const NODES_IN_ALL_MAX: usize = 10 * NODES_MAX;
/// Minimum node budget for one loop search.
const NODES_OF_LOOP_MIN: usize = 200;

/// A component that contains a fair infinite run.
pub(super) struct Basin<'a> {
    pub(super) graph: &'a Graph<'a>,
    pub(super) marks: &'a Marks,
    pub(super) fairness: Fairness,
    members: Nodes<StateIx>,
    /// For each obligation: in how many of the members it is enabled.
    chances: Chances,
    /// A bit index for each weakly or strongly fair instance. `None` if there are too many.
    bit_of: Option<HashMap<Obligation, u32, FxBuildHasher>>,
    /// The searches for loops visit a state many times, with different obligations.
    stations: RefCell<HashMap<StateIx, Rc<Station>, FxBuildHasher>>,
}

/// A state of a component. Sets of obligations are bits.
struct Station {
    /// The obligations that are enabled in it.
    possible: u64,
    /// Each step within the component: its index, its target, and the obligations that it meets.
    steps: Vec<(usize, StateIx, u64)>,
}

/// The low bits of a set are for obligations of fairness. The two highest have the meanings below.
const OBLIGATION_BITS: usize = 62;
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
    /// What the path must still do to be a counterexample.
    owed: u64,
    /// The strong obligations that the path has taken, and so never owes again.
    paid: u64,
}

impl<'a> Basin<'a> {
    /// Prepares a fair component for searches. With more obligations than bits, only the greedy one applies.
    pub(super) fn new(graph: &'a Graph<'a>, marks: &'a Marks, component: Component) -> Self {
        let Component { members, chances, fairness } = component;
        let fits = chances.len() <= OBLIGATION_BITS;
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
    ///
    /// It is if nothing has that level, or if the states differ in more than messages, timers and clocks.
    fn progresses(&self, base: StateIx, state: StateIx) -> bool {
        self.fairness.while_idle() == self.fairness
            || !self.graph.system.internals().idling.is_idle(&self.graph.words(base), &self.graph.words(state))
    }

    pub(super) fn members(&self) -> &Nodes<StateIx> {
        &self.members
    }

    pub(super) fn contains(&self, state: StateIx) -> bool {
        self.members.contains(&state)
    }

    /// The length of the shortest loop through `base`, if it is less than `below` and is found within the node budget.
    /// Adds the nodes that it visits to `spent`.
    pub(super) fn shortest(
        &self,
        base: StateIx,
        below: usize,
        node_count_max: usize,
        spent: &mut usize,
    ) -> Option<usize> {
        let tour = Tour::new(self, base)?;
        let mut layers = Layers::new(&tour, vec![tour.start]);

        // Each layer has the paths that are one step longer, so the first that is home is a shortest one.
        while layers.depth() + 1 < below && layers.node_count() <= node_count_max && layers.advance() {
            *spent += layers.last().len();
            if layers.last().iter().any(|node| tour.is_home(*node)) {
                return Some(layers.depth());
            }
        }
        None
    }

    /// The lexicographically smallest loop through `base`, of the `length` that [`shortest`](Self::shortest) has
    /// returned. It repeats that search, whose layers were not kept.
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

    /// Builds a fair loop through `base` greedily. Each errand meets at least one need, and a need stays met however
    /// the loop continues.
    pub(super) fn any(&self, base: StateIx) -> Way<StateIx> {
        let mut way = Way { nodes: vec![base], steps: Vec::new() };
        let mut scratch = Scratch::default();
        let mut needed = self.needs(base);
        needed.retain(|need| !self.meets(*need, base, &[], &mut scratch));

        while !needed.is_empty() {
            let earlier_count = way.steps.len();
            self.extend_way(&mut way, &Errand { basin: self, needed: &needed, home: None });
            for (from, step) in way.nodes.iter().zip(&way.steps).skip(earlier_count) {
                self.graph.expand_under(*from, self.fairness, &mut scratch);
                let met: Vec<_> = scratch.obligations.met_by(*step).collect();
                let target = scratch.targets[*step];
                needed.retain(|need| !self.meets(*need, target, &met, &mut scratch));
            }
        }

        // A loop has a step, even if the base alone meets all needs.
        if way.steps.is_empty() || way.nodes.last() != Some(&base) {
            self.extend_way(&mut way, &Errand { basin: self, needed: &[], home: Some(base) });
        }
        debug_assert_eq!(way.nodes.last(), Some(&base), "a loop ends at its base");
        way
    }

    /// What makes a loop through `base` a counterexample, whichever members it visits. The component is fair, so each
    /// need can be met inside it.
    fn needs(&self, base: StateIx) -> Vec<Need> {
        let mut needs = vec![Need::Missing, Need::Progress(base)];
        for (&obligation, chance) in &self.chances {
            let is_always_enabled = chance.possible_in == self.members.len();
            match obligation.level {
                Level::Weak if !is_always_enabled => needs.push(Need::TakenOrDisabled(obligation)),
                Level::Weak | Level::Strong => needs.push(Need::Taken(obligation)),
                Level::Nothing | Level::Progress => {}
            }
        }
        needs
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

        // The first node of the new part is the last of the old.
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
            Need::TakenOrDisabled(instance) => {
                if met.contains(&instance) {
                    return true;
                }
                self.graph.load_obligations(state, self.fairness, scratch);
                scratch.obligations.owed().binary_search(&instance).is_err()
            }
        }
    }
}

/// What a loop needs to be a fair counterexample.
#[derive(Clone, Copy, Debug)]
enum Need {
    /// A state that misses the goal.
    Missing,
    /// A change from the start of the loop.
    Progress(StateIx),
    /// A step that meets the obligation.
    Taken(Obligation),
    /// A step that meets the weak obligation, or a state that does not owe it.
    TakenOrDisabled(Obligation),
}

/// A search for the next obligation, or for the start of the loop.
struct Errand<'t, 'a> {
    basin: &'t Basin<'a>,
    needed: &'t [Need],
    home: Option<StateIx>,
}

impl Walk for Errand<'_, '_> {
    /// A state, and whether the step into it has completed the errand.
    type Node = (StateIx, bool);

    fn state(&self, node: Self::Node) -> StateIx {
        node.0
    }

    /// The steps within the component. A path ends with the first that meets any need, or arrives at home.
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
    /// The search for loops through `base`. `None` if the obligations do not fit into bits.
    fn new(basin: &'t Basin<'a>, base: StateIx) -> Option<Self> {
        let bit_of = basin.bit_of.as_ref()?;
        let weak = bit_of.iter().filter(|(it, _)| it.level == Level::Weak).map(|(_, bit)| 1 << bit).sum();
        let start = OnLoop { state: base, owed: MISSING_BIT | PROGRESS_BIT, paid: 0 };
        let mut tour = Self { basin, bit_of, weak, base, start };

        let possible = tour.station(base, &mut Scratch::default()).possible;
        // A weakly fair instance matters only if it is enabled everywhere, including here.
        tour.start.owed |= possible & weak;
        tour.start = tour.entered(tour.start, possible);
        Some(tour)
    }

    /// Obligations of the component as a set of bits.
    fn bits(&self, obligations: &[Obligation]) -> u64 {
        obligations.iter().fold(0, |bits, obligation| bits | 1 << self.bit_of[obligation])
    }

    /// The obligations and inner steps of a state. They do not depend on the base, so all tours share one cache, which
    /// is emptied when it is large.
    fn station(&self, state: StateIx, scratch: &mut Scratch) -> Rc<Station> {
        let mut stations = self.basin.stations.borrow_mut();
        if stations.len() > NODES_MAX {
            stations.clear();
        }

        // `inner_steps` leaves the obligations of the state in `scratch`.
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

    /// Updates what a path owes when it enters the node's state, in which the obligations `possible` are enabled.
    fn entered(&self, mut node: OnLoop, possible: u64) -> OnLoop {
        // One state without a weak obligation settles it. One state with a strong obligation raises it.
        let disabled_weak = self.weak & !possible;
        let unpaid_strong = possible & !self.weak & !node.paid;
        node.owed = (node.owed & !disabled_weak) | unpaid_strong;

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
            // A weak obligation is raised only at the base, so recording its payment would only multiply the nodes.
            let paid = node.paid | (met & !self.weak) | BEGUN_BIT;
            let next = OnLoop { state: target, owed: node.owed & !met, paid };
            let possible = self.station(target, scratch).possible;
            edges.push((index, self.entered(next, possible)));
        }
    }
}

/// The node budget for each of `base_count` loop searches.
pub(super) fn nodes_of_loop(base_count: usize) -> usize {
    (NODES_MAX / base_count.max(1)).max(NODES_OF_LOOP_MIN)
}
