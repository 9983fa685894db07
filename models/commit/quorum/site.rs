//! A site: it votes, and leads or follows an attempt to decide.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{Deviations, Gather, WriteAhead};
use quorate::{Actor, Id, Out, Rename};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::{Deviation, Msg, QuorumCommit};
use crate::commit::decision::{Outcome, Vote};

/// The name of the choice between Yes and No.
const WORK: &str = "work";

/// A site.
#[derive(Clone, Debug)]
pub struct Site {
    /// Its id.
    pub me: Id,
    /// All other sites.
    pub others: Vec<Id>,
    /// The size of a quorum.
    pub quorum: usize,
    /// The number of the last election.
    pub last_election: usize,
    /// Whether the run starts with two open attempts.
    pub contested: bool,
    /// The active deviations.
    pub deviations: Deviations<Deviation>,
}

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

/// A site's state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct SiteState {
    /// A copy of its log.
    pub record: Record,
    /// Its task as a candidate.
    pub duty: Duty,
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

/// The timeout at which a site suspects the others and starts an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Overdue;

impl Site {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    fn coordinates(&self) -> bool {
        self.me == Id::from(QuorumCommit::COORDINATOR)
    }

    /// The transaction begins: the coordinator votes Yes and requests the other votes.
    fn begin(&self, out: &mut Out<Self>) -> SiteState {
        let phase = if self.coordinates() { Phase::Willing } else { Phase::Working };
        let record = Record { phase, elected: (1, Id::from(QuorumCommit::COORDINATOR)), attempted: 0 };
        if !self.coordinates() {
            return SiteState { record, duty: Duty::None };
        }
        out.broadcast(&self.others, &Msg::CanCommit);
        SiteState { record, duty: Duty::Voting(BTreeSet::new()) }
    }

    /// The state after all have voted Yes and the participants have held election 2 without the coordinator.
    fn begin_contested(&self, out: &mut Out<Self>) -> SiteState {
        let (elected, outcome) = match self.coordinates() {
            true => ((1, self.me), Outcome::Commit),
            false => ((2, Id::from(1)), Outcome::Abort),
        };
        let mut state = SiteState { record: Record { phase: Phase::Willing, elected, attempted: 0 }, duty: Duty::None };
        if elected.1 == self.me {
            self.attempt(&mut state, outcome, out);
        }
        state
    }

    /// A No decides abort, which is final (\[S82\]). A candidate that votes No ends its election and announces the
    /// outcome.
    fn vote(&self, state: &mut SiteState, vote: Vote, out: &mut Out<Self>) {
        match vote {
            Vote::Yes => state.record.phase = Phase::Willing,
            Vote::No if self.breaks(Deviation::KeepStanding) => state.record.phase = Phase::Decided(Outcome::Abort),
            Vote::No => self.hear(state, Outcome::Abort, out),
        }
        out.send(Id::from(QuorumCommit::COORDINATOR), Msg::Vote(vote));
    }

    /// One No aborts. With Yes from all participants, the coordinator attempts to commit.
    fn count(&self, state: &mut SiteState, src: Id, vote: Vote, out: &mut Out<Self>) {
        let Duty::Voting(yes) = &mut state.duty else { return };
        if vote == Vote::No || self.breaks(Deviation::AbortAtYes) {
            return self.decide(state, Outcome::Abort, out);
        }
        yes.insert(src);
        let is_enough = self.breaks(Deviation::VotesOfQuorum) && yes.len() + 1 >= self.quorum;
        if yes.len() == self.others.len() || is_enough {
            self.attempt(state, Outcome::Commit, out);
        }
    }

    /// \[KD\], recovery: the site abandons its task and starts an election with a higher number.
    fn stand(&self, state: &mut SiteState, out: &mut Out<Self>) {
        if self.breaks(Deviation::AbortOnSuspicion) {
            (state.record.phase, state.duty) = (Phase::Decided(Outcome::Abort), Duty::None);
            return;
        }
        state.record.elected = (state.record.elected.0 + 1, self.me);
        state.duty = Duty::Standing([(self.me, state.record)].gather());
        out.broadcast(&self.others, &Msg::Elect(state.record.elected.0));
        self.conclude(state, out);
    }

