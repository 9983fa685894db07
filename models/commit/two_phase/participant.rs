//! A participant: it votes, and once it has voted Yes it may only wait and ask.

use std::collections::BTreeSet;

use quorate::model::{Deviations, Role};
use quorate::{Id, Out, Rename};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::{Commands, Deviation, Msg, Outcome, Overdue, Pick, Record, Sizes, Vote};

/// The name of the choice between Yes and No.
const WORK: &str = "work";

/// A participant of one transaction.
#[derive(Clone, Debug)]
pub struct Participant {
    /// The coordinator.
    pub coordinator: Id,
    /// The other participants.
    pub peers: BTreeSet<Id>,
    /// How often it queries, and which nodes.
    pub sizes: Sizes,
    /// The active deviations.
    pub deviations: Deviations<Deviation>,
}

/// The state of a participant.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum ParticipantState {
    /// It has not voted, and may still abort on its own. Invariant: its log says nothing.
    Working,
    /// It has voted Yes and is uncertain. Invariant: its log says `Prepared`.
    Prepared {
        /// How often it may still ask for the outcome.
        queries_left: usize,
        /// The peers that have asked it for the outcome: it answers them when it knows the outcome.
        #[serde(skip_serializing_if = "BTreeSet::is_empty")]
        asked_by: BTreeSet<Id>,
    },
    /// It knows the outcome. Invariant: its log says the same.
    Decided(Outcome),
}

impl Role for Participant {
    type Commands = Commands;
    type State = ParticipantState;

    /// Starts, or recovers from the log (\[BHG\] 7.4, recovery). Without a logged vote it may still abort, and does so if
    /// its work is lost. After a Yes it must query. Otherwise it knows the outcome.
    fn on_start(&self, _: Id, log: Option<&Record>, out: &mut Out<Commands>) -> ParticipantState {
        match log {
            None => {
                if self.sizes.lost_work {
                    out.save(Record::Begun);
                }
                self.work(out)
            }
            Some(Record::Begun) if self.breaks(Deviation::VoteForLostWork) => self.work(out),
            Some(Record::Begun) => {
                out.save(Record::Abort);
                ParticipantState::Decided(Outcome::Abort)
            }
            Some(Record::Prepared) => {
                self.send_queries(out);
                self.wait_for_outcome(self.sizes.queries, BTreeSet::new(), out)
            }
            Some(Record::Commit) => ParticipantState::Decided(Outcome::Commit),
            Some(Record::Abort) => ParticipantState::Decided(Outcome::Abort),
            Some(Record::Start | Record::End) => unreachable!("only the coordinator writes them"),
        }
    }

    fn on_msg(&self, _: Id, state: &mut ParticipantState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        match msg {
            Msg::Prepare => self.prepare(state, out),
            Msg::Commit => self.learn(state, src, Outcome::Commit, out),
            Msg::Abort => self.learn(state, src, Outcome::Abort, out),
            Msg::Query => self.answer_peer(state, src, out),
            Msg::Undecided => self.ask_later(state, out),
            Msg::Yes | Msg::No | Msg::Ack => {}
        }
    }

    fn on_timeout(&self, _: Id, state: &mut ParticipantState, timer: &Overdue, out: &mut Out<Commands>) {
        match timer {
            Overdue::Prepare => self.give_up(state, out),
            Overdue::Outcome => self.ask(state, out),
            Overdue::Votes | Overdue::Acks => {}
        }
    }

    fn on_random(&self, _: Id, state: &mut ParticipantState, pick: &Pick, out: &mut Out<Commands>) {
        let Pick::Vote(vote) = *pick else { unreachable!("a participant chooses only its vote") };
        self.vote(state, vote, out);
    }
}

impl Participant {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    fn work(&self, out: &mut Out<Commands>) -> ParticipantState {
        out.set_timer(Overdue::Prepare, model_timeout());
        ParticipantState::Working
    }

    /// Asked to vote, it does its work; one that has aborted on its own votes No (\[BHG\] 7.4, step 2).
    fn prepare(&self, state: &ParticipantState, out: &mut Out<Commands>) {
        match state {
            ParticipantState::Working => {
                out.choose_random(WORK, vec![Pick::Vote(Vote::Yes), Pick::Vote(Vote::No)]);
            }
            ParticipantState::Decided(Outcome::Abort) => out.send(self.coordinator, Msg::No),
            ParticipantState::Prepared { .. } | ParticipantState::Decided(Outcome::Commit) => {}
        }
    }

