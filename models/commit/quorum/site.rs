//! A site: it votes, and leads or follows an attempt to decide.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::Gather;
use quorate::{Id, Rename};
use serde::Serialize;

use super::{Cx, Deviation, Msg, Overdue, Role, Site};
use crate::commit::decision::{Outcome, Vote};

/// The name of the choice between Yes and No.
const WORK: &str = "work";

/// The phase of a site, with the letters of \[S82\].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Phase {
    /// `q`: it has not voted.
    Working,
    /// `w`: it has voted Yes.
    Willing,
    /// `pc` or `pa`: it has prepared this outcome.
    Prepared(Outcome),
    /// `c` or `a`.
    Decided(Outcome),
}

impl Phase {
    /// The outcome, if there is one.
    pub fn outcome(self) -> Option<Outcome> {
        match self {
            Self::Decided(outcome) => Some(outcome),
            Self::Working | Self::Willing | Self::Prepared(_) => None,
        }
    }
}

/// A site's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Record {
    /// Its phase.
    pub phase: Phase,
    /// The last election that it has joined, and its candidate (\[KD\]: Last_Elected). The first is the coordinator's.
    ///
    /// Invariant: the number never decreases.
    pub elected: (usize, Id),
    /// The election of the last attempt that it prepared (\[KD\]: Last_Attempt); 0 for none.
    pub attempted: usize,
}

/// The current task of a site.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Duty {
    /// It follows.
    None,
    /// It collects votes, and these have voted Yes.
    Voting(BTreeSet<Id>),
    /// It is a candidate. Holds the sites that have joined, including itself.
    Standing(BTreeMap<Id, Record>),
    /// It attempts an outcome. Holds the sites that have prepared it, including itself.
    Attempting(Outcome, BTreeSet<Id>),
}

impl Site {
    /// The transaction begins: the coordinator votes Yes and requests the other votes.
    fn begin(&mut self, cx: &mut Cx) {
        self.record.phase = Phase::Willing;
        self.duty = Duty::Voting(BTreeSet::new());
        cx.broadcast(cx.participant, Msg::CanCommit);
    }

    /// The state after all have voted Yes and the participants have held election 2 without the coordinator.
    fn begin_contested(&mut self, cx: &mut Cx) {
        self.record.phase = Phase::Willing;
        if cx.id() == cx.coordinator {
            return self.attempt(Outcome::Commit, cx);
        }

        let candidate = cx.participant[0];
        self.record.elected = (2, candidate);
        if cx.id() == candidate {
            self.attempt(Outcome::Abort, cx);
        }
    }

    /// A No decides abort, which is final (\[S82\]). A candidate that votes No ends its election and announces the
    /// outcome.
    fn vote(&mut self, vote: Vote, cx: &mut Cx) {
        match vote {
            Vote::Yes => self.record.phase = Phase::Willing,
            Vote::No if cx.has(Deviation::KeepStanding) => self.record.phase = Phase::Decided(Outcome::Abort),
            Vote::No => self.hear(Outcome::Abort, cx),
        }
        cx.send(cx.coordinator, Msg::Vote(vote));
    }

    /// One No aborts. With Yes from all participants, the coordinator attempts to commit.
    fn count(&mut self, vote: Vote, cx: &mut Cx) {
        let Duty::Voting(yes) = &mut self.duty else { return };
        if vote == Vote::No || cx.has(Deviation::AbortAtYes) {
            return self.decide(Outcome::Abort, cx);
        }
        yes.insert(cx.sender());
        let is_enough = cx.has(Deviation::VotesOfQuorum) && yes.len() + 1 >= cx.quorum;
        if yes.len() == cx.params.participants || is_enough {
            self.attempt(Outcome::Commit, cx);
        }
    }

