//! `Proposer`.

use serde::Serialize;

use super::{Cx, Exception, Msg, Role, Value, ask, child, exception_of, id_of, reply_in, sorted};
use crate::stores::zookeeper::{Command, Path, Reply};

/// The progress of `propose`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Proposer {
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

impl Role for Proposer {
    /// The first lines of `propose`.
    fn on_start(&mut self, cx: &mut Cx) {
        let data = Some(Value::of(cx.id()));
        ask(Command::Create { path: child(cx.id()), data, ephemeral: true }, cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Some(reply) = reply_in(msg) else { return };
        if let Some(exception) = exception_of(&reply) {
            return *self = Self::Raised(exception);
        }
        *self = match (&*self, reply) {
            (Self::Creating, _) => Self::list(cx),
            (Self::Listing, Reply::Children(proposals)) => Self::look(&sorted(proposals), cx),
            (Self::Reading, Reply::Data(node)) => match node.data {
                Some(value) => Self::Returned(Some(value)),
                None => Self::list(cx),
            },
            _ => return,
        };
    }
}

impl Proposer {
    /// Begins the loop: lists the proposals.
    fn list(cx: &mut Cx) -> Self {
        ask(Command::Children, cx);
        Self::Listing
    }

    /// Looks for the previous proposal. Taken literally, the first name raises an exception.
    fn look(proposals: &[Path], cx: &mut Cx) -> Self {
        if !cx.params.r1_proposal_id && !proposals.is_empty() {
            return Self::Raised("IndexError: list index out of range");
        }
        let is_lower = |proposal: &&Path| id_of(**proposal).is_some_and(|id| id < cx.id());
        match proposals.iter().rfind(is_lower) {
            Some(prev_proposal) => {
                ask(Command::Get { path: *prev_proposal }, cx);
                Self::Reading
            }
            None => Self::Returned(cx.params.r2_own_value.then(|| Value::of(cx.id()))),
        }
    }
}
