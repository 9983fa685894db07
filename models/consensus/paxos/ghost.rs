//! What the observer records: proposals, promises and votes, which members forget or overwrite.
//!
//! In a correct run nearly all of it follows from the members' states and the messages in flight, so it
//! hardly multiplies states.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{Cause, Facts, Step};
use quorate::{Id, Rename, history};
use serde::{Deserialize, Serialize};

use super::{Ballot, Member, Msg, State, Value, Vote};

pub(super) type Promises = BTreeMap<Id, Ballot>;
pub(super) type Votes = BTreeSet<(Vote, Id)>;
pub(super) type Learned = BTreeSet<(Id, Value)>;

/// What was proposed, promised, voted and learned so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Rename)]
pub struct Ghost {
    /// The proposals of phase 2a.
    pub proposed: BTreeSet<Vote>,
    /// The highest ballot that each acceptor promised.
    pub promised: Promises,
    /// Every vote, with its voter.
    pub votes: Votes,
    /// The first vote below a promise, its acceptor, and the promise.
    pub broken_promise: Option<(Id, Ballot, Vote)>,
    /// What each learner has learned.
    pub learned: Learned,
}

/// An event that the observer records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Rename)]
pub enum Fact {
    /// A proposer ran phase 2a.
    Proposed(Vote),
    /// An acceptor ran phase 1b.
    Promised(Id, Ballot),
    /// An acceptor ran phase 2b.
    Voted(Id, Vote),
    /// A learner learned.
    Learned(Id, Value),
}

history! {
    Ghost records Fact;

    Fact::Proposed(vote) => writes(proposed) {
        proposed.insert(*vote);
    }
    Fact::Promised(acceptor, ballot) => writes(promised) {
        let highest = promised.entry(*acceptor).or_insert(*ballot);
        *highest = *ballot.max(highest);
    }
    Fact::Voted(acceptor, vote) => writes(votes) {
        votes.insert((*vote, *acceptor));
    }
    // This is a rule of its own, so that a proof about `votes` needs no promises.
    Fact::Voted(acceptor, vote) => writes(broken_promise) reads(promised) {
        let promise = promised.get(acceptor).filter(|promise| vote.ballot < **promise);
        *broken_promise = broken_promise.or(promise.map(|promise| (*acceptor, *promise, *vote)));
    }
    Fact::Learned(learner, value) => writes(learned) {
        learned.insert((*learner, *value));
    }
}

/// Records the facts of a step.
pub(super) fn observe(step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    let (Some(before), Some(after)) = (step.before, step.after) else { return };
    match (&step.cause, after) {
        (Cause::Deliver { msg: Msg::Prepare { ballot }, .. }, State::Acceptor(_)) if !step.sent.is_empty() => {
            facts.push(Fact::Promised(step.node, *ballot));
        }
        (Cause::Deliver { msg: Msg::Promise { .. }, .. }, State::Proposer(_)) => {
            facts.extend(step.sent.first().and_then(|envelope| match envelope.msg {
                Msg::Accept(vote) => Some(Fact::Proposed(vote)),
                Msg::Prepare { .. } | Msg::Promise { .. } | Msg::Accepted(_) => None,
            }));
        }
        (Cause::Deliver { msg: Msg::Accept(vote), .. }, State::Acceptor(me)) if before != after => {
            facts.extend((me.vote == Some(*vote)).then_some(Fact::Voted(step.node, *vote)));
        }
        (Cause::Deliver { msg: Msg::Accepted(_), .. }, State::Learner(me)) if before != after => {
            facts.extend(me.learned.map(|value| Fact::Learned(step.node, value)));
        }
        _ => {}
    }
}
