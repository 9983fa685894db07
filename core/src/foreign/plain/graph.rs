//! The steps and findings of a plain model, computed one level ahead of the engine.

use std::ops::Range;

use stateright::{Expectation, Property};

use super::states::{Origin, States, hash_of};
use crate::engine::Progress;
use crate::foreign::check::{Checkable, Monitor};
use crate::foreign::opaque::finds;
use crate::foreign::presenter::{Presenter, Renewals};
use crate::foreign::timers::timer_claims;
use crate::parallel;
use crate::store::Interner;
use crate::system::{FairInstance, Level, PropertySet, StepKind, TimerClaims, Word};

/// The states that a thread takes at once. Their successors should stay in its cache.
const SHARE_STATES: Word = 16;
/// The shares of each thread between two waits for the others.
const ROUND_SHARES: Word = 32;

/// A step that changes the state.
#[derive(Clone, Copy, Debug)]
pub(super) struct Edge {
    /// `None` if it leaves the boundary.
    pub(super) to: Option<Word>,
    pub(super) action_ix: u32,
    pub(super) kind: StepKind,
    /// The number of its action, if the fairness distinguishes actions.
    pub(super) instance: u32,
}

impl Edge {
    pub(super) fn fair_instance(self) -> FairInstance {
        FairInstance { kind: self.kind, node: 0, number: self.instance }
    }
}

/// A step whose result has no number yet, or that liveness needs.
struct Pending<S> {
    from: Word,
    edge: Edge,
    /// The result and its hash, unless the edge is complete.
    result: Option<(u64, S)>,
}

pub(super) struct Graph<'a, M: Checkable> {
    model: &'a M,
    presenter: &'a dyn Presenter<M>,
    monitor: &'a Monitor,
    fairness: Level,
    properties: Vec<Property<M>>,
    states: States<'a, M>,
    /// By expanded state, and one more: the first of the states that were found from it.
    child_starts: Vec<Word>,
    /// The `always` and `sometimes` properties without a finding.
    open: PropertySet,
    /// For each of the others: the first state with a finding.
    found: Vec<Option<Word>>,
    /// The `eventually` properties. Without any, the remaining fields are empty.
    goals: PropertySet,
    /// By state: the goals that it misses.
    missed: Vec<PropertySet>,
    /// All steps of the states that miss a goal.
    edges: Vec<Edge>,
    /// By expanded state, and one more: where its edges start.
    edge_starts: Vec<usize>,
    /// The [claims](Presenter::claim) of the actions, which need not have `Hash`.
    instances: Option<Interner<String>>,
    /// Whether liveness counts the timers that the presenter takes for renewed.
    counts_renewals: bool,
}

/// The result of `work` for each share of these states, in order.
fn in_shares<T: Send>(states: Range<Word>, work: impl Fn(Range<Word>) -> T + Sync) -> Vec<T> {
    let end = states.end;
    parallel::map(states.step_by(SHARE_STATES as usize), |start| work(start..end.min(start + SHARE_STATES)))
}

impl<'a, M: Checkable> Graph<'a, M> {
    /// The graph, and the numbers of the initial states.
    pub(super) fn new(
        model: &'a M,
        presenter: &'a dyn Presenter<M>,
        monitor: &'a Monitor,
        fairness: Level,
    ) -> (Self, Vec<Word>) {
        let properties = model.properties();
        let goals = PropertySet::of(properties.len(), |ix| properties[ix].expectation == Expectation::Eventually);
        let mut states = States::new(model, monitor);
        let initial = model.init_states().into_iter().filter(|state| model.within_boundary(state));
        let initial = initial.map(|state| states.number_initial(state)).collect();
        let mut graph = Self {
            model,
            presenter,
            monitor,
            fairness,
            child_starts: vec![states.len()],
            states,
            open: PropertySet::of(properties.len(), |ix| !goals.contains(ix)),
            found: vec![None; properties.len()],
            properties,
            goals,
            missed: Vec::new(),
            edges: Vec::new(),
            edge_starts: vec![0],
            instances: (fairness >= Level::Weak || presenter.renewals() != Renewals::Absent).then(Interner::default),
            counts_renewals: presenter.renewals() == Renewals::Known,
        };
        parallel::with_threads(1, || graph.evaluate_from(0));
        (graph, initial)
    }

    /// Expands all states that are known now, unless a limit is reached. Threads run the model, and then one of them
    /// numbers the new states in order. So no result depends on the number of threads.
    pub(super) fn expand_level(&mut self) {
        let threads = parallel::thread_count() as Word;
        let round_states = if threads == 1 { SHARE_STATES } else { SHARE_STATES * ROUND_SHARES * threads };
        let level = self.child_starts.len() as Word - 1..self.states.len();
        for start in level.clone().step_by(round_states as usize) {
            if self.monitor.reached_limit().is_some() {
                return;
            }
            let round = start..level.end.min(start + round_states);
            let first_new = self.states.len();
            let mut steps = in_shares(round.clone(), |share| self.steps_of(share)).into_iter().flatten().peekable();
            for from in round.clone() {
                while let Some(step) = steps.next_if(|step| step.from == from) {
                    self.add(step);
                }
                self.child_starts.push(self.states.len());
                if !self.goals.is_empty() {
                    self.edge_starts.push(self.edges.len());
                }
            }
            self.states.drop_before(round.end);
            self.evaluate_from(first_new);
        }
    }

