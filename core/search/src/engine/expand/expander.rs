//! How does one thread expand a batch of states?
//!
//! Take 256 states of a cluster. If only invariants and deadlock properties are open, the cluster computes all their
//! steps at once, which is fastest. If a step property is open too, it needs each successor as a whole state, so the
//! states are expanded one by one. Both ways give the same counts and the same successors.
//!
//! | the batch is expanded | if | because |
//! |---|---|---|
//! | one by one, with translation | the search is distributed | each state may be [notable](super::notable) |
//! | by the system alone | it has an [expansion of its own](OwnExpansion) | it would have to compute each successor again |
//! | one by one | a step property is open, or the system has symmetry | both work on whole successors |
//! | at once | otherwise, unless the system declines | the cache misses of many states overlap |
//!
//! Every full search spends its time here. So buffers are allocated for a thread or a batch, and only a finding
//! allocates for a single state.

use quorate_system::system::{
    BATCH_STATES, Batch, Change, Expanded, OwnExpansion, PropertySet, Successors, TransitionSystem, Word,
};

use super::held::{hold_misfits, hold_untranslated};
use super::notable::NotableStates;
use super::tally::{Open, Tally};
use crate::engine::dictionary::{Dictionary, UNKNOWN};
use crate::engine::packing::Packing;

/// The buffers of one thread, and what it has counted and found.
pub(in crate::engine) struct Expander<'a> {
    system: &'a dyn TransitionSystem,
    open: Open,
    /// Whether each state stands for a class of states, as under symmetry. It saves a dynamic call for each state.
    is_quotient: bool,
    own: Option<&'a dyn OwnExpansion>,
    /// In a distributed search: translates between the shared words of a batch and those of `system`.
    dictionary: Option<&'a Dictionary>,
    /// The successors of the state that was last given to [`expand`](Self::expand). In a quotient these are their
    /// representatives.
    pub(in crate::engine) successors: Successors,
    /// The buffer in which representatives are collected. It then changes places with `successors`.
    spare: Successors,
    /// The buffer for one successor as a whole state.
    after: Vec<Word>,
    notable: NotableStates,
    pub(in crate::engine) tally: Tally,
}

impl<'a> Expander<'a> {
    /// An expander with an empty tally. With a `dictionary`, its batches are in shared words.
    pub(in crate::engine) fn new(
        system: &'a dyn TransitionSystem,
        open: Open,
        dictionary: Option<&'a Dictionary>,
    ) -> Self {
        Self {
            system,
            open,
            is_quotient: system.internals().merging.is_quotient(),
            own: system.internals().expansion,
            dictionary,
            successors: Successors::asking(open.all),
            spare: Successors::asking(open.all),
            after: vec![0; system.word_count()],
            notable: NotableStates::new(),
            tally: Tally::default(),
        }
    }
}

/// Expanding a batch.
impl Expander<'_> {
    /// Replaces the steps of a batch by those out of its present states. States and edits have the words that keys are
    /// made of: in a distributed search, the shared words.
    pub(in crate::engine) fn expand_batch(&mut self, batch: &mut Batch) {
        debug_assert_eq!(batch.words.len(), self.after.len(), "a batch has a column for each word of a state");
        batch.clear();
        batch.asked = self.open.all;

        if let Some(dictionary) = self.dictionary {
            self.expand_with_translation(batch, dictionary);
        } else if let Some(own) = self.own {
            self.expand_by_system(own, batch);
        } else if !self.needs_whole_successors() && self.system.internals().batches.expand_batch(batch) {
            self.tally.counts.add_batch(batch);
            self.judge_terminal_states(batch);
        } else {
            self.expand_one_by_one(batch);
        }
    }

    /// Moves the successors with a word that has no room in the packing from an expanded batch to the tally.
    ///
    /// # Panics
    /// In a distributed search, which widens its keys for each word that it defines.
    pub(in crate::engine) fn hold_misfits(&mut self, batch: &mut Batch, packing: &Packing) {
        assert!(self.dictionary.is_none(), "a shared word has room once it is defined");
        hold_misfits(batch, packing, &mut self.tally.held);
    }

    /// Whether each successor is needed as a whole state: for its representative, or for a step property. A batch has
    /// only edits, sorted by position.
    fn needs_whole_successors(&self) -> bool {
        self.is_quotient || !self.open.steps.is_empty()
    }

    /// Evaluates the open deadlock properties in the terminal states of a batch that the system has expanded at once.
    fn judge_terminal_states(&mut self, batch: &Batch) {
        if self.open.deadlocks.is_empty() {
            return;
        }

        let mut state = vec![0; batch.words.len()];
        let has_onward_step = states_with_onward_steps(batch);
        for state_ix in batch.state_ixs().filter(|state_ix| !has_onward_step[usize::from(*state_ix)]) {
            batch.read(state_ix, &mut state);
            if !self.has_onward_cut(batch, &state) {
                self.judge_deadlocks(&state);
            }
        }
    }

    /// Whether a bound cuts an onward step out of `state`. That step is enabled, so the state is not terminal.
    ///
    /// A batch counts the steps that were ruled out, and does not say in which states. So if it has any, the
    /// successors of `state` are computed again.
    fn has_onward_cut(&mut self, batch: &Batch, state: &[Word]) -> bool {
        if batch.ruled_out.iter().all(|count| *count == 0) {
            return false;
        }

        self.system.successors(state, &mut self.successors);
        self.successors.escapes()
    }

    /// Lets the system expand a batch, and adds the findings that it reports to the tally.
    fn expand_by_system(&mut self, own: &dyn OwnExpansion, batch: &mut Batch) {
        let notable = own.expand_batch(batch, self.open.steps);
        self.tally.counts.add_batch(batch);

        let mut state = vec![0; batch.words.len()];
        for expanded in notable {
            match expanded {
                Expanded::Terminal(_) if self.open.deadlocks.is_empty() => {}
                Expanded::Terminal(state_ix) => {
                    batch.read(state_ix, &mut state);
                    self.judge_deadlocks(&state);
                }
                Expanded::Violating(state_ix, violated) => {
                    batch.read(state_ix, &mut state);
                    self.tally.stepped.push((violated, state.as_slice().into()));
                }
            }
        }
    }

    /// Expands each state of a batch alone.
    fn expand_one_by_one(&mut self, batch: &mut Batch) {
        let mut state = vec![0; batch.words.len()];
        for state_ix in batch.state_ixs() {
            batch.read(state_ix, &mut state);
            self.expand(&state);
            batch.add(state_ix, &self.successors);
        }
    }

    /// Expands a batch of a distributed search. The system knows only the words of this process, so the states are
    /// translated before it sees them, and its edits afterwards.
    fn expand_with_translation(&mut self, batch: &mut Batch, dictionary: &Dictionary) {
        let states = local_states(batch, dictionary);
        for (state_ix, state) in batch.state_ixs().zip(states.chunks_exact(batch.words.len())) {
            let learned_before = self.system.internals().tables.learned();
            self.expand(state);
            batch.add(state_ix, &self.successors);

            let is_notable = self.discard_findings() || self.system.internals().tables.learned() != learned_before;
            self.notable.set(state_ix, is_notable);
        }

        hold_untranslated(batch, dictionary, &mut self.notable, &mut self.tally.held);
        translate_edits(batch, dictionary);

        // This is last, because an untranslated word makes a state notable too.
        self.notable.append_to(&mut self.tally.notable, batch);
    }

    /// Removes the findings of the state that was just expanded, and returns whether it had any. They are in the words
    /// of this process, and the leader finds them again in its own.
    fn discard_findings(&mut self) -> bool {
        let is_stuck = self.tally.stuck.pop().is_some();
        let has_violating_step = self.tally.stepped.pop().is_some();
        debug_assert!(self.tally.stuck.is_empty() && self.tally.stepped.is_empty(), "no earlier finding was kept");

        is_stuck || has_violating_step
    }
}