    /// \[KD\], recovery: the site abandons its task and starts an election with a higher number.
    fn stand(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::AbortOnSuspicion) {
            (self.record.phase, self.duty) = (Phase::Decided(Outcome::Abort), Duty::None);
            return;
        }
        self.record.elected = (self.record.elected.0 + 1, cx.id());
        self.duty = Duty::Standing([(cx.id(), self.record)].gather());
        cx.broadcast(cx.others(cx.id()), Msg::Elect(self.record.elected.0));
        self.conclude(cx);
    }

    /// A site joins an election later than its last one, and reports its log. A decided site replies with the outcome.
    fn join(&mut self, number: usize, cx: &mut Cx) {
        if let Some(outcome) = self.record.phase.outcome() {
            return cx.reply(Msg::Decide(outcome));
        }
        if number > self.record.elected.0 {
            self.record.elected = (number, cx.sender());
            self.duty = Duty::None;
            cx.reply(Msg::Joined(self.record));
        }
    }

    /// \[KD\], decision rule: with a quorum, attempt to commit if the latest attempt was a commit, and otherwise to
    /// abort. All sites of one attempt have prepared the same outcome.
    fn conclude(&mut self, cx: &mut Cx) {
        let Duty::Standing(joined) = &self.duty else { return };
        let needed = match (cx.has(Deviation::NoQuorum), cx.has(Deviation::WaitForAll)) {
            (true, _) => 1,
            (false, true) => cx.sites,
            (false, false) => cx.quorum,
        };
        if joined.len() < needed {
            return;
        }
        let is_committable = |record: &Record| record.phase == Phase::Prepared(Outcome::Commit);
        let latest = joined.values().max_by_key(|record| record.attempted);
        let commits = if cx.has(Deviation::AnyCommittable) {
            joined.values().any(is_committable)
        } else if cx.has(Deviation::AllCommittable) {
            joined.values().all(is_committable)
        } else {
            latest.is_some_and(is_committable)
        };
        self.attempt(if commits { Outcome::Commit } else { Outcome::Abort }, cx);
    }

    /// Prepares an outcome, and asks the other sites to do the same.
    fn attempt(&mut self, outcome: Outcome, cx: &mut Cx) {
        let number = self.record.elected.0;
        (self.record.phase, self.record.attempted) = (Phase::Prepared(outcome), number);
        self.duty = Duty::Attempting(outcome, BTreeSet::from([cx.id()]));
        cx.broadcast(cx.others(cx.id()), Msg::Prepare(number, outcome));
        self.count_prepared(cx);
    }

    /// \[KD\]: a site prepares the attempt of its current election. A decided site replies with the outcome. The attempt
    /// of a later election may overtake its Elect message: the site then joins that election.
    ///
    /// Comparing numbers is enough, because each number has at most one attempt. A site joins one candidate for each
    /// number, so at most one candidate gets a quorum. A logged number is never reused, and the first belongs to the
    /// coordinator. A site that prepares has joined no later election. Any later quorum intersects the one that
    /// decided, so it reports that attempt or a later one.
    fn prepare(&mut self, number: usize, outcome: Outcome, cx: &mut Cx) {
        let (elected, _) = self.record.elected;
        let is_of_election = number == elected || number < elected && cx.has(Deviation::ObeyEarlier);
        if let Some(outcome) = self.record.phase.outcome() {
            return cx.reply(Msg::Decide(outcome));
        }
        if number > elected {
            (self.record.elected, self.duty) = ((number, cx.sender()), Duty::None);
        } else if !is_of_election || self.duty != Duty::None {
            return;
        }
        (self.record.phase, self.record.attempted) = (Phase::Prepared(outcome), number);
        cx.reply(Msg::Prepared(number));
    }

    /// Decides the outcome once a quorum has prepared it.
    fn count_prepared(&mut self, cx: &mut Cx) {
        let Duty::Attempting(outcome, prepared) = &self.duty else { return };
        let needed = match (cx.has(Deviation::NoQuorum), cx.has(Deviation::DecideEarly)) {
            (true, _) => 1,
            (false, true) => cx.quorum - 1,
            (false, false) => cx.quorum,
        };
        if prepared.len() >= needed {
            self.decide(*outcome, cx);
        }
    }

    /// A site learns the outcome. \[KD\]: the elected site forwards it to all, or those that joined it would wait
    /// forever. Its election is in its log, so it also does this after a restart.
    fn hear(&mut self, outcome: Outcome, cx: &mut Cx) {
        if self.record.elected.1 == cx.id() && !cx.has(Deviation::KeepOutcome) {
            self.decide(outcome, cx);
        } else {
            (self.record.phase, self.duty) = (Phase::Decided(outcome), Duty::None);
        }
    }

    /// Decides the outcome and sends it to all.
    fn decide(&mut self, outcome: Outcome, cx: &mut Cx) {
        self.record.phase = Phase::Decided(outcome);
        self.duty = Duty::None;
        cx.broadcast(cx.others(cx.id()), Msg::Decide(outcome));
    }

    /// Ends every step: logs the record before any message is sent, and sets the timer.
    fn finish(&self, before: Option<Record>, cx: &mut Cx) {
        let mut record = self.record;
        if cx.has(Deviation::AttemptNotLogged) && matches!(record.phase, Phase::Prepared(_)) {
            (record.phase, record.attempted) = (Phase::Willing, 0);
        }
        if before != Some(self.record) {
            cx.save_before_sending(record);
        }
        let may_stand = self.record.phase.outcome().is_none() && self.record.elected.0 <= cx.params.elections;
        match may_stand {
            true => cx.set_timer(Overdue),
            false => cx.cancel_timer(Overdue),
        }
        if self.record.phase != Phase::Working {
            cx.choose_for(WORK, []);
        }
    }
}

impl Role for Site {
    /// A site restarts as a follower. Its log covers every reply that it has sent.
    fn on_start(&mut self, cx: &mut Cx) {
        let log = cx.saved().copied();
        match log {
            Some(record) => self.record = record,
            None if cx.params.contested => self.begin_contested(cx),
            None if cx.id() == cx.coordinator => self.begin(cx),
            None => {}
        }
        self.finish(log, cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let before = self.record;
        match msg {
            Msg::CanCommit if before.phase == Phase::Working => cx.choose_for(WORK, [Vote::Yes, Vote::No]),
            Msg::CanCommit => {}
            Msg::Vote(vote) => self.count(vote, cx),
            Msg::Elect(number) => self.join(number, cx),
            Msg::Joined(record) => {
                if let Duty::Standing(joined) = &mut self.duty
                    && record.elected == before.elected
                {
                    joined.insert(cx.sender(), record);
                    self.conclude(cx);
                }
            }
            Msg::Prepare(number, outcome) => self.prepare(number, outcome, cx),
            Msg::Prepared(number) => {
                if let Duty::Attempting(_, prepared) = &mut self.duty
                    && number == before.elected.0
                {
                    prepared.insert(cx.sender());
                    self.count_prepared(cx);
                }
            }
            Msg::Decide(outcome) => {
                if before.phase.outcome().is_none() {
                    self.hear(outcome, cx);
                }
            }
        }
        self.finish(Some(before), cx);
    }

    fn on_timer(&mut self, Overdue: Overdue, cx: &mut Cx) {
        let before = self.record;
        self.stand(cx);
        self.finish(Some(before), cx);
    }

    fn on_choice(&mut self, vote: Vote, cx: &mut Cx) {
        let before = self.record;
        self.vote(vote, cx);
        self.finish(Some(before), cx);
    }
}
