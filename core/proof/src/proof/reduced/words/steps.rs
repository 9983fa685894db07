//! Which steps does a word have, and what happens to a state when messages are sent?
//!
//! A *word* numbers a node's *slot*, which is its own state, together with its inbox. A state has a word for each node.
//! A delivered message stays in the inbox. An *answer* is a step that only sends, and every other step is a *move*.
//!
//! # Example
//!
//! Node 0 makes a move that sends `Read` to node 1, which replies without changing its slot.
//!
//! ```text
//!                    inbox of 0    inbox of 1    changed
//! after `send`       {}            {Read}        0b10
//! node 1 answers     {Value}       {Read}        0b01
//! node 0 has no answers                          0
//! ```
//!
//! So `Value` is in flight in the same state as `Read`. That loses no run: an answer disables no step, and no condition
//! sees it. Taking `Value` changes node 0, so that is a move, and leads to another state.
//!
//! A *round* is one search for some properties. Its *conditions* are these properties and the assumptions.

use std::rc::Rc;

use quorate_system::system::{PropertySet, Word};

use super::moves::{Dispatch, WordMove, WordSteps};
use super::{RoundWords, WordContents};
use crate::proof::reduced::guards::Guard;
use crate::proof::reduced::tables::{MessageId, StepId, is_answer, is_refund};

/// How often nodes may answer in a row. Beyond that, answers probably cause new ones without end.
pub(crate) const ANSWERS_MAX: usize = 2_000;

