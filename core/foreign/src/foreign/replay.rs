//! Repeats a run with the model's own code, for reports and for the explorer.
//!
//! These visit few states, so all of them stay in memory. A state vector is the number of one.

use std::sync::Arc;

use quorate_cluster::adapted::ByDebug;
use quorate_cluster::debug_text::{text_of, value_of};
use quorate_search::engine::Path;
use quorate_system::running::caught;
use quorate_system::store::Interner;
use quorate_system::system::{
    Action, Evidence, Explain, FairInstance, FairInstances, Fairness, FormerTraces, Level, PropertyCard, PropertyKind,
    PropertySet, ReportInternals, SearchInternals, SecondSearch, Snapshot, StepFairness, StepKind, Successors,
    TimerClaims, TimerFairness, TransitionSystem, Value, Word,
};
use stateright::Property;

use super::cards::{finds, kind_of};
use super::check::{Checkable, ModelRun};
use super::presenter::{OneNode, Presenter, Renewals};
use super::timers::timer_claims;

/// A model as a system that can be shown. After the model's own properties it has one more, which a panic violates.
///
/// It never panics, and has one initial state, as the code of a run requires.
pub struct Replay<M: Checkable> {
    model: Arc<M>,
    presenter: Arc<dyn Presenter<M>>,
    properties: Vec<Property<M>>,
    cards: Vec<PropertyCard>,
    fairness: Level,
    starts: Vec<M::State>,
    stages: Interner<ByDebug<Stage<M::State>>>,
    /// The [claims](Presenter::claim) of the moves.
    claims: Interner<String>,
}

#[derive(Clone, Debug, PartialEq, Hash)]
enum Stage<S> {
    /// Before one of several initial states is chosen.
    Unstarted,
    At(S),
    /// A step out of this state has panicked with this message.
    Panicked(S, String),
}

#[derive(Clone, Debug, PartialEq)]
enum Move<A> {
    /// Chooses the initial state with this index.
    Start(usize),
    Act(A),
}

/// What a property claims. Those of stateright have only a name.
fn about(kind: PropertyKind) -> &'static str {
    match kind {
        PropertyKind::Sometimes => "It is true in some state",
        PropertyKind::Eventually => "It becomes true on every run",
        _ => "It is true in every state",
    }
}

impl<M: Checkable> Replay<M> {
    pub(super) fn new(
        model: &Arc<M>,
        presenter: &Arc<dyn Presenter<M>>,
        fairness: Level,
        start: Option<&M::State>,
    ) -> Self {
        let properties = model.properties();
        let own = properties.iter().map(|property| (property.name, kind_of(&property.expectation)));
        let cards = own.chain([("no-panic", PropertyKind::Always)]).map(|(name, kind)| PropertyCard {
            fairness: Fairness::all(fairness),
            ..PropertyCard::new(name, kind, about(kind))
        });
        Self {
            model: Arc::clone(model),
            presenter: Arc::clone(presenter),
            cards: cards.collect(),
            properties,
            fairness,
            starts: start.map_or_else(|| model.init_states(), |start| vec![start.clone()]),
            stages: Interner::default(),
            claims: Interner::default(),
        }
    }

    /// The system.
    pub fn into_system(self) -> Box<dyn Explain> {
        Box::new(self)
    }

    /// The index of the property that a panic violates.
    pub fn panic_ix(&self) -> usize {
        self.properties.len()
    }

    /// A run as a path of the system. `None` if the model does not repeat it.
    pub fn path(&self, run: &ModelRun<M::State>) -> Option<Path> {
        let Self { model, starts, .. } = self;
        let start_ix = starts.iter().position(|start| start == run.start())?;
        let first = (starts.len() > 1).then_some(Move::Start(start_ix));
        let mut path = Path { states: self.initial(), steps: Vec::new(), ending: run.ending() };
        if let quorate_search::engine::Ending::Loop { from, .. } = &mut path.ending {
            *from += usize::from(first.is_some());
        }
        for wanted in first.into_iter().chain(run.actions(&**model)?.into_iter().map(Move::Act)) {
            self.extend(&mut path, |action, _| *action == wanted)?;
        }
        Some(path)
    }

