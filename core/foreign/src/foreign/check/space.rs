//! What a check needs of a model's states, and the transition system that the engine gets.

use quorate_search::engine::Progress;
use quorate_system::system::{
    Action, Batch, BatchExpansion, Evidence, Explain, FairInstances, PropertyCard, PropertyKind, PropertySet,
    RecordedSteps, ReportInternals, SearchInternals, SecondSearch, Snapshot, StepFairness, Successors, TimerClaims,
    TimerFairness, TransitionSystem, Value, Word,
};

use super::monitor::Monitor;

/// The states of a model, for a breadth-first search. Methods without a comment are those of [`TransitionSystem`]
/// and [`TimerFairness`].
pub(in crate::foreign) trait Space: Sync {
    fn word_count(&self) -> usize;

    fn initial(&self) -> Vec<Box<[Word]>>;

    /// Adds the steps of a batch, and counts them in the monitor of the search. It may stop at a limit of that.
    fn expand_batch(&self, batch: &mut Batch, monitor: &Monitor);

    fn recorded_steps(&self) -> Option<&dyn RecordedSteps> {
        None
    }

    fn successors(&self, state: &[Word], out: &mut Successors);

    /// Each [claim](crate::foreign::presenter::Presenter::claim) is an instance.
    fn fair_instances(&self, state: &[Word], out: &mut FairInstances);

    fn timer_claims(&self, state: &[Word]) -> TimerClaims;

    /// From now on, presumes each renewal of a timer that it cannot rule out. Returns whether there may be any.
    fn presume_renewals(&self) -> bool {
        false
    }

    /// Where `Model::actions` has the action of each of the first `count` [`successors`](Self::successors).
    fn action_ixs(&self, state: &[Word], count: usize) -> Vec<usize>;

    /// It is called for every state before its level is expanded.
    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet;

    /// Whether the search has taken a shortcut that does not apply to this model, and must start again.
    fn is_misled(&self) -> bool {
        false
    }

    /// Called before it starts again.
    fn drop_shortcut(&self) {}
}

/// A space that knows the type of its states.
pub(in crate::foreign) trait TypedSpace<S> {
    fn untyped(&self) -> &dyn Space;

    fn state(&self, words: &[Word]) -> S;
}

/// A space as the engine searches it.
pub(super) struct Searched<'a> {
    space: &'a dyn Space,
    monitor: &'a Monitor,
    /// The last one finds only the target. Without a target it stays open, so that the space sees every state.
    cards: Vec<PropertyCard>,
    target: Option<&'a [Word]>,
    /// The other properties have no findings.
    wanted: PropertySet,
}

impl<'a> Searched<'a> {
    pub(super) fn new(space: &'a dyn Space, monitor: &'a Monitor, mut cards: Vec<PropertyCard>) -> Self {
        cards.push(PropertyCard::new("target", PropertyKind::Always, ""));
        Self { space, monitor, cards, target: None, wanted: PropertySet::ALL }
    }

    /// The same system with only the findings of these properties.
    pub(super) fn only(self, wanted: PropertySet) -> Self {
        Self { wanted, ..self }
    }

    /// The system whose only finding is a state that an earlier search has reached.
    pub(super) fn toward(space: &'a dyn Space, monitor: &'a Monitor, target: &'a [Word]) -> Self {
        Self { target: Some(target), ..Self::new(space, monitor, Vec::new()) }
    }
}

impl TransitionSystem for Searched<'_> {
    fn word_count(&self) -> usize {
        self.space.word_count()
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        self.space.initial()
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        out.clear();
        self.space.successors(state, out);
    }

    fn properties(&self) -> &[PropertyCard] {
        &self.cards
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        let last = PropertySet::EMPTY.with(self.cards.len() - 1);
        match self.target {
            Some(target) => last.filter(|_| target == state),
            None => self.monitor.at(state, || self.space.findings(state, open.intersection(self.wanted).without(last))),
        }
    }

    fn step_findings(&self, _: &[Word], _: &[Word], _: PropertySet) -> PropertySet {
        PropertySet::EMPTY
    }

    fn internals(&self) -> SearchInternals<'_> {
        let recorded = self.space.recorded_steps();
        SearchInternals { fairness: Some(self), batches: self, timers: self, recorded, ..SearchInternals::NONE }
    }
}

impl StepFairness for Searched<'_> {
    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        out.taken_by.clear();
        out.ruled_out.clear();
        self.space.fair_instances(state, out);
    }
}

impl BatchExpansion for Searched<'_> {
    // Only the search itself calls this, and no analysis, so each step is counted once.
    fn expand_batch(&self, batch: &mut Batch) -> bool {
        // The engine discards this level, but only after thousands of states, which may be slow.
        if self.monitor.reached_limit().is_none() {
            self.space.expand_batch(batch, self.monitor);
        }
        true
    }
}

impl TimerFairness for Searched<'_> {
    fn timer_claims(&self, state: &[Word]) -> TimerClaims {
        self.space.timer_claims(state)
    }
}

/// No report reads this. The engine takes the least action among equally short paths, which is then the model's first.
impl Explain for Searched<'_> {
    fn action(&self, state: &[Word], index: usize) -> Action {
        self.actions(state, index + 1).swap_remove(index)
    }

    fn actions(&self, state: &[Word], count: usize) -> Vec<Action> {
        let choices = self.space.action_ixs(state, count).into_iter().map(|action_ix| Value::Int(action_ix as i128));
        choices.map(|choice| Action::Choose { node: String::new(), key: String::new(), choice }).collect()
    }

    fn snapshot(&self, _: &[Word]) -> Snapshot {
        Snapshot::default()
    }

    fn evidence(&self, _: &[Word], _: usize) -> Option<Evidence> {
        None
    }

    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        None
    }

    fn report_internals(&self) -> ReportInternals<'_> {
        ReportInternals::NONE
    }
}
