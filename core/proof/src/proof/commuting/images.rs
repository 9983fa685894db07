//! What does a value or a step become when two members of a role change places?
//!
//! An *exchange* swaps two neighbouring members. The *image* of a value is the value with their names swapped. That
//! applies to a *slot*, which is the state of a node without its inbox, to an event, to a history, and so to a step.
//! For example, under the exchange of the participants A and B:
//!
//! ```text
//! step     the coordinator takes Vote(A) in the slot {},    and reaches {A}
//! image    the coordinator takes Vote(B) in the slot {},    and reaches {B}
//! ```
//!
//! The search stores one state for all its images. So the graphs of the nodes must have the steps of those images too,
//! although the search never takes them. [`Images::learn`] adds them.
//!
//! Every exchange is a guess. It is *valid* until the prover finds a call of the model, or a result of a condition,
//! that the exchange does not preserve. A round that has used a refuted exchange does not count.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use quorate_search::engine::StopReason;
use quorate_system::system::{NodeLife, Word};
use rustc_hash::FxHashMap;

use super::graphs::{Event, EventId, Graphs, Poll, Slot, SlotId, SlotStep, StepId};
use super::guards::Guard;

/// An exchange, by its index among all that were guessed.
pub(super) type ExchangeIx = u16;

/// The work of a new image of a value, and of an image of a step, in steps of the full search.
const VALUE_WORK: u64 = 20;
const STEP_WORK: u64 = 5;

/// The exchanges, and the images that have been computed.
#[derive(Default)]
pub(super) struct Images {
    /// Indexed by exchange: its two nodes, ascending.
    pairs: Vec<[usize; 2]>,
    /// The exchanges that nothing has refuted, ascending.
    valid: Vec<ExchangeIx>,
    /// Whether the history is renamed with the nodes. That is unnecessary if no condition reads it.
    renames_history: bool,
    slots: FxHashMap<(SlotId, ExchangeIx), SlotId>,
    events: FxHashMap<(EventId, ExchangeIx), EventId>,
    histories: FxHashMap<(Word, ExchangeIx), Word>,
    /// How many of the known steps of the graphs, from the first on, have known images.
    learned_count: usize,
}

impl Images {
    /// Guesses the exchanges: those of the system that map the initial slots to each other.
    ///
    /// The initial messages and the initial history may differ from their images. A round begins with an image of the
    /// initial state, just as it continues with an image of any other state.
    pub(super) fn new(graphs: &mut Graphs<'_>, has_history: bool) -> Self {
        let (start, _) = graphs.nodes().start();
        let mut initial_slots = Vec::new();
        for (node, word) in start[..graphs.node_count()].iter().enumerate() {
            initial_slots.push(graphs.slot_id(node, *word));
        }

        let renames_history = has_history && !graphs.lacks(Guard::RenamedHistory);
        let mut images = Self { pairs: graphs.nodes().exchanges(), renames_history, ..Self::default() };
        for exchange in 0..images.pairs.len() as ExchangeIx {
            if images.preserves_slots(graphs, &initial_slots, exchange) {
                images.valid.push(exchange);
            }
        }
        images
    }

    /// Returns whether an exchange maps a list of slots, indexed by node, to itself.
    fn preserves_slots(&mut self, graphs: &mut Graphs<'_>, slots: &[SlotId], exchange: ExchangeIx) -> bool {
        for (node, slot) in slots.iter().enumerate() {
            if self.slot(graphs, *slot, exchange) != slots[self.node(node, exchange)] {
                return false;
            }
        }
        true
    }

    /// Returns whether the image of a state also has the image of its history.
    pub(super) fn renames_history(&self) -> bool {
        self.renames_history
    }

    /// Returns the exchanges that nothing has refuted.
    pub(super) fn valid(&self) -> &[ExchangeIx] {
        &self.valid
    }

    /// Returns the two nodes of each valid exchange.
    pub(super) fn valid_pairs(&self) -> Vec<[usize; 2]> {
        self.valid.iter().map(|exchange| self.pair(*exchange)).collect()
    }

    /// Stops using the valid exchange of these two nodes. The steps that were learned through it stay, which is safe.
    pub(super) fn refute(&mut self, pair: [usize; 2]) {
        debug_assert!(self.valid_pairs().contains(&pair));
        self.valid.retain(|exchange| self.pairs[usize::from(*exchange)] != pair);
    }

    /// Returns the two nodes that an exchange swaps.
    pub(super) fn pair(&self, exchange: ExchangeIx) -> [usize; 2] {
        self.pairs[usize::from(exchange)]
    }