    /// The path of a run after which the model panics, with the step that panics if there is one.
    pub fn path_to_panic(&self, run: &ModelRun<M::State>) -> Option<Path> {
        let mut path = self.path(run)?;
        if self.panic(self.stage(path.states.last()?)).is_none() {
            self.extend(&mut path, |_, stage| self.panic(stage).is_some())?;
        }
        Some(path)
    }

    fn extend(&self, path: &mut Path, is_wanted: impl Fn(&Move<M::Action>, &Stage<M::State>) -> bool) -> Option<()> {
        let steps = self.transitions(path.states.last()?);
        let index = steps.iter().position(|(action, after)| is_wanted(action, self.stage(&[*after])))?;
        path.steps.push(index);
        path.states.push(Box::new([steps[index].1]));
        Some(())
    }

    fn stage(&self, state: &[Word]) -> &Stage<M::State> {
        self.stages.get(state[0])
    }

    /// The number of a stage, unless it is outside the boundary.
    fn number(&self, stage: Stage<M::State>) -> Option<Word> {
        let is_outside =
            matches!(&stage, Stage::At(state) if caught(|| self.model.within_boundary(state)) == Ok(false));
        (!is_outside).then(|| self.stages.intern(stage.into()))
    }

    /// The moves that change a state, each with the number of its result. That is `None` outside the boundary.
    fn steps(&self, state: &[Word]) -> Vec<(Move<M::Action>, Option<Word>)> {
        let stage = self.stage(state);
        let steps =
            self.moves(stage).into_iter().filter_map(|it| Some((it.clone(), self.number(self.after(stage, it)?))));
        steps.filter(|(_, after)| *after != Some(state[0])).collect()
    }

    /// The steps within the boundary.
    fn transitions(&self, state: &[Word]) -> Vec<(Move<M::Action>, Word)> {
        self.steps(state).into_iter().filter_map(|(action, after)| Some((action, after?))).collect()
    }

    fn shown(&self, step: &Move<M::Action>) -> Action {
        match step {
            Move::Start(ix) => OneNode::choosing("initial state", value_of(&self.starts[*ix])),
            Move::Act(action) => self.presenter.action(&self.model, action),
        }
    }

    fn moves(&self, stage: &Stage<M::State>) -> Vec<Move<M::Action>> {
        let mut actions = Vec::new();
        match stage {
            Stage::Unstarted => (0..self.starts.len()).map(Move::Start).collect(),
            Stage::At(state) if caught(|| self.model.actions(state, &mut actions)).is_ok() => {
                // A code names a step by its index, and the model's order may be that of a hash set.
                actions.sort_by_cached_key(|action| text_of(action));
                actions.into_iter().map(Move::Act).collect()
            }
            Stage::At(_) | Stage::Panicked(..) => Vec::new(),
        }
    }

    fn after(&self, stage: &Stage<M::State>, action: Move<M::Action>) -> Option<Stage<M::State>> {
        match (stage, action) {
            (Stage::Unstarted, Move::Start(ix)) => Some(Stage::At(self.starts[ix].clone())),
            (Stage::At(state), Move::Act(action)) => match caught(|| self.model.next_state(state, action)) {
                Ok(next) => next.map(Stage::At),
                Err(message) => Some(Stage::Panicked(state.clone(), message)),
            },
            _ => None,
        }
    }

    fn kind(&self, action: &Move<M::Action>) -> StepKind {
        match action {
            Move::Start(_) => StepKind::Choose,
            Move::Act(action) => self.presenter.kind(action),
        }
    }

    fn instance(&self, action: &Move<M::Action>) -> FairInstance {
        let claim = match action {
            Move::Start(_) => text_of(action),
            Move::Act(action) => self.presenter.claim(action, self.fairness),
        };
        FairInstance { kind: self.kind(action), node: 0, number: self.claims.intern(claim) }
    }

    fn finding(&self, property: &Property<M>, stage: &Stage<M::State>) -> Option<Evidence> {
        let kind = kind_of(&property.expectation);
        let is_found = match stage {
            Stage::Unstarted => kind == PropertyKind::Eventually,
            Stage::At(state) => caught(|| finds(property, &self.model, state)).unwrap_or(false),
            Stage::Panicked(..) => false,
        };
        is_found.then(|| Evidence::new(format!("the condition is {}", kind.is_witness())))
    }

