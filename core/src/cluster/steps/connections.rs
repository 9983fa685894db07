//! The steps of a protocol with connections. They depend on several inboxes, so none of them takes a shortcut.

use smallvec::SmallVec;

use super::Steps;
use super::moves::Move;
use crate::cluster::rules::{FAILED_SAVE, WHOLE};
use crate::system::{ActionKind, Successors, Word};

impl Steps {
    /// Edits the words of the nodes for a step of `node`.
    #[cold]
    pub(super) fn edit_connected(&self, node: usize, step: &Move<'_>, state: &[Word], out: &mut Successors) {
        let (words, split) = (self.words(), self.layout().split_of(state));
        let mut next = SmallVec::<[Word; 8]>::from_slice(&state[..self.rules().node_count()]);
        next[node] = step.word;
        for (receiver, bundle) in step.sends() {
            if self.graphs().connections().notice(node, receiver).is_some() {
                if !words.awaits_notice(node, state[node], receiver, step.place()) {
                    next[receiver] = words.put(receiver, next[receiver], bundle);
                }
            } else if split == WHOLE || !self.is_lost_between(split, node, receiver) {
                next[receiver] = words.add(receiver, next[receiver], bundle);
            }
        }
        match step.kind {
            ActionKind::Drop => {
                let sender = self.graphs().sender(node, words.message_at(node, state[node], step.number as usize));
                if self.graphs().connections().notice(node, sender).is_some() {
                    self.reset(&mut next, node, sender);
                }
            }
            ActionKind::LoseSave if step.number >= FAILED_SAVE => {}
            ActionKind::Crash | ActionKind::LoseSave | ActionKind::TearSave => {
                for peer in self.graphs().connections().peers(node) {
                    next[node] = words.without_messages_of(node, next[node], peer);
                    next[peer] = words.with_notice(peer, next[peer], node);
                }
            }
            _ => {}
        }
        edit_nodes(state, &next, out);
    }

    /// Resets the connections of which a new partition cuts a direction.
    pub(super) fn reset_across(&self, split: Word, nodes: &mut [Word]) {
        let splits = self.rules().splits();
        for &(one, other) in &self.graphs().behaviour().outline().connections {
            if !splits.connects(split, one, other) || !splits.connects(split, other, one) {
                self.reset(nodes, one, other);
            }
        }
    }

    /// Loses what is in flight on a connection, and gives both ends a notice.
    fn reset(&self, nodes: &mut [Word], one: usize, other: usize) {
        for (node, peer) in [(one, other), (other, one)] {
            let emptied = self.words().without_messages_of(node, nodes[node], peer);
            nodes[node] = self.words().with_notice(node, emptied, peer);
        }
    }
}

/// Edits the words of the nodes that differ.
pub(super) fn edit_nodes(state: &[Word], nodes: &[Word], out: &mut Successors) {
    for (node, word) in nodes.iter().enumerate().filter(|(node, word)| state[*node] != **word) {
        out.edit(node, *word);
    }
}
