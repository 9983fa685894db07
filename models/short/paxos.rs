//! Single-decree Paxos: proposers and acceptors agree on one value.
//!
//! Why it works. Read it backwards. A value is *chosen* when a majority of the acceptors have voted for it in one
//! ballot. So a later ballot must propose that value again. Its proposer first asks a majority for their latest votes,
//! and takes the value of the latest one. Two majorities share an acceptor, so a chosen value is among the answers.
//! Each answer is also a promise to vote in no earlier ballot, so no earlier ballot can choose a value that the
//! proposer has missed.
//!
//! Not modelled: learners (the properties see all votes), the election of one proposer, and a log of several values.
//! `ballots` bounds the retries, so proposers cannot outbid each other forever.
//!
//! ```text
//! quorate check paxos --crashes '{total=1,of=["acceptor"]}'
//! quorate check paxos --deviation ignore-accepted  # violates agreement
//! ```

quorate::protocol! {
    /// Single-decree Paxos.
    pub protocol Paxos;
    source "Lamport, Paxos Made Simple (2001), section 2, https://lamport.azurewebsites.net/pubs/paxos-simple.pdf";

    params {
        /// The number of proposers, each with its own value.
        proposers = 2 in 1..=5,
        /// The number of acceptors.
        acceptors = 3 in 1..=9,
        /// The number of ballots, which the proposers own in turn.
        ballots = 2 in 1..=9,
    }
    deviations {
        /// A proposer ignores the votes that acceptors report.
        IgnoreAccepted breaks agreement,
        /// An acceptor votes in spite of its promise.
        AcceptNoCheck breaks agreement,
        /// An acceptor does not save its promise.
        ForgetPromise breaks agreement,
        /// The owner of the first ballot skips phase 1 for it, even after a restart.
        ReuseFirstBallot breaks agreement,
    }

    type Ballot = usize; // from 1
    type Value = usize; // each proposer first wants its own index

    #[derive(Copy)]
    struct Proposal { ballot: Ballot, value: Value }
    enum Msg { Prepare(Ballot), Promise { ballot: Ballot, vote: Option<Proposal> }, Accept(Proposal) }
    enum Timer { NextBallot }

    role proposer: [Proposer; params.proposers] {
        /// The last ballot that it has used. It is saved, so that no ballot is used again after a crash.
        saved ballot: Ballot,
        /// The value that it wants to propose. This changes at each restart, so that a reused ballot shows as a bug.
        saved wanted: Value = index + params.proposers - 1,
        /// During phase 1: the acceptors that have promised, each with its latest vote.
        promises: Option<BTreeMap<Id, Option<Proposal>>>,
    }
    role acceptor: [Acceptor; params.acceptors] { saved promised: Ballot, saved vote: Option<Proposal> }

    /// Every vote that was ever cast. An acceptor keeps only its latest.
    type Votes = BTreeSet<(Proposal, Id)>;
    history Votes;

    /// No two different values are chosen.
    always agreement(history, protocol) -> Option<Evidence> {
        let chosen = protocol.chosen(history);
        let first = chosen.first()?;
        let other = chosen.iter().find(|other| other.value != first.value)?;
        let [first, other] = [first, other].map(|it| format!("value {} in ballot {}", it.value, it.ballot));
        Some(Evidence::new(format!("{first} is chosen, and so is {other}")))
    }
    /// Every vote is for the value of a proposer.
    always validity(history, params) { history.iter().all(|(vote, _)| vote.value < params.proposers) }
    /// No ballot gets votes for two values.
    always one_value_per_ballot(history) { pairs(history).all(|((a, _), (b, _))| a.ballot != b.ballot || a == b) }
    /// In the end, a value is chosen.
    no_deadlock terminates(history, protocol) { !protocol.chosen(history).is_empty() }
    /// A value is chosen.
    sometimes chosen(history, protocol) { !protocol.chosen(history).is_empty() }
    /// The value of one proposer is chosen in the ballot of another.
    sometimes carried_over(history, protocol) {
        protocol.chosen(history).iter().any(|chosen| chosen.value != protocol.owner(chosen.ballot))
    }
    /// Two ballots get votes for different values.
    sometimes rivals(history) { pairs(history).any(|((a, _), (b, _))| a.value != b.value) }
}

impl Paxos {
    fn is_quorum(&self, acceptors: Ids) -> bool {
        2 * acceptors.len() > self.params.acceptors
    }

    /// The proposals for which a quorum has voted.
    fn chosen(&self, votes: &Votes) -> BTreeSet<Proposal> {
        let voters = |proposal| votes.iter().filter(|(vote, _)| *vote == proposal).map(|(_, id)| *id).collect();
        votes.iter().map(|(vote, _)| *vote).filter(|vote| self.is_quorum(voters(*vote))).collect()
    }

    /// The index of the only proposer that may use a ballot.
    fn owner(&self, ballot: Ballot) -> usize {
        (ballot - 1) % self.params.proposers
    }
}

impl Role for Proposer {
    fn on_start(&mut self, cx: &mut Cx) {
        self.wanted = (self.wanted + 1) % cx.params.proposers;
        if cx.has(Deviation::ReuseFirstBallot) && cx.index() == 0 {
            return cx.broadcast(cx.acceptor, Msg::Accept(Proposal { ballot: 1, value: self.wanted }));
        }
        self.on_timer(Timer::NextBallot, cx);
    }

    // Phase 1a: take a new ballot, and ask for promises.
    fn on_timer(&mut self, Timer::NextBallot: Timer, cx: &mut Cx) {
        let mut unused = (self.ballot + 1..=cx.params.ballots).filter(|ballot| cx.owner(*ballot) == cx.index());
        let Some(ballot) = unused.next() else { return };
        if unused.next().is_some() {
            cx.set_timer(Timer::NextBallot);
        }
        self.ballot = ballot;
        self.promises = Some(BTreeMap::new());
        cx.broadcast(cx.acceptor, Msg::Prepare(ballot));
    }

    // Phase 2a: with the promises of a quorum, propose the value of their latest vote.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let (Msg::Promise { ballot, vote }, Some(promises)) = (msg, &mut self.promises) else { return };
        if ballot != self.ballot {
            return;
        }
        promises.insert(cx.sender(), vote);
        if cx.is_quorum(promises.keys().copied().collect()) {
            let value = match promises.values().flatten().max_by_key(|vote| vote.ballot) {
                Some(latest) if !cx.has(Deviation::IgnoreAccepted) => latest.value,
                _ => self.wanted,
            };
            self.promises = None;
            cx.broadcast(cx.acceptor, Msg::Accept(Proposal { ballot, value }));
        }
    }
}

impl Role for Acceptor {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::ForgetPromise) {
            self.promised = self.vote.map_or(0, |vote| vote.ballot);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            // Phase 1b: promise to vote in no earlier ballot.
            Msg::Prepare(ballot) if ballot > self.promised => {
                self.promised = ballot;
                cx.reply(Msg::Promise { ballot, vote: self.vote });
            }
            // Phase 2b: vote, unless that breaks a promise.
            Msg::Accept(proposal) if proposal.ballot >= self.promised || cx.has(Deviation::AcceptNoCheck) => {
                self.promised = self.promised.max(proposal.ballot);
                self.vote = Some(proposal);
                cx.record((proposal, cx.id()));
            }
            _ => {}
        }
    }
}
