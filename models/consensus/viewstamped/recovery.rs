//! Recovery, section 4.3. Numbers refer to the steps in that section.

use std::collections::BTreeMap;

use quorate::Id;

use super::{Cx, Deviation, Msg, Record, Replica, Response, Status, View, Viewstamped};

impl Replica {
    /// 1: a replica that restarts has lost its state, and asks the others.
    pub(super) fn recover(&mut self, incarnation: usize, known: View, cx: &mut Cx) {
        *self = Self::restarted(incarnation, known);
        self.save(cx);
        cx.broadcast(cx.peers(), Msg::Recovery { nonce: cx.nonce(self.incarnation) });
    }

    /// The state after a crash in this incarnation, with the view `known` on disk.
    pub(super) fn restarted(incarnation: usize, known: View) -> Self {
        let status = Status::Recovering { known, responses: BTreeMap::new() };
        Self { incarnation: incarnation + 1, view: 0, status, record: Record::default(), last_normal: 0 }
    }

    /// 2: a replica whose status is normal answers; only the primary includes its log.
    pub(super) fn recovery(&self, src: Id, nonce: usize, cx: &mut Cx) {
        if self.is_normal() {
            let record = self.leads(cx).then(|| self.record.clone());
            cx.send(src, Msg::RecoveryResponse { nonce, response: Response { view: self.view, record } });
        }
    }

    /// 3: recovery needs f + 1 responses, including one from the primary of the latest view among them.
    pub(super) fn recovery_response(&mut self, src: Id, nonce: usize, response: Response, cx: &mut Cx) {
        let expected = cx.nonce(self.incarnation);
        let Status::Recovering { responses, known } = &mut self.status else { return };
        if nonce != expected {
            return;
        }
        let known = *known;
        let latest = responses.entry(src).or_insert_with(|| response.clone());
        *latest = response.max(latest.clone());
        let mut needed = cx.f + 1;
        if cx.has(Deviation::RecoveryF) {
            needed -= 1;
        }
        if responses.len() < needed {
            return;
        }
        if let Some((view, record)) = Self::freshest(responses, cx) {
            self.record.log = record.log;
            self.enter(view, record.commit, cx);
            self.proceed(known, cx);
            // Acknowledge the received entries now (4.1, step 4): the replica ignores a repeated PREPARE for an entry
            // that it has.
            if self.is_normal() && !cx.has(Deviation::NoAckAfterRecovery) {
                self.acknowledge(cx.primary_of(self.view), cx);
            }
        }
    }

    /// The state of the primary of the latest view, if it has responded.
    fn freshest(responses: &BTreeMap<Id, Response>, cx: &Cx) -> Option<(View, Record)> {
        let latest = responses.values().map(|response| response.view).max()?;
        let is_latest = |view: View| view == latest || cx.has(Deviation::RecoveryAnyView);
        let answers = responses.values().filter(|response| is_latest(response.view));
        answers.filter_map(|response| Some((response.view, response.record.clone()?))).next()
    }

    /// With the view on disk, a replica that may have voted in a view change resumes that change.
    fn proceed(&mut self, known: View, cx: &mut Cx) {
        if known > self.view {
            self.begin_view_change(known, cx);
        }
    }
}

impl Viewstamped {
    /// The nonce of the recovery in this incarnation.
    pub(super) fn nonce(&self, incarnation: usize) -> usize {
        if self.has(Deviation::NoNonce) { 0 } else { incarnation }
    }
}
