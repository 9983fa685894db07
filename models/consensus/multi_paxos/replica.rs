//! A replica is proposer, acceptor and learner in all slots. This file has its state, storage and message dispatch.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{Deviations, WriteAhead};
use quorate::{Id, Out, Rename};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::message::{Ballot, Command, Msg, Request, Slot, Timer, Votes};
use super::stored::{Commands, Durable, Stored};
use super::{Deviation, Params};

/// A replica and its configuration.
#[derive(Clone, Debug)]
pub struct Replica {
    pub(super) id: Id,
    /// The other replicas.
    pub(super) peers: Vec<Id>,
    pub(super) params: Params,
    pub(super) deviations: Deviations<Deviation>,
}

/// A replica's state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct ReplicaState {
    /// The state that survives a crash.
    pub durable: Durable,
    /// Its role in the promised ballot.
    pub role: Role,
    /// The commands that it has executed, slot by slot from 1.
    ///
    /// Invariant: each is chosen for its slot.
    pub executed: Vec<Command>,
    /// With `separate_acceptor`, the replica's state as a proposer. Absent in JSON before its first ballot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proposer: Option<Proposer>,
}

/// A proposer whose acceptor is a separate process. The acceptor may have promised a higher ballot, or not have voted
/// yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Proposer {
    /// The ballot that it has begun.
    pub ballot: Ballot,
    /// Its proposals, by slot.
    pub asked: Votes,
}

impl ReplicaState {
    /// The ballot in which it leads or prepares to lead, if it does.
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
pub enum Role {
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
        /// The voters in each slot that is not known to be chosen, the leader included.
        voters: BTreeMap<Slot, BTreeSet<Id>>,
    },
}

impl Replica {
    pub(super) fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// The size of a quorum.
    pub(super) fn quorum(&self) -> usize {
        let replicas = self.peers.len() + 1;
        if self.breaks(Deviation::Minority) { replicas / 2 } else { replicas / 2 + 1 }
    }

    /// The initial content of its disk.
    fn first(&self) -> Durable {
        self.params.start.durable(self.id, self.peers.len() + 1)
    }

    /// A replica that starts or restarts has executed nothing.
    fn start(&self, durable: Durable, out: &mut Out<Commands>) -> ReplicaState {
        let me = ReplicaState { durable, role: Role::Follower, executed: Vec::new(), proposer: None };
        self.set_timers(&me, out);
        me
    }

    /// Dispatches a message to its handler.
    fn receive(&self, me: &mut ReplicaState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        match msg {
            Msg::Request { number, reads } => self.request(me, Request { client: src, number, reads }, out),
            Msg::Prepare(ballot) => self.prepare(me, src, ballot, out),
            Msg::Promise { ballot, votes } => self.promise(me, src, ballot, votes, out),
            Msg::Accept(slot, vote) => self.accept(me, src, slot, vote, out),
            Msg::Accepted(slot, ballot) => self.accepted(me, src, slot, ballot, out),
            Msg::Commit(slot, ballot) => self.commit(me, slot, ballot),
            Msg::Reply { .. } => {}
        }
    }

    /// Ends every step: saves the durable state before any message is sent, and sets the timers.
    fn finish(&self, before: &ReplicaState, me: &ReplicaState, out: &mut Out<Commands>) {
        if me.durable != before.durable {
            let mut saved = me.durable.clone();
            if self.breaks(Deviation::ForgetPromise) {
                saved.promised = saved.votes.values().map(|vote| vote.ballot).max();
            }
            if self.breaks(Deviation::ForgetVotes) {
                saved.votes.clear();
            }
            out.save_before_sending(Stored::Replica(saved));
        }
        self.set_timers(me, out);
    }

    /// The lowest ballot of this replica above all that it has promised.
    pub(super) fn next_ballot(&self, promised: Option<Ballot>) -> Ballot {
        let least = Ballot { round: promised.map_or(1, |promised| promised.round), leader: self.id };
        if Some(least) > promised { least } else { Ballot { round: least.round + 1, ..least } }
    }

    /// Whether it may begin another ballot.
    pub(super) fn may_begin(&self, promised: Option<Ballot>) -> bool {
        self.params.may_lead(self.id) && self.next_ballot(promised).round <= self.params.rounds
    }

    /// Any candidate may suspect the leader. A leader or prospective leader resends unanswered messages.
    fn set_timers(&self, me: &ReplicaState, out: &mut Out<Commands>) {
        let leads = !matches!(me.role, Role::Follower) && me.ballot() == me.durable.promised;
        let waits = match &me.role {
            Role::Follower => false,
            Role::Preparing { .. } => true,
            Role::Leading { voters, .. } => voters.values().any(|voters| voters.len() < self.quorum()),
        };
        let timers = [
            (Timer::Lead, !leads && self.may_begin(me.durable.promised)),
            (Timer::Resend, waits && self.params.resends),
        ];
        for (timer, is_set) in timers {
            match is_set {
                true => out.set_timer(timer, model_timeout()),
                false => out.cancel_timer(timer),
            }
        }
    }
}

impl quorate::model::Role for Replica {
    type Commands = Commands;
    type State = ReplicaState;

    fn on_start(&self, _: Id, saved: Option<&Stored>, out: &mut Out<Commands>) -> ReplicaState {
        if let Some(Stored::Replica(durable)) = saved {
            return self.start(durable.clone(), out);
        }
        out.save(Stored::Replica(self.first()));
        self.start(self.first(), out)
    }

    fn on_msg(&self, _: Id, me: &mut ReplicaState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        let before = me.clone();
        self.receive(me, src, msg, out);
        self.finish(&before, me, out);
    }

    fn on_timeout(&self, _: Id, me: &mut ReplicaState, timer: &Timer, out: &mut Out<Commands>) {
        match timer {
            Timer::Lead => {
                let before = me.clone();
                self.lead(me, out);
                self.finish(&before, me, out);
            }
            Timer::Resend => self.ask_again(me, out),
        }
    }
}
