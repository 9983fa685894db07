//! The models of `python/examples` in Rust, step for step. Tests compare their states, and a bench their speed.

pub mod counter {
    quorate::protocol! {
        pub protocol Counter;
        params { clients = 2 in 1..=9 }
        enum Msg { Read, Number(usize), Write(usize), Written }
        role server: Server { number: usize }
        role client: [Client; params.clients] { has_read: bool, added: bool }
        always no_lost_update(server, client) { client.iter().filter(|c| c.added).count() <= server.number }
    }

    impl Role for Server {
        fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
            let Msg::Write(number) = msg else { return cx.reply(Msg::Number(self.number)) };
            self.number = number;
            cx.reply(Msg::Written);
        }
    }

    impl Role for Client {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.send(cx.server, Msg::Read);
        }

        fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
            match msg {
                Msg::Number(number) if !self.has_read => {
                    self.has_read = true;
                    cx.reply(Msg::Write(number + 1));
                }
                Msg::Written if self.has_read => self.added = true,
                _ => {}
            }
        }
    }
}

pub mod two_phase {
    use std::collections::BTreeSet;

    use quorate::Id;

    quorate::protocol! {
        pub protocol TwoPhase;
        params { participants = 2 in 1..=9 }
        enum Status { Working, Prepared, Aborted, Committed }
        enum Msg { Vote(Status), Decide(Status) }
        enum Timer { Finish }
        type Choice = Status;
        role coordinator: Coordinator { saved decision: Option<Status>, prepared: BTreeSet<Id> }
        role participant: [Participant; params.participants] { saved status: Status = Status::Working }
        symmetric participant;
        always consistent(participant) {
            ![Status::Committed, Status::Aborted].iter().all(|status| participant.iter().any(|p| p.status == *status))
        }
        sometimes all_commit(participant) { participant.iter().all(|p| p.status == Status::Committed) }
        eventually_always all_decide(coordinator, participant) {
            coordinator.decision.is_some()
                && participant.iter().all(|p| p.status == Status::Committed || p.status == Status::Aborted)
        }
    }

    impl Role for Participant {
        fn on_start(&mut self, cx: &mut Cx) {
            match self.status {
                Status::Working => cx.choose([Status::Prepared, Status::Aborted]),
                _ => cx.send(cx.coordinator, Msg::Vote(self.status)),
            }
        }

        fn on_choice(&mut self, vote: Status, cx: &mut Cx) {
            if self.status == Status::Working {
                self.status = vote;
            }
            cx.send(cx.coordinator, Msg::Vote(self.status));
        }

        fn on_msg(&mut self, msg: Msg, _: &mut Cx) {
            if let Msg::Decide(status) = msg {
                self.status = status;
            }
        }
    }

    impl Coordinator {
        fn finish(&mut self, decision: Status, cx: &mut Cx) {
            cx.cancel_timer(Timer::Finish);
            cx.broadcast(cx.participant, Msg::Decide(*self.decision.get_or_insert(decision)));
        }
    }

    impl Role for Coordinator {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer(Timer::Finish);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            self.finish(Status::Aborted, cx);
        }

        fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
            if self.decision.is_none() && msg == Msg::Vote(Status::Prepared) {
                self.prepared.insert(cx.sender());
                if self.prepared.len() == cx.params.participants {
                    self.finish(Status::Committed, cx);
                }
            }
        }
    }
}

pub mod paxos {
    use std::collections::{BTreeMap, BTreeSet};

    use quorate::Id;

    quorate::protocol! {
        pub protocol Paxos;
        params { ballots = 2 in 1..=9, acceptors = 3 in 1..=9, proposers = 2 in 1..=9 }
        deviations { PromiseNotSaved breaks agreement }
        let quorum: usize = params.acceptors / 2 + 1;
        type Vote = Option<(usize, usize)>;
        enum Msg { Prepare(usize), Promise(usize, Vote), Accept(usize, usize), Accepted(usize) }
        enum Timer { Propose }
        role acceptor: [Acceptor; params.acceptors] { promised: usize, saved on_disk: usize, saved vote: Vote }
        role proposer: [Proposer; params.proposers] {
            saved ballot: usize,
            promises: BTreeMap<Id, Vote>,
            voters: BTreeSet<Id>,
            value: Option<usize>,
            decided: Option<usize>,
        }
        symmetric acceptor;
        always agreement(proposer) {
            proposer.iter().all(|p| proposer.iter().all(|q| p.decided.is_none() || q.decided.is_none() || p.decided == q.decided))
        }
        always one_value_per_ballot(acceptor) {
            acceptor.iter().all(|a| acceptor.iter().all(|b| a.vote.zip(b.vote).is_none_or(|(a, b)| a.0 != b.0 || a.1 == b.1)))
        }
        sometimes all_decide(proposer) { proposer.iter().all(|p| p.decided.is_some()) }
    }

    impl Role for Acceptor {
        fn on_start(&mut self, _: &mut Cx) {
            self.promised = self.on_disk;
        }

        fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
            match msg {
                Msg::Prepare(ballot) if ballot > self.promised => {
                    self.promised = ballot;
                    if !cx.has(Deviation::PromiseNotSaved) {
                        self.on_disk = ballot;
                    }
                    cx.reply(Msg::Promise(ballot, self.vote));
                }
                Msg::Accept(ballot, value) if ballot >= self.promised => {
                    (self.promised, self.on_disk, self.vote) = (ballot, ballot, Some((ballot, value)));
                    cx.reply(Msg::Accepted(ballot));
                }
                _ => {}
            }
        }
    }

    impl Proposer {
        fn next_ballot(&self, cx: &Cx) -> usize {
            if self.ballot == 0 { cx.index() + 1 } else { self.ballot + cx.params.proposers }
        }
    }

    impl Role for Proposer {
        fn on_start(&mut self, cx: &mut Cx) {
            if self.next_ballot(cx) <= cx.params.ballots {
                cx.set_timer(Timer::Propose);
            }
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            (self.ballot, self.promises, self.voters, self.value) = (self.next_ballot(cx), [].into(), [].into(), None);
            cx.broadcast(cx.acceptor, Msg::Prepare(self.ballot));
            self.on_start(cx);
        }

        fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
            match msg {
                Msg::Promise(ballot, vote) if ballot == self.ballot && self.value.is_none() => {
                    self.promises.insert(cx.sender(), vote);
                    if self.promises.len() == cx.quorum {
                        let value = self.promises.values().flatten().max().map_or(cx.index(), |vote| vote.1);
                        self.value = Some(value);
                        cx.broadcast(cx.acceptor, Msg::Accept(ballot, value));
                    }
                }
                Msg::Accepted(ballot) if ballot == self.ballot => {
                    self.voters.insert(cx.sender());
                    if self.voters.len() == cx.quorum {
                        self.decided = self.value;
                    }
                }
                _ => {}
            }
        }
    }
}
