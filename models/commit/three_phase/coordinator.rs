//! The coordinator: it collects the votes, moves all participants to pre-commit, and only then commits.

use std::collections::BTreeSet;

use quorate::model::{Deviations, Gather};
use quorate::{Id, Out};
use serde::Serialize;

use super::{Awaited, Deviation, Log, Msg, NEXT, Overdue, Phase, Pick, Sizes, ThreePhaseActor, watch};
use crate::commit::decision::{Multicast, Outcome, Vote};

/// The coordinator of one transaction.
#[derive(Clone, Debug)]
pub struct Coordinator {
    /// The participants. Invariant: not empty.
    pub participants: BTreeSet<Id>,
    /// How it multicasts, and how it learns of crashes.
    pub sizes: Sizes,
    /// The active deviations.
    pub deviations: Deviations<Deviation>,
}

/// The coordinator's state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct CoordinatorState {
    /// The nodes that it considers crashed.
    pub dead: BTreeSet<Id>,
    /// Its phase.
    pub stage: Stage,
}

/// The stage of the coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Stage {
    /// It collects votes: `w1` of \[S81\].
    Voting {
        /// The participants that were not yet sent CanCommit.
        unsent: BTreeSet<Id>,
        /// The participants that have voted Yes.
        yes: BTreeSet<Id>,
    },
    /// It collects acknowledgements: `p1`. Invariant: every participant has voted Yes.
    PreCommitting {
        /// The participants that were not yet sent PreCommit.
        unsent: BTreeSet<Id>,
        /// The participants that are up and have not acknowledged. Invariant: includes `unsent`.
        unacked: BTreeSet<Id>,
    },
    /// It sends its outcome: `c1` or `a1`. Invariant: its log says the same.
    Telling {
        /// Its decision.
        outcome: Outcome,
        /// The participants that were not yet sent the outcome.
        unsent: BTreeSet<Id>,
    },
}

impl Stage {
    /// The remaining receivers and the message of the current multicast.
    fn sending(&mut self) -> (&mut BTreeSet<Id>, Msg) {
        match self {
            Self::Voting { unsent, .. } => (unsent, Msg::CanCommit),
            Self::PreCommitting { unsent, .. } => (unsent, Msg::PreCommit),
            Self::Telling { unsent, outcome } => (unsent, Msg::told(*outcome)),
        }
    }
}

impl Coordinator {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// Phase 1 begins: all are asked whether they can commit (\[BHG\] 7.5, step 1).
    pub(super) fn start(&self, out: &mut Out<ThreePhaseActor>) -> CoordinatorState {
        out.save(Log::of(Phase::Working));
        let voting = Stage::Voting { unsent: self.participants.clone(), yes: BTreeSet::new() };
        let mut state = CoordinatorState { dead: BTreeSet::new(), stage: self.begin(voting, out) };
        self.proceed(&mut state, out);
        state
    }

    pub(super) fn on_msg(&self, state: &mut CoordinatorState, src: Id, msg: Msg, out: &mut Out<ThreePhaseActor>) {
        if state.dead.contains(&src) {
            return;
        }
        match msg {
            Msg::Yes => self.count(state, src, Vote::Yes, out),
            Msg::No => self.count(state, src, Vote::No, out),
            Msg::Ack => note_ack(state, src),
            Msg::Down => self.bury(state, src, out),
            Msg::CanCommit
            | Msg::PreCommit
            | Msg::Commit
            | Msg::Abort
            | Msg::StateReq
            | Msg::StateIs(_)
            | Msg::Gone(_) => {}
        }
        self.proceed(state, out);
    }

    pub(super) fn on_timeout(&self, state: &mut CoordinatorState, overdue: Overdue, out: &mut Out<ThreePhaseActor>) {
        self.bury(state, overdue.0, out);
        self.proceed(state, out);
    }

    /// With the last Yes phase 2 begins; with a No the coordinator decides to abort, and need not inform that voter
    /// (\[BHG\] 7.5, step 3).
    fn count(&self, state: &mut CoordinatorState, src: Id, vote: Vote, out: &mut Out<ThreePhaseActor>) {
        let Stage::Voting { yes, .. } = &mut state.stage else { return };
        match vote {
            Vote::Yes => {
                yes.insert(src);
            }
            Vote::No => self.decide(state, Outcome::Abort, Some(src), out),
        }
    }

