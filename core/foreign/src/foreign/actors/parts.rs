//! The parts of an `ActorModelState`, by number.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use quorate_cluster::model::NetworkKind;
use quorate_system::store::{Interner, PairInterner};
use quorate_system::system::Word;
use stateright::actor::{Actor, ActorModelState, Envelope, Id, Network, RandomChoices, Timers};

use super::inboxes::{Inboxes, Letter};
use super::presenter::{in_flight, network_kind};
use super::values::Values;
use super::words::{HISTORY, LAST_DELIVERY, inbox_at, local_at};
use crate::foreign::check::Monitor;

/// An actor that stateright's checkers accept.
pub trait SharedActor:
    Actor<
        Msg: Ord + Send + Sync,
        Timer: Ord + Send + Sync,
        State: Send + Sync,
        Random: Send + Sync,
        Storage: Send + Sync,
    > + Send
    + Sync
    + 'static
{
}

impl<A> SharedActor for A where
    A: Actor<
            Msg: Ord + Send + Sync,
            Timer: Ord + Send + Sync,
            State: Send + Sync,
            Random: Send + Sync,
            Storage: Send + Sync,
        > + Send
        + Sync
        + 'static
{
}

/// A history that stateright's checkers accept.
pub trait SharedHistory: Clone + Debug + Hash + PartialEq + Send + Sync + 'static {}

impl<H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static> SharedHistory for H {}

/// What stateright keeps for an actor beside its state.
#[derive(Clone, Debug, PartialEq, Hash)]
pub(super) struct Runtime<Timer: Eq + Hash, Random, Storage> {
    pub(super) actor: usize,
    pub(super) timers: Timers<Timer>,
    pub(super) is_crashed: bool,
    pub(super) choices: RandomChoices<Random>,
    pub(super) storage: Option<Storage>,
}

pub(super) type RuntimeOf<A> = Runtime<<A as Actor>::Timer, <A as Actor>::Random, <A as Actor>::Storage>;

pub(super) struct Parts<'a, A: Actor, H> {
    /// By actor. States of different actors are never compared, because `==` may ignore their configuration.
    pub(super) states: Vec<Values<'a, Arc<A::State>>>,
    pub(super) runtimes: Values<'a, RuntimeOf<A>>,
    /// By actor: pairs of a state and a runtime.
    pub(super) locals: Vec<PairInterner>,
    pub(super) envelopes: Values<'a, Envelope<A::Msg>>,
    pub(super) histories: Values<'a, H>,
    pub(super) inboxes: Inboxes,
    links: Interner<(Id, Id)>,
}

impl<'a, A: SharedActor, H: SharedHistory> Parts<'a, A, H> {
    pub(super) fn new(initial: &ActorModelState<A, H>, monitor: &'a Monitor) -> Self {
        let actor_count = initial.actor_states.len();
        Self {
            states: (0..actor_count).map(|_| Values::new(monitor)).collect(),
            runtimes: Values::new(monitor),
            locals: (0..actor_count).map(|_| PairInterner::default()).collect(),
            envelopes: Values::new(monitor),
            histories: Values::new(monitor),
            inboxes: Inboxes::new(network_kind(&initial.network), actor_count),
            links: Interner::default(),
        }
    }

    pub(super) fn letter(&self, envelope: Envelope<A::Msg>) -> Letter {
        let link = (envelope.src, envelope.dst);
        let receiver = usize::from(envelope.dst).min(self.locals.len()) as u32;
        let envelope = self.envelopes.intern(envelope);
        let lane = if self.inboxes.kind() == NetworkKind::Fifo { self.links.intern(link) } else { envelope };
        Letter { receiver, lane, envelope }
    }

    pub(super) fn words(&self, state: &ActorModelState<A, H>) -> Box<[Word]> {
        let mut words = vec![0; inbox_at(self.locals.len()) + 1];
        words[HISTORY] = self.histories.intern(state.history.clone());
        if let Network::UnorderedDuplicating(_, Some(last)) = &state.network {
            words[LAST_DELIVERY] = self.envelopes.intern(last.clone()) + 1;
        }
        for envelope in in_flight(&state.network) {
            let letter = self.letter(envelope);
            let inbox = &mut words[inbox_at(letter.receiver as usize)];
            *inbox = self.inboxes.with(*inbox, letter);
        }
        for (actor, own) in state.actor_states.iter().enumerate() {
            let runtime = self.runtimes.intern(Runtime {
                actor,
                timers: state.timers_set[actor].clone(),
                is_crashed: state.crashed[actor],
                choices: state.random_choices[actor].clone(),
                storage: state.actor_storages[actor].clone(),
            });
            words[local_at(actor)] = self.locals[actor].intern((self.states[actor].intern(Arc::clone(own)), runtime));
        }
        words.into()
    }
}
