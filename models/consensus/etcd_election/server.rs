//! A server: its state, messages and rules.

use std::borrow::Cow;

use quorate::model::{Deviations, Ids};
use quorate::{Actor, Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::{Deviation, Params};

/// A server.
#[derive(Clone, Debug)]
pub struct Server {
    pub(super) params: Params,
    pub(super) deviations: Deviations<Deviation>,
}

/// What survives a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Durable {
    term: usize,
    vote: Option<Id>,
}

/// A server's memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct ServerState {
    durable: Durable,
    role: Role,
    /// The leader of its term, if it has heard from one.
    leader: Option<Id>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
enum Role {
    Follower,
    PreCandidate { granted: Ids },
    Candidate { granted: Ids },
    Leader,
}

/// A message. Refusals are left out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[expect(missing_docs, reason = "the variants describe their fields")]
#[non_exhaustive]
pub enum Msg {
    /// Any message of a server in this term. It ends the earlier term of its receiver.
    Term { term: usize },
    /// A request for a pre-vote. The term is the sender's next one.
    PreVote { term: usize },
    /// A pre-vote for that term.
    PreVoteResp { term: usize },
    /// A request for a vote.
    Vote { term: usize },
    /// A vote.
    VoteResp { term: usize },
    /// Any message of the leader.
    Heartbeat { term: usize },
}

/// What a server may do at any moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[non_exhaustive]
pub enum Timer {
    /// It asks for pre-votes.
    PreCampaign,
    /// It starts an election in the next term.
    Campaign,
    /// A majority has refused its request.
    GiveUp,
    /// The leader has not heard from a majority.
    NoQuorum,
}

impl ServerState {
    /// The term in which the server leads.
    pub(super) fn leads(&self) -> Option<usize> {
        (self.role == Role::Leader).then_some(self.durable.term)
    }

    fn follower(durable: Durable) -> Self {
        Self { durable, role: Role::Follower, leader: None }
    }
}

impl Actor for Server {
    type Msg = Msg;
    type Timer = Timer;
    type State = ServerState;
    type Storage = Durable;
    type Random = ();

    /// The bootstrap of a cluster is term 1.
    fn on_start(&self, _: Id, storage: &Option<Durable>, out: &mut Out<Self>) -> ServerState {
        let me = ServerState::follower(storage.unwrap_or(Durable { term: 1, vote: None }));
        self.set_timers(&me, out);
        me
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, ServerState>, src: Id, msg: Msg, out: &mut Out<Self>) {
        let mut me = **state;
        let mut sends = Out::new();
        let Durable { term: own, vote } = me.durable;
        let is_free = vote == Some(src) || vote.is_none() && me.leader.is_none();
        match (msg, &mut me.role) {
            (Msg::Term { term }, _) if term > own => me = ServerState::follower(Durable { term, vote: None }),
            (Msg::PreVote { term }, _) if term > own || term == own && is_free => {
                sends.send(src, Msg::PreVoteResp { term });
            }
            (Msg::PreVoteResp { term }, Role::PreCandidate { granted }) if term >= own => *granted = granted.with(src),
            (Msg::Vote { term }, _) if term == own && (is_free || self.deviations.has(Deviation::VoteMany)) => {
                me.durable.vote = Some(src);
                sends.send(src, Msg::VoteResp { term });
            }
            (Msg::VoteResp { term }, Role::Candidate { granted }) if term == own => {
                *granted = granted.with(src);
                if self.is_quorum(*granted) {
                    (me.role, me.leader) = (Role::Leader, Some(id));
                    self.broadcast(id, Msg::Heartbeat { term }, &mut sends);
                }
            }
            (Msg::Heartbeat { term }, role) if term == own && *role != Role::Leader => {
                (me.role, me.leader) = (Role::Follower, Some(src));
            }
            _ => return,
        }
        self.finish(id, state, me, sends, out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, ServerState>, timer: &Timer, out: &mut Out<Self>) {
        let mut me = ServerState::follower(state.durable);
        let mut sends = Out::new();
        let term = state.durable.term + 1;
        match timer {
            Timer::PreCampaign => {
                me.role = Role::PreCandidate { granted: Ids::EMPTY };
                sends.send(id, Msg::PreVoteResp { term });
                self.broadcast(id, Msg::PreVote { term }, &mut sends);
            }
            Timer::Campaign => {
                (me.durable, me.role) = (Durable { term, vote: Some(id) }, Role::Candidate { granted: Ids::EMPTY });
                sends.send(id, Msg::VoteResp { term });
                self.broadcast(id, Msg::Vote { term }, &mut sends);
            }
            Timer::GiveUp | Timer::NoQuorum => {}
        }
        self.finish(id, state, me, sends, out);
    }
}

impl Server {
    /// Saves, then sends, and updates the timers.
    fn finish(
        &self,
        id: Id,
        state: &mut Cow<'_, ServerState>,
        me: ServerState,
        mut sends: Out<Self>,
        out: &mut Out<Self>,
    ) {
        if me.durable != state.durable {
            out.save(me.durable);
        }
        out.append(&mut sends);
        if me.durable.term != state.durable.term {
            self.broadcast(id, Msg::Term { term: me.durable.term }, out);
        }
        self.set_timers(&me, out);
        *state = Cow::Owned(me);
    }

    fn set_timers(&self, me: &ServerState, out: &mut Out<Self>) {
        let Params { bounded, elections, pre_vote, check_quorum, transfer, .. } = self.params;
        let may_run = me.role != Role::Leader && (!bounded || me.durable.term <= elections);
        let has_pre_votes = matches!(me.role, Role::PreCandidate { granted } if self.is_quorum(granted));
        let timers = [
            (Timer::PreCampaign, may_run && pre_vote),
            (Timer::Campaign, may_run && (!pre_vote || has_pre_votes || transfer && me.leader.is_some())),
            (Timer::GiveUp, matches!(me.role, Role::PreCandidate { .. } | Role::Candidate { .. })),
            (Timer::NoQuorum, me.role == Role::Leader && check_quorum),
        ];
        for (timer, is_set) in timers {
            if is_set { out.set_timer(timer, model_timeout()) } else { out.cancel_timer(timer) }
        }
    }

    fn is_quorum(&self, servers: Ids) -> bool {
        servers.len() > self.params.servers / 2
    }

    fn broadcast(&self, id: Id, msg: Msg, out: &mut Out<Self>) {
        (0..self.params.servers).map(Id::from).filter(|peer| *peer != id).for_each(|peer| out.send(peer, msg));
    }
}
