//! How does a cluster prune the result of each step?
//!
//! A client's timer fires, and the client gives up a write whose answer is in flight. In a cluster that
//! [prunes](crate::cluster::rules::Merged::pruning), that one step also removes the answer, and the client lists no call. So the
//! full search visits only pruned states, and needs to know nothing about calls.

use parking_lot::Mutex;
use quorate_system::system::{Pruned, StepKind, Word};
use smallvec::SmallVec;

use super::calls::{Sends, TakenStep};
use super::pruner::{NoticedLosses, Pruner};
use crate::cluster::rules::Rules;
use crate::cluster::words::Words;

type Nodes = SmallVec<usize, 16>;

/// The pruner of such a cluster. Only one thread searches it, so no other waits for the lock.
pub(crate) struct StepPruner(Mutex<Pruner>);

impl StepPruner {
    /// Returns `None` unless the steps of this cluster prune.
    pub(crate) fn new(words: &Words) -> Option<Self> {
        let mut pruner = Pruner::new(words, words.rules().pruning()?, NoticedLosses::Excluded)?;

        // These exchanges generate the symmetry.
        for members in words.rules().merged().groups.iter().flatten() {
            for pair in members.windows(2) {
                let mut images = Vec::from_iter((0..words.rules().node_count()).map(|node| node as u8));
                images.swap(pair[0], pair[1]);
                pruner.note_exchange(&images);
            }
        }
        Some(Self(Mutex::new(pruner)))
    }

    /// Prunes `nodes`, the words of the nodes after a step from `state`. Returns `false` if the step refutes a guess.
    ///
    /// Such a step has no successor. The search is void then, and must not call the model in states that no run has.
    pub(crate) fn prune_step(
        &self,
        words: &Words,
        step: TakenStep<impl Sends>,
        state: &[Word],
        nodes: &mut [Word],
    ) -> bool {
        let TakenStep { node, kind, .. } = step;
        let mut pruner = self.0.lock();
        let refuted_before = pruner.outcome.refuted.take();
        pruner.verify_step(words, state[node], step);

        let is_drop = kind == StepKind::Drop;
        if !may_notice_loss(words.rules(), state, is_drop.into()) {
            // A crash abandons calls that no word lists. And all nodes may have waited for this loss.
            let needs_pruning = |other: &usize| {
                let has_crashed = *other == node && kind.is_crash();
                let has_changed = nodes[*other] != state[*other];
                is_drop || has_crashed || has_changed && !pruner.is_tidy(words, *other, nodes[*other])
            };
            let callers = Nodes::from_iter((0..nodes.len()).filter(needs_pruning));
            if !callers.is_empty() {
                pruner.prune_nodes(words, &callers, &Nodes::from_iter(0..nodes.len()), nodes);
            }
        }

        let is_refuted = pruner.outcome.refuted.is_some();
        pruner.outcome.refuted = refuted_before.or(pruner.outcome.refuted);
        !is_refuted
    }

    /// Any state of the cluster, as its steps would leave it.
    pub(crate) fn prune_state(&self, words: &Words, state: &mut [Word]) {
        if !may_notice_loss(words.rules(), state, 0) {
            let all = Nodes::from_iter(0..words.rules().node_count());
            self.0.lock().prune_nodes(words, &all, &all, &mut state[..all.len()]);
        }
    }

    /// What it has pruned so far.
    pub(crate) fn outcome(&self, words: &Words) -> Pruned {
        self.0.lock().outcome(words)
    }

    /// Each node with two of its states, of which pruning has turned the first into the second.
    pub(crate) fn pruned_states(&self) -> Vec<(usize, u32, u32)> {
        let pruner = self.0.lock();
        let all = pruner.states.iter().map(|(&(node, state), &pruned)| (node, state, pruned));
        all.filter(|(_, state, pruned)| state != pruned).collect()
    }

    pub(crate) fn bytes(&self) -> usize {
        self.0.lock().bytes()
    }
}

/// Whether a loss that frees a timer or resets a connection is possible, after so many further losses from `state`.
fn may_notice_loss(rules: &Rules, state: &[Word], loss_count: Word) -> bool {
    (rules.has_timeouts() || rules.has_connections()) && rules.layout().losses_left(state) > loss_count
}
