//! A server: its state, elections, and the rules of a secondary.

use quorate::model::{Deviations, Ids, WriteAhead};
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::message::{Config, Msg, Position, Term, Timer};
use super::{Deviation, Params};

/// The commands that a server can issue. Its random choice is the next set of members.
pub type Commands = quorate::model::Commands<Msg, Timer, Ids, Durable>;

/// A server and its settings.
#[derive(Clone, Debug)]
pub struct Server {
    pub(super) id: Id,
    /// All other servers, members or not.
    pub(super) peers: Vec<Id>,
    pub(super) params: Params,
    pub(super) deviations: Deviations<Deviation>,
}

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

/// A server's state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub struct ServerState {
    /// The state that survives a crash.
    pub durable: Durable,
    /// Its role in the current term.
    pub role: Role,
}

/// The role of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Role {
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

quorate::roles! {
    /// A node of the replica set.
    #[derive(Clone, Debug)]
    pub enum Member {
        /// A server.
        Server(Server),
    }

    /// A node's state.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    #[serde(untagged)]
    pub enum State {
        /// The state of a server.
        Server(ServerState),
    }
}

impl ServerState {
    /// `UpdateTerms`: a server that learns of a later term becomes a secondary in it.
    pub(super) fn update_term(&mut self, term: Term) {
        if term > self.durable.term {
            (self.durable.term, self.role) = (term, Role::Secondary);
        }
    }
}

impl Server {
    pub(super) fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// `IsNewerConfig`.
    fn is_newer(&self, config: Config, than: Config) -> bool {
        match self.breaks(Deviation::VersionOnly) {
            true => config.version > than.version,
            false => (config.term, config.version) > (than.term, than.version),
        }
    }

    /// `CanVoteForConfig` and `CanVoteForOplog`.
    fn can_vote(&self, me: &Durable, term: Term, config: Config, last: Position) -> bool {
        let is_config_ok = !self.is_newer(me.config, config) || self.breaks(Deviation::VoteIgnoresConfig);
        let is_log_ok = last >= Position::last(&me.log) || self.breaks(Deviation::VoteIgnoresLog);
        term > me.term && is_config_ok && is_log_ok
    }

    fn campaign(&self, me: &mut ServerState, out: &mut Out<Commands>) {
        me.durable.term += 1;
        me.role = Role::Candidate(Ids::EMPTY);
        let Durable { term, config, ref log } = me.durable;
        let voters = self.peers.iter().filter(|peer| config.members.contains(**peer));
        out.broadcast(voters, &Msg::RequestVote(term, config, Position::last(log)));
        self.on_vote(me, self.id, term, out);
    }

    fn on_vote(&self, me: &mut ServerState, src: Id, term: Term, out: &mut Out<Commands>) {
        if let Role::Candidate(votes) = &mut me.role
            && term == me.durable.term
        {
            *votes = votes.with(src);
            if me.durable.config.is_quorum(*votes) {
                self.become_primary(me, out);
            }
        }
    }

    /// `SendConfig`: a server installs any newer configuration, even from a deposed primary. That ends a candidacy,
    /// because the votes were for the old configuration.
    fn on_heartbeat(&self, me: &mut ServerState, src: Id, term: Term, config: Config, out: &mut Out<Commands>) {
        me.update_term(term);
        let installs = self.is_newer(config, me.durable.config) && !matches!(me.role, Role::Primary(_));
        if installs {
            (me.durable.config, me.role) = (config, Role::Secondary);
        }
        if installs || term == me.durable.term && !self.is_newer(me.durable.config, config) {
            out.send(src, Msg::Installed(me.durable.term, config));
        }
    }

