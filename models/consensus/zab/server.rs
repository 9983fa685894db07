//! A server: its disk, connections, and message dispatch.

use quorate::model::{Deviations, WriteAhead};
use quorate::{Id, Out};
use stateright::actor::model_timeout;

use super::message::{Body, History, Link, Msg, Timer};
use super::state::{Learner, Role, ServerState};
use super::stored::{Commands, Durable, Stored};
use super::{Deviation, Params};

/// A server and its configuration.
#[derive(Clone, Debug)]
pub struct Server {
    pub(super) id: Id,
    /// The other servers.
    pub(super) peers: Vec<Id>,
    pub(super) params: Params,
    pub(super) deviations: Deviations<Deviation>,
}

impl Server {
    pub(super) fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// Whether this many followers and their leader are a quorum.
    pub(super) fn is_quorum(&self, followers: usize) -> bool {
        followers + 1 > self.peers.len().div_ceil(2)
    }

    /// The initial content of its disk.
    fn first(&self) -> Durable {
        self.params.start.durable(self.id, self.peers.len() + 1)
    }

    /// A server that starts or restarts looks for a leader.
    fn start(&self, durable: Durable, out: &mut Out<Commands>) -> ServerState {
        let mut me = ServerState { durable, delivered: 0, role: Role::Looking, election: None };
        self.look(&mut me, out);
        self.set_timers(&me, out);
        me
    }

    /// Ends every step: saves the durable state and sets the timers.
    fn finish(&self, before: &ServerState, me: &ServerState, out: &mut Out<Commands>) {
        if on_disk(me) != on_disk(before) {
            self.save(before, me, out);
        }
        self.set_timers(me, out);
    }

    /// Saves the durable state before any message is sent.
    fn save(&self, before: &ServerState, me: &ServerState, out: &mut Out<Commands>) {
        let mut saved = on_disk(me);
        if self.breaks(Deviation::HistoryLost) {
            saved.history = History::new();
        }
        if self.breaks(Deviation::AcceptedEpochLost) {
            saved.accepted = saved.current;
        }
        if self.breaks(Deviation::EpochBeforeHistory) && saved.current > before.durable.current {
            saved.history.clone_from(&before.durable.history);
        }
        let follows_new_leader = saved.current > before.durable.current && matches!(me.role, Role::Following { .. });
        if follows_new_leader && self.breaks(Deviation::AckBeforeHistory) {
            return;
        }
        out.save_before_sending(Stored::Server(saved));
    }

    /// Whether it may lead or follow once more.
    pub(super) fn may_try(&self, me: &ServerState) -> bool {
        me.durable.attempt < self.params.attempts_of(self.id)
    }

    fn set_timers(&self, me: &ServerState, out: &mut Out<Commands>) {
        let may_try = self.may_try(me);
        let may_be_named = me.election.is_none() && self.params.is_candidate(self.id);
        let is_looking = matches!(me.role, Role::Looking);
        let has_left = is_looking && (me.election.is_none() || me.looks_for());
        let timers = [
            (Timer::Lead, is_looking && may_try && may_be_named),
            (Timer::Elect, may_try && self.has_voted(me)),
            (Timer::Leave, !has_left && may_try),
            (Timer::Write, on_disk(me) != me.durable),
        ];
        for (timer, is_set) in timers {
            match is_set {
                true => out.set_timer(timer, model_timeout()),
                false => out.cancel_timer(timer),
            }
        }
    }

    /// Dispatches a message to its handler.
    fn receive(&self, me: &mut ServerState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        match msg {
            Msg::Request { request, reads: false } => self.request(me, src, request, out),
            Msg::Request { request, reads: true } => self.read(me, src, request, out),
            Msg::Notification { standing, round, vote } => self.notified(me, src, standing, (round, vote), out),
            Msg::Lead { attempt } => self.connect(me, src, attempt, out),
            Msg::Packet { link, seq, body } => match me.role {
                Role::Leading { .. } if !body.is_of_leader() => self.packet_of_follower(me, src, link, seq, body, out),
                Role::Following { .. } if body.is_of_leader() => self.packet_of_leader(me, src, link, seq, body, out),
                Role::Looking | Role::Following { .. } | Role::Leading { .. } => {}
            },
            Msg::Reply { .. } => {}
        }
    }

