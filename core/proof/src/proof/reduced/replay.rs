//! Is a finding of the reduced search a run of the real system?
//!
//! The search uses a *relaxed* network, in which every message stays in flight. Its paths also lack the *answers*,
//! which are the steps that only send, and a message in them may stand for others with the same effect. Two stages turn
//! such a path into a real one:
//!
//! 1. [`relaxed_events`] repeats the path with all messages and answers, and keeps the answers that it needs.
//! 2. [`replay_on_real_network`] takes these events in the real system, until the property has a finding there.
//!
//! # Example
//!
//! A client has sent `Read` to the servers A and B, which reply without changing. The path has the single step "the
//! client is done".
//!
//! ```text
//! with all answers:    A replies, B replies, the client takes the reply of A
//! the needed ones:     A replies, the client takes the reply of A
//! ```
//!
//! The real network allows these two events. If the path took the reply of A twice, a network without duplicates would
//! not allow the last event, and the replay would fail.
//!
//! The first stage only proposes events. The second takes only steps of the real system and evaluates the property
//! there, so a mistake in either can lose a finding, but cannot invent one.

use indexmap::IndexMap;
use quorate_search::engine::Path;
use quorate_system::system::{NodeLife, NodeStep, NodeSystem, TransitionSystem, Word};
use rustc_hash::FxBuildHasher;

use super::images::Exchange;
use super::tables::{MessageId, StepId, StepTables, is_answer};
use super::words::ANSWERS_MAX;
use crate::proof::replay::Replay;

/// A replay takes at most this many extra deliveries for each event. A message that causes others on its own channel
/// could be unblocked forever.
const UNBLOCKINGS_PER_EVENT_MAX: usize = 8;

/// A step of a node on the relaxed network, with its cause.
#[derive(Clone, Copy, Debug)]
pub(super) struct RelaxedEvent {
    pub(super) node: usize,
    pub(super) step: StepId,
    /// The message that is delivered. `None` for a step that needs none, such as a timer or a crash.
    pub(super) message_id: Option<MessageId>,
}

/// A step of a path, known only by its effect. Any message that has this effect may cause it.
pub(super) struct WantedStep {
    node: usize,
    step: NodeStep,
}

impl WantedStep {
    pub(super) fn new(node: usize, step: &NodeStep) -> Self {
        Self { node, step: step.clone() }
    }

    /// Renames the step, as if the two nodes of an exchange had changed places.
    pub(super) fn exchange(&mut self, tables: &mut StepTables<'_>, exchange: Exchange) {
        let nodes = tables.system();
        let pair = tables.images().pair(exchange);

        (self.node, self.step.word) = tables.images().slot(self.node, self.step.word, exchange);
        for receipt in &mut self.step.sends {
            *receipt = nodes.exchanged_message(*receipt, pair);
        }
        self.step.facts = self.step.facts.map(|facts| nodes.exchanged_facts(facts, pair));
    }

    /// Returns whether a step of the same node has the wanted effect. Renaming can reorder the messages of a step, so
    /// their order is ignored. All failures count as one, because the text of a failure may have names of nodes.
    fn is_met_by(&self, nodes: &dyn NodeSystem, step: &NodeStep) -> bool {
        let wanted = &self.step;
        let has_same_result = wanted.word == step.word
            || [wanted.word, step.word].iter().all(|word| nodes.life(self.node, *word) == NodeLife::Failed);

        has_same_result
            && wanted.costs == step.costs
            && wanted.facts == step.facts
            && wanted.sends.len() == step.sends.len()
            && wanted.sends.iter().all(|receipt| step.sends.contains(receipt))
    }
}

/// An event of a [`CausalRun`].
struct TakenEvent {
    event: RelaxedEvent,
    is_answer: bool,
}

/// A run on the relaxed network that remembers which event has sent each message.
struct CausalRun<'r, 'a> {
    tables: &'r mut StepTables<'a>,
    /// Indexed by node: its state without its inbox.
    slots: Box<[Word]>,
    /// Indexed by node: its messages, oldest first. Each has the index of the event that first sent it, or `None` if it
    /// was sent at the start.
    inboxes: Vec<IndexMap<MessageId, Option<usize>, FxBuildHasher>>,
    events: Vec<TakenEvent>,
}

impl<'r, 'a> CausalRun<'r, 'a> {
    /// Begins a run in the initial state.
    fn new(tables: &'r mut StepTables<'a>) -> Self {
        let (slots, sent) = tables.system().start();
        let mut inboxes = vec![IndexMap::default(); tables.node_count()];
        for receipt in sent {
            let (receiver, _) = receipt;
            inboxes[receiver as usize].insert(tables.message_id(receipt), None);
        }
        Self { tables, slots, inboxes, events: Vec::new() }
    }

    /// Returns whether a message has caused an event that is no answer.
    fn is_used(&self, message_id: MessageId) -> bool {
        self.events.iter().any(|taken| !taken.is_answer && taken.event.message_id == Some(message_id))
    }

