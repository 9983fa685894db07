//! Three-phase commit: the sites that are up finish a transaction, without waiting for one that has crashed.
//!
//! Why it works. No site commits while a site that is up is still uncertain: the leader first makes all of them
//! *committable*, which means that they know that every vote was Yes. So a participant that replaces a crashed leader
//! can decide from the states of the others. If all are uncertain, no site has committed, and it aborts. If one is
//! committable, no site has aborted, and it completes the commit. All this needs timeouts that are never wrong. After a
//! partition or a late message, the two sides decide differently.
//!
//! Not modelled: the work of the transaction (a participant votes either way), recovery (a site that restarts takes no
//! part), and the election of a leader: each site has a fixed turn, which begins when the one before must have ended.
//! So a new leader does not ask the coordinator: by then that has crashed, or its outcome has arrived.
//!
//! ```text
//! quorate check three-phase-commit --crashes '{total=2,restart=false}'
//! quorate check three-phase-commit --partitions 1 --property agreement  # violates agreement
//! ```

use State::{Aborted, Committable, Committed, Uncertain, Working};

/// Longer than a request and its answer take.
const ROUND_MS: u64 = 3_000;
/// Longer than two rounds and the outcome take.
const TURN_MS: u64 = 2 * ROUND_MS + 2_000;

quorate::protocol! {
    /// Three-phase commit.
    pub protocol ThreePhaseCommit;
    source "Skeen, Nonblocking Commit Protocols (1981), https://doi.org/10.1145/582318.582339; \
            Bernstein, Hadzilacos and Goodman, Concurrency Control and Recovery in Database Systems (1987), 7.5";
    timed { tick_ms = 1_000, delay = 1, choices = "at-once" }

    params {
        /// The number of participants.
        participants = 2 in 1..=7,
    }
    deviations {
        /// A participant decides by its own state alone.
        SimpleTimeouts breaks agreement,
        /// A new leader commits while others are uncertain.
        SkipPreCommit breaks agreement,
        /// Only the first participant replaces the coordinator.
        OneBackup breaks non_blocking,
        /// The coordinator waits too briefly for the votes.
        HastyVote breaks abort_valid,
    }

    enum State { Working, Uncertain, Committable, Committed, Aborted }
    enum Request { Vote, ReportState, PreCommit }
    /// A participant answers each request with its new state. As a vote, `Uncertain` means Yes.
    enum Msg { Request(Request), Answer(Request, State), Decision(State) }
    enum Timer { Turn, Round }
    enum Choice { Yes, No }
    /// A request of the leader to all other participants.
    struct Round { request: Request, answers: BTreeMap<Id, State> }

    role coordinator: Site { saved state: State = Working, saved has_begun: bool, is_live: bool, round: Option<Round> }
    role participant: [Site; params.participants];

    /// It has `No` once a participant has voted so.
    history BTreeSet<Choice>;

    /// No two sites have different outcomes, whether they are up or down.
    always agreement(coordinator, participant) {
        let has = |state| coordinator.state == state || participant.iter().any(|p| p.state == state);
        !(has(Committed) && has(Aborted))
    }
    /// Once a site has committed, no live participant is uncertain or has yet to vote.
    always concurrency_set(coordinator, participant) {
        let has_committed = coordinator.state == Committed || participant.iter().any(|p| p.state == Committed);
        !(has_committed && participant.iter().any(|p| p.is_live && matches!(p.state, Working | Uncertain)))
    }
    /// No site is committable before all participants have voted.
    always committable_valid(coordinator, participant) {
        let has = |state| coordinator.state == state || participant.iter().any(|p| p.state == state);
        participant.iter().all(|p| p.state != Working) || !(has(Committable) || has(Committed))
    }
    /// No site aborts unless a participant has voted No, or a site has crashed. This too needs timeouts that are right.
    always abort_valid(coordinator, participant, history) {
        let has_crashed = !coordinator.is_live || participant.iter().any(|p| !p.is_live);
        let has_aborted = coordinator.state == Aborted || participant.iter().any(|p| p.state == Aborted);
        !has_aborted || has_crashed || history.contains(&Choice::No)
    }
    /// No site changes its outcome, even across a crash.
    always_step irrevocable(coordinator, participant) {
        (coordinator.after.state == coordinator.before.state || !coordinator.before.state.is_final())
            && participant.iter().all(|p| p.after.state == p.before.state || !p.before.state.is_final())
    }
    /// In the end, every site that has not crashed has decided.
    no_deadlock non_blocking(coordinator, participant) {
        (coordinator.state.is_final() || !coordinator.is_live)
            && participant.iter().all(|p| p.state.is_final() || !p.is_live)
    }
    /// All participants commit.
    sometimes all_commit(participant) { participant.iter().all(|p| p.state == Committed) }
    /// All participants abort, as they must after a No.
    sometimes abort_after_no(participant, history) {
        history.contains(&Choice::No) && participant.iter().all(|p| p.state == Aborted)
    }

    /// The coordinator and then the first participant crash while committable. Others crash only after an abort.
    assume crashes_in_turn(coordinator, participant) {
        if coordinator.is_up() {
            return coordinator.is_live && participant.iter().all(|p| p.is_live);
        }
        coordinator.state == Committable
            && (participant[0].is_up() || participant[0].state == Committable)
            && participant.iter().skip(1).all(|p| p.is_live || !p.is_up() && p.state == Aborted)
    }
}

