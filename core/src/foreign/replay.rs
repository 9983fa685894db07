//! Repeats a run with the model's own code, for reports and for the explorer.

use std::sync::Arc;

use stateright::{Model, Property};

use super::check::{Checkable, ModelRun};
use super::opaque::{StaterightModel, finds, kind_of};
use super::presenter::{OneNode, Presenter, Renewals, text_of, value_of};
use crate::engine::Path;
use crate::running::caught;
use crate::store::Interner;
use crate::system::{
    Action, Evidence, Explain, Level, PropertyKind, Snapshot, StepKind, TransitionSystem, Value, built_in_ix,
};

/// A model as a system that can be shown. After the model's own properties it has one more, which a panic violates.
pub struct Replay<M: Checkable> {
    system: StaterightModel<Guarded<M>>,
}

impl<M: Checkable> Replay<M> {
    pub(super) fn new(
        model: &Arc<M>,
        presenter: &Arc<dyn Presenter<M>>,
        fairness: Level,
        start: Option<&M::State>,
    ) -> Self {
        let starts = start.map_or_else(|| model.init_states(), |start| vec![start.clone()]);
        let instances = Interner::default();
        let of_actions = Arc::clone(presenter);
        let claim = move |action: &Move<M::Action>| match action {
            Move::Start(_) => text_of(action),
            Move::Act(action) => of_actions.claim(action, fairness),
        };
        let mut system =
            StaterightModel::new(Guarded { model: Arc::clone(model), properties: model.properties(), starts })
                .presented_by(Box::new(Stages(Arc::clone(presenter))))
                .fair(fairness, move |action| instances.intern(claim(action)));
        for property in model.properties() {
            let kind = kind_of(&property.expectation);
            system = system.described(property.name, kind, move |guarded, stage| guarded.finding(&property, stage));
        }
        Self { system: system.described("no-panic", PropertyKind::Always, Guarded::panic) }
    }

    /// The system.
    pub fn into_system(self) -> Box<dyn Explain> {
        Box::new(self.system)
    }

    /// The index of the property that a panic violates.
    pub fn panic_ix(&self) -> usize {
        built_in_ix(self.system.properties())
    }

    /// A run as a path of the system. `None` if the model does not repeat it.
    pub fn path(&self, run: &ModelRun<M::State>) -> Option<Path> {
        let Guarded { model, starts, .. } = self.system.model();
        let start_ix = starts.iter().position(|start| start == run.start())?;
        let first = (starts.len() > 1).then_some(Move::Start(start_ix));
        let mut path = Path { states: self.system.initial(), steps: Vec::new(), ending: run.ending() };
        if let crate::engine::Ending::Loop { from, .. } = &mut path.ending {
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
        if self.system.evidence(path.states.last()?, self.panic_ix()).is_none() {
            self.extend(&mut path, |_, stage| self.system.model().panic(stage).is_some())?;
        }
        Some(path)
    }

    fn extend(&self, path: &mut Path, is_wanted: impl Fn(&Move<M::Action>, &Stage<M::State>) -> bool) -> Option<()> {
        let steps = self.system.transitions(path.states.last()?[0]);
        let index = steps.iter().position(|(action, after)| is_wanted(action, self.system.state(&[*after])))?;
        path.steps.push(index);
        path.states.push(Box::new([steps[index].1]));
        Some(())
    }
}

/// A model that never panics, and has one initial state, as the code of a run requires.
struct Guarded<M: Model> {
    model: Arc<M>,
    properties: Vec<Property<M>>,
    starts: Vec<M::State>,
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

impl<M: Checkable> Guarded<M> {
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

impl<M: Checkable> Model for Guarded<M> {
    type State = Stage<M::State>;
    type Action = Move<M::Action>;

    fn init_states(&self) -> Vec<Self::State> {
        match &self.starts[..] {
            [] => Vec::new(),
            [start] => vec![Stage::At(start.clone())],
            _ => vec![Stage::Unstarted],
        }
    }

    fn actions(&self, stage: &Self::State, moves: &mut Vec<Self::Action>) {
        let mut actions = Vec::new();
        match stage {
            Stage::Unstarted => moves.extend((0..self.starts.len()).map(Move::Start)),
            Stage::At(state) if caught(|| self.model.actions(state, &mut actions)).is_ok() => {
                // A code names a step by its index, and the model's order may be that of a hash set.
                actions.sort_by_cached_key(|action| text_of(action));
                moves.extend(actions.into_iter().map(Move::Act));
            }
            Stage::At(_) | Stage::Panicked(..) => {}
        }
    }

    fn next_state(&self, stage: &Self::State, action: Self::Action) -> Option<Self::State> {
        match (stage, action) {
            (Stage::Unstarted, Move::Start(ix)) => Some(Stage::At(self.starts[ix].clone())),
            (Stage::At(state), Move::Act(action)) => match caught(|| self.model.next_state(state, action)) {
                Ok(next) => next.map(Stage::At),
                Err(message) => Some(Stage::Panicked(state.clone(), message)),
            },
            _ => None,
        }
    }

    fn within_boundary(&self, stage: &Self::State) -> bool {
        let Stage::At(state) = stage else { return true };
        caught(|| self.model.within_boundary(state)).unwrap_or(true)
    }
}

/// Shows a guarded model like the model itself.
struct Stages<M: Model>(Arc<dyn Presenter<M>>);

impl<M: Checkable> Presenter<Guarded<M>> for Stages<M> {
    fn kind(&self, action: &Move<M::Action>) -> StepKind {
        match action {
            Move::Start(_) => StepKind::Choose,
            Move::Act(action) => self.0.kind(action),
        }
    }

    fn action(&self, guarded: &Guarded<M>, action: &Move<M::Action>) -> Action {
        match action {
            Move::Start(ix) => OneNode::choosing("initial state", value_of(&guarded.starts[*ix])),
            Move::Act(action) => self.0.action(&guarded.model, action),
        }
    }

    fn snapshot(&self, guarded: &Guarded<M>, stage: &Stage<M::State>) -> Snapshot {
        match stage {
            Stage::Unstarted => OneNode::holding(Value::Unit),
            Stage::At(state) | Stage::Panicked(state, _) => self.0.snapshot(&guarded.model, state),
        }
    }

    fn renewals(&self) -> Renewals {
        self.0.renewals()
    }

    fn renewed(&self, guarded: &Guarded<M>, stage: &Stage<M::State>, action: &Move<M::Action>) -> Vec<Move<M::Action>> {
        let (Stage::At(state), Move::Act(action)) = (stage, action) else { return Vec::new() };
        caught(|| self.0.renewed(&guarded.model, state, action)).into_iter().flatten().map(Move::Act).collect()
    }
}
