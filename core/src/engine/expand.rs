//! Computes the successors of states, and evaluates the properties of steps and deadlocks on the way.

use hashbrown::HashSet;
use rustc_hash::FxBuildHasher;
use serde::{Deserialize, Serialize};

use super::dictionary::{Dictionary, UNKNOWN};
use super::packing::Packing;
use crate::system::{
    ActionKind, BATCH_STATES, Batch, Change, Edit, PropertySet, StepKind, Successors, TransitionSystem, Word,
};

/// The properties that have no finding yet.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Open {
    pub(super) all: PropertySet,
    pub(super) deadlocks: PropertySet,
    pub(super) steps: PropertySet,
}

/// A state, and the properties that have a finding there.
pub(super) type Found = (PropertySet, Box<[Word]>);

/// The counts of an expansion.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Counts {
    /// States expanded.
    pub(super) states: u64,
    pub(super) steps: [u64; StepKind::COUNT],
    pub(super) ruled_out: [u64; ActionKind::ALL.len()],
}

impl Counts {
    pub(super) fn add(&mut self, other: &Self) {
        self.states += other.states;
        self.steps.iter_mut().zip(other.steps).for_each(|(sum, count)| *sum += count);
        self.ruled_out.iter_mut().zip(other.ruled_out).for_each(|(sum, count)| *sum += count);
    }
}

/// The counts and findings of an expansion.
#[derive(Debug, Default)]
pub(super) struct Tally {
    pub(super) counts: Counts,
    /// Terminal states that violate a deadlock property.
    pub(super) stuck: Vec<Found>,
    /// States with an outgoing step that violates a step property.
    pub(super) stepped: Vec<Found>,
    /// The successors that have no key yet, one after the other: a word is too large, or has no translation.
    pub(super) held: Vec<Word>,
    /// In a distributed search: the states that the leader must expand too, one after the other, in shared words.
    pub(super) notable: Vec<Word>,
}

impl Tally {
    pub(super) fn add(&mut self, other: Self) {
        self.counts.add(&other.counts);
        self.stuck.extend(other.stuck);
        self.stepped.extend(other.stepped);
        self.held.extend(other.held);
        self.notable.extend(other.notable);
    }
}

/// The buffers of one thread, and what it has counted.
pub(super) struct Expander<'a> {
    system: &'a dyn TransitionSystem,
    open: Open,
    is_quotient: bool,
    dictionary: Option<&'a Dictionary>,
    /// The successors of the last state. Under symmetry these are their representatives.
    pub(super) successors: Successors,
    spare: Successors,
    after: Vec<Word>,
    /// The untranslated words that a notable state leads to, with their positions.
    reported: HashSet<(u32, Word), FxBuildHasher>,
    /// By state of the batch: whether the leader must expand it too.
    is_notable: [bool; BATCH_STATES],
    pub(super) tally: Tally,
}

impl<'a> Expander<'a> {
    pub(super) fn new(system: &'a dyn TransitionSystem, open: Open, dictionary: Option<&'a Dictionary>) -> Self {
        Self {
            system,
            open,
            is_quotient: system.is_quotient(),
            dictionary,
            successors: Successors::asking(open.all),
            spare: Successors::asking(open.all),
            after: vec![0; system.word_count()],
            reported: HashSet::default(),
            is_notable: [false; BATCH_STATES],
            tally: Tally::default(),
        }
    }

    /// Adds the steps of a batch. The batch has the words that keys are made of: in a distributed search, the shared
    /// words.
    pub(super) fn expand_batch(&mut self, batch: &mut Batch) {
        batch.clear();
        batch.asked = self.open.all;
        if let Some(dictionary) = self.dictionary {
            return self.expand_shared(batch, dictionary);
        }
        if !self.is_quotient && self.open.steps.is_empty() && self.system.internals().batches.expand_batch(batch) {
            return self.count_batch(batch);
        }
        let mut state = vec![0; batch.words.len()];
        for state_ix in batch.state_ixs() {
            batch.read(state_ix, &mut state);
            self.expand(&state);
            batch.add(state_ix, &self.successors);
        }
    }

    /// Counts the steps that the system has added, and evaluates deadlocks.
    fn count_batch(&mut self, batch: &Batch) {
        let counts = &mut self.tally.counts;
        counts.states += batch.state_count as u64;
        counts.ruled_out.iter_mut().zip(batch.ruled_out).for_each(|(sum, count)| *sum += count);
        batch
            .steps
            .iter()
            .for_each(|step| counts.steps[step.kind as usize] += u64::from(step.change != Change::Nothing));
        if self.open.deadlocks.is_empty() {
            return;
        }
        let mut goes_on = [false; BATCH_STATES];
        let mut state = vec![0; batch.words.len()];
        for step in &batch.steps {
            goes_on[usize::from(step.state_ix)] |= !step.kind.is_fault() & (step.change == Change::Something);
        }
        for state_ix in batch.state_ixs().filter(|state_ix| !goes_on[usize::from(*state_ix)]) {
            batch.read(state_ix, &mut state);
            // A batch does not say in which states steps were cut.
            if batch.ruled_out.iter().any(|count| *count > 0) {
                self.system.successors(&state, &mut self.successors);
                if self.successors.escapes() {
                    continue;
                }
            }
            self.judge_deadlocks(&state);
        }
    }

