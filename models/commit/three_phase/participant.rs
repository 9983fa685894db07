//! A participant: it votes, pre-commits, and carries out the outcome from the coordinator or a backup.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{Deviations, Gather};
use quorate::{Id, Out};
use serde::Serialize;

use super::{Detector, Deviation, Log, Msg, NEXT, Overdue, Phase, Pick, Sizes, ThreePhaseActor, watch};
use crate::commit::decision::{Outcome, Vote};

/// The name of the choice between Yes and No.
const WORK: &str = "work";

/// A participant of one transaction.
#[derive(Clone, Debug)]
pub struct Participant {
    /// Its id.
    pub me: Id,
    /// The coordinator.
    pub coordinator: Id,
    /// The other participants.
    pub peers: BTreeSet<Id>,
    /// How it multicasts, and how it learns of crashes.
    pub sizes: Sizes,
    /// The active deviations.
    pub deviations: Deviations<Deviation>,
}

/// A participant's state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct ParticipantState {
    /// Its phase. Invariant: its log says the same.
    pub phase: Phase,
    /// The nodes that it considers crashed. It ignores their messages.
    pub dead: BTreeSet<Id>,
    /// Its task, if it is the backup coordinator.
    pub duty: Option<Duty>,
}

/// The current task of a backup coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Duty {
    /// It asks for states.
    Asking {
        /// The participants that it has not asked yet.
        unsent: BTreeSet<Id>,
        /// The participants that are up and have not answered. Invariant: includes `unsent`.
        unanswered: BTreeSet<Id>,
        /// The phase that each participant has reported, including those that have crashed since.
        answers: BTreeMap<Id, Phase>,
    },
    /// It sends PreCommit to the participants that were uncertain.
    Moving {
        /// The participants to which it has not sent PreCommit yet.
        unsent: BTreeSet<Id>,
        /// The participants that are up and have not acknowledged. Invariant: includes `unsent`.
        unacked: BTreeSet<Id>,
    },
    /// It sends the outcome. Invariant: the outcome is in its own log.
    Telling {
        /// The participants to which it has not sent the outcome yet.
        unsent: BTreeSet<Id>,
    },
}

impl Participant {
    pub(super) fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// All other nodes.
    pub(super) fn others(&self) -> BTreeSet<Id> {
        self.peers.iter().copied().chain([self.coordinator]).gather()
    }

    /// Starts by logging that it has not voted.
    pub(super) fn start(&self, out: &mut Out<ThreePhaseActor>) -> ParticipantState {
        out.save(Log::of(Phase::Working));
        self.resume(Phase::Working, out)
    }

    /// Takes part from `phase` on, and knows of no crash.
    pub(super) fn resume(&self, phase: Phase, out: &mut Out<ThreePhaseActor>) -> ParticipantState {
        let mut state = ParticipantState { phase, dead: BTreeSet::new(), duty: None };
        self.proceed(&mut state, out);
        state
    }

    pub(super) fn on_msg(&self, state: &mut ParticipantState, src: Id, msg: Msg, out: &mut Out<ThreePhaseActor>) {
        if state.dead.contains(&src) && !self.breaks(Deviation::ListenToTheDead) {
            return;
        }
        match msg {
            Msg::CanCommit => can_commit(state, out),
            Msg::PreCommit => pre_commit(state, src, out),
            Msg::Commit => self.learn(state, Outcome::Commit, out),
            Msg::Abort => self.learn(state, Outcome::Abort, out),
            Msg::StateReq => self.report(state, src, out),
            Msg::StateIs(phase) => note_state(state, src, phase),
            Msg::Ack => note_ack(state, src),
            Msg::Down => self.bury(state, src, out),
            Msg::Gone(who) => self.bury(state, who, out),
            Msg::Yes | Msg::No => {}
        }
        self.proceed(state, out);
    }

    pub(super) fn on_timeout(&self, state: &mut ParticipantState, overdue: Overdue, out: &mut Out<ThreePhaseActor>) {
        let Overdue(who) = overdue;
        if self.sizes.detector == Detector::TimeOut {
            out.broadcast(&self.peers, &Msg::Gone(who));
        }
        self.bury(state, who, out);
        self.proceed(state, out);
    }

