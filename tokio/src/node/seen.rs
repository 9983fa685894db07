//! The state of a node in the search.

use quorate::system::Value;
use serde::{Serialize, Serializer};

use crate::message::{Input, Timer};
use crate::program::{Program, ReplyOf, RequestOf};
use crate::task::View;

pub(crate) type SeenOf<P> = Seen<RequestOf<P>, ReplyOf<P>, <P as Program>::Disk, <P as Program>::Shown>;

/// The state of a node in the search.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Seen<Q, R, D, S> {
    pub(crate) view: View<Q, D, S>,
    /// The inputs since the checkpoint, each with the index of its branch.
    pub(super) inputs: Vec<(Input<Q, R, D>, u32)>,
    pub(super) next: Next,
}

/// What a node can do by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[repr(u8)]
pub(super) enum Next {
    Nothing,
    /// A task waits for a timer.
    Timer,
    /// Replies have arrived, and the tasks have not run since.
    Resume,
}

impl Next {
    pub(super) fn of(is_behind: bool, sleeps: bool) -> Self {
        match (is_behind, sleeps) {
            (true, _) => Self::Resume,
            (false, true) => Self::Timer,
            (false, false) => Self::Nothing,
        }
    }

    pub(super) fn timer(self) -> Option<Timer> {
        match self {
            Self::Nothing => None,
            Self::Timer => Some(Timer::Time),
            Self::Resume => Some(Timer::Resume),
        }
    }
}

/// A node as traces show it.
#[derive(Serialize)]
#[serde(rename = "Node")]
struct Summary<'a, S> {
    shown: &'a S,
    #[serde(skip_serializing_if = "Option::is_none")]
    checkpoint: Option<&'a Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    chooses_after: Option<Vec<Value>>,
}

impl<Q: Serialize, R: Serialize, D, S: Serialize> Seen<Q, R, D, S> {
    /// Without the inputs, which are the steps of the trace.
    fn in_brief(&self) -> Summary<'_, S> {
        let checkpoint = self.view.checkpoint.as_ref().map(|(_, state)| state).filter(|state| **state != Value::Unit);
        Summary { shown: &self.view.shown, checkpoint, chooses_after: None }
    }

    /// For a node that is about to take one of several branches. Reports find its state, and so the
    /// [cause](super::Host::cause) of the branch, by this value.
    pub(crate) fn in_detail(&self) -> impl Serialize {
        let input = |(input, branch_ix): &(Input<Q, R, D>, u32)| match input {
            Input::Boot { is_restart, .. } => Value::of(&(if *is_restart { "restart" } else { "boot" }, branch_ix)),
            Input::Message(_, message) => Value::of(&(message, branch_ix)),
            Input::Timer(timer) => Value::of(&(timer, branch_ix)),
        };
        Summary { chooses_after: Some(self.inputs.iter().map(input).collect()), ..self.in_brief() }
    }
}

impl<Q: Serialize, R: Serialize, D, S: Serialize> Serialize for Seen<Q, R, D, S> {
    fn serialize<T: Serializer>(&self, serializer: T) -> Result<T::Ok, T::Error> {
        self.in_brief().serialize(serializer)
    }
}
