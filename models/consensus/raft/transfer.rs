//! Transfer of leadership (thesis, 3.10): the leader brings another member up to date and asks it to campaign.

use quorate::Id;

use super::log::Term;
use super::message::Msg;
use super::state::{Server, Status, Transfer};
use super::{Cx, Deviation};

impl Server {
    /// Whether the leader may begin the one transfer of its term. The target needs no election timer.
    pub(super) fn may_transfer(&self, target: Id, cx: &Cx) -> bool {
        let has_room =
            matches!(self.role, Status::Leader { transfer: None, .. }) && self.durable.term < cx.params.terms;
        has_room && self.config(cx).contains(target)
    }

    /// Steps 2 and 3: the leader sends `TimeoutNow` once the target has its whole log, so no server refuses that log.
    pub(super) fn maybe_send_timeout_now(&mut self, cx: &mut Cx) {
        if let Status::Leader { matched, transfer, .. } = &mut self.role
            && let Some(Transfer::CatchingUp(target)) = *transfer
            && (matched[usize::from(target)] == self.durable.log.len() || cx.has(Deviation::TransferBeforeCatchUp))
        {
            *transfer = Some(Transfer::Sent(target));
            cx.send(target, Msg::TimeoutNow { term: self.durable.term });
        }
    }

    /// The target campaigns at once. It skips pre-votes, which servers that hear the leader would refuse.
    pub(super) fn handle_timeout_now(&mut self, term: Term, cx: &mut Cx) {
        if term == self.durable.term && !self.is_outside(cx.id(), cx) {
            self.forget_leader();
            self.campaign(true, cx);
        }
    }

    /// Step 1: the leader stops taking entries.
    pub(super) fn begin_transfer(&mut self, target: Id) {
        if let Status::Leader { transfer, .. } = &mut self.role {
            *transfer = Some(Transfer::CatchingUp(target));
        }
    }

    /// The target may be down, so the leader takes entries again after a timeout.
    pub(super) fn abort_transfer(&mut self) {
        if let Status::Leader { transfer, .. } = &mut self.role {
            *transfer = Some(Transfer::Aborted);
        }
    }
}
