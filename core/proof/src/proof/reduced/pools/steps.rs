//! Which slots does a pool reach by itself, and by which steps is it left?
//!
//! A *slot* is a node's state without its inbox. A *pool* is a set of slots with one *key*: they have saved the same,
//! and the round's conditions read the same of them. A step is *inner* if it keeps the key, records no fact, and is
//! free. A pool is *closed* if it has all slots that inner steps reach. The other steps are grouped into *exits*.
//!
//! # Example
//!
//! A coordinator has the pool `{waiting}`, and `Yes` from both A and B in its inbox. It counts votes in memory, and
//! saves its decision.
//!
//! ```text
//! inner:    waiting -> has A          waiting -> has B
//! closed:   {waiting, has A, has B}
//! exit 1:   has A -> commit           has B -> commit
//! exit 2:   waiting -> abort          has A -> abort          has B -> abort          (a timeout)
//! ```
//!
//! An exit has the target slots and the messages of all its steps. So it stands for each of them, and only adds runs.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use quorate_system::store::grown;
use quorate_system::system::Word;

use super::{PoolId, Pools, SlotSteps};
use crate::proof::bits::Bits;
use crate::proof::reduced::classes::MessageClasses;
use crate::proof::reduced::guards::Guard;
use crate::proof::reduced::tables::{MessageId, StepId, StepTables, causes, is_affordable, is_refund};

/// All steps from a pool that are not inner, and that agree in their recorded facts, their costs, and the key after
/// them.
pub(crate) struct PoolExit {
    /// The step with the lowest number.
    pub(crate) step: StepId,
    /// The key after the steps.
    pub(crate) key: Word,
    /// The part of the steps' facts that the round records.
    facts: Option<u32>,
    /// The slots before and after each step. There is at least one.
    pub(crate) edges: Vec<[Word; 2]>,
    /// What any of the steps sends.
    pub(crate) messages: Vec<MessageId>,
}

