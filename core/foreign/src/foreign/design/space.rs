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

use quorate_search::engine::Progress;
use quorate_system::running::attempt;
use quorate_system::store::table::Table;
use quorate_system::store::{Interner, cast};
use quorate_system::system::{
    Batch, FairInstance, FairInstances, Level, PropertySet, RecordedSteps, StepKind, Successors, TimerClaims, Word,
};
use stateright::{Expectation, Property};

use super::actions::Action;
use super::code::ModelCode;
use super::derived::Derived;
use super::graph::{CANDIDATES_MIN, Expansion, Graph};
use super::machine::{Machine, Outcome, Unchanged};
use crate::foreign::cards::finds;
use crate::foreign::check::{Checkable, Monitor, Space, TypedSpace};
use crate::foreign::fingerprint::Encoding;
use crate::foreign::presenter::{Presenter, Renewals};
use crate::foreign::stage::Stage;
use crate::foreign::states::{Keep, NewStage};
use crate::foreign::timers::timer_claims;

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
    model: Arc<M>,
    graph: Graph,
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
        fingerprint: Option<Encoding<M::State>>,
        presenter: &'a dyn Presenter<M>,
        monitor: &'a Monitor,
        fairness: Level,
    ) -> Self {
        let properties = model.properties();
        let code = ModelCode { model: Arc::clone(model), encoding: fingerprint };

        // Such a program often has glibc, which is fastest if it can reuse the memory of a parent at once.
        let candidates_min = if std::mem::needs_drop::<M::State>() { 1 } else { CANDIDATES_MIN };
        let graph = Graph::new(Machine::as_in_stateright(Box::new(code)), candidates_min);
        Self {
            model: Arc::clone(model),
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

    fn machine(&self) -> &Machine {
        &self.graph.machine
    }

    /// Expands states until the `monitor` of this search has reached a limit.
    fn expand_share(&self, share: Range<usize>, expansion: &mut Expansion<'_>, open: PropertySet, monitor: &Monitor) {
        // The states that miss a goal, each with its edges. Those have the index of a candidate in place of a number.
        let mut unnumbered = Vec::new();

        for state_ix in share.clone() {
            let from = expansion.parents[state_ix];
            let stage = expansion.parent(state_ix);
            let missed_goals = || self.monitor.at(&[from], || self.findings(&[from], self.goals));

            if self.goals.is_empty() || missed_goals().is_empty() {
                // The other outcomes are cuts, and a panic ends the check.
                for outcome in expansion.offer_successors(state_ix, &stage) {
                    self.note_exception(from, &outcome);
                    expansion.offer(state_ix, outcome);
                }
            } else {
                unnumbered.push((from, self.offer_edges(expansion, state_ix, &stage)));
            }

            if expansion.finish(state_ix) || state_ix + 1 == share.end {
                expansion.number(|candidates| {
                    self.evaluate_new(&candidates.new, open.union(self.goals));
                    for (from, edges) in unnumbered.drain(..) {
                        self.edges.set(from as usize, self.numbered(from, edges, &candidates.numbers).into());
                    }
                    monitor.count_steps(candidates.numbers.len());
                });
                if monitor.reached_limit().is_some() {
                    return;
                }
            }
        }
    }

    /// Makes the successors of a parent candidates. Returns its edges, each with the index of its candidate.
    fn offer_edges(&self, expansion: &mut Expansion<'_>, state_ix: usize, stage: &Stage) -> Vec<Edge> {
        let mut edges = Vec::new();
        let note = |action: Option<&dyn Action>| self.instance_of(action);
        self.machine().for_each_outcome(stage, Unchanged::Kept, note, |outcome| {
            self.note_exception(expansion.parents[state_ix], &outcome);
            let Outcome { action_ix, about: instance, .. } = outcome;
            let to = expansion.offer(state_ix, outcome).map(|candidate_ix| candidate_ix as Word);
            edges.push(Edge { to, action_ix, instance });
        });
        edges
    }

    /// Notes an outcome that leaves the boundary, and passes a panic of the model on.
    fn note_exception<T>(&self, from: Word, outcome: &Outcome<T>) {
        let Some(next) = &outcome.next else { return self.monitor.note_boundary() };
        if let Some(failure) = next.failure() {
            self.monitor.at(&[from], || failure.breakdown.clone().raise());
        }
    }

    /// Keeps the findings of new states. If a condition panics, the search evaluates it again when it gets there.
    fn evaluate_new(&self, new: &[NewStage], wanted: PropertySet) {
        if self.graph.alike_count_max() > 1 {
            self.monitor.note_collisions(std::any::type_name::<M::State>(), self.graph.alike_count_max());
        }

        let keep = |(number, stage): &NewStage| self.graph.keep_findings(*number, self.evaluate(stage, wanted));
        if !self.has_failed_condition.load(Ordering::Relaxed) && attempt(|| new.iter().for_each(keep)).is_err() {
            self.has_failed_condition.store(true, Ordering::Relaxed);
        }
    }

    #[inline]
    fn evaluate(&self, stage: &Stage, wanted: PropertySet) -> PropertySet {
        let state = cast(stage.state());
        let finds = |ix: usize| finds(&self.properties[ix], &*self.model, state);
        PropertySet::of(self.properties.len(), |ix| wanted.contains(ix) && finds(ix))
    }

    fn instance_of(&self, action: Option<&dyn Action>) -> FairInstance {
        let action = action.map(|action| cast::<M::Action>(action));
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
            self.note_exception(from, &outcome);
            let to = outcome.next.is_some().then_some(successors.len() as Word);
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
        timer_claims(&*self.model, self.presenter, cast(stage.state()), &instances.taken_by, &instance_of)
    }

    fn presume_renewals(&self) -> bool {
        self.counts_renewals.store(true, Ordering::Relaxed);
        self.presenter.renewals() == Renewals::Presumed && self.has_timeouts.load(Ordering::Relaxed)
    }

    fn action_ixs(&self, state: &[Word], count: usize) -> Vec<usize> {
        let edges = self.edges(state[0]);
        edges.iter().filter(|edge| edge.to.is_some()).take(count).map(|edge| edge.action_ix as usize).collect()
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
        cast::<M::State>(self.graph.get(words[0]).state()).clone()
    }
}
