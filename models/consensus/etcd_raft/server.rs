//! Which event runs which rule, and when timers may fire.

use std::borrow::Cow;

use quorate::{Actor, Id, Out};
use stateright::actor::model_timeout;

use super::deviation::Deviation;
use super::log::{Change, Entry};
use super::replication::acknowledgement;
use super::state::{Contact, Durable, Msg, Role, Server, ServerState, Timer};

impl Actor for Server {
    type Msg = Msg;
    type Timer = Timer;
    type State = ServerState;
    type Storage = Durable;
    type Random = ();

    fn on_start(&self, _: Id, storage: &Option<Durable>, out: &mut Out<Self>) -> ServerState {
        let durable = storage.clone().unwrap_or_else(|| self.bootstrap());
        let me = ServerState { durable, role: Role::Follower { has_leader: false }, contact: Contact::default() };
        self.timers(&me).into_iter().for_each(|timer| out.set_timer(timer, model_timeout()));
        me
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, ServerState>, src: Id, msg: Msg, out: &mut Out<Self>) {
        let mut me = ServerState::clone(state);
        let mut sends = Out::new();
        self.step(&mut me, src, msg, &mut sends);
        self.finish(state, &me, None, sends, out);
        *state = Cow::Owned(me);
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, ServerState>, timer: &Timer, out: &mut Out<Self>) {
        let mut me = ServerState::clone(state);
        let mut sends = Out::new();
        match *timer {
            Timer::Election => self.campaign(&mut me, &mut sends),
            Timer::Beat => self.broadcast_heartbeat(&mut me, &mut sends),
            Timer::Propose => self.propose(&mut me, None, &mut sends),
            Timer::Add(server) => self.propose(&mut me, Some(Change::Add(server)), &mut sends),
            Timer::Remove(server) => self.propose(&mut me, Some(Change::Remove(server)), &mut sends),
            Timer::Apply => self.apply_change(&mut me, &mut sends),
            Timer::PreElection => self.pre_campaign(&mut me, &mut sends),
            Timer::CheckQuorum => self.check_quorum(&mut me),
            Timer::LeaseEnd => me.contact.has_lease = false,
        }
        self.finish(state, &me, Some(*timer), sends, out);
        *state = Cow::Owned(me);
    }
}

impl Server {
    /// The first members start in term 1, with one committed entry for each of them. The others start empty.
    fn bootstrap(&self) -> Durable {
        let members = self.params.members;
        if usize::from(self.id) >= members {
            return Durable::default();
        }
        let voters = (0..members).map(Id::from).collect();
        let mut durable = Durable { term: 1, commit: members, applied: members, voters, ..Durable::default() };
        for voter in durable.voters.iter() {
            durable.log.push(Entry { term: 1, change: Some(Change::Add(voter)) });
        }
        durable
    }

    fn step(&self, me: &mut ServerState, src: Id, msg: Msg, out: &mut Out<Self>) {
        if msg.term() < me.durable.term && !matches!(msg, Msg::PreVote { .. }) {
            // With a guard, this server's requests no longer raise the term of an old leader, so this reply must.
            if self.guards.is_any_on() && matches!(msg, Msg::App { .. } | Msg::Heartbeat { .. }) {
                out.send(src, acknowledgement(me.durable.term, 0));
            }
            return;
        }
        if self.is_shielded(me, &msg) {
            return;
        }
        // These carry a term that has not begun.
        let is_tentative = matches!(msg, Msg::PreVote { .. } | Msg::PreVoteResp { reject: false, .. });
        if msg.term() > me.durable.term && !is_tentative {
            me.become_follower(msg.term());
        }
        if matches!(msg, Msg::AppResp { .. } | Msg::HeartbeatResp { .. }) {
            self.hear_voter(me, src);
        }
        match msg {
            Msg::Vote { index, log_term, .. } => self.handle_vote(me, src, (log_term, index), out),
            Msg::PreVote { term, index, log_term } => {
                out.send(src, self.answer_pre_vote(me, src, term, (log_term, index)));
            }
            Msg::VoteResp { .. } | Msg::PreVoteResp { .. } => self.poll(me, src, &msg, out),
            Msg::App { .. } | Msg::Heartbeat { .. } if me.leads().is_some() => {}
            Msg::App { index, log_term, entries, commit, .. } => {
                self.hear_leader(me);
                out.send(src, me.durable.maybe_append(index, log_term, &entries, commit));
            }
            Msg::Heartbeat { term, commit } => {
                self.hear_leader(me);
                me.durable.commit = me.durable.commit.max(commit);
                out.send(src, Msg::HeartbeatResp { term });
            }
            Msg::AppResp { reject: false, index, .. } => self.handle_acknowledgement(me, src, index, out),
            Msg::AppResp { reject: true, index, hint, log_term, .. } => {
                let hint = me.durable.log.last_possible_match(hint, log_term);
                self.handle_rejection(me, src, index, hint, out);
            }
            Msg::HeartbeatResp { .. } => self.handle_heartbeat_response(me, src, out),
        }
    }

