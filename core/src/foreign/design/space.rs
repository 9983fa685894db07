//! How does `.quorate()` search a plain model? In the [graph](super::graph) of a design, but by the rules of stateright.
//!
//! | | a design | here |
//! |---|---|---|
//! | a state outside the boundary | is evaluated | is dropped unseen |
//! | a panic | violates the built-in property | ends the check |
//! | a step that changes nothing | is not counted | is counted |
//! | a property with a finding | is still evaluated, since it may panic | is closed |

use std::borrow::Cow;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use stateright::{Expectation, Property};

use super::graph::{CANDIDATES_MIN, Expansion, Graph, NewStage};
use super::machine::{Derived, Machine, Outcome, Unchanged};
use super::stage::Stage;
use crate::engine::Progress;
use crate::foreign::cards::finds;
use crate::foreign::check::{Checkable, Monitor, Space, TypedSpace};
use crate::foreign::fingerprint::Encode;
use crate::foreign::presenter::{Presenter, Renewals};
use crate::foreign::states::Keep;
use crate::foreign::timers::timer_claims;
use crate::running::attempt;
use crate::store::Interner;
use crate::store::table::Table;
use crate::system::{
    Batch, FairInstance, FairInstances, Level, PropertySet, RecordedSteps, StepKind, Successors, TimerClaims, Word,
};

/// A step, with what liveness needs of it.
#[derive(Clone, Copy, Debug)]
struct Edge {
    /// `None` if it leaves the boundary.
    to: Option<Word>,
    action_ix: u32,
    instance: FairInstance,
}

/// A state is one word: its number.
pub(in crate::foreign) struct PlainSpace<'a, M: Checkable> {
    graph: Graph<M>,
    initial: Vec<Word>,
    presenter: &'a dyn Presenter<M>,
    monitor: &'a Monitor,
    fairness: Level,
    properties: Vec<Property<M>>,
    /// The `eventually` properties.
    goals: PropertySet,
    /// By state: its steps, if it is expanded and misses a goal.
    edges: Table<Box<[Edge]>>,
    /// The [claims](Presenter::claim) of the actions, which need not have `Hash`. `None` if the fairness needs none.
    claims: Option<Interner<String>>,
    /// Whether liveness counts the timers that the presenter takes for renewed.
    counts_renewals: AtomicBool,
    has_timeouts: AtomicBool,
    has_failed_condition: AtomicBool,
}

impl<'a, M: Checkable> PlainSpace<'a, M> {
    pub(in crate::foreign) fn new(
        model: &Arc<M>,
        fingerprint: Option<Encode<M::State>>,
        presenter: &'a dyn Presenter<M>,
        monitor: &'a Monitor,
        fairness: Level,
    ) -> Self {
        let properties = model.properties();

        // Such a program often has glibc, which is slow if many states are allocated before one is freed.
        let candidates_min = if std::mem::needs_drop::<M::State>() { 1 } else { CANDIDATES_MIN };
        let graph = Graph::new(Machine::as_in_stateright(Arc::clone(model), fingerprint), candidates_min);
        Self {
            initial: graph.initial(),
            graph,
            presenter,
            monitor,
            fairness,
            goals: PropertySet::of(properties.len(), |ix| properties[ix].expectation == Expectation::Eventually),
            properties,
            edges: Table::default(),
            claims: (fairness >= Level::Weak || presenter.renewals() != Renewals::Absent).then(Interner::default),
            counts_renewals: AtomicBool::new(presenter.renewals() == Renewals::Known),
            has_timeouts: AtomicBool::new(false),
            has_failed_condition: AtomicBool::new(false),
        }
    }

    fn machine(&self) -> &Machine<M> {
        &self.graph.derivation
    }

