//! Which point does a search expand next?
//!
//! The points that have matched the same number of lines form a *stage*. The stages take [turns](Turns). A way to a line
//! may be a dead end, so no stage is ever given up.
//!
//! Say that the next line needs an election among five servers. Its requests and votes form a *burst*: deliveries from or
//! to one node. A run with few bursts and faults has a low *cost*. Most points on the way only combine what others have:
//! server 1 has voted, and server 4 has also timed out. A point is *novel* if it is the first of its stage with some state
//! of a node or some sent message, or with some pair of these.
//!
//! A stage has two orders. The *narrow* one has only the novel points, by their cost and their distance from the line. It
//! crosses long gaps. The *broad* one has all points, by their cost, so it makes the search complete.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use indexmap::IndexMap;
use indexmap::map::Entry;
use quorate_cluster::model::NetworkKind;
use quorate_system::rng::WalkRng;
use quorate_system::system::PropertySet;
use rustc_hash::{FxBuildHasher, FxHashSet};

use super::guide::{Edge, Guide, Point};

/// The cost of a step that begins a burst. A step within one, a tick, and an edge that a line names cost 1.
const BURST_COST: u32 = 3;
/// What a fault costs in addition, unless a line names it.
const FAULT_COST: u32 = 2;
/// In the broad order, what a point costs in addition if it is not novel.
const FAMILIAR_COST: u32 = 8;
/// In the narrow order, what a point costs in addition if only a pair is new.
const PAIR_COST: u32 = 4;
/// The shares of the broad and the narrow order in the turns of a stage.
const ORDER_WEIGHTS: [f64; 2] = [1.0, 3.0];
/// In a feature, the positions that stand for a sent message, and for one that has left the head of its queue.
const SENT: u32 = u32::MAX;
const DEQUEUED: u32 = u32::MAX - 1;

/// How the stages share the turns.
#[derive(Clone, Copy)]
pub(super) enum Turns {
    Equal,
    /// The stage before the furthest gets half as many, the one before that a third, and so on.
    MostToFurthest,
}

impl Turns {
    /// The share of a stage. The furthest has the `rank` 1.
    fn weight(self, rank: usize) -> f64 {
        match self {
            Self::Equal => 1.0,
            Self::MostToFurthest => 1.0 / rank as f64,
        }
    }
}

/// A point, with the properties that the run to it has violated. The violation may be over, so the point does not show it.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Visit {
    pub(super) point: Point,
    pub(super) violated: PropertySet,
}

/// How a visit was first reached.
#[derive(Clone, Copy, Default)]
struct Origin {
    /// The index of the visit before it, and that of the edge from there.
    parent: Option<(u32, u32)>,
    cost: u32,
    /// The node around which the latest burst runs.
    centre: Option<u32>,
    is_expanded: bool,
}

impl Origin {
    /// The cost and the burst after an edge. `is_named` is whether that edge has matched a line.
    fn after(self, guide: &Guide<'_>, edge: &Edge, is_named: bool) -> Self {
        let mut next = Self { cost: self.cost + 1, centre: self.centre, ..Self::default() };
        let Edge::Step(_, name, step) = edge else { return next };

        let ends = edge.received().map(|message| guide.cluster().behaviour().ends(message));
        let is_in_burst = ends.is_some_and(|(from, to)| [Some(from as u32), Some(to as u32)].contains(&self.centre));
        let new_centre = ends.map(|(from, _)| from).or(step.trigger.node).filter(|_| !is_in_burst);
        next.centre = new_centre.map(|node| node as u32).or(self.centre);

        if !is_named && new_centre.is_some() {
            next.cost = self.cost + BURST_COST;
        }
        if !is_named && guide.is_fault(name.kind) {
            next.cost += FAULT_COST;
        }
        next
    }
}

/// A position in a state with its word, where that of a node lacks the inbox; or [`SENT`] or [`DEQUEUED`] with a
/// message.
type Feature = (u32, u32);

/// Indices of visits, each after its rank. The least comes first.
type Queue = BinaryHeap<Reverse<([u32; 3], u32)>>;

/// What is new in a point.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Novelty {
    Feature,
    Pair,
}

#[derive(Default)]
struct Stage {
    broad: Queue,
    narrow: Queue,
    /// The pairs of features of its points. A single feature is paired with itself.
    seen: FxHashSet<[Feature; 2]>,
}

impl Stage {
    /// Notes the features of a point, and returns what is new. Its pairs without a `changed` feature are known.
    fn note(&mut self, features: &[Feature], changed: impl Iterator<Item = Feature>) -> Option<Novelty> {
        let mut has_feature = false;
        let mut has_pair = false;
        for one in changed {
            has_feature |= self.seen.insert([one, one]);
            for &other in features.iter().filter(|other| **other != one) {
                has_pair |= self.seen.insert([one.min(other), one.max(other)]);
            }
        }
        if has_feature { Some(Novelty::Feature) } else { has_pair.then_some(Novelty::Pair) }
    }
}

/// The visits of one search from the start.
pub(super) struct Frontier {
    visits: IndexMap<Visit, Origin, FxBuildHasher>,
    /// Indexed by the number of matched lines, up to the furthest stage.
    stages: Vec<Stage>,
    rng: WalkRng,
    turns: Turns,
}