    /// Handles a crash. The coordinator aborts if that node's vote is missing, and stops waiting for its
    /// acknowledgement (\[BHG\] 7.5, timeout actions).
    fn bury(&self, state: &mut CoordinatorState, who: Id, out: &mut Out<ThreePhaseActor>) {
        state.dead.insert(who);
        state.stage.sending().0.remove(&who);
        match &mut state.stage {
            Stage::Voting { yes, .. } => {
                if !yes.contains(&who) && !self.breaks(Deviation::VotesOfTheLiving) {
                    self.decide(state, Outcome::Abort, None, out);
                }
            }
            Stage::PreCommitting { unacked, .. } => {
                let acked = !unacked.remove(&who);
                if !acked && self.breaks(Deviation::AbortWithoutAck) {
                    self.decide(state, Outcome::Abort, None, out);
                }
            }
            Stage::Telling { .. } => {}
        }
    }

    /// When all have voted Yes, the coordinator sends PreCommit. It commits only when all live participants have
    /// acknowledged that (\[S81\]; \[BHG\] 7.5, steps 3 and 5).
    fn proceed(&self, state: &mut CoordinatorState, out: &mut Out<ThreePhaseActor>) {
        let up = &self.participants - &state.dead;
        match &mut state.stage {
            Stage::Voting { yes, .. } => {
                let voters = if self.breaks(Deviation::VotesOfTheLiving) { &up } else { &self.participants };
                if voters.is_subset(yes) {
                    out.save(Log::of(Phase::Committable));
                    state.stage = self.begin(Stage::PreCommitting { unsent: up.clone(), unacked: up }, out);
                    return self.proceed(state, out);
                }
                if !yes.is_empty() && self.breaks(Deviation::DecideEarly) {
                    self.decide(state, Outcome::Abort, None, out);
                }
            }
            Stage::PreCommitting { unsent, unacked } => {
                if unacked.is_empty() || (unsent.is_empty() && self.breaks(Deviation::CommitWithoutAcks)) {
                    self.decide(state, Outcome::Commit, None, out);
                }
            }
            Stage::Telling { .. } => {}
        }
        let unsent = state.stage.sending().0.clone();
        watch(&self.sizes, &self.participants, (Awaited::Answers, self.awaited(state)), out);
        out.choose_random(NEXT, unsent.into_iter().map(Pick::SendTo).collect());
    }

    /// Logs the outcome, then sends it.
    fn decide(
        &self,
        state: &mut CoordinatorState,
        outcome: Outcome,
        knows: Option<Id>,
        out: &mut Out<ThreePhaseActor>,
    ) {
        out.save(Log::of(Phase::Decided(outcome)));
        let unsent =
            (self.participants.iter().copied()).filter(|id| !state.dead.contains(id) && knows != Some(*id)).gather();
        state.stage = self.begin(Stage::Telling { outcome, unsent }, out);
    }

    /// Starts to send the message of `stage` to all in its `unsent`.
    fn begin(&self, mut stage: Stage, out: &mut Out<ThreePhaseActor>) -> Stage {
        if self.sizes.multicast == Multicast::AtOnce {
            let (unsent, msg) = stage.sending();
            out.broadcast(&*unsent, &msg);
            unsent.clear();
        }
        stage
    }

    /// The next send of a multicast.
    pub(super) fn send_next(&self, state: &mut CoordinatorState, to: Id, out: &mut Out<ThreePhaseActor>) {
        let (unsent, msg) = state.stage.sending();
        unsent.remove(&to);
        out.send(to, msg);
        self.proceed(state, out);
    }

    /// The participants whose replies are missing, once the multicast is complete.
    fn awaited(&self, state: &CoordinatorState) -> BTreeSet<Id> {
        match &state.stage {
            Stage::Voting { unsent, yes } if unsent.is_empty() => &(&self.participants - yes) - &state.dead,
            Stage::PreCommitting { unsent, unacked } if unsent.is_empty() => unacked.clone(),
            Stage::Voting { .. } | Stage::PreCommitting { .. } | Stage::Telling { .. } => BTreeSet::new(),
        }
    }
}

fn note_ack(state: &mut CoordinatorState, src: Id) {
    if let Stage::PreCommitting { unacked, .. } = &mut state.stage {
        unacked.remove(&src);
    }
}
