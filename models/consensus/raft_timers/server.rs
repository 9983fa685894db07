//! A server: its state, messages and timers, and the rule for each.

use std::borrow::Cow;

use quorate::model::{Deviations, Ids, WriteAhead};
use quorate::{Actor, Id, Out};
use quorate_stores::ticks;
use serde::Serialize;

use super::{Deviation, Params, QuorumLoss};

/// A message between servers. `last` is the term of the sender's last entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
#[allow(missing_docs, reason = "each field is a term")]
#[non_exhaustive]
pub enum Msg {
    /// The leader's log.
    Heartbeat { term: usize },
    /// The follower has that log.
    Ack { term: usize },
    /// Would the receiver vote for the sender in this term?
    RequestPreVote { term: usize, last: usize },
    /// It would.
    PreVote { term: usize },
    /// A candidate asks for a vote.
    RequestVote { term: usize, last: usize },
    /// The vote is granted.
    Vote { term: usize },
    /// The request was of an earlier term than this.
    Behind { term: usize },
}

/// The timers of a server. The module's page has their durations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
#[non_exhaustive]
pub enum Timer {
    /// The next round of heartbeats is due.
    Heartbeat,
    /// The leader's lease ends, or its period with or without heartbeats.
    Lease,
    /// The follower no longer counts on its leader.
    Silence,
    /// The server tries to become the leader.
    Election,
}

/// What survives a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub struct Durable {
    /// The latest term that it has seen.
    pub term: usize,
    /// Its vote in that term.
    pub voted_for: Option<Id>,
    /// The term of its last entry.
    pub last: usize,
}

/// What a leader knows of its majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub enum Contact {
    /// It waits for the first answers.
    Elected,
    /// A majority has answered recently. Only now can it commit.
    Leased,
    /// Its lease has ended, and it sends nothing.
    Quiet,
    /// Its lease has ended, and it sends heartbeats.
    Lost,
}

/// What a server is in its term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub enum Role {
    /// It answers requests.
    Follower,
    /// It has these pre-votes.
    PreCandidate(Ids),
    /// It has these votes.
    Candidate(Ids),
    /// It leads.
    Leader {
        /// What it knows of its majority.
        contact: Contact,
        /// The followers that have answered since the last heartbeat, until they complete a majority.
        answered: Ids,
    },
}

/// The leader for which a server holds back its vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub enum Hears {
    /// None.
    Nothing,
    /// This one.
    Leader(Id),
    /// Any that it may have answered before its restart.
    Unknown,
}

/// A server's memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub struct ServerState {
    /// What survives a crash.
    pub durable: Durable,
    /// What it is in its term.
    pub role: Role,
    /// The leader for which it holds back its vote.
    pub hears: Hears,
}

impl ServerState {
    /// Whether it leads, and a majority has answered recently.
    pub fn has_lease(&self) -> bool {
        matches!(self.role, Role::Leader { contact: Contact::Leased, .. })
    }
}

/// A server.
#[derive(Clone, Debug)]
pub struct Server {
    pub(super) id: Id,
    pub(super) params: Params,
    pub(super) deviations: Deviations<Deviation>,
}

impl Server {
    fn is_majority(&self, others: Ids) -> bool {
        others.with(self.id).len() > self.params.servers / 2
    }

    fn broadcast(&self, msg: Msg, out: &mut Out<Self>) {
        (0..self.params.servers).map(Id::from).filter(|peer| *peer != self.id).for_each(|peer| out.send(peer, msg));
    }

    fn restart(&self, timer: Timer, out: &mut Out<Self>) {
        let duration = match timer {
            Timer::Heartbeat => 1,
            Timer::Lease => self.params.lease,
            Timer::Silence => self.silence(),
            Timer::Election if (1..=usize::from(self.id)).contains(&self.params.candidates) => return,
            Timer::Election => self.silence() + usize::from(self.id),
        };
        out.set_timer(timer, ticks(duration as u8));
    }

    fn silence(&self) -> usize {
        self.params.lease + self.params.margin
    }

    /// A quiet period lets the followers' silence pass, and then the longest election timeout.
    fn restart_period(&self, out: &mut Out<Self>) {
        let election =
            if self.deviations.has(Deviation::ShortQuiet) { 0 } else { self.silence() + self.params.servers - 1 };
        out.set_timer(Timer::Lease, ticks((self.silence() + election) as u8));
    }

