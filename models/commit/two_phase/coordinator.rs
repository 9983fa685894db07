//! The coordinator: it collects the votes, decides, and sends its outcome until all have it.

use std::collections::BTreeSet;

use quorate::model::{Deviations, Disk, Role, SaveCompletion, SaveOutcome};
use quorate::{Id, Out, Rename};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::{Commands, Deviation, Msg, Multicast, Outcome, Overdue, Pick, Record, Sizes, Vote};

/// The name of the choice of the next receiver.
const NEXT: &str = "next";

/// The name of the choice of the coordinator's own vote.
const WORK: &str = "work";

/// The coordinator of one transaction.
#[derive(Clone, Debug)]
pub struct Coordinator {
    /// The participants. Invariant: not empty.
    pub participants: BTreeSet<Id>,
    /// How often it repeats, how it multicasts, whether it forgets.
    pub sizes: Sizes,
    /// The active deviations.
    pub deviations: Deviations<Deviation>,
}

/// The stage of the coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum CoordinatorState {
    /// It collects votes. Invariant: its log says `Start`.
    Voting {
        /// The participants that have voted Yes. Invariant: not all participants, since with the last of them it
        /// decides, unless its own vote is open.
        yes: BTreeSet<Id>,
        /// The participants that were not yet sent Prepare.
        unsent: BTreeSet<Id>,
    },
    /// It sends its outcome. Invariant: its log says the same.
    Decided {
        /// Its decision.
        outcome: Outcome,
        /// The participants that were not yet sent the outcome in this round.
        unsent: BTreeSet<Id>,
        /// The participants that have not acknowledged the outcome since the coordinator started.
        unacked: BTreeSet<Id>,
        /// How many more rounds there may be.
        resends_left: usize,
    },
    /// It has forgotten the transaction. Invariant: its log says `End`, and every participant's log has an outcome.
    Ended,
    /// It waits for the write of its commit record. Invariant: its log says `Start`.
    Committing,
}

impl CoordinatorState {
    /// The remaining receivers and the message of the current multicast.
    fn sending(&mut self) -> Option<(&mut BTreeSet<Id>, Msg)> {
        match self {
            Self::Voting { unsent, .. } => Some((unsent, Msg::Prepare)),
            Self::Decided { unsent, outcome, .. } => Some((unsent, Msg::told(*outcome))),
            Self::Ended | Self::Committing => None,
        }
    }
}

impl Role for Coordinator {
    type Commands = Commands;
    type State = CoordinatorState;

    fn on_start(&self, _: Id, log: Option<&Record>, out: &mut Out<Commands>) -> CoordinatorState {
        self.start(log.copied(), out)
    }

    fn on_msg(&self, _: Id, state: &mut CoordinatorState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        match msg {
            Msg::Yes => self.count(state, src, Vote::Yes, out),
            Msg::No => self.count(state, src, Vote::No, out),
            Msg::Query => self.answer(state, src, out),
            Msg::Ack => self.note_ack(state, src, out),
            Msg::Prepare | Msg::Commit | Msg::Abort | Msg::Undecided => {}
        }
    }

    fn on_timeout(&self, _: Id, state: &mut CoordinatorState, timer: &Overdue, out: &mut Out<Commands>) {
        match timer {
            Overdue::Votes => self.give_up(state, out),
            Overdue::Acks => self.resend(state, out),
            Overdue::Prepare | Overdue::Outcome => {}
        }
    }

    fn on_random(&self, _: Id, state: &mut CoordinatorState, pick: &Pick, out: &mut Out<Commands>) {
        match *pick {
            Pick::SendTo(to) => send_next(state, to, out),
            // All others have voted Yes, and the coordinator votes itself ([BHG] 7.4, step 3). Its vote is its
            // decision, so that it needs no record of its own.
            Pick::Vote(Vote::Yes) => *state = self.decide(Outcome::Commit, out),
            Pick::Vote(Vote::No) => *state = self.decide(Outcome::Abort, out),
            Pick::Logged(write) => *state = self.finish_commit(write, out),
        }
    }
}

