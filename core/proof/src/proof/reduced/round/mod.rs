//! Does the relaxed system have a finding, if the guessed classes of messages and exchanges of nodes are right?
//!
//! A *round* is one search of the *relaxed* system, in which messages stay in flight forever. A state has a *word* for
//! each node, then the history, then the budgets of faults. A word numbers an inbox and a *slot*, the node's own state.
//! A *finding* is a counterexample or a witness, and a *condition* is a property of the round or an assumption.
//!
//! # Example
//!
//! A candidate has the two votes that it needs in its inbox, and a property reads who leads. Expanding that node gives:
//!
//! ```text
//! takes the first vote      sends nothing, and no condition sees it, so it waits
//! takes the second vote     is seen, and sends `Append`; the followers reply at once if that does not change them
//! ```
//!
//! So the successor has a leader, and no state has a candidate with one of these votes. The successor is replaced by
//! the *image* that stands for all its renamings. That is stored, unless a stored state *covers* it by having the same
//! slots and history, and at least its messages and budgets. Then the property is evaluated.
//!
//! A round only explores. Its caller replays the findings, and confirms the guesses before it trusts their absence.
//!
//! | file | contains |
//! |---|---|
//! | `antichain` | the maximal states, and the order in which they are expanded |
//! | `waiting` | the steps that wait for a later step of their node |
//! | `orbits` | the image that stands for a state |
//! | `novelty` | the states that a scouting round keeps |
//! | `path` | the steps to a finding |
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

mod antichain;
mod novelty;
mod orbits;
mod path;
mod waiting;

use quorate_system::system::{ConditionVerifier, NodeSystem, PropertySet, ShowsIn, TransitionSystem, Word};
use rustc_hash::FxHashMap;

use self::antichain::Antichain;
use self::novelty::ScoutMemory;
use self::orbits::ImageChooser;
use self::waiting::{Departure, Stopovers};
use super::guards::Guard;
use super::images::Exchange;
use super::tables::{StepTables, is_affordable, pay};
use super::words::{RoundState, RoundWords, WordMove};

/// The work on a successor that is stored, in steps of the full search.
const NEW_STATE_WORK: u64 = 16;
/// The work on a successor that is not stored.
const OLD_STATE_WORK: u64 = 4;
/// So many steps of the history take no noticeable time to verify.
const FEW_RECORDS: usize = 1 << 10;

/// The result of a step of one node, after any steps of that node that have waited for it.
struct RoundSuccessor {
    /// The state after the step and all answers, before any renaming.
    state: RoundState,
    departure: Departure,
    /// Whether a condition may see the step.
    is_visible: bool,
}

/// The step in which a finding was made.
struct FindingStep {
    /// The number of the state that was expanded.
    from: u32,
    node: usize,
    /// The state after the step, before any renaming.
    result: RoundState,
}

/// A finding in the relaxed system, which the real one may lack.
pub(super) struct UnconfirmedFinding {
    pub(super) properties: PropertySet,
    /// `None` for the initial state.
    last_step: Option<FindingStep>,
}

/// What the exchanges of a round must preserve, beside the steps of nodes.
pub(super) struct SymmetryPremises<'a> {
    /// The steps of the history: maps a history and some facts to the next history.
    pub(super) records: FxHashMap<(Word, u32), Word>,
    /// Collects the states and steps in which conditions were evaluated. `None` if the round has no exchanges.
    pub(super) conditions: Option<Box<dyn ConditionVerifier + 'a>>,
}

/// The sizes of a round so far.
pub(super) struct RoundCounts {
    /// The states that are maximal now.
    pub(super) distinct: u64,
    /// The steps taken, without answers.
    pub(super) generated: u64,
    /// The states that may still be expanded.
    pub(super) queued: u64,
}

/// One search of the relaxed system, with fixed classes and exchanges.
pub(super) struct RelaxedRound<'a> {
    system: &'a dyn TransitionSystem,
    nodes: &'a dyn NodeSystem,
    /// The number of nodes, which is also the position of the history in a state.
    node_count: usize,
    has_assumptions: bool,
    /// The properties of the system that are about steps, and not about states.
    step_properties: PropertySet,
    /// Those that are about single states.
    state_properties: PropertySet,

    words: RoundWords<'a>,
    states: Antichain,
    image_chooser: ImageChooser,
    /// `Some` if the round only scouts.
    scout_memory: Option<ScoutMemory>,
    premises: SymmetryPremises<'a>,

    // The results of the last call of `list_successors`.
    stopovers: Stopovers,
    successors: Vec<RoundSuccessor>,

    generated: u64,
    work: u64,
}