    /// Saves, then sends, and updates the timers.
    fn finish(
        &self,
        before: &ServerState,
        me: &ServerState,
        fired: Option<Timer>,
        mut sends: Out<Self>,
        out: &mut Out<Self>,
    ) {
        if me.durable != before.durable {
            out.save(me.durable.clone());
        }
        out.append(&mut sends);
        // Timers depend on the durable state, on whether the server leads, on its contact, and on the number of heartbeats.
        if fired.is_none() && (&me.durable, me.leads(), me.contact) == (&before.durable, before.leads(), before.contact)
        {
            return;
        }
        let old = self.timers(before);
        let new = self.timers(me);
        old.iter().filter(|timer| !new.contains(timer)).for_each(|timer| out.cancel_timer(*timer));
        for timer in new.into_iter().filter(|timer| fired == Some(*timer) || !old.contains(timer)) {
            out.set_timer(timer, model_timeout());
        }
    }

    /// The timers that may fire.
    fn timers(&self, me: &ServerState) -> Vec<Timer> {
        let params = &self.params;
        let durable = &me.durable;
        let within = |count: usize, bound: usize| !params.bounded || count < bound;
        let is_voter = durable.voters.contains(self.id);
        let must_apply = durable.next_change().is_some();
        let mut timers = Vec::from_iter(must_apply.then_some(Timer::Apply));
        let Role::Leader { heartbeats, .. } = me.role else {
            let is_allowed = within(self.id.into(), params.candidates) && within(durable.term, params.elections + 1);
            let election = match self.guards.pre_vote {
                true => within(me.contact.pre_votes, self.guards.pre_votes).then_some(Timer::PreElection),
                false => Some(Timer::Election),
            };
            timers.extend(election.filter(|_| is_voter && !must_apply && is_allowed));
            timers.extend(me.contact.has_lease.then_some(Timer::LeaseEnd));
            return timers;
        };
        let log = &durable.log;
        let inherited = log.last_possible_match(log.last_index(), durable.term - 1);
        let changes = log.changes_after(inherited).len();
        let requests = log.last_index() - inherited - changes - 1;
        timers.extend(self.guards.check_quorum.then_some(Timer::CheckQuorum));
        timers.extend(within(heartbeats, params.heartbeats).then_some(Timer::Beat));
        timers.extend((is_voter && within(requests, params.requests)).then_some(Timer::Propose));
        // A new leader treats every inherited entry as a possible change.
        let is_settled = inherited <= durable.commit && log.changes_after(durable.applied).is_empty();
        if is_voter && within(changes, params.changes) && (is_settled || self.deviations.has(Deviation::TwoChanges)) {
            for server in (0..params.servers).map(Id::from) {
                if !durable.voters.contains(server) {
                    timers.push(Timer::Add(server));
                } else if durable.voters.len() > 1 {
                    timers.push(Timer::Remove(server));
                }
            }
        }
        timers
    }
}