    /// A connection delivers in order. An early packet waits, and a packet of another connection is dropped.
    fn packet_of_leader(
        &self,
        me: &mut ServerState,
        src: Id,
        link: Link,
        seq: usize,
        body: Body,
        out: &mut Out<Commands>,
    ) {
        let Role::Following { leader, link: mine, received, .. } = &mut me.role else { return };
        let is_next = seq == *received || seq > *received && self.breaks(Deviation::NonFifo);
        if src != *leader || link != *mine || !is_next {
            return;
        }
        *received = seq + 1;
        match body {
            Body::NewEpoch(epoch) => self.new_epoch(me, epoch, out),
            Body::NewLeader { epoch, history } => self.new_leader(me, epoch, history, out),
            Body::CommitLeader(count) | Body::Commit(count) => self.deliver(me, count),
            Body::Propose(txn) => self.propose(me, txn, out),
            Body::CEpoch(_) | Body::AckEpoch { .. } | Body::AckLeader(_) | Body::Ack(_) => {}
        }
    }

    fn packet_of_follower(
        &self,
        me: &mut ServerState,
        src: Id,
        link: Link,
        seq: usize,
        body: Body,
        out: &mut Out<Commands>,
    ) {
        let Role::Leading { learners, .. } = &mut me.role else { return };
        if link.leader != me.durable.attempt {
            return;
        }
        if let Body::CEpoch(accepted) = body {
            return self.c_epoch(me, src, link, accepted, out);
        }
        let Some(learner) = learners.get_mut(&src).filter(|learner| learner.link == link) else { return };
        if seq != learner.received {
            return;
        }
        learner.received += 1;
        match body {
            Body::AckEpoch { counts, current, history } => self.ack_epoch(me, src, counts, current, history, out),
            Body::AckLeader(count) => self.ack_leader(me, src, count, out),
            Body::Ack(count) => self.ack(me, src, count, out),
            Body::CEpoch(_)
            | Body::NewEpoch(_)
            | Body::NewLeader { .. }
            | Body::CommitLeader(_)
            | Body::Propose(_)
            | Body::Commit(_) => {}
        }
    }

    /// Sends a packet to the leader.
    pub(super) fn answer(&self, me: &mut ServerState, body: Body, out: &mut Out<Commands>) {
        if let Role::Following { leader, link, sent, .. } = &mut me.role {
            out.send(*leader, Msg::Packet { link: *link, seq: *sent, body });
            *sent += 1;
        }
    }

    /// Sends a packet to a follower.
    pub(super) fn send_packet(&self, follower: Id, learner: &mut Learner, body: Body, out: &mut Out<Commands>) {
        out.send(follower, Msg::Packet { link: learner.link, seq: learner.sent, body });
        learner.sent += 1;
    }
}

impl quorate::model::Role for Server {
    type Commands = Commands;
    type State = Box<ServerState>;

    fn on_start(&self, _: Id, saved: Option<&Stored>, out: &mut Out<Commands>) -> Box<ServerState> {
        if let Some(Stored::Server(durable)) = saved {
            return Box::new(self.start(durable.clone(), out));
        }
        out.save(Stored::Server(self.first()));
        Box::new(self.start(self.first(), out))
    }

    fn on_msg(&self, _: Id, me: &mut Box<ServerState>, src: Id, msg: Msg, out: &mut Out<Commands>) {
        let before = me.clone();
        self.receive(me, src, msg, out);
        self.finish(&before, me, out);
    }

    fn on_timeout(&self, _: Id, me: &mut Box<ServerState>, timer: &Timer, out: &mut Out<Commands>) {
        let before = me.clone();
        match timer {
            Timer::Lead => self.lead(me, out),
            Timer::Leave => self.leave(me, out),
            Timer::Elect => self.elect(me, out),
            Timer::Write => self.write_history(me, out),
            Timer::Resend => {}
        }
        self.finish(&before, me, out);
    }
}

/// The part of a server's state that is on disk. With `parallel_write` the end of a primary's history may be missing.
fn on_disk(me: &ServerState) -> Durable {
    let mut durable = me.durable.clone();
    if let Role::Leading { written: Some(written), .. } = me.role {
        durable.history.truncate(written);
    }
    durable
}
