//! The code of an `ActorModel` for a cluster. It is compiled for each model.

use std::any::Any;
use std::borrow::Cow;
use std::cmp::Ordering;
use std::sync::Arc;

use quorate_cluster::behaviour::Kind;
use quorate_cluster::behaviour::actors::{ActorCode, Link, Output, Scene, Shared, Stimulus};
use quorate_cluster::model::NetworkKind;
use quorate_system::store::cast;
use stateright::actor::{ActorModel, ActorModelState, Command, Envelope, Network, Out, RandomChoices, Timers};

use crate::foreign::actors::{SharedActor, SharedHistory};

/// From the state of an actor to what the conditions read of it.
pub(super) type Reader = Arc<dyn Fn(&Shared) -> Shared + Send + Sync>;

pub(super) fn typed<T: 'static>(value: &Shared) -> &T {
    cast(&**value)
}

fn shared<T: Send + Sync + 'static>(value: &Shared) -> Arc<T> {
    let any: Arc<dyn Any + Send + Sync> = value.clone();
    any.downcast().expect("a table has values of one type")
}

fn envelope<Msg>([src, dst]: Link, msg: Msg) -> Envelope<Msg> {
    Envelope { src: src.into(), dst: dst.into(), msg }
}

fn outputs<A: SharedActor>(out: Out<A>) -> Vec<Output> {
    let output = |command: Command<A::Msg, A::Timer, A::Random, A::Storage>| match command {
        Command::Send(to, message) => Output::Send { to: to.into(), message: Arc::new(message) },
        Command::SetTimer(timer, range) => Output::SetTimer(Arc::new(timer), range),
        Command::CancelTimer(timer) => Output::CancelTimer(Arc::new(timer)),
        Command::ChooseRandom(key, options) => Output::Choose { key, count: options.len(), options: Arc::new(options) },
        Command::Save(storage) => Output::Save(Arc::new(storage)),
    };
    out.into_iter().map(output).collect()
}

pub(super) struct ModelCode<A: SharedActor, C, H: SharedHistory> {
    pub(super) model: Arc<ActorModel<A, C, H>>,
    pub(super) reader: Option<Reader>,
}

impl<A: SharedActor, C: Send + Sync + 'static, H: SharedHistory> ActorCode for ModelCode<A, C, H> {
    fn start(&self, actor: usize, storage: Option<&Shared>) -> (Shared, Vec<Output>) {
        let mut out = Out::new();
        let state = self.model.actors[actor].on_start(actor.into(), &storage.map(typed).cloned(), &mut out);
        (Arc::new(state), outputs(out))
    }

    fn react(&self, actor: usize, state: &Shared, stimulus: Stimulus<'_>) -> (Option<Shared>, Vec<Output>) {
        let id = actor.into();
        let actor = &self.model.actors[actor];
        let mut out = Out::new();
        let mut state = Cow::Borrowed(typed::<A::State>(state));
        match stimulus {
            Stimulus::Message { from, message } => {
                actor.on_msg(id, &mut state, from.into(), typed::<A::Msg>(message).clone(), &mut out);
            }
            Stimulus::Timer(timer) => actor.on_timeout(id, &mut state, typed(timer), &mut out),
            Stimulus::Option { options, place } => {
                actor.on_random(id, &mut state, &typed::<Vec<A::Random>>(options)[place], &mut out);
            }
        }
        (if let Cow::Owned(state) = state { Some(Arc::new(state)) } else { None }, outputs(out))
    }

    fn option(&self, options: &Shared, place: usize) -> Option<Shared> {
        Some(Arc::new(vec![typed::<Vec<A::Random>>(options).get(place)?.clone()]))
    }

    fn compare(&self, kind: Kind, one: &Shared, other: &Shared) -> Ordering {
        match kind {
            Kind::Message => typed::<A::Msg>(one).cmp(typed(other)),
            _ => typed::<A::Timer>(one).cmp(typed(other)),
        }
    }

    fn first_history(&self) -> Shared {
        Arc::new(self.model.init_history.clone())
    }

    fn record(&self, history: &Shared, is_sent: bool, link: Link, message: &Shared) -> Option<Shared> {
        let record = if is_sent { self.model.record_msg_out } else { self.model.record_msg_in };
        Some(Arc::new(record(&self.model.cfg, typed(history), envelope(link, typed(message)))?))
    }

    fn reading(&self, state: &Shared) -> Shared {
        match &self.reader {
            Some(read) => read(state),
            None => Arc::new(()),
        }
    }

    fn scene(&self, states: &[&Shared], network: NetworkKind) -> Box<dyn Scene> {
        let state = ActorModelState {
            actor_states: states.iter().copied().map(shared).collect(),
            network: match network {
                NetworkKind::Unordered => Network::new_unordered_nonduplicating([]),
                NetworkKind::Duplicating => Network::new_unordered_duplicating([]),
                NetworkKind::Fifo => Network::new_ordered([]),
            },
            timers_set: vec![Timers::new(); states.len()],
            random_choices: vec![RandomChoices::default(); states.len()],
            crashed: vec![false; states.len()],
            history: self.model.init_history.clone(),
            actor_storages: vec![None; states.len()],
        };
        Box::new(ModelScene { model: Arc::clone(&self.model), state })
    }
}

