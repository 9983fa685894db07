//! The messages whose arrival the second search records. Each doubles its states at worst, so they are few.

use std::cmp::Ordering;

use hashbrown::HashSet;
use quorate_system::sort::Arrange;
use quorate_system::system::{Fairness, StepKind, Successors, Word};
use rustc_hash::FxBuildHasher;

use super::certainty::{Certainty, Receipt};
use crate::behaviour::Kind;
use crate::cluster::nodes::NodeGraphs;
use crate::cluster::rules::Messages;
use crate::cluster::steps::{Move, read_moves};

/// The messages that matter in the states where a cautious violation ends.
#[derive(Default)]
pub(super) struct Tracked {
    needed: HashSet<Receipt, FxBuildHasher>,
    /// (request, answer): a hidden step delivers the first, which is in doubt, and sends the second. The request
    /// matters if the answer does.
    answers: HashSet<(Receipt, Receipt), FxBuildHasher>,
    /// The fewest messages that are needed in one state, in the order of their content.
    fewest: Vec<Receipt>,
}

impl Tracked {
    /// Adds what matters in a state to a property with this fairness. Returns whether a real run can differ there.
    pub(super) fn add(&mut self, certainty: &Certainty<'_>, state: &[Word], fairness: Option<Fairness>) -> bool {
        let steps = certainty.steps();
        let mut out = Successors::default();
        let mut needed = Vec::new();
        let graphs = steps.graphs();
        // Under fairness, a message that is resent for changing reasons need not arrive.
        let resent = if fairness.is_none() { certainty.resent(state, None) } else { Default::default() };
        // An arrival or a step without effect satisfies strong fairness as well as one with an effect.
        let is_strong = fairness.is_some_and(|fairness| fairness.at_most_weak() != fairness);
        let in_doubt = |node: usize, step: &Move<'_>| {
            let message = if is_strong {
                certainty.maybe_gone(node, state[node], step)
            } else {
                certainty.unowed(state, node, step)
            };
            Some((node, message?)).filter(|receipt| !resent.contains_key(receipt))
        };
        for (node, &word) in state[..steps.rules().node_count()].iter().enumerate() {
            for step in read_moves(steps.moves(node, word)) {
                needed.extend(
                    in_doubt(node, &step)
                        .filter(|_| steps.apply(node, &step, state, &mut out) || steps.escapes(node, &step, state)),
                );
            }
        }
        for (node, step) in certainty.hidden(state) {
            if let Some(request) = in_doubt(node, &step) {
                self.answers.extend(certainty.sent(&step).map(|answer| (request, answer)));
            }
            if is_strong || fairness.is_some() && step.kind == StepKind::Choose {
                needed.extend(certainty.sent(&step));
            }
        }
        if needed.is_empty() {
            return false;
        }
        self.needed.extend(&needed);
        let number = |(node, message): &Receipt| graphs.message(*node, *message).message;
        let compare =
            |one: &Receipt, other: &Receipt| graphs.behaviour().compare(Kind::Message, number(one), number(other));
        needed.arrange_by(compare);
        needed.dedup();
        let by_content = needed.iter().zip(&self.fewest).map(|(one, other)| compare(one, other));
        if self.fewest.is_empty() || by_content.fold(needed.len().cmp(&self.fewest.len()), Ordering::then).is_lt() {
            self.fewest = needed;
        }
        true
    }

    /// All messages that matter.
    pub(super) fn messages(&self, graphs: &NodeGraphs) -> Messages {
        self.with_requests(graphs, self.needed.iter().copied().collect())
    }

    /// The messages that matter in one state, if they are only a small part of all.
    pub(super) fn sample(&self, graphs: &NodeGraphs) -> Option<Messages> {
        let sample = self.with_requests(graphs, self.fewest.clone());
        let count = |it: &Messages| it.iter().flatten().count();
        (!self.fewest.is_empty() && 2 * count(&sample) <= count(&self.messages(graphs))).then_some(sample)
    }

    /// Adds the requests that cause these messages. Under symmetry it also adds their images, so that a state can
    /// represent others.
    fn with_requests(&self, graphs: &NodeGraphs, mut open: Vec<Receipt>) -> Messages {
        let mut messages = vec![HashSet::default(); graphs.rules().node_count()];
        let number = |(node, message): Receipt| graphs.message(node, message).message;
        while !open.is_empty() {
            for receipt @ (node, _) in open {
                messages[node].insert(number(receipt));
                let Some(group) = graphs.rules().group() else { continue };
                for permutation in group.others() {
                    let image = graphs.behaviour().rename(Kind::Message, number(receipt), group.images(permutation));
                    messages[group.image_of_node(node, permutation)].insert(image);
                }
            }
            let is_tracked = |receipt: Receipt| messages[receipt.0].contains(&number(receipt));
            let asked = self.answers.iter().filter(|(request, answer)| is_tracked(*answer) && !is_tracked(*request));
            open = asked.map(|(request, _)| *request).collect();
        }
        messages
    }
}