impl<'a> RelaxedRound<'a> {
    /// Creates a round without states, in which these exchanges may be used.
    pub(super) fn new(system: &'a dyn TransitionSystem, mut words: RoundWords<'a>, exchanges: Vec<Exchange>) -> Self {
        let nodes = words.tables().system();
        let cards = system.properties();
        let conditions = (!exchanges.is_empty())
            .then(|| system.internals().verifiers.condition_verifier().expect("the system has nodes"));
        let compares_budgets = !words.tables().lacks(Guard::CoveredBudgets);

        Self {
            system,
            nodes,
            node_count: nodes.node_count(),
            has_assumptions: nodes.has_assumptions(),
            step_properties: PropertySet::of(cards.len(), |ix| cards[ix].kind.shows_in() == ShowsIn::Step),
            state_properties: PropertySet::of(cards.len(), |ix| cards[ix].kind.shows_in() == ShowsIn::State),
            words,
            states: Antichain::new(nodes.node_count(), system.word_count(), compares_budgets),
            image_chooser: ImageChooser::new(exchanges),
            scout_memory: None,
            premises: SymmetryPremises { records: FxHashMap::default(), conditions },
            stopovers: Stopovers::default(),
            successors: Vec::new(),
            generated: 0,
            work: 0,
        }
    }

    /// Replaces this round by an empty one for the properties `judged`, with the classes of the last inference.
    pub(super) fn restart(&mut self, judged: PropertySet, exchanges: Vec<Exchange>) {
        *self = Self::new(self.system, self.words.hand_over(judged), exchanges);
    }

    /// Returns an empty round with its own copies of the tables and the classes.
    pub(super) fn fork(&mut self) -> Self {
        let (tables, classes) = self.words.tables_and_classes();
        Self::new(self.system, RoundWords::new(tables.clone(), classes.clone(), PropertySet::EMPTY), Vec::new())
    }

    /// Makes this a [scouting](novelty) round, which skips most states and proves nothing.
    pub(super) fn scout(&mut self) {
        self.scout_memory = Some(ScoutMemory::default());
    }

    pub(super) fn is_scouting(&self) -> bool {
        self.scout_memory.is_some()
    }

    /// Returns the exchanges that this round uses. Another round may have refuted some for a property since this one
    /// began, so these are the ones to verify.
    pub(super) fn exchanges(&self) -> &[Exchange] {
        self.image_chooser.exchanges()
    }

    /// Stores the initial state, with its messages and all answers to them. Returns the findings of the `open`
    /// properties in that state, which may be none.
    pub(super) fn begin(&mut self, open: PropertySet) -> UnconfirmedFinding {
        let (start, sent) = self.nodes.start();
        let mut state = RoundState::from(&*start);
        for (node, word) in state[..self.node_count].iter_mut().enumerate() {
            *word = self.words.first_word(node, *word);
        }

        let mut messages = Vec::with_capacity(sent.len());
        for receipt in sent {
            messages.push(self.words.tables().message_id(receipt));
        }
        let sends = self.words.dispatches(messages);
        self.words.send(&mut state, &sends);
        let all_nodes = u64::MAX >> (u64::BITS as usize - self.node_count);
        self.words.answer(&mut state, all_nodes);

        self.states.insert(&self.words, &state, None);
        let properties = self.evaluate(&start, &start, open.without(self.step_properties));
        UnconfirmedFinding { properties, last_step: None }
    }

    /// Expands the next state, and appends the findings of the `open` properties in its successors. Returns `false` if
    /// no state was left, so that the round is complete.
    pub(super) fn expand(&mut self, open: PropertySet, findings: &mut Vec<UnconfirmedFinding>) -> bool {
        let Some(number) = self.states.pop() else { return false };
        let state = self.state(number);
        if self.words.has_pools() && !self.is_scouting() && self.replace_by_larger(&state, number) {
            self.states.note_covered(number);
            return true;
        }

        // No condition sees a step that waits, so this is also what conditions read just before each successor's last
        // step.
        let before = self.words.without_inboxes(&state);
        for node in 0..self.node_count {
            self.list_successors(&state, node);

            let mut successors = std::mem::take(&mut self.successors);
            for RoundSuccessor { state: result, is_visible, .. } in successors.drain(..) {
                let is_new = self.store_image(&result, number);

                // A state that covers this one has its slots and its history, and so its findings. But another step has
                // led there, so the properties of steps are evaluated all the same.
                let evaluated = if is_new { open } else { open.intersection(self.step_properties) };
                if !is_visible || evaluated.is_empty() {
                    continue;
                }
                let properties = self.evaluate(&before, &self.words.without_inboxes(&result), evaluated);
                if !properties.is_empty() {
                    let last_step = Some(FindingStep { from: number, node, result });
                    findings.push(UnconfirmedFinding { properties, last_step });
                }
            }
            self.successors = successors;
        }
        true
    }