impl RoundWords<'_> {
    /// Groups messages by their receivers, and drops duplicates.
    pub(crate) fn dispatches(&mut self, mut messages: Vec<MessageId>) -> Box<[Dispatch]> {
        let tables = &self.tables;
        messages.sort_unstable_by_key(|message_id| (tables.address(*message_id).receiver, *message_id));
        messages.dedup();

        let mut dispatches = Vec::new();
        for bundle in messages.chunk_by(|one, other| tables.address(*one).receiver == tables.address(*other).receiver) {
            let (number, _) = self.bundles.insert_full(bundle.into());
            dispatches.push(Dispatch { receiver: tables.address(bundle[0]).receiver, bundle: number as u32 });
        }
        dispatches.into()
    }

    /// Adds messages to the inboxes of a state. Returns a bit for each node whose word has changed, because it has got
    /// a message of a new class.
    #[inline]
    pub(crate) fn send(&mut self, state: &mut [Word], sends: &[Dispatch]) -> u64 {
        let mut changed = 0;
        for &Dispatch { receiver, bundle } in sends {
            let before = state[receiver as usize];
            let after = match self.after_bundles.get(&(before, bundle)) {
                Some(&after) => after,
                None => self.add_bundle(before, bundle),
            };
            state[receiver as usize] = after;
            changed |= u64::from(after != before) << receiver;
        }
        changed
    }

    /// Computes and remembers the word that also has the messages of a bundle.
    #[cold]
    fn add_bundle(&mut self, word: Word, bundle: u32) -> Word {
        let WordContents { node, slot_or_pool, ref inbox } = self.contents[word as usize];
        let messages = [&inbox[..], &self.bundles[bundle as usize]].concat();

        let after = self.word(node as usize, slot_or_pool, messages);
        self.after_bundles.insert((word, bundle), after);
        after
    }

    /// Takes the answers of the nodes with a bit in `changed`, and then those of the nodes that get new messages by
    /// them, until nothing changes. Returns whether any answer has sent something new.
    ///
    /// The other nodes must have sent their answers before. In a round with pools, all steps within a pool count as
    /// answers. After [`ANSWERS_MAX`] turns this gives up, and marks the round as [endless](Self::is_endless).
    #[inline]
    pub(crate) fn answer(&mut self, state: &mut [Word], mut changed: u64) -> bool {
        let mut has_sent_news = false;
        let mut turns_left = if self.is_endless { 0 } else { ANSWERS_MAX };

        while changed != 0 {
            if turns_left == 0 {
                self.is_endless = true;
                break;
            }
            turns_left -= 1;

            let word = state[changed.trailing_zeros() as usize];
            let receivers = if self.has_pools() {
                let sends = self.inner_sends(word);
                self.send(state, &sends)
            } else {
                let steps = self.steps(word);
                self.send(state, &steps.answers)
            };

            // Clear the bit of this node first, because it may have sent to itself.
            changed &= changed - 1;
            changed |= receivers;
            has_sent_news |= receivers != 0;
        }
        has_sent_news
    }

    /// Returns the steps of a word. They are computed when they are first needed.
    #[inline]
    pub(crate) fn steps(&mut self, word: Word) -> Rc<WordSteps> {
        match &self.steps[word as usize] {
            Some(steps) => Rc::clone(steps),
            None => self.compute_steps(word),
        }
    }

    #[cold]
    fn compute_steps(&mut self, word: Word) -> Rc<WordSteps> {
        let steps = Rc::new(if self.has_pools() { self.steps_of_pool(word) } else { self.steps_of_slot(word) });
        self.heap_bytes += 80 + steps.moves.len() * (size_of::<WordMove>() + 16);
        self.steps[word as usize] = Some(Rc::clone(&steps));
        steps
    }

    /// Divides the steps of a word without a pool into answers and moves.
    ///
    /// A move with costs gets its next word only [when they are paid](Self::after_paid). Otherwise a crash that no
    /// budget allows would become an edge of the node's graph, and keep messages alive that only matter after it.
    fn steps_of_slot(&mut self, word: Word) -> WordSteps {
        let WordContents { node, slot_or_pool: slot, inbox } = self.contents[word as usize].clone();
        let node = node as usize;
        let mut enabled = Vec::new();
        self.tables.list_enabled(node, slot, &inbox, &mut enabled);

        let mut answers = Vec::new();
        let mut moves = Vec::new();
        for (step, _) in enabled {
            if is_answer(self.tables.step(step), slot) {
                self.tables.append_sent(step, &mut answers);
                continue;
            }

            let mut messages = Vec::new();
            self.tables.append_sent(step, &mut messages);
            let sends = self.dispatches(messages);
            let is_free = self.tables.step(step).costs.is_empty();
            let after = if is_free { Some(self.take_edge(word, step)) } else { None };
            moves.push(WordMove { word: after, ..self.new_move(node, slot, step, sends) });
        }
        WordSteps { answers: self.dispatches(answers), moves: moves.into() }
    }

    /// Returns the move for a step from a slot, without the words after it.
    ///
    /// The move is visible if it records a fact, or changes what a condition of the round reads of the node. An
    /// invisible move may wait for its node's next step, because nothing else can tell when it happens. The exception
    /// is a move that gives a budget back: another node may need that budget earlier.
    pub(super) fn new_move(&mut self, node: usize, slot: Word, step: StepId, sends: Box<[Dispatch]>) -> WordMove {
        let facts = self.recorded_facts(step);
        let is_visible = facts.is_some() || self.changes_readings(node, slot, step);

        let taken = self.tables.step(step);
        let refunds = is_refund(&taken.costs) && !self.tables.lacks(Guard::Refunds);
        let may_wait = !is_visible && !refunds || taken.is_fault && self.tables.lacks(Guard::SeenFaults);
        WordMove { step, word: None, joined: None, sends, facts, is_visible, may_wait }
    }

    /// Returns whether a condition of the round reads something else of a node after a step from this slot, or the node
    /// fails in the step. A round without properties sees nothing.
    fn changes_readings(&self, node: usize, slot: Word, step: StepId) -> bool {
        let step = self.tables.step(step);
        // The flag of the step is for all properties of the system, and rules most steps out cheaply.
        step.is_visible
            && !self.judged.is_empty()
            && self.tables.system().is_seen_by(
                self.readers(self.watchers, Guard::GroupReadings),
                node,
                [slot, step.word],
            )
    }

    /// Returns the part of a step's facts that the conditions of the round read. `None` if they read none.
    fn recorded_facts(&mut self, step: StepId) -> Option<u32> {
        let facts = self.tables.step(step).facts?;
        let readers = self.readers(self.judged, Guard::GroupFacts);
        *self.recorded_facts.entry(facts).or_insert_with(|| self.tables.offer_facts(readers, facts))
    }

    /// Returns these properties. If a test has switched the guard off, returns only the first of them.
    fn readers(&self, properties: PropertySet, guard: Guard) -> PropertySet {
        match properties.iter().next() {
            Some(first) if self.tables.lacks(guard) => PropertySet::EMPTY.with(first),
            Some(_) | None => properties,
        }
    }

    /// Returns the word after a step, which has the new slot and the same messages. Also adds the step to the graph of
    /// its node, so that the classes of messages are later checked against it.
    fn take_edge(&mut self, word: Word, step: StepId) -> Word {
        let WordContents { node, slot_or_pool: from, ref inbox } = self.contents[word as usize];
        let to = self.tables.step(step).word;

        self.classes.add_edge(&mut self.tables, node as usize, from, to);
        self.word(node as usize, to, inbox.to_vec())
    }

    /// Returns the word after a move with costs, which the caller has just paid.
    pub(crate) fn after_paid(&mut self, word: Word, step: StepId) -> Word {
        if let Some(&after) = self.after_paid_steps.get(&(word, step)) {
            return after;
        }

        let after = if self.has_pools() { self.take_paid_exit(word, step) } else { self.take_edge(word, step) };
        self.after_paid_steps.insert((word, step), after);
        after
    }
}
