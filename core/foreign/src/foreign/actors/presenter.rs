//! An `ActorModel` as nodes and messages.

use std::fmt::Debug;
use std::hash::Hash;

use quorate_cluster::debug_text::{text_of, value_of};
use quorate_cluster::model::{Budget, Environment, InFlightAtCrash, NetworkKind, WithinSteps};
use quorate_system::sort::Arrange;
use quorate_system::system::{Action, InFlight, Level, NodeSnapshot, Snapshot, StepKind, Value};
use stateright::Model;
use stateright::actor::{
    Actor, ActorModel, ActorModelAction, ActorModelState, Envelope, Id, LossyNetwork, Network, Timers,
};

use crate::foreign::presenter::{Presenter, Renewals};

pub(super) type ActionOf<A> = ActorModelAction<<A as Actor>::Msg, <A as Actor>::Timer, <A as Actor>::Random>;

pub(super) fn kind_of<Msg, Timer, Random>(action: &ActorModelAction<Msg, Timer, Random>) -> StepKind {
    match action {
        ActorModelAction::Deliver { .. } => StepKind::Deliver,
        ActorModelAction::Drop(_) => StepKind::Drop,
        ActorModelAction::Timeout(..) => StepKind::Timeout,
        ActorModelAction::Crash(_) => StepKind::Crash,
        ActorModelAction::Recover(_) => StepKind::Restart,
        ActorModelAction::SelectRandom { .. } => StepKind::Choose,
    }
}

/// The network and the faults of a model, with the meaning that stateright gives them.
///
/// There a handler takes effect as a whole, and messages wait for an actor that has crashed.
pub(in crate::foreign) fn environment<A, C, H>(model: &ActorModel<A, C, H>) -> Environment
where
    A: Actor<Msg: Ord, Timer: Ord>,
    H: Clone + Debug + Hash,
{
    let mut environment = Environment { network: network_kind(&model.init_network), ..Environment::default() };
    if model.lossy_network == LossyNetwork::Yes {
        environment.loss.total = Budget::Unlimited;
    }
    if model.max_crashes > 0 {
        environment.crashes.total = Budget::Unlimited;
        environment.crashes.at_once = model.max_crashes.try_into().map_or(Budget::Unlimited, Budget::AtMost);
        environment.crashes.within_steps = WithinSteps::Never;
        environment.crashes.in_flight = InFlightAtCrash::Kept;
    }
    environment
}

pub(super) fn network_kind<Msg: Eq + Hash>(network: &Network<Msg>) -> NetworkKind {
    match network {
        Network::UnorderedDuplicating(..) => NetworkKind::Duplicating,
        Network::UnorderedNonDuplicating(_) => NetworkKind::Unordered,
        Network::Ordered(_) => NetworkKind::Fifo,
    }
}

/// Every copy of every message: sorted, or oldest first on each link. `Network::iter_all` miscounts copies, and never
/// ends on an ordered network.
pub(in crate::foreign) fn in_flight<Msg: Clone + Hash + Ord>(network: &Network<Msg>) -> Vec<Envelope<Msg>> {
    let mut all = Vec::new();
    match network {
        Network::UnorderedDuplicating(set, _) => all.extend(set.iter().cloned()),
        Network::UnorderedNonDuplicating(counts) => {
            counts.iter().for_each(|(envelope, count)| all.resize(all.len() + count, envelope.clone()));
        }
        Network::Ordered(links) => {
            for (&(src, dst), queue) in links {
                all.extend(queue.iter().map(|msg| Envelope { src, dst, msg: msg.clone() }));
            }
            return all;
        }
    }
    all.arrange();
    all
}

/// The letters of an [`Actor::name`].
pub(in crate::foreign) fn role_of(name: &str) -> String {
    let words: Vec<_> = name.split(|char: char| !char.is_alphabetic()).filter(|word| !word.is_empty()).collect();
    if words.is_empty() { "actor".to_owned() } else { words.join("-").to_lowercase() }
}

/// Shows each actor as a node.
pub(in crate::foreign) struct Actors {
    names: Vec<String>,
}

impl Actors {
    /// A node is named after its role and its id, such as `paxos-server2`.
    pub(in crate::foreign) fn named(names: impl Iterator<Item = String>) -> Self {
        Self { names: names.enumerate().map(|(id, name)| format!("{}{id}", role_of(&name))).collect() }
    }

