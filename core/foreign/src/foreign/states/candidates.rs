//! How do the successors that one thread computes get their numbers?
//!
//! Most successors are known. So each is looked up at once, without a lock, and a known one is dropped while its memory is
//! still in the processor's cache. The others wait until the thread has some dozens. Then it takes the lock, looks them up
//! among the states that were added meanwhile, and numbers those that are still new.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use quorate_system::system::Word;

use super::index::Index;
use super::records::Record;
use super::{INITIAL, Keep, Key, NewStage, Origin, States};
use crate::foreign::fingerprint::Encoder;
use crate::foreign::stage::{Stage, State};

/// A candidate that its first lookup has not found.
struct Unknown {
    candidate_ix: usize,
    key: Key,
    origin: Origin,
    stage: Arc<Stage>,
    /// How many other states have its hash.
    alike_count: usize,
}

/// A state that a key probably belongs to.
#[derive(Clone, Copy)]
pub(in crate::foreign) struct Guess<'a> {
    number: Word,
    record: &'a Record,
}

/// The result of a lookup that runs none of the model's steps.
enum Lookup {
    Known(Word),
    Absent,
    /// Some state has the hash, but is dropped or differs.
    Unsure,
}

/// Stages that are [numbered](Self::number) together. One thread uses it again and again.
///
/// All successors of a state must be among the same candidates, or else stay until they are expanded.
pub(in crate::foreign) struct Candidates<'a> {
    states: &'a States,
    /// It has all states below `first_unseen`. Another thread may have replaced it by a larger one since.
    index: Arc<Index>,
    first_unseen: Word,
    unknown: Vec<Unknown>,
    /// The same for those that may equal a state which has to be rebuilt.
    unsure: Vec<Unknown>,
    /// The unknown ones that the second lookup has found.
    duplicates: Vec<Arc<Stage>>,
    /// By candidate: its number, or [`INITIAL`] while it has none.
    pub(in crate::foreign) numbers: Vec<Word>,
    /// The candidates that were new.
    pub(in crate::foreign) new: Vec<NewStage>,
}

impl<'a> Candidates<'a> {
    pub(in crate::foreign) fn new(states: &'a States) -> Self {
        // In this order, because a later index has all the states of an earlier one.
        let first_unseen = states.len() as Word;
        let index = Arc::clone(&states.index.read());
        Self {
            states,
            index,
            first_unseen,
            unknown: Vec::new(),
            unsure: Vec::new(),
            duplicates: Vec::new(),
            numbers: Vec::new(),
            new: Vec::new(),
        }
    }

    /// Prepares the processor's cache for looking a key up.
    #[inline(always)]
    pub(in crate::foreign) fn prefetch(&self, key: Key) {
        self.index.prefetch(key.tag);
    }

