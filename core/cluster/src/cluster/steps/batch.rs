//! The transitions of many states at once. This is the hottest code of a search.
//!
//! Most steps are plain moves that no budget, partition or assumption can disable. They take three passes. The first
//! finds the rows of one node, the second reads their moves, and the last delivers what all moves have sent. The other
//! steps follow the general [rules](super::transitions), one by one.
//!
//! The *row* of a node's word lists its *moves*. A batch has the states by position: `words[node][state_ix]`. A step
//! gets an index, and an *edit* is its new word at one position. Suppose that step 7 takes node 0 to word 5, and sends
//! the *bundle* of messages number 3 to node 1:
//!
//! | after | `edits[0]` | `pending[1]` | `edits[1]` |
//! |---|---|---|---|
//! | the second pass | step 7: word 5 | step 7: bundle 3 | |
//! | the third pass | step 7: word 5 | | step 7: the old word of node 1, with bundle 3 |
//!
//! Facts for the history are pending in the same way. An edit may repeat the old word. A step is a transition only if
//! some edit does not, which its [`Change`] records.

use quorate_system::system::{BATCH_STATES, Batch, BatchStep, Change, Edit, Successors, Word};

use super::Steps;
use super::moves::{Head, read_moves};
use crate::cluster::words::Row;

/// Bit sets of the kinds of node steps in one state.
#[derive(Clone, Copy)]
struct Kinds {
    /// Their plain moves are certainly enabled, and cost nothing.
    plain: u32,
    /// Their budget is used up.
    spent: u32,
}

/// A row, or the rest of one, with the index of a state that has it.
type RowOf<'a> = (u8, &'a Row);

/// The buffers for steps that follow the general rules.
struct SingleSteps {
    state: Vec<Word>,
    successors: Successors,
}

impl SingleSteps {
    /// Adds to the batch the successors that `apply` computes for one of its states.
    #[inline]
    fn add(&mut self, batch: &mut Batch, state_ix: u8, apply: &dyn Fn(&[Word], &mut Successors)) {
        batch.read(state_ix, &mut self.state);
        self.successors.clear();
        apply(&self.state, &mut self.successors);
        batch.add(state_ix, &self.successors);
    }
}

impl Steps {
    /// Adds the transitions of all states of a batch. Returns `false`, and adds nothing, if some node's rows are not
    /// stored, because the passes hold many rows at once.
    pub(crate) fn expand_batch(&self, batch: &mut Batch) -> bool {
        if !(0..self.rules().node_count()).all(|node| self.caches_new_rows(node)) {
            return false;
        }

        let mut single = SingleSteps { state: vec![0; batch.words.len()], successors: Successors::asking(batch.asked) };
        let kinds = self.kinds(batch, &mut single.state);
        let mut rows = vec![(0, &[][..]); batch.state_count];
        let mut others = Vec::new();
        for node in 0..self.rules().node_count() {
            let row_count = self.find_rows(node, &batch.words[node][..batch.state_count], &mut rows);
            self.add_plain_steps(node, &rows[..row_count], &kinds, batch, &mut others);
            for (state_ix, row) in others.drain(..) {
                let step = read_moves(row).next().expect("the rest of the row starts with a move");
                single.add(batch, state_ix, &|state, out| _ = self.apply(node, &step, state, out));
            }
        }

        // Any node may send to any other, so this waits until all rows are read.
        (0..self.rules().node_count()).for_each(|node| self.deliver_pending(node, batch));
        self.record_pending(batch);

        if self.rules().has_global_steps() {
            for state_ix in batch.state_ixs() {
                single.add(batch, state_ix, &|state, out| self.apply_all_global(state, out));
            }
        }
        true
    }

    /// Indexed by state: the kinds of move that take a shortcut. `state` is a buffer.
    fn kinds(&self, batch: &Batch, state: &mut [Word]) -> [Kinds; BATCH_STATES] {
        // They depend only on the budgets and the partition. Without those, the first state stands for all.
        batch.read(0, state);
        let mut kinds = [self.kinds_in(state); BATCH_STATES];

        if self.layout().has_budgets() {
            for state_ix in batch.state_ixs() {
                batch.read(state_ix, state);
                kinds[usize::from(state_ix)] = self.kinds_in(state);
            }
        }
        kinds
    }

    #[inline]
    fn kinds_in(&self, state: &[Word]) -> Kinds {
        let plain = if self.is_unrestricted(state) { self.layout().free_kinds() } else { 0 };
        Kinds { plain, spent: self.layout().spent_kinds(state) }
    }