    /// Expands states until the `monitor` of this search has reached a limit.
    fn expand_share(
        &self,
        share: Range<usize>,
        expansion: &mut Expansion<'_, M>,
        open: PropertySet,
        monitor: &Monitor,
    ) {
        let mut actions = Vec::new();
        // The states that miss a goal, each with its edges. Those have the index of a candidate in place of a number.
        let mut unnumbered = Vec::new();
        let mut candidate_count = 0;

        for state_ix in share.clone() {
            let from = expansion.parents[state_ix];
            let missed_goals = || self.monitor.at(&[from], || self.findings(&[from], self.goals));
            let misses_goal = !self.goals.is_empty() && !missed_goals().is_empty();
            let mut edges = Vec::new();

            let note = |action: Option<&M::Action>| misses_goal.then(|| self.instance_of(action));
            let stage = expansion.parent(state_ix);
            self.machine().for_each_action(&stage, &mut actions, Unchanged::Kept, note, |outcome| {
                let to = self.accepts(from, &outcome).then_some(candidate_count);
                if let Some(instance) = outcome.about {
                    edges.push(Edge { to, action_ix: outcome.action_ix, instance });
                }
                candidate_count += Word::from(to.is_some());
                expansion.offer(state_ix, outcome);
            });
            if misses_goal {
                unnumbered.push((from, edges));
            }

            if expansion.finish(state_ix) || state_ix + 1 == share.end {
                expansion.number();
                self.evaluate_new(&expansion.candidates.new, open.union(self.goals));
                for (from, edges) in unnumbered.drain(..) {
                    self.edges.set(from as usize, self.numbered(from, edges, &expansion.candidates.numbers).into());
                }

                monitor.count_steps(std::mem::take(&mut candidate_count) as usize);
                if monitor.reached_limit().is_some() {
                    return;
                }
            }
        }
    }

    /// Whether an outcome is within the boundary. It passes a panic of the model on.
    #[inline]
    fn accepts<T>(&self, from: Word, outcome: &Outcome<M::State, T>) -> bool {
        match &outcome.next {
            Some(Stage::Failed(failure)) => self.monitor.at(&[from], || failure.breakdown.clone().raise()),
            Some(_) => true,
            None => {
                self.monitor.note_boundary();
                false
            }
        }
    }

    /// Keeps the findings of new states. If a condition panics, the search evaluates it again when it gets there.
    fn evaluate_new(&self, new: &[NewStage<M>], wanted: PropertySet) {
        if self.graph.alike_count_max() > 1 {
            self.monitor.note_collisions(std::any::type_name::<M::State>(), self.graph.alike_count_max());
        }

        let keep = |(number, stage): &NewStage<M>| self.graph.keep_findings(*number, self.evaluate(stage, wanted));
        if !self.has_failed_condition.load(Ordering::Relaxed) && attempt(|| new.iter().for_each(keep)).is_err() {
            self.has_failed_condition.store(true, Ordering::Relaxed);
        }
    }

    #[inline]
    fn evaluate(&self, stage: &Stage<M::State>, wanted: PropertySet) -> PropertySet {
        let finds = |ix: usize| finds(&self.properties[ix], &*self.machine().model, stage.state());
        PropertySet::of(self.properties.len(), |ix| wanted.contains(ix) && finds(ix))
    }

    fn instance_of(&self, action: Option<&M::Action>) -> FairInstance {
        let claim = self.claims.as_ref().zip(action);
        FairInstance {
            kind: action.map_or(StepKind::Choose, |action| self.presenter.kind(action)),
            node: 0,
            number: claim.map_or(0, |(claims, action)| claims.intern(self.presenter.claim(action, self.fairness))),
        }
    }

    /// Replaces the index of each candidate by its number, and leaves out the edges that change nothing.
    fn numbered(&self, from: Word, mut edges: Vec<Edge>, numbers: &[Word]) -> Vec<Edge> {
        for edge in &mut edges {
            edge.to = edge.to.map(|candidate_ix| numbers[candidate_ix as usize]);
        }
        edges.retain(|edge| edge.to != Some(from));

        if edges.iter().any(|edge| edge.instance.kind == StepKind::Timeout) {
            self.has_timeouts.store(true, Ordering::Relaxed);
        }
        edges
    }