struct ModelScene<A: SharedActor, C, H: SharedHistory> {
    model: Arc<ActorModel<A, C, H>>,
    state: ActorModelState<A, H>,
}

impl<A: SharedActor, C: Send + Sync, H: SharedHistory> Scene for ModelScene<A, C, H> {
    fn set_actor(&mut self, actor: usize, state: &Shared, storage: Option<&Shared>, is_crashed: bool) {
        self.state.actor_states[actor] = shared(state);
        self.state.actor_storages[actor] = storage.map(typed).cloned();
        self.state.crashed[actor] = is_crashed;
    }

    fn set_history(&mut self, history: &Shared) {
        self.state.history.clone_from(typed(history));
    }

    fn clear_timers_and_choices(&mut self) {
        self.state.timers_set.iter_mut().for_each(Timers::cancel_all);
        self.state.random_choices.iter_mut().for_each(|choices| choices.map.clear());
    }

    fn add_timer(&mut self, actor: usize, timer: &Shared) {
        self.state.timers_set[actor].set(typed::<A::Timer>(timer).clone());
    }

    fn add_choice(&mut self, actor: usize, key: &str, options: &Shared) {
        self.state.random_choices[actor].insert(key.to_owned(), typed::<Vec<A::Random>>(options).clone());
    }

    fn add_message(&mut self, link: Link, message: &Shared) {
        let sent = envelope(link, typed::<A::Msg>(message).clone());
        match &mut self.state.network {
            Network::UnorderedDuplicating(set, _) => _ = set.insert(sent),
            Network::UnorderedNonDuplicating(counts) => *counts.entry(sent).or_default() += 1,
            Network::Ordered(links) => links.entry((sent.src, sent.dst)).or_default().push_back(sent.msg),
        }
    }

    fn remove_message(&mut self, link: Link, message: &Shared) {
        let sent = envelope(link, typed::<A::Msg>(message).clone());
        match &mut self.state.network {
            Network::UnorderedDuplicating(set, _) => _ = set.remove(&sent),
            Network::UnorderedNonDuplicating(counts) => {
                if let Some(count @ 2..) = counts.remove(&sent) {
                    counts.insert(sent, count - 1);
                }
            }
            Network::Ordered(links) => match links.get_mut(&(sent.src, sent.dst)) {
                Some(queue) if queue.len() > 1 => _ = queue.pop_back(),
                _ => _ = links.remove(&(sent.src, sent.dst)),
            },
        }
    }

    fn is_true(&self, condition: usize) -> bool {
        match self.model.properties.get(condition) {
            Some(property) => (property.condition)(&self.model, &self.state),
            None => (self.model.within_boundary)(&self.model.cfg, &self.state),
        }
    }
}