    /// Stores the image that stands for a successor of the state `parent`, and returns `true`. Returns `false` if a
    /// stored state covers that image, or if the round scouts and learns nothing from it.
    #[inline]
    fn store_image(&mut self, successor: &[Word], parent: u32) -> bool {
        let mut image = RoundState::from(successor);
        self.image_chooser.represent(&mut self.words, &mut image);

        let is_wanted = match &mut self.scout_memory {
            Some(memory) => memory.add(&self.words, &image, self.node_count),
            None => true,
        };
        let is_new = is_wanted && self.states.insert(&self.words, &image, Some(parent));

        self.work += if is_new { NEW_STATE_WORK } else { OLD_STATE_WORK };
        is_new
    }

    /// In a round with pools, where a node is in a set of slots at once: tries to queue a larger state in the place of
    /// this one. Returns whether it has done so.
    ///
    /// A step leaves its pool if it records facts. But if the history has these facts already, as when an entry is
    /// committed again, the step can stay in the pool. That only adds slots and messages, so the result covers the
    /// state.
    fn replace_by_larger(&mut self, state: &RoundState, number: u32) -> bool {
        let mut larger = state.clone();
        let mut node = 0;
        while node < self.node_count && !self.words.is_endless() {
            let changed = self.join_exit_with_known_facts(&mut larger, node);
            self.words.answer(&mut larger, changed);
            // New messages can give an earlier node another such step.
            node = if changed == 0 { node + 1 } else { 0 };
        }
        if larger == *state {
            return false;
        }

        self.image_chooser.represent(&mut self.words, &mut larger);
        self.states.insert(&self.words, &larger, Some(number))
    }

    /// Takes the first move of a node that leaves its pool only for facts which the history has, and that adds a slot
    /// or a message. The node keeps its earlier slots too. Returns a bit for each node that has changed, or 0 without
    /// such a move.
    fn join_exit_with_known_facts(&mut self, state: &mut [Word], node: usize) -> u64 {
        let history = state[self.node_count];
        let word = state[node];

        for exit in &self.words.steps(word).moves {
            let (Some(joined), Some(facts)) = (exit.joined, exit.facts) else { continue };
            if self.record(history, facts) != history {
                continue;
            }

            state[node] = joined;
            let changed = u64::from(joined != word) << node | self.words.send(state, &exit.sends);
            if changed != 0 {
                return changed;
            }
        }
        0
    }

    /// Returns the history after some facts, and remembers that step for the verification of symmetry.
    #[inline]
    fn record(&mut self, history: Word, facts: u32) -> Word {
        *self.premises.records.entry((history, facts)).or_insert_with(|| self.nodes.record(history, facts))
    }

