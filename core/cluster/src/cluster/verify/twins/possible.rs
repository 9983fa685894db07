//! Finds a run of the cluster in which one node takes given steps, or similar ones.
//!
//! A path through the graph of a node may be impossible: it can take a message twice, or two messages that no run sends
//! together. A report with such a path sends its reader after a situation that never occurs.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::Arc;

use indexmap::IndexSet;
use quorate_system::system::{StepKind, Successors, Word};
use rustc_hash::FxBuildHasher;

use super::live::{LiveStep, nth_live_step, step_of};
use super::minimise::Shows;
use crate::cluster::judge::Judge;
use crate::cluster::nodes::NodeGraphs;
use crate::cluster::rules::{Merged, Rules};
use crate::cluster::steps::{Steps, read_moves};
use crate::cluster::words::Words;
use crate::model::{Environment, NetworkKind, NoOpDelivery};

/// The search gives up after this many successors and steps of live nodes.
const WORK_MAX: usize = 1 << 18;
/// The costs of a step that the node takes beside its guide, and of each step of the guide that is still to come. A
/// step of another node costs 1.
const DETOUR_COST: usize = 4;
const REMAINING_COST: usize = 8;
/// A longer path is tried on a live node only at the end of the guide.
const TRIED_STEPS_MAX: usize = 24;

/// The steps of the node since its boot.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Past {
    last: LiveStep,
    /// The number of the past before the last step.
    before: Option<usize>,
    length: usize,
    /// How many inputs of the guide are among the steps, in order.
    progress: usize,
}

/// The cluster of a search without its reductions, in which a message is gone even if it had no effect.
pub(super) struct Cluster(Steps);

impl Cluster {
    pub(super) fn new(graphs: &NodeGraphs) -> Option<Self> {
        let environment = Environment { no_op: NoOpDelivery::Consume, ..graphs.rules().environment().clone() };
        let rules = Rules::new(graphs.behaviour().outline(), &environment, Merged::default(), None).ok()?;
        let judge = Judge::new(Words::new(NodeGraphs::new(Arc::clone(graphs.behaviour()), rules))).ok()?;
        Some(Self(Steps::new(judge)))
    }

    /// The steps of a node, since its last boot, in a run in which they show something. The search is best first: it
    /// prefers the inputs of `guide`, which starts with a boot.
    pub(super) fn find(&self, guide: &[LiveStep], shows: Shows<'_>) -> Option<Vec<LiveStep>> {
        let node = guide[0].node();
        let then = |before: Option<(usize, Past)>, last: LiveStep| {
            let before = before.filter(|_| last.source().is_some());
            let (length, progress) = before.map_or((0, 0), |(_, past)| (past.length, past.progress));
            let is_guided = guide.get(progress).is_some_and(|next| next.from(0) == last.from(0));
            let before = before.map(|(number, _)| number);
            (Past { last, before, length: length + 1, progress: progress + usize::from(is_guided) }, is_guided)
        };
        let mut pasts = IndexSet::<Past, FxBuildHasher>::from_iter([then(None, LiveStep::first_boot(node)).0]);
        let mut reached = IndexSet::<_, FxBuildHasher>::from_iter([(self.0.words().initial(), 0)]);
        let mut waiting = BinaryHeap::from([Reverse((0, 0, 0))]);
        let mut is_tried = Vec::new();
        let mut work = 0;
        while let Some(Reverse((_, ix, cost))) = waiting.pop().filter(|_| work < WORK_MAX) {
            let (state, number) = reached[ix].clone();
            let past = pasts[number];
            is_tried.resize(pasts.len(), false);
            let is_due = past.length <= TRIED_STEPS_MAX || past.progress == guide.len();
            if is_due && !std::mem::replace(&mut is_tried[number], true) {
                let steps = std::iter::successors(Some(past), |past| Some(pasts[past.before?]));
                let mut path: Vec<LiveStep> = steps.map(|past| past.last).collect();
                path.reverse();
                if let Some(length) = shows(&path) {
                    return Some(path[..length].to_vec());
                }
                work += path.len();
            }
            for (next, step) in self.successors(&state, node) {
                work += 1;
                let (after, is_guided) = step.map_or((past, true), |step| then(Some((number, past)), step));
                let (ix, is_new) = reached.insert_full((next, pasts.insert_full(after).0));
                let cost = cost + if is_guided { 1 } else { DETOUR_COST };
                let estimate = cost + REMAINING_COST * (guide.len() - after.progress);
                waiting.extend(is_new.then_some(Reverse((estimate, ix, cost))));
            }
        }
        None
    }

    /// The next states, each with the handler that `node` runs for it. Handlers without any effect count too, because
    /// they can change hidden state.
    fn successors(&self, state: &[Word], node: usize) -> Vec<(Box<[Word]>, Option<LiveStep>)> {
        let Self(steps) = self;
        let mut out = Successors::default();
        let mut all = Vec::new();
        steps.successors(state, &mut out);
        for (index, successor) in out.iter().enumerate() {
            let mut next = Box::from(state);
            successor.apply(&mut next);
            all.push((next, nth_live_step(steps, state, index).filter(|step| step.node() == node)));
        }
        let has_copies = steps.rules().environment().network == NetworkKind::Duplicating;
        let may_copy = has_copies && steps.is_unrestricted(state);
        let is_free = |kind| {
            matches!(kind, StepKind::Timeout | StepKind::EarlyTimeout) || kind == StepKind::Duplicate && may_copy
        };
        let moves = steps.selected_moves(node, state[node], &|_, _| true);
        for (_, event, moves) in moves.into_iter().filter(|(kind, ..)| is_free(*kind)) {
            let graphs = steps.graphs();
            let before = steps.words().state(node, state[node]);
            let step = event.and_then(|event| step_of(graphs, &graphs.call(node, before, event)));
            // Its messages may all be in flight already.
            let keeps_state = read_moves(moves.row()).all(|step| step.word == state[node]);
            if keeps_state && all.iter().all(|(_, other)| *other != step) {
                all.push((state.into(), step));
            }
        }
        all
    }
}
