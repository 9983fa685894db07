//! Walks in bursts, which find bugs that need several rounds of a protocol.
//!
//! A *burst* is any one step of a node, its *origin*, and then the messages that this causes, as far as they go to a
//! random set of *listeners*. So a burst is often a whole election or a whole commit among some of the nodes, which a
//! uniform walk hardly ever completes. The messages to the others stay in flight, and may begin a later burst.

use quorate_system::rng::WalkRng;
use quorate_system::system::{Label, StepKind, Successors};
use rustc_hash::FxHashSet;

/// One in so many messages ends its burst early.
const CUT_ODDS: usize = 16;

/// The current burst of a walk, and the walk's habits.
pub struct Burst {
    node_count: usize,
    origin: usize,
    /// A bit for each node, modulo the width.
    listeners: u64,
    /// One in so many bursts has a new origin and new listeners.
    redraw_odds: usize,
    /// One in so many bursts may begin with a fault.
    fault_odds: usize,
}

impl Burst {
    pub fn new(node_count: usize, rng: &mut WalkRng) -> Self {
        let redraw_odds = [1, 1, 1, 2, 4, 8][rng.below(6)];
        let fault_odds = 1 << rng.below(4);

        let mut burst = Self { node_count, origin: 0, listeners: 0, redraw_odds, fault_odds };
        burst.draw(rng);
        burst
    }

    /// The steps of a walk that only looks for bugs. Most bugs need few, and a new walk has new habits.
    pub fn length(rng: &mut WalkRng) -> usize {
        if rng.below(16) == 0 { 240 } else { 60 }
    }

    fn draw(&mut self, rng: &mut WalkRng) {
        // Each node listens with a probability of one half, or each with three quarters.
        self.listeners = if rng.below(2) == 0 { rng.word() } else { rng.word() | rng.word() };
        self.origin = rng.below(self.node_count);
    }

    pub fn listens(&self, node: usize) -> bool {
        self.listeners >> (node % 64) & 1 == 1
    }

    /// Takes the next message of this burst. `None` if the burst ends, and then `pending` is empty.
    pub fn next_of<T>(&self, pending: &mut Vec<T>, rng: &mut WalkRng) -> Option<T> {
        if pending.is_empty() || rng.below(CUT_ODDS) == 0 {
            pending.clear();
            return None;
        }
        Some(pending.swap_remove(rng.below(pending.len())))
    }

    /// Begins a burst. Returns whether its first step may be a fault, and the nodes in the order in which they are
    /// asked for that step.
    pub fn begin(&mut self, rng: &mut WalkRng) -> (bool, impl Iterator<Item = usize> + use<>) {
        if rng.below(self.redraw_odds) == 0 {
            self.draw(rng);
        }
        (rng.below(self.fault_odds) == 0, (self.origin..self.node_count).chain(0..self.origin))
    }

    /// Makes the node that takes the first step the origin.
    pub fn move_to(&mut self, node: usize) {
        (self.origin, self.listeners) = (node, self.listeners | 1 << (node % 64));
    }
}

/// Bursts in any system. A message counts as caused by a step if it could not be delivered before that step, and the
/// network and the clock are one more node.
#[derive(Default)]
pub(super) struct Bursting {
    burst: Option<Burst>,
    /// The deliveries of the last state, by node and message.
    known: FxHashSet<(usize, u32)>,
    pending: Vec<(usize, u32)>,
}

impl Bursting {
    /// The index of the next step. There must be one.
    pub(super) fn choose(&mut self, successors: &Successors, labels: &[Label], rng: &mut WalkRng) -> usize {
        let kinds: Vec<StepKind> = successors.iter().map(|successor| successor.kind).collect();
        let delivery = |ix: usize| (kinds[ix] == StepKind::Deliver).then(|| (labels[ix].node(), labels[ix].local[2]));
        let deliveries = || (0..labels.len()).filter_map(delivery);
        self.pending.extend(deliveries().filter(|delivery| self.burst.is_some() && !self.known.contains(delivery)));
        self.known = deliveries().collect();
        let node_count = labels.iter().map(|label| label.node() + 1).max().unwrap_or(1);
        let burst = self.burst.get_or_insert_with(|| Burst::new(node_count, rng));
        burst.node_count = burst.node_count.max(node_count);
        while let Some(next) = burst.next_of(&mut self.pending, rng) {
            if let Some(ix) = (0..labels.len()).find(|ix| burst.listens(next.0) && delivery(*ix) == Some(next)) {
                return ix;
            }
        }
        let (may_fail, origins) = burst.begin(rng);
        for node in origins {
            let is_first = |ix: &usize| labels[*ix].node() == node && (may_fail || !kinds[*ix].is_fault());
            let steps: Vec<usize> = (0..labels.len()).filter(is_first).collect();
            if !steps.is_empty() {
                burst.move_to(node);
                return steps[rng.below(steps.len())];
            }
        }
        rng.below(labels.len())
    }
}
