//! The types of an actor's commands, without the actor.

use std::fmt::Debug;
use std::hash::Hash;
use std::marker::PhantomData;

use stateright::actor::{Actor, Id, Out};

/// What the roles of a protocol have in common: messages, timers, random choices and storage, in the order of
/// stateright's [`Command`](stateright::actor::Command).
///
/// A protocol defines this alias once, next to its messages. Handlers write to an `Out<Commands>`, so a role does not
/// depend on the other roles or on the combined actor.
///
/// ```
/// # #[derive(Clone, Debug, PartialEq, Eq, Hash)]
/// # pub enum Msg { Ping }
/// # #[derive(Clone, Debug, PartialEq, Eq, Hash)]
/// # pub struct Retry;
/// pub type Commands = quorate::model::Commands<Msg, Retry>;
/// ```
///
/// It implements `Actor`, as a no-op, only because `Out` requires that.
pub struct Commands<Msg, Timer = (), Random = (), Storage = ()>(PhantomData<(Msg, Timer, Random, Storage)>);

impl<Msg, Timer, Random, Storage> Actor for Commands<Msg, Timer, Random, Storage>
where
    Msg: Clone + Debug + Eq + Hash,
    Timer: Clone + Debug + Eq + Hash,
    Random: Clone + Debug + Ord + Hash,
    Storage: Clone + Debug + PartialEq + Hash,
{
    type Msg = Msg;
    type Timer = Timer;
    type State = ();
    type Storage = Storage;
    type Random = Random;

    fn on_start(&self, _: Id, _: &Option<Storage>, _: &mut Out<Self>) {}
}
