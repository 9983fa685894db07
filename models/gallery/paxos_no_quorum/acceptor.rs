//! `Acceptor`, and `Learner`, whose `learn` it calls.

use quorate::model::Role;
use quorate::{Id, Out};
use serde::Serialize;

use super::{Commands, Exception, Msg, Sizes, Value, ask, exception_of, id_of, reply_in, sorted};
use crate::stores::zookeeper::{Command, NewPath, Path, Reply};

/// `Acceptor` and `Learner` of one node.
#[derive(Clone, Debug)]
pub struct Acceptor {
    pub(super) ensemble: Id,
    pub(super) sizes: Sizes,
}

/// The progress of `accept`, with the value of its proposal.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum AcceptorState {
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

impl AcceptorState {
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

type Output = Out<Commands>;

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
    type Commands = Commands;
    type State = AcceptorState;

    /// It will be handed one of the proposals.
    fn on_start(&self, _: Id, _: Option<&()>, out: &mut Output) -> AcceptorState {
        out.choose_random("accept", (0..self.sizes.nodes).map(|proposer| Value::of(proposer.into())).collect());
        AcceptorState::Idle
    }

    /// `accept`.
    fn on_random(&self, me: Id, state: &mut AcceptorState, &value: &Value, out: &mut Output) {
        ask(me, self.ensemble, Command::Create { path: acceptance_path(me), data: Some(value), ephemeral: true }, out);
        *state = AcceptorState::Accepting(value);
    }

    fn on_msg(&self, me: Id, state: &mut AcceptorState, _: Id, msg: Msg, out: &mut Output) {
        let Some(reply) = reply_in(msg) else { return };
        if let Some(exception) = exception_of(&reply) {
            return *state = state.raise(exception);
        }
        *state = match (&*state, reply) {
            (AcceptorState::Accepting(value), _) => {
                ask(me, self.ensemble, Command::Children, out);
                AcceptorState::Listing(*value)
            }
            (AcceptorState::Listing(value), Reply::Children(learners)) => {
                self.learn(me, *value, sorted(learners).last(), out)
            }
            (AcceptorState::Creating(value), _) => self.decide(me, *value, out),
            (AcceptorState::Setting(value), _) => AcceptorState::Decided(*value),
            _ => return,
        };
    }
}

impl Acceptor {
    /// Checks whether it is the last learner. Taken literally, the list is empty, and then a number is compared with a
    /// string.
    fn learn(&self, me: Id, value: Value, last: Option<&Path>, out: &mut Output) -> AcceptorState {
        let Some(last) = last else {
            return AcceptorState::Listing(value).raise("IndexError: list index out of range");
        };
        if !self.sizes.r4_numbers || id_of(*last) != Some(me) {
            return AcceptorState::Returned(value);
        }
        let path = NewPath::Plain(decision_path(me));
        ask(me, self.ensemble, Command::Create { path, data: None, ephemeral: false }, out);
        AcceptorState::Creating(value)
    }

    /// Sets the node of its decision. Taken literally, the data of the acceptance is not defined here.
    fn decide(&self, me: Id, value: Value, out: &mut Output) -> AcceptorState {
        if !self.sizes.r5_data {
            return AcceptorState::Creating(value).raise("NameError: name 'acceptance_data' is not defined");
        }
        let path = Path::Plain(decision_path(me));
        ask(me, self.ensemble, Command::Set { path, version: 0, data: Some(value) }, out);
        AcceptorState::Setting(value)
    }
}
