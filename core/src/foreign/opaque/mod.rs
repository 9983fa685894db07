//! A model whose states are numbered as they are asked for, in any order.

mod claim;
mod derivation;
#[cfg(test)]
mod tests;

use std::fmt::{self, Debug};
use std::hash::Hash;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use stateright::Model;

use self::claim::Claim;
pub(super) use self::claim::{finds, kind_of};
use self::derivation::ByActions;
use super::presenter::{OneNode, Presenter, Renewals};
use super::states::{Handle, INITIAL, Keep, States, saved};
use super::timers::timer_claims;
use crate::store::table::Table;
use crate::system::{
    Action, Evidence, Explain, FairInstance, FairInstances, Fairness, FormerTraces, Level, PropertyCard,
    PropertyConditions, PropertyKind, PropertySet, ReportInternals, ResourceUsage, SavedTables, SearchInternals,
    SecondSearch, ShowsIn, Snapshot, StepEvidence, StepFairness, StepKind, Successors, TimerClaims, TimerFairness,
    TransitionSystem, Vacuity, Value, Word,
};

/// A step: the index of the action among those of the state, and the state after it.
type Step = (u32, Word);

/// The steps out of a state.
#[derive(Debug)]
struct Steps {
    within: Vec<Step>,
    /// The actions that lead out of the boundary, by index.
    beyond: Vec<u32>,
    /// By index of the action.
    kinds: Vec<StepKind>,
}

/// Maps an action to its fairness instance.
type Class<A> = Box<dyn Fn(&A) -> u32 + Send + Sync>;

/// A stateright model as a transition system.
pub struct StaterightModel<M: Model>
where
    M::State: PartialEq + Hash,
{
    states: States<ByActions<M>>,
    /// By number: the states of which a caller may have a reference.
    lent: Table<Handle<M::State>>,
    claims: Vec<Claim<M>>,
    cards: Vec<PropertyCard>,
    fairness: Fairness,
    class: Option<Class<M::Action>>,
    presenter: Box<dyn Presenter<M>>,
    calls: AtomicU64,
    is_restored_exactly: AtomicBool,
}

impl<M: Model> fmt::Debug for StaterightModel<M>
where
    M::State: PartialEq + Hash,
{
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StaterightModel").field("cards", &self.cards).finish_non_exhaustive()
    }
}