impl Coordinator {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// Starts, or recovers from the log.
    fn start(&self, log: Option<Record>, out: &mut Out<Commands>) -> CoordinatorState {
        match log {
            None => self.begin(out),
            Some(Record::Start) => self.presume(out),
            Some(Record::Commit) => self.resend_outcome(Outcome::Commit, out),
            Some(Record::Abort) => self.resend_outcome(Outcome::Abort, out),
            Some(Record::End) => CoordinatorState::Ended,
            Some(Record::Begun | Record::Prepared) => unreachable!("only participants write them"),
        }
    }

    /// Phase 1 begins: the coordinator records that it starts, and asks all to vote ([BHG] 7.4, step 1).
    fn begin(&self, out: &mut Out<Commands>) -> CoordinatorState {
        out.save(Record::Start);
        let yes = BTreeSet::new();
        self.multicast(CoordinatorState::Voting { yes, unsent: self.participants.clone() }, out)
    }

    /// Phase 2 begins: with the last Yes it decides to commit, with the first No to abort ([BHG] 7.4, step 3;
    /// [GL06] section 3: TMCommit, TMAbort).
    fn count(&self, state: &mut CoordinatorState, src: Id, vote: Vote, out: &mut Out<Commands>) {
        let CoordinatorState::Voting { yes, .. } = state else { return };
        let for_commit = vote == Vote::Yes || self.breaks(Deviation::IgnoreNo);
        if !for_commit {
            *state = self.decide(Outcome::Abort, out);
            return;
        }
        yes.insert(src);
        let all = self.participants.len();
        let needed = if self.breaks(Deviation::MajorityVotes) { all / 2 + 1 } else { all };
        if yes.len() >= needed && self.sizes.coordinator_votes && !self.breaks(Deviation::NoOwnVote) {
            out.choose_random(WORK, vec![Pick::Vote(Vote::Yes), Pick::Vote(Vote::No)]);
        } else if yes.len() >= needed {
            *state = self.decide(Outcome::Commit, out);
        } else if self.breaks(Deviation::DecideEarly) {
            *state = self.decide(Outcome::Abort, out);
        }
    }

    /// A coordinator that lacks votes for too long aborts ([BHG] 7.4, timeout actions).
    fn give_up(&self, state: &mut CoordinatorState, out: &mut Out<Commands>) {
        if matches!(state, CoordinatorState::Voting { .. }) {
            *state = self.decide(Outcome::Abort, out);
        }
    }

    /// Logs the outcome, then sends it ([G78]; [BHG] 7.4, step 3).
    fn decide(&self, outcome: Outcome, out: &mut Out<Commands>) -> CoordinatorState {
        out.cancel_timer(Overdue::Votes);
        out.remove_random(WORK);
        if !self.breaks(Deviation::NoDecisionLog) {
            if outcome == Outcome::Commit && self.sizes.fallible_commit {
                out.try_save(Record::Commit, Pick::Logged);
                return CoordinatorState::Committing;
            }
            out.save(Record::of(outcome));
        }
        self.send_outcome(outcome, self.participants.clone(), out)
    }

    /// The write of the commit record has ended. If it is in doubt, the transaction may be committed, so the
    /// coordinator recovers from its log before it sends anything.
    fn finish_commit(&self, write: SaveCompletion<Record>, out: &mut Out<Commands>) -> CoordinatorState {
        let all = self.participants.clone();
        match write.finish(out) {
            SaveOutcome::Done => self.send_outcome(Outcome::Commit, all, out),
            _ if self.breaks(Deviation::IgnoreSaveError) => self.send_outcome(Outcome::Commit, all, out),
            SaveOutcome::Failed => self.decide(Outcome::Abort, out),
            SaveOutcome::InDoubt if self.breaks(Deviation::AbortInDoubt) => self.send_outcome(Outcome::Abort, all, out),
            SaveOutcome::InDoubt => self.start(write.read_back().copied().or(Some(Record::Start)), out),
        }
    }

    /// A coordinator that restarts and finds that it had not decided aborts ([BHG] 7.4, recovery).
    fn presume(&self, out: &mut Out<Commands>) -> CoordinatorState {
        let presumed = if self.breaks(Deviation::PresumeCommit) { Outcome::Commit } else { Outcome::Abort };
        self.decide(presumed, out)
    }

