//! How does a cluster prune the result of each step?
//!
//! A client's timer fires, and the client gives up a write whose answer is in flight. In a cluster that
//! [prunes](crate::cluster::rules::Merged::pruning), that one step also removes the answer, and the client lists no call. So the
//! full search visits only pruned states, and needs to know nothing about calls.

use parking_lot::Mutex;
use smallvec::SmallVec;

use super::{Calls, NoticedLosses, Pruner};
use crate::cluster::rules::message_of;
use crate::cluster::steps::{Move, Steps};
use crate::cluster::words::Words;
use crate::store::grown;
use crate::system::{Pruned, StepKind, Word};

type Nodes = SmallVec<[usize; 16]>;

impl Pruner {
    /// The pruner of a cluster whose steps prune, if they do.
    pub(in crate::cluster::steps) fn of_steps(words: &Words) -> Option<Mutex<Self>> {
        let mut pruner = Self::new(words, words.rules().pruning()?, NoticedLosses::Excluded)?;

        // These exchanges generate the symmetry.
        for members in words.rules().merged().groups.iter().flatten() {
            for pair in members.windows(2) {
                let mut images = Vec::from_iter((0..words.rules().node_count()).map(|node| node as u8));
                images.swap(pair[0], pair[1]);
                pruner.note_exchange(&images);
            }
        }
        Some(Mutex::new(pruner))
    }

    /// Whether a word has nothing to prune: its node lists no call, and gets no message that it ignores. Most steps lead only
    /// to such words.
    pub(super) fn is_tidy(&mut self, words: &Words, node: usize, word: Word) -> bool {
        if let Some(known) = *grown(&mut self.tidy[node], word as usize, || None) {
            return known;
        }

        let is_down = words.state(node, word).is_down();
        let is_dead = is_down && self.drops_dead_letters;
        let is_ignored = |flight: &u32| {
            let call = Calls::of(words.graphs()).and_then(|calls| calls.call_of(node, message_of(*flight)));
            is_dead || call.is_some_and(|call| call.is_answer && (is_down || call.tag.is_none()))
        };
        let state = words.state_number(node, word);
        let is_tidy = !words.inbox(node, word).iter().any(is_ignored) && self.pruned_state(words, node, state) == state;

        self.tidy[node][word as usize] = Some(is_tidy);
        is_tidy
    }
}

impl Steps {
    /// Prunes `nodes`, the words of the nodes after a step of `node` from `state`. Returns `false` if the step refutes a guess.
    ///
    /// Such a step has no successor. The search is void then, and must not call the model in states that no run has.
    pub(in crate::cluster::steps) fn prune_step(
        &self,
        node: usize,
        step: &Move<'_>,
        state: &[Word],
        nodes: &mut [Word],
    ) -> bool {
        let Some(mut pruner) = self.pruner.as_ref().map(Mutex::lock) else { return true };
        let refuted_before = pruner.outcome.refuted.take();
        pruner.verify_step(self.words(), node, state[node], step);

        let is_drop = step.kind == StepKind::Drop;
        if !self.may_notice_loss(state, is_drop.into()) {
            // A crash abandons calls that no word lists. And all nodes may have waited for this loss.
            let needs_pruning = |other: &usize| {
                let has_crashed = *other == node && step.kind.is_crash();
                let has_changed = nodes[*other] != state[*other];
                is_drop || has_crashed || has_changed && !pruner.is_tidy(self.words(), *other, nodes[*other])
            };
            let callers = Nodes::from_iter((0..nodes.len()).filter(needs_pruning));
            if !callers.is_empty() {
                pruner.prune_nodes(self.words(), &callers, &Nodes::from_iter(0..nodes.len()), nodes);
            }
        }

        let is_refuted = pruner.outcome.refuted.is_some();
        pruner.outcome.refuted = refuted_before.or(pruner.outcome.refuted);
        !is_refuted
    }

    /// Any state of this cluster, as its steps would leave it.
    pub(crate) fn pruned(&self, state: &[Word]) -> Box<[Word]> {
        let mut pruned = Box::<[Word]>::from(state);
        if let Some(pruner) = self.pruner.as_ref().filter(|_| !self.may_notice_loss(state, 0)) {
            let all = Nodes::from_iter(0..self.rules().node_count());
            pruner.lock().prune_nodes(self.words(), &all, &all, &mut pruned[..all.len()]);
        }
        pruned
    }

    /// What its steps have pruned so far.
    pub(crate) fn pruning_outcome(&self) -> Pruned {
        self.pruner.as_ref().map(|pruner| pruner.lock().outcome(self.words())).unwrap_or_default()
    }

    /// Each node with two of its states, of which pruning has turned the first into the second.
    pub(crate) fn pruned_states(&self) -> Vec<(usize, u32, u32)> {
        let Some(pruner) = self.pruner.as_ref().map(Mutex::lock) else { return Vec::new() };
        let all = pruner.states.iter().map(|(&(node, state), &pruned)| (node, state, pruned));
        all.filter(|(_, state, pruned)| state != pruned).collect()
    }

    /// Whether a loss that frees a timer or resets a connection is possible, after so many further losses from `state`.
    fn may_notice_loss(&self, state: &[Word], loss_count: Word) -> bool {
        let rules = self.rules();
        (rules.has_timeouts() || rules.has_connections()) && self.layout().losses_left(state) > loss_count
    }
}