    fn step_down(&self, me: &mut ServerState, out: &mut Out<Self>) {
        if matches!(me.role, Role::Leader { .. }) {
            out.cancel_timer(Timer::Lease);
            self.restart(Timer::Election, out);
        }
        me.role = Role::Follower;
    }

    fn enter_term(&self, me: &mut ServerState, term: usize, out: &mut Out<Self>) {
        if term > me.durable.term {
            self.step_down(me, out);
            out.cancel_timer(Timer::Heartbeat);
            (me.durable.term, me.durable.voted_for) = (term, None);
        }
    }

    fn send_heartbeats(&self, me: &mut ServerState, out: &mut Out<Self>) {
        if let Role::Leader { answered, .. } = &mut me.role {
            *answered = Ids::default();
        }
        self.broadcast(Msg::Heartbeat { term: me.durable.term }, out);
        self.restart(Timer::Heartbeat, out);
    }

    /// Thesis, 3.4: a heartbeat restarts the election timer.
    fn follow(&self, me: &mut ServerState, leader: Id, out: &mut Out<Self>) {
        (me.role, me.hears, me.durable.last) = (Role::Follower, Hears::Leader(leader), me.durable.term);
        self.restart(Timer::Silence, out);
        self.restart(Timer::Election, out);
    }

    fn count_answer(&self, me: &mut ServerState, follower: Id, out: &mut Out<Self>) {
        let Role::Leader { contact, answered } = &mut me.role else { return };
        *answered = answered.with(follower);
        if self.is_majority(*answered) {
            if *contact == Contact::Quiet {
                self.restart(Timer::Heartbeat, out);
            }
            (*contact, *answered) = (Contact::Leased, Ids::default());
            self.restart(Timer::Lease, out);
        }
    }

    /// Thesis, 6.2: a leader without a majority must let its followers time out.
    fn lose_quorum(&self, me: &mut ServerState, out: &mut Out<Self>) {
        let Role::Leader { contact, .. } = &mut me.role else { return };
        match self.params.quorum_loss {
            _ if self.deviations.has(Deviation::LeadsWithoutQuorum) => *contact = Contact::Lost,
            QuorumLoss::StepDown => {
                self.step_down(me, out);
                if !self.params.late_heartbeats {
                    out.cancel_timer(Timer::Heartbeat);
                }
            }
            QuorumLoss::Quiet if *contact == Contact::Quiet => {
                *contact = Contact::Lost;
                self.send_heartbeats(me, out);
                self.restart_period(out);
            }
            QuorumLoss::Quiet => {
                *contact = Contact::Quiet;
                out.cancel_timer(Timer::Heartbeat);
                self.restart_period(out);
            }
        }
    }

    fn time_out(&self, me: &mut ServerState, out: &mut Out<Self>) {
        me.hears = Hears::Nothing;
        out.cancel_timer(Timer::Silence);
        self.restart(Timer::Election, out);
        let Durable { term, last, .. } = me.durable;
        if term == self.params.terms {
            if matches!(me.role, Role::Candidate(_)) {
                self.broadcast(Msg::RequestVote { term, last }, out);
            }
        } else if self.params.pre_vote {
            me.role = Role::PreCandidate(Ids::default());
            self.broadcast(Msg::RequestPreVote { term: term + 1, last }, out);
        } else {
            self.campaign(me, out);
        }
    }

    fn campaign(&self, me: &mut ServerState, out: &mut Out<Self>) {
        self.enter_term(me, me.durable.term + 1, out);
        (me.role, me.durable.voted_for) = (Role::Candidate(Ids::default()), Some(self.id));
        self.broadcast(Msg::RequestVote { term: me.durable.term, last: me.durable.last }, out);
    }

    fn lead(&self, me: &mut ServerState, contact: Contact, out: &mut Out<Self>) {
        (me.role, me.durable.last) = (Role::Leader { contact, answered: Ids::default() }, me.durable.term);
        out.cancel_timer(Timer::Election);
        self.restart(Timer::Lease, out);
    }

    /// Thesis, 4.2.3: whether the server ignores a candidate because a leader may be at work. A leader that campaigns
    /// has stepped down, so its own followers have no reason to wait.
    fn protects_leader(&self, me: &ServerState, candidate: Id) -> bool {
        let hears_other = me.hears != Hears::Nothing && me.hears != Hears::Leader(candidate);
        me.has_lease() || hears_other && !self.deviations.has(Deviation::VoteIgnoresLeader)
    }