    /// Returns those of the `open` properties that have a finding in the step between two states without inboxes, or in
    /// the state `after`. Also remembers these evaluations for the verification of symmetry.
    fn evaluate(&mut self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet {
        let of_states = open.intersection(self.state_properties);
        let of_steps = open.intersection(self.step_properties);
        if let Some(conditions) = &mut self.premises.conditions {
            conditions.add(of_states, after);
            conditions.add_step(of_steps, before, after);
            self.work += 3 * of_states.union(of_steps).iter().count() as u64;
        }

        let found = self.system.findings(after, of_states);
        if of_steps.is_empty() { found } else { found.union(self.system.step_findings(before, after, of_steps)) }
    }

    /// Fills `successors` with the states that a node reaches by any steps that wait, and then one that does not.
    ///
    /// A step waits if its move allows that, and neither it nor the answers after it send anything new. No other node
    /// and no condition can then tell that it has happened, so every run can take it just before the node's next step.
    fn list_successors(&mut self, state: &RoundState, node: usize) {
        self.successors.clear();
        self.stopovers.restart(state, node);

        // The stopovers are the queue of a breadth-first search. The first is the node as it is in `state`.
        let mut stopover_ix = 0;
        while let Some(stopover) = self.stopovers.get(stopover_ix) {
            for next_move in &self.words.steps(stopover.word).moves {
                // Many stopovers lead to one word by one step, such as the last vote that is needed. With pools a move
                // also stands for further steps, whose messages may differ.
                if stopover_ix > 0
                    && !self.words.has_pools()
                    && let Some(next_word) = next_move.word
                    && !self.stopovers.note_step(stopover, next_move.step, next_word)
                {
                    self.work += 1;
                    continue;
                }

                let mut after = self.stopovers.state_with_budgets(stopover);
                if !self.take_move(&mut after, node, stopover.word, next_move) {
                    continue;
                }
                let receivers = self.words.send(&mut after, &next_move.sends);
                let has_new_answers = self.words.answer(&mut after, receivers | 1 << node);

                let departure = Departure { stopover_ix, step: next_move.step };
                let is_unnoticed = next_move.may_wait && receivers == 0 && !has_new_answers;
                if is_unnoticed && self.stopovers.add(&after, node, self.node_count, departure) {
                    continue;
                }
                self.successors.push(RoundSuccessor { state: after, departure, is_visible: next_move.is_visible });
            }
            stopover_ix += 1;
        }
    }

    /// Applies a move from `word` to the node, the budgets and the history of a state, but sends nothing. Returns
    /// `false` if the budgets or an assumption forbid the move, and the state must then be discarded.
    #[inline]
    fn take_move(&mut self, state: &mut [Word], node: usize, word: Word, taken: &WordMove) -> bool {
        if let Some(next_word) = taken.word {
            state[node] = next_word;
        } else {
            let costs = &self.words.tables().step(taken.step).costs;
            if !is_affordable(costs, state) {
                return false;
            }
            pay(costs, state);
            state[node] = self.words.after_paid(word, taken.step);
        }
        self.generated += 1;

        if let Some(facts) = taken.facts {
            let history = state[self.node_count];
            state[self.node_count] = self.record(history, facts);
            // A move that leaves its pool only for its facts can keep the earlier slots if these facts change nothing.
            if let Some(joined) = taken.joined
                && state[self.node_count] == history
            {
                state[node] = joined;
            }
        }

        // An invisible move changes nothing that an assumption reads.
        !(taken.is_visible && self.has_assumptions && self.breaks_assumption(state))
    }

    /// Returns whether a state breaks an assumption, and remembers that evaluation for the verification of symmetry.
    #[inline]
    fn breaks_assumption(&mut self, state: &[Word]) -> bool {
        let slots = self.words.without_inboxes(state);
        if let Some(conditions) = &mut self.premises.conditions {
            conditions.add_assumed(&slots);
        }
        self.nodes.is_assumed_away(&slots)
    }

    /// Returns the numbers of the states that stand for all others. A complete round has expanded each of them.
    pub(super) fn maximal_states(&self) -> Vec<u32> {
        self.states.uncovered()
    }

    pub(super) fn state(&self, number: u32) -> RoundState {
        RoundState::from(self.states.state(number))
    }

    /// Fills `words` with the word of a node in an expanded state, and then those that it reaches by steps that wait.
    /// This repeats a part of the expansion. So it returns its work, and leaves the counts of the round as they are.
    pub(super) fn list_stopovers(&mut self, state: &RoundState, node: usize, words: &mut Vec<Word>) -> u64 {
        let generated = self.generated;
        let work = self.work;

        self.list_successors(state, node);
        words.clear();
        words.extend(self.stopovers.words());

        let repeated_work = 1 + 2 * (self.generated - generated) + (self.work - work);
        self.generated = generated;
        self.work = work;
        repeated_work
    }

    pub(super) fn words_and_premises(&mut self) -> (&mut RoundWords<'a>, &mut SymmetryPremises<'a>) {
        (&mut self.words, &mut self.premises)
    }

    pub(super) fn words(&mut self) -> &mut RoundWords<'a> {
        &mut self.words
    }

    pub(super) fn tables(&mut self) -> &mut StepTables<'a> {
        self.words.tables()
    }

    pub(super) fn premises(&mut self) -> &mut SymmetryPremises<'a> {
        &mut self.premises
    }

    pub(super) fn counts(&self) -> RoundCounts {
        RoundCounts {
            distinct: self.states.maximal_count() as u64,
            generated: self.generated,
            queued: self.states.queued_count() as u64,
        }
    }

    /// Estimates the work of comparing each step of the history with its images, which is due when the round ends.
    pub(super) fn verification_work(&self) -> u64 {
        let record_count = self.premises.records.len().saturating_sub(FEW_RECORDS) as u64;
        (record_count * self.nodes.call_work() / 3).saturating_mul(self.image_chooser.image_count_max() - 1)
    }

    /// Returns the work of this round in steps of the full search, without that on the tables and the classes.
    pub(super) fn work(&self) -> u64 {
        let records = self.premises.records.len() as u64 * self.nodes.call_work();
        self.work + 2 * self.generated + self.words.work() + self.image_chooser.work() + records
    }

    /// Estimates the bytes in use, with those of the tables and the classes.
    pub(super) fn bytes(&self) -> usize {
        // The tables of the system do not see the heap behind a history.
        let records = 128 * self.premises.records.len();
        let conditions = self.premises.conditions.as_ref().map_or(0, |conditions| conditions.bytes());
        let scouting = self.scout_memory.as_ref().map_or(0, ScoutMemory::bytes);
        self.states.bytes() + self.words.bytes() + self.image_chooser.bytes() + records + conditions + scouting
    }
}
