//! Choices, saved fields, a history, symmetry, an assumption and labels.

quorate::protocol! {
    /// Each node votes once, and a majority elects a leader.
    pub protocol Vote;
    params { nodes = 3 in 2..=5 }
    deviations { ForgetVote breaks one_leader }
    let majority: usize = params.nodes / 2 + 1;

    enum Msg { Vote }
    enum Choice { VoteFor(Id) }
    enum Fact { Elected(Id) }
    history BTreeSet<Fact>;

    role node: [Node; params.nodes] { saved voted: Option<Id>, voters: Ids }
    symmetric node;

    /// No two nodes are ever elected.
    always one_leader(history) { history.len() <= 1 }
    /// A node counts only votes that were cast for it.
    always honest_count(node) -> Option<Evidence> {
        let mut counted = node.iter().flat_map(|n| n.voters.iter().map(|voter| (n.id(), voter)));
        let (candidate, voter) = counted.find(|(n, voter)| node[usize::from(*voter)].voted != Some(*n))?;
        Some(Evidence::new(format!("{candidate:?} counts a vote that {voter:?} does not remember")))
    }
    /// A leader has the votes of a majority.
    sometimes leads(node, protocol) { node.iter().any(|n| protocol.is_quorum(n.voters)) }
    /// At most one vote is in flight.
    assume calm(in_flight) { in_flight.len() <= 1 }

    labels {
        choice { Choice::VoteFor(candidate) => "votes for {candidate:?}" }
    }
}

impl Vote {
    fn is_quorum(&self, voters: Ids) -> bool {
        voters.len() >= self.majority
    }
}

impl Role for Node {
    fn on_start(&mut self, cx: &mut Cx) {
        if self.voted.is_none() || cx.has(Deviation::ForgetVote) {
            cx.choose(cx.node.iter().map(|id| Choice::VoteFor(*id)));
        }
    }

    fn on_choice(&mut self, Choice::VoteFor(candidate): Choice, cx: &mut Cx) {
        self.voted = Some(candidate);
        cx.send(candidate, Msg::Vote);
    }

    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        self.voters = self.voters.with(cx.sender());
        if cx.is_quorum(self.voters) {
            cx.record(Fact::Elected(cx.id()));
        }
    }
}
