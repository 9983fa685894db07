//! A server: the rule for each event, and what ends every step.

use quorate::Id;

use super::disk::LOG;
use super::{
    Cx, Deviation, Durable, Entry, FollowerRead, Log, Members, Membership, Msg, Raft, Role, Server, Status, Term, Timer,
};

impl Role for Server {
    fn on_start(&mut self, cx: &mut Cx) {
        match cx.saved() {
            None => self.begin(cx),
            Some(durable) => self.restart(durable, cx),
        }
        self.restart_silence(cx);
        self.set_timers(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let before = self.clone();
        // Only heartbeats bypass the main thread. Other messages wait until it has appended its entry.
        if self.is_dispatching && !msg.is_heartbeat() {
            self.dispatch(cx);
        }
        self.step(msg, cx);
        self.finish(&before, cx);
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        let before = self.clone();
        match timer {
            Timer::Election => self.on_election_timeout(cx),
            Timer::Request => self.propose(cx),
            Timer::Compact => self.compact(cx),
            Timer::Change(members) => self.propose_conf_change(members, cx),
            Timer::LeaveJoint => self.leave_joint(cx),
            Timer::Read => self.read_index(None, cx),
            Timer::Resend => self.resend(cx),
            Timer::Write => self.write_log(cx),
            Timer::Silence => self.forget_leader(),
            Timer::CheckQuorum => self.check_quorum(cx),
            Timer::Lease => self.request_lease(cx),
            Timer::FollowerRead => self.read_as_follower(cx),
            Timer::Transfer(target) => self.begin_transfer(target),
            Timer::AbortTransfer => self.abort_transfer(),
            Timer::Dispatch => self.dispatch(cx),
        }
        self.finish(&before, cx);
    }

    fn on_tick(&mut self, _: &Raft) {
        self.tick();
    }
}

impl Server {
    /// Whether the server, if it leads, has committed an entry of its term: only then does it know what is committed.
    pub(super) fn has_committed(&self) -> bool {
        self.durable.log.at(self.commit).map(|place| place.term) == Some(self.durable.term)
    }

    /// Whether the leader's client may send a request: it waits for each answer first.
    pub(super) fn client_is_free(&self, raft: &Raft) -> bool {
        let log = &self.durable.log;
        let is_open = |entry: &Entry| entry.term == self.durable.term && entry.config.is_none();
        let writes = (self.commit + 1..=log.len()).filter_map(|index| log.get(index)).any(|entry| is_open(&entry));
        !raft.params.clients || !writes && !self.waits_to_read()
    }

    /// Sends `msg` to all other members.
    pub(super) fn broadcast(&self, msg: Msg, cx: &mut Cx) {
        let config = self.config(cx);
        cx.broadcast(cx.peers().into_iter().filter(|peer| config.contains(*peer)), msg);
    }

    /// Figure 2, rules for all servers: a server that sees a later term becomes a follower in it, without a vote.
    pub(super) fn become_follower(&mut self, term: Term, cx: &Cx) {
        if self.leads().is_some() && cx.has(Deviation::LeaderRollback) {
            self.durable.log.truncate(self.commit);
        }
        self.enter_term(term);
        // A later term does not prove that the leader is gone, so its lease may still be valid.
        self.hears_leader &= cx.params.sticky;
        self.role = Status::Follower;
    }

    /// The first start: saves the state in which the run starts, and sends the messages that are in flight there.
    fn begin(&self, cx: &mut Cx) {
        Self::save(&self.durable, cx);
        self.broadcast_append(cx);
        if let Some((to, late)) = cx.params.start.in_flight(cx.id()) {
            cx.send(to, late);
        }
    }

    /// Section 5.5: a server restarts as a follower, with its term, vote, log and snapshot.
    fn restart(&mut self, durable: &Durable, cx: &Cx) {
        *self = Self {
            durable: durable.clone(),
            commit: durable.snapshot,
            hears_leader: cx.waits_after_restart(),
            config: cx.recovered_config(durable),
            follower_read: cx.params.is_reader(cx.id()).then_some(FollowerRead::Closed),
            ..Self::default()
        };
    }

    /// Runs the rule for a message.
    fn step(&mut self, msg: Msg, cx: &mut Cx) {
        if self.ignores(&msg, cx) {
            return;
        }
        if let Some(term) = msg.term_of_sender()
            && term > self.durable.term
        {
            self.become_follower(term, cx);
        }
        self.note_contact(&msg, cx);
        match msg {
            Msg::RequestVote { term, end, .. } => self.handle_vote_request(term, end, cx),
            Msg::Vote { term } => self.handle_vote(term, cx),
            Msg::RequestPreVote { term, end } => self.handle_pre_vote_request(term, end, cx),
            Msg::PreVote { term } => self.handle_pre_vote(term, cx),
            // Only its term matters, which was adopted above.
            Msg::Behind { .. } => {}
            Msg::Append { term, prev, entries, commit } => {
                let appended = self.handle_append_entries(term, prev, &entries, commit, cx);
                cx.reply(appended);
            }
            Msg::InstallSnapshot { term, snapshot } => {
                let installed = self.handle_snapshot(term, &snapshot, cx);
                cx.reply(installed);
            }
            Msg::Appended { term, matched } => self.handle_append_accepted(term, matched, cx),
            Msg::NotAppended { term, hint } => self.handle_append_rejected(term, hint, cx),
            Msg::Confirm { term } => self.handle_confirm(term, cx),
            Msg::Confirmed { term } => self.handle_confirmed(term, cx),
            Msg::RequestLease { term, round } => self.handle_lease_request(term, round, cx),
            Msg::LeaseAck { term, round } => self.handle_lease_ack(term, round, cx),
            Msg::RequestReadIndex { term } => self.handle_read_index_request(term, cx),
            Msg::ReadIndex { term, index } => self.handle_read_index(term, index),
            Msg::TimeoutNow { term } => self.handle_timeout_now(term, cx),
        }
    }

