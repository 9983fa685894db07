//! Labels steps with threads, local transitions and weights, for random walks.

use super::Steps;
use super::global::GlobalStep;
use super::moves::{Move, corrupted, read_moves};
use crate::cluster::nodes::NodeEvent;
use crate::cluster::rules::message_of;
use crate::system::{Label, StepKind, Successors, Word};

impl Steps {
    /// See [`TransitionSystem::labelled`](crate::system::TransitionSystem::labelled).
    pub(crate) fn labelled(&self, state: &[Word], out: &mut Successors, labels: &mut Vec<Label>) {
        out.clear();
        labels.clear();
        for node in 0..self.rules().node_count() {
            for step in read_moves(self.moves(node, state[node])) {
                if self.apply(node, &step, state, out) {
                    // A timer that waits for an answer is a fault only in some states.
                    let is_free = step.kind == StepKind::EarlyTimeout && out.kind(out.len() - 1) == StepKind::Timeout;
                    let step = if is_free { step.begun_as(StepKind::Timeout) } else { step };
                    labels.push(self.label(node, &step, state[node]));
                }
            }
        }
        for step in self.global_steps(state) {
            if self.apply_global(step, state, out) {
                labels.push(self.global_label(step));
            }
        }
        self.cut_if_time_stops(state, out);
    }

    /// The world is one more thread, after all nodes and channels.
    fn global_label(&self, step: GlobalStep) -> Label {
        let (count, kind) = (self.rules().node_count(), step.kind());
        let number = match step {
            GlobalStep::Partition(split) => split,
            GlobalStep::Heal | GlobalStep::Tick => 0,
            GlobalStep::Gain(node) | GlobalStep::Lose(node) => node as u32,
        };
        let thread = (count * (1 + count) * 2 + usize::from(kind.is_fault())) as u32;
        Label { thread, local: [(count as u32) << 8 | kind.action_kind() as u32, 0, number], weight: 1.0 }
    }

    fn label(&self, node: usize, step: &Move<'_>, word: Word) -> Label {
        let state = self.words().state_number(node, word);
        let event = self.event(node, step, word);
        let code = match (event, step.kind) {
            (Some(event), _) => event.code(),
            // A drop is not an event of the node. Identify it by message, because its inbox position depends on
            // interning order and so on threads.
            (None, StepKind::Drop) => message_of(self.words().inbox(node, word)[step.number as usize]),
            (None, _) => step.number,
        };
        // The protocol does not set the weights of faults.
        let reason = event
            .and_then(|event| self.graphs().reason(&self.graphs().call(node, self.graphs().state(node, state), event)));
        let weight = reason.map_or(1.0, |reason| self.graphs().behaviour().weight(node, reason));
        Label {
            thread: self.thread(node, step, word),
            local: [(node as u32) << 8 | step.kind.action_kind() as u32, state, code],
            weight: if weight.is_finite() { weight.max(0.0) } else { 0.0 },
        }
    }

    /// Nodes come first, then channels by sender and receiver; each has a second thread for its faults.
    fn thread(&self, node: usize, step: &Move<'_>, word: Word) -> u32 {
        use StepKind::*;
        let count = self.rules().node_count();
        let sender = |place| self.graphs().sender(node, self.words().message_at(node, word, place));
        let place = match step.kind {
            Timeout | Choose | Restart | Resume | Crash | LoseSave | TearSave | Pause => node,
            FailSave | PowerFailure | EarlyTimeout => node,
            Deliver | Drop | Duplicate => count * (1 + sender(step.number as usize)) + node,
            Corrupt => count * (1 + sender(corrupted(step.number).0)) + node,
            Heal | Tick | Partition | Drift => {
                unreachable!("not a step of a node")
            }
        };
        (place * 2 + usize::from(step.kind.is_fault())) as u32
    }

    /// What happens to `node` in a step; `None` if none of its code runs: a message is
    /// lost, or the node pauses or resumes.
    pub(crate) fn event(&self, node: usize, step: &Move<'_>, word: Word) -> Option<NodeEvent> {
        let Some((within, place)) = step.within.and_then(|within| Some((within, within.place?))) else {
            return self.event_of(node, step.kind, step.number, word);
        };
        let begun = self.event_of(node, within.kind, within.number, word)?;
        Some(self.graphs().crash_at(node, begun, place))
    }

    fn event_of(&self, node: usize, kind: StepKind, number: u32, word: Word) -> Option<NodeEvent> {
        match kind {
            StepKind::Deliver | StepKind::Duplicate => {
                Some(NodeEvent::Deliver(self.words().message_at(node, word, number as usize)))
            }
            StepKind::Timeout | StepKind::EarlyTimeout => Some(NodeEvent::Timeout(number)),
            StepKind::Choose | StepKind::FailSave => Some(NodeEvent::Choose(number)),
            StepKind::Restart => Some(NodeEvent::Restart),
            StepKind::Crash | StepKind::LoseSave | StepKind::TearSave | StepKind::PowerFailure => {
                Some(NodeEvent::Crash)
            }
            StepKind::Corrupt => {
                let (place, payload) = corrupted(number);
                let message = self.words().message_at(node, word, place);
                Some(NodeEvent::Deliver(self.graphs().corrupted(node, message)[payload]))
            }
            StepKind::Drop | StepKind::Pause | StepKind::Resume => None,
            StepKind::Heal | StepKind::Tick | StepKind::Partition | StepKind::Drift => {
                unreachable!("not a step of a node")
            }
        }
    }
}
