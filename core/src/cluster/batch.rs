//! The transitions of many states at once. This is the hottest code of a search.
//!
//! Most steps are *plain*: no budget, partition or assumption can disable them. They take three passes. The first finds
//! the rows of one node, the second reads their moves, and the last delivers what all moves have sent. The other steps
//! follow the general [rules](super::transitions), one by one.

use super::any::AnyCluster;
use super::moves::{self, Head, Move, Row};
use super::split::WHOLE;
use crate::system::{BATCH_STATES, Batch, BatchStep, Edit, Successors, Word};

/// By state: bit sets of the kinds of steps that are plain, and of those that are disabled.
type Kinds = [[u32; 2]; BATCH_STATES];

/// Buffers for the steps that are not plain.
struct Single {
    state: Vec<Word>,
    successors: Successors,
}

impl AnyCluster {
    /// See [`TransitionSystem::expand_batch`](crate::system::TransitionSystem::expand_batch).
    pub(super) fn apply_batch(&self, batch: &mut Batch) -> bool {
        if self.missable.is_some() || !self.nodes.iter().all(|tables| tables.remembers()) {
            return false;
        }
        let mut single = Single { state: vec![0; batch.words.len()], successors: Successors::asking(batch.asked) };
        let kinds = self.kinds(batch, &mut single.state);
        let mut rows = vec![(0, &[][..]); batch.state_count];
        for node in 0..self.layout.node_count {
            let row_count = self.find_rows(node, &batch.words[node][..batch.state_count], &mut rows);
            self.read_moves(node, &rows[..row_count], &kinds, batch, &mut single);
        }
        for node in 0..self.layout.node_count {
            self.deliver_pending(node, batch);
        }
        self.record_pending(batch);
        if self.world_turns() {
            for state_ix in (0..=u8::MAX).take(batch.state_count) {
                single.add(state_ix, batch, |state, out| self.apply_turns(state, out));
            }
        }
        true
    }

    fn kinds(&self, batch: &Batch, state: &mut [Word]) -> Kinds {
        let free = if self.conditions.assume_any() { 0 } else { self.layout.free_kinds() };
        let mut kinds = [[free, 0]; BATCH_STATES];
        if self.layout.has_budgets() {
            for (state_ix, kinds) in (0..=u8::MAX).zip(&mut kinds[..batch.state_count]) {
                batch.read(state_ix, state);
                *kinds = [if self.layout.split_of(state) == WHOLE { free } else { 0 }, self.layout.spent_kinds(state)];
            }
        }
        kinds
    }

    /// Adds the steps of one node. What they send and record is left pending.
    #[inline(never)]
    fn read_moves(&self, node: usize, rows: &[(u8, &Row)], kinds: &Kinds, batch: &mut Batch, single: &mut Single) {
        let reads_world = self.conditions.read_world(batch.asked);
        for &(state_ix, mut row) in rows {
            let [free, spent] = kinds[usize::from(state_ix)];
            while let Some((head, rest)) = Head::of(row) {
                if !head.is_plain_of(free) {
                    row = match head.is_plain_of(spent) {
                        true => head.plain(rest).1,
                        false => self.add_first(node, row, state_ix, batch, single),
                    };
                    continue;
                }
                let (step_ix, mut word, mut kind) = (batch.steps.len() as u32, head.word, Some(head.kind()));
                row = rest;
                if !head.is_local() {
                    let step;
                    (step, row) = head.plain(rest);
                    for (receiver, bundle) in step.sends() {
                        match receiver == node {
                            true => word = self.add_to_itself(node, word, bundle),
                            false => batch.pending[receiver].push(Edit { step_ix, word: bundle }),
                        }
                    }
                    if let Some(facts) = step.facts {
                        batch.pending[self.layout.history()].push(Edit { step_ix, word: facts });
                    }
                    if word == batch.words[node][usize::from(state_ix)] && !self.edits_others(node, step, state_ix, batch) {
                        kind = None;
                    }
                }
                batch.steps.push(BatchStep { state_ix, kind, visible: head.is_visible() | reads_world, optional: false });
                batch.edits[node].push(Edit { step_ix, word });
            }
        }
    }

    /// Lists the rows of these words that have moves, each with the index of its word. Returns their number.
    #[inline(never)]
    fn find_rows<'a>(&'a self, node: usize, words: &[Word], rows: &mut [(u8, &'a Row)]) -> usize {
        let (mut count, mut last) = (0, (Word::MAX, &[][..]));
        for (state_ix, &word) in words.iter().enumerate() {
            // Sorted states often have the same word.
            if word != last.0 {
                last = (word, self.moves(node, word));
            }
            rows[count] = (state_ix as u8, last.1);
            count += usize::from(!last.1.is_empty());
        }
        count
    }

    /// Adds the first move of a row, and returns the others.
    #[inline(never)]
    fn add_first<'a>(&self, node: usize, mut row: &'a Row, state_ix: u8, batch: &mut Batch, single: &mut Single) -> &'a Row {
        if let Some(step) = moves::take_first(&mut row) {
            single.add(state_ix, batch, |state, out| _ = self.apply(node, &step, state, out));
        }
        row
    }

    #[inline(never)]
    fn add_to_itself(&self, node: usize, word: Word, bundle: u32) -> Word {
        self.add(node, word, bundle)
    }

    /// Whether a plain step changes another node or the history.
    #[inline(never)]
    fn edits_others(&self, node: usize, step: Move<'_>, state_ix: u8, batch: &Batch) -> bool {
        let word = |position: usize| batch.words[position][usize::from(state_ix)];
        let history = word(self.layout.history());
        step.sends().any(|(to, bundle)| to != node && self.add(to, word(to), bundle) != word(to))
            || step.facts.is_some_and(|facts| self.record(history, facts) != history)
    }

    /// Adds the pending bundles to the words of a node.
    #[inline(never)]
    fn deliver_pending(&self, node: usize, Batch { words, steps, edits, pending, .. }: &mut Batch) {
        let (words, tables) = (&words[node], &self.nodes[node]);
        for edit in &mut pending[node] {
            let before = words[usize::from(steps[edit.step_ix as usize].state_ix)];
            edit.word = self.add_to(tables, node, before, edit.word);
        }
        edits[node].append(&mut pending[node]);
    }

    /// Adds the pending facts to the histories.
    #[inline(never)]
    fn record_pending(&self, Batch { asked, words, steps, edits, pending, .. }: &mut Batch) {
        let (at, is_read) = (self.layout.history(), self.conditions.read_history(*asked));
        for edit in &mut pending[at] {
            let step = &mut steps[edit.step_ix as usize];
            let before = words[at][usize::from(step.state_ix)];
            edit.word = self.record(before, edit.word);
            step.visible |= is_read & (edit.word != before);
        }
        edits[at].append(&mut pending[at]);
    }
}

impl Single {
    /// Adds the successors that `apply` gives one state.
    #[inline]
    fn add(&mut self, state_ix: u8, batch: &mut Batch, apply: impl FnOnce(&[Word], &mut Successors)) {
        batch.read(state_ix, &mut self.state);
        self.successors.clear();
        apply(&self.state, &mut self.successors);
        batch.add(state_ix, &self.successors);
    }
}
