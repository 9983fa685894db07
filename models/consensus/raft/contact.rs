//! Contact between a leader and its followers: which leader a follower hears (thesis, 4.2.3), and check-quorum (6.2).

use quorate::Id;

use super::message::Msg;
use super::state::{Server, Status, Timer};
use super::{Cx, Deviation};

impl Server {
    /// Records a request of the server's leader, or an answer of one of its followers.
    pub(super) fn note_contact(&mut self, msg: &Msg, cx: &mut Cx) {
        if msg.is_leader_request(self.durable.term) {
            self.follow_leader(cx);
            self.restart_silence(cx);
            let is_needed = cx.params.sticky && self.hears_leader || cx.params.is_reader(cx.id());
            self.leader = is_needed.then_some(cx.sender());
        }
        if let Status::Leader { active, .. } = &mut self.role
            && cx.params.check_quorum
            && msg.is_follower_answer(self.durable.term)
        {
            *active = active.with(cx.sender());
        }
    }

    /// Restarts the minimum election timeout, during which the server neither campaigns nor votes.
    pub(super) fn restart_silence(&self, cx: &mut Cx) {
        if cx.params.sticky && self.hears_leader {
            let timeout_ms = (cx.params.lease_ticks + cx.params.lease_margin) as u64;
            cx.set_timer_ms(Timer::Silence, timeout_ms..=timeout_ms);
        }
    }

    /// Whether the server leads, or hears a leader other than `candidate`. A leader that campaigns has stepped down, so
    /// its followers have no reason to wait. Without `sticky` a server does not check which leader it hears.
    pub(super) fn hears_other_leader(&self, candidate: Id, cx: &Cx) -> bool {
        let is_own = cx.params.sticky && self.leader == Some(candidate) && !cx.has(Deviation::OwnLeaderRefused);
        self.leads().is_some() || self.hears_leader && !is_own
    }

    /// The leader steps down unless a quorum has answered since the last check. It keeps its term and its vote.
    pub(super) fn check_quorum(&mut self, cx: &Cx) {
        let Status::Leader { active, .. } = &mut self.role else { return };
        let active = std::mem::take(active);
        let mut has_quorum = self.is_quorum_of(active.with(cx.id()), cx);
        if cx.has(Deviation::CheckCountsLearners) {
            let count = active.with(cx.id()).iter().count();
            has_quorum = self.config(cx).electorates().iter().all(|members| count > members.iter().count() / 2);
        }
        if !has_quorum {
            self.role = Status::Follower;
        }
    }

    /// The server no longer counts on its leader.
    pub(super) fn forget_leader(&mut self) {
        self.hears_leader = false;
        self.leader = None;
    }
}
