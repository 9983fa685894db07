//! A server: its state, elections, and the rules of a secondary.

use quorate::Id;
use quorate::model::Ids;
use serde::Serialize;

use super::{Config, Cx, Deviation, LoglessReconfig, Msg, Position, Role, Server, Term, Timer};

/// The state that survives a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub struct Durable {
    /// The current term. The server votes only in later ones.
    pub term: Term,
    /// The newest configuration that it knows.
    pub config: Config,
    /// The term of each entry of its oplog.
    pub log: Vec<Term>,
}

/// The role of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Status {
    /// It copies configurations and logs.
    Secondary,
    /// It has the votes of these servers, including itself.
    Candidate(Ids),
    /// It writes entries and configurations.
    Primary(Progress),
}

/// What a primary knows about the servers, including itself.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub struct Progress {
    /// The servers that have reported the current configuration in this term.
    pub installed: Ids,
    /// The index of the last entry of this term that each server has reported, by server; 0 for none.
    pub matched: Vec<usize>,
    /// The index of the last entry committed in this term; 0 for none.
    pub commit: usize,
}

impl Role for Server {
    /// At the first start, server 0 has won the election of term 1.
    fn on_start(&mut self, cx: &mut Cx) {
        match cx.saved() {
            Some(durable) => self.durable.clone_from(durable),
            None if cx.index() == 0 => self.become_primary(cx),
            None => {}
        }
        self.finish(cx.saved(), cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let before = self.durable.clone();
        match msg {
            Msg::RequestVote(term, config, last) => self.on_request_vote(term, config, last, cx),
            Msg::Vote(term) => self.on_vote(cx.sender(), term, cx),
            Msg::Heartbeat(term, config) => self.on_heartbeat(term, config, cx),
            Msg::Installed(term, config) => self.on_installed(term, config, cx),
            Msg::Oplog(term, log) => self.on_oplog(term, log, cx),
            Msg::UpdatePosition(term, last) => self.on_position(cx.sender(), term, last, cx),
        }
        self.finish(Some(&before), cx);
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        let before = self.durable.clone();
        match timer {
            Timer::Election => self.campaign(cx),
            Timer::Write => self.write(cx),
        }
        self.finish(Some(&before), cx);
    }

    fn on_choice(&mut self, members: Ids, cx: &mut Cx) {
        let before = self.durable.clone();
        self.reconfigure(members, cx);
        self.finish(Some(&before), cx);
    }
}

impl Server {
    /// `UpdateTerms`: a server that learns of a later term becomes a secondary in it.
    pub(super) fn update_term(&mut self, term: Term) {
        if term > self.durable.term {
            (self.durable.term, self.role) = (term, Status::Secondary);
        }
    }

    /// A member runs for election in the next term, and votes for itself.
    fn campaign(&mut self, cx: &mut Cx) {
        self.durable.term += 1;
        self.role = Status::Candidate(Ids::EMPTY);
        let Durable { term, config, ref log } = self.durable;
        let voters = cx.peers().into_iter().filter(|peer| config.members.contains(*peer));
        cx.broadcast(voters, Msg::RequestVote(term, config, Position::last(log)));
        self.on_vote(cx.id(), term, cx);
    }

    /// A server votes by entering the candidate's term, so it votes once in each.
    fn on_request_vote(&mut self, term: Term, config: Config, last: Position, cx: &mut Cx) {
        if cx.can_vote(&self.durable, term, config, last) {
            self.update_term(term);
            cx.reply(Msg::Vote(term));
        }
    }

    /// A candidate with the votes of a majority of its members becomes the primary.
    fn on_vote(&mut self, src: Id, term: Term, cx: &mut Cx) {
        if let Status::Candidate(votes) = &mut self.role
            && term == self.durable.term
        {
            *votes = votes.with(src);
            if self.durable.config.is_quorum(*votes) {
                self.become_primary(cx);
            }
        }
    }

