//! What deadlocks and liveness need to know of steps: their fairness instances, and whether they change a node.

use super::Steps;
use super::moves::{Delivery, Move, corrupted, read_moves};
use crate::cluster::rules::message_of;
use crate::system::{FairInstance, FairInstances, StepKind, Successors, Word};

impl Steps {
    /// See [`TransitionSystem::fair_instances`](crate::system::TransitionSystem::fair_instances).
    pub(crate) fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        out.taken_by.clear();
        out.ruled_out.clear();
        let mut steps = Successors::default();
        let instance =
            |kind: StepKind, node: usize, number| FairInstance { kind: kind.action_kind(), node: node as u32, number };
        for node in 0..self.rules().node_count() {
            let numbers = self.instance_numbers(node, state[node]);
            for (step, &number) in read_moves(self.moves(node, state[node])).zip(numbers) {
                if self.apply(node, &step, state, &mut steps) {
                    // A further copy is an arrival of its message, even where it is not required.
                    let kind = if step.delivery == Delivery::Again { StepKind::Deliver } else { step.kind };
                    out.taken_by.push(instance(kind, node, number));
                }
            }
        }
        for step in self.global_steps(state) {
            if self.apply_global(step, state, &mut steps) {
                out.taken_by.push(instance(step.kind(), self.rules().node_count(), 0));
            }
        }
    }

    /// The kind of a step. A further copy is a fault, unless the sender retransmits the message.
    pub(super) fn kind_of(&self, node: usize, step: &Move<'_>, state: &[Word]) -> StepKind {
        let message = || self.words().message_at(node, state[node], step.number as usize);
        let is_retransmitted = step.delivery == Delivery::Again && self.is_retransmitted(state, node, message());
        if is_retransmitted { StepKind::Deliver } else { step.kind }
    }

    /// Whether the sender of a message to `node` [retransmits](crate::model::Retransmission) it in this state.
    pub(crate) fn is_retransmitted(&self, state: &[Word], node: usize, message: u32) -> bool {
        let from = self.graphs().sender(node, message);
        let sender = self.words().state(from, state[from]);
        let is_possible = self.rules().inbox().keeps_delivered && sender.is_going();
        let Some(sender) = sender.actor_state().filter(|_| is_possible) else { return false };
        self.graphs().retransmits(node, sender, message)
    }

    /// For each move of `node` with this word, in their order: which of the node's messages, timers or choices it
    /// is about, by a number that is the same in every state.
    fn instance_numbers(&self, node: usize, word: Word) -> &[u32] {
        use StepKind::*;
        self.instances[node].get_or_set(word as usize, || {
            let (state, inbox) = (self.words().state(node, word), self.words().inbox(node, word));
            let number = |kind, number: u32| match kind {
                Deliver | Duplicate | Drop => message_of(inbox[number as usize]),
                Timeout | EarlyTimeout => self.graphs().lists().timers(state)[number as usize].timer,
                Choose => self.graphs().lists().option(state, number).expect("the option index is in range").0.key,
                Corrupt => message_of(inbox[corrupted(number).0]),
                Restart | Resume | Crash | LoseSave | TearSave | Pause | FailSave | PowerFailure => 0,
                Heal | Tick | Partition | Drift => {
                    unreachable!("not a step of a node")
                }
            };
            read_moves(self.moves(node, word)).map(|step| number(step.kind, step.number)).collect()
        })
    }

    /// Whether a move changes its node, and is enabled in every [unrestricted](Self::is_unrestricted) state.
    pub(crate) fn changes_for_free(&self, node: usize, word: Word, step: &Move<'_>) -> bool {
        let is_free = matches!(step.kind, StepKind::Deliver | StepKind::Timeout | StepKind::Choose);
        is_free && step.delivery == Delivery::Plain && self.words().differs(node, word, step.word)
    }

    /// A quick test: `true` only if a step that is no fault changes a node.
    pub(crate) fn surely_changes(&self, state: &[Word]) -> bool {
        let changes = |(node, &word): (usize, &Word)| {
            // Looking at a node whose moves are not cached would fill its cache.
            self.graphs().is_cached(node)
                && read_moves(self.moves(node, word)).any(|step| self.changes_for_free(node, word, &step))
        };
        self.is_unrestricted(state) && state[..self.rules().node_count()].iter().enumerate().any(changes)
    }
}
