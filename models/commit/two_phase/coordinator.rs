//! The coordinator: it collects the votes, decides, and sends its outcome until all have it.

use std::collections::BTreeSet;

use quorate::model::{SaveCompletion, SaveOutcome};
use quorate::{Id, Rename};
use serde::Serialize;

use super::{Choice, Cx, Deviation, Msg, Multicast, Outcome, Record, Role, Timer, Vote};

/// The name of the choice of the next receiver.
const NEXT: &str = "next";

/// The name of the choice of the coordinator's own vote.
const WORK: &str = "work";

/// The stage of the coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Coordinator {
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

impl Role for Coordinator {
    fn on_start(&mut self, cx: &mut Cx) {
        match cx.saved() {
            None => self.begin(cx),
            Some(record) => self.recover(*record, cx),
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Yes => self.count(Vote::Yes, cx),
            Msg::No => self.count(Vote::No, cx),
            Msg::Query => self.answer(cx),
            Msg::Ack => self.note_ack(cx),
            Msg::Prepare | Msg::Commit | Msg::Abort | Msg::Undecided => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Votes => self.give_up(cx),
            Timer::Acks => self.resend(cx),
            Timer::Prepare | Timer::Outcome => {}
        }
    }

    fn on_choice(&mut self, choice: Choice, cx: &mut Cx) {
        match choice {
            Choice::SendTo(to) => self.send_next(to, cx),
            // All others have voted Yes, and the coordinator votes itself ([BHG] 7.4, step 3). Its vote is its
            // decision, so that it needs no record of its own.
            Choice::Vote(Vote::Yes) => self.decide(Outcome::Commit, cx),
            Choice::Vote(Vote::No) => self.decide(Outcome::Abort, cx),
            Choice::Logged(write) => self.finish_commit(write, cx),
        }
    }
}

impl Coordinator {
    /// Phase 1 begins: the coordinator records that it starts, and asks all to vote ([BHG] 7.4, step 1).
    fn begin(&mut self, cx: &mut Cx) {
        cx.save(Record::Start);
        self.multicast(cx);
    }

    /// Phase 2 begins: with the last Yes it decides to commit, with the first No to abort ([BHG] 7.4, step 3;
    /// [GL06] section 3: TMCommit, TMAbort).
    fn count(&mut self, vote: Vote, cx: &mut Cx) {
        let Self::Voting { yes, .. } = self else { return };
        let for_commit = vote == Vote::Yes || cx.has(Deviation::IgnoreNo);
        if !for_commit {
            self.decide(Outcome::Abort, cx);
            return;
        }
        yes.insert(cx.sender());
        let all = cx.participant.len();
        let needed = if cx.has(Deviation::MajorityVotes) { all / 2 + 1 } else { all };
        if yes.len() >= needed && cx.params.coordinator_votes && !cx.has(Deviation::NoOwnVote) {
            cx.choose_for(WORK, [Choice::Vote(Vote::Yes), Choice::Vote(Vote::No)]);
        } else if yes.len() >= needed {
            self.decide(Outcome::Commit, cx);
        } else if cx.has(Deviation::DecideEarly) {
            self.decide(Outcome::Abort, cx);
        }
    }

    /// A coordinator that lacks votes for too long aborts ([BHG] 7.4, timeout actions).
    fn give_up(&mut self, cx: &mut Cx) {
        if matches!(self, Self::Voting { .. }) {
            self.decide(Outcome::Abort, cx);
        }
    }

    /// Logs the outcome, then sends it ([G78]; [BHG] 7.4, step 3).
    fn decide(&mut self, outcome: Outcome, cx: &mut Cx) {
        cx.cancel_timer(Timer::Votes);
        // An empty set of options closes the choice of its own vote, if that is open.
        cx.choose_for(WORK, []);
        if !cx.has(Deviation::NoDecisionLog) {
            if outcome == Outcome::Commit && cx.params.fallible_commit {
                cx.try_save(Record::Commit, Choice::Logged);
                *self = Self::Committing;
                return;
            }
            cx.save(Record::of(outcome));
        }
        self.send_outcome(outcome, cx.participants(), cx);
    }

    /// The write of the commit record has ended. If it is in doubt, the transaction may be committed, so the
    /// coordinator recovers from its log before it sends anything.
    fn finish_commit(&mut self, write: SaveCompletion<Record>, cx: &mut Cx) {
        let all = cx.participants();
        match cx.finish_save(&write) {
            SaveOutcome::Done => self.send_outcome(Outcome::Commit, all, cx),
            _ if cx.has(Deviation::IgnoreSaveError) => self.send_outcome(Outcome::Commit, all, cx),
            SaveOutcome::Failed => self.decide(Outcome::Abort, cx),
            SaveOutcome::InDoubt if cx.has(Deviation::AbortInDoubt) => self.send_outcome(Outcome::Abort, all, cx),
            SaveOutcome::InDoubt => self.recover(write.read_back().copied().unwrap_or(Record::Start), cx),
        }
    }

