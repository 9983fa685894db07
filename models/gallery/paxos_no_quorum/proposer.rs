//! `Proposer`.

use quorate::model::Role;
use quorate::{Id, Out};
use serde::Serialize;

use super::{Commands, Exception, Msg, Sizes, Value, ask, child, exception_of, id_of, reply_in, sorted};
use crate::stores::zookeeper::{Command, Path, Reply};

/// `Proposer`.
#[derive(Clone, Debug)]
pub struct Proposer {
    pub(super) ensemble: Id,
    pub(super) sizes: Sizes,
}

/// The progress of `propose`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum ProposerState {
    /// Creates the node of its proposal.
    Creating,
    /// Gets the children of `/proposals`.
    Listing,
    /// Gets the previous proposal.
    Reading,
    /// It has returned a value, or None.
    Returned(Option<Value>),
    /// It has raised.
    Raised(Exception),
}

type Output = Out<Commands>;

impl Role for Proposer {
    type Commands = Commands;
    type State = ProposerState;

    /// The first lines of `propose`.
    fn on_start(&self, me: Id, _: Option<&()>, out: &mut Output) -> ProposerState {
        let data = Some(Value::of(me));
        ask(me, self.ensemble, Command::Create { path: child(me), data, ephemeral: true }, out);
        ProposerState::Creating
    }

    fn on_msg(&self, me: Id, state: &mut ProposerState, _: Id, msg: Msg, out: &mut Output) {
        let Some(reply) = reply_in(msg) else { return };
        if let Some(exception) = exception_of(&reply) {
            return *state = ProposerState::Raised(exception);
        }
        *state = match (&*state, reply) {
            (ProposerState::Creating, _) => self.list(me, out),
            (ProposerState::Listing, Reply::Children(proposals)) => self.look(me, &sorted(proposals), out),
            (ProposerState::Reading, Reply::Data(node)) => match node.data {
                Some(value) => ProposerState::Returned(Some(value)),
                None => self.list(me, out),
            },
            _ => return,
        };
    }
}

impl Proposer {
    /// Begins the loop: lists the proposals.
    fn list(&self, me: Id, out: &mut Output) -> ProposerState {
        ask(me, self.ensemble, Command::Children, out);
        ProposerState::Listing
    }

    /// Looks for the previous proposal. Taken literally, the first name raises an exception.
    fn look(&self, me: Id, proposals: &[Path], out: &mut Output) -> ProposerState {
        if !self.sizes.r1_proposal_id && !proposals.is_empty() {
            return ProposerState::Raised("IndexError: list index out of range");
        }
        let is_lower = |proposal: &&Path| id_of(**proposal).is_some_and(|id| id < me);
        match proposals.iter().rfind(is_lower) {
            Some(prev_proposal) => {
                ask(me, self.ensemble, Command::Get { path: *prev_proposal }, out);
                ProposerState::Reading
            }
            None => ProposerState::Returned(self.sizes.r2_own_value.then(|| Value::of(me))),
        }
    }
}