    /// A site joins an election later than its last one, and reports its log. A decided site replies with the outcome.
    fn join(&self, state: &mut SiteState, src: Id, number: usize, out: &mut Out<Self>) {
        if let Some(outcome) = state.record.phase.outcome() {
            return out.send(src, Msg::Decide(outcome));
        }
        if number > state.record.elected.0 {
            state.record.elected = (number, src);
            state.duty = Duty::None;
            out.send(src, Msg::Joined(state.record));
        }
    }

    /// \[KD\], decision rule: with a quorum, attempt to commit if the latest attempt was a commit, and otherwise to
    /// abort. All sites of one attempt have prepared the same outcome.
    fn conclude(&self, state: &mut SiteState, out: &mut Out<Self>) {
        let Duty::Standing(joined) = &state.duty else { return };
        let needed = match (self.breaks(Deviation::NoQuorum), self.breaks(Deviation::WaitForAll)) {
            (true, _) => 1,
            (false, true) => self.others.len() + 1,
            (false, false) => self.quorum,
        };
        if joined.len() < needed {
            return;
        }
        let is_committable = |record: &Record| record.phase == Phase::Prepared(Outcome::Commit);
        let latest = joined.values().max_by_key(|record| record.attempted);
        let commits = if self.breaks(Deviation::AnyCommittable) {
            joined.values().any(is_committable)
        } else if self.breaks(Deviation::AllCommittable) {
            joined.values().all(is_committable)
        } else {
            latest.is_some_and(is_committable)
        };
        self.attempt(state, if commits { Outcome::Commit } else { Outcome::Abort }, out);
    }

    /// Prepares an outcome, and asks the other sites to do the same.
    fn attempt(&self, state: &mut SiteState, outcome: Outcome, out: &mut Out<Self>) {
        let number = state.record.elected.0;
        (state.record.phase, state.record.attempted) = (Phase::Prepared(outcome), number);
        state.duty = Duty::Attempting(outcome, BTreeSet::from([self.me]));
        out.broadcast(&self.others, &Msg::Prepare(number, outcome));
        self.count_prepared(state, out);
    }

    /// \[KD\]: a site prepares the attempt of its current election. A decided site replies with the outcome. The attempt
    /// of a later election may overtake its Elect message: the site then joins that election.
    ///
    /// Comparing numbers is enough, because each number has at most one attempt. A site joins one candidate for each
    /// number, so at most one candidate gets a quorum. A logged number is never reused, and the first belongs to the
    /// coordinator. A site that prepares has joined no later election. Any later quorum intersects the one that
    /// decided, so it reports that attempt or a later one.
    fn prepare(&self, state: &mut SiteState, src: Id, number: usize, outcome: Outcome, out: &mut Out<Self>) {
        let (elected, _) = state.record.elected;
        let is_of_election = number == elected || number < elected && self.breaks(Deviation::ObeyEarlier);
        if let Some(outcome) = state.record.phase.outcome() {
            return out.send(src, Msg::Decide(outcome));
        }
        if number > elected {
            (state.record.elected, state.duty) = ((number, src), Duty::None);
        } else if !is_of_election || state.duty != Duty::None {
            return;
        }
        (state.record.phase, state.record.attempted) = (Phase::Prepared(outcome), number);
        out.send(src, Msg::Prepared(number));
    }

    /// Decides the outcome once a quorum has prepared it.
    fn count_prepared(&self, state: &mut SiteState, out: &mut Out<Self>) {
        let Duty::Attempting(outcome, prepared) = &state.duty else { return };
        let needed = match (self.breaks(Deviation::NoQuorum), self.breaks(Deviation::DecideEarly)) {
            (true, _) => 1,
            (false, true) => self.quorum - 1,
            (false, false) => self.quorum,
        };
        if prepared.len() >= needed {
            self.decide(state, *outcome, out);
        }
    }