    /// The vote is in the log before it is sent (\[BHG\] 7.4, step 2; \[GL06\] section 3: RMPrepare).
    fn vote(&self, state: &mut ParticipantState, vote: Vote, out: &mut Out<Commands>) {
        out.cancel_timer(Overdue::Prepare);
        match vote {
            Vote::Yes => {
                if !self.breaks(Deviation::NoPreparedLog) {
                    out.save(Record::Prepared);
                }
                out.send(self.coordinator, Msg::Yes);
                *state = self.wait_for_outcome(self.sizes.queries, BTreeSet::new(), out);
            }
            Vote::No => {
                if !self.breaks(Deviation::NoAbortLog) {
                    out.save(Record::Abort);
                }
                out.send(self.coordinator, Msg::No);
                *state = ParticipantState::Decided(Outcome::Abort);
            }
        }
    }

    /// A participant that has not voted may abort on its own (\[BHG\] 7.4, timeout actions; \[GL06\] section 3:
    /// RMChooseToAbort).
    fn give_up(&self, state: &mut ParticipantState, out: &mut Out<Commands>) {
        if *state == ParticipantState::Working {
            self.decide(state, Outcome::Abort, out);
        }
    }

    /// A participant that has voted Yes may not decide on its own: it asks (\[BHG\] 7.4, timeout actions).
    fn ask(&self, state: &mut ParticipantState, out: &mut Out<Commands>) {
        let ParticipantState::Prepared { queries_left, asked_by } = state.clone() else { return };
        if self.breaks(Deviation::CommitOnTimeout) {
            return self.decide(state, Outcome::Commit, out);
        }
        if self.breaks(Deviation::AbortAfterYes) {
            return self.decide(state, Outcome::Abort, out);
        }
        self.send_queries(out);
        *state = self.wait_for_outcome(queries_left - 1, asked_by, out);
    }

    /// The participant asked before there was an outcome, and will ask once more. If it has also asked its peers, it
    /// need not: they send the outcome when they know it.
    fn ask_later(&self, state: &mut ParticipantState, out: &mut Out<Commands>) {
        if let ParticipantState::Prepared { queries_left, asked_by } = state.clone()
            && !self.sizes.cooperative
        {
            *state = self.wait_for_outcome((queries_left + 1).min(self.sizes.queries), asked_by, out);
        }
    }

    fn send_queries(&self, out: &mut Out<Commands>) {
        out.send(self.coordinator, Msg::Query);
        if self.sizes.cooperative {
            out.broadcast(&self.peers, &Msg::Query);
        }
    }

    fn wait_for_outcome(
        &self,
        queries_left: usize,
        asked_by: BTreeSet<Id>,
        out: &mut Out<Commands>,
    ) -> ParticipantState {
        if queries_left > 0 {
            out.set_timer(Overdue::Outcome, model_timeout());
        }
        ParticipantState::Prepared { queries_left, asked_by }
    }

    /// Handles an outcome. An uncertain participant applies it. Every copy from the coordinator is acknowledged (\[BHG\]
    /// 7.4, step 4; \[G78\]).
    fn learn(&self, state: &mut ParticipantState, src: Id, outcome: Outcome, out: &mut Out<Commands>) {
        let obeyed = match (&*state, outcome) {
            (ParticipantState::Prepared { .. }, _) | (ParticipantState::Working, Outcome::Abort) => true,
            (ParticipantState::Working, Outcome::Commit) => self.breaks(Deviation::CommitWithoutPrepare),
            (ParticipantState::Decided(Outcome::Commit), Outcome::Abort) => {
                self.breaks(Deviation::AbortOverridesCommit)
            }
            (ParticipantState::Decided(_), _) => false,
        };
        if obeyed {
            self.decide(state, outcome, out);
        }
        if src == self.coordinator && *state == ParticipantState::Decided(outcome) {
            out.send(self.coordinator, Msg::Ack);
        }
    }

    /// The outcome is in the log before it is acknowledged (\[G78\]).
    fn decide(&self, state: &mut ParticipantState, outcome: Outcome, out: &mut Out<Commands>) {
        if outcome == Outcome::Abort || !self.breaks(Deviation::NoCommitLog) {
            out.save(Record::of(outcome));
        }
        out.cancel_timer(Overdue::Prepare);
        out.cancel_timer(Overdue::Outcome);
        out.remove_random(WORK);
        if let ParticipantState::Prepared { asked_by, .. } = &*state {
            out.broadcast(asked_by, &Msg::told(outcome));
        }
        *state = ParticipantState::Decided(outcome);
    }

    /// Cooperative termination (\[BHG\] 7.4): answers a peer's query. A decided participant sends the outcome. One that
    /// has not voted aborts first. An uncertain one answers when it learns the outcome.
    fn answer_peer(&self, state: &mut ParticipantState, src: Id, out: &mut Out<Commands>) {
        match state {
            ParticipantState::Working => {
                self.decide(state, Outcome::Abort, out);
                out.send(src, Msg::Abort);
            }
            ParticipantState::Prepared { asked_by, .. } => {
                asked_by.insert(src);
            }
            ParticipantState::Decided(outcome) => out.send(src, Msg::told(*outcome)),
        }
    }
}