    /// Returns the image of a node: its partner if the exchange swaps it, and otherwise the node itself.
    pub(super) fn node(&self, node: usize, exchange: ExchangeIx) -> usize {
        match self.pair(exchange) {
            [one, other] if node == one => other,
            [one, other] if node == other => one,
            _ => node,
        }
    }

    /// Returns the image of a slot. It is a slot of the image of its node.
    pub(super) fn slot(&mut self, graphs: &mut Graphs<'_>, slot: SlotId, exchange: ExchangeIx) -> SlotId {
        if let Some(image) = self.slots.get(&(slot, exchange)) {
            return *image;
        }
        graphs.add_work(VALUE_WORK);

        let Slot { node, word, .. } = *graphs.slot(slot);
        let word = graphs.nodes().exchanged_word(node, word, self.pair(exchange));
        let image = graphs.slot_id(self.node(node, exchange), word);
        self.slots.insert((slot, exchange), image);
        image
    }

    /// Returns the image of an event. It is an event at the image of its node.
    pub(super) fn event(&mut self, graphs: &mut Graphs<'_>, event: EventId, exchange: ExchangeIx) -> EventId {
        if let Some(image) = self.events.get(&(event, exchange)) {
            return *image;
        }

        let Event { node, cause, .. } = *graphs.event(event);
        let cause = graphs.nodes().exchanged_cause(node, cause, self.pair(exchange));
        let image = graphs.event_id(self.node(node, exchange), cause);
        self.events.insert((event, exchange), image);
        image
    }

    /// Returns the image of an event under several exchanges, which are applied from first to last.
    pub(super) fn renamed_event(
        &mut self,
        graphs: &mut Graphs<'_>,
        mut event: EventId,
        exchanges: &[ExchangeIx],
    ) -> EventId {
        for exchange in exchanges {
            event = self.event(graphs, event, *exchange);
        }
        event
    }

    /// Returns the image of a history.
    pub(super) fn history(&mut self, graphs: &mut Graphs<'_>, history: Word, exchange: ExchangeIx) -> Word {
        let pair = self.pair(exchange);
        *self.histories.entry((history, exchange)).or_insert_with(|| {
            graphs.add_work(VALUE_WORK);
            graphs.nodes().exchanged_history(history, pair)
        })
    }

    /// Makes the image of each known step known, under each valid exchange. The calls of the model so far must have
    /// been verified for these exchanges.
    ///
    /// A new image joins the end of the known steps, so the loop also reaches the images of images.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn learn(&mut self, graphs: &mut Graphs<'_>, poll: Poll<'_>) -> Result<(), StopReason> {
        while let Some(&step) = graphs.known().get(self.learned_count) {
            for index in 0..self.valid.len() {
                let image = self.step(graphs, step, self.valid[index]);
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

    /// Returns the step that the image of a step's event has in the image of its slot. `None` if that slot does not
    /// enable the event, which cannot happen for a verified exchange.
    ///
    /// The verifier has already called the model for the image, and found the renamed result. So most deliveries need
    /// no further call: their result is renamed instead.
    fn step(&mut self, graphs: &mut Graphs<'_>, step: StepId, exchange: ExchangeIx) -> Option<StepId> {
        graphs.add_work(STEP_WORK);
        let SlotStep { from, event, to, facts, .. } = *graphs.step(step);
        let from_image = self.slot(graphs, from, exchange);
        let event_image = self.event(graphs, event, exchange);

        if !can_rename_result(graphs, step) || graphs.computed(from_image, event_image).is_some() {
            return graphs.compute(from_image, event_image);
        }

        let mut sends = graphs.step(step).sends.clone();
        for message in &mut sends {
            *message = self.event(graphs, *message, exchange);
        }
        graphs.arrange(&mut sends);

        let to_image = self.slot(graphs, to, exchange);
        let facts = facts.map(|facts| graphs.nodes().exchanged_facts(facts, self.pair(exchange)));
        Some(graphs.insert_step([from_image, to_image], event_image, sends, facts))
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        (self.slots.capacity() + self.events.capacity() + self.histories.capacity()) * 16
    }
}

/// Returns whether the image of a step can be had by renaming its result, without a call of the model.
///
/// That excludes three kinds of steps. Those that need no message are computed together for each slot. The text of a
/// failure may contain names, which are not renamed. And an irregular delivery is known to differ from its image.
fn can_rename_result(graphs: &Graphs<'_>, step: StepId) -> bool {
    let SlotStep { event, to, .. } = *graphs.step(step);
    graphs.is_message(event) && graphs.slot(to).life != NodeLife::Failed && !graphs.is_irregular(step)
}
