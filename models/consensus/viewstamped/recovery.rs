//! Recovery, section 4.3. Numbers refer to the steps in that section.

use std::collections::BTreeMap;

use quorate::{Id, Out};

use super::Deviation;
use super::message::{Msg, Record, Response, View};
use super::replica::{Replica, ReplicaState, Status};
use super::stored::Commands;

impl Replica {
    /// 1: a replica that restarts has lost its state, and asks the others.
    pub(super) fn recover(&self, incarnation: usize, known: View, out: &mut Out<Commands>) -> ReplicaState {
        let me = ReplicaState {
            incarnation: incarnation + 1,
            view: 0,
            status: Status::Recovering { known, responses: BTreeMap::new() },
            record: Record::default(),
            last_normal: 0,
        };
        // Keep the view that is on disk.
        self.save(&ReplicaState { view: known, ..me.clone() }, out);
        out.broadcast(&self.peers, &Msg::Recovery { nonce: self.nonce(me.incarnation) });
        me
    }

    pub(super) fn nonce(&self, incarnation: usize) -> usize {
        if self.breaks(Deviation::NoNonce) { 0 } else { incarnation }
    }

    /// 2: a replica whose status is normal answers; only the primary includes its log.
    pub(super) fn recovery(&self, me: &ReplicaState, src: Id, nonce: usize, out: &mut Out<Commands>) {
        if me.is_normal() {
            let record = self.leads(me).then(|| me.record.clone());
            out.send(src, Msg::RecoveryResponse { nonce, response: Response { view: me.view, record } });
        }
    }

    /// 3: recovery needs f + 1 responses, including one from the primary of the latest view among them.
    pub(super) fn recovery_response(
        &self,
        me: &mut ReplicaState,
        src: Id,
        nonce: usize,
        response: Response,
        out: &mut Out<Commands>,
    ) {
        let expected = self.nonce(me.incarnation);
        let Status::Recovering { responses, known } = &mut me.status else { return };
        if nonce != expected {
            return;
        }
        let known = *known;
        let latest = responses.entry(src).or_insert_with(|| response.clone());
        *latest = response.max(latest.clone());
        let mut needed = self.f() + 1;
        if self.breaks(Deviation::RecoveryF) {
            needed -= 1;
        }
        if responses.len() < needed {
            return;
        }
        if let Some((view, record)) = self.freshest(responses) {
            me.record.log = record.log;
            self.enter(me, view, record.commit, out);
            self.proceed(me, known, out);
            // Acknowledge the received entries now (4.1, step 4): the replica ignores a repeated PREPARE for an entry
            // that it has.
            if me.is_normal() && !self.breaks(Deviation::NoAckAfterRecovery) {
                self.acknowledge(me, self.primary_of(me.view), out);
            }
        }
    }

    /// The state of the primary of the latest view, if it has responded.
    fn freshest(&self, responses: &BTreeMap<Id, Response>) -> Option<(View, Record)> {
        let latest = responses.values().map(|response| response.view).max()?;
        let is_latest = |view: View| view == latest || self.breaks(Deviation::RecoveryAnyView);
        let answers = responses.values().filter(|response| is_latest(response.view));
        answers.filter_map(|response| Some((response.view, response.record.clone()?))).next()
    }

    /// With the view on disk, a replica that may have voted in a view change resumes that change.
    fn proceed(&self, me: &mut ReplicaState, known: View, out: &mut Out<Commands>) {
        if known > me.view {
            self.begin_view_change(me, known, out);
        }
    }
}
