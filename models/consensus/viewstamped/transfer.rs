//! State transfer, section 5.2.
//!
//! In the paper, a replica that learns of a later view truncates its log to the commit-number before it fetches the
//! rest. The paper does not say when it adopts the view-number, but only a request with the later number is answered
//! by a replica in that view. If the replica then counts as normal in that view, or contributes the short log to
//! the next one, its copy of a committed request is lost. Here it changes nothing until the response arrives.

use quorate::Id;

use super::{Cx, Deviation, Log, Msg, Replica, Status, View};

impl Replica {
    /// The sender is in a later view: the replica requests all entries after its own commit-number.
    pub(super) fn fall_behind(&mut self, src: Id, view: View, cx: &mut Cx) {
        if !cx.params.state_transfer {
            return;
        }
        if cx.has(Deviation::StateTransferLiteral) {
            self.record.log.truncate(self.record.commit);
            self.enter(view, self.record.commit, cx);
        }
        cx.send(src, Msg::GetState { view, op: self.record.commit });
    }

    /// Requests missing entries of the current view.
    pub(super) fn ask_for_more(&self, src: Id, cx: &mut Cx) {
        if cx.params.state_transfer {
            cx.send(src, Msg::GetState { view: self.view, op: self.op() });
        }
    }

    /// A replica responds if its status is normal in the requested view.
    pub(super) fn get_state(&self, src: Id, view: View, op: usize, cx: &mut Cx) {
        if self.is_normal() && self.view == view && op <= self.op() {
            let entries = self.record.log[op..].to_vec();
            cx.send(src, Msg::NewState { view, after: op, entries, commit: self.record.commit });
        }
    }

    /// Handles NewState. For a view in which the replica is not yet normal, it acts as StartView. For the current view,
    /// it may extend the log.
    pub(super) fn new_state(&mut self, src: Id, view: View, after: usize, entries: &Log, commit: usize, cx: &mut Cx) {
        let is_new = view > self.view || view == self.view && !self.is_normal();
        let is_longer = view == self.view && self.is_normal() && after + entries.len() > self.op();
        let is_recovering = matches!(self.status, Status::Recovering { .. });
        let same = if is_new { self.record.commit } else { self.op() };
        if !(is_new || is_longer) || is_recovering || after > same {
            return;
        }
        self.record.log.truncate(after);
        self.record.log.extend_from_slice(entries);
        self.enter(view, commit, cx);
        self.acknowledge(src, cx);
    }
}
