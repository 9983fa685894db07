//! A server: the rule for each event, and what ends every step.

use std::borrow::Cow;

use quorate::model::{Deviations, WriteAhead};
use quorate::{Actor, Id, Out};
use stateright::actor::model_timeout;

use super::config::{Config, Members};
use super::log::{Entry, Log, Term};
use super::message::Msg;
use super::state::{Durable, FollowerRead, Role, ServerState, Timer};
use super::{Deviation, Membership, Params};

/// A server, with what it knows of the cluster.
#[derive(Clone, Debug)]
pub struct Server {
    pub(super) id: Id,
    pub(super) peers: Vec<Id>,
    pub(super) params: Params,
    pub(super) deviations: Deviations<Deviation>,
    /// The initial configuration.
    pub(super) first: Config,
    /// Its state at the first start.
    pub(super) initial: ServerState,
}

impl Server {
    pub(super) fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// Whether the server, if it leads, has committed an entry of its term: only then does it know what is committed.
    pub(super) fn has_committed(&self, me: &ServerState) -> bool {
        me.durable.log.at(me.commit).map(|place| place.term) == Some(me.durable.term)
    }

    /// Whether the leader's client may send a request: it waits for each answer first.
    pub(super) fn client_is_free(&self, me: &ServerState) -> bool {
        let log = &me.durable.log;
        let is_open = |entry: &Entry| entry.term == me.durable.term && entry.config.is_none();
        let writes = (me.commit + 1..=log.len()).filter_map(|index| log.get(index)).any(|entry| is_open(&entry));
        !self.params.clients || !writes && !me.waits_to_read()
    }

    /// Sends `msg` to all other members.
    pub(super) fn broadcast(&self, me: &ServerState, msg: &Msg, out: &mut Out<Self>) {
        let config = self.config(me);
        self.peers.iter().filter(|peer| config.contains(**peer)).for_each(|peer| out.send(*peer, msg.clone()));
    }

    /// Figure 2, rules for all servers: a server that sees a later term becomes a follower in it, without a vote.
    pub(super) fn become_follower(&self, me: &mut ServerState, term: Term) {
        if me.leads().is_some() && self.breaks(Deviation::LeaderRollback) {
            me.durable.log.truncate(me.commit);
        }
        me.enter_term(term);
        // A later term does not prove that the leader is gone, so its lease may still be valid.
        me.hears_leader &= self.params.sticky;
        me.role = Role::Follower;
    }

    /// Runs the rule for a message.
    fn step(&self, me: &mut ServerState, src: Id, msg: Msg, out: &mut Out<Self>) {
        if self.ignores(me, src, &msg) {
            return;
        }
        if let Some(term) = msg.term_of_sender()
            && term > me.durable.term
        {
            self.become_follower(me, term);
        }
        self.note_contact(me, src, &msg, out);
        match msg {
            Msg::RequestVote { term, end, .. } => self.handle_vote_request(me, src, term, end, out),
            Msg::Vote { term } => self.handle_vote(me, src, term),
            Msg::RequestPreVote { term, end } => self.handle_pre_vote_request(me, src, term, end, out),
            Msg::PreVote { term } => self.handle_pre_vote(me, src, term, out),
            // Only its term matters, which was adopted above.
            Msg::Behind { .. } => {}
            Msg::Append { term, prev, entries, commit } => {
                let appended = self.handle_append_entries(me, term, prev, &entries, commit);
                out.send(src, appended);
            }
            Msg::InstallSnapshot { term, snapshot } => {
                let installed = self.handle_snapshot(me, term, &snapshot);
                out.send(src, installed);
            }
            Msg::Appended { term, matched } => self.handle_append_accepted(me, src, term, matched),
            Msg::NotAppended { term, hint } => self.handle_append_rejected(me, src, term, hint),
            Msg::Confirm { term } => self.handle_confirm(me, src, term, out),
            Msg::Confirmed { term } => self.handle_confirmed(me, src, term, out),
            Msg::RequestLease { term, round } => me.handle_lease_request(src, term, round, out),
            Msg::LeaseAck { term, round } => self.handle_lease_ack(me, src, term, round),
            Msg::RequestReadIndex { term } => self.handle_read_index_request(me, src, term, out),
            Msg::ReadIndex { term, index } => me.handle_read_index(term, index),
            Msg::TimeoutNow { term } => self.handle_timeout_now(me, term, out),
        }
    }

