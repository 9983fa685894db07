//! The learner.

use std::collections::BTreeSet;

use quorate::model::{Deviations, Gather, Role};
use quorate::{Id, Out, Rename};
use serde::{Deserialize, Serialize};

use super::deviation::Deviation;
use super::message::{Msg, Value, Vote};
use super::quorums::Quorums;
use super::stored::{Commands, Stored};

/// A learner.
#[derive(Clone, Debug)]
pub struct Learner {
    /// Which votes choose a value.
    pub(super) quorums: Quorums,
    /// The active deviations.
    pub(super) deviations: Deviations<Deviation>,
}

/// A learner's state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Rename)]
pub struct LearnerState {
    /// The votes that it knows of, each with its acceptor; empty once it has learned.
    pub votes: BTreeSet<(Vote, Id)>,
    /// The value that it has learned.
    ///
    /// Invariant: once set, it stays.
    pub learned: Option<Value>,
}

impl Learner {
    /// Section 2.3: a learner that knows of the votes of a quorum in one ballot knows that the value is chosen.
    fn learn(&self, me: &mut LearnerState, acceptor: Id, vote: Vote) {
        if me.learned.is_some() {
            return;
        }
        if self.deviations.has(Deviation::LearnerOneBallot) {
            me.votes.retain(|(other, _)| other.ballot == vote.ballot);
        }
        me.votes.insert((vote, acceptor));
        let counts = |other: &Vote| {
            *other == vote || other.value == vote.value && self.deviations.has(Deviation::LearnerAnyBallot)
        };
        let voters: BTreeSet<Id> = me.votes.iter().filter(|(vote, _)| counts(vote)).map(|(_, id)| *id).gather();
        if self.quorums.chooses(&Vec::from_iter(voters)) {
            *me = LearnerState { votes: BTreeSet::new(), learned: Some(vote.value) };
        }
    }
}

impl Role for Learner {
    type Commands = Commands;
    type State = LearnerState;

    fn on_start(&self, _: Id, _: Option<&Stored>, _: &mut Out<Commands>) -> LearnerState {
        LearnerState::default()
    }

    fn on_msg(&self, _: Id, me: &mut LearnerState, src: Id, msg: Msg, _: &mut Out<Commands>) {
        if let Msg::Accepted(vote) = msg {
            self.learn(me, src, vote);
        }
    }
}
