//! A server: its disk, connections, and message dispatch.

use quorate::Id;

use super::{Body, Cx, Deviation, Durable, History, Learner, Link, Msg, Role, Server, Status, Stored, Timer, Zab};

impl Role for Server {
    /// A server that starts or restarts has only what is on its disk.
    fn on_start(&mut self, cx: &mut Cx) {
        match cx.saved() {
            Some(Stored::Server(durable)) => self.durable.clone_from(durable),
            _ => cx.save(Stored::Server(self.durable.clone())),
        }
        self.look(cx);
        self.set_timers(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let before = self.clone();
        self.receive(msg, cx);
        self.finish(&before, cx);
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        let before = self.clone();
        match timer {
            Timer::Lead => self.lead(cx),
            Timer::Leave => self.leave(cx),
            Timer::Elect => self.settle(cx),
            Timer::Write => self.write_history(cx),
            Timer::Resend => {}
        }
        self.finish(&before, cx);
    }
}

impl Server {
    /// The part of a server's state that is on disk. With `parallel_write` the end of a primary's history may be missing.
    fn on_disk(&self) -> Durable {
        let mut durable = self.durable.clone();
        if let Status::Leading { written: Some(written), .. } = self.role {
            durable.history.truncate(written);
        }
        durable
    }

    /// Ends every step: saves the durable state and sets the timers.
    fn finish(&self, before: &Self, cx: &mut Cx) {
        if self.on_disk() != before.on_disk() {
            self.save(before, cx);
        }
        self.set_timers(cx);
    }

    /// Saves the durable state before any message is sent.
    fn save(&self, before: &Self, cx: &mut Cx) {
        let mut saved = self.on_disk();
        if cx.has(Deviation::HistoryLost) {
            saved.history = History::new();
        }
        if cx.has(Deviation::AcceptedEpochLost) {
            saved.accepted = saved.current;
        }
        if cx.has(Deviation::EpochBeforeHistory) && saved.current > before.durable.current {
            saved.history.clone_from(&before.durable.history);
        }
        let follows_new_leader =
            saved.current > before.durable.current && matches!(self.role, Status::Following { .. });
        if follows_new_leader && cx.has(Deviation::AckBeforeHistory) {
            return;
        }
        cx.save_before_sending(Stored::Server(saved));
    }

    /// Whether it may lead or follow once more.
    pub(super) fn may_try(&self, cx: &Cx) -> bool {
        self.durable.attempt < cx.params.attempts_of(cx.id())
    }

    fn set_timers(&self, cx: &mut Cx) {
        let may_try = self.may_try(cx);
        let may_be_named = self.election.is_none() && cx.params.is_candidate(cx.id());
        let is_looking = matches!(self.role, Status::Looking);
        let has_left = is_looking && (self.election.is_none() || self.looks_for());
        let timers = [
            (Timer::Lead, is_looking && may_try && may_be_named),
            (Timer::Elect, may_try && self.has_voted(cx)),
            (Timer::Leave, !has_left && may_try),
            (Timer::Write, self.on_disk() != self.durable),
        ];
        for (timer, is_set) in timers {
            match is_set {
                true => cx.set_timer(timer),
                false => cx.cancel_timer(timer),
            }
        }
    }

    /// Dispatches a message to its handler.
    fn receive(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Request { request, reads: false } => self.request(cx.sender(), request, cx),
            Msg::Request { request, reads: true } => self.read(cx.sender(), request, cx),
            Msg::Notification { standing, round, vote } => self.notified(standing, (round, vote), cx),
            Msg::Lead { attempt } => self.connect(cx.sender(), attempt, cx),
            Msg::Packet { link, seq, body } => match self.role {
                Status::Leading { .. } if !body.is_of_leader() => self.packet_of_follower(link, seq, body, cx),
                Status::Following { .. } if body.is_of_leader() => self.packet_of_leader(link, seq, body, cx),
                Status::Looking | Status::Following { .. } | Status::Leading { .. } => {}
            },
            Msg::Reply { .. } => {}
        }
    }

    /// A connection delivers in order. An early packet waits, and a packet of another connection is dropped.
    fn packet_of_leader(&mut self, link: Link, seq: usize, body: Body, cx: &mut Cx) {
        let Status::Following { leader, link: mine, received, .. } = &mut self.role else { return };
        let is_next = seq == *received || seq > *received && cx.has(Deviation::NonFifo);
        if cx.sender() != *leader || link != *mine || !is_next {
            return;
        }
        *received = seq + 1;
        match body {
            Body::NewEpoch(epoch) => self.new_epoch(epoch, cx),
            Body::NewLeader { epoch, history } => self.new_leader(epoch, history, cx),
            Body::CommitLeader(count) | Body::Commit(count) => self.deliver(count),
            Body::Propose(txn) => self.propose(txn, cx),
            Body::CEpoch(_) | Body::AckEpoch { .. } | Body::AckLeader(_) | Body::Ack(_) => {}
        }
    }

    /// The same at the leader. CEPOCH opens a connection.
    fn packet_of_follower(&mut self, link: Link, seq: usize, body: Body, cx: &mut Cx) {
        let Status::Leading { learners, .. } = &mut self.role else { return };
        if link.leader != self.durable.attempt {
            return;
        }
        if let Body::CEpoch(accepted) = body {
            return self.c_epoch(link, accepted, cx);
        }
        let Some(learner) = learners.get_mut(&cx.sender()).filter(|learner| learner.link == link) else { return };
        if seq != learner.received {
            return;
        }
        learner.received += 1;
        match body {
            Body::AckEpoch { counts, current, history } => self.ack_epoch(counts, current, history, cx),
            Body::AckLeader(count) => self.ack_leader(count, cx),
            Body::Ack(count) => self.ack(count, cx),
            Body::CEpoch(_)
            | Body::NewEpoch(_)
            | Body::NewLeader { .. }
            | Body::CommitLeader(_)
            | Body::Propose(_)
            | Body::Commit(_) => {}
        }
    }

    /// Sends a packet to the leader.
    pub(super) fn answer(&mut self, body: Body, cx: &mut Cx) {
        if let Status::Following { leader, link, sent, .. } = &mut self.role {
            cx.send(*leader, Msg::Packet { link: *link, seq: *sent, body });
            *sent += 1;
        }
    }

    /// Sends a packet to a follower.
    pub(super) fn send_packet(follower: Id, learner: &mut Learner, body: Body, cx: &mut Cx) {
        cx.send(follower, Msg::Packet { link: learner.link, seq: learner.sent, body });
        learner.sent += 1;
    }
}

impl Zab {
    /// Whether this many followers and their leader are a quorum.
    pub(super) fn is_quorum(&self, followers: usize) -> bool {
        self.is_majority(followers + 1)
    }

    pub(super) fn is_majority(&self, servers: usize) -> bool {
        servers > self.params.servers / 2
    }
}
