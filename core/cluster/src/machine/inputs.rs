//! The inputs of a node since it booted. Replaying them rebuilds the node.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use quorate_system::system::Value;
use stateright::actor::Id;

use super::Machine;
use crate::model::{Rename, Renaming};

/// An event that a node handles.
#[derive(Clone)]
pub(super) enum Input<M: Machine> {
    /// The node starts for the first time.
    Boot,
    /// The node starts after a crash, with this disk.
    Restart(Option<M::Disk>),
    /// A message arrives.
    Message(Id, M::Msg),
    /// A timer fires.
    Timer(M::Timer),
}

/// An input, and the random numbers that the node drew for it. Further draws are 0.
#[derive(Clone)]
pub(super) struct Given<M: Machine> {
    pub(super) input: Input<M>,
    pub(super) draws: Vec<u32>,
}

/// All inputs of a node, starting with its boot. Lists share their common prefix.
#[derive(Clone)]
pub(super) struct Inputs<M: Machine>(Option<Arc<Link<M>>>);

struct Link<M: Machine> {
    /// Shared by all lists that repeat a recorded step.
    last: Arc<Given<M>>,
    before: Inputs<M>,
}

impl<M: Machine> Inputs<M> {
    /// The inputs of a node that has not booted.
    pub(super) fn none() -> Self {
        Self(None)
    }

    /// Appends an input, and returns it.
    pub(super) fn push(&mut self, last: Arc<Given<M>>) -> &Arc<Given<M>> {
        let before = Self(self.0.take());
        &self.0.insert(Arc::new(Link { last, before })).last
    }

    /// Removes the last input, which must exist.
    pub(super) fn pop(&mut self) -> Given<M> {
        let link = self.0.take().expect("there is an input");
        *self = link.before.clone();
        Given::clone(&link.last)
    }

    /// The inputs, oldest first.
    pub(super) fn in_order(&self) -> Vec<&Given<M>> {
        let mut all = Vec::with_capacity(16);
        let mut rest = self;
        while let Some(link) = &rest.0 {
            all.push(&*link.last);
            rest = &link.before;
        }
        all.reverse();
        all
    }

    /// The inputs as reports show them.
    pub(super) fn values(&self) -> Vec<Value> {
        self.in_order().iter().map(|given| given.input.value().with_some("random", &given.draws)).collect()
    }
}

/// Avoids recursion, because a random walk can give a node thousands of inputs.
impl<M: Machine> Drop for Inputs<M> {
    fn drop(&mut self) {
        let mut next = self.0.take();
        while let Some(mut link) = next.and_then(Arc::into_inner) {
            next = link.before.0.take();
        }
    }
}

impl<M: Machine> Input<M> {
    fn value(&self) -> Value {
        match self {
            Self::Boot => Value::variant("boot"),
            Self::Restart(None) => Value::variant("restart"),
            Self::Restart(Some(disk)) => Value::variant("restart").with("disk", disk),
            Self::Message(from, message) => Value::variant("receive").with("from", from).with("message", message),
            Self::Timer(timer) => Value::variant("timeout").with("timer", timer),
        }
    }
}

impl<M: Machine> PartialEq for Input<M> {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Boot, Self::Boot) => true,
            (Self::Restart(one), Self::Restart(another)) => one == another,
            (Self::Message(from, one), Self::Message(from_other, another)) => from == from_other && one == another,
            (Self::Timer(one), Self::Timer(another)) => one == another,
            _ => false,
        }
    }
}

impl<M: Machine> PartialEq for Given<M> {
    fn eq(&self, other: &Self) -> bool {
        self.input == other.input && self.draws == other.draws
    }
}

impl<M: Machine> Hash for Given<M> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        match &self.input {
            Input::Boot => (0, None::<&M::Disk>).hash(hasher),
            Input::Restart(disk) => (0, disk).hash(hasher),
            Input::Message(from, message) => (1, from, message).hash(hasher),
            Input::Timer(timer) => (2, timer).hash(hasher),
        }
        self.draws.hash(hasher);
    }
}

impl<M: Machine> fmt::Debug for Given<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.input {
            Input::Boot => write!(f, "boot with None")?,
            Input::Restart(None) => write!(f, "restart")?,
            Input::Restart(disk) => write!(f, "boot with {disk:?}")?,
            Input::Message(from, message) => write!(f, "{message:?} from {from:?}")?,
            Input::Timer(timer) => write!(f, "timer {timer:?}")?,
        }
        if self.draws.is_empty() { Ok(()) } else { write!(f, ", random numbers {:?}", self.draws) }
    }
}

impl<M> Rename for Given<M>
where
    M: Machine<Msg: Rename, Timer: Rename, Disk: Rename>,
{
    fn rename(&self, names: &Renaming<'_>) -> Self {
        let input = match &self.input {
            Input::Boot => Input::Boot,
            Input::Restart(disk) => Input::Restart(disk.rename(names)),
            Input::Message(from, message) => Input::Message(names.id(*from), message.rename(names)),
            Input::Timer(timer) => Input::Timer(timer.rename(names)),
        };
        Self { input, draws: self.draws.clone() }
    }
}

impl<M> Rename for Inputs<M>
where
    M: Machine<Msg: Rename, Timer: Rename, Disk: Rename>,
{
    fn rename(&self, names: &Renaming<'_>) -> Self {
        let mut renamed = Self::none();
        for given in self.in_order() {
            renamed.push(Arc::new(given.rename(names)));
        }
        renamed
    }
}