    fn panic(&self, stage: &Stage<M::State>) -> Option<Evidence> {
        let state = match stage {
            Stage::Unstarted => return None,
            Stage::At(state) => state,
            Stage::Panicked(_, message) => return Some(Evidence::new(format!("the last step panicked: {message}"))),
        };
        let of = |code: &str, call: &dyn Fn()| {
            caught(call).err().map(|message| Evidence::new(format!("`{code}` panicked: {message}")))
        };
        let of_property = |property: &Property<M>| of(property.name, &|| _ = finds(property, &self.model, state));
        of("within_boundary", &|| _ = self.model.within_boundary(state))
            .or_else(|| self.properties.iter().find_map(of_property))
            .or_else(|| of("actions", &|| self.model.actions(state, &mut Vec::new())))
    }
}

impl<M: Checkable> TransitionSystem for Replay<M> {
    fn word_count(&self) -> usize {
        1
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        let number = match &self.starts[..] {
            [] => None,
            [start] => self.number(Stage::At(start.clone())),
            _ => self.number(Stage::Unstarted),
        };
        number.into_iter().map(|number| Box::from([number])).collect()
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        out.clear();
        for (action, after) in self.steps(state) {
            match after {
                Some(after) => out.push(0, after, self.kind(&action), true),
                None => out.rule_out(self.kind(&action)),
            }
        }
    }

    fn properties(&self) -> &[PropertyCard] {
        &self.cards
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        PropertySet::of(self.cards.len(), |ix| open.contains(ix) && self.evidence(state, ix).is_some())
    }

    fn step_findings(&self, _: &[Word], _: &[Word], _: PropertySet) -> PropertySet {
        PropertySet::EMPTY
    }

    fn internals(&self) -> SearchInternals<'_> {
        SearchInternals { fairness: Some(self), timers: self, ..SearchInternals::NONE }
    }
}

impl<M: Checkable> StepFairness for Replay<M> {
    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        out.taken_by.clear();
        out.ruled_out.clear();
        for (action, after) in self.steps(state) {
            let list = if after.is_some() { &mut out.taken_by } else { &mut out.ruled_out };
            list.push(self.instance(&action));
        }
    }
}

impl<M: Checkable> TimerFairness for Replay<M> {
    fn timer_claims(&self, words: &[Word]) -> TimerClaims {
        let (Stage::At(state), Renewals::Known) = (self.stage(words), self.presenter.renewals()) else {
            return TimerClaims::default();
        };

        let mut instances = FairInstances::default();
        self.fair_instances(words, &mut instances);
        let instance_of = |action: &M::Action| self.instance(&Move::Act(action.clone()));
        caught(|| timer_claims(&*self.model, &*self.presenter, state, &instances.taken_by, &instance_of))
            .unwrap_or_default()
    }
}

impl<M: Checkable> Explain for Replay<M> {
    fn action(&self, state: &[Word], index: usize) -> Action {
        self.shown(&self.transitions(state)[index].0)
    }

    fn actions(&self, state: &[Word], count: usize) -> Vec<Action> {
        self.transitions(state).iter().take(count).map(|(step, _)| self.shown(step)).collect()
    }

    fn snapshot(&self, state: &[Word]) -> Snapshot {
        match self.stage(state) {
            Stage::Unstarted => OneNode::holding(Value::Unit),
            Stage::At(state) | Stage::Panicked(state, _) => self.presenter.snapshot(&self.model, state),
        }
    }

    fn evidence(&self, state: &[Word], property_ix: usize) -> Option<Evidence> {
        match self.properties.get(property_ix) {
            Some(property) => self.finding(property, self.stage(state)),
            None => self.panic(self.stage(state)),
        }
    }

    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        None
    }

    fn report_internals(&self) -> ReportInternals<'_> {
        ReportInternals { former: self, ..ReportInternals::NONE }
    }
}

/// The first releases stored each state and each action as one `Debug` text.
impl<M: Checkable> FormerTraces for Replay<M> {
    fn former_action(&self, state: &[Word], index: usize) -> Option<Action> {
        let Move::Act(action) = &self.transitions(state)[index].0 else { return None };
        Some(OneNode::choosing("", Value::Text(format!("{action:?}"))))
    }

    fn former_snapshot(&self, state: &[Word]) -> Option<Snapshot> {
        let Stage::At(state) = self.stage(state) else { return None };
        Some(OneNode::holding(Value::Text(format!("{state:?}"))))
    }
}