    /// Thesis, 9.6: a pre-vote changes nothing at the server that grants it.
    fn pre_vote(&self, me: &ServerState, src: Id, term: usize, last: usize, out: &mut Out<Self>) {
        let refuses_own = me.hears == Hears::Leader(src) && self.deviations.has(Deviation::OwnLeaderRefused);
        if last >= me.durable.last && !self.protects_leader(me, src) && !refuses_own {
            out.send(src, Msg::PreVote { term });
            if me.role == Role::Follower && self.deviations.has(Deviation::PreVoteRestartsTimer) {
                self.restart(Timer::Election, out);
            }
        }
    }

    fn vote(&self, me: &mut ServerState, src: Id, last: usize, out: &mut Out<Self>) {
        if last >= me.durable.last && me.durable.voted_for.is_none_or(|voted_for| voted_for == src) {
            (me.role, me.durable.voted_for) = (Role::Follower, Some(src));
            self.restart(Timer::Election, out);
            out.send(src, Msg::Vote { term: me.durable.term });
        }
    }

    fn step(&self, me: &mut ServerState, src: Id, msg: Msg, out: &mut Out<Self>) {
        let now = me.durable.term;
        match (msg, &mut me.role) {
            (Msg::Heartbeat { term } | Msg::RequestVote { term, .. }, _) if term < now => {
                out.send(src, Msg::Behind { term: now });
            }
            (Msg::RequestPreVote { term, .. }, _) if term <= now => out.send(src, Msg::Behind { term: now }),
            (Msg::Behind { term }, _) => self.enter_term(me, term, out),
            (Msg::Heartbeat { term }, _) => {
                self.enter_term(me, term, out);
                self.follow(me, src, out);
                out.send(src, Msg::Ack { term });
            }
            (Msg::Ack { term }, _) if term == now => self.count_answer(me, src, out),
            (Msg::RequestPreVote { term, last }, _) => self.pre_vote(me, src, term, last, out),
            (Msg::RequestVote { term, last }, _) => {
                if !self.protects_leader(me, src) {
                    self.enter_term(me, term, out);
                    self.vote(me, src, last, out);
                }
            }
            (Msg::PreVote { term }, Role::PreCandidate(grants)) if term == now + 1 => {
                *grants = grants.with(src);
                if self.is_majority(*grants) {
                    self.campaign(me, out);
                }
            }
            (Msg::Vote { term }, Role::Candidate(votes)) if term == now => {
                *votes = votes.with(src);
                if self.is_majority(*votes) {
                    self.lead(me, Contact::Elected, out);
                    self.send_heartbeats(me, out);
                }
            }
            (Msg::Ack { .. } | Msg::PreVote { .. } | Msg::Vote { .. }, _) => {}
        }
    }

    fn finish(state: &mut Cow<'_, ServerState>, me: ServerState, out: &mut Out<Self>) {
        if me.durable != state.durable {
            out.save_before_sending(me.durable);
        }
        *state = Cow::Owned(me);
    }
}

impl Actor for Server {
    type Msg = Msg;
    type Timer = Timer;
    type State = ServerState;
    type Storage = Durable;
    type Random = ();

    fn on_start(&self, _: Id, saved: &Option<Durable>, out: &mut Out<Self>) -> ServerState {
        let first = Id::from(0);
        let durable = saved.unwrap_or(Durable { term: 1, voted_for: Some(first), last: 1 });
        let mut me = ServerState { durable, role: Role::Follower, hears: Hears::Nothing };
        if saved.is_some() {
            self.restart(Timer::Election, out);
            if !self.deviations.has(Deviation::VoteAfterRestart) {
                me.hears = Hears::Unknown;
                self.restart(Timer::Silence, out);
            }
            return me;
        }
        out.save(durable);
        if self.id == first {
            self.lead(&mut me, Contact::Leased, out);
            self.restart(Timer::Heartbeat, out);
        } else {
            self.follow(&mut me, first, out);
        }
        me
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, ServerState>, src: Id, msg: Msg, out: &mut Out<Self>) {
        let mut me = **state;
        self.step(&mut me, src, msg, out);
        Self::finish(state, me, out);
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, ServerState>, timer: &Timer, out: &mut Out<Self>) {
        let mut me = **state;
        match timer {
            Timer::Heartbeat => self.send_heartbeats(&mut me, out),
            Timer::Lease => self.lose_quorum(&mut me, out),
            Timer::Silence => me.hears = Hears::Nothing,
            Timer::Election => self.time_out(&mut me, out),
        }
        Self::finish(state, me, out);
    }
}