    /// `RollbackEntries` and `GetEntries`: a server copies any more recent log, even from a deposed primary. Unlike in
    /// Raft, it is the term in the reply that keeps such a primary from committing.
    fn on_oplog(&self, me: &mut ServerState, src: Id, term: Term, log: Vec<Term>, out: &mut Out<Commands>) {
        me.update_term(term);
        let last = Position::last(&log);
        if last > Position::last(&me.durable.log) && !matches!(me.role, Role::Primary(_)) {
            me.durable.log = log;
            out.send(src, Msg::UpdatePosition(me.durable.term, last));
        }
    }

    /// Whether a message can never have an effect. A server's term, configuration and log position only grow.
    pub(super) fn is_stale(&self, me: &Durable, role: &Role, msg: &Msg) -> bool {
        let is_secondary = *role == Role::Secondary;
        match *msg {
            Msg::RequestVote(term, config, last) => !self.can_vote(me, term, config, last),
            Msg::Vote(term) => term < me.term || term == me.term && !matches!(role, Role::Candidate(_)),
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

    fn initial_config(&self) -> Config {
        Config { term: 0, version: 0, members: (0..self.params.members).map(Id::from).collect() }
    }

    /// Ends every step: commits, saves, and offers the next election, write and reconfiguration.
    fn finish(&self, before: Option<&Durable>, me: &mut ServerState, out: &mut Out<Commands>) {
        me.advance_commit();
        let Durable { term, config, ref log } = me.durable;
        if before != Some(&me.durable) {
            let saved = if self.breaks(Deviation::ForgetConfig) { self.initial_config() } else { config };
            out.save_before_sending(Durable { term, config: saved, log: log.clone() });
        }

        let is_electable = config.members.contains(self.id) && usize::from(self.id) < self.params.candidates;
        let written = log.iter().filter(|entry| **entry == term).count();
        let timers = [
            (Timer::Election, is_electable && term < self.params.terms),
            (Timer::Write, matches!(me.role, Role::Primary(_)) && written < self.params.entries),
        ];
        for (timer, is_set) in timers {
            match is_set {
                true => out.set_timer(timer, model_timeout()),
                false => out.cancel_timer(timer),
            }
        }
        out.choose_random("members", self.next_members(me));
    }
}

impl quorate::model::Role for Server {
    type Commands = Commands;
    type State = ServerState;

    fn on_start(&self, id: Id, saved: Option<&Durable>, out: &mut Out<Commands>) -> ServerState {
        let initial = || Durable { term: 1, config: self.initial_config(), log: Vec::new() };
        let mut me = ServerState { durable: saved.cloned().unwrap_or_else(initial), role: Role::Secondary };
        if saved.is_none() && id == Id::from(0) {
            self.become_primary(&mut me, out);
        }
        self.finish(saved, &mut me, out);
        me
    }

    fn on_msg(&self, _: Id, me: &mut ServerState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        let before = me.durable.clone();
        match msg {
            Msg::RequestVote(term, config, last) => {
                if self.can_vote(&me.durable, term, config, last) {
                    me.update_term(term);
                    out.send(src, Msg::Vote(term));
                }
            }
            Msg::Vote(term) => self.on_vote(me, src, term, out),
            Msg::Heartbeat(term, config) => self.on_heartbeat(me, src, term, config, out),
            Msg::Installed(term, config) => self.on_installed(me, src, term, config),
            Msg::Oplog(term, log) => self.on_oplog(me, src, term, log, out),
            Msg::UpdatePosition(term, last) => self.on_position(me, src, term, last),
        }
        self.finish(Some(&before), me, out);
    }

    fn on_timeout(&self, _: Id, me: &mut ServerState, timer: &Timer, out: &mut Out<Commands>) {
        let before = me.durable.clone();
        match timer {
            Timer::Election => self.campaign(me, out),
            Timer::Write => self.write(me, out),
        }
        self.finish(Some(&before), me, out);
    }

    fn on_random(&self, _: Id, me: &mut ServerState, members: &Ids, out: &mut Out<Commands>) {
        let before = me.durable.clone();
        self.reconfigure(me, *members, out);
        self.finish(Some(&before), me, out);
    }
}
