//! Two-phase commit: all participants of a transaction commit, or all abort.
//!
//! Why it works. Only the coordinator decides to commit, it decides once, and it saves the outcome before any other
//! node learns it. It commits only if every participant has voted Yes. A participant saves that vote before it sends
//! it, and from then on it waits for the outcome, even across a crash. The price is that it blocks while the
//! coordinator is down.
//!
//! Not modelled: the work of the transaction (a participant votes either way), other transactions, forgetting a
//! finished transaction, and asking other participants for the outcome.
//!
//! ```text
//! quorate check two-phase-commit --crashes 1
//! quorate check two-phase-commit --crashes '{total=1,restart=false}'  # violates all-decide
//! ```

use Outcome::{Abort, Commit};

/// A real participant asks until it gets an answer. A check that needs more reports `enough-resends`.
const INQUIRIES_MAX: usize = 2;

quorate::protocol! {
    /// Two-phase commit.
    pub protocol TwoPhaseCommit;
    source "Bernstein, Hadzilacos and Goodman, Concurrency Control and Recovery in Database Systems (1987), 7.4; \
            Gray and Lamport, Consensus on Transaction Commit (2006), https://doi.org/10.1145/1132863.1132867";

    params {
        /// The number of participants.
        participants = 2 in 1..=9,
    }
    deviations {
        /// A prepared participant aborts on a timeout.
        AbortAfterYes breaks agreement,
        /// A participant votes Yes without saving that.
        NoPreparedLog breaks agreement,
        /// The coordinator sends an outcome that it has not saved.
        NoDecisionLog breaks agreement,
        /// The coordinator waits for the votes forever.
        AwaitVotes breaks coordinator_decides,
        /// A participant waits for the request to vote forever.
        AwaitPrepare breaks only_prepared_block,
    }

    enum Vote { Yes, No }
    enum Outcome { Commit, Abort }
    enum Msg { Prepare, Vote(Vote), Decision(Outcome), Inquire }
    enum Timer { Timeout }
    type Choice = Vote;

    role coordinator: Coordinator { saved has_begun: bool, saved outcome: Option<Outcome>, yes: Ids }
    role participant: [Participant; params.participants] {
        saved is_prepared: bool,
        saved outcome: Option<Outcome>,
        inquiries: usize,
    }

    /// The participants that have voted Yes.
    history BTreeSet<Id>;

    /// No two nodes have different outcomes.
    always agreement(coordinator, participant) {
        pairs(participant.iter().filter_map(|p| p.outcome).chain(coordinator.outcome)).all(|(a, b)| a == b)
    }
    /// No node commits before all participants have voted Yes.
    always commit_validity(coordinator, participant, history) {
        history.len() == participant.len()
            || coordinator.outcome != Some(Commit) && participant.iter().all(|p| p.outcome != Some(Commit))
    }
    /// No node changes its outcome, even across a crash. Only the coordinator may forget it.
    always_step irrevocable(coordinator, participant) {
        participant.iter().all(|p| p.after.outcome == p.before.outcome || p.before.outcome.is_none())
            && (coordinator.after.outcome == coordinator.before.outcome
                || coordinator.before.outcome.and(coordinator.after.outcome).is_none())
    }
    /// Every participant that is up learns the outcome.
    eventually_always all_decide(participant) { participant.iter().all(|p| p.outcome.is_some() || !p.is_up()) }
    /// The coordinator decides unless it crashes, and depends on no participant for that. It may forget the outcome.
    eventually coordinator_decides(coordinator) { coordinator.outcome.is_some() || !coordinator.is_up() }
    /// A participant that is up decides without the coordinator, unless it has voted Yes.
    eventually_always only_prepared_block(participant) {
        participant.iter().all(|p| p.outcome.is_some() || p.is_prepared || !p.is_up())
    }
    /// All participants commit.
    sometimes all_commit(participant) { participant.iter().all(|p| p.outcome == Some(Commit)) }
    /// All participants abort, although all have voted Yes.
    sometimes abort_by_timeout(participant, history) {
        history.len() == participant.len() && participant.iter().all(|p| p.outcome == Some(Abort))
    }

    /// No message is lost while a participant waits after its last inquiry (`INQUIRIES_MAX`).
    assume enough_resends(participant) { participant.iter().all(|p| p.inquiries < INQUIRIES_MAX) }
    impl { const RETRY_BOUND: Option<&'static str> = Some("enough-resends"); }
}

impl Role for Coordinator {
    fn on_start(&mut self, cx: &mut Cx) {
        if self.has_begun {
            // Recovery. Without a saved outcome, no node has committed, so it is safe to abort.
            let saved = self.outcome.filter(|_| !cx.has(Deviation::NoDecisionLog));
            self.decide(saved.unwrap_or(Abort), cx);
        } else {
            // Phase 1: ask for votes.
            self.has_begun = true;
            cx.broadcast(cx.participant, Msg::Prepare);
            cx.set_timer(Timer::Timeout);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match (self.outcome, msg) {
            (None, Msg::Vote(Vote::Yes)) => {
                self.yes.insert(cx.sender());
                if self.yes.len() == cx.participant.len() {
                    self.decide(Commit, cx);
                }
            }
            (None, Msg::Vote(Vote::No)) => self.decide(Abort, cx),
            // A participant has waited too long, so give up. Each inquiry gets an answer of its own.
            (None, Msg::Inquire) => {
                self.decide(Abort, cx);
                cx.reply(Msg::Decision(Abort));
            }
            (Some(outcome), Msg::Inquire) => cx.reply(Msg::Decision(outcome)),
            _ => {}
        }
    }

    fn on_timer(&mut self, Timer::Timeout: Timer, cx: &mut Cx) {
        if !cx.has(Deviation::AwaitVotes) {
            self.decide(Abort, cx);
        }
    }
}

impl Coordinator {
    /// Phase 2. The outcome is a saved field, so it is on the disk before the messages leave.
    fn decide(&mut self, outcome: Outcome, cx: &mut Cx) {
        self.outcome = Some(outcome);
        self.yes = Ids::EMPTY;
        cx.cancel_timer(Timer::Timeout);
        cx.broadcast(cx.participant, Msg::Decision(outcome));
    }
}

impl Role for Participant {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::NoPreparedLog) {
            self.is_prepared = false;
        }
        if self.outcome.is_none() && (self.is_prepared || !cx.has(Deviation::AwaitPrepare)) {
            cx.set_timer(Timer::Timeout);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match (self.outcome, msg) {
            (None, Msg::Prepare) if !self.is_prepared => cx.choose([Vote::Yes, Vote::No]),
            (None, Msg::Decision(outcome)) => self.finish(outcome, cx),
            _ => {}
        }
    }

    fn on_choice(&mut self, vote: Vote, cx: &mut Cx) {
        match vote {
            Vote::Yes => {
                self.is_prepared = true;
                cx.record(cx.id());
            }
            Vote::No => self.finish(Abort, cx),
        }
        cx.send(cx.coordinator, Msg::Vote(vote));
    }

    // Before its vote a participant may abort alone. After a Yes it can only ask.
    fn on_timer(&mut self, Timer::Timeout: Timer, cx: &mut Cx) {
        if !self.is_prepared || cx.has(Deviation::AbortAfterYes) {
            self.on_choice(Vote::No, cx);
        } else {
            cx.send(cx.coordinator, Msg::Inquire);
            self.inquiries += 1;
            if self.inquiries < INQUIRIES_MAX {
                cx.set_timer(Timer::Timeout);
            }
        }
    }
}

impl Participant {
    fn finish(&mut self, outcome: Outcome, cx: &mut Cx) {
        self.outcome = Some(outcome);
        self.inquiries = 0;
        cx.cancel_timer(Timer::Timeout);
        cx.choose([]); // it is too late to vote
    }
}