    /// The first state with the tag of a key. It prepares the processor's cache for confirming that guess, which is valid
    /// until the candidates are numbered.
    #[inline(always)]
    pub(in crate::foreign) fn guess(&self, key: Key) -> Option<Guess<'a>> {
        let number = self.index.find(key.tag, |_| true)?;
        let record = self.states.records.record(number);
        if key.is_fingerprint {
            record.prefetch();
        } else {
            self.states.window.with(number, Stage::prefetch);
        }
        Some(Guess { number, record })
    }

    /// Adds the ordinary stage of a state, with the [guess](Self::guess) for its key. That stage is not made if the guess
    /// is right.
    #[inline(always)]
    pub(in crate::foreign) fn push_state<S: State + PartialEq>(
        &mut self,
        origin: Origin,
        key: Key,
        guess: Option<Guess<'_>>,
        state: S,
    ) {
        let Some(Guess { number, record }) = guess else {
            return self.push_unknown(origin, key, Stage::at(state), &Lookup::Absent);
        };

        let is_right = if key.is_fingerprint {
            record.hash() == key.hash
        } else {
            self.states.window.with(number, |known| known.is_at(&state)) == Some(true)
        };
        if is_right { self.numbers.push(number) } else { self.push(origin, key, Stage::at(state)) }
    }

    /// Adds a stage.
    pub(in crate::foreign) fn push(&mut self, origin: Origin, key: Key, stage: Arc<Stage>) {
        match self.look_up(key, &stage) {
            Lookup::Known(number) => self.numbers.push(number),
            lookup => self.push_unknown(origin, key, stage, &lookup),
        }
    }

    /// The number of a stage, if that shows without rebuilding any.
    pub(in crate::foreign) fn known(&self, key: Key, stage: &Stage) -> Option<Word> {
        if let Lookup::Known(number) = self.look_up(key, stage) { Some(number) } else { None }
    }

    fn look_up(&self, key: Key, stage: &Stage) -> Lookup {
        let States { records, window, .. } = self.states;
        let mut miss = Lookup::Absent;
        let found = self.index.find(key.tag, |number| {
            if records.hash(number) != key.hash {
                return false;
            }
            miss = Lookup::Unsure;
            key.is_fingerprint || window.with(number, |known| **known == *stage) == Some(true)
        });
        found.map_or(miss, Lookup::Known)
    }

    #[inline(always)]
    fn push_unknown(&mut self, origin: Origin, key: Key, stage: Arc<Stage>, lookup: &Lookup) {
        let list = if let Lookup::Unsure = lookup { &mut self.unsure } else { &mut self.unknown };
        let candidate_ix = self.numbers.len();

        // This writes the fields in place. `push` copies them from the stack, which stalls the processor.
        list.extend(std::iter::once_with(|| Unknown { candidate_ix, key, origin, stage, alike_count: 0 }));
        self.numbers.push(INITIAL);
    }

    /// Gives each candidate the next number, unless it has one.
    pub(in crate::foreign) fn number(&mut self, keep: Keep) {
        self.states.lookup_count.fetch_add(self.numbers.len(), Ordering::Relaxed);
        if !self.unsure.is_empty() {
            self.settle_unsure();
        }
        if !self.unknown.is_empty() {
            self.add_unknown(keep);
        }
    }

    /// Forgets the candidates, which must be numbered.
    pub(in crate::foreign) fn clear(&mut self) {
        debug_assert!(self.unknown.is_empty() && self.unsure.is_empty(), "the candidates are numbered");
        self.numbers.clear();
        self.new.clear();
    }

    /// Compares each unsure candidate with the states that have its hash. It is then known, or unknown.
    fn settle_unsure(&mut self) {
        let mut has_new = false;
        for mut unsure in self.unsure.drain(..) {
            let seen = 0..self.first_unseen;
            match self.states.find(&self.index, unsure.key, &unsure.stage, seen, &mut unsure.alike_count) {
                Some(known) => self.numbers[unsure.candidate_ix] = known,
                None => {
                    self.unknown.push(unsure);
                    has_new = true;
                }
            }
        }

        if has_new {
            self.unknown.sort_by_key(|unknown| unknown.candidate_ix);
        }
    }

    /// Numbers the unknown candidates. They may equal each other, or a state from `first_unseen` on.
    ///
    /// Only one thread at a time can do this. So no state is allocated or dropped under the lock.
    fn add_unknown(&mut self, keep: Keep) {
        let states = self.states;
        let mut index = states.index.upgradable_read();
        let state_count_max = states.len() + self.unknown.len();
        if !index.has_room_for(state_count_max) {
            let grown = Arc::new(index.grown_for(state_count_max));
            index.with_upgraded(|index| *index = grown);
        }

        let unseen = self.first_unseen..INITIAL;
        for Unknown { candidate_ix, key, origin, stage, mut alike_count } in self.unknown.drain(..) {
            if let Some(known) = states.find(&index, key, &stage, unseen.clone(), &mut alike_count) {
                self.numbers[candidate_ix] = known;
                self.duplicates.push(stage);
            } else {
                let number = states.add(&index, key, origin, &stage, states.keep_among(alike_count, keep));
                self.numbers[candidate_ix] = number;
                self.new.push((number, stage));
            }
        }

        self.first_unseen = states.len() as Word;
        let outgrown =
            (!Arc::ptr_eq(&self.index, &index)).then(|| std::mem::replace(&mut self.index, Arc::clone(&index)));
        drop(index);
        drop(outgrown);
        self.duplicates.clear();

        // Until now a sibling with the same hash could turn up, and then rebuilding could not tell the two apart.
        if keep == Keep::Cached {
            states.window.list_as_cached(self.new.iter().map(|(number, _)| *number));
        }
    }
}

impl States {
    /// Numbers all successors of a state, or all initial states, in their order. Each comes with the step of its origin.
    pub(in crate::foreign) fn number_all(
        &self,
        from: Word,
        siblings: Vec<(u32, Arc<Stage>)>,
        keep: Keep,
    ) -> Candidates<'_> {
        let mut encoder = Encoder::default();
        let keys = Vec::from_iter(siblings.iter().map(|(_, stage)| self.derivation.key(stage, &mut encoder)));
        let mut candidates = Candidates::new(self);
        keys.iter().for_each(|key| candidates.prefetch(*key));

        for ((step, stage), key) in siblings.into_iter().zip(keys) {
            candidates.push(Origin { from, step }, key, stage);
        }
        candidates.number(keep);
        candidates
    }
}