    /// Expands a batch in a distributed search. A finding, or anything else that the leader must know, makes a state
    /// notable.
    fn expand_shared(&mut self, batch: &mut Batch, dictionary: &Dictionary) {
        let word_count = batch.words.len();
        let mut shared = vec![0; batch.words.len()];
        // Translating a column at once overlaps its cache misses.
        let mut states = vec![0; batch.state_count * word_count];
        for (position, column) in batch.words.iter().enumerate() {
            for (state, word) in states.chunks_exact_mut(word_count).zip(column) {
                state[position] = dictionary.local(position, *word);
            }
        }
        for (state_ix, state) in batch.state_ixs().zip(states.chunks_exact(word_count)) {
            let learned = self.system.learned();
            self.expand(state);
            batch.add(state_ix, &self.successors);
            let has_finding = self.tally.stuck.pop().is_some() | self.tally.stepped.pop().is_some();
            self.is_notable[usize::from(state_ix)] = has_finding || self.system.learned() != learned;
        }
        self.hold(batch, &|position, word| dictionary.shared(position, word) != UNKNOWN);
        for (position, edits) in batch.edits.iter_mut().enumerate() {
            edits.iter_mut().for_each(|edit| edit.word = dictionary.shared(position, edit.word) as Word);
        }
        for state_ix in batch.state_ixs().filter(|ix| self.is_notable[usize::from(*ix)]) {
            batch.read(state_ix, &mut shared);
            self.tally.notable.extend(&shared);
        }
    }

    /// Computes the successors of a state.
    pub(super) fn expand(&mut self, state: &[Word]) {
        self.system.successors(state, &mut self.successors);
        let counts = &mut self.tally.counts;
        counts.states += 1;
        self.successors.kinds().for_each(|kind| counts.steps[kind as usize] += 1);
        if let Some(ruled_out) = self.successors.all_ruled_out() {
            counts.ruled_out.iter_mut().zip(ruled_out).for_each(|(sum, count)| *sum += u64::from(*count));
        }
        if !self.open.steps.is_empty() {
            self.judge_steps(state);
        }
        if !self.open.deadlocks.is_empty() && !self.successors.goes_on() {
            self.judge_deadlocks(state);
        }
        if self.is_quotient {
            self.represent(state);
        }
    }

    fn judge_deadlocks(&mut self, state: &[Word]) {
        let found = self.system.findings(state, self.open.deadlocks);
        if !found.is_empty() {
            self.tally.stuck.push((found, state.into()));
        }
    }

    fn judge_steps(&mut self, state: &[Word]) {
        let mut found = PropertySet::EMPTY;
        for successor in self.successors.iter().filter(|successor| successor.visible) {
            self.after.copy_from_slice(state);
            successor.apply(&mut self.after);
            found = found.union(self.system.step_findings(state, &self.after, self.open.steps));
        }
        if !found.is_empty() {
            self.tally.stepped.push((found, state.into()));
        }
    }

    /// Replaces each successor with its representative.
    fn represent(&mut self, state: &[Word]) {
        self.spare.clear();
        for successor in self.successors.iter() {
            self.after.copy_from_slice(state);
            successor.apply(&mut self.after);
            self.system.represent(&mut self.after);
            for (position, word) in self.after.iter().enumerate() {
                if *word != state[position] {
                    self.spare.edit(position, *word);
                }
            }
            self.spare.finish_if_edited(successor.kind, successor.visible);
        }
        std::mem::swap(&mut self.successors, &mut self.spare);
    }

    /// Holds back the successors with a word that has no room in the packing.
    pub(super) fn hold_misfits(&mut self, batch: &mut Batch, packing: &Packing) {
        assert!(self.dictionary.is_none(), "a shared word has room once it is defined");
        self.hold(batch, &|position, word| word <= packing.largest(position));
    }

    /// Holds back the successors with a word that does not satisfy `has_key`. Their steps lose their edits, and
    /// so lead to a known state.
    #[inline(never)]
    fn hold(&mut self, batch: &mut Batch, has_key: &dyn Fn(usize, Word) -> bool) {
        // By step: where its state starts among the held ones.
        let mut starts = Vec::new();
        for (position, edits) in batch.edits.iter().enumerate() {
            for edit in edits.iter().filter(|edit| !has_key(position, edit.word)) {
                starts.resize(batch.steps.len(), None);
                let state_ix = batch.steps[edit.step_ix as usize].state_ix;
                starts[edit.step_ix as usize].get_or_insert_with(|| self.hold_copy(batch, state_ix));
                if self.dictionary.is_some() && self.reported.insert((position as u32, edit.word)) {
                    self.is_notable[usize::from(state_ix)] = true;
                }
            }
        }
        if starts.is_empty() {
            return;
        }
        for (position, edits) in batch.edits.iter_mut().enumerate() {
            edits.retain(|&Edit { step_ix, word }| {
                starts[step_ix as usize].map(|start| self.tally.held[start + position] = word).is_none()
            });
        }
    }

    /// Appends a state to the held ones, in the words of this process. Returns where it starts.
    fn hold_copy(&mut self, batch: &Batch, state_ix: u8) -> usize {
        let start = self.tally.held.len();
        self.tally.held.extend(batch.words.iter().enumerate().map(|(position, column)| {
            let word = column[usize::from(state_ix)];
            self.dictionary.map_or(word, |dictionary| dictionary.local(position, word))
        }));
        start
    }
}
