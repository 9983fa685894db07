//! Phase 3: the primary broadcasts transactions.

use quorate::Id;

use super::{Body, Cx, Deviation, Msg, Phase, Progress, Server, Status, Txn, Zxid};

impl Server {
    /// l.3.1: the primary turns a new request into a transaction, and proposes it to all followers that were sent the
    /// history. For a delivered request it repeats the reply.
    pub(super) fn request(&mut self, client: Id, request: usize, cx: &mut Cx) {
        let Status::Leading { phase: Phase::Broadcast, epoch: Some(epoch), learners, .. } = &mut self.role else {
            return;
        };
        let history = &mut self.durable.history;
        if let Some(ix) = history.iter().position(|txn| (txn.client, txn.request) == (client, request)) {
            if ix < self.delivered {
                cx.send(client, Msg::Reply { request, place: ix + 1 });
            }
            return;
        }
        let counter = history.iter().filter(|txn| txn.zxid.epoch == *epoch).count() + 1;
        let txn = Txn { zxid: Zxid { epoch: *epoch, counter }, client, request };
        history.push(txn);
        for (follower, learner) in learners.iter_mut() {
            if matches!(learner.progress, Progress::Syncing | Progress::Synced(_)) {
                Self::send_packet(*follower, learner, Body::Propose(txn), cx);
            }
        }
        if cx.has(Deviation::ReplyEarly) {
            cx.send(client, Msg::Reply { request, place: self.durable.history.len() });
        }
        self.advance(cx);
    }

    /// f.3.2: a follower accepts a proposal, in the order of the connection, and acknowledges it.
    pub(super) fn propose(&mut self, txn: Txn, cx: &mut Cx) {
        self.durable.history.push(txn);
        let count = self.durable.history.len();
        self.answer(Body::Ack(count), cx);
    }

    /// l.3.2: a follower has accepted.
    pub(super) fn ack(&mut self, count: usize, cx: &mut Cx) {
        let Status::Leading { learners, .. } = &mut self.role else { return };
        if let Some(learner) = learners.get_mut(&cx.sender()) {
            learner.progress = Progress::Synced(count);
        }
        self.advance(cx);
    }

    /// l.3.2: transactions that a quorum has accepted are delivered, in order.
    pub(super) fn advance(&mut self, cx: &mut Cx) {
        let Status::Leading { phase: Phase::Broadcast, learners, written, .. } = &mut self.role else { return };
        let has = |count: usize| {
            let synced = learners.values().filter(|learner| match learner.progress {
                Progress::Synced(up_to) => up_to >= count,
                Progress::Connected(_) | Progress::Asked | Progress::Accepted { .. } | Progress::Syncing => false,
            });
            synced.count()
        };
        let written = written.filter(|_| !cx.has(Deviation::CountUnwritten));
        let has_it = |count: usize| written.is_none_or(|written| written >= count);
        let servers = |count: usize| has(count) + usize::from(has_it(count));
        let is_due = |count: &usize| cx.is_majority(servers(*count)) || cx.has(Deviation::CommitAlone);
        let Some(count) = (self.delivered + 1..=self.durable.history.len()).rev().find(is_due) else { return };
        for (follower, learner) in learners.iter_mut() {
            if matches!(learner.progress, Progress::Synced(_)) {
                Self::send_packet(*follower, learner, Body::Commit(count), cx);
            }
        }
        self.deliver_and_reply(count, cx);
    }

    /// The disk of the primary has written all of its history.
    pub(super) fn write_history(&mut self, cx: &mut Cx) {
        if let Status::Leading { written, .. } = &mut self.role {
            *written = Some(self.durable.history.len());
            self.advance(cx);
        }
    }

    /// The primary delivers, and answers the clients.
    pub(super) fn deliver_and_reply(&mut self, count: usize, cx: &mut Cx) {
        let new = self.durable.history.iter().enumerate().take(count).skip(self.delivered);
        new.for_each(|(ix, txn)| cx.send(txn.client, Msg::Reply { request: txn.request, place: ix + 1 }));
        self.deliver(count);
    }

    /// f.2.2 and f.3.3: a follower delivers the transactions that the primary has committed.
    pub(super) fn deliver(&mut self, count: usize) {
        if let Status::Following { phase, .. } = &mut self.role {
            *phase = Phase::Broadcast;
        }
        // With packets out of order it may lack some of it.
        self.delivered = self.delivered.max(count.min(self.durable.history.len()));
    }

    /// A server in the broadcast phase answers a read locally, from the transactions that it has delivered.
    pub(super) fn read(&self, client: Id, request: usize, cx: &mut Cx) {
        if self.phase() == Some(Phase::Broadcast) {
            cx.send(client, Msg::Reply { request, place: self.delivered });
        }
    }
}
