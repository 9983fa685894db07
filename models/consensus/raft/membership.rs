//! Changing the configuration: one server at a time (thesis, chapter 4), or by joint consensus (section 6; thesis,
//! 4.3).

use quorate::Id;

use super::config::{Config, Members};
use super::log::Entry;
use super::state::{Server, Status};
use super::{Cx, Deviation, Direction, Membership, Raft};

impl Server {
    /// Thesis, 4.1: the latest configuration in the log applies, committed or not. If it is removed from the log, the
    /// previous one applies again.
    pub(super) fn config(&self, raft: &Raft) -> Config {
        let mut known = self.durable.log.len();
        if raft.has(Deviation::ConfigWhenCommitted) {
            known = self.commit;
        }
        let latest = if raft.params.stored_config { self.config } else { self.durable.log.config(known) };
        // A snapshot has the configuration of its last entry (section 7).
        let is_lost = |index| index <= self.durable.snapshot && raft.has(Deviation::SnapshotForgetsConfig);
        latest.filter(|(index, _)| !is_lost(*index)).map_or(raft.first, |(_, config)| config)
    }

    /// Whether the leader sends its log to `peer`. A learner gets it, and counts in no quorum (thesis, 4.2.1).
    pub(super) fn replicates_to(&self, peer: Id, cx: &Cx) -> bool {
        cx.params.learners || self.config(cx).contains(peer)
    }

    /// Thesis, 4.2.1: a learner is added only when it has caught up. Here that means that it has all committed entries.
    fn have_caught_up(&self, current: Members, new: Members, cx: &Cx) -> bool {
        let Status::Leader { matched, .. } = &self.role else { return false };
        let mut added = new.iter().filter(|server| !current.contains(*server));
        !cx.params.learners || added.all(|learner| matched[usize::from(learner)] >= self.commit)
    }

    /// The sets in which a quorum needs a majority: two in a joint configuration (section 6).
    fn electorates(&self, raft: &Raft) -> Vec<Members> {
        let mut electorates = self.config(raft).electorates();
        if raft.has(Deviation::JointOldOnly) {
            electorates.truncate(1);
        }
        if raft.has(Deviation::JointNewOnly) {
            electorates.drain(..electorates.len() - 1);
        }
        electorates
    }

    /// Whether these servers are a quorum.
    pub(super) fn is_quorum(&self, servers: &[Id], raft: &Raft) -> bool {
        self.electorates(raft).into_iter().all(|members| {
            let count = servers.iter().filter(|server| members.contains(**server)).count();
            count >= raft.majority(members.iter().count())
        })
    }

    /// The same for a set.
    pub(super) fn is_quorum_of(&self, servers: Members, raft: &Raft) -> bool {
        self.is_quorum(&servers.iter().collect::<Vec<_>>(), raft)
    }

    /// The greatest index up to which enough servers have the leader's log.
    pub(super) fn replicated(&self, matched: &[usize], cx: &Cx) -> usize {
        let replicated = self.electorates(cx).into_iter().map(|members| self.replicated_in(members, matched, cx));
        replicated.min().unwrap_or(0)
    }

    /// A leader that is not one of the members does not count itself (thesis, 4.2.2).
    fn replicated_in(&self, members: Members, matched: &[usize], cx: &Cx) -> usize {
        let own = if cx.has(Deviation::CountUnwritten) { self.durable.log.len() } else { self.written(cx) };
        let followers = members.iter().filter(|server| *server != cx.id());
        let mut indices: Vec<usize> = followers.map(|follower| matched[usize::from(follower)]).collect();
        indices.sort_unstable();
        if cx.has(Deviation::CommitMax) {
            return indices.last().copied().unwrap_or(own);
        }
        if cx.has(Deviation::CommitMin) {
            return indices.first().copied().unwrap_or(own);
        }
        if members.contains(cx.id()) || cx.has(Deviation::RemovedCountsItself) {
            indices.push(own);
            indices.sort_unstable();
        }
        // With `minority`, half of one member is none.
        indices[indices.len() - cx.majority(members.iter().count()).max(1)]
    }

