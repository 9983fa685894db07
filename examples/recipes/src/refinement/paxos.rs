//! Paxos refines consensus. A value is chosen once a quorum has voted for it in one ballot (Lamport, "Paxos Made
//! Simple", 2001). An acceptor keeps only its last vote, so the mapping reads a history of all votes.

use quorate::short::Abstract;

const PROPOSERS: usize = 2;
const QUORUM: usize = 2;

quorate::protocol! {
    /// Each proposer has one ballot. Its own value is the number of that ballot.
    pub protocol Paxos;
    deviations { IgnoreVotes breaks is_consensus }

    #[derive(Copy)]
    struct Vote { ballot: usize, value: usize }
    enum Msg { Prepare(usize), Promise(Option<Vote>), Accept(Vote) }
    history BTreeSet<(Vote, Id)>;

    role acceptor: [Acceptor; 3] { saved promised: usize, saved vote: Option<Vote> }
    role proposer: [Proposer; PROPOSERS] { ballot: usize = index + 1, promisers: Ids, latest: Option<Vote> }

    /// One of the proposed values is chosen, once.
    refines is_consensus(history) -> Chosen {
        let has_quorum = |vote: &Vote| history.iter().filter(|(other, _)| other == vote).count() >= QUORUM;
        Chosen(history.iter().map(|(vote, _)| *vote).filter(has_quorum).map(|vote| vote.value).collect())
    }
}

/// Consensus: the values that are chosen.
#[derive(Clone, Debug, PartialEq)]
struct Chosen(BTreeSet<usize>);

#[derive(Debug)]
struct Choose(usize);

impl Abstract for Chosen {
    type Action = Choose;

    fn initial(&self) -> Self {
        Self(BTreeSet::new())
    }

    fn actions(&self) -> Vec<Choose> {
        (1..=PROPOSERS).filter(|_| self.0.is_empty()).map(Choose).collect()
    }

    fn apply(&mut self, Choose(value): &Choose) {
        self.0.insert(*value);
    }
}

impl Role for Acceptor {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Prepare(ballot) if ballot > self.promised => {
                self.promised = ballot;
                cx.reply(Msg::Promise(self.vote));
            }
            Msg::Accept(vote) if vote.ballot >= self.promised => {
                self.promised = vote.ballot;
                self.vote = Some(vote);
                cx.record((vote, cx.id()));
            }
            _ => {}
        }
    }
}

impl Role for Proposer {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.broadcast(cx.acceptor, Msg::Prepare(self.ballot));
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Promise(vote) = msg else { return };
        if self.promisers.len() == QUORUM {
            return;
        }
        self.promisers = self.promisers.with(cx.sender());
        if !cx.has(Deviation::IgnoreVotes) {
            self.latest = self.latest.max(vote);
        }
        if self.promisers.len() == QUORUM {
            let value = self.latest.map_or(self.ballot, |vote| vote.value);
            cx.broadcast(cx.acceptor, Msg::Accept(Vote { ballot: self.ballot, value }));
        }
    }
}
