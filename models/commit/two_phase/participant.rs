//! A participant: it votes, and once it has voted Yes it may only wait and ask.

use std::collections::BTreeSet;

use quorate::{Id, Rename};
use serde::Serialize;

use super::{Choice, Cx, Deviation, Msg, Outcome, Record, Role, Timer, Vote};

/// The name of the choice between Yes and No.
const WORK: &str = "work";

/// The state of a participant.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Participant {
    /// It has not voted, and may still abort on its own. Invariant: its log is empty, or says `Begun`.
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
    /// Starts, or recovers from the log (\[BHG\] 7.4, recovery). Without a logged vote it may still abort, and does so if
    /// its work is lost. After a Yes it must query. Otherwise it knows the outcome.
    fn on_start(&mut self, cx: &mut Cx) {
        match cx.saved() {
            None => {
                if cx.params.lost_work {
                    cx.save(Record::Begun);
                }
                cx.set_timer(Timer::Prepare);
            }
            Some(Record::Begun) if cx.has(Deviation::VoteForLostWork) => cx.set_timer(Timer::Prepare),
            Some(Record::Begun) => {
                cx.save(Record::Abort);
                *self = Self::Decided(Outcome::Abort);
            }
            Some(Record::Prepared) => {
                send_queries(cx);
                self.wait_for_outcome(cx.params.queries, BTreeSet::new(), cx);
            }
            Some(Record::Commit) => *self = Self::Decided(Outcome::Commit),
            Some(Record::Abort) => *self = Self::Decided(Outcome::Abort),
            Some(Record::Start | Record::End) => unreachable!("only the coordinator writes them"),
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Prepare => self.prepare(cx),
            Msg::Commit => self.learn(Outcome::Commit, cx),
            Msg::Abort => self.learn(Outcome::Abort, cx),
            Msg::Query => self.answer_peer(cx),
            Msg::Undecided => self.ask_later(cx),
            Msg::Yes | Msg::No | Msg::Ack => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Prepare => self.give_up(cx),
            Timer::Outcome => self.ask(cx),
            Timer::Votes | Timer::Acks => {}
        }
    }

    fn on_choice(&mut self, choice: Choice, cx: &mut Cx) {
        let Choice::Vote(vote) = choice else { unreachable!("a participant chooses only its vote") };
        self.vote(vote, cx);
    }
}

impl Participant {
    /// Asked to vote, it does its work; one that has aborted on its own votes No (\[BHG\] 7.4, step 2).
    fn prepare(&self, cx: &mut Cx) {
        match self {
            Self::Working => {
                cx.choose_for(WORK, [Choice::Vote(Vote::Yes), Choice::Vote(Vote::No)]);
            }
            Self::Decided(Outcome::Abort) => cx.send(cx.coordinator, Msg::No),
            Self::Prepared { .. } | Self::Decided(Outcome::Commit) => {}
        }
    }

    /// The vote is in the log before it is sent (\[BHG\] 7.4, step 2; \[GL06\] section 3: RMPrepare).
    fn vote(&mut self, vote: Vote, cx: &mut Cx) {
        cx.cancel_timer(Timer::Prepare);
        match vote {
            Vote::Yes => {
                if !cx.has(Deviation::NoPreparedLog) {
                    cx.save(Record::Prepared);
                }
                cx.send(cx.coordinator, Msg::Yes);
                self.wait_for_outcome(cx.params.queries, BTreeSet::new(), cx);
            }
            Vote::No => {
                if !cx.has(Deviation::NoAbortLog) {
                    cx.save(Record::Abort);
                }
                cx.send(cx.coordinator, Msg::No);
                *self = Self::Decided(Outcome::Abort);
            }
        }
    }

    /// A participant that has not voted may abort on its own (\[BHG\] 7.4, timeout actions; \[GL06\] section 3:
    /// RMChooseToAbort).
    fn give_up(&mut self, cx: &mut Cx) {
        if *self == Self::Working {
            self.decide(Outcome::Abort, cx);
        }
    }

    /// A participant that has voted Yes may not decide on its own: it asks (\[BHG\] 7.4, timeout actions).
    fn ask(&mut self, cx: &mut Cx) {
        let Self::Prepared { queries_left, asked_by } = self.clone() else { return };
        if cx.has(Deviation::CommitOnTimeout) {
            return self.decide(Outcome::Commit, cx);
        }
        if cx.has(Deviation::AbortAfterYes) {
            return self.decide(Outcome::Abort, cx);
        }
        send_queries(cx);
        self.wait_for_outcome(queries_left - 1, asked_by, cx);
    }

    /// The participant asked before there was an outcome, and will ask once more. If it has also asked its peers, it
    /// need not: they send the outcome when they know it.
    fn ask_later(&mut self, cx: &mut Cx) {
        if let Self::Prepared { queries_left, asked_by } = self.clone()
            && !cx.params.cooperative
        {
            self.wait_for_outcome((queries_left + 1).min(cx.params.queries), asked_by, cx);
        }
    }

    fn wait_for_outcome(&mut self, queries_left: usize, asked_by: BTreeSet<Id>, cx: &mut Cx) {
        if queries_left > 0 {
            cx.set_timer(Timer::Outcome);
        }
        *self = Self::Prepared { queries_left, asked_by };
    }

    /// Handles an outcome. An uncertain participant applies it. Every copy from the coordinator is acknowledged (\[BHG\]
    /// 7.4, step 4; \[G78\]).
    fn learn(&mut self, outcome: Outcome, cx: &mut Cx) {
        let obeyed = match (&*self, outcome) {
            (Self::Prepared { .. }, _) | (Self::Working, Outcome::Abort) => true,
            (Self::Working, Outcome::Commit) => cx.has(Deviation::CommitWithoutPrepare),
            (Self::Decided(Outcome::Commit), Outcome::Abort) => cx.has(Deviation::AbortOverridesCommit),
            (Self::Decided(_), _) => false,
        };
        if obeyed {
            self.decide(outcome, cx);
        }
        if cx.sender() == cx.coordinator && *self == Self::Decided(outcome) {
            cx.send(cx.coordinator, Msg::Ack);
        }
    }

    /// The outcome is in the log before it is acknowledged (\[G78\]).
    fn decide(&mut self, outcome: Outcome, cx: &mut Cx) {
        if outcome == Outcome::Abort || !cx.has(Deviation::NoCommitLog) {
            cx.save(Record::of(outcome));
        }
        cx.cancel_timer(Timer::Prepare);
        cx.cancel_timer(Timer::Outcome);
        cx.choose_for(WORK, []);
        if let Self::Prepared { asked_by, .. } = &*self {
            cx.broadcast(asked_by, Msg::told(outcome));
        }
        *self = Self::Decided(outcome);
    }

    /// Cooperative termination (\[BHG\] 7.4): answers a peer's query. A decided participant sends the outcome. One that
    /// has not voted aborts first. An uncertain one answers when it learns the outcome.
    fn answer_peer(&mut self, cx: &mut Cx) {
        match self {
            Self::Working => {
                self.decide(Outcome::Abort, cx);
                cx.reply(Msg::Abort);
            }
            Self::Prepared { asked_by, .. } => {
                asked_by.insert(cx.sender());
            }
            Self::Decided(outcome) => cx.reply(Msg::told(*outcome)),
        }
    }
}

fn send_queries(cx: &mut Cx) {
    cx.send(cx.coordinator, Msg::Query);
    if cx.params.cooperative {
        cx.broadcast(cx.peers(), Msg::Query);
    }
}
