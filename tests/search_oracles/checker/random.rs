//! Random actor models. A seed decides what each handler does.

use std::borrow::Cow;
use std::hash::{DefaultHasher, Hash, Hasher};

use stateright::Expectation::{Always, Eventually, Sometimes};
use stateright::actor::{
    Actor, ActorModel, ActorModelAction, ActorModelState, Command, Envelope, Id, LossyNetwork, Network, Out,
    model_timeout,
};

pub type RandomModel = ActorModel<Scripted, u64, u8>;
pub type RandomAction = ActorModelAction<u8, u8, u8>;
pub type RandomState = ActorModelState<Scripted, u8>;

pub struct Dice(u64);

impl Dice {
    pub fn of(seed: impl Hash) -> Self {
        let mut hasher = DefaultHasher::new();
        seed.hash(&mut hasher);
        Self(hasher.finish())
    }

    pub fn below(&mut self, bound: u8) -> u8 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        ((self.0 >> 33) % u64::from(bound)) as u8
    }

    /// Sometimes an id without an actor.
    fn id(&mut self, actor_count: u8) -> Id {
        let bound = actor_count + if self.below(8) == 0 { 2 } else { 0 };
        usize::from(self.below(bound)).into()
    }
}

#[derive(Clone)]
pub struct Scripted {
    seed: u64,
    actor_count: u8,
}

impl Scripted {
    fn command(&self, dice: &mut Dice, out: &mut Out<Self>) {
        match dice.below(10) {
            0..5 => out.send(dice.id(self.actor_count), dice.below(2)),
            5 | 6 => out.set_timer(dice.below(2), model_timeout()),
            7 => out.cancel_timer(dice.below(2)),
            8 => out.choose_random(dice.below(2).to_string(), (0..dice.below(3)).map(|_| dice.below(3)).collect()),
            _ => out.save(dice.below(2)),
        }
    }

    fn react(&self, id: Id, event: (&str, Id, u8), state: &mut Cow<'_, u8>, out: &mut Out<Self>) {
        let mut dice = Dice::of((self.seed, id, event, **state));
        if dice.below(3) > 0 {
            *state.to_mut() = dice.below(3);
        }
        (0..dice.below(5) / 2).for_each(|_| self.command(&mut dice, out));
    }
}

impl Actor for Scripted {
    type Msg = u8;
    type State = u8;
    type Timer = u8;
    type Random = u8;
    type Storage = u8;

    fn on_start(&self, id: Id, saved: &Option<u8>, out: &mut Out<Self>) -> u8 {
        let mut dice = Dice::of((self.seed, id, saved));
        (0..=dice.below(2)).for_each(|_| self.command(&mut dice, out));
        saved.unwrap_or(0)
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, u8>, src: Id, msg: u8, out: &mut Out<Self>) {
        self.react(id, ("message", src, msg), state, out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, u8>, timer: &u8, out: &mut Out<Self>) {
        self.react(id, ("timer", id, *timer), state, out);
    }

    fn on_random(&self, id: Id, state: &mut Cow<'_, u8>, random: &u8, out: &mut Out<Self>) {
        self.react(id, ("choice", id, *random), state, out);
    }
}

/// The timeouts of the timers that the handler of an action sets.
pub fn timers_set_by(model: &RandomModel, state: &RandomState, action: &RandomAction) -> Vec<RandomAction> {
    let (id, event) = match *action {
        ActorModelAction::Deliver { src, dst, msg } => (dst, ("message", src, msg)),
        ActorModelAction::Timeout(id, timer) => (id, ("timer", id, timer)),
        ActorModelAction::SelectRandom { actor, random, .. } => (actor, ("choice", actor, random)),
        _ => return Vec::new(),
    };
    let mut out = Out::new();
    model.actors[usize::from(id)].react(id, event, &mut Cow::Borrowed(&state.actor_states[usize::from(id)]), &mut out);
    let timeout = |command| match command {
        Command::SetTimer(timer, _) => Some(ActorModelAction::Timeout(id, timer)),
        _ => None,
    };
    out.into_iter().filter_map(timeout).collect()
}

/// True in one of `odds` states. It reads every part of the state.
fn is_rare(seed: u64, state: &RandomState, odds: u8) -> bool {
    Dice::of((seed, odds, state)).below(odds) == 0
}

fn record(seed: u64, history: u8, envelope: Envelope<&u8>) -> Option<u8> {
    Some(Dice::of((seed, history, envelope)).below(6)).filter(|history| *history < 3)
}

pub fn model(seed: u64) -> RandomModel {
    let mut dice = Dice::of(seed);
    let actor_count = 1 + dice.below(3);
    let envelopes = (0..dice.below(3)).map(|_| Envelope {
        src: dice.id(actor_count),
        dst: dice.id(actor_count),
        msg: dice.below(2),
    });
    let network = match seed % 3 {
        0 => Network::new_ordered(envelopes),
        1 => Network::new_unordered_duplicating(envelopes),
        _ => Network::new_unordered_nonduplicating(envelopes),
    };
    let mut model = ActorModel::new(seed, 0)
        .actors(vec![Scripted { seed, actor_count }; actor_count.into()])
        .init_network(network)
        .lossy_network(if dice.below(3) == 0 { LossyNetwork::Yes } else { LossyNetwork::No })
        .max_crashes(dice.below(7).saturating_sub(4).into())
        .property(Always, "true", |_, _| true)
        .property(Always, "usual", |model, state| !is_rare(model.cfg, state, 60))
        .property(Sometimes, "rare", |model, state| is_rare(model.cfg, state, 25))
        .property(Eventually, "moves", |_, state| *state.actor_states[0] > 0);
    if dice.below(2) == 0 {
        model.record_msg_in = |seed, history, envelope| record(*seed, *history, envelope);
        model.record_msg_out = |seed, history, envelope| record(!seed, *history, envelope);
    }
    match dice.below(3) {
        0 => model.within_boundary(|_, state| state.network.len() <= 4),
        1 => model.within_boundary(|seed, state| state.network.len() <= 5 && !is_rare(*seed, state, 9)),
        _ => model,
    }
}
