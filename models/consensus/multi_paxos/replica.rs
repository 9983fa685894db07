//! A replica is proposer, acceptor and learner in all slots. This file has its status, its saves and its handlers.

use std::collections::{BTreeMap, BTreeSet};

use quorate::{Id, Rename};
use serde::Serialize;

use super::{Ballot, Cx, Deviation, Msg, Replica, Request, Role, Slot, Stored, Timer, Votes};

/// A proposer whose acceptor is a separate process. The acceptor may have promised a higher ballot, or not have voted
/// yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Proposer {
    /// The ballot that it has begun.
    pub ballot: Ballot,
    /// Its proposals, by slot.
    pub asked: Votes,
}

impl Replica {
    /// The ballot in which it leads or prepares to lead. For a follower this is the ballot that it has promised.
    pub fn ballot(&self) -> Option<Ballot> {
        self.proposer.as_ref().map(|proposer| proposer.ballot).or(self.durable.promised)
    }

    /// Its proposals in its ballot, if it leads. Without a separate acceptor these are its own votes.
    pub(super) fn asked(&self) -> &Votes {
        self.proposer.as_ref().map_or(&self.durable.votes, |proposer| &proposer.asked)
    }
}

/// The role of a replica in the promised ballot.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Status {
    /// It votes.
    Follower,
    /// The ballot is its own, and it waits for promises.
    Preparing {
        /// The votes of each replica that promised, its own included.
        promises: BTreeMap<Id, Votes>,
    },
    /// The ballot is its own, and it has a quorum of promises.
    Leading {
        /// The last reported slot. Later slots hold new requests.
        carried: Slot,
        /// The voters in each slot that it has proposed in this ballot, itself included once it has voted. Chosen slots
        /// keep their entries.
        voters: BTreeMap<Slot, BTreeSet<Id>>,
    },
}

impl Role for Replica {
    /// A replica that starts or restarts has only what is on its disk.
    fn on_start(&mut self, cx: &mut Cx) {
        match cx.saved() {
            Some(Stored::Replica(durable)) => self.durable.clone_from(durable),
            _ => cx.save(Stored::Replica(self.durable.clone())),
        }
        self.set_timers(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let before = self.clone();
        match msg {
            Msg::Request { number, reads } => self.request(Request { client: cx.sender(), number, reads }, cx),
            Msg::Prepare(ballot) => self.prepare(ballot, cx),
            Msg::Promise { ballot, votes } => self.promise(ballot, votes, cx),
            Msg::Accept(slot, vote) => self.accept(slot, vote, cx),
            Msg::Accepted(slot, ballot) => self.accepted(slot, ballot, cx),
            Msg::Commit(slot, ballot) => self.commit(slot, ballot, cx),
            Msg::Reply { .. } => {}
        }
        self.finish(&before, cx);
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Lead => {
                let before = self.clone();
                self.lead(cx);
                self.finish(&before, cx);
            }
            Timer::Resend => self.ask_again(cx),
        }
    }
}

impl Replica {
    /// Ends every step: saves the durable state before any message is sent, and sets the timers.
    fn finish(&self, before: &Self, cx: &mut Cx) {
        if self.durable != before.durable {
            let mut saved = self.durable.clone();
            if cx.has(Deviation::ForgetPromise) {
                saved.promised = saved.votes.values().map(|vote| vote.ballot).max();
            }
            if cx.has(Deviation::ForgetVotes) {
                saved.votes.clear();
            }
            cx.save_before_sending(Stored::Replica(saved));
        }
        self.set_timers(cx);
    }

    /// Any candidate may suspect the leader. A leader or prospective leader resends unanswered messages.
    fn set_timers(&self, cx: &mut Cx) {
        let leads = !matches!(self.role, Status::Follower) && self.ballot() == self.durable.promised;
        let waits = match &self.role {
            Status::Follower => false,
            Status::Preparing { .. } => true,
            Status::Leading { voters, .. } => voters.values().any(|voters| voters.len() < cx.quorum),
        };
        let timers = [
            (Timer::Lead, !leads && cx.may_begin(cx.id(), self.durable.promised)),
            (Timer::Resend, waits && cx.params.resends),
        ];
        for (timer, is_set) in timers {
            match is_set {
                true => cx.set_timer(timer),
                false => cx.cancel_timer(timer),
            }
        }
    }
}
