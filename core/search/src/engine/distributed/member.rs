//! What every process of a search does in a round.

use std::sync::Arc;

use quorate_system::system::Word;

use super::super::block::Block;
use super::super::dictionary::Dictionary;
use super::super::expand::{Open, Tally};
use super::super::halt::{Halt, Poll};
use super::super::key::Share;
use super::super::level::Level;
use super::super::space::Space;
use super::message::{Channel, Link};

/// Blocks for each thread in a round. A round ends with a round trip to the leader.
const ROUND_BLOCKS: usize = 48;
/// The cache of steps stops growing when the tables take this fraction of the memory. Every process has the whole
/// cache, so it would take the room that further processes are meant to add.
const TABLES_DIVISOR: u64 = 5;
/// Notable states, or definitions, that a thread takes at once.
pub(super) const BATCH: usize = 256;

pub(super) struct Member<'a> {
    pub(super) link: &'a dyn Link,
    pub(super) poll: Poll<'a>,
    pub(super) dictionary: Dictionary,
    /// By position: the largest shared word. All processes widen their packings for it at the same point.
    maxima: Vec<Word>,
    /// This process's share of the last level, and how many of its blocks have been expanded.
    pub(super) frontier: Arc<Level>,
    expanded: usize,
    /// Successors, in local words, that wait for definitions.
    held: Vec<Word>,
    /// The rounds whose keys have been sent but not yet received.
    rounds_in_flight: usize,
}

impl<'a> Member<'a> {
    pub(super) fn new(link: &'a dyn Link, space: &mut Space<'a>) -> Self {
        space.share = Share { process_ix: link.process_ix(), process_count: link.process_count() };
        Self {
            link,
            poll: space.resources.poll,
            dictionary: Dictionary::new(space.system.word_count()),
            maxima: vec![0; space.system.word_count()],
            frontier: Level::new(&space.packing, Vec::new()),
            expanded: 0,
            held: Vec::new(),
            rounds_in_flight: 0,
        }
    }

    pub(super) fn others(&self) -> impl Iterator<Item = usize> + use<> {
        let own = self.link.process_ix();
        (0..self.link.process_count()).filter(move |process_ix| *process_ix != own)
    }

    pub(super) fn define(&mut self, position: usize, local: Word, shared: Word) {
        self.dictionary.define(position, local, shared);
        self.maxima[position] = self.maxima[position].max(shared);
    }

    /// Defines the words of the first frontier as themselves: workers start with a copy of the leader's tables.
    pub(super) fn define_as_is(&mut self, level: &Level) {
        for chunk in level.chunks() {
            chunk.for_each(false, &mut |state| {
                state.iter().enumerate().for_each(|(position, word)| self.define(position, *word, *word));
            });
        }
    }

    pub(super) fn set_frontier(&mut self, space: &Space<'_>, blocks: Vec<Block>) {
        (self.frontier, self.expanded) = (Level::new(&space.packing, blocks), 0);
    }

    pub(super) fn has_more(&self) -> bool {
        self.expanded < self.frontier.blocks().len()
    }

    /// Expands one round.
    pub(super) fn expand(&mut self, space: &mut Space<'_>, open: Open) -> Tally {
        space.dictionary_bytes = self.dictionary.bytes();
        if space.effort().table_bytes > space.budget_bytes / TABLES_DIVISOR {
            space.system.internals().cache.stop_growing();
        }

        let mut left = &self.frontier.blocks()[self.expanded..];
        let mut tally = space.expand(&mut left, ROUND_BLOCKS, open, Some(&self.dictionary));
        self.expanded = self.frontier.blocks().len() - left.len();
        self.held = std::mem::take(&mut tally.held);
        tally
    }

    /// Sends the keys of the round to their owners, after its words have been defined.
    pub(super) fn send_keys(&mut self, space: &mut Space<'_>) -> Result<(), Halt> {
        space.widen(&self.maxima);
        for state in std::mem::take(&mut self.held).chunks_exact_mut(self.maxima.len()) {
            for (position, word) in state.iter_mut().enumerate() {
                *word = self.dictionary.shared(position, *word).try_into().map_err(|_| disagreement())?;
            }
            space.visited.post(state);
        }
        for process_ix in self.others() {
            self.link.send(process_ix, Channel::Keys, space.visited.export(Share { process_ix, ..space.share }));
        }
        self.rounds_in_flight += 1;
        Ok(())
    }

    /// Inserts the keys of all rounds but the last `in_flight`.
    pub(super) fn absorb(&mut self, space: &mut Space<'_>, in_flight: usize) -> Result<(), Halt> {
        self.receive_keys(in_flight, &mut |keys| space.visited.import(keys))?;
        Ok(space.absorb()?)
    }

    /// Drops the keys in flight, so that the next search does not receive them.
    pub(super) fn discard_keys(&mut self) -> Result<(), Halt> {
        self.receive_keys(0, &mut |_| {})
    }

    fn receive_keys(&mut self, in_flight: usize, take: &mut dyn FnMut(&[u8])) -> Result<(), Halt> {
        while self.rounds_in_flight > in_flight {
            self.rounds_in_flight -= 1;
            for process_ix in self.others() {
                take(&self.link.receive(process_ix, Channel::Keys, &|| (self.poll)().is_err())?);
            }
        }
        Ok(())
    }
}

/// Two processes computed different successors of a state.
pub(super) fn disagreement() -> Halt {
    Halt::of_peer("the protocol behaves differently in two processes; check it with --rerun-handlers".to_owned())
}