    /// Ends every step: continues what waited for it, saves, sends new entries, and updates the timers.
    fn finish(&self, before: &ServerState, me: &mut ServerState, out: &mut Out<Self>) {
        self.maybe_send_timeout_now(me, out);
        self.maybe_answer_follower_read(me);
        self.store_committed_config(me);
        let on_disk = self.on_disk(me);
        let was_on_disk = self.on_disk(before);
        if on_disk != was_on_disk {
            self.save(&on_disk, out);
        }
        self.replicate(before, me, out);
        self.set_timers(me, out);
    }

    /// The durable state that is on the disk. With `parallel_write` the end of a leader's log may be missing.
    fn on_disk(&self, me: &ServerState) -> Durable {
        let mut durable = me.durable.clone();
        durable.log.truncate(self.written(me));
        durable
    }

    /// Up to which index the server's log is on its disk.
    pub(super) fn written(&self, me: &ServerState) -> usize {
        match &me.role {
            Role::Leader { matched, .. } if self.params.parallel_write => {
                matched[usize::from(self.id)].max(me.durable.snapshot)
            }
            _ => me.durable.log.len(),
        }
    }

    /// The leader's disk has written all of its log (thesis, 10.2.1).
    fn write_log(&self, me: &mut ServerState) {
        me.role.has_written(self.id, me.durable.log.len());
        self.maybe_commit(me);
    }

    fn save(&self, durable: &Durable, out: &mut Out<Self>) {
        let mut saved = durable.clone();
        if self.breaks(Deviation::VoteNotPersisted) {
            saved.voted_for = None;
        }
        if self.breaks(Deviation::TermNotPersisted) {
            (saved.term, saved.voted_for) = (0, None);
        }
        if self.breaks(Deviation::LogNotPersisted) {
            (saved.log, saved.snapshot) = (Log::default(), 0);
        }
        self.sync_before_sending(out);
        out.save_before_sending(saved);
    }

    /// Section 5.1: a server repeats requests that were not answered.
    fn resend(&self, me: &ServerState, out: &mut Out<Self>) {
        if let Some(FollowerRead::Asked(leader)) = me.follower_read {
            out.send(leader, Msg::RequestReadIndex { term: me.durable.term });
        }
        match &me.role {
            Role::Follower => {}
            Role::PreCandidate { .. } => self.request_pre_votes(me, out),
            Role::Candidate { .. } => self.request_votes(me, out),
            Role::Leader { .. } => {
                self.broadcast_append(me, out);
                if me.waits_to_read() {
                    self.request_confirmations(me, out);
                }
            }
        }
    }

