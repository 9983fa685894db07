//! Two-phase commit, with the steps of `Commit.tla`.

quorate::protocol! {
    /// Two-phase commit on one growing set of messages.
    protocol Commit;
    network Duplicating;
    params {
        /// The number of resource managers.
        managers = 3 in 1..=30,
    }

    enum Outcome { Commit, Abort }
    enum Msg { Prepared, Decided(Outcome) }
    type Choice = Outcome;

    role leader: Leader { heard: Ids, decision: Option<Outcome> }
    role manager: [Manager; params.managers] { outcome: Option<Outcome> }

    /// No manager commits while another aborts.
    always consistent(manager) { manager.iter().filter_map(|m| m.outcome).collect::<BTreeSet<_>>().len() <= 1 }
    /// Every manager learns an outcome.
    eventually all_decide(manager) { manager.iter().all(|m| m.outcome.is_some()) }
}

impl Role for Leader {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.choose([Outcome::Abort]);
    }

    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        if self.decision.is_some() || self.heard.contains(cx.sender()) {
            return;
        }
        self.heard.insert(cx.sender());
        if self.heard.len() == cx.params.managers {
            cx.choose([Outcome::Commit, Outcome::Abort]);
        }
    }

    fn on_choice(&mut self, decision: Outcome, cx: &mut Cx) {
        self.decision = Some(decision);
        cx.broadcast(cx.manager, Msg::Decided(decision));
    }
}

impl Role for Manager {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.choose([Outcome::Commit, Outcome::Abort]);
    }

    fn on_choice(&mut self, vote: Outcome, cx: &mut Cx) {
        match vote {
            Outcome::Commit => cx.send(cx.leader, Msg::Prepared),
            Outcome::Abort => self.outcome = Some(vote),
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let (Msg::Decided(decision), None) = (msg, self.outcome) {
            self.outcome = Some(decision);
            // It no longer votes.
            cx.choose([]);
        }
    }
}

quorate::main!(Commit);