    /// The vote is in the log before it is sent ([BHG] 7.5, step 2).
    pub(super) fn vote(&self, state: &mut ParticipantState, vote: Vote, out: &mut Out<ThreePhaseActor>) {
        match vote {
            Vote::Yes => {
                state.enter(Phase::Uncertain, out);
                out.send(self.coordinator, Msg::Yes);
            }
            Vote::No => {
                state.enter(Phase::Decided(Outcome::Abort), out);
                out.send(self.coordinator, Msg::No);
            }
        }
        self.proceed(state, out);
    }

    /// Handles an outcome from the coordinator or a backup ([BHG] 7.5, step 6).
    fn learn(&self, state: &mut ParticipantState, outcome: Outcome, out: &mut Out<ThreePhaseActor>) {
        let decided = matches!(state.phase, Phase::Decided(_));
        if !decided || self.breaks(Deviation::ObeyAgain) {
            self.decide(state, outcome, out);
        }
    }

    pub(super) fn decide(&self, state: &mut ParticipantState, outcome: Outcome, out: &mut Out<ThreePhaseActor>) {
        state.enter(Phase::Decided(outcome), out);
        out.remove_random(WORK);
        if state.duty.is_some() {
            self.tell(state, out);
        }
    }

    /// Handles a crash. If the coordinator has crashed, a participant that has not voted aborts ([BHG] 7.5, timeout
    /// actions). The others wait for a backup.
    pub(super) fn bury(&self, state: &mut ParticipantState, who: Id, out: &mut Out<ThreePhaseActor>) {
        state.dead.insert(who);
        if who == self.coordinator {
            if state.phase == Phase::Working || self.breaks(Deviation::AbortOnCrash) {
                self.decide(state, Outcome::Abort, out);
            } else if self.breaks(Deviation::SimpleTimeouts) {
                let outcome = if state.phase == Phase::Uncertain { Outcome::Abort } else { Outcome::Commit };
                self.decide(state, state.phase.outcome().unwrap_or(outcome), out);
            }
        }
        self.strike(state, who);
    }

    /// Runs after each event: advances the termination protocol, sets the timers and offers the next send.
    fn proceed(&self, state: &mut ParticipantState, out: &mut Out<ThreePhaseActor>) {
        self.terminate(state, out);
        watch(&self.sizes, &self.others(), self.awaited(state), out);
        let unsent = state.sending().map(|(unsent, _)| unsent.clone()).unwrap_or_default();
        out.choose_random(NEXT, unsent.into_iter().map(Pick::SendTo).collect());
    }

    /// The next send of a multicast.
    pub(super) fn send_next(&self, state: &mut ParticipantState, to: Id, out: &mut Out<ThreePhaseActor>) {
        if let Some((unsent, msg)) = state.sending() {
            unsent.remove(&to);
            out.send(to, msg);
        }
        self.proceed(state, out);
    }
}

impl ParticipantState {
    /// Logs the phase before any message reports it.
    pub(super) fn enter(&mut self, phase: Phase, out: &mut Out<ThreePhaseActor>) {
        self.phase = phase;
        out.save(Log::of(phase));
    }
}

/// Asked to vote, it does its work.
fn can_commit(state: &ParticipantState, out: &mut Out<ThreePhaseActor>) {
    if state.phase == Phase::Working {
        out.choose_random(WORK, vec![Pick::Vote(Vote::Yes), Pick::Vote(Vote::No)]);
    }
}

/// Handles PreCommit: all have voted Yes, so the participant becomes committable ([BHG] 7.5, step 4).
fn pre_commit(state: &mut ParticipantState, src: Id, out: &mut Out<ThreePhaseActor>) {
    if state.phase == Phase::Uncertain {
        state.enter(Phase::Committable, out);
    }
    if state.phase == Phase::Committable {
        out.send(src, Msg::Ack);
    }
}

/// A state that a backup has asked for.
fn note_state(state: &mut ParticipantState, src: Id, phase: Phase) {
    if let Some(Duty::Asking { unanswered, answers, .. }) = &mut state.duty {
        unanswered.remove(&src);
        answers.insert(src, phase);
    }
}

/// The acknowledgement of a PreCommit of a backup.
fn note_ack(state: &mut ParticipantState, src: Id) {
    if let Some(Duty::Moving { unacked, .. }) = &mut state.duty {
        unacked.remove(&src);
    }
}
