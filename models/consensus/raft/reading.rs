//! Reading what is committed, without an entry in the log: the read index (section 8; thesis, 6.4).
//!
//! The leader takes steps 1 to 3 of the thesis for every read. Steps 4 and 5 belong to the server that took the read.

use quorate::Id;

use super::log::Term;
use super::message::Msg;
use super::server::insert_sorted;
use super::state::{FollowerRead, Read, Server, Status};
use super::{Cx, Deviation};

impl Server {
    /// Whether the leader may accept the one read of its term. It knows the commit index only after it has committed an
    /// entry of its term.
    pub(super) fn may_read(&self, cx: &Cx) -> bool {
        let has_room = cx.params.reads_in(self.durable.term) && matches!(self.role, Status::Leader { read: None, .. });
        has_room && self.client_is_free(cx) && (self.has_committed() || cx.has(Deviation::ReadBeforeCommit))
    }

    /// The leader accepts a read and records its commit index. Before it answers, a quorum must confirm that there is
    /// no later leader. The messages need no id, because a term has only one read. A lease replaces them.
    pub(super) fn read_index(&mut self, follower: Option<Id>, cx: &mut Cx) {
        let Status::Leader { read, .. } = &mut self.role else { return };
        *read = Some(Read { index: self.commit, confirmed: vec![cx.id()], is_answered: false, follower });
        if self.holds_lease(cx.id(), cx) {
            return self.answer_read(cx);
        }
        self.continue_read(cx);
    }

    pub(super) fn request_confirmations(&self, cx: &mut Cx) {
        self.broadcast(Msg::Confirm { term: self.durable.term }, cx);
    }

    /// Asks the members to confirm a waiting read. A change of the configuration repeats this for the new members.
    pub(super) fn continue_read(&mut self, cx: &mut Cx) {
        if self.waits_to_read() {
            self.request_confirmations(cx);
            self.maybe_answer_read(cx);
        }
    }

    /// A follower is asked whether it still follows.
    pub(super) fn handle_confirm(&self, term: Term, cx: &mut Cx) {
        if term < self.durable.term {
            return cx.reply(Msg::Behind { term: self.durable.term });
        }
        if !cx.has(Deviation::NoConfirm) {
            cx.reply(Msg::Confirmed { term });
        }
    }

    /// A follower still follows.
    pub(super) fn handle_confirmed(&mut self, term: Term, cx: &mut Cx) {
        if let Status::Leader { read: Some(read), .. } = &mut self.role
            && term == self.durable.term
            && !read.is_answered
        {
            insert_sorted(&mut read.confirmed, cx.sender());
            self.maybe_answer_read(cx);
        }
    }

    fn maybe_answer_read(&mut self, cx: &mut Cx) {
        let Status::Leader { read: Some(read), .. } = &self.role else { return };
        if self.is_quorum(&read.confirmed, cx) || cx.has(Deviation::ReadLocally) {
            self.answer_read(cx);
        }
    }

    /// The leader answers with what was committed when it took the read: its state machine has applied that much. A
    /// follower gets only the index.
    fn answer_read(&mut self, cx: &mut Cx) {
        let is_silent = cx.has(Deviation::SingleVoterNoReply) && self.is_quorum(&[cx.id()], cx);
        let Status::Leader { read: Some(read), .. } = &mut self.role else { return };
        read.is_answered = true;
        if let Some(follower) = read.follower
            && !is_silent
        {
            cx.send(follower, Msg::ReadIndex { term: self.durable.term, index: read.index });
        }
    }

    /// Whether the follower may accept the one read of its term.
    pub(super) fn may_read_as_follower(&self, cx: &Cx) -> bool {
        let has_room = cx.params.reads_in(self.durable.term) && self.follower_read.is_none();
        cx.params.is_reader(cx.id()) && has_room && self.leader.is_some()
    }

    /// The leader accepts a follower's read like its own. It answers a repeated request with the same index.
    pub(super) fn handle_read_index_request(&mut self, term: Term, cx: &mut Cx) {
        if term != self.durable.term {
            return;
        }
        match &self.role {
            Status::Leader { read: Some(read), .. } if read.is_answered && read.follower == Some(cx.sender()) => {
                self.answer_read(cx);
            }
            _ if self.may_read(cx) => self.read_index(Some(cx.sender()), cx),
            _ => {}
        }
    }

    /// The follower answers from its own state machine, once that has reached the read index.
    pub(super) fn maybe_answer_follower_read(&mut self, cx: &Cx) {
        if let Some(FollowerRead::Waiting(index)) = self.follower_read
            && (self.commit >= index || cx.has(Deviation::ReadBeforeCatchUp))
        {
            self.follower_read = Some(FollowerRead::Closed);
        }
    }

    /// The follower accepts a read, and asks its leader for the index.
    pub(super) fn read_as_follower(&mut self, cx: &mut Cx) {
        let Some(leader) = self.leader else { return };
        self.follower_read = Some(FollowerRead::Asked(leader));
        cx.send(leader, Msg::RequestReadIndex { term: self.durable.term });
    }

    /// The follower learns the index of its read.
    pub(super) fn handle_read_index(&mut self, term: Term, index: usize) {
        if term == self.durable.term && matches!(self.follower_read, Some(FollowerRead::Asked(_))) {
            self.follower_read = Some(FollowerRead::Waiting(index));
        }
    }
}