    fn set_timers(&self, me: &ServerState, out: &mut Out<Self>) {
        let election = match self.params.sticky {
            true => self.may_campaign(me) && !me.hears_leader,
            false => self.may_campaign(me) || me.hears_leader,
        };
        let has_requests = me.role != Role::Follower || matches!(me.follower_read, Some(FollowerRead::Asked(_)));
        let mut timers = vec![
            (Timer::Election, election),
            (Timer::Request, self.may_propose(me)),
            (Timer::Compact, self.may_compact(me)),
            (Timer::Read, self.params.reads && self.may_read(me)),
            (Timer::Resend, has_requests && self.params.resends),
            (Timer::Write, self.written(me) < me.durable.log.len()),
            (Timer::CheckQuorum, self.params.check_quorum && me.leads().is_some()),
            (Timer::Lease, self.may_request_lease(me)),
            (Timer::FollowerRead, self.may_read_as_follower(me)),
            (Timer::Dispatch, me.is_dispatching),
        ];
        if self.params.transfer {
            timers.extend(self.peers.iter().map(|peer| (Timer::Transfer(*peer), self.may_transfer(me, *peer))));
            timers.push((Timer::AbortTransfer, me.is_transferring()));
        }
        if !me.hears_leader {
            out.cancel_timer(Timer::Silence);
        }
        if self.params.membership != Membership::Fixed {
            let changes = self.changes(me);
            let all = Members::all(self.peers.len() + 1);
            timers.extend(all.map(|members| (Timer::Change(members), changes.contains(&members))));
            timers.push((Timer::LeaveJoint, self.may_leave_joint(me)));
        }
        for (timer, is_set) in timers {
            // The main thread does nothing else until it has appended an accepted entry.
            match is_set && (timer == Timer::Dispatch || !me.is_dispatching) {
                true => out.set_timer(timer, model_timeout()),
                false => out.cancel_timer(timer),
            }
        }
    }
}

impl Actor for Server {
    type Msg = Msg;
    type Timer = Timer;
    type State = ServerState;
    type Storage = Durable;
    type Random = ();

    /// A server restarts as a follower, with its term, vote, log and snapshot (section 5.5).
    fn on_start(&self, _: Id, storage: &Option<Durable>, out: &mut Out<Self>) -> ServerState {
        let Some(durable) = storage else {
            self.save(&self.initial.durable, out);
            self.broadcast_append(&self.initial, out);
            if let Some((to, late)) = self.params.start.in_flight(self.id) {
                out.send(to, late);
            }
            self.restart_silence(&self.initial, out);
            self.set_timers(&self.initial, out);
            return self.initial.clone();
        };
        let me = ServerState {
            durable: durable.clone(),
            commit: durable.snapshot,
            hears_leader: self.waits_after_restart(),
            config: self.recovered_config(durable),
            follower_read: self.params.is_reader(self.id).then_some(FollowerRead::Closed),
            ..ServerState::default()
        };
        self.restart_silence(&me, out);
        self.set_timers(&me, out);
        me
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, ServerState>, src: Id, msg: Msg, out: &mut Out<Self>) {
        let mut me = ServerState::clone(state);
        // Only heartbeats bypass the main thread. Other messages wait until it has appended its entry.
        if me.is_dispatching && !msg.is_heartbeat() {
            self.dispatch(&mut me);
        }
        self.step(&mut me, src, msg, out);
        self.finish(state, &mut me, out);
        *state = Cow::Owned(me);
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, ServerState>, timer: &Timer, out: &mut Out<Self>) {
        let mut me = ServerState::clone(state);
        match timer {
            Timer::Election => self.on_election_timeout(&mut me, out),
            Timer::Request => self.propose(&mut me),
            Timer::Compact => self.compact(&mut me),
            Timer::Change(members) => self.propose_conf_change(&mut me, *members, out),
            Timer::LeaveJoint => self.leave_joint(&mut me, out),
            Timer::Read => self.read_index(&mut me, None, out),
            Timer::Resend => self.resend(&me, out),
            Timer::Write => self.write_log(&mut me),
            Timer::Silence => me.forget_leader(),
            Timer::CheckQuorum => self.check_quorum(&mut me),
            Timer::Lease => self.request_lease(&mut me, out),
            Timer::FollowerRead => me.read_as_follower(out),
            Timer::Transfer(target) => me.begin_transfer(*target),
            Timer::AbortTransfer => me.abort_transfer(),
            Timer::Dispatch => self.dispatch(&mut me),
        }
        self.finish(state, &mut me, out);
        *state = Cow::Owned(me);
    }
}

/// Adds `server` to a sorted list, unless it is there.
pub(super) fn insert_sorted(servers: &mut Vec<Id>, server: Id) {
    if let Err(place) = servers.binary_search(&server) {
        servers.insert(place, server);
    }
}
