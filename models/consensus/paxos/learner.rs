//! The learner.

use std::collections::BTreeSet;

use quorate::Id;
use quorate::model::Gather;

use super::{Cx, Deviation, Learner, Msg, Role, Vote};

impl Role for Learner {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Accepted(vote) = msg {
            self.learn(vote, cx);
        }
    }
}

impl Learner {
    /// Section 2.3: a learner that knows of the votes of a quorum in one ballot knows that the value is chosen.
    fn learn(&mut self, vote: Vote, cx: &Cx) {
        if self.learned.is_some() {
            return;
        }
        if cx.has(Deviation::LearnerOneBallot) {
            self.votes.retain(|(other, _)| other.ballot == vote.ballot);
        }
        self.votes.insert((vote, cx.sender()));
        let counts = |other: &Vote| *other == vote || other.value == vote.value && cx.has(Deviation::LearnerAnyBallot);
        let voters: BTreeSet<Id> = self.votes.iter().filter(|(vote, _)| counts(vote)).map(|(_, id)| *id).gather();
        if cx.quorums.chooses(&Vec::from_iter(voters)) {
            *self = Self { votes: BTreeSet::new(), learned: Some(vote.value) };
        }
    }
}
