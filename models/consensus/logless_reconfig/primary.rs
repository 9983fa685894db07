//! The rules of a primary: writing, committing and reconfiguring.

use quorate::Id;
use quorate::model::Ids;

use super::{Config, Cx, Deviation, Msg, Position, Progress, Server, Status, Term};

impl Progress {
    /// The servers that have the entry of this term at `index`, or a later one.
    fn holders(&self, index: usize) -> Ids {
        (0..self.matched.len()).filter(|server| self.matched[*server] >= index).map(Id::from).collect()
    }
}

impl Server {
    /// `CommitEntry`: a primary commits an entry of its term that a majority of the current members has.
    pub(super) fn advance_commit(&mut self) {
        let Status::Primary(progress) = &mut self.role else { return };
        while self.durable.config.is_quorum(progress.holders(progress.commit + 1)) {
            progress.commit += 1;
        }
    }

    /// `BecomeLeader`: the new term makes its configuration newer than any unfinished change of an earlier primary.
    pub(super) fn become_primary(&mut self, cx: &mut Cx) {
        if !cx.has(Deviation::KeepConfigTerm) {
            self.durable.config.term = self.durable.term;
        }
        let matched = vec![0; cx.params.servers];
        self.role = Status::Primary(Progress { installed: Ids::EMPTY.with(cx.id()), matched, commit: 0 });
        cx.broadcast(cx.peers(), Msg::Heartbeat(self.durable.term, self.durable.config));
    }

    /// `ClientRequest`.
    pub(super) fn write(&mut self, cx: &mut Cx) {
        let term = self.durable.term;
        self.durable.log.push(term);
        cx.broadcast(cx.peers(), Msg::Oplog(term, self.durable.log.clone()));
        self.on_position(cx.id(), term, Position::last(&self.durable.log), cx);
    }

    /// Records a server's copy of an entry. A reply from a later term deposes the primary instead.
    pub(super) fn on_position(&mut self, src: Id, term: Term, last: Position, cx: &Cx) {
        if !cx.has(Deviation::CommitIgnoresTerm) {
            self.update_term(term);
        }
        if let Status::Primary(progress) = &mut self.role
            && last.term == self.durable.term
        {
            let matched = &mut progress.matched[usize::from(src)];
            *matched = last.index.max(*matched);
        }
    }

    /// Records a member's copy of the configuration. `TermQuorumCheck`: only replies from the primary's term count.
    pub(super) fn on_installed(&mut self, term: Term, config: Config, cx: &Cx) {
        if !cx.has(Deviation::NoTermQuorum) {
            self.update_term(term);
        }
        if let Status::Primary(progress) = &mut self.role
            && term >= self.durable.term
            && config == self.durable.config
            && config.members.contains(cx.sender())
            && config.version < cx.params.changes
        {
            progress.installed = progress.installed.with(cx.sender());
        }
    }

    /// `ConfigQuorumCheck` and `OplogCommitment`. Entries that a primary has inherited may be committed, so it
    /// must first commit an entry of its own.
    fn can_reconfigure(&self, cx: &Cx) -> bool {
        let Status::Primary(progress) = &self.role else { return false };
        let config = self.durable.config;
        let is_installed = config.is_quorum(progress.installed) || cx.has(Deviation::NoConfigQuorum);
        let is_committed = match progress.commit {
            0 => self.durable.log.iter().all(|entry| *entry == self.durable.term),
            commit => config.is_quorum(progress.holders(commit)),
        };
        is_installed && (is_committed || cx.has(Deviation::NoOplogCommitment))
    }

    /// The member sets that the server may change to now: they include itself, and differ by one server.
    pub(super) fn next_members(&self, cx: &Cx) -> Vec<Ids> {
        let Config { version, members, .. } = self.durable.config;
        if version >= cx.params.changes || !self.can_reconfigure(cx) {
            return Vec::new();
        }
        let peers = cx.peers();
        let mut sets = vec![Ids::EMPTY.with(cx.id())];
        for peer in &peers {
            sets = sets.into_iter().flat_map(|set| [set, set.with(*peer)]).collect();
        }
        sets.retain(|set| {
            let changed = peers.iter().filter(|peer| set.contains(**peer) != members.contains(**peer)).count();
            changed == 1 || changed > 1 && cx.has(Deviation::ChangeMany)
        });
        sets
    }

    /// `Reconfig`: the new configuration takes effect at once.
    pub(super) fn reconfigure(&mut self, members: Ids, cx: &mut Cx) {
        let Status::Primary(progress) = &mut self.role else { return };
        progress.installed = Ids::EMPTY.with(cx.id());
        self.durable.config = Config { term: self.durable.term, version: self.durable.config.version + 1, members };
        cx.broadcast(cx.peers(), Msg::Heartbeat(self.durable.term, self.durable.config));
    }
}