impl Frontier {
    /// A frontier without visits. The seed chooses among equals.
    pub(super) fn new(seed: u64, turns: Turns) -> Self {
        Self { visits: IndexMap::default(), stages: Vec::new(), rng: WalkRng::of(seed, 0), turns }
    }

    pub(super) fn len(&self) -> usize {
        self.visits.len()
    }

    pub(super) fn visit(&self, visit_ix: usize) -> &Visit {
        self.visits.get_index(visit_ix).expect("no visit is removed").0
    }

    /// An estimate of its size. Tables and queues double when they grow.
    pub(super) fn bytes(&self) -> usize {
        let words = self.visits.first().map_or(0, |(visit, _)| size_of_val(&*visit.point.words));
        let pair_count: usize = self.stages.iter().map(|stage| stage.seen.capacity()).sum();
        self.len() * (2 * size_of::<(Visit, Origin)>() + words) + pair_count * size_of::<[Feature; 2]>()
    }

    /// Adds a visit, and returns its index if it is new. It is reached `by` an edge, which comes after the index of its
    /// source and its own index there.
    pub(super) fn add(
        &mut self,
        guide: &mut Guide<'_>,
        visit: Visit,
        by: Option<(usize, usize, &Edge)>,
    ) -> Option<usize> {
        let parent = by.map(|(parent_ix, edge_ix, _)| (parent_ix as u32, edge_ix as u32));
        let origin = by.map_or_else(Origin::default, |(parent_ix, _, edge)| {
            let is_named = self.visit(parent_ix).point.next < visit.point.next;
            self.visits[parent_ix].after(guide, edge, is_named)
        });

        let visit_ix = self.len();
        let Entry::Vacant(entry) = self.visits.entry(visit) else { return None };
        entry.insert(Origin { parent, ..origin });

        self.enqueue(guide, visit_ix, by.map(|(.., edge)| edge));
        Some(visit_ix)
    }

    /// Puts a new visit into the orders of its stage. Only the first visit has no `edge` to it.
    fn enqueue(&mut self, guide: &mut Guide<'_>, visit_ix: usize, edge: Option<&Edge>) {
        let Origin { parent, cost, .. } = self.visits[visit_ix];
        let point = &self.visit(visit_ix).point;
        let stage_ix = point.next;
        let distance = guide.distance(point);

        let features = features_of(guide, point);
        let before = parent.map(|(ix, _)| &self.visit(ix as usize).point).filter(|before| before.next == stage_ix);
        let known = before.map(|before| features_of(guide, before)).unwrap_or_default();
        let changed = features.iter().copied().filter(|feature| !known.contains(feature));

        // A message that its receiver ignores changes no node, but in a queue it lets the next one arrive.
        let has_queues = guide.cluster().environment().network == NetworkKind::Fifo;
        let dequeued = edge.and_then(Edge::received).filter(|_| has_queues).map(|message| (DEQUEUED, message));
        let sent = edge.into_iter().flat_map(Edge::sent).map(|message| (SENT, *message));

        if self.stages.len() <= stage_ix {
            self.stages.resize_with(stage_ix + 1, Stage::default);
        }
        let stage = &mut self.stages[stage_ix];
        let novelty = stage.note(&features, changed.chain(sent).chain(dequeued));

        let lot = self.rng.word() as u32;
        let surcharge = if novelty.is_some() { 0 } else { FAMILIAR_COST };
        stage.broad.push(Reverse(([cost + surcharge, distance, lot], visit_ix as u32)));
        if let Some(novelty) = novelty {
            let surcharge = if novelty == Novelty::Pair { PAIR_COST } else { 0 };
            stage.narrow.push(Reverse(([distance.saturating_add(cost + surcharge), surcharge, lot], visit_ix as u32)));
        }
    }

    /// Takes the next visit to expand. Returns `None` if all are expanded.
    pub(super) fn pop(&mut self) -> Option<usize> {
        loop {
            let mut open = self.stages.iter_mut().rev().filter(|stage| !stage.broad.is_empty()).collect::<Vec<_>>();
            let weights = Vec::from_iter((1..=open.len()).map(|rank| self.turns.weight(rank)));
            let stage = open.swap_remove(self.rng.weighted(&weights)?);

            let queue = if self.rng.weighted(&ORDER_WEIGHTS)? == 0 { &mut stage.broad } else { &mut stage.narrow };
            while let Some(Reverse((_, visit_ix))) = queue.pop() {
                if !std::mem::replace(&mut self.visits[visit_ix as usize].is_expanded, true) {
                    return Some(visit_ix as usize);
                }
            }
        }
    }

    /// The indices of the edges from the start to a visit.
    pub(super) fn edges_to(&self, visit_ix: usize) -> Vec<usize> {
        let parents = std::iter::successors(self.visits[visit_ix].parent, |(ix, _)| self.visits[*ix as usize].parent);
        let mut edge_ixs = Vec::from_iter(parents.map(|(_, edge_ix)| edge_ix as usize));
        edge_ixs.reverse();
        edge_ixs
    }
}

/// The features of the nodes and the budgets. The history combines what all nodes have done, so with it nearly every point
/// would be novel.
fn features_of(guide: &Guide<'_>, point: &Point) -> Vec<Feature> {
    let stepper = guide.cluster().stepper();
    let positions = (0..point.words.len()).filter(|position| *position != stepper.history_position());
    positions.map(|position| (position as u32, stepper.without_inbox(&point.words, position))).collect()
}
