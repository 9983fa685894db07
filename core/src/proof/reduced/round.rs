//! One search with fixed classes.

use smallvec::SmallVec;

use super::antichain::Antichain;
use super::classes::Classes;
use super::replay::Wanted;
use super::tables::{Tables, is_affordable, pay};
use super::words::Words;
use crate::store::Numbered;
use crate::system::{NodeSystem, PropertySet, TransitionSystem, Word};

/// A node that counts duplicates has no end of steps that wait. Beyond this many, they lead to ordinary states.
const WAITING_MAX: usize = 256;

/// A word for each node, the history, and the budgets.
type State = SmallVec<[Word; 16]>;

/// The properties that a round evaluates.
#[derive(Clone, Copy)]
pub(super) struct Open {
    pub(super) in_states: PropertySet,
    pub(super) in_steps: PropertySet,
}

/// A step of a node after some that waited for it.
#[derive(Clone)]
struct Successor {
    state: State,
    /// The index of the word that it leaves among the [waiting](Round::waiting).
    from: usize,
    step: u32,
    is_visible: bool,
}

/// A finding in the relaxed system.
pub(super) struct Unconfirmed {
    pub(super) properties: PropertySet,
    /// The state from which a step leads to it, and that step's node and result. `None` for the initial state.
    last: Option<(u32, usize, State)>,
}

pub(super) struct Round<'r, 'a> {
    system: &'a dyn TransitionSystem,
    nodes: &'a dyn NodeSystem,
    node_count: usize,
    words: Words<'r, 'a>,
    states: Antichain,
    /// Without properties and assumptions, there is no history, and every step is invisible.
    is_judged: bool,
    is_symmetric: bool,
    /// The words that the expanded node reaches by steps that wait, beginning with its own.
    waiting: Numbered<Word>,
    /// For each of these but the first: the index of the word before it, and the step from there.
    ways: Vec<(usize, u32)>,
    successors: Vec<Successor>,
    permutations: Vec<usize>,
    generated: u64,
    /// The largest number of a history so far.
    last_history: Word,
}

impl<'r, 'a> Round<'r, 'a> {
    pub(super) fn new(
        system: &'a dyn TransitionSystem,
        tables: &'r mut Tables<'a>,
        classes: &'r mut Classes,
        is_judged: bool,
    ) -> Self {
        let (nodes, node_count) = (tables.system(), tables.node_count());
        Self {
            system,
            nodes,
            node_count,
            words: Words::new(tables, classes),
            states: Antichain::new(node_count, system.word_count()),
            is_judged,
            is_symmetric: !nodes.generators().is_empty(),
            waiting: Numbered::default(),
            ways: Vec::new(),
            successors: Vec::new(),
            permutations: Vec::new(),
            generated: 0,
            last_history: 0,
        }
    }

    /// Stores the initial state.
    pub(super) fn begin(&mut self, open: Open) -> Unconfirmed {
        let (start, sent) = self.nodes.start();
        let mut state = State::from_slice(&start);
        for (node, word) in state[..self.node_count].iter_mut().enumerate() {
            *word = self.words.word(node, *word, Vec::new());
        }
        let messages = sent.into_iter().map(|receipt| self.words.tables().message_id(receipt)).collect();
        let sends = self.words.bundled(messages);
        self.words.send(&mut state, &sends);
        self.words.answer(&mut state, u64::MAX >> (u64::BITS as usize - self.node_count));
        self.states.insert(&self.words, &state, None);
        Unconfirmed { properties: self.system.findings(&start, open.in_states), last: None }
    }

    /// Expands the next state, and adds what it finds to `candidates`. Returns `false` if no state is left.
    pub(super) fn expand(&mut self, open: Open, candidates: &mut Vec<Unconfirmed>) -> bool {
        let Some(number) = self.states.pop() else { return false };
        let state = State::from_slice(self.states.state(number));
        let before = self.slots(&state);
        for node in 0..self.node_count {
            self.list_successors(&state, node);
            let mut successors = std::mem::take(&mut self.successors);
            for Successor { state, is_visible, .. } in successors.drain(..) {
                let image = self.is_symmetric.then(|| self.representative(&state).0);
                let is_new = self.states.insert(&self.words, image.as_ref().unwrap_or(&state), Some(number)).is_some();
                if is_visible && (is_new || !open.in_steps.is_empty()) {
                    let after = self.slots(&state);
                    let mut properties =
                        if is_new { self.system.findings(&after, open.in_states) } else { PropertySet::EMPTY };
                    if !open.in_steps.is_empty() {
                        properties = properties.union(self.system.step_findings(&before, &after, open.in_steps));
                    }
                    if !properties.is_empty() {
                        candidates.push(Unconfirmed { properties, last: Some((number, node, state)) });
                    }
                }
            }
            self.successors = successors;
        }
        true
    }

    /// The state without its inboxes, which is one of the system.
    #[inline]
    fn slots(&self, state: &[Word]) -> State {
        let mut slots = State::from_slice(state);
        slots[..self.node_count].iter_mut().for_each(|word| *word = self.words.slot(*word));
        slots
    }