    /// Lists the rows of these words that have moves. Returns their number.
    #[inline(never)]
    fn find_rows<'a>(&'a self, node: usize, words: &[Word], rows: &mut [RowOf<'a>]) -> usize {
        let cache = self.words().cache(node);
        let mut count = 0;
        let mut last = (Word::MAX, &[][..]);
        for (state_ix, &word) in words.iter().enumerate() {
            // Sorted states often have the same word. No node has `Word::MAX`, so the first is always looked up.
            if word != last.0 {
                last = (word, cache.row(word).unwrap_or_else(|| self.remember_moves(node, word)));
            }

            // An empty row is written too, and then overwritten, which avoids a branch.
            rows[count] = (state_ix as u8, last.1);
            count += usize::from(!last.1.is_empty());
        }
        count
    }

    /// Adds the plain steps of one node, and leaves pending what they send to other nodes and record. Each other move
    /// that may be enabled goes to `others`, with the rest of its row.
    #[inline(never)]
    fn add_plain_steps<'a>(
        &self,
        node: usize,
        rows: &[RowOf<'a>],
        kinds: &[Kinds; BATCH_STATES],
        Batch { asked, words, steps, edits, pending, .. }: &mut Batch,
        others: &mut Vec<RowOf<'a>>,
    ) {
        let reads_world = self.judge.conditions().read_world(*asked);
        let history = self.layout().history();
        let words = &words[node];
        let edits = &mut edits[node];
        let pending = &mut pending[..];
        let first_step_ix = steps.len();
        let first_edit_ix = edits.len();
        let sent_by_others_count = pending[node].len();

        for &(state_ix, mut row) in rows {
            let before = words[usize::from(state_ix)];
            let Kinds { plain, spent } = kinds[usize::from(state_ix)];
            while let Some((head, rest)) = Head::of(row) {
                if !head.is_plain_of(plain) {
                    if !head.is_plain_of(spent) {
                        others.push((state_ix, row));
                    }
                    row = head.skip(rest);
                    continue;
                }

                let step_ix = steps.len() as u32;
                let change = Change::of(before, head.word);
                steps.push(BatchStep { state_ix, kind: head.kind(), visible: head.is_visible() | reads_world, change });
                edits.push(Edit { step_ix, word: head.word });
                row = rest;

                // A local move has nothing after its head.
                if !head.is_local() {
                    let step;
                    (step, row) = head.plain(rest);
                    step.sends().for_each(|(receiver, bundle)| pending[receiver].push(Edit { step_ix, word: bundle }));
                    if let Some(facts) = step.facts {
                        pending[history].push(Edit { step_ix, word: facts });
                    }
                }
            }
        }

        // A step has one edit for each position, so what the node sends to itself is added to its new word. That can
        // undo the change. Each step above has added one edit, so the two lists have the same offsets.
        debug_assert_eq!(steps.len() - first_step_ix, edits.len() - first_edit_ix);
        for Edit { step_ix, word: bundle } in pending[node].drain(sent_by_others_count..) {
            let step = &mut steps[step_ix as usize];
            let edit = &mut edits[first_edit_ix + step_ix as usize - first_step_ix];
            edit.word = self.words().add(node, edit.word, bundle);
            step.change = Change::of(words[usize::from(step.state_ix)], edit.word);
        }
    }

    /// Turns the bundles that are pending for a node into edits of its word. They come from steps of other nodes, so
    /// each is added to the word that the step's state has.
    #[inline(never)]
    fn deliver_pending(&self, node: usize, Batch { words, steps, edits, pending, .. }: &mut Batch) {
        let words = &words[node];
        let steps = &mut steps[..];
        let cache = self.words().cache(node);
        for edit in &mut pending[node] {
            let step = &mut steps[edit.step_ix as usize];
            let before = words[usize::from(step.state_ix)];
            edit.word = self.words().add_to(cache, node, before, edit.word);
            step.change = step.change.max(Change::of(before, edit.word));
        }
        edits[node].append(&mut pending[node]);
    }

    /// Turns the pending facts into edits of the history.
    #[inline(never)]
    fn record_pending(&self, Batch { asked, words, steps, edits, pending, .. }: &mut Batch) {
        let at = self.layout().history();
        let is_read = self.judge.conditions().read_history(*asked);
        for edit in &mut pending[at] {
            let step = &mut steps[edit.step_ix as usize];
            let before = words[at][usize::from(step.state_ix)];
            edit.word = self.graphs().record(before, edit.word);
            step.change = step.change.max(Change::of(before, edit.word));

            // A new history must be evaluated if a property reads it. Once any history has failed, the built-in
            // property does.
            step.visible |= (is_read || self.graphs().has_failed_history()) & (edit.word != before);
        }
        edits[at].append(&mut pending[at]);
    }
}