    fn steps_of(&self, share: Range<Word>) -> Vec<Pending<M::State>> {
        let mut steps = Vec::new();
        let mut actions = Vec::new();
        let counts = share.map(|from| self.monitor.at(&[from], || self.push_steps(from, &mut actions, &mut steps)));
        self.monitor.count_steps(counts.sum());
        steps
    }

    /// Returns the number of steps within the boundary.
    fn push_steps(&self, from: Word, actions: &mut Vec<M::Action>, steps: &mut Vec<Pending<M::State>>) -> usize {
        let state = self.states.recent(from);
        let needs_edges = self.misses_goal(from);
        let instances = self.instances.as_ref().filter(|_| needs_edges);
        let mut count = 0;
        self.model.actions(state, actions);
        for (action_ix, action) in (0..).zip(actions.drain(..)) {
            let instance =
                instances.map_or(0, |instances| instances.intern(self.presenter.claim(&action, self.fairness)));
            let kind = self.presenter.kind(&action);
            let Some(next) = self.model.next_state(state, action) else { continue };
            let mut edge = Edge { to: None, action_ix, kind, instance };
            if self.model.within_boundary(&next) {
                count += 1;
                let hash = hash_of(&next);
                edge.to = self.states.find(hash, &next);
                if edge.to.is_none() {
                    steps.push(Pending { from, edge, result: Some((hash, next)) });
                    continue;
                }
            } else {
                self.monitor.note_boundary();
            }
            if needs_edges && edge.to != Some(from) {
                steps.push(Pending { from, edge, result: None });
            }
        }
        count
    }

    fn add(&mut self, Pending { from, mut edge, result }: Pending<M::State>) {
        if let Some((hash, state)) = result {
            edge.to = Some(self.states.number(hash, state, Origin { parent: from, action_ix: edge.action_ix }));
        }
        if self.misses_goal(from) {
            self.edges.push(edge);
        }
    }

    /// Evaluates the properties on the newest states.
    fn evaluate_from(&mut self, first: Word) {
        let asked = self.open.union(self.goals);
        let findings = |number| {
            let state = self.states.recent(number);
            self.monitor.at(&[number], || asked.filter(|ix| finds(&self.properties[ix], self.model, state)))
        };
        let shares = in_shares(first..self.states.len(), |share| share.map(findings).collect::<Vec<_>>());
        for (number, found) in (first..).zip(shares.into_iter().flatten()) {
            found.intersection(self.open).iter().for_each(|ix| self.found[ix] = Some(number));
            self.open = self.open.without(found);
            if !self.goals.is_empty() {
                self.missed.push(found.intersection(self.goals));
            }
        }
    }

    fn missed(&self, number: Word) -> PropertySet {
        self.missed.get(number as usize).copied().unwrap_or_default()
    }

    fn misses_goal(&self, number: Word) -> bool {
        !self.missed(number).is_empty()
    }

    pub(super) fn findings(&self, number: Word, open: PropertySet) -> PropertySet {
        open.filter(|ix| self.found[ix] == Some(number) || self.missed(number).contains(ix))
    }

    /// The states that were first found from this one.
    pub(super) fn children(&self, number: Word) -> Range<Word> {
        self.child_starts.get(number as usize..number as usize + 2).map_or(0..0, |starts| starts[0]..starts[1])
    }

    /// All steps of a state that misses a goal, and otherwise those to its children.
    pub(super) fn edges(&self, number: Word) -> impl Iterator<Item = Edge> {
        let starts = self.edge_starts.get(number as usize..number as usize + 2);
        let stored = starts.map_or(&[][..], |starts| &self.edges[starts[0]..starts[1]]);
        let children = if stored.is_empty() { self.children(number) } else { 0..0 };
        let to_child = |child| Edge {
            to: Some(child),
            action_ix: self.states.origin(child).action_ix,
            kind: StepKind::Choose,
            instance: 0,
        };
        stored.iter().copied().chain(children.map(to_child))
    }

    pub(super) fn may_renew(&self, number: Word) -> bool {
        self.counts_renewals && self.edges(number).any(|edge| edge.kind == StepKind::Timeout)
    }

    /// Few models come here with timers, so this runs their code again, and stores nothing.
    pub(super) fn timer_claims(&mut self, number: Word) -> TimerClaims {
        let taken_by: Vec<_> = self.edges(number).filter(|edge| edge.to.is_some()).map(Edge::fair_instance).collect();
        let instance_of = |action: &M::Action| FairInstance {
            kind: self.presenter.kind(action),
            node: 0,
            number: self
                .instances
                .as_ref()
                .map_or(0, |instances| instances.intern(self.presenter.claim(action, self.fairness))),
        };
        timer_claims(self.model, self.presenter, self.states.get(number), &taken_by, &instance_of)
    }

    pub(super) fn presume_renewals(&mut self) -> bool {
        self.counts_renewals = true;
        self.presenter.renewals() == Renewals::Presumed && self.edges.iter().any(|it| it.kind == StepKind::Timeout)
    }

    pub(super) fn state(&mut self, number: Word) -> &M::State {
        self.states.get(number)
    }
}
