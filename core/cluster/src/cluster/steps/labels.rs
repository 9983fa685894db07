//! Labels steps with threads, local transitions and weights, for random walks.
//!
//! A walk gives priorities to *threads*, prefers *local transitions* that it has not seen, and draws steps by *weight*.
//! Each node, each channel and the environment is a *source* of steps. Source `s` has the thread `2s`, and `2s + 1` for
//! its faults. With two nodes:
//!
//! | source | 0, 1 | 2, 3 | 4, 5 | 6 |
//! |---|---|---|---|---|
//! | is | the nodes | the channels from node 0 to each node | those from node 1 | the environment |
//!
//! A local transition is three numbers: the node with the kind of action, the node's state, and the event. So it is the
//! same whatever the other nodes do.
//!
//! The `number` of a move is the place of its message in the inbox of the node's word, or the index of its timer or
//! option.

use quorate_system::system::{Label, StepKind, Successors, Word};

use super::Steps;
use super::global::GlobalStep;
use super::moves::{Move, corrupted, read_moves};
use crate::cluster::nodes::NodeEvent;
use crate::cluster::rules::message_of;

impl Steps {
    /// Computes the successors of a state in their usual order, and one label for each. A move that adds no successor
    /// gets no label.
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

    /// The label of a global step. The environment counts as one more node, which has no state.
    fn global_label(&self, step: GlobalStep) -> Label {
        let count = self.rules().node_count();
        let kind = step.kind();
        let number = match step {
            GlobalStep::Partition(split) => split,
            GlobalStep::Heal | GlobalStep::Tick => 0,
            GlobalStep::Gain(node) | GlobalStep::Lose(node) => node as u32,
        };
        let thread = thread_of(count * (1 + count), kind);
        Label { thread, local: [node_and_action(count, kind), 0, number], weight: 1.0 }
    }

    /// The label of a move of `node` from this word.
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

        // The protocol weighs the events that it handles, and not the faults. A weight that is negative or not finite
        // could not be drawn from, and counts as 0.
        let reason = event
            .and_then(|event| self.graphs().reason(&self.graphs().call(node, self.graphs().state(node, state), event)));
        let weight = reason.map_or(1.0, |reason| self.graphs().behaviour().weight(node, reason));
        Label {
            thread: self.thread(node, step, word),
            local: [node_and_action(node, step.kind), state, code],
            weight: if weight.is_finite() { weight.max(0.0) } else { 0.0 },
        }
    }

    /// The thread of a move: that of its channel if it takes a message, and otherwise that of its node.
    fn thread(&self, node: usize, step: &Move<'_>, word: Word) -> u32 {
        use StepKind::*;
        let place = match step.kind {
            Deliver | Drop | Duplicate => step.number as usize,
            Corrupt => corrupted(step.number).0,
            Timeout | Choose | Restart | Resume | Crash | LoseSave | TearSave | Pause | FailSave | PowerFailure
            | EarlyTimeout => return thread_of(node, step.kind),
            Heal | Tick | Partition | Drift => unreachable!("not a step of a node"),
        };

        let sender = self.graphs().sender(node, self.words().message_at(node, word, place));
        thread_of(self.rules().node_count() * (1 + sender) + node, step.kind)
    }

    /// What happens to `node` in a step; `None` if none of its code runs: a message is
    /// lost, or the node pauses or resumes.
    pub(crate) fn event(&self, node: usize, step: &Move<'_>, word: Word) -> Option<NodeEvent> {
        // A crash before the first effect of a handler has no place in it, and is an ordinary crash for the node.
        let Some((within, place)) = step.within.and_then(|within| Some((within, within.place?))) else {
            return self.event_of(node, step.kind, step.number, word);
        };
        let begun = self.event_of(node, within.kind, within.number, word)?;
        Some(self.graphs().crash_at(node, begun, place))
    }

    /// A step as the node's code sees it. That cannot tell a duplicate from a delivery, an early timeout from an
    /// ordinary one, or what a crash does to the storage.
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
                // The node gets one of the other payloads in the place of the message.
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

/// The thread for this kind of step from a source.
fn thread_of(source: usize, kind: StepKind) -> u32 {
    (source * 2 + usize::from(kind.is_fault())) as u32
}

/// The first number of a local transition. The basic kind has the lowest byte.
fn node_and_action(node: usize, kind: StepKind) -> u32 {
    (node as u32) << u8::BITS | kind.basic_ix() as u32
}
