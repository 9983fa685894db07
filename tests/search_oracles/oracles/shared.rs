//! Textbook processes over shared variables, with a function that lists the steps.

use std::fmt::Debug;
use std::hash::Hash;

use quorate_core::engine::{Decisions, Settings, Silent, Verdict};
use quorate_core::system::{
    Action, Evidence, Explain, FairInstance, FairInstances, FairnessOverride, Interner, Level, PropertyCard,
    PropertyConditions, PropertyKind, PropertySet, ReportInternals, SearchInternals, SecondSearch, Snapshot,
    StepFairness, StepKind, Successors, TransitionSystem, Vacuity, Value, Word,
};
use quorate_test_support::search::explore;

/// An enabled step.
#[derive(Clone, Debug)]
pub struct Act<S> {
    /// Its kind, which determines its fairness class.
    pub kind: StepKind,
    /// Its fairness instance within the class.
    pub number: u32,
    /// The next state.
    pub next: S,
}

/// A step of a process, whose next step is one instance for fairness.
pub fn step<S>(process: usize, next: S) -> Act<S> {
    Act { kind: StepKind::Timeout, number: process as u32, next }
}

type Test<S> = fn(&S) -> bool;

/// A property with its condition and its trigger.
pub struct Clause<S> {
    card: PropertyCard,
    finds: Test<S>,
    asks: Test<S>,
}

/// A system of acts.
pub struct Shared<S> {
    initial: Vec<S>,
    acts: fn(&S) -> Vec<Act<S>>,
    /// What is assumed of every state.
    within: Test<S>,
    clauses: Vec<Clause<S>>,
    cards: Vec<PropertyCard>,
    states: Interner<S>,
}

impl<S: Clone + Debug + Eq + Hash + Send + Sync> Shared<S> {
    pub fn new(initial: Vec<S>, acts: fn(&S) -> Vec<Act<S>>) -> Self {
        Self { initial, acts, within: |_| true, clauses: vec![], cards: vec![], states: Interner::default() }
    }

    /// Assumes something of every state.
    pub fn within(mut self, test: Test<S>) -> Self {
        self.within = test;
        self
    }

    pub fn claim(self, kind: PropertyKind, finds: Test<S>) -> Self {
        self.asked(kind, finds, finds)
    }

    pub fn asked(mut self, kind: PropertyKind, finds: Test<S>, asks: Test<S>) -> Self {
        let card = PropertyCard::new(format!("{}-{}", kind.word(), self.cards.len()), kind, "as in the book");
        self.cards.push(card.clone());
        self.clauses.push(Clause { card, finds, asks });
        self
    }

    fn possible(&self, state: &S) -> Vec<Act<S>> {
        (self.acts)(state).into_iter().filter(|act| act.next != *state).collect()
    }

    fn allowed(&self, state: &S) -> Vec<Act<S>> {
        self.possible(state).into_iter().filter(|act| (self.within)(&act.next)).collect()
    }

    /// Runs a complete search. `level` overrides the fairness that the properties declare.
    pub fn explored(&self, level: Option<Level>) -> Decisions {
        let fairness = level.map(FairnessOverride::all).unwrap_or_default();
        explore(self, &Settings { threads: 1, fairness, ..Settings::default() }, &Silent)
    }

    /// The verdicts, by claim.
    pub fn verdicts(&self, level: Option<Level>) -> Vec<Verdict> {
        self.of(&self.explored(level))
    }

    pub fn of(&self, found: &Decisions) -> Vec<Verdict> {
        self.clauses.iter().enumerate().map(|(ix, clause)| found.verdict(ix, clause.card.kind)).collect()
    }

    fn at(&self, state: &[Word]) -> &S {
        self.states.get(state[0])
    }
}

impl<S: Clone + Debug + Eq + Hash + Send + Sync> TransitionSystem for Shared<S> {
    fn word_count(&self) -> usize {
        1
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        self.initial.iter().map(|state| [self.states.intern(state.clone())].into()).collect()
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        out.clear();
        for act in self.possible(self.at(state)) {
            if (self.within)(&act.next) {
                out.edit(0, self.states.intern(act.next));
                out.finish_if_edited(act.kind, true);
            } else {
                out.rule_out(act.kind);
            }
        }
    }

    fn properties(&self) -> &[PropertyCard] {
        &self.cards
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        PropertySet::of(self.clauses.len(), |ix| open.contains(ix) && (self.clauses[ix].finds)(self.at(state)))
    }

    fn step_findings(&self, _: &[Word], _: &[Word], _: PropertySet) -> PropertySet {
        PropertySet::EMPTY
    }

    fn internals(&self) -> SearchInternals<'_> {
        SearchInternals { conditions: self, fairness: Some(self), ..SearchInternals::NONE }
    }
}

impl<S: Clone + Debug + Eq + Hash + Send + Sync> PropertyConditions for Shared<S> {
    fn asks(&self, state: &[Word], open: PropertySet) -> PropertySet {
        PropertySet::of(self.clauses.len(), |ix| open.contains(ix) && (self.clauses[ix].asks)(self.at(state)))
    }

    fn is_exempt(&self, _: &[Word], _: usize) -> bool {
        false
    }

    fn panics(&self, _: &[Word], _: usize) -> bool {
        false
    }

    fn vacuity(&self, _: usize) -> Option<Vacuity> {
        None
    }
}

impl<S: Clone + Debug + Eq + Hash + Send + Sync> StepFairness for Shared<S> {
    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        let instance = |act: Act<S>| FairInstance { kind: act.kind, node: 0, number: act.number };
        let (allowed, ruled_out): (Vec<_>, Vec<_>) =
            self.possible(self.at(state)).into_iter().partition(|act| (self.within)(&act.next));
        out.taken_by = allowed.into_iter().map(instance).collect();
        out.ruled_out = ruled_out.into_iter().map(instance).collect();
    }
}

impl<S: Clone + Debug + Eq + Hash + Send + Sync> Explain for Shared<S> {
    fn action(&self, state: &[Word], index: usize) -> Action {
        let act = self.allowed(self.at(state)).swap_remove(index);
        let (node, value) = (format!("p{}", act.number), Value::Text(format!("{:?}", act.next)));
        match act.kind {
            StepKind::Deliver => Action::Deliver { from: node.clone(), to: node, message: value },
            StepKind::Choose => Action::Choose { node, key: "next".to_owned(), choice: value },
            StepKind::Drop => Action::Drop { from: node.clone(), to: node, message: value },
            _ => Action::Timeout { node, timer: value },
        }
    }

    fn snapshot(&self, state: &[Word]) -> Snapshot {
        let history = Value::Text(format!("{:?}", self.at(state)));
        Snapshot { history, ..Snapshot::default() }
    }

    fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence> {
        (self.clauses[property].finds)(self.at(state)).then(|| Evidence::new(format!("{:?}", self.at(state))))
    }

    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        None
    }

    fn report_internals(&self) -> ReportInternals<'_> {
        ReportInternals::NONE
    }
}
