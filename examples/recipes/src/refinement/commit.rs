//! Two-phase commit refines atomic commit, as in Gray and Lamport, "Consensus on Transaction Commit" (2006).

use quorate::short::Abstract;

quorate::protocol! {
    /// A coordinator commits once all shards are prepared, and may abort before that.
    pub protocol TwoPhase;
    params { shards = 3 in 1..=5 }
    deviations { CommitOnFirstVote breaks is_atomic }

    enum Status { Working, Prepared, Committed, Aborted }
    enum Msg { Prepared, Decision(Status) }
    enum Choice { Vote(Status) }
    enum Timer { GivesUp }

    role coordinator: Coordinator { saved has_decided: bool, prepared: Ids }
    role shard: [Shard; params.shards] { saved status: Status = Status::Working }

    /// The shards behave as if each could see the status of all others.
    refines is_atomic(shard) -> Commit { Commit(shard.iter().map(|s| s.status).collect()) }
}

/// Atomic commit: the status of each shard.
#[derive(Clone, Debug, PartialEq)]
struct Commit(Vec<Status>);

impl Abstract for Commit {
    /// A shard, and its next status.
    type Action = (usize, Status);

    fn initial(&self) -> Self {
        Self(vec![Status::Working; self.0.len()])
    }

    fn actions(&self) -> Vec<Self::Action> {
        let has = |status| self.0.contains(&status);
        let is_possible = |&(shard, next): &Self::Action| match (self.0[shard], next) {
            (Status::Working, Status::Prepared) => true,
            (Status::Prepared, Status::Committed) => !has(Status::Working) && !has(Status::Aborted),
            (Status::Working | Status::Prepared, Status::Aborted) => !has(Status::Committed),
            _ => false,
        };
        let of_shard = |shard| [Status::Prepared, Status::Committed, Status::Aborted].map(|next| (shard, next));
        (0..self.0.len()).flat_map(of_shard).filter(is_possible).collect()
    }

    fn apply(&mut self, &(shard, next): &Self::Action) {
        self.0[shard] = next;
    }
}

impl Coordinator {
    fn decide(&mut self, decision: Status, cx: &mut Cx) {
        if !std::mem::replace(&mut self.has_decided, true) {
            cx.broadcast(cx.shard, Msg::Decision(decision));
        }
    }
}

impl Role for Coordinator {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.set_timer(Timer::GivesUp);
    }

    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        self.prepared = self.prepared.with(cx.sender());
        if self.prepared.len() == cx.params.shards || cx.has(Deviation::CommitOnFirstVote) {
            self.decide(Status::Committed, cx);
        }
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        self.decide(Status::Aborted, cx);
    }
}

impl Role for Shard {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.choose([Status::Prepared, Status::Aborted].map(Choice::Vote));
    }

    fn on_choice(&mut self, Choice::Vote(vote): Choice, cx: &mut Cx) {
        if self.status == Status::Working {
            self.status = vote;
        }
        if self.status == Status::Prepared {
            cx.send(cx.coordinator, Msg::Prepared);
        }
    }

    fn on_msg(&mut self, msg: Msg, _: &mut Cx) {
        if let Msg::Decision(decision) = msg {
            self.status = decision;
        }
    }
}