    fn list_successors(&mut self, state: &State, node: usize) {
        self.successors.clear();
        self.waiting.clear();
        self.waiting.insert(state[node]);
        self.ways.clear();
        let mut from = 0;
        while let Some(&word) = self.waiting.get_index(from) {
            for step in &self.words.row(word).moves {
                let mut after = state.clone();
                after[node] = match step.word {
                    Some(word) => word,
                    None if !is_affordable(&self.words.tables().step(step.step).costs, state) => continue,
                    None => {
                        pay(&self.words.tables().step(step.step).costs, &mut after);
                        self.words.after_paid(word, step.step)
                    }
                };
                self.generated += 1;
                let facts = step.facts.filter(|_| self.is_judged);
                let is_visible = self.is_judged && step.is_visible || facts.is_some();
                if let Some(facts) = facts {
                    after[self.node_count] = self.nodes.record(after[self.node_count], facts);
                    self.last_history = self.last_history.max(after[self.node_count]);
                }
                if is_visible && self.nodes.has_assumptions() && self.nodes.is_assumed_away(&self.slots(&after)) {
                    continue;
                }
                let changed = self.words.send(&mut after, &step.sends);
                let has_answers = self.words.answer(&mut after, changed | 1 << node);
                let may_wait = self.waiting.len() < WAITING_MAX || self.waiting.contains(&after[node]);
                if is_visible || has_answers || changed != 0 || step.word.is_none() || !may_wait {
                    self.successors.push(Successor { state: after, from, step: step.step, is_visible });
                } else if self.waiting.insert(after[node]) {
                    self.ways.push((from, step.step));
                }
            }
            from += 1;
        }
    }

    /// Under symmetry: the image of a state that stands for all of them, and the permutation that gives it.
    fn representative(&mut self, state: &State) -> (State, usize) {
        let mut image = self.slots(state);
        self.nodes.orient(&mut image, &mut self.permutations);
        let mut best: Option<(State, usize)> = None;
        // These permutations all give the same slots, so the inboxes decide.
        for &permutation in &self.permutations {
            for word in &state[..self.node_count] {
                let (node, word) = self.words.image(*word, permutation);
                image[node as usize] = word;
            }
            if best.as_ref().is_none_or(|(best, _)| image < *best) {
                best = Some((image.clone(), permutation));
            }
        }
        best.expect("some permutation leads to the representative")
    }

    /// The steps that lead to a candidate, without the answers.
    pub(super) fn steps_to(&mut self, candidate: &Unconfirmed) -> Option<Vec<Wanted>> {
        let Some((last, node, end)) = &candidate.last else { return Some(Vec::new()) };
        let (path, mut steps) = (self.states.path_to(*last), Vec::new());
        for pair in path.windows(2) {
            let [before, after] = [pair[0], pair[1]].map(|number| State::from_slice(self.states.state(number)));
            (0..self.node_count)
                .find_map(|node| self.add_steps(&before, node, &after, self.is_symmetric, &mut steps))?;
        }
        self.add_steps(&State::from_slice(self.states.state(*last)), *node, end, false, &mut steps)?;
        Some(steps)
    }

    /// Adds the steps by which `node` leads from one state to another, if it does. If the second `is_represented`, all
    /// steps so far are renamed as it was.
    fn add_steps(
        &mut self,
        before: &State,
        node: usize,
        after: &State,
        is_represented: bool,
        steps: &mut Vec<Wanted>,
    ) -> Option<()> {
        self.list_successors(before, node);
        let (Successor { mut from, step, .. }, permutation) =
            self.successors.clone().into_iter().find_map(|successor| {
                let (image, permutation) =
                    if is_represented { self.representative(&successor.state) } else { (successor.state.clone(), 0) };
                (image == *after).then_some((successor, permutation))
            })?;
        let mut backwards = vec![step];
        while from > 0 {
            backwards.push(self.ways[from - 1].1);
            from = self.ways[from - 1].0;
        }
        steps.extend(backwards.into_iter().rev().map(|step| Wanted::new(node, self.words.tables().step(step))));
        if is_represented {
            steps.iter_mut().for_each(|step| step.rename(self.nodes, permutation));
        }
        Some(())
    }

    /// Whether answers have caused each other without end. The round then lacks states.
    pub(super) fn is_endless(&self) -> bool {
        self.words.is_endless()
    }

    pub(super) fn tables(&mut self) -> &mut Tables<'a> {
        self.words.tables()
    }

    /// The numbers of maximal states, of steps taken, and of states that may still be expanded.
    pub(super) fn counts(&self) -> [u64; 3] {
        [self.states.len() as u64, self.generated, self.states.queued_count() as u64]
    }

    /// The work so far, in steps of the full search. A new history must be built and judged.
    pub(super) fn work(&self) -> u64 {
        let steps = self.generated * if self.is_symmetric { 20 } else { 3 };
        steps + 10 * self.words.entry_count() as u64 + 120 * u64::from(self.last_history)
    }

    pub(super) fn bytes(&self) -> usize {
        // The tables of the system do not see the heap behind a history.
        self.states.bytes() + self.words.bytes() + 512 * self.last_history as usize
    }
}
