//! An `ActorModel` behind a generic function or a wrapper. Its states are opaque there, but its actions are still
//! stateright's, so faults are known.

use std::any::type_name;
use std::fmt::Debug;
use std::mem::discriminant;

use quorate_cluster::debug_text::{text_of, value_of};
use quorate_system::store::long_hash_of;
use quorate_system::system::{Action, Level, Payload, Snapshot, StepKind, Value};
use stateright::Model;
use stateright::actor::{ActorModelAction, Envelope, Id};

use super::presenter::kind_of;
use crate::foreign::presenter::{OneNode, Presenter, Renewals};

/// The same enum with other arguments.
type Sample = ActorModelAction<(), (), ()>;

/// Shows such a model as one node, whose actions have the kinds of stateright's.
pub(in crate::foreign) struct ErasedActors {
    /// The kind of each variant.
    kinds: [(u64, StepKind); 6],
}

/// Identifies a variant of an enum, whatever the arguments of its type.
fn variant_of<T>(value: &T) -> u64 {
    long_hash_of(&discriminant(value))
}

/// The fields of an action whose types are stateright's. The model's message, timer or option is always the last one.
fn own_fields(action: &dyn Debug) -> Option<Vec<Value>> {
    let mut fields = match value_of(action) {
        Value::Variant { payload: Payload::Values(values), .. } => values,
        Value::Variant { payload: Payload::Fields(fields), .. } => fields.into_iter().map(|(_, value)| value).collect(),
        _ => return None,
    };
    fields.pop().map(|_| fields)
}

/// The actor whose handler an action runs.
fn actor_of(action: &dyn Debug) -> Option<usize> {
    match own_fields(action)?[..] {
        [Value::Node(_), Value::Node(receiver)] => Some(receiver),
        [Value::Node(actor)] | [Value::Node(actor), Value::Text(_)] => Some(actor),
        _ => None,
    }
}

impl ErasedActors {
    /// `None` unless the actions of `M` are those of actors. Rust has no other test for a generic type than its path.
    pub(in crate::foreign) fn of<M: Model>() -> Option<Self> {
        let [theirs, ours] = [type_name::<M::Action>(), type_name::<Sample>()].map(|name| name.split('<').next());
        let id = Id::from(0);
        let samples = [
            Sample::Deliver { src: id, dst: id, msg: () },
            Sample::Drop(Envelope { src: id, dst: id, msg: () }),
            Sample::Timeout(id, ()),
            Sample::Crash(id),
            Sample::Recover(id),
            Sample::SelectRandom { actor: id, key: String::new(), random: () },
        ];
        (theirs == ours).then(|| Self { kinds: samples.map(|sample| (variant_of(&sample), kind_of(&sample))) })
    }

    fn kind_of<A>(&self, action: &A) -> StepKind {
        let variant = variant_of(action);
        self.kinds.iter().find(|(known, _)| *known == variant).expect("the samples have every variant").1
    }
}

impl<M: Model<State: Debug, Action: Debug + PartialEq>> Presenter<M> for ErasedActors {
    fn kind(&self, action: &M::Action) -> StepKind {
        self.kind_of(action)
    }

    fn action(&self, model: &M, action: &M::Action) -> Action {
        OneNode.action(model, action)
    }

    fn snapshot(&self, model: &M, state: &M::State) -> Snapshot {
        OneNode.snapshot(model, state)
    }

    fn claim(&self, action: &M::Action, fairness: Level) -> String {
        let is_shared = self.kind_of(action) == StepKind::Choose && fairness < Level::Strong;
        match is_shared.then(|| own_fields(action)).flatten() {
            Some(choice) => text_of(&choice),
            None => text_of(action),
        }
    }

    fn renewals(&self) -> Renewals {
        Renewals::Presumed
    }

    fn renewed(&self, model: &M, state: &M::State, action: &M::Action) -> Vec<M::Action> {
        let mut timeouts = Vec::new();
        if matches!(self.kind_of(action), StepKind::Deliver | StepKind::Timeout | StepKind::Choose) {
            model.actions(state, &mut timeouts);
        }
        timeouts.retain(|other| self.kind_of(other) == StepKind::Timeout && other != action);
        if let Some(actor) = timeouts.first().and_then(|_| actor_of(action)) {
            timeouts.retain(|timeout| actor_of(timeout).is_none_or(|owner| owner == actor));
        }
        timeouts
    }
}
