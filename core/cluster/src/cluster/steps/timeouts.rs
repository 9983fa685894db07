//! Timers that [wait for an answer](crate::cluster#timeouts).
//!
//! A row has such a timer as an early timeout, because a row knows only its own node. The whole state decides whether
//! the step is free. A fault that may have destroyed the answer turns the timer into an ordinary one, since the state
//! no longer shows the fault afterwards.
//!
//! For example, a client waits for a server that crashes. While the server is down, the timeout is free. After its
//! restart the server looks as if it might answer, although it has forgotten the request. So the restart *frees* the
//! client's timer.
//!
//! A `place` is the index of a timer among those of its node. `nodes` has the word of each node after the step so far,
//! and is edited in place.

use quorate_system::system::{StepKind, Successors, Word};

use super::Steps;
use super::answers::Wait;
use super::moves::Move;
use crate::cluster::nodes::NodeEvent;
use crate::cluster::rules::Cost;

impl Steps {
    /// Whether the answer cannot come that the timer at this place of `node` waits for.
    pub(super) fn is_timeout_free(&self, node: usize, place: u32, state: &[Word], out: &mut Successors) -> bool {
        let timer = self.graphs().lists().timers(self.words().state(node, state[node]))[place as usize].timer;
        self.awaits_unreachable(node, place, state) || !Wait::new(self, node, timer).can_be_answered(state, out)
    }

    /// Whether the timer is free, or only the limit on the states ahead says that it is not.
    pub(crate) fn may_be_unanswered(&self, node: usize, place: u32, state: &[Word]) -> bool {
        let mut out = Successors::default();
        self.is_timeout_free(node, place, state, &mut out) || out.ahead_count() > 0
    }

    /// Whether the timer may stay set on a fair loop through `state`, and need the budget there. This is for a search in
    /// which it is free wherever it [may be unanswered](Self::may_be_unanswered).
    pub(crate) fn may_be_starved(&self, node: usize, place: u32, state: &[Word]) -> bool {
        let timer = self.graphs().lists().timers(self.words().state(node, state[node]))[place as usize].timer;
        Wait::new(self, node, timer).may_loop(state, self.may_be_unanswered(node, place, state))
    }

    /// Whether the timer waits for a node that is down or cut off.
    pub(crate) fn awaits_unreachable(&self, node: usize, place: u32, state: &[Word]) -> bool {
        let words = self.words();
        let lists = self.graphs().lists();
        let split = self.layout().split_of(state);
        let timer = &lists.timers(words.state(node, state[node]))[place as usize];
        lists
            .awaited(timer)
            .iter()
            .any(|&peer| !words.state(peer, state[peer]).is_up() || self.rules().splits().separates(split, node, peer))
    }

    /// Frees the timers whose answer a step of `node` from this word shows to be in doubt: the step loses a message
    /// between the two nodes, or restarts the awaited one.
    pub(super) fn free_timers_after(&self, node: usize, word: Word, step: &Move<'_>, nodes: &mut [Word]) {
        if step.kind == StepKind::Drop {
            // The message may be a request or an answer, so either end may be the one that waits.
            let sender = self.graphs().sender(node, self.words().message_at(node, word, step.number as usize));
            self.free_timers(node, sender, nodes);
            self.free_timers(sender, node, nodes);
        } else if step.kind == StepKind::Restart {
            for other in (0..nodes.len()).filter(|other| *other != node) {
                self.free_timers(other, node, nodes);
            }
        }
    }

    /// The state after a loss between two nodes, of a message that `state` lacks. `None` if that frees no timer, or no message
    /// can be lost there.
    pub(crate) fn after_unseen_loss(&self, [one, other]: [usize; 2], state: &[Word]) -> Option<Vec<Word>> {
        let mut next = state.to_vec();
        self.free_timers(one, other, &mut next);
        self.free_timers(other, one, &mut next);

        let lossy = &self.rules().targets().lossy;
        if next == state || !(lossy[one] || lossy[other]) {
            return None;
        }
        let cost = Cost { kind: StepKind::Drop, number: 0, within: None };
        self.layout().spend(cost, state, |position, word| next[position] = word)?;
        Some(next)
    }

    /// Frees the timers that have waited across a partition which heals.
    pub(super) fn free_timers_across(&self, split: Word, nodes: &mut [Word]) {
        for node in 0..nodes.len() {
            for peer in (0..nodes.len()).filter(|peer| self.rules().splits().separates(split, node, *peer)) {
                self.free_timers(node, peer, nodes);
            }
        }
    }

    /// Turns the timers of `node` that wait for `peer` into ordinary ones.
    fn free_timers(&self, node: usize, peer: usize, nodes: &mut [Word]) {
        let graphs = self.graphs();
        let (state, inbox) = self.words().parts(node, nodes[node]);
        let timers = graphs.lists().timers(graphs.state(node, state));
        if timers.iter().any(|set| graphs.lists().awaited(set).contains(&peer)) {
            let freed = graphs.effect(node, state, NodeEvent::Unanswered(peer as u32)).state;
            nodes[node] = self.words().word(node, freed, inbox);
        }
    }
}