    /// A site learns the outcome. \[KD\]: the elected site forwards it to all, or those that joined it would wait
    /// forever. Its election is in its log, so it also does this after a restart.
    fn hear(&self, state: &mut SiteState, outcome: Outcome, out: &mut Out<Self>) {
        if state.record.elected.1 == self.me && !self.breaks(Deviation::KeepOutcome) {
            self.decide(state, outcome, out);
        } else {
            (state.record.phase, state.duty) = (Phase::Decided(outcome), Duty::None);
        }
    }

    /// Decides the outcome and sends it to all.
    fn decide(&self, state: &mut SiteState, outcome: Outcome, out: &mut Out<Self>) {
        state.record.phase = Phase::Decided(outcome);
        state.duty = Duty::None;
        out.broadcast(&self.others, &Msg::Decide(outcome));
    }

    /// Ends every step: logs the record before any message is sent, and sets the timer.
    fn finish(&self, before: Option<Record>, state: &SiteState, out: &mut Out<Self>) {
        let mut record = state.record;
        if self.breaks(Deviation::AttemptNotLogged) && matches!(record.phase, Phase::Prepared(_)) {
            (record.phase, record.attempted) = (Phase::Willing, 0);
        }
        if before != Some(state.record) {
            out.save_before_sending(record);
        }
        let may_stand = state.record.phase.outcome().is_none() && state.record.elected.0 < self.last_election;
        match may_stand {
            true => out.set_timer(Overdue, model_timeout()),
            false => out.cancel_timer(Overdue),
        }
        if state.record.phase != Phase::Working {
            out.remove_random(WORK);
        }
    }
}

impl Actor for Site {
    type Msg = Msg;
    type Timer = Overdue;
    type State = SiteState;
    type Storage = Record;
    type Random = Vote;

    /// A site restarts as a follower. Its log covers every reply that it has sent.
    fn on_start(&self, _: Id, log: &Option<Record>, out: &mut Out<Self>) -> SiteState {
        let state = match log {
            None if self.contested => self.begin_contested(out),
            None => self.begin(out),
            Some(record) => SiteState { record: *record, duty: Duty::None },
        };
        self.finish(*log, &state, out);
        state
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, SiteState>, src: Id, msg: Msg, out: &mut Out<Self>) {
        let state = state.to_mut();
        let before = state.record;
        match msg {
            Msg::CanCommit if before.phase == Phase::Working => out.choose_random(WORK, vec![Vote::Yes, Vote::No]),
            Msg::CanCommit => {}
            Msg::Vote(vote) => self.count(state, src, vote, out),
            Msg::Elect(number) => self.join(state, src, number, out),
            Msg::Joined(record) => {
                if let Duty::Standing(joined) = &mut state.duty
                    && record.elected == before.elected
                {
                    joined.insert(src, record);
                    self.conclude(state, out);
                }
            }
            Msg::Prepare(number, outcome) => self.prepare(state, src, number, outcome, out),
            Msg::Prepared(number) => {
                if let Duty::Attempting(_, prepared) = &mut state.duty
                    && number == before.elected.0
                {
                    prepared.insert(src);
                    self.count_prepared(state, out);
                }
            }
            Msg::Decide(outcome) => {
                if before.phase.outcome().is_none() {
                    self.hear(state, outcome, out);
                }
            }
        }
        self.finish(Some(before), state, out);
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, SiteState>, Overdue: &Overdue, out: &mut Out<Self>) {
        let state = state.to_mut();
        let before = state.record;
        self.stand(state, out);
        self.finish(Some(before), state, out);
    }

    fn on_random(&self, _: Id, state: &mut Cow<'_, SiteState>, vote: &Vote, out: &mut Out<Self>) {
        let state = state.to_mut();
        let before = state.record;
        self.vote(state, *vote, out);
        self.finish(Some(before), state, out);
    }
}
