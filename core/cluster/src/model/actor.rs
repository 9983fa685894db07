//! Trait bounds for actors and their values, and the view of a node that properties get.

use std::fmt;
use std::hash::Hash;

use serde::Serialize;
use stateright::actor::{Actor, Id};

/// A value that can be compared, stored and shown: messages, states, timers, facts.
pub trait Datum: Clone + fmt::Debug + Eq + Hash + Serialize + Send + Sync + 'static {}

impl<T: Clone + fmt::Debug + Eq + Hash + Serialize + Send + Sync + 'static> Datum for T {}

/// A stateright actor whose messages, states, timers, choices and storage are plain data.
///
/// Every actor whose types derive the usual traits is one. Handlers must be deterministic: the same state and event
/// give the same result. They must not read a clock, a random number, a global variable or the order of a `HashMap`.
pub trait ProtocolActor:
    Actor<Msg: Datum + Ord, Timer: Datum + Ord, State: Datum, Storage: Datum, Random: Datum> + Send + Sync + 'static
{
}

impl<A> ProtocolActor for A where
    A: Actor<Msg: Datum + Ord, Timer: Datum + Ord, State: Datum, Storage: Datum, Random: Datum> + Send + Sync + 'static
{
}

/// A node, as properties see it.
#[derive(Debug)]
pub struct Node<'a, A: Actor> {
    /// Its id.
    pub id: Id,
    /// Its volatile state; `None` while it is down.
    pub state: Option<&'a A::State>,
    /// What it has saved, if anything.
    pub storage: Option<&'a A::Storage>,
}
