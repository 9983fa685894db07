//! Makes a [`ProtocolActor`] of a stateright actor whose types lack `Eq` or `Serialize`.
//!
//! `protocol!` writes `Fit<{ Probe::<A>::FITS }>` for an actor `A`. One that is a protocol actor stays as it is, so that
//! the rest of its protocol can name its types.

use std::borrow::Cow;
use std::fmt::{self, Debug};
use std::marker::PhantomData;
use std::ops::Deref;

use serde::{Serialize, Serializer};
use stateright::actor::{Actor, Command, Id, Out};

use crate::debug_text::value_of;
use crate::model::ProtocolActor;

/// A value that is shown by its `Debug` text, and whose `==` is taken to be reflexive.
#[derive(Clone, PartialEq, PartialOrd, Ord, Hash)]
pub struct ByDebug<T> {
    value: T,
}

impl<T: PartialEq> Eq for ByDebug<T> {}

impl<T> From<T> for ByDebug<T> {
    fn from(value: T) -> Self {
        Self { value }
    }
}

impl<T> Deref for ByDebug<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T: Debug> Debug for ByDebug<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

impl<T: Debug> Serialize for ByDebug<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        value_of(&self.value).serialize(serializer)
    }
}

/// The same actor, with each of its types in a [`ByDebug`].
#[derive(Clone, Debug)]
pub struct Adapted<A>(A);

impl<A: Actor> Adapted<A> {
    fn forward<T>(out: &mut Out<Self>, handler: impl FnOnce(&mut Out<A>) -> T) -> T {
        let mut commands = Out::new();
        let result = handler(&mut commands);
        for command in commands {
            match command {
                Command::Send(dst, msg) => out.send(dst, msg.into()),
                Command::SetTimer(timer, duration) => out.set_timer(timer.into(), duration),
                Command::CancelTimer(timer) => out.cancel_timer(timer.into()),
                Command::ChooseRandom(key, options) => {
                    out.choose_random(key, options.into_iter().map(ByDebug::from).collect());
                }
                Command::Save(storage) => out.save(storage.into()),
            }
        }
        result
    }

    fn step(
        state: &mut Cow<'_, ByDebug<A::State>>,
        out: &mut Out<Self>,
        handler: impl FnOnce(&mut Cow<'_, A::State>, &mut Out<A>),
    ) {
        let mut own = Cow::Borrowed(&state.value);
        Self::forward(out, |out| handler(&mut own, out));
        if let Cow::Owned(changed) = own {
            *state = Cow::Owned(changed.into());
        }
    }
}

impl<A: Actor> Actor for Adapted<A> {
    type Msg = ByDebug<A::Msg>;
    type Timer = ByDebug<A::Timer>;
    type State = ByDebug<A::State>;
    type Storage = ByDebug<A::Storage>;
    type Random = ByDebug<A::Random>;

    fn name(&self) -> String {
        self.0.name()
    }

    fn on_start(&self, id: Id, saved: &Option<Self::Storage>, out: &mut Out<Self>) -> Self::State {
        Self::forward(out, |out| self.0.on_start(id, &saved.as_deref().cloned(), out)).into()
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, Self::State>, src: Id, msg: Self::Msg, out: &mut Out<Self>) {
        Self::step(state, out, |state, out| self.0.on_msg(id, state, src, msg.value, out));
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, Self::State>, timer: &Self::Timer, out: &mut Out<Self>) {
        Self::step(state, out, |state, out| self.0.on_timeout(id, state, timer, out));
    }

    fn on_random(&self, id: Id, state: &mut Cow<'_, Self::State>, random: &Self::Random, out: &mut Out<Self>) {
        Self::step(state, out, |state, out| self.0.on_random(id, state, random, out));
    }
}

/// `Probe::<A>::FITS` is whether `A` is a protocol actor: the compiler prefers an inherent constant where it exists.
pub struct Probe<A>(PhantomData<A>);

impl<A: ProtocolActor> Probe<A> {
    /// It is one.
    pub const FITS: bool = true;
}

/// The answer of a [`Probe`] for all other actors.
pub trait Misfit {
    /// It is none.
    const FITS: bool = false;
}

impl<A> Misfit for Probe<A> {}

/// Selects an implementation of [`Adapt`].
pub struct Fit<const FITS: bool>;

/// Converts between a user's actor and that of the protocol.
pub trait Adapt<A: Actor> {
    /// The actor of the protocol.
    type Actor: Actor;
    /// The state of the user's actor.
    type OwnState;

    /// Converts the actor.
    fn actor(actor: A) -> Self::Actor;

    /// Converts a state.
    fn state(own: A::State) -> <Self::Actor as Actor>::State;

    /// Converts it back.
    fn own_state(state: <Self::Actor as Actor>::State) -> A::State;
}

impl<A: Actor> Adapt<A> for Fit<true> {
    type Actor = A;
    type OwnState = A::State;

    fn actor(actor: A) -> A {
        actor
    }

    fn state(own: A::State) -> A::State {
        own
    }

    fn own_state(state: A::State) -> A::State {
        state
    }
}

impl<A: Actor> Adapt<A> for Fit<false> {
    type Actor = Adapted<A>;
    type OwnState = A::State;

    fn actor(actor: A) -> Adapted<A> {
        Adapted(actor)
    }

    fn state(own: A::State) -> ByDebug<A::State> {
        own.into()
    }

    fn own_state(state: ByDebug<A::State>) -> A::State {
        state.value
    }
}
