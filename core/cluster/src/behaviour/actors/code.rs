//! The code of an `ActorModel` without its types.

use std::any::Any;
use std::cmp::Ordering;
use std::fmt::Debug;
use std::hash::{Hash, Hasher};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use crate::behaviour::Kind;
use crate::model::NetworkKind;

/// A value with only the traits that stateright asks for.
pub trait Opaque: Any + Debug + Send + Sync {
    fn is_same(&self, other: &dyn Any) -> bool;
    fn hash_into(&self, hasher: &mut dyn Hasher);
}

impl<T: Any + Debug + Hash + PartialEq + Send + Sync> Opaque for T {
    fn is_same(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }

    fn hash_into(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }
}

pub type Shared = Arc<dyn Opaque>;

/// A sender and a receiver.
pub type Link = [usize; 2];

/// The argument of a handler.
#[derive(Clone, Copy)]
pub enum Stimulus<'a> {
    Message { from: usize, message: &'a Shared },
    Timer(&'a Shared),
    Option { options: &'a Shared, place: usize },
}

/// A command of a handler.
pub enum Output {
    Send { to: usize, message: Shared },
    SetTimer(Shared, Range<Duration>),
    CancelTimer(Shared),
    Choose { key: String, options: Shared, count: usize },
    Save(Shared),
}

/// The handlers, recorders and conditions of a model. Any of them may panic.
pub trait ActorCode: Send + Sync {
    fn start(&self, actor: usize, storage: Option<&Shared>) -> (Shared, Vec<Output>);
    /// The state is `None` if the handler has only borrowed it.
    fn react(&self, actor: usize, state: &Shared, stimulus: Stimulus<'_>) -> (Option<Shared>, Vec<Output>);
    /// A list with only the option at this place, if there is one.
    fn option(&self, options: &Shared, place: usize) -> Option<Shared>;
    /// The order of two messages or two timers.
    fn compare(&self, kind: Kind, one: &Shared, other: &Shared) -> Ordering;
    fn first_history(&self) -> Shared;
    fn record(&self, history: &Shared, is_sent: bool, link: Link, message: &Shared) -> Option<Shared>;
    /// What the conditions are declared to read of a state.
    fn reading(&self, state: &Shared) -> Shared;
    /// These actors, with the first history and nothing else.
    fn scene(&self, states: &[&Shared], network: NetworkKind) -> Box<dyn Scene>;
}

/// An `ActorModelState` that is edited in place, because building one costs more than most conditions.
pub trait Scene: Send {
    fn set_actor(&mut self, actor: usize, state: &Shared, storage: Option<&Shared>, is_crashed: bool);
    fn set_history(&mut self, history: &Shared);
    fn clear_timers_and_choices(&mut self);
    fn add_timer(&mut self, actor: usize, timer: &Shared);
    fn add_choice(&mut self, actor: usize, key: &str, options: &Shared);
    fn add_message(&mut self, link: Link, message: &Shared);
    /// On an ordered network, the message is the newest of its link.
    fn remove_message(&mut self, link: Link, message: &Shared);
    /// The result of the property with this index. The index after the last property is that of the boundary.
    fn is_true(&self, condition: usize) -> bool;
}
