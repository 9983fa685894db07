//! The members of a cluster as one actor: nodes that run the program, and stores.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use quorate::machine::{Observed, RealNode};
use quorate::model::Refusal;
use quorate::stateright::actor::{Command, model_timeout};
use quorate::{Actor, Id, Out};
use serde::{Serialize, Serializer};

use crate::message::{Caller, Msg, Saved, Timer};
use crate::node::Host;
use crate::program::{Program, ReplyOf, RequestOf};
use crate::service::Service;
use crate::task::Connections;

pub(crate) enum Member<P: Program> {
    Node(RealNode<Host<P>>),
    /// With its initial state.
    Store(P::Service, Connections),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum State<N, S> {
    Node(N),
    Store(S),
}

impl<P: Program> Serialize for StateOf<P> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Node(node) if node.is_choosing() => node.in_detail().serialize(serializer),
            Self::Node(node) => node.serialize(serializer),
            Self::Store(store) => store.serialize(serializer),
        }
    }
}

/// A store saves its whole state. Traces do not show it twice.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(untagged)]
pub(crate) enum Storage<D, S> {
    Node(Saved<D>),
    Store(#[serde(skip)] S),
}

pub(crate) type StateOf<P> = State<Observed<Host<P>>, <P as Program>::Service>;
pub(crate) type StorageOf<P> = Storage<<P as Program>::Disk, <P as Program>::Service>;

impl<P: Program> Member<P> {
    /// Runs a handler of a node.
    fn on_node(
        &self,
        state: &mut Cow<'_, StateOf<P>>,
        out: &mut Out<Self>,
        handler: impl FnOnce(&RealNode<Host<P>>, &mut Cow<'_, Observed<Host<P>>>, &mut Out<RealNode<Host<P>>>),
    ) {
        let (Self::Node(node), State::Node(before)) = (self, &**state) else { return };
        let mut after = Cow::Borrowed(before);
        let mut commands = Out::new();
        handler(node, &mut after, &mut commands);
        forward(commands, out);
        if let Cow::Owned(after) = after {
            *state = Cow::Owned(State::Node(after));
        }
    }
}

fn forward<P: Program>(commands: Out<RealNode<Host<P>>>, out: &mut Out<Member<P>>) {
    for command in commands {
        match command {
            Command::CancelTimer(timer) => out.cancel_timer(timer),
            Command::SetTimer(timer, duration) => out.set_timer(timer, duration),
            Command::Send(to, message) => out.send(to, message),
            Command::ChooseRandom(key, options) => out.choose_random(key, options),
            Command::Save(saved) => out.save(Storage::Node(saved)),
        }
    }
}

/// Saves the new state of a store, and updates its timers. `set` has the timers that are set.
fn commit<P: Program>(
    state: &mut Cow<'_, StateOf<P>>,
    mut store: P::Service,
    set: &BTreeSet<String>,
    out: &mut Out<Member<P>>,
) {
    let wanted = store.expiring();
    set.difference(&wanted).for_each(|name| out.cancel_timer(Timer::Expire(name.clone())));
    let running = set - &store.take_renewed();
    wanted.difference(&running).for_each(|name| out.set_timer(Timer::Expire(name.clone()), model_timeout()));
    if !matches!(&**state, State::Store(before) if *before == store) {
        out.save(Storage::Store(store.clone()));
        *state = Cow::Owned(State::Store(store));
    }
}

impl<P: Program> Actor for Member<P> {
    type Msg = Msg<RequestOf<P>, ReplyOf<P>>;
    type Timer = Timer;
    type State = StateOf<P>;
    type Storage = StorageOf<P>;
    type Random = u32;

    fn on_start(&self, me: Id, storage: &Option<Self::Storage>, out: &mut Out<Self>) -> StateOf<P> {
        match (self, storage) {
            (Self::Node(node), storage) => {
                let saved = if let Some(Storage::Node(saved)) = storage { Some(saved.clone()) } else { None };
                let mut commands = Out::new();
                let state = node.on_start(me, &saved, &mut commands);
                forward(commands, out);
                State::Node(state)
            }
            (Self::Store(..), Some(Storage::Store(store))) | (Self::Store(store, _), _) => {
                store.expiring().into_iter().for_each(|name| out.set_timer(Timer::Expire(name), model_timeout()));
                State::Store(store.clone())
            }
        }
    }

    fn on_msg(&self, me: Id, state: &mut Cow<'_, StateOf<P>>, from: Id, message: Self::Msg, out: &mut Out<Self>) {
        let (Self::Store(_, connections), State::Store(store), Msg::Request(tag, request)) = (self, &**state, &message)
        else {
            return self.on_node(state, out, |node, state, out| node.on_msg(me, state, from, message, out));
        };
        let set = store.expiring();
        let mut store = store.clone();
        let handle = || store.handle(Caller { node: from, tag: *tag }, request);
        let replies = catch_unwind(AssertUnwindSafe(handle)).unwrap_or_else(|payload| {
            let refusal = payload.downcast_ref::<Refusal>().filter(|refusal| refusal.place().is_none());
            match refusal.zip(connections.place(from.into(), me.into())) {
                Some((refusal, place)) => place.locate(refusal.clone()).raise(),
                None => resume_unwind(payload),
            }
        });
        commit(state, store, &set, out);
        for (caller, reply) in replies {
            out.send(caller.node, Msg::Reply(caller.tag, reply));
        }
    }

    fn on_timeout(&self, me: Id, state: &mut Cow<'_, StateOf<P>>, timer: &Timer, out: &mut Out<Self>) {
        let (State::Store(store), Timer::Expire(name)) = (&**state, timer) else {
            return self.on_node(state, out, |node, state, out| node.on_timeout(me, state, timer, out));
        };
        let mut set = store.expiring();
        let mut store = store.clone();
        set.remove(name);
        store.expire(name);
        let replies = store.take_replies();
        commit(state, store, &set, out);
        for (caller, reply) in replies {
            out.send(caller.node, Msg::Reply(caller.tag, reply));
        }
    }

    fn on_random(&self, me: Id, state: &mut Cow<'_, StateOf<P>>, number: &u32, out: &mut Out<Self>) {
        self.on_node(state, out, |node, state, out| node.on_random(me, state, number, out));
    }
}
