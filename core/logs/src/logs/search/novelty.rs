//! An order of points that prefers those with something new in them, as in the width-based search of planners.
//!
//! Several steps of several nodes may be needed before a node comes any nearer to its line. Most states on the way only
//! combine what other states have, and their number is exponential. This order has a point only if it is the first with
//! some state of a node, some message, or some pair of these. The other orders keep the search complete.
//!
//! Among equals the latest point comes first, because it has most of what earlier steps have prepared.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use quorate_system::system::Word;
use rustc_hash::FxHashSet;

use crate::logs::model::Model;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Feature {
    /// A node, and its state unless it is down.
    State(u32, Option<u32>),
    Sent(u32),
}

#[derive(Default)]
pub(super) struct Novelty {
    features: FxHashSet<Feature>,
    pairs: FxHashSet<[Feature; 2]>,
    /// The distance from the line, what is new, and the index of each point.
    queue: BinaryHeap<(Reverse<u32>, New, usize)>,
}

/// What is new in a point. The greater comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum New {
    Pair,
    Feature,
}

impl Novelty {
    /// Notes the states of the nodes, and the messages that were just sent.
    pub(super) fn note(&mut self, model: &Model, words: &[Word], sent: &[u32]) -> Option<New> {
        let state = |node| Feature::State(node as u32, model.cluster.stepper().state_of_actor(words, node));
        let states: Vec<Feature> = model.nodes(None).map(state).collect();
        let before = (self.features.len(), self.pairs.len());
        for (ix, feature) in states.iter().copied().chain(sent.iter().copied().map(Feature::Sent)).enumerate() {
            self.features.insert(feature);
            self.pairs.extend(states.iter().take(ix).map(|other| [*other, feature]));
        }
        if self.features.len() > before.0 {
            Some(New::Feature)
        } else {
            (self.pairs.len() > before.1).then_some(New::Pair)
        }
    }

    pub(super) fn push(&mut self, distance: u32, new: New, point_ix: usize) {
        self.queue.push((Reverse(distance), new, point_ix));
    }

    pub(super) fn pop(&mut self) -> Option<usize> {
        self.queue.pop().map(|(.., point_ix)| point_ix)
    }
}