/// Expanding one state.
impl Expander<'_> {
    /// Computes and counts the [successors](Self::successors) of a state, and adds its findings to the tally. The state
    /// is in the words of this process.
    pub(in crate::engine) fn expand(&mut self, state: &[Word]) {
        debug_assert_eq!(state.len(), self.after.len(), "a state has all words of its system");

        self.system.successors(state, &mut self.successors);
        self.tally.counts.add_state(&self.successors);

        if !self.open.steps.is_empty() {
            self.judge_steps(state);
        }
        if !self.open.deadlocks.is_empty() && !self.successors.goes_on() {
            self.judge_deadlocks(state);
        }

        // This is last, because counts and properties are about the real steps. A representative may have other names
        // than the real successor, and may even be `state` itself.
        if self.is_quotient {
            self.replace_by_representatives(state);
        }
    }

    /// Evaluates the open deadlock properties in a terminal state.
    fn judge_deadlocks(&mut self, state: &[Word]) {
        let found = self.system.findings(state, self.open.deadlocks);
        if !found.is_empty() {
            self.tally.stuck.push((found, state.into()));
        }
    }

    /// Evaluates the open step properties on the steps out of `state`. An invisible step changes nothing that they
    /// read, so it is skipped.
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

    /// Replaces each successor of `state` by its representative. A successor whose representative is `state` is dropped.
    fn replace_by_representatives(&mut self, state: &[Word]) {
        self.spare.clear();
        for successor in self.successors.iter() {
            self.after.copy_from_slice(state);
            successor.apply(&mut self.after);
            self.system.internals().merging.represent(&mut self.after);

            // Renaming can change any word, so the edits are computed again.
            for (position, word) in self.after.iter().enumerate() {
                if *word != state[position] {
                    self.spare.edit(position, *word);
                }
            }
            self.spare.finish_if_edited(successor.kind, successor.visible);
        }

        std::mem::swap(&mut self.successors, &mut self.spare);
    }
}

/// Indexed by the states of a batch: whether the state has a transition that is neither a fault nor optional.
fn states_with_onward_steps(batch: &Batch) -> [bool; BATCH_STATES] {
    let mut has_onward_step = [false; BATCH_STATES];
    for step in &batch.steps {
        // `&` and `|=` need no branch, which would be hard to predict here.
        let is_onward = !step.kind.is_fault() & (step.change == Change::Something);
        has_onward_step[usize::from(step.state_ix)] |= is_onward;
    }
    has_onward_step
}

/// The states of a batch in the words of this process, one after the other.
fn local_states(batch: &Batch, dictionary: &Dictionary) -> Vec<Word> {
    let word_count = batch.words.len();
    let mut states = vec![0; batch.state_count * word_count];

    // Translating a column at once overlaps its cache misses.
    for (position, column) in batch.words.iter().enumerate() {
        for (state, word) in states.chunks_exact_mut(word_count).zip(column) {
            state[position] = dictionary.local(position, *word);
        }
    }
    states
}

/// Translates the edits of a batch from the words of this process to the shared ones.
fn translate_edits(batch: &mut Batch, dictionary: &Dictionary) {
    for (position, edits) in batch.edits.iter_mut().enumerate() {
        for edit in edits {
            let shared = dictionary.shared(position, edit.word);
            debug_assert_ne!(shared, UNKNOWN, "a step with an untranslated word is held, and has no edits");
            edit.word = shared as Word;
        }
    }
}
