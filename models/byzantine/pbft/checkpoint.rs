//! Checkpoints, section 4.3. If enabled, there is one after each request.

use quorate::Id;

use super::{Cx, Deviation, Msg, Replica, Request, Seq};

impl Replica {
    /// A replica that reaches a checkpoint announces its state.
    pub(super) fn take_checkpoint(&mut self, cx: &mut Cx) {
        if cx.params.checkpoints {
            self.say(Msg::Checkpoint(self.executed.clone()), cx);
            self.checkpoint(cx.id(), self.executed.clone(), cx);
            if cx.has(Deviation::DiscardEarly) {
                self.certificates.retain(|certificate| certificate.seq > self.executed.len());
            }
        }
    }

    /// It collects the checkpoints of others that are later than its stable one.
    pub(super) fn checkpoint(&mut self, src: Id, state: Vec<Request>, cx: &mut Cx) {
        let seq = state.len();
        if seq > self.stable {
            self.checkpoints.insert((state, src));
            self.stable(seq, 0, cx);
        }
    }

    /// 2f + 1 replicas have the same state there: the checkpoint is stable, and the water marks move.
    pub(super) fn stable(&mut self, seq: Seq, lies: usize, cx: &mut Cx) {
        let mut needed = cx.params.quorum();
        if cx.has(Deviation::CheckpointSmall) {
            needed = cx.params.tolerated + 1;
        }
        let told = self.checkpoints.iter().map(|(state, _)| state).filter(|state| state.len() == seq);
        let count = |state: &Vec<Request>| self.checkpoints.iter().filter(|(other, _)| other == state).count() + lies;
        if let Some(state) = told.into_iter().find(|state| count(state) >= needed).cloned() {
            self.advance(&state, cx);
            self.show_proof(state, cx);
        }
    }

    /// The water marks move, and the primary can assign more sequence numbers.
    pub(super) fn advance(&mut self, state: &[Request], cx: &mut Cx) {
        self.settle(state, cx);
        if self.hears(self.view, cx) {
            self.propose(cx);
        }
    }

    /// Forwards the proof of a stable checkpoint where other replicas may wait for their water marks to move: the liars
    /// may have sent their checkpoints to this replica alone.
    fn show_proof(&mut self, state: Vec<Request>, cx: &mut Cx) {
        if cx.params.window < cx.params.numbers && !cx.has(Deviation::KeepProof) {
            self.say(Msg::Stable(state), cx);
        }
    }

    /// Section 4.3: the log before a stable checkpoint is discarded. A replica that is behind fetches the state from
    /// one of those that certified it (end of section 4.4).
    pub(super) fn settle(&mut self, state: &[Request], cx: &mut Cx) {
        let seq = state.len();
        if seq <= self.stable {
            return;
        }
        if self.executed.len() < seq {
            self.executed = state.to_vec();
        }
        self.stable = seq;
        let kept = if cx.has(Deviation::KeepLog) { 0 } else { seq };
        self.slots.retain(|slot, _| *slot > kept);
        self.certificates.retain(|certificate| certificate.seq > kept);
        self.prepares.retain(|(prepare, _)| prepare.seq > seq);
        self.commits.retain(|(commit, _)| commit.seq > seq);
        self.checkpoints.retain(|(state, _)| state.len() > seq);
        self.execute(cx);
    }
}