    fn name(&self, id: Id) -> String {
        self.names.get(usize::from(id)).cloned().unwrap_or_else(|| format!("{id:?}"))
    }

    fn value(&self, value: &dyn Debug) -> Value {
        value_of(value).with_names(&|id| self.names.get(id).cloned())
    }

    fn node<A: Actor, H>(&self, state: &ActorModelState<A, H>, ix: usize) -> NodeSnapshot {
        let values = |options: &[A::Random]| options.iter().map(|option| self.value(option)).collect();
        let mut node = NodeSnapshot {
            name: self.names[ix].clone(),
            state: (!state.crashed[ix]).then(|| self.value(&state.actor_states[ix])),
            storage: state.actor_storages[ix].as_ref().map(|storage| self.value(storage)),
            timers: state.timers_set[ix].iter().map(|timer| self.value(timer)).collect(),
            choices: state.random_choices[ix].map.iter().map(|(key, options)| (key.clone(), values(options))).collect(),
            ..NodeSnapshot::default()
        };
        node.timers.arrange();
        node.choices.arrange();
        node
    }
}

impl<A: Actor<Msg: Ord, Timer: Ord>, C, H: Clone + Debug + Hash> Presenter<ActorModel<A, C, H>> for Actors {
    fn kind(&self, action: &ActionOf<A>) -> StepKind {
        kind_of(action)
    }

    fn action(&self, _: &ActorModel<A, C, H>, action: &ActionOf<A>) -> Action {
        match action {
            ActorModelAction::Deliver { src, dst, msg } => {
                Action::Deliver { from: self.name(*src), to: self.name(*dst), message: self.value(msg) }
            }
            ActorModelAction::Drop(Envelope { src, dst, msg }) => {
                Action::Drop { from: self.name(*src), to: self.name(*dst), message: self.value(msg) }
            }
            ActorModelAction::Timeout(id, timer) => Action::Timeout { node: self.name(*id), timer: self.value(timer) },
            ActorModelAction::Crash(id) => Action::Crash { node: self.name(*id) },
            ActorModelAction::Recover(id) => Action::Restart { node: self.name(*id) },
            ActorModelAction::SelectRandom { actor, key, random } => {
                Action::Choose { node: self.name(*actor), key: key.clone(), choice: self.value(random) }
            }
        }
    }

    fn snapshot(&self, _: &ActorModel<A, C, H>, state: &ActorModelState<A, H>) -> Snapshot {
        let message = |Envelope { src, dst, msg }| InFlight {
            from: self.name(src),
            to: self.name(dst),
            message: self.value(&msg),
        };
        Snapshot {
            nodes: (0..self.names.len()).map(|ix| self.node(state, ix)).collect(),
            network: in_flight(&state.network).into_iter().map(message).collect(),
            history: self.value(&state.history),
            ..Snapshot::default()
        }
    }

    fn claim(&self, action: &ActionOf<A>, fairness: Level) -> String {
        match action {
            ActorModelAction::SelectRandom { actor, key, .. } if fairness < Level::Strong => text_of(&(actor, key)),
            _ => text_of(action),
        }
    }

    fn renewals(&self) -> Renewals {
        Renewals::Known
    }

    // Handlers cannot read their timers. So the same step without timers shows which ones it sets.
    fn renewed(
        &self,
        model: &ActorModel<A, C, H>,
        state: &ActorModelState<A, H>,
        action: &ActionOf<A>,
    ) -> Vec<ActionOf<A>> {
        let mut bare = state.clone();
        bare.timers_set.iter_mut().for_each(Timers::cancel_all);
        let Some(after) = model.next_state(&bare, action.clone()) else { return Vec::new() };
        let mut timeouts = Vec::new();
        for (actor, (running, set)) in state.timers_set.iter().zip(&after.timers_set).enumerate() {
            let again = running.iter().filter(|timer| set.iter().any(|other| other == *timer));
            timeouts.extend(again.map(|timer| ActorModelAction::Timeout(actor.into(), timer.clone())));
        }
        timeouts.retain(|timeout| timeout != action);
        timeouts
    }
}
