//! Single-decree Paxos, with the steps of `Synod.tla`.

quorate::protocol! {
    /// Paxos, where each proposer has one ballot, and wants its number as the value.
    protocol Synod;
    params {
        /// The number of acceptors.
        acceptors = 3 in 1..=9,
    }

    #[derive(Copy)]
    struct Vote { ballot: usize, value: usize }
    enum Msg { Prepare(usize), Promise(Option<Vote>), Accept(Vote) }

    role proposer: [Proposer; 2] { reports: Option<BTreeMap<Id, Option<Vote>>> }
    role acceptor: [Acceptor; params.acceptors] { promised: usize, vote: Option<Vote> }
    symmetric acceptor;
    history BTreeSet<(Vote, Id)>;

    /// No two different values are chosen.
    always agreement(history, params) {
        let votes = history.iter().map(|(vote, _)| vote);
        let chosen = votes.clone().filter(|vote| 2 * votes.clone().filter(|it| it == vote).count() > params.acceptors);
        chosen.map(|vote| vote.value).collect::<BTreeSet<_>>().len() <= 1
    }
}

impl Role for Proposer {
    fn on_start(&mut self, cx: &mut Cx) {
        self.reports = Some(BTreeMap::new());
        cx.broadcast(cx.acceptor, Msg::Prepare(cx.index() + 1));
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let (Msg::Promise(vote), Some(reports)) = (msg, &mut self.reports) else { return };
        reports.insert(cx.sender(), vote);

        if 2 * reports.len() > cx.params.acceptors {
            let ballot = cx.index() + 1;
            let value = reports.values().flatten().max().map_or(ballot, |latest| latest.value);
            self.reports = None;
            cx.broadcast(cx.acceptor, Msg::Accept(Vote { ballot, value }));
        }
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

quorate::main!(Synod);
