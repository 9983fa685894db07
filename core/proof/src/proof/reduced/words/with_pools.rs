//! What are the words and their steps in a round with pools?
//!
//! A *slot* is a node's state without its inbox. A [*pool*](crate::proof::reduced::pools) is a set of slots with one
//! *key*: they have saved the same, and the round's conditions read the same of them. A step is *inner* if it keeps the
//! key, records nothing, and needs no payment. The other steps are grouped into *exits*. A *word* numbers a pool with
//! an inbox.
//!
//! # Example
//!
//! A candidate needs two more votes, counts them in memory, and saves when it wins.
//!
//! ```text
//! inbox                     pool                 exits
//! {}                        {no votes}           none
//! {Vote of A}               {no votes, A}        none
//! {Vote of A, Vote of B}    {no votes, A, B}     "win", from the slots A and B
//! ```
//!
//! The pool of a word is *closed*: it has every slot that inner steps reach with the word's inbox. So inner steps never
//! branch. What they send is sent at once, and only the exits are moves of the word.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use std::rc::Rc;

use quorate_system::store::grown;
use quorate_system::system::Word;

use super::moves::{Dispatch, WordSteps};
use super::{RoundWords, WordContents};
use crate::proof::reduced::guards::Guard;
use crate::proof::reduced::images::Exchange;
use crate::proof::reduced::pools::{PoolExit, PoolId, Pools};
use crate::proof::reduced::tables::{MessageId, StepId};

const HAS_POOLS: &str = "the round has pools";