impl<M> StaterightModel<M>
where
    M: Model<State: Clone + Debug + PartialEq + Hash + Send + Sync, Action: Debug> + Send + Sync,
{
    /// The system of all states of `model`.
    ///
    /// # Panics
    /// If there are more than 64 properties.
    pub fn new(model: M) -> Self {
        let own = model.properties();
        let system = Self {
            claims: Vec::new(),
            cards: Vec::new(),
            // Assume only that a run does not stop while an action is enabled.
            fairness: Fairness::all(Level::Progress),
            class: None,
            presenter: Box::new(OneNode),
            states: States::new(ByActions { model }, 0),
            lent: Table::default(),
            calls: AtomicU64::new(0),
            is_restored_exactly: AtomicBool::new(true),
        };
        own.into_iter().fold(system, |system, property| system.with(property.name, Claim::Own(property)))
    }

    fn with(mut self, name: &str, claim: Claim<M>) -> Self {
        assert!(self.cards.len() < PropertySet::CAPACITY, "at most {} properties", PropertySet::CAPACITY);
        let card = PropertyCard::new(name, claim.kind(), claim.about());
        self.cards.push(PropertyCard { fairness: self.fairness, ..card });
        self.claims.push(claim);
        self
    }

    pub(super) fn presented_by(self, presenter: Box<dyn Presenter<M>>) -> Self {
        Self { presenter, ..self }
    }

    /// Adds a property with a function that describes its finding in a state.
    pub(super) fn described(
        self,
        name: &str,
        kind: PropertyKind,
        finding: impl Fn(&M, &M::State) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Self {
        self.with(name, Claim::Described(kind, Box::new(finding)))
    }

    /// The action and the result of each step out of a state.
    pub(super) fn transitions(&self, number: Word) -> Vec<(M::Action, Word)>
    where
        M::Action: Clone,
    {
        let state = self.state(&[number]);
        let actions = self.states.derivation.actions(state);
        let steps = self.steps(number, state).within.into_iter();
        steps.map(|(action_ix, after)| (actions[action_ix as usize].clone(), after)).collect()
    }

    /// Adds a property of steps: `holds` is true of the states before and after every step.
    ///
    /// # Panics
    /// If there are more than 64 properties.
    #[must_use]
    pub fn always_step(
        self,
        name: &str,
        holds: impl Fn(&M, &M::State, &M::State) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.with(name, Claim::Step(Box::new(holds)))
    }

    /// Adds a property of runs: wherever `asked` is true, `given` is true then or later.
    ///
    /// # Panics
    /// If there are more than 64 properties.
    #[must_use]
    pub fn leads_to(
        self,
        name: &str,
        asked: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static,
        given: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.with(name, Claim::LeadsTo(Box::new(asked), Box::new(given)))
    }

    /// Sets the fairness of all liveness properties. Actions of the same `class` form one instance: under weak
    /// fairness, a class that stays enabled is eventually taken.
    #[must_use]
    pub fn fair(mut self, level: Level, class: impl Fn(&M::Action) -> u32 + Send + Sync + 'static) -> Self {
        self.fairness = Fairness::all(level);
        self.cards.iter_mut().for_each(|card| card.fairness = self.fairness);
        self.class = Some(Box::new(class));
        self
    }

    /// The model.
    pub fn model(&self) -> &M {
        &self.states.derivation.model
    }

    /// The state behind a state vector. It stays in memory from now on.
    pub fn state(&self, words: &[Word]) -> &M::State {
        self.lent.get_or_set(words[0] as usize, || self.states.get(words[0]))
    }

    /// Steps are not cached: they would take more memory than the states, and a search needs most of them once.
    fn steps(&self, number: Word, state: &M::State) -> Steps {
        self.calls.fetch_add(1, Ordering::Relaxed);
        let actions = self.states.derivation.actions(state);
        let kinds = actions.iter().map(|action| self.presenter.kind(action)).collect();
        let mut within = Vec::with_capacity(actions.len());
        let mut beyond = Vec::new();
        for (action_ix, action) in (0..).zip(actions) {
            match self.model().next_state(state, action) {
                Some(next) if self.model().within_boundary(&next) => within.push((action_ix, next)),
                Some(_) => beyond.push(action_ix),
                None => {}
            }
        }

        let action_ixs = Vec::from_iter(within.iter().map(|(action_ix, _)| *action_ix));
        let numbers = self.states.number_all(number, within, Keep::UntilExpanded).into_iter().map(|it| it.number);
        let within = action_ixs.into_iter().zip(numbers).filter(|(_, after)| *after != number).collect();
        Steps { within, beyond, kinds }
    }

    fn instance_of(&self, action: &M::Action) -> FairInstance {
        let number = self.class.as_ref().map_or(0, |class| class(action));
        FairInstance { kind: self.presenter.kind(action), node: 0, number }
    }

    fn initial_states(&self) -> impl Iterator<Item = (u32, M::State)> {
        let states = (0..).zip(self.model().init_states());
        states.filter(|(_, state)| self.model().within_boundary(state))
    }

    fn find(&self, open: PropertySet, finds: impl Fn(&Claim<M>) -> bool) -> PropertySet {
        PropertySet::of(self.claims.len(), |ix| open.contains(ix) && finds(&self.claims[ix]))
    }
}

impl<M> TransitionSystem for StaterightModel<M>
where
    M: Model<State: Clone + Debug + PartialEq + Hash + Send + Sync, Action: Debug> + Send + Sync,
{
    fn word_count(&self) -> usize {
        1
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        let numbers = self.states.number_all(INITIAL, self.initial_states().collect(), Keep::UntilExpanded);
        numbers.into_iter().map(|initial| Box::from([initial.number])).collect()
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        out.clear();
        let steps = self.steps(state[0], &self.states.get(state[0]));
        // Other kinds of properties need every state again.
        if self.cards.iter().all(|card| card.kind.shows_in() == ShowsIn::State) {
            self.states.release(state[0]);
        }
        for (action_ix, after) in &steps.within {
            out.edit(0, *after);
            out.finish_if_edited(steps.kinds[*action_ix as usize], true);
        }
        steps.beyond.iter().for_each(|action_ix| out.rule_out(steps.kinds[*action_ix as usize]));
    }

    fn properties(&self) -> &[PropertyCard] {
        &self.cards
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        let state = self.states.get(state[0]);
        self.find(open, |claim| claim.finds(self.model(), &state))
    }

    fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet {
        self.find(open, |claim| claim.finds_in_step(self.model(), self.state(before), self.state(after)))
    }

    fn internals(&self) -> SearchInternals<'_> {
        SearchInternals {
            conditions: self,
            fairness: Some(self),
            tables: self,
            usage: self,
            timers: self,
            ..SearchInternals::NONE
        }
    }
}

