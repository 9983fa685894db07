//! Phases 1 and 2: a prospective leader agrees with a quorum on a new epoch, and brings all to one history.

use super::{Body, Cx, Deviation, Epoch, History, Learner, Link, Phase, Progress, Server, Status};

impl Server {
    /// l.1.1: a follower connects. A late one (l.3.3) receives the epoch at once.
    pub(super) fn c_epoch(&mut self, link: Link, accepted: Epoch, cx: &mut Cx) {
        let Status::Leading { learners, .. } = &mut self.role else { return };
        if learners.get(&cx.sender()).is_some_and(|known| known.link.follower >= link.follower) {
            return;
        }
        learners.insert(cx.sender(), Learner { link, sent: 0, received: 1, progress: Progress::Connected(accepted) });
        self.choose_epoch(cx);
    }

    /// l.1.1: with a quorum connected the leader chooses an epoch later than all that they have accepted.
    pub(super) fn choose_epoch(&mut self, cx: &mut Cx) {
        let Status::Leading { epoch, learners, .. } = &mut self.role else { return };
        if epoch.is_none() && cx.is_quorum(learners.len()) {
            let accepted = learners.values().filter_map(|learner| match learner.progress {
                Progress::Connected(accepted) => Some(accepted),
                Progress::Asked | Progress::Accepted { .. } | Progress::Syncing | Progress::Synced(_) => None,
            });
            let latest = accepted.fold(self.durable.accepted, Epoch::max);
            let new = if cx.has(Deviation::EpochNotIncremented) { latest.max(1) } else { latest + 1 };
            (*epoch, self.durable.accepted) = (Some(new), new);
        }
        let Some(epoch) = *epoch else { return };
        for (follower, learner) in learners.iter_mut() {
            if matches!(learner.progress, Progress::Connected(_)) {
                learner.progress = Progress::Asked;
                Self::send_packet(*follower, learner, Body::NewEpoch(epoch), cx);
            }
        }
        self.choose_history(cx);
    }

    /// f.1.2: a follower accepts an epoch later than all that it has accepted, and reports its history. It refuses an
    /// earlier epoch. If it has already accepted this epoch, perhaps from another leader, its reply does not count (Zab
    /// 1.0).
    pub(super) fn new_epoch(&mut self, epoch: Epoch, cx: &mut Cx) {
        if epoch < self.durable.accepted && !cx.has(Deviation::NewEpochNoCheck) {
            return self.leave(cx);
        }
        let counts =
            epoch != self.durable.accepted || cx.has(Deviation::AcceptEpochTwice) || cx.has(Deviation::NewEpochNoCheck);
        self.durable.accepted = epoch;
        let current = self.durable.current;
        let history = self.durable.history.clone();
        self.answer(Body::AckEpoch { counts, current, history }, cx);
    }

    /// l.1.2: a follower has accepted the epoch.
    pub(super) fn ack_epoch(&mut self, counts: bool, current: Epoch, history: History, cx: &mut Cx) {
        let Status::Leading { learners, .. } = &mut self.role else { return };
        let Some(learner) = learners.get_mut(&cx.sender()) else { return };
        learner.progress = Progress::Accepted { counts, current, history };
        self.choose_history(cx);
    }

    /// l.1.2 and l.2.1: when a quorum has accepted the epoch, the leader takes the best history among them, and sends
    /// it to all. A late follower receives the current history.
    fn choose_history(&mut self, cx: &mut Cx) {
        let Status::Leading { phase, epoch: Some(epoch), learners, written } = &mut self.role else { return };
        let accepted = learners.values().filter_map(|learner| match &learner.progress {
            Progress::Accepted { counts: true, current, history } => Some((*current, history)),
            _ => None,
        });
        let accepted: Vec<(Epoch, &History)> = accepted.collect();
        if *phase == Phase::Discovery && cx.is_quorum(accepted.len()) {
            let own = (self.durable.current, &self.durable.history);
            self.durable.history = Self::best(own, &accepted, cx);
            self.durable.current = *epoch;
            *written = written.map(|_| self.durable.history.len());
            *phase = Phase::Synchronization;
        }
        if *phase == Phase::Discovery {
            return;
        }
        for (follower, learner) in learners.iter_mut() {
            if matches!(learner.progress, Progress::Accepted { .. }) {
                learner.progress = Progress::Syncing;
                let history = self.durable.history.clone();
                Self::send_packet(*follower, learner, Body::NewLeader { epoch: *epoch, history }, cx);
            }
        }
        self.establish(cx);
    }

    /// The history of the latest epoch; of those, the one with the latest transaction.
    fn best(own: (Epoch, &History), others: &[(Epoch, &History)], cx: &Cx) -> History {
        let last = |history: &History| history.last().map(|txn| txn.zxid);
        let all = others.iter().chain([&own]);
        let mut best = all.clone().max_by_key(|(current, history)| (*current, last(history)));
        if cx.has(Deviation::PickByEpochOnly) {
            best = all.clone().rev().max_by_key(|(current, _)| *current);
        }
        if cx.has(Deviation::PickByZxidOnly) {
            best = all.max_by_key(|(_, history)| last(history));
        }
        if cx.has(Deviation::OwnHistory) {
            best = Some(&own);
        }
        let mut best = best.map_or_else(History::new, |(_, history)| (*history).clone());
        if cx.has(Deviation::KeepOwnTail) {
            let lacking: History = own.1.iter().filter(|txn| !best.contains(txn)).copied().collect();
            best.extend(lacking);
        }
        best
    }

    /// f.2.1: a follower that has accepted the epoch adopts its history and makes it the current epoch, atomically.
    pub(super) fn new_leader(&mut self, epoch: Epoch, history: History, cx: &mut Cx) {
        if epoch != self.durable.accepted {
            return self.leave(cx);
        }
        (self.durable.current, self.durable.history) = (epoch, history);
        // What it had delivered is in every later history.
        self.delivered = self.delivered.min(self.durable.history.len());
        if let Status::Following { phase, .. } = &mut self.role {
            *phase = Phase::Synchronization;
        }
        let count = self.durable.history.len();
        self.answer(Body::AckLeader(count), cx);
    }

    /// l.2.2: a follower has the history. A late one (l.3.4) receives the commit at once.
    pub(super) fn ack_leader(&mut self, count: usize, cx: &mut Cx) {
        let Status::Leading { phase, learners, .. } = &mut self.role else { return };
        let Some(learner) = learners.get_mut(&cx.sender()) else { return };
        learner.progress = Progress::Synced(count);
        match phase {
            Phase::Broadcast => {
                Self::send_packet(cx.sender(), learner, Body::CommitLeader(self.delivered), cx);
                self.advance(cx);
            }
            Phase::Discovery | Phase::Synchronization => self.establish(cx),
        }
    }

    /// l.2.2: when a quorum has the history, the leader delivers all of it, and the broadcast begins.
    fn establish(&mut self, cx: &mut Cx) {
        let Status::Leading { phase, learners, .. } = &mut self.role else { return };
        let synced = learners.values().filter(|learner| matches!(learner.progress, Progress::Synced(_))).count();
        if *phase != Phase::Synchronization || !cx.is_quorum(synced) {
            return;
        }
        *phase = Phase::Broadcast;
        let mut count = self.durable.history.len();
        if cx.has(Deviation::InitialHistoryOpen) {
            count = self.delivered;
        }
        for (follower, learner) in learners.iter_mut() {
            if matches!(learner.progress, Progress::Synced(_)) {
                Self::send_packet(*follower, learner, Body::CommitLeader(count), cx);
            }
        }
        self.deliver_and_reply(count, cx);
    }
}
