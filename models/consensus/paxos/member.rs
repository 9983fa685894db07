//! The three roles as one actor.

use quorate::Rename;
use serde::{Deserialize, Serialize};

use super::acceptor::Acceptor;
use super::learner::{Learner, LearnerState};
use super::proposer::{Proposer, ProposerState};
use super::stored::AcceptorState;

quorate::roles! {
    /// A member of the cluster.
    #[derive(Clone, Debug)]
    pub enum Member {
        /// A proposer.
        Proposer(Proposer),
        /// It votes.
        Acceptor(Acceptor),
        /// A learner.
        Learner(Learner),
    }

    /// A member's state.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Rename)]
    pub enum State {
        /// The state of a proposer.
        Proposer(ProposerState),
        /// The state of an acceptor.
        Acceptor(AcceptorState),
        /// The state of a learner.
        Learner(LearnerState),
    }
}
