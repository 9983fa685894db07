//! `Acceptor`, and `Learner`, whose `learn` it calls.

use quorate::Id;
use serde::Serialize;

use super::{Cx, Exception, Msg, Role, Value, ask, exception_of, id_of, reply_in, sorted};
use crate::stores::zookeeper::{Command, NewPath, Path, Reply};

/// The progress of `accept`, with the value of its proposal.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Acceptor {
    /// It has no proposal yet.
    Idle,
    /// Creates the node of its acceptance.
    Accepting(Value),
    /// In `learn`: gets the children of `/learners`.
    Listing(Value),
    /// Creates the node of its decision.
    Creating(Value),
    /// Sets the node of its decision.
    Setting(Value),
    /// The value is decided.
    Decided(Value),
    /// It has returned, and decided nothing.
    Returned(Value),
    /// It has raised.
    Raised {
        /// What it had accepted by then.
        accepted: Option<Value>,
        /// The request.
        exception: Exception,
    },
}

impl Acceptor {
    /// The value of the proposal that the node has accepted.
    pub(super) fn accepted(&self) -> Option<Value> {
        match self {
            Self::Idle | Self::Accepting(_) => None,
            Self::Raised { accepted, .. } => *accepted,
            Self::Listing(value)
            | Self::Creating(value)
            | Self::Setting(value)
            | Self::Decided(value)
            | Self::Returned(value) => Some(*value),
        }
    }

    fn raise(&self, exception: Exception) -> Self {
        Self::Raised { accepted: self.accepted(), exception }
    }
}

/// The path of a node's acceptance.
fn acceptance_path(me: Id) -> NewPath {
    const PATHS: [&str; 4] = ["/acceptances/0", "/acceptances/1", "/acceptances/2", "/acceptances/3"];
    NewPath::Plain(PATHS[usize::from(me)])
}

/// The path of a node's decision.
fn decision_path(me: Id) -> &'static str {
    const PATHS: [&str; 4] = ["/decisions/0", "/decisions/1", "/decisions/2", "/decisions/3"];
    PATHS[usize::from(me)]
}

impl Role for Acceptor {
    /// It will be handed one of the proposals.
    fn on_start(&mut self, cx: &mut Cx) {
        cx.choose_for("accept", (0..cx.params.nodes).map(|proposer| Value::of(proposer.into())));
    }

    /// `accept`.
    fn on_choice(&mut self, value: Value, cx: &mut Cx) {
        ask(Command::Create { path: acceptance_path(cx.id()), data: Some(value), ephemeral: true }, cx);
        *self = Self::Accepting(value);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Some(reply) = reply_in(msg) else { return };
        if let Some(exception) = exception_of(&reply) {
            return *self = self.raise(exception);
        }
        *self = match (&*self, reply) {
            (Self::Accepting(value), _) => {
                ask(Command::Children, cx);
                Self::Listing(*value)
            }
            (Self::Listing(value), Reply::Children(learners)) => Self::learn(*value, sorted(learners).last(), cx),
            (Self::Creating(value), _) => Self::decide(*value, cx),
            (Self::Setting(value), _) => Self::Decided(*value),
            _ => return,
        };
    }
}

impl Acceptor {
    /// Checks whether it is the last learner. Taken literally, the list is empty, and then a number is compared with a
    /// string.
    fn learn(value: Value, last: Option<&Path>, cx: &mut Cx) -> Self {
        let Some(last) = last else {
            return Self::Listing(value).raise("IndexError: list index out of range");
        };
        if !cx.params.r4_numbers || id_of(*last) != Some(cx.id()) {
            return Self::Returned(value);
        }
        let path = NewPath::Plain(decision_path(cx.id()));
        ask(Command::Create { path, data: None, ephemeral: false }, cx);
        Self::Creating(value)
    }

    /// Sets the node of its decision. Taken literally, the data of the acceptance is not defined here.
    fn decide(value: Value, cx: &mut Cx) -> Self {
        if !cx.params.r5_data {
            return Self::Creating(value).raise("NameError: name 'acceptance_data' is not defined");
        }
        let path = Path::Plain(decision_path(cx.id()));
        ask(Command::Set { path, version: 0, data: Some(value) }, cx);
        Self::Setting(value)
    }
}