impl<M> PropertyConditions for StaterightModel<M>
where
    M: Model<State: Clone + Debug + PartialEq + Hash + Send + Sync, Action: Debug> + Send + Sync,
{
    fn asks(&self, state: &[Word], open: PropertySet) -> PropertySet {
        self.find(open, |claim| claim.asks(self.model(), self.state(state)))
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

impl<M> StepFairness for StaterightModel<M>
where
    M: Model<State: Clone + Debug + PartialEq + Hash + Send + Sync, Action: Debug> + Send + Sync,
{
    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        let steps = self.steps(state[0], self.state(state));
        let actions = self.states.derivation.actions(self.state(state));
        let instance = |action_ix: u32| self.instance_of(&actions[action_ix as usize]);
        out.taken_by = steps.within.iter().map(|(action_ix, _)| instance(*action_ix)).collect();
        out.ruled_out = steps.beyond.iter().map(|action_ix| instance(*action_ix)).collect();
    }
}

impl<M> SavedTables for StaterightModel<M>
where
    M: Model<State: Clone + Debug + PartialEq + Hash + Send + Sync, Action: Debug> + Send + Sync,
{
    fn save_tables(&self) -> Option<Vec<u32>> {
        Some(saved::save(&self.states))
    }

    fn restore_tables(&self, saved: &[u32]) -> Result<(), String> {
        self.is_restored_exactly.store(saved::restore(&self.states, saved)?, Ordering::Relaxed);
        Ok(())
    }

    fn can_restore_tables(&self, _: &[u32]) -> bool {
        true
    }

    fn is_restored_exactly(&self) -> bool {
        self.is_restored_exactly.load(Ordering::Relaxed)
    }

    /// Any call of the model's code may have numbered a state.
    fn learned(&self) -> u64 {
        self.calls()
    }
}

impl<M> ResourceUsage for StaterightModel<M>
where
    M: Model<State: Clone + Debug + PartialEq + Hash + Send + Sync, Action: Debug> + Send + Sync,
{
    fn table_bytes(&self) -> usize {
        self.states.bytes() + self.lent.bytes()
    }

    fn calls(&self) -> u64 {
        self.calls.load(Ordering::Relaxed)
    }
}

impl<M> TimerFairness for StaterightModel<M>
where
    M: Model<State: Clone + Debug + PartialEq + Hash + Send + Sync, Action: Debug> + Send + Sync,
{
    fn timer_claims(&self, state: &[Word]) -> TimerClaims {
        if self.presenter.renewals() != Renewals::Known {
            return TimerClaims::default();
        }
        let mut instances = FairInstances::default();
        self.fair_instances(state, &mut instances);
        let instance_of = |action: &M::Action| self.instance_of(action);
        timer_claims(self.model(), &*self.presenter, self.state(state), &instances.taken_by, &instance_of)
    }
}

impl<M> Explain for StaterightModel<M>
where
    M: Model<State: Clone + Debug + PartialEq + Hash + Send + Sync, Action: Debug> + Send + Sync,
{
    fn action(&self, state: &[Word], index: usize) -> Action {
        let (action_ix, _) = self.steps(state[0], self.state(state)).within[index];
        let actions = self.states.derivation.actions(self.state(state));
        self.presenter.action(self.model(), &actions[action_ix as usize])
    }

    fn snapshot(&self, state: &[Word]) -> Snapshot {
        self.presenter.snapshot(self.model(), self.state(state))
    }

    fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence> {
        let state = self.state(state);
        match &self.claims[property] {
            Claim::Described(_, finding) => finding(self.model(), state),
            claim => claim.finds(self.model(), state).then(|| Evidence::new(format!("{state:?}"))),
        }
    }

    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        None
    }

    fn report_internals(&self) -> ReportInternals<'_> {
        ReportInternals { steps: self, former: self, ..ReportInternals::NONE }
    }
}

impl<M> StepEvidence for StaterightModel<M>
where
    M: Model<State: Clone + Debug + PartialEq + Hash + Send + Sync, Action: Debug> + Send + Sync,
{
    fn step_evidence(&self, before: &[Word], after: &[Word], property: usize) -> Option<Evidence> {
        let [before, after] = [before, after].map(|state| self.state(state));
        let finds = self.claims[property].finds_in_step(self.model(), before, after);
        finds.then(|| Evidence::new(format!("{before:?} -> {after:?}")))
    }
}

impl<M> FormerTraces for StaterightModel<M>
where
    M: Model<State: Clone + Debug + PartialEq + Hash + Send + Sync, Action: Debug> + Send + Sync,
{
    fn former_action(&self, state: &[Word], index: usize) -> Option<Action> {
        let (action_ix, _) = self.steps(state[0], self.state(state)).within[index];
        let action = &self.states.derivation.actions(self.state(state))[action_ix as usize];
        Some(OneNode::choosing("", Value::Text(format!("{action:?}"))))
    }

    fn former_snapshot(&self, state: &[Word]) -> Option<Snapshot> {
        Some(OneNode::holding(Value::Text(format!("{:?}", self.state(state)))))
    }
}