impl RoundWords<'_> {
    /// Gives pools to a round that has no words yet. With `has_free_faults`, a fault can be an inner step.
    pub(crate) fn use_pools(&mut self, has_free_faults: bool) {
        debug_assert!(self.contents.is_empty(), "the round has not begun");
        self.pools = Some(Pools::new(&mut self.tables, &self.classes, self.judged, has_free_faults));
    }

    /// Makes the round [endless](Self::is_endless) if a pool still grows after the tables have made this many calls.
    pub(crate) fn limit_calls(&mut self, calls_max: u64) {
        self.pools.as_mut().expect(HAS_POOLS).limit_calls(calls_max);
    }

    /// Returns whether slots with one key have images with one key, under each sequence of these exchanges of nodes.
    pub(crate) fn has_symmetric_keys(&mut self, exchanges: &[Exchange]) -> bool {
        self.pools.as_mut().expect(HAS_POOLS).has_symmetric_keys(self.tables.images(), exchanges)
    }

    /// Returns whether the pool of the word `large` includes the pool of the word `small`.
    pub(super) fn has_all_slots(&self, large: Word, small: Word) -> bool {
        // A missing bit proves that a slot is missing.
        let may_include = self.summaries[small as usize].members & !self.summaries[large as usize].members == 0;
        let large_pool = self.contents[large as usize].slot_or_pool;
        let small_pool = self.contents[small as usize].slot_or_pool;

        large_pool == small_pool
            || may_include && self.pools.as_ref().expect(HAS_POOLS).includes(large_pool, small_pool)
            || self.tables.lacks(Guard::CoveredPools)
    }

    /// Returns the word whose pool has all that inner steps reach from `pool` with this inbox.
    ///
    /// The inbox must be filtered for `pool`. It needs no other filter, because the new slots come after those of
    /// `pool`, and a class of messages at a slot is valid at all later ones.
    pub(super) fn closed_word(&mut self, node: usize, pool: PoolId, inbox: Box<[MessageId]>) -> Word {
        // Only closed pools are in words, so a known word is its own closure.
        let contents = WordContents { node: node as u32, slot_or_pool: pool, inbox };
        if let Some(word) = self.contents.get_index_of(&contents) {
            return word as Word;
        }
        let unclosed = (pool, contents.inbox);
        if let Some(word) = self.closures.get(&unclosed) {
            return *word;
        }

        let (_, inbox) = &unclosed;
        let (closed, sends) = self.take_inner_steps(pool, inbox);
        let word = self.intern(node, closed, inbox.clone());
        *grown(&mut self.inner_sends, word as usize, || None) = Some(sends);

        if closed != pool {
            self.heap_bytes += 48 + size_of_val(&inbox[..]);
            self.closures.insert(unclosed, word);
        }
        word
    }

    /// Returns the closure of a pool under the inner steps of an inbox, and what these steps send. At the limit on
    /// calls, it marks the round as endless and returns the pool as it is.
    fn take_inner_steps(&mut self, pool: PoolId, inbox: &[MessageId]) -> (PoolId, Rc<[Dispatch]>) {
        let closure = self.pools.as_mut().expect(HAS_POOLS).close(&mut self.tables, &mut self.classes, pool, inbox);
        self.is_endless |= closure.is_none();
        self.heap_bytes += 64;

        let (closed, sent) = closure.unwrap_or((pool, Vec::new()));
        (closed, self.dispatches(sent).into())
    }

    /// Returns what the inner steps of a word send. They are still to be computed if the word was made as the image of
    /// another one.
    pub(super) fn inner_sends(&mut self, word: Word) -> Rc<[Dispatch]> {
        if let Some(sends) = grown(&mut self.inner_sends, word as usize, || None) {
            return Rc::clone(sends);
        }

        let WordContents { slot_or_pool: pool, inbox, .. } = self.contents[word as usize].clone();
        let (_, sends) = self.take_inner_steps(pool, &inbox);
        self.inner_sends[word as usize] = Some(Rc::clone(&sends));
        sends
    }

    /// Returns the exits from the pool of a word. An endless round has none, and does not count.
    fn exits(&mut self, word: Word) -> Vec<PoolExit> {
        // This computes the steps of the pool's slots, which an image may still lack.
        self.inner_sends(word);
        if self.is_endless {
            return Vec::new();
        }

        let WordContents { slot_or_pool: pool, ref inbox, .. } = self.contents[word as usize];
        self.pools.as_mut().expect(HAS_POOLS).exits(&mut self.tables, pool, inbox)
    }

    /// Returns one move for each exit of a word. There are no answers, because steps that only send are inner.
    ///
    /// The steps of an exit agree in their facts, their costs, and their keys before and after. So any of them shows
    /// whether the move is visible. A move with costs gets its next word only when they are paid.
    pub(super) fn steps_of_pool(&mut self, word: Word) -> WordSteps {
        let node = self.node(word);
        let pool = self.contents[word as usize].slot_or_pool;

        let mut moves = Vec::new();
        for PoolExit { step, key, edges, messages, .. } in self.exits(word) {
            let sends = self.dispatches(messages);
            let [first_from, _] = edges[0];
            let mut exit_move = self.new_move(node, first_from, step, sends);

            if self.tables.step(step).costs.is_empty() {
                let targets = targets(&edges);
                // A free exit that keeps the key is an exit only because it records facts.
                if key == self.slot(word) {
                    let both = [self.pools.as_ref().expect(HAS_POOLS).slots(pool), &targets[..]].concat();
                    exit_move.joined = Some(self.with_slots(word, both));
                }
                exit_move.word = Some(self.with_slots(word, targets));
            }
            moves.push(exit_move);
        }
        WordSteps { answers: Box::default(), moves: moves.into() }
    }

    /// Returns the word after the exit whose first step is `step`, now that its costs are paid. Only now do its steps
    /// become edges of the node's graph.
    pub(super) fn take_paid_exit(&mut self, word: Word, step: StepId) -> Word {
        // The exit is missing only in an endless round, which does not count.
        let Some(exit) = self.exits(word).into_iter().find(|exit| exit.step == step) else { return word };

        let node = self.node(word);
        for &[from, to] in &exit.edges {
            self.classes.add_edge(&mut self.tables, node, from, to);
        }
        self.with_slots(word, targets(&exit.edges))
    }

    /// Returns the word with the node and the messages of `word`, whose pool is the closure of these slots.
    fn with_slots(&mut self, word: Word, slots: Vec<Word>) -> Word {
        let node = self.node(word);
        let pool = self.pools.as_mut().expect(HAS_POOLS).intern(node, slots);
        self.word(node, pool, self.inbox(word).to_vec())
    }
}

/// Returns the slot after each edge.
fn targets(edges: &[[Word; 2]]) -> Vec<Word> {
    edges.iter().map(|[_, to]| *to).collect()
}