    /// Returns the distinct steps that a node can take. Where several messages cause a step, an unused one is
    /// preferred, because a real network may deliver each only once.
    fn enabled(&mut self, node: usize) -> Vec<RelaxedEvent> {
        let (used, mut inbox): (Vec<MessageId>, Vec<MessageId>) =
            self.inboxes[node].keys().copied().partition(|message_id| self.is_used(*message_id));
        inbox.extend(used);

        let mut enabled = Vec::new();
        self.tables.list_enabled(node, self.slots[node], &inbox, &mut enabled);
        enabled.into_iter().map(|(step, message_id)| RelaxedEvent { node, step, message_id }).collect()
    }

    fn is_answer(&self, event: RelaxedEvent) -> bool {
        is_answer(self.tables.step(event.step), self.slots[event.node])
    }

    /// Takes an event, and returns `true`. An answer without a new message changes nothing: it is left out of the run,
    /// and the result is `false`.
    fn take(&mut self, event: RelaxedEvent) -> bool {
        let is_answer = self.is_answer(event);
        let event_ix = self.events.len();

        let mut has_new_message = false;
        for index in 0.. {
            let Some(message_id) = self.tables.sent(event.step, index) else { break };
            let inbox = &mut self.inboxes[self.tables.address(message_id).receiver as usize];
            let first_sender = *inbox.entry(message_id).or_insert(Some(event_ix));
            has_new_message |= first_sender == Some(event_ix);
        }
        if is_answer && !has_new_message {
            return false;
        }

        self.slots[event.node] = self.tables.step(event.step).word;
        self.events.push(TakenEvent { event, is_answer });
        true
    }

    /// Takes answers until none sends a new message, as the search does after each step. The number of passes is
    /// bounded, because answers may cause new ones without end.
    fn take_answers(&mut self) {
        for _ in 0..ANSWERS_MAX {
            let mut has_changed = false;
            for node in 0..self.inboxes.len() {
                for event in self.enabled(node) {
                    if self.is_answer(event) {
                        has_changed |= self.take(event);
                    }
                }
            }
            if !has_changed {
                break;
            }
        }
    }

    /// Returns the events that are no answers, and the answers on which they depend, in the order of the run.
    ///
    /// An answer changes no node, so it matters only as the sender of a message that a needed event delivers. The
    /// sender is earlier than the delivery, so one backward pass finds them all.
    fn needed_events(&self) -> Vec<RelaxedEvent> {
        let mut is_needed: Vec<bool> = self.events.iter().map(|taken| !taken.is_answer).collect();
        for (event_ix, TakenEvent { event, .. }) in self.events.iter().enumerate().rev() {
            if is_needed[event_ix]
                && let Some(message_id) = event.message_id
                && let Some(sender_ix) = self.inboxes[event.node][&message_id]
            {
                is_needed[sender_ix] = true;
            }
        }

        self.events.iter().zip(is_needed).filter(|(_, is_needed)| *is_needed).map(|(taken, _)| taken.event).collect()
    }
}

/// Returns a run on the relaxed network that has these steps, and the answers that they need. Returns `None` if a step
/// is not enabled, which happens if the round has merged messages that differ.
pub(super) fn relaxed_events(tables: &mut StepTables<'_>, steps: &[WantedStep]) -> Option<Vec<RelaxedEvent>> {
    let mut run = CausalRun::new(tables);
    for wanted in steps {
        run.take_answers();

        let mut enabled = run.enabled(wanted.node).into_iter();
        let event = enabled.find(|event| wanted.is_met_by(run.tables.system(), run.tables.step(event.step)))?;
        run.take(event);
    }
    Some(run.needed_events())
}

/// Takes events in the real system, and returns the path to the first finding of a property. Returns `None` if the
/// events end before a finding.
///
/// On an ordered channel, the messages ahead of an event's message are delivered first, to *unblock* it. An event that
/// is still not enabled is skipped, because the finding may not depend on it.
pub(super) fn replay_on_real_network(
    system: &dyn TransitionSystem,
    tables: &StepTables<'_>,
    events: &[RelaxedEvent],
    property_ix: usize,
) -> Option<Path> {
    let nodes = tables.system();
    let mut run = Replay::new(system);
    let mut remaining = events;
    let mut unblocked_count = 0;

    while !run.has_finding(run.step_count(), property_ix) {
        let (&RelaxedEvent { node, step, message_id }, later) = remaining.split_first()?;
        let receipt = message_id.map(|message_id| tables.receipt(message_id));
        let message = receipt.map(|(_, message)| message);
        let is_needed_again = message_id.is_some() && later.iter().any(|event| event.message_id == message_id);

        if let Some(successor_ix) = nodes.real_step(run.state(), node, tables.step(step), message, is_needed_again) {
            run.take(successor_ix)?;
            remaining = later;
        } else if unblocked_count < UNBLOCKINGS_PER_EVENT_MAX * events.len()
            && let Some(receipt) = receipt
            && let Some(successor_ix) = nodes.unblocking_step(run.state(), receipt)
        {
            run.take(successor_ix)?;
            unblocked_count += 1;
        } else {
            remaining = later;
        }
    }
    Some(run.into_path())
}