    /// The steps of any state, in the same order each time.
    fn edges(&self, from: Word) -> Cow<'_, [Edge]> {
        if let Some(edges) = self.edges.get(from as usize) {
            return Cow::Borrowed(edges);
        }

        let mut edges = Vec::new();
        let mut successors = Vec::new();
        for outcome in self.machine().outcomes(&self.graph.get(from), |action| self.instance_of(action)) {
            let to = self.accepts(from, &outcome).then_some(successors.len() as Word);
            edges.push(Edge { to, action_ix: outcome.action_ix, instance: outcome.about });
            successors.extend(outcome.next.map(|next| (Derived::Step(outcome.action_ix).encode(), next)));
        }

        // A model may list its actions in another order each time.
        let mut edges = self.numbered(from, edges, &self.graph.number_all(from, successors, Keep::Cached).numbers);
        edges.sort_by_key(|edge| edge.to.map(|to| (self.graph.hash(to), to)));
        Cow::Owned(edges)
    }
}

impl<M: Checkable> Drop for PlainSpace<'_, M> {
    fn drop(&mut self) {
        self.graph.free_in_background();
    }
}

impl<M: Checkable> Space for PlainSpace<'_, M> {
    fn word_count(&self) -> usize {
        1
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        self.initial.iter().map(|number| Box::from([*number])).collect()
    }

    fn expand_batch(&self, batch: &mut Batch, monitor: &Monitor) {
        let open = batch.asked;
        self.graph.expand_batch(batch, |share, expansion| self.expand_share(share, expansion, open, monitor));
    }

    fn recorded_steps(&self) -> Option<&dyn RecordedSteps> {
        Some(&self.graph)
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        for edge in self.edges(state[0]).iter() {
            match edge.to {
                Some(to) => out.push(0, to, edge.instance.kind, true),
                None => out.rule_out(edge.instance.kind),
            }
        }
    }

    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        for edge in self.edges(state[0]).iter() {
            let list = if edge.to.is_some() { &mut out.taken_by } else { &mut out.ruled_out };
            list.push(edge.instance);
        }
    }

    /// Few models come here with timers, so this runs their code again, and stores nothing.
    fn timer_claims(&self, state: &[Word]) -> TimerClaims {
        let has_timeout = || self.edges(state[0]).iter().any(|edge| edge.instance.kind == StepKind::Timeout);
        if !self.counts_renewals.load(Ordering::Relaxed) || !has_timeout() {
            return TimerClaims::default();
        }

        let mut instances = FairInstances::default();
        self.fair_instances(state, &mut instances);
        let instance_of = |action: &M::Action| self.instance_of(Some(action));
        let stage = self.graph.get(state[0]);
        timer_claims(&*self.machine().model, self.presenter, stage.state(), &instances.taken_by, &instance_of)
    }

    fn presume_renewals(&self) -> bool {
        self.counts_renewals.store(true, Ordering::Relaxed);
        self.presenter.renewals() == Renewals::Presumed && self.has_timeouts.load(Ordering::Relaxed)
    }

    fn action_ix(&self, state: &[Word], index: usize) -> usize {
        let edges = self.edges(state[0]);
        let edge = edges.iter().filter(|edge| edge.to.is_some()).nth(index);
        edge.expect("the index is that of a successor").action_ix as usize
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        let evaluate = || self.evaluate(&self.graph.get(state[0]), open);
        self.graph.kept_findings(state[0]).unwrap_or_else(evaluate).intersection(open)
    }
}

impl<M: Checkable> TypedSpace<M::State> for PlainSpace<'_, M> {
    fn untyped(&self) -> &dyn Space {
        self
    }

    fn state(&self, words: &[Word]) -> M::State {
        self.graph.get(words[0]).state().clone()
    }
}