    /// `SendConfig`: a server installs any newer configuration, even from a deposed primary. That ends a candidacy,
    /// because the votes were for the old configuration.
    fn on_heartbeat(&mut self, term: Term, config: Config, cx: &mut Cx) {
        self.update_term(term);
        let installs = cx.is_newer(config, self.durable.config) && !matches!(self.role, Status::Primary(_));
        if installs {
            (self.durable.config, self.role) = (config, Status::Secondary);
        }
        if installs || term == self.durable.term && !cx.is_newer(self.durable.config, config) {
            cx.reply(Msg::Installed(self.durable.term, config));
        }
    }

    /// `RollbackEntries` and `GetEntries`: a server copies any more recent log, even from a deposed primary. Unlike in
    /// Raft, it is the term in the reply that keeps such a primary from committing.
    fn on_oplog(&mut self, term: Term, log: Vec<Term>, cx: &mut Cx) {
        self.update_term(term);
        let last = Position::last(&log);
        if last > Position::last(&self.durable.log) && !matches!(self.role, Status::Primary(_)) {
            self.durable.log = log;
            cx.reply(Msg::UpdatePosition(self.durable.term, last));
        }
    }

    /// Ends every step: commits, saves, and offers the next election, write and reconfiguration.
    fn finish(&mut self, before: Option<&Durable>, cx: &mut Cx) {
        self.advance_commit();
        let Durable { term, config, ref log } = self.durable;
        if before != Some(&self.durable) {
            let saved = if cx.has(Deviation::ForgetConfig) { cx.initial_config() } else { config };
            cx.save_before_sending(Durable { term, config: saved, log: log.clone() });
        }

        let is_electable = config.members.contains(cx.id()) && cx.index() < cx.params.candidates;
        let written = log.iter().filter(|entry| **entry == term).count();
        let timers = [
            (Timer::Election, is_electable && term < cx.params.terms),
            (Timer::Write, matches!(self.role, Status::Primary(_)) && written < cx.params.entries),
        ];
        for (timer, is_set) in timers {
            match is_set {
                true => cx.set_timer(timer),
                false => cx.cancel_timer(timer),
            }
        }
        cx.choose_for("members", self.next_members(cx));
    }
}

impl LoglessReconfig {
    /// `IsNewerConfig`.
    fn is_newer(&self, config: Config, than: Config) -> bool {
        match self.has(Deviation::VersionOnly) {
            true => config.version > than.version,
            false => (config.term, config.version) > (than.term, than.version),
        }
    }

    /// `CanVoteForConfig` and `CanVoteForOplog`.
    fn can_vote(&self, me: &Durable, term: Term, config: Config, last: Position) -> bool {
        let is_config_ok = !self.is_newer(me.config, config) || self.has(Deviation::VoteIgnoresConfig);
        let is_log_ok = last >= Position::last(&me.log) || self.has(Deviation::VoteIgnoresLog);
        term > me.term && is_config_ok && is_log_ok
    }

    /// Whether a message can never have an effect. A server's term, configuration and log position only grow.
    pub(super) fn has_no_effect(&self, me: &Durable, role: &Status, msg: &Msg) -> bool {
        let is_secondary = *role == Status::Secondary;
        match *msg {
            Msg::RequestVote(term, config, last) => !self.can_vote(me, term, config, last),
            Msg::Vote(term) => term < me.term || term == me.term && !matches!(role, Status::Candidate(_)),
            Msg::Heartbeat(term, config) if term < me.term => !self.is_newer(config, me.config),
            Msg::Heartbeat(term, config) => term == me.term && self.is_newer(me.config, config),
            Msg::Oplog(term, ref log) => term <= me.term && Position::last(log) <= Position::last(&me.log),
            Msg::Installed(term, config) => {
                term < me.term || term == me.term && (is_secondary || self.is_newer(me.config, config))
            }
            Msg::UpdatePosition(term, last) => {
                term < me.term || term == me.term && (is_secondary || last.term < me.term)
            }
        }
    }

    pub(super) fn initial_config(&self) -> Config {
        Config { term: 0, version: 0, members: (0..self.params.members).map(Id::from).collect() }
    }
}
