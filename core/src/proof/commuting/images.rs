//! Exchanges of two members of a role, and the images of values and steps.
//!
//! Every exchange is a guess. It is dropped at the first call or condition that it does not preserve.

use rustc_hash::FxHashMap;

use super::futures::Poll;
use super::graphs::{Event, EventId, Graphs, Slot, SlotId, Step, StepId};
use super::guards::Guard;
use crate::engine::StopReason;
use crate::system::{NodeLife, Word};

/// An exchange, by its index among all that were guessed.
pub(super) type Exchange = u16;

/// The work of a new image of a value, and of one of a step, in steps of the full search.
const VALUE_WORK: u64 = 20;
const STEP_WORK: u64 = 5;

#[derive(Default)]
pub(super) struct Images {
    pairs: Vec<[usize; 2]>,
    /// The exchanges that nothing has refuted.
    valid: Vec<Exchange>,
    /// Whether the history is renamed. Otherwise nothing is recorded.
    has_history: bool,
    slots: FxHashMap<(SlotId, Exchange), SlotId>,
    events: FxHashMap<(EventId, Exchange), EventId>,
    histories: FxHashMap<(Word, Exchange), Word>,
    /// The number of known steps whose images are known too.
    learned_count: usize,
}

impl Images {
    /// Keeps the exchanges that map the first slots to each other. The first messages and the first history may differ
    /// from their images: a round begins with an image of the initial state, as with any other.
    pub(super) fn new(graphs: &mut Graphs<'_>, has_history: bool) -> Self {
        let start = graphs.nodes().start().0;
        let starts: Vec<_> = (0..graphs.node_count()).map(|node| graphs.slot_id(node, start[node])).collect();
        let has_history = has_history && !graphs.lacks(Guard::RenamedHistory);
        let mut images = Self { pairs: graphs.nodes().exchanges(), has_history, ..Self::default() };
        for exchange in 0..images.pairs.len() as Exchange {
            let is_kept = |(node, slot)| images.slot(graphs, slot, exchange) == starts[images.node(node, exchange)];
            if starts.iter().copied().enumerate().all(is_kept) {
                images.valid.push(exchange);
            }
        }
        images
    }

    pub(super) fn has_history(&self) -> bool {
        self.has_history
    }

    pub(super) fn valid_pairs(&self) -> Vec<[usize; 2]> {
        self.valid.iter().map(|exchange| self.pair(*exchange)).collect()
    }

    pub(super) fn refute(&mut self, pair: [usize; 2]) {
        debug_assert!(self.valid_pairs().contains(&pair));
        self.valid.retain(|exchange| self.pairs[usize::from(*exchange)] != pair);
    }

    pub(super) fn valid(&self) -> &[Exchange] {
        &self.valid
    }

    pub(super) fn pair(&self, exchange: Exchange) -> [usize; 2] {
        self.pairs[usize::from(exchange)]
    }

    pub(super) fn node(&self, node: usize, exchange: Exchange) -> usize {
        match self.pair(exchange) {
            [one, other] if node == one => other,
            [one, other] if node == other => one,
            _ => node,
        }
    }

    pub(super) fn slot(&mut self, graphs: &mut Graphs<'_>, slot: SlotId, exchange: Exchange) -> SlotId {
        if let Some(image) = self.slots.get(&(slot, exchange)) {
            return *image;
        }
        graphs.add_work(VALUE_WORK);
        let Slot { node, word, .. } = *graphs.slot(slot);
        let image =
            graphs.slot_id(self.node(node, exchange), graphs.nodes().exchanged_word(node, word, self.pair(exchange)));
        self.slots.insert((slot, exchange), image);
        image
    }

    pub(super) fn event(&mut self, graphs: &mut Graphs<'_>, event: EventId, exchange: Exchange) -> EventId {
        if let Some(image) = self.events.get(&(event, exchange)) {
            return *image;
        }
        let Event { node, cause, .. } = *graphs.event(event);
        let cause = graphs.nodes().exchanged_cause(node, cause, self.pair(exchange));
        let image = graphs.event_id(self.node(node, exchange), cause);
        self.events.insert((event, exchange), image);
        image
    }

    /// The image of an event under these exchanges, one after the other.
    pub(super) fn renamed(&mut self, graphs: &mut Graphs<'_>, event: EventId, exchanges: &[Exchange]) -> EventId {
        exchanges.iter().fold(event, |event, exchange| self.event(graphs, event, *exchange))
    }

    pub(super) fn history(&mut self, graphs: &mut Graphs<'_>, history: Word, exchange: Exchange) -> Word {
        let pair = self.pair(exchange);
        *self.histories.entry((history, exchange)).or_insert_with(|| {
            graphs.add_work(VALUE_WORK);
            graphs.nodes().exchanged_history(history, pair)
        })
    }

    /// Learns all images of the known steps. The calls of the model so far must be verified.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn learn(&mut self, graphs: &mut Graphs<'_>, poll: Poll<'_>) -> Result<(), StopReason> {
        while let Some(&step) = graphs.known().get(self.learned_count) {
            for at in 0..self.valid.len() {
                let image = self.step(graphs, step, self.valid[at]);
                debug_assert!(image.is_some() || graphs.lacks(Guard::SymmetricSteps), "a verified step has images");
                if let Some(image) = image {
                    graphs.learn(image);
                }
            }
            self.learned_count += 1;
            poll(graphs)?;
        }
        Ok(())
    }

    /// The verifier has made the call of the image, so renaming gives the result of a regular step.
    fn step(&mut self, graphs: &mut Graphs<'_>, step: StepId, exchange: Exchange) -> Option<StepId> {
        graphs.add_work(STEP_WORK);
        let Step { from, event, to, facts, .. } = *graphs.step(step);
        let from = self.slot(graphs, from, exchange);
        let event = self.event(graphs, event, exchange);
        // The own steps of a slot are computed together, and the text of a failure may have names.
        let needs_call = graphs.event(event).sender.is_none() || graphs.slot(to).life == NodeLife::Failed;
        if needs_call || graphs.is_irregular(step) || graphs.computed(from, event).is_some() {
            return graphs.compute(from, event);
        }
        let mut sends = graphs.step(step).sends.clone();
        for message in &mut sends {
            *message = self.event(graphs, *message, exchange);
        }
        graphs.arrange(&mut sends);
        let to = self.slot(graphs, to, exchange);
        let facts = facts.map(|facts| graphs.nodes().exchanged_facts(facts, self.pair(exchange)));
        Some(graphs.insert_step([from, to], event, sends, facts))
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        (self.slots.capacity() + self.events.capacity() + self.histories.capacity()) * 16
    }
}