    /// A coordinator that restarts and finds its outcome resends it: it does not know which participants have it
    /// ([G78]).
    fn resend_outcome(&self, outcome: Outcome, out: &mut Out<Commands>) -> CoordinatorState {
        let receivers =
            if self.breaks(Deviation::SilentRecovery) { BTreeSet::new() } else { self.participants.clone() };
        self.send_outcome(outcome, receivers, out)
    }

    fn send_outcome(&self, outcome: Outcome, receivers: BTreeSet<Id>, out: &mut Out<Commands>) -> CoordinatorState {
        let unacked = self.participants.clone();
        let resends_left = self.sizes.resends;
        self.multicast(CoordinatorState::Decided { outcome, unsent: receivers, unacked, resends_left }, out)
    }

    /// Resends the outcome to the participants that have not acknowledged it ([G78]).
    fn resend(&self, state: &mut CoordinatorState, out: &mut Out<Commands>) {
        let CoordinatorState::Decided { unsent, unacked, resends_left, .. } = state else { return };
        unsent.clone_from(unacked);
        *resends_left -= 1;
        *state = self.multicast(state.clone(), out);
    }

    /// Answers a participant that asks for the outcome: with the outcome, if there is one ([BHG] 7.4), and with abort
    /// once the coordinator has forgotten the transaction ([MLO86]). A participant that asks too early gets the answer
    /// `Undecided`, and asks again.
    fn answer(&self, state: &CoordinatorState, src: Id, out: &mut Out<Commands>) {
        match state {
            CoordinatorState::Voting { .. } | CoordinatorState::Committing if self.sizes.tells_undecided => {
                out.send(src, Msg::Undecided);
            }
            CoordinatorState::Voting { .. } | CoordinatorState::Committing => {}
            CoordinatorState::Decided { outcome, .. } => out.send(src, Msg::told(*outcome)),
            CoordinatorState::Ended => out.send(src, Msg::Abort),
        }
    }

    /// When every participant has the outcome in its log, the coordinator may forget it ([G78]; [MLO86]).
    fn note_ack(&self, state: &mut CoordinatorState, src: Id, out: &mut Out<Commands>) {
        let CoordinatorState::Decided { unacked, .. } = state else { return };
        unacked.remove(&src);
        let all_know = unacked.is_empty() || self.breaks(Deviation::AckForgets);
        if all_know && self.sizes.forgets {
            out.save(Record::End);
            out.cancel_timer(Overdue::Acks);
            out.remove_random(NEXT);
            *state = CoordinatorState::Ended;
        }
    }

    /// Starts to send the message of `state` to all in its `unsent`.
    fn multicast(&self, mut state: CoordinatorState, out: &mut Out<Commands>) -> CoordinatorState {
        if let (Multicast::AtOnce, Some((unsent, msg))) = (self.sizes.multicast, state.sending()) {
            out.broadcast(&*unsent, &msg);
            unsent.clear();
        }
        continue_multicast(&mut state, out);
        state
    }
}

/// The next send of a multicast.
fn send_next(state: &mut CoordinatorState, to: Id, out: &mut Out<Commands>) {
    if let Some((unsent, msg)) = state.sending() {
        unsent.remove(&to);
        out.send(to, msg);
    }
    continue_multicast(state, out);
}

/// Offers the choice of the next receiver. After the last send, starts the timer for the replies.
fn continue_multicast(state: &mut CoordinatorState, out: &mut Out<Commands>) {
    let unsent = state.sending().map(|(unsent, _)| unsent.clone()).unwrap_or_default();
    let wait = match state {
        CoordinatorState::Voting { .. } => Some(Overdue::Votes),
        CoordinatorState::Decided { resends_left: 1.., .. } => Some(Overdue::Acks),
        CoordinatorState::Decided { resends_left: 0, .. } | CoordinatorState::Ended | CoordinatorState::Committing => {
            None
        }
    };
    if let (true, Some(overdue)) = (unsent.is_empty(), wait) {
        out.set_timer(overdue, model_timeout());
    }
    // An empty set of options closes the choice.
    out.choose_random(NEXT, unsent.into_iter().map(Pick::SendTo).collect());
}
