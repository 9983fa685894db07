//! Exchanges of two members of a role, and their verification.
//!
//! Every exchange is a guess. It is dropped at the first step or condition that it does not preserve.

use rustc_hash::FxHashMap;

use super::conditions::Conditions;
use super::futures::Poll;
use super::graphs::{Event, EventId, Graphs, Slot, SlotId, Step, StepId};
use super::guards::Guard;
use crate::engine::StopReason;
use crate::system::NodeLife;

/// An exchange, by its index among all that were guessed.
pub(super) type Exchange = u16;

/// How much was verified: steps, the events of slots, slots, results of conditions, and known steps.
#[derive(Clone, Copy, Default)]
struct Verified {
    steps: usize,
    opened: usize,
    slots: usize,
    results: usize,
    known: usize,
}

pub(super) struct Images {
    pairs: Vec<[usize; 2]>,
    /// The exchanges that nothing has refuted.
    valid: Vec<Exchange>,
    slots: FxHashMap<(SlotId, Exchange), SlotId>,
    events: FxHashMap<(EventId, Exchange), EventId>,
    /// (exchange, property, node, readings) -> the readings of the image.
    readings: FxHashMap<(Exchange, usize, usize, [u32; 2]), [u32; 2]>,
    verified: Verified,
}

impl Images {
    /// Keeps the exchanges that map the first slots to each other.
    pub(super) fn new(graphs: &mut Graphs<'_>, pairs: Vec<[usize; 2]>, starts: &[SlotId]) -> Self {
        let (valid, slots, events, readings, verified) = Default::default();
        let mut images = Self { pairs, valid, slots, events, readings, verified };
        for exchange in 0..images.pairs.len() as Exchange {
            let is_kept = |(node, slot)| images.slot(graphs, slot, exchange) == starts[images.node(node, exchange)];
            if starts.iter().copied().enumerate().all(is_kept) {
                images.valid.push(exchange);
            }
        }
        images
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
        graphs.add_work(100);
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

    /// Verifies all that was computed and all its images, and learns the images of the known steps. Returns whether each
    /// exchange is still valid.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn confirm(
        &mut self,
        graphs: &mut Graphs<'_>,
        conditions: &mut Conditions<'_>,
        poll: Poll<'_>,
    ) -> Result<bool, StopReason> {
        let valid_count = self.valid.len();
        while !self.valid.is_empty() {
            let (Verified { steps, opened, slots, results, known }, mut valid) = (self.verified, self.valid.clone());
            graphs.add_work(5 * valid.len() as u64);
            if steps < graphs.step_count() {
                valid.retain(|it| self.keeps_step(graphs, steps as StepId, *it) || graphs.lacks(Guard::SymmetricSteps));
                self.verified.steps += 1;
            } else if let Some(&slot) = graphs.opened().get(opened) {
                valid.retain(|it| self.keeps_own(graphs, slot, *it) || graphs.lacks(Guard::SymmetricSteps));
                self.verified.opened += 1;
            } else if slots < graphs.slot_count() {
                valid.retain(|it| self.keeps_slot(graphs, slots as SlotId, *it));
                self.verified.slots += 1;
            } else if results < conditions.count() {
                valid.retain(|it| {
                    self.keeps_result(graphs, conditions, results, *it) || graphs.lacks(Guard::SymmetricConditions)
                });
                self.verified.results += 1;
            } else if let Some(&step) = graphs.known().get(known) {
                for exchange in &valid {
                    if let Some(image) = self.step(graphs, step, *exchange) {
                        graphs.learn(image);
                    }
                }
                self.verified.known += 1;
            } else {
                break;
            }
            self.valid = valid;
            poll(graphs)?;
        }
        Ok(self.valid.len() == valid_count)
    }

    fn step(&mut self, graphs: &mut Graphs<'_>, step: StepId, exchange: Exchange) -> Option<StepId> {
        let Step { from, event, .. } = *graphs.step(step);
        let (from, event) = (self.slot(graphs, from, exchange), self.event(graphs, event, exchange));
        graphs.compute(from, event)
    }

    fn keeps_step(&mut self, graphs: &mut Graphs<'_>, step: StepId, exchange: Exchange) -> bool {
        let Some(image) = self.step(graphs, step, exchange) else { return false };
        let Step { from, event, to, ref sends, .. } = *graphs.step(step);
        let (mut sends, there) = (sends.clone(), graphs.step(image).to);
        for message in &mut sends {
            *message = self.event(graphs, *message, exchange);
        }
        graphs.arrange(&mut sends);
        // The text of a failure may have names.
        let have_failed = [to, there].iter().all(|slot| graphs.slot(*slot).life == NodeLife::Failed);
        let is_inverse = |images: &mut Self, graphs: &mut Graphs<'_>| {
            let (slot, renamed) = (graphs.step(image).from, graphs.step(image).event);
            images.slot(graphs, slot, exchange) == from && images.event(graphs, renamed, exchange) == event
        };
        (have_failed || self.slot(graphs, to, exchange) == there)
            && sends == graphs.step(image).sends
            && is_inverse(self, graphs)
    }

    /// Whether the exchange is its own inverse for a slot, and maps equal readings to equal readings.
    fn keeps_slot(&mut self, graphs: &mut Graphs<'_>, slot: SlotId, exchange: Exchange) -> bool {
        let image = self.slot(graphs, slot, exchange);
        let is_inverse = self.slot(graphs, image, exchange) == slot;
        let (here, there) = (graphs.slot(slot), graphs.slot(image));
        let is_mapped = |(ix, (here_read, there_read)): (usize, (&[u32; 2], &[u32; 2]))| {
            self.readings.entry((exchange, ix, here.node, *here_read)).or_insert(*there_read) == there_read
        };
        is_inverse && here.readings.iter().zip(&there.readings).enumerate().all(is_mapped)
    }

    /// Whether a slot and its image have the same number of events of their own. Their steps are compared one by one.
    fn keeps_own(&mut self, graphs: &mut Graphs<'_>, slot: SlotId, exchange: Exchange) -> bool {
        let image = self.slot(graphs, slot, exchange);
        graphs.own(slot).len() == graphs.own(image).len()
    }

    fn keeps_result(
        &mut self,
        graphs: &mut Graphs<'_>,
        conditions: &mut Conditions<'_>,
        index: usize,
        exchange: Exchange,
    ) -> bool {
        let (property_ix, mut scene, outcome) = conditions.result(index);
        let ([one, other], node_count) = (self.pair(exchange), graphs.node_count());
        for state in scene.chunks_mut(node_count + 1) {
            state[..node_count].iter_mut().for_each(|slot| *slot = self.slot(graphs, *slot, exchange));
            state.swap(one, other);
        }
        conditions.evaluate(graphs, property_ix, &scene) == outcome
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        (self.slots.capacity() + self.events.capacity()) * 16 + self.readings.capacity() * 48
    }
}
