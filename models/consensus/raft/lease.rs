//! Leader leases (thesis, 6.4.1).
//!
//! A follower that hears its leader helps to elect no other for the minimum election timeout. If a quorum acknowledges
//! a heartbeat, no other leader exists for that long, counted from when the heartbeat was *sent*.
//!
//! This needs bounds on clocks, and none on the delay of messages. Check it in timed mode, with the default length of a
//! tick. In asynchronous time a follower's timeout may expire at any moment, so leases are unsafe.

use quorate::Id;

use super::config::Members;
use super::log::Term;
use super::message::Msg;
use super::state::{Lease, Server, Status, Transfer};
use super::{Cx, Deviation, Raft};

impl Server {
    /// Whether the server leads and has a request for a lease left.
    pub(super) fn may_request_lease(&self, cx: &Cx) -> bool {
        let has_round = matches!(self.role, Status::Leader { lease, .. } if lease.round < cx.params.leases);
        has_round && cx.params.reads_in(self.durable.term)
    }

    /// The leader starts the clock of a new lease, which replaces the previous one, and asks for acknowledgements.
    pub(super) fn request_lease(&mut self, cx: &mut Cx) {
        let Status::Leader { lease, .. } = &mut self.role else { return };
        let round = lease.round + 1;
        *lease = Lease { round, acks: Members::default(), ticks_left: cx.params.lease_ticks };
        self.broadcast(Msg::RequestLease { term: self.durable.term, round }, cx);
    }

    /// The leader counts an acknowledgement of its latest request, unless the lease has expired.
    pub(super) fn handle_lease_ack(&mut self, term: Term, round: usize, cx: &Cx) {
        let Status::Leader { lease, .. } = &mut self.role else { return };
        if (term, round) != (self.durable.term, lease.round) {
            return;
        }
        if cx.has(Deviation::LeaseFromAck) {
            lease.ticks_left = cx.params.lease_ticks;
        }
        if lease.ticks_left > 0 {
            lease.acks = lease.acks.with(cx.sender());
        }
    }

    /// Whether the server may answer a read without messages. A transfer ends leases for the rest of the term, even if
    /// it is aborted: `TimeoutNow` may arrive at any later time, and followers do not wait in that election.
    pub(super) fn holds_lease(&self, id: Id, raft: &Raft) -> bool {
        let Status::Leader { lease, transfer, .. } = self.role else { return false };
        let is_resumed = transfer == Some(Transfer::Aborted) && raft.has(Deviation::LeaseAfterTransfer);
        lease.ticks_left > 0 && self.is_quorum_of(lease.acks.with(id), raft) && (transfer.is_none() || is_resumed)
    }

    /// The follower acknowledges the heartbeat, which has restarted its election timeout.
    pub(super) fn handle_lease_request(&self, term: Term, round: usize, cx: &mut Cx) {
        match term < self.durable.term {
            true => cx.reply(Msg::Behind { term: self.durable.term }),
            false => cx.reply(Msg::LeaseAck { term, round }),
        }
    }

    /// One tick of the server's clock. A lease uses the clock instead of a timer, so it also expires during a pause.
    pub(super) fn tick(&mut self) {
        let Status::Leader { lease, .. } = &mut self.role else { return };
        lease.ticks_left = lease.ticks_left.saturating_sub(1);
        if lease.ticks_left == 0 {
            lease.acks = Members::default();
        }
    }
}

impl Raft {
    /// Whether a server restarts as if it had just heard a leader. It may have acknowledged a lease before the crash.
    pub(super) fn waits_after_restart(&self) -> bool {
        self.params.leases > 0 && !self.has(Deviation::VoteAfterRestart)
    }
}