    /// A coordinator that restarts and finds that it had not decided aborts ([BHG] 7.4, recovery). One that finds its
    /// outcome resends it, because it does not know which participants have it ([G78]).
    fn recover(&mut self, record: Record, cx: &mut Cx) {
        let receivers = if cx.has(Deviation::SilentRecovery) { BTreeSet::new() } else { cx.participants() };
        match record {
            Record::Start if cx.has(Deviation::PresumeCommit) => self.decide(Outcome::Commit, cx),
            Record::Start => self.decide(Outcome::Abort, cx),
            Record::Commit => self.send_outcome(Outcome::Commit, receivers, cx),
            Record::Abort => self.send_outcome(Outcome::Abort, receivers, cx),
            Record::End => *self = Self::Ended,
            Record::Begun | Record::Prepared => unreachable!("only participants write them"),
        }
    }

    fn send_outcome(&mut self, outcome: Outcome, receivers: BTreeSet<Id>, cx: &mut Cx) {
        *self =
            Self::Decided { outcome, unsent: receivers, unacked: cx.participants(), resends_left: cx.params.resends };
        self.multicast(cx);
    }

    /// Resends the outcome to the participants that have not acknowledged it ([G78]).
    fn resend(&mut self, cx: &mut Cx) {
        let Self::Decided { unsent, unacked, resends_left, .. } = self else { return };
        unsent.clone_from(unacked);
        *resends_left -= 1;
        self.multicast(cx);
    }

    /// Answers a participant that asks for the outcome: with the outcome, if there is one ([BHG] 7.4), and with abort
    /// once the coordinator has forgotten the transaction ([MLO86]). A participant that asks too early gets the answer
    /// `Undecided`, and asks again.
    ///
    /// Presuming abort is safe even after a commit. The coordinator forgets only when every participant has logged the
    /// outcome, so a later query is an old message, and its sender ignores the answer.
    fn answer(&self, cx: &mut Cx) {
        match self {
            Self::Voting { .. } | Self::Committing if cx.params.tells_undecided => {
                cx.reply(Msg::Undecided);
            }
            Self::Voting { .. } | Self::Committing => {}
            Self::Decided { outcome, .. } => cx.reply(Msg::told(*outcome)),
            Self::Ended => cx.reply(Msg::Abort),
        }
    }

    /// When every participant has the outcome in its log, the coordinator may forget it ([G78]; [MLO86]).
    fn note_ack(&mut self, cx: &mut Cx) {
        let Self::Decided { unacked, .. } = self else { return };
        unacked.remove(&cx.sender());
        let all_know = unacked.is_empty() || cx.has(Deviation::AckForgets);
        if all_know && cx.params.forgets {
            cx.save(Record::End);
            cx.cancel_timer(Timer::Acks);
            cx.choose_for(NEXT, []);
            *self = Self::Ended;
        }
    }

    /// The remaining receivers and the message of the current multicast.
    fn sending(&mut self) -> Option<(&mut BTreeSet<Id>, Msg)> {
        match self {
            Self::Voting { unsent, .. } => Some((unsent, Msg::Prepare)),
            Self::Decided { unsent, outcome, .. } => Some((unsent, Msg::told(*outcome))),
            Self::Ended | Self::Committing => None,
        }
    }

    /// Starts to send the message of this stage to all in `unsent`.
    fn multicast(&mut self, cx: &mut Cx) {
        if let (Multicast::AtOnce, Some((unsent, msg))) = (cx.params.multicast, self.sending()) {
            cx.broadcast(std::mem::take(unsent), msg);
        }
        self.continue_multicast(cx);
    }

    /// The next send of a multicast.
    fn send_next(&mut self, to: Id, cx: &mut Cx) {
        if let Some((unsent, msg)) = self.sending() {
            unsent.remove(&to);
            cx.send(to, msg);
        }
        self.continue_multicast(cx);
    }

    /// Offers the choice of the next receiver. After the last send, starts the timer for the replies.
    fn continue_multicast(&mut self, cx: &mut Cx) {
        let unsent = self.sending().map(|(unsent, _)| unsent.clone()).unwrap_or_default();
        match self {
            Self::Voting { .. } if unsent.is_empty() => cx.set_timer(Timer::Votes),
            Self::Decided { resends_left: 1.., .. } if unsent.is_empty() => cx.set_timer(Timer::Acks),
            _ => {}
        }
        // An empty set of options closes the choice.
        cx.choose_for(NEXT, unsent.into_iter().map(Choice::SendTo));
    }
}
