//! Phase 0. With the oracle, any looking server may become leader, and any other may follow it. Either may give up at
//! any moment. With the fast election they vote first: see `fast`.

use std::collections::BTreeMap;

use quorate::Id;

use super::{Body, Cx, Link, Msg, Phase, Server, Status};

quorate::choice_param! {
    /// How the leader is elected.
    pub enum Method {
        /// A server may start to lead or follow at any moment.
        Oracle = "oracle",
        /// They exchange votes.
        Fast = "fast",
    }
}

impl Server {
    /// The election has named this server.
    pub(super) fn lead(&mut self, cx: &mut Cx) {
        self.durable.attempt += 1;
        let written = cx.params.parallel_write.then_some(self.durable.history.len());
        self.role = Status::Leading { phase: Phase::Discovery, epoch: None, learners: BTreeMap::new(), written };
        cx.broadcast(cx.peers(), Msg::Lead { attempt: self.durable.attempt });
        self.choose_epoch(cx);
    }

    /// The election has named another: the server connects to it and says which epoch it accepted last (phase 1,
    /// f.1.1).
    pub(super) fn connect(&mut self, leader: Id, attempt: usize, cx: &mut Cx) {
        if !matches!(self.role, Status::Looking) || !self.may_connect(leader, cx) {
            return;
        }
        if self.election.is_none() {
            self.durable.attempt += 1;
        }
        let link = Link { leader: attempt, follower: self.durable.attempt };
        self.role = Status::Following { leader, link, phase: Phase::Discovery, sent: 0, received: 0 };
        self.answer(Body::CEpoch(self.durable.accepted), cx);
    }

    fn may_connect(&self, leader: Id, cx: &Cx) -> bool {
        match &self.election {
            Some(election) => election.elected == Some(leader),
            None => self.may_try(cx),
        }
    }

    /// The connection breaks, or the leader has no quorum any more: back to phase 0. Delivered transactions stay
    /// delivered.
    pub(super) fn leave(&mut self, cx: &mut Cx) {
        self.role = Status::Looking;
        self.look(cx);
    }
}
