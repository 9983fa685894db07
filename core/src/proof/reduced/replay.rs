//! From a path of a round to a run of the real system.
//!
//! A path of a round lacks the answers, and its messages stand for their classes. [`events`] repeats it with all messages,
//! and keeps the answers that it needs. [`replay`] then takes these events on the real network.

use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

use super::images::Exchange;
use super::tables::{MessageId, Tables, is_answer};
use super::words::ANSWERS_MAX;
use crate::engine::Path;
use crate::proof::replay::Replay;
use crate::system::{NodeLife, NodeStep, NodeSystem, TransitionSystem, Word};

/// A step of the relaxed system.
#[derive(Clone, Copy, Debug)]
pub(super) struct Event {
    pub(super) node: usize,
    /// Its number in the tables.
    pub(super) step: u32,
    pub(super) message_id: Option<MessageId>,
}

/// A step by its effect alone.
pub(super) struct Wanted {
    node: usize,
    step: NodeStep,
}

impl Wanted {
    pub(super) fn new(node: usize, step: &NodeStep) -> Self {
        Self { node, step: step.clone() }
    }

    /// Lets two nodes change places.
    pub(super) fn exchange(&mut self, tables: &mut Tables<'_>, exchange: Exchange) {
        let nodes = tables.system();
        let pair = tables.images().pair(exchange);
        (self.node, self.step.word) = tables.images().slot(self.node, self.step.word, exchange);
        self.step.sends.iter_mut().for_each(|receipt| *receipt = nodes.exchanged_message(*receipt, pair));
        self.step.facts = self.step.facts.map(|facts| nodes.exchanged_facts(facts, pair));
    }

    /// Whether a step has this effect.
    fn fits(&self, nodes: &dyn NodeSystem, step: &NodeStep) -> bool {
        let NodeStep { word, sends, costs, facts, .. } = &self.step;
        // The text of a failure may have names.
        let have_failed = || [*word, step.word].iter().all(|it| nodes.life(self.node, *it) == NodeLife::Failed);
        (*word == step.word || have_failed())
            && (costs, sends.len(), *facts) == (&step.costs, step.sends.len(), step.facts)
            && sends.iter().all(|receipt| step.sends.contains(receipt))
    }
}

/// A run of the relaxed system in which every message has a cause.
struct Run<'r, 'a> {
    tables: &'r mut Tables<'a>,
    slots: Box<[Word]>,
    /// By node: its messages, each with the index of the event that first sent it.
    inboxes: Vec<IndexMap<MessageId, Option<usize>, FxBuildHasher>>,
    /// Each with whether it is an answer.
    events: Vec<(Event, bool)>,
}

impl Run<'_, '_> {
    /// The steps of a node. Messages that were not delivered yet come first, because a real network may deliver each
    /// only once.
    fn enabled(&mut self, node: usize) -> Vec<Event> {
        let is_used = |message_id: &MessageId| {
            self.events.iter().any(|(event, is_answer)| !is_answer && event.message_id == Some(*message_id))
        };
        let (used, mut inbox): (Vec<MessageId>, Vec<MessageId>) = self.inboxes[node].keys().copied().partition(is_used);
        inbox.extend(used);
        let mut enabled = Vec::new();
        self.tables.enabled(node, self.slots[node], &inbox, &mut enabled);
        enabled.into_iter().map(|(step, message_id)| Event { node, step, message_id }).collect()
    }

    /// Takes a step, unless it is an answer without a new message. Returns whether it did.
    fn take(&mut self, event: Event) -> bool {
        let (is_answer, mut is_new) = (is_answer(self.tables.step(event.step), self.slots[event.node]), false);
        for index in 0.. {
            let Some(message_id) = self.tables.sent(event.step, index) else { break };
            let inbox = &mut self.inboxes[self.tables.address(message_id).receiver as usize];
            is_new |= *inbox.entry(message_id).or_insert(Some(self.events.len())) == Some(self.events.len());
        }
        self.slots[event.node] = self.tables.step(event.step).word;
        self.events.extend((is_new || !is_answer).then_some((event, is_answer)));
        is_new || !is_answer
    }

    fn answer(&mut self) {
        let mut has_changed = true;
        for _ in 0..ANSWERS_MAX {
            if !std::mem::take(&mut has_changed) {
                break;
            }
            for node in 0..self.inboxes.len() {
                for event in self.enabled(node) {
                    has_changed |= is_answer(self.tables.step(event.step), self.slots[node]) && self.take(event);
                }
            }
        }
    }
}

/// A run of the relaxed system with these steps and the answers that they need. `None` if there is none, because the
/// round had wrong classes.
pub(super) fn events(tables: &mut Tables<'_>, steps: &[Wanted]) -> Option<Vec<Event>> {
    let (slots, sent) = tables.system().start();
    let mut inboxes = vec![IndexMap::default(); tables.node_count()];
    for receipt in sent {
        inboxes[receipt.0 as usize].insert(tables.message_id(receipt), None);
    }
    let mut run = Run { tables, slots, inboxes, events: Vec::new() };
    for wanted in steps {
        run.answer();
        let mut enabled = run.enabled(wanted.node).into_iter();
        let event = enabled.find(|event| wanted.fits(run.tables.system(), run.tables.step(event.step)))?;
        run.take(event);
    }
    let mut is_needed: Vec<bool> = run.events.iter().map(|(_, is_answer)| !is_answer).collect();
    for (index, (event, _)) in run.events.iter().enumerate().rev() {
        if let Some(cause) =
            event.message_id.filter(|_| is_needed[index]).and_then(|message_id| run.inboxes[event.node][&message_id])
        {
            is_needed[cause] = true;
        }
    }
    Some(run.events.iter().zip(is_needed).filter(|(_, is_needed)| *is_needed).map(|((event, _), _)| *event).collect())
}

/// Takes the events on the real network, and skips those that it does not allow. Returns the path to the first finding
/// of the property, if there is one.
pub(super) fn replay(
    system: &dyn TransitionSystem,
    tables: &Tables<'_>,
    events: &[Event],
    property_ix: usize,
) -> Option<Path> {
    let nodes = tables.system();
    let mut run = Replay::new(system);
    let mut left = events;
    let mut unblocked_count = 0;
    while !run.has_finding(run.step_count(), property_ix) {
        let (&Event { node, step, message_id }, later) = left.split_first()?;
        let state = run.state();
        let receipt = message_id.map(|message_id| tables.receipt(message_id));
        let is_needed_again = message_id.is_some() && later.iter().any(|event| event.message_id == message_id);
        let taken =
            nodes.real_step(state, node, tables.step(step), receipt.map(|(_, message)| message), is_needed_again);
        // A message that causes others to itself could be unblocked forever.
        let may_unblock = taken.is_none() && unblocked_count < 8 * events.len();
        let unblocking = receipt.filter(|_| may_unblock).and_then(|receipt| nodes.unblocking_step(state, receipt));
        match unblocking {
            Some(_) => unblocked_count += 1,
            None => left = later,
        }
        if let Some(index) = taken.or(unblocking) {
            run.take(index)?;
        }
    }
    Some(run.into_path())
}