    /// Thesis, 4.1: a leader begins a change only when the previous one is committed. It must also have committed an
    /// entry of its term, or it could miss a change that another leader has begun (Ongaro, raft-dev, 2015).
    pub(super) fn changes(&self, cx: &Cx) -> Vec<Members> {
        let Config::Simple(current) = self.config(cx) else { return Vec::new() };
        let begun = self.durable.log.changes_of(self.durable.term);
        if !self.takes_writes(cx) || cx.params.membership == Membership::Fixed || begun >= cx.params.changes {
            return Vec::new();
        }
        let is_over = self.is_settled() || cx.has(Deviation::TwoChanges);
        let knows = self.has_committed() || cx.has(Deviation::ChangeBeforeCommit);
        let is_possible = |members: &Members| {
            is_over && knows && cx.is_change(current, *members) && self.have_caught_up(current, *members, cx)
        };
        Members::all(cx.params.servers).filter(is_possible).collect()
    }

    /// Whether the latest configuration in the log is committed, as far as the server knows.
    fn is_settled(&self) -> bool {
        self.durable.log.latest_config().is_none_or(|(index, _)| index <= self.commit)
    }

    /// Whether the server knows that a configuration without it is committed. It then starts no election. Until then it
    /// may have to, because the others may need its log (thesis, 4.2.2).
    pub(super) fn is_outside(&self, id: Id, raft: &Raft) -> bool {
        self.is_settled() && !self.config(raft).contains(id)
    }

    /// Whether the leader may leave a joint configuration: once it is committed (section 6).
    pub(super) fn may_leave_joint(&self, cx: &Cx) -> bool {
        let is_joint = self.leads().is_some() && matches!(self.config(cx), Config::Joint { .. });
        is_joint && !self.is_transferring() && (self.is_settled() || cx.has(Deviation::LeaveJointEarly))
    }

    /// The leader begins a change: the configuration is an entry like others.
    pub(super) fn propose_conf_change(&mut self, to: Members, cx: &mut Cx) {
        let Config::Simple(old) = self.config(cx) else { return };
        let is_joint = cx.params.membership == Membership::Joint && !cx.has(Deviation::DirectChange);
        self.reconfigure(if is_joint { Config::Joint { old, new: to } } else { Config::Simple(to) }, cx);
    }

    /// Section 6: the leader ends a change, C-new.
    pub(super) fn leave_joint(&mut self, cx: &mut Cx) {
        if let Config::Joint { new, .. } = self.config(cx) {
            self.reconfigure(Config::Simple(new), cx);
        }
    }

    fn reconfigure(&mut self, config: Config, cx: &mut Cx) {
        self.durable.log.push(Entry { term: self.durable.term, leader: cx.id(), config: Some(config) });
        self.adopt_later_config(cx);
        self.maybe_commit(cx);
        self.continue_read(cx);
    }

    /// Thesis, 4.2.2: a leader that is not in the configuration leads until that is committed.
    pub(super) fn step_down_if_removed(&mut self, cx: &Cx) {
        if self.is_outside(cx.id(), cx) && !cx.has(Deviation::RemovedLeads) {
            self.role = Status::Follower;
        }
    }
}

impl Raft {
    /// The size of a majority.
    fn majority(&self, servers: usize) -> usize {
        if self.has(Deviation::Minority) { servers / 2 } else { servers / 2 + 1 }
    }

    /// Whether the first configuration may become the second.
    fn is_change(&self, from: Members, to: Members) -> bool {
        let is_far = from.distance(to) > 1 && self.params.membership == Membership::Single;
        let is_meant = match self.params.direction {
            Direction::Any => true,
            Direction::Fewer => to.is_subset(from),
            Direction::More => from.is_subset(to),
        };
        from != to && !is_far && is_meant
    }
}
