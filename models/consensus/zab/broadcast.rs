//! Phase 3: the primary broadcasts transactions.

use quorate::{Id, Out};

use super::Deviation;
use super::message::{Body, Msg, Txn, Zxid};
use super::server::Server;
use super::state::{Phase, Progress, Role, ServerState};
use super::stored::Commands;

impl Server {
    /// l.3.1: the primary turns a new request into a transaction, and proposes it to all followers that were sent the
    /// history. For a delivered request it repeats the reply.
    pub(super) fn request(&self, me: &mut ServerState, client: Id, request: usize, out: &mut Out<Commands>) {
        let Role::Leading { phase: Phase::Broadcast, epoch: Some(epoch), learners, .. } = &mut me.role else { return };
        let history = &mut me.durable.history;
        if let Some(ix) = history.iter().position(|txn| (txn.client, txn.request) == (client, request)) {
            if ix < me.delivered {
                out.send(client, Msg::Reply { request, place: ix + 1 });
            }
            return;
        }
        let counter = history.iter().filter(|txn| txn.zxid.epoch == *epoch).count() + 1;
        let txn = Txn { zxid: Zxid { epoch: *epoch, counter }, client, request };
        history.push(txn);
        for (follower, learner) in learners.iter_mut() {
            if matches!(learner.progress, Progress::Syncing | Progress::Synced(_)) {
                self.send_packet(*follower, learner, Body::Propose(txn), out);
            }
        }
        if self.breaks(Deviation::ReplyEarly) {
            out.send(client, Msg::Reply { request, place: me.durable.history.len() });
        }
        self.advance(me, out);
    }

    /// f.3.2: a follower accepts a proposal, in the order of the connection, and acknowledges it.
    pub(super) fn propose(&self, me: &mut ServerState, txn: Txn, out: &mut Out<Commands>) {
        me.durable.history.push(txn);
        let count = me.durable.history.len();
        self.answer(me, Body::Ack(count), out);
    }

    /// l.3.2: a follower has accepted.
    pub(super) fn ack(&self, me: &mut ServerState, src: Id, count: usize, out: &mut Out<Commands>) {
        let Role::Leading { learners, .. } = &mut me.role else { return };
        if let Some(learner) = learners.get_mut(&src) {
            learner.progress = Progress::Synced(count);
        }
        self.advance(me, out);
    }

    /// l.3.2: transactions that a quorum has accepted are delivered, in order.
    pub(super) fn advance(&self, me: &mut ServerState, out: &mut Out<Commands>) {
        let Role::Leading { phase: Phase::Broadcast, learners, written, .. } = &mut me.role else { return };
        let has = |count: usize| {
            let synced = learners.values().filter(|learner| match learner.progress {
                Progress::Synced(up_to) => up_to >= count,
                Progress::Connected(_) | Progress::Asked | Progress::Accepted { .. } | Progress::Syncing => false,
            });
            synced.count()
        };
        let written = written.filter(|_| !self.breaks(Deviation::CountUnwritten));
        let has_it = |count: usize| written.is_none_or(|written| written >= count);
        let servers = |count: usize| has(count) + usize::from(has_it(count));
        let is_due = |count: &usize| self.is_majority(servers(*count)) || self.breaks(Deviation::CommitAlone);
        let Some(count) = (me.delivered + 1..=me.durable.history.len()).rev().find(is_due) else { return };
        for (follower, learner) in learners.iter_mut() {
            if matches!(learner.progress, Progress::Synced(_)) {
                self.send_packet(*follower, learner, Body::Commit(count), out);
            }
        }
        self.deliver_and_reply(me, count, out);
    }

    /// The disk of the primary has written all of its history.
    pub(super) fn write_history(&self, me: &mut ServerState, out: &mut Out<Commands>) {
        if let Role::Leading { written, .. } = &mut me.role {
            *written = Some(me.durable.history.len());
            self.advance(me, out);
        }
    }

    /// The primary delivers, and answers the clients.
    pub(super) fn deliver_and_reply(&self, me: &mut ServerState, count: usize, out: &mut Out<Commands>) {
        let new = me.durable.history.iter().enumerate().take(count).skip(me.delivered);
        new.for_each(|(ix, txn)| out.send(txn.client, Msg::Reply { request: txn.request, place: ix + 1 }));
        self.deliver(me, count);
    }

    /// f.2.2 and f.3.3: a follower delivers the transactions that the primary has committed.
    pub(super) fn deliver(&self, me: &mut ServerState, count: usize) {
        if let Role::Following { phase, .. } = &mut me.role {
            *phase = Phase::Broadcast;
        }
        // With packets out of order it may lack some of it.
        me.delivered = me.delivered.max(count.min(me.durable.history.len()));
    }

    /// A server in the broadcast phase answers a read locally, from the transactions that it has delivered.
    pub(super) fn read(&self, me: &ServerState, client: Id, request: usize, out: &mut Out<Commands>) {
        if me.phase() == Some(Phase::Broadcast) {
            out.send(client, Msg::Reply { request, place: me.delivered });
        }
    }
}
