//! Check-quorum: a leader without a quorum steps down, and a server that has a leader ignores candidates.

use quorate::Id;
use quorate::model::Ids;

use super::state::{Msg, Role, Server, ServerState};

impl Server {
    pub(super) fn hear_leader(&self, me: &mut ServerState) {
        me.take_role(Role::Follower { has_leader: true });
        me.contact.has_lease = self.guards.check_quorum;
    }

    /// A leader has an answer from `voter`, or has just added it.
    pub(super) fn hear_voter(&self, me: &mut ServerState, voter: Id) {
        if self.guards.check_quorum && me.leads().is_some() && voter != self.id && me.durable.voters.contains(voter) {
            me.contact.active = me.contact.active.with(voter);
        }
    }

    pub(super) fn check_quorum(&self, me: &mut ServerState) {
        let active = std::mem::replace(&mut me.contact.active, Ids::EMPTY).with(self.id);
        if me.durable.voters.iter().filter(|voter| active.contains(*voter)).count() < me.durable.quorum() {
            me.become_follower(me.durable.term);
        }
    }

    /// Whether a server ignores this request of a later term. That is safe for progress only because a leader without
    /// a quorum steps down, which ends the leases.
    pub(super) fn is_shielded(&self, me: &ServerState, msg: &Msg) -> bool {
        let is_request = matches!(msg, Msg::Vote { .. } | Msg::PreVote { .. }) && msg.term() > me.durable.term;
        is_request && self.guards.check_quorum && (me.contact.has_lease || me.leads().is_some())
    }
}