impl State {
    fn is_final(self) -> bool {
        matches!(self, Committed | Aborted)
    }
}

impl Role for Site {
    fn on_start(&mut self, cx: &mut Cx) {
        if self.has_begun {
            return; // the others may have decided without this site, so its saved state must not count
        }
        self.has_begun = true;
        self.is_live = true;
        if cx.id() == cx.coordinator {
            self.ask(Request::Vote, cx);
        } else if cx.index() == 0 || !cx.has(Deviation::OneBackup) {
            let turn_ms = TURN_MS * (cx.index() as u64 + 1);
            cx.set_timer_ms(Timer::Turn, turn_ms..=turn_ms);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            _ if !self.is_live => {}
            Msg::Request(Request::Vote) if self.state == Working => cx.choose([Choice::Yes, Choice::No]),
            Msg::Request(request) => {
                if request == Request::PreCommit {
                    self.enter(Committable, cx);
                }
                cx.reply(Msg::Answer(request, self.state));
            }
            Msg::Answer(request, state) => {
                let Some(round) = self.round.as_mut().filter(|round| round.request == request) else { return };
                round.answers.insert(cx.sender(), state);
                if round.answers.len() == others(cx).len() {
                    self.end_round(cx);
                }
            }
            Msg::Decision(outcome) => self.enter(outcome, cx),
        }
    }

    fn on_choice(&mut self, vote: Choice, cx: &mut Cx) {
        if vote == Choice::No {
            cx.record(vote);
        }
        self.enter(if vote == Choice::Yes { Uncertain } else { Aborted }, cx);
        cx.send(cx.coordinator, Msg::Answer(Request::Vote, self.state));
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Turn if cx.has(Deviation::SimpleTimeouts) => {
                self.enter(if self.state == Committable { Committed } else { Aborted }, cx);
            }
            Timer::Turn => self.ask(Request::ReportState, cx),
            Timer::Round => self.end_round(cx), // a site that has not answered has crashed
        }
    }
}

impl Site {
    /// The rules of the leader.
    fn end_round(&mut self, cx: &mut Cx) {
        let Some(Round { request, answers }) = self.round.take() else { return };
        cx.cancel_timer(Timer::Round);
        let count = |state| answers.values().chain([&self.state]).filter(|answer| **answer == state).count();
        match request {
            Request::Vote if count(Uncertain) == cx.participant.len() => self.pre_commit(cx),
            Request::Vote => self.decide(Aborted, cx),
            Request::PreCommit => self.decide(Committed, cx),
            // The termination protocol.
            Request::ReportState if count(Committed) > 0 => self.decide(Committed, cx),
            Request::ReportState if count(Aborted) > 0 || count(Committable) == 0 => self.decide(Aborted, cx),
            Request::ReportState if cx.has(Deviation::SkipPreCommit) => self.decide(Committed, cx),
            Request::ReportState => self.pre_commit(cx),
        }
    }

    fn ask(&mut self, request: Request, cx: &mut Cx) {
        self.round = Some(Round { request, answers: BTreeMap::new() });
        cx.broadcast(others(cx), Msg::Request(request));
        let round_ms = if request == Request::Vote && cx.has(Deviation::HastyVote) { 1_000 } else { ROUND_MS };
        cx.set_timer_ms(Timer::Round, round_ms..=round_ms);
    }

    fn pre_commit(&mut self, cx: &mut Cx) {
        self.enter(Committable, cx);
        self.ask(Request::PreCommit, cx);
    }

    fn decide(&mut self, outcome: State, cx: &mut Cx) {
        self.enter(outcome, cx);
        cx.broadcast(others(cx), Msg::Decision(self.state));
    }

    fn enter(&mut self, state: State, cx: &mut Cx) {
        if !self.state.is_final() {
            self.state = state;
        }
        if state.is_final() {
            cx.cancel_timer(Timer::Turn);
        }
    }
}

fn others(cx: &Cx) -> Vec<Id> {
    cx.participant.iter().copied().filter(|id| *id != cx.id()).collect()
}