impl Pools<'_> {
    /// Returns the pool of all slots that inner steps reach from `pool` with this inbox, and the distinct messages that
    /// these steps send. Returns `None` at the [limit on calls](Self::limit_calls).
    pub(crate) fn close(
        &mut self,
        tables: &mut StepTables<'_>,
        classes: &mut MessageClasses,
        pool: PoolId,
        inbox: &[MessageId],
    ) -> Option<(PoolId, Vec<MessageId>)> {
        let inputs = inputs(tables, inbox);
        let node = self.node(pool);
        let mut slots = self.slots(pool).to_vec();
        let mut sent = Vec::new();

        self.seen_steps.clear();
        self.seen_slots.clear();
        self.seen_messages.clear();
        for &slot in &slots {
            self.seen_slots.insert(slot);
        }

        // `slots` is the queue of a breadth-first search.
        let mut done_count = 0;
        while let Some(&slot) = slots.get(done_count) {
            if tables.call_count() > self.calls_max {
                return None;
            }
            let known = grown(&mut self.steps[node], slot as usize, SlotSteps::default);
            if !inputs.is_subset(&known.inputs) {
                self.add_steps(tables, classes, node, slot, inbox);
            }

            for &(input, step) in &self.steps[node][slot as usize].inner {
                // A step names its target and its messages, so it adds nothing when a second slot takes it.
                if !inputs.contains(input) || !self.seen_steps.insert(step) {
                    continue;
                }
                let to = tables.step(step).word;
                if self.seen_slots.insert(to) {
                    slots.push(to);
                }
                for index in 0.. {
                    let Some(message_id) = tables.sent(step, index) else { break };
                    if self.seen_messages.insert(message_id) {
                        sent.push(message_id);
                    }
                }
            }
            done_count += 1;
            self.work += 2;
        }

        let has_grown = slots.len() > self.slots(pool).len();
        Some((if has_grown { self.intern(node, slots) } else { pool }, sent))
    }

    /// Computes the steps of a slot for those inputs of an inbox that it has not had, and stores each as inner or
    /// leaving.
    fn add_steps(
        &mut self,
        tables: &mut StepTables<'_>,
        classes: &mut MessageClasses,
        node: usize,
        slot: Word,
        inbox: &[MessageId],
    ) {
        let mut known = std::mem::take(&mut self.steps[node][slot as usize]);
        let key = self.keys.of(node, slot);

        for message_id in causes(inbox) {
            let input = tables.input(message_id);
            if known.inputs.contains(input) {
                continue;
            }
            known.inputs.insert(input);

            let list = tables.list(node, slot, message_id);
            for index in 0..tables.steps_in(list).len() {
                let step = tables.steps_in(list)[index];
                let to = tables.step(step).word;
                let next_key = self.keys.of(node, to);
                let is_unrecorded = self.recorded_facts(tables, step).is_none() || tables.lacks(Guard::PoolFacts);
                let is_inner = next_key == key && is_unrecorded && self.is_free(tables, step);

                // A key that the graphs did not have at the start of the round comes right after this one.
                let next_rank = self.rank(node, key) + 1;
                self.ranks.entry((node, next_key)).or_insert(next_rank);

                // The classes of messages are checked against the edges of the node's graph. An exit with costs becomes
                // an edge only when they are paid.
                if is_inner || tables.step(step).costs.is_empty() {
                    classes.add_edge(tables, node, slot, to);
                }

                let steps = if is_inner { &mut known.inner } else { &mut known.leaving };
                steps.push((input, step));
                self.heap_bytes += 16;
                self.work += 2;
            }
        }
        self.steps[node][slot as usize] = known;
    }

    /// Returns whether a step may be taken without changing the budgets of faults.
    ///
    /// Leaving out a payment is sound, because a larger budget only allows more steps. Leaving out a refund is not. The
    /// other conditions avoid runs that would cause needless findings.
    fn is_free(&self, tables: &StepTables<'_>, step: StepId) -> bool {
        let costs = &tables.step(step).costs;
        if is_refund(costs) {
            return tables.lacks(Guard::PoolRefunds);
        }

        match costs.len() {
            0 => true,
            1 => self.free_budgets.as_ref().is_some_and(|budgets| is_affordable(costs, budgets)),
            // A second cost is for a harsher fault, such as a torn save, which few protocols survive any number of
            // times.
            _ => false,
        }
    }

    /// Returns the part of a step's facts that the conditions of the round read. `None` if they read none.
    fn recorded_facts(&mut self, tables: &mut StepTables<'_>, step: StepId) -> Option<u32> {
        let facts = tables.step(step).facts?;
        *self.recorded_facts.entry(facts).or_insert_with(|| tables.offer_facts(self.judged, facts))
    }

    /// Returns the exits of a pool, which must have been [closed](Self::close) with this inbox. Each step that the
    /// inbox allows at a slot of the pool, and that is not inner, is in exactly one of them.
    pub(crate) fn exits(&mut self, tables: &mut StepTables<'_>, pool: PoolId, inbox: &[MessageId]) -> Vec<PoolExit> {
        let node = self.node(pool);
        let leaving = self.leaving_steps(tables, pool, inbox);

        let mut exits: Vec<PoolExit> = Vec::new();
        for same_step in leaving.chunk_by(|(one, _), (other, _)| one == other) {
            let (step, _) = same_step[0];
            let to = tables.step(step).word;
            let key = self.keys.of(node, to);
            let facts = self.recorded_facts(tables, step);

            let known_ix = exits.iter().position(|exit| {
                exit.key == key && exit.facts == facts && tables.step(exit.step).costs == tables.step(step).costs
            });
            let exit_ix = known_ix.unwrap_or(exits.len());
            if known_ix.is_none() {
                exits.push(PoolExit { step, key, facts, edges: Vec::new(), messages: Vec::new() });
            }

            let exit = &mut exits[exit_ix];
            exit.edges.extend(same_step.iter().map(|(_, from)| [*from, to]));
            tables.append_sent(step, &mut exit.messages);
        }
        exits
    }

    /// Returns the steps that an inbox allows in a closed pool and that are not inner. Each has the slot before it, and
    /// the list is sorted.
    fn leaving_steps(&mut self, tables: &StepTables<'_>, pool: PoolId, inbox: &[MessageId]) -> Vec<(StepId, Word)> {
        let inputs = inputs(tables, inbox);
        let node = self.node(pool);

        let mut steps = Vec::new();
        for &slot in self.slots(pool) {
            for &(input, step) in &self.steps[node][slot as usize].leaving {
                if inputs.contains(input) {
                    steps.push((step, slot));
                }
            }
        }
        self.work += (self.slots(pool).len() + steps.len()) as u64;

        steps.sort_unstable();
        steps
    }
}

/// Returns the [inputs](StepTables::input) of a node with this inbox: one for its own steps, and one for each message.
fn inputs(tables: &StepTables<'_>, inbox: &[MessageId]) -> Bits {
    causes(inbox).map(|message_id| tables.input(message_id)).collect()
}