    /// Ends every step: continues what waited for it, saves, sends new entries, and updates the timers.
    fn finish(&mut self, before: &Self, cx: &mut Cx) {
        self.maybe_send_timeout_now(cx);
        self.maybe_answer_follower_read(cx);
        self.store_committed_config(cx);
        let on_disk = self.on_disk(cx);
        let was_on_disk = before.on_disk(cx);
        if on_disk != was_on_disk {
            Self::save(&on_disk, cx);
        }
        self.replicate(before, cx);
        self.set_timers(cx);
    }

    /// The durable state that is on the disk. With `parallel_write` the end of a leader's log may be missing.
    fn on_disk(&self, cx: &Cx) -> Durable {
        let mut durable = self.durable.clone();
        durable.log.truncate(self.written(cx));
        durable
    }

    /// Up to which index the server's log is on its disk.
    pub(super) fn written(&self, cx: &Cx) -> usize {
        match &self.role {
            Status::Leader { matched, .. } if cx.params.parallel_write => {
                matched[usize::from(cx.id())].max(self.durable.snapshot)
            }
            _ => self.durable.log.len(),
        }
    }

    /// The leader's disk has written all of its log (thesis, 10.2.1).
    fn write_log(&mut self, cx: &Cx) {
        self.role.has_written(cx.id(), self.durable.log.len());
        self.maybe_commit(cx);
    }

    /// Figure 2, "persistent state": saves it and syncs the log, before the messages of the step are sent.
    fn save(durable: &Durable, cx: &mut Cx) {
        let mut saved = durable.clone();
        if cx.has(Deviation::VoteNotPersisted) {
            saved.voted_for = None;
        }
        if cx.has(Deviation::TermNotPersisted) {
            (saved.term, saved.voted_for) = (0, None);
        }
        if cx.has(Deviation::LogNotPersisted) {
            (saved.log, saved.snapshot) = (Log::default(), 0);
        }
        if !cx.has(Deviation::LogNotSynced) {
            cx.sync_before_sending(LOG.name);
        }
        cx.save_before_sending(saved);
    }

    /// Section 5.1: a server repeats requests that were not answered.
    fn resend(&self, cx: &mut Cx) {
        if let Some(FollowerRead::Asked(leader)) = self.follower_read {
            cx.send(leader, Msg::RequestReadIndex { term: self.durable.term });
        }
        match &self.role {
            Status::Follower => {}
            Status::PreCandidate { .. } => self.request_pre_votes(cx),
            Status::Candidate { .. } => self.request_votes(cx),
            Status::Leader { .. } => {
                self.broadcast_append(cx);
                if self.waits_to_read() {
                    self.request_confirmations(cx);
                }
            }
        }
    }

    fn set_timers(&self, cx: &mut Cx) {
        let election = match cx.params.sticky {
            true => self.may_campaign(cx) && !self.hears_leader,
            false => self.may_campaign(cx) || self.hears_leader,
        };
        let has_requests = self.role != Status::Follower || matches!(self.follower_read, Some(FollowerRead::Asked(_)));
        let mut timers = vec![
            (Timer::Election, election),
            (Timer::Request, self.may_propose(cx)),
            (Timer::Compact, self.may_compact(cx)),
            (Timer::Read, cx.params.reads && self.may_read(cx)),
            (Timer::Resend, has_requests && cx.params.resends),
            (Timer::Write, self.written(cx) < self.durable.log.len()),
            (Timer::CheckQuorum, cx.params.check_quorum && self.leads().is_some()),
            (Timer::Lease, self.may_request_lease(cx)),
            (Timer::FollowerRead, self.may_read_as_follower(cx)),
            (Timer::Dispatch, self.is_dispatching),
        ];
        if cx.params.transfer {
            timers.extend(cx.peers().into_iter().map(|peer| (Timer::Transfer(peer), self.may_transfer(peer, cx))));
            timers.push((Timer::AbortTransfer, self.is_transferring()));
        }
        if !self.hears_leader {
            cx.cancel_timer(Timer::Silence);
        }
        if cx.params.membership != Membership::Fixed {
            let changes = self.changes(cx);
            let all = Members::all(cx.params.servers);
            timers.extend(all.map(|members| (Timer::Change(members), changes.contains(&members))));
            timers.push((Timer::LeaveJoint, self.may_leave_joint(cx)));
        }
        for (timer, is_set) in timers {
            // The main thread does nothing else until it has appended an accepted entry.
            match is_set && (timer == Timer::Dispatch || !self.is_dispatching) {
                true => cx.set_timer(timer),
                false => cx.cancel_timer(timer),
            }
        }
    }
}

/// Adds `server` to a sorted list, unless it is there.
pub(super) fn insert_sorted(servers: &mut Vec<Id>, server: Id) {
    if let Err(place) = servers.binary_search(&server) {
        servers.insert(place, server);
    }
}
